//! Tasks that are stored together: one request for all that have no key, and one for each that has a dedup key or a once key.
//!
//! Such requests may overtake each other. So where the order matters, tasks go as a chain: one request whose jobs are stored in
//! their order. It also takes the tasks without a key that share a lane with a keyed one.

use std::collections::{BTreeMap, BTreeSet};
use std::{iter, mem};

use crate::error::{Error, ErrorKind};
use crate::job::enqueued::{Effect, Enqueued};
use crate::job::id::JobId;
use crate::job::submit::NewJobs;

use super::call::{KeyedRequest, Request, Response};
use super::keyed::MAX_KEYED;
use super::merging::{AnyTask, KeyedTask, needs_check};

/// The most keyed tasks whose requests are sent at once. They fill two statements, so one is ready when the other is
/// done.
const MAX_KEYED_REQUESTS: usize = 200;

pub(crate) struct TaskBatch<'a> {
    /// The jobs without keys, until they are sent.
    rows: Option<NewJobs>,
    /// The position of each row's task in the batch.
    row_positions: Vec<usize>,
    keyed: Vec<KeyedTask<'a>>,
    /// For each task of `keyed`, the index of the next one with its dedup key.
    followers: Vec<Option<usize>>,
    /// The tasks of `keyed` go in chains. Otherwise they are sorted by their keys.
    is_chained: bool,
    /// The indexes in `keyed` whose keys are still to be locked, in this order.
    unlocked: Vec<usize>,
    /// One for each task, by position.
    states: Vec<TaskState>,
    /// The requests that wait for responses.
    sent: Vec<SentPart>,
    failure: Option<Error>,
}

#[derive(Clone, Copy)]
enum TaskState {
    Open,
    Stored(Enqueued),
    /// The connection ended before the response came.
    InDoubt,
}

enum SentPart {
    Rows,
    /// The index in `keyed`.
    Keyed(usize),
    Chain(Vec<usize>),
    Lock,
}

impl<'a> TaskBatch<'a> {
    /// `first` is the position of the first task in its call.
    pub(super) fn new(tasks: Vec<AnyTask<'a>>, first: usize, max_payload: usize) -> Self {
        let states = vec![TaskState::Open; tasks.len()];
        let (mut rows, mut row_positions, mut keyed) = (Vec::new(), Vec::new(), Vec::new());
        let lanes: BTreeSet<String> =
            tasks.iter().filter(|(job, _)| needs_check(job, first)).filter_map(|(job, _)| job.lane.clone()).collect();
        for (position, (job, task)) in tasks.into_iter().enumerate() {
            if needs_check(&job, first) || job.lane.as_ref().is_some_and(|lane| lanes.contains(lane)) {
                keyed.push(KeyedTask::new(position, (job, task), max_payload));
            } else {
                rows.push(job);
                row_positions.push(position);
            }
        }
        let is_chained = order_matters(&keyed);
        if !is_chained {
            // The server locks keys in this order. The sort is stable, so tasks with the same keys keep theirs.
            keyed.sort_by(|one, other| one.keys().cmp(&other.keys()));
        }
        let rows = (!rows.is_empty()).then(|| NewJobs::new(rows));
        let followers = link_followers(&mut keyed);
        Self {
            rows,
            row_positions,
            keyed,
            followers,
            is_chained,
            unlocked: Vec::new(),
            states,
            sent: Vec::new(),
            failure: None,
        }
    }

    /// For a caller that waits for keys. Chains would take them in any order, so two such callers could deadlock.
    pub(super) fn lock_keys_first(mut self) -> Self {
        if self.is_chained {
            let keys = self.keyed.iter().map(KeyedTask::keys).zip(0..);
            let sorted: BTreeMap<_, usize> = keys.filter(|(keys, _)| *keys != [None; 2]).collect();
            self.unlocked = sorted.into_values().collect();
        }
        self
    }

    /// The next requests. Send all of them at once.
    pub(crate) fn next_requests(&mut self) -> Vec<Request> {
        let rows = self.rows.take().map(|rows| (SentPart::Rows, Request::Enqueue(rows)));
        let keyed = self.next_keyed().into_iter().map(|(part, request)| (part, Request::Keyed(request)));
        let requests;
        (self.sent, requests) = rows.into_iter().chain(keyed).unzip();
        requests
    }

    fn next_keyed(&mut self) -> Vec<(SentPart, KeyedRequest)> {
        if !self.unlocked.is_empty() {
            let next = self.unlocked.drain(..self.unlocked.len().min(MAX_KEYED));
            return next.filter_map(|index| Some((SentPart::Lock, self.keyed.get(index)?.lock_request()))).collect();
        }
        let free = self.free_tasks();
        if let (true, &[first, _, ..]) = (self.is_chained, free.as_slice()) {
            let followers = free.iter().skip(1).filter_map(|it| self.keyed.get(*it)).map(KeyedTask::next_job).collect();
            let chain = self.keyed.get_mut(first).map(|task| KeyedRequest { followers, ..task.next_request() });
            return Vec::from_iter(chain.map(|chain| (SentPart::Chain(free), chain)));
        }
        free.into_iter().filter_map(|it| Some((SentPart::Keyed(it), self.keyed.get_mut(it)?.next_request()))).collect()
    }

    /// The indexes of the tasks that may go now. Tasks with the same key go one after another, so that each is merged
    /// with the result of the one before. A task that waits holds up its lane.
    fn free_tasks(&self) -> Vec<usize> {
        let [mut once_keys, mut dedup_keys, mut lanes] = [const { BTreeSet::<&str>::new() }; 3];
        let open = self.keyed.iter().enumerate().filter(|(_, task)| !task.is_done());
        let free = open.filter_map(|(index, task)| {
            let [once, dedup] = task.keys();
            let is_free = dedup.is_none_or(|key| dedup_keys.insert(key))
                && once.is_none_or(|key| !once_keys.contains(key))
                && task.lane().is_none_or(|lane| !lanes.contains(lane));
            // Within a chain, the server keeps the order.
            if !(is_free && self.is_chained) {
                once_keys.extend(once);
                lanes.extend(task.lane());
            }
            is_free.then_some(index)
        });
        free.take(if self.is_chained { MAX_KEYED } else { MAX_KEYED_REQUESTS }).collect()
    }

    /// Takes the responses to the last requests, in their order. Calls `merge`, which is user code, for each task that
    /// has met a pending job.
    pub(crate) fn answered(&mut self, answers: impl IntoIterator<Item = Result<Response, Error>>) {
        for (sent, answer) in mem::take(&mut self.sent).into_iter().zip(answers) {
            let result = match sent {
                SentPart::Rows => self.rows_answered(answer),
                SentPart::Keyed(index) => self.keyed_answered(index, answer),
                SentPart::Chain(indexes) => self.chain_answered(&indexes, answer),
                SentPart::Lock => answer.map(drop),
            };
            if let Err(error) = result {
                self.failure.get_or_insert(error);
            }
        }
    }

    fn rows_answered(&mut self, answer: Result<Response, Error>) -> Result<(), Error> {
        let positions = mem::take(&mut self.row_positions);
        let ids = answer.and_then(|response| match response {
            Response::Enqueued(ids) if ids.len() == positions.len() => Ok(ids),
            _ => Err(wrong_answer()),
        });
        let ids = ids.inspect_err(|error| positions.iter().for_each(|position| self.failed(*position, error)))?;
        for (position, id) in positions.into_iter().zip(ids) {
            self.set(position, TaskState::Stored(Enqueued { id: JobId(id), effect: Effect::Inserted }));
        }
        Ok(())
    }

    fn keyed_answered(&mut self, index: usize, answer: Result<Response, Error>) -> Result<(), Error> {
        let task = self.keyed.get_mut(index).ok_or_else(wrong_answer)?;
        let result = answer.and_then(|response| match response {
            Response::Keyed(response) => task.answered(response),
            _ => Err(wrong_answer()),
        });
        let Some(stored) = result.inspect_err(|error| self.keyed_failed(index, error))? else {
            self.fold_followers(index);
            return Ok(());
        };
        for (index, effect) in self.sent_with(index) {
            let Some(task) = self.keyed.get_mut(index) else { continue };
            task.set_done();
            let position = task.position;
            self.set(position, TaskState::Stored(Enqueued { effect: effect.unwrap_or(stored.effect), ..stored }));
        }
        Ok(())
    }

    /// This task and the later ones with its dedup key.
    fn line_from(&self, index: usize) -> impl Iterator<Item = usize> + '_ {
        iter::successors(Some(index), |index| *self.followers.get(*index)?)
    }

    /// The tasks that the request of this one stands for, with their effects if they are several.
    fn sent_with(&self, index: usize) -> Vec<(usize, Option<Effect>)> {
        match self.keyed.get(index).map(KeyedTask::folded) {
            Some(effects @ [_, _, ..]) => self.line_from(index).zip(effects.iter().copied().map(Some)).collect(),
            _ => vec![(index, None)],
        }
    }

    fn fold_followers(&mut self, index: usize) {
        let folded = self.keyed.get(index).map_or(0, |task| task.folded().len());
        let mut next = self.line_from(index).nth(folded).filter(|_| folded > 0);
        while let Some(later) = next {
            let Some((earlier, [task, ..])) = self.keyed.split_at_mut_checked(later) else { break };
            if earlier.get_mut(index).and_then(|first| first.take_in(task)).is_none() {
                break;
            }
            next = self.line_from(later).nth(1);
        }
    }

    fn keyed_failed(&mut self, index: usize, error: &Error) {
        for (index, _) in self.sent_with(index) {
            if let Some(position) = self.keyed.get(index).map(|task| task.position) {
                self.failed(position, error);
            }
        }
    }

    fn chain_answered(&mut self, indexes: &[usize], answer: Result<Response, Error>) -> Result<(), Error> {
        let responses = answer.and_then(|response| match response {
            Response::Chain(responses) if responses.len() == indexes.len() => Ok(responses),
            _ => Err(wrong_answer()),
        });
        let responses = responses.inspect_err(|error| indexes.iter().for_each(|it| self.keyed_failed(*it, error)))?;
        // Only a task that is not stored can fail here, and nothing behind it was written.
        indexes.iter().zip(responses).try_for_each(|(index, it)| self.keyed_answered(*index, Ok(Response::Keyed(it))))
    }

    fn failed(&mut self, position: usize, error: &Error) {
        if error.is_in_doubt() {
            self.set(position, TaskState::InDoubt);
        }
    }

    fn set(&mut self, position: usize, state: TaskState) {
        if let Some(it) = self.states.get_mut(position) {
            *it = state;
        }
    }

    /// All tasks are stored, or one has failed.
    pub(crate) fn is_over(&self) -> bool {
        self.failure.is_some() || (self.rows.is_none() && self.keyed.iter().all(KeyedTask::is_done))
    }

    pub(crate) fn take_failure(&mut self) -> Option<Error> {
        self.failure.take()
    }

    /// The jobs of the first tasks, up to the first task that is not stored for certain. The number says how many tasks
    /// after them may be stored.
    pub(crate) fn stored(&self) -> (Vec<Enqueued>, usize) {
        let stored = |state: &TaskState| if let TaskState::Stored(it) = state { Some(*it) } else { None };
        let first: Vec<Enqueued> = self.states.iter().map_while(stored).collect();
        let touched =
            self.states.iter().rposition(|state| !matches!(state, TaskState::Open)).map_or(0, |last| last + 1);
        let in_doubt = touched.saturating_sub(first.len());
        (first, in_doubt)
    }
}

/// For each task, the index of the next one with its dedup key.
fn link_followers(tasks: &mut [KeyedTask<'_>]) -> Vec<Option<usize>> {
    let mut next_of_key = BTreeMap::new();
    let mut followers = Vec::with_capacity(tasks.len());
    for (index, task) in tasks.iter().enumerate().rev() {
        let [_, dedup] = task.keys();
        followers.push(dedup.and_then(|key| next_of_key.insert(key, index)));
    }
    followers.reverse();
    for (task, follower) in tasks.iter_mut().zip(&followers) {
        task.has_followers = follower.is_some();
    }
    followers
}

/// Two tasks share a lane, or only one of their keys. A sort by both keys could swap them.
fn order_matters(tasks: &[KeyedTask<'_>]) -> bool {
    let (mut lanes, mut by_once, mut by_dedup) = (BTreeSet::new(), BTreeMap::new(), BTreeMap::new());
    tasks.iter().any(|task| {
        let [once, dedup] = task.keys();
        task.lane().is_some_and(|lane| !lanes.insert(lane))
            || once.is_some_and(|key| *by_once.entry(key).or_insert(dedup) != dedup)
            || dedup.is_some_and(|key| *by_dedup.entry(key).or_insert(once) != once)
    })
}

fn wrong_answer() -> Error {
    Error::new(
        ErrorKind::Internal,
        "enqueueing: the jobs were stored, but not as many ids came back; please report this defect",
    )
}
