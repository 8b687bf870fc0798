//! `first_of`. The wait that was over first by the server's clock wins. The winner is the result of the step.

use std::collections::BTreeSet;
use std::time::SystemTime;

use super::children::{ends, last_end, store_ends};
use super::steps::store_part;
use super::waits::{Standing, find_signals, take_signal, wait};
use crate::error::{Error, ErrorKind};
use crate::features::workflow::steps::first_of::{Children, FirstOf};
use crate::features::workflow::steps::waits::Signal;
use crate::features::workflow::steps::{Part, Step, check_name};
use crate::handler::outcome::TaskError;
use crate::job::crash::Moment;
use crate::job::wait::{Cause, Limit, Wait};

/// The word of its cause, and its name.
type Winner = (String, String);

pub(crate) async fn first_of<R>(step: &Step, waits: FirstOf<'_, R>) -> Result<R, TaskError> {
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
    let signals = waits.signals.iter().map(|(name, _)| (name, signals.insert(name)));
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
    let FirstOf { signals, children, deadline, cancels_losers } = waits;
    let (mut blocked, mut losers, mut ended, mut came) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for Children { name, jobs, then } in children {
        let ends = ends(step, &name, jobs, cancels_losers).await?;
        losers.extend(ends.rest);
        if ends.wait {
            blocked.push(Wait::new(Cause::Children, &name, Limit::Never));
        } else {
            ended.push((last_end(&ends.jobs), name, ends.jobs, then));
        }
    }
    find_signals(step, signals.iter().map(|(name, _)| name.clone()).collect()).await?;
    for (name, read) in signals {
        match step.signal(&name) {
            Some(Signal { value: Some(value), at }) => came.push((at, name, value, read)),
            // An earlier wait for it has timed out, so it can't come any more.
            Some(Signal { value: None, .. }) => {}
            None => blocked.push(Wait::new(Cause::Signal, &name, Limit::Never)),
        }
    }
    let (ended, came) = (ended.into_iter().min_by_key(|it| it.0), came.into_iter().min_by_key(|it| it.0));
    let first = ended.iter().map(|it| it.0).chain(came.iter().map(|it| it.0)).min();
    let deadline = deadline.map(|(timing, result)| (step.end(Cause::Timeout, timing), result));
    let (cause, name, result, since) = match (deadline, came, ended) {
        (Some((end, result)), ..) if first.map_or(end.is_now(), |first| end.at.is_some_and(|at| at < first)) => {
            (Cause::Timeout, step.name.to_string(), result, end.at.unwrap_or(step.claimed_at()))
        }
        (_, Some((at, name, value, read)), _) if first == Some(at) => {
            let result = take_signal(step, &name, &value, read).await?;
            (Cause::Signal, name, result, at)
        }
        (_, _, Some((at, name, jobs, then))) => {
            // In this order, because the winner would fix ends that are stored before it.
            store_winner(step, Cause::Children, &name, losers).await?;
            store_ends(step, &name, &jobs).await?;
            return Ok(Standing::Over(then(jobs), at));
        }
        (deadline, ..) => {
            blocked.extend(deadline.map(|(end, _)| end.wait(Cause::Timeout, &step.name)));
            return if blocked.is_empty() { Err(hopeless(step)) } else { Ok(Standing::Blocked(blocked)) };
        }
    };
    store_winner(step, cause, &name, losers).await?;
    Ok(Standing::Over(result, since))
}

async fn store_winner(step: &Step, cause: Cause, name: &str, losers: Vec<i64>) -> Result<(), TaskError> {
    // Before the winner is stored, because a replay cancels nothing. Their ends are too late to win.
    step.cancel(losers).await?;
    step.check_room()?;
    let (_, winner) = step.encode::<Winner>((cause.as_str().to_owned(), name.to_owned()))?;
    step.earlier(step.store(step.entry(Some(winner))).await?)?;
    step.pass(Moment::AfterStore);
    Ok(())
}

async fn replay<R>(step: &Step, waits: FirstOf<'_, R>, (cause, name): Winner) -> Result<Standing<R>, TaskError> {
    let FirstOf { signals, children, deadline, .. } = waits;
    let signal = signals.into_iter().find(|(it, _)| *it == name && cause == Cause::Signal.as_str());
    if let Some(((_, read), value)) = signal.zip(step.signal(&name).and_then(|it| it.value)) {
        return Ok(Standing::Over(read(&value)?, SystemTime::UNIX_EPOCH));
    }
    if let Some(it) = children.into_iter().find(|it| it.name == name && cause == Cause::Children.as_str()) {
        return replay_children(step, it).await;
    }
    let deadline = deadline.filter(|_| cause == Cause::Timeout.as_str());
    deadline.map(|(_, result)| Standing::Over(result, SystemTime::UNIX_EPOCH)).ok_or_else(|| {
        let what = format!("first_of {:?} no longer has the {cause} {name:?} that has won; add it again", step.name);
        Error::new(ErrorKind::Config, what).into()
    })
}

/// They stay the winner. If one was requeued before their ends were fixed, the job waits for them alone.
async fn replay_children<R>(step: &Step, children: Children<'_, R>) -> Result<Standing<R>, TaskError> {
    let Children { name, jobs, then } = children;
    let ends = ends(step, &name, jobs, false).await?;
    if ends.wait {
        // A wait beside this one may go first now.
        if step.has_turn() {
            store_part(step, &step.name, Part::Reopened).await?;
        }
        return Ok(Standing::Blocked(vec![Wait::new(Cause::Children, &name, Limit::Never)]));
    }
    store_ends(step, &name, &ends.jobs).await?;
    let since = last_end(&ends.jobs);
    Ok(Standing::Over(then(ends.jobs), since))
}

fn hopeless(step: &Step) -> TaskError {
    let what = format!(
        "first_of {:?} would wait forever, because earlier waits for all its signals have timed out",
        step.name
    );
    TaskError::permanent(Error::new(ErrorKind::Config, what))
}
