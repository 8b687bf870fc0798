//! `venturi enqueue --lines`.

use std::fs;
use std::io::Write;
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Stdio};

use test_support::cluster::signal;
use test_support::wait::until;

use crate::fixture::Fixture;
use crate::input::encodings;

const FROM_PIPE: [&str; 4] = ["enqueue", "mail", "--lines", "-"];

/// The payloads in the order of their jobs, which are then deleted.
fn take(fixture: &Fixture) -> Vec<String> {
    fixture.value(
        "WITH gone AS (DELETE FROM {schema}.live RETURNING *) SELECT ARRAY(SELECT payload::text FROM gone ORDER BY id)",
    )
}

#[test]
fn each_line_becomes_a_job_in_its_order() {
    let fixture = Fixture::new();
    let file = std::env::temp_dir().join(format!("{}.jsonl", fixture.schema));
    let enqueue = |bytes: &[u8]| {
        fs::write(&file, bytes).unwrap();
        fixture.venturi(&["enqueue", "mail", "--lines", file.to_str().unwrap(), "--priority", "low", "--json"])
    };
    let many: Vec<String> = (0..10_001).map(|nth| nth.to_string()).collect();
    let done = enqueue(many.join("\n").as_bytes());
    assert_eq!(done.json(), serde_json::json!({ "jobs": 10_001, "first_id": 1, "last_id": 10_001 }), "{}", done.err);
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs WHERE priority = 2"), 10_001);
    assert_eq!(take(&fixture), many);
    let crabs = vec!["\"ë🦀🦀🦀\"".to_owned(); 3_000];
    for bytes in encodings(&format!("\n{}\n \n", crabs.join("\n"))) {
        assert_eq!(enqueue(&bytes).code, 0);
        assert_eq!(take(&fixture), crabs);
    }
    assert_eq!(enqueue(b"").json()["jobs"], 0);
    fs::remove_file(&file).unwrap();
}

#[test]
fn a_failure_says_exactly_what_is_stored() {
    let fixture = Fixture::new();
    let long = format!("1\n\"{}\"\n3\n", "x".repeat(999_999));
    for (text, code, says, stored) in [
        ("1\n\n3\n{\n5\n", 1, ["line 4: ", "lines 1 to 3 are stored as 2 jobs, and none after them"], &["1", "3"][..]),
        ("\n1 2\n3\n", 2, ["line 2: ", "no line is stored"], &[]),
        (&long, 1, ["line 2: the payload is too large", "lines 1 to 1 are stored as 1 job,"], &["1"]),
    ] {
        let failed = fixture.venturi_reading(&FROM_PIPE, text);
        assert!(failed.code == code && says.iter().all(|it| failed.err.contains(it)), "{} {}", failed.code, failed.err);
        assert_eq!(take(&fixture), stored);
    }
    assert_eq!(fixture.venturi(&["enqueue", "mail", "--lines", "-", "--key", "k"]).code, 2);

    fixture.run("ALTER TABLE {schema}.live ADD CHECK (payload::text <> '10500')");
    let text: String = (1..=11_000).map(|nth| format!("{nth}\n")).collect();
    let failed = fixture.venturi_reading(&FROM_PIPE, &text);
    let stored = take(&fixture).len();
    let says = format!("lines 1 to {stored} are stored as {stored} jobs, and none after them");
    assert!(failed.code == 1 && failed.err.contains(&says), "{stored}: {}", failed.err);
    assert!(stored == 10_499 && failed.err.contains("line 10500: "), "{stored}: {}", failed.err);
}

#[test]
fn a_json_array_is_named_as_the_cause() {
    let fixture = Fixture::new();
    let large = format!("[{}1]", "1,".repeat(600_000));
    for text in ["[\n  1,\n  2\n]\n", "\u{feff}[\r\n  1\r\n]", "\n [{\"page\": 1},\n{\"page\": 2}]", &large] {
        let failed = fixture.venturi_reading(&FROM_PIPE, text);
        let says = ["JSON array", "jq -c", "no line is stored"];
        assert!(failed.code == 2 && says.iter().all(|it| failed.err.contains(it)), "{}", failed.err);
    }
}

#[test]
fn a_line_with_an_array_is_one_payload_and_gets_a_warning_if_it_is_alone() {
    let fixture = Fixture::new();
    for (text, stored, warns) in [
        ("[1,2]\n", &["[1,2]"][..], true),
        ("\u{feff}[1,2]", &["[1,2]"], true),
        ("[1,2]\n[3]\n", &["[1,2]", "[3]"], false),
        ("1\n", &["1"], false),
    ] {
        let done = fixture.venturi_reading(&FROM_PIPE, text);
        assert_eq!((done.code, done.err.contains("jq -c")), (0, warns), "{}", done.err);
        assert_eq!(take(&fixture), stored);
    }
}

fn wait_until(fixture: &Fixture, condition: &str) {
    until(condition, || fixture.value::<bool>(&format!("SELECT {condition}")));
}

/// The command after it has stored line 1. It waits for the end of line 2.
fn importing(fixture: &Fixture) -> Child {
    let mut command = fixture.command(&FROM_PIPE);
    command.env("PGAPPNAME", &fixture.schema).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the binary runs");
    write(&mut child, "1\n2");
    wait_until(fixture, "EXISTS (SELECT FROM {schema}.live)");
    child
}

fn write(child: &mut Child, text: &str) {
    child.stdin.as_mut().expect("a pipe").write_all(text.as_bytes()).expect("the command reads");
}

/// Ends line 2, and lets its statement wait for the returned client's lock. Also returns a query for that session.
fn hold_line_2(fixture: &Fixture, child: &mut Child) -> (postgres::Client, String) {
    let mut holder = postgres::Client::connect(&fixture.url, postgres::NoTls).expect("a connection");
    holder.batch_execute(&format!("BEGIN; LOCK {}.live IN SHARE MODE", fixture.schema)).expect("a lock");
    write(child, "\n");
    let waiting =
        format!("FROM pg_stat_activity WHERE application_name = '{}' AND wait_event_type = 'Lock'", fixture.schema);
    wait_until(fixture, &format!("EXISTS (SELECT {waiting})"));
    (holder, waiting)
}

#[test]
fn a_line_is_stored_while_the_input_pauses_within_the_next_one() {
    let fixture = Fixture::new();
    assert!(importing(&fixture).wait().unwrap().success());
    assert_eq!(take(&fixture), ["1", "2"]);
}

#[test]
fn ctrl_c_waits_for_the_batch_in_flight_and_says_what_is_stored() {
    let fixture = Fixture::new();
    for (stored, is_input_closed) in [(&["1"][..], false), (&["1"], true), (&["1", "2"], false)] {
        let mut child = importing(&fixture);
        let holder = (stored.len() == 2).then(|| hold_line_2(&fixture, &mut child));
        signal(child.id(), "INT").unwrap();
        drop(holder);
        // Ctrl-C also ends the writer of a pipe. The line that it has begun must not become a job.
        let _input = child.stdin.take().filter(|_| !is_input_closed);
        let ended = child.wait_with_output().unwrap();
        let says = format!("interrupted; lines 1 to {} are stored", stored.len());
        assert!(
            ended.status.signal() == Some(2) && String::from_utf8_lossy(&ended.stderr).contains(&says),
            "{ended:?}"
        );
        assert_eq!(take(&fixture), stored);
    }
}

#[test]
fn after_a_lost_connection_the_message_names_the_lines_in_doubt() {
    let fixture = Fixture::new();
    let mut child = importing(&fixture);
    let (_holder, waiting) = hold_line_2(&fixture, &mut child);
    fixture.run(&format!("SELECT pg_terminate_backend(pid) {waiting}"));
    let ended = child.wait_with_output().unwrap();
    let says = "lines 1 to 1 are stored as 1 job for certain, and lines 2 to 2 may be";
    assert!(ended.status.code() == Some(1) && String::from_utf8_lossy(&ended.stderr).contains(says), "{ended:?}");
}
