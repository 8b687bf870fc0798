//! Tests jobs that have to start within a time.

use std::time::Duration;

use test_support::wait::eventually;

use crate::harness::front::{Front, Inside, Job, WorkerSpec};
use crate::harness::probe::{Kind, Step, job};
use crate::harness::stage::Stage;

const HOUR: Duration = Duration::from_secs(3_600);

fn urgent(tag: &str) -> Job {
    job(tag).start_within(HOUR)
}

/// Lets so much time pass for all pending jobs that they come too late.
fn miss(stage: &Stage<'_>) {
    stage.fixture.run("UPDATE live SET start_by = start_by - interval '2 hours'");
}

pub(crate) fn a_job_that_was_not_started_in_time_never_runs(front: &dyn Front) {
    let stage = Stage::new(front);
    let mut late = vec![stage.enqueue(urgent("late")), stage.enqueue(urgent("late").keyed("k", Default::default()))];
    // So many are copied.
    late.extend(stage.enqueue_many(Kind::Plain, (0..2_500).map(|_| urgent("late"))));
    let inside = stage.queue().visit(
        &stage.fixture.url,
        &stage.fixture.schema,
        &stage.lab,
        vec![Inside::Enqueue(urgent("late"))],
    );
    late.extend(inside.into_iter().flat_map(|said| said.expect("stored")).map(|it| it.id.get()));
    miss(&stage);
    let in_time = stage.enqueue(urgent("in time"));
    let worker = stage.work(&WorkerSpec::default());
    stage.fixture.wait_status(in_time, "completed");
    stage.fixture.wait_all_finished();
    let row = stage.fixture.job(late[0]);
    assert_eq!((row.status.as_str(), row.note.as_deref(), row.failure_count), ("cancelled", Some("expired"), 0));
    let cancelled = "SELECT count(*) FROM finished WHERE status = 5 AND note = 'expired'";
    assert_eq!((stage.fixture.number(cancelled), stage.starts("late")), (2_503, 0));
    let heard = eventually("its end is told", || Some(stage.heard_of(late[0])).filter(|heard| !heard.is_empty()));
    assert_eq!(heard.iter().map(|(_, event)| event.name()).collect::<Vec<_>>(), ["expired"]);
    let report = worker.stop();
    assert_eq!((report.expired, report.settled), (2_503, 1), "{report:?}");
}

pub(crate) fn a_job_that_has_started_in_time_is_retried_after_its_deadline(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec::default());
    let id = stage.enqueue(
        urgent("retried").run([Step::Wait("end".to_owned()), Step::Fail("no".to_owned())]).run([Step::Complete]),
    );
    stage.wait_start("retried", 1);
    let shown = stage.queue().job(id).expect("an answer").expect("a job");
    assert_eq!(shown.start_by.map(|at| at.duration_since(shown.due_at).expect("later")), Some(HOUR));
    miss(&stage);
    stage.open("end");
    let row = stage.fixture.wait_status(id, "completed");
    assert_eq!((row.run_count, stage.starts("retried")), (2, 2));
}
