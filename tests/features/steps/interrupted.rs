//! No step begins in a run that has to end.
#![expect(clippy::disallowed_methods, reason = "the tests run workers on threads, and poll with a deadline")]

use futures_lite::future::{or, try_zip, zip};
use test_support::wait::until;
use tokio::task::{block_in_place, spawn_blocking};
use venturi::{CancellationToken, Context};

use super::flow::{Flow, Op, step};
use super::*;

/// Reserves, charges, ships and completes its job. It ignores all errors. Its first run is held until "go" is noted.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Order(Held, Charge);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Held {
    UntilTimeout,
    InReserve,
    AfterReserve,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Charge {
    Step,
    StepIn,
    Children,
    /// A step within the work of "reserve".
    Nested,
}

const CHARGES: [Charge; 3] = [Charge::Step, Charge::StepIn, Charge::Children];

impl Task for Order {
    const KIND: &'static str = "order";
    type Carry = ();
}

impl Order {
    fn hold(self, at: Held, context: &Context<()>, notes: &Notes) {
        if self.0 == at && context.run_count() == 1 {
            notes.note("held");
            block_in_place(|| {
                notes.wait_for("go");
                until("the timeout", || at != Held::UntilTimeout || context.is_cancelled());
            });
        }
    }
}

/// Notes the charge when the child is enqueued, but not when the next run replays that.
fn child(notes: &Notes, run: u32) -> impl Iterator<Item = Measure> {
    std::iter::once_with(move || {
        if notes.need(&format!("child of run {}", run - 1)).is_err() {
            notes.note("charge");
            notes.note(format!("child of run {run}"));
        }
        Measure("charge".to_owned())
    })
}

impl venturi::blocking::Handler<&'static Notes> for Order {
    fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::blocking::{CompleteIn, Steps};
        self.hold(Held::UntilTimeout, context, notes);
        let charge = || Ok(notes.note("charge"));
        _ = context.step("reserve", || {
            notes.note("reserve");
            self.hold(Held::InReserve, context, notes);
            if let Charge::Nested = self.1 { context.step("charge", charge) } else { Ok(0) }
        });
        self.hold(Held::AfterReserve, context, notes);
        let mut client = Client::connect(&notes.url, NoTls)?;
        let mut transaction = client.transaction()?;
        match self.1 {
            Charge::Step => _ = context.step("charge", charge),
            Charge::StepIn => _ = context.step_in(&mut transaction, "charge", |_| charge()),
            Charge::Children => _ = context.children("charge", child(notes, context.run_count())),
            Charge::Nested => {}
        }
        _ = context.step("ship", || Ok(notes.note("ship")));
        _ = context.complete_in(&mut transaction);
        transaction.commit()?;
        notes.note(format!("end of run {}", context.run_count()));
        Ok(Outcome::completed())
    }
}

impl venturi::r#async::Handler<&'static Notes> for Order {
    async fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::r#async::{CompleteIn, Steps};
        self.hold(Held::UntilTimeout, context, notes);
        let charge = || async { Ok(notes.note("charge")) };
        let reserve = || async {
            notes.note("reserve");
            self.hold(Held::InReserve, context, notes);
            if let Charge::Nested = self.1 { context.step("charge", charge).await } else { Ok(0) }
        };
        _ = context.step("reserve", reserve).await;
        self.hold(Held::AfterReserve, context, notes);
        let (mut client, connection) = tokio_postgres::connect(&notes.url, NoTls).await?;
        tokio::spawn(connection);
        let transaction = client.transaction().await?;
        match self.1 {
            Charge::Step => _ = context.step("charge", charge).await,
            Charge::StepIn => _ = context.step_in(&transaction, "charge", charge).await,
            Charge::Children => _ = context.children("charge", child(notes, context.run_count())).await,
            Charge::Nested => {}
        }
        _ = context.step("ship", async || Ok(notes.note("ship"))).await;
        _ = context.complete_in(&transaction).await;
        transaction.commit().await?;
        notes.note(format!("end of run {}", context.run_count()));
        Ok(Outcome::completed())
    }
}

/// Wants to ship while it is still charging. The first error drops the other future.
#[derive(Debug, Serialize, Deserialize)]
enum Concurrent {
    Joined,
    /// It ships within another step.
    Nested,
    /// The charge is not polled while it ships, as in a loop over a stream.
    Alternating,
    /// The charge ends with a sleep.
    Sleeps,
}

impl Task for Concurrent {
    const KIND: &'static str = "concurrent";
    type Carry = ();
}

impl venturi::r#async::Handler<&'static Notes> for Concurrent {
    async fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        use venturi::r#async::Steps;
        let notes = *notes;
        let charge = context.step("charge", || async {
            notes.note("charge");
            notes.note("held");
            spawn_blocking(|| notes.wait_for("may end")).await?;
            if let Self::Sleeps = self { context.sleep("nap", Duration::ZERO).await } else { Ok(()) }
        });
        let ship = async {
            spawn_blocking(|| notes.wait_for("go")).await?;
            let shipped = context.step("ship", async || Ok(notes.note("ship")));
            // The worker answers this after the check of the step.
            zip(shipped, async { (context.history(1).await, notes.note("may end")) }).await.0
        };
        if let Self::Alternating = self {
            let mut charge = std::pin::pin!(charge);
            or(&mut charge, async { Ok(spawn_blocking(|| notes.wait_for("held")).await?) }).await?;
            ship.await?;
            charge.await?;
        } else {
            let ship = async { if let Self::Nested = self { context.step("pack", || ship).await } else { ship.await } };
            // It goes first, so that both steps run when the job is held.
            try_zip(ship, charge).await.inspect_err(|_| _ = notes.note("end of run 1"))?;
        }
        Ok(Outcome::completed())
    }
}

impl Notes {
    pub(super) fn wait_for(&self, what: &str) {
        until(what, || self.need(what).is_ok());
    }
}

impl Fixture {
    /// Runs a worker until `stop` is cancelled. Without a token, it runs all jobs that are due.
    pub(super) fn worker(&self, timeout: Duration, stop: Option<CancellationToken>) -> std::thread::JoinHandle<()> {
        // No notification tells it what has happened to its job.
        let (front, notes, database) = (self.front, self.notes, self.schema.database().listen(false));
        std::thread::spawn(move || {
            let run = || match front {
                Front::Threads => {
                    let worker = venturi::blocking::Worker::builder(notes).register::<Order>().register::<Measure>();
                    let worker = worker.register::<Flow>();
                    let worker = worker.database(database).concurrency(1).timeout(Some(timeout)).build()?;
                    if let Some(stop) = stop { worker.run(stop).map(drop) } else { worker.drain().map(drop) }
                }
                Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
                    let worker = venturi::r#async::Worker::builder(notes).register::<Order>().register::<Measure>();
                    let worker =
                        worker.register::<Concurrent>().register::<Flow>().spawner(tokio::spawn).abort_grace(DAY);
                    let worker = worker.database(database).concurrency(1).timeout(Some(timeout)).build()?;
                    if let Some(stop) = stop {
                        worker.run(stop).await.map(drop)
                    } else {
                        worker.drain().await.map(drop)
                    }
                }),
            };
            run().expect("it ends");
        })
    }

    /// Calls `meanwhile` when the first run of the task is held. Then it stops the worker.
    fn interrupt<T: Task>(&self, task: T, timeout: Duration, meanwhile: impl FnOnce(JobId)) -> JobInfo {
        self.notes.notes.lock().expect("no panic").clear();
        let (job, stop) = (self.queue.enqueue(task).expect("enqueued").id, CancellationToken::new());
        let worker = self.worker(timeout, Some(stop.clone()));
        self.notes.wait_for("held");
        meanwhile(job);
        stop.cancel();
        self.notes.note("go");
        worker.join().expect("no panic");
        self.queue.job(job).expect("an answer").expect("it is there")
    }

    fn end_first_run(&self) {
        self.notes.note("go");
        self.notes.wait_for("end of run 1");
    }

    fn complete_elsewhere(&self, job: JobId) {
        self.worker(DAY, None).join().expect("no panic");
        assert_eq!(self.status(job).0, JobStatus::Completed);
    }

    fn effects(&self) -> Vec<String> {
        self.notes().into_iter().filter(|note| ["reserve", "charge", "ship"].contains(&note.as_str())).collect()
    }
}

#[test]
fn no_step_begins_after_a_timeout() {
    both(|fixture| {
        for charge in CHARGES {
            let job = fixture.interrupt(Order(Held::UntilTimeout, charge), Duration::from_millis(50), |job| {
                fixture.queue.pause_kind(Order::KIND).expect("an answer");
                fixture.notes.note("go");
                until("the failure", || fixture.status(job).0 != JobStatus::Claimed);
            });
            assert_eq!(
                (fixture.effects(), job.status, job.failure_count),
                (vec![], JobStatus::Pending, 1),
                "{charge:?}"
            );
            fixture.queue.cancel(job.id).expect("an answer");
            fixture.queue.resume_kind(Order::KIND).expect("an answer");
        }
    });
}

#[test]
fn no_step_begins_after_a_lost_claim_that_the_worker_has_not_noticed() {
    both(|fixture| {
        for charge in CHARGES {
            fixture.interrupt(Order(Held::AfterReserve, charge), DAY, |job| {
                let expire = format!("UPDATE {}.live SET claim_expires_at = now()", fixture.schema.name());
                fixture.client().batch_execute(&expire).expect("an answer");
                // This recovers the job, with a delay.
                fixture.worker(DAY, None).join().expect("no panic");
                fixture.pass(DAY);
                fixture.complete_elsewhere(job);
                fixture.end_first_run();
            });
            assert_eq!(fixture.effects(), ["reserve", "charge", "ship"], "{charge:?}");
        }
    });
}

#[test]
fn no_step_begins_after_a_cancel_and_the_running_one_is_stored() {
    both(|fixture| {
        for charge in CHARGES {
            let job = fixture.interrupt(Order(Held::InReserve, charge), DAY, |job| {
                assert_eq!(fixture.queue.cancel(job).expect("an answer"), CancelOutcome::Requested);
                fixture.end_first_run();
            });
            assert_eq!(fixture.effects(), ["reserve"], "{charge:?}");
            assert_eq!((job.status, job.failure_count), (JobStatus::Cancelled, 0));
            fixture.queue.requeue(job.id).expect("an answer");
            fixture.complete_elsewhere(job.id);
            assert_eq!(fixture.effects(), ["reserve", "charge", "ship"], "{charge:?}");
        }
    });
}

#[test]
fn at_shutdown_a_job_pauses_between_steps_and_resumes_at_once() {
    both(|fixture| {
        for charge in CHARGES {
            let job = fixture.interrupt(Order(Held::InReserve, charge), DAY, drop);
            assert_eq!(fixture.effects(), ["reserve"], "{charge:?}");
            assert_eq!((job.status, job.failure_count), (JobStatus::Pending, 0));
            fixture.complete_elsewhere(job.id);
            assert_eq!(fixture.effects(), ["reserve", "charge", "ship"], "{charge:?}");
        }
    });
}

#[test]
fn at_shutdown_a_running_step_finishes_with_its_nested_steps() {
    both(|fixture| {
        let job = fixture.interrupt(Order(Held::InReserve, Charge::Nested), DAY, drop);
        assert_eq!(fixture.effects(), ["reserve", "charge"]);
        fixture.complete_elsewhere(job.id);
        assert_eq!(fixture.effects(), ["reserve", "charge", "ship"]);
    });
}

#[test]
fn at_shutdown_a_permanent_error_is_still_the_last_attempt_of_its_step() {
    both(|fixture| {
        let job = fixture.interrupt(Flow(vec![Op::Decline, step("undo")]), DAY, drop);
        assert_eq!(job.status, JobStatus::Pending);
        fixture.complete_elsewhere(job.id);
        assert_eq!(fixture.notes(), ["held", "go", "undo"]);
    });
}

#[test]
fn the_pause_at_shutdown_drops_no_concurrent_step() {
    let fixture = Fixture::new(Front::Futures);
    let job = fixture.interrupt(Concurrent::Joined, DAY, drop);
    assert_eq!(fixture.effects(), ["charge"]);
    fixture.complete_elsewhere(job.id);
    assert_eq!(fixture.effects(), ["charge", "ship"]);
}

#[test]
fn a_cancel_drops_no_concurrent_step() {
    let fixture = Fixture::new(Front::Futures);
    for task in [Concurrent::Joined, Concurrent::Nested] {
        let job = fixture.interrupt(task, DAY, |job| {
            fixture.queue.cancel(job).expect("an answer");
            fixture.end_first_run();
        });
        assert_eq!((fixture.effects(), job.status), (vec!["charge".to_owned()], JobStatus::Cancelled));
        fixture.queue.requeue(job.id).expect("an answer");
        fixture.complete_elsewhere(job.id);
        assert_eq!(fixture.effects(), ["charge", "ship"]);
    }
}

#[test]
fn a_refused_step_and_a_wait_within_another_step_do_not_wait_for_each_other() {
    let fixture = Fixture::new(Front::Futures);
    let job = fixture.interrupt(Concurrent::Sleeps, DAY, |job| {
        fixture.queue.cancel(job).expect("an answer");
        fixture.end_first_run();
    });
    assert_eq!((fixture.effects(), job.status), (vec!["charge".to_owned()], JobStatus::Cancelled));
}

#[test]
fn at_shutdown_a_step_begins_if_a_running_one_cannot_finish_without_it() {
    let fixture = Fixture::new(Front::Futures);
    let job = fixture.interrupt(Concurrent::Alternating, DAY, drop);
    assert_eq!(fixture.effects(), ["charge", "ship"]);
    assert_eq!(job.status, JobStatus::Completed);
}
