//! Handlers with steps, sleeps and signals, on both front-ends.
#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use crate::harness::spare::SpareSchema;
mod blocked_calls;
mod bulk_retries;
mod busy_rows;
mod cancelled_dead;
mod chains;
mod collecting;
mod cost;
mod crashing;
mod failed_step;
mod family;
mod flow;
mod handovers;
mod in_a_row;
mod interrupted;
mod isolation;
mod joined;
mod late_signals;
mod locked;
mod long_chat;
mod names;
mod push_or_start;
mod repairs;
mod restored;
mod results;
mod retrying;
mod series;
mod signals;
mod stopped_chats;
mod unread;
mod versions;
mod waits;

use std::sync::Mutex;
use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::testing::Drained;
use venturi::{
    Backoff, CancelOutcome, Cleanup, Database, JobFilter, JobId, JobInfo, JobStatus, JournalEvent, Outcome,
    RequeueOutcome, SignalOutcome, Task, TaskError,
};

const DAY: Duration = Duration::from_secs(86_400);

/// The first two retries come at once.
const FAILS: [JournalEvent; 3] = [JournalEvent::Retried; 3];

/// The actions of a handler, one after the other.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Act {
    /// Does this once. It notes its name, and returns the number of notes.
    Step(String),
    /// The same with an effect in the database. `true` commits it.
    StepIn(String, bool),
    Sleep(String),
    /// Waits for a day, and notes what came.
    Signal(String),
    /// Has a child for each of these texts, and notes how they have ended.
    Children(Vec<String>),
    /// The same, but a dead one cancels the others.
    ChildrenOrCancel(Vec<String>),
    /// Changes the carry.
    Count,
    /// Two steps for each of so many pages, from the carry on. The job pauses for a day between two pages.
    Pages(u32),
    /// A step that the carry skips from then on. The run then pauses, or fails with `true`.
    Prepare(bool),
    /// Notes the answer of `changed`.
    Marker,
    /// A step whose result fills more than half a page of the journal.
    Bulky(String),
    /// Returns more than a step may.
    Large,
    /// Fails until this was noted.
    Need(String),
}

use Act::{Bulky, Children, ChildrenOrCancel, Count, Large, Need, Signal, Sleep, Step, StepIn};

#[derive(Debug, Serialize, Deserialize)]
struct Plan(Vec<Act>);

impl Task for Plan {
    const KIND: &'static str = "plan";
    type Carry = u32;
}

/// A child. It attaches the length of its text, and fails for good without one.
#[derive(Debug, Serialize, Deserialize)]
struct Measure(String);

impl Task for Measure {
    const KIND: &'static str = "measure";
    type Carry = ();
}

impl Measure {
    fn run(&self, context: &mut venturi::Context<()>) -> Result<Outcome, TaskError> {
        if self.0.is_empty() {
            return Err(TaskError::permanent("there is no text"));
        }
        context.set_attachment(&self.0.len())?;
        Ok(Outcome::completed())
    }
}

impl venturi::blocking::Handler<&'static Notes> for Measure {
    fn handle(&self, context: &mut venturi::Context<()>, _: &&'static Notes) -> Result<Outcome, TaskError> {
        self.run(context)
    }
}

impl venturi::r#async::Handler<&'static Notes> for Measure {
    async fn handle(&self, context: &mut venturi::Context<()>, _: &&'static Notes) -> Result<Outcome, TaskError> {
        self.run(context)
    }
}

/// The state that handlers share.
struct Notes {
    notes: Mutex<Vec<String>>,
    url: String,
    schema: String,
}

impl Notes {
    fn note(&self, what: impl Into<String>) -> usize {
        let mut notes = self.notes.lock().expect("no panic");
        notes.push(what.into());
        notes.len()
    }

    fn need(&self, what: &str) -> Result<(), TaskError> {
        let notes = self.notes.lock().expect("no panic");
        if notes.iter().any(|note| note == what) { Ok(()) } else { Err(format!("{what} is missing").into()) }
    }

    fn note_ends(&self, children: &[JobInfo]) {
        let end = |it: &JobInfo| format!("{} {:?}", it.status, it.attachment::<usize>().expect("a length"));
        self.note(children.iter().map(end).collect::<Vec<_>>().join(", "));
    }

    /// It fails if the transaction has run a query before.
    fn insert(&self) -> String {
        format!("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; INSERT INTO {}.effect DEFAULT VALUES", self.schema)
    }
}

impl venturi::blocking::Handler<&'static Notes> for Plan {
    fn handle(&self, context: &mut venturi::Context<u32>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::blocking::Steps;
        for act in &self.0 {
            match act {
                Step(name) => {
                    let number = context.step(name, || Ok(notes.note(name)))?;
                    notes.note(format!("{name} returned {number}"));
                }
                StepIn(name, commits) => {
                    let mut client = Client::connect(&notes.url, NoTls)?;
                    let mut transaction = client.transaction()?;
                    context.step_in(&mut transaction, name, |it| Ok(it.batch_execute(&notes.insert())?))?;
                    if !commits && context.run_count() == 1 {
                        return Err("the first transaction is rolled back".into());
                    }
                    transaction.commit()?;
                }
                Sleep(name) => context.sleep(name, DAY)?,
                Signal(name) => _ = notes.note(format!("{name}: {:?}", context.signal::<i32>(name, DAY)?)),
                Children(texts) => {
                    notes.note_ends(&context.children("measure", texts.iter().cloned().map(Measure))?);
                }
                ChildrenOrCancel(texts) => {
                    notes.note_ends(&context.children_or_cancel("measure", texts.iter().cloned().map(Measure))?);
                }
                Count => *context.carry_mut() += 1,
                Act::Pages(pages) => {
                    let page = *context.carry();
                    if page < *pages {
                        context.step(&format!("fetch {page}"), || Ok(()))?;
                        context.step(&format!("store {page}"), || Ok(()))?;
                        *context.carry_mut() += 1;
                        context.checkpoint().wait()?;
                    }
                    if page + 1 < *pages {
                        return Ok(Outcome::pause_in(DAY));
                    }
                }
                Act::Prepare(_) if *context.carry() > 0 => {}
                Act::Prepare(fails) => {
                    context.step("prepare", || Ok(()))?;
                    *context.carry_mut() += 1;
                    return if *fails { Err("it fails".into()) } else { Ok(Outcome::pause_in(DAY)) };
                }
                Act::Marker => _ = notes.note(format!("changed: {}", context.changed("marker")?)),
                Bulky(name) => _ = context.step(name, || Ok((notes.note(name), "x".repeat(600_000))))?,
                Large => _ = context.step("large", || Ok("x".repeat(2_000_000)))?,
                Need(what) => notes.need(what)?,
            }
        }
        Ok(Outcome::completed_with(format!("carry {}", context.carry())))
    }
}

impl venturi::r#async::Handler<&'static Notes> for Plan {
    async fn handle(&self, context: &mut venturi::Context<u32>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::r#async::Steps;
        for act in &self.0 {
            match act {
                Step(name) => {
                    let number = context.step(name, async || Ok(notes.note(name))).await?;
                    notes.note(format!("{name} returned {number}"));
                }
                StepIn(name, commits) => {
                    let (mut client, connection) = tokio_postgres::connect(&notes.url, NoTls).await?;
                    tokio::spawn(connection);
                    let transaction = client.transaction().await?;
                    let insert = async || Ok(transaction.batch_execute(&notes.insert()).await?);
                    context.step_in(&transaction, name, insert).await?;
                    if !commits && context.run_count() == 1 {
                        return Err("the first transaction is rolled back".into());
                    }
                    transaction.commit().await?;
                }
                Sleep(name) => context.sleep(name, DAY).await?,
                Signal(name) => _ = notes.note(format!("{name}: {:?}", context.signal::<i32>(name, DAY).await?)),
                Children(texts) => {
                    notes.note_ends(&context.children("measure", texts.iter().cloned().map(Measure)).await?);
                }
                ChildrenOrCancel(texts) => {
                    let tasks = texts.iter().cloned().map(Measure);
                    notes.note_ends(&context.children_or_cancel("measure", tasks).await?);
                }
                Count => *context.carry_mut() += 1,
                Act::Pages(pages) => {
                    let page = *context.carry();
                    if page < *pages {
                        context.step(&format!("fetch {page}"), async || Ok(())).await?;
                        context.step(&format!("store {page}"), async || Ok(())).await?;
                        *context.carry_mut() += 1;
                        context.checkpoint().await?;
                    }
                    if page + 1 < *pages {
                        return Ok(Outcome::pause_in(DAY));
                    }
                }
                Act::Prepare(_) if *context.carry() > 0 => {}
                Act::Prepare(fails) => {
                    context.step("prepare", async || Ok(())).await?;
                    *context.carry_mut() += 1;
                    return if *fails { Err("it fails".into()) } else { Ok(Outcome::pause_in(DAY)) };
                }
                Act::Marker => _ = notes.note(format!("changed: {}", context.changed("marker").await?)),
                Bulky(name) => _ = context.step(name, async || Ok((notes.note(name), "x".repeat(600_000)))).await?,
                Large => _ = context.step("large", async || Ok("x".repeat(2_000_000))).await?,
                Need(what) => notes.need(what)?,
            }
        }
        Ok(Outcome::completed_with(format!("carry {}", context.carry())))
    }
}

#[derive(Clone, Copy, Debug)]
enum Front {
    Threads,
    Futures,
}

/// A queue of its own, and the notes of its handlers.
struct Fixture {
    front: Front,
    schema: SpareSchema,
    queue: venturi::blocking::Queue,
    notes: &'static Notes,
}

impl Fixture {
    fn new(front: Front) -> Self {
        Self::with_schema(front, SpareSchema::new())
    }

    fn with_schema(front: Front, schema: SpareSchema) -> Self {
        let url = cluster::shared_url().expect("a server");
        let queue = venturi::blocking::Queue::connect(&schema.database()).expect("a queue");
        let notes = Notes { notes: Mutex::default(), url, schema: schema.name().to_owned() };
        let fixture = Self { front, schema, queue, notes: Box::leak(Box::new(notes)) };
        fixture
            .client()
            .batch_execute(&format!("CREATE TABLE {}.effect (id serial)", fixture.schema.name()))
            .expect("a table");
        fixture
    }

    fn client(&self) -> Client {
        Client::connect(&self.notes.url, NoTls).expect("a connection")
    }

    /// Its database with a further option in the URL.
    fn database_with(&self, option: &str) -> Database {
        let joint = if self.notes.url.contains('?') { '&' } else { '?' };
        let database = Database::new(&format!("{}{joint}{option}", self.notes.url));
        database.and_then(|it| it.schema(self.schema.name())).expect("a database")
    }

    fn enqueue(&self, acts: &[Act]) -> JobId {
        self.queue.enqueue(Plan(acts.to_vec())).expect("enqueued").id
    }

    /// Runs all jobs that are due. Priority is strict, because the quotas of low priorities change
    /// the order.
    fn work(&self) -> Vec<JournalEvent> {
        self.work_with(self.schema.database(), self.notes)
    }

    fn work_with(&self, database: Database, notes: &'static Notes) -> Vec<JournalEvent> {
        let backoff = Backoff::new(DAY / 2, DAY / 2);
        let drained: Drained = match self.front {
            Front::Threads => {
                let worker = venturi::blocking::Worker::builder(notes)
                    .database(database)
                    .register::<Plan>()
                    .register::<Measure>()
                    .register::<flow::Flow>()
                    .register::<in_a_row::Patient>()
                    .concurrency(1);
                worker.backoff(backoff).jitter(0.0).build().and_then(|worker| worker.drain_leaving(&["*"]))
            }
            Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
                let worker = venturi::r#async::Worker::builder(notes)
                    .database(database)
                    .register::<Plan>()
                    .register::<Measure>()
                    .register::<flow::Flow>()
                    .register::<in_a_row::Patient>()
                    .register::<joined::Joined>()
                    .concurrency(1);
                worker.backoff(backoff).jitter(0.0).spawner(tokio::spawn).build()?.drain_leaving(&["*"]).await
            }),
        }
        .expect("it ends");
        drained.ran.iter().map(|ran| ran.outcome).collect()
    }

    fn signal(&self, job: JobId, name: &str, value: impl Serialize + Sync) -> SignalOutcome {
        match self.front {
            Front::Threads => self.queue.signal(job, name, &value),
            Front::Futures => futures_lite::future::block_on(async {
                venturi::r#async::Queue::connect(&self.schema.database()).await?.signal(job, name, &value).await
            }),
        }
        .expect("an answer")
    }

    fn notes(&self) -> Vec<String> {
        self.notes.notes.lock().expect("no panic").clone()
    }

    fn status(&self, job: JobId) -> (JobStatus, String) {
        let job = self.queue.job(job).expect("an answer").expect("it is there");
        (job.status, job.note.unwrap_or_default())
    }

    fn pass(&self, time: Duration) {
        self.schema.advance(time).expect("an answer");
    }
}

fn fronts() -> Vec<Front> {
    test_support::front_ends([Front::Threads, Front::Futures])
}

/// Runs a test with both front-ends under `--full`, and otherwise with one.
fn both(test: fn(&Fixture)) {
    for front in fronts() {
        test(&Fixture::new(front));
    }
}

fn names<const N: usize>(names: [&str; N]) -> [String; N] {
    names.map(str::to_owned)
}

#[test]
fn a_step_that_has_succeeded_is_not_repeated() {
    both(|fixture| {
        let [a, b] = names(["a", "b"]);
        let job = fixture.enqueue(&[Step(a), Step(b), Need("bank".to_owned())]);
        assert_eq!(fixture.work(), FAILS);
        fixture.notes.note("bank");
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        let once = ["a", "a returned 1", "b", "b returned 3"];
        let again = ["a returned 1", "b returned 3"];
        assert_eq!(fixture.notes(), [&once[..], &again, &again, &["bank"], &again].concat());
        let journal = fixture.queue.journal(job, None).expect("an answer").entries;
        let steps: Vec<_> = journal.iter().filter(|it| it.event == JournalEvent::Step).collect();
        let results: Vec<_> =
            steps.iter().map(|it| (it.note.as_deref(), it.attachment::<i32>().expect("a number"))).collect();
        assert_eq!(results, [(Some("a"), Some(1)), (Some("b"), Some(3))]);
    });
}

#[test]
fn steps_that_fill_several_pages_are_not_repeated_after_waits() {
    both(|fixture| {
        let [a, b, charge, nap, never, doze] = names(["a", "b", "charge", "nap", "never", "doze"]);
        fixture.enqueue(&[Bulky(a), Bulky(b), Step(charge), Sleep(nap), Signal(never), Sleep(doze)]);
        for end in [JournalEvent::Paused, JournalEvent::Paused, JournalEvent::Paused, JournalEvent::Completed] {
            assert_eq!(fixture.work(), [end]);
            let done: Vec<_> = fixture.notes().into_iter().filter(|note| !note.contains(' ')).collect();
            assert_eq!(done, ["a", "b", "charge"]);
            fixture.pass(DAY);
        }
    });
}

#[test]
fn a_step_in_a_transaction_is_stored_with_its_effect_or_not_at_all() {
    both(|fixture| {
        let [a, b] = names(["a", "b"]);
        fixture.enqueue(&[StepIn(a, true), StepIn(b, false)]);
        assert_eq!(fixture.work(), [JournalEvent::Retried, JournalEvent::Completed]);
        let effects = || -> i64 {
            let count = format!("SELECT count(*) FROM {}.effect", fixture.schema.name());
            fixture.client().query_one(&count, &[]).expect("a count").get(0)
        };
        assert_eq!(effects(), 2, "the second one was rolled back at first");
    });
}

#[test]
fn a_job_that_sleeps_goes_on_with_the_carry_that_it_had() {
    both(|fixture| {
        let [a, nap] = names(["a", "nap"]);
        let job = fixture.enqueue(&[Count, Step(a), Sleep(nap), Count]);
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        assert_eq!(fixture.status(job), (JobStatus::Pending, "sleeps: nap".to_owned()));
        assert_eq!(fixture.work(), []);
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.status(job), (JobStatus::Completed, "carry 2".to_owned()));
        assert_eq!(fixture.notes(), ["a", "a returned 1", "a returned 1"]);
    });
}

#[test]
fn the_first_signal_counts_whenever_it_comes() {
    both(|fixture| {
        let [early, late] = names(["early", "late"]);
        let job = fixture.enqueue(&[Signal(early), Step("step".to_owned()), Signal(late)]);
        fixture.signal(job, "step", 0);
        assert_eq!(fixture.signal(job, "early", 1), SignalOutcome::Sent, "the job has not started yet");
        assert_eq!(fixture.signal(job, "early", 2), SignalOutcome::NotNeeded);
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        assert_eq!(fixture.status(job).1, "waits for signal: late");
        assert_eq!(fixture.signal(job, "late", 3), SignalOutcome::Sent);
        assert_eq!(fixture.work(), [JournalEvent::Completed], "it is ready at once");
        let first = ["early: Some(1)", "step", "step returned 2"];
        assert_eq!(fixture.notes(), [&first[..], &["early: Some(1)", "step returned 2", "late: Some(3)"]].concat());
        assert_eq!(fixture.signal(job, "late", 4), SignalOutcome::AlreadyFinished);
        assert_eq!(fixture.signal(JobId::from(99_999), "late", 4), SignalOutcome::NotFound);
    });
}

#[test]
fn a_signal_of_another_type_is_refused_and_can_be_sent_again() {
    both(|fixture| {
        let job = fixture.enqueue(&[Signal("yes".to_owned())]);
        assert_eq!(fixture.signal(job, "yes", "of course"), SignalOutcome::Sent);
        assert_eq!(fixture.work(), [JournalEvent::Retried, JournalEvent::Paused], "it waits for another one");
        assert_eq!(fixture.signal(job, "yes", 1), SignalOutcome::Sent);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.notes(), ["yes: Some(1)"]);
        let journal = fixture.queue.journal(job, None).expect("an answer").entries;
        let failure = journal.iter().find(|it| it.event == JournalEvent::Retried).and_then(|it| it.note.clone());
        assert!(failure.expect("an error").starts_with("cannot read the signal \"yes\", so send another one: "));
        let signals = journal.iter().filter(|it| it.event == JournalEvent::Signal);
        let values: Vec<_> = signals.map(|it| it.attachment::<serde_json::Value>().expect("JSON")).collect();
        assert_eq!(values, [Some("of course".into()), Some(1.into())], "nothing is lost");
    });
}

#[test]
fn a_signal_that_comes_too_late_changes_nothing() {
    both(|fixture| {
        let job = fixture.enqueue(&[Signal("yes".to_owned()), Need("bank".to_owned())]);
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        fixture.pass(Duration::from_secs(3_600));
        assert_eq!(fixture.work(), [], "no run is made meanwhile");
        fixture.pass(DAY);
        assert_eq!(fixture.work(), FAILS);
        assert_eq!(fixture.signal(job, "yes", 1), SignalOutcome::NotNeeded);
        fixture.notes.note("bank");
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.notes(), ["yes: None", "yes: None", "yes: None", "bank", "yes: None"]);
    });
}

#[test]
fn a_dead_job_goes_on_at_the_step_that_failed_and_a_completed_one_begins_again() {
    both(|fixture| {
        let [a, nap] = names(["a", "nap"]);
        let job = fixture.enqueue(&[Step(a), Sleep(nap), Large]);
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Dead]);
        let (status, note) = fixture.status(job);
        assert!(status == JobStatus::Dead && note.contains("2000002 bytes"), "{note}");
        assert_eq!(fixture.queue.requeue(job).expect("an answer"), RequeueOutcome::Requeued);
        assert_eq!(fixture.work(), [JournalEvent::Dead]);
        assert_eq!(fixture.notes(), ["a", "a returned 1", "a returned 1", "a returned 1"]);

        let [b, nap] = names(["b", "nap"]);
        let job = fixture.enqueue(&[Step(b), Sleep(nap)]);
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.queue.requeue(job).expect("an answer"), RequeueOutcome::Requeued);
        assert_eq!(fixture.work(), [JournalEvent::Paused], "it sleeps again");
        assert_eq!(fixture.notes().iter().filter(|note| *note == "b").count(), 2);
    });
}

#[test]
fn a_name_that_is_used_twice_ends_the_job_before_the_work_is_done() {
    both(|fixture| {
        let [a, b] = names(["a", "a"]);
        for acts in [[Step(a), Step(b)], [Step("b".to_owned()), Step(String::new())]] {
            let job = fixture.enqueue(&acts);
            assert_eq!(fixture.work(), [JournalEvent::Dead]);
            let error = fixture.status(job).1;
            assert!(error.contains("a name of its own") || error.contains("choose another"), "{error}");
        }
        assert_eq!(fixture.notes(), ["a", "a returned 1", "b", "b returned 3"]);
    });
}

#[test]
fn a_parent_goes_on_with_the_results_of_its_children_and_one_slot_is_enough() {
    both(|fixture| {
        let job = fixture.enqueue(&[Children(names(["x", "", "xyz"]).to_vec())]);
        use JournalEvent::{Completed, Dead, Paused};
        assert_eq!(fixture.work(), [Paused, Completed, Dead, Completed, Completed]);
        assert_eq!(fixture.notes(), ["completed Some(1), dead None, completed Some(3)"]);
        assert_eq!(fixture.queue.requeue(job).expect("an answer"), RequeueOutcome::Requeued);
        assert_eq!(
            fixture.work(),
            [Paused, Completed, Dead, Completed, Completed],
            "it begins again, with new children"
        );
    });
}

#[test]
fn a_parent_without_children_goes_on_at_once() {
    both(|fixture| {
        fixture.enqueue(&[Children(Vec::new())]);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.notes(), [""]);
    });
}

#[test]
fn a_cancelled_parent_takes_its_children_along() {
    both(|fixture| {
        let job = fixture.enqueue(&[Children(names(["x", "xy"]).to_vec())]);
        fixture.queue.pause_kind(Measure::KIND).expect("an answer");
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        assert_eq!(fixture.queue.cancel(job).expect("an answer"), CancelOutcome::Cancelled);
        let cancelled = fixture.queue.jobs(JobFilter::new().status(JobStatus::Cancelled)).expect("an answer").jobs;
        assert_eq!(cancelled.len(), 3);
    });
}

#[test]
fn a_parent_goes_on_when_the_last_child_is_cancelled() {
    both(|fixture| {
        let parent = fixture.enqueue(&[Children(names(["x"]).to_vec())]);
        fixture.queue.pause_kind(Measure::KIND).expect("an answer");
        assert_eq!(fixture.work(), [JournalEvent::Paused]);
        let child = fixture.queue.jobs(JobFilter::new().kind(Measure::KIND)).expect("an answer").jobs.remove(0).id;
        assert_eq!(fixture.queue.cancel(child).expect("an answer"), CancelOutcome::Cancelled);
        assert_eq!(fixture.work(), [JournalEvent::Completed], "it is ready at once");
        assert_eq!(
            (fixture.notes(), fixture.status(parent).0),
            (vec!["cancelled None".to_owned()], JobStatus::Completed)
        );
    });
}

#[test]
fn results_of_children_stay_until_their_parent_has_ended() {
    both(|fixture| {
        let job = fixture.enqueue(&[Children(names(["x", "xy"]).to_vec()), Need("bank".to_owned())]);
        fixture.work();
        fixture.pass(DAY);
        let all = || Cleanup::new().completed(Duration::ZERO).dead(Duration::ZERO);
        assert_eq!(fixture.queue.cleanup(all()).expect("an answer").total(), 0);
        assert_eq!(fixture.queue.cleanup(all().kind(Measure::KIND)).expect("an answer").total(), 0);
        fixture.notes.note("bank");
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.status(job).0, JobStatus::Completed);
        assert_eq!(fixture.queue.cleanup(all()).expect("an answer").total(), 3);
    });
}

#[test]
fn a_dead_child_can_cancel_the_others() {
    both(|fixture| {
        fixture.enqueue(&[ChildrenOrCancel(names(["x", "", "xyz", "xyzz"]).to_vec())]);
        use JournalEvent::{Completed, Dead, Paused};
        // The next child starts before the parent is woken.
        assert_eq!(fixture.work(), [Paused, Completed, Dead, Completed, Paused, Completed]);
        assert_eq!(fixture.notes(), ["completed Some(1), dead None, completed Some(3), cancelled None"]);
    });
}

#[test]
fn a_step_in_a_transaction_that_holds_the_only_connection_of_a_pooler_is_done_once() {
    test_support::not_on_citus!("its pooler leads to another server");
    both(|fixture| {
        let Some(pooler) = crate::suite::pooling::Pooler::start("default_pool_size = 1") else { return };
        let notes = Notes { notes: Mutex::default(), url: pooler.url(), schema: fixture.schema.name().to_owned() };
        let database = Database::new(&notes.url).and_then(|it| it.schema(&notes.schema)).expect("a DSN").pooled(true);
        // The second run has to read that the first step is stored.
        let job = fixture.enqueue(&[StepIn("first".into(), true), StepIn("second".into(), false)]);
        fixture.work_with(database, Box::leak(Box::new(notes)));
        let effects = fixture.client().query(&format!("TABLE {}.effect", fixture.schema.name()), &[]).expect("rows");
        assert_eq!((fixture.status(job).0, effects.len()), (JobStatus::Completed, 2));
    });
}
