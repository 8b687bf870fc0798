//! Ends the leases of a worker that is no longer live.

use crate::error::{Error, ErrorKind};
use crate::features::fleet::info::EndedLeases;
use crate::features::fleet::queries::EndLeases;
use crate::queue::runner::Runner;

pub(crate) async fn end_leases(queue: &impl Runner, worker: &str) -> Result<EndedLeases, Error> {
    if worker.is_empty() || worker.contains('\0') {
        return Err(Error::new(ErrorKind::Config, format!("ending leases: {worker:?} is not the name of a worker")));
    }
    queue.run(EndLeases(worker.to_owned())).await?.ok_or_else(|| {
        let what = format!(
            "the worker {worker:?} is live, so it keeps its leases; a killed one counts as live until its heartbeat is overdue, \
             which takes up to 90 seconds by default"
        );
        Error::new(ErrorKind::Conflict, what)
    })
}
