//! No form acts twice, or on a job that has changed since its page was shown.

use serde_json::json;
use venturi::JobFilter;

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

const SENT_BEFORE: &str = "This form was sent before";

/// Sends the form with this button three times at once, as a double click and a reload would. Returns the sorted statuses.
const SEND_THRICE: &str = "
    const button = [...document.querySelectorAll('main button')].find(it => it.textContent === arguments[0]);
    const send = () => fetch(button.form.action, { method: 'POST', body: new URLSearchParams(new FormData(button.form, button)) });
    return Promise.all([send(), send(), send()]).then(all => all.map(it => it.status).sort())";

/// A queue with the dead import 11 and its dead child 12. Its pages don't refresh.
async fn dead_import(tab: &mut Tab) -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    let hide = "Object.defineProperty(document, 'hidden', { value: true })";
    tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": hide }));
    visit(tab, &fixture, "ada").await;
    fixture
}

impl Fixture {
    /// Lets each pending job run, and end with the status of this code.
    fn end_all(&self, status: u8) {
        self.execute(&format!(
            "WITH gone AS (DELETE FROM {{schema}}.live RETURNING *)
             INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload, parent)
             SELECT id, created_at, visible_at, run_count + 1, 0, priority, {status}, {status}, kind, 'w', payload, parent FROM gone"
        ));
    }

    /// Newest first.
    async fn statuses(&self) -> String {
        let jobs = self.queue.jobs(JobFilter::new()).await.expect("a list").jobs;
        Vec::from_iter(jobs.iter().map(|job| job.status.as_str())).join(" ")
    }
}

const COMPLETED: u8 = 3;
const DEAD: u8 = 4;

#[tokio::test(flavor = "multi_thread")]
async fn a_reload_after_a_retry_does_not_start_the_completed_job_over() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = dead_import(&mut tab).await;
    tab.go("jobs?status=dead&kind=page");
    tab.fill(&[("id", "yes")]);
    tab.click("Retry ticked");
    tab.sees("Job 12 is pending again.");
    fixture.end_all(COMPLETED);
    tab.tell("Page.reload", json!({}));
    tab.sees(SENT_BEFORE);
    assert_eq!(fixture.statuses().await, "completed dead");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_leaves_a_job_alone_that_somebody_else_has_retried() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = dead_import(&mut tab).await;
    let has_changed = "has changed since the page was shown";
    for (page, clicks, end, says) in [
        ("jobs?kind=page", &["Retry ticked"][..], DEAD, has_changed),
        ("job?id=12", &["Retry"], DEAD, has_changed),
        ("job?id=12", &["Delete…", "Delete it for good"], DEAD, has_changed),
        ("repair?id=12&children=on", &["Requeue it"], DEAD, has_changed),
        ("change?what=retry&kind=page", &["Retry them"], DEAD, "0 pending again"),
        ("jobs?kind=page", &["Retry ticked"], COMPLETED, has_changed),
        ("job?id=12", &["Start over…", "Start it over"], COMPLETED, has_changed),
        ("change?what=requeue&status=completed", &["Start them over"], COMPLETED, "0 pending again"),
    ] {
        tab.go(page);
        if page.starts_with("jobs") {
            tab.fill(&[("id", "yes")]);
        }
        fixture.queue.requeue(venturi::JobId::from(12)).await.expect("an answer");
        fixture.end_all(end);
        let before = fixture.statuses().await;
        clicks.iter().for_each(|button| tab.click(button));
        tab.sees(says);
        assert_eq!(fixture.statuses().await, before, "{page}");
    }
    tab.go("job?id=12");
    tab.click("Start over…");
    tab.sees("It would repeat all its effects");
    tab.click("Start it over");
    tab.sees("The job was requeued.");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_that_is_sent_several_times_at_once_acts_once() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    fixture.execute(include_str!("../family.sql"));
    fixture.execute("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('nightly', 'report', '0 7 * * *')");
    visit(&mut tab, &fixture, "ada").await;
    for (page, fields, button) in [
        ("enqueue", &[("kind", "part")][..], "Enqueue"),
        ("schedules", &[], "Run now"),
        ("job?id=1", &[("value", "7")], "Send signal"),
    ] {
        tab.go(page);
        tab.fill(fields);
        assert_eq!(tab.run(SEND_THRICE, json!([button])), json!([200, 409, 409]), "{page}");
    }
    assert_eq!(fixture.statuses().await, ["pending"; 7].join(" "));
    assert_eq!(fixture.queue.unread_signals(venturi::JobId::from(1)).await.expect("a list").len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_of_dead_parents_is_retried_with_their_children() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = dead_import(&mut tab).await;
    fixture.execute("UPDATE {schema}.finished SET note = 'it failed'");
    tab.go("failures");
    let link = "return document.querySelector('a.action[href*=\"kind=import\"]').getAttribute('href')";
    tab.go(tab.run(link, json!([])).as_str().expect("a link"));
    tab.click("Retry them");
    tab.sees("1 pending again");
    assert_eq!(fixture.statuses().await, "pending pending");
}
