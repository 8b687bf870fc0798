//! A command that is repeated, or does only a part of its work, reports no false success.

use std::fs::{self, File};
use std::io::{Seek, SeekFrom};

use postgres::{Client, NoTls};
use serde_json::json;

use super::fixture::Fixture;
use super::input::encodings;

fn pending(fixture: &Fixture) -> i64 {
    fixture.value("SELECT count(*) FROM {schema}.live")
}

#[test]
fn a_second_requeue_does_not_start_the_completed_job_over() {
    let fixture = Fixture::new();
    fixture.add_dead();
    assert_eq!(fixture.venturi(&["jobs", "requeue", "7"]).code, 0);
    fixture.run(
        "WITH gone AS (DELETE FROM {schema}.live RETURNING *)
         INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count,
           priority, status, outcome, kind, claimed_by, payload)
         SELECT id, created_at, visible_at, 2, 0, priority, 3, 3, kind, 'ada', payload FROM gone",
    );
    for more in [&[][..], &["--json"], &["--with-children"]] {
        let again = fixture.venturi(&[&["jobs", "requeue", "7"], more].concat());
        assert!(again.code == 2 && again.err.contains("has completed"), "{more:?}: {}", again.err);
    }
    let piped = fixture.venturi_reading(&["jobs", "requeue", "7"], "y\n");
    assert!(piped.code == 2 && piped.err.contains("--yes"), "{}", piped.err);
    assert_eq!(pending(&fixture), 0);
    assert_eq!((fixture.venturi(&["jobs", "requeue", "7", "--yes"]).code, pending(&fixture)), (0, 1));
}

#[test]
fn a_second_run_does_not_end_the_sleep_that_the_first_has_led_to() {
    let fixture = Fixture::new();
    assert_eq!(fixture.venturi(&["enqueue", "trial", "--delay", "1h"]).code, 0);
    assert_eq!(fixture.venturi(&["jobs", "run", "1"]).code, 0);
    fixture.run(
        "UPDATE {schema}.live SET state = 1, run_count = 1, visible_at = now() + interval '7 days';
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note, waits)
         VALUES (1, 1, 7, 'ada', 'sleeps: grace', '[{\"for\": \"sleep\", \"name\": \"grace\", \"seconds\": 604800}]')",
    );
    let sleeps = || fixture.value::<bool>("SELECT visible_at > now() FROM {schema}.live");
    let again = fixture.venturi(&["jobs", "run", "1"]);
    assert!(again.code == 2 && again.err.contains("\"grace\"") && again.err.contains("--yes"), "{}", again.err);
    assert!(sleeps());
    assert_eq!((fixture.venturi(&["jobs", "run", "1", "--yes"]).code, sleeps()), (0, false));
}

#[test]
fn a_signal_that_is_not_delivered_fails_and_can_be_pushed() {
    for to in [&["signal", "1"][..], &["signal-key", "chat", "ada"]] {
        let fixture = Fixture::new();
        assert_eq!(fixture.venturi(&["enqueue", "chat", "--once", "ada", "--until-ended"]).code, 0);
        let send = |more: &[&str]| fixture.venturi(&[&["jobs"], to, &["message"], more].concat());
        assert_eq!(send(&["1"]).code, 0);
        for value in ["1", "2"] {
            let second = send(&[value]);
            assert!(second.code == 1 && second.err.contains("--push"), "{} {}", second.code, second.err);
        }
        let second = send(&["2", "--json"]);
        assert_eq!((second.code, &second.json()["outcome"]), (1, &json!("not_needed")));
        // Only its ID shows that a signal is a repetition.
        let push = || send(&["2", "--push", "--signal-id", "evt"]).code;
        assert_eq!([push(), push()], [0, 0]);
        assert_eq!(send(&["3"]).code, 1);
        let pushed = "SELECT ARRAY(SELECT attachment::text FROM {schema}.journal
                      WHERE part_of = note OR part_of IS NOT NULL AND note LIKE '%(signal %')";
        assert_eq!(fixture.value::<Vec<String>>(pushed), ["2"]);
    }
}

#[test]
fn a_late_signal_fails_without_the_advice_to_send_it_again() {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/timed_out.sql"));
    let late = fixture.venturi(&["jobs", "signal", "1", "paid", "7"]);
    assert!(late.code == 1 && late.err.contains("for a later wait") && !late.err.contains("--push"), "{}", late.err);
    assert_eq!(fixture.venturi(&["jobs", "show", "1", "--json"]).json()["unread_signals"][0]["value"], 7);
}

#[test]
fn a_signal_by_key_says_that_its_job_is_dead() {
    let fixture = Fixture::new();
    fixture.add_dead();
    fixture.run("INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('mail', 'k', 7, 'infinity')");
    let sent = fixture.venturi(&["jobs", "signal-key", "mail", "k", "paid"]).out;
    assert_eq!(sent, "sent, but the job is dead, and gets it only after a requeue\n");
}

#[test]
fn a_file_with_a_bad_line_stores_nothing_so_the_repaired_file_stores_each_line_once() {
    let fixture = Fixture::new();
    let file = std::env::temp_dir().join(format!("{}_bad.jsonl", fixture.schema));
    let by_name = ["enqueue", "mail", "--lines", file.to_str().unwrap()];
    let redirected = |file: File| fixture.command(&["enqueue", "mail", "--lines", "-"]).stdin(file).output().unwrap();
    let with = |line: &str| format!("{}{line}\n2\n", "1\n".repeat(10_500));
    let too_long = format!("\"{}\"", "x".repeat(999_999));
    let mut contents = Vec::from(["NaN", "1e400", r#""\ud83d""#, &too_long].map(|line| with(line).into_bytes()));
    contents.extend(encodings(&with("{")));
    contents.push([&"1\n".repeat(10_500).into_bytes(), &b"\"\xe4\"\n"[..]].concat());
    for bytes in contents {
        fs::write(&file, bytes).unwrap();
        let failed = fixture.venturi(&by_name);
        let says = ["line 10501: ", "no line is stored"];
        assert!(failed.code == 2 && says.iter().all(|it| failed.err.contains(it)), "{} {}", failed.code, failed.err);
        assert_eq!((redirected(File::open(&file).unwrap()).status.code(), pending(&fixture)), (Some(2), 0));
    }
    fs::write(&file, "head\n1\n2\n").unwrap();
    let mut behind_head = File::open(&file).unwrap();
    behind_head.seek(SeekFrom::Start(5)).unwrap();
    assert_eq!((redirected(behind_head).status.code(), pending(&fixture)), (Some(0), 2));
    fs::write(&file, with("3")).unwrap();
    assert_eq!((fixture.venturi(&by_name).code, pending(&fixture)), (0, 10_504));
    fs::remove_file(&file).unwrap();
}

#[test]
fn a_pipe_with_a_bad_line_says_where_to_go_on() {
    let fixture = Fixture::new();
    for name in ["-", "/dev/stdin"] {
        let failed = fixture.venturi_reading(&["enqueue", "mail", "--lines", name], "1\n2\nNaN\n4\n");
        let says = ["line 3: ", "lines 1 to 2 are stored as 2 jobs", "tail -n +3"];
        assert!(failed.code == 1 && says.iter().all(|it| failed.err.contains(it)), "{}", failed.err);
    }
    assert_eq!(pending(&fixture), 4);
}

#[test]
fn a_change_that_has_skipped_a_locked_job_fails() {
    let fixture = Fixture::new();
    fixture.run(
        "SELECT {schema}.enqueue('mail', '1', delay => 3600) FROM generate_series(1, 2);
         INSERT INTO {schema}.live (kind, payload, state, run_count, claimed_by, claim_expires_at)
         VALUES ('other', '1', 2, 1, 'gone', 'infinity')",
    );
    let mut holder = Client::connect(&fixture.url, NoTls).unwrap();
    holder.batch_execute(&format!("BEGIN; SELECT FROM {}.live WHERE id > 1 FOR UPDATE", fixture.schema)).unwrap();
    let cancel = ["jobs", "cancel", "--all", "--kind", "mail", "--yes", "--json"];
    for arguments in [&cancel[..], &["workers", "--end-leases", "gone", "--json"]] {
        let partly = fixture.venturi(arguments);
        assert_eq!((partly.code, &partly.json()["skipped"]), (1, &json!(1)), "{arguments:?}");
        assert!(partly.err.contains("run the command again"), "{}", partly.err);
    }
    holder.batch_execute("COMMIT").unwrap();
    assert_eq!((fixture.venturi(&cancel).code, pending(&fixture)), (0, 1));
}

#[test]
fn a_second_run_of_a_schedule_says_that_it_has_stored_no_job() {
    let fixture = Fixture::new();
    assert_eq!(fixture.venturi(&["schedules", "set", "s", "mail", "--every", "1d", "--key", "k"]).code, 0);
    let run = || fixture.venturi(&["schedules", "run", "s", "--json"]).json();
    assert_eq!([run(), run()], [true, false].map(|stored| json!({ "name": "s", "id": 1, "stored": stored })));
    assert!(fixture.venturi(&["schedules", "run", "s"]).out.contains("no further job was stored"));
    assert_eq!(pending(&fixture), 1);
}
