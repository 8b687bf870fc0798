//! Requests for a time, and what their jobs have waited and cost. A queue may fall behind here.

use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout};

use super::observer;
use super::site::{Application, Site};
use crate::Result;
use crate::service::TIMEOUT;
use crate::service::cases::USUAL;
use crate::service::fleet::Fleet;
use crate::service::jobs::Start;
use crate::service::kinds::NAMES;
use crate::service::requests::produce;

/// The retries, sleeps and batches of the last requests end within this time.
const LAST_WAITS: Duration = Duration::from_secs(3);

pub(super) struct Traffic<'a> {
    site: &'a Site,
    application: &'a Application,
    /// The timed jobs that have not started yet.
    pub(super) waiting: usize,
}

pub(super) struct Period {
    pub(super) starts: Vec<Start>,
    /// Those of all statements, also of requests and of the observer.
    pub(super) buffers: f64,
    pub(super) slowest_look: Duration,
}

impl<'a> Traffic<'a> {
    pub(super) fn new(site: &'a Site, application: &'a Application) -> Self {
        Self { site, application, waiting: 0 }
    }

    pub(super) async fn request(&mut self, rate: usize, time: Duration) -> Result<()> {
        let Application { service, pool, .. } = self.application;
        self.waiting += produce(service, pool, self.application.case(rate), time).await?;
        Ok(())
    }

    /// Starts the workers first, if there is no fleet yet. Requests don't wait for that.
    pub(super) async fn play(&mut self, fleet: &mut Option<Fleet>, rate: usize, time: Duration) -> Result<Period> {
        let (meter, application) = (&self.site.meter, self.application);
        let before = meter.read().await?;
        let workers = async {
            match fleet.take() {
                Some(running) => Ok(running),
                None => start_workers(application).await,
            }
        };
        let work = async { tokio::try_join!(workers, self.request(rate, time)) };
        let (result, slowest_look) = observer::beside(&*application.service, work).await;
        let starts = self.take_starts(fleet.insert(result?.0));
        Ok(Period { starts, buffers: meter.read().await?.buffers - before.buffers, slowest_look })
    }

    /// Gives the jobs that still wait a last chance, and stops the workers.
    pub(super) async fn finish(&mut self, fleet: Option<Fleet>) -> Result<Vec<Start>> {
        let mut starts = Vec::new();
        let Some(mut fleet) = fleet else { return Ok(starts) };
        let began = Instant::now();
        while began.elapsed() < LAST_WAITS || self.waiting > 0 && began.elapsed() < TIMEOUT {
            sleep(Duration::from_millis(200)).await;
            starts.extend(self.take_starts(&mut fleet));
        }
        stop_workers(fleet).await?;
        Ok(starts)
    }

    fn take_starts(&mut self, fleet: &mut Fleet) -> Vec<Start> {
        let starts = fleet.take_starts();
        let timed = starts.iter().filter(|start| start.wait_ms.is_some()).count();
        self.waiting = self.waiting.saturating_sub(timed);
        starts
    }
}

impl Period {
    pub(super) fn buffers_a_job(&self) -> f64 {
        self.buffers / self.starts.len() as f64
    }
}

pub(super) async fn start_workers(application: &Application) -> Result<Fleet> {
    Fleet::start(&*application.service, USUAL.workers, NAMES.len()).await
}

/// Workers that hang in a slow statement are left behind, so that the run still gets its figures.
pub(super) async fn stop_workers(fleet: Fleet) -> Result<()> {
    timeout(TIMEOUT, fleet.stop()).await.unwrap_or_else(|_| {
        eprintln!("  warning: the workers have not stopped within {TIMEOUT:?}");
        Ok(())
    })
}
