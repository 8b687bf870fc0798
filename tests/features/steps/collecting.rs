//! A job collects an invoice, as in `docs/guides/signals.md`.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::future::{Ready, ready};
use std::sync::Mutex;

use futures_lite::future::block_on;

use crate::harness::spare::SpareSchema;

include!("collecting/example.rs");

/// The effects so far, with their invoices.
static EFFECTS: Mutex<Vec<(u64, String)>> = Mutex::new(Vec::new());

fn effects_of(invoice: u64) -> Vec<String> {
    EFFECTS.lock().unwrap().iter().filter(|(of, _)| *of == invoice).map(|(_, what)| what.clone()).collect()
}

fn note(invoice: u64, what: impl Into<String>) -> Ready<Result<(), TaskError>> {
    EFFECTS.lock().unwrap().push((invoice, what.into()));
    ready(Ok(()))
}

fn remind(invoice: u64) -> Ready<Result<(), TaskError>> {
    note(invoice, "reminded")
}

fn suspend(invoice: u64) -> Ready<Result<(), TaskError>> {
    note(invoice, "suspended")
}

/// The first call for each invoice fails.
async fn book(invoice: u64, cents: u64) -> Result<(), TaskError> {
    if effects_of(invoice).iter().any(|what| what == "failed") {
        return note(invoice, format!("booked {cents}")).await;
    }
    note(invoice, "failed").await?;
    Err("503".into())
}

#[test]
fn the_job_of_the_manual_books_each_payment_that_it_has_accepted() {
    assert!(include_str!("../../../docs/guides/signals.md").contains(include_str!("collecting/example.rs")));
    let schema = SpareSchema::new();
    let queue = Queue::lazy(&schema.database());
    let work_after = |time| {
        schema.advance(time).unwrap();
        let worker = Worker::recommended(()).database(schema.database()).register_fn(collect);
        block_on(worker.build().unwrap().drain()).unwrap();
    };
    let pay = |invoice, event, cents| block_on(on_payment(&queue, event, invoice, cents)).unwrap();
    let [prompt, late, unpaid] = [1, 2, 3];
    for invoice in [prompt, late, unpaid] {
        block_on(send_invoice(&queue, invoice)).unwrap();
    }

    assert!(pay(prompt, "a", 40));
    work_after(Duration::ZERO);
    // These come while the step waits for its retry.
    assert!(pay(prompt, "b", 2) && pay(prompt, "b", 2) && pay(prompt, "c", 1));
    work_after(WEEK + WEEK / 7);
    assert!(pay(late, "d", 30));
    work_after(Duration::ZERO);
    assert!(pay(late, "e", 12));
    work_after(WEEK + WEEK / 7);

    assert_eq!(effects_of(prompt), ["failed", "booked 40", "booked 2", "booked 1"]);
    assert_eq!(effects_of(late), ["reminded", "failed", "booked 30", "booked 12"]);
    assert_eq!(effects_of(unpaid), ["reminded", "suspended"]);
    assert_eq!([prompt, late, unpaid].map(|invoice| pay(invoice, "f", 5)), [false; 3]);
}
