//! Enqueues without a `Queue`. The application's connection says which schema is meant.

use std::slice;

use crate::connection::database::{DEFAULT_SCHEMA, SchemaName};
use crate::error::{Error, ErrorKind};
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;
use crate::queue::in_transaction::{DOING, EnqueueInTransaction};
use crate::queue::queries::FIND_SCHEMA;
use crate::queue::raw_job::RawJob;
use crate::queue::transactions::{Borrowed, Client, rows};
use crate::sql::client::{ClientError, Statement};
use crate::sql::param::param;
use crate::sql::rows::get;
use crate::sql::text::Texts;

pub(crate) async fn enqueue<'a, T: Task>(
    client: impl Client,
    task: impl Into<Submit<'a, T>>,
) -> Result<Enqueued, Error> {
    let (mut session, channel) = find_schema(client).await?;
    let mut tasks = EnqueueInTransaction::new([task], MAX_PAYLOAD, Some(channel));
    session.enqueue(&mut tasks).await;
    tasks.finish_one()
}

pub(crate) async fn enqueue_raw(client: impl Client, job: RawJob) -> Result<Enqueued, Error> {
    let check = RawJob::key_check(slice::from_ref(&job));
    let request = job.request(MAX_PAYLOAD)?;
    let (mut session, channel) = find_schema(client).await?;
    session.enqueue_raw(request, check, Some(channel)).await
}

/// Also returns the schema's name, on which its workers listen.
async fn find_schema<C: Client>(mut client: C) -> Result<(Borrowed<C>, String), Error> {
    let default = Texts::new(&SchemaName::new(DEFAULT_SCHEMA)?);
    let find = Statement::typed(&default, FIND_SCHEMA, vec![param(DEFAULT_SCHEMA)]);
    let found = rows(&mut client, find).await.and_then(|rows| {
        let Some(row) = rows.first() else { return Ok(None) };
        Ok::<Option<(String, bool)>, ClientError>(Some((get(row, "name")?, get(row, "is_distributed")?)))
    });
    let Some((name, is_distributed)) = found.map_err(|error| error.into_error(DOING))? else {
        let what = format!(
            "{DOING}: venturi is installed neither in the schema {DEFAULT_SCHEMA} nor in one on the connection's \
             search_path; run `migrate`, or add your schema to the search_path"
        );
        return Err(Error::new(ErrorKind::SchemaMissing, what));
    };
    let texts = Texts::new(&SchemaName::new(&name)?);
    texts.learn_distribution(Some(is_distributed));
    Ok((Borrowed { client, texts }, name))
}
