//! What the compiler says about common mistakes, and that its advice compiles. It checks both
//! against the library that is built already.
#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use std::io::Write;
use std::process::{Command, Stdio};
use std::{env, fs};

use crate::harness::built;

const FRONTS: [&str; 2] = ["blocking", "r#async"];

/// A mistake, a part of what the compiler says, and the same code after following that.
type Hint<'a> = (&'a str, &'a str, &'a str);

#[test]
fn a_transaction_without_its_adapter_is_told_the_wrapper() {
    for (front, wrapper, adapter) in
        [("r#async", "&mut Sqlx(&mut tx)", "sqlx"), ("blocking", "&mut Diesel(tx)", "diesel")]
    {
        for call in ["queue.enqueue_with(tx, task)", "context.complete_via(tx)"] {
            let message = complaint(front, call);
            assert!(message.contains(&format!("wrap the transaction in its adapter: `{wrapper}`")), "{message}");
            assert!(message.contains("`venturi-queue-") && message.contains("`tx.enqueue(task)`"), "{message}");
            assert!(!message.contains("GenericClient"), "{message}");
        }
        assert_in_examples_of(adapter, wrapper);
    }
}

#[test]
fn a_pool_instead_of_a_database_is_told_the_conversion() {
    let advice = "venturi_queue_sqlx::database(&pool)";
    for call in ["migrate(tx)", "Queue::connect(tx)", "Worker::builder(()).database(tx)"] {
        let message = complaint("r#async", call);
        assert!(message.contains(advice), "{call}: {message}");
    }
    assert_in_examples_of("sqlx", advice);
}

/// The adapters are built outside the workspace, so their doctests have to compile such advice.
fn assert_in_examples_of(adapter: &str, advice: &str) {
    let source = fs::read_to_string(format!("{}/adapters/{adapter}/src/lib.rs", env!("CARGO_MANIFEST_DIR")));
    let source = source.expect("the adapter");
    assert!(source.split("```").skip(1).step_by(2).any(|example| example.contains(advice)), "{adapter}: {advice}");
}

#[test]
fn an_adapter_in_a_method_for_rust_postgres_is_told_the_other_method() {
    for front in FRONTS {
        assert_advice(
            front,
            &[("context.complete_in(adapter)", "call `complete_via`", "context.complete_via(adapter)")],
        );
    }
    assert_advice(
        "r#async",
        &[(
            r#"context.step_in(adapter, "a", async || Ok(()))"#,
            "call `step_via`",
            r#"context.step_via(adapter, "a", async |_| Ok(()))"#,
        )],
    );
    assert_advice(
        "blocking",
        &[(
            r#"context.step_in(adapter, "a", |_| Ok(()))"#,
            "call `step_via`",
            r#"context.step_via(adapter, "a", |_| Ok(()))"#,
        )],
    );
}

#[test]
fn a_closure_that_returns_an_async_block_is_told_to_be_an_async_closure() {
    for method in ["step_via", "try_step_via"] {
        let call = |closure: &str| {
            format!(
                "async fn work(_: &mut Foreign) -> Result<(), TaskError> {{ Ok(()) }}
                 context.{method}(adapter, \"a\", {closure})"
            )
        };
        let (wrong, right) = (call("|tx| async move { work(tx).await }"), call("async |tx| work(tx).await"));
        assert_advice("r#async", &[(&wrong, "Write `async |tx| …`", &right)]);
    }
}

#[test]
fn an_async_function_with_a_wrong_signature_is_told_which_part_is_wrong() {
    wrong_signatures_are_explained("r#async", "async");
}

#[test]
fn a_plain_function_with_a_wrong_signature_is_told_which_part_is_wrong() {
    for front in test_support::front_ends(FRONTS) {
        wrong_signatures_are_explained(front, "");
    }
}

fn wrong_signatures_are_explained(front: &str, prefix: &str) {
    let register = |signature: &str| {
        format!("{prefix} fn handler{signature} {{ todo!() }} Worker::recommended(0_u8).register_fn(handler)")
    };
    for (wrong, says, right) in [
        ("(_: &Mail)", "take the task by value", "(_: Mail)"),
        ("(_: Foreign)", "#[derive(Serialize, Deserialize, Task)]", "(_: Mail)"),
        ("(_: Mail, _: &Foreign)", "here it is `u8`", "(_: Mail, _: &u8)"),
        (
            "(_: Mail, _: &u8, _: &mut Context)",
            "expected `fn(task: MyTask, context: &mut Context, state: &u8)`",
            "(_: Mail, _: &mut Context, _: &u8)",
        ),
        ("(_: Count, _: &mut Context)", "`&mut Context<C>`", "(_: Count, _: &mut Context<u32>)"),
        ("(_: Mail) -> Result<u32, String>", "`#[task(result = MyType)]`", "(_: Count) -> Result<u32, String>"),
        ("(_: Count) -> Result<i8, String>", "the task's result", "(_: Count) -> u32"),
        (
            "(_: Mail) -> Result<(), Foreign>",
            "the error may be `TaskError`, `anyhow::Error`",
            "(_: Mail) -> anyhow::Result<()>",
        ),
    ] {
        assert_advice(front, &[(&register(wrong), says, &register(right))]);
    }
}

#[test]
fn each_first_attempt_at_a_worker_is_told_what_to_write() {
    for front in test_support::front_ends(FRONTS) {
        assert_advice(
            front,
            &[
                (
                    "Worker::builder(()).register(|_: Mail| ())",
                    "call `register_fn`",
                    "Worker::builder(()).register_fn(|_: Mail| ())",
                ),
                (
                    "Worker::builder(()).build().unwrap().run(async {})",
                    "call `run_until",
                    "Worker::builder(()).build().unwrap().run_until(async {})",
                ),
                (
                    r#"Worker::builder(()).schedule(venturi::Schedule::cron("a", "@daily").unwrap())"#,
                    "`.of(task)`",
                    r#"Worker::builder(()).schedule(venturi::Schedule::cron("a", "@daily").unwrap().of(task))"#,
                ),
                (
                    r#"Worker::builder(()).cron("a", "@daily", "Europe/Berlin", task)"#,
                    "call `cron_in(name, expression, zone, task)`",
                    r#"Worker::builder(()).cron_in("a", "@daily", "Europe/Berlin", task)"#,
                ),
            ],
        );
    }
    let holds_rc = "async fn handler(_: Mail) { let rc = std::rc::Rc::new(1); async {}.await; drop(rc) }
                    Worker::recommended(()).register_fn(handler)";
    let holds_arc = holds_rc.replace("rc::Rc", "sync::Arc");
    assert_advice("r#async", &[(holds_rc, "has type `Rc<i32>` which is not `Send`", &holds_arc)]);
    let on_threads = "async fn handler(_: Mail) {} Worker::recommended(()).register_fn(handler)";
    let as_future = on_threads.replace("Worker", "venturi::r#async::Worker");
    assert_advice("blocking", &[(on_threads, "needs the worker of `venturi::r#async`", &as_future)]);
}

#[test]
fn each_first_attempt_at_an_error_is_told_what_to_write() {
    let marked = |option: &str| {
        format!(
            r#"#[derive(TaskError, thiserror::Error)] #[error("busy")] #[task({option})] struct Busy {{ seconds: u64 }}"#
        )
    };
    assert_advice(
        "blocking",
        &[
            (
                r#"#[derive(Debug, thiserror::Error)] #[error("gone")] struct Gone;
               impl From<Gone> for TaskError { fn from(gone: Gone) -> Self { Self::permanent(gone) } }"#,
                "ForPermanentVariantsDeriveTaskError",
                &marked("permanent"),
            ),
            (&marked("fatal"), "write permanent, or retry_after = \"30s\"", &marked("retry_after = \"30s\"")),
            (
                &marked("retry_after = seconds"),
                "write `retry_after = Duration::from_secs(*seconds)`",
                &marked("retry_after = Duration::from_secs(*seconds)"),
            ),
            (
                r#"TaskError::retryable("busy").retry_after(Duration::MAX)"#,
                "call `after(time)`",
                r#"TaskError::retryable("busy").after(Duration::MAX)"#,
            ),
        ],
    );
}

#[test]
fn wrong_options_give_one_error_whose_advice_compiles() {
    let task = |options: &str| {
        format!(
            "#[derive(Serialize, Deserialize, Task)] #[task(kind = \"a\", {options}, carry = u8, result = u32)]
             struct Own {{ order: u64, page: u64, customer: u64 }}
             queue.enqueue(Own {{ order: 1, page: 1, customer: 1 }});
             Worker::recommended(()).register_fn(|_: Own, _: &mut Context<u8>| 7_u32)"
        )
    };
    let mut repaired = Vec::new();
    for (wrong, advice) in [
        ("unique, other = 1", "unique = self.order"),
        ("debounce = \"5m\"", "dedup_key = self.page"),
        ("job_key = self.order", "dedup_key = self.order"),
        ("max_retries = 3, ttl = 4", "attempts = 5"),
        ("ttl = \"1h\"", "expires = \"5m\""),
        ("retry_delay = 1", "backoff = \"10s\"..\"1h\""),
        ("time_limit = 1", "timeout = \"30s\""),
        ("fifo", "lane = self.customer, ordered"),
        ("throttle(3)", "rate_in_all = \"10/s\""),
        ("concurrency = 3", "in_all = 3"),
    ] {
        let message = complaint("blocking", &task(wrong));
        assert!(message.contains(advice) && message.contains("due to 1 previous error"), "{wrong}: {message}");
        repaired.push(task(advice));
    }
    assert_compiles("blocking", repaired.iter().map(String::as_str));
}

#[test]
fn an_error_of_anyhow_in_a_step_is_told_the_other_method() {
    for (front, work) in [
        ("r#async", "work"),
        ("r#async", "|| async { anyhow::ensure!(true); Ok(()) }"),
        ("r#async", "async || work().await"),
        ("blocking", "work"),
    ] {
        let prefix = if front == "blocking" { "" } else { "async" };
        let call = format!("{prefix} fn work() -> anyhow::Result<()> {{ Ok(()) }} context.step(\"a\", {work})");
        assert_advice(front, &[(&call, "call `try_step`", &call.replace(".step(", ".try_step("))]);
    }
    // The compiler checks such a closure before the bound, and has a repair of its own.
    let call = r#"fn work() -> anyhow::Result<()> { Ok(()) } context.step("a", || work())"#;
    assert_advice("blocking", &[(call, "Ok(work()?)", &call.replace("|| work()", "|| Ok(work()?)"))]);
}

#[track_caller]
fn assert_advice(front: &str, hints: &[Hint<'_>]) {
    for (mistake, says, _) in hints {
        let message = complaint(front, mistake);
        assert!(message.contains(says), "{front}: {mistake}: {message}");
    }
    assert_compiles(front, hints.iter().map(|(_, _, repaired)| *repaired));
}

#[track_caller]
fn assert_compiles<'a>(front: &str, calls: impl Iterator<Item = &'a str>) {
    let calls = String::from_iter(calls.map(|call| format!("{{ {call}; }}\n")));
    assert_eq!(check(&program(front, &calls)), Ok(()));
}

fn complaint(front: &str, call: &str) -> String {
    check(&program(front, call)).expect_err(call)
}

fn program(front: &str, call: &str) -> String {
    format!(
        "use serde::{{Deserialize, Serialize}};
         use std::time::Duration;
         use venturi::{front}::prelude::*;
         struct Foreign;
         #[derive(Clone, Copy, Serialize, Deserialize, Task)] #[task(kind = \"mail\")] struct Mail;
         #[derive(Serialize, Deserialize, Task)] #[task(kind = \"count\", carry = u32, result = u32)] struct Count;
         fn program(
             queue: &Queue, context: &mut Context, tx: &mut Foreign, task: Mail,
             adapter: &mut (impl venturi::{front}::Session + std::ops::DerefMut<Target = Foreign>),
         ) {{
             {call};
         }}"
    )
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
