//! Limits of kinds and lanes, cooldowns, and the largest lanes.

use axum::extract::Query;
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use venturi::internal::{names_nothing, of_one_lane};
use venturi::{Cooldown, Limits, LimitsInfo, OnDead};

use super::lanes::largest;
use super::{button, notice};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::table::Column::Text;
use crate::table::cards;
use crate::text::{none, when};
use crate::typed::trimmed;
use crate::unknown_kind;
use crate::visit::Visit;

/// The limits to change, and the result of the last change.
#[derive(Deserialize)]
pub(crate) struct Asked {
    kind: Option<String>,
    lane: Option<String>,
    done: Option<String>,
}

pub(crate) async fn show(visit: Visit, Query(asked): Query<Asked>) -> Shown {
    let all = visit.queue().limits().await?;
    let lanes = visit.queue().lanes().await?;
    let cooldowns = visit.queue().cooldowns().await?;
    let body = html! {
        (notice(asked.done.as_deref()))
        @if all.is_empty() { p.empty { "No kind has limits." } } @else { (list(&visit.access, &all)) }
        @if !cooldowns.is_empty() { section { h2 { "Cooldowns" } (cooling(&visit.access, &cooldowns)) } }
        @if visit.access.user().is_some() { (form(&Fields::of(&asked, &all))) }
        section #lanes {
            h2 { "Largest lanes" }
            @if lanes.is_empty() { p.empty { "No lane has a job that is ready, running or retrying." } } @else { (largest(&visit.access, &lanes)) }
            @if visit.access.user().is_some() { p { a.action href="erase" { "Erase a lane…" } } }
        }
    };
    Ok(Page { name: "limits", title: "Limits".to_owned(), refreshes: asked.kind.is_none(), body })
}

fn list(access: &Access, all: &[LimitsInfo]) -> Html {
    html! {
        @let columns = [Text("Kind"), Text("Lane"), Text("Limits"), Text("From"), Text("Since"), Text("")];
        (cards(None, columns, html! {
            @for it in all {
                @let lane = it.lane.as_deref().unwrap_or_default();
                tr {
                    th scope="row" { (it.kind) }
                    td data-label="Lane" { @if lane.is_empty() { (none()) } @else { (lane) } }
                    td { (it.limits) }
                    td data-label="From" { @if it.declared { "code" } @else { "an operator: " (it.overrides) } }
                    td data-label="Since" { (when(it.changed_at)) }
                    td {
                        @if access.user().is_some() {
                            @let query = serde_urlencoded::to_string([("kind", &*it.kind), ("lane", lane)]);
                            a.action href={ "limits?" (query.unwrap_or_default()) "#change" } { "Change…" }
                        }
                        @if !it.declared {
                            (button(access, "limits", &[("what", "reset"), ("kind", &it.kind), ("lane", lane)], "Reset"))
                        }
                    }
                }
            }
        }))
    }
}

pub(super) fn cooling(access: &Access, all: &[Cooldown]) -> Html {
    html! {
        (cards(None, [Text("Kind"), Text("Lane"), Text("Ends"), Text("")], html! {
            @for it in all {
                @let lane = it.lane.as_deref().unwrap_or_default();
                tr {
                    th scope="row" { @if it.kind.is_empty() { "All kinds" } @else { (it.kind) } }
                    td data-label="Lane" { @if lane.is_empty() { (none()) } @else { (lane) } }
                    td data-label="Ends" { (when(it.until)) }
                    td { (button(access, "limits", &[("what", "lift"), ("kind", &it.kind), ("lane", lane)], "Lift")) }
                }
            }
        }))
    }
}

/// The form, as text.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Fields {
    pub(crate) what: String,
    pub(crate) kind: String,
    accepted_kind: Option<String>,
    pub(crate) lane: String,
    per_lane: String,
    in_all: String,
    rate_per_lane: String,
    rate_in_all: String,
    ordered: Option<String>,
    goes_on: Option<String>,
    /// The other fields before the user changed them, as a query string.
    shown: String,
}

impl Fields {
    /// The limits that are there now.
    fn of(asked: &Asked, all: &[LimitsInfo]) -> Self {
        fn text(value: Option<impl ToString>) -> String {
            value.map(|it| it.to_string()).unwrap_or_default()
        }
        let (kind, lane) = (text(asked.kind.as_ref()), text(asked.lane.as_ref()));
        let now = current(all, &kind, &lane);
        let yes = |is_set: bool| is_set.then(|| "yes".to_owned());
        let fields = Self {
            what: String::new(),
            shown: String::new(),
            kind,
            accepted_kind: None,
            lane,
            per_lane: text(now.per_lane),
            in_all: text(now.in_all),
            rate_per_lane: text(now.rate_per_lane),
            rate_in_all: text(now.rate_in_all),
            ordered: yes(now.ordered),
            goes_on: yes(now.on_dead == OnDead::GoOn),
        };
        Self { shown: serde_urlencoded::to_string(&fields).unwrap_or_default(), ..fields }
    }

    pub(crate) fn lane(&self) -> Option<&str> {
        Some(self.lane.as_str()).filter(|lane| !lane.is_empty())
    }

    pub(crate) async fn store(&mut self, visit: &Visit) -> Result<(), Failure> {
        // A name that the form has shown is stored like that, so only typed names are checked.
        let shown = serde_urlencoded::from_str::<Self>(&self.shown).unwrap_or_default();
        if self.lane != shown.lane {
            if self.lane().is_some_and(|lane| trimmed(lane).is_empty()) {
                return Err(Failure::of_input(
                    "“Lane” has only spaces, so nothing was changed. Type a lane, or clear the field to set the limits \
                     of the whole kind.",
                ));
            }
            self.lane = trimmed(&self.lane).to_owned();
        }
        if self.kind != shown.kind {
            self.kind = trimmed(&self.kind).to_owned();
            unknown_kind::point_out(visit, &self.kind, &mut self.accepted_kind).await?;
        }
        let (queue, kind, lane) = (visit.queue(), &self.kind, self.lane());
        match self.applied_to(&queue.limits_for(kind, lane).await?)? {
            Some(overrides) => queue.replace_limits(kind, lane, overrides).await?,
            None => _ = queue.reset_limits(kind, lane).await?,
        }
        Ok(())
    }

    /// The current overrides with the user's changes, so a field that was left alone overrides
    /// nothing. `None` means that no override is left.
    fn applied_to(&self, all: &[LimitsInfo]) -> Result<Option<Limits>, Failure> {
        let shown = serde_urlencoded::from_str::<Self>(&self.shown).ok();
        let shown = shown.filter(|it| it.kind == self.kind && it.lane == self.lane).unwrap_or_default().limits()?;
        let typed = self.limits()?;
        let mut limits = find(all, &self.kind, &self.lane).map(|it| it.overrides.clone()).unwrap_or_default();
        let now = current(all, &self.kind, &self.lane);
        change(&mut limits.per_lane, [now.per_lane, shown.per_lane, typed.per_lane])?;
        change(&mut limits.in_all, [now.in_all, shown.in_all, typed.in_all])?;
        change(&mut limits.rate_per_lane, [now.rate_per_lane, shown.rate_per_lane, typed.rate_per_lane])?;
        change(&mut limits.rate_in_all, [now.rate_in_all, shown.rate_in_all, typed.rate_in_all])?;
        if typed.ordered != shown.ordered {
            limits = if typed.ordered { limits.ordered() } else { limits.unordered() };
        }
        if typed.on_dead != shown.on_dead {
            limits = limits.on_dead(typed.on_dead);
        }
        check(&limits, self.lane())?;
        Ok(Some(limits).filter(|it| !names_nothing(it)))
    }

    fn limits(&self) -> Result<Limits, Failure> {
        let jobs = |text: &str| match text.trim() {
            "" => Ok(None),
            text => {
                let wrong = |_| Failure::of_input(format!("{text:?} is no number of jobs. Write one such as 3."));
                text.parse().map(Some).map_err(wrong)
            }
        };
        let rate = |text: &str| if text.trim().is_empty() { Ok(None) } else { text.trim().parse().map(Some) };
        let mut limits = Limits::none();
        limits.per_lane = jobs(&self.per_lane)?;
        limits.in_all = jobs(&self.in_all)?;
        limits.rate_per_lane = rate(&self.rate_per_lane)?;
        limits.rate_in_all = rate(&self.rate_in_all)?;
        limits.ordered = self.ordered.is_some();
        limits.on_dead = if self.goes_on.is_some() { OnDead::GoOn } else { OnDead::Stop };
        Ok(limits)
    }
}

/// The library refuses the same, but its messages name methods instead of the fields of this form.
fn check(limits: &Limits, lane: Option<&str>) -> Result<(), Failure> {
    if [limits.rate_per_lane, limits.rate_in_all].iter().flatten().any(|rate| rate.starts == 0) {
        return Err(Failure::of_input("A rate needs at least 1 job. To stop the jobs, set “Jobs at a time” to 0."));
    }
    if lane.is_some() && *limits != of_one_lane(limits) {
        return Err(Failure::of_input(
            "One lane can only have “Jobs at a time, per lane” and “Rate per lane”. Leave “Lane” empty to set the \
             other fields for the whole kind.",
        ));
    }
    Ok(())
}

/// Applies one field to its override. An empty field removes the override, but never the limit
/// behind it.
fn change<T: PartialEq>(set: &mut Option<T>, [now, shown, typed]: [Option<T>; 3]) -> Result<(), Failure> {
    if typed == shown {
        return Ok(());
    }
    if typed.is_none() && set.is_none() && now.is_some() {
        let message = "The limit that you have cleared comes from the code, or from the kind of this lane, so it would \
                       still apply. To raise it, type a larger one.";
        return Err(Failure::of_input(message.to_owned()));
    }
    *set = typed;
    Ok(())
}

fn find<'a>(all: &'a [LimitsInfo], kind: &str, lane: &str) -> Option<&'a LimitsInfo> {
    all.iter().find(|it| it.kind == kind && it.lane.as_deref().unwrap_or_default() == lane)
}

/// A lane without limits of its own has those that its kind gives each lane.
fn current(all: &[LimitsInfo], kind: &str, lane: &str) -> Limits {
    let of_kind = || find(all, kind, "").map(|it| of_one_lane(&it.limits));
    find(all, kind, lane).map(|it| it.limits.clone()).or_else(of_kind).unwrap_or_default()
}

pub(crate) fn form(it: &Fields) -> Html {
    html! {
        section #change {
            h2 { "Set limits" }
            form.fields method="post" action="limits" autocomplete="off" {
                (token())
                input type="hidden" name="what" value="set";
                input type="hidden" name="shown" value=(it.shown);
                label { "Kind" input name="kind" value=(it.kind) required; }
                label { "Lane" input name="lane" value=(it.lane) aria-describedby="lane-help"; small #lane-help { "Empty: the whole kind" } }
                label { "Jobs at a time, per lane" input name="per_lane" type="number" min="0" value=(it.per_lane); }
                label { "Jobs at a time, in all" input name="in_all" type="number" min="0" value=(it.in_all); }
                label { "Rate per lane" input name="rate_per_lane" placeholder="100/1m" value=(it.rate_per_lane); }
                label { "Rate in all" input name="rate_in_all" placeholder="1000/1h burst 10" value=(it.rate_in_all); }
                label.check { input name="ordered" type="checkbox" value="yes" checked[it.ordered.is_some()]; "Each lane in order" }
                label.check { input name="goes_on" type="checkbox" value="yes" checked[it.goes_on.is_some()]; "An ordered lane goes on after a dead job" }
                (unknown_kind::button("Set", it.accepted_kind.as_deref()))
            }
            p.small { "Other limits stay as they are. To return to the limit of the code or the kind, open the row in the table and clear its field." }
        }
    }
}
