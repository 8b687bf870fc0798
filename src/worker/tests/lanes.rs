//! Lanes and limits in simulated time.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

fn limited(limits: Limits) -> KindRule {
    KindRule { limits, lease: S(5), ..kind("a") }
}

impl World {
    /// Enqueues jobs of the kind "a" in this lane.
    fn enqueue_in(&mut self, lane: &str, jobs: usize) {
        for _ in 0..jobs {
            self.server.enqueue_new(&NewJob { lane: Some(lane.to_owned()), ..new_job("a") });
        }
        self.announce("a", Duration::ZERO);
    }

    /// When each claim was made, in milliseconds.
    fn claimed_at(&self) -> Vec<u128> {
        self.server.claims.iter().map(|(at, ..)| at.as_millis()).collect()
    }
}

#[test]
fn workers_that_die_at_any_time_never_run_more_jobs_of_a_lane_than_allowed() {
    for seed in 1..=8 {
        let mut world = World::new(seed);
        world.behave(move |_, id| Behaviour::takes(ms(id.job.unsigned_abs() * seed % 40)));
        let rules = || vec![limited(Limits::none().per_lane(2).in_all(9))];
        let mut alive: Vec<usize> = (0..4).map(|_| world.add(config(4), rules())).collect();
        for lane in ["1", "2", "3", "4", "5", "6"] {
            world.enqueue_in(lane, 30);
        }
        let mut deaths = 0;
        let finished = world.run_while(S(120), |world| {
            let most = ["1", "2", "3", "4", "5", "6"].map(|lane| world.server.running_in("a", Some(lane)));
            assert!(most.iter().all(|running| *running <= 2) && most.iter().sum::<usize>() <= 9, "{seed}: {most:?}");
            !world.all_finished()
        });
        assert!(finished, "{seed}");
        world.enqueue_in("1", 20);
        while deaths < 5 {
            world.run_until(world.time + ms(seed * 7 + 3));
            world.kill(alive.remove(0));
            alive.push(world.add(config(4), rules()));
            deaths += 1;
        }
        let end = world.time + S(60);
        assert!(
            world.run_while(end, |world| {
                assert!(world.server.running_in("a", Some("1")) <= 2, "{seed}");
                !world.all_finished()
            }),
            "{seed}: the permits of dead workers come back with their leases"
        );
    }
}

#[test]
fn a_worker_waits_for_a_rate_without_asking() {
    let mut world = World::new(1);
    let node = world.add(config(4), vec![limited(Limits::none().rate_per_lane(6, S(60)))]);
    world.run_until(S(1));
    world.enqueue_in("x", 4);
    world.run_until(S(2));
    let before = world.nodes[node].sent_for_jobs();
    world.run_until(S(35));
    let starts = world.claimed_at();
    let gaps: Vec<u128> = starts.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert!(gaps.len() == 3 && gaps.iter().all(|gap| (10_000..10_010).contains(gap)), "{starts:?}");
    let sent = world.nodes[node].sent_for_jobs() - before;
    assert!(sent < 20, "three starts and their ends take few statements: {sent}");
}

#[test]
fn an_idle_worker_hears_of_a_permit_that_a_busy_one_cannot_use() {
    let mut world = World::new(1);
    // The first job of the lane is short, and all others take long.
    world.behave(|_, id| Behaviour::takes(if id.job == 1 { ms(500) } else { S(20) }));
    let rules = || vec![limited(Limits::none().per_lane(1)), kind("b")];
    world.add(config(1), rules());
    world.run_until(S(1));
    world.enqueue_in("x", 3);
    world.run_until(S(1) + ms(100));
    // It can't run the kind "b", so only a notification leads it to the lane.
    world.add(config(1), vec![limited(Limits::none().per_lane(1))]);
    world.run_until(S(1) + ms(300));
    assert_eq!(world.server.claims.len(), 1, "the lane is full");
    // The busy worker will take this older and more urgent job when it is free.
    world.enqueue("b", crate::job::task::Priority::High, Duration::ZERO);
    world.run_until(S(2));
    assert_eq!(world.server.claims.len(), 3, "{:?}", world.server.claims);
}

#[test]
fn a_worker_is_quiet_while_all_lanes_are_full() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(300)));
    let rules = || vec![KindRule { lease: S(900), ..limited(Limits::none().per_lane(1)) }];
    let (busy, idle) = (world.add(config(2), rules()), world.add(config(2), rules()));
    world.enqueue_in("x", 100);
    world.run_until(S(10));
    let sent = |world: &World| world.nodes[busy].sent_for_jobs() + world.nodes[idle].sent_for_jobs();
    let before = sent(&world);
    world.run_until(S(130));
    assert!(sent(&world) - before < 40, "{} statements of two workers in 120 s", sent(&world) - before);
}

#[test]
fn a_customer_with_many_jobs_does_not_delay_another_one() {
    for limits in [Limits::none(), Limits::none().per_lane(10)] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(ms(100)));
        world.add(config(8), vec![limited(limits)]);
        world.run_until(S(1));
        world.enqueue_in("large", 2_000);
        world.run_until(S(5));
        let before = world.server.claims.len();
        world.enqueue_in("small", 1);
        world.run_until(world.time + ms(250));
        let small = world.server.finished.values().any(|(row, _)| row.lane.as_deref() == Some("small"));
        assert!(small, "it has started with the next free slot and ended");
        assert!(world.server.claims.len() - before >= 16, "the other customer uses all other slots");
    }
}

#[test]
fn a_busy_worker_finds_out_that_there_are_lanes() {
    let mut world = World::new(1);
    world.deaf = true;
    world.behave(|_, _| Behaviour::takes(ms(100)));
    world.enqueue_many("b", 3_000);
    world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    let job = NewJob { priority: crate::job::task::Priority::High, lane: Some("x".to_owned()), ..new_job("a") };
    world.server.enqueue_new(&job);
    assert!(world.run_while(S(65), |world| !world.server.finished.values().any(|(row, _)| row.kind == "a")));
}

#[test]
fn a_job_that_comes_while_a_claim_is_on_its_way_starts_at_once() {
    let mut world = World::new(1);
    world.add(config(4), vec![limited(Limits::none().per_lane(3))]);
    world.run_until(S(1));
    for nth in 0..40 {
        world.enqueue_in("x", 1);
        world.run_until(world.time + Duration::from_micros(50 * nth));
        world.enqueue_in("y", 1);
        let end = world.time + ms(10);
        assert!(world.run_while(end, |world| !world.all_finished()), "{nth}");
        world.run_until(end + ms(100));
    }
}

#[test]
fn a_backlog_in_lanes_is_worked_off_without_a_pause() {
    for slots in [1, 4, 16, 40] {
        let mut world = World::new(1);
        world.deaf = true;
        for nth in 0..200 {
            world.enqueue_in(&(nth % 100).to_string(), 4);
        }
        world.add(config(slots), vec![kind("a")]);
        let end = ms(400) + ms(800 * 3 / slots as u64);
        assert!(world.run_while(end, |world| !world.all_finished()), "{slots}: {} are left", world.server.live.len());
    }
}

#[test]
fn lanes_are_found_under_each_name_of_a_capped_kind() {
    for name in ["a", "former"] {
        let mut world = World::new(1);
        let rule = KindRule { cap: Some(2), formerly: &["former"], ..limited(Limits::none().per_lane(1)) };
        world.add(config(4), vec![rule]);
        world.run_until(S(1));
        world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job(name) });
        world.announce(name, Duration::ZERO);
        assert!(world.run_while(S(2), |world| !world.all_finished()), "{name}");
    }
}

#[test]
fn without_notifications_jobs_with_lanes_or_limits_start_within_poll_max() {
    for (limits, lane) in [(Limits::none(), Some("x")), (Limits::none().in_all(1), None)] {
        let mut world = World::new(1);
        world.deaf = true;
        world.add(config(4), vec![limited(limits.clone())]);
        for pause in [1, 7, 45, 100] {
            world.run_until(world.time + S(pause));
            world.server.enqueue_new(&NewJob { lane: lane.map(str::to_owned), ..new_job("a") });
            let end = world.time + config(4).poll_max + ms(100);
            assert!(world.run_while(end, |world| !world.all_finished()), "{limits}, after {pause} s");
        }
    }
}

#[test]
fn slow_jobs_start_at_their_rate() {
    for rate in [Limits::rate_in_all, Limits::rate_per_lane] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(S(2)));
        world.enqueue_in("x", 200);
        world.add(config(64), vec![limited(rate(Limits::none(), 10, S(1)))]);
        world.run_until(S(10));
        assert!((90..=100).contains(&world.server.claims.len()), "{:?}", world.claimed_at());
    }
}

#[test]
fn a_permit_that_becomes_free_right_after_another_one_is_announced_too() {
    let mut world = World::new(1);
    // The first jobs of the two lanes end 30 ms apart.
    world.behave(|_, id| Behaviour::takes(if id.job <= 2 { ms(2_500 + 30 * id.job.unsigned_abs()) } else { S(600) }));
    let rule = || KindRule { lease: S(900), ..limited(Limits::none().per_lane(1)) };
    ["x", "y", "x", "y"].into_iter().for_each(|lane| world.enqueue_in(lane, 1));
    world.add(Config { priority_ratio: None, ..config(2) }, vec![rule(), kind("b")]);
    world.run_until(S(1));
    let idle = world.add(config(2), vec![rule()]);
    for _ in 0..2 {
        world.enqueue("b", crate::job::task::Priority::High, Duration::ZERO);
    }
    world.run_until(ms(2_700));
    assert_eq!(world.claimed_by(idle), 2, "{:?}", world.server.claims);
}

#[test]
fn the_end_of_a_job_that_started_before_its_limit_lets_the_next_one_start() {
    for old_one_stops in [false, true] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(S(4)));
        world.enqueue_many("a", 1);
        let old = world.add(config(4), vec![KindRule { blocking: true, ..kind("a") }]);
        world.run_until(S(1));
        if old_one_stops {
            world.tell(old, Input::Shutdown);
        }
        world.add(config(4), vec![KindRule { lease: S(900), ..limited(Limits::none().in_all(1)) }]);
        world.run_until(S(2));
        world.enqueue_many("a", 1);
        world.run_until(S(5));
        assert!(matches!(world.claimed_at()[..], [_, 4_000..4_100]), "{old_one_stops}: {:?}", world.claimed_at());
    }
}

#[test]
fn an_idle_worker_hears_of_a_permit_that_has_to_wait_for_a_rate() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.job == 1 { S(2) } else { S(600) }));
    let rule = || KindRule { lease: S(900), ..limited(Limits::none().in_all(1).rate_in_all(1, S(4))) };
    world.enqueue_many("a", 2);
    world.add(config(1), vec![rule(), kind("b")]);
    world.run_until(S(1));
    let idle = world.add(config(1), vec![rule()]);
    world.run_until(S(3));
    world.enqueue_many("b", 1);
    world.run_until(S(5));
    assert_eq!(world.claimed_by(idle), 1);
}

#[test]
fn a_kind_takes_no_slot_that_is_reserved_for_another() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(600)));
    let reserved = |name| KindRule { reserved: 2, ..kind(name) };
    world.add(config(6), vec![reserved("a"), reserved("b"), kind("c")]);
    for name in ["c", "a", "b"] {
        world.enqueue_many(name, 8);
        world.run_until(world.time + S(1));
        assert_eq!(world.server.running_in(name, None), 2, "{name}");
    }
}

#[test]
fn a_job_that_comes_during_a_claim_for_two_names_starts_at_once() {
    for (name, nth) in ["a", "former"].into_iter().flat_map(|name| (0..40).map(move |nth| (name, nth))) {
        let mut world = World::new(1);
        world.add(
            config(4),
            vec![KindRule { cap: Some(2), formerly: &["former"], ..limited(Limits::none().per_lane(1)) }],
        );
        world.run_until(S(1));
        world.announce(name, Duration::ZERO);
        world.run_until(world.time + Duration::from_micros(50 * nth));
        world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job(name) });
        // It is faster than the reply to the claim.
        world.tell(0, Input::Notified(crate::sql::notification::encode(&[name], Duration::ZERO)));
        assert!(world.run_while(S(2), |world| !world.all_finished()), "{name} {nth}");
    }
}

fn with_two_names() -> World {
    let mut world = World::new(1);
    world.add(config(4), vec![KindRule { cap: Some(2), formerly: &["former"], ..limited(Limits::none().per_lane(1)) }]);
    world
}

fn sent_in_a_minute(world: &mut World) -> usize {
    world.run_until(S(10));
    let before = world.nodes[0].sent_for_jobs();
    world.run_until(S(70));
    world.nodes[0].sent_for_jobs() - before
}

#[test]
fn a_lock_under_one_of_several_names_is_tried_about_once_a_second() {
    for name in ["a", "former"] {
        let mut world = with_two_names();
        let job = world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job(name) });
        world.server.locked.insert(job.id);
        let sent = sent_in_a_minute(&mut world);
        assert!(sent < 300, "{name}: {sent} statements");
        world.server.locked.clear();
        assert!(world.run_while(S(72), |world| !world.all_finished()), "{name}");
    }
}

#[test]
fn a_backlog_keeps_its_reserved_slots_busy_while_those_of_another_kind_are_free() {
    for (slots, lane) in [(4, None), (4, Some("x")), (5, None)] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(ms(100)));
        for _ in 0..40 {
            world.server.enqueue_new(&NewJob { lane: lane.map(str::to_owned), ..new_job("a") });
        }
        world.add(config(slots), ["a", "b"].map(|name| KindRule { reserved: 2, ..kind(name) }).into());
        assert!(world.run_while(ms(2_500), |world| !world.all_finished()), "{slots} slots, {lane:?}");
    }
}

#[test]
fn in_a_stream_a_lane_that_waits_for_its_rate_outlives_the_worker_that_has_found_it() {
    for killed in 0..3 {
        let mut world = World::new(1);
        for _ in 0..3 {
            world.add(config(8), vec![limited(Limits::none().rate_per_lane(1, S(3))), kind("b")]);
        }
        for tick in 0..800 {
            world.commit_job("b");
            if tick == 300 || tick == 330 {
                world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job("a") });
                world.announce_with_commit("a", Duration::ZERO);
            } else if tick == 500 {
                world.kill(killed);
            }
            world.run_until(world.time + ms(10));
        }
        assert!(world.server.live.values().all(|job| job.kind != "a"), "without worker {killed}");
    }
}

#[test]
fn the_last_end_of_a_worker_in_a_shared_lane_wakes_all_kinds() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(2)));
    for name in ["a", "b"] {
        world.add(config(1), vec![KindRule { limits: Limits::none().per_lane(1), ..kind(name) }]);
    }
    world.run_until(S(1));
    world.enqueue_in("/x", 1);
    world.run_until(S(2));
    // The end doesn't see its turn, as if another claim were still storing that.
    world.server.enqueue_new(&NewJob { lane: Some("/x".to_owned()), ..new_job("b") });
    world.tell(0, Input::Shutdown);
    world.run_until(S(4));
    assert_eq!(world.claimed_by(1), 1);
}
