//! Finds steps whose handler has not committed their transaction. Their effects are lost, so the job must not go on.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Step, Steps};
use crate::error::{Error, ErrorKind};
use crate::features::workflow::queries::steps::{FindSteps, FoundStep, StepAnswer};

/// The steps that are not known to be committed, with their transactions.
#[derive(Default)]
pub(super) struct Commits {
    steps: BTreeMap<Arc<str>, i64>,
    /// A step has been stored since the worker last waited for open transactions.
    has_new: bool,
    /// The last two steps, the later one first.
    latest: [Option<Arc<str>>; 2],
}

impl Steps {
    /// The question about those steps, apart from the ones of this transaction. `None` means that there are none.
    ///
    /// It asks for only one of those, the step before the new one. A rollback to a savepoint can't take an earlier one without it.
    pub(crate) fn find_uncommitted(&self, apart_from: Option<i64>) -> Option<FindSteps> {
        let state = self.state();
        let [_, before] = &state.commits.latest;
        let steps = state
            .commits
            .steps
            .iter()
            .filter(|(name, xid)| Some(**xid) != apart_from || before.as_ref() == Some(*name));
        let steps: Vec<_> = steps.map(|(name, xid)| (Arc::clone(name), *xid)).collect();
        (!steps.is_empty()).then(|| FindSteps { job: self.0.facts.id.job, steps, is_patient: state.commits.has_new })
    }

    pub(crate) fn has_waited_for_commits(&self) {
        self.state().commits.has_new = false;
    }

    /// A step may begin beside an open transaction, which may still be committed. The job can't complete beside one.
    pub(crate) fn judge_commits(&self, found: Vec<FoundStep>, own: Option<i64>, completes: bool) -> Result<(), Error> {
        for FoundStep { name, is_there, is_open } in found {
            let is_own = own.is_some() && self.state().commits.steps.get(&*name) == own.as_ref();
            if !is_there && (completes || is_own || !is_open) {
                let what = format!(
                    "the handler called step_in for {name:?} and continued, but the transaction was not committed"
                );
                return Err(Error::new(ErrorKind::Conflict, what));
            } else if !is_open && !is_own {
                self.state().commits.steps.remove(&*name);
            }
        }
        Ok(())
    }
}

impl Step {
    /// Takes the answer to this step in the handler's transaction, and returns the id of that transaction.
    pub(crate) fn stored_in_transaction(&self, doing: &str, answer: Option<&StepAnswer>) -> Result<i64, Error> {
        match answer {
            Some(&StepAnswer::Stored(xid)) => {
                let commits = &mut self.steps.state().commits;
                commits.steps.insert(Arc::clone(&self.name), xid);
                commits.has_new = true;
                let [last, _] = std::mem::take(&mut commits.latest);
                commits.latest = [Some(Arc::clone(&self.name)), last];
                Ok(xid)
            }
            Some(StepAnswer::Lost) | None => {
                let what = format!("{doing}: this run no longer has the job; roll back, and stop the work");
                Err(Error::new(ErrorKind::ClaimLost, what))
            }
            Some(StepAnswer::Earlier(_) | StepAnswer::Again) => {
                let what =
                    format!("{doing}: an earlier run has stored it meanwhile; roll back, and the next run finds it");
                Err(Error::new(ErrorKind::Conflict, what))
            }
        }
    }
}
