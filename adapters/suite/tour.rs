//! Each call of venturi over one connection, with text that is easy to get wrong.

use venturi::{Context, JobStatus, Recipient, SignalOutcome, Submit};

use super::stage::{End, HOUR, Stage, fresh_name};
use super::tasks::{Lines, Order};
use super::worker::{Returned, Run, Worker};
use crate::Enqueue;
use crate::client::{self, Connection};
use crate::front::{self, wait};

const AWKWARD: [Option<&str>; 8] = [
    Some(r#"it's "quoted"; -- $1 ?"#),
    Some(r"back\slash \\ \x41 \u0041 \"),
    Some("NULL"),
    Some("null"),
    Some(r#"{a,"b",NULL},{}"#),
    Some(" (,) "),
    Some("🦀 é 漢"),
    None,
];

/// The text is payload, lane, key, result of a step, value of a signal and note.
pub(crate) fn tour(stage: &Stage) {
    let worker = Worker::start(stage, reserve_wait_complete);
    for (text, line) in AWKWARD.into_iter().zip(1..) {
        let order = Order(text.map(str::to_owned));
        let key = format!("{}{}", text.unwrap_or_default(), fresh_name());
        let submit = Submit::new(&order).once(key.as_str(), HOUR);
        let submit = if let Some(lane) = text { submit.lane(lane) } else { submit };
        let id = stage.transaction(End::Commit, |tx| wait(tx.0.enqueue(submit))).unwrap().id;
        assert_eq!(worker.next(), Returned::Waits, "{text:?}");

        let paid = Recipient::key::<Order>(key.as_str());
        let sent = stage.transaction(End::Commit, |tx| wait(stage.queue.signal_with(tx, paid, "paid", &text)));
        assert_eq!(sent.unwrap(), SignalOutcome::Sent);
        assert_eq!(worker.next(), Returned::Done, "{text:?}");
        let job = stage.job(id);
        assert_eq!((job.status, job.lane.as_deref()), (JobStatus::Completed, text));
        assert_eq!(job.note.as_deref(), Some(text.unwrap_or("none")));
        assert_eq!(job.payload::<Order>().unwrap().0, order.0);

        // In bulk, the texts travel in arrays.
        let later = || Submit::new(&order).lane(text.unwrap_or("none")).delay(HOUR);
        let (orders, lines) = stage.transaction(End::Commit, |tx| {
            let orders = wait(stage.queue.enqueue_many_with(tx, [later(), later()])).unwrap();
            (orders, wait(stage.queue.enqueue_with(tx, Lines::of(line))).unwrap())
        });
        assert_eq!(orders.len(), 2);
        for job in orders.iter().map(|it| stage.job(it.id)) {
            assert_eq!(job.payload::<Order>().unwrap().0, order.0);
            assert_eq!(job.lane.as_deref(), Some(text.unwrap_or("none")));
        }
        assert!(stage.job(lines.id).payload::<Lines>().unwrap().0.ends_with(&Vec::from_iter(1..=line)));
    }
    assert_eq!(stage.effects(), ["step in run 1", "completion in run 2"].repeat(AWKWARD.len()));
    stage.sql("DELETE FROM effect");
}

fn reserve_wait_complete<'a>(
    order: &'a Order,
    context: &'a mut Context<()>,
    connection: &'a mut Connection,
) -> Run<'a> {
    Box::pin(async move {
        let stored = client::step(connection, context, &order.0).await?;
        let paid = front::signal(context, "paid").await?;
        if stored != order.0 || paid.as_ref() != Some(&order.0) {
            return Err(format!("the step has returned {stored:?}, and the signal {paid:?}").into());
        }
        client::complete(connection, context, order.0.as_deref().unwrap_or("none")).await
    })
}
