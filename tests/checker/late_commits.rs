//! Enqueues in a transaction that stays open while the play goes on.

use std::ops::Range;

use futures_lite::future::block_on;
use tokio_postgres::Client;

use super::history::now;
use super::stage::Stage;
use super::workload::LateCommit;
use super::{Outcomes, producer};

pub(super) struct OpenTransaction<'a> {
    late: &'a LateCommit,
    client: Client,
    /// The positions of its tasks in the history.
    tasks: Range<usize>,
}

impl<'a> OpenTransaction<'a> {
    pub(super) fn begin(stage: &Stage<'_>, late: &'a LateCommit) -> Outcomes<Self> {
        let client = stage.site.connect()?;
        // `Stage::wait_round` does not wait for a session with this name.
        block_on(client.batch_execute("SET application_name = holder"))?;
        block_on(client.batch_execute(if late.has_id { "BEGIN; SELECT txid_current()" } else { "BEGIN" }))?;
        let mut transaction = Self { late, client, tasks: 0..0 };
        if !late.writes_late {
            transaction.write(stage)?;
        }
        Ok(transaction)
    }

    pub(super) fn commit(mut self, stage: &Stage<'_>) -> Outcomes {
        if self.late.writes_late {
            self.write(stage)?;
        }
        block_on(self.client.batch_execute("COMMIT"))?;
        let ended = now();
        for task in &mut stage.history().tasks[self.tasks] {
            task.ended = ended;
            task.may_be_passed = !self.late.writes_late;
        }
        // At once, because the entries are gone when a worker has found their jobs by their IDs.
        stage.check_mark()
    }

    fn write(&mut self, stage: &Stage<'_>) -> Outcomes {
        let first = stage.history().tasks.len();
        producer::enqueue_in(stage, &self.client, &self.late.batch)?;
        self.tasks = first..stage.history().tasks.len();
        Ok(())
    }
}
