//! Ends a run where a crash test wants it.

use std::sync::Arc;

use crate::handler::report::{ReportGuard, RunEnd, RunReport};
use crate::job::crash::{Crashes, Moment};

pub(crate) const CRASHED: &str = "a crash test has interrupted the run";

pub(crate) struct Crasher {
    pub(super) crashes: Arc<Crashes>,
    pub(super) kind: &'static str,
    pub(super) report_guard: ReportGuard,
}

impl Crasher {
    pub(crate) fn pass(&self, moment: Moment) {
        self.pass_beside(moment, false);
    }

    pub(crate) fn note_nested(&self, step: &str) {
        if let Some(switch) = self.crashes.switch() {
            switch.note_nested(self.kind, step);
        }
    }

    pub(crate) fn note_unasked(&self, step: &str) {
        if let Some(switch) = self.crashes.switch() {
            switch.note_unasked(self.kind, step);
        }
    }

    pub(crate) fn note_undecodable(&self, error: &str) {
        if let Some(switch) = self.crashes.switch() {
            switch.note_undecodable(self.kind, error);
        }
    }

    /// A crash is a failure of the job, and a deployment is none.
    pub(super) fn end(&self) -> RunEnd {
        if self.crashes.switch().is_some() { RunEnd::Aborted } else { RunEnd::Crashed }
    }

    /// Nothing more of the run is stored, and the handler unwinds without a message. So its open transactions roll back.
    pub(crate) fn pass_beside(&self, moment: Moment, drops_work: bool) {
        if self.crashes.pass(self.kind, moment, drops_work) {
            self.report_guard.clone().report(RunReport::new(self.end()));
            std::panic::resume_unwind(Box::new(CRASHED));
        }
    }
}
