//! One call pushes a signal, and starts the job if none takes it.

use venturi::SignalOutcome::{NotNeeded, Sent, Started};
use venturi::{ErrorKind, Submit};

use super::chains::{Renamed, call, dies, in_month_3};
use super::flow::{Flow, Op, step};
use super::handovers::{KEY, then};
use super::*;

fn chat() -> Submit<'static, Flow> {
    Submit::new(Flow(vec![Op::Chat])).once_until_ended(KEY).lane("ada")
}

fn say(fixture: &Fixture, message: i32) -> SignalOutcome {
    call!(fixture.push_or_start(chat(), "message", &message, Some(&message.to_string())))
}

fn closes() -> Op {
    Op::LastMessage("last".to_owned(), Duration::ZERO)
}

#[test]
fn the_first_message_starts_a_chat_and_each_event_counts_once() {
    both(|fixture| {
        assert_eq!([1, 2, 1, 0].map(|message| say(fixture, message)), [Started, Sent, NotNeeded, Sent]);
        fixture.work();
        assert_eq!((&*fixture.statuses(), fixture.holder().lane.as_deref()), ("completed", Some("ada")));
        fixture.delete_completed();
        assert_eq!([2, 3, 2].map(|message| say(fixture, message)), [NotNeeded, Started, NotNeeded]);
        fixture.work();
        assert_eq!(fixture.take_notes(), ["1", "2", "3"]);
    });
}

#[test]
fn a_dead_job_takes_the_message_until_it_is_cancelled() {
    both(|fixture| {
        let first = fixture.start_keyed(&in_month_3(&[dies()]));
        fixture.work();
        fixture.delete_completed();
        let renamed = Submit::new(Renamed(Vec::new())).once_until_ended(KEY);
        assert_eq!(call!(fixture.push_or_start(renamed, "message", &1, Some("1"))), Sent);
        assert_eq!(call!(fixture.current_job(first)).map(|job| job.status), Some(JobStatus::Dead));
        call!(fixture.cancel(first));
        assert_eq!([1, 2, 1].map(|message| say(fixture, message)), [NotNeeded, Started, NotNeeded]);
    });
}

#[test]
fn a_message_after_stop_goes_to_a_new_chat_while_the_old_one_still_runs() {
    both(|fixture| {
        let old = fixture.start_keyed(&[Op::Stall, step("never")]);
        assert_eq!(say(fixture, 1), Sent);
        let outcomes = std::thread::scope(|scope| {
            scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            call!(fixture.cancel(old));
            let outcomes = [2, 1].map(|message| say(fixture, message));
            fixture.notes.note("go");
            outcomes
        });
        fixture.work();
        assert_eq!((outcomes, fixture.take_notes()), ([Started, NotNeeded], names(["held", "go", "2"]).to_vec()));
    });
}

#[test]
fn a_transaction_does_not_wait_for_a_closed_chat_and_its_rollback_leaves_nothing() {
    both(|fixture| {
        let old = fixture.start_keyed(&[closes(), Op::Nap(DAY)]);
        fixture.work();
        for end in ["ROLLBACK", "COMMIT"] {
            let outcome = match fixture.front {
                Front::Threads => {
                    let mut client = fixture.client();
                    let mut transaction = client.transaction().expect("a transaction");
                    let outcome = fixture.queue.push_or_start_with(&mut transaction, chat(), "message", &1, Some("1"));
                    transaction.batch_execute(end).expect("an answer");
                    outcome
                }
                Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
                    let (mut client, connection) =
                        tokio_postgres::connect(&fixture.notes.url, NoTls).await.expect("a connection");
                    tokio::spawn(connection);
                    let queue = venturi::r#async::Queue::connect(&fixture.schema.database()).await?;
                    let mut transaction = client.transaction().await.expect("a transaction");
                    let outcome = queue.push_or_start_with(&mut transaction, chat(), "message", &1, Some("1")).await;
                    transaction.batch_execute(end).await.expect("an answer");
                    outcome
                }),
            };
            assert_eq!(outcome.expect("an answer"), Started);
            assert_eq!(fixture.holder().id == old, end == "ROLLBACK");
        }
        fixture.work();
        assert_eq!(fixture.take_notes(), ["None", "1"]);
    });
}

#[test]
fn a_job_that_has_lost_its_key_begins_no_second_chain() {
    let fixture = Fixture::new(Front::Threads);
    let old = fixture.start_keyed(&[closes(), Op::Nap(DAY), then(&[])]);
    fixture.work();
    assert_eq!(say(&fixture, 0), Started);
    fixture.pass(DAY);
    fixture.work();
    assert_eq!(fixture.statuses(), "pending completed");
    assert!(fixture.status(old).1.contains("a new job has taken its key"), "{:?}", fixture.status(old));
}

#[test]
fn concurrent_senders_in_sql_start_one_job() {
    let fixture = &Fixture::new(Front::Threads);
    let mut answers = std::thread::scope(|scope| {
        let send = |n| {
            scope
                .spawn(move || fixture.value(&format!("SELECT push_or_start('flow', '[]', '{KEY}', 'message', '{n}')")))
        };
        [1, 2, 3, 4].map(send).map(|sender| sender.join().expect("no panic"))
    });
    answers.sort();
    assert_eq!(answers, ["sent", "sent", "sent", "started"]);
    assert_eq!(call!(fixture.unread_signals(fixture.holder().id)).len(), 4);
}

#[test]
fn bad_input_is_refused_with_its_cause() {
    let fixture = Fixture::new(Front::Threads);
    for (task, cause) in [(Submit::new(Flow(Vec::new())), "once_until_ended"), (chat().delay(DAY), "leave out delay")] {
        let error = fixture.queue.push_or_start(task, "message", &1, None).expect_err("it is refused");
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains(cause), "{error}");
    }
    for (arguments, cause) in [
        ("NULL, '[]', 'k', 'message', '1'", "the kind is empty"),
        ("'flow', NULL, 'k', 'message', '1'", "the payload is NULL"),
        ("'flow', '[]', NULL, 'message', '1'", "the once key is NULL"),
        ("'flow', '[]', 'k', '', '1'", "the name of the signal is empty"),
        ("'flow', '[]', 'k', 'message', '1', lane => ''", "has no name"),
    ] {
        let error = fixture.session().batch_execute(&format!("SELECT push_or_start({arguments})")).expect_err(cause);
        assert!(format!("{error:?}").contains(cause), "{error:?}");
    }
    assert_eq!(fixture.value("SELECT count(*) FROM jobs"), "0");
}
