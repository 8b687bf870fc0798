//! A form for one schedule, new or stored.

use std::hash::{DefaultHasher, Hash, Hasher};

use axum::extract::Query;
use axum::http::StatusCode;
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use venturi::{Missed, Overlap, ScheduleChange, ScheduleInfo};

use super::{button, duration, priorities, priority, question};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::text::when;
use crate::time_text::format_duration;
use crate::typed::trimmed;
use crate::unknown_kind;
use crate::visit::Visit;

/// The fields, as the user typed them.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Fields {
    /// Not empty if there must be no such schedule yet.
    new: String,
    pub(crate) name: String,
    pub(crate) kind: String,
    accepted_kind: Option<String>,
    pub(crate) times: String,
    pub(crate) zone: String,
    missed: String,
    overlap: String,
    payload: String,
    priority: String,
    start_within: String,
    pub(crate) lane: String,
    key: String,
    /// The other fields before the user changed them, as a query string with a hash of the payload. Without it, all fields are stored.
    /// The form has no autocomplete, because values that a browser restores would count as edits.
    shown: String,
}

#[derive(Deserialize)]
pub(crate) struct Asked {
    name: Option<String>,
}

pub(crate) async fn show(visit: Visit, Query(asked): Query<Asked>) -> Shown {
    if visit.access.user().is_none() {
        return Err(Failure::new(StatusCode::FORBIDDEN, "You may view the queue, but not change schedules."));
    }
    let Some(name) = asked.name else {
        let title = "New schedule".to_owned();
        return Ok(Page { name: "schedules", title, refreshes: false, body: form(&visit.access, &Fields::new()) });
    };
    let all = visit.queue().schedules().await?;
    let gone = || {
        Failure::new(
            StatusCode::NOT_FOUND,
            format!("There is no schedule {}. It may have been removed.", venturi::internal::quoted(&name)),
        )
    };
    let it = all.iter().find(|it| it.name == name).ok_or_else(gone)?;
    let body = html! {
        @if let Some(declared) = it.declared_at {
            p {
                "The code of a worker declares this schedule, most recently " (when(declared)) ". What you change here counts until "
                "that code changes the same part. A pause also outlasts that."
            }
        }
        (form(&visit.access, &Fields::of(it, &visit.access)))
        (question(&visit.access, "Remove this schedule", removing(it), button(
            &visit.access, "schedules", &[("name", &name), ("what", "remove")], "Remove it",
        )))
    };
    Ok(Page { name: "schedules", title: format!("Schedule {name}"), refreshes: false, body })
}

fn removing(it: &ScheduleInfo) -> &'static str {
    if it.declared_at.is_some() {
        "Its jobs stay. The code of a worker declares this schedule, so the next worker that starts with this code stores it \
         again. To stop it for longer, pause it."
    } else {
        "Its jobs stay."
    }
}

pub(crate) fn form(access: &Access, it: &Fields) -> Html {
    let changes = !it.is_new();
    html! {
        form.fields method="post" action="schedule" autocomplete="off" {
            (token())
            @if changes { input type="hidden" name="shown" value=(it.shown); } @else { input type="hidden" name="new" value="yes"; }
            label { "Name" input name="name" value=(it.name) readonly[changes] required; }
            label { "Kind of its jobs" input name="kind" value=(it.kind) readonly[changes] required; }
            label { "Times" input name="times" value=(it.times) required aria-describedby="times-help";
                small #times-help { "Minute, hour, day, month and weekday, such as 0 7 * * mon-fri. Or every 15m." } }
            label { "Time zone" input name="zone" value=(it.zone) placeholder="UTC"; }
            label { "Missed times" input name="missed" value=(it.missed) placeholder="once" aria-describedby="missed-help";
                small #missed-help { "once: one job for all. skip: none. each 4: one for each of the last 4." } }
            label { "While its last job has not ended"
                select name="overlap" {
                    option value="allow" { "store the next one anyway" }
                    option value="skip" selected[it.overlap == "skip"] { "leave out the next one" }
                }
            }
            label.wide { "Payload, as JSON"
                textarea name="payload" rows="6" spellcheck="false" aria-describedby="payload-help" { (it.payload) }
                @if changes && !access.shows_payloads() { small #payload-help { "It is hidden. If this is empty, it stays." } }
            }
            (priorities(&it.priority))
            label { "Cancel a job that has not started within" input name="start_within" value=(it.start_within) placeholder="10m"; }
            label { "Lane" input name="lane" value=(it.lane); }
            label { "Dedup key" input name="key" value=(it.key); }
            (unknown_kind::button("Store", it.accepted_kind.as_deref()))
        }
        p.small { "New times or a new zone count from now. Occurrences of the old ones that are due still get their jobs." }
    }
}

impl Fields {
    fn new() -> Self {
        let text = str::to_owned;
        Self { zone: text("UTC"), missed: text("once"), payload: text("null"), new: text("yes"), ..Self::default() }
    }

    fn of(it: &ScheduleInfo, access: &Access) -> Self {
        let named = ["CRON_TZ=", "TZ="].iter().find_map(|word| it.times.trim_start().strip_prefix(word));
        let (zone, times) =
            named.and_then(|rest| rest.split_once(char::is_whitespace)).unwrap_or((&it.zone, &it.times));
        let payload = if access.shows_payloads() { it.payload.clone() } else { String::new() };
        let fields = Self {
            new: String::new(),
            shown: String::new(),
            name: it.name.clone(),
            kind: it.kind.clone(),
            accepted_kind: None,
            times: times.to_owned(),
            zone: zone.to_owned(),
            // `ScheduleInfo` reports an invalid value as `Once`. With an empty field, typing "once" counts as an edit.
            missed: if it.problem.is_some() && it.missed == Missed::Once {
                String::new()
            } else {
                it.missed.to_string()
            },
            overlap: if it.overlap == Overlap::Skip { "skip" } else { "allow" }.to_owned(),
            payload: hash(&payload),
            priority: it.priority.as_str().to_owned(),
            start_within: it.start_within.map(format_duration).unwrap_or_default(),
            lane: it.lane.clone().unwrap_or_default(),
            key: it.dedup_key.clone().unwrap_or_default(),
        };
        Self { shown: serde_urlencoded::to_string(&fields).unwrap_or_default(), payload, ..fields }
    }

    fn is_new(&self) -> bool {
        !self.new.is_empty()
    }

    fn shown(&self) -> Option<Self> {
        let shown = serde_urlencoded::from_str::<Self>(&self.shown).ok();
        shown.filter(|it| !it.name.is_empty() && plain(&it.name) == plain(&self.name))
    }

    pub(crate) async fn store(&mut self, visit: &Visit) -> Result<(), Failure> {
        let shown = self.shown();
        if let Some(Self { name, kind, .. }) = &shown {
            if !visit.queue().schedules().await?.iter().any(|it| it.name == *name && it.kind == *kind) {
                return Err(Failure::of_input(format!(
                    "The schedule {} was removed or replaced. Nothing was changed.",
                    venturi::internal::quoted(name)
                )));
            }
        } else {
            // Only here were they typed. A stored schedule keeps its name and its kind as they are.
            self.name = trimmed(&self.name).to_owned();
            self.kind = trimmed(&self.kind).to_owned();
            unknown_kind::point_out(visit, &self.kind, &mut self.accepted_kind).await?;
        }
        let change = self.change(shown.as_ref(), &visit.access)?;
        Ok(visit.queue().change_schedule(&shown.as_ref().unwrap_or(self).name, &change).await?)
    }

    /// The parts that the user has edited. So the form undoes no change that came after it was shown.
    fn change(&self, shown: Option<&Self>, access: &Access) -> Result<ScheduleChange, Failure> {
        let edited = |field: fn(&Self) -> &str| {
            Some(field(self)).filter(|typed| shown.is_none_or(|shown| plain(field(shown)) != plain(typed)))
        };
        let zone = edited(|it| &it.zone).map(|text| filled(text).unwrap_or("UTC"));
        let missed = edited(|it| &it.missed).map(|text| filled(text).unwrap_or("once").parse::<Missed>());
        let overlap = edited(|it| &it.overlap).map(|text| if text == "skip" { Overlap::Skip } else { Overlap::Allow });
        let is_hidden = self.payload.trim().is_empty() && !self.is_new() && !access.shows_payloads();
        let keeps_payload = is_hidden || shown.is_some_and(|it| it.payload == hash(&self.payload));
        // Without a kind, a removed schedule is not stored again.
        let kind = (shown.is_none() && !keeps_payload).then_some(&self.kind);

        let mut change = if self.is_new() { ScheduleChange::new().only_new() } else { ScheduleChange::new() };
        change = with(change, kind, ScheduleChange::kind);
        change = with(change, edited(|it| &it.times), ScheduleChange::cron);
        change = with(change, zone, ScheduleChange::zone);
        change = with(change, missed.transpose().map_err(Failure::of_input)?, ScheduleChange::missed);
        change = with(change, overlap, ScheduleChange::overlap);
        change = with(change, edited(|it| &it.priority).map(priority), ScheduleChange::priority);
        change = with(change, edited(|it| &it.start_within).map(duration).transpose()?, ScheduleChange::start_within);
        change = with(change, edited(|it| &it.lane).map(filled), ScheduleChange::lane);
        change = with(change, edited(|it| &it.key).map(filled), ScheduleChange::dedup_key);
        Ok(with(change, (!keeps_payload).then(|| self.payload.trim()), ScheduleChange::payload))
    }
}

/// A browser changes or drops line ends.
fn plain(text: &str) -> String {
    text.replace(['\r', '\n'], "")
}

fn hash(text: &str) -> String {
    let mut hasher = DefaultHasher::new();
    plain(text).hash(&mut hasher);
    hasher.finish().to_string()
}

fn filled(text: &str) -> Option<&str> {
    Some(trimmed(text)).filter(|it| !it.is_empty())
}

fn with<T>(change: ScheduleChange, part: Option<T>, set: fn(ScheduleChange, T) -> ScheduleChange) -> ScheduleChange {
    part.into_iter().fold(change, set)
}
