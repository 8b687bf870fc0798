//! Schedules over the life of a service: its deployments, its neighbours and its downtimes.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod following;
mod occurrences;
mod older_release;

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::{CancellationToken, Database, JobFilter, Schedule, ScheduleBuilder, ScheduleInfo, Task};

use super::site::{Running, ask, on_both, sites, work};

const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

type Site = super::site::Site<()>;

macro_rules! task {
    ($name:ident, $kind:literal, $formerly:expr) => {
        #[derive(Serialize, Deserialize)]
        struct $name(u32);

        impl Task for $name {
            const KIND: &'static str = $kind;
            const FORMERLY: &'static [&'static str] = $formerly;
            type Carry = ();
        }
    };
}

task!(Report, "report", &[]);
task!(Summary, "summary", &["report"]);
task!(Mail, "mail", &[]);
task!(Invoice, "invoice", &[]);

/// One version of a service.
#[derive(Clone)]
struct Code {
    kinds: &'static [&'static str],
    schedules: Vec<Schedule>,
}

/// The usual service, with these schedules.
fn shop(schedules: impl Into<Vec<Schedule>>) -> Code {
    Code { kinds: &["report", "mail"], schedules: schedules.into() }
}

fn without_schedules(kinds: &'static [&'static str]) -> Code {
    Code { kinds, schedules: Vec::new() }
}

fn every(name: &str, interval: Duration) -> ScheduleBuilder {
    Schedule::every(name, interval).unwrap()
}

fn daily(name: &str) -> Schedule {
    every(name, DAY).of(Report(1))
}

impl Code {
    fn work(&self, database: Database, is_async: bool, stop: Option<CancellationToken>) {
        macro_rules! worker {
            ($front:ident) => {{
                let worker = venturi::$front::Worker::builder(()).database(database);
                let worker = self.kinds.iter().fold(worker, |worker, kind| match *kind {
                    "report" => worker.register_fn(|_: Report| {}),
                    "summary" => worker.register_fn(|_: Summary| {}),
                    "mail" => worker.register_fn(|_: Mail| {}),
                    _ => worker.register_fn(|_: Invoice| {}),
                });
                self.schedules.iter().cloned().fold(worker, |worker, it| worker.schedule(it))
            }};
        }
        work!(is_async, stop, threads: worker!(blocking), futures: worker!(r#async));
    }
}

impl Site {
    /// Starts a worker with this code, which stops when it has nothing to do.
    fn run(&self, code: &Code) {
        code.work(self.schema.database(), self.is_async(), None);
    }

    /// Starts a worker with this code, and waits until it has looked at the schedules.
    fn start(&self, code: &Code) -> Running {
        let (database, is_async, own) = (self.schema.database(), self.is_async(), code.clone());
        let workers = || self.value::<i64>("SELECT count(*) FROM worker");
        let before = workers();
        let running = Running::start(move |stop| own.work(database, is_async, Some(stop)));
        until("the worker has joined", || workers() > before);
        // A twin does what the worker does, and tells when it is done.
        self.run(code);
        let unknown = "SELECT EXISTS (
            SELECT FROM worker WHERE name <> 'old' AND to_jsonb(worker) -> 'schedules' = 'null')";
        until("the worker has named its schedules", || !self.value::<bool>(unknown));
        running
    }

    /// Lets time pass, in which the running workers stay alive.
    fn pass(&self, time: Duration) {
        // The statements of running workers may be in the way.
        until("the time has passed", || self.schema.advance(time).is_ok());
        self.sql("UPDATE worker SET expires_at = now() + '1 hour', remove_at = NULL WHERE isfinite(expires_at)");
    }

    fn run_for_days(&self, days: u32, code: &Code) {
        for _ in 0..days {
            self.pass(DAY);
            self.run(code);
        }
    }

    fn schedules(&self) -> Vec<ScheduleInfo> {
        ask!(self, schedules()).unwrap()
    }

    fn only(&self) -> ScheduleInfo {
        let [only] = self.schedules().try_into().unwrap();
        only
    }

    /// The name, the times and the payload of each schedule.
    fn listed(&self) -> Vec<String> {
        self.schedules().iter().map(|it| format!("{}, {}, {}", it.name, it.times, it.payload)).collect()
    }

    #[track_caller]
    fn await_listed(&self, expected: &[&str]) {
        until(&format!("the schedules are {expected:?}"), || self.listed() == expected);
    }

    /// How many hours ago the occurrence of each job was, the oldest first.
    fn ages(&self) -> Vec<u64> {
        let jobs = self.schema.jobs(JobFilter::new()).unwrap();
        let age = |at: SystemTime| (at.elapsed().unwrap_or_default().as_secs() + 1_800) / 3_600;
        let mut ages: Vec<u64> = jobs.iter().map(|job| age(job.created_at)).collect();
        ages.sort_unstable_by(|one, other| other.cmp(one));
        ages
    }

    /// Whether these kinds need a worker for more than their recent runs. `NULL` means all kinds.
    fn has_demand(&self, kinds: &str) -> bool {
        self.sql("DELETE FROM throughput; DELETE FROM finished");
        self.value(&format!("SELECT demand({kinds}) > 0"))
    }

    /// The evidence of the doctor's findings about schedules.
    fn findings(&self) -> String {
        let all = ask!(self, doctor()).unwrap();
        let own = all.iter().filter(|it| it.code.starts_with("schedule"));
        own.map(|it| format!("{}: {}", it.code, it.evidence)).collect::<Vec<_>>().join("\n")
    }
}
