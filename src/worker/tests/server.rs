//! A model of the database without SQL. It does what the heads of the SQL files say.

mod choosing;
pub(crate) mod claiming;
mod control;
mod keyed;
pub(crate) mod lanes;
mod lingering;
mod live;
pub(crate) mod marks;
pub(crate) mod schedules;
mod settling;
pub(crate) mod snapshot;
mod turns;
mod window;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use serde_json::value::RawValue;

use crate::features::retention::queries::Sweep;
use crate::features::throughput::queries::EndedRuns;
use crate::handler::queries::wake::{Wake, Woken};
use crate::handler::queries::{Checkpoint, History};
use crate::job::id::RunId;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::queue::queries::keyed::EnqueueKeyed;
use crate::queue::queries::{CopyJobs, InsertJobs, NewId, ReserveIds, ReservedIds};
use crate::schema::check::{CheckVersion, Version};
use crate::schema::setup::{CheckSetup, Problem, Setup};
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::statement::{AnyStatement, Reply};
use crate::text::Json;
use crate::worker::promotion::queries::{Promote, Promoted};
use crate::worker::queries::advance_mark::AdvanceMark;
use crate::worker::queries::busy_kinds::{WatchBusyKinds, Watched};
use crate::worker::queries::exchange::{Exchanged, SettleAndClaim};
use crate::worker::queries::next_work::{NextWork, WorkAhead};
use crate::worker::queries::own_claims::OwnClaims;
use crate::worker::queries::peers::{HoldRank, ListPeers};
use crate::worker::queries::renew::Renew;
use crate::worker::queries::window::{CheckWindow, RecordStarts, RecordWait};
use crate::worker::recovery::queries::{Recover, Stale};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Ready,
    Scheduled,
    Claimed { by: String, expires: Duration },
}

#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) kind: &'static str,
    pub(crate) priority: Priority,
    pub(crate) created: Duration,
    pub(crate) visible: Duration,
    /// The latest start, until a run has ended.
    pub(crate) start_by: Option<Duration>,
    pub(crate) claimed: Duration,
    pub(crate) state: State,
    pub(crate) run_count: i32,
    pub(crate) failures: i32,
    /// How many claims in a row have run out.
    pub(crate) losses: i16,
    pub(crate) deferred_run: Option<i32>,
    pub(crate) ahead_run: Option<i32>,
    pub(crate) undecoded: Option<Undecoded>,
    pub(crate) batch_limit: Option<usize>,
    pub(crate) payload: String,
    pub(crate) carry: Option<String>,
    pub(crate) key: Option<String>,
    pub(crate) trace: Option<String>,
    /// Empty means that it has none, and counts for the limits of its kind.
    pub(crate) lane: Option<String>,
    pub(crate) cancel_requested: bool,
    /// When it finished, if it has.
    pub(crate) ended: Duration,
    /// Changes with each change that matters to a queue that merges tasks into this job.
    version: u64,
}

/// The columns of a job that workers could not read.
#[derive(Clone, Debug)]
pub(crate) struct Undecoded {
    by: BTreeSet<String>,
    since: Duration,
    at: Duration,
    until: Duration,
}

impl Row {
    fn is_claimed(&self) -> bool {
        matches!(self.state, State::Claimed { .. })
    }

    pub(crate) fn waits_for_reader(&self) -> bool {
        self.state == State::Scheduled && self.undecoded.as_ref().is_some_and(|mark| mark.until == self.visible)
    }

    /// A worker has made it ready before its time, in order to try if it can read it.
    fn is_offered(&self) -> bool {
        self.state == State::Ready && self.undecoded.as_ref().is_some_and(|mark| mark.since == self.visible)
    }

    /// Empty if it has none.
    fn lane(&self) -> &str {
        self.lane.as_deref().unwrap_or_default()
    }

    /// True if it counts for this lane of that kind.
    fn is_in(&self, kind: &str, lane: &str) -> bool {
        self.lane() == lane && (self.kind == kind || lane.starts_with('/'))
    }

    /// It was claimed after its latest start.
    fn is_too_late(&self) -> bool {
        self.start_by.is_some_and(|at| at < self.claimed)
    }

    /// It was fetched ahead, and its start is not stored.
    pub(crate) fn is_ahead(&self) -> bool {
        self.ahead_run == Some(self.run_count)
    }

    pub(crate) fn is_of(&self, run: i32, worker: &str) -> bool {
        self.run_count == run && matches!(&self.state, State::Claimed { by, .. } if by == worker)
    }
}

/// The end of a run: which run, by which worker, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) id: RunId,
    pub(crate) by: String,
    pub(crate) what: &'static str,
}

/// A rule that this server breaks, to show that a test notices it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// A result is stored even if another worker has the job now.
    NoFence,
    /// A job disappears when it is retried.
    LosesRetried,
    /// A claim ignores the caps of kinds.
    IgnoresCapacity,
    /// A settlement does not say that jobs wait in its lanes.
    SilentEnd,
}

#[derive(Debug, Default)]
pub(crate) struct Server {
    pub(crate) now: Duration,
    pub(crate) live: live::Live,
    /// Finished jobs, and how each of them ended.
    pub(crate) finished: BTreeMap<i64, (Row, &'static str)>,
    /// The ends of runs.
    pub(crate) journal: Vec<Entry>,
    /// Changes to jobs between their runs: job, number of runs so far, and the change.
    pub(crate) events: Vec<(i64, i32, &'static str)>,
    /// Jobs that were deleted when they completed, or by a cleanup.
    pub(crate) discarded: BTreeSet<i64>,
    /// The jobs of calls that are remembered, by kind and once key, and until when they are.
    pub(crate) once: BTreeMap<(String, String), (i64, Duration)>,
    /// Those of them whose period is over, and whose job had not ended then.
    pub(crate) once_over: BTreeSet<(String, String)>,
    pub(crate) policies: BTreeMap<&'static str, crate::job::policy::Policy>,
    pub(crate) paused_kinds: BTreeSet<String>,
    pub(crate) lanes: lanes::LanesModel,
    turns: turns::Turns,
    pub(crate) schedules: BTreeMap<String, schedules::ScheduleRow>,
    /// The conditions of some kinds that a worker must know to claim them.
    pub(crate) kind_needs: BTreeMap<String, i32>,
    pub(crate) claims: Vec<(Duration, RunId, String, Priority)>,
    pub(crate) marks: marks::Marks,
    /// Live rows that other transactions have locked. A handler that completes its job in a transaction does this.
    pub(crate) locked: BTreeSet<i64>,
    /// Live rows that the server can't return, for example because of a damaged page.
    pub(crate) unreadable: BTreeSet<i64>,
    /// The jobs that may be [offered](Row::is_offered), so that no claim has to read all.
    offered: BTreeSet<i64>,
    /// How many old finished jobs cleanups will find besides those in `finished`.
    pub(crate) to_delete: u64,
    pub(crate) sweeps: Vec<(Duration, Sweep)>,
    /// How many old jobs another program keeps.
    pub(crate) foreign_history: u32,
    swept_until: Option<f64>,
    /// Jobs that have paused for a signal.
    pub(crate) waiting: BTreeSet<i64>,
    /// Jobs whose signals were sent.
    pub(crate) signalled: BTreeSet<i64>,
    /// The ends of the cooldowns that workers have sent. Claims ignore them here.
    pub(crate) cooldowns: Vec<Duration>,
    /// How many items each row of output has, by its run and its last number.
    pub(crate) output: BTreeMap<(RunId, i64), usize>,
    pub(crate) progress: Vec<u64>,
    /// The reports of ended runs.
    pub(crate) throughput: Vec<(Duration, EndedRuns)>,
    /// The live workers, with their declared kinds.
    pub(crate) workers: BTreeMap<String, BTreeSet<String>>,
    /// When the row of each worker expires.
    expiries: BTreeMap<String, Duration>,
    /// The schedules that each worker has named, with the hashes of their definitions.
    pub(crate) announced: BTreeMap<String, BTreeMap<String, i64>>,
    /// When an expired worker can be removed.
    pub(crate) removal: Duration,
    pub(crate) late_heartbeats: usize,
    /// What a check of the setup finds.
    pub(crate) problems: Vec<Problem>,
    /// The version of the schema and its `compatible_from`, unless they are those of this code.
    pub(crate) other_version: Option<(i32, i32)>,
    pub(crate) flaw: Option<Flaw>,
    next_id: i64,
    versions: u64,
}

pub(crate) fn json(text: &str) -> Json {
    RawValue::from_string(text.to_owned()).unwrap()
}

pub(crate) fn new_job(kind: &'static str) -> NewJob {
    NewJob::new(kind.into(), Priority::Normal, json("null"))
}

/// Seconds from `now` to `at`.
fn seconds_to(at: Duration, now: Duration) -> f64 {
    at.as_secs_f64() - now.as_secs_f64()
}

/// The due time of a job that is enqueued now.
fn due(job: &NewJob, now: Duration) -> Duration {
    let at = |at: SystemTime| at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    job.due_at.map_or(now + Duration::from_secs_f64(job.delay.max(0.0)), |it| at(it).max(now))
}

/// The latest start of a job with this due time.
fn start_by(job: &NewJob, due: Duration) -> Option<Duration> {
    job.start_within.map(|wait| due + Duration::from_secs_f64(wait))
}

/// A test has only a few kinds, so their names are never freed.
fn kind_name(name: &str) -> &'static str {
    const KINDS: [&str; 5] = ["a", "b", "fast", "slow", "slower"];
    KINDS.into_iter().find(|kind| *kind == name).unwrap_or_else(|| Box::leak(name.to_owned().into_boxed_str()))
}

impl Server {
    pub(crate) fn enqueue(&mut self, kind: &'static str, priority: Priority, delay: Duration) -> i64 {
        let due = self.now + delay;
        self.insert(&NewJob { priority, ..new_job(kind) }, due)
    }

    fn insert(&mut self, job: &NewJob, due: Duration) -> i64 {
        let id = self.next_id();
        self.insert_as(id, job, self.now, due);
        id
    }

    /// The job was enqueued at this time, in a transaction that is committed now.
    pub(crate) fn commit_late(&mut self, job: &NewJob, enqueued: Duration) {
        let id = self.next_id();
        self.insert_as(id, job, enqueued, due(job, enqueued));
    }

    fn insert_as(&mut self, id: i64, job: &NewJob, created: Duration, due: Duration) {
        let row = Row {
            kind: kind_name(&job.kind),
            priority: job.priority,
            created,
            visible: due,
            start_by: start_by(job, due),
            claimed: Duration::ZERO,
            state: if due > created { State::Scheduled } else { State::Ready },
            run_count: 0,
            failures: 0,
            losses: 0,
            deferred_run: None,
            undecoded: None,
            ahead_run: None,
            batch_limit: None,
            payload: job.payload.get().to_owned(),
            carry: None,
            key: job.dedup_key.clone(),
            trace: job.trace.clone(),
            lane: job.lane.clone(),
            cancel_requested: false,
            ended: Duration::ZERO,
            version: self.next_version(),
        };
        self.live.insert(id, row);
    }

    fn clock(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + self.now
    }

    fn next_id(&mut self) -> i64 {
        self.next_id += 1;
        self.next_id
    }

    fn finish_as(&mut self, id: i64, row: Row, how: &'static str) {
        self.finished.insert(id, (Row { ended: self.now, ..row }, how));
    }

    fn next_version(&mut self) -> u64 {
        self.versions += 1;
        self.versions
    }

    /// How many jobs have been enqueued.
    pub(crate) fn enqueued(&self) -> usize {
        usize::try_from(self.next_id).unwrap()
    }

    pub(crate) fn execute(&mut self, statement: &AnyStatement) -> Reply {
        if let Some(SettleAndClaim { settle, claim }) = statement.get() {
            Reply::new::<SettleAndClaim>(Exchanged {
                freed_kinds: settle.as_ref().map(|settle| self.freed_kinds(settle, claim.as_ref())).unwrap_or_default(),
                unread: Default::default(),
                successors: Default::default(),
                settled: settle.as_ref().map(|settle| self.settle(settle)).unwrap_or_default(),
                claim: claim.as_ref().map(|claim| self.claim(claim)),
            })
        } else if let Some(mark) = statement.get::<AdvanceMark>() {
            Reply::new::<AdvanceMark>(self.advance_mark(mark))
        } else if let Some(stale) = statement.get::<Stale>() {
            Reply::new::<Stale>(self.stale(stale))
        } else if let Some(recover) = statement.get::<Recover>() {
            Reply::new::<Recover>(self.recover(recover))
        } else if let Some(promote) = statement.get::<Promote>() {
            self.promote(promote)
        } else if let Some(asked) = statement.get::<NextWork>() {
            Reply::new::<NextWork>(self.next_work(asked))
        } else if let Some(renew) = statement.get::<Renew>() {
            let renewed = self.renew(renew);
            let at = (!renewed.is_empty()).then(|| self.clock());
            Reply::new::<Renew>((renewed, at))
        } else if let Some(held) = statement.get::<OwnClaims>() {
            Reply::new::<OwnClaims>(self.held(held))
        } else if let Some(check) = statement.get::<CheckWindow>() {
            Reply::new::<CheckWindow>(self.check_window(check))
        } else if let Some(starts) = statement.get::<RecordStarts>() {
            Reply::new::<RecordStarts>(self.record_starts(starts))
        } else if let Some(wait) = statement.get::<RecordWait>() {
            Reply::new::<RecordWait>(self.record_wait(wait))
        } else if let Some(checkpoint) = statement.get::<Checkpoint>() {
            Reply::new::<Checkpoint>(self.checkpoint(checkpoint))
        } else if statement.is::<History>() {
            Reply::new::<History>(Vec::new())
        } else if let Some(enqueue) = statement.get::<InsertJobs>() {
            Reply::new::<InsertJobs>(self.enqueue_all(enqueue))
        } else if let Some(keyed) = statement.get::<EnqueueKeyed>() {
            Reply::new::<EnqueueKeyed>(keyed.rows.iter().map(|job| self.enqueue_keyed(job)).collect())
        } else if statement.is::<CheckVersion>() {
            Reply::new::<CheckVersion>(self.schema_version())
        } else if statement.is::<CheckSetup>() {
            Reply::new::<CheckSetup>(Setup {
                problems: self.problems.clone(),
                version_fits: self.other_version.is_none(),
            })
        } else if let Some(Wake { jobs, after, .. }) = statement.get() {
            let missed = self.signalled.iter().copied().filter(|_| after.is_some());
            Reply::new::<Wake>(self.wake(&jobs.iter().copied().chain(missed).collect::<Vec<_>>()))
        } else if statement.is::<Notify>() {
            // The world decides who hears it.
            Reply::new::<Notify>(true)
        } else if statement.is::<ShowInterest>() {
            Reply::new::<ShowInterest>(Vec::new())
        } else if let Some(WatchBusyKinds { kinds, horizon, .. }) = statement.get() {
            // The world knows which kinds are busy.
            let is_due = kinds.iter().any(|kind| self.due(kind).next().is_some());
            let next_due = if is_due { Some(0.0) } else { self.next_due(kinds).filter(|seconds| seconds <= horizon) };
            Reply::new::<WatchBusyKinds>(Watched { next_due, ..Watched::default() })
        } else if statement.is::<ListPeers>() {
            Reply::new::<ListPeers>(Vec::new())
        } else if statement.is::<HoldRank>() {
            Reply::new::<HoldRank>(())
        } else if statement.is::<Listen>() {
            Reply::new::<Listen>(())
        } else if let Some(ReserveIds(count)) = statement.get() {
            Reply::new::<ReserveIds>(self.reserve(*count))
        } else if let Some(copy) = statement.get::<CopyJobs>() {
            Reply::new::<CopyJobs>(self.copy(copy))
        } else {
            self.inquire(statement)
        }
    }

    fn schema_version(&self) -> Version {
        let (version, compatible_from) = self.other_version.unwrap_or((crate::schema::migration::latest(), 1));
        Version { version, compatible_from, at: self.clock(), installed_at: std::time::UNIX_EPOCH }
    }

    fn enqueue_all(&mut self, enqueue: &InsertJobs) -> Vec<NewId> {
        let jobs: Vec<&NewJob> = enqueue.calls.iter().flat_map(|call| call.rows()).collect();
        jobs.into_iter().map(|job| self.enqueue_new(job)).collect()
    }

    pub(crate) fn enqueue_new(&mut self, job: &NewJob) -> NewId {
        let due = due(job, self.now);
        let id = self.insert(job, due);
        NewId { id, due_in: (due > self.now).then(|| seconds_to(due, self.now)) }
    }

    fn reserve(&mut self, count: i32) -> ReservedIds {
        ReservedIds {
            ids: (0..count).map(|_| self.next_id()).collect(),
            at: i64::try_from(self.now.as_micros()).unwrap(),
        }
    }

    fn copy(&mut self, copy: &CopyJobs) -> Vec<NewId> {
        // The jobs count as enqueued when their numbers were reserved.
        let reserved = Duration::from_micros(copy.numbers.at.unsigned_abs());
        let jobs = copy.numbers.ids.iter().zip(copy.jobs.rows());
        let copied = jobs.map(|(id, job)| {
            let due = due(job, reserved);
            self.insert_as(*id, job, reserved, due);
            NewId { id: *id, due_in: (due > reserved).then(|| seconds_to(due, reserved)) }
        });
        copied.collect()
    }

    /// Makes jobs ready whose signals were sent.
    pub(crate) fn wake(&mut self, jobs: &[i64]) -> Woken {
        let (now, waiting, signalled) = (self.now, &self.waiting, &self.signalled);
        let mut woken = Woken::default();
        for id in waiting {
            let Some(row) = self.live.get_mut(id) else { continue };
            let can_go_on = jobs.contains(id) && signalled.contains(id);
            if can_go_on && self.locked.contains(id) {
                woken.again.push(*id);
            } else if can_go_on && row.state == State::Scheduled {
                (row.state, row.visible) = (State::Ready, now);
                woken.jobs.push((*id, row.kind.to_owned()));
            }
        }
        woken
    }

    fn checkpoint(&mut self, checkpoint: &Checkpoint) -> bool {
        let Checkpoint { worker, id, carry } = checkpoint;
        let Some(row) = self.live.get_mut(&id.job).filter(|row| row.is_of(id.run, worker)) else { return false };
        row.carry = Some(carry.get().to_owned());
        true
    }

    fn promote(&mut self, promote: &Promote) -> Reply {
        let most = usize::try_from(promote.most).unwrap();
        let mut jobs = Vec::new();
        for kind in &promote.kinds {
            let mut due: Vec<(Duration, i64)> = self.due(kind).filter(|(_, id)| !self.locked.contains(id)).collect();
            due.sort_unstable();
            for (_, id) in due.into_iter().take(most) {
                let version = self.next_version();
                let row = self.live.get_mut(&id).unwrap();
                (row.state, row.version) = (State::Ready, version);
                jobs.push((id, kind.to_string()));
            }
        }
        let within = promote.untried_within.unwrap_or(f64::INFINITY);
        let mut untried = self.untried(&promote.kinds, &promote.worker, within);
        untried.retain(|id| !self.locked.contains(id));
        untried.truncate(usize::try_from(promote.most_untried).unwrap());
        self.offered.extend(&untried);
        for &id in &untried {
            let version = self.next_version();
            let row = self.live.get_mut(&id).unwrap();
            (row.state, row.version, row.visible) = (State::Ready, version, row.undecoded.as_ref().unwrap().since);
            jobs.push((id, row.kind.to_owned()));
        }
        let more_due = promote.kinds.iter().any(|kind| self.due(kind).next().is_some());
        Reply::new::<Promote>(Promoted {
            jobs,
            untried,
            earlier: Vec::new(),
            more_due,
            more_untried: !self.untried(&promote.kinds, &promote.worker, within).is_empty(),
            next_due: self.next_due(&promote.kinds).filter(|seconds| *seconds <= promote.horizon),
        })
    }

    /// The jobs that other workers could not read, and this one has not tried.
    fn untried(&self, kinds: &[&'static str], worker: &str, within: f64) -> Vec<i64> {
        let is_untried = |row: &Row| {
            let waits = kinds.contains(&row.kind) && row.state == State::Scheduled && row.visible > self.now;
            let mark = row.undecoded.as_ref().filter(|mark| waits && mark.until == row.visible);
            mark.is_some_and(|mark| !mark.by.contains(worker) && seconds_to(self.now, mark.at) <= within)
        };
        self.live.loose().filter(|(_, row)| is_untried(row)).map(|(id, _)| *id).collect()
    }

    /// The due jobs of a kind.
    fn due<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = (Duration, i64)> + use<'a> {
        let of_kind = self.live.loose().filter(move |(_, row)| row.kind == kind && self.is_due(row));
        of_kind.map(|(id, row)| (row.visible, *id))
    }

    fn is_due(&self, row: &Row) -> bool {
        row.state == State::Scheduled && row.visible <= self.now
    }

    fn next_due(&self, kinds: &[&'static str]) -> Option<f64> {
        let rows = self
            .live
            .loose()
            .filter(|(_, row)| kinds.contains(&row.kind) && row.state == State::Scheduled && row.visible > self.now);
        rows.map(|(_, row)| seconds_to(row.visible, self.now)).min_by(f64::total_cmp)
    }

    fn next_work(&self, asked: &NextWork) -> WorkAhead {
        let loose = || self.live.loose().map(|(_, row)| row);
        let expiry = |row: &Row| match &row.state {
            State::Claimed { by, expires } if *by != *asked.worker && *expires >= self.now => {
                Some(seconds_to(*expires, self.now))
            }
            _ => None,
        };
        let is_scheduled = |id| self.live.get(id).is_some_and(|row| row.state == State::Scheduled);
        WorkAhead {
            wakes: self.waiting.intersection(&self.signalled).any(is_scheduled),
            due: loose().any(|row| asked.kinds.contains(&row.kind) && self.is_due(row))
                || !self.untried(&asked.kinds, &asked.worker, f64::INFINITY).is_empty(),
            stale: self.any_stale(&asked.worker),
            next_due: self.next_due(&asked.kinds).filter(|seconds| *seconds <= asked.horizon),
            next_expiry: loose().filter_map(expiry).min_by(f64::total_cmp),
            at: self.clock(),
        }
    }

    fn renew(&mut self, renew: &Renew) -> Vec<(RunId, bool)> {
        let now = self.now;
        let mut done = Vec::new();
        for (id, lease) in &renew.rows {
            let Some(row) = self.live.get_mut(&id.job).filter(|_| !self.locked.contains(&id.job)) else { continue };
            let ours = row.is_of(id.run, &renew.worker);
            if let (true, State::Claimed { expires, .. }) = (ours, &mut row.state) {
                *expires = now + Duration::from_secs_f64(*lease);
                done.push((*id, row.cancel_requested));
            }
        }
        done
    }

    fn held(&self, held: &OwnClaims) -> Vec<(RunId, bool)> {
        let ours = |row: &Row| matches!(&row.state, State::Claimed { by, .. } if **by == *held.worker);
        let rows =
            self.live.iter().filter(|(_, row)| ours(row)).map(|(id, row)| RunId { job: *id, run: row.run_count });
        let completed = held.runs.iter().filter(|id| self.completed(**id, &held.worker));
        rows.map(|id| (id, false)).chain(completed.map(|id| (*id, true))).collect()
    }

    pub(crate) fn completed(&self, id: RunId, worker: &str) -> bool {
        self.entry(id, worker) == Some("completed")
    }

    /// How a run of this worker has ended. `None` if its job was deleted.
    fn entry(&self, id: RunId, worker: &str) -> Option<&'static str> {
        if self.discarded.contains(&id.job) {
            return None;
        }
        self.journal.iter().rev().find(|entry| entry.id == id && entry.by == worker).map(|entry| entry.what)
    }
}
