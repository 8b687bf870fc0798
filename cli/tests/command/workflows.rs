//! Shows the families and waits of workflows, and sends them signals.

use serde_json::{Value, json};

use super::fixture::Fixture;

fn family() -> Fixture {
    let fixture = Fixture::new();
    // The name that would harm a page makes way for one that would harm a terminal.
    fixture.run(&include_str!("../../../web/tests/family.sql").replace(r#"\"><script>alert(1)</script>"#, r"no\u202e"));
    fixture
}

/// The value of a line of `jobs show`.
fn fact(fixture: &Fixture, id: &str, name: &str) -> String {
    let shown = fixture.venturi(&["jobs", "show", id]).out;
    shown.lines().find_map(|line| line.strip_prefix(name)).expect(&shown).trim().to_owned()
}

fn ids(fixture: &Fixture, arguments: &[&str]) -> Value {
    let listed = fixture.venturi(&[arguments, &["--json"]].concat()).json();
    listed.as_array().expect("a list").iter().map(|job| job["id"].clone()).collect()
}

#[test]
fn a_job_is_shown_with_its_family_and_all_its_waits() {
    let fixture = family();
    let waits = r#"signal "paid" or signal "no\u{202e}" or children "parts""#;
    assert_eq!(["waits for", "parent", "children"].map(|name| fact(&fixture, "1", name)), [waits, "-", "0 of 2 done"]);
    assert_eq!(["waits for", "parent", "children"].map(|name| fact(&fixture, "2", name)), ["due time", "1", "0"]);
    let listed = fixture.venturi(&["jobs", "list"]).out;
    assert!([waits, r#"sleep "night""#, "PARENT"].iter().all(|text| listed.contains(text)), "{listed}");
    let plain = fixture.venturi(&["jobs", "list", "--kind", "part", "--limit", "1"]).out;
    assert!(!plain.contains("PARENT") && !plain.contains("WAITS FOR"), "{plain}");

    let jobs = fixture.venturi(&["jobs", "list", "--json"]).json();
    let fields = |nth: usize| json!(["parent", "children", "waits_for", "waits_until"].map(|name| &jobs[nth][name]));
    assert_eq!(fields(4), json!([null, 2, "signal", null]));
    assert_eq!(fields(3), json!([1, 0, null, null]));
    assert_eq!(fields(1), json!([null, 0, "sleep", jobs[1]["due_at"]]));
    assert_eq!(jobs[4]["waits"][2], json!({ "for": "children", "name": "parts" }));
    assert_eq!(jobs[3]["waits"], json!([]));
    assert_eq!(fixture.venturi(&["jobs", "show", "1", "--json"]).json()["job"], jobs[4]);
}

#[test]
fn a_wait_without_an_end_has_no_due_time_even_after_a_cancel() {
    let fixture = family();
    assert_eq!(fact(&fixture, "1", "due"), "-");
    assert!(fact(&fixture, "4", "due").ends_with('Z'));
    assert_eq!(fixture.venturi(&["jobs", "cancel", "1"]).code, 0);
    assert_eq!(fact(&fixture, "1", "due"), "-");
}

#[test]
fn each_filter_can_choose_the_children_of_a_job() {
    let fixture = family();
    assert_eq!(ids(&fixture, &["jobs", "list", "--parent", "1"]), json!([3, 2]));
    assert_eq!(ids(&fixture, &["jobs", "list", "--parent", "4"]), json!([]));
    assert_eq!(fixture.venturi(&["jobs", "cancel", "5", "--parent", "1"]).code, 2);
    let all = |words: &[&str]| fixture.venturi(&[&["jobs"], words, &["--all", "--parent", "1", "--yes"]].concat()).out;
    assert_eq!(all(&["run"]), "2 ready now, 0 skipped\n");
    assert_eq!(all(&["cancel"]), "2 cancelled, 0 asked to end, 0 skipped\n");
    assert_eq!(fixture.venturi(&["jobs", "cancel", "5"]).code, 0);
    assert_eq!(all(&["requeue", "--status", "cancelled"]), "2 requeued, 0 in conflict, 0 skipped\n");
    all(&["cancel"]);
    fixture.run("UPDATE {schema}.finished SET status = 4, outcome = 4, run_count = 1, claimed_by = 'ada' WHERE id > 2");
    assert_eq!(ids(&fixture, &["dead", "list", "--parent", "1"]), json!([3]));
    assert!(fixture.venturi(&["dead", "requeue", "--parent", "1", "--yes"]).out.starts_with("1 requeued"));
    assert_eq!(all(&["delete", "--status", "dead"]), "0 deleted, 0 skipped\n");
    assert_eq!(ids(&fixture, &["dead", "list"]), json!([5]));
}

#[test]
fn a_signal_with_another_name_lists_all_that_are_awaited() {
    let fixture = family();
    let signal = |name: &str| fixture.venturi(&["jobs", "signal", "1", name]).out;
    assert_eq!(signal("payed"), "sent, but the job waits for the signal \"paid\" or \"no\\u{202e}\" now\n");
    assert_eq!(signal("no\u{202e}"), "sent\n");
}

#[test]
fn a_signal_finds_its_job_by_kind_and_once_key() {
    let fixture = Fixture::new();
    assert_eq!(fixture.venturi(&["enqueue", "order", "--once", "o-7", "--for", "1d"]).code, 0);
    let signal = |words: &[&str]| fixture.venturi(&[&["jobs", "signal-key"], words].concat());
    let sent = signal(&["order", "o-7", "paid", "12", "--json"]).json();
    assert_eq!(sent, json!({ "kind": "order", "key": "o-7", "outcome": "sent" }));
    assert_eq!(fixture.value::<String>("SELECT note || attachment::text FROM {schema}.journal"), "paid12");
    let refused = signal(&["order", "o-7", "paid"]);
    assert!(refused.code == 1 && refused.err.contains("add --push"), "{}", refused.err);
    assert_eq!(signal(&["order", "o-7", "paid", "--json"]).json()["outcome"], "not_needed");
    assert_eq!(signal(&["order", "o-7", "who", "ada"]).code, 2);
    let missing = signal(&["mail", "o-7", "paid"]);
    assert!(missing.code == 1 && missing.err.contains("no job of the kind \"mail\""), "{}", missing.err);
    assert_eq!(fixture.venturi(&["jobs", "cancel", "1"]).code, 0);
    let ended = signal(&["order", "o-7", "packed"]);
    assert!(ended.code == 1 && ended.err.contains("has already ended"), "{}", ended.err);
}

#[test]
fn the_second_signal_of_a_series_reaches_the_job_that_waits_for_it() {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/second_approval.sql"));
    assert_eq!(fixture.venturi(&["jobs", "signal", "1", "approved", "2"]).out, "sent\n");
    assert_eq!(fixture.venturi(&["jobs", "signal-key", "loan", "2", "approved", "2"]).out, "sent\n");
}

#[test]
fn the_first_signal_is_pushed_to_a_next_signal_but_not_to_a_choice() {
    let fixture = family();
    fixture.run(
        r#"UPDATE {schema}.journal SET waits = CASE job_id
             WHEN 1 THEN '[{"for": "signal", "name": "yes", "in": "a"}, {"for": "signal", "name": "no", "in": "a"}]'
             ELSE '[{"for": "signal", "name": "yes", "in": "a"}, {"for": "timeout", "name": "a"}]' END::jsonb
           WHERE event = 7"#,
    );
    assert_eq!(["1", "4"].map(|id| fixture.venturi(&["jobs", "signal", id, "yes"]).code), [0, 0]);
    let pushed = "SELECT ARRAY(SELECT job_id FROM {schema}.journal WHERE part_of = 'yes')";
    assert_eq!(fixture.value::<Vec<i64>>(pushed), [4]);
}

fn dead_import() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/dead_import.sql"));
    fixture
}

#[test]
fn a_dead_workflow_takes_pushed_signals_and_shows_the_unread_ones() {
    let fixture = dead_import();
    let push = || fixture.venturi(&["jobs", "signal", "11", "message", "3", "--push", "--signal-id", "evt"]).out;
    assert_eq!(push(), "sent, but the job is dead, and gets it only after a requeue\n");
    assert!(push().starts_with("the job has this signal already"));
    assert_eq!(fact(&fixture, "11", "signals that it has not read:"), r#""message" 2, "message" 3"#);
    let unread = &fixture.venturi(&["jobs", "show", "11", "--json"]).json()["unread_signals"];
    assert_eq!(
        *unread,
        json!([{ "name": "message", "number": 2, "value": 2 }, { "name": "message", "number": 3, "value": 3 }])
    );
}

#[test]
fn a_workflow_is_requeued_with_its_children_or_from_a_step_and_a_dry_run_changes_nothing() {
    let fixture = dead_import();
    let requeue = |words: &[&str]| fixture.venturi(&[&["jobs", "requeue", "11"], words].concat());
    let plan = requeue(&["--from-step", "<b>charge", "--dry-run"]).out;
    let forgotten = r#"whose effects happen again: "<b>charge", "message 1", "pages""#;
    assert!(plan.contains(forgotten) && plan.contains(r#"forgotten signals: "message""#), "{plan}");
    assert!(plan.contains("children that these steps enqueue again: 1\n"), "{plan}");
    let unknown = requeue(&["--from-step", "charge"]);
    assert!(unknown.code != 0 && unknown.err.contains("has not stored that step"), "{}", unknown.err);
    assert_eq!(fixture.venturi(&["jobs", "requeue", "--all", "--with-children", "--yes"]).code, 2);
    assert_eq!(ids(&fixture, &["dead", "list"]), json!([12, 11]));
    assert_eq!(requeue(&["--with-children", "--json"]).json()["children"], json!([12]));
    assert_eq!(ids(&fixture, &["dead", "list"]), json!([]));
}

#[test]
fn a_replay_takes_only_waiting_workflows_and_ends_no_sleep() {
    let fixture = family();
    assert_eq!(fixture.venturi(&["jobs", "replay", "4"]).out, "ready for a replay\n");
    assert_eq!(fixture.venturi(&["jobs", "replay", "5", "--json"]).json()["outcome"], "not_waiting");
    assert_eq!(fixture.venturi(&["jobs", "replay", "--all", "--yes"]).out, "1 ready for a replay, 0 skipped\n");
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.journal WHERE event = 13"), 0);
}

#[test]
fn an_unread_signal_is_set_aside_once() {
    let fixture = dead_import();
    let set_aside = || fixture.venturi(&["jobs", "set-aside", "11", "message", "2"]);
    assert_eq!(set_aside().out, "set aside; to let the job go on now, run `jobs retry 11`\n");
    assert!(set_aside().err.contains("job 11 has no unread signal \"message\" with the number 2"));
    let shown = fixture.venturi(&["jobs", "show", "11"]).out;
    assert!(shown.contains("set-aside") && !shown.contains("has not read"), "{shown}");
}
