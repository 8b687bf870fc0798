//! Requests that all enqueue the same task, in transactions that follow each other without a pause.
//!
//! The oracle of the other actions knows each task by its payload, and takes its calls to be in order. So this has its own
//! database, workers and checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::thread;

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::{
    Backoff, CancellationToken, Context, Database, Limits, Merge, Outcome, Pending, Priority, Submit, Task, TaskError,
    r#async, blocking,
};

use super::history::{Time, now};
use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::{NEVER, ms};
use super::{Outcomes, lock};

/// The time that a request works in its transaction, on average.
const WORK: u64 = 100;
/// Each request waits for the server, so this many of one client stand for as many rounds of
/// waiting.
const MOST_REQUESTS: usize = 300;
/// The jobs of a client that have to start while its requests go on.
const STARTS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Coalesce,
    Replace,
    Merge,
    Debounce,
}

/// Only merged tasks have the numbers of their calls.
#[derive(Serialize, Deserialize)]
struct Refresh(Vec<u64>);

impl Task for Refresh {
    const KIND: &'static str = "refresh";
    const COALESCE: bool = true;
    type Carry = ();

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        if self.0.is_empty() { Merge::Replace } else { Merge::with(Self([&*pending.task.0, &*self.0].concat())) }
    }
}

/// A committed call with the time at which its commit was sent, or the last run of a job with that of its start.
struct Sighting {
    at: Time,
    priority: Priority,
    numbers: Vec<u64>,
}

type Runs = Arc<Mutex<BTreeMap<i64, Sighting>>>;

impl blocking::Handler<Runs> for Refresh {
    fn handle(&self, context: &mut Context<()>, runs: &Runs) -> Result<Outcome, TaskError> {
        let job = context.job_id().get();
        if job % 4 == 0 && context.run_count() == 1 {
            return Err(TaskError::retryable("it takes further tasks while it waits for its retry"));
        }
        lock(runs).insert(job, Sighting { at: now(), priority: context.priority(), numbers: self.0.clone() });
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Runs> for Refresh {
    async fn handle(&self, context: &mut Context<()>, runs: &Runs) -> Result<Outcome, TaskError> {
        blocking::Handler::handle(self, context, runs)
    }
}

struct Scene {
    way: Way,
    lane: Option<&'static str>,
    dsn: String,
    queue: blocking::Queue,
    runs: Runs,
    calls: Mutex<Vec<(i64, Sighting)>>,
    breaches: Mutex<Vec<Breach>>,
}

pub(super) fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    let (site, mut dice, none) = (server.site()?, Dice::new(seed), Limits::none);
    let database = Database::new(&site.dsn())?;
    let scene = &Scene {
        way: dice.pick(&[Way::Coalesce, Way::Coalesce, Way::Replace, Way::Merge, Way::Debounce]),
        lane: dice.pick(&[None, None, Some("own"), Some("/shared/lane")]),
        dsn: site.dsn(),
        queue: blocking::Queue::lazy(&database),
        runs: Runs::default(),
        calls: Mutex::default(),
        breaches: Mutex::default(),
    };
    let limits = [none().per_lane(1), none().ordered(), none().in_all(1)];
    if let Some(limits) = limits.into_iter().nth(dice.pick(&[0, 1, 2, 3])) {
        scene.queue.set_limits(Refresh::KIND, None, limits)?;
    }
    macro_rules! worker {
        ($front:ident) => {{
            let worker = $front::Worker::builder(Arc::clone(&scene.runs)).database(database.clone());
            worker.poll_max(ms(NEVER)).backoff(Backoff::delays([ms(3 * WORK)])).register::<Refresh>().build()?
        }};
    }
    let (threads, futures, stop) = (worker!(blocking), worker!(r#async), CancellationToken::new());
    let clients = Vec::from_iter((0..=dice.roll(3)).map(|_| Dice::new(dice.roll(u64::MAX))));
    thread::scope(|scope| {
        let workers = [scope.spawn(|| threads.run(stop.clone())), scope.spawn(|| block_on(futures.run(stop.clone())))];
        let played = scene.all_requests(clients);
        stop.cancel();
        for worker in workers {
            worker.join().map_err(|_| "a worker has panicked")??;
        }
        played
    })?;
    Ok(scene.judge())
}

impl Scene {
    fn all_requests(&self, clients: Vec<Dice>) -> Outcomes {
        let mut slow = Client::connect(&self.dsn, NoTls)?;
        let mut open = slow.transaction()?;
        // A call that waited for this transaction would fail.
        if self.way == Way::Coalesce {
            self.queue.enqueue_with(&mut open, self.task(Vec::new()))?;
        }
        thread::scope(|scope| {
            let threads = Vec::from_iter(clients.into_iter().map(|dice| scope.spawn(|| self.requests(dice))));
            threads.into_iter().try_for_each(|thread| thread.join().map_err(|_| "a client has panicked")?)
        })?;
        until("the job of each call has run", || Ok(lock(&self.calls).iter().all(|(job, _)| self.has_run(*job))))
    }

    fn requests(&self, mut dice: Dice) -> Outcomes {
        let mut client = Client::connect(&self.dsn, NoTls)?;
        let mut jobs = BTreeSet::new();
        // Claims can't tell from a row that a subtransaction has locked it.
        let begin = dice.pick(&["BEGIN", "BEGIN; SAVEPOINT s"]);
        client.batch_execute(begin)?;
        for _ in 0..MOST_REQUESTS {
            let numbers = Vec::from_iter((self.way == Way::Merge).then(|| dice.roll(u64::MAX)));
            let priority = dice.pick(&[Priority::High, Priority::Normal, Priority::Low, Priority::Low]);
            let job = self.queue.enqueue_with(&mut client, self.task(numbers.clone()).priority(priority))?.id.get();
            thread::sleep(ms(dice.roll(2 * WORK)));
            let commits = dice.roll(8) > 0;
            if commits {
                lock(&self.calls).push((job, Sighting { at: now(), priority, numbers }));
                jobs.insert(job);
            }
            let is_over = jobs.iter().take_while(|job| self.has_run(**job)).count() >= STARTS;
            client.batch_execute(&format!("{}; {begin}", if commits { "COMMIT" } else { "ROLLBACK" }))?;
            if is_over {
                return Ok(());
            }
        }
        let what = format!("{:?} in the lane {:?}: a busy key starves one of the jobs {jobs:?}", self.way, self.lane);
        lock(&self.breaches).push(Check::Starts.broken(what));
        Ok(())
    }

    fn task(&self, numbers: Vec<u64>) -> Submit<'static, Refresh> {
        let task = self.lane.into_iter().fold(Submit::new(Refresh(numbers)), Submit::lane);
        match self.way {
            Way::Coalesce => task,
            Way::Replace | Way::Merge => task.dedup_key("feed"),
            Way::Debounce => task.dedup_key("feed").debounce(ms(3 * WORK), ms(6 * WORK)),
        }
    }

    fn has_run(&self, job: i64) -> bool {
        lock(&self.runs).contains_key(&job)
    }

    fn judge(&self) -> Vec<Breach> {
        let (runs, calls, mut found) = (lock(&self.runs), lock(&self.calls), lock(&self.breaches).clone());
        let mut breach =
            |check: Check, what| found.push(check.broken(format!("{:?} with a busy key: {what}", self.way)));
        for (job, call) in &*calls {
            if runs[job].at < call.at {
                breach(Check::TaskRuns, format!("job {job} began before a call for it was committed"));
            }
            if runs[job].priority > call.priority {
                breach(Check::MergeKept, format!("job {job} has lost the priority {:?}", call.priority));
            }
        }
        for (job, run) in &*runs {
            if !calls.iter().filter(|(of, _)| of == job).flat_map(|(_, call)| &call.numbers).eq(&run.numbers) {
                breach(Check::MergeKept, format!("job {job} has other tasks than those that were committed for it"));
            }
        }
        found
    }
}

#[test]
fn busy_keys_break_no_rule() -> Outcomes {
    let server = Server::start()?;
    for found in super::campaign::side_by_side(0..test_support::size(6, 60), |seed| play(&server, seed)) {
        assert_eq!(Vec::from_iter(found?.iter().map(Breach::to_string)), [""; 0]);
    }
    Ok(())
}
