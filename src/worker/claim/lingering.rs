//! Keeps a kind with a linger out of the claims until its next batch is due.
//!
//! So a job that lingers is pending. It takes no slot, a crash costs it nothing, and pauses, cooldowns and dedup keys reach it.
//! The worker asks the server when the batch is due (`batch_due.sql`). It asks again at that time, after news, and after each batch.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::Claimer;
use super::respite::Heard;
use crate::job::batch::Batch;
use crate::worker::Rules;
use crate::worker::capacity::Capacity;
use crate::worker::prelude::*;
use crate::worker::queries::batch_due::BatchDue;
use crate::worker::queries::claim::{Claim, ClaimReply};

/// The least time between two questions that only news have caused. A full batch starts at most this late.
const REST: Duration = Duration::from_millis(100);

/// After a slow question, the rest is this many times as long as the question took.
const REST_FACTOR: u32 = 20;

/// One question that was slow by chance must not hold back a full batch for long.
const LONGEST_REST: Duration = Duration::from_secs(5);

/// The wait before a failed question is repeated.
const RETRY: Duration = Duration::from_secs(1);

/// By kind.
pub(super) struct Lingering(BTreeMap<usize, Linger>);

struct Linger {
    batch: Batch,
    state: State,
    has_rate: bool,
    /// When to ask, whatever happens until then.
    question: Timer,
    /// The answer may have changed.
    has_news: bool,
    rest: Timer,
    /// It has asked since the exchange last had its turn. So questions can't starve results and claims.
    has_asked: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    NotDue,
    Due,
    /// The batch is due, but a claim has got nothing of it. A limit, a pause or a lock may hold it back.
    HeldBack,
}

impl Linger {
    fn wants_to_ask(&self, now: Instant) -> bool {
        !self.has_asked && (self.question.has_expired(now) || self.has_news && !self.rest.is_running(now))
    }
}

impl Lingering {
    pub(super) fn new(rules: &Rules) -> Self {
        let mut kinds = BTreeMap::new();
        // A worker of tests stops when it is idle, so it waits for nothing.
        for (kind, rule) in rules.kinds.iter().enumerate().filter(|_| rules.config.drain.is_none()) {
            let Some(batch) = rule.lingering_batch() else { continue };
            let linger = Linger {
                batch,
                state: State::NotDue,
                has_rate: false,
                question: Timer::default(),
                has_news: true,
                rest: Timer::default(),
                has_asked: false,
            };
            kinds.insert(kind, linger);
        }
        Self(kinds)
    }

    pub(super) fn note_news(&mut self) {
        for linger in self.0.values_mut() {
            linger.has_news = true;
        }
    }

    pub(super) fn note_news_of(&mut self, kind: usize) {
        if let Some(linger) = self.0.get_mut(&kind) {
            linger.has_news = true;
        }
    }

    /// True if this kind is left out of the claims.
    pub(super) fn holds(&self, kind: usize) -> bool {
        self.0.get(&kind).is_some_and(|linger| linger.state == State::NotDue)
    }

    /// A backlog behind the limit of a lane goes on at once. A job of another kind can only have been in a shared lane.
    pub(super) fn job_ended(&mut self, cx: &WorkerContext, kind: Option<usize>) {
        self.note_news();
        if let Some(linger) = kind.and_then(|kind| self.0.get_mut(&kind)).filter(|it| it.state == State::NotDue) {
            linger.question.set(cx.now);
        }
    }

    /// True if a kind is left out of the claims.
    pub(super) fn holds_any(&self) -> bool {
        self.0.values().any(|linger| linger.state == State::NotDue)
    }

    /// True while a batch is being filled. The answer for the next batch has to wait for that.
    pub(super) fn has_open_batch(&self, cx: &WorkerContext) -> bool {
        cx.runs.open_batches().any(|(kind, _)| self.0.contains_key(&kind))
    }

    /// Leaves out the kinds that are not due. The others get room for one batch, because the jobs behind it may have to linger.
    pub(super) fn restrict(&self, capacity: &mut Capacity<'_>) {
        capacity.kinds.retain_mut(|kind| {
            let Some(linger) = self.0.get(&kind.index) else { return true };
            kind.slots = kind.slots.min(linger.batch.jobs);
            linger.state != State::NotDue
        });
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let questions = self.0.values().map(|linger| linger.question);
        let rests = self.0.values().filter(|linger| linger.has_news).map(|linger| linger.rest);
        cx.soonest(questions.chain(rests)).filter(|_| cx.can_start_jobs())
    }

    pub(super) fn claimed(&mut self, cx: &WorkerContext, sent: &Claim, reply: &ClaimReply) {
        let is_full = reply.size() >= sent.size();
        for (kind, linger) in &mut self.0 {
            let jobs = reply.jobs.iter().filter(|job| cx.rules.kind_index(&job.kind) == Some(*kind));
            linger.state = match jobs.map(|job| job.waited()).min() {
                // A backlog needs no question for each batch.
                Some(waited) if is_full && waited >= linger.batch.linger && !linger.has_rate => {
                    linger.state = State::Due;
                    continue;
                }
                Some(_) => State::NotDue,
                // Another worker may have taken the batch.
                None if !is_full && linger.state == State::Due => State::HeldBack,
                None => continue,
            };
            linger.question.set(cx.now);
        }
    }
}

impl Claimer {
    /// The question to send before the next claim, with the index of its kind.
    pub(in crate::worker) fn ask_for_batch(&mut self, cx: &WorkerContext) -> Option<(usize, BatchDue)> {
        let is_filling = |kind: usize| cx.runs.open_batches().any(|(open, _)| open == kind);
        let mut kinds = self.lingering.0.iter_mut();
        let Some((kind, linger)) = kinds.find(|(kind, linger)| linger.wants_to_ask(cx.now) && !is_filling(**kind))
        else {
            for linger in self.lingering.0.values_mut() {
                linger.has_asked = false;
            }
            return None;
        };
        linger.has_asked = true;
        linger.has_news = false;
        let names = cx.rules.kind(*kind)?.names().collect();
        Some((*kind, BatchDue { names, size: cx.runs.full_batch(*kind, linger.batch), linger: linger.batch.linger }))
    }

    pub(in crate::worker) fn heard_of_batch(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        sent_at: Instant,
        reply: Replied<'_, BatchDue>,
    ) -> Handled {
        let Some(linger) = self.lingering.0.get_mut(&kind) else { return Ok(()) };
        let poll_max = cx.rules.config.poll_max;
        let slow_rest = cx.on_server(Link::Work, sent_at).saturating_mul(REST_FACTOR);
        linger.rest.set(cx.after(slow_rest.clamp(REST, LONGEST_REST).min(linger.batch.linger)));
        // Without an answer the jobs start at once, so that they don't stall.
        let due_in = reply.as_ref().map_or(Some(Duration::ZERO), |next| next.due_in);
        linger.has_rate = reply.as_ref().is_ok_and(|next| next.has_rate);
        if due_in == Some(Duration::ZERO) {
            linger.question.set(cx.after(if reply.is_ok() { poll_max } else { RETRY }));
            if linger.state == State::NotDue {
                linger.state = State::Due;
                self.must_choose = true;
                self.hear(Heard::Other);
                self.expect_jobs_of(kind);
            }
        } else {
            linger.state = State::NotDue;
            linger.question.set(cx.after(due_in.map_or(poll_max, |time| time.min(poll_max))));
        }
        reply.map(drop).map_err(|_| Resend::In(RETRY))
    }
}
