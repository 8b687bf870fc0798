//! The stopped and the largest lanes, as parts of other pages.

use maud::{Html, html};
use venturi::LaneStats;

use super::button;
use crate::access::Access;
use crate::state::State;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{age_at_least, at_least, none, number};
use crate::which::Which;

pub(super) fn largest(access: &Access, lanes: &[LaneStats]) -> Html {
    let numbers = ["Due", "Running", "Retrying"].map(Number);
    let columns = [Text("Kind"), Text("Lane")].into_iter().chain(numbers).chain([Text("Oldest due"), Text("")]);
    html! {
        (cards(None, columns, html! { @for it in lanes { (row(access, it)) } }))
        @if lanes.iter().any(|it| it.is_sampled || !it.has_all_retrying) {
            p.small { "There are too many jobs to read all. A ~ marks an estimate, and a + means at least." }
        }
    }
}

/// A notice for each of these lanes that a dead job has stopped, if it has the kind and the name
/// that `which` asks for.
pub(super) fn stops(lanes: &[LaneStats], which: &Which) -> Html {
    let is_asked_for = |it: &&LaneStats| it.lane == which.lane && (which.kind.is_empty() || it.kind == which.kind);
    html! {
        @for it in lanes.iter().filter(is_asked_for) {
            @if let Some(job) = it.stopped_by {
                p.failure {
                    a href={ "job?id=" (job) } { "Job " (job) } " is dead, and has stopped this lane of " (it.kind) ". "
                    "Retry that job, or " a href="limits#lanes" { "resume the lane" } " without it."
                }
            }
        }
    }
}

fn row(access: &Access, it: &LaneStats) -> Html {
    let jobs = Which { lane: it.lane.clone(), ..Which::of(&it.kind, None) };
    html! {
        tr {
            th scope="row" { (it.kind) }
            td data-label="Lane" {
                a href=(jobs.link("jobs")) { (it.lane) }
                @if let Some(job) = it.stopped_by { " " a.badge.dead href={ "job?id=" (job) } { "stopped by job " (job) } }
            }
            td.number data-label="Due" title="The ready jobs, and the retrying ones whose time has come" {
                @if it.is_sampled { "~" } (number(it.ready))
            }
            td.number data-label="Running" { (in_state(it, State::Running, it.claimed, true)) }
            td.number data-label="Retrying" { (in_state(it, State::Retrying, it.retrying, it.has_all_retrying)) }
            td data-label="Oldest due" {
                @if let Some(oldest) = it.oldest_ready { (age_at_least(oldest, it.is_sampled)) } @else { (none()) }
            }
            td {
                @if it.stopped_by.is_some() {
                    (button(access, "lane", &[("kind", &it.kind), ("lane", &it.lane)], "Resume after a dead job"))
                }
            }
        }
    }
}

fn in_state(lane: &LaneStats, state: State, jobs: u64, is_exact: bool) -> Html {
    let which = Which { lane: lane.lane.clone(), ..state.jobs(&lane.kind) };
    html! { @if jobs == 0 && is_exact { "0" } @else { a href=(which.link("jobs")) { (at_least(jobs, is_exact)) } } }
}
