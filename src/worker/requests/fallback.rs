//! Limits how long a handler with an open transaction waits for its worker.
//!
//! Behind a pooler, that transaction may hold the very connection that the worker waits for. The handler then asks the server
//! itself. That is only its second choice, because a transaction can't set its isolation level after a query.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::handler::request::{Fallback, HandlerRequest};
use crate::job::id::RunId;
use crate::worker::prelude::*;

/// With a free connection, a reply takes about a millisecond.
const FALLBACK_AFTER: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(crate) struct FallbackTimer(VecDeque<(Instant, Fallback)>);

impl Duty for FallbackTimer {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn deadline(&self, _: &WorkerContext) -> Option<Instant> {
        self.0.front().map(|(at, _)| *at)
    }

    fn on_request(&mut self, cx: &WorkerContext, _: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::InTransaction(fallback) = request else { return Some(request) };
        self.0.extend(cx.connections.is_pooled(Self::CONNECTION).then(|| (cx.after(FALLBACK_AFTER), fallback)));
        None
    }

    fn tick(&mut self, cx: &WorkerContext) {
        self.0.drain(..self.0.partition_point(|(at, _)| *at <= cx.now)).for_each(|(_, fallback)| fallback.send());
    }
}
