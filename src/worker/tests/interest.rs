//! Tests how workers announce the kinds that they listen for, so that no job has to wait.

use std::time::Duration;

use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::sql::notification;
use crate::sql::notify::ShowInterest;
use crate::worker::kinds::KindRule;
use crate::worker::tests::world::handlers::Behaviour;
use crate::worker::tests::world::mishaps::Mishap;
use crate::worker::{ConnectionId, Input};

use super::world::{World, config, kind, ms};

const S: fn(u64) -> Duration = Duration::from_secs;
const US: fn(u64) -> Duration = Duration::from_micros;

/// A world with one worker.
fn one(kinds: Vec<KindRule>) -> (World, usize) {
    let mut world = World::new(1);
    let node = world.add(config(4), kinds);
    (world, node)
}

/// The statements that begin each session of the watch connection.
fn introductions(world: &World, node: usize) -> Vec<&'static str> {
    let names = world.nodes[node].statements.iter().map(|(_, name)| *name);
    names.filter(|name| matches!(*name, "interest" | "listen")).collect()
}

#[test]
fn each_connection_announces_its_interest_before_it_listens() {
    let (mut world, node) = one(vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    assert_eq!((introductions(&world, node), world.interests(node)), (vec!["interest", "listen"], 2));
    world.cut(node, ConnectionId::Watch);
    assert_eq!(world.interests(node), 0, "the session has taken it along");
    world.run_until(S(3));
    assert_eq!(introductions(&world, node), ["interest", "listen", "interest", "listen"]);
    assert_eq!(world.interests(node), 2);
}

#[test]
fn a_worker_of_many_kinds_has_one_interest_and_hears_of_each_kind() {
    let names: Vec<&'static str> = (0..17).map(|nth| &*Box::leak(format!("kind {nth}").into_boxed_str())).collect();
    let (mut world, node) = one(names.iter().copied().map(kind).collect());
    world.run_until(S(1));
    assert_eq!(world.interests(node), 1);
    world.enqueue(names[16], Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(1) + ms(20), |world| !world.all_finished()));
}

#[test]
fn a_worker_that_does_not_listen_has_no_interest() {
    let mut world = World::new(1);
    world.deaf = true;
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(100));
    assert_eq!((introductions(&world, node), world.interests(node)), (vec![], 0));
}

/// The job comes at each moment of the connection's beginning.
#[test]
fn a_job_that_is_enqueued_while_a_worker_begins_to_listen_starts_at_once() {
    for (begun, lost) in [(Duration::ZERO, false), (S(10), true)] {
        for at in (0..600).map(|nth| begun + US(50 * nth)) {
            let (mut world, node) = one(vec![kind("a")]);
            if lost {
                world.run_until(begun);
                world.cut(node, ConnectionId::Watch);
            }
            world.run_until(at);
            world.enqueue("a", Priority::Normal, Duration::ZERO);
            // A worker connects again after a while.
            assert!(world.run_while(begun + ms(500), |world| !world.all_finished()), "enqueued at {at:?}");
        }
    }
}

#[test]
fn a_worker_whose_interest_is_refused_listens_anyway_and_announces_it_again() {
    let mut world = World::new(1);
    world.mishaps.add(0, ConnectionId::Watch, Mishap::Refused);
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(ms(300));
    assert_eq!((introductions(&world, node), world.interests(node)), (vec!["interest", "listen"], 0));
    world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    world.broadcast(&notification::encode(&["a"], Duration::ZERO));
    assert!(world.run_while(ms(320), |world| !world.all_finished()), "it hears what is told for others");
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(ms(900));
    assert!(!world.all_finished(), "nobody was told");
    assert!(world.run_while(ms(1_200), |world| !world.all_finished()), "it looks when its interest is known");
    assert_eq!((introductions(&world, node), world.interests(node)), (vec!["interest", "listen", "interest"], 1));
}

#[test]
fn an_interest_that_is_always_refused_delays_no_other_statement() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour { cooperative: true, ..Behaviour::takes(S(100_000)) });
    world.refuses = |it| it.is::<ShowInterest>();
    let node = world.add(config(4), vec![KindRule { lease: S(3), ..kind("a") }]);
    let id = world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(60));
    assert_eq!((world.handlers(node), world.entries("stale-recovered")), (1, 0), "its lease is renewed");
    assert!((55..=62).contains(&world.nodes[node].sent("interest")), "once a second");
    world.request_cancel(&[id]);
    assert!(world.run_while(S(66), |world| world.entries("cancelled") == 0));
}

#[test]
fn kinds_with_a_busy_lock_are_announced_again_soon_and_the_others_are_heard() {
    let mut world = World::new(1);
    world.contested = crate::sql::interest::of_worker("venturi", &["a"]).into_iter().collect();
    let node = world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    assert_eq!(
        (world.interests(node), introductions(&world, node)[..3].to_vec()),
        (1, vec!["interest", "listen", "interest"])
    );
    world.enqueue("b", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(1) + ms(20), |world| !world.all_finished()), "it hears of the other kind");
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(5));
    assert!(!world.all_finished(), "nobody was told");
    assert!((5..=12).contains(&world.nodes[node].sent("interest")), "more and more rarely");
    world.contested.clear();
    assert!(world.run_while(S(6) + ms(20), |world| !world.all_finished()), "it looks when its interest is known");
    assert_eq!(world.interests(node), 2);
}

/// A world with one worker. It has just sent the notification "v1;a;0", and no other worker is interested.
fn told_nobody() -> (World, usize) {
    let (mut world, node) = one(vec![kind("a")]);
    world.behave(|_, id| match (id.job, id.run) {
        (1, 1) => {
            Behaviour { end: RunEnd::Paused { resume_in: Duration::ZERO, note: None }, ..Behaviour::takes(ms(1)) }
        }
        _ => Behaviour::takes(S(1_000)),
    });
    world.run_until(S(1));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(2), |world| world.nodes[node].sent("notify") == 0));
    (world, node)
}

#[test]
fn a_notification_that_was_never_sent_is_not_taken_for_an_echo_later() {
    let (mut world, node) = told_nobody();
    world.run_until(S(2));
    assert_eq!(world.handlers(node), 1);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(2) + ms(20));
    assert_eq!(world.handlers(node), 2);
}

#[test]
fn a_notification_is_heard_although_an_equal_one_of_ours_was_never_sent() {
    let (mut world, node) = told_nobody();
    // At this moment the claim has been sent that follows the settlement. The reply that no notification was sent is
    // still on its way.
    world.run_until(world.time + US(300));
    world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    world.tell(node, Input::Notified("v1;a;0".into()));
    world.run_until(world.time + ms(20));
    assert_eq!(world.handlers(node), 2);
}

#[test]
fn a_job_that_is_pending_again_is_announced_only_if_another_worker_is_interested() {
    for (others, told) in [("b", 0), ("a", 1)] {
        let (mut world, node) = one(vec![kind("a")]);
        let other = world.add(config(1), vec![kind(others)]);
        world.behave(|_, id| {
            let end = RunEnd::Paused { resume_in: S(100 * u64::from(id.run == 1)), note: None };
            Behaviour { end, ..Behaviour::takes(ms(1)) }
        });
        world.run_until(S(1));
        world.freeze(other);
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        let before = world.notified;
        world.run_until(S(2));
        let notified = (world.nodes[node].sent("notify"), world.notified - before);
        assert_eq!(notified, (1, told), "{others}");
    }
}
