//! Tests when kinds are busy, and that their silent jobs start in time.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, Node, World, config, kind, ms};
use crate::handler::report::RunEnd;
use crate::job::batch::Batch;
use crate::job::submit::NewJob;
use crate::worker::kinds::KindRule;

fn crew(count: usize) -> World {
    let mut world = World::new(1);
    for _ in 0..count {
        world.add(config(16), vec![kind("a"), kind("b")]);
    }
    world.run_until(ms(1_000));
    world
}

/// Returns how many of the transactions have notified.
fn commit_jobs(world: &mut World, jobs: usize, pause: u64) -> usize {
    let mut notified = 0;
    for _ in 0..jobs {
        notified += usize::from(world.commit_job("a"));
        world.run_until(world.time + ms(pause));
    }
    notified
}

fn busy_crew(count: usize) -> World {
    let mut world = crew(count);
    assert!(commit_jobs(&mut world, 100, 5) < 30);
    world
}

/// How many claims and results each worker sends during this action, and how many watches all do.
fn calls(world: &mut World, action: impl FnOnce(&mut World)) -> (Vec<usize>, usize) {
    world.nodes.iter_mut().for_each(|node| node.statements.clear());
    action(world);
    let sent = |node: &Node| ["claim", "exchange", "settle"].map(|name| node.sent(name)).iter().sum();
    (world.nodes.iter().map(sent).collect(), world.nodes.iter().map(|node| node.sent("watch_busy_kinds")).sum())
}

#[test]
fn rare_transactions_notify() {
    assert_eq!(commit_jobs(&mut crew(3), 100, 60), 100);
}

#[test]
fn a_kind_becomes_busy_although_slow_commits_reach_only_25_a_second() {
    assert!(commit_jobs(&mut crew(3), 100, 40) <= 22);
}

#[test]
fn workers_claim_the_jobs_of_frequent_transactions_in_time_slices_and_rest_when_they_end() {
    let mut world = busy_crew(8);
    let notified = world.notified;
    let (claims, watches) = calls(&mut world, |world| assert_eq!(commit_jobs(world, 1_000, 5), 0));
    assert!(claims.iter().all(|slices| (31..=33).contains(slices)) && watches <= 52, "{claims:?}, {watches}");
    assert_eq!(world.notified, notified);
    world.run_until(world.time + ms(25));
    assert_eq!(world.starts.len(), 1_100);

    world.run_until(world.time + ms(4_000));
    assert_eq!(calls(&mut world, |world| world.run_until(world.time + ms(10_000))), (vec![0; 8], 0));
    assert!(world.commit_job("a"));
}

#[test]
fn the_next_worker_takes_the_time_slice_of_one_that_is_killed_frozen_or_stopped() {
    let ends: [fn(&mut World, usize); 3] = [World::kill, World::freeze, |world, node| _ = world.stop(node, ms(1_000))];
    for end in ends {
        let mut world = busy_crew(3);
        end(&mut world, 1);
        for nth in 1..=10 {
            assert_eq!(commit_jobs(&mut world, 1, 45), 0);
            assert_eq!(world.server.claims.len(), 100 + nth);
        }
    }
}

#[test]
fn a_new_worker_learns_of_a_kind_that_the_last_one_has_left_busy() {
    let mut world = busy_crew(1);
    world.run_until(world.time + ms(50));
    world.kill(0);
    world.add(config(16), vec![kind("a")]);
    world.run_until(world.time + ms(300));
    assert_eq!(commit_jobs(&mut world, 1, 25), 0);
    assert_eq!(world.starts.len(), 101);
}

#[test]
fn a_rare_kind_notifies_beside_a_busy_one() {
    let mut world = busy_crew(8);
    for _ in 0..5 {
        assert!(world.commit_job("b"));
        world.run_until(world.time + ms(2));
        assert!(world.server.live.values().all(|row| row.kind == "a" || row.run_count == 1));
        assert_eq!(commit_jobs(&mut world, 300, 5), 0);
    }
}

#[test]
fn a_kind_that_one_worker_of_many_serves_waits_for_one_time_slice() {
    let mut world = busy_crew(31);
    world.add(config(16), vec![kind("c")]);
    commit_jobs(&mut world, 400, 5);
    world.renew_busy_kinds(&["c"]);
    for _ in 0..20 {
        assert!(!world.commit_job("c"));
        commit_jobs(&mut world, 5, 5);
        assert!(world.server.live.values().all(|row| row.kind == "a" || row.run_count == 1));
    }
}

#[test]
fn a_busy_kind_costs_few_notifications_and_statements_while_all_workers_are_full() {
    let mut world = busy_crew(8);
    world.behave(|_, _| Behaviour::takes(ms(100_000)));
    commit_jobs(&mut world, 1_000, 5);
    let (claims, watches) = calls(&mut world, |world| assert!(commit_jobs(world, 1_000, 5) < 100));
    assert!(claims == [0; 8] && watches < 100, "{claims:?}, {watches}");
}

#[test]
fn a_silent_job_with_a_delay_starts_on_time() {
    for (workers, delay) in [1, 8].into_iter().flat_map(|it| [150, 700, 9_000].map(|delay| (it, ms(delay)))) {
        let mut world = busy_crew(workers);
        let due = world.time + delay;
        let job = world.server.enqueue_new(&NewJob { delay: delay.as_secs_f64(), ..new_job("a") }).id;
        assert!(!world.announce_with_commit("a", delay));
        world.run_until(due + ms(25));
        assert!(world.starts.iter().any(|(at, id)| id.job == job && *at >= due), "{workers} workers, {delay:?}");
    }
}

#[test]
fn a_silent_job_starts_soon_although_it_is_committed_after_the_silence() {
    for (workers, delay) in [(1, Duration::ZERO), (8, Duration::ZERO), (8, ms(1_000))] {
        let mut world = busy_crew(workers);
        world.enqueue_in_transaction("a", delay, ms(12_000));
        world.run_until(world.time + ms(11_990));
        assert!(!world.is_busy("a") && world.starts.len() == 100);
        world.run_until(world.time + ms(130));
        assert_eq!(world.starts.len(), 101, "{workers} workers, {delay:?}");
    }
}

#[test]
fn a_busy_kind_with_a_short_linger_costs_one_question_in_each_time_slice() {
    let mut world = World::new(1);
    world.add(config(16), vec![KindRule { batch: Some(Batch::up_to(10).linger(ms(1))), ..kind("a") }]);
    world.at(ms(1_000), |world| world.renew_busy_kinds(&["a"]));
    world.run_until(ms(2_000));
    assert!(world.nodes[0].sent("batch_due") < 60);
    assert_eq!(commit_jobs(&mut world, 1, 25), 0);
    assert_eq!(world.batches.len(), 1);
}

#[test]
fn a_watch_that_fails_stops_no_job() {
    let mut world = busy_crew(2);
    world.refuses = |it| it.name() == "watch_busy_kinds";
    commit_jobs(&mut world, 800, 5);
    world.run_until(world.time + ms(300));
    assert!(world.all_finished());
}

#[test]
fn a_result_waits_for_the_next_claim_unless_something_may_wait_for_it() {
    for (key, fails, expected) in [(None, false, 100..202), (Some("key"), false, 0..23), (None, true, 0..3)] {
        let mut world = busy_crew(32);
        world.run_until(world.time + ms(300));
        if fails {
            let end = || RunEnd::Failed { message: "no".into(), permanent: true };
            world.behave(move |_, _| Behaviour { end: end(), ..Behaviour::takes(ms(1)) });
        }
        let job = world.server.enqueue_new(&NewJob { dedup_key: key.map(str::to_owned), ..new_job("a") }).id;
        world.run_until(world.time + ms(300));
        let (row, _) = &world.server.finished[&job];
        assert!(expected.contains(&(row.ended - row.claimed).as_millis()), "{key:?}: {row:?}");
    }
}
