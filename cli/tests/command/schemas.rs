//! Works on several schemas at once.

use std::net::TcpListener;
use std::process::Command;

use serde_json::json;

use super::fixture::Fixture;

/// Two schemas with tables, and both of them together.
fn north_and_south() -> (Fixture, Fixture, Fixture) {
    let (north, south) = (Fixture::new(), Fixture::new());
    let both = together(&[&north, &south]);
    (north, south, both)
}

/// A fixture whose `--schema` names several.
fn together(fixtures: &[&Fixture]) -> Fixture {
    let names: Vec<&str> = fixtures.iter().map(|fixture| fixture.schema.as_str()).collect();
    Fixture { url: Fixture::empty("all").url.clone(), schema: names.join(",") }
}

#[test]
fn a_url_that_names_a_schema_needs_the_option() {
    let fixture = Fixture::new();
    let separator = if fixture.url.contains('?') { '&' } else { '?' };
    for option in ["schema=staging", "currentSchema=staging"] {
        let url = format!("{}{separator}{option}", fixture.url);
        assert_eq!(fixture.venturi_at(&url, &["jobs", "list"]).code, 0);
        // With this address, a dashboard that starts all the same fails instead of serving for
        // ever.
        let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = taken.local_addr().expect("its address").to_string();
        for arguments in [&["jobs", "list"][..], &["migrate", "--dry-run"], &["doctor"], &["ui", "--listen", &address]]
        {
            let mut command = Command::new(env!("CARGO_BIN_EXE_venturi"));
            let ended = command.env("DATABASE_URL", &url).args(arguments).output().expect("the binary runs");
            let error = String::from_utf8_lossy(&ended.stderr);
            assert!(!ended.status.success() && error.contains("names a schema"), "{arguments:?}: {error}");
        }
    }
}

#[test]
fn two_commas_stand_for_one_in_a_name() {
    let fixture = Fixture::empty("one,,name");
    let script = fixture.venturi(&["migrate", "--sql"]).out;
    assert!(script.contains(&format!("CREATE TABLE \"{}\".live", fixture.schema.replace(",,", ","))), "{script}");
}

#[test]
fn lists_have_a_column_and_a_field_with_the_schema() {
    let (north, south, both) = north_and_south();
    north.add_dead();
    south.add_dead();
    assert_eq!(south.venturi(&["enqueue", "report", "--lane", "7"]).code, 0);
    let listed = both.venturi(&["jobs", "list"]).out;
    let rows: Vec<Vec<&str>> = listed.lines().map(|line| line.split_whitespace().take(4).collect()).collect();
    assert_eq!(rows[0], ["SCHEMA", "ID", "KIND", "LANE"]);
    assert_eq!((rows[1][0], rows[1][1]), (north.schema.as_str(), "7"));
    assert!(rows.contains(&vec![south.schema.as_str(), "8", "report", "7"]), "{listed}");
    let dead = both.venturi(&["dead", "list", "--json"]).json();
    assert_eq!((&dead[0]["schema"], &dead[1]["schema"]), (&json!(north.schema), &json!(south.schema)));
    assert!(north.venturi(&["dead", "list", "--json"]).json()[0].get("schema").is_none(), "one schema needs no name");
    for list in [["limits", "list"].as_slice(), &["lanes", "list"], &["schedules", "list"], &["workers"]] {
        assert!(both.venturi(list).out.trim_start().starts_with("SCHEMA"), "{list:?}");
        assert!(both.venturi(&[list, &["--json"]].concat()).json().is_array(), "{list:?}");
    }
}

#[test]
fn the_status_begins_with_the_sum_of_each_schema_and_of_all() {
    let (north, south, both) = north_and_south();
    for (fixture, kind) in [(&north, "mail"), (&north, "report"), (&south, "mail")] {
        assert_eq!(fixture.venturi(&["enqueue", kind]).code, 0);
    }
    let status = both.venturi(&["status"]).out;
    let ready = |name: &str| {
        let row = status.lines().find(|line| line.split_whitespace().next() == Some(name)).expect("a row");
        row.split_whitespace().nth(1).expect("a number").to_owned()
    };
    assert_eq!([ready(&north.schema), ready(&south.schema), ready("all")], ["2", "1", "3"], "{status}");
    assert_eq!(status.lines().filter(|line| line.contains(" mail ")).count(), 2, "{status}");
    let status = both.venturi(&["status", "--json"]).json();
    assert_eq!((&status[1]["schema"], &status[1]["kinds"][0]["ready"]), (&json!(south.schema), &json!(1)));
}

#[test]
fn a_schema_that_fails_is_named_and_hides_no_other() {
    let (north, empty) = (Fixture::new(), Fixture::empty("fails_empty"));
    north.add_dead();
    let both = together(&[&empty, &north]);
    for arguments in [["status"].as_slice(), &["dead", "list"], &["dead", "requeue", "--yes"], &["doctor"]] {
        let shown = both.venturi(arguments);
        assert!(shown.code == 1 && shown.out.contains(&north.schema), "{arguments:?}: {}", shown.out);
        let named = format!("venturi: {}: ", empty.schema);
        assert!(shown.err.starts_with(&named) && shown.err.contains("run `migrate`"), "{arguments:?}: {}", shown.err);
    }
    assert_eq!(both.venturi(&["status", "--json"]).json().as_array().map(Vec::len), Some(1));
    let nothing = together(&[&empty, &Fixture::empty("fails_too")]).venturi(&["status", "--json"]);
    assert!(nothing.code == 1 && nothing.out.is_empty(), "{}", nothing.out);
}

#[test]
fn migrations_and_changes_are_reported_for_each_schema() {
    let (north, south) = (Fixture::empty("each_north"), Fixture::empty("each_south"));
    let both = together(&[&north, &south]);
    let script = |fixture: &Fixture| fixture.venturi(&["migrate", "--sql"]).out;
    assert_eq!(script(&both), script(&north) + &script(&south));
    let made = both.venturi(&["migrate"]).out;
    assert!(made.starts_with(&format!("{}: the tables are made", north.schema)), "{made}");
    assert!(made.contains(&format!("\n{}: the tables are made", south.schema)), "{made}");
    assert_eq!(both.venturi(&["migrate", "--json"]).json()[1]["applied"], json!([]));
    south.add_dead();
    let said = both.venturi(&["jobs", "requeue", "--all", "--yes"]).out;
    let expected = [(&north, 0), (&south, 1)]
        .map(|(fixture, jobs)| format!("{}: {jobs} requeued, 0 in conflict, 0 skipped\n", fixture.schema));
    assert_eq!(said, expected.concat());
    assert_eq!(both.venturi(&["kinds", "pause", "mail"]).code, 0);
    assert_eq!(north.venturi(&["status", "--json"]).json()["kinds"][0]["paused"], true);
    south.run("DROP INDEX {schema}.live_ready");
    let found = both.venturi(&["doctor", "--json"]);
    assert_eq!((found.code, &found.json()[0]["schema"]), (3, &json!(south.schema)));
}

#[test]
fn a_command_about_one_job_refuses_several_schemas() {
    let both = Fixture { url: Fixture::empty("one").url.clone(), schema: "north,south".to_owned() };
    let commands: [&[&str]; 10] = [
        &["enqueue", "mail"],
        &["jobs", "show", "1"],
        &["jobs", "cancel", "1"],
        &["jobs", "signal", "1", "paid"],
        &["jobs", "signal-key", "order", "7", "paid"],
        &["jobs", "list", "--parent", "1"],
        &["jobs", "cancel", "--all", "--parent", "1", "--yes"],
        &["dead", "requeue", "--parent", "1", "--yes"],
        &["lanes", "resume", "mail", "7"],
        &["schedules", "run", "nightly"],
    ];
    for arguments in commands {
        let refused = both.venturi(arguments);
        assert!(refused.code == 2 && refused.err.contains("such as --schema north"), "{arguments:?}: {}", refused.err);
    }
    let twice = both.venturi(&["status", "--schema", "north", "--schema", "north"]);
    assert!(twice.code == 2 && twice.err.contains("twice"), "{}", twice.err);
}

#[test]
fn a_schema_behind_the_command_replaces_one_before_it_with_a_warning() {
    let (north, south) = (Fixture::empty("replaced"), Fixture::new());
    let done = north.venturi(&["status", "--schema", &south.schema]);
    assert!(done.code == 0 && done.err.contains(&format!("only --schema {} counts", south.schema)), "{}", done.err);
    assert_eq!(south.venturi(&["status"]).err, "");
}

#[test]
fn several_servers_have_one_view() {
    let server = test_support::cluster::Cluster::start().expect("a second server");
    let (east, west, coast) =
        (Fixture::named("same"), Fixture::at("same", server.url()), Fixture::at("coast", server.url()));
    let on_both =
        |words: &[&str]| east.venturi(&[&["--database-url", &east.url, "--database-url", &west.url], words].concat());
    assert_eq!((on_both(&["migrate"]).code, coast.venturi(&["migrate"]).code), (0, 0));
    for (fixture, kind) in [(&east, "mail"), (&west, "report"), (&coast, "refund")] {
        assert_eq!(fixture.venturi(&["enqueue", kind]).code, 0);
    }
    let listed = |words: &[&str]| {
        let jobs = on_both(&[words, &["jobs", "list", "--json"]].concat()).json();
        Vec::from_iter(jobs.as_array().expect("a list").iter().map(|job| json!([job["schema"], job["kind"]])))
    };
    let name = &east.schema;
    assert_eq!(listed(&[]), [json!([format!("{name}@1"), "mail"]), json!([format!("{name}@2"), "report"])]);
    assert_eq!(listed(&["--schema", &coast.schema]), [json!([name, "mail"]), json!([coast.schema, "refund"])]);

    for (words, advice) in [
        (["jobs", "cancel", "1"].as_slice(), "give one --database-url"),
        (&["--schema", "a", "--schema", "b", "status"], "one for each"),
        (&["--database-url", &west.url, "status"], "given twice"),
    ] {
        let refused = on_both(words);
        assert!(refused.code == 2 && refused.err.contains(advice), "{words:?}: {}", refused.err);
    }
    let replaced = on_both(&["status", "--database-url", &west.url]);
    assert!(replaced.err.contains("behind the command") && !replaced.out.contains("mail"), "{}", replaced.err);
}
