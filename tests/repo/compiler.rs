//! What the compiler says about common mistakes. It checks them against the library that is built already.
#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use std::env;
use std::io::Write;
use std::process::{Command, Stdio};

use crate::harness::built;

#[test]
fn a_transaction_without_its_adapter_is_told_the_wrapper() {
    for (front, wrapper) in [("r#async", "`&mut Sqlx(&mut tx)`"), ("blocking", "`&mut Diesel(tx)`")] {
        for call in ["queue.enqueue_with(tx, task)", "context.complete_via(tx)"] {
            let message = complaint(front, call);
            assert!(message.contains(&format!("wrap the transaction in its adapter: {wrapper}")), "{message}");
            assert!(message.contains("`venturi-queue-") && message.contains("`tx.enqueue(task)`"), "{message}");
            assert!(!message.contains("GenericClient"), "{message}");
        }
    }
}

#[test]
fn an_adapter_in_a_method_for_rust_postgres_is_told_the_other_method() {
    for (front, call, repair) in [
        ("r#async", "context.complete_in(tx)", "call `complete_via`"),
        ("blocking", "context.complete_in(tx)", "call `complete_via`"),
        ("r#async", "context.step_in(tx, \"a\", async || Ok(()))", "call `step_via`"),
        ("blocking", "context.step_in(tx, \"a\", |_| Ok(()))", "call `step_via`"),
    ] {
        let message = complaint(front, call);
        assert!(message.contains(repair), "{message}");
    }
}

#[test]
fn a_closure_that_returns_an_async_block_is_told_to_be_an_async_closure() {
    for method in ["step_via", "try_step_via"] {
        let call = format!(
            "async fn work(_: &mut Foreign) -> Result<(), venturi::TaskError> {{ Ok(()) }}
             let session: &mut tokio_postgres::Client = todo!();
             context.{method}(session, \"a\", |tx| async move {{ work(tx).await }})"
        );
        let message = complaint("r#async", &call);
        assert!(message.contains("Write `async |tx| …`"), "{message}");
    }
}

#[test]
fn an_async_function_with_a_wrong_signature_is_told_which_part_is_wrong() {
    wrong_signatures_are_explained("r#async", "async");
}

#[test]
fn a_plain_function_with_a_wrong_signature_is_told_which_part_is_wrong() {
    for front in test_support::front_ends(["blocking", "r#async"]) {
        wrong_signatures_are_explained(front, "");
    }
}

fn wrong_signatures_are_explained(front: &str, prefix: &str) {
    for (signature, says) in [
        ("(_: &T)", "take the task by value"),
        ("(_: Foreign)", "#[derive(Serialize, Deserialize, Task)]"),
        ("(_: T, _: &Foreign)", "here it is `u8`"),
        ("(_: T, _: &u8, _: &mut Context)", "expected `fn(task: MyTask, context: &mut Context, state: &u8)`"),
        ("(_: T, _: &mut Context<u32>)", "`&mut Context<C>`"),
        ("(_: T) -> Result<u32, String>", "call `context.set_result(&value)`"),
        ("(_: T) -> Result<(), Foreign>", "the error may be `TaskError`, `anyhow::Error`"),
    ] {
        let call = format!(
            "{prefix} fn handler<T: venturi::Task<Carry = ()>>{signature} {{ todo!() }}
             fn register<T: venturi::Task<Carry = ()>>() {{ Worker::recommended(0_u8).register_fn(handler::<T>); }}"
        );
        let message = complaint(front, &call);
        assert!(message.contains(says), "{front} {prefix} {signature}: {message}");
    }
}

#[test]
fn each_first_attempt_that_does_not_compile_is_told_what_to_write() {
    const NOT_SEND: &str = "async fn handler<T>(_: T) { let rc = std::rc::Rc::new(1); async {}.await; drop(rc) }";
    let register = |handler: &str| {
        format!("{handler} fn register<T: venturi::Task>() {{ Worker::recommended(()).register_fn(handler::<T>); }}")
    };
    for (front, call, says) in [
        ("r#async", &*register(NOT_SEND), "has type `Rc<i32>` which is not `Send`"),
        (
            "blocking",
            &register("async fn handler<T>(_: T) {}"),
            "a function that is `async` needs the worker of `venturi::r#async`",
        ),
        ("r#async", "Worker::builder(()).register(|| ())", "call `register_fn`"),
        ("blocking", "Worker::builder(()).register(|| ())", "call `register_fn`"),
        ("r#async", "Worker::builder(()).build().unwrap().run(async {})", "call `run_until("),
        ("blocking", "Worker::builder(()).build().unwrap().run(async {})", "call `run_until`"),
        ("r#async", "migrate(tx)", "venturi_queue_sqlx::database(&pool)"),
        ("r#async", "Queue::connect(tx)", "venturi_queue_sqlx::database(&pool)"),
        ("r#async", "Worker::builder(()).database(tx)", "venturi_queue_sqlx::database(&pool)"),
        ("r#async", r#"Worker::builder(()).schedule(venturi::Schedule::cron("a", "@daily").unwrap())"#, "`.of(task)`"),
    ] {
        let message = complaint(front, call);
        assert!(message.contains(says), "{call}: {message}");
    }
}

#[test]
fn an_error_of_anyhow_in_a_step_is_told_the_other_method() {
    for (front, work, says) in [
        ("r#async", "work", "call `try_step`"),
        ("r#async", "|| async { anyhow::ensure!(true); Ok(()) }", "call `try_step`"),
        ("r#async", "async || work().await", "call `try_step`"),
        ("blocking", "work", "call `try_step`"),
        // The compiler checks such a closure before the bound, and has a repair of its own.
        ("blocking", "|| work()", "Ok(work()?)"),
    ] {
        let prefix = if front == "blocking" { "" } else { "async" };
        let call = format!("{prefix} fn work() -> anyhow::Result<()> {{ Ok(()) }} context.step(\"a\", {work})");
        let message = complaint(front, &call);
        assert!(message.contains(says), "{work}: {message}");
    }
}

fn complaint(front: &str, call: &str) -> String {
    let source = format!(
        "use venturi::{front}::*;
         struct Foreign;
         fn mistake(queue: &Queue, context: &mut Context<()>, tx: &mut Foreign, task: impl venturi::Task) {{
             {call};
         }}"
    );
    check(&source).expect_err("it is a mistake")
}

fn check(source: &str) -> Result<(), String> {
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    rustc.args(["-", "--edition=2024", "--crate-type=lib", "--emit=metadata=-", "--allow=warnings"]);
    rustc.arg("--out-dir").arg(env!("CARGO_TARGET_TMPDIR"));
    rustc.args(built::library_arguments());
    let mut rustc = rustc.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("rustc");
    rustc.stdin.take().expect("a pipe").write_all(source.as_bytes()).expect("it reads");
    let output = rustc.wait_with_output().expect("it ends");
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}
