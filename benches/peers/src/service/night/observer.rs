//! An open dashboard and an autoscaler.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use crate::service::Service;

const PERIOD: Duration = Duration::from_secs(10);

/// Asks each ten seconds while `work` goes on. Returns its result, and the time of the slowest
/// look.
pub(super) async fn beside<T>(service: &dyn Service, work: impl Future<Output = T>) -> (T, Duration) {
    let mut slowest = Duration::ZERO;
    let mut open_look = None;
    let looks = async {
        // So each period has one look, and the first does not come with the start of the workers.
        sleep(PERIOD / 2).await;
        loop {
            let began = *open_look.insert(Instant::now());
            if let Err(error) = service.observe().await {
                eprintln!("  warning: the overview or `demand` has failed: {error}");
            }
            open_look = None;
            slowest = slowest.max(began.elapsed());
            sleep(PERIOD.saturating_sub(began.elapsed())).await;
        }
    };
    let result = tokio::select! {
        result = work => result,
        never = looks => never,
    };
    (result, slowest.max(open_look.map_or(Duration::ZERO, |began| began.elapsed())))
}
