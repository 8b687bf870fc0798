//! One ID means the whole chain, also after retention.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{Effect, Ended, RetryOutcome, RunNowOutcome, Submit};

use super::flow::{Flow, Op, message, step};
use super::handovers::{KEY, read, then};
use super::*;

/// A subscription that charges for two months, and then does this.
pub(super) fn in_month_3(ops: &[Op]) -> Vec<Op> {
    vec![step("month 1"), then(&[step("month 2"), then(ops)])]
}

pub(super) fn dies() -> Op {
    Op::DieUntil("paid".to_owned())
}

/// Calls a method of the queue of the fixture's front-end.
macro_rules! call {
    ($fixture:ident.$($method:tt)*) => {
        match $fixture.front {
            Front::Threads => $fixture.queue.$($method)*,
            Front::Futures => futures_lite::future::block_on(async {
                venturi::r#async::Queue::connect(&$fixture.schema.database()).await?.$($method)*.await
            }),
        }
        .expect("an answer")
    };
}
pub(super) use call;

impl Fixture {
    pub(super) fn delete_completed(&self) {
        self.queue.cleanup(Cleanup::new().completed(Duration::ZERO)).expect("an answer");
    }
}

#[test]
fn a_cancel_with_the_first_id_ends_the_chain() {
    both(|fixture| {
        for has_retention in [false, true] {
            let first = fixture.start(&in_month_3(&[Op::Nap(DAY), step("month 3")]));
            assert_eq!(fixture.work(), [Completed, Completed, Paused]);
            if has_retention {
                fixture.delete_completed();
            }
            assert_eq!(call!(fixture.cancel(first)), CancelOutcome::Cancelled);
            assert_eq!(call!(fixture.cancel(first)), CancelOutcome::AlreadyFinished);
            fixture.pass(2 * DAY);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![], names(["month 1", "month 2"]).to_vec()));
        }
    });
}

#[test]
fn a_signal_a_retry_a_wait_and_a_follower_reach_the_current_job_after_retention() {
    both(|fixture| {
        let rest = [Op::Nap(DAY), message("a"), dies(), Op::Emit("bye".to_owned()), Op::Attach(7)];
        let first = fixture.start(&in_month_3(&rest));
        fixture.work();
        fixture.delete_completed();
        assert_eq!(fixture.push(first, "message", 1, None), SignalOutcome::Sent);
        assert_eq!(call!(fixture.run_now(first)), RunNowOutcome::Ready);
        assert_eq!(fixture.work(), [Dead]);
        assert!(matches!(call!(fixture.wait::<Flow>(first, DAY)), Ended::Dead(_)));
        fixture.notes.note("paid");
        assert!(matches!(call!(fixture.retry(first)), RetryOutcome::Requeued { .. }));
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(call!(fixture.wait::<Flow>(first, DAY)), Ended::Completed(7));
        assert_eq!(read(fixture.queue.follow::<Flow>(first)).0, ["bye", "Ended(Completed(7))"]);
    });
}

#[test]
fn a_repeated_event_counts_once_in_a_chain_without_a_key() {
    both(|fixture| {
        let first = fixture.start(&[message("a"), then(&[Op::Chat])]);
        assert_eq!(fixture.push(first, "message", 1, Some("one")), SignalOutcome::Sent);
        fixture.work();
        fixture.delete_completed();
        assert_eq!(fixture.push(first, "message", 1, Some("one")), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push(first, "message", 2, Some("two")), SignalOutcome::Sent);
    });
}

#[test]
fn a_bulk_cancel_reaches_chains_that_have_handed_over_since_it_was_decided() {
    both(|fixture| {
        let poller = [then(&[Op::Nap(DAY)])];
        let ids = [0; 5].map(|_| fixture.start(&poller));
        let filter = JobFilter::new().kind("flow").up_to(ids[3]).limit(1);
        let mut done = call!(fixture.cancel_all(filter.clone()));
        let mut cancelled = done.cancelled;
        fixture.work();
        fixture.delete_completed();
        while let Some(next) = done.next {
            done = call!(fixture.cancel_all(filter.clone().after(next.to_string().parse().expect("a cursor"))));
            assert!(done.cancelled <= 1, "{done:?}");
            cancelled += done.cancelled;
        }
        assert_eq!((cancelled, &*fixture.statuses()), (4, "cancelled cancelled cancelled cancelled pending"));
    });
}

/// It hands over without end.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "poller")]
struct Poller;

impl venturi::blocking::Handler<()> for Poller {
    fn handle(&self, context: &mut venturi::Context<()>, (): &()) -> Result<Outcome, TaskError> {
        context.continue_as(self)
    }
}

#[test]
fn no_poller_outruns_a_bulk_cancel() {
    let fixture = Fixture::new(Front::Threads);
    fixture.value("SELECT count(enqueue('poller')) FROM generate_series(1, 3000)");
    let worker = venturi::blocking::Worker::builder(()).database(fixture.schema.database()).register::<Poller>();
    let worker = worker.build().expect("a worker");
    let shutdown = venturi::CancellationToken::new();
    let (done, going_on) = std::thread::scope(|scope| {
        scope.spawn(|| worker.run(shutdown.clone()).expect("it ends"));
        test_support::wait::until("a handover", || fixture.value("SELECT count(*) FROM finished") != "0");
        let done = fixture.queue.cancel_all(JobFilter::new().kind("poller"));
        let going_on = fixture.value("SELECT count(*) FROM live WHERE cancel_requested_at IS NULL");
        shutdown.cancel();
        (done.expect("an answer"), going_on)
    });
    assert_eq!((done.cancelled + done.requested, &*going_on), (3_000, "0"), "{done:?}");
}

/// A flow after a deployment that has given it another name.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "stream", formerly = ["flow"])]
pub(super) struct Renamed(pub(super) Vec<Op>);

#[test]
fn a_unique_chain_stays_one_after_a_rename() {
    both(|fixture| {
        let first = fixture.start_keyed(&in_month_3(&[Op::Nap(DAY)]));
        fixture.work();
        let submit = |key| Submit::new(Renamed(Vec::new())).once_until_ended(key);
        let again = call!(fixture.enqueue(submit(KEY)));
        assert_eq!((again.id, again.effect), (first, Effect::Repeated), "no worker has declared the name yet");
        let many = call!(fixture.enqueue_many([submit(KEY), submit("other")]));
        assert_eq!([many[0].effect, many[1].effect], [Effect::Repeated, Effect::Inserted]);
        assert_eq!(call!(fixture.cancel_by_key::<Renamed>(KEY)), CancelOutcome::Cancelled);
        let next = call!(fixture.enqueue(submit(KEY)));
        assert_eq!(next.effect, Effect::Inserted);
        assert_eq!(fixture.start_keyed(&[]), next.id, "a producer with the old name finds it");
        assert_eq!(call!(fixture.retry(first)), RetryOutcome::Conflict(next.id));
    });
}

#[test]
fn a_cancel_by_key_ends_the_jobs_of_both_names() {
    both(|fixture| {
        for kind in ["flow", "stream"] {
            fixture.value(&format!("SELECT enqueue('{kind}', '[]', once_key => '{KEY}', until_ended => true)"));
        }
        assert_eq!(call!(fixture.cancel_by_key::<Renamed>(KEY)), CancelOutcome::Cancelled);
        assert_eq!(fixture.statuses(), "cancelled cancelled");
    });
}

/// A report of three pages. It notes the time that each is for.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "report", lane = "acme")]
struct Report(u8);

impl venturi::blocking::Handler<&'static Notes> for Report {
    fn handle(&self, context: &mut venturi::Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        notes.note(format!("{:?}", context.scheduled_for()));
        if self.0 < 3 { context.continue_as(&Self(self.0 + 1)) } else { Ok(Outcome::completed()) }
    }
}

fn write_reports(fixture: &Fixture) {
    let worker = venturi::blocking::Worker::builder(fixture.notes).database(fixture.schema.database());
    worker.register::<Report>().build().and_then(venturi::blocking::Worker::drain).expect("it ends");
}

#[test]
fn a_chain_has_the_lane_of_its_first_job_or_else_that_of_its_task() {
    for (lane, expected) in [("NULL", "{acme,acme,acme}"), ("'own'", "{own,own,own}")] {
        let fixture = Fixture::new(Front::Threads);
        fixture.value(&format!("SELECT enqueue('report', '1', lane => {lane})"));
        write_reports(&fixture);
        assert_eq!(fixture.value("SELECT array_agg(lane ORDER BY id) FROM jobs"), expected);
        let erased = fixture.queue.erase_lane("acme").expect("an answer");
        assert_eq!(erased.total(), if lane == "NULL" { 3 } else { 0 }, "an erasure takes the whole chain");
    }
}

#[test]
fn each_job_of_a_scheduled_chain_is_for_the_time_of_the_schedule() {
    let fixture = Fixture::new(Front::Threads);
    fixture.value(
        "INSERT INTO schedule (name, kind, payload, times, paused_at) VALUES ('daily', 'report', '1', '@daily', now())",
    );
    let first = fixture.queue.run_schedule_now("daily").expect("a job");
    fixture.pass(DAY);
    write_reports(&fixture);
    assert_eq!(fixture.take_notes(), vec![format!("{:?}", fixture.job(first).created_at); 3]);
}

#[test]
fn a_handover_reads_no_schedule_of_other_jobs() {
    test_support::not_on_citus!("it reads the counters of the coordinator");
    let fixture = Fixture::with_schema(Front::Threads, SpareSchema::fresh());
    let first = fixture.start(&[]);
    fixture.value(
        "INSERT INTO schedule (name, kind, times, last_job) SELECT n, 'flow', '@daily', -n FROM generate_series(1, 500) n",
    );
    let rows = fixture.value(&format!(
        "DO $$ BEGIN PERFORM hand_over({first}, 'flow', '[]', false, NULL); END $$;
         SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relid = 'schedule'::regclass"
    ));
    assert_eq!(rows, "0");
}

#[test]
fn the_warning_says_why_a_completed_job_has_no_successor() {
    let fixture = Fixture::new(Front::Threads);
    fixture.start(&[Op::CompleteIn, then(&[])]);
    let notes = fixture.notes;
    let observer = move |observed: &venturi::Observed<'_>| _ = notes.note(observed.event.to_string());
    let worker = venturi::blocking::Worker::builder(notes).database(fixture.schema.database()).observer(observer);
    worker.register::<Flow>().build().and_then(venturi::blocking::Worker::drain).expect("it ends");
    let lines = fixture.notes();
    assert!(lines.iter().any(|line| line.contains("is discarded: continue_as: complete_in")), "{lines:?}");
}

#[test]
fn only_the_chain_rows_of_deleted_jobs_are_forgotten() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let fixture = Fixture::new(Front::Threads);
    let first = fixture.start(&in_month_3(&[Op::Nap(90 * DAY)]));
    fixture.work();
    fixture.delete_completed();
    assert_eq!(fixture.value("SELECT forget_links(10, '-infinity')"), "0");
    fixture.pass(2 * DAY);
    assert_eq!([0; 2].map(|_| fixture.value("SELECT forget_links(10, '-infinity')")), ["3", "0"]);
    assert_eq!(fixture.value("SELECT count(*) FROM chain_link"), "1");
    assert_eq!(call!(fixture.cancel(first)), CancelOutcome::Cancelled);
}

#[test]
fn a_cancel_by_key_also_ends_the_chains_of_earlier_periods() {
    both(|fixture| {
        let subscribe = |ops: &[Op]| {
            let task = Submit::new(Flow(ops.to_vec())).once("plan", DAY);
            let job = fixture.queue.enqueue(task).expect("enqueued").id;
            fixture.work();
            fixture.pass(2 * DAY);
            job
        };
        subscribe(&[then(&[Op::Nap(30 * DAY)])]);
        subscribe(&[dies()]);
        subscribe(&[step("last")]);
        // A worker deletes the keys that have expired.
        fixture.beside_worker(1, || {
            let has_expired = "SELECT count(*) FROM once WHERE expires_at < now()";
            test_support::wait::until("the worker's cleanup", || fixture.value(has_expired) == "0");
        });
        assert_eq!(call!(fixture.cancel_by_key::<Flow>("plan")), CancelOutcome::Cancelled);
        assert_eq!(call!(fixture.retry_all(JobFilter::new())).requeued, 0);
        assert_eq!(fixture.statuses(), "completed cancelled dead completed");
        assert_eq!(call!(fixture.cancel_by_key::<Flow>("plan")), CancelOutcome::AlreadyFinished);
    });
}

#[test]
fn a_child_that_has_lost_a_race_comes_back_with_the_job_that_was_cancelled_with_it() {
    for (front, hands_over) in [(Front::Threads, true), (Front::Futures, false)] {
        let fixture = Fixture::new(front);
        let rest = if hands_over { then(&[Op::Nap(DAY)]) } else { Op::Nap(DAY) };
        let job = fixture.start(&[Op::Race(vec![Flow(vec![Op::Nap(DAY)])], false), rest]);
        fixture.work();
        fixture.signal(job, "yes", 1);
        fixture.work();
        let before = fixture.statuses();
        call!(fixture.cancel(job));
        assert!(!fixture.statuses().contains("pending"));
        let retried = call!(fixture.retry(job));
        assert!(matches!(retried, RetryOutcome::Requeued { children: 1, left_behind: 0, .. }), "{retried:?}");
        assert_eq!(fixture.statuses(), before);
    }
}
