//! Finds steps whose handler has not committed their transaction. Their effects are lost, so the job must not go on.
//!
//! The handler may repeat such a step instead, as after a serialization failure. It then has to repeat the later ones of that
//! transaction, too, so those are no longer missed.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{RunSteps, Step, used_twice};
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::handler::queries::steps::{FindSteps, FoundStep, StepAnswer, Writer};
use crate::handler::request::{Answer, HandlerRequest};

#[derive(Default)]
pub(super) struct Commits {
    /// The steps that are not known to be committed.
    steps: BTreeMap<Arc<str>, Writer>,
    /// The others. They are checked again before the job completes, because a failover may have lost their commits since.
    committed: BTreeMap<Arc<str>, Writer>,
    /// The method that the handler has called for each step, for error messages.
    methods: BTreeMap<Arc<str>, &'static str>,
    /// A step has been stored since the worker last waited for open transactions.
    has_new: bool,
    /// All steps that were stored in transactions, oldest first.
    in_order: Vec<Arc<str>>,
    /// A step was repeated since the handler last tried to complete the job, so that transaction was rolled back.
    has_begun_again: bool,
    /// The last step of this run that is known to be committed, in any way. A server that has it has all earlier ones.
    last_durable: Option<Arc<str>>,
}

impl Commits {
    pub(super) fn has(&self, name: &str) -> bool {
        self.steps.contains_key(name) || self.committed.contains_key(name)
    }

    /// True if this run has stored any step in a transaction.
    pub(super) fn has_any(&self) -> bool {
        !self.methods.is_empty()
    }

    pub(super) fn last_durable(&self) -> Option<Arc<str>> {
        self.last_durable.clone()
    }

    pub(super) fn set_last_durable(&mut self, name: &Arc<str>) {
        self.last_durable = Some(Arc::clone(name));
    }

    fn add(&mut self, name: &Arc<str>, method: &'static str, writer: Writer) {
        self.forget_rolled_back(name);
        self.steps.insert(Arc::clone(name), writer);
        self.methods.insert(Arc::clone(name), method);
        self.in_order.push(Arc::clone(name));
        self.has_new = true;
    }

    fn judge(&mut self, found: Vec<FoundStep>, own: Option<i64>, completes: bool) -> Result<(), Error> {
        for FoundStep { name, is_there, is_open } in found {
            let is_own = own.is_some() && self.steps.get(&*name).map(|writer| writer.xid) == own;
            if !is_there && (completes || is_own || !is_open) {
                let why = if self.committed.contains_key(&*name) {
                    "the server has lost its commit"
                } else {
                    "the transaction was not committed"
                };
                let method = self.methods.get(&*name).unwrap_or(&"a step");
                let what = format!("the handler called {method} for {name:?} and continued, but {why}");
                return Err(Error::new(ErrorKind::Conflict, what));
            } else if !is_open
                && !is_own
                && let Some((name, writer)) = self.steps.remove_entry(&*name)
            {
                self.set_last_durable(&name);
                self.committed.insert(name, writer);
            }
        }
        Ok(())
    }

    /// Forgets this step, and the later ones of its transaction.
    fn forget_rolled_back(&mut self, name: &str) {
        let Some(xid) = self.steps.get(name).map(|writer| writer.xid) else { return };
        let first = self.in_order.iter().rposition(|it| **it == *name).unwrap_or(self.in_order.len());
        for later in self.in_order.split_off(first) {
            if self.steps.get(&later).is_some_and(|writer| writer.xid == xid) {
                self.steps.remove(&later);
            } else {
                self.in_order.push(later);
            }
        }
        self.has_begun_again = true;
    }
}

impl RunSteps {
    /// The question about those steps, apart from the ones of this transaction. `None` means that there are none.
    ///
    /// It asks for only one of those, the step before the new one. A rollback to a savepoint can't take an earlier one without it.
    pub(crate) fn find_uncommitted(&self, apart_from: Option<i64>, completes: bool) -> Option<FindSteps> {
        let commits = &self.state().commits;
        let before = commits.in_order.iter().nth_back(1);
        let open = commits.steps.iter();
        let open = open.filter(|(name, writer)| Some(writer.xid) != apart_from || before == Some(*name));
        let committed = commits.committed.iter().filter(|_| completes);
        let steps: Vec<_> = open.chain(committed).map(|(name, writer)| (Arc::clone(name), *writer)).collect();
        let is_patient = commits.has_new && !completes;
        let reads_journal = completes || apart_from.is_none();
        (!steps.is_empty()).then_some(FindSteps { job: self.0.facts.id.job, steps, reads_journal, is_patient })
    }

    /// True if a transaction of this run has stored this step, whether it was committed or not.
    pub(crate) fn was_in_transaction(&self, name: &str) -> bool {
        self.state().commits.has(name)
    }

    /// The handler tries to complete the job in its transaction.
    pub(crate) fn begin_completion(&self) {
        self.state().commits.has_begun_again = false;
    }

    pub(crate) fn is_completion_rolled_back(&self) -> bool {
        self.state().commits.has_begun_again
    }

    pub(crate) fn has_waited_for_commits(&self) {
        self.state().commits.has_new = false;
    }

    /// A step may begin beside an open transaction, which may still be committed. The job can't complete beside one.
    pub(crate) fn judge_commits(&self, found: Vec<FoundStep>, own: Option<i64>, completes: bool) -> Result<(), Error> {
        let mut state = self.state();
        let judged = state.commits.judge(found, own, completes);
        let has_committed = !state.commits.committed.is_empty();
        drop(state);
        if has_committed {
            self.note_progress();
        }
        judged
    }
}

impl Step {
    /// Asks how the transaction has ended in which this run has stored a step of the same name. `None` means that there is none.
    ///
    /// Beside the handler's next transaction, the answer may be empty. The unique index then still keeps the step from being stored twice.
    pub(crate) fn find_earlier_try(&self, in_transaction: bool) -> Option<Answer<Vec<FoundStep>>> {
        let state = self.steps.state();
        let writer = *state.commits.steps.get(&self.name).or(state.commits.committed.get(&self.name))?;
        drop(state);
        let steps = vec![(Arc::clone(&self.name), writer)];
        let find = FindSteps { job: self.job(), steps, reads_journal: true, is_patient: true };
        let answer = self.steps.ask(|sender| HandlerRequest::FindSteps(find, sender));
        Some(if in_transaction { self.beside_transaction(answer, Ok(Vec::new())) } else { answer })
    }

    /// Asks the worker about the earlier steps in transactions, before this one begins in the handler's. A failover may have lost them.
    pub(crate) fn find_earlier_commits(&self) -> Option<Answer<Vec<FoundStep>>> {
        let find = FindSteps { is_patient: false, ..self.steps.find_uncommitted(None, false)? };
        let answer = self.steps.ask(|sender| HandlerRequest::FindSteps(find, sender));
        Some(self.beside_transaction(answer, Ok(Vec::new())))
    }

    /// Fails unless that transaction was rolled back.
    pub(crate) fn judge_earlier_try(&self, found: &[FoundStep]) -> Result<(), TaskError> {
        match found.first() {
            Some(FoundStep { is_there: false, is_open: false, .. }) => {
                self.steps.state().commits.forget_rolled_back(&self.name);
                Ok(())
            }
            Some(_) => Err(used_twice(&self.name)),
            None => Ok(()),
        }
    }

    /// Takes the answer to this step in the handler's transaction, and returns the id of that transaction.
    pub(crate) fn stored_in_transaction(
        &self,
        method: &'static str,
        doing: &str,
        answer: &Result<Writer, StepAnswer>,
    ) -> Result<i64, Error> {
        match *answer {
            Ok(writer) => {
                self.steps.state().commits.add(&self.name, method, writer);
                Ok(writer.xid)
            }
            Err(StepAnswer::Lost) => {
                let what = format!("{doing}: this run no longer has the job; roll back, and stop the work");
                Err(Error::new(ErrorKind::ClaimLost, what))
            }
            Err(_) => {
                self.keep_name(super::Use::Unconfirmed);
                let what = format!("{doing}: it is stored already; roll back, and the next run finds it");
                Err(Error::new(ErrorKind::Conflict, what))
            }
        }
    }
}
