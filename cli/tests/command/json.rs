//! With `--json`, every command answers in JSON or refuses it.

use serde_json::{Value, json};

use super::fixture::Fixture;

fn answer(fixture: &Fixture, arguments: &[&str]) -> Value {
    let done = fixture.venturi(&[arguments, &["--json"]].concat());
    assert!(matches!(done.code, 0 | 3), "{arguments:?}: {} {}", done.code, done.err);
    serde_json::from_str(&done.out).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {}", done.out))
}

#[test]
fn changes_are_reported_as_json() {
    let fixture = Fixture::empty("json");
    let made = answer(&fixture, &["migrate"]);
    assert_eq!(made["applied"][0], json!({"version": 10, "name": "add_lanes_and_steps"}));
    assert_eq!(
        answer(&fixture, &["migrate"]),
        json!({"version": made["version"], "applied": [], "functions": [], "adopted": false})
    );
    fixture.add_dead();
    assert_eq!(answer(&fixture, &["jobs", "requeue", "7"]), json!({"id": 7, "outcome": "requeued"}));
    assert_eq!(answer(&fixture, &["jobs", "cancel", "7"]), json!({"id": 7, "outcome": "cancelled"}));
    let all = answer(&fixture, &["jobs", "requeue", "--all", "--status", "cancelled", "--yes"]);
    assert_eq!(all, json!({"requeued": 1, "cancelled": 0, "conflicts": 0, "expired": 0, "skipped": 0}));
    let all = answer(&fixture, &["jobs", "cancel", "--all", "--yes"]);
    assert_eq!(
        all,
        json!({"cancelled": 1, "requested": 0, "cancelled_children": 0, "requested_children": 0, "dead": 0, "dead_children": 0, "skipped": 0})
    );
    let none = json!({"requeued": 0, "cancelled": 0, "conflicts": 0, "expired": 0, "skipped": 0});
    assert_eq!(answer(&fixture, &["dead", "requeue", "--yes"]), none);
    let kind = |paused, changed| json!({"kind": "mail", "paused": paused, "changed": changed});
    assert_eq!(answer(&fixture, &["kinds", "pause", "mail"]), kind(true, true));
    assert_eq!(answer(&fixture, &["kinds", "pause", "mail"]), kind(true, false));
    assert_eq!(answer(&fixture, &["kinds", "resume", "mail"]), kind(false, true));
    let ages = ["cleanup", "--completed-older-than", "0s", "--cancelled-older-than", "0s", "--yes"];
    assert_eq!(answer(&fixture, &ages), json!({"completed": 0, "cancelled": 1, "dead": 0}));
    fixture.run(
        "INSERT INTO {schema}.live (kind, payload, state, run_count, claimed_by, claim_expires_at) \
         VALUES ('mail', '1', 2, 1, 'nobody', now() - interval '1 minute')",
    );
    assert_eq!(answer(&fixture, &["recover", "--grace", "0s"]), json!({"pending": 1, "dead": 0, "cancelled": 0}));
}

#[test]
fn queries_are_answered_as_json() {
    let fixture = Fixture::new();
    let id = answer(&fixture, &["enqueue", "mail"])["id"].to_string();
    let arrays: [&[&str]; 4] = [&["jobs", "list"], &["dead", "list"], &["workers"], &["doctor"]];
    for arguments in arrays {
        assert!(answer(&fixture, arguments).is_array(), "{arguments:?}");
    }
    let objects: [&[&str]; 3] = [&["status"], &["jobs", "show", &id], &["migrate", "--dry-run"]];
    for arguments in objects {
        assert!(answer(&fixture, arguments).is_object(), "{arguments:?}");
    }
}

#[test]
fn commands_that_print_text_for_programs_refuse_json() {
    let fixture = Fixture::empty("text");
    let texts: [&[&str]; 3] = [&["migrate", "--sql"], &["completions", "bash"], &["man"]];
    for arguments in texts {
        assert_eq!(fixture.venturi(arguments).code, 0, "{arguments:?}");
        let refused = fixture.venturi(&[arguments, &["--json"]].concat());
        assert!(refused.code == 2 && refused.out.is_empty() && refused.err.contains("--json"), "{arguments:?}");
    }
}
