//! Lists and changes limits.

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{LimitsInfo, OnDead, Rate};

use crate::answer::{Answer, Table, answer};
use crate::args::{AfterDeath, Limits, NewLimits};
use crate::failure::{Failure, remark};
use crate::kinds::is_unknown;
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
            let limits = changed(new, &before);
            queue.set_limits(&new.kind, new.lane.as_deref(), limits.clone())?;
            for rate in before.iter().flat_map(|it| other_rates(it, new.lane.is_none())) {
                remark(&format!("note: some workers declare {rate}, which no longer counts here"));
            }
            if is_unknown(queue, &new.kind) {
                remark(&format!("note: there is no job of the kind {:?} yet", new.kind));
            }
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

/// The limits with the given changes.
fn changed(new: &NewLimits, all: &[LimitsInfo]) -> venturi::Limits {
    let find = |lane: Option<&str>| all.iter().find(|it| it.lane.as_deref() == lane);
    let of_kind = || find(None).map(|it| it.limits.clone()).unwrap_or_default();
    let mut limits = match new.lane.as_deref() {
        _ if new.replace => venturi::Limits::none(),
        None => of_kind(),
        Some(lane) => find(Some(lane)).map_or_else(|| of_kind().of_one_lane(), |it| it.limits.clone()),
    };
    limits.per_lane = new.per_lane.or(limits.per_lane);
    limits.in_all = new.in_all.or(limits.in_all);
    limits.rate_per_lane = new.rate_per_lane.or(limits.rate_per_lane);
    limits.rate_in_all = new.rate_in_all.or(limits.rate_in_all);
    limits.ordered = new.ordered.unwrap_or(limits.ordered);
    limits.on_dead = match new.on_dead {
        Some(AfterDeath::GoOn) => OnDead::GoOn,
        Some(AfterDeath::Stop) => OnDead::Stop,
        None if !limits.ordered => OnDead::default(),
        None => limits.on_dead,
    };
    limits
}

/// The other rates per lane. `with_kind` adds those of the whole kind.
fn other_rates(it: &LimitsInfo, with_kind: bool) -> impl Iterator<Item = venturi::Limits> {
    let none = venturi::Limits::none;
    let per_lane = it.other_rates_per_lane.iter().map(move |rate| none().rate_per_lane(rate.starts, rate.period));
    let in_all = it.other_rates_in_all.iter().map(move |rate| none().rate_in_all(rate.starts, rate.period));
    per_lane.chain(in_all.filter(move |_| with_kind))
}

fn list(all: &[LimitsInfo]) -> Table {
    let row = |it: &LimitsInfo| {
        let source = if it.declared { "code" } else { "set" };
        let lane = it.lane.clone().unwrap_or_else(|| "-".to_owned());
        let limits = other_rates(it, true).fold(it.limits.to_string(), |all, rate| format!("{all}, {rate}"));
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
        "ordered": limits.ordered, "stopped_by_dead_job": limits.on_dead == OnDead::Stop,
    });
    if let (Value::Object(object), Value::Object(fields)) = (&mut object, fields) {
        object.extend(fields);
    }
    object
}
