//! The workflow of an order: reserve the goods, wait for the bank, then send them or put them back.
//!
//! It has two versions, so that a test can deploy the second one and roll it back. A real shop would only have the code of today.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, PgPool, query};
use venturi::r#async::prelude::*;
use venturi_queue_sqlx::Sqlx;

/// The signal with the bank's answer.
pub const IS_PAID: &str = "is paid";
const TIME_TO_PAY: Duration = Duration::from_secs(86_400);
/// The progress of an order: its goods are reserved, the wait for the bank is over, and it is finished.
const STAGES: u64 = 3;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "checkout", result = Receipt)]
pub struct Checkout {
    pub id: i64,
    pub pieces: i32,
    pub customer: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum Receipt {
    Sent { parcel: String },
    Unpaid,
}

pub async fn checkout(order: Checkout, context: &mut Context, pool: &PgPool) -> Result<(), TaskError> {
    // The step is committed with its effect. So no later run repeats it, wherever this one dies.
    let mut tx = pool.begin().await?;
    context.step_via(&mut Sqlx(&mut tx), "reserve", async |tx| order.reserve(context, tx).await).await?;
    tx.commit().await?;

    // The job takes no slot and no connection while it waits.
    let is_paid = context.next_signal_or_close("payment", IS_PAID, TIME_TO_PAY).await?.unwrap_or(false);
    order.finish(context, pool, is_paid).await
}

/// The second version has the same kind and payload. It screens an order first, and writes an invoice after the payment.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "checkout", result = Receipt)]
#[serde(transparent)]
pub struct CheckoutV2(Checkout);

pub async fn checkout_v2(CheckoutV2(order): CheckoutV2, context: &mut Context, pool: &PgPool) -> Result<(), TaskError> {
    // It is too late to screen an order whose goods the first version has reserved.
    if context.changed("screen first").await? {
        let mut tx = pool.begin().await?;
        context.step_via(&mut Sqlx(&mut tx), "screen", async |tx| order.screen(tx).await).await?;
        tx.commit().await?;
    }

    // The old steps keep their names and types.
    let mut tx = pool.begin().await?;
    context.step_via(&mut Sqlx(&mut tx), "reserve", async |tx| order.reserve(context, tx).await).await?;
    tx.commit().await?;

    let is_paid = context.next_signal_or_close("payment", IS_PAID, TIME_TO_PAY).await?.unwrap_or(false);
    // Old orders should get an invoice, too, so this step needs no marker.
    if is_paid {
        let mut tx = pool.begin().await?;
        context.step_via(&mut Sqlx(&mut tx), "invoice", async |tx| order.invoice(tx).await).await?;
        tx.commit().await?;
    }
    order.finish(context, pool, is_paid).await
}

impl Checkout {
    async fn screen(&self, tx: &mut PgConnection) -> Result<(), TaskError> {
        query("INSERT INTO screenings (order_id) VALUES ($1)").bind(self.id).execute(tx).await?;
        Ok(())
    }

    async fn reserve(&self, context: &Context, tx: &mut PgConnection) -> Result<(), TaskError> {
        query("INSERT INTO reservations (order_id) VALUES ($1)").bind(self.id).execute(&mut *tx).await?;
        query("UPDATE stock SET pieces = pieces - $1").bind(self.pieces).execute(tx).await?;
        // These calls are inside the step, so a replay doesn't repeat them.
        context.emit(format!("Pieces reserved: {}.", self.pieces));
        context.emit("Waiting for your payment.");
        context.progress(1, STAGES);
        Ok(())
    }

    async fn invoice(&self, tx: &mut PgConnection) -> Result<(), TaskError> {
        query("INSERT INTO invoices (order_id) VALUES ($1)").bind(self.id).execute(tx).await?;
        Ok(())
    }

    async fn finish(&self, context: &mut Context, pool: &PgPool, is_paid: bool) -> Result<(), TaskError> {
        context.progress(2, STAGES);
        let mut tx = pool.begin().await?;
        let receipt = if is_paid {
            context.emit(format!("Packing the parcel for {}.", self.customer.as_deref().unwrap_or("you")));
            query("INSERT INTO parcels (order_id) VALUES ($1)").bind(self.id).execute(&mut *tx).await?;
            Receipt::Sent { parcel: format!("P-{}", self.id) }
        } else {
            context.emit("Putting the goods back.");
            query("UPDATE stock SET pieces = pieces + $1").bind(self.pieces).execute(&mut *tx).await?;
            Receipt::Unpaid
        };
        // The completion stores the progress and the result, so they come first.
        context.progress(STAGES, STAGES);
        context.set_result(self, &receipt)?;
        context.complete_via(&mut Sqlx(&mut tx)).await?;
        Ok(tx.commit().await?)
    }
}
