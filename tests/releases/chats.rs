//! The output and the pushed signals of the frozen databases, from schema 37 on. Only add to this file.

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Steps};
use venturi::{Context, Outcome, Task, TaskError};

use super::tasks::{HOUR, Hand};

/// It echoes three messages. The release has read the first one, and has stored the second one.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "chat", result = Vec<String>)]
pub(super) struct Chat;

impl Handler<Hand> for Chat {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let mut messages = Vec::new();
        for round in 1..=3 {
            let message: String =
                context.next_signal(&format!("message {round}"), "message", 2_000 * HOUR)?.ok_or("no message")?;
            context.step(&format!("echo {round}"), || {
                context.emit(&message);
                context.progress(round, 3);
                hand.did(format!("echo {message}")).map(drop)
            })?;
            messages.push(message);
        }
        context.set_result(self, &messages)?;
        Ok(Outcome::completed())
    }
}
