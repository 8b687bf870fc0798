//! The jobs that belong to no order.

use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;

use crate::services;

/// The lists of one supplier are read one at a time, and in order.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sync_stock", lane = format!("supplier-{}", self.supplier), ordered)]
pub(crate) struct SyncStock {
    pub(crate) supplier: String,
    pub(crate) pages: u64,
}

pub(crate) async fn sync_stock(task: SyncStock, context: &mut Context) {
    for page in 1..=task.pages {
        let articles = services::read_stock(page).await;
        context.emit(format!("page {page} of {}: {articles} articles", task.supplier));
        context.progress(page, task.pages);
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sales_report")]
pub(crate) struct SalesReport;

pub(crate) async fn sales_report(_: SalesReport) -> Result<(), TaskError> {
    services::send_mail(0).await
}
