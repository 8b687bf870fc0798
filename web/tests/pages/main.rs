//! Calls the routes on a real queue, without a network. Run it with `scripts/with-server`.
#![expect(clippy::expect_used, reason = "what cannot be prepared fails the test")]

mod at_work;
mod finding;
mod forms;
mod job;
#[path = "../shared/many.rs"]
mod many;
mod many_jobs;
mod meant;
mod on_call;
mod outcomes;
#[path = "../shared/mod.rs"]
mod shared;
mod shop;
mod signals;
mod states;
mod true_numbers;
mod visible;
mod workers;

use std::collections::BTreeMap;
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use http_body_util::BodyExt;
use test_support::wait::TIMEOUT;
use tower::ServiceExt;
use venturi::{Database, JobFilter, Limits, Priority, RawJob};

use many_jobs::result_of;
use shared::Fixture;
use venturi::r#async::migrate;

const EVIL: &str = "<script>alert(1)</script>\"'&";

struct Answer {
    status: StatusCode,
    /// Where it leads, or nothing.
    to: String,
    text: String,
}

impl Fixture {
    async fn ask(&self, request: Request<Body>) -> Answer {
        let response = self.router().oneshot(request).await.expect("it always answers");
        let status = response.status();
        let to = response.headers().get("location").map(|to| to.to_str().expect("text").to_owned());
        let policy = response.headers().get("content-security-policy").is_some();
        let body = response.into_body().collect().await.expect("a body").to_bytes();
        let text = String::from_utf8(body.to_vec()).expect("text");
        assert!(policy || !text.contains("<html"), "each page has a policy");
        Answer { status, to: to.unwrap_or_default(), text }
    }

    async fn get(&self, user: &str, page: &str) -> Answer {
        let request = Request::get(format!("/admin/queue/{page}")).header("x-user", user);
        self.ask(request.body(Body::empty()).expect("a request")).await
    }

    async fn post(&self, user: &str, page: &str, fields: &[(&str, &str)]) -> Answer {
        let request = Request::post(format!("/admin/queue/{page}")).header("x-user", user);
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let body = serde_urlencoded::to_string(fields).expect("text");
        self.ask(request.body(Body::from(body)).expect("a request")).await
    }
}

/// The value of a hidden field of a form.
fn hidden(page: &str, name: &str) -> String {
    let rest = page.split(&format!("name=\"{name}\" value=\"")).nth(1).expect("a hidden field");
    rest.split('"').next().expect("a value").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_page_shows_what_is_there_and_escapes_it() {
    let fixture = Fixture::new();
    let job = RawJob::new("mail", format!("{{\"to\":{EVIL:?}}}")).expect("a job").priority(Priority::High);
    let job = job.lane(EVIL).expect("a lane").dedup_key(EVIL).expect("a key");
    let id = fixture.queue.enqueue_raw(job).await.expect("it is stored").id;
    fixture.queue.set_limits("mail", Some(EVIL), Limits::none().per_lane(0)).await.expect("it makes sense");
    let page = format!("job?id={id}");
    for (page, says) in [
        ("overview", "mail"),
        ("jobs", "&lt;script&gt;"),
        ("jobs?kind=mail&status=pending", "mail"),
        (page.as_str(), "as many of its lane run as may run"),
        ("workers", "No worker is live"),
        ("limits", "0 per lane"),
        ("schedules", "There are no schedules"),
        ("doctor", "Doctor"),
        ("enqueue", "Payload, as JSON"),
        ("change?what=cancel&kind=mail", "<strong>1</strong>"),
    ] {
        let shown = fixture.get("ada", page).await;
        assert!(shown.status == StatusCode::OK && shown.text.contains(says), "{page}: {} {}", shown.status, shown.text);
        assert!(!shown.text.contains("<script>alert"), "{page}: {}", shown.text);
        assert!(!shown.text.contains("href=\"/"), "{page}: all links are relative");
    }
    let hidden = fixture.get("guest", &page).await.text;
    assert!(hidden.contains("The payload is hidden") && !hidden.contains("&quot;to&quot;"), "{hidden}");
    for (page, status) in [("job?id=12345", 404), ("nonsense", 404), ("jobs?status=odd", 400), ("jobs?after=odd", 400)]
    {
        assert_eq!(fixture.get("ada", page).await.status, status, "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_changes_jobs_kinds_and_limits() {
    let fixture = Fixture::new();
    let new = [("kind", "mail"), ("payload", "{}"), ("priority", "low"), ("delay", "1h"), ("lane", "x"), ("key", "")];
    let stored = fixture.post("ada", "enqueue", &new).await;
    let id = stored.to.trim_start_matches("job?id=").trim_end_matches("&done=enqueued").to_owned();
    assert!(stored.status == StatusCode::SEE_OTHER && id.parse::<i64>().is_ok(), "{} {}", stored.to, stored.text);
    for (what, done) in [("run", "ready"), ("cancel", "cancelled"), ("cancel", "ended"), ("requeue", "requeued")] {
        let changed = fixture.post("ada", "job", &[("id", &id), ("what", what)]).await;
        assert_eq!(changed.to, format!("job?id={id}&done={done}"));
        assert!(fixture.get("ada", &changed.to).await.text.contains("role=\"status\""), "{done}");
    }
    assert!(fixture.get("bo", &format!("job?id={id}")).await.text.contains("by ada"), "the journal names her");
    assert_eq!(fixture.post("ada", "kind", &[("kind", "mail"), ("to", "pause")]).await.to, "overview?done=paused");
    assert!(fixture.get("ada", "overview").await.text.contains("Resume"));
    let limits =
        [("what", "set"), ("kind", "mail"), ("per_lane", "3"), ("rate_in_all", "100/1m burst 10"), ("ordered", "yes")];
    assert_eq!(fixture.post("ada", "limits", &limits).await.to, "limits?done=changed");
    let form = fixture.get("ada", "limits?kind=mail&lane=").await.text;
    assert!(form.contains("value=\"100/1m burst 10\"") && form.contains("in order"), "{form}");
    let odd = fixture.post("ada", "limits", &[("what", "set"), ("kind", "mail"), ("rate_in_all", "many")]).await;
    assert!(odd.status == StatusCode::BAD_REQUEST && odd.text.contains("100/1m"), "{}", odd.text);
    assert!(odd.text.contains("value=\"many\""), "what was typed is still there: {}", odd.text);
    assert_eq!(fixture.post("ada", "limits", &[("what", "reset"), ("kind", "mail")]).await.to, "limits?done=changed");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_many_jobs_leaves_out_those_that_came_after_the_question() {
    let fixture = Fixture::new();
    let enqueue =
        || async { fixture.queue.enqueue_raw(RawJob::new("mail", "1").expect("a job")).await.expect("stored") };
    enqueue().await;
    enqueue().await;
    let question = fixture.get("ada", "change?what=cancel&kind=mail").await.text;
    assert!(question.contains("<strong>2</strong>"), "{question}");
    let newest = hidden(&question, "newest");
    enqueue().await;
    let fields = [("what", "cancel"), ("kind", "mail"), ("newest", &newest)];
    let done = result_of(&fixture, "change", &fields).await;
    assert!(done.contains("<strong>2</strong> cancelled"), "{done}");
    assert!(fixture.get("ada", "change?what=cancel&kind=mail").await.text.contains("<strong>1</strong>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_count_goes_on_where_the_last_request_stopped() {
    let fixture = Fixture::new();
    fixture.execute("INSERT INTO {schema}.live (kind, payload) SELECT 'mail', '1' FROM generate_series(1, 2500)");
    let first = fixture.get("ada", "change?what=cancel&kind=mail").await.text;
    assert!(first.contains("<strong>1,000+</strong>") && first.contains("Count on"), "{first}");
    let (newest, after) = (hidden(&first, "newest"), hidden(&first, "after"));
    let on = format!("change?what=cancel&kind=mail&counted=1000&newest={newest}&after={after}");
    let mut page = fixture.get("ada", &on).await.text;
    while page.contains("Count on") {
        let on = format!("counted={}&newest={newest}&after={}", hidden(&page, "counted"), hidden(&page, "after"));
        page = fixture.get("ada", &format!("change?what=cancel&kind=mail&{on}")).await.text;
    }
    assert!(page.contains("<strong>2,500</strong>"), "{page}");
    assert_eq!(hidden(&page, "named"), "2500");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_changes_that_fit_are_offered_and_jobs_are_deleted_after_a_question() {
    let fixture = Fixture::new();
    for (status, fits) in [
        ("", ["retry", "run", "cancel"].as_slice()),
        ("pending", &["retry", "run", "cancel"]),
        ("claimed", &["cancel"]),
        ("dead", &["retry", "cancel", "delete"]),
        ("completed", &["requeue", "delete"]),
    ] {
        let page = fixture.get("ada", &format!("jobs?status={status}")).await.text;
        for what in ["retry", "requeue", "run", "cancel", "delete"] {
            assert_eq!(page.contains(&format!("what={what}\"")), fits.contains(&what), "{status}: {what}");
        }
    }
    let enqueue =
        || async { fixture.queue.enqueue_raw(RawJob::new("mail", "1").expect("a job")).await.expect("stored").id };
    let (first, _) = (enqueue().await, enqueue().await);
    let id = first.to_string();
    let delete = [("id", id.as_str()), ("what", "delete")];
    assert_eq!(fixture.post("ada", "job", &delete).await.to, format!("job?id={id}&done=not_ended"));
    result_of(&fixture, "change", &[("what", "cancel"), ("newest", "9000000000000000")]).await;
    assert!(fixture.get("ada", &format!("job?id={id}")).await.text.contains("Delete it for good"));
    assert_eq!(fixture.post("ada", "job", &delete).await.to, "jobs?done=deleted");
    assert!(fixture.get("ada", "jobs?done=deleted").await.text.contains("The job is deleted"));
    assert_eq!(fixture.post("ada", "job", &delete).await.status, StatusCode::NOT_FOUND);
    let question = fixture.get("ada", "change?what=delete&status=cancelled").await.text;
    assert!(question.contains("<strong>1</strong>") && question.contains("be undone"), "{question}");
    assert_eq!(fixture.get("ada", "change?what=delete").await.status, StatusCode::BAD_REQUEST, "no status is chosen");
    let fields = [("what", "delete"), ("status", "cancelled"), ("newest", &hidden(&question, "newest"))];
    assert!(result_of(&fixture, "change", &fields).await.contains("<strong>1</strong> deleted"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_misleading_schedule_is_refused_and_one_that_skips_links_to_its_job() {
    let fixture = Fixture::new();
    let new = |times| [("new", "yes"), ("name", "sync"), ("kind", "mail"), ("times", times), ("payload", "1")];
    let wrong = fixture.post("ada", "schedule", &new("*/90 * * * *")).await;
    assert!(wrong.status == StatusCode::BAD_REQUEST && wrong.text.contains("every 90m"), "{}", wrong.text);
    fixture.post("ada", "schedule", &new("every 90m")).await;
    let job = fixture.queue.run_schedule_now("sync").await.expect("a job");
    fixture.execute("UPDATE {schema}.schedule SET overlap = false, skips_since = now()");
    let page = fixture.get("viewer", "schedules").await.text;
    assert!(page.contains(&format!("skips its occurrences until job {job} has ended")), "{page}");
    assert!(page.contains(&format!("job?id={job}\">Show job {job}")), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schedule_is_stored_changed_and_removed() {
    let fixture = Fixture::new();
    let with = |times: &'static str, more: &[(&'static str, &'static str)]| {
        let fields = [("name", "nightly"), ("kind", "mail"), ("times", times), ("zone", "Europe/Berlin")];
        [&fields, more].concat()
    };
    let new = [("new", "yes"), ("payload", "{\"a\": 1}"), ("missed", "each 4"), ("overlap", "skip"), ("lane", "x")];
    let wrong = fixture.post("ada", "schedule", &with("30 25 * * *", &new)).await;
    assert_eq!(wrong.status, StatusCode::BAD_REQUEST);
    assert!(wrong.text.contains("role=\"alert\"") && wrong.text.contains("the schedule"), "{}", wrong.text);
    for typed in ["30 25 * * *", "Europe/Berlin", "each 4", "{&quot;a&quot;: 1}"] {
        assert!(wrong.text.contains(typed), "{typed} is still there: {}", wrong.text);
    }
    assert_eq!(fixture.post("ada", "schedule", &with("30 2 * * *", &new)).await.to, "schedules?done=stored");
    let twice = fixture.post("ada", "schedule", &with("30 2 * * *", &new)).await;
    assert!(twice.status == StatusCode::BAD_REQUEST && twice.text.contains("already"), "{}", twice.text);
    let shown = fixture.get("ada", "schedule?name=nightly").await.text;
    assert!(
        shown.contains("30 2 * * *") && shown.contains("each 4") && !shown.contains("The code of a worker"),
        "{shown}"
    );
    fixture.execute("UPDATE {schema}.schedule SET declared_at = now(), revision = 1, declared = 'x'");
    assert!(fixture.get("ada", "schedule?name=nightly").await.text.contains("The code of a worker declares"));
    // A user who may not see the payload keeps it.
    assert!(!fixture.get("secretive", "schedule?name=nightly").await.text.contains("&quot;a&quot;"));
    assert_eq!(
        fixture.post("secretive", "schedule", &with("every 15m", &[("payload", "")])).await.to,
        "schedules?done=stored"
    );
    let stored = fixture.queue.schedules().await.expect("schedules").remove(0);
    assert_eq!((stored.times.as_str(), stored.payload.as_str()), ("every 15m", "{\"a\": 1}"));
    assert_eq!(fixture.get("viewer", "schedule?name=nightly").await.status, StatusCode::FORBIDDEN);
    for (done, says) in [("removed", "You have removed it"), ("none", "nothing to change")] {
        let to = fixture.post("ada", "schedules", &[("name", "nightly"), ("what", "remove")]).await.to;
        assert_eq!(to, format!("schedules?done={done}"));
        assert!(fixture.get("ada", &to).await.text.contains(says));
    }
    let late = fixture.post("secretive", "schedule", &with("every 15m", &[("payload", "")])).await;
    assert!(late.status == StatusCode::BAD_REQUEST && late.text.contains("no schedule"), "its payload is gone");
}

/// The fields that a browser sends for the form of the only schedule.
async fn form_of_schedule(fixture: &Fixture) -> BTreeMap<String, String> {
    let it = fixture.queue.schedules().await.expect("schedules").remove(0);
    let query = serde_urlencoded::to_string([("name", &it.name)]).expect("a query");
    let page = fixture.get("ada", &format!("schedule?{query}")).await.text;
    // Otherwise a browser restores old values after "Back", and they count as edits.
    assert!(page.contains("action=\"schedule\" autocomplete=\"off\""), "{page}");
    let shown = hidden(&page, "shown").replace("&amp;", "&");
    let mut fields: BTreeMap<String, String> = serde_urlencoded::from_str(&shown).expect("the fields");
    fields.values_mut().for_each(|text| text.retain(|it| it != '\n'));
    fields.extend([("shown".to_owned(), shown), ("payload".to_owned(), it.payload.replace('\n', "\r\n"))]);
    fields
}

async fn post_schedule(fixture: &Fixture, form: &BTreeMap<String, String>, edits: &[(&str, &str)]) -> Answer {
    let fields: BTreeMap<_, _> = form.iter().map(|(name, text)| (&**name, &**text)).chain(edits.to_vec()).collect();
    fixture.post("ada", "schedule", &Vec::from_iter(fields)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_of_a_schedule_changes_only_what_was_edited() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.schedule (name, kind, times, payload)
         VALUES ('nightly', 'mail', 'CRON_TZ=Asia/Tokyo 30 2 * * *', E'{\\n\"a\": 1}')",
    );
    let form = form_of_schedule(&fixture).await;
    assert_eq!([&form["times"], &form["zone"]], ["30 2 * * *", "Asia/Tokyo"]);
    let stored = async || {
        let it = fixture.queue.schedules().await.expect("schedules").remove(0);
        format!("{} in {}, {}, {:?}, {:?}, {}", it.times, it.zone, it.missed, it.overlap, it.lane, it.payload)
    };
    assert_eq!(post_schedule(&fixture, &form, &[("times", "0 3 * * *")]).await.to, "schedules?done=stored");
    assert_eq!(stored().await, "0 3 * * * in Asia/Tokyo, once, Allow, None, {\n\"a\": 1}");

    fixture.execute("UPDATE {schema}.schedule SET zone = 'Europe/Berlin', overlap = false, lane = 'x', payload = '2'");
    let wrong = post_schedule(&fixture, &form, &[("missed", "never")]).await;
    assert_eq!(wrong.status, StatusCode::BAD_REQUEST);
    assert_eq!(hidden(&wrong.text, "shown").replace("&amp;", "&"), form["shown"]);
    assert_eq!(post_schedule(&fixture, &form, &[("missed", "skip")]).await.to, "schedules?done=stored");
    assert_eq!(stored().await, "0 3 * * * in Europe/Berlin, skip, Skip, Some(\"x\"), 2");
    post_schedule(&fixture, &form, &[("payload", "3")]).await;
    assert_eq!(stored().await, "0 3 * * * in Europe/Berlin, skip, Skip, Some(\"x\"), 3");

    for change in ["UPDATE {schema}.schedule SET kind = 'other'", "DELETE FROM {schema}.schedule"] {
        fixture.execute(change);
        let late = post_schedule(&fixture, &form, &[("times", "0 4 * * *"), ("payload", "3")]).await;
        assert!(late.status == StatusCode::BAD_REQUEST && late.text.contains("removed or replaced"), "{}", late.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_repairs_a_schedule_with_a_large_payload() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.schedule (name, kind, times, missed, payload)
         VALUES ('s', 'mail', '@daily', 'each', to_json(repeat('a,', 400000)))",
    );
    let form = form_of_schedule(&fixture).await;
    assert_eq!(post_schedule(&fixture, &form, &[("missed", "once")]).await.to, "schedules?done=stored");
    let it = fixture.queue.schedules().await.expect("schedules").remove(0);
    assert_eq!((it.problem, it.payload.len()), (None, 800_002));

    // A browser drops the line end, and so sends the name of the other schedule.
    fixture.execute("INSERT INTO {schema}.schedule (name, kind, times) VALUES (E'\\ns', 'mail', '@daily')");
    let form = form_of_schedule(&fixture).await;
    let refused = post_schedule(&fixture, &form, &[("lane", "x")]).await;
    assert!(refused.status == StatusCode::BAD_REQUEST && refused.text.contains("control"), "{}", refused.text);
    assert!(fixture.queue.schedules().await.expect("schedules").iter().all(|it| it.lane.is_none()));
}

#[tokio::test(flavor = "multi_thread")]
async fn nonsense_is_answered_in_plain_words_and_what_was_typed_is_still_there() {
    let fixture = Fixture::new();
    for (page, status, says) in [
        ("job?id=abc", 400, "is not the ID of a job"),
        ("job", 400, "is not the ID of a job"),
        ("change?what=explode", 400, "makes no sense"),
        ("change", 400, "missing"),
        ("kind", 405, "only takes forms"),
    ] {
        let answer = fixture.get("ada", page).await;
        assert!(answer.status == status && answer.text.contains("role=\"alert\""), "{page}: {}", answer.text);
        assert!(answer.text.contains(says) && answer.text.contains("<nav"), "{page}: {}", answer.text);
    }
    for page in ["job", "kind", "lane", "limits", "schedules", "change", "enqueue", "schedule"] {
        let answer = fixture.post("ada", page, &[]).await;
        assert!(answer.status.is_client_error() && answer.text.contains("role=\"alert\""), "{page}: {}", answer.text);
    }
    let job = [("kind", "mail"), ("payload", "{not json"), ("delay", "5m")];
    let wrong = fixture.post("ada", "enqueue", &job).await.text;
    assert!(wrong.contains("is not JSON") && wrong.contains("{not json") && wrong.contains("value=\"5m\""), "{wrong}");
    fixture.execute("SELECT {schema}.enqueue('chat')");
    let half = r#""abc \ud83d""#;
    let (job, signal) = ([("kind", "mail"), ("payload", half)], [("id", "1"), ("name", "paid"), ("value", half)]);
    for wrong in [fixture.post("ada", "enqueue", &job).await, fixture.post("ada", "signal", &signal).await] {
        assert!(wrong.status == 400 && wrong.text.contains("half of a character"), "{}", wrong.text);
    }
    let unknown = fixture.get("ada", &format!("schedule?name={}", "x".repeat(5_000))).await.text;
    assert!(unknown.contains("(5000 bytes). It may have been removed"), "{unknown}");
    let pause = fixture.post("ada", "kind", &[("kind", "typo"), ("to", "pause")]).await.to;
    assert!(fixture.get("ada", &pause).await.text.contains("no job of this kind yet"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_without_tables_or_rights_says_what_to_do_and_recovers() {
    let fixture = Fixture::empty("recovers");
    let missing = fixture.get("ada", "overview").await;
    assert!(missing.status == 503 && missing.text.contains("Run `venturi migrate`"), "{}", missing.text);
    assert!(missing.text.contains("data-refreshes"), "it tries again: {}", missing.text);
    migrate(&fixture.database("")).await.expect("tables");
    assert_eq!(fixture.get("ada", "overview").await.status, StatusCode::OK);

    fixture.execute("CREATE ROLE {schema}_guest");
    let guest = fixture.over(&fixture.database(&format!("-c role={}_guest", fixture.schema)), TIMEOUT);
    let refused = guest.get("ada", "jobs").await;
    assert!(refused.status == 503 && refused.text.contains("lacks a privilege"), "{}", refused.text);
    fixture.execute(
        "GRANT USAGE ON SCHEMA {schema} TO {schema}_guest; GRANT SELECT ON ALL TABLES IN SCHEMA {schema} TO {schema}_guest",
    );
    assert_eq!(guest.get("ada", "jobs").await.status, StatusCode::OK);
    let refused = guest.post("ada", "kind", &[("kind", "mail"), ("to", "pause")]).await;
    assert!(refused.status == 503 && refused.text.contains("those of an operator"), "{}", refused.text);
    assert!(!refused.text.contains("data-refreshes"), "a form is not sent twice: {}", refused.text);
    fixture.execute("DROP OWNED BY {schema}_guest; DROP ROLE {schema}_guest");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_is_away_is_named() {
    let fixture = Fixture::new();
    let nowhere = Database::new("postgres://127.0.0.1:1/nowhere?connect_timeout=1").expect("settings");
    let away = fixture.over(&nowhere, Duration::from_secs(1));
    let answer = away.get("ada", "overview").await;
    assert!(answer.status == 503 && answer.text.contains("The database does not respond"), "{}", answer.text);
    assert!(answer.text.contains("tries again by itself"), "{}", answer.text);
    let unsure = away.post("ada", "change", &[("what", "cancel"), ("newest", "9"), ("asked_at", "1")]).await.text;
    assert!(unsure.contains("See whether it has begun"), "{unsure}");
    let found = fixture.get("ada", &format!("change?what=cancel&run={}", hidden(&unsure, "run"))).await;
    assert!(found.status == 404 && found.text.contains("Its form has not arrived"), "{}", found.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn viewers_strangers_and_other_sites_change_nothing() {
    let fixture = Fixture::new();
    let pause = [("kind", "mail"), ("to", "pause")];
    let refused = fixture.post("viewer", "kind", &pause).await;
    assert!(refused.status == StatusCode::FORBIDDEN && refused.text.contains("not change"), "{}", refused.text);
    assert!(!fixture.get("viewer", "overview").await.text.contains("method=\"post\""), "it has no buttons");
    let stranger = Request::get("/admin/queue/overview").body(Body::empty()).expect("a request");
    let refused = fixture.ask(stranger).await;
    assert!(refused.status == StatusCode::FORBIDDEN && !refused.text.contains("Overview"), "{}", refused.text);
    let foreign = Request::post("/admin/queue/kind").header("x-user", "ada").header("sec-fetch-site", "cross-site");
    let foreign = foreign.header("content-type", "application/x-www-form-urlencoded");
    let refused = fixture.ask(foreign.body(Body::from("kind=mail&to=pause")).expect("a request")).await;
    assert!(refused.status == StatusCode::FORBIDDEN && refused.text.contains("another site"), "{}", refused.text);
    assert!(fixture.queue.paused_kinds().await.expect("an answer").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_address_leads_to_the_overview_under_any_path() {
    let fixture = Fixture::new();
    let first = Request::get("/admin/queue").header("x-user", "ada").body(Body::empty()).expect("a request");
    assert_eq!(fixture.ask(first).await.to, "queue/overview");
    assert_eq!(fixture.get("ada", "").await.to, "overview", "with a slash behind the path");
    let nested = axum::Router::new().nest("/queue", venturi_web::router(fixture.queue.clone(), shared::access));
    let page = Request::get("/queue/overview").header("x-user", "ada").body(Body::empty()).expect("a request");
    assert_eq!(nested.oneshot(page).await.expect("an answer").status(), StatusCode::OK);
    let style = Request::get("/admin/queue/style.css").body(Body::empty()).expect("a request");
    assert_eq!(fixture.ask(style).await.status, StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_for_limits_keeps_what_it_did_not_show() {
    let fixture = Fixture::new();
    let store = async |kind, limits| fixture.queue.set_limits(kind, None, limits).await.expect("they make sense");
    let set = async |kind: &str, lane: &str, typed: &[(&str, &str)]| {
        let fields = [&[("what", "set"), ("kind", kind), ("lane", lane)], typed].concat();
        assert_eq!(fixture.post("ada", "limits", &fields).await.to, "limits?done=changed");
        let mut all = fixture.queue.limits().await.expect("a list").into_iter();
        all.find(|it| it.kind == kind && it.lane.as_deref().unwrap_or_default() == lane).expect("limits").limits
    };
    let strict = || Limits::none().ordered().on_dead(venturi::OnDead::Stop);
    store("pay", strict()).await;
    assert_eq!(set("pay", "", &[("in_all", "40")]).await, strict().in_all(40));

    // A lane has the limits that its kind gives it, and then its own.
    store("sync", strict().per_lane(2)).await;
    let slow = set("sync", "acme", &[("rate_per_lane", "5/1s")]).await;
    assert!(slow.per_lane == Some(2) && slow.rate_per_lane.is_some(), "{slow}");
    assert_eq!(set("sync", "acme", &[("per_lane", "3")]).await, slow.per_lane(3));

    let shown = hidden(&fixture.get("ada", "limits?kind=pay").await.text, "shown").replace("&amp;", "&");
    let unordered = [("shown", &*shown), ("in_all", "40")];
    assert_eq!(set("sync", "", &unordered).await, strict().per_lane(2).in_all(40), "it has shown another kind");
    store("pay", strict().per_lane(7).in_all(50)).await;
    assert_eq!(set("pay", "", &unordered).await, Limits::none().per_lane(7).in_all(50), "these were set meanwhile");
    assert_eq!(set("pay", "", &[("shown", &shown)]).await, Limits::none().per_lane(7), "a field was emptied");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cleared_field_returns_to_the_limit_of_the_kind_or_the_code_and_lifts_none() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.limits (kind, declared, per_lane) VALUES ('sync', true, 2);
         INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('sync', 'acme', 10)",
    );
    let clear = async |lane: &str| {
        let form = fixture.get("ada", &format!("limits?kind=sync&lane={lane}")).await.text;
        let shown = hidden(&form, "shown").replace("&amp;", "&");
        fixture.post("ada", "limits", &[("what", "set"), ("kind", "sync"), ("lane", lane), ("shown", &shown)]).await
    };
    assert_eq!(clear("acme").await.to, "limits?done=changed");
    for lane in ["acme", ""] {
        assert!(clear(lane).await.text.contains("would still apply"), "{lane}");
    }
    let all = fixture.queue.limits().await.expect("a list");
    assert!(matches!(&all[..], [only] if only.declared && only.limits.per_lane == Some(2)), "{all:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_for_a_new_job_replaces_a_pending_one_only_in_a_kind_that_replaces() {
    let fixture = Fixture::new();
    let new = |payload| [("kind", "pay"), ("payload", payload), ("key", "k")];
    fixture.post("ada", "enqueue", &new("1")).await;
    assert_eq!(fixture.post("ada", "enqueue", &new("2")).await.to, "job?id=2&done=enqueued");
    fixture.execute(REPLACES);
    let third = fixture.post("ada", "enqueue", &new("\"third payload\"")).await;
    assert_eq!(third.to, "job?id=2&done=replaced");
    let page = fixture.get("ada", &third.to).await.text;
    assert!(page.contains("third payload") && page.contains("has got the new payload"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_for_a_new_job_asks_for_the_key_of_a_unique_kind() {
    let fixture = Fixture::new();
    fixture.execute(REPLACES);
    fixture.execute("UPDATE {schema}.policy SET is_unique = true");
    let new = |key| [("kind", "pay"), ("accepted_kind", "pay"), ("payload", "1"), ("unique_key", key)];
    let refused = fixture.post("ada", "enqueue", &new("")).await.text;
    assert!(refused.contains("has a unique key"), "{refused}");
    assert_eq!(fixture.post("ada", "enqueue", &new("7")).await.to, "job?id=1&done=enqueued");
    let again = fixture.post("ada", "enqueue", &new("7")).await;
    let page = fixture.get("ada", &again.to).await.text;
    assert!(again.to.starts_with("job?id=1&") && page.contains("so nothing was enqueued"), "{page}");
}

const REPLACES: &str = "INSERT INTO {schema}.policy (kind, delays, least_delay, jitter, on_cancel, replaces)
    VALUES ('pay', '{1}', 1, 0, false, true)";

#[tokio::test(flavor = "multi_thread")]
async fn of_ticked_dead_jobs_with_one_key_all_come_back_or_only_the_newest() {
    for (replaces, pending) in [(false, 2), (true, 1)] {
        let fixture = Fixture::new();
        if replaces {
            fixture.execute(REPLACES);
        }
        fixture.execute(
            "INSERT INTO {schema}.finished (id, kind, dedup_key, payload, created_at, visible_at,
               run_count, failure_count, priority, status, outcome, claimed_by)
             SELECT nextval('{schema}.job_id'), 'pay', 'k', '1', now(), now(), 1, 1, 1, 4, 4, 'w'
             FROM generate_series(1, 2)",
        );
        fixture.post("ada", "ticked", &[("id", "1"), ("id", "2"), ("what", "retry")]).await;
        let jobs = fixture.queue.jobs(JobFilter::new().status(venturi::JobStatus::Pending)).await;
        let ids = Vec::from_iter(jobs.expect("jobs").jobs.iter().map(|job| job.id.get()));
        assert_eq!(ids, [2, 1][..pending]);
    }
}

async fn family() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../family.sql"));
    fixture
}

#[tokio::test(flavor = "multi_thread")]
async fn a_workflow_shows_its_family_and_all_its_waits_as_text() {
    let fixture = family().await;
    let waits = "the signal <code>paid</code>, or the signal <code>&quot;&gt;&lt;script&gt;alert(1)&lt;/script&gt;</code>, \
                 or the children <code>parts</code>";
    for (page, says) in [
        ("job?id=1", waits),
        ("job?id=1", "<a href=\"jobs?parent=1\">0 of 2 done</a>"),
        ("job?id=2", "<a href=\"job?id=1\">Job 1</a>"),
        ("job?id=4", "End the sleep “night”…"),
        ("job?id=4", "<dt>Due</dt>"),
        ("jobs", waits),
        ("jobs", "Waits for the end of the sleep <code>night</code>"),
        ("jobs?parent=1", "\"Parent\"><a href=\"job?id=1\">1</a></td>"),
    ] {
        let shown = fixture.get("ada", page).await.text;
        assert!(shown.contains(says) && !shown.contains("<script>alert"), "{page}: {says}: {shown}");
    }
    assert!(!fixture.get("ada", "job?id=1").await.text.contains("<dt>Due</dt>"));
    fixture.post("ada", "job", &[("id", "1"), ("what", "cancel")]).await;
    assert!(!fixture.get("ada", "job?id=1").await.text.contains("<dt>Due</dt>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_awaited_signal_has_a_form() {
    let fixture = family().await;
    let forms = async |user| fixture.get(user, "job?id=1").await.text.matches("action=\"signal\"").count();
    assert_eq!((forms("ada").await, forms("viewer").await), (2, 0));
    let second = [("id", "1"), ("name", "\"><script>alert(1)</script>"), ("value", "true")];
    assert_eq!(fixture.post("ada", "signal", &second).await.to, "job?id=1&done=signalled");
    assert_eq!(forms("ada").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repair_is_previewed_first_and_names_stay_text() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    let page = fixture.get("ada", "job?id=11").await.text;
    assert!(page.contains("repair?id=11&amp;children=on") && page.contains("Signals that it has not read"), "{page}");
    assert!(!fixture.get("viewer", "job?id=11").await.text.contains("repair"));
    let preview = fixture.get("ada", "repair?id=11&step=%3Cb%3Echarge").await.text;
    assert!(preview.contains("<code>&lt;b&gt;charge</code>") && !preview.contains("<b>"), "{preview}");
    assert_eq!(fixture.get("ada", "repair?id=11&step=charge").await.status, StatusCode::BAD_REQUEST);
    let with_children = [("id", "11"), ("children", "on")];
    assert_eq!(fixture.post("viewer", "repair", &with_children).await.status, StatusCode::FORBIDDEN);
    assert_eq!(fixture.post("ada", "repair", &with_children).await.to, "job?id=11&done=requeued_family");
    assert!(fixture.get("ada", "job?id=11").await.text.contains("0 of 1 done</a>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_workflow_is_replayed_or_gets_a_series() {
    let fixture = family().await;
    assert_eq!(fixture.post("ada", "job", &[("id", "4"), ("what", "replay")]).await.to, "job?id=4&done=replayed");
    let done = result_of(&fixture, "change", &[("what", "replay"), ("newest", "5")]).await;
    assert!(done.contains("<strong>1</strong> ready for a replay"), "{done}");
    for _ in 0..2 {
        let pushed = [("id", "1"), ("name", "paid"), ("value", "7"), ("push", "on")];
        assert_eq!(fixture.post("ada", "signal", &pushed).await.to, "job?id=1&done=signalled");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_many_children_keeps_their_parent() {
    let fixture = family().await;
    let list = fixture.get("ada", "jobs?parent=1").await.text;
    assert!(list.contains("change?parent=1&amp;what=cancel") && !list.contains("job?id=5"), "{list}");
    let question = fixture.get("ada", "change?parent=1&what=cancel").await.text;
    assert!(question.contains("<strong>2</strong>") && question.contains("whose parent is job 1"), "{question}");
    let (newest, parent) = (hidden(&question, "newest"), hidden(&question, "parent"));
    let cancel = async |parent: &str| {
        fixture.post("ada", "change", &[("what", "cancel"), ("newest", &newest), ("parent", parent)]).await
    };
    for odd in ["one", " ", "1.0"] {
        assert_eq!(cancel(odd).await.status, StatusCode::BAD_REQUEST, "{odd:?}");
    }
    let done = result_of(&fixture, "change", &[("what", "cancel"), ("newest", &newest), ("parent", &parent)]).await;
    assert!(done.contains("<strong>2</strong> cancelled") && done.contains("jobs?parent=1"), "{done}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_signal_is_sent_by_kind_and_once_key() {
    let fixture = Fixture::new();
    let job = RawJob::new("order", "1").expect("a job").once(EVIL, Duration::from_secs(3_600)).expect("a key");
    fixture.queue.enqueue_raw(job).await.expect("it is stored");
    let send = async |user: &str, kind: &str, value: &str| {
        fixture.post(user, "signal_key", &[("kind", kind), ("key", EVIL), ("name", "paid"), ("value", value)]).await
    };
    assert_eq!(send("viewer", "order", "1").await.status, StatusCode::FORBIDDEN);
    assert_eq!(fixture.get("viewer", "signal_key").await.status, StatusCode::FORBIDDEN);
    for (kind, value, status) in [("mail", "1", 404), ("order", "yes", 400)] {
        let refused = send("ada", kind, value).await;
        assert_eq!(refused.status, status);
        assert!(
            refused.text.contains("value=\"&lt;script") && !refused.text.contains("<script>alert"),
            "{}",
            refused.text
        );
    }
    let to = send("ada", "order", "1").await.to;
    assert_eq!(to, "signal_key?done=signalled_key");
    assert!(fixture.get("ada", &to).await.text.contains("role=\"status\""));
}

#[tokio::test(flavor = "multi_thread")]
async fn hidden_payloads_are_neither_listed_nor_searched_nor_shown_as_results() {
    let fixture = Fixture::new();
    fixture.execute(&include_str!("../example.sql").replace("venturi.", "{schema}."));
    for (page, secret) in [
        ("jobs", "ada@example.org"),
        ("search?text=300000", "ada@example.org"),
        ("search?text=ada", "job?id=300000"),
        ("job?id=300000", "receipt-4711"),
        ("job?id=300000", "<code>true</code>"),
    ] {
        assert!(fixture.get("viewer", page).await.text.contains(secret), "{page}");
        let hidden = fixture.get("guest", page).await;
        assert!(hidden.status == StatusCode::OK && !hidden.text.contains(secret), "{page}: {}", hidden.text);
    }
    assert!(fixture.get("guest", "search?text=bolt").await.text.contains("sync_account"), "lanes are searched");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_ticked_jobs_are_changed_and_no_sleep_is_ended() {
    let fixture = family().await;
    let done = fixture.post("ada", "ticked", &[("id", "4"), ("id", "5"), ("what", "run")]).await.text;
    assert!(done.contains("Job 4</a> keeps waiting") && done.contains("Job 5</a> is ready"), "{done}");
    for wrong in
        [&[("what", "cancel")][..], &[("id", "2"), ("id", "x"), ("what", "cancel")], &[("id", "2"), ("what", "delete")]]
    {
        assert_eq!(fixture.post("ada", "ticked", wrong).await.status, StatusCode::BAD_REQUEST, "{wrong:?}");
    }
    let jobs = fixture.queue.jobs(JobFilter::new()).await.expect("jobs").jobs;
    let states = Vec::from_iter(jobs.iter().filter_map(|job| job.pending_state).map(|state| state.as_str()));
    assert_eq!(states, ["ready", "sleeping", "delayed", "delayed", "waiting"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_healthy_kind_stays_in_the_overview_and_the_last_minute_includes_the_present() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.throughput VALUES (now() - interval '20 min', 'welcome', 1, 0, 0), (now() - interval '5 h', 'nightly', 4, 0, 0);
         INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ('w', '1', '{idle}', now() + interval '1 h');
         INSERT INTO {schema}.declaration (kind, worker, names) VALUES ('idle', 'w', '{idle}');
         INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by)
         SELECT i, now(), now(), 1, 0, 1, 3, 3, 'busy', 'w' FROM generate_series(1, 21) i",
    );
    let page = fixture.get("ada", "overview").await.text;
    assert!(page.contains("kind=welcome") && page.contains("kind=idle") && !page.contains("nightly"), "{page}");
    assert!(page.contains("Finished last minute</a></dt><dd>21<"), "{page}");
    assert!(fixture.get("ada", "overview?period=day").await.text.contains("Runs in the last day: 5 completed"));
}
