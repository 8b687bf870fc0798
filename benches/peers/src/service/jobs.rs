//! The payloads of the service, and what its handlers do with them.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::sleep;

/// The mean time of a handler.
pub(super) const HANDLER: Duration = Duration::from_millis(100);
/// The mean time of a step.
const STEP: Duration = Duration::from_millis(30);

pub(super) const STEPS: [&str; 3] = ["reserve", "charge", "ship"];

static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Its JSON text has about 100 bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Payload {
    /// In microseconds since [`START`]. It is `None` for a job that is meant to wait, and whose wait therefore says nothing.
    due: Option<u64>,
    takes_ms: u64,
    pub(super) fails_once: bool,
    text: String,
}

impl Payload {
    /// It is due now, and takes no time.
    pub(super) fn empty() -> Self {
        Self { takes_ms: 0, ..Self::due_at(Instant::now()) }
    }

    pub(super) fn due_at(due: Instant) -> Self {
        Self { due: Some(due.saturating_duration_since(*START).as_micros() as u64), ..Self::untimed() }
    }

    pub(super) fn untimed() -> Self {
        Self { due: None, takes_ms: exponential(HANDLER).as_millis() as u64, fails_once: false, text: "x".repeat(40) }
    }

    /// The task of a child, which has to be the same in each run of its parent.
    pub(super) fn of_child(&self) -> Self {
        Self { due: None, fails_once: false, ..self.clone() }
    }

    pub(super) fn is_timed(&self) -> bool {
        self.due.is_some()
    }

    pub(super) async fn work(&self) {
        if self.takes_ms > 0 {
            sleep(Duration::from_millis(self.takes_ms)).await;
        }
    }
}

/// The first run of a job has begun.
pub(super) struct Start {
    pub(super) worker: usize,
    pub(super) at: Instant,
    pub(super) wait_ms: Option<f64>,
}

/// The state of one worker's handlers.
#[derive(Clone, Debug)]
pub(super) struct Handlers {
    pub(super) worker: usize,
    pub(super) starts: UnboundedSender<Start>,
}

impl Handlers {
    pub(super) fn report_start(&self, payload: &Payload) {
        let wait_ms = payload.due.map(|due| (START.elapsed().as_micros() as f64 - due as f64) / 1e3);
        // Nobody listens once the measurement has ended.
        _ = self.starts.send(Start { worker: self.worker, at: Instant::now(), wait_ms });
    }

    pub(super) async fn run(&self, payload: &Payload) {
        self.report_start(payload);
        payload.work().await;
    }
}

/// It never fails, whatever error a queue wants from a step.
pub(super) async fn work_in_step<E>() -> Result<(), E> {
    sleep(exponential(STEP)).await;
    Ok(())
}

/// A random time, like that between two independent events.
pub(super) fn exponential(mean: Duration) -> Duration {
    mean.mul_f64((1.0 - fastrand::f64()).ln().abs())
}
