//! How far is this import?

use test_support::wait::TIMEOUT;
use venturi::{JobFilter, JobId, Progress, Update};

use super::site::{Does, Reports, Site, on_both, parent};
use crate::features::site::ask;

/// The progress in a job, which its row in a list, its follower and the view have, too.
fn progress(site: &Site, job: JobId) -> Option<(u64, u64)> {
    let progress = site.job(job).progress;
    let listed = ask!(site, jobs(JobFilter::new().up_to(job).limit(1))).unwrap().jobs;
    assert_eq!(listed[0].progress, progress);
    let row =
        site.client().query_one("SELECT progress_done, progress_total FROM jobs WHERE id = $1", &[&job.get()]).unwrap();
    let number = |nth| row.get::<_, Option<i64>>(nth).map(i64::unsigned_abs);
    assert_eq!(number(0).zip(number(1)).map(|(done, total)| Progress { done, total }), progress);
    if progress.is_some() {
        assert_eq!(next_progress(&mut follow(site, job)), progress);
    }
    progress.map(|it| (it.done, it.total))
}

type Updates = Box<dyn Iterator<Item = Result<Update<serde_json::Value>, venturi::Error>>>;

fn follow(site: &Site, job: JobId) -> Updates {
    match &site.futures {
        Some(queue) => Box::new(futures_lite::stream::block_on(queue.follow_raw(job).timeout(TIMEOUT))),
        None => Box::new(site.queue.follow_raw(job).timeout(TIMEOUT)),
    }
}

fn next_progress(updates: &mut Updates) -> Option<Progress> {
    updates.find_map(|update| if let Update::Progress(progress) = update.unwrap() { Some(progress) } else { None })
}

#[test]
fn children_move_the_bar_of_a_parent_that_reports_nothing_or_asks_for_it() {
    on_both(|site| {
        let children = [Does::Passes, Does::Passes, Does::Passes, Does::Dies, Does::Fails, Does::Fails];
        let cases = [
            (Reports::Nothing, (3, 6)),
            (Reports::Itself(0, 600), (0, 600)),
            (Reports::Itself(7, 0), (7, 0)),
            (Reports::WithChildren(0, 600), (300, 600)),
            (Reports::WithChildren(100, 600), (350, 600)),
            (Reports::WithChildren(2, 0), (5, 8)),
            (Reports::WithChildren(9, 5), (9, 5)),
            (Reports::WithChildren(u64::MAX, 0), (i64::MAX.unsigned_abs(), i64::MAX.unsigned_abs())),
        ];
        let jobs = cases.map(|(reports, _)| site.enqueue("a", parent("a", reports, children.clone())));
        let childless = site.enqueue("a", parent("a", Reports::Nothing, []));
        site.drain();
        for (job, (_, expected)) in jobs.into_iter().zip(cases) {
            assert_eq!(progress(site, job), Some(expected));
        }
        assert_eq!(progress(site, childless), None);
    });
}

#[test]
fn a_follower_sees_each_child_complete_and_a_cancel_fills_no_bar() {
    on_both(|site| {
        let job = site.enqueue("a", parent("a", Reports::Nothing, [const { Does::WaitsForSignal }; 3]));
        site.drain();
        let mut updates = follow(site, job);
        let children = site.queue.jobs(JobFilter::new().parent(job)).unwrap().jobs;
        assert_eq!(next_progress(&mut updates), Some(Progress { done: 0, total: 3 }));
        for (done, child) in (1..=2).zip(children) {
            site.queue.signal(child.id, "paid", &"yes").unwrap();
            site.drain();
            assert_eq!(next_progress(&mut updates), Some(Progress { done, total: 3 }));
        }
        site.queue.cancel(job).unwrap();
        assert_eq!(progress(site, job), Some((2, 3)));
    });
}

#[test]
fn the_bar_of_many_children_is_close_and_never_moves_back() {
    on_both(|site| {
        let job = site.enqueue("a", parent("a", Reports::Nothing, []));
        // Two steps, whose children have the IDs of other jobs between them.
        site.sql(&format!(
            "UPDATE live SET run_count = 1 WHERE id = {job};
             INSERT INTO live (id, kind, payload, parent) SELECT 1000000 + i, 'part', '1', CASE WHEN i % 7 > 0 THEN {job} END
             FROM generate_series(1, 7000) i;
             INSERT INTO journal (job_id, run_no, event, note, attachment)
             VALUES ({job}, 1, 15, 'first', '[1000001, 1003500, 3000]'), ({job}, 1, 15, 'second', '[1003501, 1007000, 3000]')"
        ));
        let mut last = 0;
        for tenths in 0..10 {
            site.sql(&format!("DELETE FROM live WHERE parent = {job} AND abs(hashint8(id)) % 10 < {tenths}"));
            let left: i64 =
                site.client().query_one("SELECT count(*) FROM live WHERE parent IS NOT NULL", &[]).unwrap().get(0);
            let (exact, (done, total)) = (6_000 - left.unsigned_abs(), progress(site, job).unwrap());
            assert!(total == 6_000 && done >= last, "{done} of {total} after {last}");
            assert!(done.abs_diff(exact) <= if left < 1_000 { 0 } else { 600 }, "{done} for {exact}");
            last = done;
        }
    });
}
