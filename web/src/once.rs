//! Lets each form act once, however often a double click or a reload sends it.
//!
//! A form has a random token. The database remembers each form that was sent, so this also works if several processes serve the dashboard.

use std::hash::{BuildHasher, RandomState};

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::Method;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use maud::{Html, html};
use venturi::r#async::Queue;

use crate::detached::to_its_end;
use crate::failure::Failure;
use crate::sending::{Outcome, Sending};
use crate::typed::trimmed;
use crate::which::Which;

/// `refresh.js` knows this name, too.
const FIELD: &str = "token";

/// The field for each form that changes something. A token has to be unique, but is no secret.
pub(crate) fn token() -> Html {
    html! { input type="hidden" name=(FIELD) value=(format!("{:032x}", random())); }
}

pub(crate) fn random() -> u128 {
    let half = || u128::from(RandomState::new().hash_one(()));
    (half() << 64) | half()
}

pub(crate) fn parse_token(token: &str) -> Result<u128, Failure> {
    u128::from_str_radix(token, 16).map_err(|_| {
        Failure::of_input("The token of this form is damaged, so nothing was changed. Open its page again.")
    })
}

/// Refuses a form that was sent before, unless it has certainly failed. The request of a script has
/// no token, and passes.
pub(crate) async fn guard(
    State(queue): State<Queue>,
    parts: Parts,
    body: Bytes,
    next: Next,
) -> Result<Response, Failure> {
    let fields: Vec<(String, String)> = serde_urlencoded::from_bytes(&body).unwrap_or_default();
    let request = Request::from_parts(parts, Body::from(body));
    let token = fields.iter().find(|(name, _)| name == FIELD).filter(|_| request.method() == Method::POST);
    let Some((_, token)) = token.cloned() else { return Ok(next.run(request).await) };
    parse_token(&token)?;
    let change = async move {
        let sending = Sending::of(queue, fingerprint_of_change(&fields));
        // A first click may have got through, so this form keeps its token.
        let earlier = sending.begin().await.map_err(|error| Failure::from(error).with(try_again(hidden(&fields))))?;
        if let Some(earlier) = earlier {
            return Err(refusal(earlier, links_to_change(request.uri().path(), &fields)));
        }
        let mut response = next.run(request).await;
        let outcome = outcome_of(&response);
        let is_stored = sending.end(outcome).await;
        if let Some(failure) = response.extensions_mut().get_mut::<Failure>() {
            failure.offer(same_form(&fields));
            // With another token, Back could repeat the failed form after the next try has worked.
            if outcome == Outcome::Failed && is_stored {
                failure.edit_form(|form| with_token(&form, &token));
            }
        }
        Ok(response)
    };
    // A second click ends the first request. Its token may be used by then, so its change has to go on.
    to_its_end(change).await?
}

fn outcome_of(response: &Response) -> Outcome {
    match response.extensions().get::<Failure>() {
        Some(failure) if failure.is_in_doubt() => Outcome::Unknown,
        Some(_) => Outcome::Failed,
        // The framework has refused the fields.
        None if response.status().is_client_error() => Outcome::Failed,
        None => Outcome::Made,
    }
}

fn refusal(earlier: Outcome, links: Html) -> Failure {
    if earlier == Outcome::Made {
        Failure::sent_before().with(html! { p { "See the result of the first time:" } (links) })
    } else {
        Failure::sent_with_unknown_outcome().with(html! { p { "Check whether the change was made:" } (links) })
    }
}

/// "Enqueue anyway" asks for the same change as the "Enqueue" before it.
fn fingerprint_of_change(fields: &[(String, String)]) -> u128 {
    let fields = Vec::from_iter(fields.iter().filter(|(name, _)| name != "accepted_kind"));
    fingerprint(serde_urlencoded::to_string(fields).unwrap_or_default().as_bytes())
}

/// Replaces the token of a form. Users' text can't look like its field, as its quotes are escaped.
fn with_token(form: &Html, token: &str) -> Html {
    let field = format!("name=\"{FIELD}\" value=\"");
    let text = form.clone().into_string();
    let parts = text.split_once(&field).and_then(|(before, rest)| Some((before, rest.split_once('"')?.1)));
    let Some((before, after)) = parts else { return form.clone() };
    let token = html! { (token) }.into_string();
    Html::from_already_escaped(format!("{before}{field}{token}\"{after}"))
}

/// The pages that show what a form to this address changes.
fn links_to_change(path: &str, fields: &[(String, String)]) -> Html {
    let values = |wanted| fields.iter().filter(move |(name, _)| name == wanted).map(|(_, value)| value.as_str());
    let jobs = Vec::from_iter(values("id").filter_map(|id| id.trim().parse::<i64>().ok()));
    let (page, name) = match path.rsplit('/').next().unwrap_or_default() {
        "kind" => ("overview".to_owned(), "the overview"),
        "limits" | "lane" => ("limits".to_owned(), "the limits"),
        "schedule" | "schedules" => ("schedules".to_owned(), "the schedules"),
        "workers" => ("workers".to_owned(), "the workers"),
        _ => (Which::of(trimmed(values("kind").next().unwrap_or_default()), None).link("jobs"), "the jobs"),
    };
    html! {
        ul {
            @for id in jobs { li { a href={ "job?id=" (id) } { "Job " (id) } } }
            li { a href=(page) { "Show " (name) } }
        }
    }
}

/// Covers the fields as well as the token, because the browser's Back button restores a used token, and the user may then type
/// something else. It is FNV-1a, which each process and each version computes alike.
pub(crate) fn fingerprint(form: &[u8]) -> u128 {
    const BASIS: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
    const PRIME: u128 = (1 << 88) + 0x13b;
    form.iter().fold(BASIS, |hash, byte| (hash ^ u128::from(*byte)).wrapping_mul(PRIME))
}

/// Keeps what the user has typed, with a new token.
pub(crate) fn same_form(fields: &[(String, String)]) -> Html {
    try_again(html! { (token()) (hidden(fields.iter().filter(|(name, _)| name != FIELD))) })
}

fn try_again(fields: Html) -> Html {
    html! { form method="post" { (fields) button { "Try again" } } }
}

fn hidden<'a>(fields: impl IntoIterator<Item = &'a (String, String)>) -> Html {
    html! { @for (name, value) in fields { input type="hidden" name=(name) value=(value); } }
}
