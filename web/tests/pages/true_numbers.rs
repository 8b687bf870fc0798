//! Each number is true, or says how it may be wrong.

use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;
use serde::{Deserialize, Serialize};
use test_support::wait::TIMEOUT;
use tower::ServiceExt;
use venturi::r#async::prelude::*;
use venturi::workflow::Attempts;
use venturi::{Backoff, JobFilter, JobStatus, PendingState, RequeueOptions};

use super::at_work::has_in_order;
use super::shared::{Fixture, access};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order", attempts_in_a_row = 1)]
enum Order {
    Passes,
    Sleeps,
    StepIsRetried,
    IsDeclined,
}

async fn order(task: Order, context: &mut Context) -> Result<(), TaskError> {
    let decline = || async { Err::<(), _>(TaskError::from(std::io::Error::other("the card was declined"))) };
    match task {
        Order::Passes => {}
        Order::Sleeps => context.sleep("night", HOUR).await?,
        Order::StepIsRetried => {
            let attempts = Attempts::at_most(5).backoff(Backoff::exponential(HOUR, HOUR));
            context.step_with("charge", attempts, decline).await??;
        }
        Order::IsDeclined => {
            context.step("reserve", || async { Ok::<_, TaskError>("shelf B4".to_owned()) }).await?;
            context.signal::<String>("approved", HOUR).await?;
            context.step_with("charge", Attempts::at_most(1), decline).await??;
        }
    }
    Ok(())
}

/// Runs a worker until each job has ended a run.
async fn work(fixture: &Fixture) {
    let worker = Worker::recommended(()).database(fixture.database("-c search_path=public")).spawner(tokio::spawn);
    let worker = worker.register_fn(order).build().expect("a worker");
    let is_left = async |filter| !fixture.queue.jobs(filter).await.expect("jobs").jobs.is_empty();
    let all_have_run = async {
        while is_left(JobFilter::new().state(PendingState::Ready)).await
            || is_left(JobFilter::new().status(JobStatus::Claimed)).await
        {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(TIMEOUT, worker.run_until(all_have_run)).await.expect("in time").expect("a clean stop");
}

async fn timeline(fixture: &Fixture, user: &str, job: impl std::fmt::Display) -> String {
    let page = fixture.get(user, &format!("job?id={job}")).await.text;
    assert!(!page.contains("(forgotten, entry") && !page.contains("&quot;was&quot;"), "{page}");
    page.split_once("id=\"timeline\"").expect("a timeline").1.to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_repair_the_timeline_shows_what_the_forgotten_entries_were() {
    let fixture = Fixture::new();
    let job = fixture.queue.enqueue(Order::IsDeclined).await.expect("it is stored").id;
    fixture.execute(&format!("SELECT {{schema}}.signal({job}, 'approved', '\"by bo\"')"));
    work(&fixture).await;
    let repair = RequeueOptions::new().from_step("reserve");
    fixture.queue.requeue_workflow(job, repair).await.expect("it is repaired");

    let shown = timeline(&fixture, "ada", job).await;
    for row in [
        ["step &quot;reserve&quot;<", "badge forgotten", "<code>&quot;shelf B4&quot;</code>"],
        ["signal &quot;approved&quot;<", "badge forgotten", "<code>&quot;by bo&quot;</code>"],
        ["step &quot;charge&quot;, attempt 1<", "badge failed", "the card was declined"],
    ] {
        let found = shown.split("<tr").find(|it| row.iter().all(|text| it.contains(text)));
        assert!(found.is_some(), "no {row:?} in {shown}");
    }
    assert!(!shown.contains("badge done") && !shown.contains("(taken)"), "{shown}");
    let hidden = timeline(&fixture, "guest", job).await;
    assert!(hidden.contains("the card was declined") && !hidden.contains("shelf B4"), "{hidden}");

    // The job has no step left from which it could be repaired.
    fixture.queue.cancel(job).await.expect("it is cancelled");
    assert!(!fixture.get("ada", &format!("job?id={job}")).await.text.contains("name=\"step\""));
}

#[tokio::test(flavor = "multi_thread")]
async fn forgotten_children_and_the_entries_of_an_older_repair_keep_their_names() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    fixture.queue.requeue_workflow(JobId::from(11), RequeueOptions::new().from_step("pages")).await.expect("a repair");
    fixture.execute(
        r#"INSERT INTO {schema}.journal (job_id, run_no, event, note, part_of, attachment)
           SELECT 11, 2, 13, name || ' (forgotten, entry 1)', name,
             json_build_object('forgotten', mark::json, 'was', was::json)
           FROM (VALUES
             ('pay (in full)', '["a\", \"was\" : ", 1]', '{"text": "nul \u0000"}'),
             ('long', 'null', to_json(repeat('x', 3000))::text),
             ('pages (tasks, run 1)', 'null', '{"tasks": 1}'),
             ('pay (attempt 2, run 2)', 'null', '{"failed":[2,true,"no funds"]}')) e (name, mark, was)"#,
    );
    let shown = timeline(&fixture, "ada", 11).await;
    has_in_order(&shown, &["children &quot;pages&quot;<", "badge forgotten", "1 enqueued", "page 12"]);
    has_in_order(&shown, &["step &quot;pay (in full)&quot;<", "badge forgotten", "nul \\u0000"]);
    has_in_order(&shown, &["step &quot;long&quot;<", "badge forgotten", "&quot;xxx"]);
    has_in_order(&shown, &["step &quot;pay&quot;, attempt 2<", "badge failed", "no funds"]);
    assert!(!shown.contains("(tasks"), "{shown}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_chart_counts_failed_steps_and_has_as_many_runs_as_the_page_times() {
    let fixture = Fixture::new();
    for task in [Order::Passes, Order::StepIsRetried, Order::StepIsRetried, Order::Sleeps, Order::Sleeps, Order::Sleeps]
    {
        fixture.queue.enqueue(task).await.expect("it is stored");
    }
    work(&fixture).await;
    for period in ["hour", "day"] {
        let overview = fixture.get("ada", &format!("overview?period={period}")).await.text;
        let says = format!("Runs in the last {period}: 1 completed, 3 paused, 2 retried, 0 dead");
        has_in_order(&overview, &["Retrying</a></dt><dd>2<", &says]);
        has_in_order(&fixture.get("ada", &format!("times?period={period}")).await.text, &["data-label=\"Runs\">6<"]);
    }
}

/// Jobs of `charge` with this error and lane. They are newer than all others.
fn add_dead(fixture: &Fixture, jobs: u32, error: &str, lane: &str) {
    fixture.execute(&format!(
        "INSERT INTO {{schema}}.finished (id, created_at, visible_at, finished_at, run_count,
           failure_count, priority, status, outcome, kind, claimed_by, note, lane)
         SELECT nextval('{{schema}}.job_id'), now(), now(), now(), 1, 1, 1, 4, 4, 'charge', 'w',
           '{error}', '{lane}'
         FROM generate_series(1, {jobs})"
    ));
}

fn add_retrying(fixture: &Fixture, jobs: u32, error: &str, lane: &str) {
    fixture.execute(&format!(
        "WITH job AS (
           INSERT INTO {{schema}}.live (kind, lane, state, run_count, failure_count, visible_at)
           SELECT 'charge', '{lane}', 1, 1, 1, now() + interval '1 hour'
           FROM generate_series(1, {jobs})
           RETURNING id)
         INSERT INTO {{schema}}.journal (job_id, run_no, event, claimed_by, note)
         SELECT id, 1, 6, 'w', '{error}' FROM job"
    ));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_larger_group_of_failures_comes_first_although_it_is_older() {
    for add in [add_dead, add_retrying] {
        let fixture = Fixture::new();
        add(&fixture, 4_000, "card declined", "acme");
        add(&fixture, 2_500, "card declined", "bolt");
        add(&fixture, 3_000, "gateway closed", "core");
        let page = fixture.get("viewer", "failures").await.text;
        let exact = ["card declined", "acme</a>: 4,000<", "bolt</a>: 2,500<", ">6,500<", "gateway closed", ">3,000<"];
        has_in_order(&page, &exact);

        // Now most of the jobs that are read belong to the smaller group.
        add(&fixture, 12_000, "card declined", "acme");
        add(&fixture, 6_000, "gateway closed", "core");
        add(&fixture, 1, "disk full", "zeta");
        let page = fixture.get("viewer", "failures").await.text;
        has_in_order(&page, &["card declined", "acme", "bolt", "gateway closed", "disk full", "zeta</a>: 1+<"]);
        let number_after = |text: &str, end: char| -> u64 {
            let rest = page.split_once(text).expect("the text").1;
            rest.split_once(end).expect("its end").0.replace(',', "").parse().expect("a number")
        };
        assert!(number_after("acme</a>: ", '+') <= 16_000 && number_after("<small>at least ", '<') <= 18_500);
        assert!((16_000..21_000).contains(&number_after("data-label=\"Jobs\">~", ' ')), "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_numbers_of_lanes_and_of_the_doctor_say_when_not_all_jobs_were_read() {
    let fixture = Fixture::new();
    add_retrying(&fixture, 10_001, "card declined", "acme");
    fixture.execute("UPDATE {schema}.live SET run_count = 5, failure_count = 5");
    has_in_order(&fixture.get("ada", "limits").await.text, &["acme", "data-label=\"Retrying\"", ">5,000+<"]);
    has_in_order(&fixture.get("ada", "doctor").await.text, &["charge (jobs: 10000+;"]);
    fixture.execute(
        "INSERT INTO {schema}.live (kind, state, lane, payload, visible_at)
         SELECT 'mail', -1, 'bolt', to_json(repeat('x', 900)), now() - interval '1 day'
         FROM generate_series(1, 16000)",
    );
    has_in_order(&fixture.get("ada", "limits").await.text, &["bolt", "has come\">~", "Oldest due\">1day", "+<"]);
    has_in_order(&fixture.get("ada", "doctor").await.text, &["bolt of mail (jobs: 14999+;"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_overview_marks_an_age_from_a_sample_and_an_estimate_of_finished_jobs() {
    let fixture = Fixture::new();
    let tile = async |title: &str| {
        let page = fixture.get("ada", "overview").await.text;
        let rest = page.split_once(title).and_then(|(_, rest)| rest.split_once("<dd>")).expect("a tile").1;
        rest.split('<').next().expect("a value").trim().to_owned()
    };
    let add = "INSERT INTO {schema}.live (kind) SELECT 'mail' FROM generate_series(1, 600)";
    fixture.execute(add);
    assert!(tile("Oldest due").await.ends_with('s'));
    fixture.execute(add);
    assert!(tile("Oldest due").await.ends_with('+'));

    // These jobs are not kept, so only the reports of their workers tell of them.
    fixture.execute("INSERT INTO {schema}.throughput VALUES (now() + interval '1 hour', 'mail', 70, 0, 0)");
    assert_eq!(tile("Finished last minute").await, "~70");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_of_all_queues_names_those_that_need_attention() {
    let (north, south, west, away) = (Fixture::new(), Fixture::new(), Fixture::new(), Fixture::empty("away"));
    let worker = "INSERT INTO {schema}.worker (name, version, slots, kinds, expires_at)
                  VALUES ('w', '', 1, '{mail}', now() + interval '1 hour');
                  INSERT INTO {schema}.declaration (kind, worker, names) VALUES ('mail', 'w', '{mail}');";
    north.execute(&format!("{worker} SELECT {{schema}}.enqueue('mail', '1')"));
    south.execute("SELECT {schema}.enqueue('mail', '1')");
    west.execute(&format!("{worker} SELECT {{schema}}.enqueue('report', '1')"));
    west.execute(super::finding::STOPPED_LANE);
    west.execute(super::finding::ABANDONED);
    west.queue.pause_kind("report").await.expect("it is paused");
    let queues = [("north", &north), ("south", &south), ("west", &west), ("away", &away)];
    let router = venturi_web::router_of(queues.map(|(name, it)| (name, it.queue.clone())), access);
    let request = Request::get("/overview").header("x-user", "ada").body(Body::empty()).expect("a request");
    let body = router.oneshot(request).await.expect("an answer").into_body().collect().await.expect("a body");
    let page = String::from_utf8_lossy(&body.to_bytes()).into_owned();

    let row = |name: &str| page.split("<tr>").skip(1).find(|it| it.contains(&format!(">{name}<"))).expect("a row");
    assert!(!row("north").contains("badge"), "{page}");
    has_in_order(row("south"), &["south/workers\">no worker<"]);
    has_in_order(row("west"), &["1 kind paused", "3 kinds without a worker", "2 abandoned", "1 lane stopped"]);
    has_in_order(&page, &["The sums and the chart leave out away", "<dl"]);
}
