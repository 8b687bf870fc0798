//! Holds back the answer to the cancel of a running job, until that job can begin no further step.
//!
//! Its worker may have a reply from just before the cancel, and trusts that for [`CONFIRMED_FOR`]. The notification and other
//! calls don't wait.

use std::collections::VecDeque;
use std::time::Instant;

use super::QueueOutput;
use super::call::CallId;
use crate::limits::CONFIRMED_FOR;
use crate::time::later;

/// The oldest first.
#[derive(Debug, Default)]
pub(super) struct HeldCancels(VecDeque<Held>);

#[derive(Debug)]
struct Held {
    call: CallId,
    until: Instant,
    /// `None` while the call waits for its notification.
    answer: Option<QueueOutput>,
}

impl HeldCancels {
    /// The cancel of this call is committed.
    pub(super) fn hold(&mut self, now: Instant, call: CallId) {
        self.0.push_back(Held { call, until: later(now, CONFIRMED_FOR), answer: None });
    }

    /// Returns the answer, unless it has to wait.
    pub(super) fn let_pass(&mut self, call: CallId, answer: QueueOutput) -> Option<QueueOutput> {
        let Some(held) = self.0.iter_mut().find(|held| held.call == call) else { return Some(answer) };
        held.answer = Some(answer);
        None
    }

    pub(super) fn take_due(&mut self, now: Instant) -> impl Iterator<Item = QueueOutput> {
        self.0.drain(..self.0.partition_point(|held| held.until <= now)).filter_map(|held| held.answer)
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.0.front().map(|held| held.until)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
