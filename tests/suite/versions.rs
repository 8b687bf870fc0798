//! The schema gets another version while workers and queues are connected to it.

use test_support::wait::{TIMEOUT, eventually};
use venturi::{ErrorKind, JobFilter};

use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Step, job};
use crate::harness::stage::Stage;

const TOO_NEW: &str = "INSERT INTO migration (version, name, compatible_from) VALUES (99, 'of next year', 98)";

fn cut_connections(stage: &Stage<'_>) {
    stage.fixture.terminate(&stage.fixture.backends("true"));
}

pub(crate) fn a_worker_stops_after_a_reconnect_to_a_schema_that_is_too_new(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let worker = stage.work_idle(&WorkerSpec::default());
    let running = stage.enqueue(job("running").run([Step::WaitForSignal]));
    stage.wait_start("running", 1);
    stage.fixture.run(TOO_NEW);
    cut_connections(&stage);
    let later = stage.fixture.insert("SELECT enqueue(kind, payload) FROM jobs");

    let error = worker.end_within(TIMEOUT).expect_err("it can't work there");
    assert!(error.kind() == ErrorKind::SchemaTooNew && error.to_string().contains("update venturi"), "{error}");
    assert_eq!(stage.fixture.job(running).status, "completed");
    assert_eq!(stage.fixture.job(later).run_count, 0);
}

pub(crate) fn a_queue_refuses_calls_after_a_reconnect_until_the_schema_fits(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let queue = front.connect(&stage.fixture.database()).expect("a queue");
    let too_old = "UPDATE migration SET version = 4, compatible_from = 4
        WHERE version = (SELECT max(version) FROM migration); DELETE FROM migration WHERE version > 4";
    stage.fixture.run("CREATE TABLE recorded AS TABLE migration");
    for (change, kind) in [(TOO_NEW, ErrorKind::SchemaTooNew), (too_old, ErrorKind::SchemaTooOld)] {
        stage.fixture.run(change);
        cut_connections(&stage);
        // The first call may still be sent over the old connection.
        eventually("a read is refused", || queue.jobs(JobFilter::new()).err().filter(|error| error.kind() == kind));
        assert_eq!(queue.enqueue(job("refused")).expect_err("it does not fit").kind(), kind);
        stage.fixture.run("DELETE FROM migration; INSERT INTO migration TABLE recorded");
        queue.enqueue(job("stored")).expect("it fits again");
    }
    assert_eq!(stage.fixture.number("SELECT count(*) FROM jobs"), 2);
}

pub(crate) fn a_worker_and_a_queue_go_on_after_their_schema_was_made_anew(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let (fixture, queue) = (&stage.fixture, stage.queue());
    let worker = stage.work_idle(&WorkerSpec::default());
    fixture.run(&format!("ALTER SCHEMA \"{0}\" RENAME TO \"{0}_old\"", fixture.schema));
    cut_connections(&stage);
    eventually("the worker has missed its schema", || {
        let checks = fixture.backends("state = 'idle' AND query LIKE '-- check: %'");
        (!checks.is_empty()).then_some(())
    });
    for _ in 0..2 {
        assert_eq!(queue.enqueue(job("refused")).expect_err("there is no schema").kind(), ErrorKind::SchemaMissing);
    }
    fixture.run(&format!("DROP SCHEMA \"{}_old\" CASCADE", fixture.schema));
    front.migrate(&fixture.database()).expect("a new schema");
    stage.assert_works("afterwards");
    worker.stop();
}

pub(crate) fn a_worker_that_misses_its_schema_on_open_connections_joins_the_next_one(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let fixture = &stage.fixture;
    let worker = stage.work_idle(&WorkerSpec::default());
    let checking = || fixture.backends("state = 'idle' AND query LIKE '-- check: %'");
    let before = fixture.backends("true");
    fixture.run(&format!("ALTER SCHEMA \"{0}\" RENAME TO \"{0}_old\"", fixture.schema));
    fixture.run(&format!("SELECT pg_notify('{}', 'v1;*;0')", fixture.schema));
    eventually("the worker waits on a new connection", || checking().into_iter().find(|pid| !before.contains(pid)));
    fixture.run(&format!("DROP SCHEMA \"{}_old\" CASCADE", fixture.schema));
    front.migrate(&fixture.database()).expect("a new schema");
    stage.assert_works("afterwards");
    assert_eq!(fixture.number("SELECT count(*) FROM worker"), 1, "it has stored its limits before its first claim");
    worker.stop();
}
