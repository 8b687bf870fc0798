//! A kind that was renamed while jobs with its old name were pending.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

fn renamed() -> KindRule {
    KindRule { formerly: &["old", "older"], ..kind("new") }
}

/// The kinds of the claimed jobs, in the order of their claims.
fn claimed(world: &World) -> Vec<&'static str> {
    let rows = &world.server.finished;
    world.server.claims.iter().map(|(_, id, ..)| rows[&id.job].0.kind).collect()
}

#[test]
fn jobs_with_a_former_name_run_as_all_others_and_events_say_the_new_name() {
    let mut world = World::new(1);
    let node = world.add(config(4), vec![renamed(), kind("other")]);
    world.run_until(S(1));
    for (name, delay) in [("old", S(0)), ("new", S(0)), ("older", S(0)), ("old", S(2))] {
        world.enqueue(name, Priority::Normal, delay);
        world.run_until(world.time + ms(20));
    }
    assert_eq!(claimed(&world), ["old", "new", "older"], "each is claimed at once");
    assert!(world.run_while(S(4), |world| !world.all_finished()), "a delayed one is made ready in its time");
    let started = |event: &Event| matches!(event, Event::Started { kind: "new", .. });
    assert_eq!(world.nodes[node].events(started), 4);
    world.assert_sound();
}

#[test]
fn a_cap_counts_the_jobs_of_all_names_and_starts_them_by_age() {
    for concurrency in [1, 3, 8] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(ms(10)));
        for name in ["new", "old", "older", "free"] {
            world.enqueue_many(name, 60);
        }
        world.add(config(concurrency), vec![KindRule { cap: Some(2), ..renamed() }, kind("free")]);
        // The world checks at each start that no cap is exceeded.
        assert!(world.run_while(S(10), |world| !world.all_finished()), "{concurrency}");
        let mut order = claimed(&world);
        order.retain(|name| *name != "free");
        order.dedup();
        assert_eq!(order, ["new", "old", "older"], "{concurrency}");
        world.assert_sound();
    }
}

/// The idle kind leaves slots free, so no claim is full.
#[test]
fn a_backlog_under_one_name_of_a_capped_kind_holds_up_no_urgent_job_under_another() {
    let pairs =
        [("new", "old"), ("new", "older"), ("old", "new"), ("old", "older"), ("older", "new"), ("older", "old")];
    for (backlog, late) in pairs {
        for (cap, has_lanes) in [(1, false), (2, false), (1, true), (2, true)] {
            let mut world = World::new(1);
            world.behave(|_, _| Behaviour::takes(ms(400)));
            let job = |name, lane: usize| NewJob { lane: has_lanes.then(|| lane.to_string()), ..new_job(name) };
            for nth in 0..200 {
                world.server.enqueue_new(&job(backlog, nth % 4));
            }
            world.add(config(4), vec![KindRule { cap: Some(cap), ..renamed() }, kind("idle")]);
            world.run_until(S(4));
            let id = world.server.enqueue_new(&NewJob { priority: Priority::High, ..job(late, 4) }).id;
            world.announce(late, Duration::ZERO);
            let has_run = world.run_while(S(6), |world| !world.server.finished.contains_key(&id));
            assert!(has_run, "{late} waits behind {backlog}, with a cap of {cap} and lanes: {has_lanes}");
        }
    }
}

#[test]
fn an_idle_worker_with_a_cap_finds_a_job_under_each_name_without_a_poll() {
    let mut world = World::new(1);
    let node = world.add(config(4), vec![KindRule { cap: Some(1), ..renamed() }]);
    world.run_until(S(5));
    let before = world.nodes[node].statements.len();
    world.run_until(S(25));
    assert!(world.nodes[node].statements.len() - before < 10, "it rests");
    for name in ["older", "new", "old", "new", "older", "old"] {
        world.enqueue(name, Priority::Normal, Duration::ZERO);
        assert!(world.run_while(world.time + ms(20), |world| !world.all_finished()), "{name}");
    }
}

#[test]
fn a_worker_that_knows_only_the_old_name_is_told_that_a_job_is_pending_again() {
    for (others, told) in [("old", 1), ("foreign", 0)] {
        let mut world = World::new(1);
        world.behave(|_, id| {
            let end = RunEnd::Paused { resume_in: S(100 * u64::from(id.run == 1)), note: None };
            Behaviour { end, ..Behaviour::takes(ms(1)) }
        });
        world.add(config(1), vec![renamed()]);
        let other = world.add(config(1), vec![kind(others)]);
        world.run_until(S(1));
        world.freeze(other);
        world.enqueue("old", Priority::Normal, Duration::ZERO);
        let before = world.notified;
        world.run_until(S(2));
        assert_eq!(world.notified - before, told, "{others}");
    }
}

#[test]
fn a_refused_job_of_a_capped_kind_is_found_under_its_name() {
    let mut world = World::new(1);
    let jobs: Vec<i64> = ["new", "old", "older"].map(|name| world.server.enqueue(name, Priority::Normal, S(0))).into();
    world.server.unreadable = [jobs[1]].into();
    let node = world.add(config(4), vec![KindRule { cap: Some(2), ..renamed() }]);
    world.run_until(S(5));
    assert_eq!(world.server.finished.keys().copied().collect::<Vec<_>>(), [jobs[0], jobs[2]]);
    let blamed = world.nodes[node].events.iter().filter_map(|event| match event {
        Event::Unclaimable { job, .. } => Some(job.get()),
        _ => None,
    });
    assert!(blamed.into_iter().all(|job| job == jobs[1]));
}

#[test]
fn a_kind_with_several_names_takes_no_slot_that_is_reserved_for_another() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(100)));
    for name in ["new", "old", "older"] {
        world.enqueue_many(name, 3);
    }
    world.add(
        Config { priority_ratio: None, ..config(2) },
        [renamed(), kind("other")].map(|rule| KindRule { reserved: 1, ..rule }).into(),
    );
    world.run_until(S(1));
    assert_eq!(world.server.claims.len(), 1);
}

#[test]
fn workers_that_start_few_jobs_give_low_its_share_of_a_cap_together() {
    let low_starts = |seed| {
        let mut world = World::new(seed);
        world.behave(|_, _| Behaviour::takes(S(1)));
        (0..60)
            .for_each(|nth| _ = world.enqueue("a", [Priority::High, Priority::Normal, Priority::Low][nth % 3], S(0)));
        world.add(config(8), vec![KindRule { cap: Some(1), ..kind("a") }, kind("idle")]);
        world.run_until(S(10));
        world.server.finished.values().filter(|it| it.0.priority == Priority::Low).count()
    };
    let low: usize = (0..100).map(low_starts).sum();
    assert!((30..=80).contains(&low), "{low} of 900");
}

#[test]
fn a_locked_job_lets_a_worker_rest_whose_names_share_a_cap() {
    for name in ["new", "old", "other"] {
        let mut world = World::new(1);
        let job = world.server.enqueue(name, Priority::Normal, S(0));
        world.server.locked.insert(job);
        let node = world.add(config(4), vec![KindRule { cap: Some(1), ..renamed() }, kind("other")]);
        world.run_until(S(5));
        let before = world.nodes[node].statements.len();
        world.run_until(S(10));
        let sent = world.nodes[node].statements.len() - before;
        assert!(sent <= 50, "{name}: {sent} statements");
        world.server.locked.clear();
        assert!(world.run_while(S(12), |world| !world.all_finished()), "{name}");
    }
}

mod slow {
    use super::*;

    /// Two kinds end their jobs alternately. Without the idle one, each claim is full.
    #[test]
    fn each_capped_kind_shares_its_starts_among_priorities_under_any_name() {
        let tiers = [Priority::High, Priority::Normal, Priority::Low];
        for (name, has_idle) in [("plain", false), ("plain", true), ("new", false), ("old", false), ("older", true)] {
            let mut world = World::new(1);
            world.behave(|_, _| Behaviour::takes(ms(600)));
            let first = if name == "plain" { kind(name) } else { renamed() };
            let capped = [first, kind("second")].map(|rule| KindRule { cap: Some(1), ..rule });
            world.add(config(8), capped.into_iter().chain(has_idle.then(|| kind("idle"))).collect());
            for name in [name, "second"] {
                (0..1_500).for_each(|nth| _ = world.enqueue(name, tiers[nth % 3], Duration::ZERO));
                world.run_until(world.time + ms(300));
            }
            world.run_until(S(310));
            for of in [name, "second"] {
                let rows = || world.server.finished.values().map(|it| &it.0).filter(|row| row.kind == of);
                let shares = tiers.map(|tier| 100 * rows().filter(|row| row.priority == tier).count() / rows().count());
                assert!(matches!(shares, [69..=80, 14..=23, 3..=9]), "{name}, {has_idle}: {of} has {shares:?}");
            }
        }
    }
}
