//! Checks that the schema fits this code, and that the server still replies.

use std::time::{Duration, Instant};

use super::notice::Effect;
use crate::connection::fault::FaultKind;
use crate::schema::check::CheckVersion;
use crate::schema::migration::check_version;
use crate::time::later;
use crate::worker::prelude::*;

/// How long the watch connection may be silent.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct SchemaCheck {
    is_done: bool,
}

impl Duty for SchemaCheck {
    const LINK: Link = Link::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, _: &Context, _: Link) -> Option<Call<Self>> {
        (!self.is_done).then(|| Call::new(CheckVersion, Self::checked))
    }
}

impl SchemaCheck {
    fn checked(&mut self, cx: &Context, _: &CheckVersion, reply: Replied<'_, CheckVersion>) -> Handled {
        let checked = match reply.map_err(|fault| fault.of_record()) {
            Ok(found) => check_version(found.version, found.compatible_from),
            Err(fault) if matches!(fault.kind, FaultKind::Fatal(_)) => {
                Err(fault.to_error("checking for venturi's tables"))
            }
            Err(fault) => return Err((&fault).into()),
        };
        self.is_done = true;
        if checked.is_ok() {
            let (worker, slots) = (cx.rules.worker.to_string(), cx.rules.config.concurrency);
            cx.out.observe(Event::WorkerStarted { worker, slots });
        }
        cx.out.effect(checked.map_or_else(Effect::Fail, |()| Effect::Open));
        Ok(())
    }
}

/// Sends a small statement over a silent connection, to notice a hung server or a broken network.
pub(super) struct Ping;

impl Duty for Ping {
    const LINK: Link = Link::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        self.deadline(cx).is_none().then(|| Call::new(CheckVersion, |_, _, _, reply| Ok(reply.map(drop)?)))
    }

    fn deadline(&self, cx: &Context) -> Option<Instant> {
        cx.soonest([Timer::at(later(cx.connections.used_at(Link::Watch), SILENCE))])
    }
}
