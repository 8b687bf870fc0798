//! The forms that send a signal by once key store each message once.

use serde_json::json;
use venturi::RawJob;

use super::driver::Tab;
use super::shared::Fixture;
use super::visit;

const PUSH: &str = "Add it to the series";
const SENT: &str = "The signal is sent.";

/// Sends the form twice at once, as a double click would, and drops both replies.
const LOSE_REPLIES: &str = "
    const form = document.querySelector('main form[method=post]');
    const send = () => fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form)) });
    return Promise.all([send(), send()]).then(() => null)";

fn send(tab: &Tab, value: &str) {
    tab.go("signal_key");
    tab.fill(&[("kind", "chat"), ("key", "ada"), ("name", "message"), ("value", value)]);
    tab.click("Send signal");
}

async fn times_stored(fixture: &Fixture, value: u8) -> usize {
    let unread = fixture.queue.unread_signals(venturi::JobId::from(1)).await.expect("a list");
    unread.iter().filter(|signal| signal.value::<u8>().ok() == Some(value)).count()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_further_message_is_added_to_its_series_once() {
    let Some(mut tab) = Tab::open() else { return };
    let fixture = Fixture::new();
    let job = RawJob::new("chat", "1").expect("a job").once_until_ended("ada").expect("a key");
    fixture.queue.enqueue_raw(job).await.expect("it is stored");
    fixture.queue.push_signal(venturi::JobId::from(1), "message", &1, None).await.expect("it is sent");
    visit(&mut tab, &fixture, "ada").await;

    send(&tab, "2");
    tab.sees("The signal was not delivered");
    assert_eq!(times_stored(&fixture, 2).await, 0);
    tab.click(PUSH);
    tab.sees(SENT);
    tab.tell("Page.reload", json!({}));
    tab.sees(SENT);
    assert_eq!(times_stored(&fixture, 2).await, 1);

    send(&tab, "3");
    tab.sees("The signal was not delivered");
    tab.run(LOSE_REPLIES, json!([]));
    tab.click(PUSH);
    tab.find(&format!("//main[not(.//button[. = '{PUSH}'])]"));
    assert_eq!(times_stored(&fixture, 3).await, 1);
}
