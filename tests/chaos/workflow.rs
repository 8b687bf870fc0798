//! Workflows, children and batches for the scene that loses commits. All that a job stores has its mark, so the ledger sees
//! what has reached another job.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{BatchJob, Context, JobInfo, Outcome, Task, TaskError};

use super::task::HandlerState;

const BOOK: &str = "INSERT INTO ledger.bookings VALUES ($1, $2)";

/// Long enough for a crash to come in the middle of a run.
const WORK: Duration = Duration::from_millis(150);
const NAP: Duration = Duration::from_millis(200);
/// The signal may be lost.
const SIGNAL_WITHIN: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Trip {
    pub(crate) mark: String,
}

impl Task for Trip {
    const KIND: &'static str = "trip";
    type Carry = ();
}

/// The children of a trip. They run in batches.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Leg {
    pub(crate) mark: String,
}

impl Task for Leg {
    const KIND: &'static str = "leg";
    type Carry = ();
}

impl Trip {
    fn legs(&self) -> Vec<Leg> {
        vec![Leg { mark: self.mark.clone() }; 2]
    }

    /// Makes the job dead if it has read anything of another one.
    fn end(&self, step: &str, signal: Option<String>, legs: &[JobInfo]) -> Result<Outcome, TaskError> {
        let mut marks = legs.iter().map(|leg| leg.note.as_deref()).chain([Some(step)]);
        if marks.all(|mark| mark == Some(&self.mark)) && signal.as_ref().is_none_or(|mark| *mark == self.mark) {
            Ok(Outcome::completed_with(self.mark.clone()))
        } else {
            Err(TaskError::permanent(format!("{} has read {step:?}, {signal:?} and {legs:?}", self.mark)))
        }
    }
}

impl venturi::blocking::Handler<HandlerState> for Trip {
    fn handle(&self, context: &mut Context<()>, state: &HandlerState) -> Result<Outcome, TaskError> {
        use venturi::blocking::{CompleteIn, Steps};
        let job = context.job_id();
        let mut client = state.client()?;
        let mut transaction = client.transaction()?;
        context.step_in(&mut transaction, "book", |it| {
            Ok(it.execute(BOOK, &[&job, &self.mark]).map(|_| self.mark.clone())?)
        })?;
        transaction.commit()?;
        let step: String = context.step("plan", || {
            std::thread::sleep(WORK);
            Ok(self.mark.clone())
        })?;
        let legs = context.children("legs", self.legs())?;
        context.sleep("rest", NAP)?;
        let outcome = self.end(&step, context.signal("go", SIGNAL_WITHIN)?, &legs)?;
        let mut transaction = client.transaction()?;
        context.complete_via_with(&mut transaction, self.mark.clone())?;
        transaction.commit()?;
        state.keep(client);
        Ok(outcome)
    }
}

impl venturi::r#async::Handler<HandlerState> for Trip {
    async fn handle(&self, context: &mut Context<()>, state: &HandlerState) -> Result<Outcome, TaskError> {
        use venturi::r#async::Steps;
        let job = context.job_id();
        let mut client = state.async_client().await?;
        let transaction = client.transaction().await?;
        let book = async || Ok(transaction.execute(BOOK, &[&job, &self.mark]).await.map(|_| self.mark.clone())?);
        context.step_in(&transaction, "book", book).await?;
        transaction.commit().await?;
        state.keep_async(client);
        let plan = async || {
            tokio::time::sleep(WORK).await;
            Ok(self.mark.clone())
        };
        let step: String = context.step("plan", plan).await?;
        let legs = context.children("legs", self.legs()).await?;
        context.sleep("rest", NAP).await?;
        self.end(&step, context.signal("go", SIGNAL_WITHIN).await?, &legs)
    }
}

fn end_legs(jobs: &mut [BatchJob<Leg>]) {
    for job in jobs {
        job.end(Ok(Outcome::completed_with(job.task().mark.clone())));
    }
}

impl venturi::blocking::BatchHandler<HandlerState> for Leg {
    fn handle_batch(jobs: &mut [BatchJob<Self>], _: &HandlerState) -> Result<(), TaskError> {
        std::thread::sleep(WORK);
        end_legs(jobs);
        Ok(())
    }
}

impl venturi::r#async::BatchHandler<HandlerState> for Leg {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], _: &HandlerState) -> Result<(), TaskError> {
        tokio::time::sleep(WORK).await;
        end_legs(jobs);
        Ok(())
    }
}
