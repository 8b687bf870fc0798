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
    // The first job decides which worker looks first.
    world.commit_job("a");
    world.run_until(ms(1_200));
    world
}

/// The claims of all workers for one job, and the number of all their statements.
fn cost(world: &mut World, kind: &'static str, lane: Option<&str>) -> (Vec<(usize, bool)>, usize) {
    for node in &mut world.nodes {
        node.claims.clear();
        node.statements.clear();
    }
    let job = world.server.enqueue_new(&NewJob { lane: lane.map(str::to_owned), ..new_job(kind) }).id;
    world.announce_job(kind, job);
    world.run_until(world.time + ms(200));
    assert!(world.all_finished());
    let claims = world.nodes.iter().flat_map(|node| node.claims.clone()).collect();
    (claims, world.nodes.iter().map(|node| node.sent_for_jobs()).sum())
}

/// The three statements are the claim, the message to the other workers, and the result.
#[test]
fn a_plain_job_costs_one_claim_for_its_kind_and_a_job_in_a_lane_no_more_statements() {
    let mut world = service(8, 16);
    for kind in ["a", "b"] {
        assert_eq!(cost(&mut world, kind, None), (vec![(1, false)], 3));
        // The statement that stores its result also checks its lane.
        assert_eq!(cost(&mut world, "limited", Some("x")), (vec![(4, true); 2], 3));
    }
}

#[test]
fn the_first_job_of_a_kind_in_a_lane_needs_no_poll_and_the_kind_is_plain_again_after_one() {
    let mut world = service(1, 16);
    // The short statement declines, and the next claim finds the lane.
    assert_eq!(cost(&mut world, "b", Some("x")).0, [(1, false), (1, false), (4, true)]);
    assert_eq!(cost(&mut world, "b", Some("x")).0, [(4, true)]);
    world.run_until(ms(31_000));
    assert_eq!(cost(&mut world, "b", None).0, [(1, false)]);
}

#[test]
fn priority_and_age_decide_among_the_kinds_that_have_news() {
    let mut world = service(1, 1);
    let jobs = [("c", Priority::Normal), ("a", Priority::Normal), ("b", Priority::High)];
    let [older, younger, urgent] = jobs.map(|(kind, priority)| world.enqueue(kind, priority, Duration::ZERO));
    world.run_until(ms(2_000));
    let order: Vec<i64> = world.server.claims.iter().skip(1).map(|claim| claim.1.job).collect();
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
fn a_bulk_overtakes_no_urgent_job_that_was_left_to_another_worker_or_not_announced_yet() {
    for (kind, is_announced) in [("b", false), ("b", true), ("limited", true)] {
        let mut world = service(2, 2);
        let first = world.nodes.iter().position(|node| node.sent("settle") > 0).unwrap();
        world.freeze(first);
        world.behave(|_, _| Behaviour::takes(ms(10_000)));
        let urgent = world.server.enqueue_new(&NewJob { priority: Priority::High, ..new_job(kind) }).id;
        if is_announced {
            world.announce_job(kind, urgent);
        }
        world.enqueue_many("a", 20);
        world.run_until(ms(2_000));
        assert!(world.server.claims.iter().any(|claim| claim.1.job == urgent), "{kind}, {is_announced}");
    }
}

#[test]
fn a_delayed_plain_job_needs_no_claim_through_lanes() {
    let mut world = service(1, 16);
    world.nodes[0].claims.clear();
    world.enqueue("b", Priority::Normal, ms(500));
    world.run_until(ms(3_000));
    assert!(world.all_finished());
    assert_eq!(world.nodes[0].claims, [(1, false)]);
}

#[test]
fn beside_a_dump_single_jobs_need_few_full_searches_and_an_old_job_still_starts_soon() {
    for kind in ["a", "limited"] {
        let mut world = service(1, 16);
        (world.server.full_look, world.server.bounded_look) = (0.005, 0.0001);
        let searches = |world: &World| match kind {
            "a" => world.nodes[0].sent("claim"),
            _ => world.server.rounds.iter().filter(|round| !round.bounded).count(),
        };
        let before = searches(&world);
        for _ in 0..60 {
            world.commit_job(kind);
            world.run_until(world.time + ms(200));
        }
        assert!(searches(&world) <= before + 8, "{kind}: {}", searches(&world));

        let of_long_transaction = world.server.enqueue_new(&new_job(kind)).id;
        world.server.live.get_mut(&of_long_transaction).unwrap().created -= ms(3_000);
        world.announce_job(kind, of_long_transaction);
        world.run_until(world.time + ms(100));
        assert!(world.all_finished(), "{kind}");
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
