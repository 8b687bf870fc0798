//! Lists on terminals of several widths.

use std::process::Command;

use rexpect::session::spawn_command;
use unicode_width::UnicodeWidthStr;

use super::fixture::Fixture;

const KIND: &str = "import_the_contacts_of_a_customer_from_a_csv_file";

const LISTS: [&[&str]; 15] = [
    &["jobs", "list"],
    &["jobs", "search", "contacts"],
    &["jobs", "show", "1"],
    &["dead", "list"],
    &["status"],
    &["failures"],
    &["times"],
    &["times", "--kind", "send_email"],
    &["limits", "list"],
    &["lanes", "list"],
    &["cooldowns", "list"],
    &["schedules", "list"],
    &["workers"],
    &["workers", "--live"],
    &["workers", "--missing"],
];

/// Each list has rows, and most have long ones.
pub(crate) fn crowded() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(include_str!("../../../web/tests/at_work.sql"));
    fixture.run(include_str!("../../../web/tests/on_call.sql"));
    let lane = "株式会社みどり商事の東京本社と大阪支社🎉🎉🎉";
    fixture.run(&format!(
        "SELECT setval('{{schema}}.job_id', 9000000000000);
         SELECT {{schema}}.enqueue('{KIND}', '{{\"file\": \"contacts\"}}', lane => '{lane}',
           once_key => 'upload-' || i || '-of-the-contacts-of-january.csv', once_for => 3600) FROM generate_series(1, 3) i;
         INSERT INTO {{schema}}.lane (kind, lane, cools_until) VALUES ('sync', '{lane}{lane}', '2099-01-31T12:00:00Z');
         INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
           kind, claimed_by, payload, note)
         VALUES (8000000000000, now(), now(), 1, 1, 1, 4, 4, '{KIND}', 'ada', '1', repeat(E'the server has said no\\n', 9));
         INSERT INTO {{schema}}.worker (name, version, kinds, expires_at)
         VALUES (repeat('worker-', 9), '0.1.0', ARRAY[repeat('a_kind_', 9), 'mail'], now() + interval '1 hour')"
    ));
    for arguments in [
        ["kinds", "pause", KIND].as_slice(),
        &["limits", "set", KIND, "--per-lane", "3", "--in-all", "40", "--rate-per-lane", "100/1m burst 10"],
        &[
            "schedules",
            "set",
            "each_night_but_not_on_a_weekend",
            KIND,
            "--cron",
            "30 2 * * 1-5",
            "--zone",
            "Europe/Berlin",
        ],
    ] {
        let done = fixture.venturi(arguments);
        assert_eq!(done.code, 0, "{}", done.err);
    }
    fixture
}

pub(crate) fn at_width(fixture: &Fixture, width: usize, arguments: &[&str]) -> String {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("stty rows 50 cols {width} && exec \"$@\""), "sh", env!("CARGO_BIN_EXE_venturi")]);
    shell.args(["--schema", &fixture.schema]).args(arguments).env("DATABASE_URL", &fixture.url).env("NO_COLOR", "1");
    let bytes = spawn_command(shell, Some(30_000)).and_then(|mut it| it.exp_eof()).expect("the end");
    // rexpect makes a character of each byte.
    String::from_utf8(bytes.chars().map(|it| u8::try_from(it).expect("a byte")).collect()).expect("text")
}

/// The title and the rows of the first table.
fn table(shown: &str) -> Vec<&str> {
    let is_title = |line: &str| line.starts_with(' ') && line.trim_start().starts_with(char::is_uppercase);
    let lines = shown.lines().skip_while(|line| !is_title(line));
    lines.take_while(|line| !line.is_empty() && !line.contains("(shortened")).collect()
}

#[test]
fn each_row_of_each_list_takes_one_line_of_the_terminal() {
    let fixture = crowded();
    for list in LISTS {
        let rows = table(&fixture.venturi(list).out).len();
        assert!(rows > 1, "{list:?} is empty");
        for width in [40, 80, 120] {
            let shown = at_width(&fixture, width, list);
            println!("{list:?} at {width}:\n{shown}");
            let lines = table(&shown);
            assert_eq!(lines.len(), rows, "{list:?} at {width}");
            assert!(lines.iter().all(|line| line.width() <= width), "{list:?} at {width}");
        }
    }
}

#[test]
fn a_terminal_keeps_what_matters_and_a_pipe_gets_all() {
    let fixture = crowded();
    let shown = at_width(&fixture, 80, &["jobs", "list"]);
    for text in [" 9000000000003 ", "ready", "import_the_cont", "…", "add `| cat`"] {
        assert!(shown.contains(text), "no {text} in {shown}");
    }
    assert!(!shown.contains("RUNS"), "{shown}");
    assert!(at_width(&fixture, 80, &["status"]).contains("… (paused)"));
    assert!(!at_width(&fixture, 200, &["lanes", "list"]).contains("shortened"));
    let piped = fixture.venturi(&["jobs", "list"]).out;
    assert!(piped.contains(KIND) && piped.contains("RUNS") && !piped.contains(['…', '|']), "{piped}");
}

#[test]
fn at_80_columns_an_outage_shows_its_cause_and_its_retrying_jobs() {
    let fixture = crowded();
    fixture.run(&format!(
        "UPDATE {{schema}}.finished
         SET note = 'Failed to upload the readme of serde: HTTP status server error (502 Bad Gateway) for url (https://example.org/)'
         WHERE kind = '{KIND}'"
    ));
    for (list, text) in [("failures", "502 Bad Gateway"), ("status", "RETRYING")] {
        let shown = at_width(&fixture, 80, &[list]);
        assert!(shown.contains(text), "{shown}");
    }
}

#[test]
fn on_a_terminal_a_job_stays_retrying_when_its_backoff_ends() {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.live (id, kind, state, visible_at, run_count, failure_count, payload)
         VALUES (1, 'mail', 0, now(), 1, 1, '1'), (2, 'mail', 0, now(), 1, 1, '1'),
           (3, 'mail', 1, now() + interval '1 h', 1, 1, '1'), (4, 'mail', 0, now(), 0, 0, '1');
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
         SELECT job, 1, 6, 'ada', 'down' FROM generate_series(1, 3) job",
    );
    let ready_of = |shown: &str| {
        let row = shown.lines().find(|line| line.contains("mail")).expect("a row");
        row.split_whitespace().nth(1).map(str::to_owned)
    };
    let shown = at_width(&fixture, 200, &["status"]);
    assert_eq!(ready_of(&shown).as_deref(), Some("1"), "{shown}");
    assert!(shown.split_whitespace().collect::<Vec<_>>().join(" ").contains(" 3 1 retrying"), "{shown}");
    assert_eq!(fixture.venturi(&["status", "--json"]).json()["kinds"][0]["ready"], 3);
}
