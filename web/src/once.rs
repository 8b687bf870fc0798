//! Lets each form act once, however often a double click or a reload sends it.
//!
//! A form has a random token. The database remembers the used ones, so this also works if several processes serve the dashboard.

use std::hash::{BuildHasher, RandomState};

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use maud::{Markup, html};
use tokio::runtime::Handle;
use venturi::r#async::Queue;

use crate::failure::Failure;

/// `refresh.js` knows this name, too.
const FIELD: &str = "token";

/// The field for each form that changes something. A token has to be unique, but is no secret.
pub(crate) fn token() -> Markup {
    let random = || RandomState::new().hash_one(());
    html! { input type="hidden" name=(FIELD) value=(format!("{:016x}{:016x}", random(), random())); }
}

/// Refuses a form whose token was used. The request of a script has no token, and passes.
pub(crate) async fn guard(
    State(queue): State<Queue>,
    parts: Parts,
    body: Bytes,
    next: Next,
) -> Result<Response, Failure> {
    let fields: Vec<(String, String)> = serde_urlencoded::from_bytes(&body).unwrap_or_default();
    let request = Request::from_parts(parts, Body::from(body));
    let token = fields.iter().find(|(name, _)| name == FIELD).filter(|_| request.method() == Method::POST);
    let Some((_, token)) = token else { return Ok(next.run(request).await) };
    let token = u128::from_str_radix(token, 16).map_err(|_| {
        Failure::of_input("The token of this form is damaged, so nothing was changed. Open its page again.")
    })?;
    let change = async move {
        match venturi::use_form_token(&queue, token).await {
            Ok(true) => Ok(next.run(request).await),
            Ok(false) => Err(Failure::sent_before()),
            Err(error) => Err(Failure::from(error).with(same_form(&fields))),
        }
    };
    // A second click ends the first request. Its token may be used by then, so its change has to go on.
    match Handle::try_current() {
        Ok(runtime) => runtime.spawn(change).await.unwrap_or_else(|_| {
            Err(Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "The change was interrupted. Check its result."))
        }),
        Err(_) => change.await,
    }
}

/// Keeps what the user has typed.
fn same_form(fields: &[(String, String)]) -> Markup {
    html! {
        form method="post" {
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            button { "Try again" }
        }
    }
}
