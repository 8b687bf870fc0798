//! Cleanups with made-up replies, without a server.

use std::time::Duration;

use crate::error::ErrorKind;
use crate::features::retention::queries::Deleted;
use crate::queue::runner::tests::{rejection, run, took_too_long};
use crate::sql::statement::Reply;

use super::*;

#[test]
fn a_cleanup_takes_one_status_after_the_other_batch_by_batch() {
    let mut asked = Vec::new();
    let criteria = Cleanup::new().completed(Duration::from_secs(60)).dead(Duration::ZERO);
    let (done, _) = run(
        async |queue| cleanup(queue, criteria).await,
        |inquiry| {
            let batch = inquiry.get::<CleanupBatch>().unwrap();
            asked.push((batch.status, batch.from));
            let jobs = if asked.len() == 1 { 500 } else { 3 };
            Ok(Reply::new::<CleanupBatch>(Deleted { jobs, reached: Some(5.0), has_reports: false }))
        },
    );
    assert_eq!(done.unwrap(), Cleaned { completed: 503, cancelled: 0, dead: 3 });
    let begin = f64::NEG_INFINITY;
    assert_eq!(asked, [(JobStatus::Completed, begin), (JobStatus::Completed, 5.0), (JobStatus::Dead, begin)]);
    let (nothing, asked) = run(async |queue| cleanup(queue, Cleanup::new()).await, |inquiry| panic!("{inquiry:?}"));
    assert_eq!((nothing.unwrap().total(), asked), (0, 0));
}

#[test]
fn a_cleanup_of_one_kind_goes_on_until_all_finished_jobs_were_read() {
    let criteria = Cleanup::new().kind("a").completed(Duration::from_secs(60)).dead(Duration::ZERO);
    let ages = [(JobStatus::Completed, 60.0), (JobStatus::Dead, 0.0)];
    let reply = |batch: &KindBatch| {
        assert_eq!((&*batch.kind, &batch.ages[..]), ("a", &ages[..]));
        let next = if batch.first < 0 { Some(7) } else { Some(batch.first + 1) };
        Ok(Reply::new::<CleanupKind>(KindBatchReply {
            jobs: vec![(JobStatus::Dead, 2)],
            next: next.filter(|next| *next < 10),
        }))
    };
    let (done, asked) = run(
        async |queue| cleanup(queue, criteria).await,
        |inquiry| {
            let CleanupKind(batch) = inquiry.get().unwrap();
            reply(batch)
        },
    );
    assert_eq!((done.unwrap(), asked), (Cleaned { completed: 0, cancelled: 0, dead: 8 }, 4));
    let (done, asked) = run(
        async |queue| cleanup_count(queue, criteria).await,
        |inquiry| {
            let CleanupKindCount(batch) = inquiry.get().unwrap();
            reply(batch)
        },
    );
    assert_eq!((done.unwrap().dead, asked), (8, 4));
    let enough = |_| ControlFlow::Break(());
    let (done, _) = run(
        async |queue| cleanup_with(queue, criteria, enough).await,
        |inquiry| {
            let CleanupKind(batch) = inquiry.get().unwrap();
            reply(batch)
        },
    );
    assert_eq!(done.unwrap().dead, 2);
    let (nothing, asked) =
        run(async |queue| cleanup(queue, Cleanup::new().kind("a")).await, |inquiry| panic!("{inquiry:?}"));
    assert_eq!((nothing.unwrap().total(), asked), (0, 0));
}

#[test]
fn a_batch_that_times_out_is_tried_again_with_fewer_jobs() {
    let mut tried = Vec::new();
    let (done, _) = run(
        async |queue| cleanup(queue, Cleanup::new().dead(Duration::ZERO)).await,
        |inquiry| {
            let batch = inquiry.get::<CleanupBatch>().unwrap();
            tried.push(batch.most);
            let jobs = if tried.len() < 5 { 31 } else { 3 };
            if batch.most > 50 {
                return Err(took_too_long());
            }
            Ok(Reply::new::<CleanupBatch>(Deleted { jobs, reached: Some(5.0), has_reports: false }))
        },
    );
    assert_eq!((done.unwrap().dead, tried), (65, vec![500, 125, 31, 31, 31]));

    let (done, asked) =
        run(async |queue| cleanup(queue, Cleanup::new().dead(Duration::ZERO)).await, |_| Err(took_too_long()));
    assert_eq!((done.unwrap_err().kind(), asked), (ErrorKind::Unavailable, 5), "a single job is not divided");
}

#[test]
fn an_invalid_kind_is_rejected_before_a_statement_is_sent() {
    assert_eq!(rejection(async |queue| cleanup(queue, Cleanup::new().kind("\0")).await), Some(ErrorKind::Config));
    assert_eq!(rejection(async |queue| cleanup_count(queue, Cleanup::new().kind("\0")).await), Some(ErrorKind::Config));
}
