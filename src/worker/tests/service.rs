//! Counts the statements for single jobs in an ordinary service: eight workers, with one kind among several that has a limit.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::job::batch::Batch;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;

fn service(workers: usize, slots: usize) -> World {
    let mut world = World::new(1);
    for _ in 0..workers {
        let limited = KindRule { limits: Limits::none().per_lane(3), ..kind("limited") };
        world.add(config(slots), vec![kind("a"), kind("b"), kind("c"), limited]);
    }
    world.run_until(ms(1_000));
    world
}

/// The number of kinds in each claim that the workers send during this action.
fn claims_for(world: &mut World, action: impl FnOnce(&mut World)) -> Vec<usize> {
    world.nodes.iter_mut().for_each(|node| node.claims.clear());
    action(world);
    world.nodes.iter().flat_map(|node| node.claims.clone()).collect()
}

fn run_one_job(world: &mut World, kind: &'static str, lane: Option<&str>) {
    world.server.enqueue_new(&NewJob { lane: lane.map(str::to_owned), ..new_job(kind) });
    world.announce_job(kind);
    world.run_until(world.time + ms(1_000));
    assert!(world.all_finished());
}

#[test]
fn a_single_job_costs_each_worker_one_claim_of_its_kind() {
    for (kind, lane) in [("a", None), ("b", Some("x")), ("limited", Some("x")), ("limited", Some("/shared"))] {
        for workers in [1, 8] {
            let claims = claims_for(&mut service(workers, 16), |world| run_one_job(world, kind, lane));
            assert_eq!(claims, vec![1; workers], "{kind}, {lane:?}");
        }
    }
    for limits in [Limits::none().in_all(40), Limits::none().rate_in_all(100, ms(1_000))] {
        assert_eq!(claims_for(&mut fleet_under(&limits), |world| run_one_job(world, "limited", None)), [1; 8]);
    }
}

#[test]
fn several_jobs_or_a_delayed_one_cost_one_claim_of_their_kind() {
    let enqueues: [fn(&mut World); 2] =
        [|world| world.enqueue_many("a", 2), |world| _ = world.enqueue("b", Priority::Normal, ms(500))];
    for enqueue in enqueues {
        let mut world = service(1, 16);
        enqueue(&mut world);
        assert_eq!(claims_for(&mut world, |world| world.run_until(ms(3_000))), [1]);
        assert!(world.all_finished());
    }
}

#[test]
fn a_job_that_waits_for_an_hour_neither_delays_other_lanes_nor_causes_claims() {
    let mut world = fleet_under(&Limits::none().per_lane(3).rate_per_lane(1, ms(3_600_000)));
    for (nth, lane) in [0].into_iter().chain(0..40).enumerate() {
        world.server.enqueue_new(&NewJob { lane: Some(lane.to_string()), ..new_job("limited") });
        world.announce_job("limited");
        world.run_until(world.time + ms(5));
        assert_eq!(world.starts.len(), nth.max(1));
        world.run_until(world.time + ms(300));
    }
    world.run_until(ms(15_000));
    assert_eq!(claims_for(&mut world, |world| world.run_until(ms(25_000))), [0; 0]);
}

#[test]
fn a_bulk_overtakes_no_urgent_job_of_a_busy_kind() {
    let mut world = service(2, 2);
    world.behave(|_, _| Behaviour::takes(ms(10_000)));
    world.renew_busy_kinds(&["b"]);
    world.run_until(ms(1_105));
    let urgent = world.server.enqueue_new(&NewJob { priority: Priority::High, ..new_job("b") }).id;
    assert!(!world.announce_with_commit("b", Duration::ZERO));
    world.enqueue_many("a", 20);
    world.run_until(ms(2_000));
    assert!(world.server.claims.iter().any(|claim| claim.1.job == urgent));
}

#[test]
fn priority_and_age_decide_among_the_kinds_that_have_notifications() {
    let mut world = service(1, 1);
    let jobs = [("c", Priority::Normal), ("a", Priority::Normal), ("b", Priority::High)];
    let [older, younger, urgent] = jobs.map(|(kind, priority)| world.enqueue(kind, priority, Duration::ZERO));
    world.run_until(ms(2_000));
    let order: Vec<i64> = world.server.claims.iter().map(|claim| claim.1.job).collect();
    assert_eq!(order, [urgent, older, younger]);
}

#[test]
fn a_steady_stream_of_one_kind_hides_no_unannounced_job_from_the_poll() {
    let mut world = service(1, 16);
    world.server.enqueue_new(&new_job("b"));
    while world.time < ms(31_000) {
        world.commit_job("a");
        world.run_until(world.time + ms(100));
    }
    assert!(world.all_finished());
}

#[test]
fn a_bulk_overtakes_no_urgent_job_that_was_left_to_another_worker() {
    for (kind, frozen) in [("b", 0), ("b", 1), ("limited", 0), ("limited", 1)] {
        let mut world = service(2, 2);
        world.freeze(frozen);
        world.behave(|_, _| Behaviour::takes(ms(10_000)));
        let urgent = world.server.enqueue_new(&NewJob { priority: Priority::High, ..new_job(kind) }).id;
        world.announce_job(kind);
        world.enqueue_many("a", 20);
        world.run_until(ms(2_000));
        assert!(world.server.claims.iter().any(|claim| claim.1.job == urgent), "{kind}, {frozen}");
    }
}

#[test]
fn a_slow_moment_splits_no_batch_whose_rest_would_linger_again() {
    let mut world = World::new(1);
    world.enqueue_many("a", 30);
    let batch = Some(Batch::up_to(30).linger(Duration::from_secs(3_600)));
    world.add(config(4), vec![KindRule { batch, ..kind("a") }]);
    world.run_while(ms(1_000), |world| world.nodes[0].events(|it| matches!(it, Event::Claimed { .. })) == 0);
    world.take_server_away(ms(300));
    world.run_until(ms(9_000));
    assert!(matches!(world.batches[..], [(_, 30)]), "{:?}", world.batches);
}

fn lingering() -> KindRule {
    KindRule { batch: Some(Batch::up_to(100).linger(ms(2_000))), ..kind("lingers") }
}

#[test]
fn a_job_that_lingers_is_on_time_although_the_worker_that_has_promoted_it_fills_up() {
    for delay in [1_030, 1_130] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(ms(100_000)));
        world.add(config(1), vec![lingering(), kind("a")]);
        world.add(config(16), vec![lingering()]);
        world.run_until(ms(1_000));
        world.enqueue("lingers", Priority::Normal, ms(delay));
        world.at(ms(2_500), |world| world.enqueue_many("a", 1));
        world.run_until(ms(1_000 + delay + 2_000 + 155));
        assert_eq!(world.batches.len(), 1, "{delay}");
    }
}

#[test]
fn a_backlog_overtakes_an_unannounced_urgent_job_with_a_limit_for_a_second_at_most() {
    let mut world = service(1, 4);
    world.behave(|_, _| Behaviour::takes(ms(50)));
    world.enqueue_many("a", 1_000);
    world.run_until(ms(3_300));
    let urgent = world.server.enqueue_new(&NewJob { priority: Priority::High, ..new_job("limited") }).id;
    world.run_until(ms(4_500));
    assert!(world.server.finished.contains_key(&urgent));
}

#[test]
fn idle_workers_do_not_tear_a_lingering_batch_apart() {
    let mut world = World::new(1);
    for _ in 0..8 {
        world.add(config(16), vec![lingering()]);
    }
    for nth in 0..600 {
        world.run_until(ms(1_000 + 33 * nth));
        world.commit_job("lingers");
    }
    world.run_until(ms(25_000));
    assert!(world.all_finished() && world.batches.len() <= 11, "{:?}", world.batches);
}

fn fleet_under(limits: &Limits) -> World {
    let mut world = World::new(1);
    for _ in 0..8 {
        world.add(config(16), vec![kind("a"), KindRule { limits: limits.clone(), ..kind("limited") }]);
    }
    world.run_until(ms(1_000));
    world
}

#[test]
fn a_single_job_that_a_limit_holds_back_starts_soon_after_the_end_of_any_other() {
    for (is_busy, ends_after) in [false, true].into_iter().flat_map(|it| [10, 60, 150, 900].map(|ms| (it, ms))) {
        let mut world = fleet_under(&Limits::none().in_all(2));
        let mut limited = 0;
        for tick in 0..500 {
            if is_busy {
                world.commit_job("a");
            }
            // The first run ends that long after the third job has come.
            let takes = [1_000 + ends_after, 100_000, 100_000];
            if [100, 150, 200].contains(&tick) {
                let takes = ms(takes[limited]);
                world.behave(move |kind, _| Behaviour::takes(if kind == "a" { ms(1) } else { takes }));
                world.commit_job("limited");
                limited += 1;
            }
            world.run_until(world.time + ms(10));
        }
        let is_limited = |id: i64| world.server.live.get(&id).is_some_and(|row| row.kind == "limited");
        let last = world.server.claims.iter().rfind(|claim| is_limited(claim.1.job)).unwrap().0;
        assert!((ms(3_000 + ends_after)..ms(3_250 + ends_after)).contains(&last), "{is_busy}: {last:?}");
    }
}

#[test]
fn workers_use_time_slices_under_a_rate_again_soon_after_a_slow_moment() {
    let mut world = fleet_under(&Limits::none().rate_in_all(100, ms(1_000)).burst(10));
    world.enqueue_many("limited", 2_000);
    world.take_server_away(ms(300));
    world.run_until(ms(6_000));
    let before = world.starts.len();
    let claims = claims_for(&mut world, |world| world.run_until(ms(10_000))).len();
    let starts = world.starts.len() - before;
    assert!(claims <= 110 && starts >= 360, "{claims} claims for {starts} starts");
}

#[test]
fn workers_use_time_slices_for_a_busy_kind_again_soon_after_a_bulk() {
    let mut world = World::new(1);
    world.latency = ms(5);
    world.behave(|_, id| Behaviour::takes(ms(id.job.unsigned_abs() * 37 % 200)));
    for _ in 0..8 {
        world.add(config(16), vec![kind("a"), kind("b")]);
    }
    let commit_jobs = |world: &mut World, jobs| {
        for _ in 0..jobs {
            world.run_until(world.time + ms(2));
            world.commit_job("a");
        }
    };
    let mut claims = 0;
    for _ in 0..5 {
        commit_jobs(&mut world, 500);
        world.enqueue_many("b", 20);
        commit_jobs(&mut world, 100);
        claims += claims_for(&mut world, |world| commit_jobs(world, 400)).len();
    }
    assert!(claims < 400, "{claims} claims for 2,000 jobs");
}

#[test]
fn a_lane_that_waits_for_its_rate_does_not_slow_a_backlog_of_its_kind_while_another_is_busy() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(1)));
    let limited = KindRule { limits: Limits::none().rate_per_lane(1, ms(3_600_000)), ..kind("limited") };
    world.add(config(4), vec![kind("a"), limited]);
    for tick in 0..200 {
        world.run_until(ms(1_000 + 10 * tick));
        world.commit_job("a");
        if tick == 100 {
            for _ in 0..2 {
                world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job("limited") });
            }
            world.enqueue_many("limited", 1_000);
        }
    }
    assert!(world.server.live.len() < 10, "{}", world.server.live.len());
}

#[test]
fn a_job_in_a_lane_that_is_left_to_a_frozen_worker_starts_although_the_server_is_far_away() {
    let mut world = service(3, 16);
    world.freeze(1);
    world.latency = ms(120);
    for _ in 0..3 {
        let job = world.server.enqueue_new(&NewJob { lane: Some("x".to_owned()), ..new_job("b") }).id;
        world.announce_job("b");
        world.run_until(world.time + ms(2_000));
        assert!(world.all_finished(), "{job}");
    }
}
