//! Waits beside other waits and steps, in one future.

use std::pin::pin;

use futures_lite::future::{or, try_zip, zip};
use futures_util::future::try_join_all;
use venturi::JournalEvent::{Completed, Dead, Paused, Retried};
use venturi::r#async::Steps;
use venturi::{Attempts, Context};

use super::*;

#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "joined")]
pub(super) enum Joined {
    TwoSleeps,
    ManySleeps,
    TwoSignals,
    ChildrenOrSleep,
    MailAndSignal,
    /// The handler returns the error of the wait first.
    FailingStepAndSleep,
    HandledErrorAndSleep,
    OwnErrorAndSleep,
    LateErrorAndSleep,
    SleepInStepAndMail,
    AttemptsOrSignal,
    SleepBesideUnpolledStep,
}

/// Lets other futures go on for some milliseconds.
async fn linger() {
    tokio::time::sleep(Duration::from_millis(50)).await;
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
            Self::HandledErrorAndSleep => zip(nap("a"), async { fail().await.is_ok() }).await.0?,
            Self::OwnErrorAndSleep => zip(nap("a"), async { Err::<(), _>(TaskError::permanent("it fails")) }).await.1?,
            Self::LateErrorAndSleep => return Err((zip(nap("a"), linger()).await, TaskError::permanent("it fails")).1),
            Self::SleepInStepAndMail => _ = try_zip(context.step("outer", || nap("a")), mail).await?,
            Self::AttemptsOrSignal => {
                let attempts = Attempts::at_most(9).backoff(Backoff::new(DAY, DAY));
                let book =
                    context.step_with("book", attempts, || async { Err::<(), _>(notes.note("attempt").to_string()) });
                winner = Some(or(async { book.await.map(|_| "book") }, signal("a")).await?);
            }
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

fn started(task: Joined) -> (Place, JobId) {
    let place = Place::new(Front::Futures);
    let job = place.queue.enqueue(task).expect("enqueued").id;
    (place, job)
}

#[test]
fn joined_sleeps_pass_together() {
    for task in [Joined::TwoSleeps, Joined::ManySleeps] {
        let (place, _) = started(task);
        assert_eq!(place.work(), [Paused]);
        place.pass(DAY);
        assert_eq!(place.work(), [Completed], "{task:?}");
    }
}

#[test]
fn each_signal_of_a_select_wakes_the_job_and_the_winner_stays() {
    let (place, job) = started(Joined::TwoSignals);
    assert_eq!(place.work(), [Paused]);
    place.signal(job, "b", 1);
    assert_eq!(place.work(), [Paused]);
    place.signal(job, "a", 1);
    // As if its transaction had begun earlier.
    place.value("UPDATE journal SET at = at - interval '1 hour' WHERE note = 'a'");
    place.pass(DAY);
    assert_eq!((place.work(), place.take_notes()), (vec![Completed], names(["b", "b"]).into()));
}

#[test]
fn children_end_a_select_with_a_sleep_and_the_winner_stays() {
    let (place, _) = started(Joined::ChildrenOrSleep);
    place.work();
    place.pass(2 * DAY);
    assert_eq!((place.work(), place.take_notes()), (vec![Completed], names(["children", "children"]).into()));
}

#[test]
fn a_wait_drops_no_running_step() {
    for task in [Joined::MailAndSignal, Joined::SleepInStepAndMail] {
        let (place, job) = started(task);
        assert_eq!(place.work(), [Paused]);
        place.signal(job, "a", 1);
        place.pass(DAY);
        assert_eq!((place.work(), place.take_notes()), (vec![Completed], names(["mail"]).into()), "{task:?}");
    }
}

#[test]
fn a_wait_hides_no_error_beside_it() {
    for task in [Joined::FailingStepAndSleep, Joined::OwnErrorAndSleep, Joined::LateErrorAndSleep] {
        let (place, job) = started(task);
        assert_eq!((place.work(), place.status(job).1), (vec![Dead], "it fails".to_owned()), "{task:?}");
    }
    assert_eq!(started(Joined::HandledErrorAndSleep).0.work(), [Paused]);
}

#[test]
fn a_step_that_has_lost_against_a_signal_is_not_tried_again() {
    let (place, job) = started(Joined::AttemptsOrSignal);
    assert!(!place.work().contains(&Retried));
    place.signal(job, "a", 1);
    place.work();
    place.pass(DAY);
    assert_eq!(place.work(), [Completed]);
    assert_eq!(place.take_notes(), ["attempt", "attempt", "attempt", "a", "a"]);
}

#[test]
fn a_wait_that_would_drop_an_unpolled_step_fails_in_the_first_run() {
    let (place, job) = started(Joined::SleepBesideUnpolledStep);
    assert_eq!(place.work(), [Dead]);
    assert!(place.status(job).1.contains("the step \"mail\" has begun and is not polled"), "{:?}", place.status(job));
}
