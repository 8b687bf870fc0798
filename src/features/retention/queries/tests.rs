//! A worker's sweep beside the history of another program.

use super::{Sweep, Swept};
use crate::job::info::JobStatus;
use crate::sql::tests::*;

/// Stores completed jobs that have ended `apart` seconds apart, from so many days ago on.
fn add_history(db: &mut Db, kind: &str, jobs: u32, days: u32, apart: u32) {
    db.run(&format!(
        "INSERT INTO {{schema}}.finished (id, kind, created_at, visible_at, finished_at, run_count,
           failure_count, priority, status, outcome, claimed_by)
         SELECT (SELECT coalesce(max(id), 0) FROM {{schema}}.finished) + n, '{kind}', now(), now(),
           now() - make_interval(days => {days}, secs => -n * {apart}), 1, 0, 1, 3, 3, 'w'
         FROM generate_series(1, {jobs}) n"
    ));
}

/// A batch that reads 80 jobs.
fn sweep(db: &mut Db, kinds: &[&'static str], from: Option<f64>, resumes: bool) -> Swept {
    let from = from.unwrap_or(f64::NEG_INFINITY);
    db.ask(Sweep { status: JobStatus::Completed, age: 60.0, from, most: 2, kinds: kinds.into(), resumes })
}

fn outcome(swept: Swept) -> (u64, bool) {
    (swept.deleted.jobs, swept.is_cut)
}

#[test]
fn a_batch_reads_a_limited_number_of_jobs_and_gets_past_those_that_ended_together() {
    let mut db = Db::new();
    add_history(&mut db, "other", 200, 9, 0);
    add_history(&mut db, "other", 100, 8, 1);
    add_history(&mut db, "a", 3, 7, 1);
    let mut from = None;
    for expected in [(0, true), (0, true), (2, false), (1, false)] {
        let swept = sweep(&mut db, &["a"], from, false);
        assert_eq!(outcome(swept), expected);
        from = swept.deleted.reached;
    }
    assert_eq!(db.rows("SELECT FROM {schema}.finished").len(), 300);
    assert!(db.rows("SELECT FROM {schema}.kind_state").is_empty());
}

#[test]
fn a_new_worker_skips_what_was_read_for_all_its_kinds() {
    let mut db = Db::new();
    add_history(&mut db, "b", 1, 9, 1);
    add_history(&mut db, "other", 200, 8, 1);
    add_history(&mut db, "a", 1, 7, 1);
    for expected in [(0, true), (0, true), (1, false), (0, false)] {
        assert_eq!(outcome(sweep(&mut db, &["a"], None, true)), expected);
    }
    assert_eq!(outcome(sweep(&mut db, &["a", "b"], None, true)), (1, true), "nobody has read any for b");
    assert_eq!(outcome(sweep(&mut db, &["a"], None, true)), (0, false), "that has not set a back");
}
