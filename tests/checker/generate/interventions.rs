//! Adds an operator who changes priorities, postpones jobs, and frees those of killed workers.

use super::super::workload::{Action, Batch, Caps, Kind, NEVER, Op, Status, Verb, Via, Workload};
use super::{F, Generator};

const PENDING: Option<Status> = Some(Status::Pending);

impl Generator {
    pub(super) fn add_interventions(&mut self, workload: &mut Workload) {
        workload.actions.iter_mut().for_each(|action| self.intervene_after(action));
        if self.uses(F::Postponements, 50) {
            let verb = self.pick(&[Verb::Cancel, Verb::RunNow, Verb::SetPriority(0)]);
            let scene = postponement_in_order(self.kind(), self.below(3), self.pick(&[50, 400, NEVER]), verb);
            workload.actions.insert(self.below(workload.actions.len()), Action::Repeat(1, scene));
        }
    }

    /// Right after an enqueue, the calls race with the claims.
    fn intervene_after(&mut self, action: &mut Action) {
        let next = match action {
            Action::Repeat(_, actions) => return actions.iter_mut().for_each(|it| self.intervene_after(it)),
            Action::Kill(_) if self.uses(F::EndedLeases, 80) => Action::EndLeases,
            Action::Enqueue(_) if self.uses(F::Postponements, 30) => {
                Action::One(Verb::Postpone(self.time()), self.pick(&[PENDING, PENDING, None]), self.below(10))
            }
            Action::Enqueue(batch) if self.uses(F::PriorityChanges, 40) => {
                let verb = Verb::SetPriority(self.below(3));
                if self.chance(50) {
                    Action::All(verb, None, batch.kind)
                } else {
                    Action::One(verb, None, self.below(10))
                }
            }
            _ => return,
        };
        *action = Action::Repeat(1, vec![action.clone(), next]);
    }
}

/// Three jobs wait in an ordered lane. The nth newest is postponed, and `verb` is called for it when the lane has come to it.
pub(in super::super) fn postponement_in_order(kind: Kind, nth: usize, time: u64, verb: Verb) -> Vec<Action> {
    let job = Batch { kind, count: 1, lanes: 1, first_lane: 950, via: Some(Via::Commit), ..Batch::default() };
    vec![
        Action::Limit(kind, None, Some(Caps { ordered: true, ..Caps::default() })),
        Action::Enqueue(Batch { program: vec![Op::Gate], ..job.clone() }),
        Action::Enqueue(Batch { count: 3, ..job }),
        Action::Rest,
        Action::One(Verb::Postpone(time), PENDING, nth),
        Action::OpenGate,
        Action::Rest,
        Action::One(verb, PENDING, nth),
        Action::Rest,
        Action::Limit(kind, None, None),
    ]
}
