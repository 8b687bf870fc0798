//! Waking jobs whose wait is over, and finishing cancels.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::sql::prelude::*;

const WAKE_BRIEFLY: Text = sql!("wake_briefly").waiting_briefly();

/// Does for these jobs what the table `wake` asks for.
#[derive(Clone, Debug)]
pub(crate) struct Wake {
    pub(crate) jobs: Vec<i64>,
    /// Also for the next jobs in that table, which later transactions than this one have noted.
    pub(crate) after: Option<i64>,
    /// Wait for locked rows, instead of skipping them.
    pub(crate) waits: bool,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Woken {
    /// The IDs and kinds of the jobs that are ready now.
    pub(crate) jobs: Vec<(i64, String)>,
    /// Other jobs of these kinds may start.
    pub(crate) kinds: Vec<String>,
    /// Jobs to ask for again, mostly because they are locked.
    pub(crate) again: Vec<i64>,
    /// It has cancelled descendants, so the next call may get further.
    pub(crate) has_progressed: bool,
    /// Running jobs that were asked to end.
    pub(crate) cancelled: Vec<i64>,
    /// The table may have more jobs, and this is the `after` for them.
    pub(crate) next: Option<i64>,
}

impl Operation for Wake {
    type Output = Woken;
    const TEXT: Text = sql!("wake");
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let text = if self.waits { Self::TEXT } else { WAKE_BRIEFLY };
        vec![Command::new(text, vec![param(&self.jobs), param(self.after)])]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        woken(rows)
    }
}

/// Cancels children with their descendants, also if they are locked.
#[derive(Clone, Debug)]
pub(crate) struct CancelChildren {
    pub(crate) worker: Arc<str>,
    /// The run of their parent.
    pub(crate) id: RunId,
    pub(crate) children: Vec<i64>,
}

impl Operation for CancelChildren {
    type Output = Woken;
    const TEXT: Text = sql!("cancel_children");
    const DOING: &'static str = "cancelling children";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.id.job), param(self.id.run), param(&self.children)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        woken(rows)
    }
}

fn woken(rows: &[Row]) -> Result<Woken, ReadError> {
    let mut woken = Woken::default();
    for row in rows {
        match get::<i32>(row, "answer")? {
            code::wake::MAY_START => match get(row, "job")? {
                Some(job) => woken.jobs.push((job, get(row, "kind")?)),
                None => woken.kinds.push(get(row, "kind")?),
            },
            code::wake::ASK_AGAIN => {
                woken.again.push(get(row, "job")?);
                woken.has_progressed |= get::<Option<&str>>(row, "kind")?.is_some();
            }
            code::wake::CANCEL_REQUESTED => woken.cancelled.push(get(row, "job")?),
            code::wake::NEXT_PAGE => woken.next = get(row, "job")?,
            other => return Err(ReadError::new(format!("answer {other} of a wake"))),
        }
    }
    Ok(woken)
}
