//! A signal that is not delivered is refused, and can be added to a series.

use std::time::Duration;

use venturi::RawJob;

use super::shared::Fixture;

#[tokio::test(flavor = "multi_thread")]
async fn a_second_message_is_refused_and_its_form_offers_to_push_it() {
    let by_key = [("kind", "chat "), ("key", " ada"), ("name", "message ")];
    for (page, to) in [("signal", &[("id", "1"), ("name", "message")][..]), ("signal_key", &by_key)] {
        let fixture = Fixture::new();
        let job = RawJob::new("chat", "1").expect("a job").once("ada", Duration::from_secs(3_600)).expect("a key");
        fixture.queue.enqueue_raw(job).await.expect("it is stored");
        let send = async |more: &[(&str, &str)]| fixture.post("ada", page, &[to, more].concat()).await;
        assert!(send(&[("value", "1")]).await.to.contains("done=signalled"));
        let second = send(&[("value", "\"<b>\"")]).await;
        assert_eq!(second.status, 409);
        let has = ["was not delivered", "name=\"push\"", "value=\"&quot;&lt;b&gt;&quot;\""];
        assert!(has.iter().all(|it| second.text.contains(it)), "{}", second.text);
        assert!(send(&[("value", "2"), ("push", "on")]).await.to.contains("done=signalled"));
        let unread = fixture.queue.unread_signals(venturi::JobId::from(1)).await.expect("a list");
        let last = unread.last().expect("a signal");
        assert_eq!((&*last.name, last.value::<u8>().ok()), ("message", Some(2)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_signal_is_kept_so_its_page_does_not_offer_to_push_it() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../timed_out.sql"));
    let late = fixture.post("ada", "signal", &[("id", "1"), ("name", "paid"), ("value", "7")]).await;
    assert_eq!(late.status, 409);
    assert!(late.text.contains("for a later wait") && !late.text.contains("name=\"push\""), "{}", late.text);
    assert_eq!(fixture.queue.unread_signals(venturi::JobId::from(1)).await.expect("a list").len(), 1);
}
