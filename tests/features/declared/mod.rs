//! The lanes, limits and order in the code of a task hold, whoever stores or changes something.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "handlers take time, and tests wait for workers")]

mod deaths;
mod families;
mod lost;
mod missing_lanes;
mod overrides;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::Steps;
use venturi::{Context, JobId, Outcome, Task, TaskError};

use super::site::{self, drain};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Clone, Serialize, Deserialize, Task)]
#[task(kind = "book", lane = self.account, ordered)]
struct Book {
    account: String,
    number: u32,
    #[serde(default)]
    does: Does,
}

#[derive(Clone, Default, Serialize, Deserialize)]
enum Does {
    #[default]
    Passes,
    DiesOnce,
    Continues(Box<Book>),
    Starts(Box<Book>),
}

fn payment(number: u32) -> Book {
    Book { account: "acme".to_owned(), number, does: Does::Passes }
}

fn doing(number: u32, does: Does) -> Book {
    Book { does, ..payment(number) }
}

#[derive(Default)]
struct Ledger {
    /// The numbers of the payments, as their handlers have begun.
    begun: Mutex<Vec<u32>>,
    log: Mutex<Vec<String>>,
}

fn book(task: Book, context: &mut Context, ledger: &Arc<Ledger>) -> Result<Outcome, TaskError> {
    let is_first = {
        let mut begun = ledger.begun.lock().unwrap();
        let is_first = !begun.contains(&task.number);
        begun.push(task.number);
        is_first
    };
    if context.lane() != Some(task.account.as_str()) {
        return Err(TaskError::permanent("it runs outside of its lane"));
    }
    match task.does {
        Does::DiesOnce if is_first => return Err(TaskError::permanent("the bank refuses")),
        Does::Continues(next) => return context.continue_as(&*next),
        Does::Starts(child) => drop(context.children::<Book, _>("child", [*child])?),
        Does::Passes | Does::DiesOnce => {}
    }
    Ok(Outcome::completed())
}

type Site = site::Site<Arc<Ledger>>;

fn on_both(test: impl Fn(&Site)) {
    site::on_both(test);
}

impl Site {
    fn ledger(&self) -> Arc<Ledger> {
        Arc::clone(self)
    }

    fn enqueue_book(&self, task: Book) -> JobId {
        self.queue.enqueue(task).unwrap().id
    }

    /// Runs all payments that can start, and returns all that have begun so far.
    fn book_all(&self) -> Vec<u32> {
        let ledger = self.ledger();
        let observer = move |observed: &venturi::Observed<'_>| {
            ledger.log.lock().unwrap().push(format!("{}: {}", observed.event.name(), observed.event));
        };
        drain!(self, self.ledger(), .concurrency(8).observer(observer).register_fn(book));
        self.begun.lock().unwrap().clone()
    }

    fn reason(&self, job: JobId) -> Option<String> {
        self.value(&format!("SELECT waits_for FROM jobs WHERE id = {job}"))
    }
}
