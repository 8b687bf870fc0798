//! The server forgets its last commits, and gives out the same IDs again.

use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::connection::pooler::Route;
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::backoff::Backoff;
use crate::job::task::Priority;
use crate::schema::setup::{Cause, Problem};
use crate::worker::kinds::KindRule;
use crate::worker::status::HealthStatus;

const S: fn(u64) -> Duration = Duration::from_secs;

/// Jobs of the kind "a" complete after a second, and those of "b" are dead after three.
fn world_with_worker(route: Route) -> World {
    let mut world = World::new(1);
    world.route = route;
    world.watch_closely();
    world.behave(|kind, _| match kind {
        "a" => Behaviour::takes(S(1)),
        _ => Behaviour { end: RunEnd::Failed { message: "no".into(), permanent: true }, ..Behaviour::takes(S(3)) },
    });
    world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    world
}

#[test]
fn a_worker_keeps_its_slots_when_its_claims_are_lost_and_their_handlers_end_in_the_outage() {
    let mut world = world_with_worker(Route::Direct);
    world.enqueue_many("a", 8);
    let snapshot = world.server.snapshot();
    world.run_until(ms(1_500));
    world.crash_back_to(snapshot, S(2));
    world.run_until(S(15));
    assert!(world.all_finished() && world.has_all_slots(0));
    assert_eq!(world.starts.len(), 12);
}

#[test]
fn a_job_with_a_reused_id_gets_its_own_result() {
    for away in [ms(10), S(2)] {
        let mut world = world_with_worker(Route::Direct);
        let snapshot = world.server.snapshot();
        let lost = world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.run_until(ms(1_500));
        world.crash_back_to(snapshot, away);
        let new = world.enqueue("b", Priority::Normal, Duration::ZERO);
        world.run_until(S(15));
        assert_eq!((new, world.server.finished[&new].1), (lost, "dead"));
        assert!(world.has_all_slots(0));
    }
}

#[test]
fn a_job_with_a_reused_id_gets_its_own_result_when_a_pooler_hides_the_failover() {
    let mut world = world_with_worker(Route::Pooler);
    let snapshot = world.server.snapshot();
    // After a full claim, the exchange that carries the results also claims.
    world.enqueue_many("a", 4);
    assert!(world.run_while(S(60), |world| world.starts.is_empty()));
    world.lose_commits_since(snapshot);
    world.enqueue_many("b", 4);
    world.run_until(world.time + S(5));
    assert_eq!((world.entries("dead"), world.server.journal.len()), (4, 4));
    assert!(world.has_all_slots(0));
}

/// No other worker is there to recover it.
#[test]
fn an_idle_worker_runs_a_job_again_whose_result_was_lost() {
    for (route, within) in [(Route::Direct, S(5)), (Route::Pooler, S(35))] {
        let mut world = world_with_worker(route);
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        assert!(world.run_while(S(60), |world| world.starts.is_empty()));
        let snapshot = world.server.snapshot();
        world.run_until(world.time + S(2));
        match route {
            Route::Direct => world.crash_back_to(snapshot, S(1)),
            _ => world.lose_commits_since(snapshot),
        }
        assert!(world.run_while(world.time + within, |world| !world.all_finished()), "{route:?}");
        assert_eq!(world.entries("retried") + world.entries("stale-recovered"), 0);
    }
}

#[test]
fn another_worker_takes_a_job_whose_id_is_still_in_use_in_the_first() {
    let mut world = World::new(1);
    world.behave(|kind, _| Behaviour::takes(if kind == "slow" { S(600) } else { ms(1) }));
    let threads = || vec![KindRule { blocking: true, ..kind("slow") }, kind("a")];
    world.add(config(4), threads());
    world.run_until(S(1));
    let snapshot = world.server.snapshot();
    world.enqueue("slow", Priority::Normal, Duration::ZERO);
    world.run_until(S(2));
    world.add(config(4), threads());
    world.run_until(S(3));
    world.crash_back_to(snapshot, ms(10));
    world.run_until(S(8));
    for _ in 0..3 {
        let job = world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.run_until(world.time + S(1));
        assert!(world.server.finished.contains_key(&job));
    }
}

/// A hung run is the only one whose job a worker may claim again.
#[test]
fn a_claim_with_the_numbers_of_a_hung_run_is_released_and_costs_no_slot() {
    let mut world = World::new(1);
    world.behave(|kind, _| Behaviour::takes(if kind == "slow" { S(100) } else { ms(1) }));
    let backoff = Backoff::delays([S(600)]);
    let hangs = KindRule { blocking: true, timeout: Some(S(1)), attempts: Some(2), backoff, ..kind("slow") };
    world.add(config(4), vec![hangs, kind("a")]);
    world.nodes[0].retries_beside_threads = true;
    world.run_until(S(1));
    let snapshot = world.server.snapshot();
    world.enqueue("slow", Priority::Normal, Duration::ZERO);
    world.run_until(S(5));
    world.crash_back_to(snapshot, ms(10));
    let job = world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(10));
    assert_eq!((world.server.finished[&job].1, world.entries("released")), ("completed", 1));
    world.run_until(S(110));
    assert!(world.has_all_slots(0));
}

#[test]
fn a_worker_whose_declaration_was_lost_declares_its_kinds_again_at_once() {
    let mut world = World::new(1);
    let snapshot = world.server.snapshot();
    world.add(config(1), vec![kind("a")]);
    world.run_until(S(1));
    world.crash_back_to(snapshot, ms(10));
    world.run_until(S(2));
    assert_eq!(world.server.workers.len(), 1);
}

#[test]
fn a_worker_that_has_miscounted_its_slots_says_so_once_and_is_stuck() {
    let mut world = world_with_worker(Route::Direct);
    world.audit = None;
    let defects = |world: &World| world.nodes[0].events(|event| matches!(event, Event::Defect { .. }));
    assert!(!world.nodes[0].engine.as_ref().unwrap().is_stuck());
    world.nodes[0].engine.as_mut().unwrap().leak_slot();
    world.run_until(S(120));
    assert!(world.nodes[0].engine.as_ref().unwrap().is_stuck());
    assert_eq!(defects(&world), 1);
}

#[test]
fn a_worker_claims_nothing_while_the_database_needs_a_repair_and_keeps_its_running_jobs() {
    // After a move, the worker connects again. A setting can also change on an open connection.
    for (reconnects, noticed_within) in [(true, S(1)), (false, S(61))] {
        let mut world = World::new(1);
        world.behave(|_, id| Behaviour::takes(if id.job == 1 { S(200) } else { ms(1) }));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.add(config(2), vec![KindRule { lease: S(9), ..kind("a") }]);
        world.run_until(S(1));
        world.server.problems = vec![Problem { cause: Cause::SequenceBehind, evidence: "it is behind".to_owned() }];
        if reconnects {
            world.cut_all();
        }
        world.run_until(S(1) + noticed_within);
        let (waits, renewals) = (world.enqueue("a", Priority::Normal, Duration::ZERO), world.nodes[0].sent("renew"));
        world.run_until(S(100));
        let names_repair = |event: &Event| event.to_string().contains(".repair()");
        assert!(world.nodes[0].events(names_repair) > 0 && world.nodes[0].sent("renew") > renewals + 5);
        assert_eq!(world.nodes[0].engine.as_ref().unwrap().status(), HealthStatus::Disconnected);
        assert_eq!(world.starts.len(), 1);
        world.server.problems.clear();
        world.run_until(S(106));
        assert!(world.server.finished.contains_key(&waits));
    }
}
