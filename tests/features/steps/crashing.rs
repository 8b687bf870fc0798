//! The crash test for handlers of applications.

use venturi::testing::{CrashFailure, CrashReport, CrashTest};

use super::flow::{Flow, Op, step};
use super::*;

/// Checks that "charge" is noted once, and that the job completes.
fn crash(front: Front, atomic_steps: bool, ops: &[Op]) -> Result<CrashReport, CrashFailure> {
    let fixture = Fixture::new(front);
    let test = CrashTest::within(&fixture.schema.database());
    if atomic_steps { test.atomic_steps() } else { test }.run(|schema| {
        fixture.take_notes();
        let queue = venturi::blocking::Queue::connect(&schema.database())?;
        let job = queue.enqueue(Flow(ops.to_vec()))?.id;
        fixture.work_with(schema.database(), fixture.notes);
        let end = queue.job(job)?.map(|it| (it.status, it.failure_count));
        assert!(matches!(end, Some((JobStatus::Completed, 0 | 1))), "only the crash is a failure: {end:?}");
        let charges = fixture.take_notes().iter().filter(|it| *it == "charge").count();
        assert!(charges == 1, "{charges} charges");
        Ok(())
    })
}

#[test]
fn it_catches_a_charge_outside_a_step_and_names_the_point() {
    for front in fronts() {
        let failure = crash(front, true, &[Op::Careless("charge".to_owned()), step("mail")]).expect_err("it fails");
        assert_eq!(
            test_support::without_place(&failure.to_string()),
            "the scenario fails after a crash in flow: before the step \"mail\": panicked: 2 charges"
        );
    }
}

#[test]
fn it_repeats_the_work_of_a_step_that_is_not_stored() {
    let failure = crash(Front::Threads, false, &[step("charge")]).expect_err("it fails");
    assert_eq!(failure.point.as_deref(), Some("flow: after the work of the step \"charge\", before it is stored"));
}

#[test]
fn a_right_handler_is_interrupted_before_and_after_each_step_and_commit() {
    for front in fronts() {
        let report = crash(front, true, &[Op::Careless("go".to_owned()), step("charge"), Op::Hold, Op::CompleteIn])
            .expect("it passes");
        let points = [
            "before the step \"charge\"",
            "after the step \"charge\" is stored",
            "before the step \"line 2\"",
            "before the commit of the step \"line 2\"",
            "before the commit of complete_in",
            "after the handler, before its completion is stored",
        ];
        assert_eq!((report.crashed, report.not_reached), (points.map(|it| format!("flow: {it}")).into(), vec![]));
    }
}

#[test]
fn atomic_steps_drop_no_step_that_runs_beside_another() {
    let fixture = Fixture::new(Front::Futures);
    let report = CrashTest::within(&fixture.schema.database()).atomic_steps().run(|schema| {
        venturi::blocking::Queue::connect(&schema.database())?.enqueue(joined::Joined::TwoSteps)?;
        fixture.work_with(schema.database(), fixture.notes);
        assert_eq!(fixture.take_notes(), ["mail"]);
        Ok(())
    });
    // Either step may be stored first, and only the other one is a point.
    let CrashReport { crashed, not_reached, .. } = report.expect("it passes");
    assert_eq!(crashed.iter().chain(&not_reached).filter(|point| point.ends_with("\" is stored")).count(), 1);
}

#[test]
fn a_scenario_without_jobs_or_with_an_error_of_its_own_fails() {
    let test = CrashTest::within(&Database::new(&cluster::shared_url().expect("a server")).expect("a DSN"));
    assert!(test.run(|_| Ok(())).expect_err("it fails").message.contains("has run no job"));
    let failure = smol::block_on(test.run_async(async |_| Err("no bank".into()))).expect_err("it fails");
    assert_eq!(failure.to_string(), "the scenario fails without a crash: no bank");
}

#[test]
fn a_failure_has_the_errors_of_dead_jobs() {
    let failure = crash(Front::Threads, true, &[Op::DieUntil("never".to_owned())]).expect_err("it fails");
    assert!(failure.to_string().ends_with("\njob 1 (flow) is dead: it dies"), "{failure}");
}
