//! Replays, and requeues with children or from a step.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{Error, ErrorKind, RequeueOptions, RequeuedWorkflow};

use super::flow::{Flow, Op, step};
use super::*;

fn die() -> Op {
    Op::DieUntil("# repaired".to_owned())
}

impl Place {
    fn repair(&self, job: JobId, options: RequeueOptions) -> Result<RequeuedWorkflow, Error> {
        match self.front {
            Front::Threads => self.queue.requeue_workflow(job, options),
            Front::Futures => futures_lite::future::block_on(async {
                venturi::r#async::Queue::connect(&self.schema.database()).await?.requeue_workflow(job, options).await
            }),
        }
    }

    /// The runs and notes after the cause of all deaths is gone.
    fn work_repaired(&self) -> (Vec<JournalEvent>, Vec<String>) {
        self.notes.note("# repaired");
        (self.work(), self.take_notes())
    }
}

#[test]
fn a_parent_is_retried_together_with_its_dead_descendants() {
    both(|place| {
        let chapter = Flow(vec![Op::Import(vec![Flow(vec![die(), step("page")])], false)]);
        let job = place.start(&[Op::Import(vec![Flow(vec![step("cover")]), chapter], false), step("publish")]);
        place.work();
        assert_eq!(
            (place.statuses(), place.take_notes()),
            ("dead completed dead dead".to_owned(), vec!["cover".to_owned()])
        );
        let plan = place.repair(job, RequeueOptions::new().dead_children().dry_run()).expect("a plan");
        assert_eq!((plan.children.len(), place.statuses().as_str()), (2, "dead completed dead dead"));
        assert_eq!(place.repair(job, RequeueOptions::new().dead_children()).expect("an answer"), plan);
        let (runs, notes) = place.work_repaired();
        assert!(!runs.contains(&Dead), "{runs:?}");
        assert_eq!((notes, place.statuses()), (names(["page", "publish"]).to_vec(), ["completed"; 4].join(" ")));
    });
}

#[test]
fn siblings_that_a_dead_child_has_cancelled_come_back_with_it() {
    both(|place| {
        let job = place.start(&[Op::Import(vec![Flow(vec![die()]), Flow(vec![Op::Nap(DAY)])], true)]);
        place.work();
        assert_eq!(place.statuses(), "dead dead cancelled");
        place.repair(job, RequeueOptions::new().dead_children()).expect("an answer");
        place.work_repaired();
        place.pass(2 * DAY);
        place.work();
        assert_eq!(place.statuses(), ["completed"; 3].join(" "));
    });
}

#[test]
fn a_dead_child_stays_dead_if_its_parent_has_gone_on_without_it() {
    both(|place| {
        let job = place.start(&[Op::Spawn(vec![Flow(vec![die()])]), step("refund"), die()]);
        place.work();
        let plan = place.repair(job, RequeueOptions::new().dead_children().dry_run()).expect("a plan");
        assert_eq!((plan.children.len(), plan.passed_children.len()), (0, 1));
        let done = place.repair(job, RequeueOptions::new().dead_children().from_step("refund")).expect("an answer");
        assert_eq!((done.children, done.passed_children), (plan.passed_children, vec![]));
        place.take_notes();
        assert_eq!(place.work_repaired().1, ["completed", "refund"]);
    });
}

#[test]
fn a_requeue_from_a_step_forgets_all_after_it_and_an_old_approval_approves_nothing() {
    both(|place| {
        let job = place.start(&[step("charge"), step("draft"), Op::Approve(false), die()]);
        place.work();
        place.signal(job, "approved", true);
        place.work();
        place.pass(31 * DAY);
        assert_eq!((place.work(), place.take_notes()), (vec![Dead], names(["charge", "draft", "publish"]).to_vec()));
        let entries = place.value("SELECT count(*) FROM journal");
        let plan = place.repair(job, RequeueOptions::new().from_step("draft").dry_run()).expect("a plan");
        assert_eq!(plan.forgotten_steps, ["draft", "approved", "publish", "rest"]);
        assert_eq!((&plan.forgotten_signals[..], place.statuses().as_str()), (&["approved".to_owned()][..], "dead"));
        assert_eq!(place.repair(job, RequeueOptions::new().from_step("draft")).expect("an answer"), plan);
        assert_eq!(place.value("SELECT count(*) - 2 FROM journal"), entries, "nothing is deleted");
        assert_eq!(place.work_repaired(), (vec![Paused], vec!["draft".to_owned()]), "it waits a whole day again");
        assert_eq!(place.signal(job, "approved", true), SignalOutcome::Sent);
        assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
    });
}

#[test]
fn read_signals_come_again_only_on_request_and_unread_ones_always_stay() {
    both(|place| {
        for (options, expected) in
            [(RequeueOptions::new(), &["4"][..]), (RequeueOptions::new().keep_signals(), &["2", "3"])]
        {
            let job = place.start(&[Op::Chat, die()]);
            for message in [1, 2, 3, 0, 4, 0] {
                place.push(job, "message", message, None);
            }
            assert_eq!((place.work(), place.take_notes().len()), (vec![Dead], 3));
            place.repair(job, options.from_step("message 2")).expect("an answer");
            let (runs, notes) = place.work_repaired();
            assert_eq!((runs, notes), (vec![Completed], expected.iter().map(ToString::to_string).collect()));
        }
    });
}

#[test]
fn a_signal_that_one_repair_has_forgotten_hides_no_earlier_one_from_the_next() {
    both(|place| {
        let job = place.start(&[step("hello"), Op::Chat, die()]);
        for message in [1, 2, 0, 3, 0] {
            place.push(job, "message", message, None);
        }
        place.work();
        place.repair(job, RequeueOptions::new().from_step("message 2")).expect("an answer");
        assert_eq!((place.work(), place.take_notes()), (vec![Dead], names(["hello", "1", "2", "3"]).to_vec()));
        place.repair(job, RequeueOptions::new().from_step("hello").keep_signals()).expect("an answer");
        assert_eq!(place.work_repaired().1, ["hello", "1", "3"]);
    });
}

#[test]
fn a_signal_that_has_lost_a_forgotten_first_of_stays() {
    both(|place| {
        let job = place.start(&[Op::Race(vec![], false), step("ship"), die()]);
        place.work();
        place.signal(job, "yes", 1);
        place.signal(job, "no", 2);
        place.work();
        let done = place.repair(job, RequeueOptions::new().from_step("line 0")).expect("an answer");
        assert_eq!(done.forgotten_signals, ["yes"]);
        place.take_notes();
        assert_eq!(place.work_repaired().1, ["no 2", "ship"]);
    });
}

#[test]
fn a_first_of_is_forgotten_with_its_children() {
    both(|place| {
        let job = place.start(&[Op::Race(vec![Flow(vec![Op::Nap(2 * DAY)])], true), die()]);
        place.work();
        place.pass(DAY + DAY / 24);
        place.work();
        place.repair(job, RequeueOptions::new().from_step("line 0")).expect("an answer");
        place.work_repaired();
        assert_eq!(place.statuses(), "pending cancelled pending");
    });
}

#[test]
fn of_the_signals_that_a_worker_of_schema_31_has_read_only_those_after_the_step_are_forgotten() {
    both(|place| {
        let job = place.start(&[Op::Await("paid".to_owned()), step("draft"), Op::Approve(false), die()]);
        place.work();
        place.signal(job, "paid", 42);
        place.work();
        place.signal(job, "approved", true);
        place.work();
        // Such a worker stores no receipts. The last run stores them late.
        place.value("DELETE FROM journal WHERE part_of IS NOT NULL");
        place.pass(31 * DAY);
        assert_eq!(place.work(), [Dead]);
        let done = place.repair(job, RequeueOptions::new().from_step("draft")).expect("an answer");
        assert_eq!(done.forgotten_signals, ["approved"]);
        place.take_notes();
        assert_eq!(place.work_repaired(), (vec![Paused], names(["Some(42)", "draft"]).to_vec()));
        assert_eq!(place.signal(job, "approved", true), SignalOutcome::Sent);
    });
}

#[test]
fn a_repair_that_makes_no_sense_names_its_cause_and_changes_nothing() {
    both(|place| {
        let from = |job, step: &str| place.repair(job, RequeueOptions::new().from_step(step));
        let job = place.start(&[step("charge"), Op::Race(vec![Flow(vec![Op::Nap(30 * DAY)])], false), die()]);
        assert_eq!(from(job, "charge").expect("an answer").outcome, RequeueOutcome::NotFinished);
        assert_eq!(from(JobId::from(99_999), "charge").expect("an answer").outcome, RequeueOutcome::NotFound);
        place.work();
        place.signal(job, "yes", 1);
        assert_eq!(place.work(), [Dead]);
        let unknown = from(job, "chrage").expect_err("it is refused");
        assert!(unknown.kind() == ErrorKind::Config && unknown.to_string().contains("\"charge\""), "{unknown}");
        let busy = from(job, "charge").expect_err("it is refused");
        assert!(busy.kind() == ErrorKind::Conflict && busy.to_string().contains("has not ended"), "{busy}");
        let completed = place.start(&[step("charge")]);
        place.work();
        assert!(from(completed, "charge").is_err_and(|error| error.to_string().contains("has completed")));
        assert_eq!(place.statuses(), "dead pending completed");
    });
}

#[test]
fn a_replay_frees_a_job_from_a_removed_wait_and_ends_no_sleep_or_backoff() {
    both(|place| {
        let waits = place.start(&[Op::Await("yes".to_owned()), step("ship")]);
        let sleeps = place.start(&[Op::Nap(DAY), step("mail")]);
        place.start(&[Op::Book(5, false)]);
        place.queue.enqueue(venturi::Submit::new(Flow(vec![step("later")])).delay(DAY)).expect("enqueued");
        place.work();
        place.take_notes();
        let due = place.job(sleeps).due_at;
        place.deploy(waits, &[step("ship")]);
        assert_eq!(place.queue.replay_all(JobFilter::new()).expect("an answer").ready, 3);
        assert_eq!((place.work(), place.take_notes()), (vec![Completed, Paused, Paused], vec!["ship".to_owned()]));
        assert_eq!([sleeps, waits].map(|job| place.queue.replay(job).expect("an answer")), [true, false]);
        assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec![]));
        let moved = place.job(sleeps).due_at.duration_since(due).unwrap_or_else(|earlier| earlier.duration());
        assert!(moved < DAY / 24, "{moved:?}");
    });
}
