//! Steps and completions in the handler's transaction.

use std::sync::Arc;

use log::Level;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio_postgres::error::SqlState;

use super::steps::{admit_by, check_earlier_try, perform, watch};
use crate::error::{Error, ErrorKind};
use crate::features::output::queries::StoreOutput;
use crate::handler::batch::BatchJob;
use crate::handler::context::{COMPLETING, Context, completed};
use crate::handler::outcome::TaskError;
use crate::handler::output::buffer::OutputWrite;
use crate::handler::queries::steps::{ReadSteps, StoreStepInside};
use crate::handler::queries::{Complete, CompleteAll, LimitSilence};
use crate::handler::request::Answer;
use crate::handler::steps::{RunSteps, Running, Step};
use crate::job::crash::Moment;
use crate::job::task::Task;
use crate::panic_boundary::log_safely;
use crate::queue::transactions::{Borrowed, Client, no_transaction};
use crate::sql::Operation;

/// The result that an earlier run has stored. The open transaction may keep the worker from reaching the server.
pub(crate) async fn result<T: DeserializeOwned>(
    step: &Step,
    session: &mut Borrowed<impl Client>,
) -> Result<Option<T>, TaskError> {
    if let Some(answer) = step.read_beside_transaction() {
        let (mut entries, mut next) = answer.await.map_or((Vec::new(), Some(0)), |all| (all, None));
        while let Some(after) = next {
            let page = session.ask(&ReadSteps { job: step.job(), after }, ReadSteps::DOING).await?;
            entries.extend(page.entries);
            next = page.next;
        }
        step.learn(entries);
    }
    let result = step.result()?;
    if result.is_none() {
        let doing = format!("the step {:?}", step.name);
        if !session.is_in_transaction(&doing).await? {
            return Err(TaskError::permanent(no_transaction(&doing)));
        }
        if step.steps.was_in_transaction(&step.name) {
            check_earlier_try(step, true).await?;
        } else if let Some(found) = step.find_earlier_commits() {
            step.steps.judge_commits(found.await?, None, false)?;
        }
    }
    Ok(result)
}

pub(crate) async fn work<T, F: Future<Output = Result<T, TaskError>>>(
    step: &Step,
    work: impl FnOnce() -> F,
) -> Result<(Running<'_>, T), TaskError> {
    perform(step, admit_by(step, Step::check_claim_beside_transaction).await?, None, work).await
}

pub(crate) async fn store<T: Serialize + DeserializeOwned>(
    step: &Step,
    method: &'static str,
    (running, result): (Running<'_>, T),
    flush: Option<Answer<Vec<OutputWrite>>>,
    session: &mut Borrowed<impl Client>,
) -> Result<T, TaskError> {
    let (result, json) = step.encode(result)?;
    let doing = format!("storing the step {:?} in its handler's transaction", step.name);
    let stored = async {
        flushed(flush).await;
        if !running.is_confirmed {
            step.checked_in_transaction(&session.ask(&step.check_in_transaction(), &doing).await?)?;
        }
        let statement = StoreStepInside { worker: step.worker(), step: step.entry(json), lease: step.lease() };
        let xid = step.stored_in_transaction(method, &doing, &session.ask(&statement, &doing).await?)?;
        Ok::<_, TaskError>(check_commits(&step.steps, Some(xid), session).await?)
    };
    watch(&running, stored).await?;
    step.pass(Moment::BeforeCommit);
    Ok(result)
}

/// The output that the worker could not store, because transactions like this one hold all connections of a pooler.
async fn flushed(flush: Option<Answer<Vec<OutputWrite>>>) -> Vec<OutputWrite> {
    let Some(answer) = flush else { return Vec::new() };
    answer.await.unwrap_or_default()
}

/// Stores such output before the completion, after which the job takes none.
async fn store_output(
    Complete { worker, lease, .. }: &Complete,
    writes: Vec<OutputWrite>,
    session: &mut Borrowed<impl Client>,
) -> Result<(), Error> {
    if !writes.is_empty() {
        // The output locks the job before the completion does.
        session.ask(&LimitSilence(*lease), COMPLETING).await?;
    }
    for write in writes {
        let job = write.id.job;
        let statement = StoreOutput { worker: Arc::clone(worker), writes: vec![write], is_ascii: true };
        let why = match session.attempt(&statement).await {
            Ok(unstored) if unstored.is_empty() => continue,
            Ok(_) => "the transaction is SERIALIZABLE, or the job is locked".to_owned(),
            Err(error) => error.to_string(),
        };
        log_safely(
            Level::Warn,
            format_args!("job {job}: the pooler has no free connection, and its last output may be lost: {why:?}"),
        );
    }
    Ok(())
}

/// Fails if the transaction doesn't see an earlier step of this run. With its own id, it stores a step. Without, it completes the job.
async fn check_commits(steps: &RunSteps, own: Option<i64>, session: &mut Borrowed<impl Client>) -> Result<(), Error> {
    let Some(find) = steps.find_uncommitted(own, own.is_none()) else { return Ok(()) };
    steps.judge_commits(session.ask(&find, "checking that earlier steps were committed").await?, own, own.is_none())
}

impl<C> Context<C> {
    pub(crate) async fn complete_over(
        &mut self,
        method: &'static str,
        note: Option<String>,
        mut session: Borrowed<impl Client>,
    ) -> Result<(), Error> {
        if !session.is_in_transaction(COMPLETING).await? {
            self.must_not_retry = true;
            return Err(no_transaction(COMPLETING));
        }
        let unstored = flushed(self.flush_output()).await;
        let statement = self.completion(method, note)?;
        store_output(&statement, unstored, &mut session).await?;
        if let Some(steps) = self.steps().cloned() {
            check_commits(&steps, None, &mut session).await?;
        }
        completed(complete(&mut session, &statement).await?)?;
        self.has_sent_attachment = true;
        self.crasher().into_iter().for_each(|crasher| crasher.pass(Moment::BeforeCompletion(method)));
        Ok(())
    }
}

/// A renewal of the lease changes the job's row. A transaction whose snapshot is older can't delete that row any more.
const OLD_SNAPSHOT: &str = "roll back; above READ COMMITTED this happens to each transaction during which the worker \
    renews the job's lease, as it does after each third of the lease; so complete the job in the first statement of the \
    transaction, or make the lease six times as long as a run takes";

async fn complete<O: Operation>(session: &mut Borrowed<impl Client>, statement: &O) -> Result<O::Output, Error> {
    session.try_ask(statement).await.map_err(|error| {
        if error.fault.code != Some(SqlState::T_R_SERIALIZATION_FAILURE) {
            return error.into_error(COMPLETING);
        }
        let what = format!("{COMPLETING}: {error}; {OLD_SNAPSHOT}");
        let conflict = error.fault.cause_of(Error::new(ErrorKind::Conflict, what));
        error.cause_of(conflict)
    })
}

/// Completes the jobs that have no outcome.
pub(crate) async fn complete_batch<T: Task>(
    jobs: &mut [BatchJob<T>],
    method: &'static str,
    note: Option<String>,
    mut session: Borrowed<impl Client>,
) -> Result<(), Error> {
    let mut open: Vec<_> = jobs.iter_mut().filter(|job| !job.has_ended()).map(BatchJob::context_mut).collect();
    if !session.is_in_transaction(COMPLETING).await? {
        open.iter_mut().for_each(|context| context.must_not_retry = true);
        return Err(no_transaction(COMPLETING));
    }
    // All are asked for first, so that they share a statement.
    let flushes: Vec<_> = open.iter().map(|context| context.flush_output()).collect();
    let mut unstored = Vec::new();
    for flush in flushes {
        unstored.extend(flushed(flush).await);
    }
    open.sort_by_key(|context| context.job_id());
    let all =
        CompleteAll(open.iter_mut().map(|context| context.completion(method, note.clone())).collect::<Result<_, _>>()?);
    if let Some(first) = all.0.first() {
        store_output(first, unstored, &mut session).await?;
    }
    let steps: Vec<RunSteps> = open.iter().filter_map(|context| context.steps().cloned()).collect();
    for steps in steps {
        check_commits(&steps, None, &mut session).await?;
    }
    completed(complete(&mut session, &all).await?)?;
    for context in &mut open {
        context.has_sent_attachment = true;
    }
    open.first()
        .and_then(|context| context.crasher())
        .into_iter()
        .for_each(|it| it.pass(Moment::BeforeCompletion(method)));
    Ok(())
}
