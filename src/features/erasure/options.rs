//! What to erase, and how.

use std::time::Duration;

use super::erased::Erased;
use crate::error::{Error, ErrorKind};
use crate::job::dedup_key::problem_of_key;
use crate::job::lane::Lane;
use crate::job::task::check_kind;

/// Enough for a handler to finish what it does, and to notice the cancellation.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The lane and the options for [`erase_lane_with`](crate::blocking::Queue::erase_lane_with).
///
/// ```
/// use std::time::Duration;
///
/// let erasure = venturi::admin::Erasure::of("customer-42").wait_at_most(Duration::from_secs(600));
/// let preview = erasure.clone().dry_run();
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Erasure {
    pub(crate) lane: String,
    /// Empty means all.
    pub(crate) kinds: Vec<String>,
    pub(crate) is_dry: bool,
    pub(crate) timeout: Duration,
    pub(crate) so_far: Erased,
}

impl Erasure {
    /// Erases the lane with this name in all kinds.
    pub fn of(lane: impl Into<Lane>) -> Self {
        let lane = lane.into().as_str().to_owned();
        Self { lane, kinds: Vec::new(), is_dry: false, timeout: TIMEOUT, so_far: Erased::default() }
    }

    /// Erases the lane only in this kind. Use it if the name means something else in other kinds, and repeat it to name several.
    ///
    /// The children and follow-ups of its jobs are erased whatever their kinds are.
    /// A shared lane is still held in all kinds while the call runs, and its cooldown stays.
    pub fn kind(mut self, kind: impl Into<String>) -> Self {
        self.kinds.push(kind.into());
        self
    }

    /// Changes nothing, and counts what would be erased.
    pub fn dry_run(self) -> Self {
        Self { is_dry: true, ..self }
    }

    /// How long to wait for running jobs, in all. The default is two minutes.
    pub fn wait_at_most(self, patience: Duration) -> Self {
        Self { timeout: patience, ..self }
    }

    /// Goes on where a call with the same options was ended early, and adds to its numbers.
    pub fn after(self, so_far: Erased) -> Self {
        Self { so_far, ..self }
    }

    /// Refuses an empty name, which would match the jobs without a lane. Also refuses to go on from a call with other options, because
    /// its position would skip jobs. For that, it stores the options in `so_far`.
    pub(crate) fn check(&mut self) -> Result<(), Error> {
        let problem = if self.lane.is_empty() { Some("is empty".to_owned()) } else { problem_of_key(&self.lane) };
        if let Some(problem) = problem {
            return Err(Error::new(ErrorKind::Config, format!("erasing a lane: its name {problem}")));
        }
        let options = (self.lane.clone(), self.kinds.clone(), self.is_dry);
        if *self.so_far.options.get_or_insert_with(|| options.clone()) != options {
            let what = "erasing a lane: `after` got the result of a call with another lane, other kinds or another choice of `dry_run`";
            return Err(Error::new(ErrorKind::Config, what));
        }
        self.kinds.iter().try_for_each(|kind| check_kind(kind))
    }
}
