//! A form does what its user means, and says so if it has done nothing.

use std::time::Duration;

use postgres::{Client, NoTls};
use tokio::task::block_in_place;
use venturi::JobFilter;

use super::shared::Fixture;
use super::{family, hidden};

#[tokio::test(flavor = "multi_thread")]
async fn the_second_signal_of_a_series_reaches_the_job_that_waits_for_it() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../second_approval.sql"));
    let by_id = [("id", "1"), ("name", "approved"), ("value", "2")];
    assert_eq!(fixture.post("ada", "signal", &by_id).await.to, "job?id=1&done=signalled");
    assert!(!fixture.get("ada", "job?id=2").await.text.contains("name=\"push\""));
    let by_key = [("kind", "loan"), ("key", "2"), ("name", "approved"), ("value", "2")];
    assert_eq!(fixture.post("ada", "signal_key", &by_key).await.to, "signal_key?done=signalled_key");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refusal_does_not_look_like_a_success() {
    let fixture = family().await;
    let send = async || {
        let sent = fixture.post("ada", "signal", &[("id", "1"), ("name", "paid"), ("value", "7")]).await;
        let page = fixture.get("ada", &sent.to).await.text;
        ["notice", "failure"].map(|class| page.contains(&format!("<p class=\"{class}\" role=\"status\"")))
    };
    assert_eq!(send().await, [true, false]);
    fixture.queue.cancel(venturi::JobId::from(1)).await.expect("it is cancelled");
    assert_eq!(send().await, [false, true]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_acts_again_only_if_a_field_was_changed() {
    let fixture = Fixture::new();
    let token = hidden(&fixture.get("ada", "enqueue").await.text, "token");
    for (payload, status) in [("1", 303), ("2", 303), ("2", 409), ("1", 409)] {
        let sent = fixture.post("ada", "enqueue", &[("token", &token), ("kind", "mail"), ("payload", payload)]).await;
        assert_eq!(sent.status, status, "{payload}");
    }
    assert_eq!(fixture.queue.jobs(JobFilter::new()).await.expect("a list").jobs.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_that_meets_a_lock_names_it_and_can_be_sent_again() {
    let fixture = family().await;
    let hasty = fixture.over(&fixture.database(""), Duration::from_secs(5));
    for (route, id) in [("job", "4"), ("ticked", "5")] {
        let holder = block_in_place(|| {
            let url = std::env::var("DATABASE_URL").expect("a server");
            let mut client = Client::connect(&url, NoTls).expect("a connection");
            client.batch_execute(&format!("BEGIN; SELECT FROM {}.live FOR UPDATE", fixture.schema)).expect("locks");
            client
        });
        let page = hasty.post("ada", route, &[("token", id), ("id", id), ("what", "cancel")]).await.text;
        block_in_place(|| drop(holder));
        assert!(page.contains("Another transaction holds a lock") && page.contains("Try again"), "{page}");
        let [token, id, what] = ["token", "id", "what"].map(|name| hidden(&page, name));
        fixture.post("ada", route, &[("token", &token), ("id", &id), ("what", &what)]).await;
        let job =
            fixture.queue.job(id.parse::<venturi::JobId>().expect("an ID")).await.expect("an answer").expect("the job");
        assert_eq!(job.status.as_str(), "cancelled", "{route}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_duration_may_have_capitals_but_no_ambiguous_unit() {
    let fixture = Fixture::new();
    for (delay, status) in [("10M", 400), ("1H", 303), ("10 months", 303), ("18446744073709551615s 1000ms", 400)] {
        let sent = fixture.post("ada", "enqueue", &[("kind", "mail"), ("payload", "1"), ("delay", delay)]).await;
        assert_eq!(sent.status, status, "{delay}");
    }
}
