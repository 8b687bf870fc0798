//! `venturi schedules`, and the next times in `status` and `doctor`.

use super::fixture::Fixture;

#[test]
fn a_schedule_is_stored_listed_paused_and_removed() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(&[&["schedules"], arguments].concat());
    let set = ["set", "nightly", "report", "--cron", "30 2 * * *", "--zone", "Europe/Berlin", "--missed", "each 4"];
    assert!(run(&set).out.starts_with("stored\n"));
    let listed = &run(&["list", "--json"]).json()[0];
    assert_eq!(
        (&listed["name"], &listed["times"], &listed["missed"]),
        (&"nightly".into(), &"30 2 * * *".into(), &"each 4".into())
    );
    for command in ["status", "doctor"] {
        let shown = fixture.venturi(&[command]).out;
        assert!(shown.contains("next schedules: nightly in "), "{shown}");
    }
    assert!(run(&["set", "nightly", "--lane", "acme"]).out.starts_with("changed\n"));
    let payload = ["set", "nightly", "--payload", "7", "--overlap", "skip"];
    assert!(run(&payload).out.starts_with("changed\n"));
    let changed = &run(&["list", "--json"]).json()[0];
    assert_eq!((&changed["payload"], &changed["zone"]), (&7.into(), &"Europe/Berlin".into()), "the rest stays");
    assert_eq!((&changed["times"], &changed["missed"]), (&"30 2 * * *".into(), &"each 4".into()));
    assert_eq!(changed["lane"], "acme");
    assert_eq!(run(&["pause", "nightly"]).out, "paused\n");
    assert!(fixture.venturi(&["status"]).out.contains("paused schedules: nightly"));
    assert!(run(&["list"]).out.contains("paused"));
    assert!(run(&["run", "nightly"]).out.starts_with("job "));
    assert_eq!(run(&["remove", "nightly"]).out, "removed\n");
    for unknown in ["pause", "resume", "run", "remove"] {
        let failed = run(&[unknown, "nightly"]);
        assert!(failed.code == 2 && failed.err.contains("\"nightly\""), "{unknown}: {}", failed.err);
    }
}

#[test]
fn a_schedule_that_makes_no_sense_is_refused_with_the_reason() {
    let fixture = Fixture::new();
    for (times, reason) in [
        (["--cron", "0 0 30 2 *"], "never comes"),
        (["--cron", "0 25 * * *"], "\"0 25 * * *\""),
        (["--cron", "*/90 * * * *"], "every 90m"),
        (["--cron", "0 0 9 * * 2-6"], "write names instead"),
        (["--every", "10ms"], "whole seconds"),
    ] {
        let failed = fixture.venturi(&["schedules", "set", "bad", "report", times[0], times[1]]);
        assert!(failed.code != 0 && failed.err.contains(reason), "{}", failed.err);
    }
    for (arguments, missing) in
        [(["set", "bad", "report"].as_slice(), "--cron or --every"), (&["set", "bad", "--every", "1m"], "a kind")]
    {
        let failed = fixture.venturi(&[&["schedules"], arguments].concat());
        assert!(failed.code == 2 && failed.err.contains(missing), "{}", failed.err);
    }
}

#[test]
fn set_prints_the_next_three_times_and_warnings() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(&[&["schedules"], arguments].concat());
    fixture.run("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('s', 'a', '0 */90 * * * * 2100')");
    let said = run(&["set", "s", "--zone", "Europe/Berlin"]).out;
    assert!(said.contains("next: 2099-12-31T23:00:00Z, 2100-01-01T00:00:00Z, 2100-01-01T01:00:00Z\n"), "{said}");
    for said in [said, run(&["list"]).out] {
        assert!(said.contains("warning: its minute \"*/90\" is read as \"0\""), "{said}");
    }
    let said = run(&["set", "s", "--cron", "CRON_TZ=Asia/Tokyo 0 5/15 9 * * * 2100", "--json"]).json();
    assert_eq!((&said["next"][2], &said["warnings"]), (&"2100-01-01T00:35:00Z".into(), &serde_json::json!([])));
    run(&["pause", "s"]);
    assert_eq!(run(&["set", "s", "--cron", "@every 1d"]).out, "changed\nnext: none while it is paused\n");
}

#[test]
fn a_schedule_that_skips_names_its_job() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(&[&["schedules"], arguments].concat());
    run(&["set", "sync", "report", "--every", "1h", "--overlap", "skip"]);
    let job = run(&["run", "sync", "--json"]).json()["id"].clone();
    fixture.run("UPDATE {schema}.schedule SET skips_since = now()");
    assert_eq!(run(&["list", "--json"]).json()[0]["skips_for"], job);
    let says = format!("sync: it skips its occurrences until job {job} has ended");
    let listed = run(&["list"]).out;
    assert!(listed.contains("skipping") && listed.contains(&says), "{listed}");
    assert!(fixture.venturi(&["status"]).out.contains(&format!("skipping schedules: sync for job {job}")));
    assert!(fixture.venturi(&["doctor", "--json"]).out.contains(&says));
}

#[test]
fn set_keeps_what_is_not_given() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(&[&["schedules"], arguments].concat());
    fixture.run("INSERT INTO {schema}.schedule (name, kind, times, missed, overlap) VALUES ('s', 'a', '@every 1d', 'each4', false)");
    fixture.run("UPDATE {schema}.schedule SET next_at = 'epoch'");
    assert_eq!(run(&["list", "--json"]).json()[0]["overlap"], false);
    for (change, row) in [(["--payload", "7"], "@every 1d each4 f 7 t"), (["--missed", "once"], "@every 1d once f 7 t")]
    {
        assert_eq!(run(&[&["set", "s"], &change[..]].concat()).code, 0);
        let stored = "SELECT concat_ws(' ', times, missed, overlap, payload, next_at = 'epoch') FROM {schema}.schedule";
        assert_eq!(fixture.value::<String>(stored), row);
    }
}

#[test]
fn set_undoes_no_change_that_it_has_waited_for() {
    let fixture = Fixture::new();
    let until = |sql: &str| while !fixture.value::<bool>(sql) {};
    let waiter = "EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))";
    let stored = "SELECT concat((SELECT concat_ws(' ', times, overlap, payload) FROM {schema}.schedule))";
    fixture.run("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('s', 'a', '@daily')");
    for (other, code, row) in [
        ("UPDATE {schema}.schedule SET times = '@hourly', overlap = false", 0, "@hourly f 7"),
        ("DELETE FROM {schema}.schedule", 2, ""),
    ] {
        let ended = std::thread::scope(|scope| {
            let wait = format!("{other}; DO $$ BEGIN WHILE NOT {waiter} LOOP PERFORM pg_sleep(0.01); END LOOP; END $$");
            let fixture = &fixture;
            scope.spawn(move || fixture.run(&wait));
            until("SELECT xmax <> '0' FROM {schema}.schedule");
            fixture.venturi(&["schedules", "set", "s", "--payload", "7"])
        });
        assert_eq!((ended.code, &*fixture.value::<String>(stored)), (code, row), "{}", ended.err);
    }
}

#[test]
fn set_names_a_problem_that_it_has_left() {
    let fixture = Fixture::new();
    fixture.run("INSERT INTO {schema}.schedule (name, kind, times, zone) VALUES ('s', 'a', '@daily', 'Mars/Base')");
    let said = fixture.venturi(&["schedules", "set", "s", "--payload", "7"]).out;
    assert!(said.contains("problem: there is no time zone \"Mars/Base\""), "{said}");
}
