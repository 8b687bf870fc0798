//! Steps and completions in transactions above READ COMMITTED.

use postgres::{IsolationLevel, Transaction};
use test_support::wait::until;
use venturi::{Context, ErrorKind};

use super::*;

/// What a handler does in its SERIALIZABLE transaction, after which it notes the predicate locks that others could conflict with.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Serial {
    Complete,
    Step,
    TwoStepsAndComplete,
}

impl Task for Serial {
    const KIND: &'static str = "serial";
    type Carry = ();
}

/// Concurrent handlers write to all of these. They add no entry to `live_pkey`, unless they enqueue.
const SHARED_LOCKS: &str = "
    SELECT coalesce(string_agg(format('%s of %s', locktype, relation::regclass), ', '), 'none') FROM pg_locks
    WHERE mode = 'SIReadLock' AND pid = pg_backend_pid() AND locktype <> 'tuple' AND relation::regclass::text !~ 'live_pkey$'";

impl venturi::blocking::Handler<&'static Notes> for Serial {
    fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::blocking::{CompleteIn, Steps};
        let mut client = Client::connect(&notes.url, NoTls)?;
        let mut transaction = client.build_transaction().isolation_level(IsolationLevel::Serializable).start()?;
        for name in self.steps() {
            context.step_in(&mut transaction, name, |_| Ok(()))?;
        }
        if !matches!(self, Self::Step) {
            context.complete_in(&mut transaction)?;
        }
        notes.note(transaction.query_one(SHARED_LOCKS, &[])?.get::<_, String>(0));
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl venturi::r#async::Handler<&'static Notes> for Serial {
    async fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::r#async::{CompleteIn, Steps};
        let (mut client, connection) = tokio_postgres::connect(&notes.url, NoTls).await?;
        tokio::spawn(connection);
        let transaction = client.build_transaction().isolation_level(IsolationLevel::Serializable).start().await?;
        for name in self.steps() {
            context.step_in(&transaction, name, async || Ok(())).await?;
        }
        if !matches!(self, Self::Step) {
            context.complete_in(&transaction).await?;
        }
        notes.note(transaction.query_one(SHARED_LOCKS, &[]).await?.get::<_, String>(0));
        transaction.commit().await?;
        Ok(Outcome::completed())
    }
}

impl Serial {
    fn steps(self) -> &'static [&'static str] {
        match self {
            Self::Complete => &[],
            Self::Step => &["first"],
            Self::TwoStepsAndComplete => &["first", "second"],
        }
    }
}

/// A conflict needs a predicate lock on something that another handler writes. So this holds however the handlers overlap.
#[test]
fn steps_and_completions_take_no_predicate_lock_that_other_jobs_conflict_with() {
    test_support::not_on_citus!("it looks for the node's statements or locks on the coordinator");
    both(|fixture| {
        let tasks = [Serial::Complete, Serial::Step, Serial::TwoStepsAndComplete];
        fixture.queue.enqueue_many(tasks).expect("enqueued");
        // The planner would read such small tables as a whole.
        fixture.value("ANALYZE live, journal, finished, wake");
        let database = fixture.schema.database();
        let drained = match fixture.front {
            Front::Threads => {
                let worker = venturi::blocking::Worker::builder(fixture.notes).register::<Serial>();
                worker.database(database).build().and_then(venturi::blocking::Worker::drain)
            }
            Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
                let worker = venturi::r#async::Worker::builder(fixture.notes).register::<Serial>();
                worker.database(database).build()?.drain().await
            }),
        };
        assert_eq!(fixture.notes(), ["none"; 3], "{drained:?}");
    });
}

/// Its REPEATABLE READ transaction lasts until the lease has been renewed. `true` completes the job first, and then works.
#[derive(Debug, Serialize, Deserialize)]
struct Slow(bool);

impl Task for Slow {
    const KIND: &'static str = "slow";
    type Carry = ();
}

/// Returns when the worker has sent a renewal since the transaction took its snapshot.
fn outlast_a_renewal(transaction: &mut Transaction<'_>, notes: &Notes) -> Result<(), TaskError> {
    let began: String = transaction.query_one("SELECT clock_timestamp()::text", &[])?.get(0);
    let renewals = format!(
        "SELECT FROM pg_stat_activity WHERE application_name = '{}' AND query ^@ '-- renew' AND state = 'idle' AND query_start > '{began}'",
        notes.schema
    );
    let observer = Mutex::new(Client::connect(&notes.url, NoTls)?);
    until("a renewal", || observer.lock().expect("no panic").execute(&renewals, &[]).expect("an answer") > 0);
    Ok(())
}

impl venturi::blocking::Handler<&'static Notes> for Slow {
    fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::blocking::CompleteIn;
        let mut client = Client::connect(&notes.url, NoTls)?;
        let mut transaction = client.build_transaction().isolation_level(IsolationLevel::RepeatableRead).start()?;
        if !self.0 {
            let lease =
                format!("SELECT claim_expires_at::text FROM {}.live WHERE id = {}", notes.schema, context.job_id());
            let in_snapshot: String = transaction.query_one(&lease, &[])?.get(0);
            let mut observer = Client::connect(&notes.url, NoTls)?;
            until("a new lease", || observer.query_one(&lease, &[]).expect("a row").get::<_, &str>(0) != in_snapshot);
        }
        if let Err(error) = context.complete_in(&mut transaction) {
            assert_eq!(error.kind(), ErrorKind::Conflict);
            return Err(TaskError::permanent(error));
        }
        outlast_a_renewal(&mut transaction, notes)?;
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

#[test]
fn a_completion_that_conflicts_with_a_renewal_names_the_lease_and_a_remedy_that_works() {
    test_support::not_on_citus!("it looks for the node's statements or locks on the coordinator");
    let fixture = Fixture::new(Front::Threads);
    let [late, first] = [false, true].map(|first| fixture.queue.enqueue(Slow(first)).expect("enqueued").id);
    let database = fixture.database_with(&format!("application_name={}", fixture.schema.name()));
    let worker = venturi::blocking::Worker::builder(fixture.notes).register::<Slow>().database(database);
    worker
        .concurrency(1)
        .lease(Duration::from_secs(6))
        .build()
        .and_then(venturi::blocking::Worker::drain)
        .expect("it ends");
    let (status, error) = fixture.status(late);
    assert_eq!(status, JobStatus::Dead);
    assert!(error.contains("lease") && error.contains("first statement") && !error.contains("dedup"), "{error}");
    assert_eq!(fixture.status(first).0, JobStatus::Completed);
}
