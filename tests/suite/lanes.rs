//! Tests lanes, limits and reserved slots.

use std::time::Duration;

use test_support::wait::{eventually, for_a_while};
use venturi::{Limits, WaitsFor};

use crate::harness::child::{Mood, Worker};
use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Kind, Step, job};
use crate::harness::stage::Stage;

/// The most jobs of one lane that run at this moment.
const MOST: &str = "SELECT coalesce(max(n), 0) FROM (SELECT count(*) AS n FROM live WHERE state = 2 GROUP BY lane) l";

pub(crate) fn a_lane_has_its_limit_and_no_customer_waits_behind_another(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", None, Limits::none().per_lane(2)).expect("it makes sense");
    let step = || job("large").in_lane("large").run([Step::Block(Duration::from_millis(5))]);
    stage.enqueue_many(Kind::Plain, (0..200).map(|_| step()));
    let small = stage.enqueue(job("small").in_lane("small"));
    let workers = [stage.work(&WorkerSpec::default()), stage.work(&WorkerSpec::default())];
    stage.fixture.wait_status(small, "completed");
    let before = stage.order().iter().position(|tag| tag == "small").expect("it has run");
    assert!(before < 150, "{before} jobs were before it");
    eventually("all jobs have ended", || {
        assert!(stage.fixture.number(MOST) <= 2);
        (stage.fixture.number("SELECT count(*) FROM live") == 0).then_some(())
    });
    workers.iter().for_each(|worker| _ = worker.stop());
    let order = stage.order();
    assert_eq!(order.len(), 201, "each ran once");
}

pub(crate) fn a_limit_can_be_changed_while_workers_run(front: &dyn Front) {
    let stage = Stage::new(front);
    let queue = stage.queue();
    queue.set_limits("plain", Some("x"), Limits::none().per_lane(0)).expect("it makes sense");
    stage.work_idle(&WorkerSpec::without_polls());
    let id = stage.enqueue(job("held").in_lane("x"));
    stage.assert_works("other");
    let shown = queue.job(id).expect("an answer").expect("a job");
    assert_eq!((shown.lane.as_deref(), shown.waits_for), (Some("x"), Some(WaitsFor::FullLane)));
    let limits = queue.limits().expect("an answer");
    assert!(limits.len() == 1 && limits[0].lane.as_deref() == Some("x"), "{limits:?}");
    assert!(queue.reset_limits("plain", Some("x")).expect("an answer"));
    stage.fixture.wait_status(id, "completed");
    let refused = queue.set_limits("plain", Some("x"), Limits::none().in_all(1)).expect_err("a lane has no others");
    assert_eq!(refused.kind(), venturi::ErrorKind::Config);
}

pub(crate) fn the_permit_of_a_killed_worker_comes_back_with_its_lease(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", None, Limits::none().per_lane(1)).expect("it makes sense");
    let short = WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::default() };
    let lost = stage.enqueue(job("lost").in_lane("x").waiting("never"));
    let next = stage.enqueue(job("next").in_lane("x"));
    let killed = Worker::start(&stage, &short, Mood::Usual);
    stage.fixture.wait_status(lost, "claimed");
    killed.signal("KILL");
    stage.work(&short);
    stage.assert_works("another lane");
    assert_eq!(stage.fixture.job(next).status, "pending", "the dead worker still has the permit");
    stage.open("never");
    stage.fixture.wait_status(next, "completed");
    stage.fixture.wait_status(lost, "completed");
}

pub(crate) fn a_new_worker_starts_an_urgent_job_in_a_lane_first(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.enqueue(job("plain"));
    stage.enqueue(job("urgent").in_lane("x"));
    stage.fixture.run("UPDATE live SET priority = 0 WHERE lane = 'x'");
    stage.work(&WorkerSpec { priority_ratio: Some(None), ..WorkerSpec::serial() });
    stage.fixture.wait_all_finished();
    assert_eq!(stage.order(), ["urgent", "plain"]);
}

pub(crate) fn an_urgent_suspect_in_a_lane_is_the_next_suspect(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", Some("x"), Limits::none().per_lane(0)).expect("it makes sense");
    let first = stage.enqueue(job("first").waiting("end"));
    stage.enqueue(job("later"));
    stage.enqueue(job("urgent").in_lane("x"));
    stage.fixture.run("UPDATE live SET losses = 2, priority = CASE lane WHEN 'x' THEN 0 ELSE 1 END");
    stage.work(&WorkerSpec { priority_ratio: Some(None), ..WorkerSpec::without_polls() });
    stage.fixture.wait_status(first, "claimed");
    stage.queue().reset_limits("plain", Some("x")).expect("an answer");
    eventually("its lane has backed off", || {
        (stage.fixture.number("SELECT count(*) FROM turn WHERE misses > 4") > 0).then_some(())
    });
    stage.open("end");
    stage.fixture.wait_all_finished();
    assert_eq!(stage.order(), ["first", "urgent", "later"]);
}

pub(crate) fn reserved_slots_are_free_for_their_kind(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { reserved: Some((Kind::Other, 1)), ..WorkerSpec::without_polls() };
    stage.work_idle(&spec);
    stage.enqueue_many(Kind::Plain, (0..50).map(|_| job("charge").waiting("end")));
    stage.wait_starts(3);
    for _ in 0..3 {
        let receipt = stage.enqueue(job("receipt").of(Kind::Other));
        stage.fixture.wait_status(receipt, "completed");
    }
    assert_eq!(stage.starts("charge"), 3, "the fourth slot is kept free");
    stage.open("end");
    stage.fixture.wait_all_finished();
}

pub(crate) fn many_lanes_and_a_limit_for_the_kind_are_found_by_a_worker_that_starts(front: &dyn Front) {
    let jobs = test_support::size(1_000, 3_000);
    let stage = Stage::new(front);
    stage.queue().set_limits("other", None, Limits::none().in_all(30)).expect("it makes sense");
    stage.enqueue_many(Kind::Plain, (0..jobs).map(|nth| job("lane").in_lane(&(nth % 1_000).to_string())));
    stage.enqueue_many(Kind::Other, (0..jobs).map(|_| job("kind").of(Kind::Other)));
    stage.work(&WorkerSpec { concurrency: Some(16), ..WorkerSpec::of(&[Kind::Plain, Kind::Other]) });
    stage.fixture.wait_all_finished();
    assert_eq!((stage.starts("lane"), stage.starts("kind")), (jobs, jobs));
}

fn await_rest(stage: &Stage<'_>) {
    eventually("the worker rests", || {
        let before = stage.fixture.last_statement();
        for_a_while(Duration::from_millis(1_500), "it would check its lanes again");
        (stage.fixture.last_statement() == before).then_some(())
    });
}

pub(crate) fn a_worker_rests_during_and_after_a_job_in_a_lane_without_limits(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work_idle(&WorkerSpec { concurrency: Some(8), ..WorkerSpec::without_polls() });
    stage.finish(job("short").in_lane("x").run([Step::Block(Duration::from_millis(200))]));
    await_rest(&stage);
    let long = stage.enqueue(job("long").in_lane("x").run([Step::WaitForSignal]));
    stage.fixture.wait_status(long, "claimed");
    await_rest(&stage);
}

pub(crate) fn a_free_lane_starts_behind_more_blocked_ones_than_a_claim_checks(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", None, Limits::none().per_lane(0)).expect("it makes sense");
    stage.enqueue_many(Kind::Plain, (1_000..3_500).map(|nth| job("blocked").in_lane(&nth.to_string())));
    let free = ["3400 free", "2300 free", "1200 free"];
    for lane in free {
        stage.queue().set_limits("plain", Some(lane), Limits::none().per_lane(1)).expect("it makes sense");
    }
    stage.work_idle(&WorkerSpec { concurrency: Some(1), ..WorkerSpec::without_polls() });
    for lane in free {
        stage.finish(job("free").in_lane(lane));
    }
    await_rest(&stage);
    stage.enqueue(job("blocked").in_lane("new"));
    await_rest(&stage);
    assert_eq!((stage.starts("free"), stage.starts("blocked")), (3, 0));
}

pub(crate) fn a_worker_that_only_polls_finds_new_jobs_with_lanes_or_limits(front: &dyn Front) {
    for pooled in [false, true] {
        let stage = Stage::new(front);
        stage.queue().set_limits("other", None, Limits::none().in_all(1)).expect("it makes sense");
        let poll_max = Duration::from_millis(100);
        let spec = WorkerSpec { poll_max: Some(poll_max), ..WorkerSpec::of(&[Kind::Plain, Kind::Other]) };
        let database = stage.fixture.database();
        stage.work_on(&spec, if pooled { database.pooled(true) } else { database.listen(false) });
        for job in [job("first").in_lane("x"), job("second").in_lane("x"), job("limited").of(Kind::Other)] {
            assert_eq!(stage.finish(job).1.status, "completed");
            for_a_while(poll_max, "the worker goes idle");
        }
    }
}

pub(crate) fn under_a_rate_the_next_job_starts_although_none_has_ended(front: &dyn Front) {
    for rate in [Limits::rate_in_all, Limits::rate_per_lane] {
        let stage = Stage::new(front);
        let rate = rate(Limits::none(), 10, Duration::from_secs(1));
        stage.queue().set_limits("plain", None, rate).expect("it makes sense");
        stage.enqueue_many(Kind::Plain, (0..10).map(|_| job("slow").in_lane("x").waiting("end")));
        stage.work(&WorkerSpec { concurrency: Some(64), ..WorkerSpec::without_polls() });
        stage.wait_starts(10);
    }
}

pub(crate) fn a_deployment_adds_a_limit_while_old_workers_run_and_restart(front: &dyn Front) {
    let stage = Stage::new(front);
    let in_lane = |tag: &str, lane| job(tag).of(Kind::Orderly).in_lane(lane);
    let old = WorkerSpec::of(&[Kind::Unordered]);
    let running = stage.work_idle(&old);
    let new = stage.work_idle(&WorkerSpec { concurrency: Some(1), ..WorkerSpec::of(&[Kind::Orderly]) });
    eventually("the limit is stored", || stage.queue().limits().expect("an answer").pop());
    let restarted = stage.work_idle(&old);
    // All nine slots, so that each worker has seen the limit.
    let lanes = ["1", "2", "3", "4", "5", "6", "7", "8", "9"];
    stage.enqueue_many(Kind::Orderly, lanes.map(|lane| in_lane("other", lane).waiting("seen")));
    stage.wait_starts(9);
    stage.open("seen");
    stage.fixture.wait_all_finished();
    stage.enqueue_many(Kind::Orderly, [in_lane("first", "x").waiting("end"), in_lane("second", "x")]);
    stage.wait_start("first", 1);
    stage.finish(in_lane("other", "y"));
    assert_eq!(stage.starts("second"), 0);
    stage.open("end");
    stage.fixture.wait_all_finished();
    [running, restarted].iter().for_each(|worker| _ = worker.stop());
    // On a busy machine, they may have stopped without leaving the list.
    stage.fixture.run("UPDATE worker SET expires_at = '-infinity', remove_at = '-infinity' WHERE slots > 1");
    new.stop();
    let limits = stage.queue().limits().expect("an answer");
    assert_eq!(limits.into_iter().map(|it| it.limits).collect::<Vec<_>>(), [Limits::none().ordered()]);
}

pub(crate) fn a_free_lane_among_thousands_of_blocked_ones_is_found(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", None, Limits::none().per_lane(0)).expect("it makes sense");
    for lane in ["busy", "hidden"] {
        stage.queue().set_limits("plain", Some(lane), Limits::none().per_lane(100)).expect("it makes sense");
    }
    stage.enqueue_many(Kind::Plain, (0..1_500).map(|nth| job("blocked").in_lane(&nth.to_string())));
    let hidden = stage.enqueue(job("hidden").in_lane("hidden"));
    stage.enqueue_many(Kind::Plain, (1_500..3_000).map(|nth| job("blocked").in_lane(&nth.to_string())));
    stage.enqueue_many(Kind::Plain, (0..20).map(|_| job("busy").in_lane("busy").waiting("end")));
    stage.work(&WorkerSpec { concurrency: Some(1), ..WorkerSpec::without_polls() });
    stage.wait_starts(1);
    stage.open("end");
    stage.fixture.wait_status(hidden, "completed");
}

pub(crate) fn a_renamed_kind_starts_no_job_before_its_names_have_joined(front: &dyn Front) {
    let stage = Stage::new(front);
    // `other` has to part from `plain` first, which takes a heartbeat.
    stage.fixture.run(
        "INSERT INTO kind_state (kind, names) VALUES ('plain', '{plain,other}'), ('other', '{plain,other}');
         INSERT INTO limits (kind, lane, per_lane) SELECT 'plain', generate_series(1, 600), 0;
         INSERT INTO limits (kind, lane, per_lane) VALUES ('renamed', 'free', 1)",
    );
    let [held, free] = ["99", "free"].map(|lane| stage.enqueue(job(lane).of(Kind::Renamed).in_lane(lane)));
    let worker = stage.work(&WorkerSpec::of(&[Kind::Renamed]));
    stage.fixture.wait_status(free, "completed");
    drop(worker.stop());
    assert_eq!(stage.fixture.job(held).status, "pending");
    assert_eq!(stage.fixture.number("SELECT count(*) FROM limits WHERE kind = 'other' AND lane > ''"), 600);
}
