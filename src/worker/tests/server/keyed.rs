//! One round of an enqueue with a dedup key or a once key, like the SQL function `enqueue_keyed`. Nothing waits for a lock here.

use std::time::{Duration, SystemTime};

use crate::job::enqueued::Effect;
use crate::queue::queries::keyed::{Candidate, Decision, Found, KeyedAnswer, KeyedJob};

use super::{Server, State, due, seconds_to, start_by};

/// The later deadline. `None` means that there is none, which is later than all others.
fn later(one: Option<Duration>, other: Option<Duration>) -> Option<Duration> {
    Some(one?.max(other?))
}

impl Server {
    pub(crate) fn enqueue_keyed(&mut self, it: &KeyedJob) -> KeyedAnswer {
        let Some(once) = &it.job.once else { return self.enqueue_round(it) };
        let key = (it.job.kind.to_string(), once.key.clone());
        if let Some((id, _)) =
            self.once.get(&key).filter(|(_, expires)| *expires > self.now && !self.once_over.contains(&key))
        {
            return KeyedAnswer::Stored { id: *id, effect: Effect::Repeated, due_in: 0.0, wakes: false };
        }
        let answer = self.enqueue_round(it);
        if let KeyedAnswer::Stored { id, .. } = answer {
            self.once_over.remove(&key);
            self.once.insert(key, (id, self.now + Duration::from_secs_f64(once.period)));
        }
        answer
    }

    fn enqueue_round(&mut self, it: &KeyedJob) -> KeyedAnswer {
        let due = due(&it.job, self.now);
        let Some(key) = &it.job.dedup_key else { return self.insert_keyed(it, due) };
        let pending = self.pending(&it.job.kind, key, &it.skip);
        let expected = it.stance.as_ref().map(|stance| stance.expected.as_str());
        let decision = it.stance.as_ref().map(|stance| &stance.decision);
        match (pending, expected, decision) {
            (None, None | Some("*"), _) => self.insert_keyed(it, due),
            (Some((id, version)), Some(expected), Some(decision)) if expected == version || expected == "*" => {
                match decision {
                    // Each decision needs the row's lock, so that it stays true.
                    _ if self.locked.contains(&id) => KeyedAnswer::Busy,
                    Decision::Independent | Decision::Auto => self.insert_keyed(it, due),
                    Decision::Keep => self.keep(id, start_by(&it.job, due)),
                    Decision::Replace | Decision::With(_) => self.merge(id, it, decision, due),
                }
            }
            (pending, ..) => KeyedAnswer::Changed(pending.map(|(id, version)| self.candidate(id, version))),
        }
    }

    /// The newest job of the kind with the key, if it is pending, and its version.
    fn pending(&self, kind: &str, key: &str, skip: &[i64]) -> Option<(i64, String)> {
        let jobs = self.live.iter().filter(|(_, row)| row.kind == kind && row.key.as_deref() == Some(key));
        let (id, row) = jobs.max_by_key(|(id, row)| (row.created, **id))?;
        (!row.is_claimed() && !skip.contains(id)).then(|| (*id, row.version.to_string()))
    }

    fn candidate(&self, id: i64, version: String) -> Candidate {
        let row = &self.live[&id];
        let found = Found {
            payload: row.payload.clone(),
            carry: row.carry.clone(),
            priority: row.priority,
            created_at: SystemTime::UNIX_EPOCH + row.created,
            visible_at: SystemTime::UNIX_EPOCH + row.visible,
            run_count: row.run_count,
            failure_count: row.failures,
        };
        Candidate { id, version, found: Ok(found) }
    }

    fn insert_keyed(&mut self, it: &KeyedJob, due: Duration) -> KeyedAnswer {
        let id = self.insert(&it.job, due);
        KeyedAnswer::Stored { id, effect: Effect::Inserted, due_in: seconds_to(due, self.now), wakes: true }
    }

    fn keep(&mut self, id: i64, start_by: Option<Duration>) -> KeyedAnswer {
        let version = self.next_version();
        let row = self.live.get_mut(&id).unwrap();
        let latest = later(row.start_by, start_by);
        if latest != row.start_by {
            (row.start_by, row.version) = (latest, version);
        }
        self.events.push((id, row.run_count, "merged"));
        KeyedAnswer::Stored { id, effect: Effect::Kept, due_in: self.due_in(id), wakes: false }
    }

    fn merge(&mut self, id: i64, it: &KeyedJob, decision: &Decision, due: Duration) -> KeyedAnswer {
        let (now, version) = (self.now, self.next_version());
        let row = self.live.get_mut(&id).unwrap();
        if matches!(decision, Decision::Replace) && row.payload != it.job.payload.get() {
            row.failures = 0;
        }
        let last_run = self.journal.iter().rfind(|entry| entry.id.job == id).map(|entry| entry.what);
        let backs_off = row.failures > 0 && matches!(last_run, Some("retried" | "stale-recovered"));
        let due = if backs_off || row.deferred_run == Some(row.run_count) { due.max(row.visible) } else { due };
        let start_by = start_by(&it.job, due);
        let takes_its_time = matches!(decision, Decision::Replace) && it.job.due_at.is_some();
        let due = if takes_its_time { due } else { due.min(row.visible) };
        let changes_state = (row.state == State::Scheduled) != (due > now);
        let wakes = due < row.visible || it.job.priority < row.priority || changes_state;
        row.visible = due;
        row.version = version;
        row.state = if due > now { State::Scheduled } else { State::Ready };
        row.payload = it.job.payload.get().to_owned();
        row.trace = it.job.trace.clone().or(row.trace.take());
        row.lane = it.job.lane.clone().or(row.lane.take());
        let effect = if let Decision::With(carry) = decision {
            row.priority = row.priority.min(it.job.priority);
            row.start_by = later(row.start_by, start_by);
            row.carry = carry.as_ref().map(|json| json.get().to_owned()).or(row.carry.take());
            Effect::Merged
        } else {
            row.priority = it.job.priority;
            row.carry = None;
            row.start_by = start_by;
            Effect::Replaced
        };
        self.events.push((id, self.live[&id].run_count, "merged"));
        KeyedAnswer::Stored { id, effect, due_in: self.due_in(id), wakes }
    }

    fn due_in(&self, id: i64) -> f64 {
        seconds_to(self.live[&id].visible, self.now).max(0.0)
    }
}
