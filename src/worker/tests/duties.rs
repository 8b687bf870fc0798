//! A duty that fails, waits for a lock or always has work delays only itself.

use std::time::Duration;

use super::contract::S;
use super::schedules::{fires, schedule};
use super::server::{json, new_job};
use super::world::{Behaviour, Obstacle, World, config, kind, ms};
use crate::events::observer::Event;
use crate::features::fleet::queries::Declare;
use crate::features::schedule::Missed;
use crate::features::schedule::queries::declared::{ChangeDeclared, Step};
use crate::handler::queries::Checkpoint;
use crate::handler::report::RunEnd;
use crate::handler::request::{HandlerRequest, answer_channel};
use crate::job::cooldown::NewCooldown;
use crate::job::filter::Cleanup;
use crate::job::id::RunId;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::Input;
use crate::worker::drain::Drain;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

/// The statements of each background duty.
const DUTIES: [&[&str]; 6] = [
    &["announce_schedules", "declared_schedules", "store_declared", "due_schedules", "fire_schedules"],
    &["promote"],
    &["wake"],
    &["sweep", "cleanup_once"],
    &["add_throughput"],
    &["declare", "heartbeat"],
];

/// A worker with work for each duty, and a job that another worker has died with.
fn busy(statement: &'static str, obstacle: Obstacle) -> World {
    let mut world = World::new(1);
    world.behave(|kind, run| match (kind, run.run) {
        ("lost", 1) => Behaviour::stuck(),
        ("waits", 1) => {
            let end = RunEnd::Paused { resume_in: S(3_600), note: Some("waits for signal: go".into()) };
            Behaviour { end, ..Behaviour::takes(ms(1)) }
        }
        _ => Behaviour::takes(ms(1)),
    });
    let lost = || KindRule { lease: S(15), ..kind("lost") };
    world.enqueue_many("lost", 1);
    world.add(fires(Vec::new()), vec![lost()]);
    world.run_until(ms(100));
    world.kill(0);
    world.obstacle = Some((statement, obstacle));
    let schedules = vec![schedule("s", "*/5 * * * * *", Missed::Skip)];
    let config = Config { retention: Cleanup::new().completed(S(3_600)), ..fires(schedules) };
    let limited = KindRule { limits: Limits::none().in_all(1), ..kind("limited") };
    world.add(config, vec![kind("a"), kind("waits"), limited, lost()]);
    world
}

/// Returns the longest time that a new job has waited within 100 seconds.
fn work(world: &mut World) -> Duration {
    let waits = (0..50).map(|_| {
        world.run_until(world.time + ms(1_999));
        world.enqueue("waits", Priority::Normal, Duration::ZERO);
        world.enqueue("a", Priority::Normal, ms(5));
        // Their duties are in flight then.
        world.run_until(world.time + ms(10));
        let (enqueued, job) = (world.time, world.enqueue("a", Priority::Normal, Duration::ZERO));
        assert!(world.run_while(enqueued + S(5), |world| !world.server.finished.contains_key(&job)));
        world.time - enqueued
    });
    waits.max().unwrap()
}

#[test]
fn a_duty_that_fails_or_waits_for_a_lock_delays_only_itself() {
    let mut reference = busy("nothing", Obstacle::Lock);
    work(&mut reference);
    for (duty, blocked) in DUTIES.iter().flat_map(|duty| duty.iter().map(move |statement| (duty, *statement))) {
        for obstacle in [Obstacle::Lock, Obstacle::Error] {
            let (mut world, case) = (busy(blocked, obstacle), format!("{obstacle:?} in {blocked}"));
            let waited = work(&mut world);
            assert!(waited < ms(60), "{case}: a job has waited {waited:?}");
            assert_eq!(world.entries("stale-recovered"), 1, "{case}");
            for other in DUTIES.concat().iter().filter(|other| !duty.contains(other)) {
                let [sent, usual] = [&world, &reference].map(|world| world.nodes[1].sent(other));
                assert!(usual > 0 && sent * 10 >= usual * 9, "{case}: {other} was sent {sent} times, not {usual}");
            }
            let failed = world.nodes[1].sent(blocked);
            assert!((1..=250).contains(&failed), "{case}: it was tried {failed} times");
            world.obstacle = None;
            world.run_until(world.time + S(100));
            assert!(world.nodes[1].sent(blocked) > failed, "{case}: it is tried again");
        }
    }
}

#[test]
fn no_duty_that_meets_a_lock_holds_up_a_shutdown() {
    for blocked in DUTIES.concat() {
        let mut world = busy(blocked, Obstacle::Lock);
        work(&mut world);
        world.stop(1, S(4));
    }
}

#[test]
fn a_lock_is_reported_only_if_it_lasts() {
    let mut world = busy("declare", Obstacle::Lock);
    let reports = [1, 15].map(|seconds| {
        world.run_until(S(seconds));
        world.nodes[1].events(|event| matches!(event, Event::StatementFailed { statement: "declare", .. })) > 0
    });
    assert_eq!(reports, [false, true]);
}

fn health(world: &World, node: usize) -> String {
    world.nodes[node].engine.as_ref().unwrap().status().to_string()
}

#[test]
fn a_duty_that_has_failed_for_a_minute_shows_in_the_health_and_the_log() {
    let others = ["advance_mark", "peers", "watch_busy_kinds"];
    for blocked in DUTIES.concat().into_iter().chain(others) {
        for obstacle in [Obstacle::Lock, Obstacle::Error] {
            let (mut world, case) = (busy(blocked, obstacle), format!("{obstacle:?} in {blocked}"));
            world.run_until(S(59));
            assert_eq!(health(&world, 1), "working", "{case}");
            work(&mut world);
            work(&mut world);
            let is_reported = |it: &Event| matches!(it, Event::StatementFailed { .. });
            assert!(world.nodes[1].events(is_reported) > 0, "{case}");
            assert_eq!(health(&world, 1), "failing", "{case}");

            world.obstacle = None;
            work(&mut world);
            assert_eq!(health(&world, 1), "working", "{case}");
        }
    }
}

#[test]
fn claims_that_fail_for_a_minute_show_in_the_health_although_polls_work() {
    let mut world = World::new(1);
    world.obstacle = Some(("claim", Obstacle::Error));
    world.add(config(4), vec![kind("a")]);
    world.run_until(S(70));
    assert_eq!(health(&world, 0), "failing");
}

#[test]
fn single_failures_do_not_show_in_the_health() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::stuck());
    world.obstacle = Some(("checkpoint", Obstacle::Error));
    world.enqueue_many("a", 1);
    world.add(config(2), vec![kind("a")]);
    for _ in 0..4 {
        world.run_until(world.time + S(100));
        assert_eq!(health(&world, 0), "working");
        checkpoint(&mut world);
    }
    assert_eq!(world.nodes[0].sent("checkpoint"), 4);
}

fn checkpoint(world: &mut World) {
    let request = HandlerRequest::Checkpoint { carry: json("7"), sender: answer_channel().0 };
    world.tell(0, Input::Asked(RunId { job: 1, run: 1 }, request));
}

#[test]
fn a_duty_that_always_has_work_keeps_no_other_from_its_connection() {
    let causes: [(&str, fn(&mut World)); 3] = [
        ("checkpoint", checkpoint),
        ("promote", |world| _ = world.enqueue("b", Priority::Low, Duration::from_micros(1))),
        ("cancellations", |world| world.broadcast(&crate::sql::notification::encode_cancelled(&[1]))),
    ];
    for (statement, cause) in causes {
        let mut world = World::new(1);
        world.behave(|_, run| if run.job == 1 { Behaviour::stuck() } else { Behaviour::takes(ms(1)) });
        world.enqueue_many("a", 1);
        world.add(fires(vec![schedule("s", "* * * * * *", Missed::Skip)]), vec![kind("a"), kind("b")]);
        world.run_until(ms(1_500));
        world.slow_statement = Some((statement, ms(10)));
        let before = world.server.finished.len();
        for _ in 0..1_000 {
            cause(&mut world);
            world.run_until(world.time + ms(5));
        }
        let of_schedule = world.server.finished.values().filter(|(row, _)| row.kind == "a").count();
        assert_eq!(of_schedule - before, 5, "beside {statement}");
    }
}

#[test]
fn a_lock_timeout_drops_no_time_of_a_schedule() {
    for blocked in ["due_schedules", "fire_schedules"] {
        let mut world = World::new(1);
        world.add(fires(vec![schedule("s", "0 * * * *", Missed::Skip)]), vec![kind("a")]);
        world.at(S(3_599), move |world| world.obstacle = Some((blocked, Obstacle::Lock)));
        world.at(S(3_607), |world| world.obstacle = None);
        world.run_until(S(3_609));
        assert_eq!(world.server.finished.len(), 1, "{blocked}");
    }
}

#[test]
fn a_worker_that_always_has_results_polls_too() {
    let mut world = World::new(1);
    world.deaf = true;
    world.lines.insert(0, ms(5));
    world.behave(|_, run| Behaviour::takes(ms(1 + run.job.unsigned_abs() % 7)));
    world.enqueue_many("a", 400);
    world.add(Config { poll_max: S(1), ..config(8) }, vec![kind("a")]);
    world.run_until(ms(200));
    let urgent = world.server.enqueue("a", Priority::High, ms(100));
    assert!(world.run_while(ms(1_400), |world| !world.server.finished.contains_key(&urgent)));
    assert!(!world.all_finished());
}

#[test]
fn limits_that_cannot_be_stored_hold_up_only_their_kind() {
    let mut world = World::new(1);
    world.refuses = |it| it.get::<Declare>().is_some_and(|it| it.kinds.iter().any(|it| it.kind == "b"));
    let kinds = ["a", "b", "c"].map(|name| KindRule { limits: Limits::none().in_all(1), ..kind(name) });
    kinds.iter().for_each(|rule| world.enqueue_many(rule.kind, 1));
    world.add(config(4), kinds.into());
    world.run_until(S(1));
    assert!(world.server.live.values().map(|row| row.kind).eq(["b"]));
    world.refuses = |_| false;
    assert!(world.run_while(S(7), |world| !world.all_finished()));
}

#[test]
fn a_schedule_that_cannot_be_stored_holds_up_no_other() {
    let mut world = World::new(1);
    world.refuses = |it| {
        let adds_b = |step: &Step| matches!(step, Step::Add { schedule, .. } if schedule.name == "b");
        it.get::<ChangeDeclared>().is_some_and(|it| it.steps.iter().any(adds_b))
    };
    world.add(fires(["a", "b", "c"].map(|name| schedule(name, "* * * * *", Missed::Once)).into()), vec![kind("a")]);
    world.run_until(S(5));
    assert!(world.server.schedules.keys().eq(["a", "c"]));
}

#[test]
fn a_request_that_fails_delays_only_its_own_run() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::stuck());
    world.refuses = |it| it.get::<Checkpoint>().is_some_and(|it| it.id.job == 1);
    world.enqueue_many("a", 2);
    world.add(config(2), vec![kind("a")]);
    for job in [1, 2] {
        world.run_until(world.time + S(20));
        let request = HandlerRequest::Checkpoint { carry: json("7"), sender: answer_channel().0 };
        world.tell(0, Input::Asked(RunId { job, run: 1 }, request));
    }
    let stored = |world: &World| [1, 2].map(|job| world.server.live[&job].carry.is_some());
    world.run_until(world.time + ms(30));
    assert_eq!(stored(&world), [false, true]);
    world.refuses = |_| false;
    world.run_until(world.time + S(6));
    assert_eq!(stored(&world), [true, true]);
}

#[test]
fn a_drain_with_reserved_slots_waits_for_locked_schedules_and_finds_new_jobs_in_lanes() {
    let mut world = World::new(1);
    (world.deaf, world.obstacle) = (true, Some(("due_schedules", Obstacle::Lock)));
    world.server.set_schedule(schedule("s", "* * * * *", Missed::Once));
    world.run_until(S(61));
    world.behave(|_, _| Behaviour::takes(S(5)));
    let rule = KindRule { reserved: 4, ..kind("a") };
    let in_lane = |world: &mut World| _ = world.server.enqueue_new(&NewJob { lane: Some("x".into()), ..new_job("a") });
    world.add(Config { drain: Some(Drain::default()), ..fires(Vec::new()) }, vec![rule]);
    world.at(ms(61_500), |world| world.obstacle = None);
    // Each comes while the job before it runs.
    [65, 70].into_iter().for_each(|at| world.at(S(at), in_lane));
    world.run_until(S(80));
    assert_eq!(world.stopped(0).unwrap().1.settled, 3);
}

#[test]
fn a_drain_waits_for_a_delayed_job_that_is_due_and_locked() {
    let mut world = World::new(1);
    let job = world.enqueue("a", Priority::Normal, S(1));
    world.server.locked.insert(job);
    world.run_until(S(2));
    world.add(Config { drain: Some(Drain::default()), ..config(1) }, vec![kind("a")]);
    world.at(S(5), |world| world.server.locked.clear());
    world.run_until(S(10));
    assert_eq!(world.stopped(0).unwrap().1.settled, 1);
}

/// A worker whose handler of the kind "a" has asked for a cooldown of 30 seconds, which the server does not take.
fn with_unstored_cooldown() -> World {
    let mut world = World::new(1);
    world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    world.obstacle = Some(("cool_down", Obstacle::Lock));
    let cooldown = NewCooldown { kind: "a", lane: None, time: S(30) };
    world.tell(0, Input::Asked(RunId { job: 9, run: 1 }, HandlerRequest::CoolDown(cooldown)));
    world.enqueue_many("a", 1);
    world.enqueue_many("b", 1);
    world.run_until(S(5));
    assert_eq!(Vec::from_iter(world.server.finished.values().map(|(row, _)| row.kind)), ["b"]);
    world
}

#[test]
fn a_cooldown_that_can_t_be_stored_holds_back_its_kind_here_until_it_is_over() {
    let mut world = with_unstored_cooldown();
    world.run_until(S(30));
    assert!(!world.all_finished());
    world.run_until(S(32));
    assert!(world.all_finished());
    with_unstored_cooldown().stop(0, S(4));
}

#[test]
fn a_cooldown_that_is_stored_late_keeps_its_end() {
    let mut world = with_unstored_cooldown();
    world.obstacle = None;
    world.run_until(S(29));
    assert!(
        matches!(world.server.cooldowns[..], [end] if (S(31)..S(32)).contains(&end)),
        "{:?}",
        world.server.cooldowns
    );
}
