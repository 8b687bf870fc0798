//! The cooldown of the frozen databases, from schema 31 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::Handler;
use venturi::{Context, Outcome, Task, TaskError};

use super::tasks::{HOUR, Hand};

/// In the release, it cools its lane down for an hour.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "poll", lane = "feed")]
pub(super) struct Poll;

impl Handler<Hand> for Poll {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old {
            context.cool_down_lane(HOUR);
        }
        hand.did("poll")
    }
}
