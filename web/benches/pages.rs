//! How long do the pages of the dashboard take with millions of jobs?
//!
//! ```sh
//! scripts/with-server cargo bench --package venturi-web
//! ```
//!
//! It fills a schema of its own with `READY` pending and `FINISHED` finished jobs, which takes some minutes. Each page is then read
//! five times without a network, and the median counts. At last, it erases a lane.
#![allow(clippy::expect_used, clippy::print_stdout, clippy::disallowed_methods, reason = "a bench measures and prints")]

#[path = "../tests/shared/mod.rs"]
mod shared;

use std::time::{Duration, Instant};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use http_body_util::BodyExt;
use tower::ServiceExt;

use shared::Fixture;

const PAGES: [&str; 32] = [
    "overview",
    "overview?period=day",
    "failures",
    "times",
    "times?period=day&kind=kind3",
    "erase?lane=customer-3",
    "jobs?kind=import",
    "job?id=2000001",
    "jobs?state=scheduled",
    "jobs",
    "jobs?kind=kind3&status=dead",
    "jobs?note=timed+out+77",
    "jobs?kind=none",
    "jobs?state=ready",
    "jobs?order=oldest_due",
    "jobs?state=abandoned",
    "jobs?state=retrying",
    "jobs?state=waiting",
    "jobs?state=delayed",
    "jobs?state=retrying&error=none",
    "search?text=7",
    "search?text=order+7",
    "search?text=nothing",
    "job?id=1",
    "jobs?parent=1",
    "workers",
    "limits",
    "schedules",
    "doctor",
    "enqueue",
    "change?what=cancel&kind=kind3",
    "change?what=requeue&note=nothing",
];

fn setting(name: &str, usual: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(usual)
}

#[tokio::main]
async fn main() {
    let (ready, finished) = (setting("READY", 1_000_000), setting("FINISHED", 10_000_000));
    let fixture = Fixture::new();
    fill(&fixture, ready, finished);
    println!("{ready} pending and {finished} finished jobs");
    // One router for all requests, as in a server, because it keeps the counts of the tabs.
    let router = fixture.router();
    let mut overview = None;
    for page in PAGES {
        let mut times: Vec<Duration> = Vec::new();
        for _ in 0..5 {
            let request = Request::get(format!("/admin/queue/{page}")).header("x-user", "ada").body(Body::empty());
            let began = Instant::now();
            let response = router.clone().oneshot(request.expect("a request")).await.expect("it always answers");
            assert_eq!(response.status(), StatusCode::OK, "{page}");
            response.into_body().collect().await.expect("a body");
            times.push(began.elapsed());
        }
        times.sort_unstable();
        let median = times.get(2).copied().unwrap_or_default();
        println!(
            "{:>6} ms {:>5.2} of the overview  {page}",
            median.as_millis(),
            median.div_duration_f64(*overview.get_or_insert(median))
        );
    }
    let began = Instant::now();
    let erased = fixture.queue.erase_lane("customer-3").await.expect("it is erased");
    let time = began.elapsed();
    let began = Instant::now();
    fixture.execute(
        "SET max_parallel_workers_per_gather = 0; SELECT count(*) FROM {schema}.finished WHERE lane = 'customer-3'",
    );
    println!(
        "erasing {} jobs: {time:.1?}, {:.1} of one scan of the history",
        erased.total(),
        time.div_duration_f64(began.elapsed())
    );
}

fn fill(fixture: &Fixture, ready: u64, finished: u64) {
    fixture.execute(&format!(
        "SET synchronous_commit = off;
         INSERT INTO {{schema}}.live (kind, state, lane, payload, created_at, visible_at)
         SELECT 'kind' || i % 20, CASE WHEN i % 3 = 0 THEN -1 ELSE 0 END, CASE WHEN i % 3 = 0 THEN 'customer-' || i % 20000 END,
           json_build_object('order', i, 'text', repeat('x', 70)), now() - i * interval '1 ms', now() - i * interval '1 ms'
         FROM generate_series(1, {ready}) i;
         INSERT INTO {{schema}}.finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, status, outcome,
           kind, claimed_by, payload, note, lane)
         SELECT 100000000 + i, now(), now(), now() - i * interval '1 ms', 1, 0, 1, s.status, s.status, 'kind' || i % 20, 'w',
           json_build_object('order', i, 'text', repeat('x', 70)),
           CASE s.status WHEN 4 THEN 'timed out ' || i END, CASE WHEN i % 3 = 0 THEN 'customer-' || i % 20000 END
         FROM generate_series(1, {finished}) i CROSS JOIN LATERAL (SELECT CASE WHEN i % 100 = 0 THEN 4 ELSE 3 END AS status) s"
    ));
    // A tenth of the pending jobs are retrying, and a tenth sleep. Job 1 has 1,000 steps and 10,000 children.
    fixture.execute(
        "UPDATE {schema}.live SET state = 1, visible_at = now() + interval '1 day', run_count = 1, failure_count = id % 10 WHERE id % 10 < 2;
         UPDATE {schema}.live SET parent = 1 WHERE id BETWEEN 2 AND 10001;
         INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment) SELECT 1, 1, 13, i, '1' FROM generate_series(1, 1000) i;
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note, waits)
         SELECT id, 1, 7 - failure_count, 'w', 'order ' || id || ' has failed',
           CASE failure_count WHEN 0 THEN '[{\"for\": \"sleep\", \"name\": \"night\", \"seconds\": 86400}]'::jsonb END
         FROM {schema}.live WHERE run_count = 1;
         INSERT INTO {schema}.throughput (minute, kind, completed, retried, dead, run_times, waits, half_hour_run_times, half_hour_waits)
         SELECT m.minute, 'kind' || i % 20, 9, 1, 0, h.times, h.times, s.times, s.times
         FROM generate_series(0, 28799) i, array_fill(3, '{70}') h (times),
           LATERAL (SELECT date_trunc('minute', now()) - i / 20 * interval '1 min') m (minute),
           LATERAL (SELECT CASE WHEN m.minute = date_bin('30 min', m.minute, 'epoch') THEN h.times END) s (times)",
    );
    // Five kinds have limits for their lanes. Each of 50 imports has 2,000 unfinished children.
    fixture.execute(
        "INSERT INTO {schema}.limits (kind, per_lane) SELECT 'kind' || i, 2 FROM generate_series(2, 6) i;
         INSERT INTO {schema}.live (id, kind, payload, state, run_count, visible_at)
         SELECT 2000000 + i, 'import', '1', 1, 1, now() + interval '1 day' FROM generate_series(1, 50) i;
         UPDATE {schema}.live SET parent = 2000000 + id / 2000 - 9 WHERE id BETWEEN 20000 AND 119999;
         INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment)
         SELECT parent, 1, 15, 'parts', json_build_array(min(id), max(id), count(*)) FROM {schema}.live WHERE parent > 1 GROUP BY parent",
    );
    fixture.execute("SELECT setval('{schema}.job_id', (SELECT max(id) FROM {schema}.finished))");
    fixture.execute("VACUUM (ANALYZE) {schema}.live, {schema}.journal, {schema}.throughput");
    fixture.execute("VACUUM (ANALYZE) {schema}.finished");
}
