//! The references: four connections that each take a hundred jobs at a time. They have no retries and no history.
//!
//! The loop claims its jobs with an UPDATE, runs them, and deletes them. The other one deletes them first. A crash loses those jobs, so
//! that is a limit and not a queue.

use async_trait::async_trait;
use tokio_postgres::types::Json;
use tokio_postgres::{Client, Statement};

use super::{Handlers, Nothing, Queue, SLOTS, Stop};
use crate::Result;
use crate::database::connect;

const CONNECTIONS: usize = 4;

const TABLE: &str = "
CREATE TABLE jobs (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, claimed_at timestamptz, payload json NOT NULL)";
const INSERT: &str = "INSERT INTO jobs (payload) VALUES ($1)";
const FILL: &str = "INSERT INTO jobs (payload) SELECT $1 FROM generate_series(1, $2)";
const NEXT: &str =
    "ANY (ARRAY(SELECT id FROM jobs WHERE claimed_at IS NULL ORDER BY id LIMIT $1 FOR UPDATE SKIP LOCKED))";
const DELETE: &str = "DELETE FROM jobs WHERE id = ANY ($1)";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Mode {
    Claims,
    /// The same, with [`SLOTS`] jobs at a time in all.
    Slots,
    DeletesFirst,
}

pub(super) struct ByHand {
    url: String,
    client: Client,
    insert: Statement,
    mode: Mode,
}

impl ByHand {
    pub(super) async fn open(url: String, mode: Mode) -> Result<Self> {
        let client = connect(&url).await?;
        client.batch_execute(TABLE).await?;
        Ok(Self { url, insert: client.prepare(INSERT).await?, client, mode })
    }
}

#[async_trait]
impl Queue for ByHand {
    async fn fill(&self, jobs: usize) -> Result<()> {
        self.client.execute(FILL, &[&Json(Nothing::new()), &i32::try_from(jobs)?]).await?;
        Ok(())
    }

    async fn enqueue(&self) -> Result<()> {
        self.client.execute(&self.insert, &[&Json(Nothing::new())]).await?;
        Ok(())
    }

    async fn work(&self, handlers: Handlers) -> Result<Stop> {
        let mut loops = Vec::new();
        for _ in 0..CONNECTIONS {
            loops.push(tokio::spawn(run(connect(&self.url).await?, self.mode, handlers.clone())));
        }
        Ok(Box::pin(async {
            for each in loops {
                each.abort();
                each.await.unwrap_or(Ok(()))?;
            }
            Ok(())
        }))
    }

    fn unfinished(&self) -> &'static str {
        "jobs"
    }
}

/// Runs jobs until there are none.
async fn run(client: Client, mode: Mode, handlers: Handlers) -> Result<()> {
    let write = if mode == Mode::DeletesFirst { "DELETE FROM jobs" } else { "UPDATE jobs SET claimed_at = now()" };
    let take = client.prepare(&format!("{write} WHERE id = {NEXT} RETURNING id, payload")).await?;
    let delete = client.prepare(DELETE).await?;
    let most = i64::try_from(if mode == Mode::Slots { SLOTS / CONNECTIONS } else { 100 })?;
    loop {
        let (mut ids, mut jobs) = (Vec::<i64>::new(), Vec::new());
        for row in client.query(&take, &[&most]).await? {
            jobs.push(row.try_get::<_, Json<Nothing>>(1)?.0.born);
            ids.push(row.try_get(0)?);
        }
        if ids.is_empty() {
            return Ok(());
        }
        handlers.run(jobs).await?;
        if mode != Mode::DeletesFirst {
            client.execute(&delete, &[&ids]).await?;
        }
    }
}
