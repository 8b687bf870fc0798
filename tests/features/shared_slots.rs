//! Two schemas, each with a worker, and common slots, on both front-ends.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{CancellationToken, Context, Database, ErrorKind, JobStatus, Outcome, SharedSlots, Task, TaskError};

use crate::harness::spare::SpareSchema;

const SLOTS: usize = 4;
const JOBS: usize = 60;

#[derive(Serialize, Deserialize)]
struct Invoice;

impl Task for Invoice {
    const KIND: &'static str = "invoice";
    type Carry = ();
}

/// The state that the workers of both schemas share.
#[derive(Default)]
struct Office {
    running: AtomicUsize,
    most: AtomicUsize,
    /// How many jobs of each schema had ended when the other one had ended all of its own.
    ended: Mutex<BTreeMap<String, usize>>,
    done: CancellationToken,
}

/// One schema's part of it.
#[derive(Clone)]
struct Branch {
    name: String,
    office: Arc<Office>,
}

impl Branch {
    fn begin(&self) {
        self.office.most.fetch_max(self.office.running.fetch_add(1, SeqCst) + 1, SeqCst);
    }

    /// Longer until the jobs of all slots have overlapped, however busy the machine is.
    fn work(&self) -> Duration {
        Duration::from_millis(if self.office.most.load(SeqCst) < SLOTS { 500 } else { 10 })
    }

    fn end(&self) -> Outcome {
        let mut ended = self.office.ended.lock().expect("no panic");
        *ended.entry(self.name.clone()).or_default() += 1;
        if ended.values().sum::<usize>() == 2 * JOBS {
            self.office.done.cancel();
        }
        self.office.running.fetch_sub(1, SeqCst);
        Outcome::completed()
    }
}

impl venturi::blocking::Handler<Branch> for Invoice {
    fn handle(&self, context: &mut Context<()>, branch: &Branch) -> Result<Outcome, TaskError> {
        branch.begin();
        context.token().wait_timeout(branch.work());
        Ok(branch.end())
    }
}

impl venturi::r#async::Handler<Branch> for Invoice {
    async fn handle(&self, _: &mut Context<()>, branch: &Branch) -> Result<Outcome, TaskError> {
        branch.begin();
        tokio::time::sleep(branch.work()).await;
        Ok(branch.end())
    }
}

fn on_threads(database: Database, branch: Branch, slots: &SharedSlots) {
    let done = branch.office.done.clone();
    let worker = venturi::blocking::Worker::builder(branch).database(database).register::<Invoice>();
    worker.shared_slots(slots).build().expect("a worker").run(done).expect("it stops well");
}

fn in_futures(database: Database, branch: Branch, slots: &SharedSlots) {
    let done = branch.office.done.clone();
    let worker = venturi::r#async::Worker::builder(branch).database(database).register::<Invoice>();
    let worker = worker.shared_slots(slots).build().expect("a worker");
    tokio::runtime::Runtime::new().expect("a runtime").block_on(worker.run(done)).expect("it stops well");
}

#[test]
fn workers_of_two_schemas_run_no_more_jobs_together_than_there_are_common_slots() {
    for serve in test_support::front_ends([on_threads, in_futures]) {
        let schemas = [(); 2].map(|()| SpareSchema::new());
        let queues = schemas.each_ref().map(|it| venturi::blocking::Queue::connect(&it.database()).expect("a queue"));
        for queue in &queues {
            queue.enqueue_many((0..JOBS).map(|_| Invoice)).expect("enqueued");
        }
        let (office, slots) = (Arc::<Office>::default(), SharedSlots::new(SLOTS));
        thread::scope(|threads| {
            for schema in &schemas {
                let branch = Branch { name: schema.name().to_owned(), office: Arc::clone(&office) };
                let slots = &slots;
                threads.spawn(move || serve(schema.database(), branch, slots));
            }
        });
        assert_eq!(office.most.load(SeqCst), SLOTS, "all slots are used, and no more");
        for queue in &queues {
            let page = queue.jobs(venturi::JobFilter::new().status(JobStatus::Completed)).expect("an answer");
            assert_eq!(page.jobs.len(), JOBS);
        }
    }
}

#[test]
fn a_worker_that_shares_its_slots_can_keep_none_for_a_kind() {
    let slots = SharedSlots::new(SLOTS);
    let branch = || Branch { name: String::new(), office: Arc::default() };
    let on_threads = venturi::blocking::Worker::builder(branch()).register_reserved::<Invoice>(1);
    let in_futures = venturi::r#async::Worker::builder(branch()).register_reserved::<Invoice>(1);
    let refused = [on_threads.shared_slots(&slots).build().err(), in_futures.shared_slots(&slots).build().err()];
    for error in refused.map(|error| error.expect("it is refused")) {
        assert_eq!(error.kind(), ErrorKind::Config);
        assert!(error.to_string().contains("\"invoice\" has reserved slots"), "{error}");
    }
}
