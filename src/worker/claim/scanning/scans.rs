//! Decides for each kind where in the index a search begins.
//!
//! Claimed jobs leave dead entries at the beginning of the index, until a vacuum removes them. An
//! old snapshot prevents that. After half an hour of `pg_dump` at 500 jobs a second, each search
//! from the beginning would step over 900,000 of them.
//!
//! So once such a *full scan* was slow, searches go on where the last one has ended, as in keyset
//! pagination. But a job may become ready before that bound: a retry keeps its age, and a locked
//! job may be free again. There are three ways to find it:
//!
//! * If its ID is announced, the worker learns its age, and lowers the bound.
//! * If searches have passed over jobs, the kind *owes* a scan from where they began to do so.
//! * After a notification without IDs and at the poll, it owes a full scan.
//!
//! Owed scans get a tenth of the time. After one of 30 ms, searches keep to their bounds for 300
//! ms.

use std::cmp::Ordering;
use std::time::{Duration, Instant, SystemTime};

use crate::job::claimed::ClaimedJob;
use crate::job::task::Priority;
use crate::time::later;
use crate::worker::Rules;
use crate::worker::claim::priorities::priority_floor::PriorityFloor;
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::timer::Timer;

/// A full scan is slow if it takes longer than this, plus that time for each kind.
const SLOW: Duration = Duration::from_micros(150);
const SLOW_FOR_EACH_KIND: Duration = Duration::from_micros(50);

/// The pause after a slow scan, as a multiple of its time.
pub(in crate::worker::claim) const PAUSE_FACTOR: u32 = 10;

/// A bound stays this far behind the time of its search, because transactions don't commit in the
/// order of their jobs.
const LATE_COMMITS: Duration = Duration::from_millis(250);

/// The `created_at` and the ID at which a scan begins. `None` means at the beginning, and is less
/// than any other start.
type Start = Option<(SystemTime, i64)>;

/// By priority.
pub(in crate::worker::claim) type Starts = [Start; 3];

pub(in crate::worker::claim) struct Scans {
    /// Empty in a test, whose order must not depend on the machine's load. So all its scans are
    /// full ones.
    kinds: Vec<Scan>,
    /// While it runs, no owed scan is made.
    pause: Timer,
}

#[derive(Clone, Default)]
struct Scan {
    /// Where the next search begins.
    starts: Starts,
    /// Where an owed scan begins. No search has left a job before that.
    checked: Starts,
    is_owed: bool,
    /// The time of the last full scan, if it was slow.
    slow: Option<Duration>,
}

/// How far back a search reads one kind.
#[derive(Clone, Copy)]
pub(in crate::worker::claim) enum Reach {
    /// From where the last search has ended.
    Bounded(Starts),
    /// From where searches have begun to pass over jobs.
    Owed(Starts),
    Full,
}

impl Reach {
    pub(in crate::worker::claim) fn starts(self) -> Option<Starts> {
        match self {
            Self::Bounded(starts) | Self::Owed(starts) => Some(starts),
            Self::Full => None,
        }
    }
}

impl Scans {
    pub(in crate::worker::claim) fn new(rules: &Rules) -> Self {
        let kinds = if rules.config.drain.is_some() { 0 } else { rules.kinds.len() };
        Self { kinds: vec![Scan::default(); kinds], pause: Timer::default() }
    }

    /// For the search that is sent now.
    pub(in crate::worker::claim) fn begin(&mut self, kind: usize, now: Instant) -> Reach {
        let Some(scan) = self.kinds.get_mut(kind) else { return Reach::Full };
        // While full scans are fast, there is no reason to risk missing a job.
        if scan.slow.is_none() {
            scan.is_owed = false;
            return Reach::Full;
        }
        if !scan.is_owed || self.pause.is_running(now) {
            return Reach::Bounded(scan.starts);
        }
        scan.is_owed = false;
        if scan.checked == [None; 3] { Reach::Full } else { Reach::Owed(scan.checked) }
    }

    /// For a search of the second connection, which leaves the owed scans to the first.
    pub(in crate::worker::claim) fn bounds(&self, kind: usize) -> Option<Starts> {
        let scan = self.kinds.get(kind)?;
        scan.slow.is_some().then_some(scan.starts)
    }

    /// This kind may have a job of any age.
    pub(in crate::worker::claim) fn owe_full(&mut self, kind: usize) {
        if let Some(scan) = self.kinds.get_mut(kind) {
            scan.checked = [None; 3];
            scan.is_owed = true;
        }
    }

    /// The last search may have passed over jobs of this kind.
    pub(in crate::worker::claim) fn owe(&mut self, kind: usize) {
        if let Some(scan) = self.kinds.get_mut(kind) {
            scan.is_owed = true;
        }
    }

    /// When the scan can be made, if this kind owes one.
    pub(in crate::worker::claim) fn owed_at(&self, kind: usize, now: Instant) -> Option<Instant> {
        let scan = self.kinds.get(kind)?;
        scan.is_owed.then(|| self.pause.after(now).unwrap_or(now))
    }

    pub(in crate::worker::claim) fn end_pause(&mut self) {
        self.pause.stop();
    }

    /// A search of so many kinds, with this one, has taken that long.
    pub(in crate::worker::claim) fn took(
        &mut self,
        kind: usize,
        reach: Reach,
        kinds: usize,
        took: Duration,
        now: Instant,
    ) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        let usual = SLOW + SLOW_FOR_EACH_KIND * u32::try_from(kinds).unwrap_or(u32::MAX);
        let slow = (took > usual).then_some(took);
        let earlier = scan.slow;
        match reach {
            Reach::Bounded(_) => return,
            // It has not read the beginning, so it can't tell if the dead entries there are gone.
            Reach::Owed(_) => {}
            Reach::Full => scan.slow = slow,
        }
        // A single slow scan may be the fault of a lock or of a busy machine. So a pause needs two,
        // and goes by the faster one.
        if let (Some(earlier), Some(slow)) = (earlier, slow) {
            let end = later(now, earlier.min(slow).saturating_mul(PAUSE_FACTOR));
            // It never shortens the pause that another kind has caused.
            self.pause.set(self.pause.after(now).max(Some(end)));
        }
    }

    /// The next search has to see a job of this age.
    pub(in crate::worker::claim) fn lower(&mut self, kind: usize, created_at: Option<SystemTime>) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        for start in scan.starts.iter_mut().chain(&mut scan.checked) {
            *start = start_at(created_at).min(*start);
        }
    }

    /// A search through lanes has said where the jobs of this kind begin.
    pub(in crate::worker::claim) fn set(&mut self, kind: usize, bounds: [Option<SystemTime>; 3]) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        scan.starts = bounds.map(start_at);
        if !scan.is_owed {
            scan.checked = scan.starts;
        }
    }

    /// Moves the bounds after a plain search that has got these jobs of the kind. `stopped_at` is
    /// its last job if it has run out of slots, and `None` if it has read the kind to its end.
    pub(in crate::worker::claim) fn advance(
        &mut self,
        kind: usize,
        reply: &ClaimReply,
        priority_floor: PriorityFloor,
        jobs: &[&ClaimedJob],
        stopped_at: Option<&ClaimedJob>,
    ) {
        let Some(scan) = self.kinds.get_mut(kind) else { return };
        let at_end = start_at(reply.at.and_then(|at| at.checked_sub(LATE_COMMITS)));
        let priorities = [Priority::High, Priority::Normal, Priority::Low];
        let queues = priorities.into_iter().zip(scan.starts.iter_mut().zip(&mut scan.checked));
        // The search has not read the priorities that its floor leaves out.
        for (priority, (start, checked)) in queues.skip(priority_floor.index()) {
            *start = match stopped_at.map(|last| (last, last.priority.cmp(&priority))) {
                // It has stopped before this priority.
                Some((_, Ordering::Less)) => break,
                // It has stopped within this priority. The next search begins at its first job,
                // and not at its last, in case it has passed over a locked one between them.
                Some((last, Ordering::Equal)) => {
                    let first = jobs.iter().copied().find(|job| job.priority == priority).unwrap_or(last);
                    Some((first.created_at, first.id.job))
                }
                Some((_, Ordering::Greater)) | None => at_end,
            };
            // The start of an owed scan stays until that scan is made.
            if scan.is_owed {
                continue;
            }
            *checked = if reply.saw_more() {
                // It has left some of its candidates, and those may be as old as the oldest one.
                start_at(reply.oldest).max(*checked).min(*start)
            } else {
                *start
            };
        }
    }
}

/// The start before all jobs of this age.
fn start_at(created_at: Option<SystemTime>) -> Start {
    created_at.map(|at| (at, i64::MIN))
}
