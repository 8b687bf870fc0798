//! The workflows and lanes of the frozen databases, from schema 10 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Steps};
use venturi::{Context, Limits, Outcome, Task, TaskError};

use super::tasks::{HOUR, Hand, chore};

/// It charges, and then waits for this.
#[derive(Debug, Serialize, Deserialize, Task)]
#[task(kind = "order")]
pub(super) enum Order {
    Sleep,
    Signal,
    /// Its signal has come while it sleeps.
    EarlySignal,
    Children,
}

impl Handler<Hand> for Order {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let was_old = context.step("charge", || hand.did("charge").map(|_| hand.is_old))?;
        if matches!(self, Self::Sleep | Self::EarlySignal) {
            context.sleep("delivery", HOUR)?;
        }
        let got = match self {
            Self::Sleep => "nothing".to_owned(),
            Self::Signal | Self::EarlySignal => context.signal("approval", 1_000 * HOUR)?.unwrap_or_default(),
            Self::Children => {
                let children = context.children("parts", [chore("completed", 1), chore("paused", 1)])?;
                format!("{:?}", children.iter().map(|child| child.status).collect::<Vec<_>>())
            }
        };
        hand.did(format!("{self:?}: charged before {was_old}, got {got}"))
    }
}

/// The release pauses number 1, which blocks its lane.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "booking", lane = self.account, limits = Limits::none().ordered())]
pub(super) struct Booking {
    pub(super) account: u64,
    pub(super) number: u32,
}

impl Handler<Hand> for Booking {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old && self.number == 1 {
            return Ok(Outcome::pause_in(HOUR));
        }
        hand.did(format!("booking {}.{}", self.account, self.number))
    }
}
