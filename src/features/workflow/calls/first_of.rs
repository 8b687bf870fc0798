//! `first_of`. The wait that was over first by the server's clock wins. The winner is the result of the step.

use std::collections::BTreeSet;
use std::time::SystemTime;

use super::children::{Rest, ends, last_end, store_ends};
use super::signal_waits::{close_if_empty, find_next, report_unreadable, taken_signal};
use super::steps::store_part;
use super::waits::{Receipt, Standing, store_winner, wait};
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::handler::steps::first_of::{AwaitedSignal, Children, FirstOf};
use crate::handler::steps::signals::{Next, Signal, Wanted};
use crate::handler::steps::winner::Winner;
use crate::handler::steps::{Part, Step, check_name};
use crate::job::wait::{Cause, Limit, Wait};
use crate::text::{self, Json};

/// How the signals of a `first_of` stand.
struct Arrivals<'a, R> {
    /// The one that came first.
    first: Option<Arrival<'a, R>>,
    /// The waits for those that have not come.
    missing: Vec<Wait>,
    /// By name, the values that it has passed over.
    unreadable: Vec<(String, Vec<(u32, Error)>)>,
}

struct Arrival<'a, R> {
    awaited: AwaitedSignal<'a, R>,
    nth: u32,
    value: Json,
    at: SystemTime,
}

pub(crate) async fn first_of<R>(step: &Step, waits: FirstOf<'_, R>) -> Result<R, TaskError> {
    for name in waits.signals.iter().map(|it| &it.name).chain(waits.children.iter().map(|it| &it.name)) {
        step.visit(name);
    }
    let check = async {
        check_names(step, &waits).map_err(TaskError::permanent)?;
        match step.result()? {
            Some(winner) => replay(step, waits, winner).await,
            None => race(step, waits).await,
        }
    };
    wait(step, check).await
}

fn check_names<R>(step: &Step, waits: &FirstOf<'_, R>) -> Result<(), Error> {
    let (mut signals, mut steps) = (BTreeSet::new(), BTreeSet::from([&*step.name]));
    let signals = waits.signals.iter().map(|it| (&it.name, signals.insert(&it.name)));
    let children = waits.children.iter().map(|it| (&it.name, steps.insert(&it.name)));
    let refuse = |what| Err(Error::new(ErrorKind::Config, format!("first_of {:?} {what}", step.name)));
    for (name, is_new) in signals.chain(children) {
        check_name(name)?;
        if !is_new {
            return refuse(format!("has the name {name:?} twice; choose another one"));
        }
    }
    if waits.signals.is_empty() && waits.children.is_empty() && waits.deadline.is_none() {
        return refuse("would wait forever; add a signal, children or a deadline".to_owned());
    }
    Ok(())
}

async fn race<R>(step: &Step, waits: FirstOf<'_, R>) -> Result<Standing<R>, TaskError> {
    let FirstOf { signals, children, deadline, cancels_losers, closes_series } = waits;
    let mut blocked = Vec::new();
    let mut losers = Vec::new();
    let mut ended = Vec::new();
    for Children { name, tasks, then } in children {
        let (ends, pairs) = ends(step, &name, tasks, if cancels_losers { Rest::Always } else { Rest::Never }).await?;
        losers.extend(ends.rest);
        if ends.wait {
            blocked.push(part_of(step, Cause::Children, &name));
        } else {
            ended.push((last_end(&ends.jobs), name, ends.jobs, pairs, then));
        }
    }
    let deadline = deadline.map(|(timing, result)| (step.end(Cause::Timeout, timing), result));
    if let Some(last) =
        signals.first().filter(|_| closes_series && deadline.as_ref().is_some_and(|(end, _)| end.is_now()))
    {
        close_if_empty(step, &last.name, last.fits).await?;
    }
    let Arrivals { first: came, missing, unreadable } = arrivals(step, signals).await?;
    let ended = ended.into_iter().min_by_key(|it| it.0);
    let first = ended.iter().map(|it| it.0).chain(came.iter().map(|it| it.at)).min();
    if first.is_none() {
        for (name, values) in unreadable {
            report_unreadable(step, &name, values).await?;
        }
    }
    let deadline = deadline.filter(|_| !closes_series || came.is_none());
    // The losers are cancelled before the winner is stored, because a replay cancels nothing. Their ends are too late to win.
    match (deadline, came, ended) {
        (Some((end, result)), ..) if first.map_or(end.is_now(), |first| end.at.is_some_and(|at| at < first)) => {
            step.cancel(losers).await?;
            store_winner(step, Winner::new(Cause::Timeout, &step.name)).await?;
            Ok(Standing::Over(result, end.at.unwrap_or(step.claimed_at())))
        }
        (_, Some(Arrival { awaited: AwaitedSignal { name, read, .. }, nth, value, at }), _) if first == Some(at) => {
            step.reserve_signal(&name, nth);
            let result = step.decoded(read(&value).map_err(|error| blocks_series(error, nth)))?;
            step.cancel(losers).await?;
            Ok(Standing::Takes(result, at, Receipt::FirstOf(Winner { cause: Cause::Signal, name, nth })))
        }
        (_, _, Some((at, name, jobs, pairs, then))) => {
            let children = step.decoded(pairs.children_of_tasks(&jobs))?;
            step.cancel(losers).await?;
            // In this order, because the winner would fix ends that are stored before it.
            store_winner(step, Winner::new(Cause::Children, &name)).await?;
            store_ends(step, &name, &jobs).await?;
            Ok(Standing::Over(then(children), at))
        }
        (deadline, ..) => {
            blocked.extend(missing);
            blocked.extend(deadline.map(|(end, _)| end.wait(Cause::Timeout, &step.name)));
            Ok(Standing::Blocked(blocked))
        }
    }
}

async fn arrivals<'a, R>(step: &Step, signals: Vec<AwaitedSignal<'a, R>>) -> Result<Arrivals<'a, R>, Error> {
    let names: Vec<_> = signals.iter().map(|it| (it.name.as_str(), it.fits)).collect();
    let found = find_next(step, &names, Wanted::Untaken).await?;
    let mut arrivals = Arrivals { first: None, missing: Vec::new(), unreadable: Vec::new() };
    for (awaited, Next { nth, signal, unreadable }) in signals.into_iter().zip(found) {
        if let Some(Signal { value: Some(value), at, .. }) = signal {
            if arrivals.first.as_ref().is_none_or(|first| at < first.at) {
                arrivals.first = Some(Arrival { awaited, nth, value, at });
            }
        } else {
            arrivals.missing.push(Wait { nth, ..part_of(step, Cause::Signal, &awaited.name) });
            arrivals.unreadable.push((awaited.name, unreadable));
        }
    }
    Ok(arrivals)
}

/// Names the remedy for a pushed value that the wait can't decode. It has passed over other values.
fn blocks_series(error: Error, nth: u32) -> Error {
    let what = format!(
        "{}; deploy code that reads it, or set the unread signal with the number {nth} aside",
        text::chain(&error)
    );
    Error::new(error.kind(), what)
}

/// One of the waits of this `first_of`.
fn part_of(step: &Step, cause: Cause, name: &str) -> Wait {
    Wait { part_of: Some(step.name.to_string()), ..Wait::new(cause, name, Limit::Never) }
}

async fn replay<R>(step: &Step, waits: FirstOf<'_, R>, winner: Winner) -> Result<Standing<R>, TaskError> {
    let FirstOf { signals, children, deadline, .. } = waits;
    let Winner { cause, name, nth } = winner;
    if let Some(signal) = signals.into_iter().find(|it| it.name == name && cause == Cause::Signal) {
        let (value, _) = taken_signal(step, &name, nth)?;
        return Ok(Standing::Over(step.decoded((signal.read)(&value))?, SystemTime::UNIX_EPOCH));
    }
    if let Some(it) = children.into_iter().find(|it| it.name == name && cause == Cause::Children) {
        return replay_children(step, it).await;
    }
    if let Some((_, result)) = deadline.filter(|_| cause == Cause::Timeout) {
        return Ok(Standing::Over(result, SystemTime::UNIX_EPOCH));
    }
    let what =
        format!("first_of {:?} no longer has the {} {name:?} that has won; add it again", step.name, cause.as_str());
    Ok(step.decoded(Err(Error::new(ErrorKind::Config, what)))?)
}

/// They stay the winner. If one was requeued before their ends were fixed, the job waits for them alone.
async fn replay_children<R>(step: &Step, children: Children<'_, R>) -> Result<Standing<R>, TaskError> {
    let Children { name, tasks, then } = children;
    let (ends, pairs) = ends(step, &name, tasks, Rest::Never).await?;
    if ends.wait {
        // A wait beside this one may go first now.
        if step.has_gone_first() {
            store_part(step, &step.name, Part::Reopened).await?;
        }
        return Ok(Standing::Blocked(vec![part_of(step, Cause::Children, &name)]));
    }
    let children = step.decoded(pairs.children_of_tasks(&ends.jobs))?;
    store_ends(step, &name, &ends.jobs).await?;
    Ok(Standing::Over(then(children), last_end(&ends.jobs)))
}
