//! A kind of which only two jobs run at once, beside a kind without a limit.
//!
//! Run it with `DATABASE_URL=… cargo run --example capped --features blocking,derive,tls-ring`.
//!
//! Resizing takes much memory, so this process allows two at once. Mails may use all other slots. The limit belongs to
//! one worker, so three workers run up to six resizes.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a program of its own")]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;

const RESIZES: usize = 6;
const MAILS: usize = 20;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "resize")]
struct Resize {
    picture: usize,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail {
    to: usize,
}

/// Counts the resizes that run now, the most that ran at once, and the jobs that are left.
struct App {
    resizing: AtomicUsize,
    most: AtomicUsize,
    left: AtomicUsize,
    done: CancellationToken,
}

impl App {
    fn work(&self, millis: u64) {
        std::thread::sleep(Duration::from_millis(millis));
        if self.left.fetch_sub(1, SeqCst) == 1 {
            self.done.cancel();
        }
    }
}

fn resize(task: Resize, app: &App) -> Outcome {
    app.most.fetch_max(app.resizing.fetch_add(1, SeqCst) + 1, SeqCst);
    app.work(500);
    app.resizing.fetch_sub(1, SeqCst);
    Outcome::completed_with(format!("picture {}", task.picture))
}

fn mail(task: Mail, app: &App) -> Outcome {
    app.work(50);
    Outcome::completed_with(format!("to {}", task.to))
}

fn main() -> anyhow::Result<()> {
    env_logger::init();
    let database = Database::from_env()?;
    migrate(&database)?;
    let queue = Queue::connect(&database)?;
    queue.enqueue_many((0..RESIZES).map(|picture| Resize { picture }))?;
    queue.enqueue_many((0..MAILS).map(|to| Mail { to }))?;

    let done = CancellationToken::new();
    let token = done.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let left = AtomicUsize::new(RESIZES + MAILS);
    let app = Arc::new(App { resizing: 0.into(), most: 0.into(), left, done: done.clone() });
    let worker = Worker::recommended(Arc::clone(&app)).database(database);
    let report = worker.register_fn(resize).cap::<Resize>(2).register_fn(mail).build()?.run(done)?;
    println!("{} jobs, at most {} resizes at once", report.settled, app.most.load(SeqCst));
    Ok(())
}
