//! An error about a handler's transaction names the method that the handler has called.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::{Context, Outcome, Task, TaskError, r#async, blocking};

use crate::harness::spare::SpareSchema;

const METHODS: [&str; 6] = ["step_in", "step_via", "try_step_via", "complete_in", "complete_via", "complete_via_with"];

/// Calls this method, and rolls back.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "forgetful")]
struct Forgetful(String);

impl blocking::Handler<()> for Forgetful {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use blocking::{CompleteIn, Steps};
        let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls)?;
        let mut tx = client.transaction()?;
        match self.0.as_str() {
            _ if context.run_count() > 1 => {}
            "step_in" => context.step_in(&mut tx, "a", |_| Ok(()))?,
            "step_via" => context.step_via(&mut tx, "a", |_| Ok(()))?,
            "try_step_via" => context.try_step_via(&mut tx, "a", |_| anyhow::Ok(()))?,
            "complete_in" => context.complete_in(&mut tx)?,
            "complete_via" => context.complete_via(&mut tx)?,
            _ => context.complete_via_with(&mut tx, "note")?,
        }
        tx.rollback()?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Forgetful {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use r#async::{CompleteIn, Steps};
        let url = cluster::shared_url().unwrap();
        let (mut client, connection) = tokio_postgres::connect(&url, NoTls).await?;
        tokio::spawn(connection);
        let mut tx = client.transaction().await?;
        match self.0.as_str() {
            _ if context.run_count() > 1 => {}
            "step_in" => context.step_in(&tx, "a", async || Ok(())).await?,
            "step_via" => context.step_via(&mut tx, "a", async |_| Ok(())).await?,
            "try_step_via" => context.try_step_via(&mut tx, "a", async |_| anyhow::Ok(())).await?,
            "complete_in" => context.complete_in(&tx).await?,
            "complete_via" => context.complete_via(&mut tx).await?,
            _ => context.complete_via_with(&mut tx, "note").await?,
        }
        tx.rollback().await?;
        Ok(Outcome::completed())
    }
}

#[test]
fn a_forgotten_commit_names_the_method_that_was_called() {
    for on_threads in [true, false] {
        let schema = SpareSchema::new();
        let queue = blocking::Queue::connect(&schema.database()).unwrap();
        let jobs = METHODS.map(|method| queue.enqueue(Forgetful(method.to_owned())).unwrap().id);
        let drained = if on_threads {
            let worker = blocking::Worker::builder(()).database(schema.database()).register::<Forgetful>();
            worker.build().unwrap().drain().unwrap()
        } else {
            let worker = r#async::Worker::builder(()).database(schema.database()).register::<Forgetful>();
            let worker = worker.spawner(tokio::spawn).build().unwrap();
            tokio::runtime::Runtime::new().unwrap().block_on(worker.drain()).unwrap()
        };
        for (job, method) in jobs.into_iter().zip(METHODS) {
            let errors = drained.errors_of(job).concat();
            assert!(errors.contains(&format!("the handler called {method} ")), "{method}: {errors}");
        }
    }
}
