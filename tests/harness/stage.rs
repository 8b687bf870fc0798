//! The stage of one test: its schema, its lab and its workers. Its end stops all of them.

use std::cell::{OnceCell, RefCell};
use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use test_support::wait::eventually;
use venturi::Database;

use super::fixture::{self, Fixture, JobRow};
use super::front::{Front, Handlers, Job, Producer, Running, WorkerSpec};
use super::lab::{Lab, Run};
use super::probe::Kind;

/// The longest wait for the workers at the end of a test. They are told to stop, and their handlers are released.
const WIND_DOWN: Duration = Duration::from_secs(20);

pub(crate) struct Stage<'a> {
    pub(crate) front: &'a dyn Front,
    pub(crate) fixture: Fixture,
    pub(crate) lab: Arc<Lab>,
    queue: OnceCell<Box<dyn Producer>>,
    workers: RefCell<Vec<Rc<Running>>>,
}

impl<'a> Stage<'a> {
    /// A migrated schema on the shared server. An earlier test may have used it.
    pub(crate) fn new(front: &'a dyn Front) -> Self {
        Self::on(front, Fixture::migrated(|database| front.migrate(database).expect("migrating an empty schema")))
    }

    /// The same with a schema that no other test uses, for tests that read the server's counters.
    pub(crate) fn fresh(front: &'a dyn Front) -> Self {
        Self::at(front, fixture::url())
    }

    /// A migrated schema on this server.
    pub(crate) fn at(front: &'a dyn Front, url: String) -> Self {
        let stage = Self::bare(front, url);
        front.migrate(&stage.fixture.database()).expect("migrating an empty schema");
        stage
    }

    /// A schema that does not exist yet.
    pub(crate) fn bare(front: &'a dyn Front, url: String) -> Self {
        Self::on(front, Fixture::new(url))
    }

    fn on(front: &'a dyn Front, fixture: Fixture) -> Self {
        // With RUST_LOG, a failing test shows the log of its workers.
        let _ = env_logger::builder().is_test(true).try_init();
        let (queue, workers) = (OnceCell::new(), RefCell::default());
        let lab = Arc::<Lab>::default();
        let _ = lab.url_and_schema.set((fixture.url.clone(), fixture.schema.clone()));
        Self { front, fixture, lab, queue, workers }
    }

    pub(crate) fn on_threads(&self) -> bool {
        self.front.handlers() == Handlers::Threads
    }

    pub(crate) fn queue(&self) -> &dyn Producer {
        let name = format!("{}_producer", self.fixture.name);
        let connect = || self.front.connect(&self.fixture.database_named(&name)).expect("connecting the queue");
        &**self.queue.get_or_init(connect)
    }

    /// Enqueues a job and returns its number.
    pub(crate) fn enqueue(&self, job: Job) -> i64 {
        self.queue().enqueue(job).expect("enqueueing").id.get()
    }

    pub(crate) fn enqueue_many(&self, kind: Kind, jobs: impl IntoIterator<Item = Job>) -> Vec<i64> {
        let stored = self.queue().enqueue_many(kind, jobs.into_iter().collect()).expect("enqueueing");
        stored.into_iter().map(|it| it.id.get()).collect()
    }

    /// Starts a worker, which stops at the end of the test at the latest.
    pub(crate) fn work(&self, spec: &WorkerSpec) -> Rc<Running> {
        self.work_on(spec, self.fixture.database())
    }

    /// The same, with other database settings.
    pub(crate) fn work_on(&self, spec: &WorkerSpec, database: Database) -> Rc<Running> {
        self.keep(self.front.start(spec, database, Arc::clone(&self.lab)).expect("building a worker"))
    }

    pub(crate) fn keep(&self, running: Running) -> Rc<Running> {
        let running = Rc::new(running);
        self.workers.borrow_mut().push(Rc::clone(&running));
        running
    }

    /// Starts a worker and waits until it listens and has nothing to do.
    pub(crate) fn work_idle(&self, spec: &WorkerSpec) -> Rc<Running> {
        let before = self.listeners();
        let running = self.work(spec);
        eventually("the worker listens", || self.listeners().iter().any(|pid| !before.contains(pid)).then_some(()));
        running
    }

    /// Waits until a worker recovers jobs of others. This takes ten seconds after it has connected.
    pub(crate) fn await_recovery(&self) {
        let bait = self.fixture.insert(
            "INSERT INTO live (kind, payload, state, run_count, claimed_by, claim_expires_at) \
             VALUES ('bait', '{}', 2, 1, 'ghost', now() - interval '1 second') RETURNING id",
        );
        let recovered = format!("SELECT count(*) FROM live WHERE id = {bait} AND state < 2");
        eventually("a worker recovers", || (self.fixture.number(&recovered) == 1).then_some(()));
        self.fixture.run(&format!("DELETE FROM live WHERE id = {bait}; DELETE FROM journal WHERE job_id = {bait}"));
    }

    /// The connections on which workers listen.
    pub(crate) fn listeners(&self) -> Vec<i32> {
        self.fixture.backends(fixture::LISTENS)
    }

    /// Enqueues a job and waits until the worker has completed it.
    pub(crate) fn assert_works(&self, tag: &str) {
        let id = self.enqueue(super::probe::job(tag));
        self.fixture.wait_status(id, "completed");
    }

    /// Runs one job to its end, and returns its row.
    pub(crate) fn finish(&self, job: Job) -> (i64, JobRow) {
        let id = self.enqueue(job);
        let row = self.fixture.wait_job(id, "finished", |row| !matches!(row.status.as_str(), "pending" | "claimed"));
        (id, row)
    }
}

/// Gives tests direct access to the lab, because they use it most.
impl Deref for Stage<'_> {
    type Target = Lab;

    fn deref(&self) -> &Lab {
        &self.lab
    }
}

impl Drop for Stage<'_> {
    fn drop(&mut self) {
        self.lab.open_all();
        let workers = self.workers.take();
        workers.iter().for_each(|worker| worker.tell_to_stop());
        workers.iter().for_each(|worker| worker.wind_down(WIND_DOWN));
        // Workers and handlers hold the lab for as long as they live.
        if Arc::strong_count(&self.lab) > 1 {
            test_support::spare_schemas::retire(&self.fixture.schema);
        }
        self.fixture.clean_up();
    }
}

/// The times between the starts of consecutive runs.
pub(crate) fn gaps(runs: &[Run]) -> Vec<Duration> {
    runs.windows(2).map(|pair| pair[1].started - pair[0].started).collect()
}
