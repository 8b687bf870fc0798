//! The page of a job that runs.

use serde_json::json;

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

#[tokio::test(flavor = "multi_thread")]
async fn new_output_comes_into_sight_and_a_switch_makes_times_exact() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(include_str!("../at_work.sql"));
    visit(&mut tab, &fixture, "ada").await;
    tab.go("job?id=1");
    let time = || tab.run("return document.querySelector('.facts dd > time').innerText", json!([])).to_string();
    assert!(time().starts_with("\"2days") && time().contains("ago"), "{}", time());
    tab.run("document.getElementById('exact-times').click()", json!([]));
    tab.go("job?id=1&output=lines");

    fixture.execute(
        "INSERT INTO {schema}.output (job_id, run_no, last_no, after_run, after_no, items, steps)
         SELECT 1, 2, 1202, 2, 2, json_agg('line ' || i), json_agg(NULL::text) FROM generate_series(1, 1200) i",
    );
    tab.sees("Earlier items are left out.");
    let is_in_sight = "const bottom = selector => document.querySelector(selector).getBoundingClientRect().bottom;
        return bottom('.output samp:last-child') <= bottom('.output')";
    assert_eq!(tab.run(is_in_sight, json!([])), true);
    assert!(time().contains(" UTC") && !time().contains("ago"), "{}", time());
    tab.has_no_complaints();
}
