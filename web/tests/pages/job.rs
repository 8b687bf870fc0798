//! The attempts of a job, its last error and its time axis.

use super::shared::Fixture;

fn with_attempts() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../attempts.sql"));
    fixture
}

async fn says(fixture: &Fixture, job: u32, texts: &[&str]) {
    let page = fixture.get("ada", &format!("job?id={job}")).await.text;
    for text in texts {
        assert!(page.contains(text), "job {job} lacks {text}: {page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_says_which_attempt_it_is_in_and_when_the_next_one_is() {
    let fixture = with_attempts();
    says(&fixture, 1, &["<h1>sync · job 1</h1>", "attempt 5 of 12 failed", "next attempt due <time"]).await;
    says(&fixture, 2, &[">attempt 5 of 12<", "<h2>Last error</h2>"]).await;
    says(&fixture, 3, &["attempt 12 of 12 failed"]).await;
    says(&fixture, 4, &["attempt 1 failed"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_number_of_all_attempts_is_left_out_unless_it_is_certain() {
    let fixture = with_attempts();
    for (change, text) in [
        ("UPDATE {schema}.policy SET attempts = 5", "attempt 5 failed"),
        ("UPDATE {schema}.policy SET attempts = NULL", "attempt 5 failed"),
        ("DELETE FROM {schema}.policy", "attempt 5 failed"),
        ("INSERT INTO {schema}.declaration (kind, worker, names) VALUES ('sync', 'a', '{sync}')", "5 of 20 failed"),
        (
            "INSERT INTO {schema}.declaration (kind, worker, names, attempts, delays)
             VALUES ('sync', 'b', '{sync}', 60, '{1}')",
            "attempt 5 failed",
        ),
    ] {
        fixture.execute(change);
        says(&fixture, 1, &[text]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_error_names_its_step_or_the_step_before_it() {
    let fixture = with_attempts();
    says(&fixture, 5, &["a step has failed", "in the step “hotel” (its attempt 3)", "no rooms"]).await;
    says(&fixture, 6, &["attempt 1 of 12 failed", "after the step “invoice”"]).await;
    fixture.execute("UPDATE {schema}.journal SET failed_step = '<mail>' WHERE job_id = 6 AND event = 6");
    says(&fixture, 6, &["in the step “&lt;mail&gt;”", "run 3, in step &quot;&lt;mail&gt;&quot;"]).await;
    fixture.execute("UPDATE {schema}.live SET visible_at = now(), state = 0 WHERE id = 5");
    says(&fixture, 5, &["a step has failed", "in the step “hotel” (its attempt 3)"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ready_job_says_that_its_kind_has_no_worker() {
    let fixture = with_attempts();
    fixture.execute("INSERT INTO {schema}.live (id, kind, state, payload) VALUES (99, 'snyc', 0, '1')");
    says(&fixture, 99, &["No live worker serves this kind"]).await;
    assert!(!fixture.get("ada", "job?id=3").await.text.contains("No live worker"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_keeps_the_cause_of_an_error_apart_from_its_context() {
    let fixture = with_attempts();
    fixture.execute("UPDATE {schema}.finished SET note = E'<a>: calling: <down>\\nat: main' WHERE id = 3");
    let list = fixture.get("ada", "jobs?status=dead").await.text;
    assert!(list.contains(">&lt;a&gt;: calling</span><span class=\"cause\">: &lt;down&gt;</span>"), "{list}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_timeline_sums_up_its_time_and_has_the_first_children_of_a_step() {
    let fixture = with_attempts();
    let texts = ["running 87ms", "waiting or sleeping 3days", "dashed waits shortened", ">part 14<", "and 2 more"];
    says(&fixture, 6, &texts).await;
    let hidden = fixture.get("guest", "job?id=6").await.text;
    assert!(!hidden.contains("secret") && !hidden.contains("NaN") && !hidden.contains(" style="), "{hidden}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_time_in_which_a_job_was_dead_is_not_called_ready() {
    let fixture = with_attempts();
    fixture.post("ada", "job", &[("id", "4"), ("what", "retry")]).await;
    says(&fixture, 4, &["ready or scheduled 5ms", "finished 3days", "attempt 1 of 12"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_page_of_a_thousand_steps_has_its_own_axis() {
    let fixture = with_attempts();
    fixture.execute(
        "INSERT INTO {schema}.journal (job_id, run_no, event, at, note, attachment)
         SELECT 2, 6, 13, now() + n * interval '1 ms', 'step ' || n, '1' FROM generate_series(1, 1000) n",
    );
    says(&fixture, 2, &[" on this page", "Later steps and runs", "attempt 5 of 12"]).await;
}
