//! Tests that the tasks of one call keep their order.

use std::thread;
use std::time::Duration;

use venturi::{Effect, Enqueued, ErrorKind};

use crate::harness::front::{Front, Inside, Job, QueueSpec};
use crate::harness::probe::{Kind, Manner, job};
use crate::harness::stage::Stage;

const HOUR: Duration = Duration::from_secs(3_600);

fn on_own_connection(stage: &Stage<'_>, jobs: Vec<Job>) -> Vec<Enqueued> {
    stage.queue().enqueue_many(Kind::Plain, jobs).expect("stored")
}

fn in_transaction(stage: &Stage<'_>, jobs: Vec<Job>) -> Vec<Enqueued> {
    let steps = vec![Inside::Sql("BEGIN"), Inside::EnqueueMany(Kind::Plain, jobs), Inside::Sql("COMMIT")];
    stage.queue().visit(&stage.fixture.url, &stage.fixture.schema, &stage.lab, steps).remove(0).expect("stored")
}

/// The tasks went round so many lanes.
fn assert_order(stage: &Stage<'_>, stored: &[Enqueued], lanes: usize) {
    for lane in 0..lanes {
        let given = stored.iter().skip(lane).step_by(lanes).filter(|it| it.effect == Effect::Inserted);
        let rows =
            stage.fixture.rows("SELECT id FROM live WHERE lane = $1 ORDER BY created_at, id", &[&lane.to_string()]);
        assert!(given.map(|it| it.id.get()).eq(rows.iter().map(|row| row.get::<_, i64>(0))), "lane {lane}");
    }
}

pub(crate) fn tasks_keep_their_order_in_each_lane_with_any_keys(front: &dyn Front) {
    let task = |nth: usize| {
        let (task, key) = (job("a").in_lane(&(nth % 2).to_string()), (nth * 37 % 31).to_string());
        match nth % 5 {
            0 => task,
            1 => task.once(&key, HOUR),
            2 => task.keyed(key, Manner::Independent),
            3 => task.keyed(nth.to_string(), Manner::Independent),
            _ => task.keyed(key, Manner::Independent).once(&nth.to_string(), HOUR),
        }
    };
    for store in [on_own_connection, in_transaction] {
        let stage = Stage::new(front);
        assert_order(&stage, &store(&stage, (0..450).map(task).collect()), 2);
    }
}

pub(crate) fn tasks_keep_their_order_across_large_batches(front: &dyn Front) {
    let task = |nth: usize| if nth % 10_000 == 7 { job("a").once(&nth.to_string(), HOUR) } else { job("a") };
    for store in [on_own_connection, in_transaction] {
        let stage = Stage::new(front);
        let tasks = (0..10_100).map(|nth| task(nth).in_lane(&(nth % 20).to_string()));
        assert_order(&stage, &store(&stage, tasks.collect()), 20);
    }
}

pub(crate) fn no_task_is_stored_while_an_earlier_one_of_its_lane_waits_for_its_key(front: &dyn Front) {
    let stage = Stage::new(front);
    let mut holder = stage.fixture.session();
    holder.batch_execute("BEGIN; SELECT enqueue('plain', once_key => 'b', once_for => 60)").expect("it has the key");
    let spec = QueueSpec { timeout: Some(Duration::from_secs(3)), ..QueueSpec::default() };
    let queue = front.connect_as(&stage.fixture.database(), &spec).expect("a queue");
    let tasks = [job("a"), job("b").once("b", HOUR), job("c"), job("d").once("a", HOUR)];
    let error = queue.enqueue_many(Kind::Plain, tasks.map(|it| it.in_lane("0")).into()).expect_err("the key is taken");
    assert_eq!((error.kind(), stage.fixture.number("SELECT count(*) FROM live")), (ErrorKind::Partly, 1));
}

pub(crate) fn tasks_with_both_kinds_of_key_merge_in_their_order(front: &dyn Front) {
    for store in [on_own_connection, in_transaction] {
        let stage = Stage::new(front);
        let task = |nth: i64| job("a").keyed("k", Manner::Replace).amount(nth).once(&nth.to_string(), HOUR);
        store(&stage, (8..12).map(task).collect());
        assert_eq!(stage.fixture.number("SELECT (payload->'script'->>'amount')::bigint FROM live"), 11);
    }
}

pub(crate) fn lanes_with_keys_in_opposite_orders_do_not_deadlock(front: &dyn Front) {
    let stage = Stage::new(front);
    let (queue, url, schema, lab) = (stage.queue(), &stage.fixture.url, &stage.fixture.schema, &stage.lab);
    let store = |keys: Vec<usize>| {
        let jobs = || keys.iter().map(|key| job("k").keyed(key.to_string(), Manner::Sum).in_lane("0")).collect();
        let rounds = (0..5).map(|_| Inside::EnqueueMany(Kind::Plain, jobs()));
        let steps = [Inside::PATIENT].into_iter().chain(rounds).collect();
        queue.visit(url, schema, lab, steps).into_iter().for_each(|said| drop(said.expect("no deadlock")));
    };
    thread::scope(|scope| {
        scope.spawn(|| store((0..250).collect()));
        store((0..250).rev().collect());
    });
    assert_eq!(stage.fixture.number("SELECT sum((payload->'script'->>'amount')::bigint)::bigint FROM live"), 2_500);
}
