//! Transactions of clients that venturi doesn't know, on both front-ends. `adapters/` tests real ones.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

use std::error::Error as _;
use std::time::{Duration, UNIX_EPOCH};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::{
    Context, Effect, Enqueued, Error, ErrorKind, JobId, JobStatus, Merge, OnDuplicate, Outcome, Pending, Prepared,
    Priority, SignalOutcome, Submit, Task, TaskError, r#async, blocking,
};

use crate::harness::text_only::TextOnly;

const AWKWARD: &str = "\"{NULL}\", \\ 'é' 🦀";
const DAY: Duration = Duration::from_secs(86_400);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Lines(Vec<String>);

impl Task for Lines {
    const KIND: &'static str = "lines";
    type Carry = ();

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        Merge::with(Self([&pending.task.0[..], &self.0].concat()))
    }
}

fn line(text: &str) -> Submit<'static, Lines> {
    Submit::from(Lines(vec![text.to_owned()]))
}

/// An application with a connection of its own.
enum App {
    Threads(blocking::Queue, Box<Client>),
    Futures(
        r#async::Queue,
        Box<tokio_postgres::Client>,
        #[expect(dead_code, reason = "it runs the connection")] tokio::runtime::Runtime,
    ),
}

macro_rules! over_session {
    ($app:expr, $method:ident($($argument:expr),*)) => {
        match &mut $app {
            App::Threads(queue, client) => queue.$method(&mut TextOnly(&mut **client), $($argument),*),
            App::Futures(queue, client, _) => block_on(queue.$method(&mut TextOnly(&mut **client), $($argument),*)),
        }
    };
}

impl App {
    fn sql(&mut self, sql: &str) {
        match self {
            Self::Threads(_, client) => client.batch_execute(sql).unwrap(),
            Self::Futures(_, client, _) => block_on(client.batch_execute(sql)).unwrap(),
        }
    }

    fn enqueue(&mut self, task: Submit<'_, Lines>) -> Result<Enqueued, Error> {
        over_session!(*self, enqueue_with(task))
    }

    fn enqueue_many(&mut self, tasks: Vec<Submit<'_, Lines>>) -> Result<Vec<Enqueued>, Error> {
        over_session!(*self, enqueue_many_with(tasks))
    }
}

struct Sessions;

type Site = super::site::Site<Sessions>;

impl Site {
    fn new() -> Self {
        Self::with(false, |_| Sessions)
    }

    fn apps(&self) -> [App; 2] {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let client = runtime.block_on(connect()).unwrap();
        let futures = App::Futures(r#async::Queue::lazy(&self.schema.database()), client.into(), runtime);
        [App::Threads(blocking::Queue::lazy(&self.schema.database()), client_for_threads().into()), futures]
    }

    fn lines(&self, id: JobId) -> Vec<String> {
        serde_json::from_str(
            &self.value::<String>(&format!("SELECT payload::text FROM {{schema}}.jobs WHERE id = {id}")),
        )
        .unwrap()
    }
}

fn url() -> String {
    cluster::shared_url().unwrap()
}

fn client_for_threads() -> Client {
    Client::connect(&url(), NoTls).unwrap()
}

async fn connect() -> Result<tokio_postgres::Client, tokio_postgres::Error> {
    let (client, connection) = tokio_postgres::connect(&url(), NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

#[test]
fn a_session_stores_jobs_with_all_their_options_when_it_commits() {
    let site = Site::new();
    let due = UNIX_EPOCH + Duration::from_micros(4_102_444_800_000_001);
    for mut app in site.apps() {
        app.sql("BEGIN");
        let dropped = app.enqueue(line("dropped")).unwrap().id;
        app.sql("ROLLBACK; BEGIN");
        let id = app.enqueue(line("\0").lane(AWKWARD).priority(Priority::Low).due_at(due)).unwrap().id;
        assert_eq!(over_session!(app, signal_with(id, AWKWARD, &())).unwrap(), SignalOutcome::Sent);
        assert!(site.queue.job(id).unwrap().is_none());
        app.sql("COMMIT");
        let job = site.job(id);
        assert_eq!((job.lane.as_deref(), job.priority, job.due_at), (Some(AWKWARD), Priority::Low, due));
        assert_eq!(site.lines(id), ["\0"]);
        assert_eq!(site.queue.signal(id, AWKWARD, &()).unwrap(), SignalOutcome::NotNeeded);
        assert!(site.queue.job(dropped).unwrap().is_none());
    }
}

#[test]
fn a_session_calls_the_merge_of_the_task() {
    let site = Site::new();
    for (key, mut app) in [AWKWARD, "NULL"].into_iter().zip(site.apps()) {
        let id = app.enqueue(line(AWKWARD).dedup_key(key)).unwrap().id;
        app.sql("BEGIN");
        assert_eq!(app.enqueue(line("2").dedup_key(key)).unwrap().effect, Effect::Merged);
        let answers =
            app.enqueue_many(vec![line("3").dedup_key(key), line("other"), line("4").dedup_key(key)]).unwrap();
        app.sql("COMMIT");
        assert_eq!(answers.iter().map(|it| it.id == id).collect::<Vec<_>>(), [true, false, true]);
        assert_eq!(site.lines(id), [AWKWARD, "2", "3", "4"]);
    }
}

#[test]
fn a_session_stores_many_jobs_in_their_order_or_none() {
    let site = Site::new();
    let many = || (0..10_001).map(|nth| line(&nth.to_string())).collect::<Vec<_>>();
    for mut app in site.apps() {
        let count = || site.value::<i64>("SELECT count(*) FROM {schema}.jobs");
        let before = count();
        let error = app.enqueue_many(many()).unwrap_err();
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains("in no transaction"), "{error}");
        app.sql("BEGIN ISOLATION LEVEL REPEATABLE READ");
        let error = app.enqueue_many(many().into_iter().chain([line("last").dedup_key("k")]).collect()).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Isolation, "{error}");
        assert!(error.source().unwrap().is::<postgres::Error>());
        let answers = app.enqueue_many(many()).unwrap();
        app.sql("COMMIT");
        assert_eq!(count() - before, 10_001);
        for nth in [0, 1, 9_999, 10_000] {
            assert_eq!(site.lines(answers[nth].id), [nth.to_string()]);
        }
    }
}

#[test]
fn a_session_tells_a_conflict_from_a_lost_connection() {
    let site = Site::new();
    let [mut holder, _] = site.apps();
    holder.sql("BEGIN");
    holder.enqueue(line("held").dedup_key("k")).unwrap();
    for mut app in site.apps() {
        app.sql("BEGIN; SET LOCAL lock_timeout = 1");
        assert_eq!(app.enqueue(line("late").dedup_key("k")).unwrap_err().kind(), ErrorKind::Conflict);
    }

    struct Cut;
    impl blocking::Session for Cut {
        fn run_statement(
            &mut self,
            _: &venturi::session::Statement<'_>,
        ) -> Result<venturi::session::Rows, venturi::session::ClientError> {
            Err(venturi::session::ClientError::new("the line is cut", None))
        }
    }
    let error = site.queue.enqueue_with(&mut Cut, line("lost")).unwrap_err();
    assert!(error.kind() == ErrorKind::Unknown && error.to_string().contains("the line is cut"), "{error}");
}

/// Has an effect in a step, fails once, and has another effect with its completion.
#[derive(Serialize, Deserialize)]
struct Pay {
    table: String,
    mistake: Option<Mistake>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
enum Mistake {
    BareStep,
    BareCompletion,
    /// It goes on after a step was rolled back to a savepoint.
    Savepoint,
}

impl Task for Pay {
    const KIND: &'static str = "pay";
    type Carry = ();
}

impl Pay {
    fn effect(&self, name: &str) -> String {
        format!("INSERT INTO {} VALUES ('{name}')", self.table)
    }
}

impl blocking::Handler<()> for Pay {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use blocking::{CompleteIn, Steps};
        let mut client = client_for_threads();
        match self.mistake {
            Some(Mistake::BareStep) => {
                context.step_via(&mut client, "step", |it| Ok(it.batch_execute(&self.effect("bare"))?))?
            }
            Some(Mistake::BareCompletion) => {
                client.batch_execute(&self.effect("bare"))?;
                context.complete_via(&mut TextOnly(&mut client))?;
            }
            Some(Mistake::Savepoint) => {
                let mut outer = client.transaction()?;
                context.step_via(&mut outer, "first", |_| Ok(()))?;
                let mut inner = outer.transaction()?;
                context.step_via(&mut inner, "second", |_| Ok(()))?;
                inner.rollback()?;
                let third = context.step_via(&mut outer, "third", |it| Ok(it.batch_execute(&self.effect("third"))?));
                third.map_err(|error| TaskError::permanent(error.to_string()))?;
                outer.commit()?;
            }
            None => {}
        }
        let mut transaction = client.transaction()?;
        let sql = format!("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {}", self.effect("step"));
        context.step_via(&mut TextOnly(&mut transaction), "step", |it| Ok(it.0.batch_execute(&sql)?))?;
        transaction.commit()?;
        if context.run_count() == 1 {
            return Err("after the step".into());
        }
        let mut transaction = client.transaction()?;
        transaction.batch_execute(&self.effect("end"))?;
        context.complete_via_with(&mut TextOnly(&mut transaction), AWKWARD)?;
        assert_eq!(
            context.complete_via(&mut TextOnly(&mut transaction)).unwrap_err().kind(),
            ErrorKind::AlreadyCompleted
        );
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Pay {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use r#async::{CompleteIn, Steps};
        let mut client = connect().await?;
        match self.mistake {
            Some(Mistake::BareStep) => {
                context
                    .step_via(&mut client, "step", async |it| Ok(it.batch_execute(&self.effect("bare")).await?))
                    .await?
            }
            Some(Mistake::BareCompletion) => {
                client.batch_execute(&self.effect("bare")).await?;
                context.complete_via(&mut TextOnly(&mut client)).await?;
            }
            Some(Mistake::Savepoint) => {
                let mut outer = client.transaction().await?;
                context.step_via(&mut outer, "first", async |_| Ok(())).await?;
                let mut inner = outer.transaction().await?;
                context.step_via(&mut inner, "second", async |_| Ok(())).await?;
                inner.rollback().await?;
                let third = context
                    .step_via(&mut outer, "third", async |it| Ok(it.batch_execute(&self.effect("third")).await?));
                third.await.map_err(|error| TaskError::permanent(error.to_string()))?;
                outer.commit().await?;
            }
            None => {}
        }
        let mut transaction = client.transaction().await?;
        let sql = format!("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {}", self.effect("step"));
        context
            .step_via(&mut TextOnly(&mut transaction), "step", async |it| Ok(it.0.batch_execute(&sql).await?))
            .await?;
        transaction.commit().await?;
        if context.run_count() == 1 {
            return Err("after the step".into());
        }
        let mut transaction = client.transaction().await?;
        transaction.batch_execute(&self.effect("end")).await?;
        context.complete_via_with(&mut TextOnly(&mut transaction), AWKWARD).await?;
        let again = context.complete_via(&mut TextOnly(&mut transaction)).await;
        assert_eq!(again.unwrap_err().kind(), ErrorKind::AlreadyCompleted);
        transaction.commit().await?;
        Ok(Outcome::completed())
    }
}

/// Returns the job's status, the notes of its runs, and its effects.
fn pay(on_threads: bool, mistake: Option<Mistake>) -> (JobStatus, Vec<String>, Vec<String>) {
    let site = Site::new();
    let (table, database) = (format!("{}.effect", site.schema.name()), site.schema.database());
    client_for_threads().batch_execute(&format!("CREATE TABLE {table} (name text)")).unwrap();
    let id = site.queue.enqueue(Pay { table, mistake }).unwrap().id;
    if on_threads {
        blocking::Worker::builder(()).database(database).register::<Pay>().build().unwrap().drain().unwrap();
    } else {
        let worker =
            r#async::Worker::builder(()).database(database).register::<Pay>().spawner(tokio::spawn).build().unwrap();
        tokio::runtime::Runtime::new().unwrap().block_on(worker.drain()).unwrap();
    }
    let notes =
        site.value("SELECT array_agg(note ORDER BY run_no) FROM {schema}.journal_entries WHERE claimed_by IS NOT NULL");
    (site.job(id).status, notes, site.value("SELECT ARRAY(SELECT name FROM {schema}.effect ORDER BY name)"))
}

#[test]
fn steps_and_completions_happen_once() {
    for on_threads in test_support::front_ends([true, false]) {
        let (status, notes, effects) = pay(on_threads, None);
        assert_eq!(status, JobStatus::Completed);
        assert_eq!([notes, effects], [["after the step", AWKWARD], ["end", "step"]]);
    }
}

#[test]
fn a_handler_that_misuses_its_transaction_repeats_no_effect() {
    for on_threads in test_support::front_ends([true, false]) {
        for (mistake, says, effects) in [
            (Mistake::BareStep, "the session is in no transaction", 0),
            (Mistake::BareCompletion, "the session is in no transaction", 1),
            (Mistake::Savepoint, "\"second\" and continued", 0),
        ] {
            let (status, notes, stored) = pay(on_threads, Some(mistake));
            assert!(matches!(&notes[..], [note] if note.contains(says)), "{notes:?}");
            assert_eq!((status, stored.len()), (JobStatus::Dead, effects));
        }
    }
}

#[test]
fn a_prepared_job_has_one_statement_and_loses_no_option() {
    let site = Site::new();
    let (mut client, sql) = (client_for_threads(), Prepared::statement(&site.schema.database()));
    let mut store =
        |job: Prepared| JobId::from(client.query_one(&sql, &[&job.argument().unwrap()]).unwrap().get::<_, i64>("id"));
    let due = UNIX_EPOCH + Duration::from_micros(253_402_300_000_000_001);
    let all = || line("\0").lane(AWKWARD).priority(Priority::High).due_at(due).start_within(DAY).once(AWKWARD, DAY);
    let id = store(all().prepare().unwrap());
    let job = site.job(id);
    assert_eq!((job.lane.as_deref(), job.priority, job.due_at), (Some(AWKWARD), Priority::High, due));
    assert!(site.value::<bool>("SELECT start_by = visible_at + '24 hours' FROM {schema}.live"));
    assert_eq!((site.lines(id), store(all().prepare().unwrap())), (vec!["\0".to_owned()], id));
    let later = site.job(store(line("later").delay(DAY).prepare().unwrap()));
    assert_eq!(later.due_at, later.created_at + DAY);

    let keyed = |text| line(text).dedup_key("k").prepare().unwrap();
    let error = keyed("merged").argument().unwrap_err();
    assert!(error.kind() == ErrorKind::Merge && error.to_string().contains("on_duplicate"), "{error}");
    let id = store(keyed("first").on_duplicate(OnDuplicate::Keep));
    assert_eq!((store(keyed("kept").on_duplicate(OnDuplicate::Keep)), site.lines(id)), (id, vec!["first".to_owned()]));
    assert_eq!((store(keyed("new").on_duplicate(OnDuplicate::Replace)), site.lines(id)), (id, vec!["new".to_owned()]));
    assert_ne!(store(keyed("beside").on_duplicate(OnDuplicate::Independent)), id);
}

#[test]
fn the_trace_of_a_prepared_job_reaches_no_other() {
    let (site, mut client) = (Site::new(), client_for_threads());
    let sql = Prepared::statement(&site.schema.database());
    for (setting, jobs) in [("", [line("").trace("own"), line("")]), ("outer", [line("").trace("own"), line("")])] {
        client.batch_execute(&format!("BEGIN; SET LOCAL venturi.trace = '{setting}'")).unwrap();
        for job in jobs {
            client.query_one(&sql, &[&job.prepare().unwrap().argument().unwrap()]).unwrap();
        }
        client.batch_execute("COMMIT").unwrap();
    }
    let traces: Vec<String> = site.value("SELECT array_agg(coalesce(trace, 'none') ORDER BY id) FROM {schema}.live");
    assert_eq!(traces, ["own", "none", "own", "outer"]);
}

#[test]
fn a_missing_option_stays_missing_in_a_session_whose_arrays_have_no_nulls() {
    let site = Site::new();
    for (key, mut app) in ["a", "NULL"].into_iter().zip(site.apps()) {
        app.sql("SET array_nulls = off; BEGIN");
        let plain = app.enqueue_many(vec![line("1"), line("2").lane("NULL")]).unwrap();
        let keyed = app.enqueue_many(vec![line("3"), line("4").dedup_key(key).lane("NULL")]).unwrap();
        // A notification names fewer jobs than these.
        app.enqueue_many((0..17).map(|_| line("5")).collect()).unwrap();
        app.sql("COMMIT");
        let options = |it: &Enqueued| (site.job(it.id).lane, site.job(it.id).dedup_key);
        let (lane, key) = (Some("NULL".to_owned()), Some(key.to_owned()));
        let expected = [(None, None), (lane.clone(), None), (None, None), (lane, key)];
        assert_eq!(Vec::from_iter(plain.iter().chain(&keyed).map(options)), expected);
    }
}
