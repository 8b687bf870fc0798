//! What the pages of a job and of the workers look like.

use serde_json::json;

use super::driver::Tab;
use super::shared::Fixture;
use super::{EVIL, visit};

fn use_a_laptop(tab: &Tab) {
    let screen = json!({ "width": 1280, "height": 800, "deviceScaleFactor": 1, "mobile": false });
    tab.tell("Emulation.setDeviceMetricsOverride", screen);
}

/// One side of the box of each element that fits the selector.
fn measure(tab: &Tab, selector: &str, side: &str) -> Vec<f64> {
    let script =
        "return [...document.querySelectorAll(arguments[0])].map(it => it.getBoundingClientRect()[arguments[1]])";
    serde_json::from_value(tab.run(script, json!([selector, side]))).expect("numbers")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_error_and_a_long_payload_are_on_the_first_screen() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(include_str!("../attempts.sql"));
    fixture.execute(
        "UPDATE {schema}.journal SET note = repeat('the API answered 503 ', 90) WHERE job_id = 1;
         UPDATE {schema}.live SET payload = to_json(array_fill(7, '{100}')) WHERE id = 1",
    );
    use_a_laptop(&tab);
    visit(&mut tab, &fixture, "ada").await;
    tab.go("job?id=1");
    let bottoms = measure(&tab, ".job pre", "bottom");
    assert!(bottoms.len() == 2 && bottoms.iter().all(|bottom| *bottom <= 800.0), "{bottoms:?}");
    tab.has_no_complaints();
}

#[tokio::test(flavor = "multi_thread")]
async fn steps_of_milliseconds_are_seen_beside_a_sleep_of_days_also_on_a_phone() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    let names = ["reserve", "invoice", "part"];
    let jobs = include_str!("../attempts.sql").to_owned();
    fixture
        .execute(&names.iter().fold(jobs, |sql, name| sql.replace(&format!("'{name}'"), &format!("'{name}{EVIL}'"))));
    visit(&mut tab, &fixture, "ada").await;
    for width in [1280, 390] {
        tab.set_width(width);
        tab.go("job?id=6");
        let (widths, lefts) = (measure(&tab, "tr.step rect", "width"), measure(&tab, "tr.step rect", "left"));
        assert!(widths.len() == 2 && widths.iter().all(|width| *width > 20.0), "{widths:?}");
        assert!(lefts[1] - lefts[0] > 150.0, "the sleep is between them: {lefts:?}");
        let faults = "return document.images.length + (document.documentElement.scrollWidth > innerWidth)";
        assert_eq!(tab.run(faults, json!([])), 0);
    }
    tab.has_no_complaints();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_takes_one_line_and_a_refresh_keeps_its_kinds_open() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(include_str!("../fleet.sql"));
    use_a_laptop(&tab);
    visit(&mut tab, &fixture, "ada").await;
    tab.go("workers");
    let heights = measure(&tab, ".workers tbody tr", "height");
    assert!(heights.len() == 9 && heights.iter().all(|height| *height < 48.0), "{heights:?}");

    tab.click_in("tr[th = 'w3']", "20 kinds");
    fixture.execute("UPDATE {schema}.worker SET slots = 99 WHERE name = 'w1'");
    tab.sees("99 slots");
    let open = "return [...document.querySelectorAll('.workers details[open] input')].map(it => it.value)";
    assert_eq!(tab.run(open, json!([])), json!(["w3"]));
    tab.has_no_complaints();
}
