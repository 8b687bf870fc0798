//! Tests replies that are lost after the server has committed.

use std::time::Duration;

use test_support::proxy::Proxy;
use test_support::wait::eventually;

use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Step, job};
use crate::harness::stage::Stage;

/// The position of the connection for statements. A worker opens it first.
const WORK: usize = 0;
const WATCH: usize = 1;

/// Starts an idle worker that connects through a proxy.
fn behind_proxy(stage: &Stage<'_>, spec: &WorkerSpec) -> (Proxy, std::rc::Rc<crate::harness::front::Running>) {
    let proxy = stage.fixture.proxy();
    let running = stage.work_on(spec, stage.fixture.database_through(&proxy));
    eventually("the worker listens", || (!stage.listeners().is_empty()).then_some(()));
    stage.assert_works("warm-up");
    (proxy, running)
}

pub(crate) fn a_claim_whose_reply_was_lost_is_no_failure_and_runs_soon(front: &dyn Front) {
    // On a busy machine another statement may lose its reply, and the claim then comes over another connection. So try
    // again.
    let lost = (0..5).any(|_| loses_a_claim(front));
    assert!(lost, "no reply to a claim was lost");
}

/// Returns true if the lost reply was that of a claim.
fn loses_a_claim(front: &dyn Front) -> bool {
    let stage = Stage::new(front);
    let (proxy, worker) = behind_proxy(&stage, &WorkerSpec::without_polls());
    // These jobs make the worker prepare its short claim, too. Otherwise it would lose the reply to that preparation.
    for name in ["second", "third", "fourth"] {
        stage.assert_works(name);
    }
    proxy.wire(WORK).mute();
    let id = stage.enqueue(job("unheard"));
    stage.fixture.wait_job(id, "claimed", |job| job.run_count > 0);
    proxy.wire(WORK).cut();
    let row = stage.fixture.wait_status(id, "completed");
    assert_eq!((row.failure_count, stage.starts("unheard")), (0, 1));
    assert!(worker.stop().left_claimed.is_empty());
    if row.run_count == 1 {
        return false;
    }
    assert_eq!((row.run_count, stage.fixture.events(id)), (2, ["released", "completed"].map(str::to_owned).to_vec()));
    true
}

pub(crate) fn a_result_whose_reply_was_lost_is_stored_once(front: &dyn Front) {
    let stage = Stage::new(front);
    let (proxy, worker) = behind_proxy(&stage, &WorkerSpec::without_polls());
    let ends = [
        job("done").run([Step::Wait("end".to_owned()), Step::Note("done".to_owned())]),
        job("failed").run([Step::Wait("end".to_owned()), Step::Fail("no luck".to_owned())]).run([Step::Complete]),
    ];
    let [done, failed] = ends.map(|end| stage.enqueue(end));
    stage.wait_starts(3);
    proxy.wire(WORK).mute();
    stage.open("end");
    // There may be one result or two, because they may be sent together. The result of the warm-up is already there.
    eventually("a result is stored", || {
        let stored = "SELECT (SELECT count(*) FROM journal) + (SELECT count(*) FROM finished)";
        (stage.fixture.number(stored) >= 2).then_some(())
    });
    proxy.wire(WORK).cut();
    stage.fixture.wait_status(failed, "completed");
    stage.assert_works("after it");
    let row = stage.fixture.job(done);
    assert_eq!(
        (row.status.as_str(), row.run_count, stage.fixture.events(done)),
        ("completed", 1, vec!["completed".to_owned()])
    );
    let row = stage.fixture.job(failed);
    assert_eq!((row.failure_count, stage.starts("failed")), (1, 2));
    assert_eq!(stage.fixture.events(failed).iter().filter(|event| *event == "retried").count(), 1);
    let report = worker.stop();
    assert_eq!((report.late, report.left_claimed.len()), (0, 0), "{report:?}");
    assert_eq!(report.settled, 5, "each result counts, also the ones whose reply was lost: {report:?}");
}

pub(crate) fn a_renewal_whose_reply_was_lost_costs_nothing(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::without_polls() };
    let (proxy, worker) = behind_proxy(&stage, &spec);
    let id = stage.enqueue(job("going").waiting("end"));
    stage.wait_start("going", 1);
    let expiry =
        || stage.fixture.rows("SELECT claim_expires_at::text FROM live WHERE state = 2", &[])[0].get::<_, String>(0);
    // After the first renewal, further ones take one message and no reply.
    let stamped = expiry();
    eventually("the lease is renewed", || (expiry() != stamped).then_some(()));
    proxy.wire(WATCH).mute();
    let before = expiry();
    let unheard = eventually("the lease is renewed unheard", || Some(expiry()).filter(|now| *now != before));
    proxy.wire(WATCH).cut();
    // The renewal goes on over a new connection, and the lease gets longer than before.
    let heard = eventually("the lease is renewed again", || Some(expiry()).filter(|now| *now != unheard));
    eventually("the lease is renewed once more", || (expiry() != heard).then_some(()));
    stage.open("end");
    let row = stage.fixture.wait_status(id, "completed");
    assert_eq!((row.run_count, row.failure_count), (1, 0));
    assert_eq!(stage.look(|book| book.of("going")[0].cancelled), None);
    assert_eq!(worker.stop().late, 0);
}
