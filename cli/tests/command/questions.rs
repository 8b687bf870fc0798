//! The question before a change of many jobs counts the same jobs as its result.

use super::fixture::Fixture;
use super::terminal::{code, expect_words, on_terminal};

const FAMILY: &str = include_str!("../../../web/tests/family.sql");
const DEAD_IMPORT: &str = include_str!("../../../web/tests/dead_import.sql");

fn with(sql: &str) -> Fixture {
    let fixture = Fixture::new();
    fixture.run(sql);
    fixture
}

/// Expects the question, runs the SQL while it is open, and confirms. Returns the result's words.
pub(crate) fn confirm(fixture: &Fixture, command: &str, question: &str, meanwhile: &str) -> String {
    let mut session = on_terminal(fixture, &Vec::from_iter(command.split(' ')));
    let asked = session.exp_string("[y/N]").expect("a question");
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(words(&asked).contains(question), "{command}: {asked}");
    fixture.run(meanwhile);
    session.send_line("y").expect("an answer");
    let result = session.exp_eof().expect("the end");
    assert_eq!(code(session), 0, "{result}");
    words(&result)
}

pub(crate) fn rows(fixture: &Fixture, from: &str) -> i64 {
    fixture.value(&format!("SELECT count(*) FROM {{schema}}.{from}"))
}

#[test]
fn each_question_counts_only_the_jobs_that_its_change_reaches() {
    for (sql, command, question, result, changed, jobs) in [
        (FAMILY, "jobs run --all", "3 jobs fit.", "3 ready now", "live WHERE state = 0", 3),
        (FAMILY, "jobs replay --all", "2 jobs fit.", "2 ready for a replay", "live WHERE state = 0", 2),
        (FAMILY, "jobs priority --all --to high", "5 jobs fit.", "5 changed", "live WHERE priority = 0", 5),
        (FAMILY, "jobs priority --all --to normal", "0 jobs fit.", "0 changed", "live WHERE priority <> 1", 0),
        (FAMILY, "jobs cancel --all", "5 jobs fit.", "5 cancelled", "finished", 5),
        (FAMILY, "jobs cancel --all --status dead --state ready", "0 jobs fit.", "0 cancelled", "finished", 0),
        (FAMILY, "jobs retry --all", "0 jobs fit.", "0 ready now, 0 pending again", "live WHERE state = 0", 0),
        (DEAD_IMPORT, "dead requeue", "2 jobs fit.", "2 requeued", "live", 2),
        (DEAD_IMPORT, "jobs delete --all --status dead --kind page", "1 job fits.", "1 deleted", "finished", 1),
    ] {
        let fixture = with(sql);
        let said = confirm(&fixture, command, question, "");
        assert!(said.contains(result) && !said.contains("no longer"), "{command}: {said}");
        assert_eq!(rows(&fixture, changed), jobs, "{command}");
    }
}

#[test]
fn children_are_counted_apart() {
    let fixture = with(FAMILY);
    fixture.run(
        "UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = 'ada', claim_expires_at = 'infinity'
         WHERE id = 3",
    );
    let said = confirm(&fixture, "jobs cancel --all --kind order", "1 job fits.", "");
    let says = ["1 cancelled, 0 asked to end", "cancelled with them: 1", "were asked to end: 1"];
    assert!(says.iter().all(|it| said.contains(it)), "{said}");
    assert_eq!(rows(&fixture, "finished"), 2);

    let fixture = with(DEAD_IMPORT);
    let said = confirm(&fixture, "jobs retry --all", "1 job fits, with 1 of their children.", "");
    assert!(said.contains("1 pending again with 1 of their children") && !said.contains("no longer"), "{said}");
}

#[test]
fn a_question_counts_no_dead_job_that_was_cancelled_before() {
    let fixture = with(DEAD_IMPORT);
    let said = confirm(&fixture, "jobs cancel --all", "2 jobs fit.", "");
    assert!(said.contains("brings back any more: 2"), "{said}");
    for command in ["jobs retry --all", "dead requeue", "jobs cancel --all"] {
        confirm(&fixture, command, "0 jobs fit.", "");
    }
    assert_eq!(rows(&fixture, "live"), 0);
}

#[test]
fn a_change_leaves_the_jobs_alone_that_have_come_or_ended_since_its_question() {
    let fixture = with(FAMILY);
    let meanwhile = "SELECT {schema}.enqueue('part'); DELETE FROM {schema}.live WHERE id = 5";
    let said = confirm(&fixture, "jobs cancel --all --kind part", "3 jobs fit.", meanwhile);
    assert!(said.contains("2 cancelled") && said.contains("jobs that no longer fitted: 1"), "{said}");
    assert_eq!(rows(&fixture, "live WHERE kind = 'part'"), 1);

    // A colleague has retried job 12, and it has died again.
    let fixture = with(DEAD_IMPORT);
    let meanwhile = "UPDATE {schema}.finished SET finished_at = now(), run_count = 2 WHERE id = 12";
    let said = confirm(&fixture, "jobs retry --all --kind page", "1 job fits.", meanwhile);
    assert!(said.contains("0 pending again") && said.contains("jobs that no longer fitted: 1"), "{said}");
    assert_eq!(rows(&fixture, "live"), 0);
}

/// Job 1 is ready, job 2 is delayed, job 3 is retrying, and job 4 runs.
const IN_FOUR_STATES: &str = "
    SELECT {schema}.enqueue('mail', '1', delay => delay) FROM unnest('{0,3600,3600,0}'::int[]) delay;
    UPDATE {schema}.live SET run_count = 1, failure_count = 1 WHERE id = 3;
    INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note) VALUES (3, 1, 6, 'ada', 'no route');
    UPDATE {schema}.live
    SET state = 2, run_count = 1, claimed_by = 'ada', claimed_at = now(), claim_expires_at = 'infinity'
    WHERE id = 4";

/// The jobs 1 and 3 fail, job 2 becomes due, and job 4 dies.
const ALL_MOVE_ON: &str = "
    UPDATE {schema}.live SET state = 1, run_count = run_count + 1, failure_count = failure_count + 1 WHERE id IN (1, 3);
    INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
    VALUES (1, 1, 6, 'ada', 'no route'), (3, 2, 6, 'ada', 'no route');
    UPDATE {schema}.live SET state = 0, visible_at = now() WHERE id = 2;
    DELETE FROM {schema}.live WHERE id = 4;
    INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by)
    VALUES (4, now(), now(), 1, 1, 1, 4, 4, 'mail', 'ada')";

#[test]
fn a_cancel_reaches_the_jobs_of_its_question_although_they_run_and_no_others() {
    let claims_1 = "UPDATE {schema}.live
        SET state = 2, run_count = 1, claimed_by = 'ada', claimed_at = now(), claim_expires_at = 'infinity' WHERE id = 1";
    for (options, question, meanwhile, cancelled) in [
        ("", "4 jobs fit.", ALL_MOVE_ON, &[1, 2, 3, 4][..]),
        (" --status retrying", "1 job fits.", ALL_MOVE_ON, &[3]),
        (" --note route", "1 job fits.", ALL_MOVE_ON, &[3]),
        (" --status ready", "1 job fits.", ALL_MOVE_ON, &[]),
        (" --status dead", "0 jobs fit.", ALL_MOVE_ON, &[]),
        (" --status running", "1 job fits.", claims_1, &[4]),
    ] {
        let fixture = with(IN_FOUR_STATES);
        confirm(&fixture, &format!("jobs cancel --all{options}"), question, meanwhile);
        let ids = "SELECT ARRAY(SELECT id FROM {schema}.jobs WHERE status = 'cancelled' OR cancel_requested_at IS NOT NULL ORDER BY id)";
        assert_eq!(fixture.value::<Vec<i64>>(ids), cancelled, "{options}");
    }
}

#[test]
fn a_cancel_names_the_running_jobs_that_it_misses_and_the_dead_children_that_it_marks() {
    for (status, is_named) in [("pending", true), ("retrying", true), ("ready", false), ("running", false)] {
        let said = confirm(&with(IN_FOUR_STATES), &format!("jobs cancel --all --status {status}"), "fit", "");
        assert_eq!(said.contains("unless you add `--status running`: 1"), is_named, "{status}: {said}");
    }
    let said = confirm(&with(DEAD_IMPORT), "jobs cancel --all --kind import", "1 job fits.", "");
    assert!(said.contains("any more: 1 dead children that none brings back either: 1"), "{said}");
}

#[test]
fn a_count_that_ends_early_is_called_a_lower_bound() {
    let fixture = with("INSERT INTO {schema}.live (kind, payload) SELECT 'mail', '1' FROM generate_series(1, 20001)");
    let mut session = on_terminal(&fixture, &["jobs", "cancel", "--all"]);
    expect_words(&mut session, "At least 20000 jobs fit. [y/N]");
    session.send_line("n").expect("an answer");
    session.exp_eof().expect("the end");
    assert_eq!((code(session), rows(&fixture, "live")), (2, 20_001));
}
