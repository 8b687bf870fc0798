//! A change of many jobs is finished without the browser, and its pages agree with the database.

use std::ops::ControlFlow;
use std::time::Duration;

use postgres::{Client, NoTls};
use test_support::wait::{TIMEOUT, until};
use tokio::task::block_in_place;
use venturi::{Erasure, JobFilter, Priority};

use super::many::{COMPLETED, DEAD, add_finished, add_pending, rows};
use super::shared::Fixture;

type Fields = Vec<(String, String)>;

/// The address and the hidden fields of the form that has this button.
fn form(page: &str, button: &str) -> (String, Fields) {
    let before = page.split_once(&format!(">{button}</button>")).map(|(before, _)| before);
    let form = before.expect(page).rsplit_once("<form").expect("a form").1;
    let attribute = |tag: &str, name: &str| {
        let value = tag.split_once(&format!(" {name}=\""))?.1.split('"').next()?;
        Some(value.replace("&quot;", "\"").replace("&amp;", "&"))
    };
    // A field may lie outside of its form.
    let outside = page.split("<input").filter(|tag| tag.starts_with(" form=") && form.contains("id=\"confirm\""));
    let inputs = form.split("<input").skip(1).chain(outside).filter_map(|tag| tag.split('>').next());
    let fields = inputs.filter_map(|tag| attribute(tag, "name").zip(attribute(tag, "value")));
    (attribute(form, "action").expect("an address"), fields.collect())
}

/// The words of a page, without its markup.
fn words(page: &str) -> String {
    let content = page.split_once("<main").expect(page).1;
    let texts = content.split('<').filter_map(|part| Some(part.split_once('>')?.1));
    Vec::from_iter(texts.flat_map(str::split_whitespace)).join(" ")
}

#[track_caller]
fn says(page: &str, texts: &[&str]) {
    let words = words(page);
    for text in texts {
        assert!(words.contains(text), "{text:?} is not in: {words}");
    }
}

/// Opens a page, and asks for its next parts as the script does, until the page has this text or
/// its last part.
async fn open_until(fixture: &Fixture, address: &str, text: &str) -> String {
    let mut page = fixture.get("ada", address).await.text;
    while let Some(button) = ["Count on", "Refresh"].into_iter().find(|it| page.contains(&format!(">{it}</button>"))) {
        if words(&page).contains(text) {
            break;
        }
        let (to, fields) = form(&page, button);
        page = fixture.get("ada", &format!("{to}?{}", serde_urlencoded::to_string(fields).expect("text"))).await.text;
    }
    page
}

async fn open(fixture: &Fixture, address: &str) -> String {
    open_until(fixture, address, "\0").await
}

/// Sends the form with this button, and returns the address that it leads to.
async fn press(fixture: &Fixture, user: &str, page: &str, button: &str) -> String {
    let (to, fields) = form(page, button);
    let mut fields = Vec::from_iter(fields.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    if button == "Erase it for good" {
        fields.push(("confirmed", " acme "));
    }
    let answer = fixture.post(user, &to, &fields).await;
    assert_eq!(answer.status, 303, "{}", words(&answer.text));
    answer.to
}

/// Sends the form of a change, and returns the page of its result.
pub(super) async fn result_of(fixture: &Fixture, to: &str, fields: &[(&str, &str)]) -> String {
    open(fixture, &fixture.post("ada", to, fields).await.to).await
}

/// Asks and confirms. Returns the question and the result.
async fn change(fixture: &Fixture, address: &str, button: &str) -> (String, String) {
    let question = open(fixture, address).await;
    let result = open(fixture, &press(fixture, "ada", &question, button).await).await;
    (question, result)
}

fn second_dashboard(fixture: &Fixture) -> Fixture {
    fixture.over(&fixture.database(""), TIMEOUT)
}

fn start(fixture: &Fixture, jobs: &str, lease: &str) {
    fixture.execute(&format!(
        "UPDATE {{schema}}.live SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = now(),
           claim_expires_at = now() + interval '{lease}' WHERE {jobs}"
    ));
}

/// Lets each write of a row fail that meets this condition, until `repair` is called.
fn break_table(fixture: &Fixture, write: &str, condition: &str) {
    fixture.execute(&format!(
        "CREATE FUNCTION {{schema}}.fail() RETURNS trigger LANGUAGE plpgsql
         AS 'BEGIN IF {condition} THEN RAISE ''the disk is full''; END IF; RETURN NULL; END';
         CREATE TRIGGER fail AFTER {write} FOR EACH ROW EXECUTE FUNCTION {{schema}}.fail()"
    ));
}

fn repair(fixture: &Fixture) {
    fixture.execute("DROP FUNCTION {schema}.fail() CASCADE");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_request_is_enough_and_each_dashboard_shows_the_result_of_the_same_form() {
    let fixture = Fixture::new();
    add_finished(&fixture, 3_000, DEAD);
    let question = open(&fixture, "change?what=retry&lane=acme").await;
    let first = press(&fixture, "ada", &question, "Retry them").await;
    block_in_place(|| until("all jobs are pending", || rows(&fixture, "live") == 3_000));

    fixture.queue.cancel_all(JobFilter::new()).await.expect("they are cancelled");
    fixture.execute("UPDATE {schema}.finished SET status = 4, outcome = 4, run_count = 2, claimed_by = 'w', finished_at = '2020-01-01'");
    let other = second_dashboard(&fixture);
    assert_eq!(press(&other, "ada", &question, "Retry them").await, first);
    let result = open(&other, &first).await;
    says(&result, &["Done", "3,000 pending again"]);
    assert!(result.contains("href=\"jobs?lane=acme\""), "{result}");
    assert_eq!(rows(&fixture, "live"), 0, "the form has acted once");
    says(&open(&other, "change?what=retry&lane=acme").await, &["ada confirmed the same change", "See its result"]);
    assert!(!open(&other, "change?what=retry&lane=globex").await.contains("the same change"));
    let misused = other.get("ada", &first.replace("what=retry", "what=cancel")).await;
    assert_eq!(misused.status, 404, "{}", misused.text);
}

#[test]
fn a_change_is_finished_without_tokio() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let fixture = runtime.block_on(runtime.spawn(async { Fixture::new() })).expect("a fixture");
    add_pending(&fixture, 1_200);
    async_io::block_on(async {
        let question = open(&fixture, "change?what=cancel").await;
        press(&fixture, "ada", &question, "Cancel them").await;
    });
    until("all jobs are cancelled", || rows(&fixture, "finished") == 1_200);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_people_retry_each_job_once_and_each_result_accounts_for_all_jobs() {
    let fixture = Fixture::new();
    add_finished(&fixture, 3_000, DEAD);
    let (other, address) = (second_dashboard(&fixture), "change?what=retry&status=dead");
    let (hers, his) = (open(&fixture, address).await, open(&other, address).await);
    let (hers, his) =
        tokio::join!(press(&fixture, "ada", &hers, "Retry them"), press(&other, "bo", &his, "Retry them"));
    let mut retried = 0;
    for address in [hers, his] {
        let words = words(&open(&fixture, &address).await).replace(',', "");
        let number = |what| words.split_once(what).map_or(Some(0), |it| it.0.rsplit(' ').next()?.parse::<i64>().ok());
        let [own, skipped, others] = [" pending again", " skipped", " left alone"].map(|it| number(it).expect(&words));
        assert_eq!(own + skipped + others, 3_000, "{words}");
        retried += own;
    }
    assert_eq!((retried, rows(&fixture, "live")), (3_000, 3_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_whose_process_has_died_says_what_is_left_and_goes_on_elsewhere() {
    let fixture = Fixture::new();
    add_finished(&fixture, 3_000, DEAD);
    // The process is gone after the third part, before it could store that part's numbers.
    let is_gone = "(SELECT count(*) FROM {schema}.live) >= 1500 AND isfinite(NEW.held_until) IS NOT FALSE";
    break_table(&fixture, "UPDATE ON {schema}.form_token", is_gone);
    let question = open(&fixture, "change?what=retry").await;
    let address = press(&fixture, "ada", &question, "Retry them").await;
    block_in_place(|| until("three parts are done", || rows(&fixture, "live") == 1_500));
    fixture.execute("UPDATE {schema}.form_token SET held_until = '-infinity'");
    let other = second_dashboard(&fixture);
    let page = open(&other, &address).await;
    says(&page, &["Interrupted", "1,500 jobs are left", "At least 1,000 pending again"]);
    assert_eq!(rows(&fixture, "finished"), 1_500);
    assert!(!other.get("viewer", &address).await.text.contains("Go on"));

    repair(&fixture);
    says(&open(&other, "change?what=retry").await, &["1,500 jobs fit", "It has not been finished"]);
    press(&other, "bo", &page, "Go on").await;
    let result = open(&other, &press(&fixture, "ada", &page, "Go on").await).await;
    says(&result, &["Done", "At least 2,500 pending again", "500 changed just before the interruption"]);
    assert_eq!(rows(&fixture, "live"), 3_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_that_fails_names_the_error_and_goes_on() {
    for (address, button, write, title) in [
        ("change?what=cancel", "Cancel them", "INSERT ON {schema}.finished", "Done"),
        ("erase?lane=acme", "Erase it for good", "INSERT ON {schema}.finished", "The lane is erased"),
    ] {
        let fixture = Fixture::new();
        add_pending(&fixture, 1_200);
        break_table(&fixture, write, "NEW.id = 1");
        let (_, page) = change(&fixture, address, button).await;
        let left = if title == "Done" { "200 jobs are left" } else { "1,200 jobs are left" };
        says(&page, &["Interrupted", "the disk is full", left]);
        assert_eq!((rows(&fixture, "live"), rows(&fixture, "finished")), (200, 1_000));
        repair(&fixture);
        says(&open(&fixture, &press(&fixture, "ada", &page, "Go on").await).await, &[title, "1,200"]);
        assert_eq!(rows(&fixture, "live"), 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_that_meets_a_locked_table_goes_on_by_itself() {
    let fixture = Fixture::new();
    add_pending(&fixture, 3);
    let question = open(&fixture, "change?what=cancel").await;
    let holder = block_in_place(|| {
        let mut client = Client::connect(&std::env::var("DATABASE_URL").expect("a server"), NoTls).expect("a session");
        client.batch_execute(&format!("BEGIN; LOCK {}.finished IN SHARE MODE", fixture.schema)).expect("a lock");
        client
    });
    let hasty = fixture.over(&fixture.database(""), Duration::from_secs(3));
    let address = press(&hasty, "ada", &question, "Cancel them").await;
    says(&open_until(&fixture, &address, "It tries again").await, &["In progress", "It tries again after an error"]);
    block_in_place(|| drop(holder));
    says(&open(&fixture, &address).await, &["Done", "3 cancelled"]);
    assert_eq!(rows(&fixture, "finished"), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_dashboard_shows_and_stops_an_erasure_that_then_leaves_no_name() {
    let fixture = Fixture::new();
    add_pending(&fixture, 3);
    start(&fixture, "id = 1", "1 hour");
    let question = open(&fixture, "erase?lane=+acme+").await;
    let address = press(&fixture, "ada", &question, "Erase it for good").await;
    let other = second_dashboard(&fixture);
    let page = open_until(&other, &address, "waiting for running jobs to end: 1 left").await;
    says(&page, &["In progress", "You can close this page"]);
    says(&open(&other, "erase?lane=acme").await, &["ada confirmed the same change", "See its progress"]);

    let page = open(&other, &press(&other, "bo", &page, "Stop").await).await;
    says(&page, &["Stopped", "3 jobs are left"]);
    assert_eq!(rows(&fixture, "jobs"), 3);
    fixture.execute("UPDATE {schema}.live SET claim_expires_at = now() - interval '1 hour'");
    fixture.queue.recover_stale_after(Duration::ZERO).await.expect("it is recovered");
    says(&open(&other, &press(&other, "bo", &page, "Go on").await).await, &["The lane is erased", "3 : 3 of mail"]);
    assert_eq!((rows(&fixture, "jobs"), rows(&fixture, "form_token used WHERE used::text LIKE '%acme%'")), (0, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_does_not_call_a_job_running_whose_lease_has_expired() {
    let fixture = Fixture::new();
    add_pending(&fixture, 1);
    start(&fixture, "true", "-5 min");
    let erasure = Erasure::of("acme").wait_at_most(Duration::ZERO);
    let erased = fixture.queue.erase_lane_with(erasure, |_| ControlFlow::Continue(())).await.expect("an answer");
    let left = erased.left.first().expect("a leftover").to_string();
    assert!(left.contains("the lease of job 1 has expired") && left.contains("venturi recover"), "{left}");

    let question = open(&fixture, "erase?lane=acme").await;
    let address = press(&fixture, "ada", &question, "Erase it for good").await;
    let page = open_until(&fixture, &address, "The lease of").await;
    says(&page, &["In progress", "The lease of job 1 expired", "Start a worker"]);
    assert!(!page.contains("running"), "{page}");
    fixture.queue.recover_stale_after(Duration::ZERO).await.expect("it is recovered");
    says(&open(&fixture, &address).await, &["The lane is erased"]);
    assert_eq!(rows(&fixture, "jobs"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancel_of_pending_jobs_asks_those_to_end_that_run() {
    let fixture = Fixture::new();
    add_pending(&fixture, 30);
    start(&fixture, "id = 1", "1 hour");
    let question = open(&fixture, "change?what=cancel&status=pending").await;
    says(&question, &["ask running ones to end", "30 jobs fit: pending or running jobs"]);
    start(&fixture, "id = 2", "1 hour");
    let result = open(&fixture, &press(&fixture, "ada", &question, "Cancel them").await).await;
    says(&result, &["28 cancelled", "2 asked to end"]);
    assert_eq!((rows(&fixture, "live WHERE cancel_requested_at IS NOT NULL"), rows(&fixture, "finished")), (2, 28));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancel_of_retrying_jobs_reaches_those_whose_next_attempt_runs() {
    let fixture = Fixture::new();
    add_pending(&fixture, 5);
    // Job 5 is in its first run, and the others have failed once.
    start(&fixture, "id > 2", "1 hour");
    fixture.execute(
        "UPDATE {schema}.live SET run_count = run_count + 1, failure_count = 1 WHERE id < 5;
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
         SELECT id, 1, 6, 'w', 'status 503' FROM {schema}.live WHERE id < 5",
    );
    let (question, result) = change(&fixture, "change?what=cancel&state=retrying", "Cancel them").await;
    says(&question, &["ask running ones to end", "4 jobs fit"]);
    says(&result, &["2 cancelled", "2 asked to end"]);
    assert_eq!((rows(&fixture, "live WHERE cancel_requested_at IS NULL"), rows(&fixture, "finished")), (1, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancel_of_one_state_promises_nothing_about_running_jobs_and_counts_those_that_start() {
    let fixture = Fixture::new();
    add_pending(&fixture, 5);
    let question = open(&fixture, "change?what=cancel&state=delayed").await;
    assert!(!question.contains("ask running ones"), "{question}");
    start(&fixture, "id = 2", "1 hour");
    let result = open(&fixture, &press(&fixture, "ada", &question, "Cancel them").await).await;
    says(&result, &["4 cancelled", "1 left alone"]);
    assert_eq!(rows(&fixture, "live WHERE cancel_requested_at IS NULL"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancel_counts_children_apart() {
    let fixture = Fixture::new();
    add_pending(&fixture, 19);
    fixture.execute("UPDATE {schema}.live SET kind = 'part', parent = id - 12 WHERE id > 12");
    start(&fixture, "id = 19", "1 hour");
    let (question, result) = change(&fixture, "change?what=cancel&kind=mail", "Cancel them").await;
    says(&question, &["12 jobs fit"]);
    says(&result, &["12 cancelled", "6 of their children cancelled", "1 of their children asked to end"]);
    assert_eq!(rows(&fixture, "finished"), 18);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_counts_children_apart_in_its_question_too() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    let (question, result) = change(&fixture, "change?what=retry&status=dead", "Retry them").await;
    says(&question, &["1 job fits", "1 more as their children"]);
    says(&result, &["1 pending again", "1 more as their children"]);
    assert_eq!(rows(&fixture, "live"), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_counts_a_child_by_itself_if_its_parent_has_gone_on_without_it() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    fixture.execute("DELETE FROM {schema}.journal");
    let (question, result) = change(&fixture, "change?what=retry&status=dead", "Retry them").await;
    says(&question, &["2 jobs fit"]);
    says(&result, &["2 pending again"]);
    assert_eq!(rows(&fixture, "live"), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_question_counts_no_job_that_was_cancelled_before() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    add_finished(&fixture, 1, DEAD);
    let (question, result) = change(&fixture, "change?what=cancel&status=dead", "Cancel them").await;
    says(&question, &["3 jobs fit"]);
    says(&result, &["3 marked as cancelled"]);
    assert_eq!(rows(&fixture, "finished WHERE cancel_requested_at IS NOT NULL"), 3);
    for what in ["retry", "requeue", "cancel"] {
        let question = open(&fixture, &format!("change?what={what}&status=dead")).await;
        says(&question, &["0 jobs fit", "There is nothing to change."]);
    }
    says(&open(&fixture, "change?what=retry").await, &["3 more stay as they are, because they or their parents were"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_question_counts_only_the_jobs_that_its_change_reaches() {
    for (what, button, jobs, became, changed) in [
        ("run", "Run them now", 3, "ready now", "live WHERE visible_at <= now() AND id < 6"),
        ("replay", "Replay them", 2, "ready for a replay", "live WHERE visible_at <= now() AND id < 6"),
        ("prioritize", "High priority", 6, "got the new priority", "jobs WHERE id < 8 AND id <> 5"),
        ("cancel", "Cancel them", 6, "cancelled", "finished WHERE status = 5"),
        ("requeue&status=completed", "Start them over", 1, "pending again", "live WHERE id = 8"),
    ] {
        let fixture = Fixture::new();
        fixture.execute(include_str!("../family.sql"));
        fixture.execute("SELECT {schema}.enqueue('mail', '1'), {schema}.enqueue('refund', '1')");
        fixture.execute("UPDATE {schema}.live SET follows = 6 WHERE id = 7");
        add_finished(&fixture, 1, COMPLETED);
        fixture.queue.set_priority(venturi::JobId::from(5), Priority::High).await.expect("it is set");
        let (question, result) = change(&fixture, &format!("change?what={what}"), button).await;
        says(&question, &[&format!("{jobs} job")]);
        says(&result, &[&format!("{jobs} {became}")]);
        assert!(!result.contains("left alone"), "{result}");
        assert_eq!(rows(&fixture, changed), jobs, "{what}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn spaces_around_a_typed_lane_do_not_count_but_a_link_keeps_them() {
    let fixture = Fixture::new();
    add_pending(&fixture, 3);
    fixture.execute("UPDATE {schema}.live SET lane = 'acme ' WHERE id = 1");
    says(&open(&fixture, "change?what=cancel&lane=acme+&kind=+mail").await, &["2 jobs fit"]);
    says(&open(&fixture, "change?what=cancel&lane=+").await, &["0 jobs fit"]);
    let list = fixture.get("ada", "jobs?lane=acme+&exact=on").await.text;
    assert!(list.contains("erase?lane=acme+&amp;exact=on"), "{list}");
    says(&change(&fixture, "change?what=cancel&lane=acme+&exact=on", "Cancel them").await.1, &["1 cancelled"]);
    says(&change(&fixture, "erase?lane=acme+&exact=on", "Erase it for good").await.1, &["1 of mail"]);
    assert_eq!((rows(&fixture, "jobs"), rows(&fixture, "live WHERE lane = 'acme'")), (2, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_that_was_sent_already_links_to_what_it_has_changed() {
    let fixture = Fixture::new();
    add_pending(&fixture, 2);
    for (to, fields, link) in [
        ("job", &[("id", "1"), ("what", "run")][..], "job?id=1"),
        ("ticked", &[("id", "1"), ("id", "2"), ("what", "cancel")], "job?id=2"),
        ("enqueue", &[("kind", "mail"), ("payload", "1")], "jobs?kind=mail"),
        ("kind", &[("kind", "mail"), ("to", "pause")], "overview"),
        ("lane", &[("kind", "mail"), ("lane", "acme")], "limits"),
        ("schedules", &[("name", "nightly"), ("what", "remove")], "schedules"),
        ("workers", &[("worker", "w")], "workers"),
    ] {
        let fields = [fields, &[("token", "7")]].concat();
        fixture.post("ada", to, &fields).await;
        let page = fixture.post("ada", to, &fields).await.text;
        let content = page.split_once("<h1>Sent already</h1>").expect(&page).1;
        assert!(content.contains(&format!("href=\"{link}\"")), "{content}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_past_the_deadline_changes_nothing_and_says_so() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    fixture.execute(include_str!("../expiring_pages.sql"));
    let (_, result) = change(&fixture, "change?what=retry&kind=page", "Retry them").await;
    says(&result, &["1 left as they are, because they have expired"]);

    let page = fixture.get("ada", "job?id=12").await.text;
    let (to, fields) = form(&page, "Retry");
    let fields = Vec::from_iter(fields.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    says(&fixture.post("ada", &to, &fields).await.text, &["has expired. Nothing was changed."]);
    assert_eq!(rows(&fixture, "live"), 0);
}
