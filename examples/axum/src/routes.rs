//! The routes. A caller that gets no answer may repeat its request.

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::middleware::from_fn;
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Form, Router};
use serde::Deserialize;
use sqlx::{PgPool, query, query_scalar};
use venturi::r#async::prelude::*;
use venturi::workflow::{Recipient, SignalOutcome};
use venturi_queue_sqlx::Sqlx;
use venturi_web::Access;

use crate::Error;
use crate::checkout::{Checkout, IS_PAID};
use crate::login::{Operator, require_operator};

/// The page of an order finds its job for this long.
const TIME_TO_TRACK: Duration = Duration::from_secs(30 * 86_400);

#[derive(Clone)]
struct Shop {
    pool: PgPool,
    queue: Queue,
}

pub fn all(pool: PgPool, queue: Queue) -> Router {
    let dashboard = venturi_web::router(queue.clone(), |request| match request.extensions.get::<Operator>() {
        Some(operator) => Access::act(&operator.name),
        None => Access::nothing(),
    });
    Router::new()
        .route("/orders", post(order))
        .route("/payments", post(payment))
        .nest_service("/queue", dashboard.layer(from_fn(require_operator)))
        .with_state(Shop { pool, queue })
}

/// Stores the order and its job, or neither.
async fn order(State(shop): State<Shop>, Form(order): Form<Checkout>) -> Result<StatusCode, Failure> {
    if order.pieces < 1 {
        return Ok(StatusCode::UNPROCESSABLE_ENTITY);
    }
    let mut tx = shop.pool.begin().await?;
    let insert = query("INSERT INTO orders (id, pieces) VALUES ($1, $2) ON CONFLICT DO NOTHING");
    if insert.bind(order.id).bind(order.pieces).execute(&mut *tx).await?.rows_affected() == 0 {
        return Ok(StatusCode::OK);
    }
    // The bank's answer and the order's page find the job by this key.
    let job = Submit::new(&order).once(order.id.to_string(), TIME_TO_TRACK);
    shop.queue.enqueue_with(&mut Sqlx(&mut tx), job).await?;
    tx.commit().await?;
    Ok(StatusCode::CREATED)
}

#[derive(Deserialize)]
struct Payment {
    order: i64,
    is_paid: bool,
}

/// The bank's webhook. It notes the answer and wakes the job, or does neither. A real one would check a signature first.
async fn payment(State(shop): State<Shop>, Form(payment): Form<Payment>) -> Result<StatusCode, Failure> {
    let mut tx = shop.pool.begin().await?;
    let find = query_scalar("SELECT is_paid FROM orders WHERE id = $1 FOR NO KEY UPDATE").bind(payment.order);
    match find.fetch_optional(&mut *tx).await? {
        None => return Ok(StatusCode::NOT_FOUND),
        Some(Some(known)) => return Ok(if payment.is_paid == known { StatusCode::OK } else { StatusCode::CONFLICT }),
        Some(None::<bool>) => {}
    }
    query("UPDATE orders SET is_paid = $2 WHERE id = $1")
        .bind(payment.order)
        .bind(payment.is_paid)
        .execute(&mut *tx)
        .await?;
    let job = Recipient::key::<Checkout>(payment.order.to_string());
    // The signal needs no ID, because the order's row has kept a repeated answer from coming here.
    let outcome = shop.queue.push_signal_with(&mut Sqlx(&mut tx), job, IS_PAID, &payment.is_paid, None).await?;
    if outcome != SignalOutcome::Sent {
        // The time to pay is over.
        return Ok(StatusCode::GONE);
    }
    tx.commit().await?;
    Ok(StatusCode::OK)
}

struct Failure(Error);

impl<E: Into<Error>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self(error.into())
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        eprintln!("a request has failed: {}", self.0);
        StatusCode::INTERNAL_SERVER_ERROR.into_response()
    }
}
