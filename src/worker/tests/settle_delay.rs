//! Short runs that were claimed together, and when their results are sent.

use std::time::Duration;

use super::world::*;
use crate::job::task::Priority;
use crate::worker::{Config, Input};

/// The longest delay. It is a quarter of the 400 us that a statement takes here.
const LONGEST: Duration = Duration::from_micros(100);

fn us(n: u64) -> Duration {
    Duration::from_micros(n)
}

/// An idle worker finds this many jobs, and has capacity for all. `takes` has the time of each,
/// with numbers from one on.
fn burst(jobs: usize, takes: impl Fn(u64) -> Duration + 'static) -> (World, usize) {
    let mut world = World::new(1);
    world.behave(move |_, id| Behaviour::takes(takes(id.job.unsigned_abs())));
    let node = world.add(config(16), vec![kind("a")]);
    world.run_until(ms(500));
    arrive(&mut world, jobs);
    assert!(world.run_while(ms(600), |world| world.starts.is_empty()));
    (world, node)
}

/// Enqueues this many jobs, and sends one notification.
fn arrive(world: &mut World, jobs: usize) {
    for _ in 1..jobs {
        world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    }
    world.enqueue_many("a", 1);
}

/// When the exchanges after the first claim were sent, counted from its reply.
fn exchanges(world: &World, node: usize) -> Vec<Duration> {
    let (claimed, _) = world.starts.first().expect("a run");
    let sent = world.nodes[node].statements.iter().filter(|(_, name)| *name == "exchange" || *name == "settle");
    sent.map(|(at, _)| *at - *claimed).collect()
}

#[test]
fn short_runs_that_were_claimed_together_are_settled_together() {
    let (mut world, node) = burst(4, |job| us(20 * job));
    world.run_until(ms(700));
    assert!(world.all_finished());
    assert_eq!(exchanges(&world, node), [us(80)]);
}

#[test]
fn the_result_of_a_single_run_is_sent_at_once() {
    let (mut world, node) = burst(1, |_| us(20));
    world.run_until(ms(700));
    assert_eq!(exchanges(&world, node), [us(20)]);
}

#[test]
fn a_long_run_delays_the_results_of_short_ones_by_a_quarter_of_the_claims_time() {
    let (mut world, node) = burst(4, |job| if job == 4 { ms(40) } else { us(20) });
    world.run_until(ms(700));
    assert!(world.all_finished());
    assert_eq!(exchanges(&world, node), [LONGEST, ms(40)]);
}

#[test]
fn a_result_that_comes_after_the_delay_is_sent_at_once() {
    let (mut world, node) = burst(4, |job| ms(5 * job));
    world.run_until(ms(700));
    assert!(world.all_finished());
    assert_eq!(exchanges(&world, node), (1..=4).map(|nth| ms(5 * nth)).collect::<Vec<_>>());
}

#[test]
fn the_result_of_an_earlier_claim_does_not_wait_for_the_runs_of_a_later_one() {
    // The others are claimed a moment before the first one ends.
    let (mut world, node) = burst(1, |job| if job == 1 { us(20_050) } else { ms(40) });
    let started = world.time;
    world.at(started + us(19_200), |world| arrive(world, 3));
    world.run_until(started + us(20_010));
    assert_eq!(world.starts.len(), 4, "{:?}", world.nodes[node].statements);
    world.run_until(started + ms(30));
    assert_eq!(exchanges(&world, node), [us(20_050)]);
}

#[test]
fn short_runs_that_were_split_into_two_groups_join_again() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(us(if id.job == 3 { 200 } else { 20 })));
    world.enqueue_many("a", 400);
    let node = world.add(Config { priority_ratio: None, ..config(4) }, vec![kind("a")]);
    world.run_until(ms(700));
    assert!(world.all_finished());
    let sent = exchanges(&world, node).len();
    assert!(sent <= 102, "{sent}");
}

#[test]
fn a_stopping_worker_delays_no_result() {
    let (mut world, node) = burst(4, |job| if job == 4 { ms(40) } else { us(20) });
    let started = world.time;
    world.at(started + us(50), move |world| world.tell(node, Input::Shutdown));
    world.run_until(started + ms(10));
    assert_eq!(exchanges(&world, node), [us(50)]);
}
