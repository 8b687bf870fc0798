//! The page on which a customer watches an order. All that it shows comes from the order's job.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{Html, IntoResponse};
use axum::routing::get;
use futures_util::{StreamExt, TryStreamExt};
use serde_json::json;
use venturi::r#async::prelude::*;
use venturi::enqueue::Ended;
use venturi::progress::Update;

use crate::Error;
use crate::checkout::{Checkout, Receipt};

#[derive(Clone)]
struct Tracking {
    queue: Queue,
    shutdown: CancellationToken,
}

pub fn routes(queue: Queue, shutdown: CancellationToken) -> Router {
    Router::new()
        .route("/orders/{id}", get(Html(include_str!("page.html"))))
        .route("/orders/{id}/events", get(events))
        .with_state(Tracking { queue, shutdown })
}

/// A real shop must first check that the order belongs to the customer who asks.
async fn events(State(tracking): State<Tracking>, Path(order): Path<i64>, headers: HeaderMap) -> impl IntoResponse {
    // When a stream breaks, the browser connects again, and names the last line that it has.
    let cursor = headers.get("last-event-id").and_then(|id| id.to_str().ok()?.parse().ok());
    let updates = tracking.queue.follow_by_key::<Checkout>(order.to_string()).after(cursor.unwrap_or_default());
    let events = updates
        .map(|update| event(update?))
        .inspect_err(move |error| eprintln!("following order {order} has failed: {error}"))
        // A graceful shutdown waits for all responses, and an order may wait for a day.
        .take_until(tracking.shutdown.cancelled());
    Sse::new(events).keep_alive(KeepAlive::default())
}

fn event(update: Update<Receipt>) -> Result<Event, Error> {
    let named = |name| Event::default().event(name);
    Ok(match update {
        Update::Progress(progress) => named("progress").json_data(progress)?,
        Update::Item(item) => {
            let line = json!({ "text": item.to_string(), "step": item.step, "run": item.run_count });
            named("line").id(item.cursor.to_string()).json_data(line)?
        }
        // A browser ignores an event without data.
        Update::Gap => named("gap").data("null"),
        Update::Ended(Ended::Completed(receipt)) => named("receipt").json_data(receipt)?,
        Update::Ended(Ended::Gone) => named("unknown").data("null"),
        // The error of a job is for operators, so the customer doesn't get it.
        Update::Ended(_) => named("failed").data("null"),
    })
}
