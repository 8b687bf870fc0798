#![allow(clippy::disallowed_methods, reason = "a test reads the clock itself")]

use std::sync::mpsc::{self, channel};
use std::time::Duration;

use super::*;

const TIMEOUT: Duration = Duration::from_secs(10);

fn claimed(count: usize) -> Event {
    Event::Claimed { count }
}

#[test]
fn a_panic_of_an_observer_costs_no_event() {
    let (heard, events) = channel();
    let mut observers = Observers::default();
    observers.add(|_: &Observed<'_>| panic!("observed"));
    observers.add(move |observed: &Observed<'_>| {
        heard.send((observed.worker.map(str::to_owned), observed.event.clone())).unwrap();
    });
    let mut sink = EventSink::new(observers, Some("here".into()));
    sink.tell(claimed(1));
    sink.tell(claimed(2));
    sink.end_by(Instant::now() + TIMEOUT);
    let told: Vec<_> = events.iter().collect();
    assert_eq!(told, [1, 2].map(|count| (Some("here".to_owned()), claimed(count))));
}

/// A sink that has missed 100 events. Its only observer hangs in the first event until the sender is dropped.
fn overwhelmed() -> (EventSink, Sender<()>, mpsc::Receiver<Event>) {
    let (open, gate) = bounded::<()>(0);
    let (heard, events) = channel();
    let mut observers = Observers::default();
    observers.add(move |observed: &Observed<'_>| {
        heard.send(observed.event.clone()).unwrap();
        let _ = gate.recv();
    });
    let mut sink = EventSink::new(observers, None);
    sink.tell(claimed(0));
    events.recv_timeout(TIMEOUT).unwrap();
    for count in 0..WAITING + 100 {
        sink.tell(claimed(count));
    }
    (sink, open, events)
}

#[test]
fn a_slow_observer_delays_nothing_and_learns_how_many_events_it_missed() {
    let (mut sink, open, events) = overwhelmed();
    drop(open);
    // By then there is capacity again.
    events.recv_timeout(TIMEOUT).unwrap();
    events.recv_timeout(TIMEOUT).unwrap();
    sink.tell(claimed(0));
    sink.end_by(Instant::now() + TIMEOUT);
    let missed = events.iter().find_map(|event| if let Event::Missed { events } = event { Some(events) } else { None });
    assert_eq!(missed, Some(100));
}

#[test]
fn an_observer_that_is_slow_to_the_end_still_gets_the_last_event() {
    let (mut sink, open, events) = overwhelmed();
    let end = Event::ShutdownState { state: "stopped", asynchronous: 0, blocking: 0 };
    sink.tell(end.clone());
    drop(open);
    sink.end_by(Instant::now() + TIMEOUT);
    let events: Vec<_> = events.iter().collect();
    let [told @ .., Event::Missed { events: missed }, last] = events.as_slice() else { panic!("{events:?}") };
    assert_eq!(last, &end);
    assert_eq!((told.len(), *missed), (WAITING, 100));
}
