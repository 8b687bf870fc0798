//! Erases a lane. It counts and asks first, and does both the counting and the work part by part.

use std::ops::ControlFlow;

use axum::Form;
use axum::extract::Query;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::{Erased, Erasure, Leftover};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::part::Part;
use crate::text::number;
use crate::visit::Visit;

/// A count names so many leftovers, because it carries them in its address.
const LEFT_IN_A_COUNT: usize = 10;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    lane: Option<String>,
    /// Empty means all kinds.
    kind: String,
    /// The name of the lane, typed once more.
    confirmed: String,
    /// The result of the earlier parts, as JSON.
    so_far: String,
}

pub(crate) fn link(lane: &str) -> String {
    format!("erase?{}", serde_urlencoded::to_string([("lane", lane)]).unwrap_or_default())
}

pub(crate) async fn show(visit: Visit, Query(fields): Query<Fields>) -> Shown {
    if fields.lane.is_none() {
        return Ok(page("Erase a lane", fields.choice()));
    }
    let counted = next_part(&visit, fields.erasure()?.dry_run(), Part::of_reading()).await;
    let mut found = counted.map_err(|failure| failure.with(fields.choice()))?;
    found.more_left += found.left.len().saturating_sub(LEFT_IN_A_COUNT) as u64;
    found.left.truncate(LEFT_IN_A_COUNT);
    let body = html! {
        p { "This erases " (fields.words()) ", with the children and follow-ups of its jobs. Unfinished jobs are cancelled." }
        div #part {
            @if found.found_nothing() { (nothing_found()) } @else { (results(&found, "These would stay:")) }
            @if !found.is_finished() { p.small { (found) } (fields.go_on("get", "Count on", &found)) }
        }
        @if visit.access.user().is_some() { (fields.question()) }
    };
    Ok(page("Erase this lane?", body))
}

pub(crate) async fn erase(visit: Visit, Form(fields): Form<Fields>) -> Shown {
    if fields.confirmed != fields.lane() {
        let message = "That is not the name of the lane, so nothing was changed.";
        return Err(Failure::of_input(message).with(fields.question()));
    }
    let erasure = fields.erasure()?;
    if fields.so_far.is_empty() {
        visit.note(&format!("asked to erase the lane {:?} of the kind {:?}", fields.lane(), fields.kind));
    }
    let done = next_part(&visit, erasure, Part::begin()).await.map_err(|failure| failure.with(fields.question()))?;
    if !done.is_finished() {
        let body = html! {
            p { "Keep this page open until the lane is erased. If you leave it, you can begin again later." }
            div #part { (results(&done, "Left so far:")) p.small { (done) } (fields.go_on("post", "Continue", &done)) }
        };
        return Ok(page("Not done yet", body));
    }
    if done.found_nothing() {
        visit.note(&format!("found nothing to erase in the lane {:?}", fields.lane()));
        return Ok(page("Nothing was found", html! { (nothing_found()) (fields.choice()) }));
    }
    let left = done.left.len() as u64 + done.more_left;
    visit.note(&format!("erased {} jobs of the lane {:?}, with {left} leftovers", done.total(), fields.lane()));
    let body = html! {
        (results(&done, "These are left:"))
        @if !done.is_complete() { (fields.question()) }
        p { a href="limits" { "Back to the lanes" } }
    };
    Ok(page(if done.is_complete() { "The lane is erased" } else { "The lane is erased in part" }, body))
}

async fn next_part(visit: &Visit, erasure: Erasure, part: Part) -> Result<Erased, Failure> {
    let progress = |_: &Erased| if part.is_over() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    Ok(visit.queue().erase_lane_with(erasure, progress).await?)
}

fn page(title: &str, body: Markup) -> Page {
    Page { name: "limits", title: title.to_owned(), refreshes: false, body }
}

fn nothing_found() -> Markup {
    html! { p { "The queue has nothing of this lane. Unless it was erased before, check its name and the kind. Case and spaces count." } }
}

fn results(it: &Erased, about_leftovers: &str) -> Markup {
    let rules =
        [("Once keys", it.once_keys), ("Schedules", it.schedules), ("Limits", it.limits), ("Cooldowns", it.cooldowns)];
    html! {
        dl.facts {
            dt { "Jobs" }
            dd {
                strong { (number(it.total())) @if !it.is_finished() { " so far" } }
                @for (nth, (kind, jobs)) in it.jobs.iter().enumerate() { (if nth == 0 { ": " } else { ", " }) (number(*jobs)) " of " (kind) }
            }
            dt { "Unfinished jobs" } dd { (number(it.cancelled)) }
            @for (name, count) in rules { dt { (name) } dd { (number(count)) } }
        }
        @if !it.left.is_empty() {
            p { (about_leftovers) }
            ul.leftovers {
                @for leftover in &it.left {
                    li {
                        (leftover)
                        @if let Leftover::SharedLane(lane) = leftover { ". " a href=(link(lane)) { "Count its jobs" } }
                    }
                }
                @if it.more_left > 0 { li { "and " (number(it.more_left)) " more" } }
            }
        }
    }
}

impl Fields {
    fn lane(&self) -> &str {
        self.lane.as_deref().unwrap_or_default()
    }

    fn erasure(&self) -> Result<Erasure, Failure> {
        let erasure = Erasure::of(self.lane());
        let erasure = if self.kind.is_empty() { erasure } else { erasure.kind(&self.kind) };
        if self.so_far.is_empty() {
            return Ok(erasure);
        }
        let damaged = |_| {
            Failure::of_input("This form is damaged, or comes from another version. Begin again.").with(self.choice())
        };
        Ok(erasure.after(serde_json::from_str(&self.so_far).map_err(damaged)?))
    }

    fn words(&self) -> Markup {
        html! {
            "the lane " strong.lane { (self.lane()) }
            @if self.kind.is_empty() { " in all kinds" } @else { " in the kind " strong.lane { (self.kind) } }
        }
    }

    fn choice(&self) -> Markup {
        html! {
            form.fields method="get" action="erase" {
                label { "Lane" input name="lane" value=(self.lane()) required; }
                label { "Kind" input name="kind" value=(self.kind) aria-describedby="kind-help"; small #kind-help { "Empty: all kinds" } }
                button { "Count its jobs" }
            }
        }
    }

    fn hidden(&self) -> Markup {
        html! { input type="hidden" name="lane" value=(self.lane()); input type="hidden" name="kind" value=(self.kind); }
    }

    fn question(&self) -> Markup {
        html! {
            form.fields method="post" action="erase" autocomplete="off" {
                (token())
                (self.hidden())
                label { "This can't be undone. Type the name of the lane" input name="confirmed" required; }
                button.strong { "Erase it for good" }
            }
        }
    }

    /// Inside of an element with the id `part`, the script sends it by itself.
    fn go_on(&self, method: &str, button: &str, so_far: &Erased) -> Markup {
        html! {
            form method=(method) action="erase" {
                @if method == "post" { (token()) input type="hidden" name="confirmed" value=(self.confirmed); }
                (self.hidden())
                input type="hidden" name="so_far" value=(serde_json::to_string(so_far).unwrap_or_default());
                button { (button) }
            }
        }
    }
}
