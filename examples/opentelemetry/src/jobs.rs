//! A workflow in which a step fails once, a child times out once, and another is delayed.
//! It has no code for traces but one span of its own.
//!
//! The first retries come at once, so that the program ends in a few seconds.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tracing::Instrument;
use venturi::r#async::prelude::*;
use venturi::workflow::Attempts;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ship", backoff = ["0s", "1m"])]
pub struct Ship {
    pub order: u32,
}

pub async fn ship(task: Ship, context: &mut Context, done: &CancellationToken) -> Result<(), TaskError> {
    context.step("pack", || async { Ok(()) }.instrument(tracing::info_span!("warehouse"))).await?;
    context.step_with("book", Attempts::at_most(3), || book_courier(context.run_count())).await??;
    context.children("labels", [Label { order: task.order }]).await?;
    context.children("surveys", [Submit::new(Survey).delay(Duration::from_millis(100))]).await?;
    done.cancel();
    Ok(())
}

async fn book_courier(run: u32) -> Result<(), &'static str> {
    if run == 1 { Err("the courier is late") } else { Ok(()) }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "label", timeout = "1s", backoff = ["0s", "1m"])]
pub struct Label {
    order: u32,
}

pub async fn label(_: Label, context: &Context) {
    if context.run_count() == 1 {
        // The printer hangs.
        std::future::pending::<()>().await;
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "survey")]
pub struct Survey;

pub async fn survey(_: Survey) {}
