//! Notifications that come faster than a worker claims.

use std::time::Duration;

use super::world::*;
use crate::job::task::Priority;

/// Enqueues 500 jobs at these distances, from the first second on. Returns how long each has waited.
fn waits(gap: Duration) -> (World, Vec<Duration>) {
    let mut world = World::new(1);
    world.latency = ms(1);
    world.behave(|_, _| Behaviour::takes(Duration::from_micros(50)));
    world.add(config(16), vec![kind("a")]);
    let times = Vec::from_iter((0..500).map(|nth| ms(1_000) + gap * nth));
    for at in &times {
        world.at(*at, |world| _ = world.enqueue("a", Priority::Normal, Duration::ZERO));
    }
    world.run_until(ms(1_100) + gap * 500);
    assert!(world.all_finished());
    let waits = world.starts.iter().zip(times).map(|((started, _), enqueued)| *started - enqueued).collect();
    (world, waits)
}

#[test]
fn the_jobs_of_a_few_milliseconds_share_a_claim_and_a_settlement() {
    let (world, waits) = waits(Duration::from_micros(700));
    assert!(world.nodes[0].sent_for_jobs() < 100, "{:?}", world.nodes[0].statements);
    assert!(waits.iter().all(|wait| *wait < ms(8)), "{waits:?}");
    assert!(waits[0] < ms(2));
}

#[test]
fn the_first_job_after_a_stream_starts_at_once() {
    let (mut world, _) = waits(Duration::from_micros(700));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(world.time + ms(2));
    assert_eq!(world.starts.len(), 501);
}

#[test]
fn jobs_that_come_one_after_the_other_wait_for_no_pause() {
    let (_, waits) = waits(ms(4));
    assert!(waits.iter().all(|wait| *wait < ms(2)), "{waits:?}");
}
