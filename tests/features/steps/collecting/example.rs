use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;
use venturi::workflow::{Recipient, SignalOutcome};

const WEEK: Duration = Duration::from_secs(7 * 86_400);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "collect", attempts_in_a_row = 12, backoff = "10s".."1h")]
struct Collect {
    invoice: u64,
}

async fn collect(task: Collect, context: &mut Context) -> Result<(), TaskError> {
    let mut paid = context.next_signal::<u64>("first week", "paid", WEEK).await?;
    if paid.is_none() {
        context.step("remind", || remind(task.invoice)).await?;
        paid = context.next_signal_or_close("second week", "paid", WEEK).await?;
    }
    let Some(cents) = paid else {
        return context.step("suspend", || suspend(task.invoice)).await;
    };
    context.step("book", || book(task.invoice, cents)).await?;

    // Further payments may have been accepted meanwhile. The last of these waits closes the series.
    for nth in 2.. {
        let wait = format!("payment {nth}");
        let Some(cents) = context.next_signal_or_close(&wait, "paid", Duration::ZERO).await? else { break };
        context.step(&format!("book {nth}"), || book(task.invoice, cents)).await?;
    }
    Ok(())
}

async fn send_invoice(queue: &Queue, invoice: u64) -> Result<(), venturi::Error> {
    queue.enqueue(Submit::new(Collect { invoice }).once(invoice, 12 * WEEK)).await?;
    Ok(())
}

/// Returns `false` if no job has taken the payment, so that you can book it in another way.
async fn on_payment(queue: &Queue, event_id: &str, invoice: u64, cents: u64) -> Result<bool, venturi::Error> {
    let outcome = queue.push_signal(Recipient::key::<Collect>(invoice), "paid", &cents, Some(event_id)).await?;
    Ok(matches!(outcome, SignalOutcome::Sent | SignalOutcome::NotNeeded))
}
