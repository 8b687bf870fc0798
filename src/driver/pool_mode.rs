//! Makes the visits that show the mode of a pooler. `src/connection/pooler.rs` explains them.

use async_io::Timer;
use futures_lite::future;

use crate::connection::fault::{Fault, FaultKind};
use crate::connection::pooler::{DETECTION_TIMEOUT, LOOKS, PAUSE, Route, Visit, verdict};
use crate::sql::session::{last_statement, own_process};

use super::connection::Connection;
use super::host::within;

/// `log_in` connects a second client to the same address. An error means that our own connection is
/// lost.
pub(super) async fn find<F>(ours: &mut Connection, log_in: impl Fn() -> F) -> Result<Route, Fault>
where
    F: Future<Output = Result<Connection, Fault>>,
{
    let found = async {
        let mut watcher = Watcher { process: ours.process().await?, ours };
        let mut visits = Vec::new();
        loop {
            visits.push(match log_in().await {
                Ok(second_client) => watcher.visit(second_client).await?,
                Err(_) => watcher.look(None).await?.map_or(Visit::Shared, |_| Visit::Unclear),
            });
            if let Some(route) = verdict(&visits) {
                return Ok::<_, Fault>(route);
            }
        }
    };
    match within(DETECTION_TIMEOUT, async { Ok(found.await) }).await {
        Ok(Ok(route)) => Ok(route),
        Ok(Err(fault)) if matches!(fault.kind, FaultKind::Connection) => Err(fault),
        _ => Ok(Route::Pooler),
    }
}

struct Watcher<'a> {
    ours: &'a mut Connection,
    /// The process that has answered us first.
    process: i32,
}

struct Seen {
    /// The last statement of the second client's process. `None` means that there is no such
    /// process.
    statement: Option<String>,
}

impl Seen {
    fn is_untouched(&self) -> bool {
        self.statement == Some(own_process())
    }
}

impl Watcher<'_> {
    async fn visit(&mut self, mut second_client: Connection) -> Result<Visit, Fault> {
        let served = async { Ok(second_client.process().await) };
        let process = match future::or(served, async { Err(self.overtake().await) }).await {
            Ok(Ok(process)) => Some(process),
            Ok(Err(_)) => return Ok(Visit::Unclear),
            Err(visit) => return visit,
        };
        if !self.look(process).await?.is_some_and(|seen| seen.is_untouched()) {
            return Ok(Visit::Shared);
        }
        drop(second_client);
        for _ in 0..LOOKS {
            let Some(seen) = self.look(process).await? else { break };
            if !seen.is_untouched() {
                return Ok(Visit::followed_by(seen.statement.as_deref()));
            }
        }
        Ok(Visit::Shared)
    }

    /// In transaction mode, a second client that waits would get our session during one of the
    /// pauses.
    async fn overtake(&mut self) -> Result<Visit, Fault> {
        for _ in 0..LOOKS {
            if self.look(None).await?.is_none() {
                return Ok(Visit::Shared);
            }
        }
        Ok(Visit::Waited)
    }

    /// `None` means that we have got another session.
    async fn look(&mut self, second_process: Option<i32>) -> Result<Option<Seen>, Fault> {
        Timer::after(PAUSE).await;
        let (process, statement) = self.ours.ask(&last_statement(second_process.unwrap_or_default())).await?;
        Ok((process == self.process).then_some(Seen { statement }))
    }
}
