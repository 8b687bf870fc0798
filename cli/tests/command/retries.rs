//! `jobs retry`, and the question before a completed job starts over.

use serde_json::json;

use super::fixture::Fixture;
use super::terminal::{code, on_terminal};

fn with_dead_import() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/dead_import.sql"));
    fixture
}

fn pending(fixture: &Fixture) -> i64 {
    fixture.value("SELECT count(*) FROM {schema}.live")
}

#[test]
fn a_retry_brings_back_a_parent_with_its_child_once() {
    let fixture = with_dead_import();
    let retry = || fixture.venturi(&["jobs", "retry", "11", "--json"]).json();
    assert_eq!(retry(), json!({ "id": 11, "outcome": "requeued", "children": 1, "left_behind": 0 }));
    assert_eq!((retry(), pending(&fixture)), (json!({ "id": 11, "outcome": "not_needed" }), 2));
}

#[test]
fn a_retry_of_all_takes_children_of_other_kinds_along() {
    let fixture = with_dead_import();
    let refused = fixture.venturi(&["jobs", "retry", "--all", "--status", "completed", "--yes"]);
    assert!(refused.err.contains("only retrying, dead and cancelled jobs"), "{}", refused.err);
    let done = fixture.venturi(&["jobs", "retry", "--all", "--kind", "import", "--yes", "--json"]).json();
    assert_eq!(
        done,
        json!({ "ready": 0, "requeued": 1, "children": 1, "left_behind": 0, "cancelled": 0, "dead_parents": 0, "conflicts": 0, "expired": 0, "skipped": 0 })
    );
}

#[test]
fn a_completed_job_starts_over_only_after_a_yes() {
    let fixture = with_dead_import();
    fixture.run("UPDATE {schema}.finished SET status = 3, outcome = 3");
    let retried = fixture.venturi(&["jobs", "retry", "12", "--json"]).json();
    assert_eq!(retried, json!({ "id": 12, "outcome": "already_completed" }));
    for (answer, expected) in [("n", (2, 0)), ("y", (0, 1))] {
        let mut session = on_terminal(&fixture, &["jobs", "requeue", "12"]);
        session.exp_string("repeat all its effects? [y/N]").expect("a question");
        session.send_line(answer).expect("an answer");
        session.exp_eof().expect("the end");
        assert_eq!((code(session), pending(&fixture)), expected);
    }
    fixture.venturi(&["jobs", "requeue", "11", "--yes"]);
    assert_eq!(pending(&fixture), 2);
}

#[test]
fn a_retry_of_all_says_which_jobs_stay_dead() {
    let fixture = with_dead_import();
    let children = fixture.venturi(&["jobs", "retry", "--all", "--parent", "11", "--yes"]).out;
    assert!(children.contains("parents that stay dead until you retry them, too: 1"), "{children}");
    assert_eq!(fixture.venturi(&["jobs", "cancel", "11", "--json"]).json(), json!({ "id": 11, "outcome": "recorded" }));
    let all = fixture.venturi(&["jobs", "retry", "--all", "--yes"]).out;
    assert!(all.contains("because they were cancelled: 1") && pending(&fixture) == 0, "{all}");
}

#[test]
fn a_person_is_asked_before_the_sleep_of_a_chain_ends() {
    let fixture = Fixture::new();
    fixture.run(
        "SELECT {schema}.hand_over({schema}.enqueue('plan'), 'plan', '1', true, NULL);
         DELETE FROM {schema}.live WHERE id = 1;
         UPDATE {schema}.live SET state = 1, run_count = 1, visible_at = now() + interval '7 days';
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note, waits)
         VALUES (2, 1, 7, 'w', 'sleeps: grace', '[{\"for\": \"sleep\", \"name\": \"grace\", \"seconds\": 604800}]')",
    );
    assert_eq!(fixture.venturi(&["jobs", "show", "1", "--json"]).json()["job"]["id"], 2);
    for (answer, expected) in [("n", (2, 0)), ("y", (0, 1))] {
        let mut session = on_terminal(&fixture, &["jobs", "run", "1"]);
        session.exp_string("End the sleep \"grace\" of job 2? [y/N]").expect("a question");
        session.send_line(answer).expect("an answer");
        session.exp_eof().expect("the end");
        let ready: i64 = fixture.value("SELECT count(*) FROM {schema}.live WHERE state = 0");
        assert_eq!((code(session), ready), expected);
    }
}

#[test]
fn a_retry_past_the_deadline_changes_nothing_and_says_so() {
    let fixture = with_dead_import();
    fixture.run(include_str!("../../../web/tests/expiring_pages.sql"));
    for command in [["jobs", "retry", "11"], ["jobs", "retry", "12"], ["jobs", "requeue", "12"]] {
        let refused = fixture.venturi(&command);
        assert!(refused.code == 1 && refused.err.contains("has expired"), "{}", refused.err);
    }
    let all = fixture.venturi(&["jobs", "retry", "--all", "--yes"]).out;
    assert!(all.contains("0 pending again") && all.contains("because they have expired: 2"), "{all}");
    assert_eq!(pending(&fixture), 0);
}

#[test]
fn a_completed_job_whose_key_a_later_task_may_have_had_is_to_be_enqueued_again() {
    let fixture = with_dead_import();
    fixture.run(include_str!("../../../web/tests/expiring_pages.sql"));
    fixture.run("UPDATE {schema}.policy SET expires = NULL, replaces = true");
    fixture.run("UPDATE {schema}.finished SET status = 3, outcome = 3, dedup_key = 'shoe'");
    let refused = fixture.venturi(&["jobs", "requeue", "12", "--yes"]);
    assert!(refused.err.contains("enqueue it again") && pending(&fixture) == 0, "{}", refused.err);
}
