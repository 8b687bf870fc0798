//! The policy and the follow-up of the frozen databases, from schema 31 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::Handler;
use venturi::{Context, DeadJob, Outcome, Task, TaskError};

use super::tasks::Hand;

/// It dies in the release.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refund", attempts = 1, on_dead = Apology)]
pub(super) struct Refund;

impl Handler<Hand> for Refund {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old { Err("declined".into()) } else { hand.did("refund") }
    }
}

/// The release has no handler for it.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "apology")]
pub(super) struct Apology(DeadJob<Refund>);

impl Handler<Hand> for Apology {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        hand.did(format!("apology: {}", self.0.error().unwrap_or_default()))
    }
}
