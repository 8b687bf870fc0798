//! The plain jobs of the frozen databases. Each release has compiled this file, so only add to it.

use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::Handler;
use venturi::{Context, DedupKey, Outcome, Task, TaskError};

pub(super) const HOUR: Duration = Duration::from_secs(3_600);

/// The state of a worker.
pub(super) struct Hand {
    /// True in the release that fills the database.
    pub(super) is_old: bool,
    pub(super) effects: Sender<String>,
}

impl Hand {
    pub(super) fn did(&self, effect: impl Into<String>) -> Result<Outcome, TaskError> {
        self.effects.send(effect.into())?;
        Ok(Outcome::completed())
    }
}

/// Its name says what the release does with it. Today's code completes it.
#[derive(Serialize, Deserialize)]
pub(super) struct Chore {
    name: String,
    ballast: String,
}

pub(super) fn chore(name: &str, bytes: usize) -> Chore {
    Chore { name: name.to_owned(), ballast: "x".repeat(bytes) }
}

impl Task for Chore {
    const KIND: &'static str = "chore";
    type Carry = u32;

    fn dedup_key(&self) -> Option<DedupKey> {
        (self.name == "keyed").then(|| "key".into())
    }
}

impl Handler<Hand> for Chore {
    fn handle(&self, context: &mut Context<u32>, hand: &Hand) -> Result<Outcome, TaskError> {
        if !hand.is_old {
            return hand.did(format!("{}: {} bytes, carry {}", self.name, self.ballast.len(), context.carry()));
        }
        *context.carry_mut() += 1;
        context.set_attachment(&self.name)?;
        match (self.name.as_str(), context.carry()) {
            ("retried", _) => Err("not yet".into()),
            ("dead", _) => Err(TaskError::permanent("never")),
            ("paused", _) => Ok(Outcome::pause_in(HOUR)),
            ("claimed", 1) => Ok(Outcome::pause_in(Duration::ZERO)),
            ("claimed" | "cancelling", _) => {
                hand.did("hangs")?;
                loop {
                    thread::park();
                }
            }
            _ => Ok(Outcome::completed_with("done")),
        }
    }
}

/// Its kind is paused.
#[derive(Serialize, Deserialize)]
pub(super) struct Held;

impl Task for Held {
    const KIND: &'static str = "held";
    type Carry = ();
}

impl Handler<Hand> for Held {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        hand.did("held")
    }
}
