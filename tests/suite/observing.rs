//! Tests the events that observers get.

use std::sync::Arc;
use std::time::Duration;

use test_support::wait::eventually;
use venturi::Event;

use crate::harness::front::{Front, QueueSpec, WorkerSpec};
use crate::harness::probe::{Step, job};
use crate::harness::stage::Stage;

pub(crate) fn an_observer_hears_what_became_of_each_run(front: &dyn Front) {
    let stage = Stage::new(front);
    let worker = stage.work(&WorkerSpec { claimed_by: Some("observed".to_owned()), ..WorkerSpec::default() });
    let id = stage.enqueue(job("twice").run([Step::Fail("no luck".to_owned())]).run([Step::Complete]));
    stage.fixture.wait_status(id, "completed");
    // The lab's observer panics at each start of a run. This must cost no job and no event.
    let heard = eventually("the end is told", || Some(stage.heard_of(id)).filter(|heard| heard.len() >= 4));
    assert!(heard.iter().all(|(worker, event)| worker.starts_with("observed:") && event.kind().is_some()), "{heard:?}");
    let told: Vec<_> = heard.iter().map(|(_, event)| (event.name(), event.run())).collect();
    assert_eq!(told, [("started", Some(1)), ("settled", Some(1)), ("started", Some(2)), ("settled", Some(2))]);
    let retried = heard[1].1.to_string();
    assert!(retried.contains("run 1: failed after") && retried.ends_with("will be retried: no luck"), "{heard:?}");
    assert!(heard[3].1.to_string().contains("run 2: completed after"), "{heard:?}");
    worker.stop();
}

pub(crate) fn a_watched_queue_counts_its_jobs_again_and_again(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = QueueSpec {
        watch: Some(Duration::from_millis(100)),
        lab: Some(Arc::clone(&stage.lab)),
        ..QueueSpec::default()
    };
    let watched = front.connect_as(&stage.fixture.database(), &spec).expect("connecting the queue");
    let counts = |ready, scheduled| {
        eventually("the queue has counted", || {
            let plain = stage.counted()?.kinds.get("plain").copied().unwrap_or_default();
            ((plain.ready, plain.scheduled) == (ready, scheduled)).then_some(plain)
        })
    };
    assert!(counts(0, 0).oldest_ready.is_none());
    let (now, later) = (stage.enqueue(job("now")), stage.enqueue(job("later").delayed(Duration::from_secs(3_600))));
    assert!(counts(1, 1).oldest_ready.is_some());
    let backends = || stage.fixture.backends("true");
    assert_eq!(backends().len(), 2, "so that no call waits for a count");
    stage.fixture.terminate(&backends());
    stage.queue().cancel(now).expect("an answer");
    stage.queue().cancel(later).expect("an answer");
    counts(0, 0);
    watched.enqueue(job("after the cut")).expect("enqueueing");
    counts(1, 0);
    drop(watched);
    eventually("the connections are closed", || backends().is_empty().then_some(()));
}

pub(crate) fn a_worker_says_how_many_slots_it_has_when_it_can_claim(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec { concurrency: Some(3), ..WorkerSpec::default() });
    stage.assert_works("any");
    let heard = eventually("the start is told", || Some(stage.heard()).filter(|heard| heard.len() > 3));
    let names: Vec<_> = heard.iter().map(|(_, event)| event.name()).collect();
    assert_eq!(names[..2], ["link_up", "worker_started"]);
    assert!(matches!(heard[1].1, Event::WorkerStarted { slots: 3, .. }), "{heard:?}");
}

pub(crate) fn slots_that_are_all_taken_for_a_minute_are_reported(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec { concurrency: Some(2), ..WorkerSpec::default() });
    let first = stage.enqueue(job("first").waiting("gate"));
    stage.wait_start("first", 1);
    stage.enqueue(job("second").waiting("gate"));
    let told = |event: Event| matches!(event, Event::SlotsTaken { slots: 2, run: 1, .. }).then(|| event.to_string());
    let told = eventually("it is told", || stage.heard_of(first).into_iter().find_map(|(_, event)| told(event)));
    assert!(told.starts_with("all slots (2) are taken, and no run has ended for 60s; job"), "{told}");
}
