//! Erases a lane. It counts and asks first, and shows the progress.

use std::io::{self, IsTerminal};
use std::ops::ControlFlow;

use indicatif::ProgressBar;
use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{Erased, Erasure};

use crate::answer::{answer, print};
use crate::args::ErasedLane;
use crate::failure::Failure;
use crate::interruption::Interruption;
use crate::out::confirm;
use crate::plain::plain;

/// The exit code if something is left.
const INCOMPLETE: u8 = 1;

pub(crate) fn erase(queue: &Queue, asked: &ErasedLane, as_json: bool) -> Result<u8, Failure> {
    let erasure = asked.kind.iter().fold(Erasure::of(&asked.lane), Erasure::kind);
    let erasure = asked.wait.into_iter().fold(erasure, Erasure::wait_at_most);
    if asked.dry_run {
        let found = count(queue, &erasure)?;
        print(&answer(as_json, || document(asked, &found), || text(&found, "would be erased", "would be left"))?)?;
        return Ok(0);
    }
    if !asked.consent.yes {
        ask(queue, asked, &erasure)?;
    }
    // It goes to standard error, and only if that is a terminal.
    let spinner = ProgressBar::new_spinner();
    let _watch = Interruption::watch("run the command again to erase the rest".to_owned(), &spinner)?;
    let erased = run(queue, erasure, &spinner)?;
    let printed = print(&answer(as_json, || document(asked, &erased), || text(&erased, "erased", "left"))?);
    if erased.is_complete() { printed.map(|()| 0) } else { Ok(INCOMPLETE) }
}

/// Counting reads the whole history, so it is done only if someone can answer.
fn ask(queue: &Queue, asked: &ErasedLane, erasure: &Erasure) -> Result<(), Failure> {
    let lane = format!("the lane {}", venturi::internal::quoted(&asked.lane));
    if !io::stdin().is_terminal() {
        return confirm(&asked.consent, &format!("Erase {lane}?"));
    }
    let found = count(queue, erasure)?;
    confirm(&asked.consent, &format!("Erase {lane} for good, with {}?", contents(&found)))
}

fn count(queue: &Queue, erasure: &Erasure) -> Result<Erased, Failure> {
    run(queue, erasure.clone().dry_run(), &ProgressBar::new_spinner())
}

fn run(queue: &Queue, erasure: Erasure, spinner: &ProgressBar) -> Result<Erased, Failure> {
    let erased = queue.erase_lane_with(erasure, |so_far| {
        spinner.set_message(so_far.to_string());
        ControlFlow::Continue(())
    });
    spinner.finish_and_clear();
    Ok(erased?)
}

/// Such as `3 jobs (2 of import, 1 of mail; 1 unfinished), 1 schedule`.
fn contents(it: &Erased) -> String {
    let some = |count: u64, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
    let kinds = Vec::from_iter(it.jobs.iter().map(|(kind, jobs)| format!("{jobs} of {}", plain(kind)))).join(", ");
    let details = if kinds.is_empty() { kinds } else { format!(" ({kinds}; {} unfinished)", it.cancelled) };
    let rules =
        [(it.once_keys, "once key"), (it.schedules, "schedule"), (it.limits, "limit"), (it.cooldowns, "cooldown")];
    let rules =
        rules.into_iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {}", some(count, what)));
    format!("{}{details}{}", some(it.total(), "job"), rules.collect::<String>())
}

fn text(it: &Erased, erased: &str, left: &str) -> String {
    if it.found_nothing() {
        return "nothing was found; unless the lane was erased before, check its name and any --kind".to_owned();
    }
    let mut lines = vec![format!("{erased}: {}", contents(it))];
    lines.extend(it.left.iter().map(|leftover| format!("{left}: {}", plain(&leftover.to_string()))));
    lines.extend((it.more_left > 0).then(|| format!("{left}: {} more", it.more_left)));
    lines.join("\n")
}

fn document(asked: &ErasedLane, it: &Erased) -> Value {
    json!({
        "lane": asked.lane, "dry_run": asked.dry_run, "complete": it.is_complete(), "found": !it.found_nothing(),
        "jobs": it.total(), "kinds": it.jobs,
        "cancelled": it.cancelled, "once_keys": it.once_keys, "schedules": it.schedules, "limits": it.limits, "cooldowns": it.cooldowns,
        "left": Value::from_iter(it.left.iter().map(ToString::to_string)), "more_left": it.more_left,
    })
}
