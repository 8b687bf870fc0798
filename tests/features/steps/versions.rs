//! Markers for changed code, and the test across versions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use venturi::JournalEvent::{Completed, Paused};
use venturi::testing::{CrashFailure, CrashReport, CrashTest, TestSchema};
use venturi::{Context, r#async, blocking};

use super::flow::{Capture, Op, message, step};
use super::*;

fn approval() -> Op {
    Op::Await("yes".to_owned())
}

#[test]
fn a_marker_stays_false_behind_an_added_step_or_wait_that_old_jobs_do_too() {
    both(|fixture| {
        for added in [step("index"), Op::Nap(Duration::from_secs(60)), Op::Spawn(vec![flow::Flow(vec![])])] {
            let job = fixture.start(&[step("charge"), approval()]);
            fixture.work();
            fixture.deploy(job, &[added, Op::DieUntil("# go".to_owned()), Op::Scan, step("charge"), approval()]);
            fixture.signal(job, "yes", 1);
            fixture.work();
            fixture.pass(DAY / 24);
            fixture.work();
            fixture.notes.note("# go");
            fixture.queue.requeue(job).expect("an answer");
            assert_eq!(fixture.work(), [Completed]);
            assert!(!fixture.take_notes().contains(&"scan".to_owned()));
        }
    });
}

impl Fixture {
    /// Lets all sleeps pass, and counts the jobs whose marker was true.
    fn scans_until_the_end(&self) -> usize {
        for _ in 0..3 {
            self.work();
            self.pass(2 * DAY);
        }
        assert_eq!(self.value("SELECT count(*) FROM jobs WHERE status <> 'completed'"), "0");
        self.take_notes().iter().filter(|note| *note == "scan").count()
    }
}

#[test]
fn a_marker_is_true_behind_a_step_whose_nested_steps_took_several_runs() {
    both(|fixture| {
        for capture in [Capture::FailsOnce, Capture::Sleeps] {
            // The work of a step need not take the same way in its next run.
            for reserving_runs in [1, 9] {
                fixture.start(&[Op::Pay(reserving_runs, capture), Op::Scan]);
                fixture.start(&[Op::Pay(reserving_runs, capture), Op::Nap(DAY), Op::Scan]);
            }
        }
        assert_eq!(fixture.scans_until_the_end(), 8);
    });
}

#[test]
fn a_marker_is_false_before_a_step_that_has_stored_only_nested_steps() {
    both(|fixture| {
        let job = fixture.start(&[Op::Pay(9, Capture::Sleeps)]);
        fixture.work();
        fixture.deploy(job, &[Op::Scan, Op::Pay(9, Capture::Sleeps)]);
        assert_eq!(fixture.scans_until_the_end(), 0);
    });
}

#[test]
fn a_removed_marker_does_not_make_a_later_one_false() {
    both(|fixture| {
        let job = fixture.start(&[Op::Mark("old".to_owned()), Op::DieUntil("never".to_owned())]);
        fixture.work();
        fixture.deploy(job, &[step("charge"), Op::Nap(DAY), Op::Scan]);
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!(fixture.scans_until_the_end(), 1);
    });
}

#[test]
fn the_answer_of_a_marker_stays_through_a_rollback() {
    both(|fixture| {
        let job = fixture.start(&[approval()]);
        fixture.work();
        fixture.deploy(job, &[Op::Scan, Op::Scan, Op::Await("other".to_owned())]);
        fixture.queue.replay(job).expect("an answer");
        assert_eq!(fixture.work(), [Paused]);
        // From here on, the run would come to all that is stored before it asks.
        fixture.deploy(job, &[approval(), Op::Await("other".to_owned()), Op::Scan]);
        for name in ["yes", "other"] {
            fixture.signal(job, name, 1);
        }
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["Some(1)"; 2]).to_vec()));
    });
}

/// The answer of the marker in `new`, for a job that has run `old` for so many days.
fn answer_after(fixture: &Fixture, old: &[Act], days: usize, new: &[Act]) -> bool {
    let job = fixture.enqueue(old);
    let work = |days| {
        for _ in 0..days {
            fixture.work();
            fixture.pass(2 * DAY);
        }
    };
    work(days);
    fixture.value(&format!("UPDATE live SET payload = '{}'", serde_json::to_string(new).expect("JSON")));
    work(4 - days);
    assert_eq!(fixture.status(job).0, JobStatus::Completed);
    let notes = fixture.take_notes();
    notes.iter().rev().find_map(|note| note.strip_prefix("changed: ")).expect("an answer") == "true"
}

#[test]
fn a_marker_is_true_behind_the_rounds_that_a_carry_skips() {
    use Act::{Marker, Pages};
    both(|fixture| {
        assert!(answer_after(fixture, &[], 0, &[Pages(3), Marker]));
        assert!(answer_after(fixture, &[Pages(1), Sleep("pace".into())], 1, &[Pages(1), Marker]), "a skipped sleep");
        for fails in [false, true] {
            assert!(answer_after(fixture, &[], 0, &[Act::Prepare(fails), Marker]));
        }
        assert!(answer_after(fixture, &[], 0, &[Pages(3), Sleep("nap".into()), Marker]));
        assert!(answer_after(fixture, &[Pages(3)], 1, &[Pages(3), Marker]));
    });
}

#[test]
fn a_marker_is_false_for_a_job_with_a_carry_that_old_code_has_run_past_it() {
    use Act::{Marker, Pages};
    both(|fixture| {
        let nap = |days: u32| Sleep(format!("nap {days}"));
        assert!(!answer_after(fixture, &[Pages(3)], 2, &[Marker, Pages(3)]));
        assert!(!answer_after(fixture, &[Pages(3)], 2, &[Step("added".into()), Marker, Pages(3)]));
        let charge = || Step("charge".into());
        assert!(!answer_after(fixture, &[Pages(2), charge(), nap(1)], 2, &[Pages(3), Marker, charge(), nap(1)]));
        let old = [Pages(1), nap(1), charge(), nap(7)];
        assert!(!answer_after(fixture, &old, 2, &[Pages(1), nap(1), Marker, charge(), nap(7)]));
    });
}

/// A checkout in one of the versions below.
#[derive(Serialize, Deserialize)]
struct Checkout<const VERSION: u8>;

const FIRST: u8 = 0;
const ADDS_A_STEP: u8 = 1;
const RENAMES_THE_CHARGE: u8 = 2;
const CHANGES_THE_RECEIPT: u8 = 3;
const CHANGES_THE_SIGNAL: u8 = 4;
const RENAMES_THE_SIGNAL: u8 = 5;

impl<const VERSION: u8> Task for Checkout<VERSION> {
    const KIND: &'static str = "checkout";
    type Carry = ();
}

type Charges = Arc<AtomicU32>;

macro_rules! checkout {
    ($front:ident, [$($async:tt)?], [$($await:tt)*]) => {
        impl<const VERSION: u8> $front::Handler<Charges> for Checkout<VERSION> {
            $($async)? fn handle(&self, context: &mut Context<()>, charges: &Charges) -> Result<Outcome, TaskError> {
                use $front::Steps;
                if VERSION == ADDS_A_STEP && context.changed("scan")$($await)*? {
                    context.step("scan", $($async)? || Ok(()))$($await)*?;
                }
                if VERSION == CHANGES_THE_RECEIPT {
                    context.step("charge", $($async)? || Ok(charges.fetch_add(1, Ordering::Relaxed).to_string()))$($await)*?;
                } else {
                    let name = if VERSION == RENAMES_THE_CHARGE { "charge card" } else { "charge" };
                    context.step(name, $($async)? || Ok(charges.fetch_add(1, Ordering::Relaxed)))$($await)*?;
                }
                if VERSION == CHANGES_THE_SIGNAL {
                    context.signal::<String>("approved", DAY)$($await)*?;
                } else {
                    let name = if VERSION == RENAMES_THE_SIGNAL { "reviewed" } else { "approved" };
                    context.signal::<bool>(name, DAY)$($await)*?;
                }
                context.step("ship", $($async)? || context.step("label", $($async)? || Ok(()))$($await)*)$($await)*?;
                Ok(Outcome::completed())
            }
        }
    };
}

checkout!(blocking, [], []);
checkout!(r#async, [async], [.await]);

/// With `checks`, the scenario counts the charges itself.
fn across<const OLD: u8, const NEW: u8>(
    front: Front,
    removed: &str,
    checks: bool,
) -> Result<CrashReport, CrashFailure> {
    let database = Database::new(&cluster::shared_url().expect("a server")).expect("a database");
    let test = CrashTest::within(&database).atomic_steps();
    let scenario = |schema: &TestSchema, drain: &dyn Fn(Charges) -> Result<Drained, venturi::Error>| {
        let (queue, charges) = (blocking::Queue::connect(&schema.database())?, Charges::default());
        let job = queue.enqueue(Checkout::<OLD>)?.id;
        drain(charges.clone())?;
        queue.signal(job, "approved", &true)?;
        let runs = drain(charges.clone())?;
        if checks {
            assert_eq!((runs.count(Completed), charges.load(Ordering::Relaxed)), (1, 1));
        }
        Ok(())
    };
    match front {
        Front::Threads => {
            let old = |state| blocking::Worker::builder(state).register::<Checkout<OLD>>();
            let new = |state| blocking::Worker::builder(state).register::<Checkout<NEW>>();
            test.across(old, new)
                .removed(removed)
                .run(|schema, workers| scenario(schema, &|state| workers.drain(state)))
        }
        Front::Futures => {
            let old = |state| r#async::Worker::builder(state).register::<Checkout<OLD>>();
            let new = |state| r#async::Worker::builder(state).register::<Checkout<NEW>>();
            test.across(old, new)
                .removed(removed)
                .run(|schema, workers| scenario(schema, &|state| futures_lite::future::block_on(workers.drain(state))))
        }
    }
}

#[test]
fn a_marked_step_passes_the_test_across_versions_and_so_does_its_rollback() {
    let report = across::<FIRST, ADDS_A_STEP>(Front::Threads, "", true).expect("it passes");
    let during_the_wait = "checkout: during its pause (waits for signal: approved)".to_owned();
    assert!(report.crashed.contains(&during_the_wait) && report.not_reached.is_empty(), "{report:?}");
    across::<ADDS_A_STEP, FIRST>(Front::Futures, "scan", true).expect("it passes");
}

#[test]
fn the_test_across_versions_finds_a_renamed_charge_and_changed_types_without_any_assertion() {
    for front in fronts() {
        let renamed = across::<FIRST, RENAMES_THE_CHARGE>(front, "", false).expect_err("it fails");
        assert!(renamed.message.contains("never asks for the stored step \"charge\""), "{renamed}");
        assert_eq!(renamed.point.as_deref(), Some("checkout: after the step \"charge\" is stored"));
    }
    let result = across::<FIRST, CHANGES_THE_RECEIPT>(Front::Threads, "", false).expect_err("it fails");
    assert!(result.message.contains("cannot read the result of the step \"charge\""), "{result}");
    let signal = across::<FIRST, CHANGES_THE_SIGNAL>(Front::Futures, "", false).expect_err("it fails");
    assert!(signal.message.contains("cannot read the signal \"approved\""), "{signal}");
    let waits = across::<FIRST, RENAMES_THE_SIGNAL>(Front::Threads, "", false).expect_err("it fails");
    assert!(waits.message.contains("has not ended (waits for signal: reviewed)"), "{waits}");
}

#[test]
fn the_timeline_shows_the_answers_of_markers() {
    both(|fixture| {
        let job = fixture.start(&[step("charge"), Op::Nap(DAY)]);
        fixture.work();
        let [scan, mail] = ["scan", "mail"].map(|name| Op::Mark(name.to_owned()));
        fixture.deploy(job, &[scan, Op::Nap(DAY), mail]);
        fixture.pass(2 * DAY);
        fixture.work();
        let markers = fixture.spans(job).into_iter().filter(|span| span.starts_with("changed"));
        assert_eq!(Vec::from_iter(markers), ["changed \"scan\": false", "changed \"mail\": true"]);
    });
}

/// A marker before each further kind of step or wait.
mod repeats {
    use super::*;

    #[test]
    fn a_marker_is_false_only_for_a_job_that_has_passed_it() {
        both(|fixture| {
            let before = [Op::Nest, Op::Await("first".to_owned()), step("charge")];
            let later: [&[Op]; 5] = [
                &[approval()],
                &[message("reply")],
                &[Op::Nap(DAY)],
                &[Op::Book(2, false)],
                &[step("ship"), approval()],
            ];
            for later in later {
                let old = [&before[..], later].concat();
                let (passed, behind) = (fixture.start(&old), fixture.start(&old));
                fixture.signal(passed, "first", 1);
                fixture.work();
                fixture.take_notes();
                let new = [&before[..], &[Op::Scan], later].concat();
                let fresh = fixture.start(&new);
                for (job, scans) in [(passed, 0), (behind, 1), (fresh, 1)] {
                    fixture.deploy(job, &new);
                    fixture.signal(job, "first", 1);
                    for _ in 0..2 {
                        fixture.queue.replay(job).expect("an answer");
                        fixture.work();
                    }
                    assert_eq!(
                        fixture.take_notes().iter().filter(|note| *note == "scan").count(),
                        scans,
                        "{later:?}, job {job}"
                    );
                    fixture.queue.cancel(job).expect("an answer");
                }
            }
        });
    }
}
