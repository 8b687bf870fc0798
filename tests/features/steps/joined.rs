//! Waits beside other waits and steps, in one future.

use std::pin::pin;

use futures_lite::future::{or, try_zip, zip};
use futures_util::future::try_join_all;
use venturi::JournalEvent::{Completed, Dead, Paused, Retried};
use venturi::r#async::Steps;
use venturi::{Attempts, CancellationToken, Context, FirstOf, RequeueOptions};

use super::*;

#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "joined")]
pub(super) enum Joined {
    TwoSteps,
    TwoSleeps,
    ManySleeps,
    TwoSignals,
    ChildrenOrSleep,
    MailAndSignal,
    /// The handler returns the error of the wait first.
    FailingStepAndSleep,
    ReplacedErrorAndSleep,
    /// The branch goes on to another step.
    HandledErrorAndSleep,
    /// The work of a step handles the error of another one.
    NestedErrorAndSleep,
    OwnErrorAndSleep,
    LateErrorAndSleep,
    SleepInStepAndMail,
    AttemptsOrSignal,
    SleepBesideUnpolledStep,
    /// One deadline stays for all rounds of a loop.
    Rounds,
    DeadChildOrSignal,
    DeadChildOfRaceOrSignal,
    FailingStepBeforeSleep,
    AttemptsAndNap,
    TwoTimeouts,
    /// A step begins while the winner of two signals is being stored.
    LateStepAndSignals,
    /// Within a step, "charge" has one of its own, and ends after "draft" beside it. Then "publish" follows, and the job dies.
    ChargeAndDraft,
}

/// Stays pending for longer than a wait that asks the server nothing.
async fn outlast() {
    for _ in 0..20 {
        futures_lite::future::yield_now().await;
    }
}

/// Lets other futures go on for some milliseconds.
async fn linger() {
    tokio::time::sleep(Duration::from_millis(50)).await;
}

async fn late_step_and_signals(context: &Context<()>, notes: &Notes) -> Result<(), TaskError> {
    let (client, connection) = tokio_postgres::connect(&notes.url, NoTls).await?;
    tokio::spawn(connection);
    client.batch_execute(&format!("BEGIN; LOCK {}.journal IN SHARE MODE", notes.schema)).await?;
    let slowly = || tokio::time::sleep(Duration::from_millis(500));
    let late = async {
        slowly().await;
        let step = context.step("late", || async { Ok((slowly().await, notes.note("step")).1) });
        try_zip(step, async { Ok(client.batch_execute("COMMIT").await?) }).await
    };
    let wait = or(context.signal::<i32>("a", DAY), context.signal::<i32>("b", DAY));
    try_zip(late, async { wait.await.map(|_| notes.note("wait")) }).await.map(drop)
}

async fn charge_and_draft(context: &Context<()>, notes: &Notes) -> Result<(), TaskError> {
    let noted = |name: &'static str| context.step(name, move || async move { Ok(notes.note(name)) });
    let stored = CancellationToken::new();
    let charge = context.step("charge", || async {
        stored.cancelled().await;
        noted("capture").await
    });
    let draft = async { noted("draft").await.map(|_| stored.cancel()) };
    context.step("order", || async { try_zip(charge, draft).await.map(drop) }).await?;
    noted("publish").await?;
    Err(TaskError::permanent("it dies"))
}

impl venturi::r#async::Handler<&'static Notes> for Joined {
    async fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        let (context, notes) = (&*context, *notes);
        let nap = |name| context.sleep(name, DAY);
        let signal = |name: &'static str| async move { context.signal::<i32>(name, 9 * DAY).await.map(|_| name) };
        let mail = context.step("mail", || async { Ok((notes.note("mail"), linger().await).0) });
        let fail = || context.step::<(), _>("fail", || async { Err(TaskError::permanent("it fails")) });
        let mut winner = None;
        match self {
            Self::TwoSteps => _ = try_zip(mail, context.step("quick", || async { Ok(()) })).await?,
            Self::TwoSleeps => _ = try_zip(nap("a"), nap("b")).await?,
            Self::ManySleeps => {
                _ = try_join_all((0..200).map(|nth| async move { context.sleep(&nth.to_string(), DAY).await })).await?
            }
            Self::TwoSignals => winner = Some(or(signal("a"), signal("b")).await?),
            Self::ChildrenOrSleep => {
                let children =
                    async { context.children("measure", [Measure("x".to_owned())]).await.map(|_| "children") };
                winner = Some(or(async { nap("a").await.map(|()| "sleep") }, children).await?);
            }
            Self::MailAndSignal => _ = try_zip(signal("a"), mail).await?,
            Self::FailingStepAndSleep => zip(nap("a"), fail()).await.0?,
            Self::ReplacedErrorAndSleep => zip(nap("a"), async { fail().await.map_err(|_| "other") }).await.0?,
            Self::HandledErrorAndSleep => zip(nap("a"), async { (fail().await.is_ok(), mail.await) }).await.0?,
            Self::NestedErrorAndSleep => {
                zip(nap("a"), context.step("outer", || async { Ok(fail().await.is_ok()) })).await.0?
            }
            Self::OwnErrorAndSleep => zip(nap("a"), async { Err::<(), _>(TaskError::permanent("it fails")) }).await.1?,
            Self::LateErrorAndSleep => return Err((zip(nap("a"), outlast()).await, TaskError::permanent("it fails")).1),
            Self::SleepInStepAndMail => _ = try_zip(context.step("outer", || nap("a")), mail).await?,
            Self::AttemptsOrSignal => {
                let attempts = Attempts::at_most(9).backoff(Backoff::new(DAY, DAY));
                let book =
                    context.step_with("book", attempts, || async { Err::<(), _>(notes.note("attempt").to_string()) });
                winner = Some(or(async { book.await.map(|_| "book") }, signal("a")).await?);
            }
            Self::Rounds
            | Self::DeadChildOrSignal
            | Self::DeadChildOfRaceOrSignal
            | Self::AttemptsAndNap
            | Self::TwoTimeouts => winner = self.race(context, notes).await?,
            Self::FailingStepBeforeSleep => zip(async { mail.await.and(nap("a").await) }, fail()).await.0?,
            Self::LateStepAndSignals => late_step_and_signals(context, notes).await?,
            Self::ChargeAndDraft => charge_and_draft(context, notes).await?,
            Self::SleepBesideUnpolledStep => {
                let mut mail = pin!(
                    context.step("mail", || async { Ok((notes.note("mail"), std::future::pending::<()>().await).0) })
                );
                let begun = async { Ok(tokio::task::spawn_blocking(|| notes.wait_for("mail")).await.map(|()| 0)?) };
                or(&mut mail, begun).await?;
                nap("a").await?;
            }
        }
        if let Some(winner) = winner {
            notes.note(winner);
            nap("replay").await?;
        }
        Ok(Outcome::completed())
    }
}

impl Joined {
    async fn race(self, context: &Context<()>, notes: &'static Notes) -> Result<Option<&'static str>, TaskError> {
        let signal = |name: &'static str, time| async move { context.signal::<i32>(name, time).await.map(|_| name) };
        Ok(match self {
            Self::Rounds => {
                let mut deadline = pin!(signal("deadline", DAY));
                for round in ["a", "b", "c"] {
                    notes.note(or(&mut deadline, signal(round, 9 * DAY)).await?);
                    if notes.need("deadline").is_ok() {
                        break;
                    }
                }
                Some("settled")
            }
            Self::DeadChildOrSignal | Self::DeadChildOfRaceOrSignal => {
                let children = async {
                    let tasks = [Measure(String::new())];
                    if let Self::DeadChildOrSignal = self {
                        return context.children("measure", tasks).await.map(|_| "children");
                    }
                    context.first_of("race", FirstOf::new().children("measure", tasks, |_| "children")).await
                };
                let winner = or(children, signal("a", 9 * DAY)).await?;
                notes.need("repaired").map_err(|_| TaskError::permanent("a child is dead"))?;
                Some(winner)
            }
            Self::AttemptsAndNap => {
                let attempts = Attempts::at_most(9).backoff(Backoff::new(9 * DAY, 9 * DAY));
                let book =
                    context.step_with("book", attempts, || async { Err::<(), _>(notes.note("attempt").to_string()) });
                try_zip(book, context.sleep("nap", DAY)).await.map(|_| None)?
            }
            _ => Some(or(signal("a", DAY / 24), signal("b", DAY)).await?),
        })
    }
}

fn started(task: Joined) -> (Fixture, JobId) {
    let fixture = Fixture::new(Front::Futures);
    let job = fixture.queue.enqueue(task).expect("enqueued").id;
    (fixture, job)
}

#[test]
fn joined_sleeps_pass_together() {
    for task in [Joined::TwoSleeps, Joined::ManySleeps] {
        let (fixture, _) = started(task);
        assert_eq!(fixture.work(), [Paused]);
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [Completed], "{task:?}");
    }
}

#[test]
fn each_signal_of_a_select_wakes_the_job_and_the_winner_stays() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let (fixture, job) = started(Joined::TwoSignals);
    assert_eq!(fixture.work(), [Paused]);
    fixture.signal(job, "b", 1);
    assert_eq!(fixture.work(), [Paused]);
    fixture.signal(job, "a", 1);
    // As if its transaction had begun earlier.
    fixture.value("UPDATE journal SET at = at - interval '1 hour' WHERE note = 'a'");
    fixture.pass(DAY);
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["b", "b"]).into()));
}

#[test]
fn children_end_a_select_with_a_sleep_and_the_winner_stays() {
    let (fixture, _) = started(Joined::ChildrenOrSleep);
    fixture.work();
    fixture.pass(2 * DAY);
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["children", "children"]).into()));
}

#[test]
fn a_wait_drops_no_running_step() {
    for task in [Joined::MailAndSignal, Joined::SleepInStepAndMail] {
        let (fixture, job) = started(task);
        assert_eq!(fixture.work(), [Paused]);
        fixture.signal(job, "a", 1);
        fixture.pass(DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["mail"]).into()), "{task:?}");
    }
}

#[test]
fn a_wait_returns_after_a_step_that_began_while_its_position_was_stored() {
    let (fixture, job) = started(Joined::LateStepAndSignals);
    fixture.signal(job, "a", 1);
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["step", "wait"]).into()));
}

#[test]
fn a_wait_hides_no_error_beside_it() {
    let fixture = Fixture::new(Front::Futures);
    for task in [
        Joined::FailingStepAndSleep,
        Joined::FailingStepBeforeSleep,
        Joined::OwnErrorAndSleep,
        Joined::LateErrorAndSleep,
    ] {
        let job = fixture.queue.enqueue(task).expect("enqueued").id;
        assert_eq!((fixture.work(), fixture.status(job).1), (vec![Dead], "it fails".to_owned()), "{task:?}");
    }
    for (task, end) in [
        (Joined::ReplacedErrorAndSleep, Dead),
        (Joined::HandledErrorAndSleep, Paused),
        (Joined::NestedErrorAndSleep, Paused),
    ] {
        let job = fixture.queue.enqueue(task).expect("enqueued").id;
        assert_eq!(fixture.work(), [end], "{task:?}");
        assert!(fixture.status(job).1.contains("it fails"), "{task:?}: {:?}", fixture.status(job));
    }
}

#[test]
fn a_step_that_has_lost_against_a_signal_is_not_tried_again() {
    let (fixture, job) = started(Joined::AttemptsOrSignal);
    assert!(!fixture.work().contains(&Retried));
    fixture.signal(job, "a", 1);
    fixture.work();
    fixture.pass(DAY);
    assert_eq!(fixture.work(), [Completed]);
    assert_eq!(fixture.take_notes(), ["attempt", "attempt", "attempt", "a", "a"]);
}

#[test]
fn a_wait_that_would_drop_an_unpolled_step_fails_in_the_first_run() {
    let (fixture, job) = started(Joined::SleepBesideUnpolledStep);
    assert_eq!(fixture.work(), [Dead]);
    assert!(
        fixture.status(job).1.contains("the step \"mail\" has begun and is not polled"),
        "{:?}",
        fixture.status(job)
    );
}

#[test]
fn a_wait_that_stays_for_all_rounds_of_a_loop_lets_each_new_one_go_first() {
    let (fixture, job) = started(Joined::Rounds);
    fixture.signal(job, "a", 1);
    assert_eq!(fixture.work(), [Paused]);
    assert_eq!(fixture.job(job).waits().map(|(_, name)| name).collect::<Vec<_>>(), ["deadline", "b"]);
    fixture.signal(job, "b", 1);
    for end in [Paused, Completed] {
        fixture.take_notes();
        fixture.pass(2 * DAY);
        assert_eq!(
            (fixture.work(), fixture.take_notes()),
            (vec![end], names(["a", "b", "deadline", "settled"]).into())
        );
    }
}

#[test]
fn a_signal_that_has_won_against_a_requeued_child_stays_the_winner() {
    for task in [Joined::DeadChildOrSignal, Joined::DeadChildOfRaceOrSignal] {
        let (fixture, job) = started(task);
        assert_eq!(fixture.work(), [Paused, Dead, Dead]);
        fixture.notes.note("repaired");
        fixture.queue.pause_kind(Measure::KIND).expect("an answer");
        fixture.queue.requeue_all(JobFilter::new()).expect("an answer");
        fixture.signal(job, "a", 1);
        fixture.work();
        fixture.queue.resume_kind(Measure::KIND).expect("an answer");
        fixture.work();
        fixture.pass(DAY);
        assert_eq!(
            (fixture.work(), fixture.take_notes()),
            (vec![Completed], names(["repaired", "a", "a"]).into()),
            "{task:?}"
        );
    }
}

#[test]
fn the_end_of_another_wait_shortens_no_backoff() {
    let (fixture, _) = started(Joined::AttemptsAndNap);
    fixture.work();
    fixture.pass(DAY);
    assert_eq!((fixture.work(), fixture.take_notes().len()), (vec![Paused], 3));
    fixture.pass(9 * DAY);
    assert_eq!((fixture.work(), fixture.take_notes().len()), (vec![Paused], 1));
}

#[test]
fn a_late_signal_does_not_move_the_timeout_of_its_wait() {
    let (fixture, job) = started(Joined::TwoTimeouts);
    fixture.work();
    for signal in ["b", "a"] {
        fixture.pass(DAY / 12);
        fixture.signal(job, signal, 1);
    }
    fixture.work();
    assert_eq!(fixture.take_notes(), ["a"]);
}

#[test]
fn a_requeue_from_a_step_keeps_the_step_beside_it_but_not_the_one_around_it() {
    let fixture = Fixture::new(Front::Futures);
    let job = fixture.queue.enqueue(Joined::ChargeAndDraft).expect("enqueued").id;
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], names(["draft", "capture", "publish"]).to_vec()));
    let done = fixture.queue.requeue_workflow(job, RequeueOptions::new().from_step("draft")).expect("an answer");
    assert_eq!(done.forgotten_steps, ["draft", "order", "publish"]);
    assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], names(["draft", "publish"]).to_vec()));
}
