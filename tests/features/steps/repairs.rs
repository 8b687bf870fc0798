//! Replays, and requeues with children or from a step.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{Error, ErrorKind, RequeueOptions, RequeuedWorkflow};

use super::flow::{Capture, Flow, Op, step};
use super::*;

fn die() -> Op {
    Op::DieUntil("# repaired".to_owned())
}

impl Fixture {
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
    both(|fixture| {
        let chapter = Flow(vec![Op::Import(vec![Flow(vec![die(), step("page")])], false)]);
        let job = fixture.start(&[Op::Import(vec![Flow(vec![step("cover")]), chapter], false), step("publish")]);
        fixture.work();
        assert_eq!(
            (fixture.statuses(), fixture.take_notes()),
            ("dead completed dead dead".to_owned(), vec!["cover".to_owned()])
        );
        let plan = fixture.repair(job, RequeueOptions::new().dead_children().dry_run()).expect("a plan");
        assert_eq!((plan.children.len(), fixture.statuses().as_str()), (2, "dead completed dead dead"));
        assert_eq!(fixture.repair(job, RequeueOptions::new().dead_children()).expect("an answer"), plan);
        let (runs, notes) = fixture.work_repaired();
        assert!(!runs.contains(&Dead), "{runs:?}");
        assert_eq!((notes, fixture.statuses()), (names(["page", "publish"]).to_vec(), ["completed"; 4].join(" ")));
    });
}

#[test]
fn siblings_that_a_dead_child_has_cancelled_come_back_with_it() {
    both(|fixture| {
        let job = fixture.start(&[Op::Import(vec![Flow(vec![die()]), Flow(vec![Op::Nap(DAY)])], true)]);
        fixture.work();
        assert_eq!(fixture.statuses(), "dead dead cancelled");
        fixture.repair(job, RequeueOptions::new().dead_children()).expect("an answer");
        fixture.work_repaired();
        fixture.pass(2 * DAY);
        fixture.work();
        assert_eq!(fixture.statuses(), ["completed"; 3].join(" "));
    });
}

#[test]
fn a_dead_child_stays_dead_if_its_parent_has_gone_on_without_it() {
    both(|fixture| {
        let job = fixture.start(&[Op::Spawn(vec![Flow(vec![die()])]), step("refund"), die()]);
        fixture.work();
        let plan = fixture.repair(job, RequeueOptions::new().dead_children().dry_run()).expect("a plan");
        assert_eq!((plan.children.len(), plan.passed_children.len()), (0, 1));
        let done = fixture.repair(job, RequeueOptions::new().dead_children().from_step("refund")).expect("an answer");
        assert_eq!((done.children, done.passed_children), (plan.passed_children, vec![]));
        fixture.take_notes();
        assert_eq!(fixture.work_repaired().1, ["completed", "refund"]);
    });
}

#[test]
fn a_requeue_from_a_step_forgets_all_after_it_and_an_old_approval_approves_nothing() {
    both(|fixture| {
        let job = fixture.start(&[step("charge"), step("draft"), Op::Approve(false), die()]);
        fixture.work();
        fixture.signal(job, "approved", true);
        fixture.work();
        fixture.pass(31 * DAY);
        assert_eq!(
            (fixture.work(), fixture.take_notes()),
            (vec![Dead], names(["charge", "draft", "publish"]).to_vec())
        );
        let entries = fixture.value("SELECT count(*) FROM journal");
        let plan = fixture.repair(job, RequeueOptions::new().from_step("draft").dry_run()).expect("a plan");
        assert_eq!(plan.forgotten_steps, ["draft", "approved", "publish", "rest"]);
        assert_eq!((&plan.forgotten_signals[..], fixture.statuses().as_str()), (&["approved".to_owned()][..], "dead"));
        assert_eq!(fixture.repair(job, RequeueOptions::new().from_step("draft")).expect("an answer"), plan);
        assert_eq!(fixture.value("SELECT count(*) - 2 FROM journal"), entries, "nothing is deleted");
        assert_eq!(fixture.work_repaired(), (vec![Paused], vec!["draft".to_owned()]), "it waits a whole day again");
        assert_eq!(fixture.signal(job, "approved", true), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
    });
}

#[test]
fn read_signals_come_again_only_on_request_and_unread_ones_always_stay() {
    both(|fixture| {
        for (options, expected) in
            [(RequeueOptions::new(), &["4"][..]), (RequeueOptions::new().keep_signals(), &["2", "3"])]
        {
            let job = fixture.start(&[Op::Chat, die()]);
            for message in [1, 2, 3, 0, 4, 0] {
                fixture.push(job, "message", message, None);
            }
            assert_eq!((fixture.work(), fixture.take_notes().len()), (vec![Dead], 3));
            fixture.repair(job, options.from_step("message 2")).expect("an answer");
            let (runs, notes) = fixture.work_repaired();
            assert_eq!((runs, notes), (vec![Completed], expected.iter().map(ToString::to_string).collect()));
        }
    });
}

#[test]
fn a_signal_that_one_repair_has_forgotten_hides_no_earlier_one_from_the_next() {
    both(|fixture| {
        let job = fixture.start(&[step("hello"), Op::Chat, die()]);
        for message in [1, 2, 0, 3, 0] {
            fixture.push(job, "message", message, None);
        }
        fixture.work();
        fixture.repair(job, RequeueOptions::new().from_step("message 2")).expect("an answer");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], names(["hello", "1", "2", "3"]).to_vec()));
        fixture.repair(job, RequeueOptions::new().from_step("hello").keep_signals()).expect("an answer");
        assert_eq!(fixture.work_repaired().1, ["hello", "1", "3"]);
    });
}

#[test]
fn a_signal_that_has_lost_a_forgotten_first_of_stays() {
    both(|fixture| {
        let job = fixture.start(&[Op::Race(vec![], false), step("ship"), die()]);
        fixture.work();
        fixture.signal(job, "yes", 1);
        fixture.signal(job, "no", 2);
        fixture.work();
        let done = fixture.repair(job, RequeueOptions::new().from_step("line 0")).expect("an answer");
        assert_eq!(done.forgotten_signals, ["yes"]);
        fixture.take_notes();
        assert_eq!(fixture.work_repaired().1, ["no 2", "ship"]);
    });
}

#[test]
fn a_first_of_is_forgotten_with_its_children() {
    both(|fixture| {
        let job = fixture.start(&[Op::Race(vec![Flow(vec![Op::Nap(2 * DAY)])], true), die()]);
        fixture.work();
        fixture.pass(DAY + DAY / 24);
        fixture.work();
        let done = fixture.repair(job, RequeueOptions::new().from_step("line 0")).expect("an answer");
        assert_eq!(done.forgotten_children, 1);
        fixture.work_repaired();
        assert_eq!(fixture.statuses(), "pending cancelled pending");
    });
}

#[test]
fn of_the_signals_that_a_worker_of_schema_31_has_read_only_those_after_the_step_are_forgotten() {
    both(|fixture| {
        let job = fixture.start(&[Op::Await("paid".to_owned()), step("draft"), Op::Approve(false), die()]);
        fixture.work();
        fixture.signal(job, "paid", 42);
        fixture.work();
        fixture.signal(job, "approved", true);
        fixture.work();
        // Such a worker stores no receipts. The last run stores them late.
        fixture.value("DELETE FROM journal WHERE part_of IS NOT NULL");
        fixture.pass(31 * DAY);
        assert_eq!(fixture.work(), [Dead]);
        let done = fixture.repair(job, RequeueOptions::new().from_step("draft")).expect("an answer");
        assert_eq!(done.forgotten_signals, ["approved"]);
        fixture.take_notes();
        assert_eq!(fixture.work_repaired(), (vec![Paused], names(["Some(42)", "draft"]).to_vec()));
        assert_eq!(fixture.signal(job, "approved", true), SignalOutcome::Sent);
    });
}

#[test]
fn a_repair_that_makes_no_sense_names_its_cause_and_changes_nothing() {
    both(|fixture| {
        let from = |job, step: &str| fixture.repair(job, RequeueOptions::new().from_step(step));
        let job = fixture.start(&[step("charge"), Op::Race(vec![Flow(vec![Op::Nap(30 * DAY)])], false), die()]);
        assert_eq!(from(job, "charge").expect("an answer").outcome, RequeueOutcome::NotFinished);
        assert_eq!(from(JobId::from(99_999), "charge").expect("an answer").outcome, RequeueOutcome::NotFound);
        fixture.work();
        fixture.signal(job, "yes", 1);
        assert_eq!(fixture.work(), [Dead]);
        let unknown = from(job, "chrage").expect_err("it is refused");
        assert!(unknown.kind() == ErrorKind::Config && unknown.to_string().contains("\"charge\""), "{unknown}");
        let busy = from(job, "charge").expect_err("it is refused");
        assert!(busy.kind() == ErrorKind::Conflict && busy.to_string().contains("has not ended"), "{busy}");
        let completed = fixture.start(&[step("charge")]);
        fixture.work();
        assert!(from(completed, "charge").is_err_and(|error| error.to_string().contains("has completed")));
        assert_eq!(fixture.statuses(), "dead pending completed");
    });
}

#[test]
fn a_replay_frees_a_job_from_a_removed_wait_and_ends_no_sleep_or_backoff() {
    both(|fixture| {
        let waits = fixture.start(&[Op::Await("yes".to_owned()), step("ship")]);
        let sleeps = fixture.start(&[Op::Nap(DAY), step("mail")]);
        fixture.start(&[Op::Book(5, false)]);
        fixture.queue.enqueue(venturi::Submit::new(Flow(vec![step("later")])).delay(DAY)).expect("enqueued");
        fixture.work();
        fixture.take_notes();
        let due = fixture.job(sleeps).due_at;
        fixture.deploy(waits, &[step("ship")]);
        assert_eq!(fixture.queue.replay_all(JobFilter::new()).expect("an answer").ready, 3);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed, Paused, Paused], vec!["ship".to_owned()]));
        assert_eq!([sleeps, waits].map(|job| fixture.queue.replay(job).expect("an answer")), [true, false]);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec![]));
        let moved = fixture.job(sleeps).due_at.duration_since(due).unwrap_or_else(|earlier| earlier.duration());
        assert!(moved < DAY / 24, "{moved:?}");
    });
}

#[test]
fn a_requeue_from_a_step_forgets_the_steps_and_waits_in_its_work() {
    both(|fixture| {
        let job = fixture.start(&[step("first"), Op::Pay(9, Capture::Sleeps), Op::Nest, die()]);
        fixture.work();
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec!["first".to_owned()]));
        let plan = |step| fixture.repair(job, RequeueOptions::new().from_step(step).dry_run()).expect("a plan");
        assert_eq!(plan("outer").forgotten_steps, ["inner", "outer"]);
        assert_eq!(plan("capture").forgotten_steps, ["capture", "pay", "inner", "outer"]);
        let all = ["hold", "reserve", "capture", "pay", "inner", "outer"];
        for _ in 0..2 {
            let done = fixture.repair(job, RequeueOptions::new().from_step("pay")).expect("an answer");
            assert_eq!(done.forgotten_steps, all);
            assert_eq!(fixture.work(), [Paused], "the nested sleep begins again");
            fixture.pass(2 * DAY);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec![]));
        }
    });
}

#[test]
fn a_requeue_from_a_step_that_has_not_ended_forgets_what_it_has_stored_so_far() {
    both(|fixture| {
        let job = fixture.start(&[step("first"), Op::Pay(9, Capture::Sleeps)]);
        fixture.work();
        fixture.queue.cancel(job).expect("an answer");
        let done = fixture.repair(job, RequeueOptions::new().from_step("pay")).expect("an answer");
        assert_eq!(done.forgotten_steps, ["hold", "reserve", "capture"]);
    });
}

#[test]
fn a_requeue_from_a_step_treats_the_signal_of_a_nested_wait_like_any_other() {
    both(|fixture| {
        for (options, read) in [(RequeueOptions::new(), "Some(2)"), (RequeueOptions::new().keep_signals(), "Some(1)")] {
            let job = fixture.start(&[Op::NestedMessage, die()]);
            for message in [1, 2] {
                fixture.push(job, "message", message, None);
            }
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec!["Some(1)".to_owned()]));
            fixture.repair(job, options.from_step("line 0")).expect("an answer");
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], vec![read.to_owned()]));
        }
    });
}
