//! Signals, raw jobs and the payloads of SQL have no type, so they are checked as JSON.

use serde_json::value::RawValue;
use venturi::{RawJob, ScheduleChange};

use super::*;

fn nested(levels: usize) -> String {
    format!("{}{{}}{}", "[".repeat(levels - 1), "]".repeat(levels - 1))
}

/// JSON that no handler could read, each with a part of its error.
fn unreadable() -> Vec<(String, &'static str)> {
    let halves = [
        r#"{"text":"abc \ud83d"}"#,
        r#""\uDE00 abc""#,
        r#""\ud83d\ud83d\ude00""#,
        r#""\ud83d\u0041""#,
        r#""\\\ud83d""#,
        r#""\\ud83d\ude00""#,
        r#""\ud83d\\\ude00""#,
        r#"{"\ud83d": 1}"#,
    ];
    let others = [
        (nested(128), "127 levels"),
        (r#"{"cents": [1e400]}"#.to_owned(), "number that is too large"),
        (format!("-{}", "9".repeat(400)), "number that is too large"),
    ];
    halves.map(|json| (json.to_owned(), "half of a character")).into_iter().chain(others).collect()
}

fn readable() -> Vec<String> {
    let texts = [r#""\ud83d\ude00 \uD83D\uDE00 😀""#, r#""\\ud83d""#, r#""\u0000 \" 1e400""#, "1e308"];
    let brackets = format!("\"{}\"", "[".repeat(200));
    texts.map(str::to_owned).into_iter().chain([nested(127), brackets]).collect()
}

#[test]
fn rust_refuses_json_that_no_handler_could_read() {
    for site in sites::<()>() {
        let job = ask!(site, enqueue_raw(RawJob::new("chat", "null").unwrap())).unwrap().id;
        for (json, says) in unreadable() {
            assert_refused(RawJob::new("chat", &json), says);
            let change = ScheduleChange::new().kind("chat").every(DAY).payload(&json);
            assert_refused(ask!(site, change_schedule("daily", &change)), says);
            let value = RawValue::from_string(json).unwrap();
            assert_refused(ask!(site, signal(job, "message", &value)), says);
            assert_refused(ask!(site, push_signal(job, "message", &value, None)), says);
        }
        for json in readable() {
            serde_json::from_str::<serde_json::Value>(&json).unwrap();
            ask!(site, enqueue_raw(RawJob::new("chat", &json).unwrap())).unwrap();
            ask!(site, push_signal(job, "message", &RawValue::from_string(json).unwrap(), None)).unwrap();
        }
    }
}

const CALLS: [&str; 9] = [
    "SELECT enqueue('chat', $1::text::json)",
    "SELECT signal(1, 'approved', $1::text::json)",
    "SELECT push_signal(1, 'message', $1::text::json)",
    "SELECT signal_key('chat', '7', 'approved', $1::text::json)",
    "SELECT push_signal_key('chat', '7', 'message', $1::text::json)",
    "SELECT push_or_start('chat', $1::text::json, '7', 'message', '1')",
    "SELECT push_or_start('chat', 'null', '7', 'message', $1::text::json)",
    "INSERT INTO schedule (name, kind, times, payload) VALUES (hashtextextended($1, 0), 'chat', '@daily', $1::json)",
    "UPDATE schedule SET payload = $1::text::json",
];

#[test]
fn sql_refuses_json_that_no_handler_could_read() {
    let site = Site::of(false);
    let mut client = site.client();
    let large = (format!("\"{}\"", "x".repeat(999_999)), "1000001 bytes, at most 1000000");
    for strings in ["SET standard_conforming_strings = on", test_support::NONSTANDARD_STRINGS] {
        client.batch_execute(strings).unwrap();
        client.batch_execute("DISCARD PLANS; DELETE FROM schedule").unwrap();
        for call in CALLS {
            for json in readable() {
                client.execute(call, &[&json]).unwrap_or_else(|error| panic!("{call}: {error:?}"));
            }
            for (json, says) in unreadable().into_iter().chain([large.clone()]) {
                let error = client.execute(call, &[&json]).expect_err(&format!("{call}: {says}"));
                let error = error.as_db_error().unwrap();
                assert!(error.code().code() == "22023" && error.message().contains(says), "{call}: {error}");
            }
        }
    }
}
