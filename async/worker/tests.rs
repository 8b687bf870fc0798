use async_channel::Sender;
use serde::{Deserialize, Serialize};

use super::*;
use crate::error::ErrorKind;
use crate::handler::context::WorkerInfo;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::RunEnd;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::task::Task;
use crate::threads::runs::RunHandles;
use crate::worker::Start;

#[derive(Serialize, Deserialize)]
struct Idle;

impl Task for Idle {
    const KIND: &'static str = "noop";
    type Carry = u64;
}

impl AsyncHandler<String> for Idle {
    async fn handle(
        &self,
        context: &mut crate::handler::context::Context<u64>,
        state: &String,
    ) -> Result<Outcome, TaskError> {
        futures_lite::future::yield_now().await;
        *context.carry_mut() += 1;
        Ok(Outcome::completed_with(state.as_str()))
    }
}

fn database() -> Database {
    Database::new("host=/nowhere user=nobody").unwrap()
}

fn worker() -> Worker<String> {
    Worker::builder("done".to_owned()).database(database()).register::<Idle>().build().unwrap()
}

#[test]
fn the_future_of_a_worker_can_be_spawned_anywhere() {
    fn spawnable<F: Future + Send + 'static>(future: F) -> F {
        future
    }
    drop(spawnable(worker().run(CancellationToken::new())));
}

#[test]
fn a_spawner_is_a_function_that_takes_the_run_whatever_it_returns() {
    let _ = Worker::builder(()).spawner(tokio::spawn);
    let _ = Worker::builder(()).spawner(smol::spawn);
    let _ = Worker::builder(()).spawner(|run| tokio::spawn(run));
    let _ = Worker::builder(()).spawner(|run| drop(tokio::spawn(run)));
    let _ = Worker::builder(()).spawner(|run| {
        tokio::spawn(run);
    });
    let _ = Worker::builder(()).spawner(|run| smol::spawn(run).detach());
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let handle = runtime.handle().clone();
    let _ = Worker::builder(()).spawner(move |run: BoxFuture| handle.spawn(run));
}

#[test]
fn a_worker_needs_a_kind() {
    let error = Worker::builder(()).database(database()).build().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NoKinds);
}

#[test]
fn a_kind_is_registered_once() {
    let builder = Worker::builder(String::new()).database(database());
    let error = builder.register::<Idle>().register_capped::<Idle>(2).build().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::DuplicateKind);
}

#[test]
fn a_worker_without_a_server_stops_when_it_is_told_to() {
    let shutdown = CancellationToken::new();
    let run = worker().run(shutdown.clone());
    let stop = async {
        async_io::Timer::after(std::time::Duration::from_millis(50)).await;
        shutdown.cancel();
    };
    let (report, ()) = futures_lite::future::block_on(futures_lite::future::zip(run, stop));
    assert_eq!(report.unwrap(), ShutdownReport::default());
}

/// A worker loop without a thread.
fn worker_loop(spawner: Option<Spawner>) -> (WorkerLoop<String>, Sender<WorkerMessage>, Receiver<Input>) {
    let (inputs, inbox) = async_channel::unbounded();
    let (outbox, messages) = async_channel::unbounded();
    let handlers = AsyncHandlers { spawner: Contained(spawner), ..worker().handlers };
    let sender = Inbox::new(move |input| drop(inputs.try_send(input)), WorkerInfo::for_tests());
    let channels = Channels { inbox: sender, messages, releases: Releases(crossbeam_channel::unbounded().1) };
    (WorkerLoop::new(handlers, channels), outbox, inbox)
}

fn new_run(worker_loop: &WorkerLoop<String>, job: i64) -> WorkerMessage {
    let id = RunId { job, run: 1 };
    let json = |text: &str| serde_json::value::RawValue::from_string(text.to_owned()).unwrap();
    let at = std::time::SystemTime::UNIX_EPOCH;
    let job = ClaimedJob {
        suspect: false,
        has_key: false,
        fills_limit: false,
        expired: false,
        needs_record: false,
        slot_wait: std::time::Duration::ZERO,
        batch_limit: None,
        id,
        kind: "noop".to_owned(),
        priority: crate::job::task::Priority::Normal,
        created_at: at,
        visible_at: at,
        claimed_at: at,
        lane: None,
        trace: None,
        failure_count: 0,
        parent: None,
        payload: json("null"),
        carry: None,
    };
    let start = Start { id, kind: 0, job, report_start: false };
    let mut runs = RunHandles::new(worker_loop.inbox.clone(), CancellationToken::new());
    let new_run = runs.add(start);
    // Dropped, it would take the run back.
    runs.remove(id);
    WorkerMessage::Start(vec![new_run])
}

fn poll(worker_loop: &mut WorkerLoop<String>) -> Poll<Result<ShutdownReport, Error>> {
    worker_loop.poll(&mut Context::from_waker(std::task::Waker::noop()))
}

fn is_discarded(input: Result<Input, async_channel::TryRecvError>, job: i64) -> bool {
    matches!(input, Ok(Input::Finished(id, report)) if id.job == job && report.end == RunEnd::Discarded)
}

#[test]
fn a_run_without_a_spawner_happens_inside_the_future() {
    let (mut worker_loop, messages, inbox) = worker_loop(None);
    messages.try_send(new_run(&worker_loop, 7)).unwrap();
    while inbox.is_empty() {
        assert!(poll(&mut worker_loop).is_pending());
    }
    let Ok(Input::Finished(_, report)) = inbox.try_recv() else { panic!("no report") };
    assert_eq!(report.end, RunEnd::Completed { note: Some("done".to_owned()) });
}

#[test]
fn a_dropped_worker_reports_itself_before_its_runs() {
    let (mut worker_loop, messages, inbox) = worker_loop(None);
    messages.try_send(new_run(&worker_loop, 7)).unwrap();
    assert!(poll(&mut worker_loop).is_pending());
    messages.try_send(new_run(&worker_loop, 8)).unwrap();
    drop(worker_loop);
    assert!(matches!(inbox.try_recv(), Ok(Input::Abandoned)));
    assert!(is_discarded(inbox.try_recv(), 7));
    assert!(is_discarded(inbox.try_recv(), 8), "also an order that was never taken");
    assert!(messages.is_closed());
}

#[test]
fn a_spawner_that_panics_gives_the_run_back() {
    let (mut worker_loop, messages, inbox) = worker_loop(Some(keeping(|_| -> () { panic!("no executor") })));
    messages.try_send(new_run(&worker_loop, 7)).unwrap();
    assert!(poll(&mut worker_loop).is_pending());
    assert!(is_discarded(inbox.try_recv(), 7));
}

#[test]
fn a_thread_that_vanishes_ends_the_future() {
    let (mut worker_loop, messages, _inbox) = worker_loop(None);
    drop(messages);
    let Poll::Ready(Err(error)) = poll(&mut worker_loop) else { panic!("it hangs") };
    assert_eq!(error.kind(), ErrorKind::Internal);
}
