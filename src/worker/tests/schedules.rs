//! Schedules in simulated time: who stores their jobs, and when.

use std::sync::Arc;
use std::time::Duration;

use crate::events::observer::Event;
use crate::features::schedule::queries::NewSchedule;
use crate::features::schedule::{Missed, Overlap, Rule};
use crate::worker::Input;
use crate::worker::settings::Config;

use super::server::new_job;
use super::world::{World, config, kind, ms};

const S: fn(u64) -> Duration = Duration::from_secs;

pub(super) fn schedule(name: &str, times: &str, missed: Missed) -> NewSchedule {
    let rule = Rule { times: times.to_owned(), zone: "UTC".to_owned(), missed, overlap: Overlap::Allow };
    NewSchedule { name: name.to_owned(), rule, short_form: None, job: new_job("a"), revision: 1 }
}

pub(super) fn fires(schedules: Vec<NewSchedule>) -> Config {
    let mut config = config(4);
    config.features.schedules.fires = true;
    config.features.schedules.checked = Arc::from(schedules);
    config
}

/// The times that all jobs are for, in seconds.
fn times(world: &World) -> Vec<u64> {
    let rows = world.server.live.values().chain(world.server.finished.values().map(|(row, _)| row));
    let mut times: Vec<u64> = rows.map(|row| row.created.as_secs()).collect();
    times.sort_unstable();
    times
}

#[test]
fn ten_workers_that_die_at_any_time_store_one_job_for_each_second() {
    for seed in 1..=6 {
        let mut world = World::new(seed);
        let each_second = || fires(vec![schedule("s", "* * * * * *", Missed::Each(1_000))]);
        let mut alive: Vec<usize> = (0..10).map(|_| world.add(each_second(), vec![kind("a")])).collect();
        for nth in 0..60 {
            world.run_until(world.time + ms(seed * 97 % 700 + nth * 61 % 900));
            let victim = alive.remove((nth as usize * 7) % alive.len());
            world.kill(victim);
            alive.push(world.add(each_second(), vec![kind("a")]));
        }
        world.run_until(world.time + S(3));
        let times = times(&world);
        assert!(times.len() > 20, "{seed}");
        assert!(times.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{seed}: {times:?}");
    }
}

#[test]
fn a_job_is_stored_in_its_second_and_starts_at_once() {
    let mut world = World::new(1);
    let node = world.add(fires(vec![schedule("s", "30 * * * * *", Missed::Skip)]), vec![kind("a")]);
    world.run_until(S(600));
    assert_eq!(times(&world), (0..10).map(|minute| minute * 60 + 30).collect::<Vec<_>>());
    assert!(world.server.claims.iter().all(|(at, ..)| *at - S(at.as_secs()) < ms(20)), "{:?}", world.server.claims);
    let looks = world.nodes[node].sent("due_schedules");
    assert!(looks < 45, "one look for each job, and one for each poll: {looks}");
}

#[test]
fn after_three_hours_without_a_worker_missed_times_are_treated_as_the_schedule_says() {
    let half_hourly = |missed| {
        let mut world = World::new(1);
        let node = world.add(fires(vec![schedule("s", "*/30 * * * *", missed)]), vec![kind("a")]);
        world.run_until(S(10));
        world.kill(node);
        world.run_until(S(3 * 3_600 + 600));
        world.add(fires(vec![schedule("s", "*/30 * * * *", missed)]), vec![kind("a")]);
        world.run_until(S(3 * 3_600 + 620));
        times(&world)
    };
    assert_eq!(half_hourly(Missed::Once), [10_800]);
    assert_eq!(half_hourly(Missed::Each(4)), [5_400, 7_200, 9_000, 10_800]);
    assert_eq!(half_hourly(Missed::Skip), Vec::<u64>::new());
}

#[test]
fn the_times_of_the_last_minute_are_not_missed_although_earlier_ones_are() {
    for (missed, first) in [(Missed::Skip, 70), (Missed::Once, 70), (Missed::Each(2), 70), (Missed::Each(8), 50)] {
        let mut world = World::new(1);
        let node = world.add(fires(vec![schedule("s", "*/10 * * * * *", missed)]), vec![kind("a")]);
        world.run_until(S(5));
        world.kill(node);
        world.run_until(S(125));
        world.add(fires(vec![schedule("s", "*/10 * * * * *", missed)]), vec![kind("a")]);
        world.run_until(S(129));
        assert_eq!(times(&world), (first..=120).step_by(10).collect::<Vec<_>>(), "{missed}");
    }
}

#[test]
fn a_change_is_noticed_although_an_older_reply_comes_after_its_notification() {
    let mut world = World::new(1);
    let config = Config { poll_max: S(3_600), ..fires(Vec::new()) };
    let node = world.add(config, vec![kind("a")]);
    assert!(world.run_while(S(1), |world| world.nodes[node].sent("due_schedules") == 0));
    // The server has looked, and its reply is on its way.
    world.run_until(world.time + Duration::from_micros(300));
    world.server.set_schedule(schedule("s", "* * * * * *", Missed::Once));
    world.tell(node, Input::Notified("v1;*;3153600000000;schedules".to_owned()));
    world.run_until(S(5) + ms(500));
    assert_eq!(times(&world), [1, 2, 3, 4, 5]);
}

#[test]
fn workers_that_are_late_by_seconds_miss_no_time() {
    let mut world = World::new(1);
    let node = world.add(fires(vec![schedule("s", "* * * * * *", Missed::Once)]), vec![kind("a")]);
    world.run_until(S(10));
    world.freeze(node);
    world.run_until(S(14));
    world.thaw(node);
    world.run_until(S(20) + ms(500));
    assert_eq!(times(&world), (1..=20).collect::<Vec<_>>());
}

#[test]
fn a_time_that_was_missed_days_ago_has_its_job() {
    let mut world = World::new(1);
    let node = world.add(fires(vec![schedule("s", "0 0 1 * *", Missed::Once)]), vec![kind("a")]);
    world.run_until(S(10));
    world.kill(node);
    world.run_until(S(33 * 86_400));
    world.add(fires(vec![schedule("s", "0 0 1 * *", Missed::Once)]), vec![kind("a")]);
    world.run_until(S(33 * 86_400 + 10));
    assert_eq!(times(&world), [31 * 86_400]);
}

#[test]
fn a_worker_that_hears_nothing_retires_a_schedule_when_its_last_worker_has_gone() {
    let mut world = World::new(1);
    world.deaf = true;
    let old = world.add(fires(vec![schedule("s", "0 * * * *", Missed::Once)]), vec![kind("a")]);
    world.add(fires(Vec::new()), vec![kind("a")]);
    world.run_until(S(100));
    assert!(world.server.schedules.contains_key("s"));
    world.stop(old, S(1));
    world.run_until(S(135));
    assert!(world.server.schedules.is_empty());
}

#[test]
fn another_job_takes_the_place_of_one_whose_workers_are_stopping_or_killed_and_no_time_is_lost() {
    for is_killed in [false, true] {
        let mut world = World::new(1);
        world.behave(|_, _| super::world::Behaviour::takes(S(300)));
        let code = |kind| fires(vec![NewSchedule { job: new_job(kind), ..schedule("s", "* * * * *", Missed::Skip) }]);
        let old = world.add(code("a"), vec![kind("a")]);
        world.run_until(S(10));
        let new = world.add(code("b"), vec![kind("b")]);
        world.run_until(S(150));
        if is_killed {
            world.kill(old);
        } else {
            world.stop(old, S(200));
        }
        world.run_until(S(179));
        let changes = |world: &World| world.nodes[new].events(|event| matches!(event, Event::ScheduleChanged { .. }));
        assert_eq!((changes(&world), world.nodes[new].sent("fire_schedules")), (0, 0));
        world.run_until(S(195));
        assert_eq!((changes(&world), times(&world)), (1, vec![60, 120, 180]));
        assert_eq!(Vec::from_iter(world.server.live.values().map(|row| row.kind)), ["a", "a", "b"]);
    }
}

#[test]
fn a_worker_logs_that_it_has_retired_a_schedule() {
    let mut world = World::new(1);
    let old = world.add(fires(vec![schedule("s", "0 * * * *", Missed::Once)]), vec![kind("a")]);
    let new = world.add(fires(Vec::new()), vec![kind("a")]);
    world.run_until(S(10));
    world.stop(old, S(1));
    world.run_until(S(50));
    assert_eq!(world.nodes[new].events(|event| event.to_string().starts_with("schedule s: it is retired")), 1);
}

#[test]
fn a_worker_stores_its_schedules_again_after_a_reset_of_the_database() {
    let mut world = World::new(1);
    world.add(fires(vec![schedule("s", "0 * * * *", Missed::Once)]), vec![kind("a")]);
    world.run_until(S(900));
    world.server.schedules.clear();
    world.server.workers.clear();
    world.server.announced.clear();
    world.run_until(S(1_000));
    assert!(world.server.schedules.contains_key("s"));
}

#[test]
fn workers_read_the_declared_schedules_only_when_something_has_changed() {
    for (schedules, most) in [(vec![schedule("s", "* * * * *", Missed::Once)], 4), (Vec::new(), 0)] {
        let mut world = World::new(1);
        let node = world.add(fires(schedules), vec![kind("a")]);
        world.run_until(S(3_600));
        assert!(world.nodes[node].sent("declared_schedules") <= most);
    }
}

#[test]
fn a_busy_worker_stores_jobs_in_time() {
    let mut world = World::new(1);
    world.behave(|_, _| super::world::Behaviour::takes(S(3_600)));
    world.enqueue_many("a", 4);
    world.add(fires(vec![schedule("s", "* * * * *", Missed::Skip)]), vec![kind("a")]);
    world.run_until(S(301));
    assert_eq!(world.server.live.len(), 4 + 5, "all slots are taken");
}

#[test]
fn a_schedule_whose_job_the_server_refuses_does_not_hinder_the_others() {
    let mut world = World::new(1);
    let schedules = ["a", "bad", "c"].map(|name| schedule(name, "* * * * *", Missed::Once));
    let node = world.add(fires(schedules.into()), vec![kind("a")]);
    world.run_until(S(10));
    world.server.schedules.get_mut("bad").unwrap().is_refused = true;
    world.run_until(S(620));
    assert_eq!(times(&world).len(), 20);
    let problems = world.nodes[node].events(|event| matches!(event, Event::ScheduleProblem { .. }));
    assert!((5..=11).contains(&problems), "it is tried again after a minute or two: {problems}");
}

#[test]
fn a_schedule_whose_job_was_refused_goes_on_as_soon_as_it_is_changed() {
    let mut world = World::new(1);
    let node = world.add(fires(vec![schedule("s", "* * * * * *", Missed::Skip)]), vec![kind("a")]);
    world.run_until(ms(500));
    world.server.schedules.get_mut("s").unwrap().is_refused = true;
    world.run_until(S(10) + ms(500));
    world.server.set_schedule(schedule("s", "* * * * * *", Missed::Skip));
    world.tell(node, Input::Notified("v1;*;3153600000000;schedules".to_owned()));
    world.run_until(S(13) + ms(500));
    assert_eq!(times(&world), [11, 12, 13]);
}

#[test]
fn a_change_that_overtakes_a_refusal_is_followed_at_once() {
    let mut world = World::new(1);
    let node = world.add(fires(vec![schedule("s", "* * * * * *", Missed::Skip)]), vec![kind("a")]);
    world.run_until(ms(500));
    world.server.schedules.get_mut("s").unwrap().is_refused = true;
    let before = world.nodes[node].sent("fire_schedules");
    assert!(world.run_while(S(2), |world| world.nodes[node].sent("fire_schedules") == before));
    world.tell(node, Input::Notified("v1;*;3153600000000;schedules".to_owned()));
    assert!(world.run_while(S(2), |world| world.nodes[node].sent("fire_schedules") == before + 1));
    world.server.set_schedule(schedule("s", "* * * * * *", Missed::Skip));
    world.run_until(S(4) + ms(500));
    assert_eq!(times(&world), [2, 3, 4]);
}

/// Returns true if a schedule that disappears at this time is back after an outage of that length.
fn is_stored_again(gone_at: Duration, outage: Duration) -> bool {
    let mut world = World::new(1);
    world.add(fires(vec![schedule("s", "0 * * * *", Missed::Once)]), vec![kind("a")]);
    world.run_until(gone_at);
    assert!(world.server.schedules.remove("s").is_some());
    world.take_server_away(outage);
    world.run_until(gone_at + outage + S(60));
    world.server.schedules.contains_key("s")
}

#[test]
fn a_new_schedule_that_a_failover_has_lost_is_stored_again() {
    for (gone_at, outage) in [(S(1), S(5)), (S(120), S(5)), (S(1), S(1_800))] {
        assert!(is_stored_again(gone_at, outage), "lost at {gone_at:?}, in an outage of {outage:?}");
    }
}

#[test]
fn a_schedule_that_an_operator_has_removed_later_does_not_come_back_with_a_reconnect() {
    assert!(!is_stored_again(S(900), S(5)));
}
