//! The questions of the person on call: what is slow, whom a failure hits, whether a backlog is real, and how to erase a customer.

use axum::http::StatusCode;
use venturi::JobFilter;

use super::at_work::has_in_order;
use super::many_jobs::result_of;
use super::shared::Fixture;

async fn on_call() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../on_call.sql"));
    fixture
}

async fn jobs(fixture: &Fixture) -> usize {
    fixture.queue.jobs(JobFilter::new()).await.expect("jobs").jobs.len()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_kind_that_has_become_slow_comes_first_and_has_charts() {
    let fixture = on_call().await;
    has_in_order(
        &fixture.get("guest", "times").await.text,
        &["send_email", "8.0× slower", "560ms", "604ms", "archive", "70ms"],
    );
    let day = fixture.get("guest", "times?kind=send_email&period=day").await.text;
    has_in_order(
        &day,
        &[
            "workers started",
            "<path class=\"start\" d=\"M5",
            "median 560ms, p95 604ms, runs 100",
            "Runs by their time",
            "9,100",
        ],
    );
    assert!(fixture.get("guest", "times?kind=none").await.text.contains("No run of this kind"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failure_names_its_lanes_and_a_backlog_behind_a_limit_is_held_back() {
    let fixture = on_call().await;
    let failures = fixture.get("ada", "failures").await.text;
    has_in_order(&failures, &["north</a>: 2", "south</a>: 1", "lane=south&amp;error=status+503&amp;what=retry"]);
    let question = fixture.get("ada", "change?kind=upload&state=retrying&lane=south&error=status+503&what=retry").await;
    assert!(question.text.contains("<strong>1</strong>"), "{}", question.text);
    has_in_order(&fixture.get("ada", "limits").await.text, &["Retrying", "upload", "north", ">0<", ">0<", ">2<"]);
    has_in_order(&fixture.get("ada", "overview").await.text, &["Retrying</a></dt><dd>3<", "Oldest due", "held back"]);
    assert_eq!(fixture.get("ada", "jobs?state=scheduled").await.text.matches("job?id=").count(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_is_erased_only_by_an_operator_who_types_its_name() {
    let fixture = on_call().await;
    let fields = |confirmed| [("lane", "north"), ("confirmed", confirmed)];
    assert!(fixture.get("ada", "erase?lane=north").await.text.contains("Erase it for good"));
    assert!(!fixture.get("viewer", "erase?lane=north").await.text.contains("Erase it for good"));
    assert_eq!(fixture.get("ada", "erase?lane=").await.status, StatusCode::BAD_REQUEST);
    assert_eq!(fixture.get("ada", "erase?lane=north&so_far=x").await.status, StatusCode::BAD_REQUEST);
    assert_eq!(fixture.post("ada", "erase", &[]).await.status, StatusCode::BAD_REQUEST);
    assert_eq!(fixture.post("ada", "erase", &fields("south")).await.status, StatusCode::BAD_REQUEST);
    assert_eq!(fixture.post("viewer", "erase", &fields("north")).await.status, StatusCode::FORBIDDEN);
    assert_eq!(jobs(&fixture).await, 4);

    let page = result_of(&fixture, "erase", &fields("north")).await;
    has_in_order(&page, &["<h1>The lane is erased</h1>", "<strong>3</strong>: 1 of crawl, 2 of upload"]);
    assert_eq!(jobs(&fixture).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_of_1000_bytes_is_found_and_erased() {
    let fixture = Fixture::new();
    let lane = &*"x".repeat(1_000);
    fixture.execute("SELECT {schema}.enqueue('mail', lane => repeat('x', 1000), dedup_key => repeat('k', 1000))");
    assert_eq!(fixture.get("ada", &format!("jobs?lane={lane}")).await.text.matches("job?id=").count(), 1);
    let page = result_of(&fixture, "erase", &[("lane", lane), ("confirmed", lane)]).await;
    has_in_order(&page, &["<h1>The lane is erased</h1>", "1 of mail"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_of_a_mistyped_or_a_shared_lane_is_no_success() {
    let fixture = on_call().await;
    fixture.execute("UPDATE {schema}.live SET lane = '/customer/south' WHERE lane = 'south'");
    for (lane, says) in [("North", "<h1>Nothing was found</h1>"), ("south", "erase?lane=%2Fcustomer%2Fsouth")] {
        let fields = [("lane", lane), ("confirmed", lane)];
        let page = result_of(&fixture, "erase", &fields).await;
        assert!(page.contains(says) && !page.contains("<h1>The lane is erased</h1>"), "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_page_that_shows_the_cancel_of_a_dead_job_can_retry_it() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    let form = |what, seen| [("id", "11"), ("what", what), ("seen", seen)];
    assert_eq!(fixture.post("ada", "job", &form("cancel", "dead.2")).await.status, StatusCode::SEE_OTHER);
    has_in_order(&fixture.get("ada", "job?id=11").await.text, &["badge dead", "badge cancelled", "Undo the cancel"]);
    assert_eq!(fixture.post("ada", "job", &form("retry", "dead.2")).await.status, StatusCode::CONFLICT);
    let ticked = fixture.post("ada", "ticked", &[("id", "11"), ("what", "retry")]).await.text;
    assert!(ticked.contains("stays dead, because it was cancelled"), "{ticked}");
    fixture.post("ada", "job", &form("retry", "dead.2.cancelled")).await;
    let pending = fixture.queue.jobs(JobFilter::new().status(venturi::JobStatus::Pending)).await;
    assert_eq!(pending.expect("jobs").jobs.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn ticked_jobs_are_retried_in_order_and_only_if_they_still_have_their_keys() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    fixture.execute(
        "UPDATE {schema}.finished SET kind = 'import', parent = NULL, unique_key = 'ada';
         INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('import', 'ada', 12, now())",
    );
    let ticked = fixture.post("ada", "ticked", &[("id", "12"), ("id", "11"), ("what", "retry")]).await.text;
    has_in_order(&ticked, &["Job 11</a> stays as it is", "Job 12</a> is pending again"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_page_names_an_abandoned_job_and_only_an_operator_frees_it() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.limits (kind, per_lane) VALUES ('push', 1);
         SELECT {schema}.enqueue('push', '1', lane => 'git'), {schema}.enqueue('push', '2', lane => 'git');
         UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = '<w>', claimed_at = now(),
           claim_expires_at = now() + interval '15 min' WHERE id = 1",
    );
    for (page, says) in [
        ("overview", "1 abandoned"),
        ("workers", "The worker &lt;w&gt; is no longer live"),
        ("job?id=1", "End its leases"),
        ("job?id=2", "an abandoned job"),
    ] {
        has_in_order(&fixture.get("ada", page).await.text, &[says]);
    }
    assert_eq!(fixture.post("viewer", "workers", &[("worker", "<w>")]).await.status, StatusCode::FORBIDDEN);
    assert_eq!(fixture.post("ada", "workers", &[("worker", "<w>")]).await.status, StatusCode::SEE_OTHER);
    assert_eq!(
        fixture.queue.recover_stale_after(std::time::Duration::ZERO).await.expect("it is recovered").repended,
        1
    );
}
