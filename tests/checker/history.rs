//! The history of a play, as its handlers, its producer and its operator have recorded it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::SystemTime;

use venturi::{CancelReason, CancellationToken, JournalEvent, Priority, SignalOutcome};

use super::names::Names;
use super::oracle::{Ban, Breach};
use super::policy::Policies;
use super::task::{Carry, Origin};
use super::views::{Claim, JobRow, Snapshot};
use super::workload::{Action, Batch, Caps, Erase, Kind, Merging, Op, Setup, Status, Verb, WorkerSpec, is_shared};

/// The server runs on this machine, so this is its clock.
pub(super) type Time = SystemTime;

pub(super) fn now() -> Time {
    SystemTime::now()
}

#[derive(Debug, Default)]
pub(super) struct History {
    pub(super) setup: Setup,
    /// The actions so far, and when each began.
    pub(super) actions: Vec<(Time, Action)>,
    /// By kind.
    pub(super) policies: Vec<Policies>,
    /// By the number in their names.
    pub(super) workers: Vec<WorkerLog>,
    /// By [`Origin::Producer`].
    pub(super) tasks: Vec<Enqueue>,
    /// The jobs that a later task was merged into.
    pub(super) merged: BTreeSet<i64>,
    pub(super) calls: Vec<Call>,
    /// Each ID that was postponed, with the time from the call to the earliest due time.
    pub(super) postponed: Vec<(i64, Range<Time>)>,
    /// By the first job of a chain, oldest first.
    pub(super) bans: BTreeMap<i64, Vec<Ban>>,
    /// The first jobs of the chains whose keys `push_or_start` has taken.
    pub(super) replaced: BTreeSet<i64>,
    /// When each job was last seen dead and not cancelled.
    pub(super) seen_dead: BTreeMap<i64, Time>,
    pub(super) signals: Vec<Signal>,
    /// In the order in which they were sent. None is sent before the last one has its answer.
    pub(super) messages: Vec<Message>,
    /// New workers have the second version of the handler.
    pub(super) is_second_version: bool,
    /// By the job, its life and the name of the line.
    pub(super) markers: BTreeMap<(i64, i64, String), Marker>,
    pub(super) cooldowns: Vec<Cooldown>,
    /// When each [`Action::Lift`] began and ended.
    pub(super) lifts: Vec<Range<Time>>,
    /// Without dry runs.
    pub(super) erasures: Vec<ErasureLog>,
    pub(super) schedule: ScheduleLog,
    /// By job and number.
    pub(super) runs: BTreeMap<(i64, u32), Run>,
    /// The worker and the runs of each call of a batch handler.
    pub(super) batches: Vec<(usize, Vec<(i64, u32)>)>,
    /// The index of each run in `batches`.
    pub(super) batch_of: BTreeMap<(i64, u32), usize>,
    /// The calls that have failed as a whole.
    pub(super) failed_calls: BTreeSet<usize>,
    /// When runs have paused for a wait, by job and number. Each is known once a later run has begun.
    pub(super) pauses: BTreeMap<(i64, u32), Time>,
    /// How many runs and lines have begun.
    pub(super) progress: usize,
    /// Each job as it was last seen.
    pub(super) seen: BTreeMap<i64, JobRow>,
    /// Handlers wait for this token.
    pub(super) gate: CancellationToken,
    /// Faults that were seen at once.
    pub(super) breaches: Vec<Breach>,
}

#[derive(Debug, Default)]
pub(super) struct WorkerLog {
    pub(super) spec: WorkerSpec,
    pub(super) names: Names,
    /// The kinds that had a worker already when this one started.
    pub(super) joined: BTreeSet<Kind>,
    pub(super) started: bool,
    pub(super) gone: bool,
    pub(super) lost_connections: BTreeSet<&'static str>,
}

#[derive(Debug)]
pub(super) struct Enqueue {
    pub(super) batch: Arc<Batch>,
    pub(super) nth: usize,
    /// `None` after a rollback.
    pub(super) job: Option<i64>,
    /// An earlier task had the same once key.
    pub(super) repeats: Option<usize>,
    /// Its dedup key has led it to the job of an earlier task.
    pub(super) has_met: bool,
    /// Its transaction stayed open while later tasks were committed, so those may start first.
    pub(super) may_be_passed: bool,
    pub(super) began: Time,
    pub(super) ended: Time,
}

/// An admin call for one job, or for all of a kind.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) verb: Verb,
    pub(super) kind: Kind,
    pub(super) job: Option<i64>,
    /// It has said that it cancelled all that it covers.
    pub(super) has_cancelled: bool,
    /// How many jobs a call for all has requeued.
    pub(super) requeued: u64,
    pub(super) began: Time,
    pub(super) ended: Time,
}

#[derive(Debug)]
pub(super) struct Signal {
    pub(super) job: i64,
    pub(super) life: i64,
    pub(super) line: usize,
    /// Which of the signals of that line it is.
    pub(super) nth: usize,
    pub(super) value: String,
    pub(super) answer: SignalOutcome,
    pub(super) is_rolled_back: bool,
    pub(super) began: Time,
    pub(super) ended: Time,
}

/// An [`Action::Push`]. One that starts a job counts twice: the old conversation refuses it, and the new one accepts it.
#[derive(Clone, Debug)]
pub(super) struct Message {
    /// The first job of the conversation.
    pub(super) conversation: i64,
    pub(super) id: String,
    /// A message with this ID was accepted before.
    pub(super) is_repeated: bool,
    pub(super) value: String,
    pub(super) answer: SignalOutcome,
    pub(super) is_rolled_back: bool,
    /// It was refused, and after that the conversation still had a job that was neither finished nor asked to end.
    pub(super) is_refused_early: bool,
    pub(super) ended: Time,
}

/// The calls of `changed` before one line.
#[derive(Debug)]
pub(super) struct Marker {
    pub(super) first_asked: Time,
    /// With the numbers of their runs.
    pub(super) answers: Vec<(u32, bool)>,
}

/// A handler has asked for it.
#[derive(Debug)]
pub(super) struct Cooldown {
    pub(super) kind: Kind,
    pub(super) lane: Option<String>,
    pub(super) worker: usize,
    pub(super) time: u64,
    pub(super) asked: Time,
    /// The server certainly had it at this time.
    pub(super) stored: Option<Time>,
}

/// An [`Action::Erase`].
#[derive(Debug)]
pub(super) struct ErasureLog {
    pub(super) erase: Erase,
    pub(super) time: Range<Time>,
    /// It has left jobs, so the lane keeps its limits, cooldowns and recent starts.
    pub(super) keeps_rules: bool,
    /// The jobs that it may have cancelled or deleted.
    pub(super) jobs: BTreeSet<i64>,
    /// The jobs that have ever belonged to the lane. It may have deleted their keys, follow-ups and successors.
    pub(super) kin: BTreeSet<i64>,
    /// If it was complete: the jobs that must be gone.
    pub(super) gone: BTreeSet<i64>,
    /// If it was complete: the jobs whose keys must be gone.
    pub(super) keyless: BTreeSet<i64>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ScheduleLog {
    /// By [`Origin::Schedule`]: may its jobs overlap?
    pub(super) overlaps: Vec<bool>,
    /// By [`Origin::Schedule`]: it was certainly stored at this time.
    pub(super) stored: Vec<Time>,
    /// By [`Origin::Schedule`]: the number of removals before it.
    pub(super) lives: Vec<usize>,
    pub(super) removals: usize,
    pub(super) task: Batch,
    pub(super) exists: bool,
    pub(super) paused: bool,
    /// When each call began and ended.
    pub(super) changes: Vec<(Time, Time)>,
    pub(super) by_hand: BTreeSet<i64>,
    pub(super) is_renamed: bool,
}

impl ScheduleLog {
    pub(super) fn defined(&mut self, overlaps: bool) {
        self.stored.push(now());
        self.overlaps.push(overlaps);
        self.lives.push(self.removals);
        self.exists = true;
    }
}

/// The claim of a run was committed between `claim.at` and `began`.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) job: i64,
    pub(super) number: u32,
    pub(super) kind: Kind,
    pub(super) priority: Priority,
    pub(super) trace: Option<String>,
    pub(super) failures: u32,
    pub(super) origin: Origin,
    pub(super) absorbed: Vec<Origin>,
    /// The float in its payload.
    pub(super) float: f64,
    /// The carry that it began with.
    pub(super) carry: Carry,
    pub(super) created: Time,
    pub(super) worker: usize,
    pub(super) claim: Claim,
    pub(super) began: Time,
    /// The job was certainly still claimed at this time.
    pub(super) held_until: Time,
    pub(super) lines: Vec<Line>,
    /// The run has left the lines before this one behind.
    pub(super) front: usize,
    pub(super) gate: Option<CancellationToken>,
    /// The handler has come to the end of its program.
    pub(super) completes: bool,
    /// The error that the handler has returned, unless the run was told to end.
    pub(super) error: Option<String>,
    /// Its version can't decode a value that an earlier run has read.
    pub(super) asks_for_other_type: bool,
    pub(super) is_second_version: bool,
    pub(super) ended: Option<Time>,
    pub(super) settled: Option<(Time, JournalEvent)>,
}

/// A line of its program that a run has reached.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) op: Op,
    pub(super) index: usize,
    pub(super) name: String,
    /// The line that has enqueued its children. It is an earlier one if the name is used again.
    pub(super) owner: usize,
    /// The line and the number of each signal that it asks for.
    pub(super) signals: Vec<(usize, usize)>,
    /// The name of the step that has this wait in its work, once that work has begun.
    pub(super) host: Option<String>,
    pub(super) is_nested: bool,
    pub(super) reached: Time,
    /// The run was told to end before it came here.
    pub(super) told: Option<CancelReason>,
    /// The work of the step has begun.
    pub(super) worked: bool,
    /// When the handler went on, and with which value.
    pub(super) passed: Option<(Time, String)>,
    /// When the last of its children has ended, as the handler was told.
    pub(super) last_end: Option<Time>,
}

pub(super) type Visit<'a> = (&'a Run, &'a Line);

impl History {
    pub(super) fn new(setup: &Setup) -> Self {
        Self { setup: setup.clone(), policies: setup.declared.map(Policies::new).into(), ..Self::default() }
    }

    /// The jobs of the schedule never stop coming, so they are no progress.
    pub(super) fn advance(&mut self, origin: Origin) {
        self.progress += usize::from(!matches!(origin, Origin::Schedule(_)));
    }

    pub(super) fn learn(&mut self, snapshot: &Snapshot) {
        for job in &snapshot.jobs {
            if let Some(run) = self.runs.get_mut(&(job.id, job.runs)).filter(|_| job.status == Status::Claimed) {
                run.held_until = run.held_until.max(snapshot.at);
            }
            if job.status == Status::Dead && !job.cancel_requested {
                self.seen_dead.insert(job.id, snapshot.at);
            }
            self.seen.insert(job.id, job.clone());
        }
    }

    pub(super) fn runs_of(&self, job: i64) -> impl DoubleEndedIterator<Item = &Run> {
        self.runs.range((job, 0)..=(job, u32::MAX)).map(|(_, run)| run)
    }

    pub(super) fn origin_of(&self, job: i64) -> Option<Origin> {
        self.runs_of(job).next().map(|run| run.origin).or_else(|| self.seen.get(&job).map(|it| it.origin))
    }

    /// The first job of the chain that this one is in.
    pub(super) fn first_job(&self, job: i64) -> i64 {
        self.origin_of(job).and_then(|origin| origin.conversation(job, 0)).unwrap_or(job)
    }

    /// The runs of all jobs of the chain with this first job, in order.
    pub(super) fn runs_of_chain(&self, first: i64) -> impl Iterator<Item = &Run> {
        let last = if self.runs_of(first).any(Run::continues) { i64::MAX } else { first };
        let runs = self.runs.range((first, 0)..=(last, u32::MAX)).map(|(_, run)| run);
        runs.filter(move |run| run.origin.conversation(run.job, 0) == Some(first))
    }

    /// The last run before the job has begun again.
    pub(super) fn last_run(&self, job: i64, life: i64) -> Option<&Run> {
        self.runs_of(job).rfind(|run| run.claim.life == life)
    }

    /// The messages that this conversation has to read.
    pub(super) fn accepted(&self, conversation: i64) -> impl Iterator<Item = &Message> {
        self.messages.iter().filter(move |it| it.conversation == conversation && it.counts())
    }

    /// The runs that share a slot with this one, and itself.
    pub(super) fn slot_of(&self, run: (i64, u32)) -> Vec<(i64, u32)> {
        self.batch_of.get(&run).map_or(vec![run], |batch| self.batches[*batch].1.clone())
    }

    /// How many slots these runs take.
    pub(super) fn slots(&self, runs: impl Iterator<Item = (i64, u32)>) -> usize {
        runs.map(|run| self.batch_of.get(&run).ok_or(run)).collect::<BTreeSet<_>>().len()
    }

    /// The calls that may have changed this job.
    pub(super) fn calls_for(&self, verb: Verb, kind: Kind, job: i64) -> impl Iterator<Item = &Call> {
        self.calls
            .iter()
            .filter(move |call| call.verb == verb && call.kind == kind && call.job.is_none_or(|it| it == job))
    }

    pub(super) fn was_called(&self, verb: Verb, kind: Kind, job: i64) -> bool {
        self.calls_for(verb, kind, job).next().is_some()
    }

    pub(super) fn may_be_postponed(&self, job: i64) -> bool {
        self.calls.iter().any(|call| matches!(call.verb, Verb::Postpone(_)) && call.job == Some(job))
    }

    /// True if an erasure may have cancelled or deleted this job.
    pub(super) fn was_erased(&self, job: i64) -> bool {
        self.erasures.iter().any(|log| self.ancestry(job).any(|it| log.jobs.contains(&it)))
    }

    /// True if an erasure may have deleted the keys, the follow-ups or the successor of this job.
    pub(super) fn is_kin_of_erased(&self, job: i64) -> bool {
        self.erasures.iter().any(|log| log.kin.contains(&job)) || self.was_erased(job)
    }

    /// The job and its ancestors. A cancel may reach the child of a leftover after the erasure has ended.
    fn ancestry(&self, job: i64) -> impl Iterator<Item = i64> {
        std::iter::successors(Some(job), |job| {
            let seen = self.seen.get(job).and_then(|it| it.parent);
            seen.or_else(|| self.runs_of(*job).next()?.origin.parent())
        })
    }

    pub(super) fn has(&self, wanted: impl Fn(&Action) -> bool) -> bool {
        self.actions.iter().any(|(_, action)| wanted(action))
    }

    /// True if such an action may have taken effect after this time.
    pub(super) fn has_since(&self, time: Time, wanted: impl Fn(&Action) -> bool) -> bool {
        let first = self.actions.partition_point(|(began, _)| *began < time).saturating_sub(1);
        self.actions[first..].iter().any(|(_, action)| wanted(action))
    }

    pub(super) fn deletes_cancelled_jobs(&self) -> bool {
        self.has(|it| matches!(it, Action::Cleanup(Status::Cancelled)))
            || self.workers.iter().any(|it| it.spec.retains_nothing)
    }

    /// True if old jobs are deleted without regard to which they are.
    pub(super) fn has_retention(&self) -> bool {
        self.has(|it| matches!(it, Action::Cleanup(_)))
            || self.workers.iter().any(|it| it.spec.retains_nothing || it.spec.discards)
    }

    /// The worker of a kind that has never had two at a time. A restart keeps the settings.
    pub(super) fn lone_worker(&self, kind: Kind) -> Option<&WorkerSpec> {
        let mut workers = self.workers.iter().filter(|it| it.spec.kinds.contains(&kind));
        let first = workers.next()?;
        workers.all(|it| !it.joined.contains(&kind)).then_some(&first.spec)
    }

    /// True if a worker may have failed to tell others what it did.
    pub(super) fn has_outages(&self) -> bool {
        self.setup.short_leases || self.has(|it| matches!(it, Action::Cut(_) | Action::CutReply(_)))
    }

    /// The limits that may have counted for the claim of this run.
    pub(super) fn caps_of(&self, run: &Run) -> Vec<Caps> {
        self.policies[run.kind].between(run.claim.at, run.began).flat_map(|it| it.caps(&run.claim.lane)).collect()
    }

    /// True if the claim of `run` had to count `other`, as far as their names go.
    pub(super) fn had_to_count(&self, run: &Run, other: &Run) -> bool {
        run.claim.name == other.claim.name
            || self.policies[run.kind].between(run.claim.at, run.began).all(|it| it.covers(Names::Both))
    }

    /// The call that stored this run's job, unless a merge or a requeue has changed the job since.
    pub(super) fn enqueue_of(&self, run: &Run) -> Option<&Enqueue> {
        let Origin::Producer(task) = run.origin else { return None };
        self.tasks.get(task).filter(|_| run.claim.requeues == 0 && !self.merged.contains(&run.job))
    }

    /// The signals for this line that were sent and committed, and that no concurrent wait has taken from it.
    pub(super) fn signals_for<'a>(&'a self, run: &'a Run, line: &'a Line) -> impl Iterator<Item = &'a Signal> {
        let is_for_line = |it: &&Signal| {
            it.counts() && (it.job, it.life) == (run.job, run.claim.life) && line.signals.contains(&(it.line, it.nth))
        };
        self.signals.iter().filter(is_for_line).filter(|signal| !run.has_taken_from(line, signal))
    }

    pub(super) fn pause_of(&self, run: &Run) -> Option<Time> {
        self.pauses.get(&(run.job, run.number)).copied()
    }

    /// Each time that a run came to a line, by the job, its life and the name of the line.
    pub(super) fn visits(&self) -> BTreeMap<(i64, i64, &str), Vec<Visit<'_>>> {
        let all = self.runs.values().flat_map(|run| run.lines.iter().map(move |line| (run, line)));
        group(all, |&(run, line)| Some((run.job, run.claim.life, line.name.as_str())))
    }
}

impl WorkerLog {
    pub(super) fn serves(&self, job: &JobRow) -> bool {
        !self.gone && self.spec.kinds.contains(&job.kind) && self.names.has(job.name)
    }
}

impl Enqueue {
    /// True if an earlier task stands for this one, which must not run.
    pub(super) fn is_dropped(&self) -> bool {
        self.repeats.is_some() || self.was_merged(Merging::Keep)
    }

    pub(super) fn was_merged(&self, how: Merging) -> bool {
        self.has_met && self.batch.merging == Some(how)
    }
}

impl Run {
    pub(super) fn is_at_gate(&self) -> bool {
        self.ended.is_none() && self.gate.as_ref().is_some_and(|gate| !gate.is_cancelled())
    }

    /// True if this line is a `first_of` that can't get the signal, because a concurrent `signal` has returned it first.
    fn has_taken_from(&self, line: &Line, signal: &Signal) -> bool {
        let got_it = |it: &Line| it.passed.as_ref().filter(|(_, value)| *value == signal.value).map(|(at, _)| *at);
        let is_earlier = |taken: Time| line.passed.as_ref().is_none_or(|(passed, _)| taken < *passed);
        matches!(line.op, Op::FirstOf(_))
            && got_it(line).is_none()
            && self.lines.iter().filter_map(got_it).any(is_earlier)
    }

    /// True if the handler has returned a handover, which the server may not have taken.
    pub(super) fn continues(&self) -> bool {
        self.completes && matches!(self.stopped_at(), Some(Op::ContinueAs(_)))
    }

    pub(super) fn is_settled_as(&self, outcome: JournalEvent) -> bool {
        self.settled.is_some_and(|(_, it)| it == outcome)
    }

    /// The lines at which the run is, or has ended. There are several if they run side by side.
    pub(super) fn open_lines(&self) -> impl Iterator<Item = &Line> {
        self.lines.iter().skip(self.front).filter(|line| line.passed.is_none())
    }

    pub(super) fn is_open(&self, line: &Line) -> bool {
        line.index >= self.front && line.passed.is_none()
    }

    /// True for a `first_of` whose winner an earlier run has stored. It can only wait for children that have won.
    pub(super) fn is_decided(&self, line: &Line) -> bool {
        matches!(line.op, Op::FirstOf(_)) && self.claim.stored_steps.contains(&line.name)
    }

    pub(super) fn stopped_at(&self) -> Option<&Op> {
        self.open_lines().next().map(|line| &line.op)
    }

    /// The nth child of this line.
    pub(super) fn child(&self, line: &Line, nth: usize) -> Origin {
        Origin::Child { parent: self.job, life: self.claim.life, line: line.owner, nth }
    }

    pub(super) fn has_child(&self, line: &Line, origin: Origin) -> bool {
        matches!(origin, Origin::Child { nth, .. } if origin == self.child(line, nth))
    }
}

impl Cooldown {
    pub(super) fn covers(&self, kind: Kind, lane: &Option<String>) -> bool {
        match &self.lane {
            Some(own) => self.lane == *lane && (self.kind == kind || is_shared(own)),
            None => self.kind == kind,
        }
    }
}

impl Signal {
    pub(super) fn counts(&self) -> bool {
        self.answer == SignalOutcome::Sent && !self.is_rolled_back
    }
}

impl Message {
    pub(super) fn counts(&self) -> bool {
        self.answer == SignalOutcome::Sent && !self.is_rolled_back
    }
}

/// Leaves out the items without a key.
pub(super) fn group<T, K: Ord>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> Option<K>,
) -> BTreeMap<K, Vec<T>> {
    let mut groups = BTreeMap::<K, Vec<T>>::new();
    for item in items {
        if let Some(key) = key(&item) {
            groups.entry(key).or_default().push(item);
        }
    }
    groups
}
