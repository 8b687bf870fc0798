//! Stores the output of all runs of a worker, with one statement at a time.
//!
//! The result of a run waits for its output, so that a reader who sees the end has seen all items. But it waits only for a few
//! attempts, because output must never keep a job from ending.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use super::queries::StoreOutput;
use super::source::Source;
use crate::connection::batch_size::PORTION;
use crate::connection::fault::{Fault, FaultKind};
use crate::handler::output::buffer::OutputWrite;
use crate::handler::request::HandlerRequest;
use crate::job::id::RunId;
use crate::worker::prelude::*;
use crate::worker::runs::run::RowState;

/// The time between two statements for output that nothing waits for, and the same after a failure.
const INTERVAL: Duration = Duration::from_millis(100);
const INTERVAL_AFTER_FAILURE: Duration = Duration::from_secs(1);

/// The time until urgent output is sent again after a fault that may pass, such as a lock on the table.
const RETRY: Duration = Duration::from_millis(500);

/// After so many failed attempts, a result is stored without the rest of its run's output.
const ATTEMPTS: u32 = 20;

/// How long a handler with an open transaction waits for its output.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

/// Behind a pooler, that transaction may hold the very connection that the worker waits for.
const FLUSH_TIMEOUT_WITH_POOLER: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(crate) struct Outputs {
    /// The runs that have written anything.
    sources: BTreeMap<RunId, Source>,
    rest: Timer,
    /// The encoding of the database lacks some characters.
    writes_ascii: bool,
    /// A step or a checkpoint has come whose output has had no statement yet.
    precedes_step: bool,
}

impl Duty for Outputs {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        match (request, self.sources.get_mut(&id)) {
            (HandlerRequest::Output(output), None) => {
                self.sources.insert(id, Source::new(id, output));
                cx.out.notice(Notice::OutputOpened(id));
            }
            (HandlerRequest::FlushOutput(sender), Some(source)) => {
                let timeout =
                    if cx.connections.is_pooled(Self::CONNECTION) { FLUSH_TIMEOUT_WITH_POOLER } else { FLUSH_TIMEOUT };
                source.flush(sender, Timer::at(cx.after(timeout)));
            }
            (HandlerRequest::Output(_) | HandlerRequest::FlushOutput(_), _) => {}
            // No later run repeats the output of this work, so it goes first.
            (request @ (HandlerRequest::StoreStep(_) | HandlerRequest::Checkpoint { .. }), Some(source)) => {
                source.hurry();
                self.precedes_step = true;
                return Some(request);
            }
            (request, _) => return Some(request),
        }
        None
    }

    fn tick(&mut self, cx: &WorkerContext) {
        self.sources.retain(|id, source| {
            let is_open = advance(cx, *id, source);
            if !is_open {
                cx.out.notice(Notice::OutputClosed(*id));
            }
            is_open
        });
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        self.precedes_step = false;
        let is_regular = !self.rest.is_running(cx.now);
        let writes = self.due_writes(cx, is_regular);
        if writes.is_empty() {
            return None;
        }
        let statement = StoreOutput { worker: cx.rules.worker.clone(), writes, is_ascii: self.writes_ascii };
        let sent_at = cx.now;
        Some(Call::new(statement, move |it: &mut Self, cx, sent, reply| {
            if is_regular {
                // However slow it is, claims and results get half of the connection's time.
                let took = cx.since(sent_at);
                it.rest.set(cx.after(INTERVAL.saturating_sub(took).max(took)));
            }
            it.replied(cx, sent, reply)
        }))
    }

    fn keeps_its_place(&self, _: &WorkerContext) -> bool {
        self.precedes_step
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.sources.values().flat_map(Source::timers).chain([self.rest]))
    }
}

impl Outputs {
    fn due_writes(&mut self, cx: &WorkerContext, is_regular: bool) -> Vec<OutputWrite> {
        if let Some(write) = self.sources.values_mut().filter(|it| it.goes_alone).find_map(|it| it.next(cx)) {
            return vec![write];
        }
        let mut due: Vec<&mut Source> = self.sources.values_mut().filter(|it| is_regular || it.is_urgent()).collect();
        due.sort_by_key(|source| (!source.is_urgent(), source.sent_at));
        let mut writes = Vec::new();
        let mut bytes = 0;
        for write in due.into_iter().filter_map(|source| source.next(cx)) {
            bytes += write.bytes();
            writes.push(write);
            if bytes >= PORTION as usize {
                break;
            }
        }
        writes
    }

    fn replied(&mut self, cx: &WorkerContext, sent: &StoreOutput, reply: Replied<'_, StoreOutput>) -> Handled {
        let is_rejected = reply.as_ref().is_err_and(|fault| self.is_final(fault));
        let retry_in =
            if reply.as_ref().is_err_and(|fault| fault.kind == FaultKind::Transient) { RETRY } else { INTERVAL };
        let mut next_try = INTERVAL_AFTER_FAILURE;
        for write in &sent.writes {
            let Some(source) = self.sources.get_mut(&write.id) else { continue };
            if reply.as_ref().is_ok_and(|locked| !locked.contains(&write.id)) {
                source.confirmed();
                continue;
            }
            source.failed(cx, retry_in, reply.is_ok());
            if is_rejected {
                source.rejected(sent.writes.len() == 1);
            }
            if source.is_urgent() || source.goes_alone {
                next_try = retry_in;
            }
        }
        if reply.is_ok() {
            return Ok(());
        }
        self.rest.set(cx.after(INTERVAL_AFTER_FAILURE));
        Err(Resend::In(next_try))
    }

    /// True if the server would reject the same items again.
    fn is_final(&mut self, fault: &Fault) -> bool {
        if fault.code == Some(SqlState::UNTRANSLATABLE_CHARACTER) && !self.writes_ascii {
            self.writes_ascii = true;
            return false;
        }
        fault.kind == FaultKind::Statement
    }
}

/// Follows the state of the run. Returns false when nothing more will be stored for it.
fn advance(cx: &WorkerContext, id: RunId, source: &mut Source) -> bool {
    match cx.runs.get(id).map(|run| run.row) {
        Some(RowState::Claimed) => {}
        Some(RowState::Unsettled) => source.end(),
        _ => return false,
    }
    source.tick(cx);
    let attempts = if cx.shutdown.is_forced() { 1 } else { ATTEMPTS };
    match source.failures_since_end {
        None => true,
        Some(_) if !source.is_urgent() => false,
        Some(failures) if failures < attempts => true,
        Some(_) => {
            let what = "the end of its output could not be stored".to_owned();
            cx.out.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
            false
        }
    }
}
