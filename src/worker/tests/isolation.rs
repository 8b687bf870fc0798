//! A suspected poison job has its worker to itself for its last attempt.

use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::job::batch::Batch;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

/// It is due after five seconds.
const SUSPECT: i64 = 1;

fn kinds() -> Vec<KindRule> {
    vec![KindRule { attempts: Some(3), lease: S(30), ..kind("a") }]
}

/// A suspect with so many failures, whose run takes this long, in a backlog of other jobs.
fn world(failures: i32, takes: Duration, others_take: Duration) -> World {
    let mut world = World::new(1);
    world.behave(move |_, id| Behaviour::takes(if id.job == SUSPECT { takes } else { others_take }));
    assert_eq!(world.enqueue("a", Priority::Normal, S(5)), SUSPECT);
    let row = world.server.live.get_mut(&SUSPECT).unwrap();
    (row.run_count, row.failures, row.losses) = (failures, failures, 2);
    world.enqueue_many("a", 2_000);
    world
}

fn has_started(world: &World) -> bool {
    world.starts.iter().any(|(_, id)| id.job == SUSPECT)
}

/// Adds a worker whose other slots are busy until long after it has claimed the suspect.
fn claim_beside_others(world: &mut World) {
    world.behave(|_, id| Behaviour::takes(if id.job == 2 { S(6) } else { S(1_000) }));
    world.add(config(3), kinds());
    world.run_until(S(10));
    assert!(world.claimed_by(0) == 3 && !has_started(world));
}

#[test]
fn nothing_runs_beside_it_and_the_worker_goes_on_afterwards() {
    let in_batches = vec![KindRule { batch: Some(Batch::up_to(3)), ..kinds().remove(0) }];
    for (fetch_ahead, kinds) in [(0, kinds()), (100, kinds()), (0, in_batches)] {
        let mut world = world(2, S(10), ms(73));
        world.add(Config { fetch_ahead, ..config(4) }, kinds);
        assert!(world.run_while(S(60), |world| !has_started(world)));
        let starts = world.starts.len();
        assert_eq!(world.claimed_by(0), 1);
        world.run_until(world.time + S(9));
        assert_eq!((world.claimed_by(0), world.starts.len()), (1, starts));
        world.run_until(world.time + S(2));
        assert!(world.claimed_by(0) >= 4);
        assert!(world.run_while(S(600), |world| !world.all_finished()));
    }
}

#[test]
fn before_its_last_attempt_a_suspect_runs_beside_other_jobs() {
    let mut world = world(1, S(10), ms(73));
    world.add(config(4), kinds());
    assert!(world.run_while(S(60), |world| !has_started(world)));
    let starts = world.starts.len();
    world.run_until(world.time + S(1));
    assert!(world.starts.len() > starts + 30);
}

#[test]
fn long_runs_keep_the_other_slots_idle_for_two_minutes_at_most() {
    let mut world = world(2, S(1_000), S(1_000));
    world.behave(|_, id| Behaviour::takes(if [SUSPECT, 2].contains(&id.job) { S(1_000) } else { ms(700) }));
    world.add(config(4), kinds());
    world.run_until(S(60));
    assert!(world.claimed_by(0) == 2 && !has_started(&world));
    world.run_until(S(120));
    assert!(world.claimed_by(0) == 2 && has_started(&world));
    let starts = world.starts.len();
    world.run_until(S(130));
    assert!(world.starts.len() > starts);
}

#[test]
fn a_crash_while_it_waits_is_no_failure_of_its_own() {
    let mut world = world(2, S(1), S(1));
    claim_beside_others(&mut world);
    world.kill(0);
    world.behave(|_, _| Behaviour::takes(ms(10)));
    world.add(config(3), kinds());
    assert!(world.run_while(S(600), |world| !world.all_finished()));
    let (row, end) = &world.server.finished[&SUSPECT];
    assert_eq!((row.failures, *end), (2, "completed"));
}

#[test]
fn a_cancel_or_a_shutdown_ends_its_wait() {
    let mut cancelled = world(2, S(1), S(1));
    claim_beside_others(&mut cancelled);
    cancelled.request_cancel(&[SUSPECT]);
    cancelled.run_until(S(15));
    assert_eq!((cancelled.server.finished[&SUSPECT].1, cancelled.claimed_by(0)), ("cancelled", 3));

    let mut stopped = world(2, S(1), S(1));
    claim_beside_others(&mut stopped);
    stopped.stop(0, S(60));
    assert_eq!((stopped.server.live[&SUSPECT].failures, stopped.claimed_by(0)), (2, 0));
    assert!(!has_started(&cancelled) && !has_started(&stopped));
}
