//! Rejects all calls while the schema has a version that this code can't use. Each new call checks
//! again, so the queue works as soon as the schema fits.

use std::time::Instant;

use crate::connection::fault::{Fault, FaultKind};
use crate::schema::check::{CheckVersion, Version};
use crate::sql::statement::AnyStatement;

use super::{QueueEngine, QueuePurpose};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VersionState {
    /// No check has passed yet.
    Unknown,
    Fits,
    /// A check has passed, but the schema may be another one now.
    InDoubt,
}

impl VersionState {
    pub(super) fn doubt(&mut self) {
        if *self == Self::Fits {
            *self = Self::InDoubt;
        }
    }
}

impl QueueEngine {
    /// Only for a call that a refusal would end. Otherwise an unusable schema would be checked
    /// forever.
    pub(super) fn next_version_check(&self) -> Option<(AnyStatement, QueuePurpose)> {
        let is_awaited = !self.waiting.is_empty() || !self.keyed.is_empty() || !self.waiters.is_empty();
        is_awaited.then(|| (CheckVersion.into(), QueuePurpose::Check))
    }

    pub(super) fn version_checked(&mut self, found: &Version) {
        match found.check(self.version != VersionState::Unknown) {
            Ok(()) => self.version = VersionState::Fits,
            Err(error) => self.refuse_all(&error),
        }
    }

    pub(super) fn version_check_failed(&mut self, now: Instant, fault: &Fault) {
        let fault = fault.of_record();
        match fault.kind {
            FaultKind::Fatal(_) => self.refuse_all(&fault.to_error("checking for venturi's tables")),
            _ => _ = self.connection.pause(now),
        }
    }
}
