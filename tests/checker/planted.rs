//! Shows that the checker notices a fault in each rule of the claim, for silent and for announced
//! jobs.

use super::Outcomes;
use super::campaign::side_by_side;
use super::generate::interventions::postponement_in_order;
use super::generate::requests::Scene;
use super::oracle::{Breach, Check};
use super::play::play;
use super::server::Server;
use super::workload::{Action, Batch, NEVER, Verb, WorkerSpec, Workload};

/// On a busy machine, the jobs of a scene may not meet as planned.
const TRIES: usize = 4;

/// The scene and the check that notice it, a function, a text in it, and the wrong text.
type Fault = (Scene, Check, &'static str, &'static str, &'static str);

const FAULTS: &[Fault] = &[
    (Scene::FullLane, Check::Width, "room_of", "SELECT rule.most - CASE", "SELECT rule.most + 1 - CASE"),
    (Scene::FullLane, Check::Starts, "move_turns", "own.tid IS NOT NULL OR oldest.id IS NOT NULL", "false"),
    (Scene::FullSharedLane, Check::Width, "room_of", "runs_in_lane(names", "runs_in_own_lane(of_kind"),
    (Scene::TwoInOneCommit, Check::Starts, "move_turns", "own.tid IS NOT NULL OR oldest.id IS NOT NULL", "false"),
    (Scene::UrgentBehindOlder, Check::LaneOrder, "room_of", "rule.ordered", "false"),
    (Scene::BehindSleeper, Check::LaneOrder, "room_of", "rule.ordered AND next.id IS NULL", "false"),
    (Scene::BehindDeadJob, Check::StoppedLane, "room_of", "rule.stops", "false"),
    (Scene::RateOfLane, Check::Rate, "count_in_rates", "NOT job.is_late", "false"),
    (Scene::Cooldown, Check::Cooldown, "room_of", "cooldown_of(names, of_lane, at)", "NULL::timestamptz"),
    (Scene::Pause, Check::Paused, "rules_of_kind", "state.paused_at IS NOT NULL", "false"),
    (Scene::FullKind, Check::Width, "room_of", "cardinality(runs_in_kind(names))", "0"),
    (Scene::Plain, Check::Starts, "announce_jobs", "is_silent IS NOT TRUE", "false"),
];

#[test]
fn the_claims_of_single_jobs_break_no_rule() -> Outcomes {
    let server = Server::start()?;
    let plays = Scene::ALL.into_iter().flat_map(|scene| [(scene, false), (scene, true)]);
    let results = side_by_side(plays, |(scene, is_silent)| match first_breach(&server, scene, is_silent)? {
        Some(breach) => Err(format!("{scene:?}, silent: {is_silent}: {breach}").into()),
        None => Ok(()),
    });
    results.into_iter().collect()
}

#[test]
#[ignore = "scripts/check-random --planted plays them"]
fn each_fault_is_noticed() {
    let results = side_by_side(FAULTS.iter(), |fault| notice(fault).map_err(|error| format!("{fault:?}: {error}")));
    let errors: Vec<_> = results.into_iter().filter_map(Result::err).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn notice(&(scene, check, function, right, wrong): &Fault) -> Outcomes {
    let server = Server::start()?;
    server.plant(function, right, wrong)?;
    // The fault of that scene only loses notifications.
    for is_silent in [true, false].into_iter().filter(|is_silent| !is_silent || scene != Scene::Plain) {
        let found = (0..TRIES).find_map(|_| first_breach(&server, scene, is_silent).transpose()).transpose()?;
        if found.as_ref().is_none_or(|breach| breach.check != check) {
            return Err(format!("silent: {is_silent}: {found:?}").into());
        }
    }
    Ok(())
}

fn first_breach(server: &Server, scene: Scene, is_silent: bool) -> Outcomes<Option<Breach>> {
    breach_in(server, scene.actions(Batch::default(), 1, is_silent))
}

fn breach_in(server: &Server, actions: Vec<Action>) -> Outcomes<Option<Breach>> {
    let workers = [(vec![0, 1], false), (vec![0, 1], true), (vec![2], false)];
    let workers = workers.map(|(kinds, futures)| WorkerSpec { kinds, futures, slots: 4, ..WorkerSpec::default() });
    let verdict = play(server, &Workload { workers: workers.into(), actions, ..Workload::default() })?;
    Ok(verdict.failure.map(|(breach, _)| breach))
}

#[test]
#[ignore = "scripts/check-random --planted plays them"]
fn each_fault_is_noticed_with_a_busy_key() -> Outcomes {
    let faults = [
        (Check::Starts, "takes_tasks", "wanted.job_id = job", "false"),
        (Check::TaskRuns, "coalesce_task", "FOR UPDATE OF job SKIP LOCKED", ""),
        (Check::MergeKept, "coalesce_task", "task.priority < pending.priority", "false"),
        (Check::MergeKept, "rewrite_job", "least(task.priority, pending.priority)", "task.priority"),
    ];
    let results = side_by_side(faults.into_iter(), |(check, function, right, wrong)| {
        let server = Server::start()?;
        server.plant(function, right, wrong)?;
        for seed in 0..20 {
            if super::busy_keys::play(&server, seed)?.iter().any(|breach| breach.check == check) {
                return Ok(());
            }
        }
        Err(format!("no seed has noticed that {function} lacks {right}").into())
    });
    results.into_iter().collect()
}

#[test]
#[ignore = "scripts/check-random --planted plays them"]
fn each_fault_is_noticed_in_a_backlog() -> Outcomes {
    use super::backlogs::Action::{Kill, Nothing, PassDeadlines};
    let faults = [
        (Nothing, Check::Slots, "kinds_with_rate_or_order", "rule.lane_starts IS NOT NULL", "false"),
        (Kill, Check::Attempts, "claim_jobs", "ahead_run = CASE WHEN is_ahead", "ahead_run = CASE WHEN false"),
        (PassDeadlines, Check::Deadline, "claim_jobs", "job.start_by IS NOT NULL OR", ""),
        (Nothing, Check::RunTime, "complete_jobs", "secs => slot_wait", "secs => 0"),
    ];
    let results = side_by_side(faults.into_iter(), |(action, check, function, right, wrong)| {
        let server = Server::start()?;
        server.plant(function, right, wrong)?;
        for seed in 0..100 {
            if super::backlogs::play_action(&server, seed, action)?.iter().any(|breach| breach.check == check) {
                return Ok(());
            }
        }
        Err(format!("no seed has noticed that {function} lacks {right}").into())
    });
    results.into_iter().collect()
}

#[test]
#[ignore = "scripts/check-random --planted plays them"]
fn each_fault_is_noticed_with_a_postponed_job() -> Outcomes {
    let faults = [
        (Check::LaneOrder, Verb::RunNow, "paused_in_lane", " OR waiting.keeps_place"),
        (Check::Starts, Verb::Cancel, "job_changed", " OR OLD.keeps_place"),
        (Check::Starts, Verb::Cancel, "cancel_rows", " OR gone.keeps_place"),
    ];
    let results = side_by_side(faults.into_iter(), |(check, verb, function, left_out)| {
        let server = Server::start()?;
        server.plant(function, left_out, "")?;
        match breach_in(&server, postponement_in_order(0, 1, NEVER, verb))? {
            Some(breach) if breach.check == check => Ok(()),
            found => Err(format!("{function} lacks{left_out}: {found:?}").into()),
        }
    });
    results.into_iter().collect()
}
