//! With a dedup key, the last task wins or all tasks count.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use venturi::{
    Context, DeadJob, DedupKey, Effect, Ended, ErrorKind, JobFilter, JobId, JobStatus, Merge, OnDuplicate, Outcome,
    Pending, RawJob, RetryOutcome, Schedule, Submit, Task, TaskError, blocking,
};

use super::site::{self, ask, drain, sites};

const HOUR: Duration = Duration::from_secs(3_600);

/// A job that does not wait for the earlier run would start and end within this time.
const OVERLAP: Duration = Duration::from_millis(300);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "set_price", formerly = ["price"], dedup_key = "shoe", result = (), backoff = "1h")]
#[task(on_dead_or_cancelled = Apology)]
struct SetPrice(u64);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "apology")]
struct Apology(DeadJob<SetPrice>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "book", dedup_key = "shoe", lane = "acme", ordered, backoff = "1h")]
struct Book(u64);

#[derive(Clone, Serialize, Deserialize)]
struct IndexLines(Vec<u64>);

impl Task for IndexLines {
    const KIND: &'static str = "index";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        Some("page".into())
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        Merge::with(Self([&pending.task.0[..], &self.0].concat()))
    }
}

/// `Ok(None)` lets the run go on.
type EarlyEnd = Result<Option<Outcome>, TaskError>;

/// What a handler does before it writes its number.
type Prelude = Arc<dyn Fn(u64) -> EarlyEnd + Send + Sync>;

#[derive(Clone)]
struct Shop {
    prelude: Prelude,
    written: Arc<Mutex<Vec<u64>>>,
}

impl Shop {
    fn write(&self, number: u64) -> Result<Outcome, TaskError> {
        if let Some(outcome) = (self.prelude)(number)? {
            return Ok(outcome);
        }
        self.written.lock().unwrap().push(number);
        Ok(Outcome::completed())
    }
}

impl blocking::Handler<Shop> for SetPrice {
    fn handle(&self, _: &mut Context, shop: &Shop) -> Result<Outcome, TaskError> {
        shop.write(self.0)
    }
}

impl blocking::Handler<Shop> for Book {
    fn handle(&self, _: &mut Context, shop: &Shop) -> Result<Outcome, TaskError> {
        shop.write(self.0)
    }
}

impl blocking::Handler<Shop> for IndexLines {
    fn handle(&self, _: &mut Context, shop: &Shop) -> Result<Outcome, TaskError> {
        self.0.iter().try_fold(Outcome::completed(), |_, line| shop.write(*line))
    }
}

type Site = site::Site<()>;

impl Site {
    fn shop(&self, prelude: impl Fn(u64) -> EarlyEnd + Send + Sync + 'static) -> Vec<u64> {
        let shop = Shop { prelude: Arc::new(prelude), written: Arc::default() };
        let database = self.schema.database();
        site::work!(
            self.is_async(),
            None,
            threads: blocking::Worker::builder(shop.clone()).database(database).concurrency(4)
                .register::<SetPrice>().register::<Book>().register::<IndexLines>(),
            futures: venturi::r#async::Worker::builder(shop.clone()).database(database).concurrency(4)
                .register_blocking::<SetPrice>().register_blocking::<Book>().register_blocking::<IndexLines>(),
        );
        shop.written.lock().unwrap().clone()
    }

    fn written(&self) -> Vec<u64> {
        self.shop(|_| Ok(None))
    }

    fn dead(&self, task: impl Task) -> JobId {
        let job = self.queue.enqueue(task).unwrap().id;
        self.shop(|_| Err(TaskError::permanent("the API is down")));
        job
    }

    /// A job that another worker runs.
    fn running(&self, kind: &str, number: u64) -> JobId {
        self.written();
        let job = self.queue.enqueue_raw(RawJob::new(kind, number.to_string()).unwrap().dedup_key("shoe").unwrap());
        self.sql(
            "UPDATE live SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = now(),
               claim_expires_at = now() + interval '1 hour'",
        );
        job.unwrap().id
    }

    fn lose_the_worker(&self) {
        self.schema.advance(2 * HOUR).unwrap();
        self.queue.recover_stale_after(Duration::ZERO).unwrap();
    }

    #[track_caller]
    fn assert_replaced(&self, job: JobId, by: JobId) {
        let ended = ask!(self, wait::<SetPrice>(job, Duration::from_secs(20))).unwrap();
        assert_eq!(ended, Ended::Cancelled(Some(format!("replaced by job {by}"))));
        assert_eq!(self.value::<i64>("SELECT count(*) FROM live WHERE kind = 'apology'"), 0);
        assert_eq!(ask!(self, retry(job)).unwrap(), RetryOutcome::Conflict(by));
    }
}

#[test]
fn a_later_task_starts_when_the_earlier_run_has_ended() {
    for site in sites::<()>() {
        let ways: [fn(&blocking::Queue, &mut postgres::Client); 4] = [
            |queue, _| _ = queue.enqueue(SetPrice(200)).unwrap(),
            |queue, client| _ = queue.enqueue_with(client, SetPrice(200)).unwrap(),
            |queue, _| {
                queue.enqueue_raw(RawJob::new("set_price", "200").unwrap().dedup_key("shoe").unwrap()).unwrap();
            },
            |_, client| client.batch_execute("SELECT enqueue('set_price', '200', dedup_key => 'shoe')").unwrap(),
        ];
        for enqueue in ways {
            site.queue.enqueue(SetPrice(100)).unwrap();
            let (queue, client) = (site.queue.clone(), Mutex::new(site.client()));
            let written = site.shop(move |price| {
                if price == 100 {
                    enqueue(&queue, &mut client.lock().unwrap());
                    thread::sleep(OVERLAP);
                }
                Ok(None)
            });
            assert_eq!(written, [100, 200]);
        }
    }
}

#[test]
fn a_job_that_fails_or_pauses_after_a_later_task_has_come_ends_as_replaced() {
    let ends: [fn() -> EarlyEnd; 3] = [
        || Err("the API is down".into()),
        || Ok(Some(Outcome::pause_in(HOUR))),
        || Ok(Some(Outcome::pause_in(Duration::ZERO))),
    ];
    for site in sites::<()>() {
        for end in ends {
            let earlier = site.queue.enqueue(SetPrice(100)).unwrap().id;
            let (queue, has_run) = (site.queue.clone(), Mutex::new(false));
            let written = site.shop(move |price| {
                if price == 200 || std::mem::replace(&mut has_run.lock().unwrap(), true) {
                    return Ok(None);
                }
                queue.enqueue(SetPrice(200))?;
                end()
            });
            site.schema.advance(2 * HOUR).unwrap();
            assert_eq!((written, site.written()), (vec![200], vec![]));
            site.assert_replaced(earlier, JobId::from(earlier.get() + 1));
        }
    }
}

#[test]
fn a_job_whose_worker_is_lost_is_replaced_also_under_a_former_name_and_before_the_commit() {
    for (site, kind) in site::sites_for::<(), _>(["set_price", "price"]) {
        for is_committed in [true, false] {
            let earlier = site.running(kind, 100);
            let mut client = site.client();
            client.batch_execute("BEGIN").unwrap();
            let later = site.queue.enqueue_with(&mut client, SetPrice(200)).unwrap().id;
            if is_committed {
                client.batch_execute("COMMIT").unwrap();
                assert_eq!(site.written(), [0; 0]);
                let waits_for: String = site.value(&format!("SELECT waits_for FROM jobs WHERE id = {later}"));
                assert_eq!(waits_for, "earlier job");
            }
            site.sql("UPDATE live SET claim_expires_at = now() WHERE state = 2");
            site.queue.recover_stale_after(Duration::ZERO).unwrap();
            client.batch_execute("COMMIT").unwrap();

            assert_eq!(ask!(site, enqueue(SetPrice(300))).unwrap().id, later);
            assert_eq!(site.written(), [300]);
            site.assert_replaced(earlier, later);
        }
    }
}

#[test]
fn neither_run_now_nor_a_further_task_starts_a_job_before_the_earlier_run_has_ended() {
    for site in sites::<()>() {
        let earlier = site.running("set_price", 100);
        let later = site.queue.enqueue(Submit::new(SetPrice(200)).delay(HOUR)).unwrap().id;
        ask!(site, run_now(later)).unwrap();
        assert_eq!(site.written(), [0; 0]);
        ask!(site, enqueue(SetPrice(300))).unwrap();
        assert_eq!(site.written(), [0; 0]);

        site.lose_the_worker();
        assert_eq!(site.written(), [300]);
        site.assert_replaced(earlier, later);
    }
}

#[test]
fn of_two_delayed_jobs_that_become_due_together_only_the_later_one_runs() {
    for (site, is_hurried) in site::sites_for::<(), _>([false, true]) {
        site.sql(
            "SELECT enqueue('set_price', to_json(n), dedup_key => 'shoe', delay => 3600)
             FROM generate_series(1, 2) n",
        );
        assert_eq!(site.written(), [0; 0]);
        if is_hurried {
            ask!(site, run_now_all(JobFilter::new())).unwrap();
        } else {
            site.schema.advance(2 * HOUR).unwrap();
        }
        assert_eq!(site.written(), [2]);
    }
}

#[test]
fn the_last_task_wins_while_producers_alternate_between_two_names_or_come_before_the_worker() {
    for (site, is_declared) in site::sites_for::<(), _>([false, true]) {
        if is_declared {
            site.written();
            site.queue.enqueue(SetPrice(1)).unwrap();
        }
        site.sql("SELECT enqueue('price', '2', dedup_key => 'shoe', delay => 3600)");
        ask!(site, enqueue(SetPrice(3))).unwrap();
        let written = site.written();
        site.schema.advance(2 * HOUR).unwrap();
        assert_eq!([written, site.written()].concat(), [3]);
    }
}

#[test]
fn a_task_from_sql_without_its_lane_leaves_a_retrying_job_in_its_position() {
    for site in sites::<()>() {
        site.queue.enqueue(Book(1)).unwrap();
        site.shop(|_| Err("the bank is down".into()));
        site.queue.enqueue(Submit::new(Book(2)).dedup_key("other")).unwrap();
        site.sql("SELECT enqueue('book', '1', dedup_key => 'shoe')");
        assert_eq!(site.written(), [0; 0]);
        site.schema.advance(2 * HOUR).unwrap();
        assert_eq!(site.written(), [1, 2]);
    }
}

#[test]
fn each_new_task_of_a_failing_job_has_a_new_idempotency_key_and_the_same_task_keeps_it() {
    type Keys = Arc<Mutex<Vec<String>>>;
    for site in sites::<()>() {
        let keys = Keys::default();
        for payload in ["1", "2", "1", " 1 "] {
            site.sql(&format!("SELECT enqueue('set_price', '{payload}', dedup_key => 'shoe')"));
            site.schema.advance(2 * HOUR).unwrap();
            drain!(site, keys.clone(), .register_fn(|_: SetPrice, context: &Context, keys: &Keys| {
                keys.lock().unwrap().push(context.idempotency_key());
                Err::<(), _>(TaskError::retryable("the call has timed out"))
            }));
        }
        let [on, off, again, same] = <[String; 4]>::try_from(keys.lock().unwrap().clone()).unwrap();
        assert!(on != off && on != again && again == same, "{on} {off} {again} {same}");
    }
}

#[test]
fn no_retry_brings_back_a_dead_job_after_a_later_task() {
    for site in sites::<()>() {
        let dead = site.dead(SetPrice(100));
        let later = site.queue.enqueue(SetPrice(200)).unwrap().id;
        assert_eq!(site.written(), [200]);
        site.queue.delete(later).unwrap();
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 0);
        assert_eq!(ask!(site, requeue_all(JobFilter::new().status(JobStatus::Dead))).unwrap().requeued, 0);
        assert_eq!(ask!(site, retry(dead)).unwrap(), RetryOutcome::Conflict(later));

        let newest = site.dead(SetPrice(300));
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 1);
        assert_eq!(site.written(), [300]);
        let running = site.running("set_price", 400);
        assert_eq!(ask!(site, requeue(newest)).unwrap(), venturi::RequeueOutcome::Conflict(running));
    }
}

#[test]
fn a_job_that_dies_while_a_later_one_waits_stays_dead() {
    for site in sites::<()>() {
        let dead = site.queue.enqueue(SetPrice(100)).unwrap().id;
        let queue = site.queue.clone();
        let written = site.shop(move |price| match price {
            100 => Err(TaskError::permanent(format!("{:?}", queue.enqueue(SetPrice(200))))),
            _ => Ok(None),
        });
        assert_eq!((written, site.job(dead).status), (vec![200], JobStatus::Dead));
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 0);
    }
}

#[test]
fn workflows_that_have_begun_and_independent_jobs_neither_wait_nor_are_replaced() {
    for (site, has_begun) in site::sites_for::<(), _>([true, false]) {
        let earlier = site.running("set_price", 100);
        let later = RawJob::new("set_price", "200").unwrap().dedup_key("shoe").unwrap();
        if has_begun {
            site.queue.signal(earlier, "approved", &true).unwrap();
            site.queue.enqueue_raw(later).unwrap();
        } else {
            site.queue.enqueue_raw(later.on_duplicate(OnDuplicate::Independent)).unwrap();
        }
        assert_eq!(site.written(), [200]);
        site.lose_the_worker();
        site.schema.advance(2 * HOUR).unwrap();
        assert_eq!(site.written(), [100]);
    }
}

#[test]
fn an_ordered_lane_runs_the_retry_first_and_the_last_task_last() {
    for site in sites::<()>() {
        site.queue.enqueue(Book(1)).unwrap();
        let queue = site.queue.clone();
        site.shop(move |_| Err(format!("{:?}", queue.enqueue(Book(2))).into()));
        site.queue.enqueue(Book(3)).unwrap();
        site.schema.advance(2 * HOUR).unwrap();
        assert_eq!(site.written(), [1, 3]);
    }
}

#[test]
fn bulk_retries_bring_back_each_dead_job_of_a_kind_that_combines() {
    for site in sites::<()>() {
        site.dead(IndexLines(vec![1, 2]));
        site.dead(IndexLines(vec![3]));
        site.queue.enqueue(IndexLines(vec![4])).unwrap();
        let retried = ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!((retried.requeued, retried.conflicts), (2, 0));
        let mut written = site.written();
        written.sort_unstable();
        assert_eq!(written, [1, 2, 3, 4]);
    }
}

#[test]
fn callers_without_the_code_lose_no_task_of_a_kind_that_combines_even_before_its_first_worker() {
    for (site, is_declared) in site::sites_for::<(), _>([true, false]) {
        if is_declared {
            site.written();
        }
        site.queue.enqueue(IndexLines(vec![1])).unwrap();
        site.sql("SELECT enqueue('index', '[2]', dedup_key => 'page')");
        ask!(site, enqueue_raw(RawJob::new("index", "[3]").unwrap().dedup_key("page").unwrap())).unwrap();
        site.queue.set_schedule(&Schedule::every("all", 240 * HOUR).unwrap().of(IndexLines(vec![4]))).unwrap();
        let [first, second] = [(); 2].map(|()| ask!(site, run_schedule_now("all")).unwrap());
        assert_eq!(first, second, "an equal job stands for the occurrence");
        let mut written = site.written();
        written.sort_unstable();
        assert_eq!(written, [1, 2, 3, 4]);
    }
}

#[test]
fn the_last_task_from_sql_wins_even_before_the_first_worker_of_its_kind() {
    for site in sites::<()>() {
        site.sql("SELECT enqueue('set_price', to_json(n), dedup_key => 'shoe') FROM generate_series(1, 200) n");
        assert_eq!(site.written(), [200]);
        let jobs: i64 = site.value(
            "SELECT count(DISTINCT enqueue('set_price', to_json(n), dedup_key => 'shoe'))
             FROM generate_series(1, 3) n",
        );
        assert_eq!((jobs, site.written()), (1, vec![3]));
    }
}

#[test]
fn a_job_without_the_dedup_key_that_its_type_declares_is_refused() {
    for site in sites::<()>() {
        site.queue.enqueue(SetPrice(1)).unwrap();
        assert_eq!(site.written(), [1]);
        let raw = |kind| RawJob::new(kind, "2").unwrap();

        for kind in ["set_price", "price"] {
            let mut client = site.client();
            for option in ["", ", on_duplicate => 'replace'", ", on_duplicate => 'keep'"] {
                let refusal = client.execute(&format!("SELECT enqueue($1, '2'{option})"), &[&kind]).unwrap_err();
                assert!(refusal.as_db_error().unwrap().message().contains("has a dedup key"), "{refusal:?}");
            }

            let mut transaction = client.transaction().unwrap();
            let refusals = [
                ask!(site, enqueue_raw(raw(kind))).unwrap_err(),
                ask!(site, enqueue_raw(raw(kind).on_duplicate(OnDuplicate::Replace))).unwrap_err(),
                ask!(site, enqueue_raw(raw(kind).once("event", HOUR).unwrap())).unwrap_err(),
                ask!(site, enqueue_raw_many([raw("unknown"), raw(kind)])).unwrap_err(),
                site.queue.enqueue_raw_with(&mut transaction, raw(kind)).unwrap_err(),
            ];
            for refusal in refusals {
                assert_eq!(refusal.kind(), ErrorKind::DedupKey, "{refusal}");
                assert!(refusal.to_string().contains(kind), "{refusal}");
            }
            transaction.execute("SELECT 1", &[]).unwrap();
            transaction.commit().unwrap();
        }
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs"), 1);

        // A caller may say that it knows better, and a kind that combines loses nothing.
        site.sql("SELECT enqueue('set_price', '3', on_duplicate => 'independent')");
        ask!(site, enqueue_raw(raw("set_price").on_duplicate(OnDuplicate::Independent))).unwrap();
        site.sql("SELECT enqueue('index', '[4]')");
        let mut written = site.written();
        written.sort_unstable();
        assert_eq!(written, [2, 3, 4]);
    }
}

#[test]
fn a_replacement_takes_its_due_time_but_not_a_later_delay() {
    for site in sites::<()>() {
        let job = site.queue.enqueue(Submit::new(SetPrice(1)).delay(HOUR)).unwrap().id;
        ask!(site, enqueue(Submit::new(SetPrice(2)).delay(5 * HOUR))).unwrap();
        assert_eq!(site.hours_until(job), 1);
        ask!(site, enqueue(Submit::new(SetPrice(3)).due_at(SystemTime::now() + 168 * HOUR))).unwrap();
        assert_eq!(site.hours_until(job), 168);
        site.sql("SELECT enqueue('set_price', '4', dedup_key => 'shoe', on_duplicate => 'replace', due_at => now())");
        ask!(site, enqueue(Submit::new(SetPrice(5)).due_at(SystemTime::now() + 2 * HOUR))).unwrap();
        assert_eq!((site.hours_until(job), site.written()), (2, vec![]));

        let both = site.queue.enqueue(IndexLines(vec![1])).unwrap().id;
        ask!(site, enqueue(Submit::new(IndexLines(vec![2])).due_at(SystemTime::now() + 2 * HOUR))).unwrap();
        assert_eq!(site.hours_until(both), 0, "a merged job still has the earlier task");
    }
}

#[test]
fn a_number_that_the_task_can_read_ends_the_backoff_of_one_that_it_cannot() {
    for site in sites::<()>() {
        site.sql("SELECT enqueue('set_price', '5.0', dedup_key => 'shoe')");
        assert_eq!(site.written(), [0; 0]);
        site.sql("SELECT enqueue('set_price', '5', dedup_key => 'shoe')");
        assert_eq!(site.written(), [5]);
    }
}

#[test]
fn many_tasks_with_one_key_are_merged_before_they_are_written() {
    for site in sites::<()>() {
        let mut client = site.client();
        let mut transaction = client.transaction().unwrap();
        let prices = site.queue.enqueue_many_with(&mut transaction, (1..=300).map(SetPrice)).unwrap();
        let lines = (1..=300).map(|line| IndexLines(vec![line]));
        let lines = site.queue.enqueue_many_with(&mut transaction, lines).unwrap();
        let updates = "SELECT pg_stat_get_xact_tuples_updated('live'::regclass)";
        assert!(transaction.query_one(updates, &[]).unwrap().get::<_, i64>(0) < 10);
        transaction.commit().unwrap();

        for (jobs, effect) in [(prices, Effect::Replaced), (lines, Effect::Merged)] {
            let (first, rest) = jobs.split_first().unwrap();
            assert!(rest.len() == 299 && rest.iter().all(|job| (job.id, job.effect) == (first.id, effect)));
        }
        let mut written = site.written();
        written.sort_unstable();
        assert_eq!(written, Vec::from_iter((1..=300).chain([300])));
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "export", attempts = 1)]
struct Export(u32);

/// How a page of the export enqueues the next one with its own key.
#[derive(Clone, Copy, PartialEq)]
enum Way {
    Queue,
    Transaction,
    Sql,
    Period,
}

impl Way {
    fn task(self, page: u32) -> Submit<'static, Export> {
        let task = Submit::new(Export(page));
        if self == Self::Period { task.once("acme", HOUR) } else { task.once_until_ended("acme") }
    }
}

type Exporter = Arc<(Way, blocking::Queue, Mutex<postgres::Client>)>;

fn export(Export(page): Export, context: &mut Context, exporter: &Exporter) -> Result<Outcome, TaskError> {
    use blocking::CompleteIn;
    let (way, queue, client) = &**exporter;
    let mut client = client.lock().unwrap();
    let mut transaction = client.transaction()?;
    match way {
        _ if page == 3 => {}
        Way::Queue | Way::Period => _ = queue.enqueue(way.task(page + 1))?,
        Way::Transaction => _ = queue.enqueue_with(&mut transaction, way.task(page + 1))?,
        Way::Sql => {
            transaction.batch_execute("SELECT enqueue('export', '2', once_key => 'acme', until_ended => true)")?
        }
    }
    context.complete_in(&mut transaction)?;
    transaction.commit()?;
    Ok(Outcome::completed())
}

#[test]
fn no_task_is_dropped_for_the_job_that_enqueues_it() {
    for way in [Way::Queue, Way::Transaction, Way::Sql, Way::Period] {
        for site in sites::<()>() {
            let first = site.queue.enqueue(way.task(1)).unwrap().id;
            drain!(site, Arc::new((way, site.queue.clone(), Mutex::new(site.client()))), .register_fn(export));
            let pages: i64 = site.value("SELECT count(*) FROM jobs WHERE status = 'completed'");
            if matches!(way, Way::Queue | Way::Transaction) {
                assert_eq!(pages, 3);
            } else {
                let error: String =
                    site.value(&format!("SELECT note FROM jobs WHERE id = {first} AND status = 'dead'"));
                assert!(pages == 0 && error.contains("its own once key"), "{error}");
            }
        }
    }
}
