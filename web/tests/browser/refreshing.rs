//! Pages that read themselves again, and work that the script continues.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse;
use serde_json::json;
use venturi::RawJob;

use super::driver::Tab;
use super::shared::Fixture;
use super::{enter, visit};

fn hurry(tab: &Tab) {
    tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": include_str!("clock.js") }));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refresh_keeps_input_and_scroll_position_and_says_when_the_server_is_gone() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.limits (kind, per_lane) SELECT repeat('kind', 20) || i, 1 FROM generate_series(1, 30) i",
    );
    let is_gone = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_gone);
    let proxy = from_fn(move |request: Request, next: Next| {
        let is_gone = flag.load(Ordering::SeqCst);
        async move { if is_gone { StatusCode::BAD_GATEWAY.into_response() } else { next.run(request).await } }
    });
    // The table is too wide for this window, and not yet shown as cards.
    tab.set_width(650);
    enter(&mut tab, fixture.router().layer(proxy), "ada").await;
    hurry(&tab);
    tab.go("limits");
    tab.fill(&[("kind", "typed"), ("ordered", "yes")]);
    tab.run(
        "document.activeElement.blur(); document.querySelector('.table').scrollLeft = 150; scrollTo(0, 300)",
        json!([]),
    );
    fixture.execute("UPDATE {schema}.limits SET per_lane = 77");
    tab.sees("77 per lane");
    let kept = "const form = document.querySelector('#change form');
        return [form.kind.value, form.ordered.checked, document.querySelector('.table').scrollLeft, scrollY]";
    assert_eq!(tab.run(kept, json!([])), json!(["typed", true, 150, 300]));

    is_gone.store(true, Ordering::SeqCst);
    tab.find("//*[@role = 'alert'][not(@hidden)][contains(., 'server does not respond')]");
    is_gone.store(false, Ordering::SeqCst);
    tab.find("//*[@id = 'offline'][@hidden]");

    // A page that only says that the database has failed loses no input either.
    fixture.execute("ALTER TABLE {schema}.limits RENAME TO away");
    tab.sees("This page tries again by itself");
    fixture.execute("ALTER TABLE {schema}.away RENAME TO limits");
    tab.sees("77 per lane");
    assert_eq!(tab.run(kept, json!([]))[0], "typed");

    // While a form is in use, the page stays and gets a warning.
    tab.fill(&[("kind", "typing")]);
    fixture.execute("ALTER TABLE {schema}.limits RENAME TO away");
    tab.find("//*[@role = 'alert'][not(@hidden)][contains(., 'database does not respond')]");
    fixture.execute("ALTER TABLE {schema}.away RENAME TO limits");
    tab.find("//*[@id = 'offline'][@hidden]");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_refreshes_while_it_is_visible_and_no_form_is_in_use() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    visit(&mut tab, &fixture, "ada").await;
    hurry(&tab);
    tab.go("jobs");
    let enqueue = async || fixture.queue.enqueue_raw(RawJob::new("mail", "1").expect("a job")).await.expect("stored");
    let rows = |rows: u32| tab.find(&format!("//main[count(.//tbody/tr) = {rows}]"));
    let stays = |rows: u64| {
        let timers =
            tab.run("return Number(document.documentElement.dataset.timers)", json!([])).as_u64().expect("a number");
        tab.find(&format!("/html[@data-timers > {}]", timers + 2));
        assert_eq!(tab.run("return document.querySelectorAll('tbody tr').length", json!([])), rows);
    };
    enqueue().await;
    rows(1);

    tab.fill(&[("kind", "ma")]);
    enqueue().await;
    stays(1);
    assert_eq!(tab.run("return document.activeElement.value", json!([])), "ma");
    tab.run("document.activeElement.blur()", json!([]));
    rows(2);
    assert_eq!(tab.run("return document.querySelector('[name=kind]').value", json!([])), "ma");

    tab.run("Object.defineProperty(document, 'hidden', { value: true, configurable: true })", json!([]));
    enqueue().await;
    stays(2);
    tab.run("delete document.hidden", json!([]));
    rows(3);

    tab.fill(&[("id", "yes")]);
    tab.run("document.activeElement.blur()", json!([]));
    enqueue().await;
    stays(3);
    tab.click("Cancel ticked");
    tab.sees("Job 3 is cancelled.");

    // The script searches on until it has found something.
    fixture.execute("INSERT INTO {schema}.live (kind, payload) SELECT 'other', '0' FROM generate_series(1, 60000)");
    tab.go("jobs?kind=mail");
    rows(4);
    tab.has_no_complaints();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_question_about_a_sleep_closes_when_the_next_sleep_begins() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(include_str!("../family.sql"));
    visit(&mut tab, &fixture, "ada").await;
    hurry(&tab);
    tab.go("job?id=4");
    // The page may be replaced between the driver's search for an element and its click.
    let click = |part: &str| tab.run("document.querySelector(arguments[0]).click()", json!([part]));
    tab.sees("End the sleep “night”…");
    click(".question summary");
    tab.sees("End “night” now");
    fixture.execute(
        r#"UPDATE {schema}.live SET run_count = 2 WHERE id = 4;
           INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
           VALUES (4, 2, 7, 'ada', '[{"for": "sleep", "name": "grace", "seconds": 3600}]')"#,
    );
    tab.sees("End the sleep “grace”…");
    assert_eq!(tab.run("return document.querySelector('.question').open", json!([])), false);
    click(".question summary");
    click(".question button");
    tab.sees("The job was made ready.");
}
