//! Warns of jobs that lack the lane of their task, and leaves a mark for the doctor.
//!
//! SQL can't compute a lane from a payload. A caller who forgets it gets a job that runs, but escapes the limits of its lane.

use std::collections::BTreeMap;
use std::time::Duration;

use super::queries::missing::NoteMissingLane;
use crate::handler::request::HandlerRequest;
use crate::job::id::RunId;
use crate::worker::prelude::*;

/// The least time between two warnings for a kind. One forgetful caller may enqueue millions of jobs.
const WARN_EVERY: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(crate) struct MissingLanes {
    rests: BTreeMap<&'static str, Timer>,
    unstored: BTreeMap<&'static str, i64>,
}

impl Duty for MissingLanes {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::LacksLane { kind } = request else { return Some(request) };
        let rest = self.rests.entry(kind).or_default();
        if !rest.is_running(cx.now) {
            rest.set(cx.after(WARN_EVERY));
            self.unstored.insert(kind, id.job);
            let what = format!(
                "this job of the kind {kind:?} lacks the lane that its task has, so the limits and the order of that lane don't apply; \
                 pass `lane =>` where SQL enqueues it"
            );
            cx.out.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
        }
        None
    }

    fn next(&mut self, _: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let (&kind, &job) = self.unstored.first_key_value()?;
        Some(Call::new(NoteMissingLane { kind, job }, |it: &mut Self, _, sent, reply| {
            reply?;
            it.unstored.remove(sent.kind);
            Ok(())
        }))
    }
}
