//! Workflows in a database that was restored or moved, or that has lost its last commits.

use venturi::{Error, ErrorKind, Limits, Submit};

use super::flow::{Flow, Op, step};
use super::*;

use JournalEvent::{Completed, Paused, Retried};

/// Logical replication copies rows, but no sequences.
const FORGET_SEQUENCES: &str = "ALTER SEQUENCE job_id RESTART; ALTER TABLE journal ALTER id RESTART";

fn order(customer: &str) -> Vec<Op> {
    vec![step("charge"), Op::Nap(DAY), step("ship"), Op::Careless(customer.to_owned())]
}

impl Fixture {
    fn finish_order(&self, customer: &str) -> JobId {
        let job = self.start(&order(customer));
        self.work();
        self.pass(DAY);
        self.work();
        assert_eq!(self.take_notes(), ["charge", "ship", customer]);
        job
    }

    /// The error of a worker that starts now.
    fn refusal_of_worker(&self, database: Database) -> Error {
        let drained = match self.front {
            Front::Threads => {
                let worker = venturi::blocking::Worker::builder(self.notes).register::<Flow>();
                worker.database(database).build().and_then(venturi::blocking::Worker::drain)
            }
            Front::Futures => futures_lite::future::block_on(async {
                venturi::r#async::Worker::builder(self.notes)
                    .register::<Flow>()
                    .database(database)
                    .build()?
                    .drain()
                    .await
            }),
        };
        drained.expect_err("the worker refuses")
    }

    /// The error of an enqueue over a new connection.
    fn refusal_of_queue(&self, database: &Database) -> Error {
        let task = Flow(Vec::new());
        let enqueued = match self.front {
            Front::Threads => venturi::blocking::Queue::lazy(database).enqueue(task),
            Front::Futures => futures_lite::future::block_on(venturi::r#async::Queue::lazy(database).enqueue(task)),
        };
        enqueued.expect_err("the queue refuses")
    }

    fn assert_all_refuse(&self, code: &str) {
        let database = self.schema.database();
        let command = format!("SELECT * FROM \"{}\".repair()", self.schema.name());
        for error in [self.refusal_of_queue(&database), self.refusal_of_worker(database.clone())] {
            assert_eq!(error.kind(), ErrorKind::SchemaDamaged, "{error}");
            assert!(error.to_string().contains(&command), "{error}");
        }
        assert!(self.findings(&database).contains(&code), "{code}");
    }

    fn findings(&self, database: &Database) -> Vec<&'static str> {
        let findings = venturi::blocking::Queue::connect(database).and_then(|queue| queue.doctor());
        findings.expect("the doctor still answers").iter().map(|finding| finding.code).collect()
    }

    fn enqueue_by_sql(&self, ops: &[Op], more: &str) -> String {
        let payload = serde_json::to_string(ops).expect("JSON");
        self.value(&format!("SELECT enqueue('flow', $json${payload}$json${more})"))
    }
}

#[test]
fn nothing_is_enqueued_or_claimed_until_forgotten_sequences_are_repaired() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    both(|fixture| {
        fixture.finish_order("ada");
        fixture.finish_order("eve");
        fixture.value(FORGET_SEQUENCES);
        fixture.assert_all_refuse("sequence_behind");
        let queue = venturi::blocking::Queue::lazy(&fixture.schema.database());
        assert!(queue.enqueue(Flow(Vec::new())).is_err());
        assert_eq!(fixture.value("SELECT count(*) FROM repair()"), "0");
        assert_eq!(queue.enqueue(Flow(Vec::new())).expect("the same queue goes on").id.get(), 3);
        fixture.finish_order("bob");
    });
}

#[test]
fn a_repair_gives_out_no_id_whose_output_is_still_there() {
    let fixture = Fixture::new(Front::Threads);
    fixture
        .value("INSERT INTO output (job_id, run_no, last_no, check_at) VALUES (41, 0, 0, now() + interval '1 hour')");
    fixture.value("SELECT count(*) FROM repair()");
    assert_eq!(fixture.start(&[]).get(), 42);
}

#[test]
fn a_sequence_that_was_restarted_behind_the_last_id_is_accepted() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    let fixture = Fixture::new(Front::Threads);
    fixture.finish_order("ada");
    fixture.value("ALTER SEQUENCE job_id RESTART WITH 2");
    assert_eq!(fixture.finish_order("bob").get(), 2);
    fixture.value("ALTER TABLE journal ALTER id RESTART");
    fixture.assert_all_refuse("sequence_behind");
}

#[test]
fn a_job_that_sql_has_enqueued_with_a_used_id_gets_a_new_one_and_its_own_steps() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    both(|fixture| {
        let ada = fixture.finish_order("ada");
        let history = || fixture.value(&format!("SELECT count(*) FROM journal WHERE job_id = {ada}"));
        let before = history();
        fixture.value("ALTER SEQUENCE job_id RESTART");
        // The payload is too large for the job's own row.
        let bob = "bob".repeat(500);
        let ops = [&[Op::Await("paid".to_owned())][..], &order(&bob)].concat();
        assert_eq!(fixture.enqueue_by_sql(&ops, ", once_key => 'bob', once_for => 1e6"), ada.to_string());
        let signal = "SELECT signal_key('flow', 'bob', 'paid', '7')";
        let error = fixture.session().batch_execute(signal).expect_err("it would meet the signals of the finished job");
        assert!(error.as_db_error().is_some_and(|it| it.message().contains("repair()")), "{error:?}");
        // The sequence has caught up by now.
        fixture.assert_all_refuse("id_reused");

        assert_eq!(fixture.value("SELECT format('%s to %s', old_id, new_id) FROM repair()"), "1 to 2");
        assert_eq!(fixture.value(signal), "sent");
        assert_eq!(fixture.work(), [Paused]);
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.take_notes(), ["Some(7)", "charge", "Some(7)", "ship", &bob]);
        assert_eq!(fixture.value("SELECT job_id FROM once WHERE key = 'bob'"), "2");
        assert_eq!((history(), fixture.status(ada).0), (before, JobStatus::Completed));
    });
}

#[test]
fn workers_queues_and_the_doctor_name_a_replication_role_that_switches_triggers_off() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    both(|fixture| {
        let replica = fixture.database_with("options=-c%20session_replication_role%3Dreplica");
        for error in [fixture.refusal_of_queue(&replica), fixture.refusal_of_worker(replica.clone())] {
            assert_eq!(error.kind(), ErrorKind::Config, "{error}");
            assert!(error.to_string().contains("session_replication_role"), "{error}");
        }
        assert!(fixture.findings(&replica).contains(&"replication_role"));
    });
}

#[test]
fn repair_makes_up_for_the_triggers_that_did_not_fire() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    let fixture = Fixture::new(Front::Threads);
    let waits = fixture.start(&[Op::Await("paid".to_owned())]);
    assert_eq!(fixture.work(), [Paused]);
    fixture.value(&format!(
        "SET session_replication_role = replica;
         SELECT signal({waits}, 'paid', '7'), enqueue('flow', '[]', lane => 'ada'), enqueue('measure', '\"x\"');
         INSERT INTO limits (kind, in_all) VALUES ('measure', 0)"
    ));
    fixture.value("SELECT repair()");
    assert_eq!(fixture.work(), [Completed, Completed]);
    assert_eq!(fixture.value("SELECT kind FROM live"), "measure");
}

/// Copies the rows as `pg_restore --data-only` does, with all triggers in place. A parallel restore has no order.
fn restore_rows(from: &Fixture, to: &Fixture, order: &str) {
    let tables = from.value(&format!(
        "SELECT string_agg(tablename, ' ' ORDER BY tablename {order}) FROM pg_tables
         WHERE schemaname = current_schema() AND tablename NOT IN ('migration', 'effect')"
    ));
    let (source, mut session) = (from.schema.name(), to.session());
    session.batch_execute("SET check_function_bodies = false").expect("as in a dump");
    for table in tables.split(' ') {
        let copy = format!("INSERT INTO {table} OVERRIDING SYSTEM VALUE TABLE {source}.{table}");
        session.batch_execute(&copy).unwrap_or_else(|error| panic!("{table}: {error:?}"));
    }
    // A further change only makes a claim check its lane, and a further late key its place in an
    // index.
    for table in tables.split(' ').filter(|table| !["lane_change", "late_key", "late_dedup"].contains(table)) {
        let rows = format!("SELECT string_agg(t::text, E'\\n' ORDER BY t::text) FROM {table} t");
        assert_eq!(to.value(&rows), from.value(&rows), "{table}, in the order {order}");
    }
    to.value("SELECT repair()");
}

#[test]
fn a_restore_of_data_alone_changes_no_row_and_a_paid_order_ships() {
    test_support::not_on_citus!("it restarts a sequence or switches triggers off");
    let source = Fixture::new(Front::Threads);
    let paid = source.start(&[Op::Await("paid".to_owned()), Op::Nap(3 * DAY), step("ship")]);
    source.start(&[Op::Spawn(vec![Flow(Vec::new())])]);
    source.value(
        "INSERT INTO policy (kind, delays, least_delay, jitter, follow_up, on_cancel) VALUES ('measure', '{1}', 1, 0, 'sorry', false);
         INSERT INTO schedule (name, kind, times) VALUES ('nightly', 'report', '0 3 * * *');
         UPDATE schedule SET next_at = now();
         INSERT INTO kind_state (kind, names) VALUES ('new', '{new,old}'), ('old', '{new,old}');
         INSERT INTO limits (kind, declared, in_all) VALUES ('new', true, 2), ('old', true, 2)",
    );
    source.queue.set_limits("flow", None, Limits::none().per_lane(1)).expect("limits");
    source.queue.enqueue(Submit::new(Measure(String::new())).lane("ada")).expect("a job that dies");
    source.work();
    source.signal(paid, "paid", 7);
    source.work();
    source.pass(2 * DAY);
    source.take_notes();
    for (front, order) in [(Front::Threads, "ASC"), (Front::Futures, "DESC")] {
        let target = Fixture::new(front);
        restore_rows(&source, &target, order);
        target.pass(DAY);
        assert_eq!(target.work(), [Completed]);
        assert_eq!(target.take_notes(), ["Some(7)", "ship"]);
    }
}

#[test]
fn a_job_does_not_complete_without_a_transactional_step_that_the_server_has_lost() {
    for end in [step("last"), Op::CompleteIn] {
        for front in fronts() {
            let fixture = Fixture::new(front);
            // The second step finds that the first is committed. Only afterwards is that commit lost.
            let job = fixture.start(&[Op::Forget, step("second"), Op::Stall, end.clone()]);
            // From its second run on, `Forget` commits.
            fixture.value("UPDATE live SET run_count = 1");
            let worker = fixture.worker(DAY, None);
            fixture.notes.wait_for("held");
            fixture.value("DELETE FROM journal");
            fixture.notes.note("go");
            worker.join().expect("no panic");
            assert_eq!(fixture.status(job).0, JobStatus::Completed);
            assert_eq!(fixture.notes().iter().filter(|note| *note == "effect").count(), 2);
        }
    }
}

/// A trigger deletes the children and their step at the first commit that passes `when`, as a failover would.
fn lose_children_once(fixture: &Fixture, when: &str) {
    fixture.value(&format!(
        "CREATE FUNCTION lose_children() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$ BEGIN
           IF nextval('effect_id_seq') = 1 THEN
             DELETE FROM live WHERE parent IS NOT NULL;
             DELETE FROM journal WHERE event = 15;
           END IF;
           RETURN NULL;
         END $$;
         CREATE CONSTRAINT TRIGGER lose_children AFTER INSERT ON journal DEFERRABLE INITIALLY DEFERRED
           FOR EACH ROW WHEN ({when}) EXECUTE FUNCTION lose_children()"
    ));
}

#[test]
fn a_job_enqueues_its_children_again_if_the_server_has_lost_them() {
    test_support::not_on_citus!("it creates a trigger");
    // Right after they were stored, and with the pause.
    for when in ["NEW.event = 15", "NEW.event = 7"] {
        for front in fronts() {
            let fixture = Fixture::new(front);
            lose_children_once(&fixture, when);
            fixture.start(&[Op::Spawn(vec![Flow(vec![step("child")])])]);
            assert_eq!(fixture.work(), [Paused, Paused, Completed, Completed], "{when}");
            assert_eq!(fixture.take_notes(), ["child", "completed"]);
        }
    }
}

#[test]
fn a_race_that_finds_its_new_children_lost_is_retried() {
    test_support::not_on_citus!("it creates a trigger");
    both(|fixture| {
        lose_children_once(fixture, "NEW.event = 15");
        fixture.start(&[Op::Race(vec![Flow(vec![step("child")])], true)]);
        assert_eq!(fixture.work(), [Retried, Paused, Completed, Completed]);
    });
}

#[test]
fn no_step_builds_on_one_that_the_server_has_lost() {
    both(|fixture| {
        for first in [step("debit"), Op::Repeat(0)] {
            // The step is lost before the next one begins, or during its work.
            for next in [&[Op::Stall, step("ship")][..], &[Op::Stall, Op::Hold], &[Op::Decline]] {
                let job = fixture.start(&[std::slice::from_ref(&first), next].concat());
                fixture.beside_worker(1, || {
                    fixture.notes.wait_for("held");
                    fixture.value(&format!("DELETE FROM journal WHERE job_id = {job}"));
                    fixture.notes.note("go");
                    fixture.wait_until(job, |job| job.status == JobStatus::Completed);
                });
                let first_step =
                    format!("SELECT note FROM journal WHERE job_id = {job} AND event = 13 ORDER BY id LIMIT 1");
                assert_eq!((fixture.value(&first_step).as_str(), fixture.job(job).run_count), ("debit", 2));
                fixture.take_notes();
            }
        }
    });
}
