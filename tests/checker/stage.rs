//! The shared state of a play, and the measure of its timeouts.

use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

use venturi::{Database, SharedSlots, r#async, blocking};

use super::fronts::Queue;
use super::history::{History, now};
use super::marks::Marks;
use super::policy::Policy;
use super::server::{Server, Site};
use super::views::{Snapshot, Views};
use super::workload::{Kind, Setup, ms};
use super::{Outcomes, lock};

const ROUND: Duration = ms(100);

/// Only what hangs takes this long.
const HANGS: Duration = Duration::from_secs(300);

pub(super) struct Stage<'a> {
    pub(super) history: Arc<Mutex<History>>,
    pub(super) views: Arc<Views>,
    pub(super) marks: Marks,
    pub(super) queue: Queue,
    pub(super) slots: SharedSlots,
    /// The session that holds a snapshot.
    pub(super) holder: Option<tokio_postgres::Client>,
    /// The least time of a round of waiting.
    pub(super) round: Duration,
    // The database is dropped last.
    pub(super) site: Site<'a>,
}

impl<'a> Stage<'a> {
    pub(super) fn new(server: &'a Server, setup: &Setup) -> Outcomes<Self> {
        let site = server.site()?;
        let database = Database::new(&site.dsn())?;
        let queue = if setup.async_queue {
            let queue =
                r#async::Queue::builder(&database).timeout(HANGS).notify(!setup.silent_queue).trace_with(trace).lazy();
            Queue::Futures(queue, site.connect()?.into())
        } else {
            let queue =
                blocking::Queue::builder(&database).timeout(HANGS).notify(!setup.silent_queue).trace_with(trace).lazy();
            Queue::Threads(queue, postgres::Client::connect(&site.dsn(), postgres::NoTls)?.into())
        };
        Ok(Self {
            history: Arc::new(History::new(setup).into()),
            views: Views::new(site.connect()?)?.into(),
            marks: Marks::new(site.connect()?)?,
            queue,
            slots: SharedSlots::new(setup.shared_slots),
            holder: None,
            round: ROUND,
            site,
        })
    }

    pub(super) fn history(&self) -> MutexGuard<'_, History> {
        lock(&self.history)
    }

    pub(super) fn look(&self, whole: bool) -> Outcomes<Snapshot> {
        let snapshot = self.views.snapshot(whole)?;
        self.history().learn(&snapshot);
        Ok(snapshot)
    }

    pub(super) fn check_mark(&self) -> Outcomes {
        let breach = self.marks.check()?;
        self.history().breaches.extend(breach);
        Ok(())
    }

    pub(super) fn check_mark_now_and_then(&self) -> Outcomes {
        if self.marks.is_due() { self.check_mark() } else { Ok(()) }
    }

    /// Gives the workers one chance to act. Timeouts are counted in rounds, so they grow when the
    /// machine is busy.
    ///
    /// A round takes some time. Then it lasts until all workers are connected, and until the server
    /// has ended each transaction that was open. So nobody has waited for a reply or a lock
    /// throughout a round.
    pub(super) fn wait_round(&self) -> Outcomes {
        thread::sleep(self.round);
        self.check_mark_now_and_then()?;
        self.await_workers()?;
        self.await_transactions(false)
    }

    pub(super) fn await_workers(&self) -> Outcomes {
        until("the workers are connected", || {
            Ok(self.history().workers.iter().all(|it| it.gone || it.started && it.lost_connections.is_empty()))
        })
    }

    /// Records the change that `call` makes. The old policy may count until the claims have ended that were on their way.
    pub(super) fn change_policy<T>(
        &self,
        kind: Kind,
        change: impl FnOnce(&mut Policy),
        call: impl FnOnce() -> Result<T, venturi::Error>,
    ) -> Outcomes {
        self.history().policies[kind].begin_change(change);
        call()?;
        self.await_transactions(true)?;
        self.history().policies[kind].end_change();
        Ok(())
    }

    fn await_transactions(&self, only_workers: bool) -> Outcomes {
        let time = now();
        until("the open transactions have ended", || Ok(!self.views.is_busy_since(time, only_workers)?))
    }
}

pub(super) fn until(what: &str, mut is_so: impl FnMut() -> Outcomes<bool>) -> Outcomes {
    let mut waited = Duration::ZERO;
    while !is_so()? {
        if waited > HANGS {
            return Err(format!("waited in vain until {what}").into());
        }
        let pause = waited.clamp(ms(5), ROUND);
        thread::sleep(pause);
        waited += pause;
    }
    Ok(())
}

/// Each call gets a trace context of its own.
fn trace() -> Option<String> {
    Some(format!("{:?}", now()))
}
