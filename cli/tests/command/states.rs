//! The words for the states of jobs, in options and on terminals.

use serde_json::Value;

use super::fixture::Fixture;
use super::tables::at_width;

/// Job 1 is running, 2 retrying, 3 and 4 ready, 5 scheduled, 6 waiting, 7 sleeping and 8 dead.
fn one_of_each() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/at_work.sql"));
    fixture.run(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count,
           priority, status, outcome, kind, claimed_by, payload, note)
         VALUES (8, now(), now(), 1, 1, 1, 4, 4, 'mail', 'ada', '1', 'refused');
         SELECT setval('{schema}.job_id', 8)",
    );
    fixture
}

fn document(fixture: &Fixture, words: &str) -> Value {
    let done = fixture.venturi(&Vec::from_iter(words.split(' ').chain(["--json"])));
    assert_eq!(done.code, 0, "{words}: {}", done.err);
    done.json()
}

fn listed(fixture: &Fixture, options: &str) -> Vec<i64> {
    let jobs = document(fixture, &format!("jobs list {options}"));
    jobs.as_array().expect("a list").iter().filter_map(|job| job["id"].as_i64()).collect()
}

#[test]
fn statuses_add_up_and_a_state_narrows_them() {
    let fixture = one_of_each();
    for (options, jobs) in [
        ("--status running", &[1][..]),
        ("--status claimed", &[1]),
        ("--status ready", &[4, 3]),
        ("--status scheduled", &[5]),
        ("--status delayed", &[5]),
        ("--state scheduled", &[5]),
        ("--status waiting", &[6]),
        ("--status sleeping", &[7]),
        ("--status failed", &[8]),
        ("--status finished", &[8]),
        ("--status retrying --status dead", &[8, 2]),
        ("--status retrying --status pending", &[7, 6, 5, 4, 3, 2]),
        ("--status running --status ready --status failed --limit 3", &[8, 4, 3]),
        ("--status pending --state retrying", &[2]),
        ("--status retrying --status ready --status dead --state retrying", &[2]),
        ("--status dead --state retrying", &[]),
        ("--status ready --state retrying", &[]),
    ] {
        assert_eq!(listed(&fixture, options), jobs, "{options}");
    }
    let warned = fixture.venturi(&["jobs", "list", "--status", "dead", "--state", "retrying"]).err;
    assert!(warned.contains("repeat --status"), "{warned}");
    let refused = fixture.venturi(&["jobs", "list", "--status", "nonsense"]).err;
    assert!(refused.contains("values: ready, scheduled, retrying,"), "{refused}");
}

#[test]
fn a_bulk_change_takes_only_the_jobs_that_the_words_say() {
    let fixture = one_of_each();
    let change = |words: &str| document(&fixture, &format!("jobs {words} --all --yes"));
    for words in [
        "cancel --status ready --state retrying",
        "run --status scheduled --state retrying",
        "replay --status waiting --state sleeping",
        "priority --to high --status ready --state retrying",
        "retry --status dead --state retrying",
        "requeue --status retrying",
        "delete --status failed --state retrying",
    ] {
        let done = change(words);
        assert!(done.as_object().expect("counts").values().all(|jobs| jobs == 0), "{words}: {done}");
    }
    for words in
        ["retry --status scheduled", "retry --status finished", "run --status running", "delete --status ready"]
    {
        let refused = fixture.venturi(&Vec::from_iter(format!("jobs {words} --all --yes").split(' ')));
        assert_eq!(refused.code, 2, "{words}");
    }
    assert_eq!(change("priority --to high --status scheduled")["changed"], 1);
    let retried = change("retry --status retrying");
    assert!(retried["ready"] == 1 && retried["requeued"] == 0, "{retried}");
    assert_eq!(change("retry --status retrying --status failed")["requeued"], 1);
    let cancelled = change("cancel --status sleeping --status running --kind page");
    assert!(cancelled["cancelled"] == 1 && cancelled["requested"] == 0, "{cancelled}");
    assert_eq!(listed(&fixture, "--status cancelled"), [7]);
    let cancelled = change("cancel --status waiting --status running");
    assert!(cancelled["cancelled"] != 0 && cancelled["requested"] == 1, "{cancelled}");
    assert_eq!(listed(&fixture, "--status ready --kind mail"), [8]);
}

#[test]
fn a_terminal_has_one_word_for_each_state_and_a_pipe_has_the_stored_ones() {
    let fixture = one_of_each();
    for (arguments, for_people, stored) in [
        (&["jobs", "list"][..], &["running", "scheduled", "retrying"][..], &["claimed", "delayed", "pending"][..]),
        (&["jobs", "show", "5"], &["status       scheduled"], &["pending", "delayed"]),
        (&["status"], &["LATER", "RUNNING", "1 scheduled"], &["SCHEDULED", "CLAIMED", "delayed"]),
        (&["lanes", "list"], &["RUNNING"], &["CLAIMED"]),
    ] {
        let (shown, piped) = (at_width(&fixture, 200, arguments), fixture.venturi(arguments).out);
        assert!(for_people.iter().all(|word| shown.contains(word)), "{shown}");
        assert!(stored.iter().all(|word| piped.contains(word) && !shown.contains(word)), "{shown}{piped}");
    }
}

#[test]
fn a_terminal_gets_no_empty_fields_of_a_job() {
    let fixture = Fixture::new();
    assert_eq!(fixture.venturi(&["enqueue", "mail", "--lane", "-"]).code, 0);
    let shown = at_width(&fixture, 80, &["jobs", "show", "1"]);
    let piped = fixture.venturi(&["jobs", "show", "1"]).out;
    for field in ["parent", "children", "finished", "dedup key", "carry", "OUTCOME"] {
        assert!(!shown.contains(field) && piped.contains(field), "{field}: {shown}{piped}");
    }
    assert!(shown.contains("lane         -") && shown.contains("payload      null"), "{shown}");
}

#[test]
fn the_status_names_each_kind_that_has_jobs_and_no_worker() {
    let shown = one_of_each().venturi(&["status"]).out;
    assert!(shown.lines().any(|line| line == "kinds with jobs and no live worker: page"), "{shown}");
}

#[test]
fn the_help_of_lanes_names_erasing() {
    let help = Fixture::empty("lanes_help").venturi(&["help", "lanes"]).out;
    assert!(help.lines().next().is_some_and(|line| line.contains("erases")), "{help}");
}
