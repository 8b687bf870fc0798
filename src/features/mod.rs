//! One folder for each feature.
#![deny(clippy::disallowed_methods)]

// First, because rustdoc lists the methods of `Queue` in this order.
pub(crate) mod enqueue;

pub(crate) mod admin;
pub(crate) mod cooldown;
pub(crate) mod doctor;
pub(crate) mod fleet;
pub(crate) mod inspection;
pub(crate) mod lanes;
pub(crate) mod promotion;
pub(crate) mod recovery;
pub(crate) mod retention;
pub(crate) mod schedule;
pub(crate) mod throughput;
pub(crate) mod transactions;
pub(crate) mod workflow;

use crate::worker::context::WorkerContext;
use crate::worker::duty::{Duties, Scheduled};

/// The duties of the features. On each connection, an earlier duty goes first.
pub(crate) fn duties(cx: &WorkerContext) -> Duties {
    let mut duties: Duties = vec![
        Scheduled::new(fleet::duty::presence::Presence::new(cx)),
        Scheduled::new(cooldown::duty::Cooldowns::default()),
        Scheduled::new(workflow::duty::claim_checks::ClaimChecks::default()),
        Scheduled::new(workflow::duty::requests::Requests::default()),
        Scheduled::new(workflow::duty::patience::Patience::default()),
        Scheduled::new(workflow::duty::wakes::Wakes::new(cx)),
        Scheduled::new(recovery::duty::Recovery::new()),
        Scheduled::new(promotion::duty::Promotion::default()),
        Scheduled::new(throughput::duty::Reporter::default()),
        Scheduled::new(retention::duty::Retention::new(cx)),
        Scheduled::new(fleet::duty::departure::Departure::default()),
    ];
    if cx.rules.config.fires_schedules {
        duties.insert(0, Scheduled::new(schedule::duty::Scheduler::new(cx)));
    }
    duties
}
