//! Back loads a question again, and its answer is about the jobs that it names now.

use serde_json::json;

use super::driver::Tab;
use super::many::{COMPLETED, DEAD, add_finished, rows};
use super::shared::Fixture;
use super::visit;

const RESULT: &str = "//main[not(.//*[@id = 'part'])][contains(., 'Confirmed by ada')]";

fn confirm(tab: &Tab, button: &str) {
    tab.find("//*[@id = 'part'][not(.//button)]");
    if button.starts_with("Erase") {
        tab.fill(&[("confirmed", "acme")]);
    }
    tab.click(button);
}

fn go_back(tab: &Tab) {
    // The driver runs a script again on the next page if the navigation has interrupted it.
    tab.run("if (location.search.includes('run=')) history.back()", json!([]));
    tab.find("//*[@id = 'earlier']");
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_have_died_since_the_first_answer_are_changed() {
    let Some(mut tab) = Tab::open() else { return };
    for (page, button) in [("change?what=retry", "Retry them"), ("erase?lane=acme", "Erase it for good")] {
        let fixture = Fixture::new();
        add_finished(&fixture, 4, DEAD);
        visit(&mut tab, &fixture, "ada").await;
        tab.go(page);
        confirm(&tab, button);
        tab.find(RESULT);
        // The same number does not make them the same jobs.
        for jobs in [4, 7] {
            add_finished(&fixture, jobs, DEAD);
            go_back(&tab);
            confirm(&tab, button);
            tab.find(RESULT);
            assert_eq!(rows(&fixture, "finished"), 0, "{page}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_have_completed_again_are_not_started_over_again() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    add_finished(&fixture, 2, COMPLETED);
    visit(&mut tab, &fixture, "ada").await;
    tab.go("change?what=requeue&status=completed");
    confirm(&tab, "Start them over");
    tab.find(RESULT);
    fixture.execute("DELETE FROM {schema}.live; SELECT setval('{schema}.job_id', 1, false)");
    add_finished(&fixture, 2, COMPLETED);
    go_back(&tab);
    confirm(&tab, "Start them over");
    tab.sees("was not carried out again");
    assert_eq!(rows(&fixture, "live"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_jobs_lead_to_the_change_that_is_in_progress() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(
        "INSERT INTO {schema}.live (kind, payload, lane, state, run_count, claimed_by, claimed_at,
           claim_expires_at)
         VALUES ('mail', '1', 'acme', 2, 1, 'w', now(), now() + interval '1 hour')",
    );
    visit(&mut tab, &fixture, "ada").await;
    tab.go("erase?lane=acme");
    confirm(&tab, "Erase it for good");
    tab.sees("In progress");
    go_back(&tab);
    confirm(&tab, "Erase it for good");
    tab.sees("You can close this page");
    assert_eq!(rows(&fixture, "form_token"), 1);
    tab.click("Stop");
    tab.sees("Stopped");
}
