//! Tests when the outbox is open, and which worker empties it.

use super::world::{Behaviour, Node, World, claim_of, config, kind, ms};

fn crew(count: usize) -> World {
    let mut world = World::new(1);
    for _ in 0..count {
        world.add(config(16), vec![kind("a")]);
    }
    world.run_until(ms(1_000));
    world
}

/// Returns how many of the transactions have notified by themselves.
fn commit_jobs(world: &mut World, jobs: usize, pause: u64) -> usize {
    let mut notified = 0;
    for _ in 0..jobs {
        notified += usize::from(world.commit_job("a"));
        world.run_until(world.time + ms(pause));
    }
    notified
}

/// The relays and the claims by ID of each worker during this action.
fn rounds(world: &mut World, action: impl FnOnce(&mut World)) -> Vec<usize> {
    let sent = |node: &Node| node.sent("relay") + node.sent("claim_by_id") + node.sent("exchange_by_id");
    let before: Vec<usize> = world.nodes.iter().map(sent).collect();
    action(world);
    world.nodes.iter().zip(before).map(|(node, before)| sent(node) - before).collect()
}

#[test]
fn rare_transactions_notify_by_themselves() {
    assert_eq!(commit_jobs(&mut crew(3), 100, 60), 100);
}

#[test]
fn the_outbox_opens_although_slow_commits_reach_only_25_a_second() {
    assert!(commit_jobs(&mut crew(3), 100, 40) <= 22);
}

#[test]
fn workers_claim_the_jobs_of_frequent_transactions_in_time_slices_and_rest_when_they_end() {
    let mut world = crew(8);
    assert!(commit_jobs(&mut world, 100, 5) < 30);
    let notified = world.notified;
    let busy = rounds(&mut world, |world| assert_eq!(commit_jobs(world, 1_000, 5), 0));
    assert!(busy.iter().all(|slices| (31..=33).contains(slices)), "{busy:?}");
    assert_eq!(world.notified, notified);
    world.run_until(world.time + ms(25));
    assert_eq!(world.starts.len(), 1_100);

    world.run_until(world.time + ms(3_000));
    assert_eq!(rounds(&mut world, |world| world.run_until(world.time + ms(100_000))), [0; 8]);
    assert!(world.commit_job("a"));
}

#[test]
fn the_next_worker_takes_the_time_slice_of_one_that_is_killed_frozen_or_stopped() {
    let ends: [fn(&mut World, usize); 3] = [World::kill, World::freeze, |world, node| _ = world.stop(node, ms(1_000))];
    for end in ends {
        let mut world = crew(3);
        commit_jobs(&mut world, 100, 5);
        end(&mut world, 1);
        for nth in 1..=10 {
            assert_eq!(commit_jobs(&mut world, 1, 45), 0);
            assert_eq!(world.server.claims.len(), 100 + nth);
        }
    }
}

#[test]
fn a_new_worker_empties_the_outbox_that_the_last_one_has_left_open() {
    let mut world = crew(1);
    commit_jobs(&mut world, 100, 5);
    world.run_until(world.time + ms(50));
    world.kill(0);
    world.add(config(16), vec![kind("a")]);
    world.run_until(world.time + ms(300));
    assert_eq!(commit_jobs(&mut world, 1, 25), 0);
    assert_eq!(world.starts.len(), 101);
}

#[test]
fn a_kind_that_one_worker_of_many_serves_waits_for_one_time_slice() {
    let mut world = crew(31);
    world.add(config(16), vec![kind("b")]);
    commit_jobs(&mut world, 400, 5);
    for _ in 0..20 {
        assert!(!world.commit_job("b"));
        commit_jobs(&mut world, 5, 5);
        assert!(world.server.live.values().all(|row| row.kind == "a" || row.run_count == 1));
    }
}

#[test]
fn full_workers_keep_the_outbox_open_and_share_its_rounds() {
    let mut world = crew(8);
    world.behave(|_, _| Behaviour::takes(ms(100_000)));
    commit_jobs(&mut world, 1_000, 5);
    let busy = rounds(&mut world, |world| assert_eq!(commit_jobs(world, 1_000, 5), 0));
    assert!(busy.iter().sum::<usize>() < 300, "{busy:?}");
}

#[test]
fn an_outbox_that_fails_stops_no_job() {
    let mut world = crew(2);
    commit_jobs(&mut world, 100, 5);
    world.refuses =
        |it| it.name() == "relay" || claim_of(it).and_then(|it| it.by_id.as_ref()).is_some_and(|it| it.empties_outbox);
    commit_jobs(&mut world, 400, 5);
    world.run_until(ms(31_000));
    assert!(world.all_finished());
}
