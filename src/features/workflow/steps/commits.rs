//! Finds steps whose handler has not committed their transaction. Their effects are lost, so the job must not go on.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Step, Steps};
use crate::error::{Error, ErrorKind};
use crate::features::workflow::queries::steps::{FindSteps, FoundStep, StepAnswer, Writer};

#[derive(Default)]
pub(super) struct Commits {
    /// The steps that are not known to be committed.
    steps: BTreeMap<Arc<str>, Writer>,
    /// The others. They are checked again before the job completes, because a failover may have lost their commits since.
    committed: BTreeMap<Arc<str>, Writer>,
    /// A step has been stored since the worker last waited for open transactions.
    has_new: bool,
    /// The last two steps, the later one first.
    latest: [Option<Arc<str>>; 2],
}

impl Steps {
    /// The question about those steps, apart from the ones of this transaction. `None` means that there are none.
    ///
    /// It asks for only one of those, the step before the new one. A rollback to a savepoint can't take an earlier one without it.
    pub(crate) fn find_uncommitted(&self, apart_from: Option<i64>, completes: bool) -> Option<FindSteps> {
        let commits = &self.state().commits;
        let [_, before] = &commits.latest;
        let open = commits.steps.iter();
        let open = open.filter(|(name, writer)| Some(writer.xid) != apart_from || before.as_ref() == Some(*name));
        let committed = commits.committed.iter().filter(|_| completes);
        let steps: Vec<_> = open.chain(committed).map(|(name, writer)| (Arc::clone(name), *writer)).collect();
        let is_patient = commits.has_new && !completes;
        (!steps.is_empty()).then_some(FindSteps { job: self.0.facts.id.job, steps, completes, is_patient })
    }

    pub(crate) fn has_waited_for_commits(&self) {
        self.state().commits.has_new = false;
    }

    /// A step may begin beside an open transaction, which may still be committed. The job can't complete beside one.
    pub(crate) fn judge_commits(&self, found: Vec<FoundStep>, own: Option<i64>, completes: bool) -> Result<(), Error> {
        let commits = &mut self.state().commits;
        for FoundStep { name, is_there, is_open } in found {
            let is_own = own.is_some() && commits.steps.get(&*name).map(|writer| writer.xid) == own;
            if !is_there && (completes || is_own || !is_open) {
                let why = if commits.committed.contains_key(&*name) {
                    "the server has lost its commit"
                } else {
                    "the transaction was not committed"
                };
                let what = format!("the handler called step_in for {name:?} and continued, but {why}");
                return Err(Error::new(ErrorKind::Conflict, what));
            } else if !is_open && !is_own {
                commits.committed.extend(commits.steps.remove_entry(&*name));
            }
        }
        Ok(())
    }
}

impl Step {
    /// Takes the answer to this step in the handler's transaction, and returns the id of that transaction.
    pub(crate) fn stored_in_transaction(&self, doing: &str, answer: Option<&StepAnswer>) -> Result<i64, Error> {
        match answer {
            Some(&StepAnswer::Stored(writer)) => {
                let commits = &mut self.steps.state().commits;
                commits.steps.insert(Arc::clone(&self.name), writer);
                commits.has_new = true;
                let [last, _] = std::mem::take(&mut commits.latest);
                commits.latest = [Some(Arc::clone(&self.name)), last];
                Ok(writer.xid)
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
