//! Stands in for the bank, the carrier and the others. They take their time, and some calls fail.

use std::time::Duration;

use venturi::TaskError;

pub(crate) async fn reserve(order: u64) -> Result<String, TaskError> {
    take_about(120, order).await;
    Ok(format!("shelf B{}", order % 9))
}

/// Some cards are declined for good, and the bank is often busy at the first try.
pub(crate) async fn charge(order: u64, run: u32, _idempotency_key: String) -> Result<String, TaskError> {
    take_about(500, order).await;
    if is_declined(order) {
        Err(TaskError::permanent("the card was declined: insufficient funds"))
    } else if order % 4 == 1 && run == 1 {
        Err(TaskError::retryable("the bank answered 503 Service Unavailable"))
    } else {
        Ok(format!("receipt-{}", 4_000 + order))
    }
}

pub(crate) fn is_declined(order: u64) -> bool {
    order % 13 == 4
}

pub(crate) async fn print_label(order: u64, article: &str) -> String {
    let seed = order + article.len() as u64;
    take_about(900, seed).await;
    format!("parcel-{order}-{}", article.len())
}

pub(crate) async fn write_invoice(order: u64) -> Result<String, TaskError> {
    take_about(300, order).await;
    Ok(format!("invoice-{order}.pdf"))
}

pub(crate) async fn send_mail(order: u64) -> Result<(), TaskError> {
    take_about(250, order).await;
    Ok(())
}

/// One partner is down all day.
pub(crate) async fn call_webhook(partner: &str, order: u64) -> Result<(), TaskError> {
    take_about(400, order).await;
    if partner == "northwind" {
        return Err(TaskError::retryable(format!("POST https://{partner}.example/orders/{order}: 502 Bad Gateway")));
    }
    Ok(())
}

pub(crate) async fn read_stock(page: u64) -> u64 {
    take_about(800, page).await;
    180 + page * 37 % 20
}

/// Between half and one and a half of this time.
async fn take_about(milliseconds: u64, seed: u64) {
    tokio::time::sleep(Duration::from_millis(milliseconds / 2 + seed * 7_919 % milliseconds)).await;
}
