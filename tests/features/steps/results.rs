//! Each replay gets the result of the first run, or its last error.

use venturi::JournalEvent::{Completed, Dead, Paused, Retried};
use venturi::{Context, ErrorKind, Merge, Pending, Submit};

use super::flow::{Op, step};
use super::*;

#[test]
fn the_first_run_gets_the_values_that_each_replay_gets() {
    both(|fixture| {
        let float = 0.07 * 1.19;
        fixture.start(&[Op::Values(float), Op::Nap(Duration::ZERO)]);
        assert_eq!(fixture.work(), [Paused, Completed]);
        assert_eq!(fixture.take_notes(), vec![format!("{:x} true None", float.to_bits()); 2]);
        let job = fixture.start(&[Op::NotANumber, step("next")]);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec![]));
        assert!(fixture.status(job).1.contains("JSON has no NaN"), "{:?}", fixture.status(job));
    });
}

/// Its merge and its handler divide by zero.
#[derive(Serialize, Deserialize)]
struct Ratio(Option<f64>, bool);

impl Task for Ratio {
    const KIND: &'static str = "ratio";
    type Carry = Option<f32>;

    fn merge(&self, _: &Pending<Self>) -> Merge<Self> {
        let Self(ratio, in_carry) = *self;
        let task = Self(ratio.map(|it| if in_carry { it } else { it / 0.0 }), false);
        Merge::With { task, carry: in_carry.then_some(Some(f32::NAN)) }
    }
}

impl venturi::blocking::Handler<()> for Ratio {
    fn handle(&self, context: &mut Context<Option<f32>>, (): &()) -> Result<Outcome, TaskError> {
        *context.carry_mut() = Some(f32::INFINITY);
        assert_not_finite(context.set_attachment(&[f64::NAN]));
        assert_not_finite(context.checkpoint().wait());
        Ok(Outcome::pause_in(DAY))
    }
}

#[track_caller]
fn assert_not_finite<T>(result: Result<T, venturi::Error>) {
    let error = result.err().expect("an error");
    assert!(error.kind() == ErrorKind::Payload && error.to_string().contains("JSON has no NaN"), "{error}");
}

#[test]
fn a_float_that_json_lacks_is_an_error_at_once() {
    let Fixture { queue, schema, .. } = &Fixture::new(Front::Threads);
    let keyed = |ratio, in_carry| Submit::new(Ratio(Some(ratio), in_carry)).dedup_key("key");
    assert_not_finite(queue.enqueue(keyed(f64::NAN, false)));
    assert_not_finite(queue.enqueue_many([Ratio(Some(f64::NEG_INFINITY), false)]));
    let job = queue.enqueue(keyed(1.0, false)).expect("enqueued").id;
    assert_not_finite(queue.enqueue(keyed(1.0, false)));
    assert_not_finite(queue.enqueue(keyed(1.0, true)));
    assert_not_finite(queue.signal(job, "ratio", &f64::NAN));
    let worker = venturi::blocking::Worker::builder(()).database(schema.database()).register::<Ratio>().build();
    assert_eq!(worker.and_then(venturi::blocking::Worker::drain).expect("it ends").outcomes_of(job), [Dead]);
    let note = queue.job(job).expect("an answer").and_then(|job| job.note).expect("a note");
    assert!(note.starts_with("cannot encode the carry as JSON: it has the float inf"), "{note}");
}

#[test]
fn a_step_that_was_not_committed_fails_the_run_before_anything_follows() {
    both(|fixture| {
        for next in [vec![], vec![step("next")], vec![Op::CompleteIn]] {
            let job = fixture.start(&[&[Op::Forget], &*next].concat());
            assert_eq!(fixture.work(), [Retried, Completed], "{next:?}");
            assert_eq!(fixture.take_notes().get(..2).expect("two notes"), ["effect", "effect"]);
            let journal = fixture.queue.journal(job, None).expect("an answer").entries;
            assert!(journal.iter().any(|it| it.note.as_deref().is_some_and(|it| it.contains("was not committed"))));
        }
    });
}

#[test]
fn attempts_are_no_failures_of_the_job_and_the_last_error_stays_after_an_undo() {
    both(|fixture| {
        let job = fixture.start(&[Op::Book(4, false), step("undo"), Op::DieUntil("open".to_owned())]);
        assert_eq!((fixture.work(), fixture.take_notes().len()), (vec![Paused; 3], 3), "two retries come at once");
        assert_eq!(fixture.job(job).failure_count, 0);
        assert_eq!(fixture.queue.run_now_all(JobFilter::new()).expect("an answer").ready, 1);
        assert_eq!(fixture.work(), [Dead]);
        assert_eq!(fixture.take_notes(), ["attempt", "4: sold out at note 1", "undo"]);
        fixture.notes.note("open");
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.take_notes(), ["open", "4: sold out at note 1"]);
    });
}

#[test]
fn a_permanent_error_is_the_last_attempt_and_a_requeue_gives_new_ones_before_an_undo() {
    both(|fixture| {
        let job = fixture.start(&[Op::Book(4, true), Op::DieUntil("open".to_owned())]);
        assert_eq!(fixture.work(), [Dead]);
        assert_eq!(fixture.take_notes(), ["attempt", "1: sold out at note 1"]);
        fixture.notes.note("open");
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.take_notes(), ["open", "attempt", "booked"]);
    });
}

#[test]
fn a_full_journal_ends_the_job_before_the_next_work() {
    test_support::not_on_citus!("it expects that IDs begin with 1");
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start(&[Op::Nap(DAY), Op::Fill(1), step("one too many")]);
    fixture.work();
    fixture.pass(DAY);
    let fill = format!("INSERT INTO journal (job_id, run_no, event, note, attachment) SELECT {job}, 1, 13, n, '1'");
    // The run adds its step, and one entry which says that it has not come to these.
    fixture.value(&format!("{fill} FROM generate_series(1, 99998) n"));
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec![]));
    let note = fixture.status(job).1;
    assert!(note.contains("no capacity for the step \"one too many\": it has 100001 steps"), "{note}");
}
