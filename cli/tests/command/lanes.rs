//! `venturi limits`, `venturi cooldowns` and `venturi lanes`, and the lanes of jobs.

use super::fixture::Fixture;

#[test]
fn limits_are_set_listed_changed_and_reset() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(&[&["limits"], arguments].concat());
    let set = |arguments: &[&str]| run(&[&["set", "sync"], arguments].concat());
    assert_eq!(
        set(&["--per-lane", "3", "--rate-per-lane", "100/1m"]).out,
        "now: 3 per lane, 100 starts per lane in 60s\n"
    );
    let changed = set(&["--in-all", "40", "--rate-per-lane", "100/1m burst 10"]).out;
    assert_eq!(changed, "now: 3 per lane, 40 in all, 100 starts per lane in 60s, 10 at once\n", "the rest stays");
    let of_lane = set(&["--lane", "acme", "--per-lane", "9"]).out;
    assert_eq!(
        of_lane, "now: 9 per lane, 100 starts per lane in 60s, 10 at once\n",
        "it begins with those of the kind"
    );
    let listed = run(&["list", "--json"]).json();
    assert_eq!((&listed[0]["in_all"], &listed[0]["rate_per_lane"]["burst"]), (&40.into(), &10.into()));
    assert_eq!((&listed[1]["lane"], &listed[1]["per_lane"]), (&"acme".into(), &9.into()));
    assert!(run(&["list"]).out.contains("acme"));
    assert_eq!(run(&["reset", "sync", "--lane", "acme"]).out, "reset\n");
    assert_eq!(run(&["reset", "sync", "--lane", "acme"]).out, "none were set\n");
    assert_eq!(set(&["--replace"]).out, "now: none\n");
    for (arguments, says) in [
        (["--lane", "acme", "--in-all", "3"].as_slice(), "--in-all"),
        (&["--rate-in-all", "100"], "100/1m"),
        (&["--on-dead", "stop"], "ordered"),
        (&[], "--per-lane"),
    ] {
        let failed = set(arguments);
        assert!(failed.code != 0 && failed.err.contains(says), "{arguments:?}: {}", failed.err);
    }
}

#[test]
fn each_declared_rate_is_listed_and_outlasts_an_override_of_another_limit() {
    let fixture = Fixture::new();
    fixture.value::<String>(
        "INSERT INTO {schema}.limits (kind, declared, kind_starts, kind_period, kind_windows)
         VALUES ('sync', true, 1, 2, '{{60,120}}') RETURNING kind",
    );
    assert!(fixture.venturi(&["limits", "list"]).out.contains("1 starts in all in 2s, 60 starts in all in 120s"));
    assert_eq!(fixture.venturi(&["limits", "list", "--json"]).json()[0]["other_rates_in_all"][0]["starts"], 60);
    fixture.venturi(&["limits", "set", "sync", "--in-all", "40"]);
    let listed = fixture.venturi(&["limits", "list", "--json"]).json();
    assert_eq!(
        (&listed[0]["other_rates_in_all"][0]["starts"], &listed[0]["overrides"]),
        (&60.into(), &"40 in all".into())
    );
}

#[test]
fn cooldowns_are_shown_listed_and_lifted() {
    let fixture = Fixture::new();
    let job = fixture.venturi(&["enqueue", "sync", "--lane", "acme", "--json"]).json()["id"].to_string();
    let cool = "INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ('sync', 'acme', '2099-01-31T12:00:00Z') RETURNING lane";
    fixture.value::<String>(cool);
    assert!(fixture.venturi(&["jobs", "show", &job]).out.contains("cooldown of lane, until 2099-01-31T12:00:00Z"));
    let listed = serde_json::json!([{ "kind": "sync", "lane": "acme", "until": "2099-01-31T12:00:00Z" }]);
    assert_eq!(fixture.venturi(&["cooldowns", "list", "--json"]).json(), listed);
    assert!(fixture.venturi(&["cooldowns", "list"]).out.contains("acme"));
    assert!(fixture.venturi(&["cooldowns", "lift", "sync"]).out.starts_with("it had no cooldown"));
    assert_eq!(fixture.venturi(&["cooldowns", "lift", "sync", "--lane", "acme"]).out, "lifted\n");
    assert!(fixture.venturi(&["jobs", "show", &job]).out.contains("free worker"));
}

#[test]
fn a_job_says_which_lane_it_has_and_what_it_waits_for() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(arguments);
    assert_eq!(run(&["limits", "set", "sync", "--per-lane", "0"]).code, 0);
    for lane in ["acme", "acme", "bolt"] {
        assert_eq!(run(&["enqueue", "sync", "--lane", lane]).code, 0);
    }
    let jobs = run(&["jobs", "list", "--lane", "bolt", "--json"]).json();
    assert_eq!(jobs.as_array().map(Vec::len), Some(1));
    assert_eq!(jobs[0]["lane"], "bolt");
    assert!(run(&["jobs", "list"]).out.contains("LANE"));
    let shown = run(&["jobs", "show", &jobs[0]["id"].to_string()]).out;
    assert!(shown.contains("waits for    full lane"), "{shown}");
    let lanes = run(&["lanes", "list", "--json"]).json();
    assert_eq!((&lanes[0]["lane"], &lanes[0]["ready"]), (&"acme".into(), &2.into()));
    assert!(run(&["lanes", "list"]).out.contains("bolt"));
    assert_eq!(run(&["lanes", "resume", "sync", "acme"]).out, "no dead job had stopped it\n");
    assert_eq!(
        run(&["jobs", "cancel", "--all", "--lane", "acme", "--yes"]).out,
        "2 cancelled, 0 asked to end, 0 skipped\n"
    );
    let empty = run(&["enqueue", "sync", "--lane", ""]);
    assert!(empty.code != 0 && empty.err.contains("the lane of a sync is empty"), "{}", empty.err);
}

#[test]
fn a_lane_that_a_dead_job_has_stopped_is_resumed() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| fixture.venturi(arguments);
    assert_eq!(run(&["limits", "set", "sync", "--ordered", "--on-dead", "stop"]).code, 0);
    fixture.run(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, \
         kind, lane, claimed_by, payload) VALUES (7, now(), now(), 1, 1, 1, 4, 4, 'sync', 'acme', 'ada', '1'); \
         SELECT setval('{schema}.job_id', 7)",
    );
    assert_eq!(run(&["enqueue", "sync", "--lane", "acme"]).code, 0);
    let id = run(&["jobs", "list", "--lane", "acme", "--status", "pending", "--json"]).json()[0]["id"].to_string();
    let waits_for = || run(&["jobs", "show", &id, "--json"]).json()["job"]["waits_for"].clone();
    assert_eq!(waits_for(), "dead job");
    assert_eq!(run(&["lanes", "resume", "sync", "acme"]).out, "resumed\n");
    assert_eq!(waits_for(), "free worker");
}

#[test]
fn live_workers_are_listed_and_the_doctor_says_that_their_limits_differ() {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.worker (name, version, kinds, slots, expires_at) \
         VALUES ('ada', '2', '{sync}', 8, now() + '1 hour'), ('bob', '1', '{import}', 4, now()); \
         INSERT INTO {schema}.declaration VALUES ('sync', 'ada', '{sync,import}', 3), ('import', 'bob', '{import}', NULL)",
    );
    let listed = fixture.venturi(&["workers", "--live", "--json"]).json();
    assert_eq!((&listed[0]["slots"], &listed[0]["kinds"][0]["per_lane"]), (&8.into(), &3.into()));
    assert_eq!((&listed[1]["worker"], &listed[1]["expired"]), (&"bob".into(), &true.into()));
    assert!(fixture.venturi(&["workers", "--live"]).out.contains("sync (formerly import; 3 per lane)"));
    let found = fixture.venturi(&["doctor"]).out;
    assert!(found.contains("limits_differ") && found.contains("import: 3 per lane (ada) or none (bob)"), "{found}");
    fixture.run("UPDATE {schema}.declaration SET per_lane = 3");
    assert!(!fixture.venturi(&["doctor"]).out.contains("limits_differ"));
}

#[test]
fn an_override_changes_only_what_it_names_also_after_a_deployment() {
    let fixture = Fixture::new();
    let deploy = |columns: &str| {
        fixture.run(&format!(
            "UPDATE {{schema}}.declaration SET {columns}; SELECT {{schema}}.apply_declarations('{{sync}}')"
        ));
    };
    let set = |arguments: &[&str]| fixture.venturi(&[&["limits", "set", "sync"], arguments].concat()).out;
    fixture.run(
        "INSERT INTO {schema}.worker (name, version, kinds, slots, expires_at) VALUES ('ada', '2', '{sync}', 8, now() + '1 hour'); \
         INSERT INTO {schema}.declaration VALUES ('sync', 'ada', '{sync}')",
    );
    deploy("per_lane = 3");
    assert_eq!(set(&["--in-all", "10"]), "now: 3 per lane, 10 in all\n");
    deploy("per_lane = 4, ordered = true, stops = true");
    assert_eq!(set(&["--in-all", "11"]), "now: 4 per lane, 11 in all, in order\n");
    assert_eq!(set(&["--on-dead", "go-on"]), "now: 4 per lane, 11 in all, in order, also after a dead job\n");
    assert_eq!(set(&["--ordered=false"]), "now: 4 per lane, 11 in all\n");
    assert_eq!(set(&["--replace", "--per-lane", "5"]), "now: 5 per lane, in order\n");
}
