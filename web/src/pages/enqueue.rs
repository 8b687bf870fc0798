//! A form for a new job.

use axum::Extension;
use axum::http::StatusCode;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::RawJob;
use venturi::lanes::Limits;

use super::{duration, priorities, priority};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::visit::Visit;

/// The fields, as the user typed them.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    pub(crate) kind: String,
    payload: String,
    priority: String,
    delay: String,
    pub(crate) lane: String,
    key: String,
    /// The kind whose missing lane the user has been warned of. The request of a script lacks this field, and is not held up.
    warned_of: Option<String>,
}

pub(crate) async fn show(Extension(access): Extension<Access>) -> Shown {
    if access.user().is_none() {
        return Err(Failure::new(StatusCode::FORBIDDEN, "You may view the queue, but not enqueue jobs."));
    }
    let body = form(&Fields { payload: "null".to_owned(), ..Fields::default() });
    Ok(Page { name: "enqueue", title: "Enqueue a job".to_owned(), refreshes: false, body })
}

pub(crate) fn form(it: &Fields) -> Markup {
    html! {
        form.fields method="post" action="enqueue" {
            (token())
            input type="hidden" name="warned_of" value=(it.warned_of.as_deref().unwrap_or_default());
            label { "Kind" input name="kind" value=(it.kind) required; }
            label.wide { "Payload, as JSON" textarea name="payload" rows="8" spellcheck="false" { (it.payload) } }
            (priorities(&it.priority))
            label { "Start in" input name="delay" value=(it.delay) placeholder="10m"; }
            label { "Lane" input name="lane" value=(it.lane); }
            label { "Dedup key" input name="key" value=(it.key); }
            button.strong { "Enqueue" }
        }
    }
}

/// The limits of a kind, if its jobs need a lane and this one is empty. It is only for advice, so an error gives none.
pub(crate) async fn missed_limits(visit: &Visit, kind: &str, lane: &str) -> Option<Limits> {
    if !lane.is_empty() {
        return None;
    }
    visit.queue().limits_for(kind, None).await.ok()?.into_iter().map(|it| it.limits).find(Limits::needs_lanes)
}

impl Fields {
    /// Shows the form once more, because a job without its lane would start at once.
    pub(crate) fn warning(&self, missed: &Limits) -> Option<Failure> {
        if *self.warned_of.as_ref()? == self.kind {
            return None;
        }
        let message = format!(
            "Nothing is stored yet. The kind {:?} has rules for lanes ({missed}), which a job without a lane does not follow. \
             Fill in the lane, or press Enqueue again to do without one.",
            self.kind
        );
        Some(Failure::of_input(message).with(form(&Self { warned_of: Some(self.kind.clone()), ..self.clone() })))
    }

    pub(crate) fn job(&self) -> Result<RawJob, Failure> {
        let mut job = RawJob::new(&self.kind, self.payload.trim())?.priority(priority(&self.priority));
        if let Some(delay) = duration(&self.delay)? {
            job = job.delay(delay);
        }
        if !self.lane.is_empty() {
            job = job.lane(&self.lane)?;
        }
        Ok(if self.key.is_empty() { job } else { job.dedup_key(self.key.as_str())? })
    }
}
