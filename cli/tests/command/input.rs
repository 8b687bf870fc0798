//! Arguments and files as people write them, and a closed output.

use std::fs;
use std::process::Stdio;

use crate::fixture::Fixture;

/// The same text as several editors and shells save it.
pub(crate) fn encodings(text: &str) -> [Vec<u8>; 3] {
    let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
    [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), marked.clone().into_bytes()]
}

#[test]
fn files_times_and_filters_mean_what_they_say() {
    let fixture = Fixture::new();
    let file = std::env::temp_dir().join(format!("{}.json", fixture.schema));
    let from_file = format!("@{}", file.display());
    for bytes in encodings("{\n\t\"to\": \"Zoë 🦀\"\n}\n") {
        fs::write(&file, bytes).unwrap();
        let due = "2099-01-31T14:00:00.123+02:00";
        let done = fixture.venturi(&["enqueue", "mail", &from_file, "--due-at", due, "--lane", "-100123"]);
        assert_eq!(done.code, 0, "{}", done.err);
    }
    let right = "SELECT count(*) FROM {schema}.jobs WHERE payload ->> 'to' = 'Zoë 🦀' AND visible_at = '2099-01-31 12:00:00.123Z'";
    assert_eq!(fixture.value::<i64>(right), 3);
    assert_eq!(fixture.venturi(&["jobs", "list", "--lane", "-100123", "--json"]).json().as_array().unwrap().len(), 3);
    let shown = fixture.venturi(&["jobs", "show", "1"]).out;
    assert!(shown.contains("payload      {\n               \"to\": \"Zoë 🦀\"\n             }\ncarry"), "{shown}");
    for (bytes, says) in
        [(&b"1\x002\x00"[..], "column 2"), (b"\xff\xfe\"\x00\x00\xdc\"\x00", "UTF-16"), (b"\"\xe4\"", "UTF-8")]
    {
        fs::write(&file, bytes).unwrap();
        let refused = fixture.venturi(&["enqueue", "mail", &from_file]);
        assert!(refused.code == 2 && refused.err.contains(says), "{}", refused.err);
    }
    fs::remove_file(file).unwrap();
}

#[test]
fn a_duration_without_a_unit_or_too_long_is_refused() {
    let fixture = Fixture::new();
    for (delay, says) in [("18446744073709551615s 1000ms", "too large"), ("5", "write a duration such as")] {
        let refused = fixture.venturi(&["enqueue", "mail", "--delay", delay]);
        assert!(refused.code == 2 && refused.err.contains(says), "{}", refused.err);
    }
}

#[test]
fn an_empty_filter_widens_no_change() {
    let fixture = Fixture::new();
    fixture.add_dead();
    for (filter, code) in [("--note", 2), ("--kind", 0), ("--lane", 2), ("--key", 0)] {
        for change in ["delete", "requeue"] {
            let done = fixture.venturi(&["jobs", change, "--all", "--status", "dead", filter, "", "--yes"]);
            assert_eq!(done.code, code, "{change} {filter}: {}", done.err);
        }
    }
    assert_eq!(fixture.venturi(&["dead", "requeue", "--kind", "", "--yes"]).code, 0);
    assert_eq!(fixture.venturi(&["cleanup", "--kind", "", "--dead-older-than", "0s", "--yes"]).code, 0);
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs WHERE status = 'dead'"), 1);
}

#[test]
fn json_shows_stored_text_unchanged() {
    let fixture = Fixture::new();
    let deep = format!("{}{}", "[".repeat(200), "]".repeat(200));
    let text = format!(r#"{{"z": 123456789012345678901, "a": [51.248178375505404, 1e400, "\ud800", {deep}]}}"#);
    assert_eq!(fixture.venturi(&["enqueue", "mail", "1"]).code, 0);
    assert_eq!(fixture.venturi(&["schedules", "set", "s", "mail", "--every", "1H"]).code, 0);
    assert_eq!(fixture.venturi(&["jobs", "signal", "1", "paid", "1"]).code, 0);
    // Each way in refuses this text, but an older release may have stored it.
    fixture.run(&format!(
        "ALTER TABLE {{schema}}.schedule DISABLE TRIGGER schedule_changed;
         UPDATE {{schema}}.live SET payload = '{text}'; UPDATE {{schema}}.schedule SET payload = '{text}';
         UPDATE {{schema}}.journal SET attachment = '{text}'"
    ));
    fixture.run("UPDATE {schema}.live SET carry = payload");
    for (command, fields) in [
        (&["jobs", "list"][..], &["payload", "carry"][..]),
        (&["jobs", "show", "1"], &["payload", "carry", "attachment"]),
        (&["schedules", "list"], &["payload"]),
    ] {
        let out = fixture.venturi(&[command, &["--json"]].concat()).out;
        assert!(fields.iter().all(|field| out.contains(&format!("\"{field}\":{text}"))), "{out}");
        serde_json::from_str::<serde_json::Value>(&out.replace(&text, "1")).unwrap();
    }
}

#[test]
fn a_closed_output_stops_no_work_and_hides_no_exit_code() {
    let fixtures = ["closed_a", "closed_b", "closed_c"].map(Fixture::empty);
    let unread = |arguments: &[&str]| {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        fixtures[0].command(arguments).stdout(writer).stderr(Stdio::null()).status().unwrap().code()
    };
    let others = format!("{}, {}", fixtures[1].schema, fixtures[2].schema);
    assert_eq!(unread(&["--schema", &others, "migrate"]), Some(0));
    assert!(fixtures.iter().all(|fixture| fixture.venturi(&["status"]).code == 0));
    fixtures[0].run("DROP INDEX {schema}.live_dedup");
    assert_eq!(unread(&["doctor"]), Some(3));
}

#[test]
fn an_error_of_the_server_is_printed_once() {
    let fixture = Fixture::new();
    fixture.run("ALTER TABLE {schema}.live ADD CONSTRAINT no_mail CHECK (kind <> 'mail')");
    let refused = fixture.venturi(&["enqueue", "mail"]);
    assert_eq!((refused.code, refused.err.matches("violates check constraint").count()), (1, 1), "{}", refused.err);
}
