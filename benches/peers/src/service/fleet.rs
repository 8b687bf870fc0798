//! The workers of the service, and the jobs that they have started.

use std::iter;
use std::time::Duration;

use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::jobs::{Handlers, Start};
use super::{Service, TIMEOUT};
use crate::Result;
use crate::queues::Stop;

pub(super) struct Fleet {
    workers: Vec<Stop>,
    starts: UnboundedReceiver<Start>,
}

impl Fleet {
    pub(super) async fn start(service: &dyn Service, count: usize, kinds: usize) -> Result<Self> {
        let (sender, starts) = unbounded_channel();
        let mut workers = Vec::new();
        for worker in 0..count {
            workers.push(service.start_worker(kinds, Handlers { worker, starts: sender.clone() }).await?);
        }
        sleep(Duration::from_millis(500)).await;
        Ok(Self { workers, starts })
    }

    /// The jobs that have started since the last call.
    pub(super) fn take_starts(&mut self) -> Vec<Start> {
        iter::from_fn(|| self.starts.try_recv().ok()).collect()
    }

    /// Returns when so many more timed jobs have started.
    pub(super) async fn waits_ms(&mut self, jobs: usize) -> Result<Vec<f64>> {
        let mut waits = Vec::new();
        while waits.len() < jobs {
            let start = timeout(TIMEOUT, self.starts.recv()).await.ok().flatten();
            let start = start.ok_or_else(|| format!("{} jobs have not started", jobs - waits.len()))?;
            waits.extend(start.wait_ms);
        }
        Ok(waits)
    }

    pub(super) async fn stop(self) -> Result<()> {
        JoinSet::from_iter(self.workers).join_all().await.into_iter().collect()
    }
}
