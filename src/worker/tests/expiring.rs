//! Jobs that have to start within a time.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::submit::NewJob;
use crate::worker::kinds::KindRule;

const S: fn(u64) -> Duration = Duration::from_secs;

impl World {
    /// A job that has to start within ten seconds after it is due.
    fn enqueue_urgent(&mut self, delay: f64) -> i64 {
        self.server.enqueue_new(&NewJob { delay, start_within: Some(10.0), ..new_job("a") }).id
    }

    fn expired(&self, node: usize) -> usize {
        self.nodes[node].events(|event| matches!(event, Event::Expired { .. }))
    }
}

#[test]
fn a_job_that_was_not_started_in_time_is_cancelled_and_never_starts() {
    let mut world = World::new(1);
    let (late, delayed) = (world.enqueue_urgent(0.0), world.enqueue_urgent(15.0));
    world.run_until(S(20));
    let in_time = world.enqueue_urgent(0.0);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(30));
    let how = |id: i64| world.server.finished[&id].1;
    assert_eq!((how(late), how(delayed), how(in_time)), ("cancelled", "completed", "completed"));
    assert_eq!((world.starts.len(), world.expired(node)), (2, 1));
    let (_, report) = world.stop(node, S(5));
    assert_eq!((report.settled, report.expired), (2, 1), "{report:?}");
}

#[test]
fn a_job_that_has_started_in_time_is_retried_however_late() {
    let mut world = World::new(1);
    world.behave(|_, id| match id.run {
        1 => Behaviour { end: RunEnd::Failed { message: "no".into(), permanent: false }, ..Behaviour::takes(S(60)) },
        2 => Behaviour { end: RunEnd::Paused { resume_in: S(60), note: None }, ..Behaviour::takes(ms(1)) },
        _ => Behaviour::takes(ms(1)),
    });
    let id = world.enqueue_urgent(0.0);
    world.add(config(2), vec![kind("a")]);
    world.run_until(S(200));
    assert_eq!((world.server.finished[&id].1, world.starts.len()), ("completed", 3));
}

#[test]
fn a_run_that_ended_before_its_handler_began_does_not_count_as_a_start() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour { waits: S(3_600), ..Behaviour::takes(ms(1)) });
    let id = world.enqueue_urgent(0.0);
    let node = world.add(config(2), vec![KindRule { blocking: true, ..kind("a") }]);
    world.run_until(S(5));
    let (_, report) = world.stop(node, S(60));
    assert_eq!((report.released, world.starts.len()), (1, 0), "{report:?}");
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(world.time + S(5));
    assert_eq!((world.server.finished[&id].1, world.expired(node)), ("cancelled", 1));
}

#[test]
fn a_job_whose_worker_dies_before_it_has_cancelled_it_still_never_starts() {
    let mut world = World::new(1);
    let id = world.enqueue_urgent(0.0);
    world.run_until(S(20));
    let rules = || vec![KindRule { lease: S(5), ..kind("a") }];
    let node = world.add(config(2), rules());
    assert!(world.run_while(S(30), |world| world.server.claims.is_empty()));
    world.kill(node);
    world.add(config(2), rules());
    world.run_until(S(120));
    assert_eq!((world.server.finished[&id].1, world.starts.len()), ("cancelled", 0));
    assert_eq!(world.entries("stale-recovered"), 1);
}

#[test]
fn jobs_that_have_expired_take_no_slots_from_others() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(3_600)));
    world.server.enqueue("a", crate::job::task::Priority::High, Duration::ZERO);
    (0..1_000).for_each(|_| _ = world.enqueue_urgent(0.0));
    world.run_until(S(20));
    let last = world.enqueue_urgent(0.0);
    let node = world.add(config(2), vec![kind("a")]);
    assert!(world.run_while(S(25), |world| world.starts.len() < 2), "{} expired", world.expired(node));
    assert_eq!((world.starts[1].1.job, world.expired(node)), (last, 1_000));
}

#[test]
fn jobs_that_have_expired_do_not_use_up_the_share_of_their_kind() {
    let capped = || KindRule { cap: Some(1), ..kind("a") };
    for lane in [None, Some("x")] {
        let cases = [
            ("capped", "a", [capped(), kind("b")]),
            ("renamed", "a", [KindRule { formerly: &["former"], ..capped() }, kind("b")]),
            ("renamed", "former", [KindRule { formerly: &["former"], ..capped() }, kind("b")]),
            ("reserved", "a", [KindRule { reserved: 1, ..kind("a") }, KindRule { reserved: 3, ..kind("b") }]),
        ];
        for (case, name, rules) in cases {
            let mut world = World::new(1);
            let job = |start_within| NewJob { start_within, lane: lane.map(str::to_owned), ..new_job(name) };
            (0..10).for_each(|_| _ = world.server.enqueue_new(&job(Some(1.0))));
            world.server.enqueue_new(&job(None));
            world.run_until(S(20));
            let node = world.add(config(4), rules.into());
            world.run_until(S(20) + ms(500));
            assert_eq!((world.expired(node), world.starts.len()), (10, 1), "{case} {name} {lane:?}");
        }
    }
}
