//! Decides for each kind whether a search reads its index from the beginning, or from where the last one has ended.
//!
//! Deleted rows stay at the beginning until a vacuum removes them, which an old snapshot prevents. So a kind whose last full scan was
//! slow is read from a bound. That misses older jobs, such as retries. If such a job is named, it lowers the bound.
//!
//! In other cases the kind *owes* a longer scan, and those get a tenth of the time. After news without IDs and at the poll, it is a full
//! one. If searches have only passed over some jobs, such as locked ones, it goes back to where they began to do so.

use std::cmp::Ordering;
use std::time::{Duration, Instant, SystemTime};

use crate::job::claimed::ClaimedJob;
use crate::job::task::Priority;
use crate::time::later;
use crate::worker::Rules;
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::timer::Timer;

/// A full scan is slow if it takes longer than this, plus that time for each kind.
const SLOW: Duration = Duration::from_micros(150);
const SLOW_FOR_EACH_KIND: Duration = Duration::from_micros(50);

/// The pause after a slow full scan, as a multiple of its time.
pub(super) const PAUSE_FACTOR: u32 = 10;

/// A bound stays this far behind the time of its search, because transactions don't commit in the order of their jobs.
const LATE_COMMITS: Duration = Duration::from_millis(250);

/// By priority: the `created_at` and the ID at which a scan begins. `None` means at the beginning.
pub(super) type Starts = [Option<(SystemTime, i64)>; 3];

pub(super) struct Scans {
    /// Empty in a drain, whose order must not depend on the machine's load. So all its scans are full ones.
    kinds: Vec<Scan>,
    pause: Timer,
}

#[derive(Clone, Default)]
struct Scan {
    starts: Starts,
    /// Where the scan begins that it owes. No search has left a job before that.
    checked: Starts,
    is_owed: bool,
    /// The time of the last full scan, if it was slow.
    slow: Option<Duration>,
}

/// How far back a search reads one kind.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    Bounded(Starts),
    Owed(Starts),
    Full,
}

impl Reach {
    pub(super) fn starts(self) -> Option<Starts> {
        match self {
            Self::Bounded(starts) | Self::Owed(starts) => Some(starts),
            Self::Full => None,
        }
    }
}

impl Scans {
    pub(super) fn new(rules: &Rules) -> Self {
        let kinds = if rules.config.drain.is_some() { 0 } else { rules.kinds.len() };
        Self { kinds: vec![Scan::default(); kinds], pause: Timer::default() }
    }

    /// For the search that is sent now.
    pub(super) fn begin(&mut self, kind: usize, now: Instant) -> Reach {
        let Some(scan) = self.kinds.get_mut(kind) else { return Reach::Full };
        if scan.slow.is_some() && (!scan.is_owed || self.pause.is_running(now)) {
            return Reach::Bounded(scan.starts);
        }
        scan.is_owed = false;
        if scan.slow.is_none() || scan.checked == [None; 3] { Reach::Full } else { Reach::Owed(scan.checked) }
    }

    /// For a search that leaves the owed scans to others.
    pub(super) fn bounds(&self, kind: usize) -> Option<Starts> {
        self.kinds.get(kind).and_then(|scan| scan.slow.and(Some(scan.starts)))
    }

    /// This kind may have a job of any age.
    pub(super) fn owe_full(&mut self, kind: usize) {
        if let Some(scan) = self.kinds.get_mut(kind) {
            scan.checked = [None; 3];
            scan.is_owed = true;
        }
    }

    /// The last search may have passed over jobs of this kind.
    pub(super) fn owe(&mut self, kind: usize) {
        if let Some(scan) = self.kinds.get_mut(kind) {
            scan.is_owed = true;
        }
    }

    /// When the scan can be made, if this kind owes one.
    pub(super) fn owed_at(&self, kind: usize, now: Instant) -> Option<Instant> {
        self.kinds.get(kind)?.is_owed.then(|| self.pause.after(now).unwrap_or(now))
    }

    pub(super) fn end_pause(&mut self) {
        self.pause.stop();
    }

    /// A search of so many kinds, with this one, has taken that long.
    pub(super) fn took(&mut self, kind: usize, reach: Reach, kinds: usize, took: Duration, now: Instant) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        let usual = SLOW + SLOW_FOR_EACH_KIND * u32::try_from(kinds).unwrap_or(u32::MAX);
        let slow = (took > usual).then_some(took);
        let earlier = match reach {
            Reach::Bounded(_) => return,
            Reach::Owed(_) => scan.slow,
            Reach::Full => std::mem::replace(&mut scan.slow, slow),
        };
        // A single slow one may be the fault of a lock or of a busy machine.
        let end = earlier.min(slow).map(|took| later(now, took.saturating_mul(PAUSE_FACTOR)));
        self.pause.set(end.max(self.pause.after(now)));
    }

    /// The next search has to see a job of this age.
    pub(super) fn lower(&mut self, kind: usize, created_at: Option<SystemTime>) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        for start in scan.starts.iter_mut().chain(&mut scan.checked) {
            *start = from(created_at).min(*start);
        }
    }

    /// The server has said where the jobs of this kind begin.
    pub(super) fn set(&mut self, kind: usize, bounds: [Option<SystemTime>; 3]) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        scan.starts = bounds.map(from);
        if !scan.is_owed {
            scan.checked = scan.starts;
        }
    }

    /// A plain search has got these jobs of the kind. It has not read beyond `last`, nor the priorities above its `floor`.
    pub(super) fn advance(
        &mut self,
        kind: usize,
        reply: &ClaimReply,
        priority_floor: i32,
        jobs: &[&ClaimedJob],
        last: Option<&ClaimedJob>,
    ) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        let queues =
            [Priority::High, Priority::Normal, Priority::Low].into_iter().zip(&mut scan.starts).zip(&mut scan.checked);
        for ((priority, start), checked) in queues.skip(usize::try_from(priority_floor).unwrap_or(0)) {
            let first = jobs.iter().find(|job| job.priority == priority);
            *start = match last.map(|last| (last.priority.cmp(&priority), *first.unwrap_or(&last))) {
                Some((Ordering::Less, _)) => break,
                Some((Ordering::Equal, job)) => Some((job.created_at, job.id.job)),
                _ => from(reply.at.and_then(|at| at.checked_sub(LATE_COMMITS))),
            };
            if !scan.is_owed {
                *checked = if reply.saw_more() { from(reply.oldest).max(*checked).min(*start) } else { *start };
            }
        }
    }
}

fn from(created_at: Option<SystemTime>) -> Option<(SystemTime, i64)> {
    created_at.map(|at| (at, i64::MIN))
}
