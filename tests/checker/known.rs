//! The expected failures: faults of the product that are not fixed yet.
//!
//! Each has a workload that always shows it. When that passes, its test fails until the entry is removed.

use super::history::History;
use super::oracle::{Breach, Check};
use super::workload::{Action, Kind, Status, Verb};

pub(super) struct Fault {
    pub(super) name: &'static str,
    checks: &'static [Check],
    /// The circumstances that the fault needs. Any other breach of these checks is a failure.
    needs: fn(&Case<'_>) -> bool,
    pub(super) workload: &'static str,
}

pub(super) const FAULTS: &[Fault] = &[
    Fault {
        name: "a cancel misses children that are locked, or that its filter leaves out",
        checks: &[Check::Family],
        needs: |case| {
            // Right after a rest, only the jobs of a schedule make workers lock rows.
            let is_calm = |place| case.history.calm.contains(&place) && case.history.schedule.overlaps.is_empty();
            let by_handler =
                case.history.runs_of(case.parent.unwrap_or_default()).any(|run| run.origin.parent().is_some());
            by_handler
                || case.history.actions.iter().enumerate().any(|(place, (_, action))| match action {
                    Action::All(Verb::Cancel, Some(Status::Pending | Status::Claimed), _) => true,
                    Action::All(Verb::Cancel, ..) | Action::One(Verb::Cancel, ..) => !is_calm(place),
                    _ => false,
                })
        },
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "program": [{"Children": {"count": 1, "program": ["Gate"]}}]}}, "Rest",
                {"All": ["Cancel", "pending", 0]}, "Rest"]}"#,
    },
    Fault {
        name: "whatever makes a job ready ends its sleep",
        checks: &[Check::FullWait],
        needs: |case| {
            let in_bulk = case.history.calls_for(Verb::RunNow, case.kind, case.job).any(|call| call.job.is_none());
            case.what.starts_with("Sleep") && (in_bulk || case.was_requeued())
        },
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "program": [{"Sleep": 3600000}]}}, "Rest",
                {"All": ["RunNow", "pending", 0]}]}"#,
    },
    Fault {
        name: "the answer of children changes when a child is requeued",
        checks: &[Check::SameValue],
        needs: |case| case.what.starts_with("Children") && case.history.calls.iter().any(|it| it.verb == Verb::Requeue),
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1,
                    "program": [{"Children": {"count": 1, "program": ["Die"]}}, {"Step": 0}, {"Sleep": 3600000}]}},
                "Rest", {"All": ["Requeue", "dead", 0]}]}"#,
    },
    Fault {
        name: "retention deletes the children of a parent that can be requeued",
        checks: &[Check::ChildrenKept],
        needs: |case| case.was_requeued() && case.history.has_retention(),
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "program": [{"Children": {"count": 1}}, "Die"]}}, "Rest",
                {"Cleanup": "completed"}, {"All": ["Requeue", "dead", 0]}]}"#,
    },
    Fault {
        name: "a replay gets other floats than the first run",
        checks: &[Check::SameValue],
        needs: |case| case.what.starts_with("Prices"),
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "program": ["Prices", {"Sleep": 1}]}}]}"#,
    },
];

/// A breach, and what is known about its job.
struct Case<'a> {
    history: &'a History,
    what: &'a str,
    job: i64,
    kind: Kind,
    parent: Option<i64>,
}

impl Fault {
    pub(super) fn explains(&self, breach: &Breach, history: &History) -> bool {
        let job = breach.job.unwrap_or_default();
        let seen = history.seen.get(&job).map(|row| (row.kind, row.origin.parent()));
        let ran = || history.runs_of(job).next_back().map(|run| (run.kind, run.origin.parent()));
        let (kind, parent) = seen.or_else(ran).unwrap_or_default();
        self.checks.contains(&breach.check) && (self.needs)(&Case { history, what: &breach.what, job, kind, parent })
    }
}

impl Case<'_> {
    fn was_requeued(&self) -> bool {
        self.history.runs_of(self.job).any(|run| run.claim.requeues > 0)
    }
}
