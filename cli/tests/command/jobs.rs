//! Shows and changes jobs.

use test_support::cluster::Cluster;

use super::fixture::Fixture;

#[test]
fn a_dead_job_is_listed_shown_requeued_and_cancelled() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let listed = fixture.venturi(&["dead", "list"]);
    assert!(listed.out.contains("mail") && listed.out.contains("red \\u{1b}[31m"), "{}", listed.out);
    assert_eq!(fixture.venturi(&["jobs", "list", "--status", "dead", "--json"]).json()[0]["id"], 7);
    assert_eq!(fixture.venturi(&["jobs", "list", "--status", "pending", "--json"]).json(), serde_json::json!([]));
    let shown = fixture.venturi(&["jobs", "show", "7", "--json"]).json();
    assert_eq!((&shown["job"]["payload"]["to"], &shown["journal"][0]["event"]), (&1.into(), &"dead".into()));
    assert!(!fixture.venturi(&["jobs", "show", "7"]).out.contains('\u{1b}'));
    assert_eq!(fixture.venturi(&["status", "--json"]).json()["kinds"][0]["dead"], 1);
    assert_eq!(fixture.venturi(&["dead", "requeue", "--yes"]).out, "1 requeued, 0 in conflict, 0 skipped\n");
    assert!(fixture.venturi(&["status"]).out.contains("mail"));
    assert_eq!(fixture.venturi(&["jobs", "cancel", "7"]).out, "cancelled\n");
    assert_eq!(fixture.venturi(&["jobs", "cancel", "7"]).code, 1);
    assert_eq!(fixture.venturi(&["jobs", "requeue", "7"]).out, "pending again\n");
    assert_eq!(fixture.venturi(&["jobs", "cancel", "--all", "--kind", "mail", "--yes"]).code, 0);
}

#[test]
fn many_jobs_are_changed_only_after_a_confirmation() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let bulk: [&[&str]; 6] = [
        &["jobs", "run", "--all"],
        &["dead", "requeue"],
        &["jobs", "cancel", "--all"],
        &["jobs", "requeue", "--all"],
        &["jobs", "delete", "--all", "--status", "dead"],
        &["cleanup", "--dead-older-than", "0s"],
    ];
    for arguments in bulk {
        let refused = fixture.venturi(arguments);
        assert!(refused.code == 2 && refused.err.contains("--yes"), "{arguments:?}: {}", refused.err);
    }
    assert_eq!(fixture.venturi(&["dead", "list", "--json"]).json()[0]["id"], 7, "nothing was done");
    let done = fixture.venturi(&["cleanup", "--dead-older-than", "0s", "--yes"]);
    assert_eq!(done.out, "deleted: 0 completed, 0 cancelled, 1 dead\n");
}

#[test]
fn requeueing_all_takes_the_dead_jobs_unless_a_status_is_given() {
    let fixture = Fixture::new();
    fixture.add_dead();
    assert_eq!(fixture.venturi(&["enqueue", "mail"]).code, 0);
    assert_eq!(fixture.venturi(&["jobs", "cancel", "--all", "--status", "pending", "--yes"]).code, 0);
    let requeue = |more: &[&str]| fixture.venturi(&[&["jobs", "requeue", "--all", "--yes"], more].concat()).out;
    assert_eq!(requeue(&[]), "1 requeued, 0 in conflict, 0 skipped\n");
    assert_eq!(fixture.venturi(&["jobs", "list", "--status", "cancelled", "--json"]).json()[0]["kind"], "mail");
    assert_eq!(requeue(&["--status", "cancelled"]), "1 requeued, 0 in conflict, 0 skipped\n");
}

#[test]
fn finished_jobs_are_deleted_and_others_say_why_not() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let delete = |arguments: &[&str]| fixture.venturi(&[&["jobs", "delete"], arguments].concat());
    let pending = fixture.venturi(&["enqueue", "mail", "--json"]).json()["id"].to_string();
    let refused = delete(&[&pending]);
    assert!(refused.code == 1 && refused.err.contains("venturi jobs cancel"), "{}", refused.err);
    for more in [["--all", "--yes"].as_slice(), &["--all", "--status", "pending", "--yes"]] {
        let refused = delete(more);
        assert!(refused.code == 2 && refused.err.contains("--status completed"), "{}", refused.err);
    }
    assert_eq!(delete(&["--all", "--status", "completed", "--yes"]).out, "0 deleted, 0 skipped\n");
    assert_eq!(delete(&["7", "--json"]).json()["outcome"], "deleted");
    assert_eq!(delete(&["7"]).err, "venturi: there is no job 7\n");
    fixture.add_dead();
    assert_eq!(delete(&["--all", "--status", "dead", "--yes"]).out, "1 deleted, 0 skipped\n");
}

#[test]
fn a_waiting_job_is_run_now_and_other_jobs_say_why_not() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let run = |arguments: &[&str]| fixture.venturi(&[&["jobs", "run"], arguments].concat());
    for nth in ["1", "2", "3"] {
        let kind = if nth == "1" { "mail" } else { "other" };
        assert_eq!(fixture.venturi(&["enqueue", kind, "--delay", "1h"]).code, 0);
    }
    let pending = fixture.venturi(&["jobs", "list", "--kind", "mail", "--status", "pending", "--json"]).json();
    let id = pending[0]["id"].to_string();
    assert_eq!(run(&[&id]).out, "ready now\n");
    assert_eq!(run(&[&id, "--json"]).json()["outcome"], "already_ready");
    let dead = run(&["7"]);
    assert!(dead.code == 1 && dead.err.contains("`venturi jobs retry 7`"), "{}", dead.err);
    assert_eq!(run(&["12345"]).err, "venturi: there is no job 12345\n");
    assert_eq!(run(&["--all", "--yes"]).out, "2 ready now, 0 skipped\n");
    let dead = run(&["--all", "--status", "dead", "--yes"]);
    assert!(dead.code == 2 && dead.err.contains("`venturi jobs retry`"), "{}", dead.err);
}

#[test]
fn a_signal_is_sent_and_says_if_the_job_waits_for_another_one() {
    let fixture = Fixture::new();
    let id = fixture.venturi(&["enqueue", "mail", "--delay", "1h", "--json"]).json()["id"].to_string();
    let signal = |name: &str| fixture.venturi(&["jobs", "signal", &id, name, "true"]).out;
    assert_eq!(signal("early"), "sent\n");
    fixture.run(
        "UPDATE {schema}.live SET run_count = 1; \
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits) \
         SELECT id, 1, 7, 'ada', '[{\"for\": \"signal\", \"name\": \"paid\"}]' FROM {schema}.live",
    );
    assert_eq!(signal("payed"), "sent, but the job waits for the signal \"paid\" now\n");
    assert_eq!(signal("paid"), "sent\n");
    let repeated = fixture.venturi(&["jobs", "signal", &id, "paid", "true"]);
    assert!(repeated.code == 1 && repeated.err.contains("has a signal of this name already"), "{}", repeated.err);
    let text = fixture.venturi(&["jobs", "signal", &id, "who", "ada"]);
    assert!(text.code == 2 && text.err.contains("put text into quotes"), "{}", text.err);
}

#[test]
fn old_jobs_of_one_kind_are_deleted() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let clean = |kind: &str| fixture.venturi(&["cleanup", "--kind", kind, "--dead-older-than", "0s", "--yes"]).out;
    assert_eq!(clean("other"), "deleted: 0 completed, 0 cancelled, 0 dead\n");
    assert_eq!(clean("mail"), "deleted: 0 completed, 0 cancelled, 1 dead\n");
    assert_eq!(fixture.venturi(&["cleanup", "--kind", "mail", "--yes"]).code, 2, "an age is missing");
}

#[test]
fn kinds_are_paused_and_leases_that_ran_out_recovered() {
    let fixture = Fixture::new();
    assert!(fixture.venturi(&["kinds", "pause", "mail"]).err.contains("is unknown"));
    assert_eq!(fixture.venturi(&["kinds", "resume", "mail"]).out, "resumed\n");
    assert_eq!(fixture.venturi(&["enqueue", "mail"]).code, 0);
    assert_eq!(fixture.venturi(&["kinds", "pause", "mail"]).out, "paused\n");
    assert_eq!(fixture.venturi(&["status", "--json"]).json()["kinds"][0]["paused"], true);
    assert_eq!(fixture.venturi(&["kinds", "resume", "mail"]).out, "resumed\n");
    fixture.run(
        "INSERT INTO {schema}.live (kind, payload, state, run_count, claimed_by, claim_expires_at) \
         VALUES ('mail', '1', 2, 1, 'gone', now() - interval '1 minute')",
    );
    let workers = fixture.venturi(&["workers", "--json"]).json();
    assert_eq!((&workers[0]["worker"], &workers[0]["expired"]), (&"gone".into(), &1.into()));
    assert!(fixture.venturi(&["workers"]).out.contains("expired"));
    assert_eq!(fixture.venturi(&["recover", "--grace", "0s"]).out, "1 pending again, 0 dead, 0 cancelled\n");
    assert_eq!(fixture.venturi(&["workers", "--json"]).json(), serde_json::json!([]));
}

#[test]
fn the_doctor_ends_with_three_when_it_finds_an_error() {
    let fixture = Fixture::new();
    fixture.run("DROP INDEX {schema}.live_ready");
    let found = fixture.venturi(&["doctor", "--json"]);
    assert_eq!(found.code, 3, "{}", found.out);
    assert_eq!(found.json()[0]["severity"], "error");
    assert!(fixture.venturi(&["doctor"]).out.contains("error index_missing: not there: live_ready"));
    let astray = fixture.venturi(&["doctor", "--listen-on", "host=127.0.0.1 port=1 user=nobody", "--json"]).json();
    assert!(astray.as_array().expect("a list").iter().any(|it| it["code"] == "listener_unreachable"), "{astray}");
}

#[test]
fn each_failure_has_its_exit_code() {
    let fixture = Fixture::empty("errors");
    let cases: [(&[&str], i32); 8] = [
        (&["status"], 1), // There are no tables.
        (&["nonsense"], 2),
        (&["jobs", "cancel"], 2),
        (&["jobs", "list", "--limit", "0"], 2),
        (&["status", "--watch", "--interval", "0s"], 2),
        (&["cleanup", "--completed-older-than", "long ago"], 2),
        (&["completions", "bash"], 0),
        (&["man"], 0),
    ];
    for (arguments, code) in cases {
        let ended = fixture.venturi(arguments);
        assert_eq!(ended.code, code, "{arguments:?}: {}", ended.err);
    }
    assert_eq!(fixture.venturi_at("postgres://127.0.0.1:1/nowhere?connect_timeout=1", &["status"]).code, 1);
    assert_eq!(fixture.venturi_at("host=localhost port=many", &["status"]).code, 2);
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    assert_eq!(fixture.venturi(&["cleanup", "--yes"]).code, 2);
    let missing = fixture.venturi(&["jobs", "show", "12345"]);
    assert_eq!((missing.code, missing.err.as_str()), (1, "venturi: there is no job 12345\n"));
}

#[test]
fn a_standby_is_read_from_and_takes_no_writes() {
    let cluster = Cluster::start().expect("a server");
    let fixture = Fixture::at("standby", cluster.url());
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    fixture.add_dead();
    let standby = cluster.start_standby().expect("a standby");
    let said = |arguments: &[&str]| fixture.venturi_at(&standby.url(), arguments);
    for arguments in [["status"].as_slice(), &["jobs", "list"], &["jobs", "show", "7"], &["migrate", "--dry-run"]] {
        let read = said(arguments);
        assert_eq!(read.code, 0, "{arguments:?}: {}", read.err);
    }
    for arguments in
        [["enqueue", "mail"].as_slice(), &["jobs", "requeue", "7"], &["kinds", "pause", "mail"], &["migrate"]]
    {
        let refused = said(arguments);
        assert!(refused.code == 1 && refused.err.contains("connect to the primary"), "{arguments:?}: {}", refused.err);
    }
    let doctor = said(&["doctor"]);
    assert!(doctor.code == 3 && doctor.out.contains("listener_unreachable"), "{} {}", doctor.out, doctor.err);
    // Otherwise the clean-up on the primary would wait for this standby.
    cluster.psql("ALTER SYSTEM SET synchronous_standby_names = ''").expect("a superuser");
    cluster.psql("SELECT pg_reload_conf()").expect("a superuser");
}

#[test]
fn a_list_and_a_change_find_each_key_that_the_list_shows() {
    let fixture = Fixture::new();
    for call in [
        ["a", "--key", "k"].as_slice(),
        &["b", "--once", "k", "--for", "1d"],
        &["c", "--once", "k", "--until-ended"],
        &["b", "--once", "other", "--for", "1d"],
    ] {
        assert_eq!(fixture.venturi(&[&["enqueue"], call].concat()).code, 0);
    }
    let listed = fixture.venturi(&["jobs", "list", "--key", "k", "--json"]).json();
    let kinds = Vec::from_iter(listed.as_array().expect("a list").iter().map(|job| &job["kind"]));
    assert_eq!(kinds, ["c", "b", "a"]);
    assert!(fixture.venturi(&["jobs", "cancel", "--all", "--key", "k", "--yes"]).out.starts_with("3 cancelled"));
}

#[test]
fn no_text_of_a_job_rearranges_a_line_and_json_is_unchanged() {
    let fixture = Fixture::new();
    let (text, marks) = ("a\u{202e}\u{61c}\u{2028}b", ['\u{202e}', '\u{61c}', '\u{2028}']);
    let payload = format!("\"{text}\"");
    assert_eq!(fixture.venturi(&["enqueue", "mail", "--key", text, "--lane", text, &payload]).code, 0);
    fixture.add_dead();
    fixture.run(&format!("UPDATE {{schema}}.finished SET note = '{text}'"));
    for command in
        [["jobs", "list"].as_slice(), &["jobs", "show", "1"], &["jobs", "show", "7"], &["lanes", "list"], &["failures"]]
    {
        let shown = fixture.venturi(command).out;
        assert!(shown.contains(r"a\u{202e}\u{61c}") && !shown.contains(marks), "{shown}");
    }
    assert_eq!(fixture.venturi(&["jobs", "show", "1", "--json"]).json()["job"]["lane"], text);
}

#[test]
fn a_job_says_when_no_worker_serves_its_kind() {
    let fixture = Fixture::new();
    fixture.run(
        "SELECT {schema}.enqueue('mial'); SELECT {schema}.enqueue('mail'); \
         INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ('ada', '1', '{mail}', now() + interval '1 day')",
    );
    assert!(fixture.venturi(&["jobs", "show", "1"]).out.contains("free worker, but no live worker serves this kind\n"));
    assert!(fixture.venturi(&["jobs", "show", "2"]).out.contains("free worker\n"));
}
