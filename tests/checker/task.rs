//! The tasks of all kinds. Each carries the program of its handler.

use std::cell::Cell;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::{DeadJob, FollowUp, Lane, Limits, Merge, OnDuplicate, Pending, Priority, RawJob, Submit, Task};

use super::Outcomes;
use super::names::Names;
use super::workload::{Batch, Caps, FORMER, KINDS, Merging, NEVER, Op, Retries, ms};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Payload {
    pub(super) origin: Origin,
    pub(super) program: Vec<Op>,
    pub(super) nested: Vec<usize>,
    pub(super) rollbacks: usize,
    pub(super) is_versioned: bool,
    pub(super) changes_types: bool,
    /// The [`float`] of its origin.
    pub(super) float: f64,
    /// The earlier tasks that were merged into this one.
    pub(super) absorbed: Vec<Origin>,
    merging: Option<Merging>,
    padding: String,
}

/// The run and the line that have written it, and the [`float`] of these and the job.
pub(super) type Carry = Option<(u32, usize, f64)>;

/// Any finite float, and always the same one for a key. Some are those that a conversion easily changes.
pub(super) fn float(key: impl Hash) -> f64 {
    let mut dice = Dice::new(BuildHasherDefault::<DefaultHasher>::default().hash_one(key));
    let (any, price) = (f64::from_bits(dice.roll(u64::MAX)), dice.roll(100_000) as f64 / 100.0 * 1.19);
    let edge = dice.pick(&[-0.0, 1.0, 1e22, 5e-324, f64::MIN_POSITIVE, f64::MAX, f64::MIN]);
    dice.pick(&[if any.is_finite() { any } else { edge }, price, edge])
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Origin {
    /// The nth task that was enqueued.
    Producer(usize),
    Child {
        parent: i64,
        life: i64,
        line: usize,
        nth: usize,
    },
    /// The nth definition of the schedule.
    Schedule(usize),
    /// What `job` has continued as, in this life.
    Successor {
        job: i64,
        life: i64,
        /// The [conversation](Self::conversation) of that job.
        conversation: Option<i64>,
    },
}

#[derive(Serialize, Deserialize)]
pub(super) struct Job<const KIND: usize, const NAMES: u8 = { Names::Current as u8 }>(pub(super) Payload);

#[derive(Serialize, Deserialize)]
pub(super) struct Ballast;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "follow-up")]
pub(super) struct Obituary(pub(super) DeadJob<Job<0>>);

thread_local! {
    /// The limits in the code of the worker that this thread builds.
    pub(super) static DECLARED: Cell<[Caps; KINDS.len()]> = Cell::default();
    pub(super) static RETRIES: Cell<Retries> = Cell::default();
}

impl<const KIND: usize, const NAMES: u8> Task for Job<KIND, NAMES> {
    const KIND: &'static str = if NAMES == Names::Former as u8 { FORMER[KIND] } else { KINDS[KIND] };
    const FORMERLY: &'static [&'static str] = if NAMES == Names::Both as u8 { &[FORMER[KIND]] } else { &[] };
    type Carry = Carry;

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        let Payload { origin, ref absorbed, .. } = pending.task.0;
        match self.0.merging {
            None => Merge::Replace,
            Some(Merging::Keep) => Merge::Keep,
            Some(Merging::Both) => {
                Merge::with(Self(Payload { absorbed: [absorbed, &[origin][..]].concat(), ..self.0.clone() }))
            }
            Some(Merging::Independent) => Merge::Independent,
        }
    }

    fn attempts() -> Option<u32> {
        RETRIES.get().attempts.filter(|_| !RETRIES.get().in_a_row)
    }

    fn attempts_in_a_row() -> Option<u32> {
        RETRIES.get().attempts.filter(|_| RETRIES.get().in_a_row)
    }

    fn follow_up() -> Option<FollowUp> {
        let (retries, follow_up) = (RETRIES.get(), FollowUp::on_dead::<Obituary>());
        retries.on_dead.then_some(if retries.on_cancel { follow_up.or_cancelled() } else { follow_up })
    }

    fn limits() -> Limits {
        DECLARED.get()[KIND].limits()
    }
}

impl Task for Ballast {
    const KIND: &'static str = "ballast";
    type Carry = ();
}

/// Evaluates an expression with a kind as a constant.
macro_rules! with_kind {
    ($name:ident = $kind:expr, $body:expr) => {
        with_kind!($name = $kind, $body, 0 1 2)
    };
    ($name:ident = $kind:expr, $body:expr, $($each:literal)*) => {
        match $kind {
            $($each => {
                const $name: usize = $each;
                $body
            })*
            other => panic!("there is no kind {other}"),
        }
    };
}
pub(super) use with_kind;

impl Origin {
    pub(super) fn parent(self) -> Option<i64> {
        if let Self::Child { parent, .. } = self { Some(parent) } else { None }
    }

    pub(super) fn predecessor(self) -> Option<i64> {
        if let Self::Successor { job, .. } = self { Some(job) } else { None }
    }

    /// The first job of the chain that this job is in. A job that has completed and begins again is in none, nor are its new successors.
    pub(super) fn conversation(self, job: i64, life: i64) -> Option<i64> {
        (if let Self::Successor { conversation, .. } = self { conversation } else { Some(job) }).filter(|_| life == 0)
    }
}

impl Payload {
    pub(super) fn successor(&self, job: i64, life: i64, program: &[Op]) -> Self {
        let origin = Origin::Successor { job, life, conversation: self.origin.conversation(job, life) };
        Self { origin, program: program.to_vec(), nested: Vec::new(), float: float(origin), ..self.clone() }
    }
}

impl Batch {
    pub(super) fn payload(&self, origin: Origin) -> Payload {
        Payload {
            origin,
            program: self.program.clone(),
            nested: self.nested.clone(),
            rollbacks: self.rollbacks,
            is_versioned: self.is_versioned,
            changes_types: self.changes_types,
            float: float(origin),
            absorbed: Vec::new(),
            merging: self.merging,
            padding: "x".repeat(self.padding),
        }
    }

    pub(super) fn tasks<const KIND: usize>(&self, origin: impl Fn(usize) -> Origin) -> Vec<Submit<'static, Job<KIND>>> {
        (0..self.count).map(|nth| self.task(nth, origin(nth))).collect()
    }

    pub(super) fn task<const KIND: usize>(&self, nth: usize, origin: Origin) -> Submit<'static, Job<KIND>> {
        let mut task = Submit::new(Job(self.payload(origin))).priority(PRIORITIES[self.priority(nth)]);
        if !self.delay(nth).is_zero() {
            task = task.delay(self.delay(nth));
        }
        if let Some(lane) = self.lane(nth) {
            task = task.lane(lane_named(&lane));
        }
        if let Some(time) = self.start_within {
            task = task.start_within(ms(time));
        }
        if let Some(key) = self.dedup_key(nth) {
            task = task.dedup_key(key);
        }
        if let Some(key) = self.once_key(nth) {
            task = if self.until_ended { task.once_until_ended(key) } else { task.once(key, ms(NEVER)) };
        }
        if let Some(at_most) = self.debounce(nth) {
            task = task.debounce(self.delay(nth), at_most);
        }
        task
    }

    pub(super) fn raw_job(&self, nth: usize, origin: Origin) -> Outcomes<RawJob> {
        let job = RawJob::new(KINDS[self.kind], serde_json::to_string(&self.payload(origin))?)?;
        let job =
            job.on_duplicate(OnDuplicate::Replace).priority(PRIORITIES[self.priority(nth)]).delay(self.delay(nth));
        let job = self.start_within.into_iter().fold(job, |job, time| job.start_within(ms(time)));
        let job = self.lane(nth).iter().try_fold(job, |job, lane| job.lane(lane_named(lane)))?;
        let job = self.dedup_key(nth).into_iter().try_fold(job, RawJob::dedup_key)?;
        let job = self.debounce(nth).into_iter().fold(job, |job, at_most| job.debounce(self.delay(nth), at_most));
        let once =
            |job: RawJob, key| if self.until_ended { job.once_until_ended(key) } else { job.once(key, ms(NEVER)) };
        Ok(self.once_key(nth).into_iter().try_fold(job, once)?)
    }
}

const PRIORITIES: [Priority; 3] = [Priority::High, Priority::Normal, Priority::Low];

pub(super) fn lane_named(name: &str) -> Lane {
    name.strip_prefix("/customer/").map_or(Lane::new(name), |it| Lane::shared("customer", it))
}
