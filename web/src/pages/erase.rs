//! Erases a lane. It counts and asks first, and does both the counting and the work part by part.

use std::ops::ControlFlow;
use std::time::{Duration, UNIX_EPOCH};

use axum::Form;
use axum::extract::Query;
use axum::response::Redirect;
use maud::{Html, html};
use serde::Deserialize;
use venturi::internal::{awaited, only, without_lane};
use venturi::{Erased, Erasure, JobFilter, Leftover};

use super::change::time_of;
use super::confirmed::{body, earlier, has_lower_bounds, jobs_left, title, watch};
use crate::confirmed::{Step, Work, begin, fields_of, take_step};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::part::{Part, hidden, next_part};
use crate::text::{number, when};
use crate::typed::trimmed;
use crate::visit::Visit;
use crate::which::{Which, exact, trim};

/// A count names so many leftovers, because it carries them in its address.
const LEFT_IN_A_COUNT: usize = 10;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    lane: Option<String>,
    kind: String,
    /// With this, the spaces around the names count.
    exact: Option<String>,
    /// The name of the lane, typed once more.
    confirmed: String,
    token: Option<String>,
    /// The result of the earlier parts of a count, as JSON.
    so_far: String,
    /// These two belong to the page of an erasure that has begun.
    run: Option<String>,
    step: Option<Step>,
}

struct Target {
    lane: String,
    /// Empty means all kinds.
    kind: String,
}

pub(crate) fn link(lane: &str) -> String {
    let target = Target { lane: lane.to_owned(), kind: String::new() };
    format!("erase?{}", serde_urlencoded::to_string(target.fields()).unwrap_or_default())
}

pub(crate) async fn show(visit: Visit, Query(fields): Query<Fields>) -> Shown {
    let target = Target::of(&fields);
    if fields.lane.is_none() {
        return Ok(page("Erase a lane", target.choice()));
    }
    if let Some(run) = &fields.run {
        return target.show(&visit, run, &fields.so_far).await;
    }
    let found = target.count(&visit, &fields.so_far).await?;
    let body = html! {
        (earlier(&visit, &target).await)
        p { "This erases " (target.name()) ", with the children and follow-ups of its jobs. Unfinished jobs are cancelled." }
        div #part {
            @if found.found_nothing() { (nothing_found()) } @else { (results(&found, "", "These would stay:")) }
            (count_on(&found, target.fields()))
        }
        @if visit.access.user().is_some() { (target.question()) }
    };
    Ok(page("Erase this lane?", body))
}

pub(crate) async fn erase(visit: Visit, Form(fields): Form<Fields>) -> Result<Redirect, Failure> {
    let target = Target::of(&fields);
    if let Some((run, step)) = fields.run.zip(fields.step) {
        return take_step(visit, target, &run, step).await;
    }
    if target.lane.is_empty() || trimmed(&fields.confirmed) != trimmed(&target.lane) {
        let message = "That is not the name of the lane, so nothing was changed.";
        return Err(Failure::of_input(message).with(target.question()));
    }
    begin(visit, target, fields.token.as_deref(), Erased::default()).await
}

impl Work for Target {
    type Progress = Erased;
    const PAGE: &'static str = "erase";

    fn fields(&self) -> Vec<(&'static str, String)> {
        let kind = (!self.kind.is_empty()).then(|| ("kind", self.kind.clone()));
        [("lane", self.lane.clone())].into_iter().chain(kind).chain(exact(&[&self.lane, &self.kind])).collect()
    }

    fn words(&self) -> String {
        format!("erase the lane {:?} of the kind {:?}", self.lane, self.kind)
    }

    fn summary(&self, done: &Erased) -> String {
        format!("{} jobs, with {} leftovers", done.total(), done.left.len() as u64 + done.more_left)
    }

    async fn next_part(&self, visit: &Visit, so_far: &mut Erased) -> Result<bool, Failure> {
        let (erasure, part) = (self.erasure().after(so_far.clone()), Part::begin());
        // Each step is noted, so that an error loses only the numbers of its own.
        let note = |done: &Erased| {
            *so_far = without_lane(done.clone());
            if part.is_over() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        Ok(visit.queue().erase_lane_with(erasure, note).await?.is_finished())
    }
}

/// Without a worker, an erasure waits in vain for a job whose lease has expired.
async fn expired_lease(visit: &Visit, erased: &Erased) -> Result<Option<Html>, Failure> {
    // The erasure waits for them in this order.
    let Some(job) = awaited(erased).first().copied() else { return Ok(None) };
    let found = visit.queue().jobs(only(JobFilter::new().without_content(), job)).await?.jobs;
    let Some(end) = found.first().and_then(|job| job.lease_expires_at) else { return Ok(None) };
    let now = Duration::from_micros(time_of(visit).await?);
    let warning = html! {
        p.failure {
            "The lease of " a href={ "job?id=" (job) } { "job " (job) } " expired " (when(end))
            ", and no worker has recovered it. Start a worker or run " code { "venturi recover" }
            ", so that it can be erased."
        }
    };
    Ok((end.duration_since(UNIX_EPOCH).unwrap_or_default() < now).then_some(warning))
}

fn count_on(found: &Erased, mut fields: Vec<(&'static str, String)>) -> Html {
    fields.push(("so_far", serde_json::to_string(found).unwrap_or_default()));
    html! { @if !found.is_finished() { p.small { (found) } (next_part("erase", "Count on", &fields)) } }
}

fn page(title: &str, body: Html) -> Page {
    Page { name: "limits", title: title.to_owned(), refreshes: false, body }
}

fn nothing_found() -> Html {
    html! { p { "The queue has nothing of this lane. Unless it was erased before, check its name and the kind. Upper and lower case differ." } }
}

/// `bound` stands before each number.
fn results(it: &Erased, bound: &str, about_leftovers: &str) -> Html {
    let rules =
        [("Once keys", it.once_keys), ("Schedules", it.schedules), ("Limits", it.limits), ("Cooldowns", it.cooldowns)];
    html! {
        dl.facts {
            dt { "Jobs" }
            dd {
                (bound) strong { (number(it.total())) @if !it.is_finished() { " so far" } }
                @for (nth, (kind, jobs)) in it.jobs.iter().enumerate() { (if nth == 0 { ": " } else { ", " }) (number(*jobs)) " of " (kind) }
            }
            dt { "Unfinished jobs" } dd { (bound) (number(it.cancelled)) }
            @for (name, count) in rules { dt { (name) } dd { (bound) (number(count)) } }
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

impl Target {
    fn of(fields: &Fields) -> Self {
        let mut target = Self { lane: fields.lane.clone().unwrap_or_default(), kind: fields.kind.clone() };
        if fields.exact.is_none() {
            [&mut target.lane, &mut target.kind].into_iter().for_each(trim);
        }
        target
    }

    fn erasure(&self) -> Erasure {
        let erasure = Erasure::of(self.lane.as_str());
        if self.kind.is_empty() { erasure } else { erasure.kind(&self.kind) }
    }

    /// Counts on for a moment.
    async fn count(&self, visit: &Visit, so_far: &str) -> Result<Erased, Failure> {
        let mut erasure = self.erasure().dry_run();
        if !so_far.is_empty() {
            let damaged = |_| {
                Failure::of_input("This form is damaged, or comes from another version. Begin again.")
                    .with(self.choice())
            };
            erasure = erasure.after(serde_json::from_str(so_far).map_err(damaged)?);
        }
        let part = Part::of_reading();
        let progress = |_: &Erased| if part.is_over() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let counted = visit.queue().erase_lane_with(erasure, progress).await;
        let mut found = counted.map_err(|error| Failure::from(error).with(self.choice()))?;
        found.more_left += found.left.len().saturating_sub(LEFT_IN_A_COUNT) as u64;
        found.left.truncate(LEFT_IN_A_COUNT);
        Ok(found)
    }

    /// The page of a confirmed erasure. If it has halted, it counts the jobs that are left.
    async fn show(&self, visit: &Visit, id: &str, so_far: &str) -> Shown {
        let run = watch(visit, self, id).await?;
        let (done, has_lower_bounds) = (&run.record.progress, has_lower_bounds::<Self>(&run));
        let bound = if has_lower_bounds { "at least " } else { "" };
        let found_nothing = done.found_nothing() && !has_lower_bounds;
        let numbers = html! {
            @if found_nothing {
                (nothing_found()) (self.choice())
            } @else if run.is_done() {
                (results(done, bound, "These are left:"))
                @if !done.is_complete() && visit.access.user().is_some() { (self.question()) }
            } @else {
                @if let Some(warning) = expired_lease(visit, done).await? { (warning) }
                @else if run.is_under_way { p.small { (done) } }
                (results(done, bound, "Left so far:"))
            }
        };
        let mut left = html! {};
        if run.has_halted() {
            let found = self.count(visit, so_far).await?;
            left = html! {
                p { (jobs_left(found.total(), found.is_finished())) "." }
                (count_on(&found, fields_of(self, id)))
            };
        }
        let jobs = Which { lane: self.lane.clone(), ..Which::of(&self.kind, None) };
        let body = html! {
            p { strong { "Erase:" } " " (self.name()) "." }
            (body(visit, self, &run, numbers, left))
            p { a href=(jobs.link("jobs")) { "Show the jobs of the lane" } }
            p { a href="limits" { "Back to the lanes" } }
        };
        let result = match (found_nothing, done.is_complete()) {
            (true, _) => "Nothing was found",
            (_, true) => "The lane is erased",
            _ => "The lane is erased in part",
        };
        Ok(page(title(&run).unwrap_or(result), body))
    }

    fn name(&self) -> Html {
        html! {
            "the lane " strong.lane { (self.lane) }
            @if self.kind.is_empty() { " in all kinds" } @else { " in the kind " strong.lane { (self.kind) } }
        }
    }

    fn choice(&self) -> Html {
        html! {
            form.fields method="get" action="erase" {
                label { "Lane" input name="lane" value=(self.lane) required; }
                label { "Kind" input name="kind" value=(self.kind) aria-describedby="kind-help"; small #kind-help { "Empty: all kinds" } }
                button { "Count its jobs" }
            }
        }
    }

    fn question(&self) -> Html {
        html! {
            form.fields method="post" action="erase" autocomplete="off" {
                (token())
                (hidden(&self.fields()))
                label { "This can't be undone. Type the name of the lane" input name="confirmed" required; }
                button.strong { "Erase it for good" }
            }
        }
    }
}
