//! The chain and the closed series of the frozen databases, from schema 42 on. Only add to this file.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Steps};
use venturi::{Context, Outcome, Task, TaskError};

use super::tasks::{HOUR, Hand};

/// Each month is a job, which waits for its payment. The release has handed over three times, and has deleted the first job.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "subscription", lane = self.customer, attempts_in_a_row = 3, result = u32)]
pub(super) struct Subscription {
    pub(super) customer: u32,
    pub(super) month: u32,
}

impl Handler<Hand> for Subscription {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        context.step("bill", || hand.did(format!("month {} is billed", self.month)).map(drop))?;
        let payment: u32 = context.next_signal("payment", "paid", 2_000 * HOUR)?.ok_or("no payment")?;
        context.step("book", || hand.did(format!("month {} has payment {payment}", self.month)).map(drop))?;
        if self.month < 5 {
            return context.continue_as(&Self { month: self.month + 1, ..*self });
        }
        context.set_result(self, &self.month)?;
        Ok(Outcome::completed())
    }
}

/// The release has read one bid and has closed the series. Now the job sleeps.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "auction")]
pub(super) struct Auction;

impl Handler<Hand> for Auction {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let mut bids: Vec<u32> = Vec::new();
        while let Some(bid) = context.next_signal_or_close(&format!("bid {}", bids.len()), "bid", Duration::ZERO)? {
            bids.push(bid);
        }
        context.sleep("objections", HOUR)?;
        hand.did(format!("auction: {bids:?}"))
    }
}
