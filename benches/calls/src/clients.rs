//! One transaction with one call, as each client's users would write it.

use diesel::sql_types::Text;
use venturi::{Context, JobId, Submit, r#async, blocking};
use venturi_queue_diesel::Diesel;
use venturi_queue_diesel_async::DieselAsync;
use venturi_queue_sea_orm::SeaOrm;
use venturi_queue_sqlx::Sqlx;

use crate::Result;
use crate::site::RUNTIME;
use crate::tasks::{Mail, unique};

pub(crate) type Connect = fn(&str) -> Result<Box<dyn Client>>;

pub(crate) const ALL: [(&str, Connect); 6] = [
    ("sqlx", |url| Ok(Box::new(RUNTIME.block_on(<sqlx::PgConnection as sqlx::Connection>::connect(url))?))),
    ("SeaORM", connect_sea_orm),
    ("diesel", |url| Ok(Box::new(<diesel::PgConnection as diesel::Connection>::establish(url)?))),
    ("diesel-async", |url| {
        Ok(Box::new(
            RUNTIME.block_on(<diesel_async::AsyncPgConnection as diesel_async::AsyncConnection>::establish(url))?,
        ))
    }),
    ("postgres", |url| Ok(Box::new(postgres::Client::connect(url, postgres::NoTls)?))),
    ("tokio-postgres", connect_tokio_postgres),
];

pub(crate) struct Queues {
    pub(crate) threads: blocking::Queue,
    pub(crate) futures: r#async::Queue,
}

pub(crate) enum Call<'a> {
    /// With one parameter.
    Sql(&'static str, &'a str),
    /// This is what `tx.enqueue` calls.
    Enqueue(Submit<'a, Mail>),
    EnqueueWith(&'a Queues, &'a Mail),
    Signal(&'a Queues, JobId),
    Step(&'a Context),
    Complete(&'a mut Context),
}

pub(crate) trait Client: Send {
    fn commit(&mut self, call: Call<'_>) -> Result<()>;
}

impl Call<'_> {
    async fn in_future(self, session: &mut impl r#async::Session) -> Result<()> {
        use r#async::{CompleteIn, Steps};
        match self {
            Self::Sql(..) => return Err("only the client can send plain SQL".into()),
            Self::Enqueue(mail) => _ = r#async::enqueue_with(session, mail).await?,
            Self::EnqueueWith(queues, mail) => _ = queues.futures.enqueue_with::<Mail>(session, mail).await?,
            Self::Signal(queues, job) => _ = queues.futures.push_signal_with(session, job, "paid", &1, None).await?,
            Self::Step(context) => {
                let stored = context.step_via(session, &unique().to_string(), async |_| Ok(())).await;
                stored.map_err(|error| error.to_string())?;
            }
            Self::Complete(context) => context.complete_via(session).await?,
        }
        Ok(())
    }

    fn on_thread(self, session: &mut impl blocking::Session) -> Result<()> {
        use blocking::{CompleteIn, Steps};
        match self {
            Self::Sql(..) => return Err("only the client can send plain SQL".into()),
            Self::Enqueue(mail) => _ = blocking::enqueue_with(session, mail)?,
            Self::EnqueueWith(queues, mail) => _ = queues.threads.enqueue_with::<Mail>(session, mail)?,
            Self::Signal(queues, job) => _ = queues.threads.push_signal_with(session, job, "paid", &1, None)?,
            Self::Step(context) => {
                context.step_via(session, &unique().to_string(), |_| Ok(())).map_err(|error| error.to_string())?;
            }
            Self::Complete(context) => context.complete_via(session)?,
        }
        Ok(())
    }
}

impl Client for sqlx::PgConnection {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        RUNTIME.block_on(async {
            let mut tx = sqlx::Connection::begin(self).await?;
            match call {
                Call::Sql(sql, value) => _ = sqlx::query(sql).bind(value).execute(&mut *tx).await?,
                other => other.in_future(&mut Sqlx(&mut tx)).await?,
            }
            Ok(tx.commit().await?)
        })
    }
}

/// Its pool needs the runtime when it is dropped.
struct SeaOrmPool(Option<sea_orm::DatabaseConnection>);

fn connect_sea_orm(url: &str) -> Result<Box<dyn Client>> {
    let options = sea_orm::ConnectOptions::new(url).max_connections(1).to_owned();
    Ok(Box::new(SeaOrmPool(Some(RUNTIME.block_on(sea_orm::Database::connect(options))?))))
}

impl Drop for SeaOrmPool {
    fn drop(&mut self) {
        _ = self.0.take().map(|pool| RUNTIME.block_on(pool.close()));
    }
}

impl Client for SeaOrmPool {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        use sea_orm::{ConnectionTrait, DbBackend, Statement, TransactionTrait};
        RUNTIME.block_on(async {
            let tx = self.0.as_ref().ok_or("the pool is closed")?.begin().await?;
            match call {
                Call::Sql(sql, value) => {
                    tx.execute_raw(Statement::from_sql_and_values(DbBackend::Postgres, sql, [value.into()])).await?;
                }
                other => other.in_future(&mut SeaOrm(&tx)).await?,
            }
            Ok(tx.commit().await?)
        })
    }
}

impl Client for diesel::PgConnection {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        use diesel::{Connection, RunQueryDsl};
        self.transaction(|tx| match call {
            Call::Sql(sql, value) => Ok(diesel::sql_query(sql).bind::<Text, _>(value).execute(tx).map(drop)?),
            other => other.on_thread(&mut Diesel(tx)),
        })
    }
}

impl Client for diesel_async::AsyncPgConnection {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        use diesel_async::{AnsiTransactionManager, RunQueryDsl, TransactionManager};
        RUNTIME.block_on(async {
            AnsiTransactionManager::begin_transaction(self).await?;
            match call {
                Call::Sql(sql, value) => _ = diesel::sql_query(sql).bind::<Text, _>(value).execute(self).await?,
                other => other.in_future(&mut DieselAsync(self)).await?,
            }
            Ok(AnsiTransactionManager::commit_transaction(self).await?)
        })
    }
}

impl Client for postgres::Client {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        let mut tx = self.transaction()?;
        match call {
            Call::Sql(sql, value) => _ = tx.query_typed(sql, &[(&value, postgres::types::Type::TEXT)])?,
            other => other.on_thread(&mut tx)?,
        }
        Ok(tx.commit()?)
    }
}

fn connect_tokio_postgres(url: &str) -> Result<Box<dyn Client>> {
    let (client, connection) = RUNTIME.block_on(tokio_postgres::connect(url, postgres::NoTls))?;
    RUNTIME.spawn(connection);
    Ok(Box::new(client))
}

impl Client for tokio_postgres::Client {
    fn commit(&mut self, call: Call<'_>) -> Result<()> {
        RUNTIME.block_on(async {
            let mut tx = self.transaction().await?;
            match call {
                Call::Sql(sql, value) => _ = tx.query_typed(sql, &[(&value, postgres::types::Type::TEXT)]).await?,
                other => other.in_future(&mut tx).await?,
            }
            Ok(tx.commit().await?)
        })
    }
}
