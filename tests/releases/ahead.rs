//! The backlog and the failed step of the frozen databases, from schema 50 on. Only add to it.

use std::thread;

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Steps};
use venturi::{Context, Outcome, Task, TaskError};

use super::tasks::Hand;

/// A part of a backlog. The release hangs in number 60, while it has fetched later ones ahead.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "import")]
pub(super) struct Import(pub(super) u32);

impl Handler<Hand> for Import {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old && self.0 == 60 {
            hand.did("hangs")?;
            loop {
                thread::park();
            }
        }
        Ok(Outcome::completed())
    }
}

/// Its second step fails in the release.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "payout")]
pub(super) struct Payout;

impl Handler<Hand> for Payout {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let was_old = context.step("reserve", || Ok(hand.is_old))?;
        context.step("transfer", || if hand.is_old { Err("the bank is down".into()) } else { Ok(()) })?;
        hand.did(format!("payout: reserved before {was_old}"))
    }
}
