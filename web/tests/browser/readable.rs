//! What an operator has to read is neither cut off nor covered.

use std::collections::BTreeSet;

use serde_json::json;

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

#[tokio::test(flavor = "multi_thread")]
async fn lanes_and_keys_that_begin_alike_can_be_told_apart() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.live (kind, payload, state, lane, dedup_key)
         SELECT 'mail', '1', -1, lane, 'invoice-of-the-month-' || row_number() OVER () || '-for-ada'
         FROM unnest(ARRAY['tenant-3f2a9c10-0000-4000-8000-000000000001',
           'tenant-3f2a9c10-0000-4000-8000-000000000002',
           'tenant-3f2a9c10-0000-4111-8000-000000000002',
           'tenant-3f2b9c10-0000-4000-8000-000000000002']) lane",
    );
    visit(&mut tab, &fixture, "ada").await;
    let uncut = "return [...document.querySelectorAll(`td[data-label=${arguments[0]}]`)]
        .filter(it => it.scrollWidth <= it.clientWidth).map(it => it.innerText)";
    for width in [1280, 390] {
        tab.set_width(width);
        tab.go("jobs");
        for column in ["Lane", "Key"] {
            let texts: BTreeSet<String> = serde_json::from_value(tab.run(uncut, json!([column]))).expect("texts");
            assert_eq!(texts.len(), 4, "{column} at {width}: {texts:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_error_of_a_schedule_is_one_box_inside_its_cell() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('broken', 'mail', '0 25 * * *')");
    visit(&mut tab, &fixture, "ada").await;
    let boxes = "const error = document.querySelector('td .failure');
        const cell = error.closest('td').getBoundingClientRect();
        return [...error.getClientRects()].map(it => it.top >= cell.top && it.bottom <= cell.bottom)";
    for width in [1280, 390] {
        tab.set_width(width);
        tab.go("schedules");
        assert_eq!(tab.run(boxes, json!([])), json!([true]), "at {width}");
    }
}
