//! Shows and follows jobs at work.

use serde_json::{Value, json};

use super::fixture::Fixture;
use super::terminal::{code, on_terminal};

const COMPLETED: u8 = 3;
const DEAD: u8 = 4;
const CANCELLED: u8 = 5;

fn at_work() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/at_work.sql"));
    fixture
}

fn end(fixture: &Fixture, id: u8, status: u8) {
    fixture.run(&format!(
        r"WITH ended AS (DELETE FROM {{schema}}.live WHERE id = {id} RETURNING *)
          INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
            kind, claimed_by, payload, note, attachment)
          SELECT id, created_at, visible_at, run_count, 0, priority, {status}, {status}, kind, 'ada', payload,
            E'red \x1b[31m', E'[\n123456789012345678901]' FROM ended"
    ));
}

#[test]
fn a_pipe_gets_the_items_as_plain_lines_or_joined() {
    let fixture = at_work();
    let lines = fixture.venturi(&["jobs", "follow", "1", "--timeout", "0s"]);
    assert_eq!(lines.out, "<b>secret\\u{1b}[2J\n{\"rows\":123456789012345678901}\nDear\n Sir\nHello\n Ada\n");
    let remarks = [
        "run 1",
        "(items are missing here)",
        "run 1, step \"draft\"",
        "run 2, step \"draft\"",
        "progress: 3 of 8",
        "job 1 has not ended yet",
    ];
    assert_eq!(Vec::from_iter(lines.err.lines()), remarks);
    assert_eq!(lines.code, 6);
    let joined = fixture.venturi(&["jobs", "follow", "1", "--timeout", "0s", "--join", "--after", "1-4"]);
    assert_eq!(joined.out, "Dear Sir\nHello Ada\n");
}

#[test]
fn json_has_a_line_for_each_update_with_values_as_they_are_stored() {
    let fixture = at_work();
    end(&fixture, 1, COMPLETED);
    let out = fixture.venturi(&["jobs", "follow", "1", "--json"]).out;
    let updates: Vec<Value> = out.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let types = Vec::from_iter(updates.iter().filter_map(|it| it["type"].as_str()));
    assert_eq!(types.join(" "), "item item gap item item item item progress end");
    assert_eq!(
        json!(["cursor", "run", "step", "value"].map(|name| &updates[5][name])),
        json!(["2-1@1", 2, "draft", "Hello"])
    );
    assert_eq!(out.matches("123456789012345678901").count(), 2, "{out}");
}

#[test]
fn the_exit_code_says_how_the_job_has_ended() {
    let fixture = at_work();
    for (id, status, code, says) in
        [(2, COMPLETED, 0, "has completed"), (6, DEAD, 4, "is dead: red"), (7, CANCELLED, 5, "was cancelled")]
    {
        end(&fixture, id, status);
        let ended = fixture.venturi(&["jobs", "follow", &id.to_string()]);
        assert!(ended.code == code && ended.err.contains(says) && !ended.err.contains('\u{1b}'), "{}", ended.err);
    }
    assert_eq!(fixture.venturi(&["jobs", "follow", "99"]).code, 1);
    assert_eq!(fixture.venturi(&["jobs", "follow", "1", "--after", "x"]).code, 2);
    let mut session = on_terminal(&fixture, &["jobs", "follow", "1", "--join"]);
    session.exp_string("Hello Ada").expect("tokens before the end of their line");
    fixture.run("DELETE FROM {schema}.live WHERE id = 1");
    session.exp_string("was deleted").expect("the end");
    assert_eq!(code(session), 7);
}

#[test]
fn a_terminal_has_a_bar_that_moves_until_the_job_ends() {
    let fixture = at_work();
    let mut session = on_terminal(&fixture, &["jobs", "follow", "1"]);
    let before = session.exp_string("] 3 of 8").expect("a bar");
    assert!(before.contains("secret") && !before.contains("\u{1b}[2J"), "{before:?}");
    fixture.run("UPDATE {schema}.output SET done = 6 WHERE run_no = 0");
    session.exp_string("] 6 of 8, 75%").expect("a longer bar");
    end(&fixture, 1, COMPLETED);
    session.exp_string("job 1 has completed").expect("the end");
    assert_eq!(code(session), 0);
}

#[test]
fn a_job_is_shown_with_its_key_progress_output_and_troubled_children() {
    let fixture = at_work();
    let shown = fixture.venturi(&["jobs", "show", "1"]).out;
    for text in [
        "once key     doc-7",
        "[===.......] 3 of 8",
        "1 retrying, 3 cooling down (until 2099-01-31T12:00:00Z)",
        r"secret\u{1b}[2J",
        "(items are missing here)\n  run 1, step \"draft\"\n    Dear",
    ] {
        assert!(shown.contains(text), "no {text} in {shown}");
    }
    assert!(fixture.venturi(&["jobs", "list"]).out.contains("[===.......] 3 of 8"));
    let shown = fixture.venturi(&["jobs", "show", "1", "--json"]).json();
    assert_eq!(shown["job"]["once_key"], "doc-7");
    assert_eq!(shown["job"]["progress"], json!({ "done": 3, "total": 8 }));
    assert_eq!(shown["children"]["cooling_down"], 3);
    assert_eq!(shown["output"][3]["value"], "Dear");
}

#[test]
fn the_status_tells_scheduled_jobs_apart_and_has_workers_and_cooldowns() {
    let fixture = at_work();
    let shown = fixture.venturi(&["status"]).out;
    for text in ["1 delayed, 1 retrying, 1 sleeping, 1 waiting", "live workers: 1", "cooldown: page in lane \"acme\""] {
        assert!(shown.contains(text), "no {text} in {shown}");
    }
    let shown = fixture.venturi(&["status", "--json"]).json();
    assert_eq!(shown["kinds"][1]["scheduled"], 4);
    assert_eq!(shown["kinds"][1]["scheduled_by_state"]["waiting"], 1);
    assert_eq!(shown["cooldowns"][0]["lane"], "acme");
}

#[test]
fn times_are_relative_on_a_terminal_unless_exact_ones_are_wanted() {
    let fixture = at_work();
    let shown = |arguments: &[&str]| on_terminal(&fixture, arguments).exp_eof().expect("the end");
    assert!(shown(&["jobs", "show", "1"]).contains("created      2days "));
    assert!(shown(&["jobs", "show", "1", "--exact-times"]).contains(" 2099-01-31T12:00:00Z"));
}

#[test]
fn the_search_finds_a_trace_id_in_the_history_and_says_how_to_ask() {
    let fixture = Fixture::new();
    fixture.add_dead();
    fixture.run("UPDATE {schema}.finished SET trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'");
    let found = fixture.venturi(&["jobs", "search", "4bf92f3577b34da6a3ce929d0e0e4736"]).out;
    assert!(found.contains("mail") && !found.contains("no job matches"), "{found}");
    assert!(fixture.venturi(&["jobs", "search", "document", "7"]).out.contains("`document_id 7` finds"));
}
