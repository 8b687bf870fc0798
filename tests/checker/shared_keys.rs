//! Jobs with the same few keys die, are cancelled and are retried, in a lane that stops or in none. Senders overlap meanwhile.
//!
//! Which job stands for a key depends on the exact order of those events. So this has its own database and checks, and its
//! workers only run between two calls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::thread;

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::{
    Context, Database, JobFilter, JobId, JobInfo, JobStatus, Limits, OnDead, RetryOutcome, Submit, Task, TaskError,
    r#async, blocking,
};

use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::ms;
use super::{Outcomes, lock};

const ACTIONS: usize = 40;
const KEYS: u64 = 2;

/// The time that a sender works in its transaction.
const WORK: u64 = 60;
/// Each transaction waits for the server, so a slow machine gets more time. But the senders mostly
/// sleep, so a busy machine slows a worker far more than them.
const MOST_SIGNALS: usize = 450;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Dedup,
    Coalesce,
    Unique,
}

#[derive(Clone, Copy, Debug)]
enum Action {
    Enqueue(u64),
    /// Each job that runs dies.
    Outage,
    Work,
    Cancel(JobId),
    Retry(JobId),
    RetryAll,
}

/// The payload is the key.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "publish", coalesce)]
struct Publish(u64);

/// The jobs that have completed. `None` means an outage.
type Runs = Arc<Mutex<Option<Vec<JobId>>>>;

fn publish(_: Publish, context: &Context, runs: &Runs) -> Result<(), TaskError> {
    lock(runs).as_mut().ok_or_else(|| TaskError::permanent("the API is down"))?.push(context.job_id());
    Ok(())
}

struct Scene {
    way: Way,
    stops: bool,
    is_async: bool,
    database: Database,
    queue: blocking::Queue,
    /// The key of each job.
    keys: BTreeMap<JobId, u64>,
    /// The job that stands for the last task of each key.
    latest: BTreeMap<u64, JobId>,
    /// The keys whose last task was cancelled.
    withdrawn: BTreeSet<u64>,
    completed: Vec<JobId>,
    story: Vec<Action>,
    breaches: Vec<Breach>,
}

pub(super) fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    let (site, mut dice) = (server.site()?, Dice::new(seed));
    let database = Database::new(&site.dsn())?;
    let mut scene = Scene {
        way: dice.pick(&[Way::Dedup, Way::Coalesce, Way::Unique]),
        stops: dice.pick(&[false, true]),
        is_async: dice.pick(&[false, true]),
        queue: blocking::Queue::lazy(&database),
        database,
        keys: BTreeMap::new(),
        latest: BTreeMap::new(),
        withdrawn: BTreeSet::new(),
        completed: Vec::new(),
        story: Vec::new(),
        breaches: Vec::new(),
    };
    if scene.stops {
        scene.queue.set_limits(Publish::KIND, None, Limits::none().ordered().on_dead(OnDead::Stop))?;
    }
    for _ in 0..ACTIONS {
        let open = Vec::from_iter(scene.jobs()?.into_iter().filter(may_go_on).map(|job| job.id));
        let job = (!open.is_empty()).then(|| dice.pick(&open));
        let action = match (dice.roll(12), job) {
            (0..=2, _) => Action::Outage,
            (3, _) => Action::Work,
            (4, _) => Action::RetryAll,
            (5 | 6, Some(job)) => Action::Cancel(job),
            (7, Some(job)) => Action::Retry(job),
            _ => Action::Enqueue(dice.roll(KEYS)),
        };
        let has_starved = match job.filter(|_| dice.roll(4) == 0) {
            Some(job) => beside_senders(&site.dsn(), job, || scene.act(action))?,
            None => scene.act(action).map(|()| false)?,
        };
        if has_starved {
            scene.breach(Check::Starts, "the last action has waited for as long as senders held its job");
        }
        if !scene.breaches.is_empty() {
            return Ok(scene.breaches);
        }
    }
    scene.end()
}

fn may_go_on(job: &JobInfo) -> bool {
    matches!(job.status, JobStatus::Pending | JobStatus::Dead) && job.cancel_requested_at.is_none()
}

/// Two clients signal the job in transactions that overlap. Returns true if `act` has lasted until
/// they have sent all their signals.
fn beside_senders(dsn: &str, job: JobId, act: impl FnOnce() -> Outcomes) -> Outcomes<bool> {
    let (is_over, sent) = (&AtomicBool::new(false), &AtomicUsize::new(0));
    let send = |nth: u64| -> Outcomes {
        let mut client = Client::connect(dsn, NoTls)?;
        thread::sleep(ms(nth * WORK / 2));
        client.batch_execute("BEGIN")?;
        while !is_over.load(Relaxed) && sent.load(Relaxed) < 2 * MOST_SIGNALS {
            client.batch_execute(&format!("COMMIT; BEGIN; SELECT venturi.push_signal({job}, 'of {nth}', '1')"))?;
            sent.fetch_add(1, Relaxed);
            thread::sleep(ms(WORK));
        }
        Ok(client.batch_execute("COMMIT")?)
    };
    thread::scope(|scope| {
        let senders = [0, 1].map(|nth| scope.spawn(move || send(nth)));
        let acted = until("the senders have begun", || Ok(sent.load(Relaxed) >= 2)).and_then(|()| act());
        is_over.store(true, Relaxed);
        let has_starved = sent.load(Relaxed) >= 2 * MOST_SIGNALS;
        senders.into_iter().try_for_each(|sender| sender.join().map_err(|_| "a sender has panicked")?)?;
        acted.map(|()| has_starved)
    })
}

impl Scene {
    fn jobs(&self) -> Outcomes<Vec<JobInfo>> {
        Ok(self.queue.jobs(JobFilter::new())?.jobs)
    }

    fn breach(&mut self, check: Check, what: &str) {
        let Self { way, stops, story, .. } = self;
        self.breaches.push(check.broken(format!("{way:?}, with stops: {stops}: {what}, after {story:?}")));
    }

    fn act(&mut self, action: Action) -> Outcomes {
        self.story.push(action);
        match action {
            Action::Enqueue(key) => self.enqueue(key)?,
            Action::Outage => self.work(None)?,
            Action::Work => self.work(Some(Vec::new()))?,
            Action::Cancel(job) => {
                self.queue.cancel(job)?;
                // An older job may have taken the last task. The key's newest job then still stands for an earlier one.
                let key = self.keys[&job];
                if self.latest[&key] == job && self.keys.iter().all(|(other, its)| *its != key || *other <= job) {
                    self.withdrawn.insert(key);
                }
            }
            Action::Retry(job) => {
                if matches!(self.queue.retry(job)?, RetryOutcome::Conflict(_)) && self.stops {
                    self.breach(Check::Starts, "a dead job stops its lane, and can't come back");
                }
                // An operator may bring back an older task by its ID.
                self.withdrawn.remove(&self.keys[&job]);
            }
            Action::RetryAll => self.retry_all()?,
        }
        Ok(())
    }

    fn enqueue(&mut self, key: u64) -> Outcomes {
        let task = if self.stops { Submit::new(Publish(key)).lane("acme") } else { Submit::new(Publish(key)) };
        let job = self.queue.enqueue(match self.way {
            Way::Dedup => task.dedup_key(key),
            Way::Coalesce => task,
            Way::Unique => task.once_until_ended(key),
        })?;
        if self.queue.job(job.id)?.is_none_or(|it| it.status != JobStatus::Pending) {
            self.breach(Check::TaskRuns, "no pending job stands for the task");
        }
        self.keys.insert(job.id, key);
        self.latest.insert(key, job.id);
        self.withdrawn.remove(&key);
        Ok(())
    }

    fn work(&mut self, runs: Option<Vec<JobId>>) -> Outcomes {
        let runs = Runs::new(Mutex::new(runs));
        macro_rules! worker {
            ($front:ident) => {
                $front::Worker::builder(Arc::clone(&runs))
                    .database(self.database.clone())
                    .register_fn(publish)
                    .build()?
            };
        }
        if self.is_async { block_on(worker!(r#async).drain()) } else { worker!(blocking).drain() }?;
        self.completed.extend(lock(&runs).take().unwrap_or_default());
        if self.stops && !self.completed.is_sorted() {
            self.breach(Check::LaneOrder, &format!("the lane has run {:?}", self.completed));
        }
        Ok(())
    }

    fn retry_all(&mut self) -> Outcomes {
        let dead = BTreeSet::from_iter(self.jobs()?.iter().filter(|it| it.status == JobStatus::Dead).map(|it| it.id));
        // On a slow machine, one transaction may outlast the second for which a call waits.
        let mut skipped = (0..3).map(|_| self.queue.retry_all(JobFilter::new()).map(|done| done.skipped));
        if skipped.find(|it| !matches!(it, Ok(1..))).transpose()?.is_none() {
            self.breach(Check::Starts, "a bulk retry can't reach a job");
        }
        for job in self.jobs()?.iter().filter(|it| it.status == JobStatus::Pending && dead.contains(&it.id)) {
            if self.withdrawn.contains(&self.keys[&job.id]) {
                self.breach(Check::StaysCancelled, &format!("job {} undoes the cancel of a newer one", job.id));
            }
        }
        Ok(())
    }

    /// An operator retries each job that stops the lane, and then nothing may be left.
    fn end(mut self) -> Outcomes<Vec<Breach>> {
        for job in self.jobs()?.iter().filter(|job| may_go_on(job)) {
            self.act(Action::Retry(job.id))?;
        }
        self.act(Action::Work)?;
        if self.jobs()?.iter().any(|job| !job.status.is_finished()) {
            self.breach(Check::Starts, "a job is left");
        }
        Ok(self.breaches)
    }
}

#[test]
fn shared_keys_break_no_rule() -> Outcomes {
    let server = Server::start()?;
    let found = super::campaign::side_by_side(0..test_support::size(6, 40), |seed| play(&server, seed));
    let found = found.into_iter().map(|breaches| match breaches {
        Ok(breaches) => breaches.iter().map(|it| format!("{it}\n")).collect(),
        Err(error) => format!("{error}\n"),
    });
    assert_eq!(String::from_iter(found), "");
    Ok(())
}
