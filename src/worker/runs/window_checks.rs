//! Asks the server if the jobs that were fetched ahead may still begin, and has it store the starts that need a record.
//!
//! A claim obeys cancels, pauses, cooldowns and limits, but these may come while its jobs wait. The check needs no
//! notification, so it also works behind a pooler.
//!
//! It also records the wait and the start of a job that has to run alone (`isolation.rs`).

use std::time::Instant;

use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::window::{CheckWindow, RecordStarts, RecordWait};

#[derive(Default)]
pub(crate) struct WindowChecks {
    is_checking: bool,
    is_recording: bool,
}

impl Duty for WindowChecks {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    /// Slots are idle until the reply comes, so it takes the connection that is free.
    fn uses(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        connection == ConnectionId::Watch
            || connection == ConnectionId::Work && !cx.connections.is_idle(ConnectionId::Watch)
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        self.record_wait(cx).or_else(|| self.record_starts(cx)).or_else(|| self.check(cx))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([cx.runs.next_check()])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        if let Notice::Cooling(kinds) = notice {
            cx.out.direct(Directive::Cooling(kinds.clone()));
        }
    }
}

impl WindowChecks {
    fn record_wait(&mut self, cx: &WorkerContext) -> Option<Call<Self>> {
        let id = cx.runs.wait_to_record().filter(|_| !self.is_recording)?;
        self.is_recording = true;
        Some(Call::new(RecordWait { worker: cx.rules.worker.clone(), id }, |it: &mut Self, cx, sent, reply| {
            it.is_recording = false;
            // Without the mark, the job must not wait beside others.
            let is_marked = matches!(reply, Ok(true));
            cx.out.direct(if is_marked { Directive::WaitRecorded(sent.id) } else { Directive::GiveBack(sent.id) });
            Ok(reply.map(drop)?)
        }))
    }

    fn record_starts(&mut self, cx: &WorkerContext) -> Option<Call<Self>> {
        let mut runs = cx.runs.starts_to_record();
        runs.extend(cx.runs.isolated_start_to_record(cx.now));
        if self.is_recording || runs.is_empty() {
            return None;
        }
        self.is_recording = true;
        Some(Call::new(RecordStarts { worker: cx.rules.worker.clone(), runs }, Self::recorded))
    }

    fn recorded(&mut self, cx: &WorkerContext, sent: &RecordStarts, reply: Replied<'_, RecordStarts>) -> Handled {
        self.is_recording = false;
        for &id in &sent.runs {
            // A late job keeps its deadline, so the next claim ends it.
            let may_begin = reply.as_ref().is_ok_and(|recorded| recorded.contains(&id));
            cx.out.direct(if may_begin { Directive::StartRecorded(id) } else { Directive::GiveBack(id) });
        }
        Ok(reply.map(drop)?)
    }

    fn check(&mut self, cx: &WorkerContext) -> Option<Call<Self>> {
        if self.is_checking || !cx.runs.next_check().has_expired(cx.now) {
            return None;
        }
        self.is_checking = true;
        let (runs, sent_at) = (cx.runs.jobs_to_check(), cx.now);
        let check = CheckWindow { worker: cx.rules.worker.clone(), runs, kinds: cx.rules.names() };
        Some(Call::new(check, move |it: &mut Self, cx, _, reply| {
            it.is_checking = false;
            reply?.into_iter().rev().for_each(|id| cx.out.direct(Directive::GiveBack(id)));
            cx.out.direct(Directive::WindowChecked(sent_at));
            Ok(())
        }))
    }
}
