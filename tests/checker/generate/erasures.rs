//! Adds a customer whose lane is filled, erased, and used again.

use super::super::workload::{Action, Batch, Caps, Erase, NEVER, Op, Race, ScheduleCall, Stop, Via, Workload};
use super::workflows::OWN_KEYS;
use super::{EVENTS, F, Generator, LARGEST_BATCH};

/// Beyond the keys of the conversations and chains.
const FIRST_KEY: usize = 11 * OWN_KEYS;
/// No other story has this lane.
const OWN_LANE: usize = 2 * LARGEST_BATCH;

impl Generator {
    pub(super) fn add_erasure(&mut self, workload: &mut Workload) {
        if self.uses(F::Erasures, 100) {
            let story = self.erased_customer();
            // Some scenes at the start rely on undisturbed workers.
            let from_end = self.below(workload.actions.len() / 2 + 1).max(1);
            workload.actions.insert(workload.actions.len() - from_end, story);
        }
    }

    fn erased_customer(&mut self) -> Action {
        let (first_lane, shared) = (self.pick(&[0, 0, 1, OWN_LANE]), self.uses(F::SharedLanes, 70));
        let customer = Batch { lanes: 1, first_lane, shared, ..self.empty_task() };
        let keyed = Batch { count: 3, once_keys: 3, first_once_key: FIRST_KEY, ..customer.clone() };
        let mut actions = vec![Action::Enqueue(keyed.clone())];
        for _ in 0..self.pick(&[2, 4, 6]) {
            actions.push(Action::Enqueue(self.work_of(&customer)));
        }
        actions.extend(self.rules_of(&customer));
        actions.push(if self.chance(50) { Action::Rest } else { Action::Wait(self.pick(&[0, 5, 30, 100])) });
        actions.extend(self.uses(F::Inspections, 100).then_some(Action::Inspect));
        if self.chance(50) {
            actions.extend(self.choose(EVENTS));
        }
        // These jobs are at work when the erasure begins.
        actions.extend(self.chance(30).then_some(Action::OpenGate));
        actions.extend(self.chance(60).then(|| Action::Enqueue(self.work_of(&customer))));
        actions.extend([self.erase(&customer), Action::Enqueue(keyed), Action::Rest]);
        if self.chance(40) {
            actions.extend([
                Action::OpenGate,
                Action::Rest,
                self.erase(&customer),
                Action::Enqueue(customer),
                Action::Rest,
            ]);
        }
        Action::Repeat(1, actions)
    }

    fn erase(&mut self, customer: &Batch) -> Action {
        let stop = match self.below(10) {
            0..3 => Some(Stop::AfterCalls(1 + self.below(6))),
            3..5 => Some(Stop::BeforeRules),
            _ => None,
        };
        let newcomers = Batch { count: 6, via: Some(Via::Bulk), program: vec![Op::Work(20)], ..customer.clone() };
        Action::Erase(Erase {
            lane: customer.lane(0).unwrap_or_default(),
            of_kind: self.chance(30).then_some(customer.kind),
            timeout: self.pick(&[0, 50, 700, 700]),
            previews: self.chance(30),
            stop,
            meanwhile: (stop.is_some() && self.chance(60)).then_some(newcomers),
            resumes: stop.is_some() && self.chance(65),
        })
    }

    /// Jobs that belong to the lane, or whose children do.
    fn work_of(&mut self, customer: &Batch) -> Batch {
        let kind = if self.chance(60) { customer.kind } else { self.kind() };
        let own = Batch { kind, count: self.pick(&[1, 3]), ..customer.clone() };
        match self.below(10) {
            0 | 1 => Batch { lanes: 1, first_lane: customer.first_lane, shared: customer.shared, ..self.batch(0) },
            2..5 => Batch { program: vec![self.family(1)], ..own },
            5 => {
                let children = Batch { program: vec![self.last_line()], ..own };
                Batch { program: vec![Op::Children(children), self.last_line()], ..self.empty_task() }
            }
            6 if self.uses(F::Handovers, 100) => {
                let last = vec![self.last_line()];
                Batch { program: (0..8).fold(last, |next, _| vec![Op::Work(2), Op::ContinueAs(next)]), ..own }
            }
            // Some of them stay retrying, behind the cooldown.
            7 if self.uses(F::Cooldowns, 100) => {
                Batch { count: 4, program: vec![Op::CoolLane(NEVER), Op::Fail(1)], ..own }
            }
            _ => Batch { program: vec![self.last_line()], ..own },
        }
    }

    /// Children in any lane, with at most so many generations below them. Some outlive their parent.
    fn family(&mut self, generations: usize) -> Op {
        let line = if generations > 0 && self.chance(40) { self.family(generations - 1) } else { self.last_line() };
        let mut children = Batch { count: self.pick(&[1, 3]), program: vec![line], ..self.empty_task() };
        if self.uses(F::Delays, 50) {
            (children.delay, children.undelayed) = (NEVER, 1);
        }
        if self.chance(75) {
            Op::Children(children)
        } else {
            Op::FirstOf(Race { children: Some(children), timeout: Some(1), ..Race::default() })
        }
    }

    /// `Work` ignores a cancel.
    fn last_line(&mut self) -> Op {
        let lines = [Op::Gate, Op::Sleep(NEVER), Op::Die, Op::Fail(2), Op::Step(0), Op::Work(20), Op::Work(300)];
        lines[self.below(lines.len())].clone()
    }

    fn rules_of(&mut self, customer: &Batch) -> Vec<Action> {
        let mut actions = Vec::new();
        if !customer.shared && self.uses(F::LimitChanges, 80) {
            let lane_rate = self.uses(F::LaneRates, 70).then(|| self.rate());
            let caps = Caps { per_lane: Some(self.pick(&[0, 1])), lane_rate, ..Caps::default() };
            actions.push(Action::Limit(customer.kind, customer.lane(0), Some(caps)));
        }
        if self.uses(F::Schedules, 60) {
            // A schedule cannot change its kind.
            let (task, overlaps) = (Batch { kind: 0, ..customer.clone() }, self.chance(50));
            actions.push(Action::Schedule(if self.uses(F::DeclaredSchedules, 50) {
                ScheduleCall::Declare { task, overlaps }
            } else {
                ScheduleCall::Set { task, overlaps }
            }));
        }
        actions
    }
}
