//! `--error` with an error that `failures` has shortened.

use super::fixture::{Ended, Fixture};
use super::tables::at_width;

const LONG: &str = "Failed to upload the readme: the storage has refused the file because the bucket that it names is";

fn add_dead(fixture: &Fixture, kind: &str, error: &str) {
    fixture.run(&format!(
        "INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count,
           priority, status, outcome, kind, claimed_by, payload, note)
         VALUES (nextval('{{schema}}.job_id'), now(), now(), 1, 1, 1, 4, 4, '{kind}', 'ada', '1', '{error}')"
    ));
}

fn printed_error(fixture: &Fixture) -> String {
    let shown = at_width(fixture, 80, &["failures"]);
    let (_, rest) = shown.split_once('…').expect("a cut");
    format!("…{}", rest.lines().next().expect("a row").trim_end())
}

fn retry(fixture: &Fixture, options: &[&str]) -> Ended {
    fixture.venturi(&[&["jobs", "retry", "--all", "--yes", "--json"], options].concat())
}

#[test]
fn a_shortened_error_stands_for_the_only_group_that_it_fits() {
    let fixture = Fixture::new();
    add_dead(&fixture, "mail", &format!("{LONG} full"));
    let error = printed_error(&fixture);
    add_dead(&fixture, "mail", "no such user");
    assert_eq!(fixture.venturi(&["jobs", "list", "--json", "--error", &error]).json()[0]["id"], 1);
    assert_eq!(retry(&fixture, &["--error", &error]).json()["requeued"], 1);
    for error in [&error, "…"] {
        let none = retry(&fixture, &["--error", error]);
        assert!(none.json()["requeued"] == 0 && none.err.contains("fits no group"), "{}", none.err);
    }
}

#[test]
fn a_shortened_error_that_fits_several_groups_changes_nothing() {
    let (north, south) = (Fixture::new(), Fixture::new());
    add_dead(&north, "mail", &format!("{LONG} full"));
    add_dead(&south, "post", &format!("{LONG} gone"));
    let error = printed_error(&north);
    let both = Fixture { url: north.url.clone(), schema: format!("{},{}", north.schema, south.schema) };
    assert_eq!(retry(&both, &["--error", &error]).code, 2);
    add_dead(&north, "post", &format!("{LONG} gone"));
    let refused = retry(&north, &["--error", &error]);
    let names_both = ["is full'", "is gone'"].iter().all(|end| refused.err.contains(end));
    assert!(refused.code == 2 && names_both, "{}", refused.err);
    assert_eq!(north.value::<i64>("SELECT count(*) FROM {schema}.live"), 0);
    assert_eq!(retry(&north, &["--error", &error, "--kind", "post"]).json()["requeued"], 1);
}

#[test]
fn an_error_that_itself_ends_in_an_ellipsis_is_not_shortened() {
    let fixture = Fixture::new();
    add_dead(&fixture, "mail", "still loading…");
    add_dead(&fixture, "mail", "still loading the keys");
    let found = fixture.venturi(&["jobs", "list", "--json", "--error", "still loading…"]).json();
    assert!(found[0]["id"] == 1 && found[1].is_null(), "{found}");
}

#[test]
fn a_note_is_found_by_what_the_list_of_jobs_shows_of_it() {
    let fixture = Fixture::new();
    add_dead(&fixture, "mail", "Failed to upload the readme of serde to its bucket: timed out");
    add_dead(&fixture, "mail", "still loading…");
    add_dead(&fixture, "mail", "still loading the keys");
    let shown = at_width(&fixture, 80, &["jobs", "list", "--note", "upload"]);
    let (_, rest) = shown.split_once('…').expect("a cut");
    let note = format!("…{}", rest.lines().next().expect("a row").trim_end());
    assert!(note.ends_with("timed out"), "{shown}");
    for (note, job) in [(&*note, 1), ("still loading…", 2)] {
        let found = fixture.venturi(&["jobs", "list", "--json", "--note", note]).json();
        assert!(found[0]["id"] == job && found[1].is_null(), "{found}");
    }
}
