//! The highest rate that each queue carries, and how it recovers from a backlog.

use std::env;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::cases::{Case, Feature, USUAL, Work};
use super::fleet::Fleet;
use super::jobs::{HANDLER, Start};
use super::kinds::NAMES;
use super::meter::Meter;
use super::requests::produce;
use super::run::{ask_process, prepare, seconds};
use super::{SLOTS, pool};
use crate::report::quantile;
use crate::{Result, count, processor, versions};

pub(crate) const COMMAND: &str = "overload-run";

/// A queue carries a rate if at most [`MAY_BE_LATE`] of its jobs wait longer.
const LATE: Duration = Duration::from_millis(250);
const MAY_BE_LATE: f64 = 0.01;
/// The share of its highest rate at which a queue has to recover.
const RECOVERY_LOAD: f64 = 0.8;
/// The backlog has the requests of this time. At that load, it is gone after four times as long.
const OUTAGE: Duration = Duration::from_secs(5);

const PLAIN: Work = Work::Every(Feature::None);
const PER_LANE: Work = Work::Every(Feature::PerLane);
const CONTENDERS: [(&str, &str, Work); 5] = [
    ("venturi, a limit for each customer", "venturi", PER_LANE),
    ("venturi, plain", "venturi", PLAIN),
    ("riverqueue with its defaults, plain", "riverqueue with its defaults", PLAIN),
    ("riverqueue at 20 ms, plain", "riverqueue", PLAIN),
    ("graphile_worker, plain", "graphile_worker", PLAIN),
];

/// One run, in a process and on a server of its own.
#[derive(Serialize, Deserialize)]
struct Trial {
    /// Its position in [`CONTENDERS`].
    contender: usize,
    rate: f64,
    has_backlog: bool,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Verdict {
    Carried { p99_ms: f64, cpu_ms: f64 },
    Recovered { seconds: u64 },
    FellBehind,
}

/// The bisection for one row of the table.
struct Search {
    name: String,
    program: PathBuf,
    contender: usize,
    carried: f64,
    too_high: f64,
    at_highest_rate: Verdict,
}

impl Search {
    fn new(name: String, program: PathBuf, contender: usize) -> Self {
        let slots_allow = (USUAL.workers * SLOTS) as f64 / HANDLER.as_secs_f64();
        Self { name, program, contender, carried: 0.0, too_high: slots_allow, at_highest_rate: Verdict::FellBehind }
    }

    fn ask(&self, rate: f64, has_backlog: bool) -> Result<Verdict> {
        let trial = serde_json::to_string(&Trial { contender: self.contender, rate, has_backlog })?;
        ask_process(&self.program, &[COMMAND, &trial])
    }

    fn halve(&mut self) -> Result<()> {
        let rate = self.carried.midpoint(self.too_high);
        match self.ask(rate, false)? {
            Verdict::FellBehind => self.too_high = rate,
            verdict => (self.carried, self.at_highest_rate) = (rate, verdict),
        }
        eprintln!("{}: between {:.0} and {:.0} a second", self.name, self.carried, self.too_high);
        Ok(())
    }

    fn recovery(&self) -> Result<String> {
        if self.carried == 0.0 {
            return Ok(String::new());
        }
        Ok(match self.ask(RECOVERY_LOAD * self.carried, true)? {
            Verdict::Recovered { seconds } => seconds.to_string(),
            _ => "not within the run".to_owned(),
        })
    }
}

/// Runs the first contender, and those with one of these texts in their names.
pub(crate) fn compare(filters: &[String]) -> Result<()> {
    let names = CONTENDERS.map(|(name, ..)| name);
    if let Some(filter) = filters.iter().find(|filter| !names.iter().any(|name| name.contains(*filter))) {
        return Err(format!("no queue has {filter:?} in its name: {names:?}").into());
    }
    let mut searches = Vec::new();
    for (nth, (name, queue, _)) in CONTENDERS.into_iter().enumerate() {
        if nth == 0 || filters.is_empty() || filters.iter().any(|filter| name.contains(filter)) {
            searches.push(Search::new(name.to_owned(), env::current_exe()?, nth));
            let baseline = env::var_os("BASELINE").filter(|_| queue == "venturi");
            searches.extend(baseline.map(|program| Search::new(name.replace(queue, "baseline"), program.into(), nth)));
        }
    }
    // The queues alternate, so that a machine that slows down does so for all of them.
    for _ in 0..count("STEPS", 6)? {
        searches.iter_mut().try_for_each(Search::halve)?;
    }
    let recoveries: Vec<String> = searches.iter().map(Search::recovery).collect::<Result<_>>()?;

    println!("{}, {}\nruns of {} seconds\n", versions(), processor(), run_time()?.as_secs());
    println!("| queue | highest rate | the first row's ÷ this one | wait p99, ms | server CPU, ms | recovery, s |");
    println!("|---|--:|--:|--:|--:|--:|");
    for (search, recovery) in searches.iter().zip(recoveries) {
        let Search { name, carried, too_high, .. } = search;
        let Verdict::Carried { p99_ms, cpu_ms } = search.at_highest_rate else {
            println!("| {name} | under {too_high:.0} | | | | |");
            continue;
        };
        let ratio = searches[0].carried / carried;
        println!("| {name} | {carried:.0} | {ratio:.2} | {p99_ms:.0} | {cpu_ms:.2} | {recovery} |");
    }
    Ok(())
}

/// The other side of [`Search::ask`].
pub(crate) async fn print(trial: &str) -> Result<()> {
    let Trial { contender, rate, has_backlog } = serde_json::from_str(trial)?;
    let (_, queue, work) = *CONTENDERS.get(contender).ok_or("there is no such queue")?;
    let case = Case { rate, work, time: run_time()?, ..USUAL };
    let verdict = if has_backlog { recover(queue, case).await? } else { carry(queue, case).await? };
    println!("{}", serde_json::to_string(&verdict)?);
    Ok(())
}

fn run_time() -> Result<Duration> {
    seconds("SECONDS", Duration::from_secs(60))
}

async fn carry(queue: &str, case: Case) -> Result<Verdict> {
    let meter = Meter::start().await?;
    let (database, service) = prepare(&meter, queue, case).await?;
    let mut fleet = Fleet::start(&*service, case.workers, NAMES.len()).await?;
    let pool = pool(&database.url, 10).await?;
    produce(&service, &pool, case, case.warm_up).await?;

    let before = meter.begin().await?;
    let (began, mut waits) = (Instant::now(), Vec::new());
    let mut gather = |waits: &mut Vec<Duration>| {
        waits.extend(fleet.take_starts().iter().filter_map(|start| timed(start, began)).map(|job| job.wait));
    };
    let allowed = MAY_BE_LATE * case.rate * case.time.as_secs_f64();
    // The rest of the run could not change the verdict.
    let falls_behind = async {
        while waits.iter().filter(|wait| **wait > LATE).count() as f64 <= allowed {
            sleep(LATE).await;
            gather(&mut waits);
        }
    };
    let requests = tokio::select! {
        requests = produce(&service, &pool, case, case.time) => Some(requests?),
        () = falls_behind => None,
    };
    sleep(LATE).await;
    gather(&mut waits);
    let cpu_ms = meter.for_each_job(before, waits.len()).await?.cpu_ms;
    fleet.stop().await?;

    Ok(match requests {
        Some(requests) if is_on_time(&waits, requests) => {
            Verdict::Carried { p99_ms: quantile(waits.iter().map(|wait| wait.as_secs_f64() * 1e3), 0.99), cpu_ms }
        }
        _ => Verdict::FellBehind,
    })
}

/// The workers start after an outage, while the requests go on.
async fn recover(queue: &str, case: Case) -> Result<Verdict> {
    let meter = Meter::start().await?;
    let (database, service) = prepare(&meter, queue, case).await?;
    let pool = pool(&database.url, 10).await?;
    produce(&service, &pool, case, OUTAGE).await?;

    let began = Instant::now();
    let (mut fleet, requests) = tokio::try_join!(
        Fleet::start(&*service, case.workers, NAMES.len()),
        produce(&service, &pool, case, case.time)
    )?;
    sleep(LATE).await;
    let jobs = Vec::from_iter(fleet.take_starts().iter().filter_map(|start| timed(start, began)));
    fleet.stop().await?;

    // It has recovered at the first second from which it carries the rate, for a quarter of the run
    // at least.
    let not_started = requests.saturating_sub(jobs.len());
    let carries_from = |second: &u64| {
        let waits = Vec::from_iter(jobs.iter().filter(|job| job.due.as_secs() >= *second).map(|job| job.wait));
        is_on_time(&waits, waits.len() + not_started)
    };
    let second = (0..=case.time.as_secs() * 3 / 4).find(carries_from);
    Ok(second.map_or(Verdict::FellBehind, |seconds| Verdict::Recovered { seconds }))
}

/// A job that has not started is late, too.
fn is_on_time(waits: &[Duration], requests: usize) -> bool {
    waits.iter().filter(|wait| **wait <= LATE).count() as f64 >= (1.0 - MAY_BE_LATE) * requests as f64
}

struct Timed {
    /// Since the measurement began.
    due: Duration,
    wait: Duration,
}

/// `None` for a job whose request was due before the measurement began.
fn timed(start: &Start, began: Instant) -> Option<Timed> {
    let wait = Duration::try_from_secs_f64(start.wait_ms? / 1e3).unwrap_or_default();
    Some(Timed { due: start.at.checked_sub(wait)?.checked_duration_since(began)?, wait })
}
