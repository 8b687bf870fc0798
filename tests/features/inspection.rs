//! The questions of an operator, about jobs that real handlers have run, on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::until;
use venturi::blocking::{Handler, Steps};
use venturi::{
    Attempts, Backoff, CancellationToken, Context, Database, ErrorKind, Failures, Health, HealthStatus, JobFilter,
    JobId, JobInfo, JobStatus, Outcome, PendingState, RawJob, Search, SearchPage, SpanKind, Submit, Task, TaskError,
    Timeline, r#async, blocking,
};

use super::site::{self, ask, work};

const HOUR: Duration = Duration::from_secs(3_600);
/// The work of the step "charge".
const WORK: Duration = Duration::from_millis(30);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order", backoff = "1h")]
enum Order {
    Passes,
    Fails(String),
    Dies(String),
    Pauses,
    /// It fails once, and then sleeps.
    Sleeps,
    StepFails(String),
    Ships,
    Steps(u32),
}

impl Handler<()> for Order {
    fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
        match self {
            Self::Passes => {}
            Self::Fails(error) => return Err(error.as_str().into()),
            Self::Dies(error) => return Err(TaskError::permanent(error.as_str())),
            Self::Pauses => return Ok(Outcome::pause_in(HOUR)),
            Self::Sleeps if context.run_count() == 1 => return Err(TaskError::from("at first").after(Duration::ZERO)),
            Self::Sleeps => context.sleep("night", 72 * HOUR)?,
            Self::StepFails(error) => {
                let attempts = Attempts::at_most(9).backoff(Backoff::delays([HOUR]));
                context.step_with("call", attempts, || Err::<(), TaskError>(error.as_str().into()))??;
            }
            Self::Ships => {
                context.step("charge", || {
                    thread::sleep(WORK);
                    Ok::<_, TaskError>("receipt 1".to_owned())
                })?;
                context.signal::<bool>("paid", 24 * HOUR)?;
                context.children("parcels", [Self::Passes, Self::Passes, Self::Dies("lost".into()), Self::Pauses])?;
            }
            Self::Steps(steps) => {
                (0..*steps).try_for_each(|nth| context.step(&nth.to_string(), || Ok::<_, TaskError>(())))?
            }
        }
        Ok(Outcome::completed())
    }
}

#[derive(Default)]
struct Inspection;

type Site = site::Site<Inspection>;

fn on_both(test: fn(&Site)) {
    site::on_both(test);
}

impl Site {
    fn drain(&self) {
        let database = self.schema.database();
        work!(
            self.is_async(),
            None::<CancellationToken>,
            threads: blocking::Worker::builder(()).database(database).register::<Order>(),
            futures: r#async::Worker::builder(()).database(database).register_blocking::<Order>(),
        );
    }

    fn run<const N: usize>(&self, orders: [Order; N]) -> [JobId; N] {
        let ids = orders.map(|order| self.queue.enqueue(order).unwrap().id);
        self.drain();
        ids
    }

    fn ids(&self, filter: JobFilter) -> Vec<JobId> {
        let page = ask!(self, jobs(filter)).unwrap();
        assert_eq!(page.next, None);
        ids(&page.jobs)
    }

    fn failures(&self) -> Failures {
        ask!(self, failures()).unwrap()
    }

    fn search(&self, search: Search) -> SearchPage {
        ask!(self, search(search)).unwrap()
    }

    fn timeline(&self, job: JobId) -> Timeline {
        ask!(self, timeline(job, None)).unwrap()
    }

    fn store(&self, payload: &str) -> JobId {
        self.queue.enqueue_raw(RawJob::new("other", payload).unwrap()).unwrap().id
    }
}

/// Oldest first.
fn ids(jobs: &[JobInfo]) -> Vec<JobId> {
    jobs.iter().rev().map(|job| job.id).collect()
}

#[test]
fn pending_jobs_are_told_apart_and_only_retrying_ones_are_retried() {
    on_both(|site| {
        let late = site.queue.enqueue(Submit::new(Order::Passes).delay(HOUR)).unwrap().id;
        let (fails, step_fails) =
            (Order::Fails("Timed out after 1s".into()), Order::StepFails("timed out, too".into()));
        let [fails, step_fails, pauses, sleeps, ships] =
            site.run([fails, step_fails, Order::Pauses, Order::Sleeps, Order::Ships]);
        let ready = site.store("1");
        for (state, expected) in [
            (PendingState::Ready, vec![ready]),
            (PendingState::Delayed, vec![late, pauses]),
            (PendingState::Retrying, vec![fails, step_fails]),
            (PendingState::Sleeping, vec![sleeps]),
            (PendingState::Waiting, vec![ships]),
        ] {
            assert_eq!(site.ids(JobFilter::new().state(state)), expected, "{state}");
            assert_eq!(ask!(site, job(expected[0])).unwrap().unwrap().pending_state, Some(state));
        }
        assert_eq!(site.ids(JobFilter::new().note("TIMED OUT")), [fails, step_fails]);
        assert_eq!(ask!(site, job(step_fails)).unwrap().unwrap().error(), Some("timed out, too"));
        assert_eq!(ask!(site, job(sleeps)).unwrap().unwrap().error(), None);

        // A backlog of newer jobs hides none of them.
        site.sql("INSERT INTO {schema}.live (kind, payload) SELECT 'other', '1' FROM generate_series(1, 9000)");
        let retrying = || JobFilter::new().state(PendingState::Retrying);
        assert_eq!(site.ids(retrying()), [fails, step_fails]);
        assert_eq!(ask!(site, run_now_all(retrying())).unwrap().ready, 2);
        site.drain();
        let runs = [late, fails, step_fails, pauses, sleeps].map(|id| site.queue.job(id).unwrap().unwrap().run_count);
        assert_eq!(runs, [0, 2, 2, 1, 2]);
    });
}

#[test]
fn one_outage_is_one_group_although_each_error_names_its_item() {
    on_both(|site| {
        let error = |name, status| format!("Failed to upload {name}: {status} for url (https://example.org/{name})");
        let (down, missing) = ("503 Service Unavailable", "404 Not Found");
        let errors = [error("serde", down), error("tokio", down), error("rand", down), error("serde", missing)];
        let [serde, tokio, rand, other] = site.run(errors.clone().map(Order::Fails));
        let groups = site.failures().groups;
        let patterns = Vec::from_iter(groups.iter().map(|it| (&*it.pattern, it.jobs)));
        assert_eq!(patterns, [("... 503 Service Unavailable for url (#)", 3), (&*errors[3], 1)]);
        assert_eq!(site.ids(groups[0].filter()), [serde, tokio, rand]);
        assert_eq!(site.ids(groups[1].filter()), [other]);
        assert_eq!(site.ids(JobFilter::new().error(&errors[0])), [serde], "a whole error names its item");
        assert_eq!(ask!(site, run_now_all(groups[0].filter())).unwrap().ready, 3);
    });
}

#[test]
fn failures_are_grouped_by_their_errors_and_a_filter_reaches_one_group() {
    on_both(|site| {
        let [first, second, step, longer, unavailable, _, dead, silent, _] = site.run([
            Order::Fails("order 7 is 100% gone".into()),
            Order::Fails("order 404 is 100% gone".into()),
            Order::StepFails("order a-9 is 5% gone".into()),
            Order::Fails("order 8 is 100% gone for good".into()),
            Order::Fails("status 503".into()),
            Order::Fails("status 404".into()),
            Order::Dies("order 9 is 1% gone".into()),
            Order::Dies(String::new()),
            Order::Sleeps,
        ]);
        let Failures { groups, is_complete, .. } = site.failures();
        assert!(is_complete && groups.len() == 6 && groups.iter().all(|it| it.is_exact), "{groups:#?}");
        assert_eq!((&*groups[0].pattern, groups[0].jobs, groups[0].newest), ("order # is #% gone", 3, step));
        assert_eq!(site.ids(groups[0].filter()), [first, second, step]);
        let queue = r#async::Queue::lazy(&site.schema.database());
        let few = block_on(venturi::internal::failures_up_to(&queue, 0)).unwrap();
        assert!(!few.is_complete && !few.has_all_retrying && (1..4).contains(&few.groups.len()), "{few:#?}");
        for job in [longer, unavailable, dead, silent] {
            let group = groups.iter().find(|it| it.newest == job).unwrap();
            assert_eq!((site.ids(group.filter()), group.is_dead), (vec![job], job >= dead), "{group:?}");
        }
        assert_eq!(site.ids(JobFilter::new().error("order 1 is 2% gone")), [first, second, step, dead]);
        assert_eq!(ask!(site, run_now_all(groups[0].filter())).unwrap().ready, 3);
        assert_eq!(ask!(site, requeue_all(JobFilter::new().error(&groups[0].pattern))).unwrap().requeued, 1);
        assert_eq!(site.ids(JobFilter::new().status(JobStatus::Dead)), [silent]);
        assert_eq!(site.failures().groups.len(), 5, "a requeued job has not failed yet");
    });
}

#[test]
fn a_search_finds_whole_words_in_keys_lanes_and_payloads() {
    on_both(|site| {
        let large = format!(r#"{{"ballast": "{}", "order": 7}}"#, "x".repeat(5_000));
        let fit = [r#"{"order":7}"#, r#"{"ORDER" : "7"}"#, r#"["a\norder-7"]"#, &large].map(|it| site.store(it));
        [r#"{"order":70}"#, r#"{"reorder":7}"#, r#"{"order":1,"n":7}"#].into_iter().for_each(|it| _ = site.store(it));
        let [keyed, in_lane] =
            [Submit::new(Order::Passes).dedup_key("Order_7"), Submit::new(Order::Passes).lane("order/7")]
                .map(|it| site.queue.enqueue(it).unwrap().id);
        site.drain();
        let page = site.search(Search::new(" order 7 "));
        assert_eq!((ids(&page.jobs), page.next), ([&fit[..], &[keyed, in_lane]].concat(), None));
        assert!(
            page.jobs.iter().all(|job| job.payload_json().is_none() && job.payload_preview().unwrap().len() <= 200)
        );

        let hidden = site.search(Search::new("order 7").without_payloads());
        assert_eq!(ids(&hidden.jobs), [keyed, in_lane]);
        let by_id = site.search(Search::new(format!("#{}", fit[0])).without_payloads());
        assert_eq!(ids(&by_id.exact), [fit[0]]);
        assert!(hidden.jobs.iter().chain(&by_id.exact).all(|job| job.payload_preview().is_none()));

        for (payload, text) in [
            (r#""M\u00FCller""#, "MÜLLER"),
            (r#""東京都\u0000""#, "東京"),
            (r#""\ud83e\udd80""#, "🦀"),
            (r#""(.*""#, "(.*"),
            (r#""οδος""#, "ΟΔΟΣ"),
            (r#""Straße""#, "STRASSE"),
            (r#""Ma\u00dfstab""#, "massstab"),
            (r#""Grüsse""#, "grüße"),
            (r#""asßb""#, "asßb"),
            (r#""ßß""#, "ßß"),
            (r#""i\u0307zmir""#, "İzmir"),
            (r#""İznik""#, "i\u{307}znik"),
            (r#""ışık \u0130stanbul""#, "IŞIK istanbul"),
            (r#""33×44\u00f755""#, "33 44 55"),
            (r#""заказ\u2014 8\u2026""#, "ЗАКАЗ 8"),
        ] {
            let job = site.store(payload);
            assert_eq!(ids(&site.search(Search::new(text)).jobs), [job], "{text}");
        }
        _ = [r#""заказ отменён 9 Müller josé""#, r#""заказ \u043e\u0442 9 jos\u00e9""#].map(|it| site.store(it));
        for text in ["заказ 9", "ller", "jos", "аказ"] {
            assert_eq!(ids(&site.search(Search::new(text)).jobs), [], "{text}");
        }
        for text in [" ", "a\0", &"a".repeat(1_001)] {
            assert_eq!(ask!(site, search(Search::new(text))).unwrap_err().kind(), ErrorKind::Config);
        }
    });
}

#[test]
fn a_search_is_bounded_and_goes_on_but_finds_exact_keys_at_once() {
    on_both(|site| {
        let old = site.store(r#""needle""#);
        let once = site.queue.enqueue(Submit::new(Order::Passes).once("needle", HOUR)).unwrap().id;
        site.drain();
        let keyed = site.queue.enqueue(Submit::new(Order::Passes).dedup_key("needle")).unwrap().id;
        site.sql("SELECT {schema}.enqueue('other', to_json(repeat('x', 800000))) FROM generate_series(1, 4)");
        site.sql("INSERT INTO {schema}.live (kind, payload) SELECT 'other', '1' FROM generate_series(1, 10000)");
        let mut pages = vec![site.search(Search::new("needle"))];
        while let Some(next) = pages.last().unwrap().next {
            pages.push(site.search(Search::new("needle").after(next)));
        }
        let seen = Vec::from_iter(pages.iter().map(|it| (ids(&it.exact), ids(&it.jobs), it.searched_to)));
        let to = |newer: i64| Some(JobId::from(keyed.get() + newer));
        assert_eq!(seen, [(vec![once, keyed], vec![], to(5)), (vec![], vec![], to(2)), (vec![], vec![old], None)]);
    });
}

fn story(timeline: &Timeline) -> Vec<String> {
    let line = |it: &venturi::Span| {
        format!("{it}: {} {}", it.outcome(), it.result.as_ref().or(it.note.as_ref()).map_or("", |it| it))
    };
    timeline.spans.iter().map(|it| line(it).trim_end().to_owned()).collect()
}

#[test]
fn a_timeline_has_runs_steps_and_waits_with_their_durations_and_results() {
    on_both(|site| {
        let [order, step_fails] = site.run([Order::Ships, Order::StepFails("busy".into())]);
        site.schema.advance(HOUR / 2).unwrap();
        site.queue.signal(order, "paid", &true).unwrap();
        site.drain();
        let timeline = site.timeline(order);
        let expected = [
            "run 1: paused",
            "step \"charge\": done \"receipt 1\"",
            "wait for signal \"paid\": over",
            "signal \"paid\": sent true",
            "run 2: paused",
            "children \"parcels\": done 4 enqueued",
            "wait for children \"parcels\": waiting",
        ];
        assert_eq!(story(&timeline), expected);
        let took = |nth: usize| timeline.spans[nth].duration.unwrap();
        assert!(took(0) >= took(1) && took(1) >= WORK && took(0) < HOUR / 2, "{timeline:#?}");
        assert!((HOUR / 2..HOUR).contains(&took(2)) && took(6) < HOUR / 2, "{timeline:#?}");
        assert_eq!(timeline.children.to_string(), "2 of 4 done, 1 dead");

        site.queue.as_user("ada").cancel(order).unwrap();
        site.schema.advance(HOUR).unwrap();
        let timeline = site.timeline(order);
        assert_eq!(story(&timeline)[6..], ["wait for children \"parcels\": over", "event: cancelled by ada"]);
        assert!(timeline.spans[6].duration.unwrap() < HOUR / 2);
        assert_eq!(timeline.children.to_string(), "2 of 4 done, 1 dead, 1 cancelled");
        let expected = ["run 1: paused", "attempt \"call\": failed busy", "wait for attempt \"call\": waiting"];
        assert_eq!(story(&site.timeline(step_fails)), expected);
    });
}

#[test]
fn each_run_keeps_its_duration_over_a_requeue_and_pages_lose_no_step() {
    on_both(|site| {
        let [dies, long] = site.run([Order::Dies("never".into()), Order::Steps(200)]);
        site.queue.requeue(dies).unwrap();
        site.drain();
        let timeline = site.timeline(dies);
        assert_eq!(story(&timeline), ["run 1: dead never", "event: requeued", "run 2: dead never"]);
        assert!(timeline.spans.iter().all(|it| it.duration.is_some() == (it.kind == SpanKind::Run)), "{timeline:#?}");

        let first = site.timeline(long);
        let second = ask!(site, timeline(long, first.next)).unwrap();
        assert!(first.next.is_some() && second.next.is_none());
        let spans = Vec::from_iter(first.spans.iter().chain(&second.spans));
        assert!(spans.iter().filter_map(|it| it.name.clone()).eq((0..200).map(|nth| nth.to_string())));
        assert!(spans.len() == 201 && spans.iter().all(|it| it.duration.is_some()));
        // The last entry of the first page becomes a signal. The step after it still begins with the end of a step.
        site.sql(&format!("UPDATE {{schema}}.journal SET event = 14 WHERE job_id = {long} AND note = '199'"));
        site.sql(&format!(
            "INSERT INTO {{schema}}.journal (job_id, run_no, event, note) VALUES ({long}, 1, 13, 'last')"
        ));
        let step =
            |page: &Timeline, name| page.spans.iter().find(|it| it.name.as_deref() == Some(name)).cloned().unwrap();
        let (before, last) = (step(&first, "198"), step(&ask!(site, timeline(long, first.next)).unwrap(), "last"));
        assert_eq!(last.began_at, Some(before.began_at.unwrap() + before.duration.unwrap()));
        assert!(site.timeline(JobId::from(0)).spans.is_empty());
    });
}

#[test]
fn a_timeline_shows_an_end_by_recovery_and_says_that_a_requeue_has_deleted_steps() {
    on_both(|site| {
        let [steps] = site.run([Order::Steps(1)]);
        site.queue.as_user("ada").requeue(steps).unwrap();
        let requeued = "event: requeued by ada; the job begins again, so any earlier steps and signals are deleted";
        assert_eq!(story(&site.timeline(steps)), ["run 1: completed", requeued]);

        let lost = site.store("1");
        site.sql(&format!(
            "UPDATE {{schema}}.live SET state = 2, run_count = 1, claimed_by = 'w', claim_expires_at = '2020-01-01' WHERE id = {lost}"
        ));
        site.queue.cancel(lost).unwrap();
        site.queue.recover_stale_after(Duration::ZERO).unwrap();
        let outcomes = |job| Vec::from_iter(site.timeline(job).spans.iter().map(venturi::Span::outcome));
        assert_eq!(outcomes(lost), ["stale-recovered", "cancel-requested", "cancelled"]);
        site.queue.requeue(lost).unwrap();
        assert_eq!(outcomes(lost), ["stale-recovered", "cancel-requested", "cancelled", "requeued"]);

        // The first page ends with the pause.
        let job = site.queue.enqueue(Order::Pauses).unwrap().id;
        site.sql(&format!(
            "INSERT INTO {{schema}}.journal (job_id, run_no, event) SELECT {job}, 0, 10 FROM generate_series(1, 199)"
        ));
        site.drain();
        site.queue.cancel(job).unwrap();
        site.queue.requeue(job).unwrap();
        assert_eq!(outcomes(job)[199..], ["paused", "over"]);
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "joined")]
struct Joined;

impl r#async::Handler<()> for Joined {
    async fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
        let step = |name, times: u32| {
            r#async::Steps::step(context, name, async move || Ok(_ = smol::Timer::after(WORK * times).await))
        };
        futures_lite::future::try_zip(step("quick", 3), step("slow", 4)).await?;
        smol::Timer::after(WORK).await;
        r#async::Steps::children(context, "none", Vec::<Self>::new()).await?;
        Ok(Outcome::completed())
    }
}

#[test]
fn steps_that_run_side_by_side_have_their_own_durations() {
    on_both(|site| {
        let job = site.queue.enqueue(Joined).unwrap().id;
        let worker = r#async::Worker::builder(()).database(site.schema.database()).register::<Joined>();
        block_on(worker.build().unwrap().drain()).unwrap();
        let spans = site.timeline(job).spans;
        let took = |name| spans.iter().find(|it| it.name.as_deref() == name).unwrap().duration.unwrap();
        let [run, quick, slow] = [None, Some("quick"), Some("slow")].map(took);
        assert!(quick >= 3 * WORK && slow >= 4 * WORK && run >= quick.max(slow), "{spans:#?}");
        assert!(run >= slow + WORK + took(Some("none")), "{spans:#?}");
        assert!(spans.is_sorted_by_key(|it| it.began_at), "{spans:#?}");
    });
}

#[test]
fn the_doctor_counts_the_runs_of_jobs_that_are_ready_again() {
    on_both(|site| {
        let finds = |code: &str| ask!(site, doctor()).unwrap().iter().any(|it| it.code == code);
        let job = site.queue.enqueue(Submit::new(Order::Fails("busy".into())).lane("x")).unwrap().id;
        for _ in 0..5 {
            site.drain();
            site.queue.run_now(job).unwrap();
        }
        site.queue.enqueue(Submit::new(Order::Passes).lane("x")).unwrap();
        site.sql("UPDATE {schema}.live SET visible_at = now() - interval '11 minutes'");
        assert_eq!((finds("failing"), finds("lane_waits")), (true, false));
        site.schema.advance(HOUR).unwrap();
        assert!(finds("lane_waits"));
    });
}

#[test]
fn the_doctor_counts_the_attempts_of_a_step() {
    on_both(|site| {
        let job = site.queue.enqueue(Order::StepFails("busy".into())).unwrap().id;
        let evidence = (0..5).map(|_| {
            site.schema.advance(2 * HOUR).unwrap();
            site.drain();
            ask!(site, doctor()).unwrap().into_iter().find(|it| it.code == "failing").map(|it| it.evidence)
        });
        let [None, None, None, None, Some(evidence)] = &Vec::from_iter(evidence)[..] else { panic!("another count") };
        assert!(evidence.ends_with(&format!("the last error of job {job}: busy)")), "{evidence}");
    });
}

fn start(database: Database, is_async: bool, stop: CancellationToken) -> (Health, thread::JoinHandle<()>) {
    if is_async {
        let worker = r#async::Worker::builder(()).database(database).register_blocking::<Order>().build().unwrap();
        (worker.health(), thread::spawn(|| drop(block_on(worker.run(stop)).unwrap())))
    } else {
        let worker = blocking::Worker::builder(()).database(database).register::<Order>().build().unwrap();
        (worker.health(), thread::spawn(|| drop(worker.run(stop).unwrap())))
    }
}

#[test]
fn a_kind_with_jobs_is_unserved_while_no_worker_runs_it() {
    on_both(|site| {
        site.store("1");
        site.queue.enqueue(Submit::new(Order::Passes).delay(HOUR)).unwrap();
        let unserved = || ask!(site, unserved_kinds()).unwrap();
        assert_eq!(unserved(), ["order", "other"]);
        let stop = CancellationToken::new();
        let (_, worker) = start(site.schema.database(), site.futures.is_some(), stop.clone());
        until("the idle worker counts", || unserved() == ["other"]);
        stop.cancel();
        worker.join().unwrap();
        // On a busy machine, the worker may have stopped without leaving the list.
        site.sql("UPDATE {schema}.worker SET expires_at = now()");
        assert_eq!(unserved(), ["order", "other"]);
    });
}

#[test]
fn probes_see_a_worker_alive_through_an_outage_and_ready_only_beside_its_database() {
    let server = cluster::Cluster::start().unwrap();
    let database = Database::new(&server.url()).unwrap();
    blocking::migrate(&database).unwrap();
    let stop = CancellationToken::new();
    let (healths, workers): (Vec<_>, Vec<_>) =
        [false, true].map(|it| start(database.clone(), it, stop.clone())).into_iter().unzip();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    healths[0].serve(listener).unwrap();
    let _silent = TcpStream::connect(address).unwrap();
    let probe = |path: &str| {
        let (mut stream, mut answer) = (TcpStream::connect(address).unwrap(), String::new());
        stream.write_all(format!("GET {path} HTTP/1.1\r\nhost: pod\r\n\r\n").as_bytes()).unwrap();
        stream.read_to_string(&mut answer).unwrap();
        format!("{} {}", answer.split(' ').nth(1).unwrap(), answer.lines().last().unwrap())
    };
    let becomes = |status: HealthStatus, probes: [&str; 2]| {
        until(probes[0], || {
            healths.iter().all(|it| it.status() == status) && ["/livez", "/readyz?a"].map(probe) == probes
        });
    };
    becomes(HealthStatus::Working, ["200 working", "200 working"]);
    assert_eq!(probe("/"), "404 ask for /livez or /readyz");
    server.stop_fast().unwrap();
    becomes(HealthStatus::Disconnected, ["200 disconnected", "503 disconnected"]);
    server.restart().unwrap();
    becomes(HealthStatus::Working, ["200 working", "200 working"]);
    stop.cancel();
    workers.into_iter().for_each(|it| it.join().unwrap());
    becomes(HealthStatus::Stopped, ["503 stopped", "503 stopped"]);
}
