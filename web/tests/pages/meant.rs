//! A form takes names as its user means them, and its preview and its notice are true.

use axum::http::StatusCode;

use super::shared::Fixture;
use super::{Answer, hidden};

fn queue() -> Fixture {
    let fixture = Fixture::new();
    let parts = [include_str!("../family.sql"), include_str!("../dead_import.sql"), include_str!("../each_form.sql")];
    fixture.execute(&parts.concat());
    fixture
}

#[track_caller]
fn says(answer: &Answer, words: &str) {
    assert!(answer.text.contains(words), "{words}: {}", answer.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn spaces_around_a_typed_name_do_not_count() {
    let fixture = queue();
    let names = [("kind", " mail "), ("lane", "globex\u{a0}"), ("key", "\tk "), ("payload", "1")];
    for (page, more, stored) in [
        ("enqueue", &[][..], "concat(kind, lane, dedup_key) FROM {schema}.live"),
        ("limits", &[("what", "set"), ("per_lane", "1")], "concat(kind, lane, 'k') FROM {schema}.limits"),
        (
            "schedule",
            &[("new", "yes"), ("name", " k "), ("times", "@daily")],
            "concat(kind, lane, nullif(name, dedup_key), dedup_key) FROM {schema}.schedule",
        ),
    ] {
        let answer = fixture.post("ada", page, &[&names, more].concat()).await;
        assert_eq!(answer.status, StatusCode::SEE_OTHER, "{}", answer.text);
        assert_eq!(fixture.texts(&format!("SELECT {stored} WHERE lane LIKE 'globex%'")), ["mailglobexk"], "{page}");
    }
    says(&fixture.get("ada", "repair?id=11&step=pages+").await, "name=\"step\" value=\"pages\"");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_name_with_a_space_can_still_be_reached() {
    let fixture = queue();
    fixture.execute(
        "INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('mail', 'globex ', 1);
         UPDATE {schema}.journal SET note = 'charge ' WHERE note = '<b>charge'",
    );
    let form = fixture.get("ada", "limits?kind=mail&lane=globex+").await.text;
    let shown = hidden(&form, "shown").replace("&amp;", "&");
    let row = [("kind", "mail"), ("lane", "globex "), ("shown", &shown), ("per_lane", "2")];
    let limits = || fixture.texts("SELECT lane || per_lane FROM {schema}.limits WHERE kind = 'mail'");
    fixture.post("ada", "limits", &[&row[..], &[("what", "set")]].concat()).await;
    assert_eq!(limits(), ["globex 2"]);
    fixture.post("ada", "limits", &[&row[..], &[("what", "reset")]].concat()).await;
    assert!(limits().is_empty());
    says(&fixture.get("ada", "repair?id=11&step=charge+").await, "name=\"step\" value=\"charge \"");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kind_is_known_by_a_worker_or_a_job_however_many_jobs_are_newer() {
    let fixture = queue();
    fixture.execute(
        "UPDATE {schema}.declaration SET names = '{report,summary}' WHERE kind = 'report';
         INSERT INTO {schema}.live (kind, payload) SELECT 'mail', '0' FROM generate_series(1, 30000);
         UPDATE {schema}.finished SET id = nextval('{schema}.job_id') WHERE kind = 'bonus'",
    );
    for (kind, accepted, is_stored) in [
        ("report", "", true),
        ("summary", "", true),
        ("part", "", true),
        ("bonus", "", true),
        ("<b>mial", "", false),
        ("mali", "<b>mial", false),
        ("mali ", "mali", true),
    ] {
        let count = || fixture.texts("SELECT count(*)::text FROM {schema}.live");
        let before = count();
        let fields = [("kind", kind), ("payload", "1"), ("accepted_kind", accepted)];
        let answer = fixture.post("ada", "enqueue", &fields).await;
        assert_eq!((answer.status == StatusCode::SEE_OTHER, count() != before), (is_stored, is_stored), "{kind}");
        assert!(!answer.text.contains("<b>"), "{}", answer.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_counts_the_children_that_a_forgotten_step_enqueues_again() {
    let fixture = queue();
    let preview = fixture.get("ada", "repair?id=11&children=on&step=%3Cb%3Echarge").await;
    says(&preview, "<dt>Children that run again</dt><dd>1 as a new job");
    assert!(!preview.text.contains("To go back"), "{}", preview.text);
    let plain = fixture.get("ada", "repair?id=11&children=on").await;
    says(&plain, "<dt>Children that run again</dt><dd><a href=\"job?id=12\">12</a></dd>");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repair_requeues_no_child_that_its_preview_has_not_named() {
    let fixture = queue();
    fixture.execute("UPDATE {schema}.finished SET status = 3, outcome = 3 WHERE id = 12");
    let preview = fixture.get("ada", "repair?id=11&children=on").await.text;
    fixture.execute("UPDATE {schema}.finished SET status = 4, outcome = 4 WHERE id = 12");
    let fields = [("id", "11"), ("children", "on"), ("previewed", &hidden(&preview, "previewed"))];
    says(&fixture.post("ada", "repair", &fields).await, "Preview it again");
    assert!(fixture.texts("SELECT kind FROM {schema}.live WHERE id IN (11, 12)").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mistyped_step_can_be_corrected() {
    let answer = queue().get("ada", "repair?id=11&children=on&keep_signals=on&step=pgaes").await;
    for words in ["&quot;pages&quot;", "name=\"step\" value=\"pgaes\"", "name=\"keep_signals\" checked", "job?id=11"] {
        says(&answer, words);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_are_refused_in_the_words_of_their_form() {
    let fixture = queue();
    for (fields, words) in [
        (&[("lane", "acme"), ("in_all", "3")][..], "Leave “Lane” empty"),
        (&[("lane", "acme"), ("rate_in_all", "3/1m")], "Leave “Lane” empty"),
        (&[("lane", "acme"), ("ordered", "yes")], "Leave “Lane” empty"),
        (&[("lane", "acme"), ("goes_on", "yes")], "Leave “Lane” empty"),
        (&[("rate_per_lane", "0/1m")], "set “Jobs at a time” to 0"),
        (&[("rate_in_all", "0/1m")], "set “Jobs at a time” to 0"),
    ] {
        let answer = fixture.post("ada", "limits", &[&[("what", "set"), ("kind", "mail")], fields].concat()).await;
        says(&answer, words);
        assert!(!answer.text.contains('`'), "{}", answer.text);
    }
    assert_eq!(fixture.texts("SELECT kind FROM {schema}.limits"), ["book"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_notice_stays_true_when_its_job_or_kind_changes_again() {
    let fixture = queue();
    let retried = fixture.post("ada", "job", &[("id", "12"), ("what", "retry")]).await.to;
    fixture.execute(
        "WITH gone AS (DELETE FROM {schema}.live WHERE id = 12 RETURNING *)
         INSERT INTO {schema}.finished (id, kind, payload, created_at, visible_at, run_count,
           failure_count, priority, status, outcome, claimed_by)
         SELECT id, kind, payload, created_at, visible_at, 2, 1, 1, 4, 4, 'live' FROM gone",
    );
    says(&fixture.get("ada", &retried).await, "\"failure\" role=\"status\">The job was requeued, and has died again.<");

    let signalled = fixture.post("ada", "signal", &[("id", "1"), ("name", "paid"), ("value", "7")]).await.to;
    fixture.queue.cancel(venturi::JobId::from(1)).await.expect("it is cancelled");
    says(&fixture.get("ada", &signalled).await, ">The signal is sent.<");

    let paused = fixture.post("ada", "kind", &[("kind", "part"), ("to", "pause")]).await.to;
    fixture.queue.resume_kind("part").await.expect("it resumes");
    says(&fixture.get("ada", &paused).await, ">You have paused it.<");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_that_was_not_needed_says_so() {
    let fixture = queue();
    fixture.execute("UPDATE {schema}.schedule SET dedup_key = 'k'");
    for words in ["The job is stored.", "no new job was stored"] {
        let to = fixture.post("ada", "schedules", &[("name", "nightly"), ("what", "run")]).await.to;
        says(&fixture.get("ada", &to).await, words);
        assert_eq!(fixture.texts("SELECT kind FROM {schema}.live WHERE id > 16"), ["report"]);
    }
    for (page, fields) in [
        ("kind", [("kind", "nap"), ("to", "pause")]),
        ("kind", [("kind", "part"), ("to", "resume")]),
        ("schedules", [("name", "resting"), ("what", "pause")]),
        ("schedules", [("name", "nightly"), ("what", "resume")]),
    ] {
        let to = fixture.post("ada", page, &fields).await.to;
        says(&fixture.get("ada", &to).await, "There was nothing to change.");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticked_child_that_comes_back_with_its_parent_is_not_called_left_alone() {
    let fixture = queue();
    let ticks = [("id", "12"), ("id", "11"), ("seen-12", "dead.1"), ("seen-11", "dead.2"), ("what", "retry")];
    says(&fixture.post("ada", "ticked", &ticks).await, "Job 12</a> has come back with its parent.");
    assert_eq!(fixture.texts("SELECT kind FROM {schema}.live WHERE id IN (11, 12) ORDER BY id"), ["import", "page"]);
}
