//! The handlers' own transactions. Each writes a row into the test's table and completes the job.

use std::sync::Arc;

use venturi::Context;

use super::lab::Lab;
use super::probe::{Finish, stored};

/// The table for the effects.
pub(crate) const TABLE: &str = "CREATE TABLE effect (job bigint NOT NULL)";
const EFFECT: &str = "INSERT INTO effect VALUES ($1)";
const WORK: &str = "SELECT pg_sleep(0.1)";

fn url_and_search_path(lab: &Lab) -> (&str, String) {
    let (url, schema) = lab.url_and_schema.get().expect("handlers know where they are");
    (url, format!("SET search_path = \"{schema}\""))
}

#[cfg(feature = "blocking")]
pub(crate) fn on_thread<C>(context: &mut Context<C>, lab: &Arc<Lab>, finish: &Finish) -> String {
    use venturi::blocking::CompleteIn;
    let (url, search) = url_and_search_path(lab);
    let mut client = postgres::Client::connect(url, postgres::NoTls).expect("the server is there");
    client.batch_execute(&search).expect("a search path");
    let mut transaction = client.transaction().expect("a transaction");
    transaction.execute(EFFECT, &[&context.job_id().get()]).expect("an effect");
    let answer = context.complete_in(&mut transaction);
    let committed = answer.is_ok() && *finish != Finish::RollBack;
    if let Finish::CommitAfter(gate) = finish {
        while !lab.gate(gate).is_cancelled() {
            transaction.batch_execute(WORK).expect("the transaction goes on");
        }
    }
    // Otherwise it is dropped, which rolls it back.
    if committed {
        transaction.commit().expect("a commit");
    }
    stored(answer)
}

#[cfg(not(feature = "blocking"))]
pub(crate) fn on_thread<C>(_context: &mut Context<C>, _lab: &Arc<Lab>, _finish: &Finish) -> String {
    panic!("a thread's transaction needs the blocking client");
}

#[cfg(feature = "async")]
pub(crate) async fn in_future<C: Send>(context: &mut Context<C>, lab: &Arc<Lab>, finish: &Finish) -> String {
    use venturi::r#async::CompleteIn;
    let (url, search) = url_and_search_path(lab);
    let mut client = sessions::connect(url.to_owned()).await;
    client.batch_execute(&search).await.expect("a search path");
    let transaction = client.transaction().await.expect("a transaction");
    transaction.execute(EFFECT, &[&context.job_id().get()]).await.expect("an effect");
    let answer = context.complete_in(&transaction).await;
    let committed = answer.is_ok() && *finish != Finish::RollBack;
    if let Finish::CommitAfter(gate) = finish {
        while !lab.gate(gate).is_cancelled() {
            transaction.batch_execute(WORK).await.expect("the transaction goes on");
        }
    }
    // Otherwise it is dropped, which rolls it back.
    if committed {
        transaction.commit().await.expect("a commit");
    }
    stored(answer)
}

/// Clients for futures on any executor. A separate runtime drives their connections.
#[cfg(feature = "async")]
pub(crate) mod sessions {
    use std::sync::OnceLock;

    use tokio::runtime::{Builder, Runtime};
    use tokio_postgres::{Client, NoTls};

    pub(crate) async fn connect(url: String) -> Client {
        static KEEPER: OnceLock<Runtime> = OnceLock::new();
        let keeper = KEEPER
            .get_or_init(|| Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime"));
        let connecting = keeper.spawn(async move {
            let (client, connection) = tokio_postgres::connect(&url, NoTls).await.expect("the server is there");
            tokio::spawn(connection);
            client
        });
        connecting.await.expect("a connection")
    }
}
