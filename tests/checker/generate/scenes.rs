//! Adds situations that need so many choices that chance alone would rarely make them.

use super::super::workload::{Action, Batch, Caps, Kind, Merging, NEVER, Op, Race, Rate, Status, Verb, Via, Workload};
use super::{F, Generator};

impl Generator {
    pub(super) fn add_scenes(&mut self, workload: &mut Workload) {
        if self.on.contains(&F::Lanes) && self.uses(F::SlowHandlers, 25) {
            let scene = self.lane_with_own_limit();
            workload.actions.insert(self.below(workload.actions.len()), scene);
        }
        if self.on.contains(&F::Workflows) && self.uses(F::Cancels, 50) {
            let scene = self.cancel_past_an_ended_child();
            workload.actions.insert(self.below(workload.actions.len()), scene);
        }
        if self.on.contains(&F::Lanes) && self.uses(F::Bulk, 15) {
            let scene = self.bulks_to_the_same_lanes();
            workload.actions.insert(self.below(workload.actions.len()), scene);
        }
        if self.on.contains(&F::Lanes) && self.uses(F::SlowHandlers, 15) {
            let scene = self.flood_of_single_enqueues();
            workload.actions.insert(self.below(workload.actions.len()), scene);
        }
        if self.on.contains(&F::Lanes) && self.uses(F::Cancels, 20) {
            let scene = self.flood_of_empty_lanes();
            workload.actions.insert(self.below(workload.actions.len()), scene);
        }
    }

    /// Delayed jobs become due while no worker runs. In an ordered lane, a later job may have begun to wait before that.
    pub(super) fn downtime(&mut self) -> Action {
        let plain = Batch { count: self.pick(&[1, 3]), ..self.empty_task() };
        let delayed = Batch { delay: self.pick(&[50, 400]), ..plain.clone() };
        let mut actions = Vec::new();
        if self.uses(F::Order, 70) {
            actions.push(Action::Limit(plain.kind, None, Some(Caps { ordered: true, ..Caps::default() })));
        }
        if self.uses(F::Sleeps, 70) {
            let sleeper = Batch { program: vec![Op::Sleep(self.pick(&[300, NEVER]))], ..plain.clone() };
            actions.extend([Action::Enqueue(delayed.clone()), Action::Enqueue(sleeper), Action::Wait(100)]);
        }
        // A worker promotes 500 at a time.
        let others = Batch { count: 520, lanes: 0, shared: false, delay: 1, via: Some(Via::Bulk), ..plain.clone() };
        let mut meanwhile = Vec::from_iter(self.uses(F::Bulk, 50).then_some(Action::Enqueue(others)));
        meanwhile.extend([
            Action::Enqueue(delayed),
            Action::Wait(self.pick(&[0, 400])),
            Action::Enqueue(plain),
            Action::Wait(400),
            Action::Rest,
        ]);
        actions.extend([Action::Downtime(meanwhile), Action::Rest]);
        Action::Repeat(1, actions)
    }

    /// In a backlog, turns list their next jobs. Then jobs come and go in the middle of these lists, and the limit changes.
    pub(super) fn changes_in_long_lanes(&mut self) -> Action {
        let (kind, lanes, program) = (self.kind(), self.pick(&[3, 20]), vec![Op::Work(self.pick(&[0, 3]))]);
        let bulk = Batch { kind, count: 7 * lanes, lanes, via: Some(Via::Bulk), program, ..Batch::default() };
        let delay = if self.uses(F::Delays, 100) { self.pick(&[100, 300]) } else { 0 };
        let middle = Batch { count: lanes, delay, ..bulk.clone() };
        let mut actions = Vec::from([bulk.clone(), middle, bulk].map(Action::Enqueue));
        for _ in 0..3 {
            let caps = Caps { per_lane: Some(self.pick(&[1, 2, 9])), ..Caps::default() };
            let cancel = Action::One(Verb::Cancel, Some(Status::Pending), self.below(10 * lanes));
            actions.push(Action::Wait(self.pick(&[10, 60])));
            actions.extend(self.uses(F::Cancels, 70).then_some(cancel));
            actions.extend(self.uses(F::RowLocks, 30).then_some(Action::LockRows(7, 50)));
            actions.extend(self.uses(F::LimitChanges, 50).then_some(Action::Limit(kind, None, Some(caps))));
        }
        actions.push(Action::Rest);
        Action::Repeat(1, actions)
    }

    /// New workers meet jobs with and without lanes. Then urgent ones arrive in the middle of that backlog.
    pub(super) fn priorities_in_lanes(&mut self) -> Action {
        let (kind, program) = (self.kind(), vec![Op::Work(self.pick(&[3, 20]))]);
        let mut enqueue = |priorities: &[usize]| {
            let (count, lanes, first_lane) = (self.pick(&[3, 40]), self.pick(&[0, 1, 3, 20]), self.pick(&[0, 2]));
            let priorities = (0..2).map(|_| self.pick(priorities)).collect();
            let bulk = Batch { kind, via: Some(Via::Bulk), program: program.clone(), ..Batch::default() };
            Action::Enqueue(Batch { count, lanes, first_lane, priorities, ..bulk })
        };
        let meanwhile = vec![enqueue(&[1, 2]), enqueue(&[0, 1, 2]), enqueue(&[2]), Action::Wait(300)];
        Action::Repeat(1, vec![Action::Downtime(meanwhile), Action::Wait(100), enqueue(&[0, 1]), Action::Rest])
    }

    /// Urgent jobs fill a limit or a cap, while slots may be free.
    pub(super) fn priorities_at_a_limit(&mut self) -> Action {
        let (kind, none) = (self.kind(), Caps::default());
        let caps = self.pick(&[None, Some(Caps { per_lane: Some(1), ..none }), Some(Caps { in_all: Some(1), ..none })]);
        self.urgent_backlog(kind, caps)
    }

    /// The same in one lane, while the `Low` jobs of other lanes wait for slots.
    pub(super) fn full_lane_beside_a_backlog(&mut self) -> Action {
        let bulk = Batch { kind: self.kind(), via: Some(Via::Bulk), ..Batch::default() };
        let (kind, caps) = (bulk.kind, Caps { per_lane: Some(1), ..Caps::default() });
        let urgent = Batch { count: 200, lanes: 1, priorities: vec![self.pick(&[0, 1])], ..bulk.clone() };
        let low = Batch { count: 400, lanes: self.pick(&[4, 8, 20]), priorities: vec![2], ..bulk };
        let mut actions = vec![Action::Limit(kind, None, Some(caps)), Action::Pause(kind)];
        actions.extend([Action::Enqueue(urgent), Action::Enqueue(low), Action::Resume(kind)]);
        actions.extend([Action::Repeat(12, vec![Action::Rest]), Action::Limit(kind, None, None)]);
        Action::Repeat(1, actions)
    }

    /// `Low` waits behind more urgent jobs than may pass it.
    pub(super) fn urgent_backlog(&mut self, kind: Kind, caps: Option<Caps>) -> Action {
        let bulk = Batch { kind, lanes: self.pick(&[0, 1, 1]), via: Some(Via::Bulk), ..Batch::default() };
        let priorities = [vec![self.pick(&[0, 1]); 180], vec![2; 20]].concat();
        let mut jobs = Action::Enqueue(Batch { count: 200, priorities, ..bulk });
        if self.uses(F::RowLocks, 70) {
            jobs = Action::Repeat(
                1,
                vec![Action::Pause(kind), jobs, Action::LockOldestLow(kind, 10_000), Action::Resume(kind)],
            );
        }
        // One rest does not wait for so many jobs.
        let rests = Action::Repeat(8, vec![Action::Rest]);
        Action::Repeat(1, vec![Action::Limit(kind, None, caps), jobs, rests, Action::Limit(kind, None, None)])
    }

    /// A slower rate with a shorter period is deployed just after a burst.
    pub(super) fn rates_with_two_periods(&mut self) -> Action {
        let (kind, of_lane) = (self.kind(), self.chance(50));
        let deploy = |starts, period| {
            let rate = Rate { starts, period, burst: starts };
            Action::Deploy(
                kind,
                Caps { lane_rate: of_lane.then_some(rate), kind_rate: (!of_lane).then_some(rate), ..Caps::default() },
            )
        };
        let jobs = Action::Enqueue(Batch { kind, count: 35, lanes: 1, via: Some(Via::Bulk), ..Batch::default() });
        Action::Repeat(1, vec![deploy(25, 1_000), Action::Retire, jobs, deploy(2, 100), Action::Rest, Action::Retire])
    }

    /// Some bursts end before their bound, and some after it.
    pub(super) fn burst_of_edits(&mut self) -> Action {
        let (via, merging) =
            self.pick(&[(Some(Via::Sql), None), (None, Some(Merging::Keep)), (Some(Via::Commit), Some(Merging::Both))]);
        let (delay, at_most) = (200, Some(self.pick(&[250, 900])));
        let batch = Batch { count: 2, dedup_keys: 2, delay, at_most, via, merging, ..self.empty_task() };
        Action::Repeat(self.pick(&[3, 8]), vec![Action::Enqueue(batch), Action::Wait(self.pick(&[10, 60]))])
    }

    /// Runs end one by one, so most claims have a single slot for the next lane of the round.
    fn lane_with_own_limit(&mut self) -> Action {
        let (kind, lanes, program) = (self.kind(), self.pick(&[2, 3]), vec![Op::Work(self.pick(&[20, 100]))]);
        let caps = Caps { per_lane: Some(self.pick(&[1, 2, 2])), ..Caps::default() };
        let batch = Batch { kind, count: 20 * lanes, lanes, via: Some(Via::Bulk), program, ..Batch::default() };
        Action::Repeat(
            1,
            vec![Action::Limit(kind, Some("0".to_owned()), Some(caps)), Action::Enqueue(batch), Action::Rest],
        )
    }

    /// More lanes than a claim locks. Their changes pile up while slow jobs hold the slots. Then they are a backlog of short jobs.
    fn bulks_to_the_same_lanes(&mut self) -> Action {
        let bulk = Batch { count: 230, lanes: 230, via: Some(Via::Bulk), ..self.empty_task() };
        let mut actions = vec![self.backlog()];
        actions
            .extend((0..3).map(|_| Action::Enqueue(Batch { first_lane: self.pick(&[0, 0, 7, 90]), ..bulk.clone() })));
        actions.extend([Action::OpenGate, Action::Rest]);
        Action::Repeat(1, actions)
    }

    /// More changes than a claim locks lanes, with a new lane in their middle.
    fn flood_of_single_enqueues(&mut self) -> Action {
        let half = Batch { count: 130, lanes: self.pick(&[2, 40, 130]), via: Some(Via::Sql), ..self.empty_task() };
        let hidden = Batch { count: 1, lanes: 1, first_lane: 500, ..half.clone() };
        let other_half = Batch { first_lane: self.pick(&[0, 130]), ..half.clone() };
        let mut actions = vec![self.backlog()];
        actions.extend([half, hidden, other_half].map(Action::Enqueue));
        actions.extend([Action::OpenGate, Action::Rest]);
        Action::Repeat(1, actions)
    }

    /// Slow jobs take the slots again before claims have checked the lanes of the cancelled ones.
    fn flood_of_empty_lanes(&mut self) -> Action {
        let bulk = Batch { count: 500, lanes: 500, via: Some(Via::Bulk), ..self.empty_task() };
        let cancel = Action::All(Verb::Cancel, Some(Status::Pending), bulk.kind);
        let hidden = Batch { count: 1, lanes: 1, first_lane: 600, ..bulk.clone() };
        let slow = Batch { count: 20, lanes: 2, program: vec![Op::Work(50)], ..bulk.clone() };
        let mut actions = vec![self.backlog(), Action::Enqueue(bulk), cancel];
        actions.extend([Action::Enqueue(hidden), Action::Enqueue(slow), Action::OpenGate, Action::Rest]);
        Action::Repeat(1, actions)
    }

    /// The child completes, and leaves a child of its own that has lost a race.
    fn cancel_past_an_ended_child(&mut self) -> Action {
        let mut job = |program| Batch { kind: self.kind(), count: 1, program, ..Batch::default() };
        let children = Some(job(vec![Op::Sleep(NEVER)]));
        let child = job(vec![Op::FirstOf(Race { children, timeout: Some(1), ..Race::default() })]);
        let root = job(vec![Op::Children(child), Op::Signal(NEVER)]);
        // The newest pending job is the grandchild.
        let cancel = Action::One(Verb::Cancel, Some(Status::Pending), 1);
        Action::Repeat(1, vec![Action::Enqueue(root), Action::Rest, cancel, Action::Rest])
    }
}
