//! A form for a signal to the job with a once key.

use axum::Extension;
use axum::extract::Query;
use axum::http::StatusCode;
use maud::{Html, html};
use serde::Deserialize;
use venturi::JobId;
use venturi::workflow::Recipient;

use super::{After, button, notice};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::typed::trimmed;
use crate::visit::Visit;

/// The fields, as the user typed them.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    pub(crate) kind: String,
    pub(crate) key: String,
    pub(crate) name: String,
    pub(crate) value: String,
    /// Adds the signal to a series for which the job does not wait yet.
    pub(crate) push: Option<String>,
}

impl Fields {
    /// Removes the spaces that were pasted with the names, unless a job has its key with them.
    pub(crate) async fn trimmed(mut self, visit: &Visit) -> Self {
        let trim = |text: &mut String| *text = trimmed(text).to_owned();
        trim(&mut self.kind);
        trim(&mut self.name);
        let has_spaces = trimmed(&self.key) != self.key;
        if has_spaces
            && !matches!(visit.queue().current_job(Recipient::raw_key(&self.kind, &*self.key)).await, Ok(Some(_)))
        {
            trim(&mut self.key);
        }
        self
    }
}

pub(crate) async fn show(Extension(access): Extension<Access>, Query(after): Query<After>) -> Shown {
    if access.user().is_none() {
        return Err(Failure::new(StatusCode::FORBIDDEN, "You may view the queue, but not send signals."));
    }
    let body = html! { (notice(after.done.as_deref())) (form(&Fields::default())) };
    Ok(Page { name: "jobs", title: "Send a signal by once key".to_owned(), refreshes: false, body })
}

/// True if the job has an unread signal of this name, as far as that can be read.
pub(crate) async fn has_unread(visit: &Visit, job: Option<JobId>, name: &str) -> bool {
    let Some(job) = job else { return false };
    visit.queue().unread_signals(job).await.is_ok_and(|unread| unread.iter().any(|it| it.name == name))
}

/// Refuses a plain signal that the job has not got. `fields` has those of the form at the address
/// `to` that name the job.
pub(crate) fn not_delivered(
    access: &Access,
    is_late: bool,
    to: &str,
    fields: &[(&str, &str)],
    name: &str,
    value: &str,
) -> Failure {
    // A later wait would get a late signal twice if it were pushed, too.
    if is_late {
        let message =
            "The signal was not delivered: the job has stopped waiting for it, and keeps it for a later wait.";
        return Failure::new(StatusCode::CONFLICT, message);
    }
    let message = "The signal was not delivered: the job has one of this name already.";
    let fields = [fields, &[("name", name), ("value", value), ("push", "on")]].concat();
    Failure::new(StatusCode::CONFLICT, message).with(html! {
        p { "Is " code { (value) } " a further signal of the series " code { (name) } ", such as the next message of a chat?" }
        (button(access, to, &fields, "Add it to the series"))
    })
}

pub(crate) fn form(it: &Fields) -> Html {
    html! {
        form.fields method="post" action="signal_key" autocomplete="off" {
            (token())
            label { "Kind" input name="kind" value=(it.kind) required; }
            label { "Once key" input name="key" value=(it.key) required; }
            label { "Name of the signal" input name="name" value=(it.name) required; }
            label { "Value, as JSON" input name="value" value=(it.value) placeholder="true" required; }
            button.strong { "Send signal" }
        }
    }
}
