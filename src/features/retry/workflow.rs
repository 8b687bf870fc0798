//! The options and the result of `requeue_workflow`.

use super::outcomes::RequeueOutcome;
use crate::job::id::JobId;

/// How [`requeue_workflow`](crate::blocking::Queue::requeue_workflow) repairs a dead or cancelled job.
///
/// ```
/// use venturi::workflow::RequeueOptions;
///
/// let retry_the_import = RequeueOptions::new().dead_children();
/// let what_would_be_lost = RequeueOptions::new().from_step("draft").dry_run();
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct RequeueOptions {
    pub(crate) step: Option<String>,
    pub(crate) keeps_signals: bool,
    pub(crate) has_children: bool,
    pub(crate) is_dry_run: bool,
}

impl RequeueOptions {
    /// The job continues where it has ended, as after `requeue`.
    pub fn new() -> Self {
        Self::default()
    }

    /// Requeues the dead children that the job has waited for last, and theirs. It then waits for them again.
    ///
    /// Cancelled children come back only if `children_or_cancel` has cancelled them for a dead sibling, or if their parent is cancelled.
    pub fn dead_children(self) -> Self {
        Self { has_children: true, ..self }
    }

    /// Forgets this step or wait, and all that were stored after it. **Their effects happen again**, also those of `step_in`.
    ///
    /// It also forgets the signals that those waits have read, so that an old approval doesn't
    /// approve a new draft. The steps and waits within the work of this step are forgotten with
    /// it. A step that began before this one had ended stays, as in `join!`.
    /// The forgotten entries stay in the journal, under other names.
    pub fn from_step(self, name: impl Into<String>) -> Self {
        Self { step: Some(name.into()), ..self }
    }

    /// With [`from_step`](Self::from_step), the job gets the signals again that it had read, and those that came too late.
    /// Use it for payments and messages.
    pub fn keep_signals(self) -> Self {
        Self { keeps_signals: true, ..self }
    }

    /// Changes nothing, and only reports what the call would do.
    pub fn dry_run(self) -> Self {
        Self { is_dry_run: true, ..self }
    }
}

/// The result of [`requeue_workflow`](crate::blocking::Queue::requeue_workflow).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RequeuedWorkflow {
    /// The outcome for the job itself. A dry run can't foresee a conflict.
    pub outcome: RequeueOutcome,
    /// The steps and waits that are forgotten, oldest first.
    pub forgotten_steps: Vec<String>,
    /// The name of each signal that is forgotten, oldest first.
    pub forgotten_signals: Vec<String>,
    /// How many children the forgotten steps had enqueued. When the job repeats these steps, it
    /// enqueues its children again as new jobs, even those that have completed.
    pub forgotten_children: u64,
    /// The children and further descendants that are requeued.
    pub children: Vec<JobId>,
    /// Dead children that stay dead, because their parent has gone on without them. `from_step` can take it back to them.
    pub passed_children: Vec<JobId>,
}

impl RequeuedWorkflow {
    pub(crate) fn new(outcome: RequeueOutcome) -> Self {
        Self {
            outcome,
            forgotten_steps: Vec::new(),
            forgotten_signals: Vec::new(),
            forgotten_children: 0,
            children: Vec::new(),
            passed_children: Vec::new(),
        }
    }
}
