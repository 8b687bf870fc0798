//! All that the layers below know of the features: their settings, and their duties in a worker.

#[cfg(all(feature = "schedules", feature = "driver"))]
pub(crate) use super::schedule::Schedule;
use super::schedule::settings::ScheduleSettings;
use super::{cooldown, fleet, lanes, output, retention, schedule, throughput, workflow};
use crate::error::Error;
use crate::worker::context::WorkerContext;
use crate::worker::duty::{Duties, Scheduled};
use crate::worker::{marking, promotion, recovery, requests};

/// The settings of a worker that only features read.
#[derive(Clone, Debug, Default)]
pub(crate) struct FeatureSettings {
    pub(crate) schedules: ScheduleSettings,
}

impl FeatureSettings {
    /// Called once, when the worker is built.
    pub(crate) fn check(&mut self) -> Result<(), Error> {
        self.schedules.check()
    }
}

/// The background duties. On each connection an earlier duty goes first, so the worker's own stand in the same list.
pub(crate) fn duties(cx: &WorkerContext) -> Duties {
    let mut duties: Duties = vec![
        Scheduled::new(marking::Marking::new(cx)),
        Scheduled::new(fleet::duty::presence::Presence::new(cx)),
        Scheduled::new(cooldown::duty::Cooldowns::default()),
        Scheduled::new(output::duty::Outputs::default()),
        Scheduled::new(requests::claim_checks::ClaimChecks::default()),
        Scheduled::new(requests::Requests::default()),
        Scheduled::new(requests::fallback::FallbackTimer::default()),
        Scheduled::new(workflow::duty::Wakes::new(cx)),
        Scheduled::new(recovery::Recovery::new()),
        Scheduled::new(promotion::Promotion::default()),
        Scheduled::new(lanes::duty::no_lanes::NoLanes::default()),
        Scheduled::new(lanes::duty::stops::Stops::default()),
        Scheduled::new(throughput::duty::Reporter::new(cx)),
        Scheduled::new(retention::duty::Retention::new(cx)),
        Scheduled::new(fleet::duty::departure::Departure::default()),
    ];
    if cx.rules.config.features.schedules.fires {
        duties.insert(0, Scheduled::new(schedule::duty::Scheduler::new(cx)));
    }
    duties
}
