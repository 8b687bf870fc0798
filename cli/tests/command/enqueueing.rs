use std::fs;

use serde_json::json;

use super::fixture::Fixture;

#[test]
fn a_payload_comes_from_the_arguments_a_file_or_standard_input() {
    let fixture = Fixture::new();
    let file = std::env::temp_dir().join(format!("{}.json", fixture.schema));
    fs::write(&file, "{\"from\": \"a file\"}\n").expect("a file");
    let given = ["{\"from\": 1}".to_owned(), format!("@{}", file.display()), "-".to_owned()];
    for payload in &given {
        let done = fixture.venturi_reading(&["enqueue", "mail", payload, "--json"], "[\"piped\"]");
        assert_eq!((done.code, &done.json()["effect"]), (0, &"inserted".into()), "{payload}: {}", done.err);
    }
    assert!(fixture.venturi(&["enqueue", "mail"]).out.starts_with("job "));
    let mut found = fixture.venturi(&["jobs", "list", "--json"]).json();
    let payloads: Vec<_> = found.as_array_mut().expect("a list").iter_mut().map(|job| job["payload"].take()).collect();
    assert_eq!(payloads, [json!(null), json!(["piped"]), json!({"from": "a file"}), json!({"from": 1})]);
    fs::remove_file(file).expect("it is there");
}

#[test]
fn a_payload_may_follow_the_kind_without_its_option() {
    let fixture = Fixture::new();
    for payload in ["{\"to\": 1}", "-5", "-"] {
        let done = fixture.venturi_reading(&["enqueue", "mail", payload, "--priority", "low"], "[\"piped\"]");
        assert_eq!(done.code, 0, "{payload}: {}", done.err);
    }
    let stored = "SELECT string_agg(payload::text, ' ' ORDER BY id) FROM {schema}.jobs";
    assert_eq!(fixture.value::<String>(stored), "{\"to\": 1} -5 [\"piped\"]");
}

#[test]
fn json_that_no_handler_could_read_is_refused() {
    let fixture = Fixture::new();
    let id = fixture.venturi(&["enqueue", "chat", "--json"]).json()["id"].to_string();
    let half = r#"{"text": "abc \ud83d"}"#;
    for arguments in [
        &["enqueue", "chat", half][..],
        &["jobs", "signal", &id, "message", half],
        &["schedules", "set", "daily", "chat", "--every", "1d", "--payload", half],
    ] {
        let done = fixture.venturi(arguments);
        assert!(done.code != 0 && done.err.contains("half of a character"), "{arguments:?}: {}", done.err);
    }
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs"), 1);
}

#[test]
fn no_error_has_a_long_name_whole() {
    let fixture = Fixture::new();
    let long = &*"x".repeat(100_000);
    for arguments in [
        &["enqueue", long][..],
        &["enqueue", "mail", "--lane", long],
        &["jobs", "signal", "1", long, "1"],
        &["schedules", "remove", long],
        &["schedules", "pause", long],
        &["schedules", "set", long],
    ] {
        let done = fixture.venturi(arguments);
        assert!(done.code != 0 && done.err.contains("100000 bytes") && done.err.len() < 600, "{:.900}", done.err);
    }
}

#[test]
fn no_more_of_a_payload_is_read_than_can_be_stored() {
    let fixture = Fixture::new();
    let file = std::env::temp_dir().join(format!("{}_large.json", fixture.schema));
    let from_file = format!("@{}", file.display());
    let enqueue = |payload: &str, piped: &str| fixture.venturi_reading(&["enqueue", "mail", payload, "--json"], piped);
    let largest = format!("\"{}\"\r\n", "x".repeat(999_998));
    fs::write(&file, &largest).expect("a file");
    for (payload, piped) in [(from_file.as_str(), ""), ("-", &largest)] {
        let done = enqueue(payload, piped);
        assert_eq!(done.code, 0, "{payload}: {}", done.err);
    }
    let larger = format!("\"{}\"", "x".repeat(999_999));
    fs::write(&file, &larger).expect("a file");
    let endless = "1".repeat(3_000_000);
    let refused = |payload: &str, piped: &str| {
        let refused = enqueue(payload, piped);
        assert!(refused.code == 2 && refused.err.contains("1000000"), "{payload}: {} {}", refused.code, refused.err);
    };
    refused(&from_file, "");
    refused("-", &larger);
    refused("-", &endless);
    refused("@/dev/zero", "");
    // A sparse file. It takes no space on the disk, but reading all of it would fill the memory.
    fs::File::options().write(true).open(&file).and_then(|it| it.set_len(300_000_000)).expect("a larger file");
    refused(&from_file, "");
    fs::remove_file(file).expect("it is there");
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.live"), 2);
}

#[test]
fn a_job_is_as_urgent_and_as_late_as_it_was_given() {
    let fixture = Fixture::new();
    let enqueue = |more: &[&str]| {
        let all: Vec<&str> = ["enqueue", "mail", "--json"].iter().chain(more).copied().collect();
        let done = fixture.venturi(&all);
        let id = done.json()["id"].as_i64().unwrap_or_else(|| panic!("{more:?}: {}", done.err));
        let sql = format!(
            "SELECT priority || ' ' || round(extract(epoch FROM visible_at - now()) / 60) FROM {{schema}}.live WHERE id = {id}"
        );
        fixture.value::<String>(&sql)
    };
    assert_eq!(enqueue(&["--priority", "high", "--delay", "2h"]), "0 120");
    assert_eq!(enqueue(&["--priority", "low"]), "2 0");
    assert!(enqueue(&["--due-at", "2999-01-31T12:00:00Z"]).starts_with("1 5"));
    for past in ["2001-01-01 00:00:00", "1969-07-20T20:17:40Z", "0001-01-01T00:00:00Z"] {
        assert_eq!(enqueue(&["--due-at", past]), "1 0", "what is past is due now");
    }
}

#[test]
fn a_key_that_is_pending_is_replaced_kept_or_doubled_as_asked() {
    let fixture = Fixture::new();
    let enqueue = |payload: &str, more: &[&str]| {
        let fixed = ["enqueue", "page", "--key", "7", payload, "--json"];
        let done = fixture.venturi(&fixed.iter().chain(more).copied().collect::<Vec<_>>());
        assert_eq!(done.code, 0, "{}", done.err);
        let done = done.json();
        (done["id"].clone(), done["effect"].clone())
    };
    let (first, effect) = enqueue("1", &[]);
    assert_eq!(effect, "inserted");
    assert_eq!(enqueue("2", &["--on-duplicate", "replace"]), (first.clone(), "replaced".into()));
    assert_eq!(enqueue("3", &["--on-duplicate", "keep"]), (first.clone(), "kept".into()));
    assert_eq!(fixture.value::<String>("SELECT string_agg(payload::text, ',') FROM {schema}.live"), "2");
    let (second, effect) = enqueue("4", &["--on-duplicate", "independent"]);
    assert!(second != first && effect == "inserted");

    let (third, effect) = enqueue("5", &[]);
    assert_eq!(effect, "inserted", "nobody has said that the kind replaces");
    fixture.run(
        "INSERT INTO {schema}.policy (kind, delays, least_delay, jitter, on_cancel, replaces)
         VALUES ('page', '{1}', 1, 0, false, true)",
    );
    assert_eq!(enqueue("6", &[]), (third, "replaced".into()));

    fixture.run("UPDATE {schema}.policy SET needs_key = true");
    let refused = fixture.venturi(&["enqueue", "page"]);
    assert!(refused.code == 2 && refused.err.contains("--key, or --on-duplicate independent"), "{}", refused.err);
    assert_eq!(fixture.venturi(&["enqueue", "page", "--on-duplicate", "independent"]).code, 0);

    fixture.run("UPDATE {schema}.policy SET needs_key = false, is_unique = true");
    let refused = fixture.venturi(&["enqueue", "page"]);
    assert!(refused.code == 2 && refused.err.contains("pass --once KEY --until-ended"), "{}", refused.err);
    assert_eq!(fixture.venturi(&["enqueue", "page", "--once", "7", "--until-ended"]).code, 0);
}

#[test]
fn a_repeated_call_stores_nothing_and_says_so() {
    let fixture = Fixture::new();
    let enqueue =
        |more: &[&str]| fixture.venturi(&[&["enqueue", "hook", "--once", "evt", "--for", "1d"], more].concat());
    let first = enqueue(&["--json"]).json();
    assert_eq!(
        (&first["effect"], enqueue(&["--json"]).json()),
        (&"inserted".into(), json!({"id": first["id"], "effect": "repeated"}))
    );
    assert_eq!(enqueue(&[]).out, format!("job {} was stored by an earlier call with this once key\n", first["id"]));
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.live"), 1);
}

#[test]
fn jobs_can_be_unique_or_debounced() {
    let fixture = Fixture::new();
    let enqueue = |more: &[&str]| fixture.venturi(&[&["enqueue", "page", "--json"], more].concat());
    let unique = || enqueue(&["--once", "7", "--until-ended"]).json()["id"].to_string();
    let first = unique();
    assert_eq!(unique(), first);
    fixture.venturi(&["jobs", "cancel", &first]);
    assert_ne!(unique(), first);
    assert!(fixture.venturi(&["jobs", "requeue", &first]).err.contains("unique key"));

    let hours =
        "SELECT round(extract(epoch FROM visible_at - now()) / 3600)::bigint FROM {schema}.live WHERE dedup_key = '7'";
    for (quiet, at_most, due_in) in [("1h", "9h", 1), ("3h", "9h", 3)] {
        enqueue(&["--key", "7", "--on-duplicate", "replace", "--debounce", quiet, "--at-most", at_most]);
        assert_eq!(fixture.value::<i64>(hours), due_in);
    }
    let wrong: [&[&str]; 5] = [
        &["--once", "7"],
        &["--until-ended"],
        &["--debounce", "1s", "--at-most", "2s"],
        &["--key", "7", "--debounce", "1s"],
        &["--key", "7", "--debounce", "2s", "--at-most", "1s"],
    ];
    assert_eq!(wrong.map(|more| enqueue(more).code), [2; 5]);
}

#[test]
fn the_deadline_of_a_job_is_shown() {
    let fixture = Fixture::new();
    let id =
        fixture.venturi(&["enqueue", "code", "--due-at", "2999-01-31T12:00:00Z", "--start-within", "10m", "--json"]);
    let id = id.json()["id"].to_string();
    assert_eq!(fixture.venturi(&["jobs", "show", &id, "--json"]).json()["job"]["start_by"], "2999-01-31T12:10:00Z");
    assert!(fixture.venturi(&["jobs", "show", &id]).out.contains("start by     2999-01-31T12:10:00Z"));
}

#[test]
fn a_job_belongs_to_the_trace_that_is_given() {
    let fixture = Fixture::new();
    let context = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    let job = fixture.venturi(&["enqueue", "mail", "--trace", context, "--json"]).json()["id"].to_string();
    assert_eq!(fixture.venturi(&["jobs", "show", &job, "--json"]).json()["job"]["trace"], context);
    let keyed =
        fixture.venturi(&["enqueue", "mail", "--key", "1", "--trace", context, "--json"]).json()["id"].to_string();
    assert_eq!(fixture.venturi(&["jobs", "show", &keyed, "--json"]).json()["job"]["trace"], context);
    assert_eq!(fixture.venturi(&["enqueue", "mail", "--trace", &"x".repeat(513)]).code, 2);
}

#[test]
fn a_lane_and_keys_of_1000_bytes_are_stored_and_shown() {
    let fixture = Fixture::new();
    let long = &*"é".repeat(500);
    let done = fixture.venturi(&["enqueue", "mail", "--lane", long, "--key", long, "--once", long, "--for", "1d"]);
    assert_eq!(done.code, 0, "{}", done.err);
    assert_eq!(fixture.venturi(&["jobs", "list", "--lane", long, "--json"]).json()[0]["lane"], long);
    for list in [["jobs", "list"], ["lanes", "list"]] {
        assert!(fixture.venturi(&list).out.contains("éé"), "{list:?}");
    }
}

#[test]
fn an_impossible_job_is_refused_with_exit_code_two() {
    let fixture = Fixture::new();
    let long = "k".repeat(1_001);
    let cases: [&[&str]; 14] = [
        &["enqueue"],
        &["enqueue", "mail", "{"],
        &["enqueue", "mail", "1", "2"],
        &["enqueue", "mail", "1", "--lines", "-"],
        &["enqueue", ""],
        &["enqueue", "mail", "@/nowhere/at/all"],
        &["enqueue", "mail", "--key", &long],
        &["enqueue", "mail", "--on-duplicate", "keep"],
        &["enqueue", "mail", "--once", "k"],
        &["enqueue", "mail", "--for", "1d"],
        &["enqueue", "mail", "--once", &long, "--for", "1d"],
        &["enqueue", "mail", "--priority", "urgent"],
        &["enqueue", "mail", "--delay", "1h", "--due-at", "2030-01-01T00:00:00Z"],
        &["enqueue", "mail", "--due-at", "tomorrow"],
    ];
    for arguments in cases {
        let refused = fixture.venturi(arguments);
        assert!(refused.code == 2 && !refused.err.is_empty(), "{arguments:?}: {} {}", refused.code, refused.err);
    }
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.live"), 0);
}
