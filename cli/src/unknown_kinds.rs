//! Points out a kind that may be mistyped, before a command changes anything.
//!
//! A kind may also be new, so a script goes on after the warning. If the queue can't be read, as
//! by a role that may only enqueue, there is no warning.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::slice;

use venturi::blocking::Queue;
use venturi::internal::quoted;
use venturi::{JobFilter, KindStats};

use crate::args::{Command, Consent, Dead, Jobs, Kinds, Lanes, Limits, Schedules};
use crate::failure::{Failure, remark};
use crate::out::confirm;
use crate::schemas::Schemas;

/// A warning lists so many known kinds.
const MOST_NAMED: usize = 20;

pub(crate) fn point_out(queues: &Schemas<Queue>, command: &Command) -> Result<(), Failure> {
    if let Command::Enqueue(job) = command {
        let has_no_worker = |queue| served(queue).is_ok_and(|kinds| !kinds.contains(&job.kind));
        if queues.iter().all(|(_, queue)| has_no_worker(queue)) {
            let kind = quoted(&job.kind);
            remark(&format!("warning: no live worker runs the kind {kind}, so its jobs wait for one"));
        }
        return Ok(());
    }
    let (kinds, consent) = kinds_of(command);
    for kind in kinds {
        let Some(known) = known_instead_of(queues, kind) else { continue };
        let more = (known.len() > MOST_NAMED).then(|| "and more".to_owned());
        let known = Vec::from_iter(known.into_iter().take(MOST_NAMED).chain(more)).join(", ");
        let known = if known.is_empty() { known } else { format!("; known kinds: {known}") };
        let kind = quoted(kind);
        remark(&format!("warning: the kind {kind} is unknown: it has no live worker and no recent job{known}"));
        if let Some(consent) = consent.filter(|_| io::stdin().is_terminal()) {
            confirm(consent, "Go on with this kind?")?;
        }
    }
    Ok(())
}

/// The kinds that a change names. A command that stores a rule also has a consent, because a rule
/// for a mistyped kind looks right. Each other command shows by its result that nothing fitted.
fn kinds_of(command: &Command) -> (&[String], Option<&Consent>) {
    match command {
        Command::Kinds(Kinds::Pause { kind, consent }) => (slice::from_ref(kind), Some(consent)),
        Command::Limits(Limits::Set(new)) => (slice::from_ref(&new.kind), Some(&new.consent)),
        Command::Schedules(Schedules::Set(new)) => (new.kind.as_slice(), Some(&new.consent)),
        Command::Kinds(Kinds::Resume { kind })
        | Command::Limits(Limits::Reset { kind, .. })
        | Command::Lanes(Lanes::Resume { kind, .. }) => (slice::from_ref(kind), None),
        Command::Jobs(
            Jobs::Cancel(target)
            | Jobs::Retry(target)
            | Jobs::Run(target)
            | Jobs::Requeue { target, .. }
            | Jobs::Replay(target)
            | Jobs::Priority { target, .. }
            | Jobs::Delete(target),
        ) => (target.which.kind.as_slice(), None),
        Command::Dead(Dead::Requeue { which, .. }) => (which.kind.as_slice(), None),
        Command::Lanes(Lanes::Erase(erased)) => (&erased.kind, None),
        Command::Cleanup(ages) => (ages.kind.as_slice(), None),
        _ => (&[], None),
    }
}

/// The kinds of all schemas. `None` means that one of them knows this kind, or can't be read.
fn known_instead_of(queues: &Schemas<Queue>, kind: &str) -> Option<BTreeSet<String>> {
    let mut known = BTreeSet::new();
    for (_, queue) in queues.iter() {
        known.extend(served(queue).ok()?);
        if known.contains(kind) {
            return None;
        }
        // The counts reach old jobs that are unfinished or dead, and the page has recent ones.
        let has_jobs = |it: &KindStats| it.ready + it.scheduled + it.claimed + it.dead > 0;
        let counts = queue.stats_up_to(1).ok()?.kinds;
        known.extend(counts.into_iter().filter(|(_, counts)| has_jobs(counts)).map(|(kind, _)| kind));
        let page = queue.jobs(JobFilter::new().kind(kind).without_content().limit(1)).ok()?;
        if known.contains(kind) || !page.jobs.is_empty() || !page.unreadable.is_empty() {
            return None;
        }
    }
    Some(known)
}

/// The kinds that live workers run, with their former names.
fn served(queue: &Queue) -> Result<BTreeSet<String>, venturi::Error> {
    let kinds = queue.live_workers()?.into_iter().filter(|worker| !worker.expired).flat_map(|worker| worker.kinds);
    Ok(kinds.flat_map(|it| it.formerly.into_iter().chain([it.kind])).collect())
}
