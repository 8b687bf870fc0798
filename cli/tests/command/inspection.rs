//! Answers the questions of an operator.

use serde_json::json;

use super::fixture::Fixture;

#[test]
fn failures_jobs_timelines_and_missing_workers_are_found() {
    let fixture = Fixture::new();
    fixture.run(&include_str!("../../../web/tests/example.sql").replace("venturi.", "{schema}."));
    let out = |arguments: &[&str]| fixture.venturi(arguments).out;
    let document = |arguments: &[&str]| fixture.venturi(&[arguments, &["--json"]].concat()).json();

    let (groups, pattern) = (document(&["failures"])["groups"].take(), "the endpoint of invoice # answered 503");
    assert_eq!(json!(["jobs", "state", "pattern"].map(|name| &groups[1][name])), json!([9, "retrying", pattern]));
    assert!(out(&["failures"]).contains(pattern));
    assert_eq!(out(&["jobs", "run", "--all", "--error", pattern, "--yes"]), "9 ready now, 0 skipped\n");
    // The doctor's advice starts none of the 88 delayed jobs.
    assert_eq!(out(&["jobs", "run", "--all", "--state", "retrying", "--yes"]), "3 ready now, 0 skipped\n");
    assert_eq!(document(&["jobs", "list", "--note", "timed out"])[2]["state"], "retrying");

    let first = document(&["jobs", "search", "order", "7", "--limit", "1"]);
    assert_eq!((&first["jobs"][0]["id"], &first["searched_to"]), (&json!(300_000), &json!(300_000)));
    let rest = out(&["jobs", "search", "order 7", "--after", first["next"].as_str().expect("a cursor")]);
    assert!(
        ["100007", "\"cents\"", "all jobs were searched"].iter().all(|it| rest.contains(it))
            && !rest.contains("300000"),
        "{rest}"
    );

    let shown = out(&["jobs", "show", "300000"]);
    assert!(
        ["3 of 6 done, 1 dead", "step \"charge\"", "1200ms", "receipt-4711"].iter().all(|it| shown.contains(it)),
        "{shown}"
    );
    let shown = document(&["jobs", "show", "300000"]);
    assert_eq!((&shown["timeline"][0]["seconds"], &shown["children"]["dead"]), (&json!(1.4), &json!(1)));

    assert!(out(&["workers", "--live"]).ends_with("no live worker: parcel, thumbnail\n"));
    assert_eq!(document(&["workers", "--missing"]), json!([{ "kind": "parcel" }, { "kind": "thumbnail" }]));
}
