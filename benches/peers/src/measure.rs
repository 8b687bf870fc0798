//! The three measurements. Each is the same for all queues.

use std::time::{Duration, Instant};

use tokio::sync::mpsc::unbounded_channel;
use tokio::time::{sleep, timeout};

use crate::database::Server;
use crate::delay::delayed;
use crate::queues::{Contender, Handlers};
use crate::{Result, cpu};

const LOOK_EVERY: Duration = Duration::from_millis(5);
/// Calls and samples that don't count, because connections are opened and plans are made.
const WARM_UPS: usize = 10;
/// Longer than any job here waits.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The times are those of the processor, for one job.
#[derive(Clone, Copy)]
pub(crate) struct Drained {
    pub(crate) jobs_per_second: f64,
    pub(crate) server_us: f64,
    pub(crate) worker_us: f64,
}

/// Measures from the start of the first worker until no unfinished job is left in the tables.
/// If the time of the handlers is given, the network has a delay, too.
pub(crate) async fn drain(
    server: &Server,
    contender: &Contender,
    jobs: usize,
    takes: Option<Duration>,
    limit: Duration,
) -> Result<Drained> {
    let database = server.new_database("drain").await?;
    let url = if takes.is_none() { database.url.clone() } else { delayed(&database.url)? };
    let queue = contender.open(&url).await?;
    queue.fill(jobs).await?;
    database.tidy_up().await?;

    let (waits, started) = unbounded_channel();
    let (server_before, own_before) = (server.cpu_ms().await?, cpu::own_ms());
    let begun = Instant::now();
    let stop = queue.work(Handlers { waits, takes: takes.unwrap_or_default() }).await?;
    while started.len() < jobs && begun.elapsed() < limit {
        sleep(LOOK_EVERY).await;
    }
    let (done, time) = loop {
        let time = begun.elapsed();
        let left = database.count(queue.unfinished()).await?;
        if left == 0 || time >= limit {
            break ((jobs - left) as f64, time);
        }
        sleep(LOOK_EVERY).await;
    };
    let worker_us = (cpu::own_ms() - own_before) * 1e3 / done;
    let server_us = (server.cpu_ms().await? - server_before) * 1e3 / done;
    stop.await?;
    drop(queue);
    database.drop().await?;
    Ok(Drained { jobs_per_second: done / time.as_secs_f64(), server_us, worker_us })
}

/// Calls per second of one producer that waits for each call. The workers run its jobs meanwhile.
pub(crate) async fn enqueue(server: &Server, contender: &Contender, calls: usize) -> Result<f64> {
    let database = server.new_database("enqueue").await?;
    let queue = contender.open(&database.url).await?;
    let (waits, _started) = unbounded_channel();
    let stop = queue.work(Handlers { waits, takes: Duration::ZERO }).await?;
    for _ in 0..WARM_UPS {
        queue.enqueue().await?;
        sleep(Duration::from_millis(20)).await;
    }
    let begun = Instant::now();
    for _ in 0..calls {
        queue.enqueue().await?;
    }
    let rate = calls as f64 / begun.elapsed().as_secs_f64();
    stop.await?;
    drop(queue);
    database.drop().await?;
    Ok(rate)
}

/// How long jobs wait for an idle worker, from the call to the start of the handler.
///
/// The workers of all queues are idle side by side, and get a job one after another. So each has
/// been idle for over 0.1 s, after which all of them send notifications again.
pub(crate) async fn latencies(server: &Server, contenders: &[Contender], samples: usize) -> Result<Vec<Vec<Duration>>> {
    let mut idle = Vec::new();
    for (nth, contender) in contenders.iter().enumerate() {
        let database = server.new_database(&format!("latency_{nth}")).await?;
        let queue = contender.open(&database.url).await?;
        let (waits, started) = unbounded_channel();
        let stop = queue.work(Handlers { waits, takes: Duration::ZERO }).await?;
        idle.push((database, queue, started, stop));
    }
    let mut waits = vec![Vec::new(); contenders.len()];
    for sample in 0..WARM_UPS + samples {
        // Evenly spread times, so that no job always meets the same moment between two polls.
        sleep(Duration::from_millis(100) + Duration::from_millis(250).mul_f64((sample as f64 * 0.618).fract())).await;
        for ((_, queue, started, _), waits) in idle.iter_mut().zip(&mut waits) {
            queue.enqueue().await?;
            let wait = timeout(TIMEOUT, started.recv()).await?.ok_or("a worker has ended")?;
            if sample >= WARM_UPS {
                waits.push(wait);
            }
            // The job's end must not disturb the next queue.
            sleep(Duration::from_millis(20)).await;
        }
    }
    for (database, queue, _, stop) in idle {
        stop.await?;
        drop(queue);
        database.drop().await?;
    }
    Ok(waits)
}
