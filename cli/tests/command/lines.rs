//! `venturi enqueue --lines`.

use std::fs;
use std::io::Write;
use std::process::Stdio;

use crate::input::encodings;
use crate::place::Place;

const FROM_PIPE: [&str; 4] = ["enqueue", "mail", "--lines", "-"];

/// The payloads in the order of their jobs, which are then deleted.
fn take(place: &Place) -> Vec<String> {
    place.value(
        "WITH gone AS (DELETE FROM {schema}.live RETURNING *) SELECT ARRAY(SELECT payload::text FROM gone ORDER BY id)",
    )
}

#[test]
fn each_line_becomes_a_job_in_its_order() {
    let place = Place::new("lines");
    let file = std::env::temp_dir().join(format!("{}.jsonl", place.schema));
    let enqueue = |bytes: &[u8]| {
        fs::write(&file, bytes).unwrap();
        place.venturi(&["enqueue", "mail", "--lines", file.to_str().unwrap(), "--priority", "low", "--json"])
    };
    let many: Vec<String> = (0..10_001).map(|nth| nth.to_string()).collect();
    let done = enqueue(many.join("\n").as_bytes());
    assert_eq!(done.json(), serde_json::json!({ "jobs": 10_001, "first_id": 1, "last_id": 10_001 }), "{}", done.err);
    assert_eq!(place.value::<i64>("SELECT count(*) FROM {schema}.jobs WHERE priority = 2"), 10_001);
    assert_eq!(take(&place), many);
    let crabs = vec!["\"ë🦀🦀🦀\"".to_owned(); 3_000];
    for bytes in encodings(&format!("\n{}\n \n", crabs.join("\n"))) {
        assert_eq!(enqueue(&bytes).code, 0);
        assert_eq!(take(&place), crabs);
    }
    assert_eq!(enqueue(b"").json()["jobs"], 0);
    fs::remove_file(&file).unwrap();
}

#[test]
fn a_failure_says_exactly_what_is_stored() {
    let place = Place::new("bad_lines");
    let long = format!("1\n\"{}\"\n3\n", "x".repeat(999_999));
    for (text, code, says, stored) in [
        ("1\n\n3\n{\n5\n", 1, ["line 4: ", "lines 1 to 3 are stored as 2 jobs, and none after them"], &["1", "3"][..]),
        ("\n1 2\n3\n", 2, ["line 2: ", "no line is stored"], &[]),
        (&long, 1, ["line 2: the payload is too large", "lines 1 to 1 are stored as 1 job,"], &["1"]),
    ] {
        let failed = place.venturi_reading(&FROM_PIPE, text);
        assert!(failed.code == code && says.iter().all(|it| failed.err.contains(it)), "{} {}", failed.code, failed.err);
        assert_eq!(take(&place), stored);
    }
    assert_eq!(place.venturi(&["enqueue", "mail", "--lines", "-", "--key", "k"]).code, 2);

    place.run("ALTER TABLE {schema}.live ADD CHECK (payload::text <> '10500')");
    let text: String = (1..=11_000).map(|nth| format!("{nth}\n")).collect();
    let failed = place.venturi_reading(&FROM_PIPE, &text);
    let stored = take(&place).len();
    let says = format!("lines 1 to {stored} are stored as {stored} jobs, and none after them");
    assert!(failed.code == 1 && failed.err.contains(&says), "{stored}: {}", failed.err);
    assert!(stored == 10_499 && failed.err.contains("line 10500: "), "{stored}: {}", failed.err);
}

#[test]
#[expect(clippy::disallowed_methods, reason = "it waits for another process")]
fn a_line_is_stored_while_the_input_pauses_within_the_next_one() {
    let place = Place::new("streamed");
    let mut child = place.command(&FROM_PIPE).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    child.stdin.as_mut().unwrap().write_all(b"{\"to\": 1}\n2").unwrap();
    let is_stored = |_| {
        std::thread::sleep(std::time::Duration::from_millis(100));
        place.value::<bool>("SELECT EXISTS (SELECT FROM {schema}.live)")
    };
    let has_come = (0..300).any(is_stored);
    assert!(child.wait().unwrap().success() && has_come);
}
