//! What only some of the forms have: ticks, typed names, questions, and pages that wait for them.

use serde_json::json;

use super::network::Reply;
use super::{EVERYTHING, FILL, go_back, hurry, navigate, prepare};
use crate::driver::Tab;

fn tab_without_script() -> Option<Tab> {
    let tab = Tab::open()?;
    tab.tell("Emulation.setScriptExecutionDisabled", json!({ "value": true }));
    Some(tab)
}

fn press_key(tab: &Tab, key: &str, text: &str, code: u8) {
    for event in ["keyDown", "keyUp"] {
        let key = json!({ "type": event, "key": key, "text": text, "windowsVirtualKeyCode": code });
        tab.tell("Input.dispatchKeyEvent", key);
    }
}

/// Browsers restore only what has come from the keyboard or the mouse.
fn tick(tab: &Tab, job: u32) {
    tab.run(&format!("document.querySelector('[type=checkbox][value=\"{job}\"]').focus()"), json!([]));
    press_key(tab, " ", " ", 32);
}

fn type_into(tab: &Tab, field: &str, text: &str) {
    tab.run(&format!("document.querySelector('main [name={field}]').focus()"), json!([]));
    tab.tell("Input.insertText", json!({ "text": text }));
}

#[tokio::test(flavor = "multi_thread")]
async fn back_moves_no_tick_to_another_job() {
    let Some(mut tab) = tab_without_script() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    tab.go("jobs?status=dead");
    tick(&tab, 12);
    tab.click("Retry ticked");
    tab.sees("Job 12 is pending again.");
    let before = fixture.texts(EVERYTHING);
    go_back(&tab);
    navigate(&tab, || {
        tab.click("Retry ticked");
        true
    });
    assert_eq!(fixture.texts(EVERYTHING), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_script_back_offers_no_filled_form_again() {
    let Some(mut tab) = tab_without_script() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    tab.go("enqueue");
    type_into(&tab, "kind", "mail");
    tab.click("Enqueue");
    tab.sees("The job is stored.");
    go_back(&tab);
    let press = "const button = document.querySelector('main button');
                 button.click();
                 return button.form.checkValidity()";
    navigate(&tab, || tab.run(press, json!([])) == true);
    assert_eq!(fixture.texts("SELECT kind FROM {schema}.live WHERE id > 16"), ["mail"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_that_is_opened_again_makes_its_change_again() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    tab.go("enqueue");
    for _ in 0..2 {
        type_into(&tab, "kind", "mail");
        tab.click("Enqueue");
        tab.sees("The job is stored.");
        go_back(&tab);
        super::reload(&tab);
    }
    assert_eq!(fixture.texts("SELECT kind FROM {schema}.live WHERE id > 16"), ["mail", "mail"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn enter_on_a_checkbox_changes_nothing_and_the_result_leads_back_to_the_same_list() {
    let Some(mut tab) = tab_without_script() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    for (list, job) in [("jobs?kind=book&status=dead", 15), ("search?text=12", 12)] {
        tab.go(list);
        tick(&tab, job);
        press_key(&tab, "Enter", "\r", 13);
        assert_eq!(tab.run("return document.querySelectorAll('main :checked').length", json!([])), 1);
        tab.click("Cancel ticked");
        tab.sees("stays dead, and its cancel is recorded");
        tab.find(&format!("//a[. = 'Back to the jobs'][@href = '{list}']"));
    }
    assert!(fixture.texts("SELECT kind FROM {schema}.live WHERE id IN (12, 15)").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_says_why_it_has_stopped_refreshing() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    hurry(&tab);
    tab.go("jobs");
    let find = "const it = selector => document.querySelector(`main ${selector}`);";
    for (begin, why, end) in [
        ("getSelection().selectAllChildren(it('h1'))", "text is selected", "getSelection().empty()"),
        ("it('button').focus()", "has the focus", "document.activeElement.blur()"),
        ("it('[name=id]').checked = true", "a job is ticked", "it('[name=id]').checked = false"),
    ] {
        tab.run(&format!("{find} {begin}"), json!([]));
        tab.find(&format!("//*[@id = 'paused'][not(@hidden)][contains(., '{why}')]"));
        let job = fixture.texts("SELECT {schema}.enqueue('mail', '1')::text").concat();
        tab.run(&format!("{find} {end}"), json!([]));
        tab.find(&format!("//body[*[@id = 'paused'][@hidden]]//a[@href = 'job?id={job}']"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_question_closes_when_its_job_has_run_again() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    hurry(&tab);
    tab.go("job?id=14");
    tab.run("document.querySelector('.question summary').click()", json!([]));
    fixture.execute("UPDATE {schema}.finished SET run_count = 2 WHERE id = 14");
    tab.find("//input[@value = 'completed.2']");
    assert_eq!(tab.run("return document.querySelector('.question').open", json!([])), false);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unknown_kind_needs_a_second_answer() {
    let Some(mut tab) = tab_without_script() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    for (page, fields, button, table) in [
        ("enqueue", &[("kind", "mial")][..], "Enqueue", "live"),
        ("limits", &[("kind", "mali"), ("in_all", "1")], "Set", "limits"),
        ("schedule", &[("kind", "meil"), ("name", "weekly"), ("times", "@weekly")], "Store", "schedule"),
    ] {
        let kind = fields[0].1;
        let stored = || fixture.texts(&format!("SELECT kind FROM {{schema}}.{table} WHERE kind = '{kind}'")).len();
        tab.go(page);
        tab.run(FILL, json!([fields]));
        tab.click(button);
        tab.find(&format!("//main//*[@role = 'alert'][contains(., '{kind}')][contains(., 'mail, report')]"));
        assert_eq!(stored(), 0, "{page}");
        tab.click(&format!("{button} anyway"));
        tab.find("//*[@class = 'notice']");
        assert_eq!(stored(), 1, "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_second_click_of_a_double_click_presses_no_button_of_the_next_page() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = prepare(&mut tab, Reply::Arrives).await;
    let click = |nth: u8| {
        let place = "const button = document.querySelector('main button');
                     button.scrollIntoView();
                     addEventListener('submit', () => sessionStorage.sent = Number(sessionStorage.sent ?? 0) + 1);
                     return button.getBoundingClientRect()";
        let place = tab.run(place, json!([]));
        let [x, y] = ["x", "y"].map(|side| place[side].as_f64().expect("a number") + 10.0);
        for event in ["mousePressed", "mouseReleased"] {
            let mouse = json!({ "type": event, "x": x, "y": y, "button": "left", "clickCount": nth });
            tab.tell("Input.dispatchMouseEvent", mouse);
        }
    };
    tab.go("enqueue");
    type_into(&tab, "kind", "mial");
    click(1);
    tab.sees("Enqueue anyway");
    click(2);
    assert_eq!(tab.run("return sessionStorage.sent", json!([])), "1");
    assert!(fixture.texts("SELECT kind FROM {schema}.live WHERE id > 16").is_empty());
}
