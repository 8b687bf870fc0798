//! A workflow in which a step fails once, a child times out once, and another is delayed.
//! It has no code for traces but one span of its own.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tracing::Instrument;
use venturi::r#async::{Handler, Steps};
use venturi::workflow::Attempts;
use venturi::{CancellationToken, Context, Outcome, Submit, Task, TaskError};

#[derive(Serialize, Deserialize)]
pub struct Ship {
    pub order: u32,
}

impl Task for Ship {
    const KIND: &'static str = "ship";
    type Carry = ();
}

impl Handler<CancellationToken> for Ship {
    async fn handle(&self, context: &mut Context<()>, done: &CancellationToken) -> Result<Outcome, TaskError> {
        context.step("pack", || async { Ok(()) }.instrument(tracing::info_span!("warehouse"))).await?;
        context.step_with("book", Attempts::at_most(3), || book_courier(context.run_count())).await??;
        context.children("labels", [Label { order: self.order }]).await?;
        context.children("surveys", [Submit::new(Survey).delay(Duration::from_millis(100))]).await?;
        done.cancel();
        Ok(Outcome::completed())
    }
}

async fn book_courier(run: u32) -> Result<(), &'static str> {
    if run == 1 { Err("the courier is late") } else { Ok(()) }
}

#[derive(Serialize, Deserialize)]
pub struct Label {
    order: u32,
}

impl Task for Label {
    const KIND: &'static str = "label";
    type Carry = ();

    fn timeout() -> Option<Duration> {
        Some(Duration::from_secs(1))
    }
}

impl Handler<CancellationToken> for Label {
    async fn handle(&self, context: &mut Context<()>, _: &CancellationToken) -> Result<Outcome, TaskError> {
        if context.run_count() == 1 {
            // The printer hangs.
            std::future::pending::<()>().await;
        }
        Ok(Outcome::completed())
    }
}

#[derive(Serialize, Deserialize)]
pub struct Survey;

impl Task for Survey {
    const KIND: &'static str = "survey";
    type Carry = ();
}

impl Handler<CancellationToken> for Survey {
    async fn handle(&self, _: &mut Context<()>, _: &CancellationToken) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}
