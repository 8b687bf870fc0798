//! Shows that the checker notices a mark that is too high, for each way in which an entry gets into
//! one.

use super::Outcomes;
use super::campaign::side_by_side;
use super::oracle::{Breach, Check};
use super::play::play_once;
use super::server::Server;
use super::workload::{Action, Batch, LateCommit, MarkCall, Verb, Via, WorkerSpec, Workload};

const ADVANCE: Action = Action::Mark(MarkCall::Advance);

struct Fault {
    function: &'static str,
    right: &'static str,
    wrong: &'static str,
    /// No worker runs meanwhile, so the entry stays until the check.
    scene: Vec<Action>,
}

#[test]
fn a_mark_that_is_too_high_is_noticed() -> Outcomes {
    let results = side_by_side(faults().into_iter(), |fault| -> Outcomes {
        let server = Server::start()?;
        if let Some(breach) = first_breach(&server, &fault.scene)? {
            return Err(format!("without the fault in {}: {breach}", fault.function).into());
        }
        server.plant(fault.function, fault.right, fault.wrong)?;
        match first_breach(&server, &fault.scene)? {
            Some(breach) if breach.check == Check::Marked => Ok(()),
            found => Err(format!("{} lacks {:?}: {found:?}", fault.function, fault.right).into()),
        }
    });
    results.into_iter().collect()
}

fn faults() -> Vec<Fault> {
    let job = Batch { count: 1, via: Some(Via::Sql), ..Batch::default() };
    let enqueue = Action::Enqueue(job.clone());
    let pass_time = Action::Repeat(3, vec![Action::Wait(400), ADVANCE]);
    let commit_late =
        |batch| Action::CommitLate(LateCommit { batch, meanwhile: vec![pass_time.clone()], ..LateCommit::default() });
    let open_times = " + multirange(known.open_times[nth])";
    vec![
        // The recent keys begin in the future.
        Fault {
            function: "on_time_from",
            right: "at - interval",
            wrong: "at + 16 * interval",
            scene: vec![enqueue.clone()],
        },
        // A job that still waits is forgotten.
        Fault {
            function: "trim_older",
            right: "part.keys <> '{}'",
            wrong: "false",
            scene: vec![enqueue.clone(), pass_time.clone()],
        },
        // The late key of an old job is not stored.
        Fault {
            function: "note_late_key",
            right: "IF last[4]",
            wrong: "IF true OR last[4]",
            scene: vec![enqueue, pass_time.clone(), Action::One(Verb::SetPriority(0), None, 0)],
        },
        // The mark passes an open transaction: its ready job, its delayed job, and its change of a
        // lane.
        Fault { function: "current_mark", right: open_times, wrong: "", scene: vec![commit_late(job.clone())] },
        Fault {
            function: "current_mark",
            right: open_times,
            wrong: "",
            scene: vec![commit_late(Batch { delay: 50, ..job.clone() })],
        },
        Fault {
            function: "current_mark",
            right: "known.xids + multirange",
            wrong: "known.xids - multirange",
            scene: vec![commit_late(Batch { lanes: 1, ..job })],
        },
    ]
}

fn first_breach(server: &Server, scene: &[Action]) -> Outcomes<Option<Breach>> {
    let workers = vec![WorkerSpec { kinds: vec![0], slots: 4, ..WorkerSpec::default() }];
    let actions = vec![Action::Downtime([&[ADVANCE], scene, &[ADVANCE, Action::Rest]].concat())];
    let verdict = play_once(server, &Workload { workers, actions, ..Workload::default() })?;
    Ok(verdict.failure.map(|(breach, _)| breach))
}
