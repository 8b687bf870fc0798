//! Keeps a costly answer of the database for a moment, so that requests share it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;

/// The ages up to which an answer is used. Each is a multiple of the time that its reading took,
/// so a small queue always shows the present, and a large one is left in peace.
#[derive(Clone, Copy)]
struct Ages {
    /// Up to here, nobody reads it again.
    fresh: Duration,
    /// Up to here, requests get it while it is read again.
    usable: Duration,
}

impl Ages {
    /// Renewals take a twentieth of the time, as the refreshes of a page do.
    const FRESH: u32 = 20;
    /// An answer that takes 10 ms or more outlasts the pause between two refreshes.
    const USABLE: u32 = 300;
    /// Older numbers would mislead.
    const OLDEST: Duration = Duration::from_secs(30);

    fn of(cost: Duration) -> Self {
        Self {
            fresh: cost.saturating_mul(Self::FRESH).min(Self::OLDEST / 2),
            usable: cost.saturating_mul(Self::USABLE).min(Self::OLDEST),
        }
    }
}

pub(crate) struct Kept<T>(Arc<Mutex<Slot<T>>>);

pub(crate) struct Reading {
    changes: u64,
    began: Instant,
}

struct Slot<T> {
    answer: Option<Answer<T>>,
    /// It stays when the answer is forgotten, because it tells what the next reading will cost.
    last_read: Option<T>,
    /// Counts the changes, so that a reading that began before one is thrown away.
    changes: u64,
    is_renewing: bool,
}

struct Answer<T> {
    value: T,
    began: Instant,
    ages: Ages,
}

impl<T: Clone + Send + 'static> Kept<T> {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Mutex::new(Slot { answer: None, last_read: None, changes: 0, is_renewing: false })))
    }

    /// Waits for `read` only if there is no usable answer, and the last one was cheap.
    pub(crate) async fn get(
        &self,
        read: impl Future<Output = T> + Send + 'static,
        is_costly: fn(&T) -> bool,
    ) -> Option<T> {
        let usable = self.younger_than(|ages| ages.usable);
        if usable.is_none() && !self.slot().last_read.as_ref().is_some_and(is_costly) {
            return Some(self.read(read).await);
        }
        if self.younger_than(|ages| ages.fresh).is_none() {
            self.renew(read);
        }
        usable
    }

    /// Never waits. An answer that is older than `age` is returned, and renewed for a later call.
    pub(crate) fn latest(&self, age: Duration, read: impl Future<Output = T> + Send + 'static) -> Option<T> {
        let latest = self.slot().answer.as_ref().map(|it| (it.value.clone(), it.began.elapsed()));
        if latest.as_ref().is_none_or(|(_, elapsed)| *elapsed >= age) {
            self.renew(read);
        }
        latest.map(|(value, _)| value)
    }

    /// Call it before a reading whose answer you want to [`keep`](Self::keep).
    #[expect(clippy::disallowed_methods, reason = "only the age of an answer depends on it")]
    pub(crate) fn begin(&self) -> Reading {
        Reading { changes: self.slot().changes, began: Instant::now() }
    }

    pub(crate) fn keep(&self, Reading { changes, began }: Reading, value: T) {
        let mut slot = self.slot();
        slot.last_read = Some(value.clone());
        if slot.changes == changes {
            slot.answer = Some(Answer { value, began, ages: Ages::of(began.elapsed()) });
        }
    }

    pub(crate) fn forget(&self) {
        let mut slot = self.slot();
        slot.answer = None;
        slot.changes += 1;
    }

    async fn read(&self, read: impl Future<Output = T>) -> T {
        let reading = self.begin();
        let value = read.await;
        self.keep(reading, value.clone());
        value
    }

    fn younger_than(&self, age: fn(Ages) -> Duration) -> Option<T> {
        let slot = self.slot();
        slot.answer.as_ref().filter(|it| it.began.elapsed() < age(it.ages)).map(|it| it.value.clone())
    }

    /// Without tokio nothing runs in the background, and an answer just grows too old.
    fn renew(&self, read: impl Future<Output = T> + Send + 'static) {
        let Ok(runtime) = Handle::try_current() else { return };
        if std::mem::replace(&mut self.slot().is_renewing, true) {
            return;
        }
        let kept = Self(Arc::clone(&self.0));
        runtime.spawn(async move {
            kept.read(read).await;
            kept.slot().is_renewing = false;
        });
    }

    fn slot(&self) -> MutexGuard<'_, Slot<T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    const HOUR: Duration = Duration::from_secs(3_600);

    async fn with_answer(fresh: Duration, usable: Duration) -> Kept<u8> {
        let kept = Kept::new();
        kept.read(ready(1)).await;
        kept.slot().answer.as_mut().unwrap().ages = Ages { fresh, usable };
        kept
    }

    #[tokio::test]
    async fn a_request_waits_only_if_the_answer_is_too_old_or_forgotten() {
        let fresh = with_answer(HOUR, HOUR).await;
        assert_eq!(fresh.get(pending(), |_| false).await, Some(1));
        assert!(!fresh.slot().is_renewing);
        fresh.forget();
        assert_eq!(fresh.get(ready(2), |_| false).await, Some(2));

        let usable = with_answer(Duration::ZERO, HOUR).await;
        assert_eq!(usable.get(pending(), |_| false).await, Some(1));
        assert!(usable.slot().is_renewing);

        assert_eq!(with_answer(Duration::ZERO, Duration::ZERO).await.get(ready(2), |_| false).await, Some(2));
    }

    #[tokio::test]
    async fn no_request_waits_for_a_costly_answer() {
        let kept = with_answer(HOUR, HOUR).await;
        kept.forget();
        assert_eq!(kept.get(pending(), |_| true).await, None);
        assert!(kept.slot().is_renewing);
    }

    #[tokio::test]
    async fn a_reading_that_began_before_a_change_is_not_kept() {
        let kept = Kept::new();
        kept.read(async { kept.forget() }).await;
        assert!(kept.slot().answer.is_none());
    }
}
