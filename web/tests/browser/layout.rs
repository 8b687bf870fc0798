//! The lists and the charts, with long texts.

use serde_json::{Value, json};

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

/// The boxes whose content is wider than they are, so that it would have to be scrolled.
const OVERFLOWING: &str = "return [...document.querySelectorAll('html, .table, .sums div, .tabs')]
    .filter(it => it.scrollWidth > it.clientWidth).map(it => it.className || it.tagName)";

const SHOWN_VALUES: &str = "return [...document.querySelectorAll('.values')]
    .filter(it => it.checkVisibility()).map(it => it.innerText.replace(/\\s+/g, ' '))";

async fn crowded(tab: &mut Tab) -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../crowded.sql"));
    visit(tab, &fixture, "ada").await;
    fixture
}

fn ask(tab: &Tab, script: &str) -> Value {
    tab.run(script, json!([]))
}

#[tokio::test(flavor = "multi_thread")]
async fn each_job_has_one_line_and_nothing_overflows() {
    let Some(mut tab) = Tab::open() else { return };
    let _fixture = crowded(&mut tab).await;
    let highest = "return Math.max(...[...document.querySelectorAll('tbody tr')].map(it => it.offsetHeight))";
    for (width, most) in [(1280, 40.0), (390, 170.0)] {
        tab.set_width(width);
        for page in ["jobs", "jobs?state=retrying", "search?text=lane", "overview", "times?kind=send_mail_1"] {
            tab.go(page);
            assert_eq!(ask(&tab, OVERFLOWING), json!([]), "{page} at {width}");
            if page.starts_with("jobs") || page.starts_with("search") {
                let height = ask(&tab, highest).as_f64().expect("rows");
                assert!(height < most, "{page} at {width}: a row is {height} px high");
            }
        }
    }
    tab.has_no_complaints();
}

#[tokio::test(flavor = "multi_thread")]
async fn each_chart_shows_values_on_focus_and_on_hover_without_script() {
    let Some(mut tab) = Tab::open() else { return };
    let _fixture = crowded(&mut tab).await;
    tab.tell("Emulation.setScriptExecutionDisabled", json!({ "value": true }));
    tab.tell("Emulation.setFocusEmulationEnabled", json!({ "enabled": true }));
    tab.set_width(390);
    let times = "times?kind=send_mail_1";
    for (page, chart, says) in [
        ("overview", "runs", "UTC completed"),
        (times, "run-time", "UTC median"),
        (times, "wait", "UTC median"),
        (times, "distribution", "ms runs"),
    ] {
        tab.go(page);
        assert_eq!(ask(&tab, SHOWN_VALUES), json!([]));
        let columns = format!("const columns = [...document.querySelectorAll('#{chart} [tabindex]')];");
        let fits = "return columns.every(it => {
            it.focus();
            const { left, right, width } = it.firstChild.getBoundingClientRect();
            return width > 0 && left >= 0 && right <= innerWidth;
        })";
        assert_eq!(ask(&tab, &format!("{columns} {fits}")), true, "{chart}");
        assert!(ask(&tab, SHOWN_VALUES).to_string().contains(says), "{chart}");

        let place = "document.activeElement.blur();
            columns[0].scrollIntoView();
            const { x, y } = columns[0].getBoundingClientRect();
            return [x + 2, y + 20]";
        let place = ask(&tab, &format!("{columns} {place}"));
        tab.tell("Input.dispatchMouseEvent", json!({ "type": "mouseMoved", "x": place[0], "y": place[1] }));
        assert!(ask(&tab, SHOWN_VALUES).to_string().contains(says), "{chart}");
        tab.tell("Input.dispatchMouseEvent", json!({ "type": "mouseMoved", "x": 0, "y": 0 }));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refresh_keeps_the_focus_in_a_chart_and_on_a_tab() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = crowded(&mut tab).await;
    tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": include_str!("clock.js") }));
    for (page, element) in [("overview", ".late"), ("jobs", ".tabs a:last-child")] {
        tab.go(page);
        let name = "return document.activeElement.id || document.activeElement.href";
        let before = ask(&tab, &format!("document.querySelector('{element}').focus(); {name}"));
        fixture.execute(&format!("SELECT {{schema}}.enqueue('new_in_{page}', '1')"));
        tab.sees(&format!("new_in_{page}"));
        assert!(before.is_string());
        assert_eq!(ask(&tab, name), before);
    }
}
