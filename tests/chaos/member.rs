//! The workers and producers. They are copies of this program, and a variable has their settings.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::dice::Dice;
use venturi::{
    Backoff, Batch, CancellationToken, Database, Enqueued, Error, ErrorKind, Missed, Recipient, Schedule,
    ShutdownReport, Submit,
};

use super::task::{Deed, Errand, Exact, HandlerState};
use super::workflow::{Leg, Trip};
use super::{LEASE, Outcomes, SLOTS};

const ORDERS: &str = "VENTURI_CHAOS_ORDERS";
/// How long an enqueue waits for a server that is away.
const TIMEOUT: Duration = Duration::from_secs(3);
/// After this time the test has certainly ended, so a leftover process ends, too.
const LEFT_BEHIND: Duration = Duration::from_secs(90);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Front {
    Threads,
    Futures,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Duty {
    /// If `swapped` is set, each kind has the other type of handler, if the front-end has both.
    Work {
        swapped: bool,
    },
    Produce,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Orders {
    pub(crate) name: String,
    pub(crate) duty: Duty,
    pub(crate) front: Front,
    pub(crate) url: String,
    pub(crate) effects_url: String,
    /// The file with a producer's answers, one line for each task.
    pub(crate) answers: PathBuf,
    pub(crate) seed: u64,
    /// A producer also enqueues workflows.
    pub(crate) has_trips: bool,
}

impl Orders {
    /// Each new worker draws again, so workers with and without the setting take over each other's jobs.
    fn fetch_ahead(&self) -> usize {
        let seed = self.name.bytes().fold(self.seed, |seed, byte| seed.wrapping_mul(31).wrapping_add(byte.into()));
        Dice::scrambled(seed).pick(&[0, 100])
    }
}

/// Runs a worker or a producer in a copy of this program. Otherwise it returns at once.
pub(crate) fn serve() -> Outcomes {
    let Ok(orders) = std::env::var(ORDERS) else { return Ok(()) };
    let orders: Orders = serde_json::from_str(&orders)?;
    env_logger::builder().filter_module("venturi", log::LevelFilter::Info).format_timestamp_millis().init();
    let stop = CancellationToken::new();
    let ours = stop.clone();
    std::thread::spawn(move || {
        drop(std::io::stdin().read(&mut [0]));
        ours.cancel();
        std::thread::sleep(LEFT_BEHIND);
        std::process::exit(3);
    });
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    // Blocking clients must not be dropped inside the runtime.
    let state = HandlerState::new(orders.effects_url.clone(), orders.name.clone());
    match (orders.duty, orders.front) {
        (Duty::Work { .. }, Front::Threads) => tell(&work_on_threads(&orders, state, stop)?),
        (Duty::Work { swapped }, Front::Futures) => {
            tell(&runtime.block_on(work_in_futures(&orders, swapped, state.clone(), stop))?);
        }
        (Duty::Produce, Front::Threads) => produce_on_a_thread(&orders, &stop)?,
        (Duty::Produce, Front::Futures) => runtime.block_on(produce_in_a_future(&orders, &stop))?,
    }
    Ok(())
}

fn tell(report: &ShutdownReport) {
    eprintln!("{report:?}");
}

macro_rules! worker {
    ($front:ident, $orders:ident, $state:ident) => {
        venturi::$front::Worker::builder($state)
            .database(Database::new(&$orders.url)?)
            .claimed_by(&$orders.name)
            .concurrency(SLOTS)
            .fetch_ahead($orders.fetch_ahead())
            .lease(LEASE)
            .backoff(Backoff::new(Duration::from_millis(200), Duration::from_secs(1)))
            .backstop(None)
            .shutdown_timeout(Duration::from_secs(2))
            .schedule(each_second()?)
            .register::<Trip>()
            .register_batch::<Leg>(Batch::up_to(8).linger(Duration::from_millis(100)))
    };
}

/// Its jobs have no tags. By them the ledger knows them.
fn each_second() -> Result<Schedule, Error> {
    Ok(Schedule::cron("each second", "* * * * * *")?.missed(Missed::Each(1_000)).of(Exact { tags: Vec::new() }))
}

fn work_on_threads(orders: &Orders, state: HandlerState, stop: CancellationToken) -> Outcomes<ShutdownReport> {
    Ok(worker!(blocking, orders, state).register::<Errand>().register::<Exact>().build()?.run(stop)?)
}

async fn work_in_futures(
    orders: &Orders,
    swapped: bool,
    state: HandlerState,
    stop: CancellationToken,
) -> Outcomes<ShutdownReport> {
    let worker = worker!(r#async, orders, state);
    let worker = if swapped {
        worker.register::<Exact>().register_blocking::<Errand>()
    } else {
        worker.register::<Errand>().register_blocking::<Exact>()
    };
    Ok(worker.build()?.run(stop).await?)
}

/// A producer's next step, with the tags of its tasks.
enum Step {
    One(Errand),
    /// The delay lets other tasks merge with this one.
    Keyed(Errand, Duration),
    Exact(Exact),
    Many(Vec<Errand>),
    Trip(Trip),
}

struct Script {
    name: String,
    dice: Dice,
    count: u64,
    answers: File,
    has_trips: bool,
}

impl Script {
    fn new(orders: &Orders) -> Outcomes<Self> {
        let answers = File::options().append(true).create(true).open(&orders.answers)?;
        Ok(Self {
            name: orders.name.clone(),
            dice: Dice::new(orders.seed),
            count: 0,
            answers,
            has_trips: orders.has_trips,
        })
    }

    fn tag(&mut self) -> String {
        self.count += 1;
        format!("{}/{}", self.name, self.count)
    }

    fn deed(&mut self) -> Deed {
        match self.dice.roll(100) {
            0..4 => Deed::Work(4_000 + self.dice.roll(1_500)),
            4..16 => Deed::Work(self.dice.roll(1_000)),
            16..19 => Deed::FailAtFirst,
            19..21 => Deed::PanicAtFirst,
            21..24 => Deed::PauseAtFirst,
            _ => Deed::Work(self.dice.roll(40)),
        }
    }

    fn errand(&mut self, key: Option<String>) -> Errand {
        Errand { tags: vec![self.tag()], deed: self.deed(), key }
    }

    fn next(&mut self) -> Step {
        if self.has_trips && self.dice.roll(3) == 0 {
            return Step::Trip(Trip { mark: self.tag() });
        }
        match self.dice.roll(20) {
            0..7 => Step::One(self.errand(None)),
            7..13 => {
                let key = format!("key {}", self.dice.roll(3));
                Step::Keyed(self.errand(Some(key)), self.dice.millis(100, 1_500))
            }
            13..19 => Step::Exact(Exact { tags: vec![self.tag()] }),
            _ => Step::Many((0..20).map(|_| self.errand(None)).collect()),
        }
    }

    fn rest(&mut self) -> Duration {
        self.dice.millis(50, 150)
    }

    /// Writes all lines at once, so that a kill cannot split them.
    fn note(&mut self, lines: &[String]) -> Outcomes {
        Ok(self.answers.write_all(lines.concat().as_bytes())?)
    }

    fn answered(&mut self, tags: &[String], answer: Result<Enqueued, Error>) -> Outcomes {
        let line = |tag| match &answer {
            Ok(stored) => format!("stored {tag} {}\n", stored.id.get()),
            Err(error) => format!("{} {tag} 0\n", said(error)),
        };
        self.note(&tags.iter().map(line).collect::<Vec<_>>())
    }

    fn answered_many(&mut self, tasks: &[Errand], answer: Result<Vec<Enqueued>, Error>) -> Outcomes {
        let (stored, in_doubt, rest) = match &answer {
            Ok(stored) => (stored.as_slice(), 0, "denied"),
            Err(error) => match error.partial() {
                Some(partial) => (partial.enqueued.as_slice(), partial.in_doubt, "denied"),
                None => (&[][..], 0, said(error)),
            },
        };
        let line = |(nth, task): (usize, &Errand)| {
            let tag = task.tags.first().map_or("", String::as_str);
            match stored.get(nth) {
                Some(stored) => format!("stored {tag} {}\n", stored.id.get()),
                None if nth < stored.len() + in_doubt => format!("unknown {tag} 0\n"),
                None => format!("{rest} {tag} 0\n"),
            }
        };
        self.note(&tasks.iter().enumerate().map(line).collect::<Vec<_>>())
    }
}

/// Only these two errors leave open if the job was stored.
fn said(error: &Error) -> &'static str {
    log::info!(target: "venturi", "an enqueue ended with {:?}: {error}", error.kind());
    if matches!(error.kind(), ErrorKind::Unknown | ErrorKind::Internal) { "unknown" } else { "denied" }
}

/// The same code for both front-ends. Futures are awaited.
macro_rules! produce {
    ($front:ident, $orders:ident, $stop:ident, $sleep:path $(, $await:tt)*) => {{
        let database = Database::new(&$orders.url)?;
        let mut script = Script::new($orders)?;
        let queue = loop {
            if $stop.is_cancelled() {
                return Ok(());
            }
            match venturi::$front::Queue::builder(&database).timeout(TIMEOUT).connect()$($await)* {
                Ok(queue) => break queue,
                Err(error) => eprintln!("not connected: {error}"),
            }
            $sleep(Duration::from_millis(200))$($await)*;
        };
        while !$stop.is_cancelled() {
            match script.next() {
                Step::One(task) => {
                    let answer = queue.enqueue(&task)$($await)*;
                    script.answered(&task.tags, answer)?;
                }
                Step::Keyed(task, delay) => {
                    let answer = queue.enqueue(Submit::new(&task).delay(delay))$($await)*;
                    script.answered(&task.tags, answer)?;
                }
                Step::Exact(task) => {
                    let answer = queue.enqueue(&task)$($await)*;
                    script.answered(&task.tags, answer)?;
                }
                Step::Trip(trip) => {
                    let answer = queue.enqueue(Submit::new(&trip).once_until_ended(&*trip.mark))$($await)*;
                    script.answered(std::slice::from_ref(&trip.mark), answer)?;
                    // Without its signal, the trip goes on after a timeout.
                    drop(queue.signal_to(Recipient::key::<Trip>(&*trip.mark), "go", &trip.mark)$($await)*);
                }
                Step::Many(tasks) => {
                    let answer = queue.enqueue_many(&tasks)$($await)*;
                    script.answered_many(&tasks, answer)?;
                }
            }
            $sleep(script.rest())$($await)*;
        }
        Ok(())
    }};
}

fn produce_on_a_thread(orders: &Orders, stop: &CancellationToken) -> Outcomes {
    produce!(blocking, orders, stop, std::thread::sleep)
}

async fn produce_in_a_future(orders: &Orders, stop: &CancellationToken) -> Outcomes {
    produce!(r#async, orders, stop, tokio::time::sleep, ., await)
}

// The test's side.

/// A process that is killed on drop.
pub(crate) struct Member {
    child: Child,
    stdin: Option<ChildStdin>,
    log: PathBuf,
}

impl Member {
    pub(crate) fn start(orders: &Orders, folder: &Path) -> Outcomes<Self> {
        let log = folder.join(format!("{}.log", orders.name));
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["--exact", "chaos::runs::a_member", "--nocapture"]).env(ORDERS, serde_json::to_string(orders)?);
        command.env("RUST_BACKTRACE", "0");
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(File::create(&log)?);
        let mut child = command.spawn()?;
        let stdin = child.stdin.take();
        Ok(Self { child, stdin, log })
    }

    pub(crate) fn signal(&self, name: &str) -> Outcomes {
        Ok(cluster::signal(self.child.id(), name)?)
    }

    pub(crate) fn has_ended(&mut self) -> Outcomes<bool> {
        Ok(self.child.try_wait()?.is_some())
    }

    /// Its last lines.
    pub(crate) fn last_words(&self) -> String {
        let said = fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<_> = said.lines().collect();
        lines.get(lines.len().saturating_sub(25)..).unwrap_or_default().join("\n")
    }

    /// Tells it to stop, and waits for its end.
    pub(crate) fn retire(&mut self, within: Duration) -> Outcomes<ExitStatus> {
        self.stdin = None;
        let deadline = Instant::now() + within;
        loop {
            if let Some(status) = self.child.try_wait()? {
                return Ok(status);
            }
            if Instant::now() >= deadline {
                return Err(format!("it did not end within {within:?}").into());
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        // This also kills a process that SIGSTOP has stopped.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
