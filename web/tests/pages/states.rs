//! The states of jobs: their words, their tabs, and the numbers that lead to them.

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;
use tower::ServiceExt;

use super::at_work::has_in_order;
use super::shared::Fixture;

fn crowded() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../crowded.sql"));
    fixture
}

fn between<'a>(text: &'a str, before: &str, after: &str) -> &'a str {
    text.split_once(before).and_then(|(_, rest)| rest.split_once(after)).expect("both marks").0
}

/// The links to lists of jobs that show a number, each with that number.
fn numbers(page: &str) -> Vec<(String, usize)> {
    let number = |link: &str| {
        let (address, rest) = link.split_once('"')?;
        let rest = rest.replacen("</a></dt><dd>", "", 1);
        let text = rest.split_once("</a>")?.0.split("</d").next()?;
        let digits = text.rsplit('>').next()?.trim_start_matches(|it: char| it.is_alphabetic() || it == ' ');
        Some((format!("jobs?{}", address.replace("&amp;", "&")), digits.parse().ok()?))
    };
    page.split("href=\"jobs?").skip(1).filter_map(number).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_number_leads_to_exactly_its_jobs() {
    let fixture = crowded();
    for (page, at_least) in [("overview", 40), ("jobs", 7), ("jobs?kind=send_mail_3&state=ready", 7)] {
        let numbers = numbers(&fixture.get("ada", page).await.text);
        assert!(numbers.len() >= at_least, "{page}: {numbers:?}");
        for (list, jobs) in numbers {
            assert_eq!(fixture.get("ada", &list).await.text.matches("Tick job").count(), jobs, "{page}: {list}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_state_has_one_word_and_old_addresses_keep_their_meaning() {
    let fixture = crowded();
    for (query, jobs, tab, words) in [
        ("status=claimed", 6, "Running", "running jobs"),
        ("status=running", 6, "Running", "running jobs"),
        ("state=delayed", 6, "Scheduled", "scheduled jobs"),
        ("status=pending&state=retrying", 12, "Retrying", "retrying jobs"),
        ("state=scheduled", 24, "due later", "jobs due later"),
    ] {
        let page = fixture.get("ada", &format!("jobs?{query}")).await.text;
        assert_eq!(page.matches("Tick job").count(), jobs, "{query}");
        assert_eq!(between(&page, "aria-current=\"true\"><span>", "<"), tab);
        assert_eq!(between(&page, "Change all ", "<"), words);
        assert!([">claimed<", ">delayed<", ">pending<"].iter().all(|word| !page.contains(word)), "{page}");
    }
    let question = fixture.get("ada", "change?what=cancel&status=running").await.text;
    assert!(question.contains("<strong>6</strong> jobs fit: running jobs."), "{question}");
    assert_eq!(fixture.get("ada", "jobs?finished_since=noon").await.status, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_reads_times_as_the_cli_does() {
    let fixture = crowded();
    let jobs_since = async |time: &str| {
        let page = fixture.get("ada", &format!("jobs?finished_since={time}")).await;
        assert_eq!(page.status, 200, "{time}: {}", page.text);
        page.text.matches("Tick job").count()
    };
    let all = jobs_since("1970-01-01+00:00:00").await;
    assert!(all > 0);
    for time in ["0000-01-01", "1999-01-31+14:05:00+UTC", "1999-01-31T14:05%2B02"] {
        assert_eq!(jobs_since(time).await, all, "{time}");
    }
    assert_eq!(jobs_since("9999-12-31T23:59:59.999Z").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_offers_the_changes_that_can_reach_its_jobs() {
    let fixture = crowded();
    let all = fixture.get("ada", "jobs?kind=send_mail_3").await.text;
    for link in [
        "change?kind=send_mail_3&amp;state=retrying&amp;what=retry\">Retry the retrying…",
        "change?kind=send_mail_3&amp;what=retry\">Retry the dead…",
    ] {
        assert!(all.contains(link), "{all}");
    }
    for (state, is_offered) in [("delayed", true), ("retrying", true), ("ready", false), ("waiting+or+sleeping", false)]
    {
        let page = fixture.get("ada", &format!("jobs?state={state}")).await.text;
        assert_eq!(page.contains("Run now…"), is_offered, "{state}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tabs_keep_the_filters_and_say_what_they_count() {
    let fixture = crowded();
    let plain = fixture.get("ada", "jobs?kind=send_mail_3").await.text;
    assert!(!plain.contains("The tabs count") && plain.contains("<details class=\"more\">"), "{plain}");
    has_in_order(&plain, &["<datalist id=\"kinds\">", "\"send_mail_4\"", "<datalist id=\"lanes\">", "\"acme-0\""]);
    let narrow = fixture.get("ada", "jobs?kind=send_mail_3&key=k&state=ready").await.text;
    has_in_order(&narrow, &["<details class=\"more\" open>", "jobs?kind=send_mail_3&amp;status=dead&amp;key=k"]);
    assert!(narrow.contains("The tabs count all jobs of send_mail_3,"), "{narrow}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_number_that_may_be_wrong_says_so() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.live (kind, state, run_count, failure_count, visible_at)
         SELECT 'failing', 1, 1, 1, now() + interval '1 hour' FROM generate_series(1, 1200);
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
         SELECT id, 1, 6, 'w', 'no' FROM {schema}.live;
         SELECT {schema}.enqueue('failing', '1')",
    );
    has_in_order(&fixture.get("ada", "jobs").await.text, &["Ready", ">~1<", "Retrying", ">1,000+<"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tabs_show_a_change_of_the_user_at_once() {
    async fn send(router: &Router, request: axum::http::request::Builder, form: &'static str) -> String {
        let request = request.header("x-user", "ada").header("content-type", "application/x-www-form-urlencoded");
        let response = router.clone().oneshot(request.body(Body::from(form)).expect("a request")).await;
        let body = response.expect("an answer").into_body().collect().await.expect("a body");
        String::from_utf8_lossy(&body.to_bytes()).into_owned()
    }
    let fixture = crowded();
    let router = fixture.router();
    let dead = async || {
        let page = send(&router, Request::get("/admin/queue/jobs"), "").await;
        between(between(&page, "<span>Dead</span>", "</a>"), "value=\"", "\"").to_owned()
    };
    assert_eq!(dead().await, "6");
    send(&router, Request::post("/admin/queue/job"), "id=1000015&what=delete").await;
    assert_eq!(dead().await, "5");
}
