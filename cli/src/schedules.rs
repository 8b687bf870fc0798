//! Lists and changes schedules.

use std::time::{Duration, SystemTime};

use serde_json::json;
use venturi::blocking::Queue;
use venturi::{Overlap, ScheduleChange, ScheduleInfo};

use crate::answer::{Answer, Table, answer};
use crate::args::{NewSchedule, Overlapping, Schedules};
use crate::enqueue::payload;
use crate::failure::Failure;
use crate::jobs::newest_id;
use crate::json::Json;
use crate::plain::plain;
use crate::show::{age, instant, optional};

/// How many next times `set`, `status` and `doctor` show.
const NEXT: usize = 3;

pub(crate) fn run(queue: &Queue, command: &Schedules, as_json: bool) -> Result<Answer, Failure> {
    let changed = |name: &str, changed: bool, done: &str, before: &str| {
        answer(
            as_json,
            || json!({ "name": name, "changed": changed }),
            || if changed { done } else { before }.to_owned(),
        )
    };
    match command {
        Schedules::List => {
            let all = queue.schedules()?;
            answer(as_json, || Json::from_iter(all.iter().map(to_json)), || list(&all))
        }
        Schedules::Set(new) => set(queue, new, as_json),
        Schedules::Pause { name } => changed(name, queue.pause_schedule(name)?, "paused", "it was already paused"),
        Schedules::Resume { name } => changed(name, queue.resume_schedule(name)?, "resumed", "it was not paused"),
        Schedules::Run { name } => {
            let before = newest_id(queue)?;
            let job = queue.run_schedule_now(name)?;
            let is_stored = job > before;
            let but = if is_stored { "" } else { " is pending with its dedup key, so no further job was stored" };
            let document = || json!({ "name": name, "id": job.get(), "stored": is_stored });
            answer(as_json, document, || format!("job {job}{but}"))
        }
        Schedules::Remove { name } if queue.remove_schedule(name)? => changed(name, true, "removed", ""),
        Schedules::Remove { name } => {
            Err(Failure::Usage(format!("there is no schedule {}", venturi::internal::quoted(name))))
        }
    }
}

fn set(queue: &Queue, new: &NewSchedule, as_json: bool) -> Result<Answer, Failure> {
    let find = || queue.schedules().map(|all| all.into_iter().find(|it| it.name == new.name));
    let before = find()?;
    let needed = [(new.cron.is_some() || new.every.is_some(), "--cron or --every"), (new.kind.is_some(), "a kind")];
    if let Some((_, what)) = needed.iter().find(|(is_given, _)| !is_given && before.is_none()) {
        let name = venturi::internal::quoted(&new.name);
        return Err(Failure::Usage(format!("there is no schedule {name} yet, and a new one needs {what}")));
    }
    queue.change_schedule(&new.name, &change(new)?)?;
    let stored = find()?;
    let next: Vec<String> = stored.iter().flat_map(ScheduleInfo::next_times).take(NEXT).map(instant).collect();
    let warnings: Vec<String> = stored.iter().flat_map(ScheduleInfo::warnings).collect();
    let problem = stored.as_ref().and_then(|it| it.problem.clone());
    let text = || {
        let local = stored.as_ref().and_then(next_in_zone).unwrap_or_default();
        let done = if before.is_some() { "changed" } else { "stored" };
        let none = if stored.is_some_and(|it| it.paused_at.is_some()) { "none while it is paused" } else { "none" };
        let next = if next.is_empty() { none.to_owned() } else { next.join(", ") };
        let notes = problem.iter().map(|it| ("problem", it)).chain(warnings.iter().map(|it| ("warning", it)));
        notes.fold(format!("{done}\nnext: {next}{local}"), |text, (what, it)| format!("{text}\n{what}: {}", plain(it)))
    };
    answer(
        as_json,
        || json!({ "name": new.name, "changed": true, "next": next, "problem": problem, "warnings": warnings }),
        text,
    )
}

/// A further line with the next times in the zone of the schedule, unless that is UTC.
fn next_in_zone(it: &ScheduleInfo) -> Option<String> {
    let times = Vec::from_iter(it.next_times().take(NEXT).filter_map(|at| it.local_time(at)));
    (!times.is_empty()).then(|| format!("\nin {}: {}", plain(it.effective_zone()), times.join(", ")))
}

fn change(new: &NewSchedule) -> Result<ScheduleChange, Failure> {
    let overlap = new.overlap.map(|it| match it {
        Overlapping::Allow => Overlap::Allow,
        Overlapping::Skip => Overlap::Skip,
    });
    let change = new.kind.iter().fold(ScheduleChange::new(), ScheduleChange::kind);
    let change = new.cron.iter().fold(change, ScheduleChange::cron);
    let change = new.every.into_iter().fold(change, ScheduleChange::every);
    let change = new.zone.iter().fold(change, ScheduleChange::zone);
    let change = new.missed.into_iter().fold(change, ScheduleChange::missed);
    let change = overlap.into_iter().fold(change, ScheduleChange::overlap);
    let change = new.payload.as_deref().map(payload).transpose()?.into_iter().fold(change, ScheduleChange::payload);
    let change = new.priority.map(Into::into).into_iter().fold(change, ScheduleChange::priority);
    let change = new.lane.as_deref().into_iter().fold(change, ScheduleChange::lane);
    Ok(new.key.as_deref().into_iter().fold(change, ScheduleChange::dedup_key))
}

fn list(schedules: &[ScheduleInfo]) -> Answer {
    let row = |it: &ScheduleInfo| {
        let next = match (&it.problem, it.paused_at) {
            _ if it.skips_for.is_some() => "skipping".to_owned(),
            (Some(_), _) => "problem".to_owned(),
            (None, Some(_)) => "paused".to_owned(),
            (None, None) => optional(it.next_at),
        };
        let last = optional(it.last_at);
        vec![it.name.clone(), it.kind.clone(), it.times.clone(), it.zone.clone(), next, last]
    };
    let notes = schedules.iter().flat_map(|it| {
        let warnings = it.warnings().into_iter().map(|warning| format!("warning: {warning}"));
        it.problem.clone().into_iter().chain(warnings).map(|note| format!("\n\n{}: {}", plain(&it.name), plain(&note)))
    });
    let head = ["NAME", "KIND", "TIMES", "ZONE", "NEXT", "LAST"];
    let table = Table::new(&head, schedules.iter().map(row))
        .cuts(&[("NAME", 20), ("KIND", 16), ("TIMES", 20)])
        .drops(&["LAST", "KIND", "ZONE"]);
    Answer::Table(table, notes.collect())
}

fn to_json(it: &ScheduleInfo) -> Json {
    let facts = json!({
        "name": it.name, "kind": it.kind, "times": it.times, "zone": it.zone, "missed": it.missed.to_string(),
        "overlap": it.overlap == Overlap::Allow, "priority": it.priority.as_str(), "lane": it.lane,
        "paused_at": it.paused_at.map(instant), "next_at": it.next_at.map(instant), "last_at": it.last_at.map(instant),
        "last_job": it.last_job.map(venturi::JobId::get), "problem": it.problem, "revision": it.revision,
        "declared_at": it.declared_at.map(instant), "warnings": it.warnings(),
        "skips_for": it.skips_for.map(venturi::JobId::get),
    });
    Json::from(facts).with("payload", Json::stored(Some(&it.payload)))
}

/// The next times, and the paused and skipping schedules, as lines. Nothing if there are none, or
/// if they can't be read, because the rest is worth seeing anyway.
pub(crate) fn next(queue: &Queue, now: SystemTime) -> String {
    let all = queue.schedules().unwrap_or_default();
    let mut next: Vec<(SystemTime, String)> =
        all.iter().filter_map(|it| Some((it.next_at?, plain(&it.name)))).collect();
    next.sort_unstable();
    let wait = |at: SystemTime| match at.duration_since(now) {
        Ok(wait) if wait >= Duration::from_secs(1) => format!("in {}", age(Some(wait))),
        _ => "now".to_owned(),
    };
    let next: Vec<String> = next.into_iter().take(NEXT).map(|(at, name)| format!("{name} {}", wait(at))).collect();
    let paused: Vec<String> = all.iter().filter(|it| it.paused_at.is_some()).map(|it| plain(&it.name)).collect();
    let skipping = all.iter().filter_map(|it| Some(format!("{} for job {}", plain(&it.name), it.skips_for?))).collect();
    let lines =
        [("next", next), ("paused", paused), ("skipping", skipping)].into_iter().filter(|(_, names)| !names.is_empty());
    let lines: String = lines.map(|(what, names)| format!("\n{what} schedules: {}", names.join(", "))).collect();
    if lines.is_empty() { lines } else { format!("\n{lines}") }
}
