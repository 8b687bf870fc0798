//! A job that was stored without the lane of its task gets that lane before its handler runs.

use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use venturi::{BatchJob, Context, DeadJob, JobId, JobStatus, Lane, Limits, RawJob, Task, TaskError, blocking};

use super::{Site, on_both, payment};
use crate::features::site::{Running, ask, drain};

impl Site {
    fn by_sql(&self, number: u32, arguments: &str) -> JobId {
        let payload = serde_json::to_string(&payment(number)).unwrap();
        self.value::<i64>(&format!("SELECT enqueue('book', '{payload}'{arguments})")).into()
    }
}

#[test]
fn payments_without_a_lane_are_booked_in_order_and_an_erasure_finds_them() {
    on_both(|site| {
        let jobs = Vec::from_iter((1..=20).map(|number| site.by_sql(number, "")));
        assert_eq!(site.book_all(), Vec::from_iter(1..=20));
        for job in jobs.iter().map(|job| site.job(*job)) {
            assert_eq!((job.status, job.lane.as_deref(), job.failure_count), (JobStatus::Completed, Some("acme"), 0));
        }
        ask!(site, erase_lane("acme")).unwrap();
        assert!(jobs.iter().all(|job| site.find(*job).is_none()));
    });
}

#[test]
fn a_payment_with_its_lane_overtakes_none_without_it_whatever_their_priorities() {
    on_both(|site| {
        site.by_sql(1, ", priority => 2");
        site.enqueue_book(payment(2));
        let raw = RawJob::new("book", serde_json::to_string(&payment(3)).unwrap()).unwrap();
        ask!(site, enqueue_raw(raw)).unwrap();
        site.by_sql(4, ", priority => 0");
        site.by_sql(5, ", lane => 'acme'");
        assert_eq!(site.book_all(), [1, 2, 3, 4, 5]);
    });
}

#[test]
fn a_delayed_payment_without_a_lane_holds_up_later_ones_only_when_it_is_due() {
    on_both(|site| {
        site.by_sql(9, ", delay => 3600");
        let due = site.by_sql(1, ", delay => 3600");
        site.sql(&format!("UPDATE live SET visible_at = created_at WHERE id = {due}"));
        site.enqueue_book(payment(2));
        assert_eq!(site.book_all(), [1, 2]);
    });
}

#[test]
fn a_lane_waits_while_another_worker_has_not_read_an_earlier_job_without_a_lane() {
    on_both(|site| {
        site.book_all();
        let first = site.by_sql(1, "");
        site.sql(
            "UPDATE live SET state = 2, run_count = 1, lane = '', claimed_by = 'w', claimed_at = now(),
               claim_expires_at = 'infinity'",
        );
        let second = site.enqueue_book(payment(2));
        assert_eq!(site.book_all(), [0; 0]);
        assert_eq!(site.reason(second).as_deref(), Some("earlier job"));
        site.sql(&format!(
            "UPDATE live SET state = 1, losses = 1, visible_at = now() + interval '1 hour', claimed_by = NULL,
               claim_expires_at = NULL WHERE id = {first}"
        ));
        assert_eq!(site.book_all(), [0; 0], "that worker was lost, and the job waits for its retry");
        ask!(site, run_now(first)).unwrap();
        assert_eq!(site.book_all(), [1, 2]);
    });
}

#[test]
fn a_job_keeps_its_deadline_and_its_once_key_gets_the_lane() {
    on_both(|site| {
        ask!(site, set_limits("book", Some("acme"), Limits::none().per_lane(0))).unwrap();
        site.by_sql(1, ", once_key => 'k', once_for => 3600, start_within => 3600");
        assert_eq!(site.book_all(), [0; 0]);
        assert!(site.value::<bool>("SELECT start_by IS NOT NULL FROM live"));
        assert_eq!(site.value::<String>("SELECT lane FROM once"), "acme");
    });
}

#[test]
fn a_job_whose_task_has_an_invalid_lane_is_dead_and_says_why() {
    on_both(|site| {
        let job = site.value::<i64>(r#"SELECT enqueue('book', '{"account": "", "number": 1}')"#);
        assert_eq!(site.book_all(), [0; 0]);
        let job = site.job(job.into());
        assert!(job.status == JobStatus::Dead && job.note.unwrap().contains("the lane of a book is empty"));
    });
}

type Lanes = Arc<Mutex<Vec<Option<String>>>>;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "charge", on_dead = Apologize)]
struct Charge(u32);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "apologize", lane = self.0.task().map_or(0, |charge| charge.0))]
struct Apologize(DeadJob<Charge>);

#[test]
fn a_follow_up_gets_its_lane() {
    on_both(|site| {
        let lanes = Lanes::default();
        let dies = |_: Charge| Err::<(), _>(TaskError::permanent("no"));
        let notes = |_: Apologize, context: &Context, lanes: &Lanes| {
            lanes.lock().unwrap().push(context.lane().map(str::to_owned));
            Ok::<_, TaskError>(())
        };
        site.queue.enqueue(Charge(7)).unwrap();
        drain!(site, lanes.clone(), .register_fn(dies).register_fn(notes));
        assert_eq!(*lanes.lock().unwrap(), [Some("7".to_owned())]);
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "index", lane = self.0)]
struct Index(u32);

impl blocking::BatchHandler<Lanes> for Index {
    fn handle_batch(jobs: &mut [BatchJob<Self>], lanes: &Lanes) -> Result<(), TaskError> {
        for job in jobs {
            lanes.lock().unwrap().push(job.context().lane().map(str::to_owned));
            job.complete();
        }
        Ok(())
    }
}

#[test]
fn the_jobs_of_a_batch_get_their_lanes() {
    let (site, lanes) = (Site::of(false), Lanes::default());
    site.sql("SELECT enqueue('index', '1'), enqueue('index', '2', lane => '2'), enqueue('index', '3')");
    let worker = blocking::Worker::builder(lanes.clone()).database(site.schema.database());
    worker.register_batch::<Index>(venturi::Batch::up_to(10)).build().unwrap().drain().unwrap();
    lanes.lock().unwrap().sort();
    assert_eq!(*lanes.lock().unwrap(), ["1", "2", "3"].map(|lane| Some(lane.to_owned())));
}

#[derive(Serialize, Deserialize)]
struct Export(Option<u32>);

impl Task for Export {
    const KIND: &'static str = "export";
    type Carry = ();

    fn lane(&self) -> Option<Lane> {
        self.0.map(Lane::from)
    }

    fn limits() -> Limits {
        Limits::none().ordered()
    }
}

#[test]
fn a_running_job_whose_task_has_no_lane_holds_up_no_lane() {
    let site = Site::of(false);
    let long = site.queue.enqueue(Export(None)).unwrap().id;
    let short = site.queue.enqueue(Export(Some(1))).unwrap().id;
    let (end, ends) = crossbeam_channel::unbounded::<()>();
    let export = move |task: Export| {
        if task.0.is_none() {
            _ = ends.recv();
        }
        Ok::<_, TaskError>(())
    };
    let worker = blocking::Worker::builder(()).database(site.schema.database()).concurrency(2);
    let worker = worker.register_fn(export).build().unwrap();
    let _running = Running::start(|stop| drop(worker.run(stop).unwrap()));
    test_support::wait::until("the job in the lane has completed", || site.job(short).status == JobStatus::Completed);
    assert_eq!((site.job(long).status, site.job(long).run_count), (JobStatus::Claimed, 1));
    drop(end);
}
