//! What the statements for output store, keep and read.

use crate::job::output::{OutputCursor, Update, updates};
use crate::sql::tests::*;

fn in_words(updates: &[Update<()>]) -> String {
    let word = |update: &Update<()>| {
        if let Update::Item(item) = update {
            OutputCursor { job: None, ..item.cursor }.to_string()
        } else {
            "gap".to_owned()
        }
    };
    updates.iter().map(word).collect::<Vec<_>>().join(" ")
}

fn read(db: &mut Db, job: i64, after: &str) -> String {
    let mut cursor = after.parse::<OutputCursor>().unwrap().position;
    let mut all = Vec::new();
    loop {
        let page = db.ask(follow(job, cursor)).output.into_values().next().unwrap();
        all.extend(updates(page.rows, &mut cursor));
        if !page.has_more {
            return in_words(&all);
        }
    }
}

fn rows(db: &mut Db) -> i64 {
    db.value("SELECT count(*) FROM {schema}.output")
}

#[test]
fn a_write_that_is_sent_again_repeats_nothing_and_a_missing_one_is_a_gap() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    for last in [2, 2, 6] {
        assert_eq!(db.ask(output(ME, run, last, &["1", r#""\u0000""#])), []);
    }
    assert_eq!(read(&mut db, run.job, "0-0"), "1-1 1-2 gap 1-5 1-6");
    assert_eq!(read(&mut db, run.job, "1-5"), "1-6");
    assert_eq!(in_words(&db.ask(RecentOutput { job: run.job, most: 3 })), "gap 1-2 gap 1-5 1-6");
    let in_view =
        "SELECT string_agg(concat(step, item_no, '=', value), ' ' ORDER BY item_no) FROM {schema}.output_items";
    assert_eq!(db.value::<String>(in_view), r#"s1=1 s2="\u0000" s5=1 s6="\u0000""#);
}

#[test]
fn only_the_run_that_has_the_job_writes_and_it_never_waits_for_a_lock() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    assert_eq!(db.ask(output(OTHER, run, 1, &["1"])), []);
    assert_eq!(db.ask(output(ME, RunId { run: 2, ..run }, 1, &["1"])), []);
    let mut other = session();
    other.batch_execute(&format!("BEGIN; SELECT FROM {}.live FOR UPDATE", db.schema.quoted())).unwrap();
    assert_eq!(db.ask(output(ME, run, 1, &["1"])), [run]);
    assert_eq!(rows(&mut db), 0);
}

#[test]
fn a_job_keeps_its_newest_megabyte_over_all_runs() {
    let mut db = Db::new();
    let job = db.claimed_one(ME).job;
    let large = format!("\"{}\"", "x".repeat(400_000));
    for run in 1..=6 {
        db.run(&format!("UPDATE {{schema}}.live SET run_count = {run}"));
        db.ask(output(ME, RunId { job, run }, 1, &[&large]));
    }
    assert_eq!(read(&mut db, job, "2-1"), "gap 4-1 5-1 6-1");
    assert_eq!(read(&mut db, job, "3-1"), "4-1 5-1 6-1");
}

#[test]
fn retention_deletes_output_with_its_job_and_that_of_discarded_jobs_later() {
    let mut db = Db::new();
    let runs @ [kept, discarded, _running] = [(); 3].map(|()| db.claimed_one(ME));
    for run in runs {
        db.ask(output(ME, run, 1, &["1"]));
    }
    db.ask(brief(vec![bare(kept, JournalEvent::Completed)], false));
    db.ask(brief(vec![bare(discarded, JournalEvent::Completed)], true));
    let sweep = CleanupOnce { from: f64::NEG_INFINITY, most: 10 };
    db.ask(sweep.clone());
    assert_eq!(read(&mut db, discarded.job, "0-0"), "1-1", "its readers get the last items");
    db.run("UPDATE {schema}.output SET check_at = '2020-01-01' WHERE run_no = 0");
    assert_eq!([db.ask(sweep.clone()).jobs, db.ask(sweep).jobs], [3, 0]);
    assert_eq!(rows(&mut db), 4);
    db.ask(CleanupBatch { status: JobStatus::Completed, age: 0.0, from: f64::NEG_INFINITY, most: 10 });
    assert_eq!(rows(&mut db), 2);
}

#[test]
fn a_serializable_transaction_stores_nothing_and_learns_of_that() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.run("BEGIN ISOLATION LEVEL SERIALIZABLE");
    assert_eq!(ask_inside(&mut db.client, &db.texts, &output(ME, run, 1, &["1"])).unwrap(), [run]);
    db.run("COMMIT");
    assert_eq!(rows(&mut db), 0);
}
