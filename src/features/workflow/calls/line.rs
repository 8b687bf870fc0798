//! Lets a future wait in line among concurrent steps and waits. `steps/scheduler.rs` has the order.

use std::collections::BTreeSet;
use std::future::poll_fn;
use std::task::Poll;

use crate::handler::outcome::TaskError;
use crate::handler::steps::Step;
use crate::handler::steps::scheduler::{Ahead, Rank, Ticket};
use crate::job::wait::Wait;

/// A future that was woken and not polled in so many rounds is stuck. A combinator may poll only some of its futures at a time.
pub(super) const POLLS: usize = 64;

/// Runs all that a future does for this step.
#[cfg(feature = "async")]
pub(crate) async fn attend<T>(step: &Step, call: impl Future<Output = Result<T, TaskError>>) -> Result<T, TaskError> {
    let mut call = std::pin::pin!(call);
    let result = poll_fn(|context| {
        let _polled = step.enter(context.waker().clone());
        call.as_mut().poll(context)
    })
    .await;
    step.returns(result)
}

/// Returns when all before it have gone, apart from those that are stuck. Returns these.
pub(super) async fn wait_in_line(step: &Step, rank: Rank, blocked_on: Vec<Wait>) -> BTreeSet<Ticket> {
    let mut stuck = BTreeSet::new();
    if !step.is_future() {
        return stuck;
    }
    step.line_up(rank, blocked_on);
    let mut changes = None;
    // After a pause, nothing goes on.
    while rank != Rank::Blocked || !step.steps.pauses() {
        if let Some(ahead) = step.wait_for_next(&stuck) {
            if is_polled(step, &ahead).await {
                poll_fn(|_| if step.is_waiting_for(&ahead) { Poll::Pending } else { Poll::Ready(()) }).await;
            } else {
                stuck.insert(ahead.ticket);
            }
        } else if changes.replace(step.changes()) == changes {
            break;
        } else {
            // A future beside this one may be new, and not polled yet. So a whole round has to pass without a change.
            yield_now().await;
        }
    }
    stuck
}

/// Returns when the futures beside this one have come as far as they can, so that the run knows all
/// their positions.
pub(super) async fn let_others_replay(step: &Step) {
    wait_in_line(step, Rank::Retries, Vec::new()).await;
    step.line_up(Rank::Busy, Vec::new());
}

async fn is_polled(step: &Step, ahead: &Ahead) -> bool {
    for _ in 0..POLLS {
        yield_now().await;
        if step.was_polled(ahead) {
            return true;
        }
    }
    false
}

/// Pauses the job for these waits when nothing else can go on. Returns the error for the handler.
pub(super) async fn block(step: &Step, mut waits: Vec<Wait>) -> TaskError {
    let checked = match step.check_capacity() {
        Ok(()) if step.is_future() => {
            step.check_stuck(&wait_in_line(step, Rank::Blocked, std::mem::take(&mut waits)).await)
        }
        checked => checked,
    };
    checked.err().unwrap_or_else(|| step.pause_for(waits))
}

pub(super) async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
