//! A conversation reads each accepted message once and in order, through all its jobs. After its series is closed, it accepts none.

use std::collections::BTreeMap;

use venturi::SignalOutcome;

use super::handler::TIMED_OUT;
use super::history::{History, Message, Run, Time, group};
use super::views::JobRow;
use super::workload::{Op, Status};
use super::{Breach, Check};

/// A wait for a message, through all runs of its job.
struct Read<'a> {
    job: i64,
    name: &'a str,
    closes: bool,
    first_reached: Time,
    /// `None` means that it is not over, or that only a run without its job has passed it.
    value: Option<&'a str>,
}

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for (conversation, reads) in reads(history) {
        found.extend(are_in_order(history, conversation, &reads));
    }
    found.extend((0..history.messages.len()).filter_map(|nth| is_answered(history, nth)));
}

/// By conversation and in order. The jobs that are in no conversation come under `None`.
fn reads(history: &History) -> BTreeMap<Option<i64>, Vec<Read<'_>>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    let lines = history.runs.values().flat_map(|run| run.lines.iter().map(move |line| (run, line)));
    for visits in group(lines, |(run, line)| line.op.hears().then_some((run.job, run.claim.life, line.index))).values()
    {
        let (run, line) = visits[0];
        all.entry(conversation_of(run)).or_default().push(Read {
            job: run.job,
            name: &line.name,
            closes: matches!(line.op, Op::HearOrClose(_)),
            first_reached: line.reached,
            value: visits.iter().find_map(|(_, line)| line.passed.as_ref()).map(|(_, value)| value.as_str()),
        });
    }
    all
}

fn conversation_of(run: &Run) -> Option<i64> {
    run.origin.conversation(run.job, run.claim.life)
}

fn are_in_order(history: &History, conversation: Option<i64>, reads: &[Read<'_>]) -> Option<Breach> {
    let mut unread = conversation.into_iter().flat_map(|it| history.accepted(it)).peekable();
    for read in reads {
        let (value, next) = (read.value?, unread.peek().copied());
        let is_right = if value == TIMED_OUT {
            // Only a wait that leaves the series open may miss a message, and only one that comes while it waits.
            next.is_none_or(|it| !read.closes && it.ended > read.first_reached)
        } else {
            unread.next().is_some_and(|it| it.value == value)
        };
        if !is_right {
            return Some(
                Check::SignalArrives.of(read.job, format!("{} got {value}, and {next:?} was next", read.name)),
            );
        }
    }
    None
}

/// Only a repeated ID is not needed. Only an end, a cancel or a closed series refuses a message, and a closed series stays closed.
fn is_answered(history: &History, nth: usize) -> Option<Breach> {
    let message = &history.messages[nth];
    let mut earlier = history.messages[..nth].iter().filter(|it| it.conversation == message.conversation);
    let is_repeated = message.is_repeated;
    let is_right = match message.answer {
        SignalOutcome::Sent => !is_repeated && !earlier.any(|it| it.is_refused_early),
        SignalOutcome::NotNeeded => is_repeated,
        SignalOutcome::AlreadyFinished if message.is_refused_early => !is_repeated && may_be_closed(history, message),
        _ => !message.is_refused_early,
    };
    (!is_right).then(|| Check::SignalAnswer.of(message.conversation, format!("{message:?}")))
}

fn may_be_closed(history: &History, message: &Message) -> bool {
    let runs = history.runs.values().filter(|run| conversation_of(run) == Some(message.conversation));
    runs.flat_map(|run| &run.lines).any(|line| matches!(line.op, Op::HearOrClose(_)) && line.reached < message.ended)
}

/// A job that has continued lists no unread message. One that has ended the conversation lists all that are left.
pub(in super::super) fn judge_unread(
    history: &History,
    conversation: i64,
    job: &JobRow,
    listed: &[String],
) -> Option<Breach> {
    let run = history.runs.get(&(job.id, job.runs)).filter(|_| job.status == Status::Completed)?;
    let mut left = Vec::new();
    if !run.continues() {
        let reads = reads(history).remove(&Some(conversation)).unwrap_or_default();
        let values = reads.iter().map(|it| it.value).collect::<Option<Vec<_>>>()?;
        let read = values.into_iter().filter(|it| *it != TIMED_OUT).count();
        left.extend(history.accepted(conversation).skip(read).map(|it| it.value.clone()));
    }
    (listed != left).then(|| Check::SignalArrives.of(job.id, format!("it lists {listed:?} as unread, not {left:?}")))
}
