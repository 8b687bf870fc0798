//! Removes the spaces that were pasted with a name.
//!
//! Programs can store a name with spaces, and it must not be taken for its twin: `lanes erase` with
//! the lane "bob " would erase another customer. So a name that is stored with spaces keeps them.

use venturi::blocking::Queue;
use venturi::internal::quoted;
use venturi::{Error, ErrorKind, JobFilter, JobId, RequeueOptions};

use crate::args::{Arguments, Command, Cooldowns, Dead, Jobs, Kinds, Lanes, Limits, Schedules, Which};
use crate::connect::queues;
use crate::failure::{Failure, remark};
use crate::jobs::newest;

/// What a name stands for.
#[derive(Clone, Copy)]
enum What {
    Kind,
    Lane,
    Key,
    Schedule,
    Worker,
    StepOf(i64),
    SignalOf(i64),
    Other,
}

type Names<'a> = Vec<(What, &'a mut String)>;

pub(crate) fn trim(arguments: &mut Arguments) -> Result<(), Failure> {
    if !names(&mut arguments.command).iter().any(|(_, name)| has_spaces(name)) {
        return Ok(());
    }
    let queues = queues(arguments)?;
    for (what, name) in names(&mut arguments.command).into_iter().filter(|(_, name)| has_spaces(name)) {
        let mut keeps_spaces = false;
        for (schema, queue) in queues.iter() {
            keeps_spaces |= match is_stored(queue, what, name) {
                // A role that may only enqueue can't see what is stored, and can't harm it either.
                Err(error) if error.kind() == ErrorKind::Permission => false,
                found => found.map_err(|error| queues.named(schema, error.into()))?,
            };
        }
        if keeps_spaces {
            remark(&format!("warning: {} is stored with these spaces, so they count", quoted(name)));
        } else {
            *name = trimmed(name).to_owned();
        }
    }
    Ok(())
}

/// Web pages and files add the two spaces without a width.
fn trimmed(name: &str) -> &str {
    name.trim_matches(|letter: char| letter.is_whitespace() || matches!(letter, '\u{200b}' | '\u{feff}'))
}

fn has_spaces(name: &str) -> bool {
    trimmed(name) != name
}

fn is_stored(queue: &Queue, what: What, name: &str) -> Result<bool, Error> {
    let has_job = |filter: JobFilter| newest(queue, filter.without_content(), 1).map(|jobs| !jobs.is_empty());
    let is_lane = |lane: &Option<String>| lane.as_deref() == Some(name);
    Ok(match what {
        What::Kind => {
            queue.paused_kinds()?.iter().any(|it| it.kind == name)
                || queue.limits()?.iter().any(|it| it.kind == name)
                || has_job(JobFilter::new().kind(name))?
        }
        What::Lane => {
            queue.limits()?.iter().any(|it| is_lane(&it.lane))
                || queue.cooldowns()?.iter().any(|it| is_lane(&it.lane))
                || has_job(JobFilter::new().lane(name))?
        }
        What::Key => has_job(JobFilter::new().key(name))?,
        What::Schedule => queue.schedules()?.iter().any(|it| it.name == name),
        What::Worker => queue.workers()?.iter().any(|it| it.worker == name),
        What::StepOf(job) => {
            match queue.requeue_workflow(JobId::from(job), RequeueOptions::new().from_step(name).dry_run()) {
                Ok(found) => !found.forgotten_steps.is_empty() || !found.forgotten_signals.is_empty(),
                Err(error) if error.kind() == ErrorKind::Config => false,
                Err(error) => return Err(error),
            }
        }
        What::SignalOf(job) => queue.unread_signals(JobId::from(job))?.iter().any(|it| it.name == name),
        What::Other => false,
    })
}

fn names(command: &mut Command) -> Names<'_> {
    use What::{Key, Kind, Lane, Other, Schedule, Worker};
    match command {
        Command::Enqueue(it) => given([
            (Kind, Some(&mut it.kind)),
            (Lane, it.lane.as_mut()),
            (Key, it.key.as_mut()),
            (Key, it.once.as_mut()),
        ]),
        Command::Jobs(command) => names_of_jobs(command),
        Command::Dead(Dead::List { which, .. } | Dead::Requeue { which, .. }) => given([(Kind, which.kind.as_mut())]),
        Command::Times(it) => given([(Kind, it.kind.as_mut())]),
        Command::Cleanup(it) => given([(Kind, it.kind.as_mut())]),
        Command::Kinds(Kinds::Pause { kind, .. } | Kinds::Resume { kind }) => vec![(Kind, kind)],
        Command::Limits(Limits::Set(it)) => given([(Kind, Some(&mut it.kind)), (Lane, it.lane.as_mut())]),
        Command::Limits(Limits::Reset { kind, lane }) | Command::Cooldowns(Cooldowns::Lift { kind, lane }) => {
            given([(Kind, Some(kind)), (Lane, lane.as_mut())])
        }
        Command::Lanes(Lanes::Resume { kind, lane }) => vec![(Kind, kind), (Lane, lane)],
        Command::Lanes(Lanes::Erase(it)) => {
            it.kind.iter_mut().map(|kind| (Kind, kind)).chain([(Lane, &mut it.lane)]).collect()
        }
        Command::Schedules(Schedules::Set(it)) => given([
            (Schedule, Some(&mut it.name)),
            (Kind, it.kind.as_mut()),
            (Lane, it.lane.as_mut()),
            (Key, it.key.as_mut()),
            (Other, it.zone.as_mut()),
        ]),
        Command::Schedules(
            Schedules::Pause { name }
            | Schedules::Resume { name }
            | Schedules::Run { name }
            | Schedules::Remove { name },
        ) => vec![(Schedule, name)],
        Command::Workers { end_leases, .. } => given([(Worker, end_leases.as_mut())]),
        _ => Vec::new(),
    }
}

fn names_of_jobs(command: &mut Jobs) -> Names<'_> {
    match command {
        Jobs::List { which, .. } => names_of_filter(which),
        Jobs::Requeue { target, repair } => match target.id {
            Some(id) => given([(What::StepOf(id), repair.from_step.as_mut())]),
            None => names_of_filter(&mut target.which),
        },
        Jobs::Cancel(target)
        | Jobs::Retry(target)
        | Jobs::Run(target)
        | Jobs::Replay(target)
        | Jobs::Priority { target, .. }
        | Jobs::Delete(target) => names_of_filter(&mut target.which),
        Jobs::Signal { name, .. } => vec![(What::Other, name)],
        Jobs::SignalKey { kind, key, name, .. } => vec![(What::Kind, kind), (What::Key, key), (What::Other, name)],
        Jobs::SetAside { id, name, .. } => vec![(What::SignalOf(*id), name)],
        Jobs::Search(_) | Jobs::Show { .. } | Jobs::Follow(_) | Jobs::Postpone { .. } => Vec::new(),
    }
}

fn names_of_filter(which: &mut Which) -> Names<'_> {
    given([(What::Kind, which.kind.as_mut()), (What::Lane, which.lane.as_mut()), (What::Key, which.key.as_mut())])
}

fn given<'a>(options: impl IntoIterator<Item = (What, Option<&'a mut String>)>) -> Names<'a> {
    options.into_iter().filter_map(|(what, name)| Some((what, name?))).collect()
}
