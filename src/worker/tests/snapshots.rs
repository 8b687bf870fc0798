//! Searches beside a snapshot that has been held for long.

use std::time::Duration;

use test_support::dice::Dice;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::job::batch::Batch;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::drain::Drain;
use crate::worker::kinds::KindRule;
use crate::worker::queries::advance_mark::AdvanceMark;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

const SEARCH: Duration = Duration::from_millis(400);

/// The time of the server when the test begins.
const HELD: Duration = Duration::from_secs(1_000);

fn held(seed: u64) -> World {
    let mut world = World::new(seed);
    world.set_server_clock(HELD);
    world.full_searches_take = SEARCH;
    (world.server.marks.earlier_jobs, world.server.marks.time_for_job) = (20_000_000, Duration::from_micros(2));
    world.behave(|_, _| Behaviour::takes(ms(1)));
    world
}

/// A job each 20 ms for 30 seconds.
fn busy(config: Config) -> World {
    let mut world = held(1);
    world.add(config, vec![kind("a")]);
    for nth in 0..1_500 {
        world.at(ms(20 * nth), |world| _ = world.enqueue("a", Priority::Normal, Duration::ZERO));
    }
    world
}

/// Jobs of this age become ready without a notification.
fn come_back(world: &mut World, at: Duration, age: Duration, jobs: usize) {
    world.at(at, move |world| {
        for _ in 0..jobs {
            let id = world.server.enqueue("a", Priority::Normal, Duration::ZERO);
            world.server.live.get_mut(&id).unwrap().created -= age;
        }
    });
}

/// The longest wait of the jobs that became ready after this time, among the new ones and among the old ones.
fn waits(world: &World, since: Duration) -> [Duration; 2] {
    assert!(world.all_finished(), "{} jobs are left", world.server.live.len());
    let rows = || world.server.finished.values().map(|(row, _)| row).filter(|row| row.visible > HELD + since);
    let longest =
        |is_old| rows().filter(|row| (row.created < row.visible) == is_old).map(|it| it.claimed - it.visible).max();
    [false, true].map(|is_old| longest(is_old).unwrap_or_default())
}

fn searches(world: &World, since: Duration) -> usize {
    let statements = world.nodes.iter().flat_map(|node| &node.statements);
    statements.filter(|(at, name)| *at > since && matches!(*name, "claim" | "exchange")).count()
}

#[test]
fn a_new_worker_stores_a_mark_before_it_searches() {
    let mut world = held(1);
    world.enqueue_many("a", 1);
    world.add(config(4), vec![kind("a")]);
    world.run_until(ms(100));
    assert!(world.all_finished(), "{:?}", world.nodes[0].statements);
}

#[test]
fn only_the_first_slow_promotion_holds_up_other_jobs() {
    let mut world = busy(config(16));
    world.slow_statement = Some(("promote", S(4)));
    (0..30).for_each(|nth| world.at(S(nth), |world| _ = world.enqueue("a", Priority::Normal, ms(500))));
    world.run_until(S(60));
    assert!(world.all_finished() && world.nodes[0].sent("promote") > 5, "{:?}", world.nodes[0].statements);

    let plain = world.server.finished.values().map(|(row, _)| row).filter(|row| row.created == row.visible);
    let longest = plain.filter(|row| row.created > HELD + S(6)).map(|row| row.claimed - row.visible).max();
    assert!(longest.is_some_and(|wait| wait < ms(100)), "{longest:?}");
    world.assert_sound();
}

#[test]
fn jobs_start_during_a_census_and_other_duties_go_on() {
    let mut world = busy(Config { poll_max: S(1_000), ..config(16) });
    world.server.marks.census_steps = 15_000;
    world.run_until(S(40));
    assert_eq!(world.server.marks.steps_left, 0);
    assert!(waits(&world, ms(100))[0] < ms(5), "{:?}", waits(&world, ms(100)));
    assert_eq!(world.server.late_heartbeats, 0);
}

#[test]
fn a_fleet_stores_a_mark_for_each_few_hundred_jobs_and_rests_without_jobs() {
    let mut world = held(1);
    world.behave(|_, _| Behaviour::takes(ms(100)));
    (0..4).for_each(|_| _ = world.add(Config { poll_max: S(1_000), ..config(8) }, vec![kind("a")]));
    world.enqueue_many("a", 10_000);
    let marks = |world: &World| world.nodes.iter().map(|node| node.sent("advance_mark")).sum::<usize>();
    world.run_until(S(50));
    let for_jobs = marks(&world);
    assert!(world.all_finished() && (20..=28).contains(&for_jobs), "{for_jobs}");
    world.run_until(S(350));
    assert!((16..=24).contains(&(marks(&world) - for_jobs)), "one each minute: {}", marks(&world) - for_jobs);
}

#[test]
fn searches_through_lanes_that_take_few_jobs_lead_to_marks_too() {
    let mut world = held(1);
    world.behave(|_, _| Behaviour::takes(ms(100)));
    world.add(Config { poll_max: S(1_000), ..config(1) }, vec![kind("a")]);
    (0..200).for_each(|_| _ = world.server.enqueue_new(&NewJob { lane: Some("x".into()), ..new_job("a") }));
    world.run_until(S(30));
    let marks = world.nodes[0].sent("advance_mark");
    assert!(world.all_finished() && (8..=12).contains(&marks), "{marks}");
}

#[test]
fn a_mark_that_keeps_failing_stops_no_job() {
    let mut world = World::new(1);
    world.refuses = |statement| statement.is::<AdvanceMark>();
    world.add(config(4), vec![kind("a")]);
    world.enqueue_many("a", 1_000);
    world.run_until(S(20));
    assert!(world.all_finished() && world.nodes[0].sent("advance_mark") < 20);
}

#[test]
fn the_mark_begins_anew_after_the_servers_clock_was_set() {
    let mut world = busy(config(16));
    world.at(S(10), |world| world.set_server_clock(HELD - S(100)));
    world.run_until(S(9));
    assert_eq!(world.server.marks.restarts, 0);
    world.run_until(S(11));
    assert_eq!(world.server.marks.restarts, 1);
}

#[test]
fn announced_jobs_of_any_age_start_at_once() {
    let mut world = busy(Config { poll_max: S(1_000), ..config(16) });
    for nth in 0..60 {
        world.at(S(8) + ms(333 * nth), move |world| {
            let id = world.enqueue("a", Priority::Normal, ms(nth % 2 * 500));
            world.server.live.get_mut(&id).unwrap().created -= S(2 + nth * nth / 4);
        });
    }
    world.run_until(S(40));
    assert!(waits(&world, S(8)).iter().all(|wait| *wait < ms(5)), "{:?}", waits(&world, S(8)));
}

#[test]
fn new_jobs_do_not_overtake_a_backlog() {
    let mut world = held(1);
    world.behave(|_, _| Behaviour::takes(ms(100)));
    world.add(config(4), vec![kind("a")]);
    come_back(&mut world, ms(1), S(100), 1_000);
    (0..60).for_each(|nth| world.at(ms(333 * nth + 2), |world| world.enqueue_many("a", 1)));
    world.run_until(S(60));
    assert!(world.all_finished());
    let mut rows = Vec::from_iter(world.server.finished.values().map(|(row, _)| (row.claimed, row.created)));
    rows.sort();
    let first_new = rows.iter().skip(4).position(|(_, created)| *created > HELD).unwrap();
    assert!(first_new >= 990, "{first_new}");
}

#[test]
fn the_quotas_of_priorities_are_the_same_in_each_drain() {
    let order = |seed| {
        let mut world = World::new(seed);
        for priority in [Priority::High, Priority::Normal, Priority::Low].repeat(20) {
            world.enqueue("a", priority, Duration::ZERO);
        }
        world.add(Config { drain: Some(Drain::default()), ..config(1) }, vec![kind("a")]);
        world.run_until(S(600));
        Vec::from_iter(world.stopped(0).unwrap().1.ran.iter().map(|ran| ran.job))
    };
    assert!(order(1).len() == 60 && (2..5).all(|seed| order(seed) == order(1)));
}

#[test]
fn a_new_worker_finds_lanes_soon() {
    let mut world = held(1);
    world.add(Config { poll_max: S(1_000), ..config(16) }, vec![kind("a")]);
    for nth in 0..400 {
        world.at(ms(100 * nth), |world| {
            world.server.enqueue_new(&NewJob { lane: Some("x".into()), ..new_job("a") });
            world.announce("a", Duration::ZERO);
        });
        // Another worker has taken this job, so the claim comes back empty.
        world.at(ms(100 * nth + 50), |world| world.announce("a", Duration::ZERO));
    }
    world.at(S(39), |world| {
        let id = world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.server.locked.insert(id);
    });
    world.at(S(55), |world| world.server.locked.clear());
    world.run_until(S(70));
    assert!(world.all_finished());
    let in_lanes = world.server.finished.values().map(|(row, _)| row).filter(|row| row.lane.is_some());
    let mut waits = Vec::from_iter(in_lanes.map(|row| row.claimed - row.visible));
    waits.sort();
    assert!(waits[399] < ms(50), "{:?}", waits[399]);
}

#[test]
fn jobs_behind_many_locked_rows_start() {
    let mut world = busy(config(4));
    world.at(S(10), |world| {
        let locked: Vec<_> = (0..40).map(|_| world.server.enqueue("a", Priority::Normal, Duration::ZERO)).collect();
        world.server.locked.extend(locked);
    });
    world.run_until(S(45));
    assert_eq!(world.server.live.len(), 40);
    world.server.locked.clear();
    world.run_until(S(47));
    assert!(world.all_finished());
}

#[test]
fn a_worker_that_hears_nothing_finds_new_jobs_with_each_poll() {
    let mut world = busy(Config { poll_max: ms(500), ..config(16) });
    world.at(S(10), |world| world.faults.notification_lost = 1_000);
    world.run_until(S(40));
    let [new, _] = waits(&world, S(8));
    assert!(new > ms(100) && new < ms(600), "{new:?}");
}

#[test]
fn a_worker_rests_while_a_job_waits_for_the_cap_of_its_kind() {
    let mut world = held(1);
    world.behave(|name, _| Behaviour::takes(if name == "b" { S(200) } else { ms(1) }));
    world.add(Config { poll_max: S(1_000), ..config(4) }, vec![kind("a"), KindRule { cap: Some(1), ..kind("b") }]);
    (0..100).for_each(|nth| world.at(ms(100 * nth), |world| world.enqueue_many("a", 1)));
    world.at(S(8), |world| world.enqueue_many("b", 2));
    world.run_until(S(100));
    assert_eq!((searches(&world, S(30)), world.server.live.len()), (0, 2));
}

#[test]
fn an_old_urgent_job_does_not_wait_until_younger_ones_have_found_slots() {
    let mut world = busy(config(4));
    world.at(S(31), |world| world.behave(|_, _| Behaviour::takes(S(10))));
    come_back(&mut world, S(31), S(20), 60);
    world.at(S(31), |world| {
        let id = world.enqueue("a", Priority::High, Duration::ZERO);
        world.server.live.get_mut(&id).unwrap().created -= S(900);
    });
    world.run_until(S(60));
    assert!(world.server.finished.values().any(|(row, _)| row.priority == Priority::High));
}

mod slow {
    use super::*;

    #[test]
    fn no_job_is_left_behind_whatever_the_kinds_and_workers_are() {
        for seed in 0..12 {
            let (mut world, mut dice) = (held(seed), Dice::scrambled(seed));
            let takes = ms(dice.pick(&[1, 10, 40]));
            world.behave(move |_, _| Behaviour::takes(takes));
            for _ in 0..=dice.roll(3) {
                let special = match dice.roll(6) {
                    0 => KindRule { cap: Some(1), ..kind("b") },
                    1 => KindRule { reserved: 1, ..kind("b") },
                    2 => KindRule { batch: Some(Batch::up_to(5).linger(ms(30))), ..kind("b") },
                    3 => KindRule { formerly: &["slow"], ..kind("b") },
                    4 => KindRule { limits: Limits::none().in_all(2), ..kind("b") },
                    _ => kind("b"),
                };
                // No poll comes to the rescue.
                world.add(Config { poll_max: S(1_000), ..config(dice.pick(&[2, 4, 16])) }, vec![kind("a"), special]);
            }
            for _ in 0..300 {
                let (at, name) = (ms(dice.roll(30_000)), dice.pick(&["a", "a", "b"]));
                let priority = dice.pick(&[Priority::High, Priority::Normal, Priority::Normal, Priority::Low]);
                let age = if dice.one_in(4) { ms(dice.pick(&[300, 1_100, 9_000, 900_000])) } else { Duration::ZERO };
                let (jobs, is_locked) = (if dice.one_in(100) { 80 } else { 1 }, dice.one_in(100));
                world.at(at, move |world| {
                    for _ in 0..jobs {
                        let id = world.enqueue(name, priority, Duration::ZERO);
                        world.server.live.get_mut(&id).unwrap().created -= age;
                        world.server.locked.extend(is_locked.then_some(id));
                        world.at(at + ms(700), move |world| _ = world.server.locked.remove(&id));
                    }
                });
            }
            world.run_until(S(55));
            assert!(world.all_finished(), "seed {seed}: {} jobs are left", world.server.live.len());
            let statements = |world: &World| world.nodes.iter().map(|it| it.claims.len()).sum::<usize>();
            world.run_until(S(70));
            let before = statements(&world);
            world.run_until(S(90));
            assert_eq!(statements(&world), before, "seed {seed}: the workers rest");
            world.assert_sound();
        }
    }
}
