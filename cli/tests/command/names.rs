//! Names and units as people paste and mistype them.

use super::fixture::Fixture;
use super::terminal::{code, expect_words, on_terminal};

/// A queue with a live worker for `send_email`, whose former name is `mail`.
fn with_worker() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.worker (name, version, kinds, expires_at)
         VALUES ('ada', '1', '{send_email,mail}', now() + interval '1 day');
         INSERT INTO {schema}.declaration (kind, worker, names)
         SELECT kind, 'ada', kinds FROM {schema}.worker, unnest(kinds) kind",
    );
    fixture
}

fn succeed(fixture: &Fixture, arguments: &[&str]) -> String {
    let done = fixture.venturi(arguments);
    assert_eq!((done.code, &*done.err), (0, ""), "{arguments:?}");
    done.out
}

#[test]
fn spaces_around_a_name_do_not_count() {
    let fixture = with_worker();
    let run = |arguments: &[&str]| succeed(&fixture, arguments);
    let (kind, lane) = ("send_email ", "\u{a0}globex\r");
    run(&["enqueue", kind, "--lane", lane, "--once", "evt ", "--for", "1d"]);
    assert!(run(&["enqueue", "send_email", "--once", "evt", "--for", "1d"]).contains("an earlier call"));
    run(&["limits", "set", kind, "--lane", lane, "--per-lane", "0"]);
    run(&["schedules", "set", " daily", kind, "--cron", "0 7 * * *", "--lane", lane, "--zone", "UTC "]);
    run(&["kinds", "pause", kind]);
    run(&["jobs", "signal-key", kind, " evt", "paid "]);
    let stored: String = fixture.value(
        "SELECT concat_ws('|', (SELECT kind || lane FROM {schema}.live),
           (SELECT kind || lane FROM {schema}.limits), (SELECT note FROM {schema}.journal),
           (SELECT name || kind || lane FROM {schema}.schedule))",
    );
    assert_eq!(stored, "send_emailglobex|send_emailglobex|paid|dailysend_emailglobex");
    for (arguments, says) in [
        (&["kinds", "resume", "send_email"][..], "resumed"),
        (&["jobs", "set-aside", "1", " paid", "1"], "set aside"),
        (&["schedules", "pause", "daily "], "paused"),
        (&["limits", "reset", kind, "--lane", lane], "reset"),
        (&["jobs", "cancel", "--all", "--kind", kind, "--lane", lane, "--key", "evt ", "--yes"], "1 cancelled"),
        (&["lanes", "erase", lane, "--kind", kind, "--dry-run"], "would be erased: 1 job"),
        (&["cleanup", "--kind", kind, "--cancelled-older-than", "0s", "--yes"], "deleted: 0 completed, 1 cancelled"),
    ] {
        let said = run(arguments);
        assert!(said.starts_with(says), "{arguments:?}: {said}");
    }
}

#[test]
fn a_name_that_is_stored_with_spaces_is_not_taken_for_its_twin() {
    let fixture = Fixture::new();
    fixture.run(
        "SELECT {schema}.enqueue(kind, '1', lane => lane)
         FROM unnest(ARRAY['mail', 'mail ']) kind, unnest(ARRAY['bob', 'bob ']) lane",
    );
    let erased = fixture.venturi(&["lanes", "erase", "bob ", "--yes"]);
    assert!(erased.err.contains("\"bob \" is stored with these spaces"), "{}", erased.err);
    assert_eq!(fixture.venturi(&["jobs", "cancel", "--all", "--kind", "mail ", "--yes"]).code, 0);
    assert_eq!(fixture.value::<String>("SELECT concat(kind, '|', lane) FROM {schema}.live"), "mail|bob");
}

#[test]
fn an_unknown_kind_is_pointed_out_beside_a_long_history() {
    let fixture = with_worker();
    fixture.run(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count,
           priority, status, outcome, kind, claimed_by, payload)
         SELECT id, now(), now(), 1, 0, 1, 3, 3, 'report', 'ada', '1'
         FROM generate_series(1, 50000) id;
         SELECT setval('{schema}.job_id', 50000)",
    );
    for command in [
        &["limits", "set", "--in-all", "1"][..],
        &["limits", "reset"],
        &["kinds", "pause"],
        &["kinds", "resume"],
        &["schedules", "set", "daily", "--every", "1d"],
        &["jobs", "retry", "--all", "--yes", "--kind"],
        &["dead", "requeue", "--yes", "--kind"],
        &["cleanup", "--dead-older-than", "1d", "--yes", "--kind"],
    ] {
        let done = fixture.venturi(&[command, &["send_emial"]].concat());
        let says = ["\"send_emial\" is unknown", "send_email"];
        assert!(done.code == 0 && says.iter().all(|it| done.err.contains(it)), "{command:?}: {}", done.err);
    }
    for known in ["send_email", "mail", "report"] {
        succeed(&fixture, &["limits", "set", known, "--in-all", "1"]);
    }
}

#[test]
fn a_person_is_asked_before_a_rule_for_an_unknown_kind_is_stored() {
    let fixture = with_worker();
    let rules = "SELECT (SELECT count(*) FROM {schema}.limits) + (SELECT count(*) FROM {schema}.schedule)";
    let commands: [&[&str]; 3] = [
        &["limits", "set", "typo", "--in-all", "1"],
        &["schedules", "set", "daily", "typo", "--every", "1d"],
        &["kinds", "pause", "typo"],
    ];
    for (answer, exit, stored) in [("n", 2, 0), ("y", 0, 2)] {
        for command in commands {
            let mut session = on_terminal(&fixture, command);
            expect_words(&mut session, "\"typo\" is unknown [y/N]");
            session.send_line(answer).expect("an answer");
            session.exp_eof().expect("the end");
            assert_eq!(code(session), exit);
        }
        assert_eq!(fixture.value::<i64>(rules), stored);
    }
    let mut session = on_terminal(&fixture, &["kinds", "pause", "other", "--yes"]);
    assert!(session.exp_eof().expect("the end").contains("paused"));
}

#[test]
fn an_enqueue_warns_of_a_kind_without_a_worker() {
    let fixture = with_worker();
    for more in [&[][..], &[], &["--lines", "-"]] {
        let done = fixture.venturi_reading(&[&["enqueue", "send_emial"], more].concat(), "1\n");
        assert!(done.code == 0 && done.err.contains("no live worker runs the kind \"send_emial\""), "{}", done.err);
    }
    succeed(&fixture, &["enqueue", "send_email"]);
    succeed(&fixture, &["enqueue", "mail"]);
    fixture.run("UPDATE {schema}.worker SET expires_at = now()");
    assert!(fixture.venturi(&["enqueue", "send_email"]).err.contains("no live worker"));
}

#[test]
fn a_capital_m_is_refused_in_each_duration() {
    let fixture = Fixture::new();
    fixture.add_dead();
    for arguments in [
        &["enqueue", "mail", "--delay", "5M"][..],
        &["enqueue", "mail", "--start-within", "1H30M"],
        &["enqueue", "mail", "--once", "k", "--for", "5 M"],
        &["jobs", "postpone", "7", "--delay", "5M"],
        &["schedules", "set", "s", "mail", "--every", "5M"],
        &["limits", "set", "mail", "--rate-in-all", "100/M"],
        &["cleanup", "--dead-older-than", "0M", "--yes"],
    ] {
        let refused = fixture.venturi(arguments);
        assert!(refused.code == 2 && refused.err.contains("write m for minutes"), "{arguments:?}: {}", refused.err);
    }
    assert_eq!(fixture.venturi(&["schedules", "set", "s", "mail", "--cron", "every 5M"]).code, 2);
    assert_eq!(fixture.value::<String>("SELECT status FROM {schema}.jobs"), "dead");
}
