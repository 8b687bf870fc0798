//! Notices when the server's clock is set.
//!
//! A clock that is behind may have been further behind, and so was set ahead, too.
//! Then the leases of live workers run out at once, until each worker has renewed its own. So this worker compares the
//! time in each reply with the time that has passed here. A delay, such as a slow reply or a process that was stopped,
//! only makes the comparison less strict.

use std::time::{Duration, Instant, SystemTime};

use crate::sql::notification::Notification;
use crate::time::later;

/// Two clocks may drift apart by one part in 25. Good clocks drift by one part in 10,000, and a clock that is being
/// corrected by one in 2,000.
const DRIFT: u32 = 25;

/// A notification that is at most this late counts as immediate. Then its relative time is better, because it never
/// makes a worker look too early.
const AT_ONCE: Duration = Duration::from_millis(20);

/// A smaller jump hardly shortens a lease.
const MARGIN: Duration = Duration::from_millis(100);

#[derive(Debug, Default)]
pub(crate) struct ServerClock {
    heard: Option<Heard>,
}

/// The server's clock showed the time `at` at some moment between the two others.
#[derive(Debug)]
struct Heard {
    sent: Instant,
    at: SystemTime,
    answered: Instant,
}

impl ServerClock {
    /// Compares the time in a reply. Returns true if the clock was set.
    pub(super) fn hear(&mut self, sent: Instant, now: Instant, at: SystemTime) -> bool {
        let ahead = self.latest_at(now).and_then(|latest| at.duration_since(latest).ok());
        let behind = self.earliest_at(sent).and_then(|earliest| earliest.duration_since(at).ok());
        let jumped = ahead.or(behind).is_some_and(|step| step > MARGIN);
        // A slow reply says less than an earlier quick one.
        if jumped || self.latest_at(sent).is_none_or(|latest| at <= latest) {
            self.heard = Some(Heard { sent, at, answered: now });
        }
        jumped
    }

    /// The latest time that the clock can show now, unless it was set.
    fn latest_at(&self, now: Instant) -> Option<SystemTime> {
        let Heard { sent, at, .. } = self.heard.as_ref()?;
        let passed = now.saturating_duration_since(*sent);
        at.checked_add(passed + passed / DRIFT)
    }

    /// The earliest such time. `None` for a statement that was sent before the last reply came.
    fn earliest_at(&self, sent: Instant) -> Option<SystemTime> {
        let Heard { at, answered, .. } = self.heard.as_ref()?;
        let passed = sent.checked_duration_since(*answered)?;
        at.checked_add(passed - passed / DRIFT)
    }

    /// The time until the server's clock shows a multiple of this period. It is too long rather than too short.
    pub(crate) fn until_multiple_of(&self, period: Duration, now: Instant) -> Duration {
        let Some(Heard { at, answered, .. }) = &self.heard else { return period };
        let shown =
            at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default() + now.saturating_duration_since(*answered);
        let since = shown.as_nanos() % period.as_nanos().max(1);
        period - Duration::from_nanos(u64::try_from(since).unwrap_or_default())
    }

    /// The time here at which the server's clock shows this time.
    fn here(&self, time: SystemTime) -> Option<Instant> {
        let Heard { at, answered, .. } = self.heard.as_ref()?;
        Some(later(*answered, time.duration_since(*at).unwrap_or_default()))
    }

    /// When the jobs of a notification are due. The notification comes with the commit, which may be long after it was
    /// written.
    pub(super) fn due_here(&self, now: Instant, notification: &Notification) -> Instant {
        let if_at_once = later(now, notification.due_in);
        let known = notification.due_at.and_then(|at| self.here(at));
        known.filter(|at| later(*at, AT_ONCE) < if_at_once).unwrap_or(if_at_once)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: fn(u64) -> Duration = Duration::from_secs;
    const MS: fn(u64) -> Duration = Duration::from_millis;

    /// Takes replies as the times of sending, arrival and the server, in milliseconds. Returns for each whether it
    /// shows a jump.
    fn jumps(answers: &[(u64, u64, u64)]) -> Vec<bool> {
        #[expect(clippy::disallowed_methods, reason = "some instant to count from")]
        let start = Instant::now();
        let mut clock = ServerClock::default();
        let hear = |(sent, now, at): &(u64, u64, u64)| {
            clock.hear(start + MS(*sent), start + MS(*now), SystemTime::UNIX_EPOCH + S(1_000_000) + MS(*at))
        };
        answers.iter().map(hear).collect()
    }

    #[test]
    fn a_clock_that_is_set_ahead_is_noticed_at_the_first_answer() {
        assert_eq!(
            jumps(&[(0, 1, 1), (5, 6, 6), (30_000, 30_001, 32_000), (30_002, 30_003, 32_002)]),
            [false, false, true, false]
        );
    }

    #[test]
    fn a_clock_that_is_set_back_and_later_right_has_jumped_twice() {
        assert_eq!(jumps(&[(0, 1, 50_000), (5, 6, 6), (10, 11, 11), (20, 21, 50_020)]), [false, true, false, true]);
    }

    #[test]
    fn clocks_that_drift_apart_have_not_jumped() {
        let drifting = |nth: u64| (nth * 30_000, nth * 30_000 + 1, nth * 30_600);
        assert_eq!(jumps(&[0, 1, 2, 3, 100].map(drifting)), [false; 5]);
    }

    #[test]
    fn a_process_that_was_stopped_between_question_and_answer_sees_no_jump() {
        // The process stops before the statement has left, before the reply was read, and between two replies.
        assert_eq!(
            jumps(&[(0, 9_000, 9_000), (9_001, 9_002, 9_002), (9_003, 20_000, 9_004), (50_000, 50_001, 50_001)]),
            [false; 4]
        );
    }

    #[test]
    fn a_slow_answer_does_not_make_later_ones_less_telling() {
        assert_eq!(jumps(&[(0, 1, 1), (2, 9_000, 8_999), (9_001, 9_002, 14_000)]), [false, false, true]);
    }
}
