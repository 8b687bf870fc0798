//! Slots that a worker keeps free for a kind.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::error::ErrorKind;
use crate::handler::report::RunEnd;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;

const S: fn(u64) -> Duration = Duration::from_secs;

fn receipts() -> KindRule {
    KindRule { reserved: 2, ..kind("receipt") }
}

fn running(world: &World, kind: &str) -> usize {
    world.server.running_in(kind, None)
}

#[test]
fn many_charges_do_not_hold_up_a_receipt() {
    for limits in [Limits::none(), Limits::none().in_all(50)] {
        let mut world = World::new(1);
        world.behave(|kind, _| Behaviour::takes(if kind == "charge" { ms(500) } else { ms(5) }));
        let node = world.add(config(8), vec![KindRule { limits, ..kind("charge") }, receipts()]);
        world.run_until(S(1));
        world.enqueue_many("charge", 700);
        world.run_until(S(3));
        assert_eq!(running(&world, "charge"), 6, "two slots are kept free");
        let before = world.nodes[node].sent_for_jobs();
        world.run_until(S(13));
        let sent = world.nodes[node].sent_for_jobs() - before;
        assert!(
            sent < 100,
            "free slots are no reason to ask again and again: {sent} statements for 20 rounds of charges"
        );
        for nth in 0..20 {
            world.enqueue("receipt", Priority::Low, Duration::ZERO);
            let end = world.time + ms(50);
            assert!(world.run_while(end, |world| running(world, "receipt") == 0), "receipt {nth} starts at once");
            world.run_until(end + ms(37));
        }
        assert!(running(&world, "charge") >= 5);
    }
}

#[test]
fn reserved_slots_find_jobs_with_lanes_and_limits() {
    let limited = |limits| KindRule { limits, ..receipts() };
    for rule in [receipts(), limited(Limits::none().in_all(5)), limited(Limits::none().per_lane(1))] {
        let mut world = World::new(1);
        world.behave(|kind, _| Behaviour::takes(if kind == "charge" { S(2) } else { ms(10) }));
        world.enqueue_many("charge", 2_000);
        let in_lane = |lane: &str| NewJob { lane: Some(lane.to_owned()), ..new_job("receipt") };
        (0..40).for_each(|nth| _ = world.server.enqueue_new(&in_lane(&nth.to_string())));
        world.add(config(8), vec![kind("charge"), rule]);
        let left = |world: &World| world.server.live.values().filter(|row| row.kind == "receipt").count();
        assert!(world.run_while(S(1), |world| left(world) > 0), "{} receipts wait beside free slots", left(&world));
        // It hears nothing of these, but it polls.
        for late in [in_lane("late"), new_job("receipt")] {
            world.server.enqueue_new(&late);
            let end = world.time + S(35);
            assert!(world.run_while(end, |world| left(world) > 0));
        }
    }
}

#[test]
fn a_receipt_that_comes_while_a_claim_is_on_its_way_starts_at_once() {
    for nth in 0..60 {
        let mut world = World::new(1);
        world.behave(|kind, _| Behaviour::takes(if kind == "charge" { S(900) } else { ms(5) }));
        world.add(config(4), vec![kind("charge"), receipts()]);
        world.run_until(S(1));
        world.enqueue_many("charge", 50);
        world.run_until(world.time + Duration::from_micros(50 * nth));
        world.enqueue("receipt", Priority::Low, Duration::ZERO);
        let end = world.time + ms(100);
        let waits = |world: &World| world.server.live.values().any(|row| row.kind == "receipt");
        assert!(world.run_while(end, |world| waits(world)), "{nth}");
    }
}

#[test]
fn a_kind_with_reserved_slots_may_use_all_others_too() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1)));
    world.add(config(8), vec![kind("charge"), receipts()]);
    world.enqueue_many("receipt", 20);
    world.run_until(ms(500));
    assert_eq!(running(&world, "receipt"), 8);
    world.enqueue_many("charge", 20);
    assert!(world.run_while(S(10), |world| !world.all_finished()));
    world.assert_sound();
}

#[test]
fn a_charge_starts_when_a_slot_is_free_for_it_however_it_was_enqueued_before() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.job <= 6 { S(2) } else { ms(10) }));
    world.add(config(8), vec![kind("charge"), receipts()]);
    world.run_until(S(1));
    world.enqueue_many("charge", 6);
    world.run_until(S(2));
    world.enqueue("charge", Priority::Normal, Duration::ZERO);
    world.run_until(S(2) + ms(900));
    assert_eq!(world.server.claims.len(), 6);
    world.run_until(S(3) + ms(100));
    assert_eq!(world.server.claims.len(), 7, "it does not wait for a poll");
}

#[test]
fn more_reserved_slots_than_there_are_make_no_worker() {
    use crate::worker::kinds::{Registry, Share};
    use crate::worker::settings::Config;
    #[derive(serde::Serialize, serde::Deserialize)]
    struct Receipt;
    impl crate::job::task::Task for Receipt {
        const KIND: &'static str = "receipt";
        type Carry = ();
    }
    let rules = |slots| {
        let mut registry = Registry::new();
        registry.add::<Receipt>((), Share::AtLeast(slots), false);
        let mut config = Config::new(2);
        config.concurrency = 4;
        registry.kinds.rules(&config).map_err(|error| (error.kind(), error.to_string()))
    };
    assert!(rules(4).is_ok());
    let (kind, text) = rules(5).unwrap_err();
    assert!(kind == ErrorKind::Config && text.contains("raise `concurrency`"), "{text}");
}

#[test]
fn a_receipt_that_pauses_without_a_delay_goes_on_while_all_other_slots_are_taken() {
    let mut world = World::new(1);
    world.behave(|kind, run| match (kind, run.run) {
        ("charge", _) => Behaviour::takes(S(900)),
        (_, ..5) => {
            Behaviour { end: RunEnd::Paused { resume_in: Duration::ZERO, note: None }, ..Behaviour::takes(ms(5)) }
        }
        _ => Behaviour::takes(ms(5)),
    });
    world.enqueue_many("charge", 20);
    let node = world.add(config(8), vec![kind("charge"), receipts()]);
    world.run_until(S(1));
    world.enqueue_many("receipt", 2);
    assert!(world.run_while(S(2), |world| world.entries("completed") < 2));
    let before = world.nodes[node].sent_for_jobs();
    world.run_until(S(20));
    assert!(world.nodes[node].sent_for_jobs() - before < 10, "it rests afterwards");
}

/// Returns the percent of starts for each priority of receipts. Charges of this length fill the common slots.
fn shares_in_reserve(
    reserved: usize,
    others: &[&'static str],
    charge: Option<Duration>,
    lane: Option<&str>,
) -> [usize; 3] {
    let tiers = [Priority::High, Priority::Normal, Priority::Low];
    let mut world = World::new(1);
    world.behave(move |kind, run| {
        Behaviour::takes(charge.filter(|_| kind == "charge").unwrap_or(ms(10 + run.job.unsigned_abs() % 7 * 9)))
    });
    let rules = ["receipt"].iter().chain(others).map(|name| KindRule { reserved, ..kind(name) });
    let slots = reserved * (1 + others.len()) + usize::from(charge.is_some());
    for name in ["charge", "busy", "receipt"] {
        for priority in tiers.into_iter().cycle().take(900) {
            world.server.enqueue_new(&NewJob { priority, lane: lane.map(str::to_owned), ..new_job(name) });
        }
    }
    world.add(config(slots), rules.chain(charge.map(|_| kind("charge"))).collect());
    let starts = |world: &World, tier| {
        world.server.finished.values().filter(|it| it.0.kind == "receipt" && it.0.priority == tier).count()
    };
    assert!(world.run_while(S(100), |world| starts(world, Priority::High) < 250));
    let starts = tiers.map(|tier| starts(&world, tier));
    starts.map(|it| 100 * it / starts.iter().sum::<usize>())
}

mod slow {
    use super::*;

    #[test]
    fn reserved_slots_are_shared_among_priorities() {
        let mut unfair = Vec::new();
        let all = [(4, Some("x")), (1, None), (4, None)];
        for (reserved, lane) in all.into_iter().take(test_support::size(1, all.len())) {
            for others in [&[][..], &["idle"], &["busy"]] {
                for charge in [None, Some(ms(70)), Some(S(1_000))] {
                    let shares = shares_in_reserve(reserved, others, charge, lane);
                    if !matches!(shares, [66..=82, 12..=25, 3..=10]) {
                        unfair.push(format!("{reserved} beside {others:?} and {charge:?}, in {lane:?}: {shares:?}"));
                    }
                }
            }
        }
        assert!(unfair.is_empty(), "{unfair:#?}");
    }
}
