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
