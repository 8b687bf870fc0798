//! Jobs at a steady rate beside an open REPEATABLE READ transaction, which keeps vacuum from removing any row.
//!
//! The first minute has no such transaction, and is the reference. The last minutes show the recovery after it.

mod chart;
pub(crate) mod limits;
mod sample;

use std::time::{Duration, Instant};
use std::{env, fs};

use tokio::sync::mpsc::unbounded_channel;
use tokio::time::sleep;

use self::sample::{Phase, Sample, Series};
use crate::database::{Server, connect};
use crate::queues::{Contender, Handlers, contenders_for_soak};
use crate::{Result, count};

/// The time between two calls that enqueue.
const TICK: Duration = Duration::from_millis(10);

/// In seconds.
const SAMPLE: usize = 10;
const CLEAN: usize = 60;

/// A queue has fallen behind if the p99 of so many samples in a row is above this. The transaction ends then.
const BEHIND: (usize, Duration) = (3, Duration::from_secs(1));

/// The results of each queue stay here, so that one can be measured again without the others.
const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/peers/soak");

/// Times are in seconds.
struct Load {
    rate: usize,
    held: usize,
    recovery: usize,
}

pub(crate) async fn run(server: &Server, filter: &str) -> Result<()> {
    let load = Load { rate: count("RATE", 1_000)?, held: count("HELD", 1_800)?, recovery: count("RECOVERY", 120)? };
    let file = |contender: &Contender| format!("{FOLDER}/{}.json", label(contender));
    fs::create_dir_all(FOLDER)?;
    for contender in contenders_for_soak().iter().filter(|it| label(it).contains(filter)) {
        let series = Series { label: label(contender), samples: measure(server, contender, &load).await? };
        fs::write(file(contender), serde_json::to_string(&series)?)?;
    }
    let stored = contenders_for_soak().into_iter().filter_map(|it| fs::read_to_string(file(&it)).ok());
    let all = stored.map(|text| serde_json::from_str(&text)).collect::<serde_json::Result<Vec<Series>>>()?;
    println!("{}", sample::table(&all));
    if let Ok(path) = env::var("CHART") {
        fs::write(path, chart::svg(&all))?;
    }
    Ok(())
}

fn label(contender: &Contender) -> String {
    format!("{}, {}", contender.name, contender.settings)
}

async fn measure(server: &Server, contender: &Contender, load: &Load) -> Result<Vec<Sample>> {
    let database = server.new_database("soak").await?;
    let (queue, snapshot) = (contender.open(&database.url).await?, connect(&database.url).await?);
    let (waits, mut waited) = unbounded_channel();
    let stop = queue.work(Handlers { waits, takes: Duration::ZERO }).await?;
    let (began, mut enqueued, mut started) = (Instant::now(), 0, 0);
    let (mut samples, mut phase, mut end) = (Vec::<Sample>::new(), Phase::Clean, CLEAN);
    for second in (SAMPLE..).step_by(SAMPLE) {
        while began.elapsed() < Duration::from_secs(second.try_into()?) {
            let due = usize::try_from(began.elapsed().as_millis())? * load.rate / 1_000;
            if due > enqueued {
                queue.fill(due - enqueued).await?;
            }
            enqueued = due;
            sleep(TICK).await;
        }
        let waits = Vec::from_iter(std::iter::from_fn(|| waited.try_recv().ok()));
        started += waits.len();
        let sample = Sample::new(second, phase, enqueued.saturating_sub(started), waits);
        eprintln!("{}: {sample}", label(contender));
        samples.push(sample);
        let is_behind = samples.iter().rev().take_while(|it| it.p99 > BEHIND.1).count() >= BEHIND.0;
        match phase {
            Phase::Clean if second >= end => {
                snapshot.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").await?;
                (phase, end) = (Phase::Held, second + load.held);
            }
            Phase::Held if second >= end || is_behind => {
                snapshot.batch_execute("COMMIT").await?;
                (phase, end) = (Phase::Recovering, second + load.recovery);
            }
            Phase::Recovering if second >= end => break,
            _ => {}
        }
    }
    stop.await?;
    drop((queue, snapshot));
    database.drop().await?;
    Ok(samples)
}
