//! A process that runs empty jobs and talks to the bench.
//!
//! It prints `ready` and waits for a line. Then it runs jobs and prints their number whenever it has changed. It stops
//! when its standard input ends. Its last line is its [`Account`].

use std::io::{self, BufRead, Read};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use venturi::{
    CancellationToken, Context, Database, Limits, Outcome, RawJob, Submit, Task, TaskError, r#async, blocking,
};

use super::cases::{Case, Lanes, Who};
use super::tally::{Tally, now};
use crate::support::nothing::Nothing;
use crate::support::reference::{self, Reference};
use crate::support::server::Server;
use crate::support::{Result, each_on_a_thread, process};

pub(crate) const SCHEMA: &str = "throughput";

/// The number of jobs that one call enqueues.
const AT_ONCE: usize = 1_000;
/// The time between two checks if the number has changed.
const SAY_EVERY: Duration = Duration::from_millis(5);
/// Memory is measured first when this part of the jobs is done, because everything was allocated once by then.
const WARM_AFTER: usize = 10;

impl blocking::Handler<Tally> for Nothing {
    fn handle(&self, _context: &mut Context<()>, tally: &Tally) -> std::result::Result<Outcome, TaskError> {
        tally.count();
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Tally> for Nothing {
    async fn handle(&self, _context: &mut Context<()>, tally: &Tally) -> std::result::Result<Outcome, TaskError> {
        tally.count();
        Ok(Outcome::completed())
    }
}

const KINDS: [&str; 20] =
    ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p", "q", "r", "s", "t"];

/// The setting of the workers that fetch ahead.
const FETCH_AHEAD: usize = 4_000;

#[derive(Serialize, Deserialize)]
struct OfKind<const NTH: usize>(Nothing);

impl<const NTH: usize> Task for OfKind<NTH> {
    #[expect(clippy::indexing_slicing, reason = "the compiler checks it")]
    const KIND: &'static str = KINDS[NTH];
    type Carry = ();
}

impl<const NTH: usize> r#async::Handler<Tally> for OfKind<NTH> {
    async fn handle(&self, context: &mut Context<()>, tally: &Tally) -> std::result::Result<Outcome, TaskError> {
        r#async::Handler::handle(&self.0, context, tally).await
    }
}

macro_rules! register_kinds {
    ($worker:ident: $($nth:literal)*) => { $worker$(.register::<OfKind<$nth>>())* };
}

/// The result of one process, in seconds and bytes. All processes use the same clock.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Account {
    pub(crate) jobs: usize,
    pub(crate) began: f64,
    pub(crate) first: f64,
    pub(crate) last: f64,
    /// The time from the order to stop, or from the last job if that was later, to the end.
    pub(crate) stop: f64,
    pub(crate) cpu: Option<f64>,
    pub(crate) memory_warm: Option<u64>,
    pub(crate) memory_end: Option<u64>,
}

/// Enqueues the jobs of a case through a queue, so that the rows are real ones.
pub(crate) fn fill(server: &Server, case: Case, jobs: usize) -> Result<()> {
    if case.who == Who::Reference {
        return reference::fill(server, jobs, &Nothing::new());
    }
    let queue = blocking::Queue::connect(&server.queue(SCHEMA)?)?;
    let limits = match case.lanes {
        Lanes::Kinds => {
            let payload = serde_json::to_string(&Nothing::new())?;
            let kinds = KINDS.iter().cycle().take(jobs);
            let jobs: Vec<_> = kinds.map(|kind| Ok(RawJob::new(*kind, &payload)?)).collect::<Result<_>>()?;
            return Ok(queue.enqueue_raw_many(jobs).map(drop)?);
        }
        Lanes::None | Lanes::One | Lanes::Many => Limits::none(),
        Lanes::Limit => Limits::none().in_all(1_000),
        Lanes::Limits => Limits::none().per_lane(100),
    };
    if limits != Limits::none() {
        queue.set_limits(Nothing::KIND, None, limits)?;
    }
    let some = vec![Nothing::new(); AT_ONCE];
    let mut left = jobs;
    while left > 0 {
        let now = left.min(AT_ONCE);
        let jobs = some.iter().take(now).enumerate().map(|(nth, job)| {
            let job = Submit::new(job);
            match case.lanes {
                Lanes::Many | Lanes::Limits => job.lane(format!("lane {nth}")),
                Lanes::One => job.lane("lane"),
                Lanes::None | Lanes::Kinds | Lanes::Limit => job,
            }
        });
        queue.enqueue_many(jobs)?;
        left -= now;
    }
    Ok(())
}

/// Runs the process: `WHO LANES FETCHES_AHEAD CONCURRENCY COUNT JOBS`, with the server in `DATABASE_URL`.
pub(crate) fn serve(words: &[String]) -> Result<()> {
    let [who, lanes, fetches_ahead, concurrency, count, jobs] = words else {
        return Err("--drain WHO LANES FETCHES_AHEAD CONCURRENCY COUNT JOBS".into());
    };
    let who = Who::ALL.into_iter().find(|it| it.name() == who).ok_or("no front-end has this name")?;
    let lanes = if lanes == Lanes::Kinds.name() { Lanes::Kinds } else { Lanes::None };
    let case = Case {
        who,
        concurrency: concurrency.parse()?,
        count: count.parse()?,
        busy: 0,
        lanes,
        fetches_ahead: fetches_ahead.parse()?,
    };
    let (warm, server) = (jobs.parse::<usize>()? / WARM_AFTER, Server::start()?);
    println!("ready");
    io::stdin().lock().read_line(&mut String::new())?;
    let (tally, told) = (Tally::new(), when_told());
    let before = process::own_time();
    let ended = AtomicBool::new(false);
    let memory_warm = thread::scope(|scope| {
        let saying = scope.spawn(|| say(&tally, warm, &ended));
        let done = drain(&server, case, &tally, &told);
        ended.store(true, Ordering::Release);
        let memory_warm = saying.join().map_err(|_| "the thread that counts panicked")?;
        done.map(|()| memory_warm)
    })?;
    let cpu = process::own_time().zip(before).map(|(now, then)| (now - then).as_secs_f64());
    let stop = (now() - tally.last().max(told.at())).max(0.0);
    let (jobs, memory_end) = (tally.counted(), process::resident_bytes());
    let (began, first, last) = (tally.began(), tally.first(), tally.last());
    let account = Account { jobs, began, first, last, stop, cpu, memory_warm, memory_end };
    println!("{}", serde_json::to_string(&account)?);
    Ok(())
}

fn drain(server: &Server, case: Case, tally: &Tally, told: &Told) -> Result<()> {
    match case.who {
        Who::Reference => each_on_a_thread(case.count, |_| drain_by_hand(server, case.concurrency, tally)).map(drop),
        Who::Blocking => drain_blocking(server, case, tally, told.token.clone()),
        Who::Async => drain_async(server, case, tally, told.token.clone()),
    }
}

fn drain_blocking(server: &Server, case: Case, tally: &Tally, stop: CancellationToken) -> Result<()> {
    let worker = blocking::Worker::builder(tally.clone())
        .database(database(server)?)
        .register::<Nothing>()
        .concurrency(case.concurrency)
        .fetch_ahead(if case.fetches_ahead { FETCH_AHEAD } else { 0 })
        .build()?;
    worker.run(stop)?;
    Ok(())
}

/// Needs no executor: `run()` polls the handlers, and `block_on` polls `run()`.
fn drain_async(server: &Server, case: Case, tally: &Tally, stop: CancellationToken) -> Result<()> {
    let worker = r#async::Worker::builder(tally.clone()).database(database(server)?).concurrency(case.concurrency);
    let worker = worker.fetch_ahead(if case.fetches_ahead { FETCH_AHEAD } else { 0 });
    let worker = match case.lanes {
        Lanes::Kinds => register_kinds!(worker: 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19),
        _ => worker.register::<Nothing>(),
    };
    block_on(worker.build()?.run(stop))?;
    Ok(())
}

fn drain_by_hand(server: &Server, at_once: usize, tally: &Tally) -> Result<()> {
    let mut reference = Reference::connect(server)?;
    loop {
        let jobs = reference.claim::<Nothing>(at_once)?;
        if jobs.is_empty() {
            return Ok(());
        }
        let mut ids = Vec::with_capacity(jobs.len());
        for (id, job) in jobs {
            std::hint::black_box(job);
            ids.push(id);
            tally.count();
        }
        reference.settle(&ids)?;
    }
}

fn database(server: &Server) -> Result<Database> {
    Ok(Database::new(&server.dsn)?.schema(SCHEMA)?)
}

/// Prints the number of started jobs until the end. Returns the memory that was in use after the first part.
fn say(tally: &Tally, warm: usize, ended: &AtomicBool) -> Option<u64> {
    let (mut said, mut memory_warm) = (0, None);
    loop {
        // Read this before the count, so that the last count is complete.
        let is_last = ended.load(Ordering::Acquire);
        let count = tally.counted();
        if count != said {
            println!("{count}");
            said = count;
        }
        if memory_warm.is_none() && count >= warm {
            memory_warm = process::resident_bytes();
        }
        if is_last {
            return memory_warm;
        }
        thread::sleep(SAY_EVERY);
    }
}

/// Waits for the order to stop.
struct Told {
    token: CancellationToken,
    at: Arc<Mutex<f64>>,
}

impl Told {
    fn at(&self) -> f64 {
        *self.at.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn when_told() -> Told {
    let told = Told { token: CancellationToken::new(), at: Arc::default() };
    let (token, at) = (told.token.clone(), Arc::clone(&told.at));
    thread::spawn(move || {
        let _ = io::stdin().lock().read_to_end(&mut Vec::new());
        *at.lock().unwrap_or_else(PoisonError::into_inner) = now();
        token.cancel();
    });
    told
}
