//! A worker's row in the table of live workers.

use super::contract::S;
use super::world::{Behaviour, Obstacle, World, config, kind, ms};
use crate::events::observer::Event;
use crate::job::limits::Limits;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

fn idle(poll_max: u64) -> World {
    let mut world = World::new(1);
    world.add(Config { poll_max: S(poll_max), ..config(1) }, vec![kind("a"), kind("b")]);
    world
}

#[test]
fn heartbeats_follow_a_long_poll_max_but_no_short_one() {
    for (poll_max, heartbeats) in [(5, 11..=22), (30, 11..=22), (300, 2..=2)] {
        let mut world = idle(poll_max);
        world.run_until(S(670));
        let sent = ["declare", "heartbeat"].map(|it| world.nodes[0].sent(it));
        assert!(sent[0] == 1 && heartbeats.contains(&sent[1]), "{poll_max}: {sent:?}");
        assert_eq!(world.server.late_heartbeats, 0);
    }
}

#[test]
fn a_worker_comes_back_when_an_expired_one_can_be_removed() {
    let mut world = idle(3_600);
    world.server.removal = S(45);
    world.run_until(S(200));
    let last = world.nodes[0].statements.iter().rfind(|(_, name)| *name == "heartbeat").unwrap().0;
    assert!((S(45)..S(51)).contains(&last), "{last:?}");
}

#[test]
fn a_worker_whose_row_is_gone_declares_again() {
    let mut world = idle(30);
    world.run_until(S(1));
    let before = std::mem::take(&mut world.server.workers);
    world.run_until(S(61));
    assert_eq!((before.len(), &before), (1, &world.server.workers));
}

#[test]
fn a_heartbeat_says_that_it_comes_after_an_outage() {
    let mut world = idle(30);
    world.run_until(S(1));
    world.take_server_away(S(70));
    world.run_until(S(200));
    assert_eq!(world.server.late_heartbeats, 1);
}

#[test]
fn after_a_long_outage_a_worker_declares_before_it_claims() {
    let mut world = idle(30);
    world.run_until(S(1));
    world.take_server_away(S(200));
    world.server.workers.clear();
    world.enqueue_many("a", 1);
    assert!(world.run_while(S(300), |world| world.server.claims.is_empty()));
    assert_eq!(world.server.workers.len(), 1);
}

#[test]
fn a_kind_whose_declaration_is_lost_waits_for_the_next_one_and_holds_up_no_other() {
    let mut world = World::new(1);
    world.add(config(4), vec![KindRule { limits: Limits::none().in_all(1), ..kind("a") }, kind("b")]);
    world.run_until(S(1));
    world.server.workers.clear();
    world.obstacle = Some(("declare", Obstacle::Lock));
    world.enqueue_many("a", 3);
    world.enqueue_many("b", 3);
    world.run_until(S(10));
    assert!(world.server.live.values().map(|row| (row.kind, row.run_count)).eq([("a", 0); 3]));

    world.obstacle = None;
    assert!(world.run_while(S(16), |world| !world.all_finished()));
    assert_eq!(world.nodes[0].events(|it| matches!(it, Event::Unclaimable { .. })), 0);
}

#[test]
fn a_worker_stays_until_its_last_run_has_ended() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(110)));
    world.enqueue_many("a", 1);
    world.add(config(1), vec![KindRule { blocking: true, ..kind("a") }]);
    world.run_until(S(1));
    world.tell(0, Input::Shutdown);
    world.run_until(S(100));
    assert!(world.nodes[0].sent("heartbeat") > 0 && world.server.workers.len() == 1);
    world.run_until(S(111));
    assert!(world.stopped(0).is_some() && world.server.workers.is_empty());
}

#[test]
fn a_worker_that_cannot_leave_stops_all_the_same() {
    for obstacle in [None, Some(Obstacle::Lock), Some(Obstacle::Error)] {
        let mut world = idle(30);
        world.run_until(S(1));
        (world.hung, world.obstacle) = (obstacle.is_none(), obstacle.map(|it| ("leave", it)));
        assert!(world.stop(0, S(1)).0 <= ms(150), "{obstacle:?}");
        assert_eq!(world.nodes[0].sent("leave"), 1);
    }
}
