//! The shares of priorities in the starts of a kind that a cap or a limit holds back.

use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::job::batch::Batch;
use crate::job::limits::Limits;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;

const TIERS: [Priority; 3] = [Priority::High, Priority::Normal, Priority::Low];

/// Returns the percent of starts for each priority of `held`. Younger jobs of the length `beside` fill the other slots.
fn shares(held: KindRule, slots: usize, beside: Option<Duration>) -> [usize; 3] {
    let mut world = World::new(1);
    world.behave(move |kind, _| Behaviour::takes(beside.filter(|_| kind == "other").unwrap_or(ms(300))));
    let starts = 160 * held.batch.map_or(1, |batch| batch.jobs);
    world.add(config(slots), vec![held, kind("other")]);
    for (name, jobs) in [("held", 2 * starts), ("other", beside.map_or(0, |_| 1_200))] {
        (0..jobs).for_each(|nth| _ = world.enqueue(name, TIERS[(nth % 4).saturating_sub(1)], Duration::ZERO));
        world.run_until(world.time + ms(100));
    }
    let ended = |world: &World, tier| {
        world.server.finished.values().filter(|it| it.0.kind == "held" && it.0.priority == tier).count()
    };
    while TIERS.map(|tier| ended(&world, tier)).iter().sum::<usize>() < starts {
        assert!(world.time < ms(200_000), "it stalls");
        world.run_until(world.time + ms(1_000));
    }
    let ended = TIERS.map(|tier| ended(&world, tier));
    ended.map(|it| 100 * it / ended.iter().sum::<usize>())
}

fn limited(in_all: u32, batch: Option<usize>) -> KindRule {
    KindRule { limits: Limits::none().in_all(in_all), batch: batch.map(Batch::up_to), ..kind("held") }
}

fn assert_fair<T: std::fmt::Debug>(found: &[(T, [usize; 3])]) {
    assert!(found.iter().all(|(_, shares)| matches!(shares, [66..=82, 12..=26, 2..=11])), "{found:?}");
}

/// The other jobs end together. So the claims for their slots are large, and those for the held kind are small.
#[test]
fn a_kind_whose_jobs_end_alone_does_not_pay_the_quotas_of_all_slots() {
    let rules = [
        ("a cap", KindRule { cap: Some(1), ..kind("held") }),
        ("a limit", limited(1, None)),
        ("batches", limited(2, Some(2))),
    ];
    assert_fair(&rules.map(|(name, rule)| (name, shares(rule, 12, Some(ms(900))))));
}

mod slow {
    use super::*;

    #[test]
    fn a_limit_of_a_few_batches_is_shared_among_priorities() {
        let cases = [(4, 2), (8, 4), (10, 4)];
        assert_fair(&cases.map(|(limit, slots)| ((limit, slots), shares(limited(limit, Some(4)), slots, None))));
    }
}
