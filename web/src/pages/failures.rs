//! The retrying and the dead jobs, grouped by their errors.

use maud::{Html, html};
use venturi::{FailureGroup, JobStatus, PendingState};

use super::change::What;
use crate::access::Access;
use crate::frame::Shown;
use crate::list::badge;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{at_least, number, when};
use crate::visit::Visit;
use crate::which::Which;

const ON_THE_PAGE: usize = 100;

/// The lanes that a group names.
const LANES: usize = 5;

pub(crate) async fn show(visit: Visit) -> Shown {
    let failures = visit.queue().failures().await?;
    let (groups, smaller) = failures.groups.split_at(failures.groups.len().min(ON_THE_PAGE));
    let body = html! {
        @if groups.is_empty() {
            p.empty { @if failures.is_complete { "No job is retrying or dead." } @else { "None of the newest jobs is retrying or dead." } }
        } @else {
            @let columns = [Text("Error"), Text("Kind"), Text("State"), Number("Jobs"), Text("When"), Text("")];
            (cards(None, columns, html! { @for group in groups { (row(&visit.access, group)) } }))
            p.small { "Errors that differ only in numbers and IDs are one group, and # stands for those." }
        }
        @if !smaller.is_empty() { p.small { (at_least(smaller.len() as u64, failures.is_complete)) " smaller groups are left out." } }
        @if !failures.is_complete {
            p.small { "There are too many jobs to count all. A + means at least, and a ~ marks an estimate from a sample. "
                a href="jobs?state=retrying" { "Retrying" } " and "
                a href="jobs?status=dead" { "dead" } " jobs can still be listed and retried as a whole." }
        }
    };
    Ok(Page { name: "failures", title: "Failures".to_owned(), refreshes: true, body })
}

fn row(access: &Access, group: &FailureGroup) -> Html {
    let (jobs, state, at) = if group.is_dead {
        (Which::of(&group.kind, Some(JobStatus::Dead)), "dead", "last death ")
    } else {
        (Which::in_state(&group.kind, PendingState::Retrying), "retrying", "next attempt ")
    };
    let jobs = Which { error: group.pattern.clone(), ..jobs };
    html! {
        tr {
            th.error scope="row" {
                a href=(jobs.link("jobs")) { (group.pattern) }
                small { "such as " a href={ "job?id=" (group.newest) } { "job " (group.newest) }
                    @if group.error != group.pattern { ": " (group.error) } }
                (lanes(access, group, &jobs))
            }
            td { (group.kind) }
            td.status { (badge(state)) }
            td.number data-label="Jobs" {
                @if let Some(jobs) = group.estimate() {
                    "~" (number(jobs)) " " small { "at least " (number(group.jobs)) }
                } @else { (at_least(group.jobs, group.is_exact)) }
            }
            td { small { (at) } (when(group.at)) }
            td { @if access.user().is_some() { a.action href=(retry(&jobs)) { "Retry…" } } }
        }
    }
}

fn lanes(access: &Access, group: &FailureGroup, jobs: &Which) -> Html {
    let (named, others) = group.lanes.split_at(group.lanes.len().min(LANES));
    html! {
        @if !named.is_empty() {
            ul.lanes aria-label="Lanes" {
                @for (lane, in_lane) in named {
                    @let jobs = Which { lane: lane.clone(), ..jobs.clone() };
                    li {
                        a href=(jobs.link("jobs")) { (lane) } ": " (at_least(*in_lane, group.is_exact))
                        @if access.user().is_some() { " " a href=(retry(&jobs)) aria-label={ "Retry the lane " (lane) } { "(retry…)" } }
                    }
                }
                @if !others.is_empty() { li { "and " (at_least(others.len() as u64, group.is_exact)) " more" } }
            }
        }
    }
}

fn retry(jobs: &Which) -> String {
    format!("{}&what={}", jobs.link("change"), What::Retry.name())
}
