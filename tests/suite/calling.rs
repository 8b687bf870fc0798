//! Tests callers that wait for the results of their jobs.

use std::thread;
use std::time::Duration;

use test_support::wait::{TIMEOUT, eventually};
use venturi::{Ended, ErrorKind};

use crate::harness::front::{Front, Job, WorkerSpec};
use crate::harness::probe::{Manner, Step, job};
use crate::harness::stage::Stage;

const MOMENT: Duration = Duration::from_millis(20);

/// A job that attaches its tag.
fn echo(tag: &str) -> Job {
    job(tag).run([Step::Attach(tag.to_owned())])
}

/// The same, when the gate opens.
fn slow_echo(tag: &str, gate: &str) -> Job {
    job(tag).run([Step::Wait(gate.to_owned()), Step::Attach(tag.to_owned())])
}

fn completed(attachment: &str) -> Ended<Option<String>> {
    Ended::Completed(Some(attachment.to_owned()))
}

/// Waits until a queue looks for the job of a caller. Its connection has the name of the fixture.
fn await_caller(stage: &Stage<'_>) {
    let waits = || (!stage.fixture.backends("query LIKE '-- ends:%'").is_empty()).then_some(());
    eventually("a caller waits", waits);
}

pub(crate) fn a_caller_gets_what_its_job_has_attached(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec::default());
    assert_eq!(stage.queue().call(echo("seven"), TIMEOUT).expect("an answer"), completed("seven"));
    assert_eq!(stage.queue().call(job("nothing"), TIMEOUT).expect("an answer"), Ended::Completed(None));
    let last_run = job("twice")
        .run([Step::Attach("first".to_owned()), Step::Fail("no".to_owned())])
        .run([Step::Attach("second".to_owned())]);
    assert_eq!(stage.queue().call(last_run, TIMEOUT).expect("an answer"), completed("second"));
}

pub(crate) fn a_caller_learns_how_its_job_ended(front: &dyn Front) {
    let stage = Stage::new(front);
    let queue = stage.queue();
    let pending = stage.enqueue(job("pending"));
    thread::scope(|scope| {
        let caller = scope.spawn(|| queue.wait(pending, TIMEOUT).expect("an answer"));
        queue.cancel(pending).expect("an answer");
        assert!(matches!(caller.join().expect("no panic"), Ended::Cancelled(_)));
    });
    stage.work(&WorkerSpec { discard_completed: true, ..WorkerSpec::default() });
    let dead = queue.call(job("dead").run([Step::Permanent("no".to_owned())]), TIMEOUT);
    assert_eq!(dead.expect("an answer"), Ended::Dead(Some("no".to_owned())));
    assert_eq!(queue.call(echo("discarded"), TIMEOUT).expect("an answer"), Ended::Gone);
    assert_eq!(queue.wait(1_000_000, TIMEOUT).expect("an answer"), Ended::Gone, "there never was such a job");
}

pub(crate) fn a_caller_that_is_late_can_wait_again(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec::default());
    let late = stage.queue().call(slow_echo("slow", "gate"), MOMENT).expect("an answer");
    let Ended::Late(id) = late else { panic!("{late:?}") };
    assert_eq!(stage.queue().wait(id.get(), Duration::ZERO).expect("an answer"), Ended::Late(id));
    stage.open("gate");
    assert_eq!(stage.queue().wait(id.get(), TIMEOUT).expect("an answer"), completed("slow"));
    // The one look of such a wait is late if the server needs a second for it.
    let look = || stage.queue().wait(id.get(), Duration::ZERO).expect("an answer");
    assert_eq!(eventually("it looks once", || Some(look()).filter(|it| *it != Ended::Late(id))), completed("slow"));
}

pub(crate) fn callers_of_one_job_get_the_same_result(front: &dyn Front) {
    let stage = Stage::new(front);
    // Its name tells its statements from those of other tests.
    let queue = front.connect(&stage.fixture.database()).expect("a queue");
    let pending = stage.enqueue(echo("first").keyed("k", Manner::Keep));
    thread::scope(|scope| {
        let merged = scope.spawn(|| queue.call(echo("second").keyed("k", Manner::Keep), TIMEOUT));
        await_caller(&stage);
        stage.work(&WorkerSpec::default());
        assert_eq!(merged.join().expect("no panic").expect("an answer"), completed("first"));
    });
    assert_eq!(queue.wait(pending, TIMEOUT).expect("an answer"), completed("first"));
    let day = Duration::from_secs(86_400);
    for tag in ["third", "fourth"] {
        assert_eq!(queue.call(echo(tag).once("event", day), TIMEOUT).expect("an answer"), completed("third"));
    }
}

pub(crate) fn a_result_that_does_not_fit_the_type_is_an_error_that_names_the_job(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.work(&WorkerSpec::default());
    let (id, _) = stage.finish(job("number"));
    stage.fixture.run(&format!("UPDATE finished SET attachment = '[7]' WHERE id = {id}"));
    let error = stage.queue().wait(id, TIMEOUT).expect_err("it is no text");
    assert_eq!((error.kind(), error.job().map(venturi::JobId::get)), (ErrorKind::Payload, Some(id)));
    assert!(error.to_string().starts_with(&format!("waiting for job {id}: ")), "{error}");
    let stored = stage.queue().job(id).expect("an answer").expect("it is there");
    assert_eq!(stored.attachment_json(), Some("[7]"), "nothing is lost");
}

pub(crate) fn a_caller_gets_its_answer_over_a_new_connection(front: &dyn Front) {
    let stage = Stage::new(front);
    let proxy = stage.fixture.proxy();
    let queue = front.connect(&stage.fixture.database_through(&proxy)).expect("a queue");
    stage.work(&WorkerSpec::default());
    thread::scope(|scope| {
        let caller = scope.spawn(|| queue.call(slow_echo("slow", "gate"), TIMEOUT));
        stage.wait_start("slow", 1);
        await_caller(&stage);
        proxy.wire(0).cut();
        eventually("there is a new connection", || (proxy.connections() > 1).then_some(()));
        stage.open("gate");
        assert_eq!(caller.join().expect("no panic").expect("an answer"), completed("slow"));
    });
}

pub(crate) fn many_callers_wait_over_one_connection(front: &dyn Front) {
    let stage = Stage::new(front);
    let proxy = stage.fixture.proxy();
    let queue = front.connect(&stage.fixture.database_through(&proxy)).expect("a queue");
    stage.work(&WorkerSpec { concurrency: Some(8), ..WorkerSpec::default() });
    thread::scope(|scope| {
        for nth in 0..50 {
            let (queue, tag) = (&queue, format!("{nth}"));
            scope.spawn(move || assert_eq!(queue.call(echo(&tag), TIMEOUT).expect("an answer"), completed(&tag)));
        }
    });
    assert_eq!(proxy.connections(), 1);
}
