//! A process dies after the client's commit, before its handler has returned.

use std::process::{Command, Stdio, exit};
use std::{env, future, io};

use test_support::wait::until;
use venturi::{JobId, JobStatus};

use super::handling::{COMPLETE, STEP};
use super::stage::Stage;
use super::tasks::Order;
use super::worker::{Handle, Returned, Worker};

/// With a database in this variable, a test plays the process that is killed.
const VICTIM: &str = "VENTURI_VICTIM_OF";

#[test]
fn a_step_is_not_repeated_after_a_kill() {
    let (stage, id) = killed("a_step_is_not_repeated_after_a_kill", |order, context, connection| {
        Box::pin(async move { STEP(order, context, connection).await.and(future::pending().await) })
    });
    assert_eq!(stage.job(id).status, JobStatus::Claimed);
    stage.take_jobs_back();
    assert_eq!(Worker::start(&stage, STEP).next(), Returned::Done);
    assert_eq!((stage.job(id).status, stage.job(id).run_count), (JobStatus::Completed, 2));
    assert_eq!(stage.effects(), ["step in run 1"]);
}

#[test]
fn a_job_stays_completed_after_a_kill() {
    let (stage, id) = killed("a_job_stays_completed_after_a_kill", |order, context, connection| {
        Box::pin(async move { COMPLETE(order, context, connection).await.and(future::pending().await) })
    });
    stage.take_jobs_back();
    assert_eq!((stage.job(id).status, stage.job(id).run_count), (JobStatus::Completed, 1));
    assert_eq!(stage.effects(), ["completion in run 1"]);
}

/// Starts the test again as a worker, and kills that when its effect is committed.
fn killed(test: &str, handle: Handle) -> (Stage, JobId) {
    if let Ok(url) = env::var(VICTIM) {
        let _worker = Worker::start(&Stage::at(&url, &url), handle);
        // The input ends only if the test has failed.
        _ = io::read_to_string(io::stdin());
        exit(1);
    }
    let stage = Stage::new();
    let id = stage.enqueue(Order::plain());
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", &format!("suite::killing::{test}"), "--nocapture"]).env(VICTIM, &stage.url);
    let mut victim = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    until("the effect is committed", || !stage.effects().is_empty());
    victim.kill().unwrap();
    assert_eq!(victim.wait().unwrap().code(), None, "a signal has ended it");
    (stage, id)
}
