//! Lists and changes limits.

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{LimitsInfo, OnDead, Rate};

use crate::answer::{Answer, Table, answer};
use crate::args::{AfterDeath, Limits, NewLimits};
use crate::failure::Failure;
use crate::show::instant;
use crate::when::when;

pub(crate) fn run(queue: &Queue, command: &Limits, as_json: bool) -> Result<Answer, Failure> {
    match command {
        Limits::List => {
            let all = queue.limits()?;
            answer(as_json, || Value::from_iter(all.iter().map(to_json)), || list(&all))
        }
        Limits::Set(new) => {
            let before = queue.limits_for(&new.kind, new.lane.as_deref())?;
            let (lane, named) = (new.lane.as_deref(), named(new));
            let is_ordered = new.ordered.unwrap_or_else(|| before.iter().any(|it| it.limits.ordered));
            if new.on_dead.is_some() && !is_ordered {
                return Err(Failure::Usage("--on-dead is only for ordered lanes; add --ordered".to_owned()));
            }
            if new.replace {
                queue.replace_limits(&new.kind, lane, named)?;
            } else {
                queue.set_limits(&new.kind, lane, named)?;
            }
            let limits = queue.limits_for(&new.kind, lane)?.pop().map(|it| it.limits).unwrap_or_default();
            let document = || json!({ "kind": new.kind, "lane": new.lane, "limits": limits.to_string() });
            answer(as_json, document, || format!("now: {limits}"))
        }
        Limits::Reset { kind, lane } => {
            let changed = queue.reset_limits(kind, lane.as_deref())?;
            let said = if changed { "reset" } else { "none were set" };
            answer(as_json, || json!({ "kind": kind, "lane": lane, "changed": changed }), || said.to_owned())
        }
    }
}

/// The limits that the options name.
fn named(new: &NewLimits) -> venturi::Limits {
    let mut limits = match new.ordered {
        Some(true) => venturi::Limits::none().ordered(),
        Some(false) => venturi::Limits::none().unordered(),
        None => venturi::Limits::none(),
    };
    (limits.per_lane, limits.in_all) = (new.per_lane, new.in_all);
    (limits.rate_per_lane, limits.rate_in_all) = (new.rate_per_lane, new.rate_in_all);
    match new.on_dead {
        Some(AfterDeath::GoOn) => limits.on_dead(OnDead::GoOn),
        Some(AfterDeath::Stop) => limits.on_dead(OnDead::Stop),
        None => limits,
    }
}

/// The further rates of workers that disagree.
fn other_rates(it: &LimitsInfo) -> impl Iterator<Item = venturi::Limits> {
    let none = venturi::Limits::none;
    let per_lane = it.other_rates_per_lane.iter().map(move |rate| none().rate_per_lane(rate.starts, rate.period));
    let in_all = it.other_rates_in_all.iter().map(move |rate| none().rate_in_all(rate.starts, rate.period));
    per_lane.chain(in_all)
}

fn list(all: &[LimitsInfo]) -> Table {
    let row = |it: &LimitsInfo| {
        let source = if it.declared { "code" } else { "set" };
        let lane = it.lane.clone().unwrap_or_else(|| "-".to_owned());
        let limits = other_rates(it).fold(it.limits.to_string(), |all, rate| format!("{all}, {rate}"));
        vec![it.kind.clone(), lane, limits, source.to_owned(), when(it.changed_at)]
    };
    Table::new(&["KIND", "LANE", "LIMITS", "FROM", "CHANGED"], all.iter().map(row))
        .cuts(&[("KIND", 16), ("LANE", 12), ("LIMITS", 48)])
        .drops(&["CHANGED", "FROM"])
}

fn to_json(it: &LimitsInfo) -> Value {
    let rates = |rates: &[Rate]| Value::from_iter(rates.iter().copied().map(rate_json));
    let about = json!({
        "kind": it.kind, "lane": it.lane, "declared": it.declared, "changed_at": instant(it.changed_at),
        "overrides": it.overrides.to_string(),
        "other_rates_per_lane": rates(&it.other_rates_per_lane), "other_rates_in_all": rates(&it.other_rates_in_all),
    });
    with_limits(about, &it.limits)
}

fn rate_json(rate: Rate) -> Value {
    json!({ "starts": rate.starts, "period_seconds": rate.period.as_secs_f64(), "burst": rate.burst })
}

/// Adds the fields of limits to an object.
pub(crate) fn with_limits(mut object: Value, limits: &venturi::Limits) -> Value {
    let fields = json!({
        "per_lane": limits.per_lane, "in_all": limits.in_all,
        "rate_per_lane": limits.rate_per_lane.map(rate_json), "rate_in_all": limits.rate_in_all.map(rate_json),
        "ordered": limits.ordered, "stopped_by_dead_job": limits.stops_at_dead_job(),
    });
    if let (Value::Object(object), Value::Object(fields)) = (&mut object, fields) {
        object.extend(fields);
    }
    object
}
