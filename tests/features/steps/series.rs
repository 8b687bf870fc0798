//! Pushed signals. The job gets each one once, in order.

use test_support::wait::until;
use venturi::JournalEvent::{Completed, Paused, Retried};
use venturi::{ErrorKind, Submit};

use super::flow::{Flow, Op, message};
use super::*;

fn numbers(range: std::ops::RangeInclusive<i32>) -> Vec<String> {
    range.map(|number| number.to_string()).collect()
}

impl Fixture {
    fn unread(&self, job: JobId) -> Vec<String> {
        let signals = self.queue.unread_signals(job).expect("an answer");
        signals.iter().map(|it| format!("{} {}", it.name, it.value::<serde_json::Value>().expect("JSON"))).collect()
    }
}

#[test]
fn each_signal_of_a_series_comes_once_and_in_order_and_an_id_makes_a_repetition_harmless() {
    both(|fixture| {
        let job = fixture.start(&[Op::Chat]);
        assert_eq!(fixture.push(job, "message", 1, Some("a")), SignalOutcome::Sent);
        assert_eq!(fixture.push(job, "message", 2, None), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], numbers(1..=2)));
        assert_eq!(Vec::from_iter(fixture.job(job).waits()).first(), Some(&(venturi::WaitsFor::Signal, "message")));
        assert_eq!(fixture.push(job, "message", 1, Some("a")), SignalOutcome::NotNeeded);
        assert_eq!(fixture.work(), []);
        assert_eq!(fixture.value(&format!("SELECT push_signal({job}, 'message', '3', id => 'b')")), "sent");
        assert_eq!(fixture.value(&format!("SELECT push_signal({job}, 'message', '3', 'b')")), "not needed");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], numbers(3..=3)));
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec![]));
    });
}

#[test]
fn a_loop_over_first_of_gets_each_pushed_payment() {
    both(|fixture| {
        let task = Submit::new(Flow(vec![Op::Collect(126)])).once("order-7", DAY);
        fixture.queue.enqueue(task).expect("enqueued");
        for end in [Paused, Paused, Completed] {
            assert_eq!(fixture.value("SELECT push_signal_key('flow', 'order-7', 'paid', '42')"), "sent");
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![end], vec!["book 42".to_owned()]));
        }
    });
}

#[test]
fn a_signal_after_a_timeout_stays_for_the_next_wait() {
    both(|fixture| {
        for first in [message("first"), Op::Await("message".to_owned())] {
            let job = fixture.start(&[first, message("second"), message("third")]);
            fixture.work();
            fixture.pass(2 * DAY);
            fixture.push(job, "message", 1, None);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], names(["None", "Some(1)"]).to_vec()));
            fixture.push(job, "message", 2, None);
            assert_eq!(fixture.work(), [Completed]);
            assert_eq!(fixture.take_notes(), ["None", "Some(1)", "Some(2)"]);
        }
    });
}

#[test]
fn a_wait_in_a_stored_step_does_not_shift_the_later_ones() {
    both(|fixture| {
        let job = fixture.start(&[Op::NestedMessage, message("second"), Op::Await("message".to_owned())]);
        for message in 1..=3 {
            fixture.push(job, "message", message, None);
            fixture.work();
        }
        assert_eq!(fixture.take_notes()[3..], ["Some(1)", "Some(2)", "Some(3)"]);
    });
}

#[test]
fn no_message_is_answered_twice_after_an_earlier_wait_is_removed() {
    both(|fixture| {
        let job = fixture.start(&[message("greeting"), Op::Chat]);
        for message in 1..=2 {
            fixture.push(job, "message", message, None);
        }
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], names(["Some(1)", "2"]).to_vec()));
        fixture.deploy(job, &[Op::Chat]);
        fixture.push(job, "message", 3, None);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], numbers(3..=3)));
    });
}

#[test]
fn a_pushed_signal_that_cannot_be_read_keeps_its_position() {
    both(|fixture| {
        let job = fixture.start(&[Op::Chat]);
        fixture.push(job, "message", "one", None);
        fixture.push(job, "message", 2, None);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Retried], vec![]));
        assert_eq!(fixture.unread(job), ["message \"one\"", "message 2"]);
    });
}

#[test]
fn a_job_that_has_ended_shows_its_unread_signals() {
    both(|fixture| {
        let job = fixture.start(&[Op::Await("yes".to_owned()), Op::Chat]);
        for value in [1, 2] {
            fixture.signal(job, "yes", value);
        }
        fixture.signal(job, "yse", 3);
        for message in [7, 0, 8, 9] {
            fixture.push(job, "message", message, None);
        }
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.unread(job), ["yse 3", "message 8", "message 9"]);
        let spans = fixture.queue.timeline(job, None).expect("a timeline").spans;
        assert!(spans.iter().any(|it| it.to_string() == "signal \"message (signal 4)\""), "{spans:?}");
    });
}

#[test]
fn concurrent_senders_lose_no_signal_and_keep_their_own_order() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start(&[Op::Chat]);
    std::thread::scope(|scope| {
        for sender in 1..=4 {
            let mut client = fixture.client();
            let queue = &fixture.queue;
            scope.spawn(move || {
                for nth in 1..=10 {
                    let mut transaction = client.transaction().expect("a transaction");
                    let sent = queue.push_signal_with(&mut transaction, job, "message", &(sender * 100 + nth), None);
                    assert_eq!(sent.expect("an answer"), SignalOutcome::Sent);
                    if nth % 5 == 0 { transaction.rollback() } else { transaction.commit() }.expect("an answer");
                }
            });
        }
    });
    fixture.work();
    let mut read = fixture.take_notes();
    read.sort_by_key(|message| message[..1].to_owned());
    let sent = (1..=4).flat_map(|sender| [1, 2, 3, 4, 6, 7, 8, 9].map(|nth| (sender * 100 + nth).to_string()));
    assert_eq!(read, sent.collect::<Vec<_>>());
}

#[test]
fn a_bad_id_is_refused_with_its_cause() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start(&[]);
    for id in [String::new(), "x".repeat(201), "a\nb".to_owned()] {
        let error = fixture.queue.push_signal(job, "message", &1, Some(&id)).expect_err("it is refused");
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains("the ID of the signal"), "{error}");
        let sql = format!("SELECT push_signal({job}, 'message', '1', $1)");
        let error = fixture.session().execute(&sql, &[&id]).expect_err("it is refused");
        assert!(error.as_db_error().is_some_and(|it| it.message().contains("the ID of the signal")), "{error:?}");
    }
}

/// The rows and index entries of the journal that the server reads for one run of a chat that has had so many messages, and for a
/// run that takes them all.
fn rows_read(messages: i32) -> [f64; 2] {
    let fixture = Fixture::with_schema(Front::Threads, SpareSchema::fresh());
    let job = fixture.start(&[Op::Chat]);
    let database = fixture.database_with(&format!("application_name={}", fixture.schema.name()));
    let read = || {
        // A session reports its counts when it ends.
        let sessions =
            format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{}'", fixture.schema.name());
        until("the sessions have ended", || fixture.value(&sessions) == "0");
        let sql = "SELECT seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_all_indexes i WHERE i.relid = t.relid)
                   FROM pg_stat_all_tables t WHERE relid = 'journal'::regclass";
        fixture.value(sql).parse::<f64>().expect("a number")
    };
    let push = |first: i32, last: i32| {
        let mut client = fixture.session();
        let sql = format!(
            "SET application_name = '{}'; SELECT push_signal({job}, 'message', to_json(n)) FROM generate_series({first}, {last}) n",
            fixture.schema.name()
        );
        client.batch_execute(&sql).expect("an answer");
    };
    [(1, messages), (messages + 1, messages + 1)].map(|(first, last)| {
        push(first, last);
        let before = read();
        assert_eq!(
            (fixture.work_with(database.clone(), fixture.notes), fixture.take_notes()),
            (vec![Paused], numbers(first..=last))
        );
        read() - before
    })
}

#[test]
fn the_rows_that_a_run_reads_grow_at_most_linearly_with_its_signals() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    let signals = test_support::size(20, 100);
    for (few, many) in rows_read(signals).into_iter().zip(rows_read(10 * signals)) {
        println!("{few} rows for {signals} signals, {many} for ten times as many");
        assert!(
            few >= f64::from(signals) && many <= 11.0 * few,
            "{few} rows for {signals} signals, {many} for ten times as many"
        );
    }
}
