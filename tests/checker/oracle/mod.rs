//! The seven rules, each in its file. `steps.rs` and `waits.rs` apply them to workflows, `retries.rs` and `cooldowns.rs` to
//! failures, `keys.rs` to debounced and unique jobs, `priorities.rs` and `shares.rs` to priorities, and `batches.rs` to batch handlers.
//! `handovers.rs`, `messages.rs` and `in_a_row.rs` apply them to long-lived jobs, and `erasures.rs` to erased lanes.
//! `bans.rs` says how long a cancel lasts.
//! The oracle knows the documents, and shares no code with the product.
//!
//! A [`Breach`] is wrong however slow the machine is. A [`Debt`] is only wrong if it stays.

mod bans;
mod batches;
mod cancelled;
mod cooldowns;
mod cost;
mod early;
mod erasures;
mod handovers;
mod in_a_row;
mod keys;
mod limits;
mod lost;
mod messages;
mod obstacles;
mod priorities;
mod repeated;
mod retries;
mod shares;
mod steps;
mod waiting;
mod waits;

use std::fmt;

pub(super) use self::bans::{Ban, CancelSeen, Reach, lift_ban, lift_bans};
pub(super) use self::cost::judge_idle;
pub(super) use self::erasures::{ErasureSeen, judge_bystanders};
pub(super) use self::in_a_row::may_be_told_last;
pub(super) use self::messages::judge_unread;
pub(super) use self::retries::judge_follow_ups;
use super::history::{self, History, Time};
use super::task::{self, Origin};
use super::views::{self, Cost, Said, Snapshot};
use super::{handler, names, worker, workload};

/// The rounds of waiting for what is promised at once, within a second or at the next poll.
const TIMEOUT_ROUNDS: u32 = 50;
/// The rounds of waiting for what needs a recovery, or a look that workers make now and then.
const LONG_TIMEOUT_ROUNDS: u32 = 600;

macro_rules! rules {
    ($($rule:literal: $($check:ident)*;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Check { $($($check,)*)* }

        impl Check {
            fn rule(self) -> &'static str {
                match self { $($(Self::$check)|* => $rule,)* }
            }
        }
    };
}

rules! {
    "Nothing is lost": TaskRuns EndsOnce EndHasCause ChildrenKept RunRecorded ClaimEnds ListedOnce SignalArrives TimeHasJob
        CarryKept MergeKept ScheduleKept SignalAnswer StepFinishes Attempts FamilyShown FollowUp OwnOutcome Answers
        Handover Bystander RunTime Marked;
    "Nothing is repeated": OneOwner StepOnce EffectOnce SameValue OneJob;
    "Nothing is early": DueTime RetryAfter Cooldown Debounce Deadline FullWait FirstWins ChildrenEndFirst LaneOrder StoppedLane PriorityOrder;
    "Nothing exceeds a limit": Width OwnLane Rate Slots BatchSize Paused Overlap;
    "Nothing waits without a reason": Starts Wakes Fires WaitsFor Turn Share;
    "Nothing outlives its cancellation": NoStep NoRun RunIsTold Family StaysCancelled Erased;
    "Nothing costs more than its work": Runs Statements Rows Buffers Idle;
    "No call or statement fails": NoError;
}

#[derive(Clone, Debug)]
pub(super) struct Breach {
    pub(super) check: Check,
    pub(super) job: Option<i64>,
    pub(super) what: String,
}

/// Something that the workers have yet to do.
#[derive(Debug)]
pub(super) struct Debt {
    pub(super) breach: Breach,
    pub(super) timeout: u32,
}

/// Judges the history so far.
pub(super) fn judge(history: &History) -> Vec<Breach> {
    let rules = [
        lost::judge,
        repeated::judge,
        early::judge,
        priorities::judge,
        shares::judge,
        limits::judge,
        waiting::judge,
        bans::judge,
        cancelled::judge,
        retries::judge,
        cooldowns::judge,
        keys::judge,
        batches::judge,
        steps::judge,
        waits::judge,
        handovers::judge,
        messages::judge,
        in_a_row::judge,
        erasures::judge,
    ];
    let mut found = Vec::new();
    rules.iter().for_each(|rule| rule(history, &mut found));
    found
}

/// Judges the jobs of one moment.
pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot) -> Vec<Breach> {
    let mut found = Vec::new();
    repeated::judge_snapshot(history, snapshot, &mut found);
    early::judge_snapshot(history, snapshot, &mut found);
    keys::judge_snapshot(history, snapshot, &mut found);
    limits::judge_snapshot(history, snapshot, &mut found);
    handovers::judge_snapshot(history, snapshot, &mut found);
    found
}

/// Judges a play whose jobs should all have ended.
pub(super) fn judge_end(
    history: &History,
    last: &Snapshot,
    effects: &[(i64, i64, String)],
    since: Time,
    cost: Cost,
) -> Vec<Breach> {
    let mut found = judge_snapshot(history, last);
    lost::judge_end(history, last, &mut found);
    handovers::judge_end(history, last, &mut found);
    in_a_row::judge_end(history, last, &mut found);
    repeated::judge_effects(history, effects, &mut found);
    cost::judge_end(history, since, cost, &mut found);
    found
}

/// The debts of the workers in a rest that began at `since`.
pub(super) fn debts(history: &History, snapshot: &Snapshot, said: &[Said], since: Time) -> Vec<Debt> {
    let mut debts = Vec::new();
    lost::debts(history, snapshot, &mut debts);
    waiting::debts(history, snapshot, said, &mut debts);
    waits::debts(history, snapshot, &mut debts);
    cancelled::debts(history, snapshot, &mut debts);
    // The schedule would bring new debts forever.
    let is_new =
        |job| snapshot.job(job).is_some_and(|it| matches!(it.origin, Origin::Schedule(_)) && it.created > since);
    debts.retain(|debt| !debt.breach.job.is_some_and(is_new));
    debts
}

impl Check {
    pub(super) fn broken(self, what: impl Into<String>) -> Breach {
        Breach { check: self, job: None, what: what.into() }
    }

    pub(super) fn of(self, job: i64, what: impl Into<String>) -> Breach {
        Breach { check: self, job: Some(job), what: what.into() }
    }
}

impl Breach {
    fn after(self, timeout: u32) -> Debt {
        Debt { breach: self, timeout }
    }
}

impl Debt {
    pub(super) fn key(&self) -> (Check, Option<i64>) {
        (self.breach.check, self.breach.job)
    }
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = self.job.map(|job| format!("job {job}: ")).unwrap_or_default();
        write!(f, "{} ({:?}): {job}{:.1000}", self.check.rule(), self.check, self.what)
    }
}
