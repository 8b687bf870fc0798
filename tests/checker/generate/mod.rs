//! Makes the workload of a seed.

mod chains;
mod changes;
mod erasures;
pub(super) mod interventions;
mod long_lived;
mod long_transactions;
mod outages;
mod renames;
pub(super) mod requests;
mod scenes;
mod variations;
mod workflows;

use test_support::dice::Dice;

use super::features::{Feature as F, Features, switch_on};
use super::workload::{
    Action, Batch, Caps, KINDS, Kind, NEVER, Op, Rate, ScheduleCall, Setup, Share, Status, Verb, Via, WorkerSpec,
    Workload,
};

/// The sizes of the product's pages and batches, in jobs.
const BATCH_LIMITS: [usize; 8] = [64, 100, 100, 100, 200, 500, 1_000, 2_000];
const LARGEST_BATCH: usize = 10_000;

/// Returns the workload, and the features that it uses.
pub(super) fn generate(seed: u64) -> (Workload, Features) {
    let (mut dice, mut variations) = (Dice::new(seed), Dice::new(!seed));
    let mut changes = Dice::new(seed.rotate_left(32) ^ 1);
    let mut long_lived = Dice::new(seed.rotate_left(16) ^ 2);
    let mut erasures = Dice::new(seed.rotate_left(48) ^ 3);
    let mut chains = Dice::new(seed.rotate_left(24) ^ 4);
    let mut requests = Dice::new(seed.rotate_left(40) ^ 5);
    let mut interventions = Dice::new(seed.rotate_left(56) ^ 6);
    let mut transactions = Dice::new(seed.rotate_left(4) ^ 8);
    let on = switch_on([
        &mut dice,
        &mut variations,
        &mut changes,
        &mut long_lived,
        &mut erasures,
        &mut chains,
        &mut requests,
        &mut interventions,
        &mut transactions,
    ]);
    let kinds = dice.pick(&[1, 1, 2, KINDS.len()]);
    let mut generator = Generator { dice, on, used: Features::new(), kinds };
    let mut workload = generator.workload();
    generator.dice = variations;
    generator.vary(&mut workload);
    generator.dice = changes;
    generator.add_changes(&mut workload);
    generator.dice = long_lived;
    generator.add_long_lived(&mut workload);
    generator.dice = erasures;
    generator.add_erasure(&mut workload);
    generator.dice = chains;
    generator.add_chains(&mut workload);
    generator.dice = requests;
    generator.add_requests(&mut workload);
    generator.dice = interventions;
    generator.add_interventions(&mut workload);
    generator.dice = transactions;
    generator.add_long_transactions(&mut workload);
    let mut windows = Dice::new(seed.rotate_left(8) ^ 7);
    if windows.one_in(2) {
        workload.workers.iter_mut().for_each(|worker| worker.fetch_ahead = windows.pick(&[0, 2, 1_000, 1_000]));
    }
    (workload, generator.used)
}

struct Generator {
    dice: Dice,
    on: Features,
    used: Features,
    kinds: usize,
}

/// Something that a feature can add to a workload.
type Choice<T> = (F, fn(&mut Generator) -> T);

const OPS: &[Choice<Op>] = &[
    (F::SlowHandlers, |it| Op::Work(it.pick(&[2, 20, 100]))),
    (F::SlowHandlers, |_| Op::Gate),
    (F::Failures, |it| if it.chance(80) { Op::Fail(it.pick(&[1, 2])) } else { Op::Panic }),
    (F::Deaths, |_| Op::Die),
];

const WORKFLOW_OPS: &[Choice<Op>] = &[
    (F::Steps, |_| Op::Step(0)),
    (F::Steps, |it| if it.chance(10) { Op::Prices } else { Op::Step(0) }),
    (F::Effects, |_| Op::StepIn),
    (F::Sleeps, |it| Op::Sleep(it.time())),
    (F::Signals, |it| Op::Signal(it.pick(&[100, NEVER]))),
];

const CALLS: &[Choice<Action>] = &[
    (F::Cancels, |it| Action::All(Verb::Cancel, None, it.kind())),
    (F::Cancels, |it| it.call(Verb::Cancel, &[None, Some(Status::Pending), Some(Status::Claimed)])),
    (F::Requeues, |it| it.call(Verb::Requeue, &FINISHED)),
    (F::RunNow, |it| it.call(Verb::RunNow, &[Some(Status::Pending)])),
    (F::Deletes, |it| it.call(Verb::Delete, &FINISHED)),
    (F::Signals, |it| Action::Signal(it.below(20))),
    (F::Pauses, |it| if it.chance(50) { Action::Pause(it.kind()) } else { Action::Resume(it.kind()) }),
    (F::LimitChanges, Generator::limit_change),
    (F::Retention, |it| Action::Cleanup(it.pick(&[Status::Completed, Status::Dead, Status::Cancelled]))),
];

const FINISHED: [Option<Status>; 3] = [Some(Status::Completed), Some(Status::Dead), Some(Status::Cancelled)];

const EVENTS: &[Choice<Action>] = &[
    (F::Order, |it| Action::ResumeLane(it.kind(), it.below(2).to_string())),
    (F::Inspections, |_| Action::Inspect),
    (F::Schedules, Generator::schedule_call),
    (F::Deployments, Generator::deployment),
    (F::Restarts, |it| if it.chance(75) { Action::Restart(it.below(3)) } else { Action::Join(it.worker(true)) }),
    (F::Kills, |it| if it.chance(70) { Action::Kill(it.below(3)) } else { Action::RecoverStale }),
    (F::Cuts, |it| if it.chance(50) { Action::Cut(it.below(3)) } else { Action::CutReply(it.below(3)) }),
    (F::RowLocks, |it| Action::LockRows(it.pick(&[1, 2, 3]), it.pick(&[50, 500]))),
    (F::Maintenance, |it| if it.chance(50) { Action::Vacuum } else { Action::Analyze }),
];

impl Generator {
    fn workload(&mut self) -> Workload {
        let loses_notifications = [F::NoNotifications, F::Kills, F::Cuts].iter().any(|it| self.on.contains(it));
        let limited = if self.on.contains(&F::Deployments) { 40 } else { 85 };
        let setup = Setup {
            retries: Default::default(),
            names: None,
            only_futures: false,
            writes_output: false,
            declared: std::array::from_fn(|kind| {
                if kind < self.kinds && self.chance(limited) { self.caps() } else { Caps::default() }
            }),
            polls: loses_notifications || self.chance(20),
            silent_queue: self.uses(F::NoNotifications, 50),
            async_queue: self.chance(50),
            patient: self.chance(10),
            short_leases: self.on.contains(&F::Kills),
            shared_slots: 0,
        };
        let count = if self.uses(F::ManyWorkers, 100) { self.pick(&[2, 3]) } else { 1 };
        let workers = (0..count).map(|_| self.worker(count > 1)).collect();
        let mut actions: Vec<_> = (0..self.pick(&[12, 20, 30]))
            .flat_map(|_| [Some(self.action()), self.chance(30).then_some(Action::Rest)])
            .flatten()
            .collect();
        actions.dedup();
        // Workers that have seen little behave differently, so one deployment comes early.
        if self.uses(F::Deployments, 70) {
            actions.insert(self.below(2), self.deployment());
        }
        if self.uses(F::Ballast, 100) {
            actions.insert(self.below(actions.len() / 2), Action::Ballast(self.around(LARGEST_BATCH)));
        }
        actions.push(Action::Idle);
        Workload { setup, workers, actions }
    }

    fn worker(&mut self, has_peers: bool) -> WorkerSpec {
        let slots = self.pick(&[1, 1, 2, 4, 16, 16, 130]);
        WorkerSpec {
            kinds: if has_peers && self.chance(40) { vec![self.kind()] } else { (0..self.kinds).collect() },
            slots,
            futures: self.chance(50),
            share: (slots > 1 && self.uses(F::Shares, 70)).then(|| self.pick(&[Share::AtMostOne, Share::AtLeastOne])),
            shares_slots: false,
            fetch_ahead: 0,
            deaf: self.uses(F::NoNotifications, 40),
            pooled: self.uses(F::NoNotifications, 30),
            times_out: self.uses(F::Timeouts, 70),
            strict_priority: self.uses(F::Priorities, 30),
            discards: self.uses(F::Retention, 40),
            retains_nothing: self.uses(F::Retention, 60),
        }
    }

    fn action(&mut self) -> Action {
        match self.below(20) {
            0..5 => Action::Enqueue(self.batch(0)),
            5 => Action::Wait(self.pick(&[3, 30, 300])),
            6 | 7 if self.uses(F::Races, 70) => self.race(),
            10 | 11 if self.uses(F::SlowHandlers, 100) => self.backlog(),
            8 | 9 if self.on.contains(&F::SlowHandlers) => Action::OpenGate,
            _ => self.choose(&[CALLS, EVENTS].concat()).unwrap_or(Action::Rest),
        }
    }

    /// Slow jobs take all that the slots and limits allow.
    fn backlog(&mut self) -> Action {
        let batch = Batch { count: 20, via: Some(Via::Bulk), program: vec![Op::Gate], ..self.empty_task() };
        Action::Repeat(1, vec![Action::Enqueue(batch), Action::Rest])
    }

    /// An admin call, again and again, at the moment when workers take new jobs.
    fn race(&mut self) -> Action {
        let call = self.choose(CALLS).unwrap_or(Action::OpenGate);
        let kind = if let Action::All(_, _, kind) = call { kind } else { self.kind() };
        // Jobs that stay cancelled cost little, so there can be more.
        let (times, count) = if matches!(call, Action::All(Verb::Cancel, None, _)) && !self.on.contains(&F::Requeues) {
            (8, self.pick(&[99, 499, 501]))
        } else {
            (8, 3)
        };
        let batch = Batch { kind, count, via: Some(Via::Bulk), ..self.empty_task() };
        Action::Repeat(
            times,
            vec![Action::OpenGate, Action::Enqueue(batch), Action::Wait(self.pick(&[0, 5, 15])), call],
        )
    }

    /// Old and new code run side by side for a few actions.
    fn deployment(&mut self) -> Action {
        let mut actions = vec![Action::Deploy(self.kind(), self.caps())];
        actions.extend((0..self.below(3)).map(|_| self.action()));
        actions.push(Action::Retire);
        Action::Repeat(1, actions)
    }

    fn call(&mut self, verb: Verb, statuses: &[Option<Status>]) -> Action {
        let status = self.pick(statuses);
        if self.chance(50) { Action::One(verb, status, self.below(50)) } else { Action::All(verb, status, self.kind()) }
    }

    fn schedule_call(&mut self) -> Action {
        Action::Schedule(match self.below(10) {
            0 => ScheduleCall::Pause,
            1 => ScheduleCall::Resume,
            2 => ScheduleCall::RunNow,
            3 => ScheduleCall::Remove,
            _ => {
                // A schedule cannot change its kind.
                let task = Batch { kind: 0, program: self.choose(OPS).into_iter().collect(), ..self.empty_task() };
                ScheduleCall::Set { task, overlaps: self.chance(50) }
            }
        })
    }

    fn limit_change(&mut self) -> Action {
        let lane = self.uses(F::Lanes, 40).then(|| self.below(2).to_string());
        let caps = self.chance(75).then(|| match lane {
            Some(_) => Caps {
                per_lane: Some(self.pick(&[0, 1, 5])),
                lane_rate: self.uses(F::LaneRates, 70).then(|| self.rate()),
                ..Caps::default()
            },
            None => self.caps(),
        });
        Action::Limit(self.kind(), lane, caps)
    }

    /// Mostly a single limit, because the strictest one hides the others.
    fn caps(&mut self) -> Caps {
        let mut caps = Caps::default();
        for _ in 0..self.pick(&[1, 1, 1, 2, 4]) {
            match self.one_of(&[F::PerLane, F::InAll, F::LaneRates, F::KindRates, F::Order]) {
                Some(F::PerLane) => caps.per_lane = Some(self.pick(&[1, 1, 2, 3])),
                Some(F::InAll) => caps.in_all = Some(self.pick(&[0, 1, 2, 2, 5, 5])),
                Some(F::LaneRates) => caps.lane_rate = Some(self.rate()),
                Some(F::KindRates) => caps.kind_rate = Some(self.rate()),
                Some(F::Order) => (caps.ordered, caps.stops) = (true, self.chance(40)),
                _ => {}
            }
        }
        caps
    }

    fn rate(&mut self) -> Rate {
        let (starts, period, burst) =
            self.pick(&[(2, 100, 1), (10, 500, 1), (10, 200, 1), (10, 200, 2), (50, 500, 10), (1, NEVER, 1)]);
        Rate { starts, period, burst }
    }

    /// One task that does nothing, with a kind, lanes and priorities.
    fn empty_task(&mut self) -> Batch {
        let shared = self.uses(F::SharedLanes, 60);
        let lanes = if shared || self.uses(F::Lanes, 80) { self.pick(&[1, 1, 2, 5, LARGEST_BATCH]) } else { 0 };
        let priorities = if self.uses(F::Priorities, 70) { self.pick(&[1, 3]) } else { 0 };
        Batch {
            kind: self.kind(),
            count: 1,
            lanes,
            first_lane: if lanes > 0 { self.pick(&[0, 0, 1, 7]) } else { 0 },
            shared,
            priorities: (0..priorities).map(|_| self.below(3)).collect(),
            ..Batch::default()
        }
    }

    /// `depth` is the number of ancestors.
    fn batch(&mut self, depth: usize) -> Batch {
        let mut batch = self.empty_task();
        batch.delay = if self.uses(F::Delays, 40) { self.time() } else { 0 };
        batch.start_within = self.uses(F::Deadlines, 40).then(|| self.time());
        if depth == 0 {
            let ways: [Choice<Via>; 3] = [
                (F::Bulk, |_| Via::Bulk),
                (F::Transactions, |it| it.pick(&[Via::Commit, Via::Commit, Via::Rollback])),
                (F::Sql, |_| Via::Sql),
            ];
            batch.via = if self.chance(70) { self.choose(&ways) } else { None };
            batch.dedup_keys = if self.uses(F::DedupKeys, 40) { self.pick(&[1, 3, 300]) } else { 0 };
            batch.once_keys = if self.uses(F::OnceKeys, 40) { self.pick(&[1, 3, 300]) } else { 0 };
        }
        // One large batch is enough for a seed.
        if depth < 2 && !self.used.contains(&F::LargeBatches) && self.uses(F::LargeBatches, 30) {
            let limit = self.pick(&BATCH_LIMITS);
            if limit <= 1_000 && self.uses(F::Steps, 25) {
                batch.program = [vec![Op::Step(0); self.around(limit)], vec![Op::Sleep(1)]].concat();
            } else {
                (batch.count, batch.via) = (self.around(limit), batch.via.or(Some(Via::Bulk)));
                batch.program.extend(self.uses(F::SlowHandlers, 50).then_some(Op::Gate));
            }
        } else if depth < 2 && self.chance(if self.on.contains(&F::Steps) { 50 } else { 20 }) {
            (batch.count, batch.program) = (self.pick(&[1, 1, 2]), self.workflow(depth));
            batch.padding = if self.uses(F::LargeValues, 50) { self.pick(&[800, 1_100, 20_000]) } else { 0 };
        } else {
            batch.count = if depth == 0 { self.pick(&[1, 3, 6, 12, 25]) } else { self.pick(&[0, 1, 4]) };
            batch.program = (0..self.below(3)).filter_map(|_| self.choose(OPS)).collect();
        }
        batch
    }

    fn workflow(&mut self, depth: usize) -> Vec<Op> {
        let mut program = Vec::new();
        for _ in 0..if depth == 0 { self.pick(&[2, 5, 8]) } else { 2 } {
            if self.uses(F::Children, 20) {
                let children = self.batch(depth + 1);
                program.push(if self.chance(70) { Op::Children(children) } else { Op::ChildrenOrCancel(children) });
            } else {
                let choices = if self.chance(75) { WORKFLOW_OPS } else { OPS };
                program.extend(self.choose(choices));
            }
        }
        program.extend(self.uses(F::Effects, 50).then_some(Op::CompleteIn));
        if depth == 0 && self.uses(F::LargeValues, 60) {
            // Two of these results fill a page of 1 MB, or just fail to.
            for op in program.iter_mut().filter(|op| **op == Op::Step(0)).take(3) {
                *op = Op::Step(self.pick(&[499_000, 502_000]));
            }
        }
        program
    }

    fn time(&mut self) -> u64 {
        self.pick(&[1, 50, 400, NEVER])
    }

    fn kind(&mut self) -> Kind {
        self.below(self.kinds)
    }

    fn around(&mut self, limit: usize) -> usize {
        limit - 1 + self.below(3)
    }

    /// Makes one of the choices whose feature is on.
    fn choose<T>(&mut self, choices: &[Choice<T>]) -> Option<T> {
        let open: Vec<_> = choices.iter().filter(|(feature, _)| self.on.contains(feature)).collect();
        let (feature, make) = open.get(self.below(open.len()))?;
        self.used.insert(*feature);
        Some(make(self))
    }

    fn one_of(&mut self, features: &[F]) -> Option<F> {
        let open: Vec<_> = features.iter().copied().filter(|feature| self.on.contains(feature)).collect();
        open.get(self.below(open.len())).copied().filter(|feature| self.uses(*feature, 100))
    }

    fn uses(&mut self, feature: F, percent: u64) -> bool {
        let uses = self.on.contains(&feature) && self.chance(percent);
        self.used.extend(uses.then_some(feature));
        uses
    }

    fn chance(&mut self, percent: u64) -> bool {
        self.dice.roll(100) < percent
    }

    fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.dice.roll(end as u64)).unwrap_or_default()
    }

    fn pick<T: Copy>(&mut self, of: &[T]) -> T {
        self.dice.pick(of)
    }
}
