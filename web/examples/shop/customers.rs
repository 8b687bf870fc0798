//! Stands in for the request handlers of the shop: they enqueue jobs and send signals.

use std::time::Duration;

use venturi::r#async::prelude::*;
use venturi::workflow::Recipient;

use crate::orders::{FulfilOrder, NotifyPartner, SendEmail};
use crate::services::is_declined;
use crate::upkeep::SyncStock;

const CUSTOMERS: &[&str] = &["ada", "grace", "linus", "barbara", "ken", "margaret", "edsger"];
const ARTICLES: &[&str] = &["teapot", "green tea", "two cups", "honey", "tea strainer"];
const PARTNERS: &[&str] = &["acme", "globex", "northwind", "initech", "acme", "globex", "acme", "initech"];
const SUPPLIERS: &[&str] = &["assam-estates", "kyoto-ceramics"];

/// The carrier delivers an order when so many later ones have come in.
const ON_THE_ROAD: u64 = 15;

pub(crate) async fn come_and_go(queue: &Queue) {
    for order in 1..=u64::MAX {
        // While the database is away, requests fail, but the shop stays open.
        if let Err(error) = visit(queue, order).await {
            eprintln!("A request has failed: {error}");
        }
        // Busy and quiet times take turns.
        tokio::time::sleep(Duration::from_millis(600 + 8 * (order % 200).abs_diff(100))).await;
    }
}

async fn visit(queue: &Queue, order: u64) -> Result<(), venturi::Error> {
    place_order(queue, order).await?;
    if order > ON_THE_ROAD && !is_declined(order - ON_THE_ROAD) {
        let delivered = Recipient::key::<FulfilOrder>(order - ON_THE_ROAD);
        queue.push_signal(delivered, "delivered", &"at the front door", None).await?;
    }
    if order % 9 == 1 {
        queue.enqueue(SyncStock { supplier: pick(SUPPLIERS, order), pages: 15 }).await?;
    }
    Ok(())
}

async fn place_order(queue: &Queue, order: u64) -> Result<(), venturi::Error> {
    let customer = format!("{}@example.org", pick(CUSTOMERS, order));
    let articles = Vec::from_iter((0..=(order + 1) % 3).map(|nth| pick(ARTICLES, order + nth)));
    let cents = 1_490 * articles.len() as u64;
    let email = |template: &str| SendEmail { to: customer.clone(), template: template.to_owned(), order };

    let fulfil = FulfilOrder { order, customer: customer.clone(), articles, cents };
    queue.enqueue(Submit::new(fulfil).once_until_ended(order)).await?;
    queue.enqueue(email("confirmation")).await?;
    queue.enqueue(Submit::new(email("recipes")).delay(Duration::from_secs(120))).await?;
    queue.enqueue(NotifyPartner { partner: pick(PARTNERS, order), order }).await?;
    Ok(())
}

fn pick(names: &[&str], nth: u64) -> String {
    let nth = usize::try_from(nth).unwrap_or_default() % names.len();
    names.get(nth).copied().unwrap_or_default().to_owned()
}
