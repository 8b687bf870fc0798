//! Admin calls with made-up answers, without a server.

use std::time::SystemTime;

use crate::features::admin::calls::busy::WhileBusy;
use crate::features::admin::outcomes::CancelledAll;
use crate::features::admin::queries::bulk::{Present, ReadPresent, WindowEnd};
use crate::features::admin::queries::cancel::{CancelBatch, OpenRounds};
use crate::features::admin::queries::find::{Find, ReadJob};
use crate::features::retry::calls::requeue::requeue_all;
use crate::features::retry::calls::run_now::run_now_all;
use crate::features::retry::outcomes::{RequeueOutcome, RunNowAll, RunNowOutcome};
use crate::features::retry::queries::requeue::{Requeue, Requeued};
use crate::features::retry::queries::run_now::RunNow;
use crate::job::info::JobInfo;
use crate::job::task::Priority;
use crate::queue::runner::tests::{Scripted, rejection, took_too_long};
use crate::sql::statement::{AnyStatement, Reply};

use super::*;

/// Answers the statements that only say where to search. The others go to `reply`, and are counted.
fn run<T>(
    call: impl AsyncFnOnce(&Scripted<'_>) -> T,
    mut reply: impl FnMut(&AnyStatement) -> Result<Reply, Error> + Send,
) -> (T, usize) {
    let mut sent = 0;
    let (result, _) = crate::queue::runner::tests::run(call, |statement| {
        if statement.is::<ReadPresent>() {
            Ok(Reply::new::<ReadPresent>(Present { at: SystemTime::UNIX_EPOCH, highest: 1_000_000 }))
        } else if let Some(WindowEnd(find)) = statement.get() {
            Ok(Reply::new::<WindowEnd>(Some(find.from.max(1) + i64::from(find.look))))
        } else if statement.is::<OpenRounds>() {
            Ok(Reply::new::<OpenRounds>(Vec::new()))
        } else if statement.get::<Find>().is_some_and(|find| find.filter.rounds_of.is_some()) {
            Ok(Reply::new::<Find>(FoundJobs::default()))
        } else {
            sent += 1;
            reply(statement)
        }
    });
    (result, sent)
}

/// Finds jobs among those from 1 to `count`, as the statement does. Every tenth has the kind "rare".
fn table(count: i64, find: &Find) -> FoundJobs {
    let first = find.below.min(count + 1) - 1;
    let lowest = find.from.max(1);
    let lower_bound = (first - i64::from(find.look) + 1).max(lowest);
    let fits = |id: &i64| find.filter.kind.is_none() || id % 10 == 0;
    let mut found = FoundJobs { lower_bound: (lower_bound > lowest).then_some(lower_bound), ..FoundJobs::default() };
    for id in (lower_bound..=first).rev().filter(fits).take(usize::try_from(find.most).unwrap()) {
        found.lowest = Some(id);
        if id % 7 == 0 { found.unreadable.push(id) } else { found.jobs.push(info(id)) }
    }
    if found.jobs.len() + found.unreadable.len() >= usize::try_from(find.most).unwrap() {
        found.lower_bound = found.lowest;
    }
    found
}

fn info(id: i64) -> JobInfo {
    JobInfo {
        id: JobId(id),
        kind: "a".into(),
        priority: Priority::Normal,
        status: JobStatus::Pending,
        created_at: SystemTime::UNIX_EPOCH,
        due_at: SystemTime::UNIX_EPOCH,
        claimed_at: None,
        lease_expires_at: None,
        cancel_requested_at: None,
        finished_at: None,
        claimed_by: None,
        run_count: 0,
        failure_count: 0,
        dedup_key: None,
        once_key: None,
        progress: None,
        outcome: None,
        note: None,
        trace: None,
        start_by: None,
        lane: None,
        waits_for: None,
        parent: None,
        children: 0,
        pending_state: None,
        last_error: None,
        preview: None,
        waits: Vec::new(),
        payload: None,
        carry: None,
        attachment: None,
    }
}

fn page(count: i64, filter: JobFilter) -> (JobPage, usize) {
    let (page, asked) = run(
        async |queue| jobs(queue, filter).await,
        |inquiry| {
            let find = inquiry.get::<Find>().unwrap();
            Ok(Reply::new::<Find>(table(count, find)))
        },
    );
    (page.unwrap(), asked)
}

fn ids(page: &JobPage) -> Vec<i64> {
    let mut ids: Vec<i64> =
        page.jobs.iter().map(|job| job.id.get()).chain(page.unreadable.iter().map(|id| id.get())).collect();
    ids.sort_by_key(|id| -id);
    ids
}

#[test]
fn pages_follow_each_other_without_a_gap_and_the_last_one_says_so() {
    for (count, kind, limit) in [(0, None, 3), (7, None, 7), (8, None, 7), (50, None, 1), (5_000, Some("rare"), 33)] {
        let mut filter = kind.map_or_else(JobFilter::new, |kind| JobFilter::new().kind(kind)).limit(limit);
        let mut seen = Vec::new();
        loop {
            let (page, _) = page(count, filter.clone());
            assert!(ids(&page).len() <= usize::try_from(limit).unwrap());
            seen.extend(ids(&page));
            match page.next {
                Some(next) => filter = filter.after(next),
                None => break,
            }
        }
        let wanted: Vec<i64> = (1..=count).rev().filter(|id| kind.is_none() || id % 10 == 0).collect();
        assert_eq!(seen, wanted, "{count} jobs, {limit} a page");
    }
}

#[test]
fn a_filter_up_to_a_job_has_none_that_came_later() {
    let (first, _) = page(50, JobFilter::new().up_to(JobId(7)).limit(5));
    assert_eq!(ids(&first), [7, 6, 5, 4, 3]);
    let (second, _) = page(50, JobFilter::new().up_to(JobId(7)).limit(5).after(first.next.unwrap()));
    assert_eq!(ids(&second), [2, 1]);
}

#[test]
fn a_full_page_takes_one_search_and_a_rare_kind_wider_and_wider_ones() {
    let (first, asked) = page(1_000_000, JobFilter::new());
    assert_eq!((ids(&first).len(), asked), (100, 1));
    let (rare, asked) = page(100_000, JobFilter::new().kind("rare").limit(1_000));
    assert_eq!((ids(&rare).len(), asked), (1_000, 3));
}

#[test]
fn a_page_gives_up_after_a_while_and_says_where_it_stopped() {
    let mut looks = 0;
    let (found, _) = run(
        async |queue| jobs(queue, JobFilter::new().kind("none")).await,
        |inquiry| {
            looks += 1;
            let find = inquiry.get::<Find>().unwrap();
            Ok(Reply::new::<Find>(FoundJobs {
                lower_bound: Some(find.below - i64::from(find.look)),
                ..FoundJobs::default()
            }))
        },
    );
    let page = found.unwrap();
    assert_eq!((page.jobs.len(), looks), (0, MAX_SEARCHES.div_ceil(EMPTY_SEARCH)));
    assert!(page.next.is_some());
}

#[test]
fn bulk_calls_work_in_batches_and_add_up_the_results() {
    let mut batches = Vec::new();
    let (done, _) = run(
        async |queue| cancel_all(queue, JobFilter::new().kind("rare")).await,
        |inquiry| {
            if let Some(find) = inquiry.get::<Find>() {
                assert!(!find.content);
                assert_eq!(
                    find.statuses,
                    [JobStatus::Pending, JobStatus::Claimed, JobStatus::Dead, JobStatus::Cancelled]
                );
                Ok(Reply::new::<Find>(table(12_345, find)))
            } else if let Some(CancelBatch { cancel: Cancel(cancel), .. }) = inquiry.get() {
                batches.push(cancel.ids.len());
                let answer = |id: i64| {
                    if id % 20 == 0 {
                        Touched::Outcome(CancelOutcome::Cancelled, None)
                    } else {
                        Touched::Outcome(CancelOutcome::Requested, None)
                    }
                };
                Ok(Reply::new::<Cancel>(cancel.ids.iter().map(|id| (*id, answer(*id))).collect()))
            } else {
                panic!("{inquiry:?}")
            }
        },
    );
    assert_eq!(done.unwrap(), CancelledAll { cancelled: 617, requested: 617, ..CancelledAll::default() });
    assert!(batches.iter().all(|jobs| *jobs <= 500) && batches.len() <= 5, "{batches:?}");
}

#[test]
fn a_bulk_call_with_a_limit_ends_after_that_many_jobs_and_the_next_one_goes_on() {
    let mut filter = JobFilter::new().status(JobStatus::Dead).limit(700);
    let (mut parts, mut touched) = (Vec::new(), Vec::<i64>::new());
    loop {
        let (done, _) = run(
            async |queue| delete_all(queue, filter.clone()).await,
            |inquiry| {
                if let Some(find) = inquiry.get::<Find>() {
                    Ok(Reply::new::<Find>(table(1_500, find)))
                } else if let Some(Delete(delete)) = inquiry.get() {
                    touched.extend(&delete.ids);
                    Ok(Reply::new::<Delete>(
                        delete.ids.iter().map(|id| (*id, Touched::Outcome(DeleteOutcome::Deleted, None))).collect(),
                    ))
                } else {
                    panic!("{inquiry:?}")
                }
            },
        );
        let done = done.unwrap();
        parts.push(done.deleted);
        let Some(next) = done.next else { break };
        filter = filter.after(next);
    }
    assert_eq!(parts, [700, 700, 100]);
    touched.sort_unstable();
    assert_eq!(touched, (1..=1_500).collect::<Vec<_>>(), "none twice");
}

#[test]
fn a_bulk_call_with_a_limit_searches_only_for_a_moment() {
    let empty = |find: &Find| {
        Ok(Reply::new::<Find>(FoundJobs {
            lower_bound: Some(find.below - i64::from(find.look)),
            ..FoundJobs::default()
        }))
    };
    let (done, asked) = run(
        async |queue| cancel_all(queue, JobFilter::new().kind("none").limit(5)).await,
        |inquiry| {
            let find = inquiry.get::<Find>().unwrap();
            empty(find)
        },
    );
    assert!(done.unwrap().next.is_some());
    assert_eq!(asked, MAX_SEARCHES as usize);
}

#[test]
fn a_bulk_call_that_fails_half_way_says_how_many_jobs_are_done() {
    let mut acts = 0;
    let (done, _) = run(
        async |queue| requeue_all(queue, JobFilter::new()).await,
        |inquiry| {
            if let Some(find) = inquiry.get::<Find>() {
                assert_eq!(find.statuses, [JobStatus::Dead], "nobody means to run all of history again");
                Ok(Reply::new::<Find>(table(2_000, find)))
            } else if let Some(Requeue { touch: requeue, .. }) = inquiry.get() {
                acts += 1;
                let answer = |id: &i64| (*id, Touched::Outcome(RequeueOutcome::Requeued, Some("a".into())));
                if acts == 3 {
                    return Err(Error::new(ErrorKind::Unknown, "cut"));
                }
                Ok(Reply::new::<Requeue>(Requeued::due_now(requeue.ids.iter().map(answer).collect())))
            } else {
                panic!("{inquiry:?}")
            }
        },
    );
    let error = done.unwrap_err();
    assert_eq!((error.kind(), error.to_string().as_str()), (ErrorKind::Unknown, "after 1000 jobs: cut"));
}

#[test]
fn a_filter_that_no_job_can_match_sends_no_statement() {
    let pending_yet_ended = JobFilter::new().status(JobStatus::Pending).finished_since(SystemTime::UNIX_EPOCH);
    let (found, asked) = page(100, pending_yet_ended);
    assert_eq!((found.jobs.len(), asked), (0, 0));
    let completed = JobFilter::new().status(JobStatus::Completed);
    let (done, asked) = run(async |queue| cancel_all(queue, completed).await, |inquiry| panic!("{inquiry:?}"));
    assert_eq!((done.unwrap(), asked), (CancelledAll::default(), 0));
}

#[test]
fn only_waiting_jobs_count_as_run_now() {
    let (done, _) = run(
        async |queue| run_now_all(queue, JobFilter::new()).await,
        |inquiry| {
            if let Some(find) = inquiry.get::<Find>() {
                assert_eq!(find.statuses, [JobStatus::Pending]);
                Ok(Reply::new::<Find>(table(1_200, find)))
            } else if let Some(RunNow { touch, .. }) = inquiry.get() {
                let answer = |id: i64| match id % 4 {
                    0 => Touched::Outcome(RunNowOutcome::Ready, Some("a".into())),
                    1 => Touched::Outcome(RunNowOutcome::AlreadyReady, None),
                    2 => Touched::Busy,
                    _ => Touched::Outcome(RunNowOutcome::Running, None),
                };
                Ok(Reply::new::<RunNow>(touch.ids.iter().map(|id| (*id, answer(*id))).collect()))
            } else if let Some(WhileBusy { operation: RunNow { touch, .. }, .. }) = inquiry.get() {
                assert!(touch.ids.iter().all(|id| id % 4 == 2), "only the busy ones are tried again");
                Ok(Reply::new::<RunNow>(touch.ids.iter().map(|id| (*id, Touched::Busy)).collect()))
            } else {
                panic!("{inquiry:?}")
            }
        },
    );
    assert_eq!(done.unwrap(), RunNowAll { ready: 300, skipped: 300, ..RunNowAll::default() });
    let (done, asked) =
        run(async |queue| run_now_all(queue, JobFilter::new().status(JobStatus::Dead)).await, |it| panic!("{it:?}"));
    assert_eq!((done.unwrap(), asked), (RunNowAll::default(), 0));
}

#[test]
fn invalid_input_is_refused_before_a_statement_is_sent() {
    let config = Some(ErrorKind::Config);
    assert_eq!(rejection(async |queue| jobs(queue, JobFilter::new().kind("a\0b")).await), config);
    assert_eq!(rejection(async |queue| cancel_all(queue, JobFilter::new().dedup_key("\0")).await), config);
    assert_eq!(rejection(async |queue| run_now_all(queue, JobFilter::new().kind("\0")).await), config);
    assert_eq!(
        rejection(async |queue| delete_all(queue, JobFilter::new().kind("a")).await),
        config,
        "it would delete the whole history"
    );
    assert_eq!(
        rejection(
            async |queue| delete_all(queue, JobFilter::new().status(JobStatus::Dead).status(JobStatus::Pending)).await
        ),
        config
    );
    assert_eq!(rejection(async |queue| jobs(queue, JobFilter::new().after(Cursor::behind(1, 2))).await), config);
    assert_eq!(rejection(async |queue| journal(queue, JobId(1), Some(Cursor::behind(2, 2))).await), config);
    for name in ["", "a\nb", &"x".repeat(101)] {
        assert_eq!(rejection(async |queue| pause_kind(queue, name).await), config);
        assert_eq!(rejection(async |queue| resume_kind(queue, name).await), config);
    }
}

#[test]
fn an_unexpected_answer_is_an_internal_error_and_no_panic() {
    let (answer, _) = run(async |queue| queue.run(ReadJob(1)).await, |_| Ok(Reply::new::<PauseKind>(true)));
    assert_eq!(answer.unwrap_err().kind(), ErrorKind::Internal);
}

#[test]
fn a_page_of_large_jobs_is_filled_part_by_part() {
    let mut asked = Vec::new();
    let (page, _) = run(
        async |queue| jobs(queue, JobFilter::new().limit(20)).await,
        |inquiry| {
            let find = inquiry.get::<Find>().unwrap();
            asked.push(find.most);
            // There is capacity for two.
            Ok(Reply::new::<Find>(table(100, &Find { most: find.most.min(2), ..find.clone() })))
        },
    );
    let page = page.unwrap();
    assert_eq!(ids(&page), (81..=100).rev().collect::<Vec<_>>());
    assert!(page.next.is_some());
    assert_eq!((asked.len(), asked[0]), (10, 21));
    assert!(asked[1..].iter().all(|most| *most <= 8), "the server reads what it is asked for: {asked:?}");
}

#[test]
fn a_batch_that_takes_the_server_too_long_is_tried_again_with_fewer_jobs() {
    let mut tried = Vec::new();
    let (done, _) = run(
        async |queue| requeue_all(queue, JobFilter::new()).await,
        |inquiry| {
            if let Some(find) = inquiry.get::<Find>() {
                Ok(Reply::new::<Find>(table(700, find)))
            } else if let Some(Requeue { touch: requeue, .. }) = inquiry.get() {
                tried.push(requeue.ids.len());
                let answer = |id: &i64| (*id, Touched::Outcome(RequeueOutcome::Requeued, Some("a".into())));
                let requeued = requeue.ids.iter().map(answer).collect();
                if requeue.ids.len() > 200 {
                    Err(took_too_long())
                } else {
                    Ok(Reply::new::<Requeue>(Requeued::due_now(requeued)))
                }
            } else {
                panic!("{inquiry:?}")
            }
        },
    );
    assert_eq!((done.unwrap().requeued, tried), (700, vec![500, 125, 125, 125, 125, 125, 75]));
}
