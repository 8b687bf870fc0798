//! The names of the steps of a run. A name is taken only while its step runs or is stored.
//!
//! So a step that has failed can be tried again. A step in a transaction is stored only by its commit, which `commits.rs` follows.

use std::collections::{BTreeMap, BTreeSet};

use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::job::task::problem_of_name;
use crate::limits::MAX_STEP_NAME;
use crate::text::quoted;

#[derive(Default)]
pub(super) struct Names {
    taken: BTreeMap<String, Use>,
    /// Several waits may have the same children.
    children: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Use {
    /// The name is free again when the step ends like this.
    Running,
    /// Its result was sent to the server, which has not confirmed it.
    Unconfirmed,
    /// A wait keeps its name from the start, because its deadline is stored under it.
    Stored,
}

/// Refuses names that can't be stored.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let Some(problem) = problem_of_name(name, MAX_STEP_NAME) else { return Ok(()) };
    let what = format!("the name {} of a step or signal {problem}; choose another one", quoted(name));
    Err(Error::new(ErrorKind::Config, what))
}

pub(crate) fn used_twice(name: &str) -> TaskError {
    let what = format!(
        "the step {name:?} was used before in this run, and is stored or still running; give each effect and each wait a name \
         of its own"
    );
    TaskError::permanent(Error::new(ErrorKind::Config, what))
}

impl Names {
    pub(super) fn take(&mut self, name: &str, used_as: Use) -> Result<(), TaskError> {
        match self.taken.get(name) {
            Some(Use::Running | Use::Stored) => Err(used_twice(name)),
            Some(Use::Unconfirmed) => {
                let what = format!("the step {name:?} may have been stored in this run; the next run finds out");
                Err(Error::new(ErrorKind::Conflict, what).into())
            }
            None => {
                self.set(name, used_as);
                Ok(())
            }
        }
    }

    pub(super) fn set(&mut self, name: &str, used_as: Use) {
        self.taken.insert(name.to_owned(), used_as);
    }

    /// The call of a step has ended, or its future was dropped.
    pub(super) fn end(&mut self, name: &str) {
        if self.taken.get(name) == Some(&Use::Running) {
            self.taken.remove(name);
        }
    }

    pub(super) fn is_taken(&self, name: &str) -> bool {
        self.taken.contains_key(name)
    }

    /// Returns false if the run has named these children before.
    pub(super) fn add_children(&mut self, name: &str) -> bool {
        self.children.insert(name.to_owned())
    }

    pub(super) fn is_of_children(&self, name: &str) -> bool {
        self.children.contains(name)
    }

    pub(super) fn has_children(&self) -> bool {
        !self.children.is_empty()
    }
}
