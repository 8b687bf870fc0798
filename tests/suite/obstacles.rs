//! Tests jobs that could get in the way of others: locked rows, unreadable rows, jobs that come back at once, and jobs
//! that end the process.

use std::time::Duration;

use test_support::cluster::Cluster;
use test_support::wait::eventually;
use venturi::Event;

use super::diagnosis::found_by;
use crate::harness::child::{self, Mood};
use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Kind, Step, job};
use crate::harness::stage::Stage;

pub(crate) fn rows_that_a_transaction_holds_hide_no_later_job(front: &dyn Front) {
    let stage = Stage::new(front);
    for (rows, state) in [(6_000, 0), (1_500, 1)] {
        stage.fixture.run(&format!(
            "INSERT INTO live (kind, payload, state) SELECT 'plain', 'null', {state} FROM generate_series(1, {rows})"
        ));
    }
    let mut holder = stage.fixture.session();
    holder.batch_execute("BEGIN; SELECT 1 FROM live FOR UPDATE").expect("locks");
    stage.work_idle(&WorkerSpec { kinds: vec![(Kind::Plain, None), (Kind::Other, Some(1))], ..WorkerSpec::default() });
    stage.finish(job("ready").of(Kind::Other));
    stage.finish(job("of the same kind"));
    stage.finish(job("due").delayed(Duration::from_millis(100)));
    holder.batch_execute("DELETE FROM live WHERE payload::text = 'null'; COMMIT").expect("the held rows are ours");
}

pub(crate) fn a_job_that_pauses_without_a_delay_lets_others_start(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.enqueue(job("again").run([Step::Pause(Duration::ZERO)]));
    stage.work(&WorkerSpec::serial());
    stage.wait_start("again", 3);
    stage.finish(job("other"));
    stage.wait_start("again", stage.starts("again") + 3);
}

pub(crate) fn a_job_that_cannot_be_read_is_named_and_keeps_no_other_from_running(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    cluster.psql("CREATE DATABASE bytes ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0").expect("a database");
    let stage = Stage::at(front, cluster.url_of("bytes"));
    let bad = stage.enqueue(job("bad"));
    // This is not valid UTF-8, so the server cannot send it.
    stage.fixture.run(&format!(
        r#"UPDATE live SET payload = convert_from(decode('22ff22', 'hex'), 'SQL_ASCII')::json WHERE id = {bad}"#
    ));
    let good = stage.enqueue_many(Kind::Plain, (0..20).map(|nth| job(format!("{nth}"))));
    stage.work(&WorkerSpec::default());
    good.into_iter().for_each(|id| _ = stage.fixture.wait_job(id, "run", |row| row.run_count == 1));
    eventually("the worker names the job", || {
        stage.heard_of(bad).iter().any(|(_, event)| matches!(event, Event::Unclaimable { .. })).then_some(())
    });
    let (_, evidence) = found_by(stage.queue(), "unreadable_job").expect("the doctor finds it");
    assert!(evidence.starts_with(&format!("job {bad} ")), "{evidence}");
    assert_eq!(stage.queue().cancel(bad).expect("an answer"), venturi::CancelOutcome::Cancelled);
    assert_eq!(found_by(stage.queue(), "unreadable_job"), None);
}

pub(crate) fn jobs_that_are_too_large_for_a_slow_line_start_in_parts(front: &dyn Front) {
    let stage = Stage::new(front);
    // Together they take longer than a statement may.
    stage.enqueue_many(Kind::Plain, (0..16).map(|nth| job(format!("{nth}")).with_filler(900_000)));
    let proxy = stage.fixture.proxy();
    proxy.slow_down(1_000_000);
    stage.work_on(
        &WorkerSpec { concurrency: Some(16), ..WorkerSpec::default() },
        stage.fixture.database_through(&proxy),
    );
    stage.wait_starts(8);
    proxy.slow_down(0);
    stage.fixture.wait_all_finished();
    assert_eq!(stage.fixture.number("SELECT max(failure_count)::bigint FROM finished"), 0);
}

pub(crate) fn jobs_that_were_lost_twice_run_one_at_a_time_beside_others(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::default() };
    // This worker stays connected, and recovers the jobs that the others leave.
    stage.work_idle(&WorkerSpec { kinds: vec![(Kind::Other, None)], ..spec.clone() });
    let jobs = (0..4).map(|nth| job(format!("{nth}")).run([Step::WaitForSignal, Step::Complete]));
    stage.enqueue_many(Kind::Plain, jobs);
    let running = |count| {
        eventually("they run", || {
            (stage.fixture.number("SELECT count(*) FROM live WHERE state = 2") == count).then_some(())
        });
    };
    for crash in 1..=2 {
        let mut worker = child::Worker::start(&stage, &spec, Mood::Usual);
        running(4);
        worker.signal("KILL");
        worker.wait_end();
        eventually("they are put back", || {
            (stage.fixture.number("SELECT count(*) FROM journal WHERE event = 9") == 4 * crash).then_some(())
        });
    }
    let _worker = child::Worker::start(&stage, &spec, Mood::Usual);
    for left in (1..=4).rev() {
        running(1);
        stage.assert_works("beside it");
        assert_eq!(stage.fixture.number("SELECT count(*) FROM live WHERE state = 2"), 1);
        assert_eq!(stage.fixture.number("SELECT count(*) FROM live"), left);
        let alone = stage.fixture.number("SELECT id FROM live WHERE state = 2");
        stage.queue().cancel(alone).expect("an answer");
        stage.fixture.wait_status(alone, "completed");
    }
}
