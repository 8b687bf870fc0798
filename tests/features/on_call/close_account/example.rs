use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;

/// Enqueue it when your service enqueues nothing more for this customer.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "close_account")] // no lane, because a job can't erase itself
struct CloseAccount {
    customer: u64,
}

async fn close_account(task: CloseAccount, queue: &Queue) -> Result<Outcome, TaskError> {
    let erased = queue.erase_lane(format!("customer-{}", task.customer)).await?;
    if let Some(leftover) = erased.left.first() {
        return Err(leftover.to_string().into()); // the retry erases the rest
    }
    // The lane has no job left, so delete the customer's rows in your own tables here.
    if erased.found_nothing() {
        return Ok(Outcome::completed_with("nothing was found in the queue"));
    }
    Ok(Outcome::completed())
}
