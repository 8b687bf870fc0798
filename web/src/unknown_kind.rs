//! Points out a typed kind that nothing knows, before a form stores something for it.
//!
//! The form then comes back with that kind in its field `accepted_kind`, and a second press stores
//! it, because the kind's code may be deployed later. The request of a script has no such field.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use maud::{Html, html};
use venturi::JobFilter;
use venturi::internal::quoted;

use crate::failure::Failure;
use crate::visit::Visit;

/// The message names so many kinds that the user may have meant.
const MOST_NAMED: usize = 30;

/// The button of a form with a kind.
pub(crate) fn button(text: &str, accepted: Option<&str>) -> Html {
    let accepted = accepted.unwrap_or_default();
    html! {
        input type="hidden" name="accepted_kind" value=(accepted);
        button.strong { (text) @if !accepted.is_empty() { " anyway" } }
    }
}

/// Fails the first time that a form has this unknown kind, and then notes it in `accepted`.
pub(crate) async fn point_out(visit: &Visit, kind: &str, accepted: &mut Option<String>) -> Result<(), Failure> {
    // The change itself refuses an empty kind.
    if kind.is_empty() || accepted.as_ref().is_none_or(|accepted| accepted == kind) {
        return Ok(());
    }
    let queue = visit.queue();
    // Expired workers count, too, because in an outage no others may be left.
    let declared = Vec::from_iter(queue.live_workers().await?.into_iter().flat_map(|worker| worker.kinds));
    if declared.iter().any(|it| it.kind == kind || it.formerly.iter().any(|name| name == kind))
        || queue.unserved_kinds().await?.iter().any(|it| it == kind)
        || !queue.jobs(JobFilter::new().kind(kind).without_content().limit(1)).await?.jobs.is_empty()
    {
        return Ok(());
    }
    *accepted = Some(kind.to_owned());
    let message = format!(
        "Nothing was changed yet: no worker runs the kind {}, and no recent job has it. Check its spelling.{}",
        quoted(kind),
        alternatives(&declared.iter().map(|it| it.kind.as_str()).collect())
    );
    Err(Failure::new(StatusCode::CONFLICT, message))
}

fn alternatives(kinds: &BTreeSet<&str>) -> String {
    let named = Vec::from_iter(kinds.iter().copied().take(MOST_NAMED)).join(", ");
    match kinds.len() {
        0 => String::new(),
        1..=MOST_NAMED => format!(" Workers run {named}."),
        all => format!(" Workers run {named}, and {} more.", all - MOST_NAMED),
    }
}
