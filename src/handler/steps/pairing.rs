//! Pairs the tasks of a replay with the children that an earlier run has enqueued.
//!
//! A handler makes its list of tasks again in each run, and the list may have changed. So the
//! journal has a fingerprint of each child's task, which outlasts the child.
//!
//! The type of the tasks may have changed, too. So the journal also says which fields it had.
//!
//! The fingerprints have an entry apart from that of the children, because workers of schema 50
//! read exactly three numbers there.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::error::{Error, ErrorKind};
use crate::hash::Hash;
use crate::job::fingerprint::{Field, Fingerprint};
use crate::job::info::JobInfo;

/// The most fields that are stored. Only a flattened map has more, because each key is a field.
const MAX_FIELDS: usize = 10_000;

/// The tasks that a handler has passed in this run.
pub(crate) struct GivenTasks {
    pub(super) kind: &'static str,
    pub(super) formerly: &'static [&'static str],
    pub(super) fingerprints: Vec<Fingerprint>,
}

/// The tasks of the children, as the journal has them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StoredTasks {
    kind: String,
    /// For each field, one hash of its values in all tasks. `None`: there are too many fields.
    fields: Option<BTreeMap<Field, u64>>,
    /// The hash of each task, in the order of the children.
    tasks: Vec<u64>,
}

/// For each task, the position of its child. Or the reason why a task has none.
pub(crate) struct Pairs(Result<Vec<usize>, Error>);

impl GivenTasks {
    pub(super) fn to_stored(&self) -> StoredTasks {
        StoredTasks {
            kind: self.kind.to_owned(),
            fields: Some(self.fields()).filter(|fields| fields.len() <= MAX_FIELDS),
            tasks: self.fingerprints.iter().map(|task| task.hash(|_| true).0).collect(),
        }
    }

    /// `stored` is `None` if a worker of schema 50 or older has enqueued the children.
    pub(super) fn pair(&self, step: &str, children: usize, stored: Option<&StoredTasks>) -> Pairs {
        let tasks = self.fingerprints.len();
        let by_position = || Vec::from_iter(0..tasks);
        let positions = match stored {
            None if tasks == children => Ok(by_position()),
            None => Err(format!("it has {tasks} tasks now, but an earlier run has enqueued {children} children")),
            Some(StoredTasks { kind, .. }) if kind != self.kind && !self.formerly.contains(&kind.as_str()) => {
                Err(format!(
                    "its tasks have the kind {:?}, but its children have {kind:?}; if you have renamed the kind, \
                     keep the old name in `formerly`",
                    self.kind
                ))
            }
            Some(stored) => match self.equal_children(stored) {
                Ok(positions) => Ok(positions),
                Err(_) if self.has_only_lost_fields(stored) => Ok(by_position()),
                Err(nth) => Err(format!(
                    "task {nth} of {tasks} equals none of the children that an earlier run has enqueued, or \
                     only those of other tasks"
                )),
            },
        };
        Pairs(positions.map_err(|problem| {
            let what = format!(
                "the tasks of the step {step:?} have changed: {problem}; make this list in a step, so that each \
                 run has the same"
            );
            Error::new(ErrorKind::Config, what)
        }))
    }

    /// Equal tasks get their children in order. The error is the number of a task without a child.
    fn equal_children(&self, stored: &StoredTasks) -> Result<Vec<usize>, usize> {
        let mut free = BTreeMap::<u64, VecDeque<usize>>::new();
        for (position, task) in stored.tasks.iter().enumerate() {
            free.entry(*task).or_default().push_back(position);
        }
        let is_old = |field| stored.fields.as_ref().is_none_or(|fields| fields.contains_key(&field));
        let mut take = |task: &Fingerprint| free.get_mut(&task.hash(is_old).0)?.pop_front();
        self.fingerprints.iter().zip(1..).map(|(task, nth)| take(task).ok_or(nth)).collect()
    }

    /// Without a field that was removed or renamed, no task has the hash of its child. But the list
    /// is the same if each remaining field has the same values in the same order.
    fn has_only_lost_fields(&self, stored: &StoredTasks) -> bool {
        let (fields, Some(before)) = (self.fields(), &stored.fields) else { return false };
        self.fingerprints.len() == stored.tasks.len()
            && before.iter().all(|(field, values)| fields.get(field).is_none_or(|now| now == values))
    }

    fn fields(&self) -> BTreeMap<Field, u64> {
        let mut fields = BTreeMap::new();
        for (task, position) in self.fingerprints.iter().zip(0..) {
            for (field, value) in task.fields() {
                let values = fields.entry(field).or_default();
                *values = Hash(*values).number(position).number(value).0;
            }
        }
        fields
    }
}

impl Pairs {
    /// The child of each task, from all children in their stored order.
    pub(crate) fn children_of_tasks(self, children: &[JobInfo]) -> Result<Vec<JobInfo>, Error> {
        let paired: Option<_> = self.0?.into_iter().map(|position| children.get(position).cloned()).collect();
        paired.ok_or_else(|| Error::defect("a step has fewer ends than children"))
    }
}
