//! One job: what it is, what it waits for, its output and its timeline.

use axum::extract::Query;
use maud::{Markup, html};
use serde_json::value::RawValue;
use venturi::{ChildCounts, JobId, JobInfo, JobStatus, PendingState, UnreadSignal, WaitsFor};

use super::{button, notice, question, repair, workers};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::{badges, is_cancelled_dead};
use crate::once::token;
use crate::output::{Layout, NEWEST_ITEMS, output};
use crate::page::Page;
use crate::pending;
use crate::progress::bar;
use crate::seen::Seen;
use crate::text::{pretty, when, when_known};
use crate::timeline::timeline;
use crate::visit::Visit;
use crate::which::Which;

/// The page lists so many unread signals, with so many characters of each value.
const MOST_UNREAD: usize = 20;
const LONGEST_VALUE: usize = 80;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    id: String,
    done: Option<String>,
    /// Where the page of the timeline begins.
    after: Option<String>,
    output: Option<Layout>,
}

pub(crate) async fn show(visit: Visit, Query(asked): Query<Asked>) -> Shown {
    let id = id_of(&asked.id)?;
    let current = visit.queue().current_job(id).await?;
    let later = current.as_ref().map(|job| job.id);
    let job = if later == Some(id) { current } else { visit.queue().job(id).await?.or(current) };
    let job = job.ok_or_else(|| Failure::no_job(id))?;
    let id = job.id;
    let after = asked.after.as_deref().map(str::parse).transpose()?;
    let past = visit.queue().timeline(id, after).await?;
    let unread = visit.queue().unread_signals(id).await?;
    let items =
        if visit.access.shows_payloads() { visit.queue().recent_output(id, NEWEST_ITEMS).await? } else { Vec::new() };
    let claims = if job.status == JobStatus::Claimed { visit.queue().workers().await? } else { Vec::new() };
    let lost = claims.iter().find(|it| !it.is_live && Some(&it.worker) == job.claimed_by.as_ref());
    let body = html! {
        (notice(asked.done.as_deref()))
        @if let Some(lost) = lost { (workers::abandoned(&visit.access, lost)) }
        @if let Some(later) = later.filter(|later| *later != id) {
            p { "This job has handed over. The current job of its chain is " a href={ "job?id=" (later) } { "job " (later) } "." }
        }
        (facts(&job, past.children))
        (actions(&visit.access, &job, past.children))
        (signals(&visit.access, &job))
        (pending::forms(&visit.access, &job))
        (repair::from_step(&visit.access, &job, &past.spans))
        (unread_signals(&visit.access, &job, &unread))
        (output(id, &items, asked.output))
        section {
            h2 { "Timeline" }
            (timeline(&visit.access, &past.spans))
            @if let Some(next) = past.next { p { a href={ "job?id=" (id) "&after=" (next) } { "Later steps and runs" } } }
        }
        @if visit.access.shows_payloads() {
            @for (title, json) in
                [("Payload", job.payload_json()), ("Carry", job.carry_json()), ("Result (attachment)", job.attachment_json())]
            {
                @if let Some(json) = json { section { h2 { (title) } pre { code { (pretty(json)) } } } }
            }
        } @else {
            p.small { "The payload is hidden. So are the output, the results and the values of signals." }
        }
    };
    Ok(Page { name: "jobs", title: format!("Job {id}"), refreshes: true, body })
}

/// Reads the ID of a job from an address or a form.
pub(crate) fn id_of(text: &str) -> Result<JobId, Failure> {
    let wrong = |_| Failure::of_input(format!("{text:?} is not the ID of a job. A job ID looks like 1234."));
    text.trim().parse().map(|id: i64| JobId::from(id)).map_err(wrong)
}

fn facts(job: &JobInfo, children: ChildCounts) -> Markup {
    let of_kind = Which::of(&job.kind, None);
    html! {
        dl.facts {
            dt { "Status" } dd { (badges(job)) }
            @if let Some(progress) = job.progress { dt { "Progress" } dd { (bar(progress)) } }
            @if let Some(error) = job.error() { dt { "Error" } dd.note { (error) } }
            @if let Some(words) = waits(job).or_else(|| job.waits_for.map(|what| waits_for(what, job))) {
                dt { "Waits for" } dd { (words) }
            }
            dt { "Kind" } dd { a href=(of_kind.link("jobs")) { (job.kind) } }
            @if let Some(key) = &job.once_key { dt { "Once key" } dd { (key) } }
            @if let Some(lane) = &job.lane {
                dt { "Lane" } dd { a href=(Which { lane: lane.clone(), ..of_kind }.link("jobs")) { (lane) } }
            }
            @if let Some(parent) = job.parent { dt { "Parent" } dd { a href={ "job?id=" (parent) } { "Job " (parent) } } }
            @if children.total > 0 { dt { "Children" } dd.children { (children_of(job.id, children)) } }
            dt { "Priority" } dd { (job.priority.as_str()) }
            dt { "Enqueued" } dd { (when(job.created_at)) }
            @if let Some(due) = job.due_time() { dt { "Due" } dd { (when(due)) } }
            @if job.start_by.is_some() { dt { "Latest start" } dd { (when_known(job.start_by)) } }
            @if job.claimed_at.is_some() { dt { "Run began" } dd { (when_known(job.claimed_at)) } }
            @if job.lease_expires_at.is_some() { dt { "Lease ends" } dd { (when_known(job.lease_expires_at)) } }
            @if job.cancel_requested_at.is_some() {
                dt { @if is_cancelled_dead(job) { "Cancelled" } @else { "Asked to end" } }
                dd { (when_known(job.cancel_requested_at)) }
            }
            @if job.finished_at.is_some() { dt { "Ended" } dd { (when_known(job.finished_at)) } }
            @if let Some(worker) = &job.claimed_by { dt { "Worker" } dd { (worker) } }
            dt { "Runs" } dd { (job.run_count) " (failures: " (job.failure_count) ")" }
            @if let Some(key) = &job.dedup_key { dt { "Dedup key" } dd { (key) } }
            @if let Some(trace) = &job.trace { dt { "Trace" } dd { code { (trace) } } }
            @if let (Some(note), None, None) = (&job.note, job.error(), job.waits().next()) {
                dt { "Last note or error" } dd.note { (note) }
            }
        }
    }
}

fn children_of(parent: JobId, children: ChildCounts) -> Markup {
    let all = Which::children_of(parent);
    let dead = Which { status: JobStatus::Dead.to_string(), ..all.clone() };
    let retrying = Which { state: PendingState::Retrying.to_string(), ..all.clone() };
    html! {
        a href=(all.link("jobs")) { (children) }
        @if children.dead > 0 { a.badge.dead href=(dead.link("jobs")) { "Show the dead" } }
        @if children.retrying > 0 { a.badge.retrying href=(retrying.link("jobs")) { "Show the retrying" } }
        @if let Some(until) = children.cools_until { a.badge.paused href="limits" { "Cooldown ends " (when(until)) } }
    }
}

/// All waits of a workflow. `None` means that it has none.
pub(crate) fn waits(job: &JobInfo) -> Option<Markup> {
    let words = |what| match what {
        WaitsFor::Signal => "the signal ",
        WaitsFor::Children => "the children ",
        WaitsFor::Sleep => "the end of the sleep ",
        _ => "the time of ",
    };
    job.waits().next().map(|_| {
        html! {
            @for (nth, (what, name)) in job.waits().enumerate() { @if nth > 0 { ", or " } (words(what)) code { (name) } }
        }
    })
}

fn waits_for(what: WaitsFor, job: &JobInfo) -> Markup {
    let is_retrying = job.pending_state == Some(PendingState::Retrying);
    match what {
        WaitsFor::DueTime => {
            html! { (if is_retrying { "its next try" } else { "its time" }) @if let Some(due) = job.due_time() { ", " (when(due)) } }
        }
        WaitsFor::PausedKind => html! { "its kind, which is paused" },
        WaitsFor::NewerWorker => html! { "a worker with a newer version of venturi" },
        WaitsFor::FullKind => html! { "the end of another job: as many of its kind run as may run" },
        WaitsFor::FullLane => html! { "the end of another job: as many of its lane run as may run" },
        WaitsFor::RateOfKind(until) => html! { "the rate of its kind, which allows a start " (when(until)) },
        WaitsFor::RateOfLane(until) => html! { "the rate of its lane, which allows a start " (when(until)) },
        WaitsFor::CooldownOfKind(until) => {
            html! { "its kind, whose cooldown ends " (when(until)) ". See " a href="limits" { "Limits" } }
        }
        WaitsFor::CooldownOfLane(until) => {
            html! { "its lane, whose cooldown ends " (when(until)) ". See " a href="limits" { "Limits" } }
        }
        WaitsFor::AbandonedJob(until) => html! {
            "an abandoned job, whose worker is no longer live. Its lease ends " (when(until)) ". See " a href="workers" { "Workers" }
        },
        WaitsFor::EarlierJob => html! { "an earlier job of its lane, which runs in order" },
        WaitsFor::DeadJob => html! { "a decision: a dead job has stopped its lane. See " a href="limits" { "Limits" } },
        WaitsFor::FreeWorker => {
            html! { "a worker for its kind that has a free slot. See " a href="workers" { "Workers" } }
        }
        other => html! { (other.as_str()) },
    }
}

/// A form for each signal that the job waits for.
fn signals(access: &Access, job: &JobInfo) -> Markup {
    html! {
        @for (what, name) in job.waits() {
            @if what == WaitsFor::Signal && access.user().is_some() { (signal_form(job.id, Seen::of(job), name, "")) }
        }
    }
}

pub(crate) fn signal_form(id: JobId, seen: Seen, name: &str, value: &str) -> Markup {
    html! {
        form.filters method="post" action="signal" {
            (token())
            input type="hidden" name="id" value=(id);
            input type="hidden" name="seen" value=(seen);
            input type="hidden" name="name" value=(name);
            label { "Value of the signal " (name) ", as JSON" input name="value" value=(value) placeholder="true" required; }
            button { "Send signal" }
        }
    }
}

fn unread_signals(access: &Access, job: &JobInfo, signals: &[UnreadSignal]) -> Markup {
    // A run may have read them already, and a completed job never will.
    let may_set_aside = !matches!(job.status, JobStatus::Claimed | JobStatus::Completed);
    html! {
        @if !signals.is_empty() {
            section {
                h2 { "Signals that it has not read" }
                ul.unread {
                    @for signal in signals.iter().take(MOST_UNREAD) {
                        li {
                            p {
                                code { (signal.name) } " " (signal.number) ", sent " (when(signal.sent_at))
                                @if access.shows_payloads() { ": " code { (beginning_of(signal)) } }
                            }
                            @if may_set_aside { (set_aside(access, job, signal)) }
                        }
                    }
                }
                @if signals.len() > MOST_UNREAD { p { "And " (signals.len() - MOST_UNREAD) " more." } }
            }
        }
    }
}

/// The timeline has more of its value.
fn beginning_of(signal: &UnreadSignal) -> String {
    let value = signal.value::<Box<RawValue>>().map(|json| json.get().to_owned()).unwrap_or_default();
    let more = if value.chars().nth(LONGEST_VALUE).is_some() { "…" } else { "" };
    value.chars().take(LONGEST_VALUE).chain(more.chars()).collect()
}

fn set_aside(access: &Access, job: &JobInfo, signal: &UnreadSignal) -> Markup {
    let (id, number) = (job.id.to_string(), signal.number.to_string());
    let fields = [("id", &*id), ("name", &signal.name), ("number", &number)];
    let explanation = "The job will never get this signal. It stays in the timeline.";
    question(access, "Set aside", explanation, button(access, "set_aside", &fields, "Set it aside"))
}

fn actions(access: &Access, job: &JobInfo, children: ChildCounts) -> Markup {
    let id = job.id.to_string();
    let seen = Seen::of(job).to_string();
    let action = |what: &str, text: &str| button(access, "job", &[("id", &id), ("what", what), ("seen", &seen)], text);
    let sleeps = job.waits().any(|(what, _)| what == WaitsFor::Sleep);
    let is_retrying = job.pending_state == Some(PendingState::Retrying);
    html! {
        div.actions {
            @match job.status {
                JobStatus::Pending => {
                    @if is_retrying { (action("retry", "Retry")) }
                    @else if children.dead > 0 { (action("retry", "Retry its dead children")) }
                    @if sleeps { (end_sleep(access, job)) } @else if !is_retrying { (action("run", "Run now")) }
                    @if job.waits().next().is_some() { (action("replay", "Replay")) }
                    (action("cancel", "Cancel"))
                }
                JobStatus::Claimed => { (action("cancel", "Ask it to end")) }
                JobStatus::Completed => { (question(access, "Start over", STARTING_OVER, action("requeue", "Start it over"))) }
                _ if is_cancelled_dead(job) => { (question(access, "Retry", UNDOING_A_CANCEL, action("retry", "Undo the cancel"))) }
                _ => {
                    (action("retry", "Retry"))
                    @if job.status == JobStatus::Dead { (action("cancel", "Cancel")) }
                    @if repair::is_possible(access, job) && children.dead + children.cancelled > 0 {
                        a.action href={ "repair?id=" (id) "&children=on" } { "Preview the retry…" }
                    }
                }
            }
            @if job.status.is_finished() { (question(access, "Delete", deleting(job), action("delete", "Delete it for good"))) }
        }
    }
}

/// It ends all sleeps of the job, of which a `join!` may have several.
fn end_sleep(access: &Access, job: &JobInfo) -> Markup {
    let sleeps = job.waits().filter(|(what, _)| *what == WaitsFor::Sleep);
    let names = Vec::from_iter(sleeps.map(|(_, name)| format!("“{name}”"))).join(" and ");
    let (id, seen) = (job.id.to_string(), Seen::of(job).to_string());
    // A refresh keeps a question open while its fields stay the same. So `sleep` closes it when the next sleep begins.
    let fields = [("id", &*id), ("what", "run"), ("seen", &seen), ("sleep", &names)];
    let end = button(access, "job", &fields, &format!("End {names} now"));
    question(
        access,
        &format!("End the sleep {names}"),
        "The job goes on with its next steps. This can't be undone.",
        end,
    )
}

const UNDOING_A_CANCEL: &str = "Somebody has cancelled the job while it was dead. A retry lets it go on all the same.";

const STARTING_OVER: &str =
    "The job has completed. It would repeat all its effects, also those of its steps and transactions.";

fn deleting(job: &JobInfo) -> &'static str {
    if job.status == JobStatus::Dead && job.lane.is_some() {
        "This can't be undone. The payload and all runs go, too. If the job has stopped its lane, the lane resumes."
    } else {
        "This can't be undone. The payload and all runs go, too."
    }
}
