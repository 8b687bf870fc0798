//! An order as a workflow, and the jobs around it.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::Backoff;
use venturi::r#async::prelude::*;
use venturi::workflow::Attempts;

use crate::services;

const DAY: Duration = Duration::from_secs(86_400);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "fulfil_order", attempts_in_a_row = 12, backoff = "10s".."1h")]
pub(crate) struct FulfilOrder {
    pub(crate) order: u64,
    pub(crate) customer: String,
    pub(crate) articles: Vec<String>,
    pub(crate) cents: u64,
}

/// A stored step never runs again, and the job takes no slot while it waits.
pub(crate) async fn fulfil_order(task: FulfilOrder, context: &mut Context) -> Result<(), TaskError> {
    let order = task.order;
    context.step("reserve", || services::reserve(order)).await?;

    let attempts = Attempts::at_most(5).backoff(Backoff::exponential(Duration::from_secs(2), Duration::from_secs(60)));
    let run = context.run_count();
    context.step_with("charge", attempts, || services::charge(order, run, context.idempotency_key())).await??;

    let parcels = task.articles.iter().map(|article| PackParcel { order, article: article.clone() });
    context.child_results("parcels", Vec::from_iter(parcels)).await?;

    if context.next_signal_or_close::<String>("delivery", "delivered", 7 * DAY).await?.is_some() {
        context.step("invoice", || services::write_invoice(order)).await?;
        context.sleep("before the review", Duration::from_secs(90)).await?;
        context.step("ask for a review", || services::send_mail(order)).await?;
    }
    Ok(())
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "pack_parcel", result = String)]
pub(crate) struct PackParcel {
    order: u64,
    article: String,
}

pub(crate) async fn pack_parcel(task: PackParcel, context: &mut Context) -> Result<(), TaskError> {
    let label = services::print_label(task.order, &task.article).await;
    context.set_result(&task, &label)
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", rate_in_all = "10/s")]
pub(crate) struct SendEmail {
    pub(crate) to: String,
    pub(crate) template: String,
    pub(crate) order: u64,
}

pub(crate) async fn send_email(email: SendEmail) -> Result<(), TaskError> {
    services::send_mail(email.order).await
}

/// Each partner has a lane, so one that is down holds up no other.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "notify_partner", attempts = 12, backoff = "2s".."10m", per_lane = 2)]
#[task(lane = format!("partner-{}", self.partner))]
pub(crate) struct NotifyPartner {
    pub(crate) partner: String,
    pub(crate) order: u64,
}

pub(crate) async fn notify_partner(task: NotifyPartner) -> Result<(), TaskError> {
    services::call_webhook(&task.partner, task.order).await
}
