//! Jobs that wait for a signal, which may come at any moment.

use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

/// A job that waits for a signal in its first run, and completes in the next one.
fn waiting(world: &mut World) -> i64 {
    world.behave(|_, run| {
        let pause = RunEnd::Paused { resume_in: S(3_600), note: Some("waits for signal: approved".into()) };
        let done = Behaviour::takes(ms(1));
        if run.run == 1 { Behaviour { end: pause, ..done } } else { done }
    });
    world.enqueue("a", Priority::Normal, Duration::ZERO)
}

/// A queue stores the signal, and asks for the job when that is committed.
fn signal(world: &mut World, job: i64, at: Duration) {
    world.at(at, move |world| _ = world.server.signalled.insert(job));
    world.at(at + Duration::from_micros(300), move |world| _ = world.server.wake(&[job]));
}

#[test]
fn no_signal_is_missed_whenever_it_comes() {
    // The pause is stored after some 2 ms.
    for micros in (0..5_000).step_by(50) {
        let mut world = World::new(1);
        world.add(config(1), vec![kind("a")]);
        world.run_until(S(1));
        let job = waiting(&mut world);
        signal(&mut world, job, S(1) + Duration::from_micros(micros));
        world.run_until(S(2));
        // In this test no queue notifies the worker, so it may find the job with its next look only.
        world.run_until(S(32));
        assert!(world.server.finished.contains_key(&job), "a signal after {micros} us");
    }
}

#[test]
fn a_job_goes_on_within_a_minute_if_the_worker_dies_that_should_wake_it() {
    let mut world = World::new(1);
    let node = world.add(config(1), vec![kind("a")]);
    world.run_until(S(1));
    let job = waiting(&mut world);
    world.run_while(S(2), |world| world.server.waiting.is_empty());
    world.server.signalled.insert(job);
    world.kill(node);
    world.add(config(1), vec![kind("a")]);
    world.run_until(S(60));
    assert!(world.server.finished.contains_key(&job));
}

#[test]
fn a_worker_that_stops_wakes_a_job_whose_row_is_locked_for_a_moment() {
    let mut world = World::new(1);
    let node = world.add(config(1), vec![kind("a")]);
    world.run_until(S(1));
    let job = waiting(&mut world);
    world.run_while(S(2), |world| world.server.waiting.is_empty());
    world.server.signalled.insert(job);
    world.hold_row(job);
    world.at(world.time + ms(500), |world| world.server.locked.clear());
    world.stop(node, S(2));
    assert!(world.server.live[&job].state == super::server::State::Ready);
}

#[test]
fn a_worker_that_stops_leaves_a_job_whose_row_stays_locked_to_another_one() {
    let mut world = World::new(1);
    let node = world.add(config(1), vec![kind("a")]);
    world.add(Config { poll_max: S(3_600), ..config(1) }, vec![kind("b")]);
    world.run_until(S(1));
    let job = waiting(&mut world);
    world.run_while(S(2), |world| world.server.waiting.is_empty());
    world.server.signalled.insert(job);
    world.hold_row(job);
    world.stop(node, S(4));
    world.server.locked.clear();
    world.run_until(world.time + S(2));
    assert!(world.server.live[&job].state == super::server::State::Ready);
}
