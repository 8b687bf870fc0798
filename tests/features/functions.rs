//! Functions and closures as handlers, and the short ways to set up and stop a worker.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

use std::error::Error;
use std::future::pending;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use anyhow::Context as _;
use futures_lite::future::{block_on, yield_now};
use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::r#async::prelude::*;
use venturi::work::{Batch, BatchJob};
use venturi::workflow::Attempts;
use venturi::{ErrorKind, JobStatus, JournalEvent, blocking};

use super::site::{Site, drain, drain_with, sites};

const HOUR: Duration = Duration::from_secs(3_600);

/// Each number is a kind of its own.
#[derive(Serialize, Deserialize)]
struct Form<const N: usize>(String);

impl<const N: usize> Task for Form<N> {
    const KIND: &'static str = ["0", "1", "2", "3", "4", "5", "6", "7", "8"][N];
    type Carry = ();
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    fn add(&self, line: impl Into<String>) {
        self.0.lock().unwrap().push(line.into());
    }

    fn sorted(&self) -> Vec<String> {
        let mut lines = self.0.lock().unwrap().clone();
        lines.sort();
        lines
    }
}

/// Registers a closure of each form, which logs its task and what else it has got.
macro_rules! each_form {
    ($builder:expr, $log:ident, $($async:tt)?) => {{
        let [first, second, third] = [(); 3].map(|()| $log.clone());
        $builder
            .register_fn($($async)? move |task: Form<0>| first.add(task.0))
            .register_fn($($async)? |task: Form<1>, log: &Log| log.add(task.0))
            .register_fn($($async)? |task: Form<2>, log: Arc<Log>| log.add(task.0))
            .register_fn($($async)? move |_: Form<3>, context: &Context| second.add(context.kind()))
            .register_fn($($async)? |_: Form<4>, context: &Context, log: &Arc<Log>| log.add(context.kind()))
            .register_fn($($async)? |_: Form<5>, context: &Context, log: Arc<Log>| log.add(context.kind()))
            .register_fn($($async)? move |_: Form<6>, context: &mut Context| third.add(context.kind()))
            .register_fn($($async)? |_: Form<7>, context: &mut Context, log: &Log| log.add(context.kind()))
            .register_fn($($async)? |_: Form<8>, context: &mut Context, log: Arc<Log>| log.add(context.kind()))
            .build()
            .unwrap()
    }};
}

#[test]
fn a_handler_takes_its_task_and_any_of_context_and_state() {
    let site = Site::<()>::of(false);
    for front in ["threads", "futures", "threads of an async worker"] {
        for kind in 0..9 {
            site.queue.enqueue_raw(venturi::RawJob::new(kind.to_string(), format!("\"{kind}\"")).unwrap()).unwrap();
        }
        let (log, database) = (Log::default(), site.schema.database());
        let state = Arc::new(log.clone());
        let drained = match front {
            "threads" => each_form!(blocking::Worker::recommended(state).database(database), log,).drain(),
            "futures" => block_on(each_form!(Worker::recommended(state).database(database), log, async).drain()),
            _ => block_on(each_form!(Worker::recommended(state).database(database), log,).drain()),
        };
        assert_eq!(drained.unwrap().count(JournalEvent::Completed), 9, "{front}");
        assert_eq!(log.sorted().concat(), "012345678", "{front}");
    }
}

#[test]
fn each_usual_result_and_error_ends_the_run_as_it_says() {
    use JournalEvent::{Completed, Dead, Paused, Retried};

    for site in [false, true].map(Site::<()>::of) {
        let enqueue = |kind: usize| site.queue.enqueue_raw(venturi::RawJob::new(kind.to_string(), "\"\"").unwrap());
        let ids: Vec<JobId> = (0..9).map(|kind| enqueue(kind).unwrap().id).collect();
        let drained = drain_with!(
            site,
            |_: Form<0>| -> Outcome { Outcome::pause_in(HOUR) },
            |_: Form<1>| -> std::io::Result<Outcome> { Ok(Outcome::completed_with("done")) },
            |_: Form<2>| -> std::io::Result<()> { Err(std::io::Error::other("disk")) },
            |_: Form<3>| -> Result<(), String> { Err("text".to_owned()) },
            |_: Form<4>| -> Result<(), Box<dyn Error + Send + Sync>> { Err("boxed".into()) },
            |_: Form<5>| -> Result<(), Box<dyn Error>> { Err(TaskError::permanent("local").into()) },
            |_: Form<6>| -> anyhow::Result<()> {
                Err(anyhow::Error::from(TaskError::permanent("declined"))).context("charging")
            },
            |_: Form<7>| -> anyhow::Result<()> { anyhow::bail!(TaskError::retryable("busy").after(5 * HOUR)) },
            |_: Form<8>| -> Outcome { panic!("lost") },
        );
        let outcomes: Vec<_> = ids.iter().flat_map(|id| drained.outcomes_of(*id)).collect();
        assert_eq!(outcomes, [Paused, Completed, Retried, Retried, Retried, Dead, Dead, Retried, Retried]);
        let notes: Vec<_> = ids[1..8].iter().map(|id| site.job(*id).note.unwrap()).collect();
        assert_eq!(notes, ["done", "disk", "text", "boxed", "local", "charging: declined", "busy"]);
        assert_eq!(site.hours_until(ids[7]), 5);
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order")]
struct Order;

fn charge(log: &Log) -> anyhow::Result<()> {
    log.add("charged");
    Ok(())
}

fn refuse() -> anyhow::Result<()> {
    anyhow::bail!("the carrier is down")
}

async fn order(_: Order, context: &Context, log: &Log) -> anyhow::Result<()> {
    context.try_step("charge", async || charge(log)).await?;
    context.sleep("delivery", HOUR).await.context("waiting for the parcel")?;
    context.step_with("ship", Attempts::at_most(1), async || refuse()).await??;
    Ok(())
}

fn order_on_thread(_: Order, context: &Context, log: &Log) -> anyhow::Result<()> {
    blocking::Steps::try_step(context, "charge", || charge(log))?;
    blocking::Steps::sleep(context, "delivery", HOUR).context("waiting for the parcel")?;
    blocking::Steps::step_with(context, "ship", Attempts::at_most(1), refuse)??;
    Ok(())
}

#[test]
fn waits_and_failed_steps_keep_their_meaning_in_a_workflow_that_returns_anyhow() {
    for site in sites::<()>() {
        let (id, log) = (site.queue.enqueue(Order).unwrap().id, Log::default());
        let work = || {
            let database = site.schema.database();
            let drained = if site.is_async() {
                let builder = Worker::recommended(log.clone()).database(database);
                block_on(builder.register_fn(order).build().unwrap().drain())
            } else {
                let builder = blocking::Worker::recommended(log.clone()).database(database);
                builder.register_fn(order_on_thread).build().unwrap().drain()
            };
            drained.unwrap().outcomes_of(id)
        };
        assert_eq!((work(), site.job(id).failure_count), (vec![JournalEvent::Paused], 0));
        site.schema.advance(HOUR).unwrap();
        assert_eq!(work(), [JournalEvent::Dead]);
        let note = "the step \"ship\" has failed for good in attempt 1: the carrier is down";
        assert_eq!((site.job(id).note.unwrap(), log.sorted()), (note.to_owned(), vec!["charged".to_owned()]));
    }
}

#[test]
fn a_step_that_fails_beside_a_wait_fails_the_run_also_through_anyhow() {
    let site = Site::<()>::of(true);
    let id = site.queue.enqueue(Order).unwrap().id;
    let worker = Worker::recommended(()).database(site.schema.database()).register_fn(
        async |_: Order, context: &Context| -> anyhow::Result<()> {
            let charge = async { anyhow::Ok(context.try_step("charge", async || refuse()).await?) };
            let (charged, slept) = tokio::join!(charge, context.sleep("delivery", HOUR));
            slept?;
            charged
        },
    );
    let drained = block_on(worker.build().unwrap().drain()).unwrap();
    assert_eq!(drained.outcomes_of(id), [JournalEvent::Retried]);
    assert_eq!(drained.errors_of(id), ["the carrier is down"]);
}

#[test]
fn an_async_worker_runs_a_plain_function_on_a_thread() {
    let (site, log) = (Site::<()>::of(true), Log::default());
    site.queue.enqueue(Order).unwrap();
    drain!(site, log.clone(), .register_fn(|_: Order, log: &Log| log.add(thread::current().name().unwrap())));
    assert_eq!(log.sorted(), ["venturi-handler-1"]);
}

/// Counts the handlers that have begun. They end when the token is cancelled.
#[derive(Clone, Default)]
struct Gate {
    begun: Arc<[AtomicUsize; 3]>,
    open: CancellationToken,
}

fn stay<const N: usize>(_: Form<N>, gate: &Gate) {
    gate.begun[N].fetch_add(1, SeqCst);
    block_on(gate.open.cancelled());
}

#[test]
fn the_recommended_sixteen_slots_obey_caps_and_reservations_and_run_until_lets_jobs_finish() {
    for site in sites::<()>() {
        site.queue.enqueue_many((0..20).map(|_| Form::<0>(String::new()))).unwrap();
        site.queue.enqueue_many((0..20).map(|_| Form::<1>(String::new()))).unwrap();
        let (gate, stop) = (Gate::default(), CancellationToken::new());
        macro_rules! worker {
            ($front:ident) => {
                venturi::$front::Worker::recommended(gate.clone())
                    .database(site.schema.database())
                    .cap::<Form<0>>(9)
                    .register_fn(stay::<0>)
                    .register_fn(stay::<1>)
                    .register_fn(stay::<2>)
                    .cap::<Form<0>>(2)
                    .reserve::<Form<2>>(4)
                    .build()
                    .unwrap()
            };
        }
        let report = thread::scope(|scope| {
            let worker = scope.spawn(|| match site.is_async() {
                true => block_on(worker!(r#async).run_until(stop.cancelled())),
                false => worker!(blocking).run_until(stop.cancelled()),
            });
            let begun = || [0, 1, 2].map(|kind| gate.begun[kind].load(SeqCst));
            until("the slots that are not reserved are taken", || begun().iter().sum::<usize>() == 12);
            site.queue.enqueue_many((0..4).map(|_| Form::<2>(String::new()))).unwrap();
            until("the reserved slots are taken", || begun()[2] == 4);
            let lease = "SELECT bool_and(claim_expires_at < now() + '61 s') FROM {schema}.live WHERE state = 2";
            let seen = (begun(), site.value::<bool>(lease));
            stop.cancel();
            gate.open.cancel();
            assert_eq!(seen, ([2, 10, 4], true));
            worker.join().unwrap().unwrap()
        });
        assert!(report.settled >= 16 && report.left_claimed.is_empty(), "{report:?}");
    }
}

impl blocking::BatchHandler for Order {
    fn handle_batch(_: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        Ok(())
    }
}

#[test]
fn slots_that_a_kind_cannot_have_and_wrong_schedules_are_refused() {
    let database: Database = "host=/nowhere".parse().unwrap();
    let plain = || Worker::recommended(()).database(database.clone()).register_fn(async |_: Form<0>| {});
    for (builder, says) in [
        (plain().cap::<Order>(1), "\"order\" has a cap, but no handler"),
        (plain().reserve::<Order>(1), "\"order\" has reserved slots, but no handler"),
        (plain().cap::<Form<0>>(1).reserve::<Form<0>>(1), "both a cap and reserved slots"),
        (plain().register_blocking_batch::<Order>(Batch::up_to(9)).cap::<Order>(1), "both batches and a cap"),
        (plain().reserve::<Form<0>>(17), "17 slots are reserved, but the worker has 16"),
        (plain().cron("nightly", "61 2 * * *", Order), "the schedule \"nightly\""),
        (plain().cron("nightly", "CRON_TZ=Mars @daily", Order), "Mars"),
        (plain().cron_in("nightly", "@daily", "Mars", Order), "Mars"),
        (plain().cron("often", "*/90 * * * *", Order), "every 90m"),
        (plain().cron("twice", "@daily", Order).cron("twice", "@hourly", Order), "two with this name"),
    ] {
        let error = builder.build().unwrap_err();
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains(says), "{says}: {error}");
    }
    assert_eq!(plain().register_fn(|_: Form<0>| {}).build().unwrap_err().kind(), ErrorKind::DuplicateKind);
}

#[test]
fn a_recommended_worker_waits_before_each_retry_and_gives_up_at_the_sixtieth_failure() {
    let site = sites::<()>().next().unwrap();
    let id = site.queue.enqueue(Order).unwrap().id;
    let fail = || {
        drain_with!(site, |_: Order, context: &Context| -> anyhow::Result<()> {
            anyhow::bail!("attempt {}", context.attempt())
        })
        .outcomes_of(id)
    };
    assert_eq!(fail(), [JournalEvent::Retried], "the first retry waits");
    site.sql("UPDATE {schema}.live SET failure_count = 58, run_count = 58");
    site.schema.advance(HOUR).unwrap();
    assert_eq!(fail(), [JournalEvent::Retried]);
    assert!(site.value::<bool>("SELECT visible_at - now() BETWEEN '20 min' AND '1 h' FROM {schema}.live"));
    site.schema.advance(HOUR).unwrap();
    assert_eq!((fail(), site.job(id).status), (vec![JournalEvent::Dead], JobStatus::Dead));
    assert_eq!(site.job(id).note.unwrap(), "attempt 60");
}

#[test]
fn cron_declares_a_schedule_and_warns_once_if_no_worker_has_its_kind() {
    for site in sites::<()>() {
        let warnings = || {
            let log = Log::default();
            let told = log.clone();
            let observer = move |observed: &venturi::Observed<'_>| {
                if let venturi::Event::ScheduleProblem { schedule, problem, .. } = observed.event {
                    told.add(format!("{schedule}: {problem}"));
                }
            };
            drain!(site, (), .register_fn(|_: Form<0>| {})
                .cron_in("own", "0 7 * * mon-fri", "Europe/Berlin", Form::<0>("sales".into()))
                .cron("foreign", "CRON_TZ=Asia/Calcutta @daily", Order)
                .observer(observer));
            log.sorted()
        };
        let expected =
            "foreign: no running worker has a handler for its kind order, so its jobs would wait; register one";
        assert_eq!(warnings(), [expected]);
        let own = site.queue.schedules().unwrap().into_iter().find(|it| it.name == "own").unwrap();
        assert_eq!((&*own.times, &*own.zone, &*own.payload), ("0 7 * * mon-fri", "Europe/Berlin", "\"sales\""));

        let other = blocking::Worker::recommended(()).database(site.schema.database()).register_fn(|_: Order| {});
        let _other = super::site::Running::start(|stop| drop(other.build().unwrap().run(stop).unwrap()));
        let has_order = "SELECT EXISTS (SELECT FROM {schema}.worker WHERE 'order' = ANY (kinds))";
        until("the other worker has declared its kind", || site.value(has_order));
        assert_eq!(warnings(), [""; 0]);
    }
}

#[test]
fn run_until_ends_with_the_error_of_its_worker_although_its_future_never_ends() {
    let database = Database::new(&test_support::cluster::shared_url().unwrap()).unwrap().schema("missing").unwrap();
    let threads = blocking::Worker::recommended(()).database(database.clone()).register_fn(|_: Order| {});
    let futures = Worker::recommended(()).database(database).register_fn(async |_: Order| yield_now().await);
    let ends = [
        threads.build().unwrap().run_until(pending::<()>()),
        block_on(futures.build().unwrap().run_until(pending::<()>())),
    ];
    assert_eq!(ends.map(|end| end.unwrap_err().kind()), [ErrorKind::SchemaMissing; 2]);
}

#[test]
fn a_unit_test_calls_a_workflow_without_a_server() {
    let log = Log::default();
    let ends = [
        block_on(order(Order, &venturi::testing::context::<Order>(), &log)),
        order_on_thread(Order, &venturi::testing::context::<Order>(), &log),
    ];
    assert!(ends.into_iter().all(|end| TaskError::from(end.unwrap_err()).is_wait()));
    assert_eq!(log.sorted(), ["charged", "charged"]);

    let context = venturi::testing::context::<Order>();
    context.progress(1, 2);
    block_on(context.checkpoint()).unwrap();
    assert!(block_on(context.changed("new")).unwrap());
    let children = block_on(context.children("parts", [Order])).unwrap_err();
    assert!(children.to_string().contains("use `TestSchema` and `drain`"), "{children}");
    context.token().cancel();
    assert!(context.is_cancelled());
    let signal = block_on(venturi::testing::context::<Order>().next_signal::<bool>("approval", "approved", HOUR));
    assert!(signal.unwrap_err().is_wait());
}
