//! Tests calls that come twice, and store one job.

use std::collections::BTreeSet;
use std::thread;
use std::time::Duration;

use test_support::wait::eventually;
use venturi::{Effect, ErrorKind, RawJob};

use crate::harness::front::{Front, Inside, Job, WorkerSpec};
use crate::harness::probe::{Kind, Manner, job};
use crate::harness::stage::Stage;

const DAY: Duration = Duration::from_secs(86_400);

fn call(key: &str) -> Job {
    job("called").once(key, DAY)
}

pub(crate) fn a_repeated_call_returns_the_first_job_even_if_that_has_ended(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec::default());
    let enqueue = |job| stage.queue().enqueue(job).map(|it| (it.id.get(), it.effect)).expect("stored");
    let (first, effect) = enqueue(call("k"));
    assert_eq!(effect, Effect::Inserted);
    stage.fixture.wait_status(first, "completed");
    assert_eq!(enqueue(call("k")), (first, Effect::Repeated));
    let raw = RawJob::new("plain", "{}").and_then(|raw| raw.once("k", DAY)).expect("a key");
    assert_eq!(stage.queue().enqueue_raw(raw).map(|it| it.effect).expect("stored"), Effect::Repeated);
    assert_eq!(enqueue(call("other")).1, Effect::Inserted);
    assert_eq!((stage.starts("called") <= 2, stage.fixture.number("SELECT count(*) FROM jobs")), (true, 2));
}

pub(crate) fn a_call_that_was_left_in_doubt_can_be_repeated(front: &dyn Front) {
    let stage = Stage::new(front);
    let proxy = stage.fixture.proxy();
    let queue = front.connect(&stage.fixture.database_through(&proxy)).expect("a queue");
    // The first call also prepares the statement, which needs an answer.
    queue.enqueue(call("another")).expect("stored");
    proxy.wire(0).mute();
    let error = thread::scope(|scope| {
        let caller = scope.spawn(|| queue.enqueue(call("k")).expect_err("no reply comes"));
        eventually("it is stored", || (stage.fixture.number("SELECT count(*) FROM live") == 2).then_some(()));
        proxy.wire(0).cut();
        caller.join().expect("no panic")
    });
    assert_eq!(error.kind(), ErrorKind::Unknown, "{error}");
    assert_eq!(queue.enqueue(call("k")).expect("an answer").effect, Effect::Repeated);
    assert_eq!(stage.fixture.number("SELECT count(*) FROM live"), 2);
}

pub(crate) fn callers_that_repeat_a_call_at_once_store_one_job(front: &dyn Front) {
    let stage = Stage::new(front);
    let queues: Vec<_> = (0..4).map(|_| front.connect(&stage.fixture.database()).expect("a queue")).collect();
    let stored: Vec<_> = thread::scope(|scope| {
        let callers: Vec<_> = (0..20)
            .map(|nth| {
                scope.spawn({
                    let queue = &queues[nth % 4];
                    move || queue.enqueue(call("k")).expect("stored")
                })
            })
            .collect();
        callers.into_iter().map(|caller| caller.join().expect("no panic")).collect()
    });
    assert_eq!(stored.iter().map(|it| it.id).collect::<BTreeSet<_>>().len(), 1);
    assert_eq!(stored.iter().filter(|it| it.effect == Effect::Inserted).count(), 1);
    assert_eq!(stage.fixture.number("SELECT count(*) FROM live"), 1);
}

pub(crate) fn many_calls_are_stored_together_and_each_once(front: &dyn Front) {
    let stage = Stage::new(front);
    let jobs =
        || (0..500).map(|nth| if nth % 5 == 0 { job("plain") } else { call(&format!("{}", nth % 300)) }).collect();
    let stored = stage.queue().enqueue_many(Kind::Plain, jobs()).expect("stored");
    let repeated = |stored: &[venturi::Enqueued]| stored.iter().filter(|it| it.effect == Effect::Repeated).count();
    assert_eq!((stored.len(), repeated(&stored)), (500, 160));
    assert_eq!(stored[301].id, stored[1].id);
    assert_eq!(repeated(&stage.queue().enqueue_many(Kind::Plain, jobs()).expect("stored")), 400);
    assert_eq!(stage.fixture.number("SELECT count(*) FROM live"), 440);
}

pub(crate) fn a_call_in_a_transaction_is_remembered_with_its_commit(front: &dyn Front) {
    let stage = Stage::new(front);
    let (call, sql) = (|| Inside::Enqueue(call("k").keyed("d", Manner::Keep)), Inside::Sql);
    let steps = vec![sql("BEGIN"), call(), call(), sql("ROLLBACK"), sql("BEGIN"), call(), sql("COMMIT"), call()];
    let said = stage.queue().visit(&stage.fixture.url, &stage.fixture.schema, &stage.lab, steps);
    let effects: Vec<Effect> = said.into_iter().flat_map(|said| said.expect("stored")).map(|it| it.effect).collect();
    assert_eq!(effects, [Effect::Inserted, Effect::Repeated, Effect::Inserted, Effect::Repeated]);
    let repeatable = vec![sql("BEGIN ISOLATION LEVEL REPEATABLE READ"), call(), sql("ROLLBACK")];
    let said = stage.queue().visit(&stage.fixture.url, &stage.fixture.schema, &stage.lab, repeatable);
    assert_eq!(said[0].as_ref().map_err(venturi::Error::kind).err(), Some(ErrorKind::Isolation));
}

pub(crate) fn a_once_key_that_makes_no_sense_is_refused(front: &dyn Front) {
    let stage = Stage::new(front);
    for key in ["", "a\nb", &"x".repeat(1_001)] {
        let error = stage.queue().enqueue(call(key)).expect_err("it makes no sense");
        assert!(error.kind() == ErrorKind::DedupKey && error.to_string().contains("once key"), "{error}");
    }
}
