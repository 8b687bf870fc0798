//! The expected failures: faults of the product that are not fixed yet.
//!
//! Each has a workload that always shows it. When that passes, its test fails until the entry is removed.

use venturi::JournalEvent;

use super::history::{History, Run, group};
use super::oracle::{Breach, Check};
use super::views::JobRow;
use super::workload::{Action, Caps, Kind, NEVER, Status, Verb, is_shared};

pub(super) struct Fault {
    pub(super) name: &'static str,
    checks: &'static [Check],
    /// The circumstances that the fault needs. Any other breach of these checks is a failure.
    needs: fn(&Case<'_>) -> bool,
    pub(super) workload: &'static str,
}

pub(super) const FAULTS: &[Fault] = &[
    Fault {
        name: "a raised rate keeps the wait of the old one",
        checks: &[Check::Starts],
        needs: |case| {
            let policies =
                case.history.policies.iter().enumerate().filter(|(kind, _)| *kind == case.kind || case.is_shared());
            let had: Vec<_> = policies.flat_map(|(_, it)| it.ever(&case.lane)).collect();
            let has = case.history.policies[case.kind].current().caps(&case.lane);
            let mut rates = had.iter().flat_map(|old| {
                has.iter().flat_map(|new| [new.lane_rate.and(old.lane_rate), new.kind_rate.and(old.kind_rate)])
            });
            rates.any(|old| old.is_some_and(|it| it.period == NEVER))
        },
        workload: r#"{"setup": {"declared": [{"kind_rate": {"starts": 1, "period": 3600000, "burst": 1}}, {}, {}]},
            "workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 2}}, "Rest",
                {"Limit": [0, null, {"kind_rate": {"starts": 10, "period": 100, "burst": 1}}]}]}"#,
    },
    Fault {
        name: "jobs past their latest start use up the rate",
        checks: &[Check::Starts],
        needs: |case| {
            let is_late = |job: &&JobRow| job.note == "expired" && case.history.policies[job.kind].had_rate();
            case.history.seen.values().filter(is_late).count() >= 5
        },
        workload: r#"{"setup": {"declared": [{"kind_rate": {"starts": 1, "period": 500, "burst": 1}}, {}, {}]},
            "workers": [{"kinds": [0], "slots": 130}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 400, "via": "Bulk", "start_within": 1}}, {"Wait": 2},
                {"Resume": 0}, "Rest", {"All": ["Cancel", null, 0]}]}"#,
    },
    Fault {
        name: "a worker that finds plain jobs does not notice its first lane or limit",
        checks: &[Check::Starts],
        needs: |case| {
            let history = case.history;
            let is_plain = |run: &&Run| run.claim.lane.is_none() && history.caps_of(run).contains(&Caps::default());
            let knows_none = |(number, runs): (usize, Vec<&Run>)| {
                let worker = &history.workers[number];
                !worker.gone && worker.spec.kinds.contains(&case.kind) && runs.iter().all(is_plain)
            };
            let has_one = case.lane.is_some() || !history.policies[case.kind].current().set.is_empty();
            !history.setup.polls
                && has_one
                && group(history.runs.values(), |run| Some(run.worker)).into_iter().any(knows_none)
        },
        workload: r#"{"setup": {"silent_queue": true}, "workers": [{"kinds": [1], "slots": 4, "strict_priority": true}],
            "actions": ["Idle", {"Enqueue": {"kind": 1, "count": 1, "lanes": 1}},
                {"Enqueue": {"count": 1, "program": [{"Children": {"kind": 1, "count": 1, "program": ["Gate"]}}]}},
                {"Join": {"kinds": [0], "slots": 1}}, "Rest", {"Restart": 0}]}"#,
    },
    Fault {
        name: "room in a shared lane is not announced to other kinds",
        checks: &[Check::Starts],
        needs: |case| {
            let shares = |run: &Run| run.claim.lane == case.lane && run.kind != case.kind;
            !case.history.setup.polls && case.is_shared() && case.history.runs.values().any(shares)
        },
        workload: r#"{"setup": {"declared": [{"per_lane": 1}, {"per_lane": 1}, {}]},
            "workers": [{"kinds": [0], "slots": 1}, {"kinds": [1], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "lanes": 1, "shared": true, "program": ["Gate"]}}, "Rest",
                {"Enqueue": {"kind": 1, "count": 1, "lanes": 1, "shared": true}}, "Idle"]}"#,
    },
    Fault {
        name: "each claim reads the blocked lanes one by one",
        checks: &[Check::Rows, Check::Buffers],
        needs: |case| {
            let is_limited = |job: &&JobRow| {
                case.history.policies[job.kind]
                    .ever(&job.lane)
                    .iter()
                    .any(|it| it.lane_width().is_some() || it.lane_rate.is_some())
            };
            group(case.history.seen.values().filter(is_limited), |job| job.lane.clone()).len() > 50
        },
        workload: r#"{"setup": {"declared": [{"per_lane": 0}, {}, {}], "polls": true},
            "workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 900, "via": "Bulk", "lanes": 900}}, {"Repeat": [30, ["Idle"]]},
                {"All": ["Cancel", null, 0]}]}"#,
    },
    Fault {
        name: "all priorities share one place in the round of lanes",
        checks: &[Check::Turn],
        needs: |case| {
            let own = case.history.runs_of(case.job).next().map(|run| run.priority);
            case.history.runs.values().any(|run| run.kind == case.kind && Some(run.priority) != own)
        },
        workload: r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 60, "via": "Bulk", "lanes": 1, "priorities": [0]}},
                {"Enqueue": {"count": 24, "via": "Bulk", "lanes": 2, "first_lane": 1}}, {"Resume": 0},
                {"Repeat": [5, ["Rest"]]}]}"#,
    },
    Fault {
        name: "retention deletes the dead job that has stopped a lane",
        checks: &[Check::StoppedLane, Check::Starts],
        needs: |case| {
            let died = |run: &Run| {
                (run.kind, &run.claim.lane) == (case.kind, &case.lane) && run.is_settled_as(JournalEvent::Dead)
            };
            let stops = case.history.policies[case.kind].ever(&case.lane).iter().any(|caps| caps.stops);
            stops && case.history.has_retention() && case.history.runs.values().any(died)
        },
        workload: r#"{"setup": {"declared": [{"ordered": true, "stops": true}, {}, {}]},
            "workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "lanes": 1, "program": ["Die"]}}, "Rest", {"Cleanup": "dead"},
                {"Enqueue": {"count": 1, "lanes": 1}}]}"#,
    },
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
    lane: Option<String>,
    parent: Option<i64>,
}

impl Fault {
    pub(super) fn explains(&self, breach: &Breach, history: &History) -> bool {
        let job = breach.job.unwrap_or_default();
        let seen = history.seen.get(&job).map(|row| (row.kind, row.lane.clone(), row.origin.parent()));
        let ran =
            || history.runs_of(job).next_back().map(|run| (run.kind, run.claim.lane.clone(), run.origin.parent()));
        let (kind, lane, parent) = seen.or_else(ran).unwrap_or_default();
        self.checks.contains(&breach.check)
            && (self.needs)(&Case { history, what: &breach.what, job, kind, lane, parent })
    }
}

impl Case<'_> {
    fn is_shared(&self) -> bool {
        self.lane.as_deref().is_some_and(is_shared)
    }

    fn was_requeued(&self) -> bool {
        self.history.runs_of(self.job).any(|run| run.claim.requeues > 0)
    }
}
