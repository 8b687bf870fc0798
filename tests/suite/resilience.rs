//! Lost connections, refused statements and missing servers must not end a worker or lose a result.

use std::time::{Duration, Instant};

use test_support::cluster::Cluster;
use test_support::wait::{eventually, for_a_while};

use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Kind, Step, job};
use crate::harness::stage::Stage;

/// Checks that each job has run once and has exactly one result.
fn assert_one_result_each(stage: &Stage<'_>, jobs: &[i64]) {
    for id in jobs {
        let row = stage.fixture.job(*id);
        assert_eq!((row.status.as_str(), row.run_count, row.failure_count), ("completed", 1, 0), "job {id}");
        assert_eq!(stage.fixture.events(*id), ["completed"]);
    }
}

pub(crate) fn connections_that_are_cut_while_idle_come_back(front: &dyn Front) {
    let stage = Stage::new(front);
    let worker = stage.work_idle(&WorkerSpec::without_polls());
    stage.assert_works("before");
    for round in 0..2 {
        let before = stage.fixture.backends("true");
        assert_eq!(before.len(), 2, "two connections, whatever the concurrency");
        stage.fixture.terminate(&before);
        let jobs = stage.enqueue_many(Kind::Plain, (0..5).map(|nth| job(format!("{round}.{nth}"))));
        jobs.iter().for_each(|id| drop(stage.fixture.wait_status(*id, "completed")));
        assert_one_result_each(&stage, &jobs);
        eventually("both are there again", || (stage.fixture.backends("true").len() == 2).then_some(()));
    }
    stage.assert_works("after");
    assert!(!worker.has_ended());
}

pub(crate) fn connections_that_are_cut_under_a_running_handler_cost_it_nothing(front: &dyn Front) {
    let stage = Stage::new(front);
    let lease = Some(Duration::from_secs(3));
    stage.work_idle(&WorkerSpec { lease, ..WorkerSpec::without_polls() });
    let jobs = stage.enqueue_many(Kind::Plain, (0..3).map(|_| job("going").waiting("end")));
    stage.wait_start("going", 3);
    stage.fixture.terminate(&stage.fixture.backends("true"));
    eventually("there are new connections", || (stage.fixture.backends("true").len() == 2).then_some(()));
    stage.open("end");
    jobs.iter().for_each(|id| drop(stage.fixture.wait_status(*id, "completed")));
    assert_one_result_each(&stage, &jobs);
    assert_eq!(stage.look(|book| book.of("going").iter().filter(|run| run.cancelled.is_some()).count()), 0);
}

/// The connection is cut while the settlement waits for a table lock. So it was sent but not committed.
pub(crate) fn a_connection_that_is_cut_while_it_settles_leaves_one_result(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work_idle(&WorkerSpec::without_polls());
    let jobs = stage.enqueue_many(Kind::Plain, (0..3).map(|_| job("going").waiting("end")));
    stage.wait_start("going", 3);
    let mut session = stage.fixture.session();
    let mut transaction = session.transaction().expect("a transaction");
    transaction.batch_execute("LOCK TABLE finished IN SHARE MODE").expect("a lock");
    stage.open("end");
    let stuck =
        eventually("the settlement waits", || Some(stage.fixture.blocked_backends()).filter(|stuck| !stuck.is_empty()));
    stage.fixture.terminate(&stuck);
    transaction.rollback().expect("a roll-back");
    jobs.iter().for_each(|id| drop(stage.fixture.wait_status(*id, "completed")));
    assert_one_result_each(&stage, &jobs);
    stage.assert_works("after it");
}

/// The connections are cut again and again, at random times.
pub(crate) fn connections_that_are_cut_all_the_time_lose_and_double_nothing(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { concurrency: Some(4), ..WorkerSpec::without_polls() };
    stage.work(&spec);
    stage.work(&spec);
    let ids = stage.enqueue_many(Kind::Plain, (0..400).map(|nth| job(format!("{nth}"))));
    let mut cuts = 0;
    eventually("every job is finished", || {
        if cuts < 12 {
            stage.fixture.terminate(&stage.fixture.backends("true"));
            cuts += 1;
        }
        (stage.fixture.number("SELECT count(*) FROM live") == 0).then_some(())
    });
    assert_eq!(stage.fixture.number("SELECT count(*) FROM finished WHERE status = 3 AND failure_count = 0"), 400);
    assert_eq!(stage.fixture.number("SELECT count(*) FROM journal WHERE event <> 8"), 0, "nothing but releases");
    // A claim whose reply was lost is released and counts as a run, although no handler saw it.
    let twice = stage.look(|book| book.runs.iter().filter(|run| book.of(&run.tag).len() > 1).count());
    assert_eq!((twice, ids.len()), (0, 400));
}

/// Makes the server refuse these writes and count them. It counts with a sequence, because a rollback does not undo
/// that.
fn refuse(stage: &Stage<'_>, event: &str, condition: &str) {
    stage.fixture.run(&format!(
        "CREATE SEQUENCE refusals; \
         CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS \
         $$ BEGIN PERFORM nextval('{0}.refusals'); RAISE EXCEPTION 'not this one'; END $$; \
         CREATE TRIGGER refuse BEFORE {event} FOR EACH ROW WHEN ({condition}) EXECUTE FUNCTION refuse()",
        stage.fixture.schema
    ));
}

fn wait_refusals(stage: &Stage<'_>, count: i64) {
    eventually("the server has refused it", || {
        (stage.fixture.number("SELECT last_value FROM refusals") >= count).then_some(())
    });
}

pub(crate) fn a_claim_that_the_server_refuses_is_tried_again(front: &dyn Front) {
    let stage = Stage::new(front);
    let id = stage.enqueue(job("refused"));
    refuse(&stage, "UPDATE ON live", "NEW.state = 2");
    let worker = stage.work(&WorkerSpec::without_polls());
    wait_refusals(&stage, 3);
    stage.fixture.run("DROP TRIGGER refuse ON live");
    let row = stage.fixture.wait_status(id, "completed");
    assert_eq!((row.run_count, worker.has_ended()), (1, false));
}

pub(crate) fn a_result_that_the_server_refuses_is_kept_until_it_is_taken(front: &dyn Front) {
    let stage = Stage::new(front);
    let worker = stage.work(&WorkerSpec::without_polls());
    let good = stage.enqueue(job("good").run([Step::Wait("end".to_owned()), Step::Note("good".to_owned())]));
    let bad = stage.enqueue(job("bad").run([Step::Wait("end".to_owned()), Step::Note("bad".to_owned())]));
    stage.wait_starts(2);
    refuse(&stage, "INSERT ON finished", "NEW.note = 'bad'");
    stage.open("end");
    // The other result in the batch is stored, and this one is stored without the refused part.
    assert_eq!(stage.fixture.wait_status(good, "completed").note.as_deref(), Some("good"));
    let note = stage.fixture.wait_status(bad, "completed").note.expect("it says what happened");
    assert!(note.contains("refused") && note.contains("not this one"), "{note}");
    assert_eq!(worker.stop().settled, 2);
}

pub(crate) fn results_wait_for_a_server_that_takes_none_for_a_while(front: &dyn Front) {
    let stage = Stage::new(front);
    let worker = stage.work(&WorkerSpec::without_polls());
    let id = stage.enqueue(job("patient").run([Step::Wait("end".to_owned()), Step::Note("kept".to_owned())]));
    stage.wait_start("patient", 1);
    refuse(&stage, "INSERT ON finished", "true");
    stage.open("end");
    wait_refusals(&stage, 4);
    assert_eq!(stage.fixture.job(id).status, "claimed");
    stage.fixture.run("DROP TRIGGER refuse ON finished");
    assert_eq!(stage.fixture.wait_status(id, "completed").run_count, 1);
    assert_eq!(worker.stop().settled, 1);
}

pub(crate) fn a_server_that_is_away_for_twenty_seconds_ends_no_worker(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::without_polls() };
    let workers = [stage.work_idle(&spec), stage.work_idle(&spec)];
    let going = stage.enqueue_many(Kind::Plain, (0..4).map(|_| job("going").waiting("end")));
    let later = stage.enqueue_many(Kind::Plain, (0..30).map(|nth| job(format!("{nth}"))));
    stage.wait_start("going", 4);
    cluster.stop_fast().expect("stopping the server");
    stage.open("end");
    for_a_while(Duration::from_secs(20), "an outage of several leases and of many attempts to connect");
    assert!(workers.iter().all(|worker| !worker.has_ended()));
    cluster.restart().expect("starting the server");
    let back = Instant::now();
    stage.fixture.reconnect();
    stage.fixture.wait_all_finished();
    println!("all is finished {:.1?} after the server is back", back.elapsed());
    assert_one_result_each(&stage, &going);
    for id in later {
        assert_eq!((stage.fixture.job(id).status.as_str(), stage.fixture.job(id).failure_count), ("completed", 0));
    }
    assert_eq!(stage.fixture.number("SELECT count(*) FROM journal_entries WHERE event = 'stale-recovered'"), 0);
    assert!(workers.iter().all(|worker| !worker.has_ended()));
    stage.assert_works("the same queue as before");
}

pub(crate) fn a_worker_that_starts_after_an_outage_takes_no_job_of_a_live_one(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3)), concurrency: Some(1), ..WorkerSpec::without_polls() };
    let workers = [(); 3].map(|()| stage.work_idle(&spec));
    let going = stage.enqueue_many(Kind::Plain, (0..3).map(|_| job("going").waiting("end")));
    stage.wait_start("going", 3);
    cluster.stop_fast().expect("stopping the server");
    for_a_while(Duration::from_secs(8), "an outage of several leases");
    cluster.restart().expect("starting the server");
    stage.fixture.reconnect();
    stage.work_idle(&spec);
    stage.await_recovery();
    stage.open("end");
    stage.fixture.wait_all_finished();
    assert_one_result_each(&stage, &going);
    assert_eq!((stage.starts("going"), workers.map(|worker| worker.stop().late)), (3, [0; 3]));
}

/// A clock of the server that the test can set. It replaces the functions that read the time.
const CLOCK: &str = "
    CREATE TABLE public.clock (ahead interval NOT NULL);
    INSERT INTO public.clock VALUES ('0');
    ALTER FUNCTION pg_catalog.now() RENAME TO true_now;
    ALTER FUNCTION pg_catalog.clock_timestamp() RENAME TO true_clock_timestamp;
    CREATE FUNCTION pg_catalog.now() RETURNS timestamptz LANGUAGE sql STABLE
      AS 'SELECT pg_catalog.true_now() + ahead FROM public.clock';
    CREATE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz LANGUAGE sql VOLATILE
      AS 'SELECT pg_catalog.true_clock_timestamp() + ahead FROM public.clock';";

pub(crate) fn a_server_clock_that_is_set_ahead_costs_no_live_worker_its_jobs(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    cluster.psql(CLOCK).expect("another clock");
    let stage = Stage::at(front, cluster.url());
    let spec = WorkerSpec { lease: Some(Duration::from_secs(30)), concurrency: Some(3), ..WorkerSpec::without_polls() };
    let workers = [(); 3].map(|()| stage.work_idle(&spec));
    stage.await_recovery();
    let going = stage.enqueue_many(Kind::Plain, (0..4).map(|_| job("going").waiting("end")));
    stage.wait_start("going", 4);
    // One statement, because a worker may renew at any moment.
    let expired = "WITH c AS (UPDATE public.clock SET ahead = '32 seconds' RETURNING ahead) \
                   SELECT count(*) FROM live, c WHERE claim_expires_at < true_now() + c.ahead";
    assert_eq!(stage.fixture.number(expired), 4, "all have run out");
    eventually("all leases are renewed, while other jobs come and go", || {
        stage.assert_works("beside them");
        (stage.fixture.number("SELECT count(*) FROM live WHERE claim_expires_at < now()") == 0).then_some(())
    });
    stage.open("end");
    stage.fixture.wait_all_finished();
    assert_one_result_each(&stage, &going);
    assert_eq!((stage.starts("going"), workers.map(|worker| worker.stop().late)), (4, [0; 3]));
}

/// The connections for listening and for statements are independent. If one is missing, the other goes on.
pub(crate) fn a_worker_that_cannot_listen_at_first_listens_when_it_can(front: &dyn Front) {
    let stage = Stage::new(front);
    let worker = stage.work_idle(&WorkerSpec { poll_max: Some(Duration::from_millis(200)), ..WorkerSpec::default() });
    for nth in 0..5 {
        stage.fixture.terminate(&stage.listeners());
        stage.assert_works(&format!("{nth}"));
    }
    eventually("both are there", || (stage.fixture.backends("true").len() == 2).then_some(()));
    assert!(!worker.has_ended());
}

pub(crate) fn a_busy_worker_exchanges_over_two_connections_and_losing_them_costs_no_job(front: &dyn Front) {
    const JOBS: i64 = 5_000;
    let stage = Stage::new(front);
    let fill = || stage.enqueue_many(Kind::Plain, (0..JOBS).map(|nth| job(format!("job {nth}"))));
    fill();
    stage.work(&WorkerSpec { concurrency: Some(256), ..WorkerSpec::default() });
    let mut jobs = JOBS;
    for part in 1..=2 {
        let pids = eventually("two connections exchange", || {
            let pids = stage.fixture.backends("query LIKE '-- exchange_%'");
            let is_over = pids.len() != 2 && stage.fixture.number("SELECT count(*) FROM finished") == jobs;
            // This thread may have missed the moment.
            if is_over && part == 1 {
                fill();
                jobs += JOBS;
            }
            (pids.len() == 2 || (is_over && part > 1)).then_some(pids)
        });
        stage.fixture.terminate(&pids);
    }
    stage.fixture.wait_all_finished();
    // A claim whose reply was lost is released.
    let once = "SELECT count(*) FROM finished f WHERE status = 3 AND failure_count = 0 \
        AND run_count = 1 + (SELECT count(*) FROM journal_entries j WHERE j.job_id = f.id AND j.event = 'released')";
    assert_eq!(stage.fixture.number(once), jobs);
}
