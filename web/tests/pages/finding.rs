//! An operator finds the jobs, lanes and remedies that a number is about.

use super::at_work::has_in_order;
use super::hidden;
use super::many_jobs::result_of;
use super::shared::Fixture;

/// Job 901 has stopped the lane `acme`, in which nothing waits. The lane `bolt` is healthy.
pub(crate) const STOPPED_LANE: &str = "
    INSERT INTO {schema}.limits (kind, ordered) VALUES ('sync', true);
    SELECT {schema}.enqueue('sync', '1', lane => 'bolt');
    INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count,
      failure_count, priority, status, outcome, kind, claimed_by, note, lane, payload)
    VALUES (901, now(), now(), clock_timestamp(), 1, 1, 1, 4, 4, 'sync', 'w', 'no', 'acme', '1');
    SELECT setval('{schema}.job_id', 901)";

/// The worker of the jobs 801 and 802 is gone. Job 803 has the worker `w`.
pub(crate) const ABANDONED: &str = "
    INSERT INTO {schema}.worker (name, version, slots, kinds, expires_at)
    VALUES ('w', '', 1, '{mail}', now() + interval '1 hour') ON CONFLICT DO NOTHING;
    INSERT INTO {schema}.live (id, kind, payload, state, run_count, claimed_by, claimed_at,
      claim_expires_at)
    SELECT id, 'push', '1', 2, 1, worker, now(), now() + interval '15 min'
    FROM (VALUES (801, 'gone'), (802, 'gone'), (803, 'w')) job (id, worker);
    SELECT setval('{schema}.job_id', 1000)";

/// The address of the link that ends with this text.
fn link(page: &str, text: &str) -> String {
    let before = page.split_once(&format!("{text}</a>")).unwrap_or_else(|| panic!("no link {text} in {page}")).0;
    let address = before.rsplit_once("href=\"").and_then(|(_, rest)| rest.split_once('"')).expect("an address").0;
    address.replace("&amp;", "&")
}

fn listed(page: &str) -> Vec<u64> {
    page.split("Tick job ").skip(1).filter_map(|rest| rest.split('<').next()?.parse().ok()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_shows_when_each_job_is_due() {
    let fixture = Fixture::new();
    fixture.execute(
        "SELECT {schema}.enqueue('mail', '1', delay => 3600);
         UPDATE {schema}.live SET visible_at = '2090-05-06 07:08:09+00'",
    );
    for page in ["jobs", "jobs?state=delayed", "search?text=1"] {
        has_in_order(&fixture.get("ada", page).await.text, &[">Due</th>", "2090-05-06 07:08:09 UTC"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn oldest_due_opens_the_jobs_that_have_waited_longest() {
    let fixture = Fixture::new();
    // Job 70 retries and is overdue, job 80 is in a lane, and job 90 is not due yet.
    fixture.execute(
        "INSERT INTO {schema}.live (id, kind, payload, visible_at)
         SELECT i, 'mail', '1', now() - (100 - i) * interval '1 min' FROM generate_series(1, 60) i;
         INSERT INTO {schema}.live (id, kind, payload, state, lane, run_count, failure_count, visible_at)
         VALUES (70, 'sync', '1', 1, NULL, 1, 1, now() - interval '3 days'),
           (80, 'sync', '1', -1, 'acme', 0, 0, now() - interval '2 days'),
           (90, 'sync', '1', 1, NULL, 0, 0, now() + interval '1 day');
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note) VALUES (70, 1, 6, 'w', 'no')",
    );
    let overview = fixture.get("ada", "overview").await.text;
    let all = fixture.get("ada", &link(&overview, "Oldest due")).await.text;
    assert_eq!(listed(&all), Vec::from_iter([70, 80].into_iter().chain(1..=48)));
    assert!(!all.contains("Change all"), "no change is about just these jobs");
    let of_kind = overview.rsplit_once("data-label=\"Oldest due\">").expect("the row of sync").1;
    assert_eq!(listed(&fixture.get("ada", &link(of_kind, "")).await.text), [70, 80]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_lane_is_marked_and_only_that_one_can_be_resumed() {
    let fixture = Fixture::new();
    fixture.execute(STOPPED_LANE);
    let limits = link(&fixture.get("ada", "overview").await.text, "1 lane stopped");
    let page = fixture.get("ada", limits.split('#').next().expect("a page")).await.text;
    has_in_order(&page, &["Largest lanes", "acme", "job?id=901\">stopped by job 901", "Resume", "bolt"]);
    assert_eq!(page.matches("Resume").count(), 1);
    has_in_order(&fixture.get("ada", "jobs?lane=acme").await.text, &["Job 901</a> is dead, and has stopped"]);
    assert!(!fixture.get("ada", "jobs?lane=bolt").await.text.contains("has stopped"));

    assert!(fixture.queue.resume_lane("sync", "acme").await.expect("it resumes"));
    for page in ["overview", "limits", "jobs?lane=acme"] {
        let page = fixture.get("ada", page).await.text;
        assert!(!page.contains("stopped") && !page.contains("Resume"), "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn abandoned_jobs_are_listed_at_once_behind_a_backlog_and_only_they_are_cancelled() {
    let fixture = Fixture::new();
    fixture.execute(ABANDONED);
    fixture.execute("INSERT INTO {schema}.live (kind) SELECT 'mail' FROM generate_series(1, 3000)");
    let list = link(&fixture.get("ada", "overview").await.text, "2 abandoned");
    let page = fixture.get("ada", &list).await.text;
    assert_eq!(listed(&page), [802, 801]);
    has_in_order(&page, &["aria-current=\"true\"><span>Abandoned</span>", ">2<", "Change all abandoned jobs of push"]);
    let of_workers = link(&fixture.get("ada", "workers").await.text, "abandoned");
    assert_eq!(listed(&fixture.get("ada", &of_workers).await.text), [802, 801]);

    let question = fixture.get("ada", &link(&page, "Cancel…")).await.text;
    let fields = ["what", "status", "state", "kind", "newest"].map(|name| (name, hidden(&question, name)));
    result_of(&fixture, "change", &fields.each_ref().map(|(name, value)| (*name, value.as_str()))).await;
    for (id, is_asked) in [(801, true), (802, true), (803, false)] {
        let job = fixture.queue.job(venturi::JobId::from(id)).await.expect("an answer").expect("the job");
        assert_eq!(job.cancel_requested_at.is_some(), is_asked, "job {id}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_time_of_a_schedule_is_also_shown_in_its_zone() {
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.schedule (name, kind, times, zone) VALUES
           ('a', 'mail', '0 7 * * *', 'Europe/Berlin'),
           ('b', 'mail', 'CRON_TZ=Asia/Tokyo 0 14 * * *', 'UTC');
         UPDATE {schema}.schedule SET next_at = '2030-07-01 05:00+00'",
    );
    let page = fixture.get("viewer", "schedules").await.text;
    has_in_order(&page, &["Europe/Berlin", "2030-07-01 07:00:00+02:00", "Asia/Tokyo", "2030-07-01 14:00:00+09:00"]);
    assert!(!page.contains("<small>UTC</small>"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_doctor_leads_to_the_pages_that_have_the_remedies() {
    let fixture = Fixture::new();
    fixture.execute(STOPPED_LANE);
    fixture.execute(ABANDONED);
    fixture.execute(
        "SELECT {schema}.enqueue('a`<b>`', '1');
         INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('a`<b>`', now());
         INSERT INTO {schema}.schedule (name, kind, times) VALUES ('late', 'mail', '0 7 * * *');
         UPDATE {schema}.schedule SET next_at = now() - interval '1 hour';
         ALTER TABLE {schema}.live SET (autovacuum_enabled = off)",
    );
    let page = fixture.get("ada", "doctor").await.text;
    fixture.execute("ALTER TABLE {schema}.live RESET (autovacuum_enabled)");
    for (code, leads_to) in [
        ("lane_stopped", "limits#lanes"),
        ("jobs_abandoned", "workers"),
        ("kind_paused", "overview"),
        ("schedule_stopped", "schedules"),
    ] {
        let finding = page.split("<article").find(|it| it.contains(code)).expect("the finding");
        assert!(finding.contains(&format!("href=\"{leads_to}\"")) && !finding.contains("venturi "), "{finding}");
    }
    has_in_order(&page, &["on the table <code>live</code>"]);
    assert!(page.contains("a`&lt;b&gt;`") && page.matches('`').count() == 2, "a name stays as it is: {page}");
}
