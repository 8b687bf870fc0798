//! A change of 10,000 jobs is finished, whatever the browser does. Two dashboards answer in turn.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::IntoResponse;
use serde_json::json;
use test_support::wait::{TIMEOUT, until};
use tokio::task::block_in_place;
use tower::ServiceExt;

use super::driver::Tab;
use super::enter;
use super::many::{COMPLETED, DEAD, add_finished, add_pending, rows};
use super::shared::Fixture;

const JOBS: u32 = 10_000;

struct Form {
    page: &'static str,
    button: &'static str,
    /// The status of its jobs. `None` means pending.
    status: Option<u8>,
    result: &'static str,
    /// The rows that it has not changed yet.
    unchanged: &'static str,
    /// The number of jobs afterwards.
    kept: u32,
}

const RETRY: Form = Form {
    page: "change?what=retry&lane=acme",
    button: "Retry them",
    status: Some(DEAD),
    result: "10,000 pending again",
    unchanged: "finished",
    kept: JOBS,
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mishap {
    DoubleClick,
    Reload,
    BackAndSecondPress,
    RefreshWhileOpen,
    LostReply,
    ClosedTab,
}

/// Passes requests to two dashboards in turn. It delays or loses the reply to the first form.
fn one_address(fixture: &Fixture, mishap: Mishap) -> Router {
    let dashboards = [fixture.router(), fixture.over(&fixture.database(""), TIMEOUT).router()];
    let (requests, has_seen_form) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));
    Router::new().fallback(move |request: Request| {
        let dashboard = dashboards[requests.fetch_add(1, Ordering::SeqCst) % 2].clone();
        let is_first_form = request.method() == Method::POST && !has_seen_form.swap(true, Ordering::SeqCst);
        async move {
            let reply = dashboard.oneshot(request).await.into_response();
            match mishap {
                Mishap::DoubleClick if is_first_form => tokio::time::sleep(Duration::from_secs(2)).await,
                Mishap::LostReply | Mishap::ClosedTab if is_first_form => {
                    return (StatusCode::BAD_GATEWAY, axum::response::Html("<main>Bad gateway</main>")).into_response();
                }
                _ => {}
            }
            reply
        }
    })
}

async fn survives(form: &Form, mishap: Mishap) {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    match form.status {
        Some(status) => add_finished(&fixture, JOBS, status),
        None => add_pending(&fixture, JOBS),
    }
    if form.page.contains("replay") {
        fixture.execute(
            r#"UPDATE {schema}.live SET run_count = 1;
               INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
               SELECT id, 1, 7, 'w', '[{"for": "signal", "name": "paid"}]' FROM {schema}.live"#,
        );
    }
    let routes = one_address(&fixture, mishap);
    enter(&mut tab, routes.clone(), "ada").await;
    if mishap == Mishap::RefreshWhileOpen {
        tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": include_str!("clock.js") }));
    }
    tab.go(form.page);
    if form.page.starts_with("erase") {
        tab.fill(&[("confirmed", "acme")]);
    }
    tab.find("//*[@id = 'part'][contains(., '10,000')][not(.//button)]");
    let is_finished = || block_in_place(|| until("all jobs are changed", || rows(&fixture, form.unchanged) == 0));
    match mishap {
        Mishap::DoubleClick => {
            let twice =
                "const it = document.querySelector('button.strong'); it.click(); setTimeout(() => it.click(), 150)";
            tab.run(twice, json!([]));
        }
        Mishap::RefreshWhileOpen => {
            tab.find("/html[@data-timers > 3]");
            tab.click(form.button);
        }
        Mishap::Reload | Mishap::LostReply => {
            tab.click(form.button);
            tab.sees(if mishap == Mishap::Reload { "Confirmed by ada" } else { "Bad gateway" });
            tab.tell("Page.reload", json!({}));
        }
        Mishap::BackAndSecondPress => go_back_and_press_again(&tab, form, is_finished),
        Mishap::ClosedTab => {
            tab.click(form.button);
            tab.sees("Bad gateway");
            drop(tab);
            is_finished();
            tab = Tab::open().expect("a browser");
            enter(&mut tab, routes, "ada").await;
            tab.go(form.page);
            tab.go(tab.run(LINK_TO_CHANGE, json!([])).as_str().expect("a link"));
        }
    }
    tab.find("//main[not(.//*[@id = 'part'])][contains(., 'Confirmed by ada')]//a[starts-with(@href, 'jobs?')]");
    tab.sees(form.result);
    assert_eq!((rows(&fixture, form.unchanged), rows(&fixture, "jobs")), (0, form.kept.into()));
}

const LINK_TO_CHANGE: &str = "return document.querySelector('#earlier a').href";

/// The browser may restore the form, or ask for a new one. That one has a button only if it finds
/// jobs.
fn go_back_and_press_again(tab: &Tab, form: &Form, wait_for_end: impl Fn()) {
    tab.click(form.button);
    tab.sees("Confirmed by ada");
    let first = tab.run("return location.href", json!([]));
    wait_for_end();
    tab.run("history.back()", json!([]));
    tab.find("//h1[contains(., '?')]");
    if tab.run("return document.querySelector('button.strong') !== null", json!([])) == true {
        if form.page.starts_with("erase") {
            tab.fill(&[("confirmed", "acme")]);
        }
        tab.click(form.button);
        tab.find("//main[not(.//*[@id = 'part'])][contains(., 'Confirmed by ada')]");
    } else {
        assert_eq!(tab.run(LINK_TO_CHANGE, json!([])), first);
    }
    tab.go(first.as_str().expect("an address"));
}

macro_rules! each_mishap {
    ($name:ident, $form:expr) => {
        mod $name {
            use super::*;

            each_mishap!($form;
                is_finished_after_a_double_click DoubleClick,
                is_finished_after_a_reload Reload,
                acts_once_after_back_and_a_second_press BackAndSecondPress,
                outlasts_a_refresh_while_its_question_is_open RefreshWhileOpen,
                is_finished_after_a_lost_reply LostReply,
                is_finished_after_its_tab_was_closed ClosedTab);
        }
    };
    ($form:expr; $($test:ident $mishap:ident),*) => {$(
        #[tokio::test(flavor = "multi_thread")]
        async fn $test() {
            survives(&$form, Mishap::$mishap).await;
        }
    )*};
}

each_mishap!(a_retry, RETRY);

/// The other forms share their code with the retry.
mod repeats {
    use super::*;

    const fn of_pending(page: &'static str, button: &'static str, result: &'static str, left: &'static str) -> Form {
        Form { page, button, status: None, result, unchanged: left, kept: JOBS }
    }

    const CANCEL: Form = of_pending("change?what=cancel&lane=acme", "Cancel them", "10,000 cancelled", "live");
    const RUN: Form =
        of_pending("change?what=run&lane=acme", "Run them now", "10,000 ready now", "live WHERE visible_at > now()");
    const REPLAY: Form = Form {
        page: "change?what=replay&lane=acme",
        button: "Replay them",
        result: "10,000 ready for a replay",
        ..RUN
    };
    const PRIORITY: Form = of_pending(
        "change?what=prioritize&lane=acme",
        "High priority",
        "10,000 got the new priority",
        "live WHERE priority = 1",
    );
    const REQUEUE: Form = Form {
        page: "change?what=requeue&status=completed",
        button: "Start them over",
        status: Some(COMPLETED),
        ..RETRY
    };
    const DELETE: Form = Form {
        page: "change?what=delete&status=dead",
        button: "Delete them for good",
        result: "10,000 deleted",
        kept: 0,
        ..RETRY
    };
    const ERASE: Form =
        Form { kept: 0, ..of_pending("erase?lane=acme", "Erase it for good", "10,000 of mail", "jobs") };

    each_mishap!(a_cancel, CANCEL);
    each_mishap!(a_run_now, RUN);
    each_mishap!(a_replay, REPLAY);
    each_mishap!(a_new_priority, PRIORITY);
    each_mishap!(a_start_over, REQUEUE);
    each_mishap!(a_deletion, DELETE);
    each_mishap!(an_erasure, ERASE);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_page_outlasts_its_dashboard_and_offers_to_go_on() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    add_finished(&fixture, JOBS, DEAD);
    // To the database, the process is gone after 4,000 jobs.
    fixture.execute(
        "CREATE FUNCTION {schema}.fail() RETURNS trigger LANGUAGE plpgsql
         AS 'BEGIN ASSERT (SELECT count(*) FROM {schema}.live) < 4000; RETURN NULL; END';
         CREATE TRIGGER fail AFTER UPDATE ON {schema}.form_token
         FOR EACH ROW EXECUTE FUNCTION {schema}.fail()",
    );
    let is_gone = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_gone);
    let proxy = axum::middleware::from_fn(move |request: Request, next: axum::middleware::Next| {
        // The page gets no answer to its first question about the progress.
        let fails = request.uri().query().is_some_and(|it| it.contains("run=")) && flag.load(Ordering::SeqCst);
        let is_page = request.headers().contains_key("upgrade-insecure-requests");
        async move { if fails && !is_page { StatusCode::BAD_GATEWAY.into_response() } else { next.run(request).await } }
    });
    enter(&mut tab, fixture.router().layer(proxy), "ada").await;
    is_gone.store(true, Ordering::SeqCst);
    tab.go(RETRY.page);
    tab.click(RETRY.button);
    tab.find("//*[@role = 'alert'][not(@hidden)][contains(., 'server does not respond')]");
    is_gone.store(false, Ordering::SeqCst);
    tab.sees("6,000 jobs are left");
    tab.find("//*[@id = 'offline'][@hidden]");
    assert_eq!(rows(&fixture, "finished"), 6_000);
    fixture.execute("DROP FUNCTION {schema}.fail() CASCADE");
    tab.click("Go on");
    tab.find("//h1[. = 'Done']");
    assert_eq!(rows(&fixture, "live"), 10_000);
}
