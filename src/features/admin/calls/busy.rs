//! Waiting a moment for the jobs of a batch whose rows another transaction holds.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::queue::runner::Runner;
use crate::sql::prelude::{Command, Operation, PendingNotifications, ReadError, Row, Text};

/// How long requests give way.
const LONGEST_WAIT: Duration = Duration::from_secs(3);

/// A queue takes about that long for so many tries.
const MOST_TRIES: u32 = 60;

/// One transaction may hold rows of each batch. So a call waits no more when it has waited in vain this often.
const MOST_IN_VAIN: u32 = 2;

type Answers<T> = Vec<(i64, Touched<T>)>;

/// The waits of one call.
///
/// Each claim locks its job, and so does each request that signals it. The statements make further requests give way.
#[derive(Debug, Default)]
pub(crate) struct BusyWaits {
    in_vain: AtomicU32,
}

impl BusyWaits {
    /// For a caller that has limited its waits. It does not wait at all if one wait could take longer.
    pub(crate) fn within(timeout: Duration) -> Self {
        Self { in_vain: AtomicU32::new(if timeout < LONGEST_WAIT { MOST_IN_VAIN } else { 0 }) }
    }

    /// Changes these jobs. Those that are busy are tried again, until none has become free for a moment.
    pub(crate) async fn change<T: Clone, O>(
        &self,
        queue: &impl Runner,
        mut touch: Touch,
        change: impl Fn(Touch) -> O,
    ) -> Result<Answers<T>, Error>
    where
        O: Operation<Output: AsRef<[(i64, Touched<T>)]>>,
    {
        let mut answers = Answers::new();
        if touch.ids.is_empty() {
            return Ok(answers);
        }
        let mut output = queue.run(change(touch.clone())).await?;
        loop {
            let (busy, done): (Answers<T>, Answers<T>) = output.as_ref().iter().cloned().partition(is_busy);
            answers.extend(done);
            if busy.is_empty() || self.in_vain.load(Ordering::Relaxed) >= MOST_IN_VAIN {
                answers.extend(busy);
                return Ok(answers);
            }
            touch.retain(&BTreeSet::from_iter(busy.iter().map(|(id, _)| *id)));
            // The answer about a chain names its current job.
            let successors = Vec::from_iter(busy.iter().map(|(id, _)| *id).filter(|id| !touch.ids.contains(id)));
            touch.ids.extend(successors);
            let are_all_busy = |output: &O::Output| output.as_ref().iter().all(is_busy);
            let again = WhileBusy { operation: change(touch.clone()), are_all_busy, tries: AtomicU32::new(1) };
            match queue.run(again).await {
                Ok(later) if !are_all_busy(&later) => output = later,
                // The queue's timeout may be shorter than that moment.
                Err(error) if error.kind() != ErrorKind::Unavailable || !error.has_met_lock() => return Err(error),
                _ => {
                    self.in_vain.fetch_add(1, Ordering::Relaxed);
                    answers.extend(busy);
                    return Ok(answers);
                }
            }
        }
    }
}

fn is_busy<T>((_, answer): &(i64, Touched<T>)) -> bool {
    matches!(answer, Touched::Busy)
}

/// A statement that is sent again while all its jobs are busy, but only for a moment.
#[derive(Debug)]
pub(crate) struct WhileBusy<O: Operation> {
    pub(crate) operation: O,
    are_all_busy: fn(&O::Output) -> bool,
    tries: AtomicU32,
}

impl<O: Operation> Operation for WhileBusy<O> {
    type Output = O::Output;
    const TEXT: Text = O::TEXT;
    const WRITES: bool = O::WRITES;

    fn doing(&self) -> &'static str {
        self.operation.doing()
    }

    fn commands(&self) -> Vec<Command<'_>> {
        self.operation.commands()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        self.operation.read(rows)
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        self.operation.read_all(results)
    }

    fn should_retry(&self, output: &Self::Output) -> bool {
        (self.are_all_busy)(output) && self.tries.fetch_add(1, Ordering::Relaxed) < MOST_TRIES
    }

    fn announce(&self, output: &Self::Output, notifications: &mut PendingNotifications) {
        self.operation.announce(output, notifications);
    }

    fn is_batch(&self) -> bool {
        self.operation.is_batch()
    }
}
