//! The workload of a seed. It is plain data, so it can be printed, reduced and read back. Times are in milliseconds.

use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use venturi::{JobStatus, Limits, OnDead};

use super::names::Names;

/// The kinds that workers serve. A [`Kind`] is a position here.
pub(super) const KINDS: [&str; 3] = ["0", "1", "2"];
/// Their former names, which read as the same numbers.
pub(super) const FORMER: [&str; 3] = ["00", "01", "02"];
pub(super) type Kind = usize;

/// Each time in a workload is at most `SOON`, and is waited for, or it is `NEVER`, and outlasts the play.
pub(super) const SOON: u64 = 1_000;
pub(super) const NEVER: u64 = 3_600_000;

/// With so many slots, a worker may have two claims on their way.
pub(super) const SLOTS_FOR_TWO_CONNECTIONS: usize = 128;

pub(super) const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Workload {
    pub(super) setup: Setup,
    pub(super) workers: Vec<WorkerSpec>,
    pub(super) actions: Vec<Action>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Setup {
    /// The limits in the code of the first workers.
    pub(super) declared: [Caps; KINDS.len()],
    /// Without polls, only notifications and timers start jobs.
    pub(super) polls: bool,
    /// If the kinds have former names: those in the code of the first workers. Each second job that SQL enqueues without a key
    /// then gets the former name.
    pub(super) names: Option<Names>,
    /// Handlers emit the number of each line that they reach.
    pub(super) writes_output: bool,
    pub(super) silent_queue: bool,
    pub(super) async_queue: bool,
    /// All workers have the async front-end. Only then do lines run side by side.
    pub(super) only_futures: bool,
    pub(super) short_leases: bool,
    /// Rests also wait for the changes of a schedule that workers have not heard of.
    pub(super) patient: bool,
    /// The slots that the workers with `shares_slots` have together.
    pub(super) shared_slots: usize,
    pub(super) retries: Retries,
}

/// The rules of all kinds for failures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Retries {
    pub(super) attempts: Option<u32>,
    /// Only failures in a row count for these attempts.
    pub(super) in_a_row: bool,
    /// The time in the error of [`Op::Fail`].
    pub(super) after: Option<u64>,
    /// That error is a 429 instead, for the first failure of each eighth job. The backoff is exponential.
    pub(super) throttles: bool,
    /// A batch handler returns that error for its whole call.
    pub(super) fails_calls: bool,
    /// In a future, an attempt of [`Op::Try`] hangs until its timeout instead of failing.
    pub(super) steps_hang: bool,
    /// No worker serves the follow-ups, so they can be counted in the end.
    pub(super) on_dead: bool,
    pub(super) on_cancel: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct WorkerSpec {
    pub(super) kinds: Vec<Kind>,
    pub(super) slots: usize,
    pub(super) fetch_ahead: usize,
    pub(super) futures: bool,
    /// The share of the slots that the first kind has.
    pub(super) share: Option<Share>,
    pub(super) shares_slots: bool,
    pub(super) deaf: bool,
    pub(super) pooled: bool,
    pub(super) times_out: bool,
    pub(super) strict_priority: bool,
    pub(super) discards: bool,
    pub(super) retains_nothing: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Share {
    AtMostOne,
    AtLeastOne,
    /// Like `AtLeastOne`. If the worker has just two kinds, each reserves a slot.
    OneForEach,
    /// Any, and each takes a batch of so many jobs, which lingers for this time.
    Batches(usize, u64),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Action {
    Enqueue(Batch),
    CommitLate(LateCommit),
    /// Enqueues so many jobs of a kind that no worker serves.
    Ballast(usize),
    /// Waits until the workers have done all that they owe.
    Rest,
    /// Rests, and then counts the statements of the idle workers.
    Idle,
    Wait(u64),
    /// Lets the handlers go on that are at a [`Op::Gate`] now.
    OpenGate,
    /// For two seconds, as frequent commits would.
    MakeBusy(Kind),
    Repeat(usize, Vec<Self>),

    /// An admin call for the nth job, of those with this status.
    One(Verb, Option<Status>, usize),
    All(Verb, Option<Status>, Kind),
    /// An admin call for the nth conversation, counted as in [`Push`].
    Chain(Verb, Way, usize),
    /// Requeues the nth job with this status together with its dead children.
    Repair(Status, usize),
    /// Replays all waiting workflows of a kind.
    Replay(Kind),
    /// Sends the nth pending job the signals that it will ask for.
    Signal(usize),
    /// Sends signals to the nth unfinished job that asks for some, even while it runs.
    Send(Route, usize),
    Push(Push),
    Pause(Kind),
    Resume(Kind),
    /// Overrides some limits of a kind or of one lane, or resets all of them.
    Limit(Kind, Option<String>, Option<Caps>),
    ResumeLane(Kind, String),
    /// Lifts each cooldown that is listed.
    Lift,
    /// Deletes all jobs with this status, however young they are.
    Cleanup(Status),
    Erase(Erase),
    RecoverStale,
    /// Lets the heartbeats of killed workers be overdue, and tries to end the leases of each worker that has jobs.
    EndLeases,
    /// Makes each call that only reads.
    Inspect,
    Schedule(ScheduleCall),

    /// Starts a twin of each worker, whose code has these limits.
    Deploy(Kind, Caps),
    /// The same for code with these names.
    Rename(Names),
    /// The same for the second version of the handler, or for the first one again.
    Version(bool),
    /// Gives limits to this many unused lanes, so that a rename takes several steps.
    ManyLimits(Kind, usize),
    /// Stops the workers with old code.
    Retire,
    Join(WorkerSpec),
    Restart(usize),
    /// Stops all workers, and starts them again after these actions, which need none.
    Downtime(Vec<Self>),
    /// Cuts the nth worker off for good, and starts another one.
    Kill(usize),
    /// Cuts a connection of the nth worker instead of its next reply.
    CutReply(usize),
    Cut(usize),
    /// Locks each nth unfinished job for a while.
    LockRows(usize, u64),
    /// Locks the oldest `Low` job of a kind for a while. The others keep their share.
    LockOldestLow(Kind, u64),
    /// Keeps a snapshot until it is released or the play ends, so that no deleted row can be
    /// removed.
    HoldSnapshot,
    /// The same in a transaction with an ID, which each mark has to keep as open.
    HoldSnapshotWithId,
    /// The same, and adds this many invisible rows that claims must step over. With enough of them,
    /// a first mark needs a survey.
    Litter(u32),
    ReleaseSnapshot,
    Mark(MarkCall),
    Vacuum,
    Analyze,
}

/// An enqueue by SQL, in a transaction that stays open during other actions.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct LateCommit {
    /// It has no keys, whose locks would hold up other enqueues.
    pub(super) batch: Batch,
    /// It enqueues right before its commit, instead of at its beginning.
    pub(super) writes_late: bool,
    /// It has an ID from its beginning, as if it had written a row of the application.
    pub(super) has_id: bool,
    pub(super) meanwhile: Vec<Action>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum MarkCall {
    /// These three store the next mark, as a worker does.
    Advance,
    Reread,
    Restart,
    /// As an operator or a restore may do.
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Verb {
    Cancel,
    Requeue,
    Retry,
    RunNow,
    Delete,
    /// From 0 (high) to 2 (low).
    SetPriority(usize),
    /// It is only for one job.
    Postpone(u64),
}

/// The erasure of a lane. It is always brought to its end.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Erase {
    pub(super) lane: String,
    /// `None` means all kinds.
    pub(super) of_kind: Option<Kind>,
    /// How long it waits for running jobs.
    pub(super) timeout: u64,
    /// A dry run comes first.
    pub(super) previews: bool,
    pub(super) stop: Option<Stop>,
    /// These tasks are enqueued during the interruption.
    pub(super) meanwhile: Option<Batch>,
    /// After the interruption it goes on where it was, instead of beginning again.
    pub(super) resumes: bool,
}

/// Where an erasure is interrupted.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Stop {
    /// When it has told its progress so often.
    AfterCalls(usize),
    /// When only the limits and cooldowns are left.
    BeforeRules,
}

/// How signals are sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Route {
    /// By the job's once key, if it has one.
    pub(super) by_key: bool,
    pub(super) via: Option<Via>,
    /// Only the nth of the job's signals is sent, counted from 1. With 0 all are.
    pub(super) only: usize,
}

/// A message for a conversation: a task that listens, and its successors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Push {
    /// The conversation, counted round and round from the newest.
    pub(super) nth: usize,
    pub(super) via: Option<Via>,
    /// It has the ID of a message that was accepted, if there is one.
    pub(super) repeats: bool,
    /// `None` means by its key.
    pub(super) way: Option<Way>,
    /// It goes through `push_or_start`, if the key is a unique one.
    pub(super) starts: bool,
}

/// How a call names a chain.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Way {
    FirstId,
    Key,
}

/// There is one schedule. Its times are the full seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum ScheduleCall {
    Set {
        task: Batch,
        overlaps: bool,
    },
    /// Restarts each worker with this definition in its code. Later workers have it, too.
    Declare {
        task: Batch,
        overlaps: bool,
    },
    /// Changes only the overlap, and the origin in the payload. Before that, a new schedule with this name is refused.
    Change {
        overlaps: bool,
    },
    /// These two do nothing unless the code declares the schedule.
    Deploy(ScheduleEdit, Rollout),
    DropForAWhile,
    Pause,
    Resume,
    RunNow,
    Remove,
}

/// What the new code changes. The occurrences stay the same.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum ScheduleEdit {
    Name,
    Expression,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Rollout {
    /// Both versions run for a while, and then the old one stops.
    Rolling,
    /// Both versions run for a while, and then the new one stops.
    Withdrawn,
    AfterDowntime,
}

/// Tasks that do the same.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Batch {
    pub(super) kind: Kind,
    pub(super) count: usize,
    pub(super) via: Option<Via>,
    /// The tasks go round so many lanes. With 0 they have none.
    pub(super) lanes: usize,
    pub(super) first_lane: usize,
    pub(super) shared: bool,
    /// The tasks go round these priorities, from 0 (high) to 2 (low).
    pub(super) priorities: Vec<usize>,
    pub(super) delay: u64,
    /// The first so many tasks have no delay.
    pub(super) undelayed: usize,
    pub(super) start_within: Option<u64>,
    /// The tasks go round so many keys.
    pub(super) dedup_keys: usize,
    pub(super) once_keys: usize,
    pub(super) first_once_key: usize,
    /// The once keys count until their jobs have ended. Such a batch has no dedup keys.
    pub(super) until_ended: bool,
    /// The delay of the tasks with dedup keys is their quiet time, and this is their bound.
    pub(super) at_most: Option<u64>,
    /// Each nth task has no keys. With 0 all have them.
    pub(super) keyless: usize,
    pub(super) merging: Option<Merging>,
    pub(super) padding: usize,
    pub(super) program: Vec<Op>,
    /// The waits in these lines are in the work of a step, unless they are in a selection.
    pub(super) nested: Vec<usize>,
    /// The transaction of each [`Op::StepIn`] is rolled back so often before it is committed.
    pub(super) rollbacks: usize,
    /// The second version of the handler has a marker and another step before each line.
    pub(super) is_versioned: bool,
    /// It also asks for another type in the first line that an earlier run has passed.
    pub(super) changes_types: bool,
    /// A bulk goes through `enqueue_raw_many`.
    pub(super) is_raw: bool,
}

/// Other ways than one call of the queue for each task or signal.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Via {
    Bulk,
    Commit,
    Rollback,
    Sql,
}

/// Other answers of `merge` than to replace the pending task.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Merging {
    Keep,
    /// The new task, with a list of those before it.
    Both,
    Independent,
}

/// One line of a handler.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Op {
    Work(u64),
    /// Keeps its slot until the gate opens or the run is told to end. Goes on in both cases.
    Gate,
    /// The same in the run with this number, even after failures.
    GateInRun(u32),
    /// Fails until the job has so many failures.
    Fail(u32),
    Panic,
    /// In the first run of each fourth job, holds back its lane or its kind for this time.
    CoolLane(u64),
    CoolKind(u64),
    /// Fails for good, unless the job was requeued.
    Die,
    /// Writes the run and this line into the carry.
    Carry,
    /// Does the same, and stores the carry.
    Checkpoint,
    /// A step with a result of so many bytes.
    Step(usize),
    /// A step whose work takes this long.
    SlowStep(u64),
    Try(Tries),
    /// A step whose result is a list of floats.
    Prices,
    StepIn,
    Sleep(u64),
    /// Sleeps until this time after the job was created.
    SleepUntil(u64),
    Signal(u64),
    Children(Batch),
    ChildrenOrCancel(Batch),
    FirstOf(Race),
    /// Runs the next so many lines side by side, as far as they can.
    Together(Combinator, usize),
    CompleteIn,
    /// Waits this long for the next message of a [`Push`]. The time is at most [`SOON`].
    Hear(u64),
    /// The same, but a timeout closes the series. The handler then skips all other lines, and completes behind a gate.
    HearOrClose(u64),
    /// Hands over to a successor with this program.
    ContinueAs(Vec<Self>),
}

/// A step with attempts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Tries {
    pub(super) most: u32,
    /// Its work fails so often.
    pub(super) fails: usize,
    pub(super) is_permanent: bool,
}

/// The waits of `first_of`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Race {
    pub(super) signals: usize,
    pub(super) children: Option<Batch>,
    pub(super) timeout: Option<u64>,
    /// The timeout counts from the creation of the job.
    pub(super) is_deadline: bool,
    pub(super) cancels_losers: bool,
    /// The next `Signal` has the name of its first signal. The next line with the same children has their name.
    pub(super) lends_names: bool,
    /// Its one signal is the next of the job's series. Nothing else may win, so the nth such line gets the nth pushed signal.
    pub(super) series: Option<SeriesCall>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum SeriesCall {
    NextSignal,
    FirstOf,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Combinator {
    Join,
    TryJoin,
    Select,
}

/// The oracle's own form of [`Limits`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Caps {
    pub(super) per_lane: Option<u32>,
    pub(super) in_all: Option<u32>,
    pub(super) lane_rate: Option<Rate>,
    pub(super) kind_rate: Option<Rate>,
    pub(super) ordered: bool,
    pub(super) stops: bool,
    /// Only in an override: it switches the order off.
    pub(super) unordered: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Rate {
    pub(super) starts: u32,
    pub(super) period: u64,
    pub(super) burst: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Status {
    Pending,
    Claimed,
    Completed,
    Dead,
    Cancelled,
}

impl Workload {
    /// JSON without defaults, with a line for each worker and action.
    pub(super) fn text(&self) -> String {
        fn lines(items: &[impl Serialize]) -> String {
            items.iter().map(|item| format!("\n  {}", brief(json!(item)))).collect::<Vec<_>>().join(",")
        }
        let (setup, workers, actions) = (brief(json!(self.setup)), lines(&self.workers), lines(&self.actions));
        format!("{{\"setup\": {setup},\n \"workers\": [{workers}],\n \"actions\": [{actions}]}}")
    }
}

impl WorkerSpec {
    /// The most jobs in one slot.
    pub(super) fn batch_size(&self) -> usize {
        if let Some(Share::Batches(jobs, _)) = self.share { jobs } else { 1 }
    }

    /// True if the worker may use so many slots for its first kind, and so many for the others.
    pub(super) fn fits(&self, first: usize, others: usize) -> bool {
        match self.share {
            None | Some(Share::Batches(..)) => first + others <= self.slots,
            Some(Share::AtMostOne) => first <= 1 && first + others <= self.slots,
            Some(Share::OneForEach) if self.kinds.len() == 2 => first.max(1) + others.max(1) <= self.slots,
            Some(Share::AtLeastOne | Share::OneForEach) => first.max(1) + others <= self.slots,
        }
    }
}

impl Action {
    /// True if it keeps a transaction with an ID open, or has an action in it that does.
    pub(super) fn holds_transaction_id(&self) -> bool {
        match self {
            Self::Repeat(_, actions) | Self::Downtime(actions) => actions.iter().any(Self::holds_transaction_id),
            Self::CommitLate(_) | Self::HoldSnapshotWithId | Self::Litter(_) => true,
            _ => false,
        }
    }

    pub(super) fn text(&self) -> String {
        brief(json!(self)).to_string()
    }
}

fn brief(value: Value) -> Value {
    let is_default = |name: &str, value: &Value| match name {
        "per_lane" | "in_all" | "start_within" | "overlaps" | "of_kind" => value.is_null(),
        _ => name.starts_with(char::is_lowercase) && [json!(null), json!(false), json!(0), json!([])].contains(value),
    };
    match value {
        Value::Array(items) => items.into_iter().map(brief).collect(),
        Value::Object(fields) => {
            fields.into_iter().filter(|(name, it)| !is_default(name, it)).map(|(name, it)| (name, brief(it))).collect()
        }
        other => other,
    }
}

impl Erase {
    pub(super) fn covers(&self, kind: Kind, lane: &Option<String>) -> bool {
        lane.as_ref() == Some(&self.lane) && self.of_kind.is_none_or(|it| it == kind)
    }

    /// True if it may remove the rate history and the cooldown that count for this job. The kinds of a shared lane have them together.
    pub(super) fn may_reset(&self, kind: Kind, lane: &Option<String>) -> bool {
        self.covers(kind, lane) || lane.as_ref() == Some(&self.lane) && is_shared(&self.lane)
    }
}

impl Batch {
    pub(super) fn lane(&self, nth: usize) -> Option<String> {
        let number = self.first_lane + nth.checked_rem(self.lanes)?;
        Some(if self.shared { format!("/customer/{number}") } else { number.to_string() })
    }

    pub(super) fn priority(&self, nth: usize) -> usize {
        nth.checked_rem(self.priorities.len()).map_or(1, |index| self.priorities[index])
    }

    pub(super) fn delay(&self, nth: usize) -> Duration {
        ms(if nth < self.undelayed { 0 } else { self.delay })
    }

    pub(super) fn dedup_key(&self, nth: usize) -> Option<String> {
        nth.checked_rem(self.dedup_keys).filter(|_| nth.checked_rem(self.keyless) != Some(0)).map(|key| key.to_string())
    }

    pub(super) fn once_key(&self, nth: usize) -> Option<String> {
        let key = nth.checked_rem(self.once_keys).filter(|_| nth.checked_rem(self.keyless) != Some(0))?;
        Some(format!("{}{}", if self.until_ended { "unique " } else { "" }, self.first_once_key + key))
    }

    /// The name under which this task is stored, if the kinds have former names.
    pub(super) fn name_if_renamed(&self, nth: usize) -> &'static str {
        // No other task has the key of a conversation, so it can't be missed under the other name.
        let is_free = self.dedup_key(nth).is_none() && (self.once_key(nth).is_none() || listens(&self.program));
        (if self.via == Some(Via::Sql) && nth.is_multiple_of(2) && is_free { FORMER } else { KINDS })[self.kind]
    }

    /// The bound, if this task is debounced.
    pub(super) fn debounce(&self, nth: usize) -> Option<Duration> {
        self.dedup_key(nth).filter(|_| nth >= self.undelayed).and(self.at_most).map(ms)
    }
}

pub(super) fn is_shared(lane: &str) -> bool {
    lane.starts_with('/')
}

/// True for the program of a conversation.
pub(super) fn listens(program: &[Op]) -> bool {
    program.iter().any(|op| op.hears() || matches!(op, Op::ContinueAs(_)))
}

/// The line whose signal or children this one waits for.
pub(super) fn owner(program: &[Op], index: usize) -> usize {
    let op = &program[index];
    let lends = |race: &Race| match op {
        Op::Signal(_) => race.signals > 0,
        Op::Children(batch) => race.children.as_ref() == Some(batch),
        _ => false,
    };
    let is_lender = |it: &Op| matches!(it, Op::FirstOf(race) if race.lends_names && lends(race));
    let is_rival = |it: &Op| it == op || matches!((it, op), (Op::Signal(_), Op::Signal(_)));
    let nearest = program[..index].iter().rposition(|it| is_lender(it) || is_rival(it));
    nearest.filter(|it| is_lender(&program[*it])).unwrap_or(index)
}

/// The line and the number of each signal that this line asks for.
pub(super) fn signals_of(program: &[Op], index: usize) -> Vec<(usize, usize)> {
    let owner = owner(program, index);
    program[index].signals().map(|nth| (owner, if owner == index { nth } else { 1 })).collect()
}

impl Op {
    pub(super) fn children(&self) -> Option<&Batch> {
        match self {
            Self::Children(batch) | Self::ChildrenOrCancel(batch) => Some(batch),
            Self::FirstOf(race) => race.children.as_ref(),
            _ => None,
        }
    }

    /// The numbers of the signals that this line asks for.
    pub(super) fn signals(&self) -> Range<usize> {
        match self {
            Self::Signal(_) => 0..1,
            Self::FirstOf(race) => 1..race.signals + 1,
            _ => 0..0,
        }
    }

    /// The time after which this wait ends by itself.
    pub(super) fn timeout(&self) -> Option<u64> {
        match self {
            Self::Sleep(time) | Self::SleepUntil(time) | Self::Signal(time) => Some(*time),
            Self::Hear(time) | Self::HearOrClose(time) => Some(*time),
            Self::FirstOf(race) => race.timeout,
            _ => None,
        }
    }

    pub(super) fn hears(&self) -> bool {
        matches!(self, Self::Hear(_) | Self::HearOrClose(_))
    }

    pub(super) fn is_of_series(&self) -> bool {
        matches!(self, Self::FirstOf(Race { series: Some(_), .. }))
    }

    /// True if the timeout counts from the creation of the job.
    pub(super) fn has_date(&self) -> bool {
        matches!(self, Self::SleepUntil(_) | Self::FirstOf(Race { is_deadline: true, .. }))
    }

    pub(super) fn is_wait(&self) -> bool {
        self.timeout().is_some() || self.children().is_some() || !self.signals().is_empty()
    }

    /// True for a step without a transaction of the handler.
    pub(super) fn is_step(&self) -> bool {
        matches!(self, Self::Step(_) | Self::SlowStep(_) | Self::Prices | Self::Try(_))
    }
}

impl Combinator {
    pub(super) fn takes(self, op: &Op) -> bool {
        op.is_wait() || op.is_step() && self != Self::Select
    }
}

impl Caps {
    /// How many jobs of a lane may run at once.
    pub(super) fn lane_width(&self) -> Option<u32> {
        self.per_lane.into_iter().chain(self.ordered.then_some(1)).min()
    }

    pub(super) fn limits(&self) -> Limits {
        let mut limits = Limits::none();
        if let Some(rate) = self.lane_rate {
            limits = limits.rate_per_lane(rate.starts, ms(rate.period)).burst(rate.burst);
        }
        if let Some(rate) = self.kind_rate {
            limits = limits.rate_in_all(rate.starts, ms(rate.period)).burst(rate.burst);
        }
        (limits.per_lane, limits.in_all, limits.ordered) = (self.per_lane, self.in_all, self.ordered);
        if self.unordered {
            return limits.unordered();
        }
        if self.ordered { limits.on_dead(if self.stops { OnDead::Stop } else { OnDead::GoOn }) } else { limits }
    }
}

impl From<Status> for JobStatus {
    fn from(status: Status) -> Self {
        match status {
            Status::Pending => Self::Pending,
            Status::Claimed => Self::Claimed,
            Status::Completed => Self::Completed,
            Status::Dead => Self::Dead,
            Status::Cancelled => Self::Cancelled,
        }
    }
}
