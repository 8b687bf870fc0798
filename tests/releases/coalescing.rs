//! The coalescing jobs of the frozen databases, from schema 46 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::Handler;
use venturi::{Context, Outcome, Task, TaskError};

use super::tasks::Hand;

/// Its name says what the release does with it. It dies in any run of the release.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refresh", coalesce)]
pub(super) struct Refresh {
    name: String,
}

pub(super) fn refresh(name: &str) -> Refresh {
    Refresh { name: name.to_owned() }
}

impl Handler<Hand> for Refresh {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old {
            return Err(TaskError::permanent("never"));
        }
        hand.did(format!("refresh: {}", self.name))
    }
}
