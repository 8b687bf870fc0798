//! Tests which worker sends the notifications of frequent transactions, and when.

use super::world::{World, config, kind, ms};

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

/// The rounds of each worker during this action.
fn rounds(world: &mut World, action: impl FnOnce(&mut World)) -> Vec<usize> {
    let before: Vec<usize> = world.nodes.iter().map(|node| node.sent("relay")).collect();
    action(world);
    world.nodes.iter().zip(before).map(|(node, before)| node.sent("relay") - before).collect()
}

#[test]
fn rare_transactions_notify_by_themselves() {
    let rounds = rounds(&mut crew(3), |world| assert_eq!(commit_jobs(world, 100, 30), 100));
    assert_eq!(rounds, [0; 3]);
}

#[test]
fn one_worker_notifies_for_frequent_transactions_and_rests_when_they_end() {
    let mut world = crew(8);
    assert!(commit_jobs(&mut world, 100, 5) < 30);
    let mut busy = rounds(&mut world, |world| assert_eq!(commit_jobs(world, 1_000, 5), 0));
    busy.retain(|rounds| *rounds > 0);
    assert!(matches!(busy[..], [200..=250]), "{busy:?}");
    world.run_until(world.time + ms(25));
    assert_eq!(world.starts.len(), 1_100);

    world.run_until(world.time + ms(3_000));
    assert_eq!(rounds(&mut world, |world| world.run_until(world.time + ms(100_000))), [0; 8]);
    assert!(world.commit_job("a"));
}

#[test]
fn another_worker_takes_over_from_a_relay_that_is_killed_frozen_or_stopped() {
    let ends: [fn(&mut World, usize); 3] = [World::kill, World::freeze, |world, node| _ = world.stop(node, ms(1_000))];
    for end in ends {
        let mut world = crew(3);
        commit_jobs(&mut world, 100, 5);
        let busy = rounds(&mut world, |world| _ = commit_jobs(world, 10, 30));
        end(&mut world, busy.iter().position(|rounds| *rounds > 0).unwrap());
        assert_eq!(commit_jobs(&mut world, 1, 250), 0);
        assert_eq!(world.starts.len(), 111);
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
