//! Stores the limits that the code of a worker has, and renews them while it runs.
//!
//! Two versions of an application run side by side during a deployment, and neither knows which is the newer one. So a worker holds
//! its limits, like a lease. No worker removes held limits, and only one that starts replaces them. When one version has ended, its
//! hold expires, and the next renewal stores the limits of the other.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use super::queries::DeclareLimits;
use crate::worker::prelude::*;

const RENEW_EVERY: Duration = Duration::from_secs(30);

/// Long enough for a renewal that fails, and for a slow one after it.
const HOLD: Duration = Duration::from_secs(90);

#[derive(Default)]
pub(crate) struct Declaration {
    /// The kinds that are left of this round, by statement.
    batches: VecDeque<Vec<usize>>,
    /// A kind with limits is not claimed before it is here.
    declared: BTreeSet<usize>,
    /// Claims meet limits. If the code has none, the worker removes those of earlier code.
    meets_limits: bool,
    interval: Timer,
}

impl Duty for Declaration {
    const LINK: Link = Link::Work;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        // The limits have to hold until the last run of a graceful shutdown has ended.
        if !cx.is_running() && cx.runs.is_empty() {
            return None;
        }
        if !self.interval.is_running(cx.now) && (self.meets_limits || cx.rules.has_limits()) {
            self.interval.set(cx.after(RENEW_EVERY));
            let done = (0..cx.rules.kinds.len()).filter(|kind| !self.batches.iter().any(|batch| batch.contains(kind)));
            let done: Vec<usize> = done.collect();
            self.batches.extend((!done.is_empty()).then_some(done));
        }
        let batch = self.batches.pop_front()?;
        let rules = batch.iter().filter_map(|kind| cx.rules.kind(*kind));
        let kinds = rules.flat_map(|kind| kind.names().map(|name| (name, kind.limits.clone()))).collect();
        let starting = batch.iter().any(|kind| !self.declared.contains(kind));
        Some(Call::new(DeclareLimits { kinds, hold: HOLD, starting }, move |it: &mut Self, cx, _, reply| {
            reply.inspect_err(|_| it.batches.extend(halves(&batch)))?;
            let new = batch.into_iter().filter(|kind| it.declared.insert(*kind));
            new.for_each(|kind| cx.out.notice(Notice::LimitsDeclared(kind)));
            Ok(())
        }))
    }

    fn deadline(&self, cx: &Context) -> Option<Instant> {
        cx.soonest([self.interval])
    }

    fn on_notice(&mut self, _: &Context, notice: &Notice) {
        if let Notice::Limited(limited) = notice {
            self.meets_limits = *limited;
        }
    }
}
