//! Enqueues without a `Queue`. The application's connection says which schema is meant.
//!
//! The first call of a process asks for the schema. Later calls guess it, and the statement that
//! stores the job checks the guess.

use std::slice;
use std::sync::LazyLock;

use tokio_postgres::error::SqlState;

use crate::connection::database::{DEFAULT_SCHEMA, SchemaName};
use crate::error::{Error, ErrorKind};
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;
use crate::queue::hooks;
use crate::queue::in_transaction::{DOING, EnqueueInTransaction};
use crate::queue::known_schemas;
use crate::queue::raw_job::RawJob;
use crate::queue::transactions::{Borrowed, Client, rows};
use crate::sql::Command;
use crate::sql::client::{ClientError, Statement};
use crate::sql::rows::get;
use crate::sql::search_path::FIND_SCHEMA;
use crate::sql::statement::{AnyStatement, Reply};
use crate::sql::text::Texts;

static DEFAULT_TEXTS: LazyLock<Texts> = LazyLock::new(|| Texts::new(&SchemaName::known(DEFAULT_SCHEMA)));

pub(crate) async fn enqueue<'a, T: Task>(
    mut client: impl Client,
    task: impl Into<Submit<'a, T>>,
) -> Result<Enqueued, Error> {
    let mut tasks = EnqueueInTransaction::new([task], MAX_PAYLOAD, true).with_default_trace(hooks::current_trace());
    let Some(first) = tasks.next() else { return tasks.finish_one() };
    let (schema, is_distributed, reply) = match guess(&mut client, &first).await {
        Guessed::Right(reply, schema) => (schema, false, Some(reply)),
        Guessed::Failed(error) => {
            tasks.answered(Err(error));
            return tasks.finish_one();
        }
        Guessed::Not(refusal) => {
            let found = find_schema(&mut client).await;
            let (schema, is_distributed) = found.map_err(|error| refusal.map_or(error, wrong_guess))?;
            (schema, is_distributed, None)
        }
    };

    let mut session = Borrowed { client, texts: texts_of(&schema, is_distributed)? };
    match reply {
        Some(reply) => tasks.answered(Ok(reply)),
        None => tasks.answered(session.reply_to(&first).await),
    }
    // A task that has met a pending job with its key needs another round.
    session.enqueue(&mut tasks).await;
    tasks.finish_one().inspect(|enqueued| hooks::count(&schema, T::KIND, *enqueued))
}

pub(crate) async fn enqueue_raw(mut client: impl Client, mut job: RawJob) -> Result<Enqueued, Error> {
    job.set_default_trace(hooks::current_trace().as_deref());
    let (check, kind) = (RawJob::key_check(slice::from_ref(&job)), job.kind().to_owned());
    let request = job.request(MAX_PAYLOAD)?;
    let (schema, is_distributed) = find_schema(&mut client).await?;
    let mut session = Borrowed { client, texts: texts_of(&schema, is_distributed)? };
    session.enqueue_raw(request, check, true).await.inspect(|enqueued| hooks::count(&schema, &kind, *enqueued))
}

enum Guessed {
    /// With the name of the schema.
    Right(Reply, String),
    /// The statement has failed for a reason of its own.
    Failed(ClientError),
    /// Nothing was stored. After an error, only a connection outside of a transaction can go on.
    Not(Option<ClientError>),
}

async fn guess(client: &mut impl Client, operation: &AnyStatement) -> Guessed {
    let Some(guess) = known_schemas::guess() else { return Guessed::Not(None) };
    let Ok([Command { text, params, .. }]) = <[_; 1]>::try_from(operation.commands()) else {
        return Guessed::Not(None);
    };
    let Some(statement) = Statement::guessing(&DEFAULT_TEXTS, guess, text, params) else { return Guessed::Not(None) };
    let answer = client.run(&statement).await.and_then(|rows| {
        let Some((rows, schema)) = statement.read_guess(rows)? else { return Ok(None) };
        Ok(Some((operation.read(&[rows])?, schema)))
    });
    let refusal = match answer {
        Ok(Some((reply, schema))) => return Guessed::Right(reply, schema),
        Ok(None) => None,
        Err(error) if may_name_wrong_schema(&error) => Some(error),
        Err(error) => return Guessed::Failed(error),
    };
    known_schemas::note_wrong_guess();
    Guessed::Not(refusal)
}

fn may_name_wrong_schema(error: &ClientError) -> bool {
    error.fault.misses_object() || error.fault.code == Some(SqlState::INSUFFICIENT_PRIVILEGE)
}

/// For a transaction that the guess has aborted.
fn wrong_guess(refusal: ClientError) -> Error {
    let (kind, problem, advice) = if refusal.fault.misses_object() {
        (ErrorKind::SchemaMissing, "doesn't find venturi", "run `migrate`")
    } else {
        (ErrorKind::Permission, "may not use venturi", "give the user its privileges with `venturi grant`")
    };
    let what = format!(
        "{DOING}: this connection {problem} where the earlier connections of this program did ({refusal}); \
         roll back and repeat the transaction; if that fails too, check the search_path, and {advice}"
    );
    let error = refusal.fault.cause_of(Error::new(kind, what));
    refusal.cause_of(error)
}

/// Also returns whether Citus has distributed it.
async fn find_schema(client: &mut impl Client) -> Result<(String, bool), Error> {
    let found = rows(client, Statement::typed(&DEFAULT_TEXTS, FIND_SCHEMA, Vec::new())).await.and_then(|rows| {
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some((get::<String>(row, "name")?, get(row, "is_distributed")?, get(row, "has_default")?)))
    });
    let Some((name, is_distributed, has_default)) = found.map_err(|error| error.into_error(DOING))? else {
        let what = format!(
            "{DOING}: venturi is installed neither in the schema {DEFAULT_SCHEMA} nor in one on the connection's \
             search_path; run `migrate`, or add your schema to the search_path"
        );
        return Err(Error::new(ErrorKind::SchemaMissing, what));
    };
    if is_distributed {
        // Its statements have another form.
        known_schemas::stop_guessing();
    } else if has_default {
        // The next connection may lack this one's `search_path`.
        known_schemas::note(DEFAULT_SCHEMA);
    }
    known_schemas::note_answer(&name);
    Ok((name, is_distributed))
}

fn texts_of(schema: &str, is_distributed: bool) -> Result<Texts, Error> {
    let texts = Texts::new(&SchemaName::new(schema)?);
    texts.learn_distribution(Some(is_distributed));
    Ok(texts)
}
