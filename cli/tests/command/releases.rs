//! Each command of a release still has its exit code and its JSON fields, also when it is repeated.
//!
//! A record has each call that its release understood, and below it a line for the first and the second time:
//!
//! ```text
//! --json jobs cancel 2
//!   0 id:number outcome:"cancelled"
//!   0 id:number outcome:"already_finished"
//! ```

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::fixture::Fixture;

const RECORDS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/releases");

/// The exit code of a call that the release does not understand.
const USAGE: &str = "2";

/// Schema 46 has broken these calls of earlier releases, whose records count instead.
const BROKEN_IN_46: [&str; 4] =
    ["jobs signal 1 paid", "jobs signal-key chat order paid", "lanes erase acme", "lanes erase nobody"];

/// The exit code, and then each field with its type. Truth values and the words for outcomes count as types.
fn call(binary: &str, fixture: &Fixture, words: &str) -> Vec<String> {
    let mut command = Command::new(binary);
    command.env("DATABASE_URL", &fixture.url).args(["--schema", &fixture.schema]).args(words.split(' '));
    let output = command.stdin(Stdio::null()).output().expect("the binary runs");
    let mut fields = BTreeSet::new();
    if words.starts_with("--json") {
        for document in serde_json::Deserializer::from_slice(&output.stdout).into_iter() {
            add_fields("", &document.expect("the output is JSON"), &mut fields);
        }
    }
    [output.status.code().expect("it exits").to_string()].into_iter().chain(fields).collect()
}

fn add_fields(path: &str, value: &Value, fields: &mut BTreeSet<String>) {
    let kind = match value {
        Value::Object(members) => {
            let inside = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
            return members.iter().for_each(|(name, member)| add_fields(&inside(name), member, fields));
        }
        Value::Array(items) => {
            items.iter().for_each(|item| add_fields(&format!("{path}[]"), item, fields));
            "array".to_owned()
        }
        Value::Bool(_) | Value::Null => value.to_string(),
        Value::String(_) if ["outcome", "effect"].contains(&path) => value.to_string().replace(' ', "_"),
        Value::String(_) => "text".to_owned(),
        Value::Number(_) => "number".to_owned(),
    };
    fields.insert(format!("{path}:{kind}"));
}

/// Plays the calls of a record or of the list, and hands on what each gave the two times.
fn play(binary: &str, name: &str, lines: &[&str], mut check: impl FnMut(usize, Option<[Vec<String>; 2]>)) {
    let fixture = Fixture::empty(name);
    for (nth, line) in lines.iter().enumerate() {
        if line.starts_with("UPDATE ") {
            fixture.run(line);
            check(nth, None);
        } else if !line.starts_with(' ') {
            check(nth, Some([(); 2].map(|()| call(binary, &fixture, line))));
        }
    }
}

/// What a script of that release would miss now.
fn lost_since(schema: u32) -> Vec<String> {
    let path = Path::new(RECORDS).join(format!("schema_{schema}/commands.txt"));
    let record = fs::read_to_string(path).expect("each release has a record");
    let mut lost = Vec::new();
    for part in record.split("\n\n").skip(1) {
        let lines = Vec::from_iter(part.lines());
        play(env!("CARGO_BIN_EXE_venturi"), &format!("release_{schema}"), &lines, |nth, now| {
            let [words, recorded @ ..] = lines.get(nth..).unwrap_or_default() else { return };
            if schema == 46 && BROKEN_IN_46.iter().any(|call| words.contains(call)) {
                return;
            }
            for (then, now) in recorded.iter().zip(now.iter().flatten()) {
                // A field that was null may have a value now.
                let is_there = |field: &&str| {
                    let path = field.strip_suffix("null").unwrap_or("none");
                    now.iter().any(|it| it == field || it.starts_with(path))
                };
                let missing = Vec::from_iter(then.split_whitespace().filter(|field| !is_there(field)));
                if !missing.is_empty() {
                    lost.push(format!("{words}: {missing:?} are missing in {now:?}"));
                }
            }
        });
    }
    lost
}

#[test]
fn the_commands_of_the_last_release_keep_their_exit_codes_and_fields() {
    test_support::not_on_citus!("its calls name jobs by their IDs");
    assert_eq!(lost_since(46).join("\n"), "");
}

#[test]
fn the_commands_of_older_releases_keep_their_exit_codes_and_fields() {
    test_support::not_on_citus!("its calls name jobs by their IDs");
    assert_eq!([4, 10, 31, 37, 42].map(lost_since).concat().join("\n"), "");
}

#[test]
#[ignore = "scripts/release/freeze-release runs it"]
fn record_the_commands_of_a_release() {
    let setting = |name| std::env::var(format!("VENTURI_RECORD_{name}")).expect("freeze-release sets it");
    let list = fs::read_to_string(Path::new(RECORDS).join("freeze/commands.txt")).expect("the list is there");
    let mut record = format!("# Written by scripts/release/freeze-release {}. Never edit it.\n", setting("COMMIT"));
    for flag in ["", "--json "] {
        let calls = list.lines().filter(|line| !line.starts_with('#'));
        let calls =
            calls.map(|line| if line.starts_with("UPDATE ") { line.to_owned() } else { format!("{flag}{line}") });
        let calls = Vec::from_iter(calls);
        let lines = Vec::from_iter(calls.iter().map(String::as_str));
        record.push('\n');
        play(&setting("BINARY"), "record", &lines, |nth, times| {
            let times = Vec::from_iter(times.iter().flatten().map(|time| format!("  {}\n", time.join(" "))));
            if times.first().is_none_or(|first| first.trim() != USAGE) {
                record += &format!("{}\n{}", lines.get(nth).unwrap_or(&""), times.concat());
            }
        });
    }
    fs::write(setting("FILE"), record).expect("the folder is there");
}
