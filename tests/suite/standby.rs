//! Tests a lost synchronous standby. No commit ends then, and a session that waits for one does not notice that its
//! client has gone.

use std::time::Duration;

use test_support::cluster::Cluster;
use test_support::wait::eventually;
use venturi::{Database, ErrorKind};

use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Kind, job};
use crate::harness::stage::Stage;

const COMMITS_THAT_WAIT: &str = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

fn wait_for_standby(cluster: &Cluster, name: &str) {
    cluster.psql(&format!("ALTER SYSTEM SET synchronous_standby_names = '{name}'")).expect("a superuser");
    cluster.psql("SELECT pg_reload_conf()").expect("a superuser");
    eventually("the server has read it", || {
        (cluster.psql("SHOW synchronous_standby_names").ok()? == name).then_some(())
    });
    // Commits follow the setting only after the checkpointer has read it.
    cluster.psql("CHECKPOINT").expect("a superuser");
}

/// Stores jobs without waiting for the standby.
fn enqueue_locally(stage: &Stage<'_>, tags: &[&str]) -> Vec<i64> {
    let database = Database::new(&stage.fixture.url_with("options=-c%20synchronous_commit%3Dlocal"));
    let database = database.and_then(|it| it.schema(&stage.fixture.schema)).expect("a database");
    let queue = stage.front.connect(&database).expect("connecting");
    let stored = queue.enqueue_many(Kind::Plain, tags.iter().map(|tag| job(*tag)).collect()).expect("stored");
    stored.iter().map(|it| it.id.get()).collect()
}

pub(crate) fn a_lost_standby_uses_up_no_connections_and_everything_runs_once(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let workers = [(); 2].map(|()| stage.work_idle(&WorkerSpec::default()));
    stage.queue();
    wait_for_standby(&cluster, "nobody");
    let tags = ["a", "b", "c", "d", "e", "f"];
    let jobs = enqueue_locally(&stage, &tags);
    for _ in 0..3 {
        // Each call takes the longest time of a statement. So do the statements of the workers.
        let error = stage.queue().enqueue(job("in doubt")).expect_err("its commit does not end");
        assert_eq!(error.kind(), ErrorKind::Unknown, "{error}");
    }
    let sessions = "SELECT count(*) FROM pg_stat_activity \
                    WHERE backend_type = 'client backend' AND application_name <> 'observer'";
    // There are two connections of each worker and one of the queue.
    eventually("what was given up has ended", || (stage.fixture.number(sessions) <= 5).then_some(()));
    assert!(workers.iter().all(|worker| !worker.has_ended()));
    wait_for_standby(&cluster, "");
    jobs.iter().for_each(|id| drop(stage.fixture.wait_status(*id, "completed")));
    stage.fixture.wait_all_finished();
    assert_eq!(tags.map(|tag| stage.starts(tag)), [1; 6]);
    assert!(stage.starts("in doubt") <= 3);
}

pub(crate) fn a_worker_that_stops_while_its_commits_wait_leaves_no_session(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let brief = Some(Duration::from_millis(200));
    let spec = WorkerSpec { shutdown_timeout: brief, abort_grace: brief, ..WorkerSpec::default() };
    let worker = stage.work_idle(&spec);
    wait_for_standby(&cluster, "nobody");
    enqueue_locally(&stage, &["a"]);
    eventually("the claim waits", || (stage.fixture.number(COMMITS_THAT_WAIT) > 0).then_some(()));
    worker.stop();
    stage.fixture.wait_no_backends();
    wait_for_standby(&cluster, "");
}
