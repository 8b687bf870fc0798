//! Calls `push_or_start` in each way, and records the task that it offers.

use std::sync::Arc;

use futures_lite::future::block_on;
use venturi::{SignalOutcome, Submit, Task};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::{Enqueue, now};
use super::signals::{Content, Key, outcome};
use super::stage::Stage;
use super::task::{Origin, with_kind};
use super::workload::{Batch, KINDS, Via};
use crate::harness::text_only::either_way;

/// Offers the nth task of the batch again. Returns the answer, and the job if one was committed.
pub(super) fn push_or_start(
    stage: &mut Stage<'_>,
    (batch, nth): (Arc<Batch>, usize),
    key: &Key,
    content: Content<'_>,
    via: Option<Via>,
) -> Outcomes<(SignalOutcome, Option<i64>)> {
    let (origin, began) = (Origin::Producer(stage.history().tasks.len()), now());
    let commits = via != Some(Via::Rollback);
    // The queue would store the job under its current name.
    let answer = if via == Some(Via::Sql) || key.name != KINDS[key.kind] {
        let (client, notify) = (stage.site.connect()?, !stage.history().setup.silent_queue);
        let (payload, value) = (serde_json::to_value(batch.payload(origin))?, serde_json::to_value(content.value)?);
        let (priority, lane) = (i32::try_from(batch.priority(nth))?, batch.lane(nth));
        block_on(client.batch_execute("BEGIN"))?;
        let row = block_on(client.query_one(
            "SELECT venturi.push_or_start($1, $2, $3, $4, $5, $6, $7, $8, $9)",
            &[&key.name, &payload, &key.text, &content.name, &value, &content.pushed_as, &priority, &lane, &notify],
        ))?;
        block_on(client.batch_execute(if commits { "COMMIT" } else { "ROLLBACK" }))?;
        outcome(row.get(0))?
    } else {
        with_kind!(K = batch.kind, by_queue(&mut stage.queue, batch.task::<K>(nth, origin), content, via)?)
    };
    let ended = now();
    let job = (answer == SignalOutcome::Started && commits).then(|| job_of(stage, origin)).transpose()?;
    stage.history().tasks.push(Enqueue {
        batch,
        nth,
        job,
        repeats: None,
        has_met: false,
        may_be_passed: false,
        began,
        ended,
    });
    Ok((answer, job))
}

/// The answer has no ID. A job that is deleted already has had a run.
fn job_of(stage: &Stage<'_>, origin: Origin) -> Outcomes<i64> {
    let stored = stage.look(true)?.jobs.iter().find(|job| job.origin == origin).map(|job| job.id);
    let job = stored.or_else(|| stage.history().runs.values().find(|run| run.origin == origin).map(|run| run.job));
    Ok(job.ok_or("push_or_start says that it has started a job, but there is none")?)
}

fn by_queue<T: Task>(
    queue: &mut Queue,
    task: Submit<'_, T>,
    content: Content<'_>,
    via: Option<Via>,
) -> Outcomes<SignalOutcome> {
    let Content { name, value, pushed_as } = content;
    let (commits, is_text) = (via != Some(Via::Rollback), value.0 % 2 == 1);
    if via.is_none() {
        return Ok(ask!(*queue, push_or_start(task, name, &value, pushed_as))?);
    }
    match queue {
        Queue::Threads(queue, client) => {
            let mut transaction = client.transaction()?;
            let answer = either_way!(is_text, &mut transaction, |session| {
                queue.push_or_start_with(session, task, name, &value, pushed_as)
            })?;
            if commits { transaction.commit() } else { transaction.rollback() }?;
            Ok(answer)
        }
        Queue::Futures(queue, client) => block_on(async {
            let mut transaction = client.transaction().await?;
            let answer = either_way!(is_text, &mut transaction, |session| {
                queue.push_or_start_with(session, task, name, &value, pushed_as).await
            })?;
            if commits { transaction.commit().await } else { transaction.rollback().await }?;
            Ok(answer)
        }),
    }
}
