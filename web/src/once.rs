//! Lets each form act once, however often a double click or a reload sends it.
//!
//! A form has a random token. The database remembers each form that was sent, so this also works if several processes serve the dashboard.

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

/// Refuses a form that was sent before. The request of a script has no token, and passes.
pub(crate) async fn guard(
    State(queue): State<Queue>,
    parts: Parts,
    body: Bytes,
    next: Next,
) -> Result<Response, Failure> {
    let fields: Vec<(String, String)> = serde_urlencoded::from_bytes(&body).unwrap_or_default();
    let fingerprint = fingerprint(&body);
    let request = Request::from_parts(parts, Body::from(body));
    let token = fields.iter().find(|(name, _)| name == FIELD).filter(|_| request.method() == Method::POST);
    let Some((_, token)) = token else { return Ok(next.run(request).await) };
    u128::from_str_radix(token, 16).map_err(|_| {
        Failure::of_input("The token of this form is damaged, so nothing was changed. Open its page again.")
    })?;
    let change = async move {
        match venturi::use_form_token(&queue, fingerprint).await {
            Ok(true) => {
                let mut response = next.run(request).await;
                if let Some(failure) = response.extensions_mut().get_mut::<Failure>() {
                    failure.offer(same_form(&fields));
                }
                Ok(response)
            }
            Ok(false) => Err(Failure::sent_before()),
            // A first click may have got through, so this form keeps its token.
            Err(error) => Err(Failure::from(error).with(try_again(hidden(&fields)))),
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

/// Covers the fields as well as the token, because the browser's Back button restores a used token, and the user may then type
/// something else. It is FNV-1a, which each process and each version computes alike.
fn fingerprint(form: &[u8]) -> u128 {
    const BASIS: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
    const PRIME: u128 = (1 << 88) + 0x13b;
    form.iter().fold(BASIS, |hash, byte| (hash ^ u128::from(*byte)).wrapping_mul(PRIME))
}

/// Keeps what the user has typed, with a new token.
pub(crate) fn same_form(fields: &[(String, String)]) -> Markup {
    try_again(html! { (token()) (hidden(fields.iter().filter(|(name, _)| name != FIELD))) })
}

fn try_again(fields: Markup) -> Markup {
    html! { form method="post" { (fields) button { "Try again" } } }
}

fn hidden<'a>(fields: impl IntoIterator<Item = &'a (String, String)>) -> Markup {
    html! { @for (name, value) in fields { input type="hidden" name=(name) value=(value); } }
}
