//! A program whose `main` ends while its worker has jobs. Each case is a copy of this program,
//! which exits right after the future of `run` is dropped.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a copy is a program of its own")]

use std::future::pending;
use std::io::{BufRead, BufReader, Read};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use futures_lite::future;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use smol::channel::{Receiver, Sender};
use test_support::cluster;
use tokio::runtime::Builder;
use venturi::r#async::prelude::*;
use venturi::r#async::{BatchHandler, BoxFuture};
use venturi::work::{Batch, BatchJob};

use crate::harness::spare::SpareSchema;

/// The case, the schema and the URL, for a copy of this program.
const ORDERS: &str = "VENTURI_DROPPING_ORDERS";

#[test]
fn jobs_are_released_however_tokio_drops_the_worker() {
    for threads in ["one", "many"] {
        for way in ["select", "spawn", "panic", "spawn_and_panic", "exit"] {
            is_released(&format!("tokio {threads} {way}"));
        }
    }
}

#[test]
fn jobs_are_released_however_smol_drops_the_worker() {
    for case in ["smol global", "smol local", "smol inside", "smol panic"] {
        is_released(case);
    }
}

/// The client needs the one thread of the runtime to roll back.
#[test]
fn a_job_that_its_dropped_handler_has_locked_is_released_after_the_runtime_has_ended() {
    for way in ["select", "spawn"] {
        let schema = SpareSchema::new();
        let queue = venturi::blocking::Queue::lazy(&schema.database());
        let url = cluster::shared_url().unwrap();
        queue.enqueue_many((0..3).map(|_| HangInTransaction(url.clone()))).unwrap();
        let said = Program::start(&format!("tokio one {way}"), &schema).end();
        let stats = queue.stats().unwrap().total();
        assert_eq!((stats.ready, stats.claimed), (3, 0), "{way}: {said}");
    }
}

#[test]
fn a_server_that_does_not_answer_delays_the_end_briefly_and_a_warning_names_the_jobs() {
    let schema = SpareSchema::new();
    let ids = enqueue(&schema);
    let program = Program::start("tokio one select", &schema);
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("BEGIN; LOCK TABLE {}.live IN SHARE MODE", schema.name())).unwrap();
    let said = program.end();
    for id in ids {
        let warns = |line: &&str| line.contains(&format!("job {id} (")) && line.contains("still claimed: the server");
        assert_eq!(said.lines().filter(warns).count(), 1, "{said}");
    }
}

#[test]
fn workers_that_are_dropped_one_after_another_wait_only_once_for_a_silent_server() {
    const WORKERS: usize = 10;
    let schema = SpareSchema::new();
    venturi::blocking::Queue::lazy(&schema.database()).enqueue_many((0..WORKERS).map(|_| Hang)).unwrap();
    let (begun, has_begun) = smol::channel::unbounded();
    let executor = smol::LocalExecutor::new();
    for _ in 0..WORKERS {
        let worker = Worker::recommended(begun.clone()).database(schema.database()).concurrency(1);
        executor.spawn(run(worker.register_fn(hang))).detach();
    }
    for _ in 0..WORKERS {
        smol::block_on(executor.run(has_begun.recv())).unwrap();
    }
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("BEGIN; LOCK TABLE {}.live IN SHARE MODE", schema.name())).unwrap();
    let began = std::time::Instant::now();
    drop(executor);
    // It takes 3 seconds, and 20 if each worker waits.
    assert!(began.elapsed() < Duration::from_secs(15), "{:?}", began.elapsed());
}

#[test]
fn the_job_of_a_running_thread_stays_claimed_and_the_others_are_released() {
    let schema = SpareSchema::new();
    let queue = venturi::blocking::Queue::lazy(&schema.database());
    let (future, thread) = (queue.enqueue(Hang).unwrap().id, queue.enqueue(Block).unwrap().id);
    queue.enqueue(HangTogether).unwrap();
    let said = Program::start("tokio many select", &schema).end();
    let status = |id| queue.job(id).unwrap().unwrap().status.as_str();
    assert_eq!((status(future), status(thread)), ("pending", "claimed"), "{said}");
    let warnings: Vec<_> = said.lines().filter(|line| line.contains("still claimed")).collect();
    assert!(matches!(warnings[..], [only] if only.contains(&format!("job {thread} (block)"))), "{said}");
}

#[test]
fn the_error_that_ends_a_spawned_worker_is_logged() {
    let output = command("unmigrated", "never_migrated").output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let errors: Vec<_> = said.lines().filter(|line| line.contains("ERROR")).collect();
    assert!(matches!(errors[..], [only] if only.contains("runs no jobs") && only.contains("migrate")), "{said}");
}

fn is_released(case: &str) {
    let schema = SpareSchema::new();
    let ids = enqueue(&schema);
    let said = Program::start(case, &schema).end();
    assert!(!said.contains("still claimed") && !said.contains("shutdown_timeout"), "{case}: {said}");
    for id in ids {
        let job = venturi::blocking::Queue::lazy(&schema.database()).job(id).unwrap().unwrap();
        assert_eq!((job.status.as_str(), job.failure_count), ("pending", 0), "{case}: {said}");
    }
}

fn enqueue(schema: &SpareSchema) -> [JobId; 3] {
    let queue = venturi::blocking::Queue::lazy(&schema.database());
    [queue.enqueue(Hang), queue.enqueue(Hang), queue.enqueue(HangTogether)].map(|job| job.unwrap().id)
}

fn command(case: &str, schema: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "shutdown::dropping::a_program", "--nocapture"]);
    command.env(ORDERS, serde_json::to_string(&(case, schema, cluster::shared_url().unwrap())).unwrap());
    command
}

struct Program(Child);

impl Program {
    /// Returns when three handlers have begun.
    fn start(case: &str, schema: &SpareSchema) -> Self {
        let mut command = command(case, schema.name());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut program = Self(command.spawn().unwrap());
        let mut lines = BufReader::new(program.0.stdout.as_mut().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().ends_with("all have begun")), "{case}");
        program
    }

    /// The end of its input stands for a signal. Returns its log.
    fn end(mut self) -> String {
        self.0.stdin = None;
        let mut said = String::new();
        self.0.stderr.take().unwrap().read_to_string(&mut said).unwrap();
        assert!(self.0.wait().unwrap().success(), "{said}");
        said
    }
}

// The program.

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang")]
struct Hang;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang_together")]
struct HangTogether;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "block")]
struct Block;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang_in_transaction")]
struct HangInTransaction(String);

async fn hang_in_transaction(task: HangInTransaction, context: &mut Context, begun: &Sender<()>) -> anyhow::Result<()> {
    let (mut client, connection) = tokio_postgres::connect(&task.0, NoTls).await?;
    tokio::spawn(connection);
    let transaction = client.transaction().await?;
    context.complete_in(&transaction).await?;
    hang(Hang, begun).await;
    Ok(())
}

async fn hang(_: Hang, begun: &Sender<()>) {
    _ = begun.try_send(());
    pending().await
}

impl BatchHandler<Sender<()>> for HangTogether {
    async fn handle_batch(_: &mut [BatchJob<Self>], begun: &Sender<()>) -> Result<(), TaskError> {
        _ = begun.try_send(());
        pending().await
    }
}

fn block(_: Block, begun: &Sender<()>) {
    _ = begun.try_send(());
    std::thread::sleep(Duration::from_secs(3_600));
}

async fn signal(begun: Receiver<()>) {
    for _ in 0..3 {
        begun.recv().await.unwrap();
    }
    println!("all have begun");
    smol::unblock(|| std::io::stdin().read_line(&mut String::new())).await.unwrap();
}

/// Not a test. The copies of this program run this.
#[test]
fn a_program() {
    let Ok(orders) = std::env::var(ORDERS) else { return };
    let (case, schema, url): (String, String, String) = serde_json::from_str(&orders).unwrap();
    env_logger::builder().filter_module("venturi", log::LevelFilter::Info).init();
    let (begun, has_begun) = smol::channel::unbounded();
    let builder = Worker::recommended(begun)
        .database(Database::new(&url).unwrap().schema(&schema).unwrap())
        .register_fn(hang)
        .register_fn(hang_in_transaction)
        .register_fn(block)
        .register_batch::<HangTogether>(Batch::up_to(10));
    let signal = signal(has_begun);
    let ended = catch_unwind(AssertUnwindSafe(|| match case.split(' ').collect::<Vec<_>>()[..] {
        ["tokio", threads, way] => on_tokio(builder, threads, way, signal),
        ["smol", way] => on_smol(builder, way, signal),
        _ => smol::block_on(smol::spawn(run(builder))),
    }));
    std::process::exit(i32::from(ended.is_err() != case.ends_with("panic")));
}

type Setup = venturi::r#async::WorkerBuilder<Sender<()>>;

async fn run(builder: Setup) {
    drop(builder.build().unwrap().run(CancellationToken::new()).await);
}

fn on_tokio(builder: Setup, threads: &str, way: &str, signal: impl Future<Output = ()>) {
    let mut runtime = if threads == "one" { Builder::new_current_thread() } else { Builder::new_multi_thread() };
    let run = run(builder.spawner(tokio::spawn));
    runtime.enable_all().build().unwrap().block_on(async {
        let stop = async {
            signal.await;
            assert!(!way.ends_with("panic"), "main panics");
        };
        if way.starts_with("spawn") {
            tokio::spawn(run);
            stop.await;
        } else {
            tokio::select! { () = run => {}, () = stop => {} }
        }
        if way == "exit" {
            std::process::exit(0);
        }
    });
}

fn on_smol(builder: Setup, way: &str, signal: impl Future<Output = ()>) {
    // Only `main` polls it, and it is never dropped.
    static LOCAL: smol::Executor<'static> = smol::Executor::new();
    let builder = match way {
        "inside" => builder,
        "local" => builder.spawner(|run: BoxFuture| LOCAL.spawn(run)),
        _ => builder.spawner(smol::spawn),
    };
    let stop = async {
        signal.await;
        assert!(way != "panic", "main panics");
    };
    smol::block_on(LOCAL.run(future::or(run(builder), stop)));
}
