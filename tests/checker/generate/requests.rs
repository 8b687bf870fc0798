//! Adds requests that enqueue a job or two while the workers rest. So each job is claimed alone,
//! and meets one rule.

use super::super::workload::{Action, Batch, Caps, Kind, NEVER, Op, Rate, Via, Workload};
use super::{F, Generator};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(in super::super) enum Scene {
    FullLane,
    FullSharedLane,
    TwoInOneCommit,
    UrgentBehindOlder,
    BehindSleeper,
    BehindDeadJob,
    RateOfLane,
    Cooldown,
    Pause,
    FullKind,
    /// In a fleet with several kinds, a worker may find jobs at the start of its time slice that
    /// only another one can run.
    Plain,
}

impl Generator {
    pub(super) fn add_requests(&mut self, workload: &mut Workload) {
        if !self.uses(F::Requests, 100) {
            return;
        }
        for first_lane in 900..903 {
            let job = Batch { kind: self.kind(), first_lane, ..Batch::default() };
            // Only a worker that listens knows which kinds are busy.
            let is_heard = !self.on.contains(&F::NoNotifications);
            let scene = self.pick(&Scene::ALL).actions(job, self.kind(), is_heard && self.uses(F::BusyKinds, 70));
            let index = if self.chance(70) { 0 } else { self.below(workload.actions.len()) };
            workload.actions.insert(index, Action::Repeat(1, scene));
        }
    }
}

impl Scene {
    pub(in super::super) const ALL: [Self; 11] = [
        Self::FullLane,
        Self::FullSharedLane,
        Self::TwoInOneCommit,
        Self::UrgentBehindOlder,
        Self::BehindSleeper,
        Self::BehindDeadJob,
        Self::RateOfLane,
        Self::Cooldown,
        Self::Pause,
        Self::FullKind,
        Self::Plain,
    ];

    /// `job` has the kind and the lane. `sharer` is the other kind of a shared lane.
    pub(in super::super) fn actions(self, job: Batch, sharer: Kind, is_silent: bool) -> Vec<Action> {
        let kind = job.kind;
        let mut actions = Vec::from([kind, sharer].map(|kind| Action::Limit(kind, None, Some(self.caps()))));
        actions.extend((self == Self::Pause).then_some(Action::Pause(kind)));
        // New limits make the workers claim.
        actions.extend([Action::Wait(300), Action::Rest]);
        for request in self.requests(Batch { count: 1, lanes: 1, via: Some(Via::Commit), ..job }, sharer) {
            actions.extend(is_silent.then_some(Action::MakeBusy(request.kind)));
            actions.extend([Action::Enqueue(request), Action::Wait(100), Action::Rest]);
        }
        actions.extend([Action::OpenGate, Action::Rest, Action::OpenGate, Action::Resume(kind)]);
        actions.extend([kind, sharer].map(|kind| Action::Limit(kind, None, None)));
        actions
    }

    fn caps(self) -> Caps {
        let none = Caps::default();
        match self {
            Self::FullLane => Caps { per_lane: Some(2), ..none },
            Self::FullSharedLane | Self::TwoInOneCommit => Caps { per_lane: Some(1), ..none },
            Self::UrgentBehindOlder | Self::BehindSleeper => Caps { ordered: true, ..none },
            Self::BehindDeadJob => Caps { ordered: true, stops: true, ..none },
            Self::RateOfLane => Caps { lane_rate: Some(Rate { starts: 1, period: NEVER, burst: 1 }), ..none },
            Self::FullKind => Caps { in_all: Some(2), ..none },
            Self::Cooldown | Self::Pause | Self::Plain => none,
        }
    }

    fn requests(self, job: Batch, sharer: Kind) -> Vec<Batch> {
        let doing = |op| Batch { program: vec![op], ..job.clone() };
        match self {
            Self::FullLane | Self::FullKind => vec![doing(Op::Gate); 3],
            Self::FullSharedLane => {
                [job.kind, sharer].map(|kind| Batch { kind, shared: true, ..doing(Op::Gate) }).into()
            }
            Self::TwoInOneCommit => vec![Batch { count: 2, ..doing(Op::Gate) }],
            Self::UrgentBehindOlder => vec![Batch { count: 2, priorities: vec![2, 0], ..job }; 2],
            Self::BehindSleeper => vec![doing(Op::Sleep(NEVER)), job],
            Self::BehindDeadJob => vec![doing(Op::Die), job],
            Self::Cooldown => vec![doing(Op::CoolLane(NEVER)); 7],
            Self::RateOfLane | Self::Pause => vec![job; 2],
            Self::Plain => vec![job; 6],
        }
    }
}
