//! A database that needs a repair.

use super::*;
use crate::schema::setup::Cause;

fn behind() -> Vec<Problem> {
    vec![Problem { cause: Cause::SequenceBehind, evidence: "it is behind".to_owned() }]
}

#[test]
fn a_queue_finds_out_after_a_reconnect_and_then_only_reads_until_the_repair() {
    let mut queue = TestQueue::ready();
    queue.cut();
    queue.problems = behind();
    queue.enqueue(1, 0.0);
    queue.tell(QueueInput::Call(2, Request::Inquire(ListPausedKinds.into())));
    queue.connect_again();
    assert_eq!(queue.answers[&1].as_ref().unwrap_err().kind(), ErrorKind::SchemaDamaged);
    assert!(queue.sent().is::<ListPausedKinds>());
    queue.reply(Reply::new::<ListPausedKinds>(Vec::new()));
    queue.problems.clear();
    queue.enqueue(3, 0.0);
    assert_eq!(queue.rows(), 1);
}

#[test]
fn an_open_connection_is_checked_once_a_minute_and_only_for_a_write() {
    let mut queue = TestQueue::ready();
    assert_eq!(queue.setup_checks, 0);
    for (call, wait, checks) in [(1, 0, 1), (2, 59, 1), (3, 2, 2)] {
        queue.pass(Duration::from_secs(wait));
        queue.enqueue(call, 0.0);
        queue.store();
        queue.reply(Reply::new::<Notify>(true));
        assert_eq!(queue.setup_checks, checks);
    }
}
