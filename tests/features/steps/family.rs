//! A cancel reaches the whole family, and a parent's answer about its children stays.
#![expect(clippy::disallowed_methods, reason = "the tests run workers on threads")]

use test_support::wait::until;
use venturi::{CancellationToken, WaitsFor};

use super::flow::{Flow, Op, step};
use super::*;

fn spawn(children: &[&[Op]]) -> Op {
    Op::Spawn(children.iter().map(|ops| Flow(ops.to_vec())).collect())
}

fn die_until(what: &str) -> Op {
    Op::DieUntil(what.to_owned())
}

impl Fixture {
    /// Runs a worker that only notifications wake.
    pub(super) fn beside_worker(&self, slots: usize, meanwhile: impl FnOnce()) {
        let (front, notes, database, stop) = (self.front, self.notes, self.schema.database(), CancellationToken::new());
        let token = stop.clone();
        let worker = std::thread::spawn(move || match front {
            Front::Threads => {
                let worker = venturi::blocking::Worker::builder(notes).register::<Flow>().concurrency(slots);
                worker.poll_max(DAY).database(database).build()?.run(token)
            }
            Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
                let worker = venturi::r#async::Worker::builder(notes).register::<Flow>().concurrency(slots);
                worker.spawner(tokio::spawn).poll_max(DAY).database(database).build()?.run(token).await
            }),
        });
        meanwhile();
        stop.cancel();
        worker.join().expect("no panic").expect("a report");
    }

    pub(super) fn wait_until(&self, job: JobId, is_true: impl Fn(&JobInfo) -> bool) {
        until("a job", || is_true(&self.job(job)));
    }

    /// The first one that it has enqueued.
    fn child_of(&self, parent: JobId) -> JobId {
        self.queue.jobs(JobFilter::new().parent(parent)).expect("a page").jobs.last().expect("a child").id
    }

    pub(super) fn statuses(&self) -> String {
        self.value("SELECT string_agg(status, ' ' ORDER BY id) FROM jobs")
    }
}

#[test]
fn a_cancel_reaches_a_locked_child_after_its_caller_is_gone() {
    both(|fixture| {
        let parent = fixture.start(&[spawn(&[&[spawn(&[&[Op::Nap(DAY)]]), step("charge")], &[Op::Nap(DAY)]])]);
        fixture.work();
        let mut holder = fixture.session();
        holder
            .batch_execute(&format!("BEGIN; SELECT FROM live WHERE id = {} FOR UPDATE", fixture.child_of(parent)))
            .expect("a lock");
        let caller = venturi::blocking::Queue::connect(&fixture.schema.database()).expect("a queue");
        assert_eq!(caller.cancel(parent).expect("an answer"), CancelOutcome::Cancelled);
        drop(caller);
        assert_eq!(fixture.statuses(), "cancelled pending cancelled cancelled");
        holder.batch_execute("ROLLBACK").expect("a release");
        fixture.work();
        assert_eq!((fixture.statuses(), fixture.take_notes()), (["cancelled"; 4].join(" "), vec![]));
    });
}

#[test]
fn a_cancel_of_pending_jobs_reaches_a_child_in_the_transaction_of_a_step() {
    both(|fixture| {
        let parent = fixture.start(&[spawn(&[&[Op::Hold, step("charge")]])]);
        fixture.beside_worker(2, || {
            fixture.notes.wait_for("effect");
            fixture.wait_until(parent, |job| job.waits_for == Some(WaitsFor::Children));
            until("the lock", || {
                fixture.value("SELECT count(*) FROM (SELECT FROM live FOR UPDATE SKIP LOCKED) l") == "1"
            });
            let done = fixture.queue.cancel_all(JobFilter::new().status(JobStatus::Pending)).expect("an answer");
            assert_eq!((done.cancelled, done.requested, done.skipped), (1, 1, 0));
            fixture.notes.note("go");
            fixture.wait_until(fixture.child_of(parent), |job| job.status.is_finished());
        });
        assert_eq!(
            (fixture.statuses(), fixture.take_notes()),
            ("cancelled cancelled".to_owned(), names(["effect", "go"]).into())
        );
    });
}

#[test]
fn a_cancel_reaches_the_children_of_a_child_that_has_ended() {
    both(|fixture| {
        let race = Op::Race(vec![Flow(vec![Op::Nap(DAY)])], false);
        let parent = fixture.start(&[spawn(&[&[race], &[Op::Nap(DAY)]])]);
        fixture.work();
        fixture.signal(fixture.child_of(parent), "yes", 1);
        fixture.work();
        fixture.queue.cancel(parent).expect("an answer");
        assert_eq!(fixture.statuses(), "cancelled completed cancelled cancelled");
    });
}

#[test]
fn a_cancel_that_waits_for_children_being_stored_reaches_them() {
    test_support::not_on_citus!("it expects that IDs begin with 1");
    let fixture = Fixture::new(Front::Threads);
    let parent = fixture.start(&[]);
    let claim = "UPDATE live SET state = 2, run_count = 1, claimed_by = 'w', claim_expires_at = 'infinity'";
    let entry = |name| {
        format!(
            "INSERT INTO journal (job_id, run_no, event, note, attachment) VALUES ({parent}, 1, 15, '{name}', '[0,9,1]')"
        )
    };
    let mut worker = fixture.session();
    let child = format!("INSERT INTO live (kind, payload, parent) VALUES ('flow', '[]', {parent})");
    worker.batch_execute(&format!("{claim}; COMMIT; BEGIN; {}; {child}", entry("a"))).expect("an answer");
    assert_eq!(fixture.queue.cancel_all(JobFilter::new()).expect("an answer").skipped, 1);
    worker.batch_execute("COMMIT").expect("an answer");
    assert_eq!(fixture.queue.cancel(parent).expect("an answer"), CancelOutcome::Requested);
    assert_eq!(fixture.statuses(), "claimed cancelled");
    assert_eq!(worker.execute(&entry("b"), &[]).expect("an answer"), 0, "later children are refused");
}

#[test]
fn the_answer_about_children_stays_once_a_later_step_or_wait_is_stored() {
    both(|fixture| {
        for later in [vec![step("refund"), die_until("repaired")], vec![Op::Nap(DAY)]] {
            let parent = fixture.start(&[&[spawn(&[&[die_until("repaired")], &[]])], &*later].concat());
            fixture.work();
            fixture.notes.note("repaired");
            fixture.queue.requeue_all(JobFilter::new().parent(parent)).expect("an answer");
            fixture.work();
            assert_eq!(fixture.job(fixture.child_of(parent)).status, JobStatus::Completed);
            fixture.queue.delete_all(JobFilter::new().parent(parent).status(JobStatus::Completed)).expect("an answer");
            fixture.queue.requeue(parent).expect("an answer");
            fixture.pass(DAY);
            assert_eq!(fixture.work(), [JournalEvent::Completed]);
            let answers: Vec<_> = fixture.notes().into_iter().filter(|it| it.starts_with('#')).collect();
            assert!(matches!(&*answers, [first, replay] if first == replay), "{answers:#?}");
            assert_eq!(fixture.take_notes().last().map(String::as_str), Some("dead completed"));
        }
    });
}

#[test]
fn retention_keeps_the_children_of_a_dead_parent_for_its_repair() {
    both(|fixture| {
        let parent = fixture.start(&[spawn(&[&[die_until("repaired")], &[]]), die_until("repaired")]);
        fixture.work();
        assert_eq!(fixture.queue.cleanup(Cleanup::new().completed(Duration::ZERO)).expect("an answer").total(), 0);
        fixture.notes.note("repaired");
        for job in [fixture.child_of(parent), parent] {
            fixture.queue.requeue(job).expect("an answer");
        }
        fixture.work();
        assert_eq!(fixture.take_notes(), ["dead completed", "repaired", "completed completed"]);
        assert_eq!(fixture.queue.cleanup(Cleanup::new().completed(Duration::ZERO)).expect("an answer").total(), 3);
    });
}

#[test]
fn children_that_have_won_stay_the_winner_and_can_be_repaired_until_a_later_wait() {
    both(|fixture| {
        let child = Flow(vec![die_until("repaired"), Op::Nap(2 * DAY)]);
        let parent = fixture.start(&[Op::Race(vec![child], false), die_until("repaired"), Op::Nap(DAY)]);
        fixture.work();
        fixture.notes.note("repaired");
        fixture.queue.requeue_all(JobFilter::new()).expect("an answer");
        fixture.signal(parent, "yes", 1);
        fixture.work();
        assert_eq!(fixture.job(parent).waits().collect::<Vec<_>>(), [(WaitsFor::Children, "spawn")]);
        fixture.pass(3 * DAY);
        fixture.work();
        fixture.queue.delete_all(JobFilter::new().parent(parent).status(JobStatus::Completed)).expect("an answer");
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [JournalEvent::Completed]);
        assert_eq!(fixture.take_notes(), ["dead", "repaired", "completed", "completed"]);
    });
}

#[test]
fn an_answer_of_several_pages_is_replayed_whole() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let fixture = Fixture::new(Front::Threads);
    fixture.start(&[Op::Spawn(vec![Flow(vec![]); 40]), Op::Nap(DAY)]);
    let enlarge = "CREATE FUNCTION enlarge() RETURNS trigger LANGUAGE plpgsql AS $$ \
                   BEGIN NEW.attachment := to_json(repeat(NEW.id::text, 30000)); RETURN NEW; END $$; \
                   CREATE TRIGGER enlarge BEFORE INSERT ON finished FOR EACH ROW EXECUTE FUNCTION enlarge()";
    fixture.value(enlarge);
    fixture.work();
    assert_eq!(fixture.value("SELECT count(*) FROM journal WHERE note ^@ 'spawn (ends'"), "3");
    fixture.pass(DAY);
    assert_eq!(fixture.work(), [JournalEvent::Completed]);
    let answers: Vec<_> = fixture.notes().into_iter().filter(|it| it.starts_with('#')).collect();
    assert!(matches!(&*answers, [first, replay] if first == replay));
}

/// A job with a grandchild that sleeps, and so many other children.
fn large_family(fixture: &Fixture, children: usize) -> JobId {
    let parent = fixture.start(&[spawn(&[&[spawn(&[&[Op::Nap(DAY)]])]])]);
    fixture.work();
    fixture.value(&format!(
        "INSERT INTO live (kind, payload, parent) SELECT 'other', '0', {parent} FROM generate_series(1, {children})"
    ));
    parent
}

#[test]
fn workers_cancel_the_rest_of_a_very_large_family() {
    let fixture = Fixture::new(Front::Threads);
    fixture.queue.cancel(large_family(&fixture, 20_010)).expect("an answer");
    assert_eq!(fixture.value("SELECT count(*) BETWEEN 11 AND 19912 FROM live"), "t");
    fixture.work();
    assert_eq!(fixture.value("SELECT count(*) FROM live"), "0");
}

#[test]
fn a_family_is_cancelled_in_parts_if_the_server_is_too_slow_for_all_of_it() {
    test_support::not_on_citus!("it creates a trigger");
    for is_deep in [false, true] {
        let fixture = Fixture::new(Front::Futures);
        let parent = if is_deep {
            fixture.start(&[(0..4).fold(Op::Nap(DAY), |child, _| spawn(&[&[child]]))])
        } else {
            large_family(&fixture, 400)
        };
        fixture.work();
        fixture.value(
            "CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(3); RETURN NEW; END $$",
        );
        fixture.value(&format!(
            "CREATE TRIGGER linger BEFORE INSERT ON finished FOR EACH ROW \
             WHEN (NEW.parent > 0 AND ({is_deep} OR NEW.id % 100 = 50)) EXECUTE FUNCTION linger()"
        ));
        fixture.queue.cancel(parent).expect("an answer");
        assert_eq!(fixture.value("SELECT count(*) FROM live"), if is_deep { "3" } else { "302" });
        fixture.work();
        assert_eq!(fixture.value("SELECT count(*) FROM live"), "0");
    }
}
