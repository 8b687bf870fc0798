//! The questions of the person on call: what is slow, whom a failure hits, whether a backlog is real, and how to erase a customer.

use serde_json::json;

use super::fixture::Fixture;
use super::terminal::{code, expect_words, on_terminal};

fn fixture() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/on_call.sql"));
    fixture
}

fn words(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}

#[test]
fn the_kind_that_has_become_slow_comes_first_with_the_start_of_its_workers() {
    let fixture = fixture();
    let table = fixture.venturi(&["times"]).out;
    let lines = Vec::from_iter(table.lines().map(words));
    assert_eq!(lines[1], "send_email 100 560ms 604ms 8ms 9ms 8.0x slower", "{table}");
    assert_eq!(lines[2], "archive 100 70ms 75ms 8ms 9ms", "{table}");
    let day = fixture.venturi(&["times", "--day", "--kind", "send_email"]).out;
    let marks = Vec::from_iter(day.lines().skip(1).take(2).map(|line| line.contains("workers started")));
    assert_eq!(marks, [false, true], "{day}");
    let document = fixture.venturi(&["times", "--json"]).json();
    assert_eq!((&document[0]["kind"], &document[0]["whole"]["runs"]), (&json!("send_email"), &json!(100)));
    assert!(fixture.venturi(&["times", "--kind", "none"]).out.contains("no run of this kind"));
}

#[test]
fn a_failure_names_its_lanes_and_is_retried_for_one() {
    let fixture = fixture();
    assert!(fixture.venturi(&["failures"]).out.contains("north (2), south (1)"));
    assert_eq!(
        fixture.venturi(&["failures", "--json"]).json()["groups"][0]["lanes"][1],
        json!({ "lane": "south", "jobs": 1 })
    );
    let lanes = fixture.venturi(&["lanes", "list"]).out;
    assert!(lanes.lines().any(|line| words(line) == "upload north 0 0 - 2"), "{lanes}");
    let retry = ["jobs", "retry", "--all", "--kind", "upload", "--error", "status 503", "--lane", "south", "--yes"];
    assert_eq!(fixture.venturi(&retry).code, 0);
    let ready: String =
        fixture.value("SELECT string_agg(lane, ',') FROM {schema}.live WHERE kind = 'upload' AND visible_at <= now()");
    assert_eq!(ready, "south");
}

#[test]
fn the_status_says_that_an_import_behind_its_limit_needs_no_worker() {
    let fixture = fixture();
    let status = fixture.venturi(&["status"]).out;
    assert!(
        status.contains("held back by a limit, a cooldown or its order: crawl; no job waits for a worker"),
        "{status}"
    );
    let kind = &fixture.venturi(&["status", "--json"]).json()["kinds"][0];
    assert!(
        kind["oldest_ready_seconds"].as_f64() > Some(3_000.0) && kind["waits_for_worker_seconds"].is_null(),
        "{kind}"
    );
}

#[test]
fn a_lane_is_erased_only_after_a_yes() {
    let fixture = fixture();
    let jobs = || fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs");
    let contents = "3 jobs (1 of crawl, 2 of upload; 3 unfinished), 1 limit";
    assert_eq!(
        fixture.venturi(&["lanes", "erase", "north", "--dry-run"]).out,
        format!("would be erased: {contents}\n")
    );
    assert_eq!(
        fixture.venturi(&["lanes", "erase", "north", "--dry-run", "--kind", "upload", "--json"]).json()["jobs"],
        2
    );
    assert!(
        fixture.venturi(&["lanes", "erase", "north", "--kind", "uplaod", "--yes"]).out.contains("nothing was found")
    );
    for (arguments, says) in [(["north"].as_slice(), "--yes"), (&["", "--yes"], "empty")] {
        let refused = fixture.venturi(&[&["lanes", "erase"], arguments].concat());
        assert!(refused.code == 2 && refused.err.contains(says), "{}", refused.err);
    }
    for (answer, says, exit, left) in [("n", "nothing was done", 2, 4), ("y", "erased: 3 jobs", 0, 1)] {
        let mut session = on_terminal(&fixture, &["lanes", "erase", "north"]);
        expect_words(&mut session, &format!("Erase the lane \"north\" for good, with {contents}? [y/N]"));
        session.send_line(answer).expect("an answer");
        session.exp_string(says).expect("the result");
        session.exp_eof().expect("the end");
        assert_eq!((code(session), jobs()), (exit, left));
    }
}

#[test]
fn an_erasure_that_leaves_a_job_names_it_and_fails() {
    let fixture = fixture();
    fixture.run(
        "UPDATE {schema}.live SET state = 2, claimed_by = 'w', claimed_at = now(), claim_expires_at = 'infinity' WHERE lane = 'south'",
    );
    let ended = fixture.venturi(&["lanes", "erase", "south", "--yes", "--wait", "10ms"]);
    assert!(ended.code == 1 && ended.out.contains("left: job 503 is still running"), "{}", ended.out);
}

#[test]
fn an_erasure_that_finds_nothing_succeeds_and_says_so_and_one_of_a_shared_lane_fails() {
    let fixture = fixture();
    fixture.run("UPDATE {schema}.live SET lane = '/customer/south' WHERE lane = 'south'");
    for (lane, says, found) in [("NORTH", "nothing was found", false), ("south", "\"/customer/south\"", true)] {
        let ended = fixture.venturi(&["lanes", "erase", lane, "--yes"]);
        assert!(ended.code == i32::from(found) && ended.out.contains(says), "{}", ended.out);
        assert_eq!(ended.out.starts_with("erased"), found);
        let ended = fixture.venturi(&["lanes", "erase", lane, "--yes", "--json"]);
        let document: serde_json::Value = serde_json::from_str(&ended.out).expect("JSON");
        let expected = (i32::from(found), &json!(!found), &json!(found));
        assert_eq!((ended.code, &document["complete"], &document["found"]), expected);
    }
}

#[test]
fn the_job_of_a_killed_worker_is_named_and_freed() {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.limits (kind, per_lane) VALUES ('push', 1);
         SELECT {schema}.enqueue('push', '1', lane => 'git'), {schema}.enqueue('push', '2', lane => 'git');
         INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ('web 1:7', '', '{push}', 'infinity');
         UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = 'web 1:7', claimed_at = now(),
           claim_expires_at = now() + interval '15 min' WHERE id = 1",
    );
    for (worker, says) in [("web 1:7", "is live"), ("web", "no worker \"web\" has a job")] {
        let refused = fixture.venturi(&["workers", "--end-leases", worker]);
        assert!(refused.code == 1 && refused.err.contains(says), "{}", refused.err);
    }
    fixture.run("DELETE FROM {schema}.worker");
    for (arguments, says) in [
        (["status"].as_slice(), "venturi workers --end-leases 'web 1:7'"),
        (&["workers"], "abandoned jobs: 1 of push"),
        (&["doctor"], "jobs_abandoned"),
        (&["jobs", "show", "1"], "its worker is no longer live"),
        (&["jobs", "show", "2"], "waits for    abandoned job"),
    ] {
        let said = fixture.venturi(arguments).out;
        assert!(said.contains(says), "{said}");
    }
    assert_eq!(fixture.venturi(&["status", "--json"]).json()["kinds"][0]["abandoned"], 1);
    assert_eq!(
        fixture.venturi(&["workers", "--end-leases", "web 1:7", "--json"]).json(),
        json!({ "ended": 1, "skipped": 0, "held_by": null })
    );
    assert_eq!(fixture.venturi(&["recover", "--grace", "0s", "--json"]).json()["pending"], 1);
}

#[test]
fn a_customer_gets_a_higher_priority_and_a_job_is_postponed() {
    let fixture = Fixture::new();
    fixture.run("SELECT {schema}.enqueue('mail', '1', lane => lane) FROM unnest('{acme,acme,bolt}'::text[]) lane");
    let all = ["jobs", "priority", "--all", "--lane", "acme", "--to", "high"];
    assert_eq!(fixture.venturi(&all).code, 2);
    assert_eq!(fixture.venturi(&[&all[..], &["--yes"]].concat()).out, "2 changed, 0 skipped\n");
    assert_eq!(fixture.venturi(&["jobs", "priority", "3", "--to", "low", "--json"]).json()["outcome"], "changed");
    assert_eq!(fixture.venturi(&["jobs", "postpone", "2", "--delay", "2h"]).out, "postponed\n");
    let rows: String =
        fixture.value("SELECT string_agg(concat(priority, visible_at > now()), ' ' ORDER BY id) FROM {schema}.jobs");
    assert_eq!(rows, "0f 0t 2f");
    assert_eq!(fixture.venturi(&["jobs", "postpone", "9", "--delay", "2h"]).err, "venturi: there is no job 9\n");
}

#[test]
fn an_equal_job_coalesces() {
    let fixture = Fixture::new();
    let effect = || fixture.venturi(&["enqueue", "feed", "--coalesce", "--json"]).json()["effect"].clone();
    assert_eq!([effect(), effect()], ["inserted", "kept"]);
}
