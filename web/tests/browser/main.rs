//! Uses the dashboard in a real browser. Run it with `scripts/with-server`. Without a browser, the tests are skipped,
//! or fail if `CI` is set.
#![expect(clippy::expect_used, clippy::indexing_slicing, reason = "what cannot be prepared fails the test")]

mod asked_again;
mod at_work;
mod driver;
mod each_form;
mod job_and_workers;
mod layout;
#[path = "../shared/many.rs"]
mod many;
mod many_jobs;
mod questions;
mod readable;
mod refreshing;
mod second_clicks;
#[path = "../shared/mod.rs"]
mod shared;
mod signals;

use std::future::IntoFuture;

use axum::Router;
use serde_json::json;
use tokio::net::TcpListener;

use driver::Tab;
use shared::Fixture;

/// Names and values of a form.
type Fields = &'static [(&'static str, &'static str)];

/// Every action of an operator, in an order that works. A step opens a page, or stays where the last one has led. It fills in
/// fields, clicks on a button or a link, and then sees a text.
const STEPS: &[(&str, Fields, &str, &str)] = &[
    ("enqueue", &[("kind", "mail"), ("payload", "{\"to\": 1}"), ("delay", "1h")], "Enqueue", "The job is stored."),
    ("", &[], "High priority", "priority was changed."),
    ("", &[("delay", "2h")], "Postpone", "The job was postponed."),
    ("", &[], "Run now", "The job was made ready."),
    ("", &[], "Cancel", "The job was cancelled."),
    ("", &[], "Retry", "The job was requeued."),
    ("job?id=1", &[], "Ask it to end", "The handler of the job has been asked to end."),
    ("", &[], "End its leases…", "Make sure that its process is gone"),
    ("", &[], "End them now", "The leases were ended"),
    ("jobs?kind=mail", &[], "Low priority…", "Change the priority of these pending jobs?"),
    ("", &[], "Low priority", "1 got the new priority"),
    ("job?id=2", &[("value", "7")], "Send signal", "The signal is sent."),
    ("jobs", &[("parent", "2")], "Filter", "Change all jobs whose parent is job 2"),
    ("", &[], "Send a signal by once key…", "Name of the signal"),
    (
        "",
        &[("kind", "waiting"), ("key", "w-2"), ("name", "paid"), ("value", "7")],
        "Send signal",
        "The signal is sent.",
    ),
    ("search?text=w-2", &[("id", "yes")], "Retry ticked", "Job 2 needs no retry."),
    ("overview", &[], "Pause", "You have paused it."),
    ("", &[], "Resume", "You have resumed it."),
    ("jobs?status=pending", &[("kind", "mail")], "Filter", "Change all pending jobs of mail"),
    ("", &[], "Cancel…", "Cancel these jobs"),
    ("", &[], "Cancel them", "1 cancelled"),
    ("jobs?status=cancelled", &[], "Retry…", "Retry these jobs?"),
    ("", &[], "Retry them", "1 pending again"),
    ("enqueue", &[("kind", "report"), ("delay", "1h")], "Enqueue", "The job is stored."),
    ("jobs?kind=report", &[], "Run now…", "Run these pending jobs now?"),
    ("", &[], "Run them now", "1 ready now"),
    ("enqueue", &[("kind", "sync"), ("priority", "low"), ("lane", "acme")], "Enqueue", "The job is stored."),
    ("limits", &[("kind", "sync"), ("ordered", "yes")], "Set", "The limits were changed."),
    ("", &[], "Resume after a dead job", "You have resumed it."),
    ("", &[], "Lift", "You have resumed it."),
    ("", &[], "Change…", "Set limits"),
    ("", &[("per_lane", "4")], "Set", "4 per lane"),
    ("", &[], "Reset", "No kind has limits."),
    ("schedules", &[], "Pause", "You have paused it."),
    ("", &[], "Resume", "You have resumed it."),
    ("", &[], "Run now", "The job is stored."),
    ("", &[], "Cancel", "The job was cancelled."),
    ("", &[], "Delete…", "be undone"),
    ("", &[], "Delete it for good", "The job is deleted."),
    ("schedules", &[], "New schedule…", "Time zone"),
    ("", &[("name", "weekly"), ("kind", "report"), ("times", "0 7 * * 1")], "Store", "The schedule is stored."),
    ("schedule?name=weekly", &[("zone", "Europe/Berlin")], "Store", "The schedule is stored."),
    ("schedule?name=weekly", &[], "Remove this schedule…", "Its jobs stay."),
    ("", &[], "Remove it", "You have removed it."),
    ("jobs?kind=mail", &[], "Cancel…", "Cancel these jobs"),
    ("", &[], "Cancel them", "1 cancelled"),
    ("jobs?kind=mail&status=cancelled", &[], "Delete…", "Delete these jobs?"),
    ("", &[], "Delete them for good", "1 deleted"),
    ("jobs", &[], "Replay…", "Replay the waiting workflows"),
    ("", &[], "Replay them", "1 ready for a replay"),
    ("job?id=11", &[], "Set aside…", "The job will never get this signal."),
    ("", &[], "Set it aside", "The signal is set aside."),
    ("job?id=11", &[("step", "pages")], "Preview", "The effects of the forgotten steps happen again."),
    ("job?id=11", &[], "Preview the retry…", "Children that run again"),
    ("", &[], "Requeue it", "together with its failed children"),
    ("limits", &[], "Erase a lane…", "Empty: all kinds"),
    ("", &[("lane", "acme")], "Count its jobs", "1 of sync"),
    ("", &[("confirmed", "acme")], "Erase it for good", "The lane is erased"),
];

/// An element or a script if a page forgets to escape it, and a word that is too long for a line.
const EVIL: &str = "\"><img src=x onerror=alert(1)><script>alert(2)</script>&amp;MMMMMMMMMMMMMMMMMMMMMMMMMM";

/// Opens the dashboard of a queue in a tab.
async fn visit(tab: &mut Tab, fixture: &Fixture, user: &str) {
    enter(tab, fixture.router(), user).await;
}

async fn enter(tab: &mut Tab, routes: Router, user: &str) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("an address");
    tokio::spawn(axum::serve(listener, routes).into_future());
    tab.enter(format!("http://{address}/admin/queue/"), user);
}

async fn take_all_steps(tab: &mut Tab, wait_for_text: fn(&Tab, &str)) {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.schedule (name, kind, times) VALUES ('nightly', 'report', '0 7 * * *');
         INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ('old', '1', '{mail,sync,report}', now());
         INSERT INTO {schema}.declaration (kind, worker, names) SELECT k, name, ARRAY[k] FROM {schema}.worker, unnest(kinds) k;
         SELECT {schema}.enqueue('running', '1'), {schema}.enqueue('waiting', '1', delay => 3600);
         UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = now(), claim_expires_at = 'infinity'
         WHERE id = 1;
         UPDATE {schema}.live SET run_count = 1 WHERE id = 2;
         INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ('', '/key/7', now() + interval '1 hour');
         INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('waiting', 'w-2', 2, 'infinity');
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note, waits)
         VALUES (2, 1, 7, 'w', 'waits for signal: approved', '[{\"for\": \"signal\", \"name\": \"approved\"}]')",
    );
    fixture.execute(include_str!("../dead_import.sql"));
    // It stops its lane when a step orders its kind, because it counts as a later death.
    fixture.execute(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority,
           status, outcome, kind, claimed_by, lane, payload)
         VALUES (10, now(), now(), now() + interval '1 hour', 1, 1, 1, 4, 4, 'sync', 'w', 'bolt', '1')",
    );
    fixture.execute(
        r#"INSERT INTO {schema}.live (id, kind, payload, state, run_count, visible_at)
           VALUES (9, 'nap', '1', 1, 1, now() + interval '1 hour');
           INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
           VALUES (9, 1, 7, 'w', '[{"for": "sleep", "name": "night", "seconds": 3600}]')"#,
    );
    visit(tab, &fixture, "ada").await;
    for (page, fields, button, says) in STEPS {
        if !page.is_empty() {
            tab.go(page);
        }
        tab.fill(fields);
        tab.click(button);
        wait_for_text(tab, says);
    }
    tab.has_no_complaints();
}

/// Follows every link, and returns the number of forms that change something.
fn follow_all_links(tab: &Tab) -> u64 {
    tab.go("overview");
    let found = tab.run(include_str!("follow.js"), json!([]));
    assert_eq!(found["faults"], json!([]));
    assert!(found["pages"].as_u64() > Some(10), "{found}");
    tab.has_no_complaints();
    found["forms"].as_u64().expect("a number")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_can_do_everything() {
    let Some(mut tab) = Tab::open() else { return };
    // A hidden page does not refresh. A refresh between a deletion and its redirect would get a 404, which the console reports.
    let hide = "Object.defineProperty(document, 'hidden', { value: true })";
    tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": hide }));
    take_all_steps(&mut tab, Tab::sees).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_can_do_everything_without_script() {
    let Some(mut tab) = Tab::open() else { return };
    tab.tell("Emulation.setScriptExecutionDisabled", json!({ "value": true }));
    take_all_steps(&mut tab, Tab::goes_on_until_it_sees).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_link_leads_to_a_page_that_fits_a_phone_and_runs_no_text_of_a_job() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    let texts = ["send_email", "user%s", "customer-", "sync_account", "acme", "web-", "the ", "nightly"];
    let example = texts.iter().fold(include_str!("../example.sql").replace("venturi.", "{schema}."), |sql, text| {
        sql.replace(&format!("'{text}"), &format!("'{EVIL}{text}"))
    });
    fixture.execute(&example);
    tab.set_width(360);
    visit(&mut tab, &fixture, "ada").await;
    assert!(follow_all_links(&tab) > 10);
    visit(&mut tab, &fixture, "viewer").await;
    assert_eq!(follow_all_links(&tab), 0, "a viewer has no buttons");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pages_of_a_workflow_fit_a_phone_and_run_no_name_of_a_signal() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(&include_str!("../family.sql").replace("paid", &"M".repeat(60)));
    tab.set_width(360);
    visit(&mut tab, &fixture, "ada").await;
    tab.go("job?id=1");
    assert_eq!(tab.run(include_str!("follow.js"), json!([]))["faults"], json!([]));
    tab.has_no_complaints();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pages_of_several_queues_fit_a_phone_with_their_menu() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute("SELECT {schema}.enqueue('mail', '1')");
    tab.set_width(360);
    let queues = [("north", fixture.queue.clone()), (EVIL, fixture.queue.clone())];
    let routes = Router::new().nest("/admin/queue", venturi_web::router_of(queues, shared::access));
    enter(&mut tab, routes, "ada").await;
    assert!(follow_all_links(&tab) > 10);
    let open = "document.querySelector('details.queues').open = true; return document.documentElement.scrollWidth";
    assert_eq!(tab.run(open, json!([])), 360);
}
