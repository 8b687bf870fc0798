//! Sends signals in each way, and records the answers.

use futures_lite::future::block_on;
use venturi::{JobId, Recipient, SignalOutcome};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::handler::{SERIES, Sent, signal_name, signal_text};
use super::history::{Enqueue, Signal, now};
use super::names::Names;
use super::oracle::Check;
use super::stage::Stage;
use super::task::{Job, float, with_kind};
use super::workload::{KINDS, Kind, Route, Setup, Via, signals_of};
use crate::harness::text_only::either_way;

/// A job by its id, or by its once key.
pub(super) type Address = (i64, Option<Key>);

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Key {
    pub(super) kind: Kind,
    /// The name of the kind under which the task was stored.
    pub(super) name: &'static str,
    pub(super) text: String,
}

#[derive(Clone, Copy)]
pub(super) struct Content<'a> {
    pub(super) name: &'a str,
    pub(super) value: Sent,
    /// The ID of a pushed signal.
    pub(super) pushed_as: Option<&'a str>,
}

impl Key {
    pub(super) fn of(Enqueue { batch, nth, .. }: &Enqueue, setup: &Setup) -> Option<Self> {
        let name = if setup.names.is_some() { batch.name_if_renamed(*nth) } else { KINDS[batch.kind] };
        Some(Self { kind: batch.kind, name, text: batch.once_key(*nth)? })
    }
}

/// Sends the signals of the job's program.
pub(super) fn send(stage: &mut Stage<'_>, job: i64, route: Route) -> Outcomes {
    let (program, Some(life)) = (stage.views.program(job)?, stage.views.life(job)?) else { return Ok(()) };
    let mut all: Vec<_> = (0..program.len()).flat_map(|line| signals_of(&program, line)).collect();
    if let Some(only) = route.only.checked_sub(1).and_then(|it| it.checked_rem(all.len())) {
        // A series keeps its order. Its earlier signals are sent again, which their IDs make harmless.
        let chosen = all[only];
        let is_before =
            |line: usize| line < chosen.0 && program[line].is_of_series() && program[chosen.0].is_of_series();
        all.retain(|signal| *signal == chosen || is_before(signal.0));
    }
    let to = (job, key_of(stage, job).filter(|_| route.by_key));
    for (line, nth) in all {
        let number = stage.history().signals.len();
        let (began, name, value) = (now(), signal_name(line, nth), (number, float((job, number))));
        let content = if program[line].is_of_series() {
            Content { name: SERIES, value, pushed_as: Some(&name) }
        } else {
            Content { name: &name, value, pushed_as: None }
        };
        let answer = deliver(stage, &to, content, route.via)?;
        let is_rolled_back = route.via == Some(Via::Rollback);
        stage.history().signals.push(Signal {
            job,
            life,
            line,
            nth,
            value: signal_text(value),
            answer,
            is_rolled_back,
            began,
            ended: now(),
        });
        // Only this thread requeues jobs.
        if !matches!(answer, SignalOutcome::Sent | SignalOutcome::NotNeeded) && stage.views.goes_on(job)? {
            let what = format!("it has not ended, and the answer for {to:?} is {answer:?}");
            stage.history().breaches.push(Check::SignalAnswer.of(job, what));
        }
    }
    Ok(())
}

pub(super) fn deliver(
    stage: &mut Stage<'_>,
    to: &Address,
    content: Content<'_>,
    via: Option<Via>,
) -> Outcomes<SignalOutcome> {
    let Content { name, value, pushed_as } = content;
    Ok(match (via, pushed_as) {
        (None | Some(Via::Bulk), Some(_)) => ask!(stage.queue, push_signal(recipient(to), name, &value, pushed_as))?,
        (None | Some(Via::Bulk), None) if to.1.is_none() => ask!(stage.queue, signal(JobId::from(to.0), name, &value))?,
        (None | Some(Via::Bulk), None) => ask!(stage.queue, signal_to(recipient(to), name, &value))?,
        (Some(Via::Sql), _) => by_sql(stage, to, content)?,
        (Some(end), _) => in_transaction(&mut stage.queue, to, content, end == Via::Commit)?,
    })
}

fn key_of(stage: &Stage<'_>, job: i64) -> Option<Key> {
    let history = stage.history();
    let mut tasks = history.tasks.iter().filter(|task| task.job == Some(job) && !task.batch.until_ended);
    tasks.find_map(|task| Key::of(task, &history.setup))
}

fn recipient((job, key): &Address) -> Recipient {
    match key {
        None => JobId::from(*job).into(),
        Some(Key { kind, name, text }) if *name == KINDS[*kind] => {
            with_kind!(K = *kind, Recipient::key::<Job<K>>(text.clone()))
        }
        Some(Key { kind, text, .. }) => {
            with_kind!(K = *kind, Recipient::key::<Job<K, { Names::Both as u8 }>>(text.clone()))
        }
    }
}

fn in_transaction(queue: &mut Queue, to: &Address, content: Content<'_>, commits: bool) -> Outcomes<SignalOutcome> {
    let Content { name, value, pushed_as } = content;
    match queue {
        Queue::Threads(queue, client) => {
            let mut transaction = client.transaction()?;
            let answer = either_way!(to.0 % 2 == 1, &mut transaction, |session| match pushed_as {
                Some(_) => queue.push_signal_with(session, recipient(to), name, &value, pushed_as),
                None => queue.signal_with(session, recipient(to), name, &value),
            })?;
            if commits { transaction.commit() } else { transaction.rollback() }?;
            Ok(answer)
        }
        Queue::Futures(queue, client) => block_on(async {
            let mut transaction = client.transaction().await?;
            let answer = either_way!(to.0 % 2 == 1, &mut transaction, |session| match pushed_as {
                Some(_) => queue.push_signal_with(session, recipient(to), name, &value, pushed_as).await,
                None => queue.signal_with(session, recipient(to), name, &value).await,
            })?;
            if commits { transaction.commit().await } else { transaction.rollback().await }?;
            Ok(answer)
        }),
    }
}

fn by_sql(stage: &Stage<'_>, (job, key): &Address, content: Content<'_>) -> Outcomes<SignalOutcome> {
    let Content { name, value, pushed_as } = content;
    let (client, value) = (stage.site.connect()?, serde_json::to_value(value)?);
    let notify = !stage.history().setup.silent_queue;
    let row = match (key, pushed_as) {
        (None, None) => {
            block_on(client.query_one("SELECT venturi.signal($1, $2, $3, $4)", &[job, &name, &value, &notify]))
        }
        (None, Some(id)) => block_on(
            client.query_one("SELECT venturi.push_signal($1, $2, $3, $4, $5)", &[job, &name, &value, &id, &notify]),
        ),
        (Some(key), None) => {
            let sql = "SELECT venturi.signal_key($1, $2, $3, $4, $5)";
            block_on(client.query_one(sql, &[&key.name, &key.text, &name, &value, &notify]))
        }
        (Some(key), Some(id)) => {
            let sql = "SELECT venturi.push_signal_key($1, $2, $3, $4, $5, $6)";
            block_on(client.query_one(sql, &[&key.name, &key.text, &name, &value, &id, &notify]))
        }
    }?;
    outcome(row.get(0))
}

/// Reads the answer of an SQL function.
pub(super) fn outcome(answer: &str) -> Outcomes<SignalOutcome> {
    Ok(match answer {
        "started" => SignalOutcome::Started,
        "sent" => SignalOutcome::Sent,
        "not needed" => SignalOutcome::NotNeeded,
        "already finished" => SignalOutcome::AlreadyFinished,
        "not found" => SignalOutcome::NotFound,
        other => return Err(format!("a function for signals has answered {other:?}").into()),
    })
}
