//! An operator's four questions, each answered within three clicks from the overview, on a phone.

use serde_json::json;

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

/// True if the first element with this text is within the width of the screen, and not cut off.
const IS_IN_SIGHT: &str = "
    const it = document.evaluate(`//main//*[not(ancestor::form[@method = 'get'])][text()[contains(., '${arguments[0]}')]]`, document).iterateNext();
    const { left, right, width } = it.getBoundingClientRect();
    return width > 0 && left >= 0 && right <= innerWidth && it.scrollWidth <= Math.max(it.clientWidth, Math.ceil(width))";

#[track_caller]
fn sees_all(tab: &Tab, texts: &[&str]) {
    for text in texts {
        tab.sees(text);
        assert_eq!(tab.run(IS_IN_SIGHT, json!([text])), true, "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_question_is_answered_within_three_clicks() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(&include_str!("../example.sql").replace("venturi.", "{schema}."));
    tab.set_width(390);
    visit(&mut tab, &fixture, "ada").await;

    // What is failing?
    tab.go("overview");
    tab.click_in("header", "Failures");
    sees_all(&tab, &["the card was declined", "the endpoint of invoice # answered 503", "timed out after #", "Retry…"]);
    tab.click("Retry…");
    tab.click("Retry them");
    tab.sees("17 pending again");
    tab.go("failures");
    tab.click("the endpoint of invoice # answered 503");
    sees_all(&tab, &["retrying", "the endpoint of invoice 909 answered 503"]);

    // Where is order 7, and what does it wait for?
    tab.go("overview");
    tab.run("document.querySelector('[name=text]').value = 'order 7'", json!([]));
    tab.click_in("header", "Search");
    sees_all(&tab, &["waiting", "ada@example.org", "All jobs were searched."]);
    tab.click("300000");
    sees_all(
        &tab,
        &["3 of 6 done, 1 dead", "receipt-4711", "1.2s", "1h 19m", "so far", "Value of the signal recalled"],
    );
    tab.click("Show the dead");
    sees_all(&tab, &["the address is unknown", "300000"]);

    // Are the workers alive?
    tab.go("overview");
    sees_all(&tab, &["no worker", "Pause"]);
    tab.click_in("header", "Workers");
    sees_all(&tab, &["web-1:4711:k3f", "busy", "0.1.0 (schema 18)", "webhook"]);
    tab.sees("no live worker runs them: charge_card, parcel, thumbnail");
    tab.has_no_complaints();
}
