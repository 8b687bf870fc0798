//! Admin calls with made-up answers, without a server.

use std::time::{Duration, SystemTime};

use crate::connection::fault::tests::refusal;
use crate::features::retention::queries::KindBatchReply;
use crate::job::task::Priority;

use super::*;

/// Answers every statement until there is a result, and counts them.
fn run<T>(
    mut steps: Steps<T>,
    mut answer: impl FnMut(&Statement) -> Result<Reply, Error>,
) -> (Result<T, Error>, usize) {
    let mut asked = 0;
    loop {
        match steps {
            Steps::Done(result) => return (Ok(result), asked),
            Steps::Ask(inquiry, next) => {
                asked += 1;
                match next(answer(&inquiry)) {
                    Ok(more) => steps = more,
                    Err(error) => return (Err(error), asked),
                }
            }
        }
    }
}

/// Finds jobs among those from 1 to `count`, as the statement does. Every tenth has the kind "rare".
fn table(count: i64, find: &Find) -> FoundJobs {
    let first = find.below.min(count + 1) - 1;
    let floor = (first - i64::from(find.look) + 1).max(1);
    let fits = |id: &i64| find.filter.kind.is_none() || id % 10 == 0;
    let mut found = FoundJobs { floor: (floor > 1).then_some(floor), ..FoundJobs::default() };
    for id in (floor..=first).rev().filter(fits).take(usize::try_from(find.most).unwrap()) {
        found.lowest = Some(id);
        if id % 7 == 0 { found.unreadable.push(id) } else { found.jobs.push(info(id)) }
    }
    if found.jobs.len() + found.unreadable.len() >= usize::try_from(find.most).unwrap() {
        found.floor = found.lowest;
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
        outcome: None,
        note: None,
        trace: None,
        start_by: None,
        lane: None,
        waits_for: None,
        payload: None,
        carry: None,
        attachment: None,
    }
}

fn page(count: i64, filter: JobFilter) -> (JobPage, usize) {
    let (page, asked) = run(jobs(filter).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => Ok(Reply::Jobs(table(count, find))),
        other => panic!("{other:?}"),
    });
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
    let (found, _) = run(jobs(JobFilter::new().kind("none")).unwrap(), |inquiry| {
        looks += 1;
        let Statement::Find(find) = inquiry else { panic!("{inquiry:?}") };
        Ok(Reply::Jobs(FoundJobs { floor: Some(find.below - i64::from(find.look)), ..FoundJobs::default() }))
    });
    let page = found.unwrap();
    assert_eq!((page.jobs.len(), looks), (0, MAX_SEARCHES.div_ceil(EMPTY_SEARCH)));
    assert!(page.next.is_some());
}

#[test]
fn bulk_calls_work_in_batches_and_add_up_the_results() {
    let mut batches = Vec::new();
    let (done, _) = run(cancel_all(JobFilter::new().kind("rare")).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => {
            assert!(!find.content);
            assert_eq!(find.statuses, [JobStatus::Pending, JobStatus::Claimed]);
            Ok(Reply::Jobs(table(12_345, find)))
        }
        Statement::Cancel(Cancel(cancel)) => {
            batches.push(cancel.ids.len());
            let answer = |id: i64| if id % 20 == 0 { CancelAnswer::Cancelled(None) } else { CancelAnswer::Requested };
            Ok(Reply::Cancelled(cancel.ids.iter().map(|id| (*id, answer(*id))).collect()))
        }
        other => panic!("{other:?}"),
    });
    assert_eq!(done.unwrap(), CancelledAll { cancelled: 617, requested: 617, skipped: 0, next: None });
    assert!(batches.iter().all(|jobs| *jobs <= 500) && batches.len() <= 5, "{batches:?}");
}

#[test]
fn a_bulk_call_with_a_limit_ends_after_that_many_jobs_and_the_next_one_goes_on() {
    let mut filter = JobFilter::new().status(JobStatus::Dead).limit(700);
    let (mut parts, mut touched) = (Vec::new(), Vec::<i64>::new());
    loop {
        let (done, _) = run(delete_all(filter.clone()).unwrap(), |inquiry| match inquiry {
            Statement::Find(find) => Ok(Reply::Jobs(table(1_500, find))),
            Statement::Delete(Delete(delete)) => {
                touched.extend(&delete.ids);
                Ok(Reply::DeletedJobs(delete.ids.iter().map(|id| (*id, DeleteAnswer::Deleted(None))).collect()))
            }
            other => panic!("{other:?}"),
        });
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
        Ok(Reply::Jobs(FoundJobs { floor: Some(find.below - i64::from(find.look)), ..FoundJobs::default() }))
    };
    let (done, asked) = run(cancel_all(JobFilter::new().kind("none").limit(5)).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => empty(find),
        other => panic!("{other:?}"),
    });
    assert!(done.unwrap().next.is_some());
    assert_eq!(asked, MAX_SEARCHES as usize);
}

#[test]
fn a_bulk_call_that_fails_half_way_says_how_many_jobs_are_done() {
    let mut acts = 0;
    let (done, _) = run(requeue_all(JobFilter::new()).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => {
            assert_eq!(find.statuses, [JobStatus::Dead], "nobody means to run all of history again");
            Ok(Reply::Jobs(table(2_000, find)))
        }
        Statement::Requeue(Requeue(requeue)) => {
            acts += 1;
            let answer = |id: &i64| (*id, RequeueAnswer::Requeued("a".into()));
            if acts == 3 {
                return Err(Error::new(ErrorKind::Unknown, "cut"));
            }
            Ok(Reply::Requeued(requeue.ids.iter().map(answer).collect()))
        }
        other => panic!("{other:?}"),
    });
    let error = done.unwrap_err();
    assert_eq!((error.kind(), error.to_string().as_str()), (ErrorKind::Unknown, "after 1000 jobs: cut"));
}

#[test]
fn a_filter_that_no_job_can_match_sends_no_statement() {
    let pending_yet_ended = JobFilter::new().status(JobStatus::Pending).finished_since(SystemTime::UNIX_EPOCH);
    let (found, asked) = page(100, pending_yet_ended);
    assert_eq!((found.jobs.len(), asked), (0, 0));
    let dead = JobFilter::new().status(JobStatus::Dead);
    let (done, asked) = run(cancel_all(dead).unwrap(), |inquiry| panic!("{inquiry:?}"));
    assert_eq!((done.unwrap(), asked), (CancelledAll::default(), 0));
}

#[test]
fn a_cleanup_takes_one_status_after_the_other_batch_by_batch() {
    let mut asked = Vec::new();
    let criteria = Cleanup::new().completed(Duration::from_secs(60)).dead(Duration::ZERO);
    let (done, _) = run(cleanup(criteria).unwrap(), |inquiry| {
        let Statement::Cleanup(batch) = inquiry else { panic!("{inquiry:?}") };
        asked.push((batch.status, batch.from));
        let jobs = if asked.len() == 1 { 500 } else { 3 };
        Ok(Reply::Deleted(crate::features::retention::queries::Deleted { jobs, reached: Some(5.0) }))
    });
    assert_eq!(done.unwrap(), Cleaned { completed: 503, cancelled: 0, dead: 3 });
    let begin = f64::NEG_INFINITY;
    assert_eq!(asked, [(JobStatus::Completed, begin), (JobStatus::Completed, 5.0), (JobStatus::Dead, begin)]);
    let (nothing, asked) = run(cleanup(Cleanup::new()).unwrap(), |inquiry| panic!("{inquiry:?}"));
    assert_eq!((nothing.unwrap().total(), asked), (0, 0));
}

#[test]
fn a_cleanup_of_one_kind_goes_on_until_all_finished_jobs_were_read() {
    let criteria = Cleanup::new().kind("a").completed(Duration::from_secs(60)).dead(Duration::ZERO);
    let ages = [(JobStatus::Completed, 60.0), (JobStatus::Dead, 0.0)];
    let reply = |batch: &KindBatch| {
        assert_eq!((&*batch.kind, &batch.ages[..]), ("a", &ages[..]));
        let next = if batch.first < 0 { Some(7) } else { Some(batch.first + 1) };
        Ok(Reply::KindBatch(KindBatchReply { jobs: vec![(JobStatus::Dead, 2)], next: next.filter(|next| *next < 10) }))
    };
    let (done, asked) = run(cleanup(criteria).unwrap(), |inquiry| match inquiry {
        Statement::CleanupKind(CleanupKind(batch)) => reply(batch),
        other => panic!("{other:?}"),
    });
    assert_eq!((done.unwrap(), asked), (Cleaned { completed: 0, cancelled: 0, dead: 8 }, 4));
    let (done, asked) = run(cleanup_count(criteria).unwrap(), |inquiry| match inquiry {
        Statement::CleanupKindCount(CleanupKindCount(batch)) => reply(batch),
        other => panic!("{other:?}"),
    });
    assert_eq!((done.unwrap().dead, asked), (8, 4));
    let enough = Box::new(|_| ControlFlow::Break(()));
    let (done, _) = run(cleanup_with(criteria, enough).unwrap(), |inquiry| match inquiry {
        Statement::CleanupKind(CleanupKind(batch)) => reply(batch),
        other => panic!("{other:?}"),
    });
    assert_eq!(done.unwrap().dead, 2);
    let (nothing, asked) = run(cleanup(Cleanup::new().kind("a")).unwrap(), |inquiry| panic!("{inquiry:?}"));
    assert_eq!((nothing.unwrap().total(), asked), (0, 0));
}

#[test]
fn only_waiting_jobs_count_as_run_now() {
    let (done, _) = run(run_now_all(JobFilter::new()).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => {
            assert_eq!(find.statuses, [JobStatus::Pending]);
            Ok(Reply::Jobs(table(1_200, find)))
        }
        Statement::RunNow(RunNow(touch)) => {
            let answer = |id: i64| match id % 4 {
                0 => RunNowAnswer::Ready("a".into()),
                1 => RunNowAnswer::WasReady,
                2 => RunNowAnswer::Busy,
                _ => RunNowAnswer::Claimed,
            };
            Ok(Reply::RunNow(touch.ids.iter().map(|id| (*id, answer(*id))).collect()))
        }
        other => panic!("{other:?}"),
    });
    assert_eq!(done.unwrap(), RunNowAll { ready: 300, skipped: 300, next: None });
    let (done, asked) = run(run_now_all(JobFilter::new().status(JobStatus::Dead)).unwrap(), |it| panic!("{it:?}"));
    assert_eq!((done.unwrap(), asked), (RunNowAll::default(), 0));
}

#[test]
fn invalid_input_is_refused_before_a_statement_is_sent() {
    let kind = |error: Option<Error>| error.map(|error| error.kind());
    let config = Some(ErrorKind::Config);
    assert_eq!(kind(jobs(JobFilter::new().kind("a\0b")).err()), config);
    assert_eq!(kind(cancel_all(JobFilter::new().dedup_key("\0")).err()), config);
    assert_eq!(kind(run_now_all(JobFilter::new().kind("\0")).err()), config);
    assert_eq!(kind(delete_all(JobFilter::new().kind("a")).err()), config, "it would delete the whole history");
    assert_eq!(kind(delete_all(JobFilter::new().status(JobStatus::Dead).status(JobStatus::Pending)).err()), config);
    assert_eq!(kind(cleanup(Cleanup::new().kind("\0")).err()), config);
    assert_eq!(kind(cleanup_count(Cleanup::new().kind("\0")).err()), config);
    assert_eq!(kind(jobs(JobFilter::new().after(Cursor::behind(1, 2))).err()), config);
    assert_eq!(kind(journal(JobId(1), Some(Cursor::behind(2, 2))).err()), config);
    for name in ["", "a\nb", &"x".repeat(101)] {
        assert_eq!(kind(pause_kind(name).err()), config);
        assert_eq!(kind(resume_kind(name).err()), config);
    }
}

#[test]
fn an_unexpected_answer_is_an_internal_error_and_no_panic() {
    let (answer, _) = run(job(JobId(1)), |_| Ok(Reply::Changed(true)));
    assert_eq!(answer.unwrap_err().kind(), ErrorKind::Internal);
}

#[test]
fn a_page_of_large_jobs_is_filled_part_by_part() {
    let mut asked = Vec::new();
    let (page, _) = run(jobs(JobFilter::new().limit(20)).unwrap(), |inquiry| {
        let Statement::Find(find) = inquiry else { panic!("{inquiry:?}") };
        asked.push(find.most);
        // There is room for two.
        Ok(Reply::Jobs(table(100, &Find { most: find.most.min(2), ..find.clone() })))
    });
    let page = page.unwrap();
    assert_eq!(ids(&page), (81..=100).rev().collect::<Vec<_>>());
    assert!(page.next.is_some());
    assert_eq!((asked.len(), asked[0]), (10, 21));
    assert!(asked[1..].iter().all(|most| *most <= 8), "the server reads what it is asked for: {asked:?}");
}

fn took_too_long() -> Error {
    refusal("ERROR", "57014", "canceling statement due to statement timeout").to_error("trying")
}

#[test]
fn a_batch_that_takes_the_server_too_long_is_tried_again_with_fewer_jobs() {
    let mut tried = Vec::new();
    let (done, _) = run(requeue_all(JobFilter::new()).unwrap(), |inquiry| match inquiry {
        Statement::Find(find) => Ok(Reply::Jobs(table(700, find))),
        Statement::Requeue(Requeue(requeue)) => {
            tried.push(requeue.ids.len());
            let answer = |id: &i64| (*id, RequeueAnswer::Requeued("a".into()));
            let requeued = requeue.ids.iter().map(answer).collect();
            if requeue.ids.len() > 200 { Err(took_too_long()) } else { Ok(Reply::Requeued(requeued)) }
        }
        other => panic!("{other:?}"),
    });
    assert_eq!((done.unwrap().requeued, tried), (700, vec![500, 125, 125, 125, 125, 125, 75]));

    let mut tried = Vec::new();
    let (done, _) = run(cleanup(Cleanup::new().dead(Duration::ZERO)).unwrap(), |inquiry| {
        let Statement::Cleanup(batch) = inquiry else { panic!("{inquiry:?}") };
        tried.push(batch.most);
        let jobs = if tried.len() < 5 { 31 } else { 3 };
        if batch.most > 50 {
            return Err(took_too_long());
        }
        Ok(Reply::Deleted(crate::features::retention::queries::Deleted { jobs, reached: Some(5.0) }))
    });
    assert_eq!((done.unwrap().dead, tried), (65, vec![500, 125, 31, 31, 31]));

    let (done, asked) = run(cleanup(Cleanup::new().dead(Duration::ZERO)).unwrap(), |_| Err(took_too_long()));
    assert_eq!((done.unwrap_err().kind(), asked), (ErrorKind::Unavailable, 5), "a single job is not divided");
}
