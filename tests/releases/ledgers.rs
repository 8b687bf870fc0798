//! The stopped lane, the used rate, the replaced job and the dead job that expires of the frozen
//! databases, from schema 51 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue};
use venturi::{Context, Database, Outcome, Submit, Task, TaskError};

use super::tasks::{HOUR, Hand};

/// Number 0 dies in the release, which stops its lane.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "entry", lane = "ledger", ordered)]
pub(super) struct Entry(pub(super) u32);

impl Handler<Hand> for Entry {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old {
            return Err(TaskError::permanent("no such account"));
        }
        hand.did(format!("entry {}", self.0))
    }
}

/// The release runs the first one, and so uses up the rate of its lane.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "text", lane = "phone", rate_per_lane = "1/h")]
pub(super) struct Text(pub(super) u32);

impl Handler<Hand> for Text {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        hand.did(format!("text {}", self.0))
    }
}

/// In the release, the next price comes during its run, and replaces it when it has failed.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "price", dedup_key = "shoe")]
pub(super) struct Price(pub(super) u32);

impl Handler<Hand> for Price {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old {
            let queue = Queue::connect(&Database::from_env()?.schema("frozen_schema")?)?;
            queue.enqueue(Submit::new(Self(self.0 + 100)).delay(HOUR))?;
            return Err("the shop is down".into());
        }
        hand.did(format!("price {}", self.0))
    }
}

/// It dies in the release, which has not stored its deadline then.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "code", expires = "1h")]
pub(super) struct Code {
    pub(super) name: String,
}

impl Handler<Hand> for Code {
    fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        if hand.is_old {
            return Err(TaskError::permanent("no signal"));
        }
        hand.did("code")
    }
}
