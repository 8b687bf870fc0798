//! The schema gets another version while the queue is in use.

use tokio_postgres::error::SqlState;

use super::*;

fn too_new() -> Version {
    version(latest() + 1, latest() + 1)
}

fn assert_stores(queue: &mut TestQueue, call: CallId) {
    queue.enqueue(call, 0.0);
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&call].is_ok());
}

#[test]
fn after_a_reconnect_all_calls_fail_until_the_schema_fits() {
    for (found, error) in [(too_new(), ErrorKind::SchemaTooNew), (version(latest() - 1, 1), ErrorKind::SchemaTooOld)] {
        let mut queue = TestQueue::ready();
        queue.cut();
        queue.version = Some(found);
        queue.tell(QueueInput::Call(1, Request::Inquire(ListPausedKinds.into())));
        queue.connect_again();
        queue.enqueue(2, 0.0);
        assert_eq!((queue.failure(1), queue.failure(2)), (error, error));
        queue.version = Some(version(latest() + 1, latest()));
        assert_stores(&mut queue, 3);
    }
}

#[test]
fn a_queue_that_stays_connected_finds_out_within_a_minute_and_without_a_further_statement() {
    let mut queue = TestQueue::ready();
    for call in 1..=3 {
        assert_stores(&mut queue, call);
        queue.pass(Duration::from_secs(61));
    }
    assert_eq!((queue.version_checks, queue.setup_checks), (1, 3));
    queue.version = Some(too_new());
    queue.enqueue(4, 0.0);
    assert_eq!(queue.failure(4), ErrorKind::SchemaTooNew);
}

#[test]
fn a_queue_that_only_reads_finds_out_when_a_statement_misses_its_function() {
    let mut queue = TestQueue::ready();
    queue.version = Some(too_new());
    queue.tell(QueueInput::Call(1, Request::Inquire(ListPausedKinds.into())));
    let (id, _) = queue.in_flight.pop_front().unwrap();
    let code = Some(SqlState::UNDEFINED_FUNCTION);
    let fault = Fault { kind: FaultKind::Statement, code, ..Fault::connection("it is gone").not_sent() };
    queue.tell(QueueInput::Reply(id, Err(fault)));
    queue.tell(QueueInput::Call(2, Request::Inquire(ListPausedKinds.into())));
    assert_eq!(queue.failure(2), ErrorKind::SchemaTooNew);
}

#[test]
fn a_queue_in_use_goes_on_with_an_empty_record_of_migrations() {
    let mut queue = TestQueue::ready();
    queue.version = Some(version(0, 0));
    queue.cut();
    queue.tell(QueueInput::Call(1, Request::Probe));
    queue.connect_again();
    assert_stores(&mut queue, 2);
}

#[test]
fn a_call_waits_for_a_check_that_fails_for_now() {
    let mut queue = TestQueue::ready();
    queue.cut();
    let fitting = queue.version.take();
    queue.enqueue(1, 0.0);
    queue.connect_again();
    assert!(queue.sent().is::<CheckVersion>());
    queue.refuse(FaultKind::Transient);
    queue.version = fitting;
    queue.pass(Duration::from_secs(1));
    assert_eq!(queue.rows(), 1);
}
