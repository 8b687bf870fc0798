//! Sleeps, signals and `first_of` end when they should, and no earlier.

use std::time::SystemTime;

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{Recipient, RunNowOutcome, Submit, WaitsFor};

use super::flow::{Flow, Op, step};
use super::*;

const MONTH: Duration = Duration::from_secs(30 * 86_400);

fn wait_for(signal: &str) -> Op {
    Op::Await(signal.to_owned())
}

#[test]
fn only_its_time_or_run_now_for_its_job_ends_a_sleep() {
    both(|fixture| {
        let job = fixture.start(&[Op::Nap(MONTH), step("charge"), Op::Nap(MONTH), step("ship")]);
        assert_eq!(fixture.work(), [Paused]);
        assert_eq!(fixture.queue.run_now_all(JobFilter::new()).expect("an answer").ready, 0);
        fixture.pass(MONTH - DAY);
        assert_eq!(fixture.work(), []);
        fixture.queue.cancel(job).expect("an answer");
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec![]));
        fixture.pass(DAY + Duration::from_secs(120));
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["charge".to_owned()]));
        assert_eq!(fixture.queue.run_now(job).expect("an answer"), RunNowOutcome::Ready);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["ship".to_owned()]));
    });
}

#[test]
fn a_pause_names_the_step_that_has_failed_before_it() {
    both(|fixture| {
        let job = fixture.start(&[Op::Shrug, Op::Nap(DAY)]);
        assert_eq!(fixture.work(), [Paused]);
        assert!(fixture.status(job).1.contains("\"line 0\" has failed: luck is missing"), "{:?}", fixture.status(job));
    });
}

#[test]
fn sleep_until_waits_for_a_time_ahead_and_passes_one_behind() {
    both(|fixture| {
        let now = fixture.job(fixture.start(&[])).created_at;
        let job = fixture.start(&[Op::Until(SystemTime::UNIX_EPOCH), Op::Until(now + DAY)]);
        assert_eq!(fixture.work(), [Completed, Paused]);
        let late = fixture.job(job).due_at.duration_since(now + DAY).expect("it is not early");
        assert!(late < DAY / 24, "{late:?}");
        fixture.pass(DAY + DAY / 24);
        assert_eq!(fixture.work(), [Completed]);
    });
}

#[test]
fn a_signal_after_its_timeout_does_not_count_although_no_worker_has_run() {
    both(|fixture| {
        let job = fixture.start(&[wait_for("yes")]);
        fixture.work();
        fixture.pass(DAY + Duration::from_secs(2));
        assert_eq!(fixture.signal(job, "yes", 1), SignalOutcome::NotNeeded);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["None".to_owned()]));
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!(fixture.signal(job, "yes", 2), SignalOutcome::Sent, "it begins again");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["Some(2)".to_owned()]));
    });
}

#[test]
fn a_handler_that_takes_the_error_of_a_wait_for_a_refusal_still_waits() {
    both(|fixture| {
        let job = fixture.start(&[Op::AwaitCarelessly]);
        assert_eq!(fixture.work(), [Paused]);
        assert!(fixture.status(job).1.contains("which was ignored: refused"), "{:?}", fixture.status(job));
        fixture.signal(job, "yes", 1);
        assert_eq!(fixture.work(), [Completed]);
    });
}

#[test]
fn a_dedup_key_does_not_find_a_job_with_a_signal_and_a_requeue_agrees() {
    both(|fixture| {
        let enqueue = |op| fixture.queue.enqueue(Submit::new(Flow(vec![op])).dedup_key("key")).expect("enqueued").id;
        let approved = enqueue(Op::Nap(MONTH));
        fixture.signal(approved, "approved", 10);
        let other = enqueue(step("other"));
        assert_ne!(approved, other);
        assert_eq!(fixture.work(), [Paused, Completed]);
        assert_eq!(fixture.queue.requeue(other).expect("an answer"), RequeueOutcome::Requeued);
    });
}

#[test]
fn the_wait_that_was_over_first_wins_in_each_replay() {
    both(|fixture| {
        let job = fixture.start(&[Op::Race(vec![], false), Op::Nap(MONTH), wait_for("yes")]);
        assert_eq!(fixture.work(), [Paused]);
        let waiting = fixture.job(job);
        let waits = [(WaitsFor::Signal, "yes"), (WaitsFor::Signal, "no"), (WaitsFor::DueTime, "line 0")];
        assert_eq!(waiting.waits().collect::<Vec<_>>(), waits);
        fixture.signal(job, "no", 1);
        fixture.signal(job, "yes", 2);
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["no 1".to_owned()]));
        fixture.pass(MONTH);
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.take_notes(), ["no 1", "Some(2)"], "the loser has stayed");
    });
}

#[test]
fn a_deadline_wins_against_a_later_signal_and_an_unreadable_one_does_not() {
    both(|fixture| {
        let job = fixture.start(&[Op::Race(vec![], false)]);
        fixture.signal(job, "no", "never");
        assert_eq!(fixture.work(), [JournalEvent::Retried, Paused]);
        fixture.pass(DAY + Duration::from_secs(1));
        fixture.signal(job, "yes", 1);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["late".to_owned()]));
    });
}

#[test]
fn children_win_or_lose_and_then_go_on_or_are_cancelled() {
    both(|fixture| {
        fixture.start(&[Op::Race(vec![Flow(vec![])], true), Op::Nap(Duration::ZERO)]);
        assert_eq!(fixture.work(), [Paused, Completed, Paused, Completed]);
        assert_eq!(fixture.take_notes(), ["completed", "completed"]);
        for (cancels, end) in [(false, "completed"), (true, "cancelled")] {
            let slow = vec![Flow(vec![Op::Nap(MONTH)])];
            let job = fixture.start(&[Op::Race(slow.clone(), cancels), Op::Spawn(slow)]);
            fixture.work();
            fixture.signal(job, "yes", 1);
            fixture.work();
            fixture.pass(MONTH);
            fixture.work();
            assert_eq!(fixture.take_notes().last().map(String::as_str), Some(end));
            assert_eq!((fixture.job(job).status, fixture.job(job).children), (JobStatus::Completed, 1));
        }
    });
}

#[test]
fn a_race_that_nothing_can_end_is_refused() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "hopeless")]
    struct Hopeless;
    impl venturi::blocking::Handler<()> for Hopeless {
        fn handle(&self, context: &mut venturi::Context<()>, (): &()) -> Result<Outcome, TaskError> {
            venturi::blocking::Steps::first_of(context, "race", venturi::FirstOf::new())
        }
    }
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.queue.enqueue(Hopeless).expect("enqueued").id;
    let worker =
        venturi::blocking::Worker::builder(()).database(fixture.schema.database()).register::<Hopeless>().build();
    assert_eq!(worker.and_then(venturi::blocking::Worker::drain).expect("it ends").outcomes_of(job), [Dead]);
    assert!(fixture.status(job).1.contains("would wait forever"), "{:?}", fixture.status(job));
}

impl Fixture {
    /// Sends the signal "yes" in a transaction.
    fn signal_in_transaction(&self, to: Recipient, commits: bool) -> Result<SignalOutcome, TaskError> {
        if let Front::Threads = self.front {
            let mut client = self.client();
            let mut transaction = client.transaction()?;
            let outcome = self.queue.signal_with(&mut transaction, to, "yes", &1)?;
            if commits { transaction.commit() } else { transaction.rollback() }?;
            return Ok(outcome);
        }
        tokio::runtime::Runtime::new()?.block_on(async {
            let (mut client, connection) = tokio_postgres::connect(&self.notes.url, NoTls).await?;
            tokio::spawn(connection);
            let mut transaction = client.transaction().await?;
            let queue = venturi::r#async::Queue::connect(&self.schema.database()).await?;
            let outcome = queue.signal_with(&mut transaction, to, "yes", &1).await?;
            if commits { transaction.commit().await } else { transaction.rollback().await }?;
            Ok(outcome)
        })
    }

    fn start_with_key(&self, key: &str, ops: &[Op]) -> JobId {
        self.queue.enqueue(Submit::new(Flow(ops.to_vec())).once(key, DAY / 24)).expect("enqueued").id
    }
}

#[test]
fn a_signal_by_key_counts_with_its_transaction_even_after_the_period_of_the_key() {
    both(|fixture| {
        let send = |key: &str, commits| {
            fixture.signal_in_transaction(Recipient::key::<Flow>(key), commits).expect("an answer")
        };
        fixture.start_with_key("order-7", &[wait_for("yes")]);
        fixture.work();
        fixture.pass(DAY / 2);
        fixture.queue.cleanup(Cleanup::new().completed(DAY)).expect("an answer");
        assert_eq!((send("order-8", true), send("order-7", false)), (SignalOutcome::NotFound, SignalOutcome::Sent));
        assert_eq!(fixture.work(), []);
        assert_eq!((send("order-7", true), send("order-7", true)), (SignalOutcome::Sent, SignalOutcome::NotNeeded));
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["Some(1)".to_owned()]));
        assert_eq!(send("order-7", true), SignalOutcome::AlreadyFinished);
        let next = fixture.start_with_key("order-7", &[]);
        assert_eq!(fixture.job(next).status, JobStatus::Pending, "the period is over");
        assert_eq!(fixture.value("SELECT count(*) FROM wake"), "0");
    });
}

#[test]
fn sql_sends_signals_and_names_bad_arguments() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start_with_key("order-7", &[wait_for("a"), wait_for("b")]);
    fixture.work();
    assert_eq!(fixture.value("SELECT signal_key('flow', 'order-7', 'a', '1')"), "sent");
    assert_eq!(fixture.work(), [Paused]);
    assert_eq!(
        fixture.value(&format!("SELECT signal(job => {job}, name => 'b', value => '2', notify => false)")),
        "sent"
    );
    assert_eq!(fixture.work(), [Completed]);
    assert_eq!(fixture.take_notes(), ["Some(1)", "Some(1)", "Some(2)"]);
    assert_eq!(fixture.value(&format!("SELECT signal({job}, 'c', '3')")), "already finished");
    assert_eq!(fixture.value("SELECT signal_key('other', 'order-7', 'c', '3')"), "not found");
    for (arguments, cause) in
        [("NULL, 'a', '1'", "is NULL"), ("1, '', '1'", "is empty"), ("1, 'a', NULL", "value is NULL")]
    {
        let error = fixture.session().batch_execute(&format!("SELECT signal({arguments})")).expect_err("it is refused");
        assert!(error.as_db_error().is_some_and(|it| it.message().contains(cause)), "{error:?}");
    }
}

#[test]
fn a_signal_in_a_transaction_wakes_a_worker_that_does_not_poll() {
    both(|fixture| {
        let job = fixture.start(&[wait_for("yes")]);
        fixture.beside_worker(1, || {
            fixture.wait_until(job, |job| job.waits_for == Some(WaitsFor::Signal));
            fixture.signal_in_transaction(job.into(), true).expect("an answer");
            fixture.wait_until(job, |job| job.status == JobStatus::Completed);
        });
    });
}

#[test]
fn the_view_and_lists_name_waits_and_the_family() {
    let fixture = Fixture::new(Front::Threads);
    let parent = fixture.start(&[Op::Spawn(vec![Flow(vec![Op::Nap(DAY)]), Flow(vec![wait_for("yes")]), Flow(vec![])])]);
    fixture.work();
    let row = "concat_ws(' ', waits_for, waits -> 0 ->> 'name', waits_until IS NOT NULL, parent, children)";
    let all = fixture.value(&format!("SELECT string_agg({row}, ', ' ORDER BY id) FROM jobs"));
    assert_eq!(all, format!("children spawn f 3, sleep line 0 t {parent} 0, signal yes t {parent} 0, f {parent} 0"));
    let children = fixture.queue.jobs(JobFilter::new().parent(parent)).expect("a page").jobs;
    fn signal(job: &JobInfo) -> Option<&str> {
        job.waits().find(|(what, _)| *what == WaitsFor::Signal).map(|(_, name)| name)
    }
    let listed: Vec<_> = children.iter().map(|it| (it.parent, it.waits_for, signal(it))).collect();
    let parent = Some(parent);
    assert_eq!(
        listed,
        [(parent, None, None), (parent, Some(WaitsFor::Signal), Some("yes")), (parent, Some(WaitsFor::Sleep), None)]
    );
}

#[test]
fn the_name_of_children_in_a_race_is_free_for_no_step() {
    both(|fixture| {
        let race = Op::Race(vec![Flow(vec![])], false);
        for ops in [[race.clone(), step("spawn")], [step("spawn"), race]] {
            let job = fixture.start(&ops);
            fixture.work();
            assert!(fixture.status(job).1.contains("was used before in this run"), "{:?}", fixture.status(job));
        }
    });
}

#[test]
fn a_late_signal_does_not_count_after_a_new_version_has_added_a_sleep_before_its_wait() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start(&[wait_for("yes")]);
    fixture.work();
    let payload = serde_json::to_string(&Flow(vec![Op::Nap(MONTH), wait_for("yes")])).expect("JSON");
    fixture.value(&format!("UPDATE live SET payload = '{payload}'"));
    fixture.pass(2 * DAY);
    fixture.work();
    fixture.signal(job, "yes", 1);
    fixture.pass(MONTH);
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["None".to_owned()]));
}
