//! Enqueues tasks in each way, and records the answers.

use std::sync::Arc;

use futures_lite::future::block_on;
use tokio_postgres::Client;
use venturi::{Enqueued, Submit, Task};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::{Enqueue, Time, now};
use super::oracle::Check;
use super::stage::Stage;
use super::task::{Ballast, Origin, with_kind};
use super::workload::{Batch, KINDS, Kind, NEVER, Via, ms};
use crate::harness::text_only::either_way;

pub(super) fn enqueue(stage: &mut Stage<'_>, batch: &Batch) -> Outcomes {
    let (first, began) = (stage.history().tasks.len(), now());
    let origin = |nth| Origin::Producer(first + nth);
    let jobs = match batch.via {
        Some(Via::Sql) => by_sql(stage, &stage.site.connect()?, batch, origin)?,
        _ if batch.is_raw => {
            let jobs = (0..batch.count).map(|nth| batch.raw_job(nth, origin(nth))).collect::<Outcomes<Vec<_>>>()?;
            ask!(stage.queue, enqueue_raw_many(jobs))?.iter().map(|it| it.id.get()).collect()
        }
        via => with_kind!(K = batch.kind, by_queue(&mut stage.queue, via, first % 2 == 1, batch.tasks::<K>(origin))?),
    };
    record(stage, batch, &jobs, began)
}

/// Enqueues by SQL, in the transaction that this client has begun.
pub(super) fn enqueue_in(stage: &Stage<'_>, client: &Client, batch: &Batch) -> Outcomes {
    let (first, began) = (stage.history().tasks.len(), now());
    let jobs = by_sql(stage, client, batch, |nth| Origin::Producer(first + nth))?;
    record(stage, batch, &jobs, began)
}

fn record(stage: &Stage<'_>, batch: &Batch, jobs: &[i64], began: Time) -> Outcomes {
    let (batch, ended, mut history) = (Arc::new(batch.clone()), now(), stage.history());
    for nth in 0..batch.count {
        let job = (batch.via != Some(Via::Rollback)).then_some(*jobs.get(nth).ok_or("a task has no answer")?);
        let repeats = batch.once_key(nth).and_then(|key| {
            let has_key =
                |it: &Enqueue| it.batch.kind == batch.kind && it.batch.once_key(it.nth).as_ref() == Some(&key);
            let may_be_free = |holder| batch.until_ended || history.is_kin_of_erased(holder);
            history
                .tasks
                .iter()
                .position(|it| has_key(it) && it.job.is_some_and(|holder| it.job == job || !may_be_free(holder)))
        });
        let has_met = batch.dedup_keys > 0 && repeats.is_none() && history.tasks.iter().any(|it| it.job == job);
        if has_met {
            history.merged.extend(job);
        }
        history.tasks.push(Enqueue {
            batch: Arc::clone(&batch),
            nth,
            job,
            repeats,
            has_met,
            may_be_passed: false,
            began,
            ended,
        });
    }
    Ok(())
}

pub(super) fn ballast(stage: &Stage<'_>, count: usize) -> Outcomes {
    let before = stage.views.ballast()?;
    ask!(stage.queue, enqueue_many((0..count).map(|_| Ballast)))?;
    let stored = stage.views.ballast()? - before;
    if stored != count {
        stage.history().breaches.push(Check::TaskRuns.broken(format!("{count} tasks have made {stored} jobs")));
    }
    Ok(())
}

pub(super) fn make_busy(stage: &Stage<'_>, kind: Kind) -> Outcomes {
    let names = super::operator::names(stage, kind).join(",");
    let watch = format!("SELECT venturi.watch_busy_kinds('{{}}', '{{{names}}}', 0)");
    Ok(block_on(stage.site.connect()?.batch_execute(&watch))?)
}

fn by_queue<T: Task>(
    queue: &mut Queue,
    via: Option<Via>,
    is_text: bool,
    tasks: Vec<Submit<'_, T>>,
) -> Outcomes<Vec<i64>> {
    let answers = match via {
        None => tasks.into_iter().map(|task| ask!(*queue, enqueue::<T>(task))).collect::<Result<_, _>>()?,
        Some(Via::Bulk) => ask!(*queue, enqueue_many::<T, _>(tasks))?,
        Some(end) => in_transaction(queue, tasks, end == Via::Commit, is_text)?,
    };
    Ok(answers.iter().map(|it| it.id.get()).collect())
}

fn in_transaction<T: Task>(
    queue: &mut Queue,
    mut tasks: Vec<Submit<'_, T>>,
    commits: bool,
    is_text: bool,
) -> Outcomes<Vec<Enqueued>> {
    match queue {
        Queue::Threads(queue, client) => {
            let mut transaction = client.transaction()?;
            let answers = either_way!(is_text, &mut transaction, |session| match tasks.len() {
                1 => vec![queue.enqueue_with::<T>(session, tasks.remove(0))?],
                _ => queue.enqueue_many_with::<T, _>(session, tasks)?,
            });
            if commits { transaction.commit() } else { transaction.rollback() }?;
            Ok(answers)
        }
        Queue::Futures(queue, client) => block_on(async {
            let mut transaction = client.transaction().await?;
            let answers = either_way!(is_text, &mut transaction, |session| match tasks.len() {
                1 => vec![queue.enqueue_with::<T>(session, tasks.remove(0)).await?],
                _ => queue.enqueue_many_with::<T, _>(session, tasks).await?,
            });
            if commits { transaction.commit().await } else { transaction.rollback().await }?;
            Ok(answers)
        }),
    }
}

fn by_sql(stage: &Stage<'_>, client: &Client, batch: &Batch, origin: impl Fn(usize) -> Origin) -> Outcomes<Vec<i64>> {
    let sql = "SELECT venturi.enqueue($1, $2, priority => $3, delay => $4, start_within => $5, lane => $6,
                                      dedup_key => $7, once_key => $8, once_for => $9, notify => $10,
                                      until_ended => $11, debounce => $12, debounce_at_most => $13,
                                      on_duplicate => 'replace')";
    let statement = block_on(client.prepare(sql))?;
    let seconds = |time| ms(time).as_secs_f64();
    let (renamed, within) = (stage.history().setup.names.is_some(), batch.start_within.map(seconds));
    let (once_for, notify) =
        ((batch.once_keys > 0 && !batch.until_ended).then(|| seconds(NEVER)), !stage.history().setup.silent_queue);
    let enqueue = |nth| {
        let (payload, priority) =
            (serde_json::to_value(batch.payload(origin(nth)))?, i32::try_from(batch.priority(nth))?);
        let (lane, dedup, once) = (batch.lane(nth), batch.dedup_key(nth), batch.once_key(nth));
        let kind = if renamed { batch.name_if_renamed(nth) } else { KINDS[batch.kind] };
        let delay = batch.delay(nth).as_secs_f64();
        let at_most = batch.debounce(nth).map(|it| it.as_secs_f64());
        let (delay, quiet, unique) = (at_most.map_or(delay, |_| 0.0), at_most.and(Some(delay)), batch.until_ended);
        let row = block_on(client.query_one(
            &statement,
            &[
                &kind, &payload, &priority, &delay, &within, &lane, &dedup, &once, &once_for, &notify, &unique, &quiet,
                &at_most,
            ],
        ))?;
        Ok(row.get(0))
    };
    (0..batch.count).map(enqueue).collect()
}
