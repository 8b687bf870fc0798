//! A form for a signal to the job with a once key.

use axum::Extension;
use axum::extract::Query;
use axum::http::StatusCode;
use maud::{Markup, html};
use serde::Deserialize;

use super::{After, notice};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;

/// The fields, as the user typed them.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    pub(crate) kind: String,
    pub(crate) key: String,
    pub(crate) name: String,
    pub(crate) value: String,
}

pub(crate) async fn show(Extension(access): Extension<Access>, Query(after): Query<After>) -> Shown {
    if access.user().is_none() {
        return Err(Failure::new(StatusCode::FORBIDDEN, "You may view the queue, but not send signals."));
    }
    let body = html! { (notice(after.done.as_deref())) (form(&Fields::default())) };
    Ok(Page { name: "jobs", title: "Send a signal by once key".to_owned(), refreshes: false, body })
}

pub(crate) fn form(it: &Fields) -> Markup {
    html! {
        form.fields method="post" action="signal_key" {
            (token())
            label { "Kind" input name="kind" value=(it.kind) required; }
            label { "Once key" input name="key" value=(it.key) required; }
            label { "Name of the signal" input name="name" value=(it.name) required; }
            label { "Value, as JSON" input name="value" value=(it.value) placeholder="true" required; }
            button.strong { "Send signal" }
        }
    }
}
