//! What `status` says about one schema: its jobs, its workers and its cooldowns.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{Cooldown, Error, KindStats, ScheduledCounts, Stats, WorkerClaims};

use crate::answer::{PAUSED, Table};
use crate::plain::plain;
use crate::show::{age, instant};
use crate::states::for_people_or_pipe;
use crate::when::until;
use crate::{cooldowns, live_workers, out};

/// So many scheduled jobs of each kind are told apart, because `--watch` repeats that work.
const SCHEDULED: u32 = 5_000;
/// `cooldowns list` has the others.
const COOLDOWNS: usize = 3;

pub(crate) struct Overview {
    pub(crate) stats: Stats,
    scheduled: BTreeMap<String, ScheduledCounts>,
    /// The retrying jobs of each kind that are due. It is empty in a pipe, where they are ready.
    due_retries: BTreeMap<String, u64>,
    live_workers: usize,
    unserved_kinds: Vec<String>,
    /// Empty unless some jobs are abandoned.
    claims: Vec<WorkerClaims>,
    cooldowns: Vec<Cooldown>,
}

impl Overview {
    pub(crate) fn read(queue: &Queue) -> Result<Self, Error> {
        let stats = queue.stats()?;
        let scheduled = queue.scheduled_up_to(SCHEDULED)?;
        let shows_due_retries = out::is_terminal() && stats.total().ready > 0;
        Ok(Self {
            claims: if stats.total().abandoned > 0 { queue.workers()? } else { Vec::new() },
            due_retries: if shows_due_retries { due_retries(queue, &stats, &scheduled)? } else { BTreeMap::new() },
            stats,
            scheduled,
            live_workers: queue.live_workers()?.iter().filter(|worker| !worker.expired).count(),
            unserved_kinds: queue.unserved_kinds()?,
            cooldowns: queue.cooldowns()?,
        })
    }

    pub(crate) fn table(&self) -> Table {
        let row = |(kind, it): (&String, &KindStats)| {
            let name = if it.paused { format!("{kind}{PAUSED}") } else { kind.clone() };
            let due_retries = self.due_retries.get(kind).copied().unwrap_or_default();
            let later = self.scheduled.get(kind);
            let mut shown = *it;
            shown.ready -= due_retries;
            let mut row = numbers(name, &shown);
            row.extend([retrying(later, due_retries), later.map(states).unwrap_or_default()]);
            row
        };
        let split = for_people_or_pipe("OF THE LATER", "OF THE SCHEDULED");
        let head = [&["KIND"], titles().as_slice(), &["RETRYING", split]].concat();
        Table::new(&head, self.stats.kinds.iter().map(row))
            .optional(&["RETRYING", split])
            .cuts(&[("KIND", 24), (split, 24)])
            .drops(&[split, "PER MINUTE", "OLDEST READY"])
    }

    /// The lines below the table.
    pub(crate) fn workers_and_cooldowns(&self) -> String {
        let mut text = format!("\n\nlive workers: {}", self.live_workers);
        if self.stats.lacks_older_jobs {
            text += "\nall numbers may be too low: workers are still searching for jobs among dead rows";
        } else if self.stats.lacks_later_jobs {
            text += "\nlater and retrying jobs are counted only in part: `venturi doctor` says what keeps dead rows";
        }
        if let Some(line) = live_workers::unserved(&self.unserved_kinds) {
            text += &format!("\n{line}");
        }
        text += &live_workers::abandoned(&self.claims);
        for (kind, it) in self.stats.kinds.iter().filter(|(_, it)| !it.paused && it.waits_for_worker < it.oldest_ready)
        {
            let rest = it.waits_for_worker.map_or("no job waits for a worker".to_owned(), |wait| {
                format!("others have waited {} for a worker", age(Some(wait)))
            });
            text += &format!("\nheld back by a limit, a cooldown or its order: {}; {rest}", plain(kind));
        }
        for cooldown in self.cooldowns.iter().take(COOLDOWNS) {
            let kind = if cooldown.kind.is_empty() { "all kinds" } else { &cooldown.kind };
            let lane = cooldown.lane.as_ref().map(|lane| format!(" in lane {lane:?}")).unwrap_or_default();
            text += &format!("\ncooldown: {}{lane}, {}", plain(kind), until(cooldown.until));
        }
        if self.cooldowns.len() > COOLDOWNS {
            text += "\n`venturi cooldowns list` shows more cooldowns";
        }
        text
    }

    pub(crate) fn document(&self) -> Value {
        let kind = |(kind, it): (&String, &KindStats)| {
            let later = self.scheduled.get(kind).copied().unwrap_or_default();
            json!({
                "kind": kind, "ready": it.ready, "scheduled": it.scheduled, "claimed": it.claimed, "dead": it.dead,
                "abandoned": it.abandoned, "stopped_lanes": it.stopped_lanes,
                "finished_last_minute": it.finished_last_minute,
                "oldest_ready_seconds": it.oldest_ready.map(|age| age.as_secs_f64()), "paused": it.paused,
                "waits_for_worker_seconds": it.waits_for_worker.map(|age| age.as_secs_f64()),
                "scheduled_by_state": {
                    "delayed": later.delayed, "retrying": later.retrying, "sleeping": later.sleeping,
                    "waiting": later.waiting, "exact": later.is_exact,
                },
            })
        };
        let mut document = json!({
            "at": instant(self.stats.at),
            "kinds": Value::from_iter(self.stats.kinds.iter().map(kind)),
            "live_workers": self.live_workers,
            "cooldowns": Value::from_iter(self.cooldowns.iter().map(cooldowns::document)),
        });
        let is_partial = self.stats.lacks_older_jobs || self.stats.lacks_later_jobs;
        if let Some(fields) = document.as_object_mut().filter(|_| is_partial) {
            fields.insert("partial".to_owned(), true.into());
        }
        document
    }
}

/// Counts the retrying jobs that are due: all retrying jobs, less those that are due later.
///
/// The statistics count them as ready. By those alone, a queue that is stuck would seem to recover
/// as its backoffs end.
fn due_retries(
    queue: &Queue,
    stats: &Stats,
    scheduled: &BTreeMap<String, ScheduledCounts>,
) -> Result<BTreeMap<String, u64>, Error> {
    let failures = queue.failures()?;
    let of_kind = |(kind, it): (&String, &KindStats)| {
        let groups = || failures.groups.iter().filter(|group| !group.is_dead && group.kind == *kind);
        let all: u64 = groups().map(|group| group.jobs).sum();
        let perhaps_due: u64 = groups().filter(|group| group.at <= stats.at).map(|group| group.jobs).sum();
        let later = scheduled.get(kind).map_or(0, |later| later.retrying);
        (kind.clone(), all.saturating_sub(later).min(perhaps_due).min(it.ready))
    };
    Ok(stats.kinds.iter().map(of_kind).collect())
}

/// The sum of each schema, and of all.
pub(crate) fn sums<'a>(schemas: impl Iterator<Item = (&'a str, &'a Stats)>) -> Table {
    let sums: Vec<(&str, KindStats)> = schemas.map(|(schema, stats)| (schema, stats.total())).collect();
    let mut all = KindStats::default();
    for (_, it) in &sums {
        all.ready += it.ready;
        all.scheduled += it.scheduled;
        all.claimed += it.claimed;
        all.dead += it.dead;
        all.finished_last_minute += it.finished_last_minute;
        all.oldest_ready = all.oldest_ready.max(it.oldest_ready);
    }
    let rows = sums.into_iter().chain([("all", all)]).map(|(name, it)| numbers(name.to_owned(), &it));
    Table::new(&[&["SCHEMA"], titles().as_slice()].concat(), rows)
        .cuts(&[("SCHEMA", 24)])
        .drops(&["PER MINUTE", "OLDEST READY"])
}

fn titles() -> [&'static str; 6] {
    let later = for_people_or_pipe("LATER", "SCHEDULED");
    let running = for_people_or_pipe("RUNNING", "CLAIMED");
    ["READY", later, running, "DEAD", "PER MINUTE", "OLDEST READY"]
}

fn numbers(name: String, it: &KindStats) -> Vec<String> {
    let counts = [it.ready, it.scheduled, it.claimed, it.dead, it.finished_last_minute];
    [name].into_iter().chain(counts.map(|count| count.to_string())).chain([age(it.oldest_ready)]).collect()
}

/// It has a column of its own, so that an outage does not look like scheduled work on a narrow terminal.
fn retrying(later: Option<&ScheduledCounts>, due: u64) -> String {
    match later.map_or(0, |it| it.retrying) + due {
        0 => String::new(),
        jobs if later.is_none_or(|it| it.is_exact) => jobs.to_string(),
        jobs => format!("{jobs}+"),
    }
}

/// Such as `9 retrying, 9 waiting`.
fn states(it: &ScheduledCounts) -> String {
    let more = if it.is_exact { "" } else { "+" };
    let scheduled = for_people_or_pipe("scheduled", "delayed");
    let states =
        [(it.delayed, scheduled), (it.retrying, "retrying"), (it.sleeping, "sleeping"), (it.waiting, "waiting")];
    let with_jobs = states.into_iter().filter(|(jobs, _)| *jobs > 0);
    Vec::from_iter(with_jobs.map(|(jobs, state)| format!("{jobs}{more} {state}"))).join(", ")
}
