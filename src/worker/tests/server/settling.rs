//! Stores the results of runs.

use std::time::Duration;

use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::wait::Wait;
use crate::worker::queries::settle::{Settle, Settled, Settlement};

use super::{Entry, Flaw, Row, Server, State, Undecoded};

impl Server {
    pub(super) fn settle(&mut self, settle: &Settle) -> Vec<(RunId, Settled)> {
        let brief = settle.brief;
        assert!(!brief || settle.rows.iter().all(|row| row.outcome == JournalEvent::Completed), "{settle:?}");
        let mut rows: Vec<&Settlement> = settle.rows.iter().collect();
        rows.sort_by_key(|row| row.id);
        let answers = rows.into_iter().map(|row| (row.id, self.settle_one(settle, row)));
        answers.filter(|(_, answer)| !brief || *answer == Settled::Accepted).collect()
    }

    fn settle_one(&mut self, settle: &Settle, it: &Settlement) -> Settled {
        let ours = |row: &Row| match self.flaw {
            Some(Flaw::NoFence) => row.run_count >= it.id.run,
            _ => row.is_of(it.id.run, &settle.worker),
        };
        let Some(row) = self.live.get(&it.id.job).filter(|row| ours(row)) else {
            return self.settled_before(settle, it);
        };
        if self.locked.contains(&it.id.job) {
            return Settled::Busy;
        }
        let outcome = match it.outcome {
            JournalEvent::Completed => JournalEvent::Completed,
            _ if row.cancel_requested => JournalEvent::Cancelled,
            _ if self.has_waited_too_long(row, it) => JournalEvent::Dead,
            other => other,
        };
        self.journal.push(Entry { id: it.id, by: settle.worker.to_string(), what: outcome.as_str() });
        match outcome {
            JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled => {
                self.finish(it, outcome, settle.discard)
            }
            _ => {
                if it.waits.iter().any(Wait::needs_wake) {
                    self.waiting.insert(it.id.job);
                } else {
                    self.waiting.remove(&it.id.job);
                }
                self.mark_undecoded(it, &settle.worker);
                self.put_back(it, outcome);
            }
        }
        match outcome {
            JournalEvent::Cancelled => Settled::Cancelled,
            JournalEvent::Dead if it.outcome != outcome => Settled::Dead,
            _ => Settled::Accepted,
        }
    }

    fn has_waited_too_long(&self, row: &Row, it: &Settlement) -> bool {
        let waited = earlier_mark(row).map(|mark| self.now.saturating_sub(mark.since).as_secs_f64());
        waited.zip(it.retry.reader_timeout).is_some_and(|(waited, timeout)| waited >= timeout)
    }

    fn mark_undecoded(&mut self, it: &Settlement, worker: &str) {
        let (now, row) = (self.now, self.live.get_mut(&it.id.job).unwrap());
        let earlier = earlier_mark(row);
        let mut by = earlier.map(|mark| mark.by.clone()).unwrap_or_default();
        by.insert(worker.to_owned());
        let since = earlier.filter(|_| it.outcome == JournalEvent::Retried).map_or(now, |mark| mark.since);
        let until = now + Duration::from_secs_f64(it.delay);
        row.undecoded = it.retry.reader_timeout.map(|_| Undecoded { by, since, at: now, until });
    }

    /// The reply to a result whose worker no longer has the claim.
    fn settled_before(&self, settle: &Settle, it: &Settlement) -> Settled {
        let there = self.live.contains_key(&it.id.job) || self.finished.contains_key(&it.id.job);
        match self.entry(it.id, &settle.worker) {
            Some("cancelled") if it.outcome != JournalEvent::Completed => Settled::Cancelled,
            Some(what) if what == it.outcome.as_str() => Settled::Landed,
            Some("dead") if it.retry.reader_timeout.is_some() => Settled::Dead,
            Some("completed") => Settled::Completed,
            None if settle.discard && it.outcome == JournalEvent::Completed && !there => Settled::Landed,
            _ => Settled::Refused,
        }
    }

    fn finish(&mut self, it: &Settlement, outcome: JournalEvent, discard: bool) {
        let mut row = self.live.remove(&it.id.job).unwrap();
        if outcome == JournalEvent::Completed && discard {
            self.discarded.insert(it.id.job);
            return;
        }
        if outcome == JournalEvent::Dead {
            row.failures += 1;
            row.carry = it.carry.as_ref().map(|json| json.get().to_owned()).or(row.carry);
        }
        self.finish_as(it.id.job, row, outcome.as_str());
    }

    fn put_back(&mut self, it: &Settlement, outcome: JournalEvent) {
        let (now, version) = (self.now, self.next_version());
        let row = self.live.get_mut(&it.id.job).unwrap();
        let delay = if outcome == JournalEvent::Released { 0.0 } else { it.delay };
        if it.retry.resets {
            row.failures = 0;
        }
        row.failures += i32::from(outcome == JournalEvent::Retried && !it.retry.is_spared);
        row.deferred_run = it.retry.is_deferred.then_some(row.run_count);
        row.state = if delay > 0.0 { State::Scheduled } else { State::Ready };
        row.visible = now + Duration::from_secs_f64(delay);
        row.version = version;
        row.start_by = row.start_by.filter(|_| it.unstarted);
        row.ahead_run = row.ahead_run.filter(|_| it.unstarted);
        if outcome != JournalEvent::Released {
            row.carry = it.carry.as_ref().map(|json| json.get().to_owned()).or(row.carry.take());
            row.batch_limit = it.retry.batch_limit;
            row.losses = if it.suspect { row.losses } else { 0 };
        }
        if it.suspect {
            row.losses = row.losses.max(2);
        }
        if self.flaw == Some(Flaw::LosesRetried) && outcome == JournalEvent::Retried {
            self.live.remove(&it.id.job);
        }
    }

    /// Commits a handler's transaction that completes its job. Returns false if the run had lost the job.
    pub(crate) fn complete(&mut self, id: RunId, worker: &str) -> bool {
        self.locked.remove(&id.job);
        if !self.live.get(&id.job).is_some_and(|row| row.is_of(id.run, worker)) {
            return false;
        }
        self.journal.push(Entry { id, by: worker.to_owned(), what: "completed" });
        let row = self.live.remove(&id.job).unwrap();
        self.finish_as(id.job, row, "completed");
        true
    }
}

/// The mark of a claimed job, unless the job has got another due time since.
fn earlier_mark(row: &Row) -> Option<&Undecoded> {
    row.undecoded.as_ref().filter(|mark| [mark.since, mark.until].contains(&row.visible))
}
