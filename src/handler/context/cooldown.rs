//! The calls of a handler whose API asks it to slow down.

use std::sync::Arc;
use std::time::Duration;

use super::Context;
use crate::handler::outcome::TaskError;
use crate::handler::request::HandlerRequest;
use crate::job::cooldown::NewCooldown;
use crate::job::retry_after::{RETRY_LATER, RetryAfter, parse_header};
use crate::limits::MAX_DELAY;

/// The unit of a `Retry-After` header. The default backoff alone would retry at once.
const MIN_COOLDOWN: Duration = Duration::from_secs(1);

/// The longest cooldown that a header can ask for, unless the backoff has longer delays. A wrong
/// header must not stop a kind for long.
const MAX_COOLDOWN: Duration = Duration::from_secs(3_600);

/// The same for the job itself, which must not use up its attempts before a daily quota returns.
const MAX_WAIT: Duration = Duration::from_secs(86_400);

impl<C> Context<C> {
    /// Handles the HTTP status 429, or a 503 with `Retry-After`: [cools down the job's lane](Self::cool_down_lane), and returns the error for this job.
    ///
    /// `retry_after` is the value of the header `Retry-After`, which has seconds or a date. The lane cools down for that time. If the
    /// header is missing, unreadable or zero, it cools down for the [base](crate::Backoff::base) of the kind's backoff. The cooldown lasts
    /// at least a second, and at most an hour or the [cap](crate::Backoff::cap) of the backoff, whichever is longer.
    ///
    /// The error counts as an attempt. The job waits for the time of the header or for its backoff,
    /// whichever is longer. For the job, that time is cut only at a day or the cap of the backoff.
    /// In [`step_with`](crate::blocking::Steps::step_with), the attempt and that backoff are the
    /// step's.
    ///
    /// ```
    /// # use venturi::{Context, Outcome, TaskError};
    /// fn judge(context: &Context<()>, status: u16, retry_after: Option<&str>) -> Result<Outcome, TaskError> {
    ///     match status {
    ///         200 => Ok(Outcome::completed()),
    ///         429 => Err(context.too_many_requests(retry_after)),
    ///         _ => Err(format!("the API has answered {status}").into()),
    ///     }
    /// }
    /// ```
    #[must_use = "return this error, or the job is not retried"]
    #[doc(alias = "429", alias = "retry_after", alias = "rate_limited")]
    pub fn too_many_requests(&self, retry_after: Option<&str>) -> TaskError {
        let claimed_at = self.facts.claimed_at;
        let server_time = claimed_at.checked_add(self.worker.stopwatch.elapsed()).unwrap_or(claimed_at);
        let asked = retry_after.and_then(|header| parse_header(header, server_time));
        let backoff = self.policy().backoff;
        let longest = backoff.cap().max(MAX_WAIT);
        let time = asked.filter(|time| !time.is_zero()).unwrap_or(backoff.base()).clamp(MIN_COOLDOWN, longest);
        self.cool_down_lane(time.min(backoff.cap().max(MAX_COOLDOWN)));

        let remark = match (retry_after, asked) {
            (Some(header), None) => format!("; the Retry-After {header:?} is neither seconds nor an HTTP date"),
            (Some(header), Some(asked)) if asked > longest => {
                format!("; the Retry-After {header:?} was cut to {longest:?}")
            }
            _ => String::new(),
        };
        let error = TaskError::retryable(format!("{RETRY_LATER}{remark}"));
        error.with_delay(Some(RetryAfter { time, is_minimum: true }))
    }

    /// Lets no worker start a job of this job's lane for this time. [`too_many_requests`](Self::too_many_requests) calls it for a 429.
    ///
    /// The cooldown begins at once, however this run ends. Jobs that are claimed already continue. A shared lane cools down for all
    /// its kinds. For a job without a lane, this is [`cool_down_kind`](Self::cool_down_kind).
    ///
    /// The call has no effect if this run has lost its job.
    ///
    /// A later call can make a cooldown longer, but never shorter. The limit is 100 years.
    /// [`lift_cooldown`](crate::blocking::Queue::lift_cooldown) ends it early.
    #[doc(alias = "hold_lane")]
    pub fn cool_down_lane(&self, time: Duration) {
        self.cool_down(self.facts.lane.clone(), time);
    }

    /// As [`cool_down_lane`](Self::cool_down_lane), for all jobs of this kind.
    #[doc(alias = "hold_kind")]
    pub fn cool_down_kind(&self, time: Duration) {
        self.cool_down(None, time);
    }

    fn cool_down(&self, lane: Option<Arc<str>>, time: Duration) {
        let cooldown = NewCooldown { kind: self.facts.kind, lane, time: time.min(MAX_DELAY) };
        (self.worker.send_request)(self.facts.id, HandlerRequest::CoolDown(cooldown));
    }
}
