//! Background work that meets a lock of another session stops no other job.
#![expect(clippy::disallowed_methods, reason = "the tests run workers on threads")]

use test_support::wait::until;
use venturi::{CancellationToken, Context, Limits, Schedule};

use super::*;

#[derive(Debug, Serialize, Deserialize)]
struct Limited;

impl Task for Limited {
    const KIND: &'static str = "limited";
    type Carry = ();

    fn limits() -> Limits {
        Limits::none().in_all(1)
    }
}

impl venturi::blocking::Handler<&'static Notes> for Limited {
    fn handle(&self, _: &mut Context<()>, _: &&'static Notes) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}

impl Fixture {
    /// Starts a worker while another session has this lock. `meanwhile` gets a function that releases it.
    fn under_lock(&self, lock: &str, meanwhile: impl FnOnce(&mut dyn FnMut())) {
        let mut holder = self.client();
        holder.batch_execute(&format!("SET search_path = {}; BEGIN; {lock}", self.schema.name())).expect("a lock");
        let (front, notes, database, stop) = (self.front, self.notes, self.schema.database(), CancellationToken::new());
        let (token, schedule) = (stop.clone(), Schedule::every("daily", DAY).expect("an interval").of(Limited));
        let worker = std::thread::spawn(move || match front {
            Front::Threads => {
                let worker = venturi::blocking::Worker::builder(notes).register::<Plan>().register::<Measure>();
                worker.register::<Limited>().schedule(schedule).database(database).build()?.run(token)
            }
            Front::Futures => {
                let worker = venturi::r#async::Worker::builder(notes).register::<Plan>().register::<Measure>();
                smol::block_on(
                    worker.register_blocking::<Limited>().schedule(schedule).database(database).build()?.run(token),
                )
            }
        });
        meanwhile(&mut || holder.batch_execute("ROLLBACK").expect("a release"));
        stop.cancel();
        worker.join().expect("no panic").expect("a report");
    }

    fn wait_for_end(&self, job: JobId) {
        until("the end of a job", || self.status(job).0 == JobStatus::Completed);
    }

    fn enqueue_parent(&self) -> JobId {
        self.enqueue(&[Children(vec!["child".to_owned()])])
    }
}

#[test]
fn a_locked_parent_holds_up_no_other_parent_and_resumes_after_the_lock() {
    both(|fixture| {
        fixture.queue.pause_kind(Measure::KIND).expect("an answer");
        let [locked, free] = [fixture.enqueue_parent(), fixture.enqueue_parent()];
        fixture.work();
        fixture.queue.resume_kind(Measure::KIND).expect("an answer");
        fixture.under_lock(&format!("SELECT FROM live WHERE id = {} FOR UPDATE", locked.get()), |release| {
            fixture.wait_for_end(free);
            fixture.wait_for_end(fixture.enqueue_parent());
            assert_eq!(fixture.status(locked).0, JobStatus::Pending);
            release();
            fixture.wait_for_end(locked);
        });
    });
}

#[test]
fn locked_limits_and_schedules_hold_up_only_what_needs_them() {
    test_support::not_on_citus!("it takes a lock on the coordinator that the node doesn't see");
    both(|fixture| {
        let limited = fixture.queue.enqueue(Limited).expect("enqueued").id;
        fixture.under_lock("LOCK limits, schedule, throughput, once IN SHARE MODE", |release| {
            fixture.wait_for_end(fixture.enqueue_parent());
            assert_eq!(fixture.status(limited).0, JobStatus::Pending, "its limit is not stored yet");
            release();
            fixture.wait_for_end(limited);
            until("the schedule", || fixture.queue.schedules().expect("an answer").len() == 1);
        });
    });
}

#[test]
fn limits_that_fail_at_their_commit_hold_up_no_other_kind() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    both(|fixture| {
        let fail = "CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$; \
                    CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON limits INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail(); \
                    COMMIT";
        fixture.under_lock(fail, |_| fixture.wait_for_end(fixture.enqueue_parent()));
    });
}

#[test]
fn a_whole_page_of_locked_schedules_hides_no_other() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    both(|fixture| {
        let every_second =
            |name: String| Schedule::every(name, Duration::from_secs(1)).expect("an interval").of(Limited);
        (0..=100).for_each(|nth| fixture.queue.set_schedule(&every_second(format!("{nth:03}"))).expect("stored"));
        let lock = "UPDATE schedule SET next_at = now() - interval '1 minute' + name::int * interval '1 ms'; COMMIT; \
                    BEGIN; SELECT FROM schedule WHERE name < '100' FOR UPDATE";
        fixture.under_lock(lock, |_| {
            until("a job", || !fixture.queue.jobs(JobFilter::new()).expect("a page").jobs.is_empty())
        });
    });
}
