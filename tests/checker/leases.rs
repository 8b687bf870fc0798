//! An operator frees the jobs of killed workers.

use futures_lite::future::block_on;
use venturi::{ErrorKind, JobFilter, JobStatus};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::now;
use super::oracle::Check;
use super::stage::Stage;

/// Only a worker that is gone loses its leases, and it loses all that no transaction locks.
pub(super) fn end_leases(stage: &Stage<'_>) -> Outcomes {
    // The last statements of a killed worker may still be on their way.
    stage.wait_round()?;
    let workers = Vec::from_iter(stage.history().workers.iter().map(|worker| worker.gone));
    let gone = Vec::from_iter((0..workers.len()).filter(|it| workers[*it]).map(|it| it.to_string()));
    let miss_heartbeats =
        "UPDATE venturi.worker SET expires_at = least(expires_at, now()) WHERE split_part(name, ':', 1) = ANY ($1)";
    block_on(stage.site.connect()?.execute(miss_heartbeats, &[&gone]))?;

    for claims in ask!(stage.queue, workers())? {
        let is_gone = gone.iter().any(|number| claims.worker.starts_with(&format!("{number}:")));
        let answer = ask!(stage.queue, end_leases(&claims.worker));
        let is_right = match &answer {
            Ok(done) => is_gone && leases_of(stage, &claims.worker)? <= done.skipped,
            Err(error) => !is_gone && error.kind() == ErrorKind::Conflict,
        };
        if !is_right || claims.is_live == is_gone {
            let what = format!("{claims:?} is gone: {is_gone}; ending its leases gave {answer:?}");
            stage.history().breaches.push(Check::Answers.broken(what));
        }
    }
    Ok(())
}

fn leases_of(stage: &Stage<'_>, worker: &str) -> Outcomes<u64> {
    let claimed = ask!(stage.queue, jobs(JobFilter::new().status(JobStatus::Claimed).limit(1_000)))?.jobs;
    let own = claimed.iter().filter(|job| job.claimed_by.as_deref() == Some(worker));
    Ok(own.filter(|job| job.lease_expires_at > Some(now())).count().try_into()?)
}
