//! Statements that were sent and have no reply yet.

use std::sync::Arc;

use crate::features::schedule::queries::Firing;
use crate::handler::request::{HandlerRequest, StoreStep};
use crate::job::id::RunId;
use crate::worker::priority_turns::Floor;

use super::Link;
use super::claim_checks::ClaimCheck;

/// A statement that was sent, with the facts that are needed when its reply comes or gets lost.
#[derive(Debug)]
pub(super) enum Sent {
    Check,
    Exchange(SentExchange),
    Stale,
    /// The jobs to recover.
    Recover(Vec<i64>),
    Promote,
    NextWork,
    OwnClaims,
    Interest,
    Listen,
    Renew(Vec<RunId>),
    /// The payload.
    Notify(String),
    /// A check whether the link still works.
    Pulse,
    HandlerRequest(RunId, HandlerRequest),
    CheckClaims(Vec<ClaimCheck>),
    StoreSteps(Vec<StoreStep>),
    /// The jobs that may have to be woken.
    Wake(Vec<i64>),
    ForgetChildren,
    Cancellations(Vec<RunId>),
    /// The search for the job that this claim was for.
    FindRefused(RefusedClaim),
    Cleanup,
    DeclareLimits,
    DeclareSchedules,
    FindDueSchedules,
    FireSchedules(Arc<[Firing]>),
    Throughput,
}

/// Results and a claim that were sent together.
#[derive(Debug)]
pub(super) struct SentExchange {
    pub(super) settled: Vec<RunId>,
    pub(super) link: Link,
    pub(super) claim: Option<SentClaim>,
}

/// How a claim was limited.
#[derive(Debug, Clone)]
pub(super) struct SentClaim {
    pub(super) want: usize,
    pub(super) floor: Floor,
    /// It stepped over all locked rows, so the jobs that it did not get are locked.
    pub(super) past_locked: bool,
    /// It did not start at the first row, so there may be more jobs.
    pub(super) bounded: bool,
    /// How many seconds it looked back for lost claims.
    pub(super) look_back: f64,
    /// It left out jobs that have just paused without a delay.
    pub(super) without_paused: bool,
    /// The kinds that it was for, if it went from lane to lane.
    pub(super) in_lanes: Option<Vec<&'static str>>,
    /// It was only for kinds with reserved slots, because no other slot was free.
    pub(super) reserved: bool,
}

/// A refused claim of a single job.
#[derive(Clone, Debug)]
pub(super) struct RefusedClaim {
    /// The code of the claim's floor.
    pub(super) floor: i32,
    /// It left out jobs that had just paused.
    pub(super) without_paused: bool,
    /// It went from lane to lane.
    pub(super) in_lanes: bool,
    pub(super) error: String,
}

impl Sent {
    /// True if it is for several jobs. If the server refuses it, half of it may succeed.
    pub(super) fn can_be_halved(&self) -> bool {
        match self {
            Self::Exchange(it) => it.claim.as_ref().is_none_or(|claim| claim.want > 1),
            Self::Recover(jobs) => jobs.len() > 1,
            Self::StoreSteps(steps) => steps.len() > 1,
            Self::FireSchedules(due) => due.len() > 1,
            _ => false,
        }
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Check => "check",
            Self::Exchange(_) => "exchange",
            Self::Stale => "stale",
            Self::Recover(_) => "recover",
            Self::Promote => "promote",
            Self::NextWork => "next_work",
            Self::OwnClaims => "own_claims",
            Self::Interest => "interest",
            Self::Listen => "listen",
            Self::Renew(_) => "renew",
            Self::Notify(_) => "notify",
            Self::Pulse => "check",
            Self::HandlerRequest(..) => "ask",
            Self::CheckClaims(_) => "check_claims",
            Self::StoreSteps(_) => "store_steps",
            Self::Wake(_) => "wake",
            Self::ForgetChildren => "forget_children",
            Self::Cancellations(_) => "cancellations",
            Self::FindRefused(_) => "next_ready",
            Self::Cleanup => "cleanup",
            Self::DeclareLimits => "declare_limits",
            Self::DeclareSchedules => "declared_schedules",
            Self::FindDueSchedules => "due_schedules",
            Self::FireSchedules(_) => "fire_schedules",
            Self::Throughput => "add_throughput",
        }
    }
}
