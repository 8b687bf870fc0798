//! What the pages say about jobs at work.

use super::shared::Fixture;

async fn at_work() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../at_work.sql"));
    fixture
}

#[track_caller]
pub(crate) fn has_in_order(page: &str, texts: &[&str]) {
    let mut rest = page;
    for text in texts {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("no {text} in {rest}")).1;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_and_its_row_show_the_progress_and_the_once_key() {
    let fixture = at_work().await;
    for page in ["job?id=1", "jobs", "search?text=doc-7"] {
        has_in_order(&fixture.get("guest", page).await.text, &[r#"<progress value="3" max="8""#, "3 of 8", "doc-7"]);
    }
    fixture.execute("UPDATE {schema}.output SET total = 0");
    let page = fixture.get("ada", "jobs").await.text;
    assert!(page.contains("3 done") && !page.contains("<progress"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn output_is_text_with_its_runs_steps_and_gaps() {
    let fixture = at_work().await;
    let page = fixture.get("ada", "job?id=1").await.text;
    has_in_order(&page, &["run 1", r"<samp>&lt;b&gt;secret\u{1b}[2J</samp>", "Items are missing here."]);
    has_in_order(&page, &["run 1, step “draft”", "Dear Sir", "run 2, step “draft”", "Hello Ada"]);
    has_in_order(&fixture.get("ada", "job?id=1&output=lines").await.text, &["<samp>Dear</samp>"]);
    has_in_order(&fixture.get("ada", "job?id=1&output=joined").await.text, &["[2J{&quot;rows"]);
    assert_eq!(fixture.get("ada", "job?id=1&output=odd").await.status, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn output_and_results_are_hidden_with_the_payloads() {
    let fixture = at_work().await;
    fixture.queue.cancel(venturi::JobId::from(5)).await.expect("it is pending");
    fixture.execute(r#"UPDATE {schema}.finished SET attachment = '"secret"'"#);
    for page in ["job?id=1", "job?id=1&output=joined", "job?id=5"] {
        assert!(fixture.get("viewer", page).await.text.contains("secret"), "{page}");
        let hidden = fixture.get("guest", page).await.text;
        assert!(hidden.contains("The payload is hidden") && !hidden.contains("secret"), "{hidden}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parent_shows_that_its_children_fail_or_cool_down() {
    let fixture = at_work().await;
    let says = ["0 of 4 done, 1 retrying, 3 cooling down", "state=retrying&amp;parent=1", "2099-01-31 12:00:00 UTC"];
    has_in_order(&fixture.get("ada", "job?id=1").await.text, &says);
    assert_eq!(fixture.get("ada", "jobs?parent=1").await.text.matches(">cooling down<").count(), 3);
    fixture.execute(
        "INSERT INTO {schema}.kind_state (kind, cools_until) VALUES ('scan', 'infinity');
         INSERT INTO {schema}.live (kind, parent) SELECT 'scan', 1 FROM generate_series(1, 2000)",
    );
    has_in_order(&fixture.get("ada", "job?id=1").await.text, &["1+ retrying, 1999+ cooling down"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_overview_tells_waiting_from_scheduled_jobs_and_has_workers_and_cooldowns() {
    let fixture = at_work().await;
    let page = fixture.get("ada", "overview").await.text;
    has_in_order(&page, &["Scheduled</a></dt><dd>1<", "Waiting</a></dt><dd>2<", "Retrying</a></dt><dd>1<"]);
    has_in_order(&page, &["Workers</a></dt><dd>1 ", "Cooldowns</a></dt><dd>2<", "state=waiting+or+sleeping", "acme"]);
    let waiting = fixture.get("ada", "jobs?state=waiting+or+sleeping").await.text;
    assert_eq!(waiting.matches("job?id=").count(), 2, "{waiting}");
}

#[tokio::test(flavor = "multi_thread")]
async fn large_kinds_are_marked_as_cut_off_and_hide_no_small_one() {
    let fixture = at_work().await;
    fixture.execute(
        "INSERT INTO {schema}.live (kind, state, visible_at, run_count)
         SELECT 'large' || i % 3, 1, now() + interval '1 hour', 1 FROM generate_series(1, 2700) i",
    );
    let kinds = fixture.queue.scheduled_up_to(1_000).await.expect("counts");
    assert_eq!(Vec::from_iter(kinds.values().map(|it| it.is_exact)), [false, false, false, true]);
    has_in_order(
        &fixture.get("ada", "overview").await.text,
        &["Scheduled</a></dt><dd>1,998+<", "Waiting</a></dt><dd>2+<"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_search_finds_a_trace_id_and_says_how_to_ask() {
    let fixture = at_work().await;
    for text in ["4bf92f3577b34da6a3ce929d0e0e4736", "document_id+7"] {
        let page = fixture.get("ada", &format!("search?text={text}")).await.text;
        assert!(page.contains("job?id=1") && !page.contains("How to ask"), "{page}");
    }
    for text in ["document+7", "00"] {
        let page = fixture.get("ada", &format!("search?text={text}")).await.text;
        has_in_order(&page, &["No job matches.", "How to ask", "document_id 7"]);
    }
}
