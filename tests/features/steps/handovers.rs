//! Jobs that continue as new ones.

use test_support::wait::until;
use venturi::JournalEvent::{Cancelled, Completed, Dead, Paused, Retried};
use venturi::testing::CrashTest;
use venturi::{Attaches, Effect, Ended, OutputCursor, Priority, Recipient, Submit, Update};

use super::flow::{Flow, Op, message, step};
use super::*;

pub(super) const KEY: &str = "chat-7";

impl Attaches for Flow {
    type Attachment = i32;
}

pub(super) fn then(ops: &[Op]) -> Op {
    Op::ContinueAs(Flow(ops.to_vec()))
}

impl Fixture {
    pub(super) fn start_keyed(&self, ops: &[Op]) -> JobId {
        self.queue.enqueue(Submit::new(Flow(ops.to_vec())).once_until_ended(KEY)).expect("enqueued").id
    }

    pub(super) fn push_by_key(&self, value: i32, id: &str) -> SignalOutcome {
        self.queue.push_signal(Recipient::key::<Flow>(KEY), "message", &value, Some(id)).expect("an answer")
    }

    pub(super) fn holder(&self) -> JobInfo {
        self.queue.job_by_key::<Flow>(KEY).expect("an answer").expect("a job has the key")
    }

    /// The title and the outcome of each span.
    pub(super) fn spans(&self, job: JobId) -> Vec<String> {
        let spans = self.queue.timeline(job, None).expect("a timeline").spans;
        spans.iter().map(|span| format!("{span}: {}", span.outcome())).collect()
    }
}

#[test]
fn the_successor_has_the_key_the_lane_the_priority_and_the_trace() {
    both(|fixture| {
        let task = Flow(vec![step("a"), then(&[step("a"), Op::Careless("x".repeat(2_000)), Op::Nap(DAY)])]);
        let submit = || Submit::new(&task).once_until_ended(KEY).lane("acme").priority(Priority::High).trace("t-1");
        let first = fixture.queue.enqueue(submit()).expect("enqueued").id;
        assert_eq!(fixture.work(), [Completed, Paused]);
        assert_eq!(fixture.take_notes()[..2], ["a", "a"], "its journal is empty");
        let next = fixture.holder();
        assert_eq!(
            (next.lane.as_deref(), next.priority, next.trace.as_deref()),
            (Some("acme"), Priority::High, Some("t-1"))
        );
        let again = fixture.queue.enqueue(submit()).expect("an answer");
        assert_eq!((again.id, again.effect), (first, Effect::Repeated));
        assert!(fixture.spans(first).contains(&format!("handover to job {}: continued", next.id)));
        assert_eq!(fixture.spans(next.id)[0], format!("handover from job {first}: begun"));
    });
}

#[test]
fn unread_signals_go_along_in_order_and_a_repeated_event_counts_once() {
    both(|fixture| {
        let rest = then(&[message("a"), then(&[Op::Await("yes".to_owned()), Op::Chat])]);
        let first = fixture.start_keyed(&[message("a"), rest]);
        fixture.signal(first, "yes", 9);
        for number in 1..=4 {
            assert_eq!(fixture.push_by_key(number, &format!("event {number}")), SignalOutcome::Sent);
        }
        assert_eq!(fixture.work(), [Completed, Completed, Paused]);
        assert_eq!(fixture.take_notes(), ["Some(1)", "Some(2)", "Some(9)", "3", "4"]);
        assert!(fixture.queue.unread_signals(first).expect("an answer").is_empty());
        for number in 1..=4 {
            assert_eq!(fixture.push_by_key(number, &format!("event {number}")), SignalOutcome::NotNeeded);
        }
        assert_eq!(fixture.push(fixture.holder().id, "message", 1, Some("event 1")), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push(first, "message", 1, Some("event 1")), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push_by_key(5, "event 5"), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], names(["Some(9)", "5"]).to_vec()));
    });
}

#[test]
fn a_sender_that_waits_for_the_handover_reaches_the_successor() {
    let fixture = Fixture::new(Front::Threads);
    let first = fixture.start_keyed(&[]);
    let mut client = fixture.session();
    let mut handover = client.transaction().expect("a transaction");
    let sql = format!(
        "SELECT FROM live WHERE id = {first} FOR UPDATE; SELECT hand_over({first}, 'flow', '[]', true, NULL);
         DELETE FROM live WHERE id = {first}"
    );
    handover.batch_execute(&sql).expect("an answer");
    let pid: i32 = handover.query_one("SELECT pg_backend_pid()", &[]).expect("an answer").get(0);
    std::thread::scope(|scope| {
        let sender = scope.spawn(|| fixture.value(&format!("SELECT push_signal_key('flow', '{KEY}', 'message', '1')")));
        let waiting = format!("SELECT count(*) FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))");
        until("the sender waits", || fixture.value(&waiting) == "1");
        handover.commit().expect("an answer");
        assert_eq!(sender.join().expect("no panic"), "sent");
    });
    assert_eq!(fixture.queue.unread_signals(fixture.holder().id).expect("an answer").len(), 1);
}

#[test]
fn a_handover_waits_for_a_transaction_that_sends_a_signal() {
    both(|fixture| {
        fixture.start_keyed(&[Op::Stall, then(&[message("a")])]);
        std::thread::scope(|scope| {
            let worker = scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            let mut client = fixture.client();
            let mut transaction = client.transaction().expect("a transaction");
            let sent =
                fixture.queue.push_signal_with(&mut transaction, Recipient::key::<Flow>(KEY), "message", &1, None);
            assert_eq!(sent.expect("an answer"), SignalOutcome::Sent);
            fixture.notes.note("go");
            test_support::wait::for_a_while(Duration::from_millis(200), "the worker meets the lock");
            transaction.commit().expect("an answer");
            assert_eq!(worker.join().expect("no panic"), [Completed, Completed]);
        });
        assert_eq!(fixture.take_notes(), ["held", "go", "Some(1)"]);
    });
}

#[test]
fn a_job_that_is_cancelled_in_its_last_run_has_no_successor() {
    both(|fixture| {
        fixture.start_keyed(&[Op::Stall, then(&[step("never")])]);
        std::thread::scope(|scope| {
            let worker = scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            assert_eq!(fixture.queue.cancel_by_key::<Flow>(KEY).expect("an answer"), CancelOutcome::Requested);
            fixture.notes.note("go");
            assert_eq!(worker.join().expect("no panic"), [Cancelled]);
        });
        assert_eq!(fixture.statuses(), "cancelled");
    });
}

#[test]
fn a_cancel_by_key_reaches_the_successor_and_the_children_that_it_has_taken_over() {
    both(|fixture| {
        let first = fixture.start_keyed(&[Op::Race(vec![Flow(vec![Op::Nap(DAY)])], false), then(&[Op::Nap(DAY)])]);
        fixture.signal(first, "yes", 1);
        fixture.work();
        assert_eq!(fixture.statuses(), "completed pending pending");
        assert_eq!(
            fixture.queue.timeline(first, None).expect("a timeline").children.total,
            0,
            "none counts as deleted"
        );
        assert_eq!(fixture.queue.cancel_by_key::<Flow>(KEY).expect("an answer"), CancelOutcome::Cancelled);
        assert_eq!(fixture.statuses(), "completed cancelled cancelled");
    });
}

#[test]
fn a_child_is_refused_and_so_is_a_job_that_has_completed_itself() {
    both(|fixture| {
        let parent = fixture.start(&[Op::Spawn(vec![Flow(vec![then(&[])])])]);
        assert_eq!(fixture.work(), [Paused, Dead, Completed]);
        let error = fixture.value("SELECT note FROM jobs WHERE status = 'dead'");
        assert!(error.starts_with(&format!("continue_as: this job is a child, and job {parent} ")), "{error}");
        fixture.start(&[Op::CompleteIn, then(&[])]);
        fixture.work();
        assert_eq!(fixture.statuses(), "completed dead completed");
    });
}

#[test]
fn a_renamed_kind_continues_under_its_new_name_and_keeps_its_key_under_both() {
    let fixture = Fixture::new(Front::Threads);
    let first = fixture.value(&format!("SELECT enqueue('old', '[]', once_key => '{KEY}', until_ended => true)"));
    let successor = fixture.value(&format!("SELECT hand_over({first}, 'flow', '[]', false, NULL)"));
    let next = fixture.holder();
    assert_eq!((next.id.to_string(), &*next.kind), (successor, "flow"));
    assert_eq!(
        fixture.queue.current_job(Recipient::raw_key("old", KEY)).expect("an answer").map(|job| job.id),
        Some(next.id)
    );
}

/// Each item as text, with its cursor, and then the end.
pub(super) fn read(
    updates: impl Iterator<Item = Result<Update<i32>, venturi::Error>>,
) -> (Vec<String>, Vec<OutputCursor>) {
    let (mut texts, mut cursors) = (Vec::new(), Vec::new());
    for update in updates {
        match update.expect("an update") {
            Update::Item(item) => {
                texts.push(item.to_string());
                cursors.push(item.cursor);
            }
            other => texts.push(format!("{other:?}")),
        }
    }
    (texts, cursors)
}

#[test]
fn waiting_and_following_go_on_with_the_successor_even_if_completed_jobs_are_discarded() {
    for discards in [false, true] {
        for front in fronts() {
            let fixture = Fixture::new(front);
            let emit = |text: &str| Op::Emit(text.to_owned());
            let last = then(&[emit("d"), Op::Attach(7), Op::CompleteIn]);
            let first = fixture.start_keyed(&[emit("a"), emit("b"), then(&[emit("c"), last])]);
            std::thread::scope(|scope| {
                let waiter = scope.spawn(|| fixture.queue.wait::<Flow>(first, DAY));
                fixture.work_and_observe(discards);
                assert_eq!(waiter.join().expect("no panic").expect("an answer"), Ended::Completed(7));
            });
            let (texts, cursors) = read(fixture.queue.follow::<Flow>(first));
            assert_eq!(texts, ["a", "b", "c", "d", "Ended(Completed(7))"]);
            assert_eq!(
                read(fixture.queue.follow_by_key::<Flow>(KEY).after(cursors[0])).0,
                texts[1..],
                "from an earlier job than the key's"
            );
            assert_eq!(read(fixture.queue.follow::<Flow>(first).after(cursors[2])).0, texts[3..], "from a later job");
        }
    }
}

#[test]
fn a_cursor_of_another_chain_shows_none_of_its_items() {
    let fixture = Fixture::new(Front::Threads);
    let emit = |text: &str| Op::Emit(text.to_owned());
    let other = fixture.start(&[emit("a"), emit("secret"), then(&[Op::Attach(1)])]);
    fixture.start_keyed(&[emit("own"), Op::Attach(2)]);
    fixture.work();
    let (_, cursors) = read(fixture.queue.follow::<Flow>(other));
    assert_eq!(read(fixture.queue.follow_by_key::<Flow>(KEY).after(cursors[0])).0, ["own", "Ended(Completed(2))"]);
}

#[test]
fn a_crash_test_interrupts_the_handover() {
    both(|fixture| {
        let report = CrashTest::within(&fixture.schema.database()).atomic_steps().run(|schema| {
            venturi::blocking::Queue::connect(&schema.database())?.enqueue(Flow(vec![then(&[step("charge")])]))?;
            fixture.work_with(schema.database(), fixture.notes);
            assert_eq!(fixture.take_notes(), ["charge"]);
            Ok(())
        });
        assert_eq!(report.expect("it passes").crashed[0], "flow: after the handler, before its handover is stored");
    });
}

#[test]
fn a_job_that_has_handed_over_names_its_successor_and_does_not_start_over() {
    let fixture = Fixture::new(Front::Threads);
    let first = fixture.start(&[then(&[])]);
    assert_eq!(fixture.work(), [Completed, Completed]);
    let next = JobId::from(first.get() + 1);
    assert_eq!(fixture.status(first), (JobStatus::Completed, format!("continued as job {next}")));
    assert_eq!(fixture.queue.requeue(first).expect("an answer"), RequeueOutcome::Conflict(next));
    assert_eq!(fixture.queue.requeue(next).expect("an answer"), RequeueOutcome::Requeued);
}

#[test]
fn a_plain_signal_that_came_too_late_does_not_count_for_the_successor() {
    both(|fixture| {
        let paid = || Op::Await("paid".to_owned());
        let first = fixture.start_keyed(&[paid(), then(&[paid()])]);
        fixture.work();
        fixture.pass(2 * DAY);
        assert_eq!(fixture.signal(first, "paid", 1), SignalOutcome::NotNeeded);
        assert_eq!(fixture.work_and_observe(false), [(first, 1)]);
        assert_eq!(fixture.signal(fixture.holder().id, "paid", 2), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["None", "Some(2)"]).to_vec()));
    });
}

#[test]
fn a_schedule_without_overlap_waits_for_the_successor() {
    let fixture = Fixture::new(Front::Threads);
    let first = fixture.start_keyed(&[then(&[Op::Nap(DAY)])]);
    fixture.value(&format!(
        "INSERT INTO schedule (name, kind, times, overlap, paused_at, last_job) VALUES ('daily', 'flow', '@daily', false, now(), {first})"
    ));
    fixture.work();
    assert_eq!(fixture.value("SELECT last_job FROM schedule"), fixture.holder().id.to_string());
}

#[test]
fn a_handover_that_the_server_does_not_take_is_a_failure_of_its_job_alone() {
    for code in ["query_canceled", "check_violation"] {
        let fixture = Fixture::with_schema(Front::Threads, SpareSchema::fresh());
        let first = fixture.start(&[then(&[])]);
        fixture.start(&[]);
        fixture.value(&format!(
            "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE {code} USING MESSAGE = 'no'; END $$;
             CREATE TRIGGER refuse BEFORE INSERT ON live FOR EACH ROW EXECUTE FUNCTION refuse()"
        ));
        let mut ends = fixture.work();
        ends.retain(|end| *end != Retried);
        assert_eq!((ends, fixture.job(first).failure_count), (vec![Completed], 3));
        assert!(fixture.status(first).1.starts_with("continue_as: the server has not stored the successor: "));
    }
}

#[test]
fn a_bulk_cancel_reaches_jobs_that_hand_over_meanwhile() {
    let fixture = Fixture::with_schema(Front::Threads, SpareSchema::fresh());
    let first = fixture.start(&[]);
    let mut client = fixture.session();
    let mut handover = client.transaction().expect("a transaction");
    // Only a cancel writes this table, so the call finds the job, and then waits.
    let sql = format!(
        "LOCK journal IN SHARE MODE; SELECT hand_over({first}, 'flow', '[]', true, NULL); DELETE FROM live WHERE id = {first}"
    );
    handover.batch_execute(&sql).expect("an answer");
    let pid: i32 = handover.query_one("SELECT pg_backend_pid()", &[]).expect("an answer").get(0);
    std::thread::scope(|scope| {
        let cancel = scope.spawn(|| fixture.queue.cancel_all(JobFilter::new().kind("flow")));
        let waiting = format!("SELECT count(*) FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))");
        until("the cancel waits", || fixture.value(&waiting) == "1");
        handover.commit().expect("an answer");
        assert_eq!(cancel.join().expect("no panic").expect("an answer").cancelled, 1);
    });
    assert_eq!(fixture.statuses(), "cancelled");
}
