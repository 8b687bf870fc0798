//! A worker tells the others of the jobs that it leaves to them, whenever it stops and whatever its watch connection does.

use std::time::Duration;

use super::world::mishaps::Mishap;
use super::world::{Behaviour, World, config, kind, ms};
use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::worker::settings::Config;
use crate::worker::time_slices::LONG_TIME_SLICE;
use crate::worker::{ConnectionId, Input};

const S: fn(u64) -> Duration = Duration::from_secs;

fn never_polls() -> Config {
    Config { poll_max: S(3_600), ..config(1) }
}

/// Worker 0 runs a job that pauses after a second, and worker 1 is idle. Half of that second is over.
fn before_a_pause(resume_in: Duration) -> World {
    let mut world = World::new(1);
    world.behave(move |_, id| match id.run {
        1 => Behaviour { end: RunEnd::Paused { resume_in, note: None }, ..Behaviour::takes(S(1)) },
        _ => Behaviour::takes(ms(1)),
    });
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.add(never_polls(), vec![kind("a")]);
    world.run_until(ms(100));
    world.add(never_polls(), vec![kind("a")]);
    world.run_until(ms(500));
    world
}

#[test]
fn a_worker_without_a_watch_connection_announces_its_jobs_before_it_stops() {
    for (resume_in, stop_at) in [(0, 600), (300, 600), (300, 1_100)] {
        let mut world = before_a_pause(ms(resume_in));
        world.unreachable.insert(0);
        world.cut(0, ConnectionId::Watch);
        world.at(ms(stop_at), |world| world.tell(0, Input::Shutdown));
        world.run_until(ms(1_400) + LONG_TIME_SLICE);
        assert!(world.all_finished() && world.stopped(0).is_some(), "due in {resume_in} ms, stop at {stop_at} ms");
    }
}

#[test]
fn a_failed_notification_of_a_due_time_is_made_up_for() {
    for mishap in [Mishap::LostBefore, Mishap::Refused] {
        let mut world = before_a_pause(ms(300));
        world.mishaps.add(0, ConnectionId::Watch, mishap);
        world.at(ms(1_100), |world| world.tell(0, Input::Shutdown));
        world.run_until(S(2));
        assert!(world.nodes[0].sent("notify") > 1 && world.all_finished(), "{mishap:?}");
    }
}

#[test]
fn a_job_that_a_worker_promotes_as_it_stops_is_left_to_the_others() {
    for offset in 0..100 {
        let mut world = before_a_pause(ms(300));
        world.at(ms(1_300) + Duration::from_micros(200 * offset), |world| world.tell(0, Input::Shutdown));
        world.run_until(ms(1_400) + LONG_TIME_SLICE);
        assert!(world.all_finished(), "offset {offset}");
    }
}
