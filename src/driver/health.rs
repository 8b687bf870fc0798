//! The health check of a worker, and a small server for its probes.

use std::io;
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_io::{Async, Timer};
use futures_lite::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use futures_lite::{FutureExt, StreamExt};
use parking_lot::Mutex;

use super::thread::{self, now};
use crate::error::{Error, ErrorKind};
use crate::worker::status::HealthStatus;

/// A handler may still return after its timeout, and a thread may be late on a busy machine.
const GRACE: Duration = Duration::from_secs(60);

/// Bounds for the requests of probes, which are small and quick.
const REQUESTS_AT_ONCE: usize = 256;
const REQUEST_BYTES: u64 = 16_000;
const REQUEST_TIME: Duration = Duration::from_secs(2);

/// The health check of a worker, such as for Kubernetes. It reads what the worker knows, and sends no query.
///
/// Get it from `Worker::health` before `run`. Clones see the same worker.
///
/// ```no_run
/// # #[cfg(feature = "blocking")]
/// # fn example(worker: venturi::blocking::Worker<()>) -> Result<(), Box<dyn std::error::Error>> {
/// worker.health().serve(std::net::TcpListener::bind("0.0.0.0:8081")?)?;
/// worker.run(venturi::CancellationToken::new())?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Health(Arc<Mutex<Report>>);

#[derive(Debug, Default)]
struct Report {
    status: HealthStatus,
    stuck_since: Option<Instant>,
    /// The worker's thread reports again by this time.
    due: Option<Instant>,
}

impl Health {
    pub(crate) fn new() -> Self {
        Self(Arc::default())
    }

    /// The status at this moment. It never waits for the worker.
    #[must_use]
    pub fn status(&self) -> HealthStatus {
        self.status_at(now())
    }

    /// Serves HTTP requests on a thread of its own, until the process ends.
    ///
    /// `/livez` is 200 if the worker [is alive](HealthStatus::is_alive), and `/readyz` if it [is ready](HealthStatus::is_ready).
    /// Otherwise they are 503. The body is the status. A program with a web server can call [`status`](Self::status) instead.
    ///
    /// # Errors
    /// [`ErrorKind::Internal`] when the system fails to provide the thread or the socket.
    pub fn serve(&self, listener: TcpListener) -> Result<(), Error> {
        let refused = |error| Error::new(ErrorKind::Internal, format!("serving the health check: {error}"));
        let (listener, health) = (Async::new(listener).map_err(refused)?, self.clone());
        let serve = async move || {
            let answer = async |stream: io::Result<Async<TcpStream>>| match stream {
                Ok(stream) => async { drop(health.answer(&stream).await) }.or(pause(REQUEST_TIME)).await,
                // The process may be out of files.
                Err(_) => pause(REQUEST_TIME).await,
            };
            futures_util::StreamExt::for_each_concurrent(listener.incoming(), REQUESTS_AT_ONCE, answer).await;
            Ok(())
        };
        thread::start("venturi-health", serve, drop)
    }

    pub(super) fn report(&self, now: Instant, status: HealthStatus, is_stuck: bool, due: Option<Instant>) {
        let mut report = self.0.lock();
        *report = Report { status, stuck_since: is_stuck.then(|| report.stuck_since.unwrap_or(now)), due };
    }

    fn status_at(&self, now: Instant) -> HealthStatus {
        let Report { status, stuck_since, due } = *self.0.lock();
        let is_stuck = stuck_since.into_iter().chain(due).any(|at| now.saturating_duration_since(at) >= GRACE);
        if is_stuck { HealthStatus::Stuck } else { status }
    }

    async fn answer(&self, mut stream: &Async<TcpStream>) -> io::Result<()> {
        // Closing with an unread request would reset the connection.
        let lines = BufReader::new(stream.take(REQUEST_BYTES)).lines();
        let head: Vec<String> = lines.take_while(|it| !it.as_ref().is_ok_and(String::is_empty)).try_collect().await?;
        let mut words = head.first().into_iter().flat_map(|line| line.split([' ', '?']));
        let (method, status) = (words.next(), self.status());
        let code = |is_good| if is_good { "200 OK" } else { "503 Service Unavailable" };
        let (code, body) = match words.next() {
            Some("/livez") => (code(status.is_alive()), format!("{status}\n")),
            Some("/readyz") => (code(status.is_ready()), format!("{status}\n")),
            _ => ("404 Not Found", "ask for /livez or /readyz\n".to_owned()),
        };
        let headers = format!("content-type: text/plain\r\ncontent-length: {}\r\nconnection: close", body.len());
        let body = if method == Some("HEAD") { "" } else { &body };
        stream.write_all(format!("HTTP/1.1 {code}\r\n{headers}\r\n\r\n{body}").as_bytes()).await
    }
}

async fn pause(time: Duration) {
    Timer::after(time).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_is_stuck_when_its_handlers_or_its_thread_hang_for_a_minute() {
        let (health, start) = (Health::new(), now());
        let at = |seconds| start + Duration::from_secs(seconds);
        let seen = |times: [u64; 2]| times.map(|it| health.status_at(at(it)));
        assert_eq!(seen([0, 1_000]), [HealthStatus::Starting; 2]);
        health.report(at(0), HealthStatus::Working, false, Some(at(30)));
        assert_eq!(seen([89, 90]), [HealthStatus::Working, HealthStatus::Stuck]);
        health.report(at(100), HealthStatus::Working, true, Some(at(130)));
        health.report(at(130), HealthStatus::Working, true, Some(at(160)));
        assert_eq!(seen([159, 160]), [HealthStatus::Working, HealthStatus::Stuck]);
        health.report(at(170), HealthStatus::Working, false, Some(at(200)));
        assert_eq!(seen([170, 200]), [HealthStatus::Working; 2]);
    }
}
