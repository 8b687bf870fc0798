//! A form for a new job.

use axum::Extension;
use axum::http::StatusCode;
use maud::{Html, html};
use serde::{Deserialize, Deserializer};
use venturi::RawJob;

use super::{duration, priorities, priority};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::typed;
use crate::unknown_kind;

/// The fields, as the user typed them.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    #[serde(deserialize_with = "trimmed")]
    pub(crate) kind: String,
    pub(crate) accepted_kind: Option<String>,
    payload: String,
    priority: String,
    delay: String,
    #[serde(deserialize_with = "trimmed")]
    lane: String,
    #[serde(deserialize_with = "trimmed")]
    key: String,
    #[serde(deserialize_with = "trimmed")]
    unique_key: String,
}

/// Reads a typed name. A pasted one often has a space around it, which nobody would see.
fn trimmed<'de, D: Deserializer<'de>>(field: D) -> Result<String, D::Error> {
    String::deserialize(field).map(|name| typed::trimmed(&name).to_owned())
}

pub(crate) async fn show(Extension(access): Extension<Access>) -> Shown {
    if access.user().is_none() {
        return Err(Failure::new(StatusCode::FORBIDDEN, "You may view the queue, but not enqueue jobs."));
    }
    let body = form(&Fields { payload: "null".to_owned(), ..Fields::default() });
    Ok(Page { name: "enqueue", title: "Enqueue a job".to_owned(), refreshes: false, body })
}

pub(crate) fn form(it: &Fields) -> Html {
    html! {
        // Back would fill it in again, and without the script it would look like a new form.
        form.fields method="post" action="enqueue" autocomplete="off" {
            (token())
            label { "Kind" input name="kind" value=(it.kind) required; }
            label.wide { "Payload, as JSON" textarea name="payload" rows="8" spellcheck="false" { (it.payload) } }
            (priorities(&it.priority))
            label { "Start in" input name="delay" value=(it.delay) placeholder="10m"; }
            label { "Lane" input name="lane" value=(it.lane); }
            label { "Dedup key" input name="key" value=(it.key); }
            label { "Unique key" input name="unique_key" value=(it.unique_key); }
            (unknown_kind::button("Enqueue", it.accepted_kind.as_deref()))
        }
    }
}

impl Fields {
    pub(crate) fn job(&self) -> Result<RawJob, Failure> {
        let mut job = RawJob::new(&self.kind, self.payload.trim())?.priority(priority(&self.priority));
        if let Some(delay) = duration(&self.delay)? {
            job = job.delay(delay);
        }
        if !self.lane.is_empty() {
            job = job.lane(&self.lane)?;
        }
        if !self.unique_key.is_empty() {
            job = job.once_until_ended(self.unique_key.as_str())?;
        }
        Ok(if self.key.is_empty() { job } else { job.dedup_key(self.key.as_str())? })
    }
}
