//! `children` and `children_or_cancel`.

use std::time::SystemTime;

use super::steps::{admit, store_part, watch};
use super::waits::{Standing, wait};
use crate::handler::outcome::TaskError;
use crate::handler::queries::children::ChildrenPage;
use crate::handler::steps::children::{Range, ReadTasks, check_all_there, read_tasks};
use crate::handler::steps::pairing::Pairs;
use crate::handler::steps::{Part, Step};
use crate::job::crash::Moment;
use crate::job::ended::{Attaches, Ended};
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::job::wait::{Cause, Limit, Wait};

pub(crate) async fn children<'a, T: Task>(
    step: &Step,
    tasks: impl IntoIterator<Item: Into<Submit<'a, T>>>,
    or_cancel: bool,
) -> Result<Vec<JobInfo>, TaskError> {
    let name = &*step.name;
    let check = async {
        let rest = if or_cancel { Rest::IfOneIsDead } else { Rest::Never };
        let (ends, pairs) = ends(step, name, |are_new| read_tasks(name, tasks, are_new), rest).await?;
        if ends.wait {
            step.cancel(if ends.has_dead { ends.rest } else { Vec::new() }).await?;
            return Ok(Standing::Blocked(vec![Wait {
                or_dead: or_cancel && !ends.has_dead,
                has_cancelled: or_cancel && ends.has_dead,
                ..Wait::new(Cause::Children, name, Limit::Never)
            }]));
        }
        let children = step.decoded(pairs.children_of_tasks(&ends.jobs))?;
        store_ends(step, name, &ends.jobs).await?;
        Ok(Standing::Over(children, last_end(&ends.jobs)))
    };
    wait(step, check).await
}

/// The results of children that have ended. Each replay would find the same failures, so these are permanent.
pub(crate) fn results<T: Attaches>(name: &str, children: &[JobInfo]) -> Result<Vec<T::Attachment>, TaskError> {
    let result = |child: &JobInfo| {
        let which = || format!("job {}, a child of the step {name:?}", child.id);
        match child.end() {
            Ok(Ended::Completed(result)) => Ok(result),
            Ok(_) => {
                let note = child.note.as_deref().unwrap_or("it has no result");
                Err(TaskError::permanent(format!("{}, is {}: {note}", which(), child.status)))
            }
            Err(error) => Err(TaskError::retryable(format!("{}: {error}", which()))),
        }
    };
    children.iter().map(result).collect()
}

/// When a wait needs the IDs of the children that have not ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rest {
    Never,
    IfOneIsDead,
    Always,
}

/// Enqueues the children unless they are stored. Says how they stand, and which one each task has.
pub(super) async fn ends(
    step: &Step,
    name: &str,
    tasks: impl FnOnce(bool) -> ReadTasks,
    rest: Rest,
) -> Result<(ChildrenPage, Pairs), TaskError> {
    let stored = step.children(name)?;
    let (range, tasks) = match stored {
        Some(range) => (range, tasks(false)?.0),
        None => {
            let running = admit(step).await?;
            let (tasks, jobs) = tasks(true)?;
            let answer = watch(&running, step.enqueue(name, &tasks, jobs)?).await;
            let answer =
                answer.map_err(|error| if error.is_refusal() { TaskError::permanent(error) } else { error.into() });
            let range = step.enqueued(name, answer?)?;
            step.pass(Moment::AfterStore);
            (range, tasks)
        }
    };
    let pairs = step.pair(name, range, &tasks);
    Ok((read_ends(step, name, range, stored.is_none(), rest).await?, pairs))
}

async fn read_ends(
    step: &Step,
    name: &str,
    range: Range,
    are_new: bool,
    rest: Rest,
) -> Result<ChildrenPage, TaskError> {
    if let Some(jobs) = step.fixed_ends(name)? {
        return Ok(ChildrenPage { jobs, ..ChildrenPage::default() });
    }
    let (.., count) = range;
    let ends = if are_new && count > 0 && rest != Rest::Always {
        // They are new. If they end before the pause is stored, the job is woken at once.
        ChildrenPage { wait: true, ..ChildrenPage::default() }
    } else {
        step.read_ends(range, rest != Rest::Never).await?
    };
    if !ends.wait {
        // A failover may have lost children that this run has stored, together with their step. The next run finds out.
        let is_final = !are_new;
        check_all_there(name, range, &ends.jobs)
            .map_err(|error| if is_final { TaskError::permanent(error) } else { error.into() })?;
    } else if step.has_ends(name) {
        store_part(step, name, Part::Reopened).await?;
    }
    Ok(ends)
}

/// Copies the ends into the journal, so that a replay needs no other row.
pub(super) async fn store_ends(step: &Step, name: &str, jobs: &[JobInfo]) -> Result<(), TaskError> {
    for part in step.parts_of_ends(name, jobs)? {
        step.check_capacity()?;
        store_part(step, name, part).await?;
    }
    step.keep_ends(name);
    Ok(())
}

pub(super) fn last_end(jobs: &[JobInfo]) -> SystemTime {
    jobs.iter().filter_map(|job| job.finished_at).max().unwrap_or(SystemTime::UNIX_EPOCH)
}
