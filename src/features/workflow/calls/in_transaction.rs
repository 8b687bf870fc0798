//! `step_in`, and the check of its commits in `complete_in`.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::steps::{admit_by, perform, watch};
use crate::connection::fault::Fault;
use crate::error::Error;
use crate::features::workflow::queries::steps::{ReadSteps, StoreSteps};
use crate::features::workflow::steps::{Running, Step, Steps};
use crate::handler::outcome::TaskError;
use crate::job::crash::Moment;
use crate::sql::Operation;

/// The transaction of a handler.
pub(crate) trait Session {
    fn ask<O: Operation>(&mut self, statement: &O) -> impl Future<Output = Result<O::Output, Fault>>;
}

/// The result that an earlier run has stored. The open transaction may keep the worker from reaching the server.
pub(crate) async fn result<T: DeserializeOwned>(
    step: &Step,
    session: &mut impl Session,
) -> Result<Option<T>, TaskError> {
    if let Some(answer) = step.read_beside_transaction() {
        let (mut entries, mut next) = answer.await.map_or((Vec::new(), Some(0)), |all| (all, None));
        while let Some(after) = next {
            let page = ask(session, &ReadSteps { job: step.job(), after }, ReadSteps::DOING).await?;
            entries.extend(page.entries);
            next = page.next;
        }
        step.learn(entries);
    }
    step.result()
}

pub(crate) async fn work<T, F: Future<Output = Result<T, TaskError>>>(
    step: &Step,
    work: impl FnOnce() -> F,
) -> Result<(Running<'_>, T), TaskError> {
    perform(step, admit_by(step, Step::check_claim_beside_transaction).await?, work).await
}

pub(crate) async fn store<T: Serialize + DeserializeOwned>(
    step: &Step,
    (running, result): (Running<'_>, T),
    session: &mut impl Session,
) -> Result<T, TaskError> {
    let (result, json) = step.encode(result)?;
    let doing = format!("storing the step {:?} in its handler's transaction", step.name);
    let stored = async {
        if !running.is_confirmed {
            step.checked_in_transaction(&ask(session, &step.check_in_transaction(), &doing).await?)?;
        }
        let statement = StoreSteps { worker: step.worker(), steps: vec![step.entry(Some(json))] };
        let xid = step.stored_in_transaction(&doing, ask(session, &statement, &doing).await?.first())?;
        Ok::<_, TaskError>(check_commits(&step.steps, Some(xid), session).await?)
    };
    watch(&running, stored).await?;
    step.pass(Moment::BeforeCommit);
    Ok(result)
}

/// Fails if the transaction doesn't see an earlier step of this run. With its own id, it stores a step. Without, it completes the job.
pub(crate) async fn check_commits(steps: &Steps, own: Option<i64>, session: &mut impl Session) -> Result<(), Error> {
    let Some(find) = steps.find_uncommitted(own) else { return Ok(()) };
    steps.judge_commits(ask(session, &find, "checking that earlier steps were committed").await?, own.is_none())
}

async fn ask<O: Operation>(session: &mut impl Session, statement: &O, doing: &str) -> Result<O::Output, Error> {
    session.ask(statement).await.map_err(|fault| fault.to_callers_error(doing))
}
