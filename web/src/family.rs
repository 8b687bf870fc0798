//! Finds out which of some jobs descend from others of them.

use std::collections::BTreeMap;

use venturi::r#async::Queue;
use venturi::{Error, JobId, JobInfo};

/// The parents of the jobs that were read so far.
#[derive(Default)]
pub(crate) struct Parents(BTreeMap<JobId, Option<JobId>>);

impl Parents {
    /// Its parent, its grandparent and so on, as far as they still exist.
    pub(crate) async fn ancestors(&mut self, queue: &Queue, job: &JobInfo) -> Result<Vec<JobId>, Error> {
        let mut ancestors = Vec::new();
        let mut next = job.parent;
        // Rows that were written by hand may form a cycle.
        while let Some(id) = next.filter(|id| *id != job.id && !ancestors.contains(id)) {
            ancestors.push(id);
            next = match self.0.get(&id) {
                Some(parent) => *parent,
                None => queue.job(id).await?.and_then(|ancestor| ancestor.parent),
            };
            self.0.insert(id, next);
        }
        Ok(ancestors)
    }
}
