//! What lies between the browser and the dashboard, and can lose the reply to a form.

use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;

/// What becomes of the reply to the first form. The dashboard carries that form out in each case.
#[derive(Clone, Copy)]
pub(super) enum Reply {
    Arrives,
    Hangs,
    IsLost,
}

struct Network {
    first_reply: Reply,
    has_had_form: AtomicBool,
    pages: AtomicU64,
}

/// Adds the address `/had_form`, which responds when the first form has been carried out.
pub(super) fn around(dashboard: Router, first_reply: Reply) -> Router {
    let network = Arc::new(Network { first_reply, has_had_form: false.into(), pages: 0.into() });
    let waits = Router::new().route("/had_form", get(had_form)).with_state(Arc::clone(&network));
    dashboard.layer(from_fn_with_state(network, pass_on)).merge(waits)
}

async fn had_form(State(network): State<Arc<Network>>) {
    while !network.has_had_form.load(SeqCst) {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

async fn pass_on(State(network): State<Arc<Network>>, request: Request, next: Next) -> Response {
    let is_form = request.method() == Method::POST;
    let response = next.run(request).await;
    if is_form && !network.has_had_form.swap(true, SeqCst) {
        match network.first_reply {
            Reply::Arrives => {}
            Reply::Hangs => pending().await,
            Reply::IsLost => return (StatusCode::BAD_GATEWAY, Html("<main>Bad gateway</main>")).into_response(),
        }
    }
    // No two pages are equal, as in a busy queue, so each refresh replaces the content.
    let (mut parts, body) = response.into_parts();
    let page = to_bytes(body, usize::MAX).await.expect("a page");
    let end = format!("<!-- {} --></main>", network.pages.fetch_add(1, SeqCst));
    parts.headers.remove("content-length");
    (parts, String::from_utf8_lossy(&page).replace("</main>", &end)).into_response()
}
