//! Versions of a few pages are enqueued in each way, while their runs are slow, fail, pause or die,
//! and an operator retries them. The last task of a page has to win, or all have to count.
//!
//! The kinds of the other actions decide anew for each task how it merges. So this has its own
//! database, workers and checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::thread;

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::{
    Backoff, CancellationToken, Database, DedupKey, JobFilter, JobStatus, Merge, Outcome, Pending, RawJob, Submit,
    Task, TaskError, r#async, blocking,
};

use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::{NEVER, ms};
use super::{Outcomes, lock};

const ACTIONS: u64 = 60;
const PAGES: u64 = 3;
/// The longest run, pause, delay and open transaction, in milliseconds.
const LONGEST: u64 = 80;

#[derive(Clone, Serialize, Deserialize)]
struct Edit {
    page: u64,
    versions: Vec<u64>,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "replaces", dedup_key = self.0.page)]
struct Replaces(Edit);

#[derive(Serialize, Deserialize)]
struct Combines(Edit);

impl Task for Combines {
    const KIND: &'static str = "combines";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        Some(self.0.page.into())
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        let versions = [&*pending.task.0.versions, &*self.0.versions].concat();
        Merge::with(Self(Edit { page: self.0.page, versions }))
    }
}

struct Scene {
    replaces: bool,
    dice: Mutex<Dice>,
    /// From now on, each run succeeds.
    is_calm: AtomicBool,
    pages: Mutex<BTreeMap<u64, Page>>,
    breaches: Mutex<Vec<Breach>>,
}

#[derive(Default)]
struct Page {
    enqueued: BTreeSet<u64>,
    running: usize,
    last_begun: u64,
    written: BTreeSet<u64>,
}

pub(super) fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    let (site, mut dice) = (server.site()?, Dice::new(seed));
    let database = Database::new(&site.dsn())?;
    let scene = Arc::new(Scene {
        replaces: dice.roll(3) > 0,
        dice: Mutex::new(dice),
        is_calm: AtomicBool::new(false),
        pages: Mutex::default(),
        breaches: Mutex::default(),
    });
    macro_rules! worker {
        ($front:ident) => {
            $front::Worker::builder(Arc::clone(&scene))
                .database(database.clone())
                .concurrency(3)
                .poll_max(ms(NEVER))
                .backoff(Backoff::delays([ms(0), ms(LONGEST)]))
                .register_fn(|task: Replaces, scene: &Arc<Scene>| scene.run(&task.0))
                .register_fn(|task: Combines, scene: &Arc<Scene>| scene.run(&task.0))
                .build()?
        };
    }
    let (threads, futures, stop) = (worker!(blocking), worker!(r#async), CancellationToken::new());
    thread::scope(|scope| {
        let workers = [scope.spawn(|| threads.run(stop.clone())), scope.spawn(|| block_on(futures.run(stop.clone())))];
        let played = scene.act(&blocking::Queue::lazy(&database), &site.dsn());
        stop.cancel();
        for worker in workers {
            worker.join().map_err(|_| "a worker has panicked")??;
        }
        played
    })?;
    scene.judge_end();
    Ok(std::mem::take(&mut lock(&scene.breaches)))
}

impl Scene {
    fn roll(&self, sides: u64) -> u64 {
        lock(&self.dice).roll(sides)
    }

    fn breach(&self, check: Check, page: u64, what: &str) {
        lock(&self.breaches).push(check.broken(format!("page {page}, replaces: {}: {what}", self.replaces)));
    }

    fn run(&self, edit: &Edit) -> Result<Outcome, TaskError> {
        self.begin(edit);
        thread::sleep(ms(self.roll(LONGEST)));
        let fate = if self.is_calm.load(Relaxed) { None } else { Some(self.roll(8)) };
        let mut pages = lock(&self.pages);
        let page = pages.entry(edit.page).or_default();
        page.running -= 1;
        match fate {
            Some(0 | 1) => Err(TaskError::retryable("it fails")),
            Some(2 | 3) => Err(TaskError::permanent("it dies")),
            Some(4) => Ok(Outcome::pause_in(ms(self.roll(2) * LONGEST))),
            _ => {
                page.written.extend(&edit.versions);
                Ok(Outcome::completed())
            }
        }
    }

    fn begin(&self, edit: &Edit) {
        let mut pages = lock(&self.pages);
        let page = pages.entry(edit.page).or_default();
        let version = edit.versions[0];
        if self.replaces && page.running > 0 {
            self.breach(Check::Overlap, edit.page, &format!("version {version} has begun during another run"));
        }
        if self.replaces && version < page.last_begun {
            self.breach(Check::MergeKept, edit.page, &format!("version {version} ran after {}", page.last_begun));
        }
        page.running += 1;
        page.last_begun = version;
    }

    fn act(&self, queue: &blocking::Queue, dsn: &str) -> Outcomes {
        let mut client = Client::connect(dsn, NoTls)?;
        let jobs = |status| Outcomes::Ok(queue.jobs(JobFilter::new().status(status))?.jobs);
        for version in 1..=ACTIONS {
            thread::sleep(ms(self.roll(LONGEST / 2)));
            let edit = Edit { page: self.roll(PAGES), versions: vec![version] };
            match self.roll(10) {
                0 => _ = queue.retry_all(JobFilter::new())?,
                1 => jobs(JobStatus::Dead)?.iter().rev().try_for_each(|job| queue.retry(job.id).map(drop))?,
                2 => jobs(JobStatus::Pending)?.iter().try_for_each(|job| queue.run_now(job.id).map(drop))?,
                _ if self.replaces => self.enqueue(queue, &mut client, edit, Replaces)?,
                _ => self.enqueue(queue, &mut client, edit, Combines)?,
            }
        }

        self.is_calm.store(true, Relaxed);
        let mut is_idle = || Outcomes::Ok(client.query("SELECT FROM venturi.live", &[])?.is_empty());
        until("all jobs have ended", &mut is_idle)?;
        queue.retry_all(JobFilter::new())?;
        until("the retried jobs have ended", is_idle)
    }

    fn enqueue<T: Task>(
        &self,
        queue: &blocking::Queue,
        client: &mut Client,
        edit: Edit,
        task: fn(Edit) -> T,
    ) -> Outcomes {
        lock(&self.pages).entry(edit.page).or_default().enqueued.extend(&edit.versions);
        let (key, payload) = (edit.page.to_string(), serde_json::to_string(&edit)?);
        let task = Submit::new(task(edit));
        let mut transaction = client.transaction()?;
        match self.roll(6) {
            0 => _ = queue.enqueue(task)?,
            1 => _ = queue.enqueue(task.delay(ms(self.roll(LONGEST))))?,
            2 => _ = queue.enqueue(task.debounce(ms(LONGEST / 2), ms(LONGEST)))?,
            3 => _ = queue.enqueue_raw(RawJob::new(T::KIND, payload)?.dedup_key(key)?)?,
            4 => _ = queue.enqueue_with(&mut transaction, task)?,
            _ => {
                let call = "SELECT venturi.enqueue($1, $2::text::json, dedup_key => $3)";
                transaction.execute(call, &[&T::KIND, &payload, &key])?;
            }
        }
        // A run may end before the job is committed.
        thread::sleep(ms(self.roll(2) * self.roll(LONGEST)));
        Ok(transaction.commit()?)
    }

    fn judge_end(&self) {
        for (number, page) in lock(&self.pages).iter() {
            let counting = page.enqueued.iter().rev().take(if self.replaces { 1 } else { usize::MAX });
            for version in counting.filter(|version| !page.written.contains(version)) {
                self.breach(Check::TaskRuns, *number, &format!("version {version} was never written"));
            }
        }
    }
}

#[test]
fn the_last_task_wins_or_all_tasks_count() -> Outcomes {
    let server = Server::start()?;
    let found = super::campaign::side_by_side(0..test_support::size(6, 40), |seed| play(&server, seed));
    let found = found.into_iter().map(|breaches| match breaches {
        Ok(breaches) => breaches.iter().take(1).map(|it| format!("{it}\n")).collect(),
        Err(error) => format!("{error}\n"),
    });
    assert_eq!(String::from_iter(found), "");
    Ok(())
}
