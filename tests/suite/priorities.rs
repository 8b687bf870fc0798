//! Tests priorities and the share of lower ones.

use std::time::Duration;

use venturi::{Limits, Priority};

use crate::harness::front::{Front, WorkerSpec};
use crate::harness::lab::Book;
use crate::harness::probe::{Kind, Step, job};
use crate::harness::stage::Stage;

const TIERS: [Priority; 3] = [Priority::High, Priority::Normal, Priority::Low];

/// Enqueues this many jobs of each priority before the worker starts. Returns the priorities in the order of their
/// starts.
fn order_of_tiers(stage: &Stage<'_>, of_each: usize, spec: &WorkerSpec) -> Vec<Priority> {
    for tier in TIERS {
        stage.enqueue_many(Kind::Plain, (0..of_each).map(|nth| job(format!("{nth}")).with_priority(tier)));
    }
    stage.work(spec);
    stage.fixture.wait_all_finished();
    stage.look(|book| book.runs.iter().map(|run| run.priority).collect())
}

fn share(order: &[Priority], tier: Priority) -> usize {
    order.iter().filter(|priority| **priority == tier).count()
}

pub(crate) fn without_a_ratio_lower_priorities_wait_for_all_higher_ones(front: &dyn Front) {
    for ratio in [None, Some(1)] {
        let stage = Stage::new(front);
        let spec = WorkerSpec { priority_ratio: Some(ratio), ..WorkerSpec::serial() };
        let order = order_of_tiers(&stage, 15, &spec);
        assert!(order.is_sorted(), "{order:?}");
    }
}

/// With ratio 2, every second slot belongs to lower priorities. So four slots are one for Low, one for Normal and two
/// for High.
pub(crate) fn every_tier_gets_its_share_while_all_have_a_backlog(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { priority_ratio: Some(Some(2)), ..WorkerSpec::serial() };
    let order = order_of_tiers(&stage, 60, &spec);
    let first = &order[..100];
    let shares = TIERS.map(|tier| share(first, tier));
    assert!(
        (48..=52).contains(&shares[0]) && (23..=27).contains(&shares[1]) && (23..=27).contains(&shares[2]),
        "{shares:?}"
    );
    // Each priority starts within the square of the ratio, wherever the rotation begins.
    for tier in TIERS {
        let longest = first.split(|priority| *priority == tier).map(<[Priority]>::len).max();
        assert!(longest <= Some(6), "{tier:?} waited for {longest:?} claims");
    }
}

pub(crate) fn by_default_high_priorities_get_three_quarters(front: &dyn Front) {
    let stage = Stage::new(front);
    let order = order_of_tiers(&stage, 130, &WorkerSpec { concurrency: Some(2), ..WorkerSpec::default() });
    let shares = TIERS.map(|tier| share(&order[..160], tier));
    // The shares are 75, 18.75 and 6.25 percent of 160. Two slots may start outside the quotas.
    assert!(
        (115..=125).contains(&shares[0]) && (26..=34).contains(&shares[1]) && (6..=14).contains(&shares[2]),
        "{shares:?}"
    );
}

/// A ratio of 4, 1,600 claims and sixteen slots.
pub(crate) fn sixteen_slots_are_shared_in_the_promised_parts(front: &dyn Front) {
    const CLAIMS: usize = 1_600;
    let stage = Stage::new(front);
    for (tier, jobs) in TIERS.into_iter().zip([1_400, 500, 300]) {
        stage.enqueue_many(Kind::Plain, (0..jobs).map(|_| job("any").with_priority(tier).waiting("go")));
    }
    stage.work(&WorkerSpec { concurrency: Some(16), ..WorkerSpec::default() });
    stage.wait_starts(16);
    let first = |book: &Book| book.runs.iter().map(|run| run.priority).collect::<Vec<_>>();
    stage.open("go");
    stage.wait_starts(CLAIMS);
    let shares = stage.look(|book| TIERS.map(|tier| share(&first(book)[..CLAIMS], tier)));
    println!("of {CLAIMS}: {shares:?}");
    for (found, wanted) in shares.into_iter().zip([1_200, 300, 100]) {
        assert!(found.abs_diff(wanted) <= CLAIMS / 50, "{shares:?}");
    }
}

pub(crate) fn a_slot_reserved_for_a_tier_without_jobs_is_not_wasted(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.enqueue_many(Kind::Plain, (0..40).map(|nth| job(format!("{nth}")).with_priority(Priority::High)));
    let spec = WorkerSpec { concurrency: Some(1), ..WorkerSpec::without_polls() };
    stage.work(&WorkerSpec { priority_ratio: Some(Some(2)), ..spec });
    stage.fixture.wait_all_finished();
    assert_eq!(stage.look(|book| book.runs.len()), 40);
}

/// Slots stay free here, so all claims come back short.
pub(crate) fn limits_and_caps_are_shared_like_slots(front: &dyn Front) {
    let (none, second) = (Limits::none, Duration::from_secs(1));
    for (limits, cap, lanes) in [
        (none().per_lane(1), None, &["x", "y"][..]),
        (none().per_lane(1), None, &["/shared/x"]),
        (none().in_all(1), None, &[""]),
        (none().rate_in_all(100, second).in_all(1), None, &["x"]),
        (none(), Some(1), &["x"]),
        (none(), Some(1), &[""]),
    ] {
        let stage = Stage::new(front);
        if cap.is_none() {
            stage.queue().set_limits("plain", None, limits.clone()).expect("it makes sense");
        }
        for (tier, lane) in TIERS.into_iter().flat_map(|tier| lanes.iter().map(move |lane| (tier, *lane))) {
            let order = || job(lane).with_priority(tier);
            stage.enqueue_many(
                Kind::Plain,
                (0..80).map(|_| if lane.is_empty() { order() } else { order().in_lane(lane) }),
            );
        }
        let kinds = vec![(Kind::Plain, cap), (Kind::Other, None)];
        stage.work(&WorkerSpec {
            kinds,
            concurrency: Some(16),
            priority_ratio: Some(Some(2)),
            ..WorkerSpec::default()
        });
        for lane in lanes {
            let order: Vec<_> =
                stage.wait("80 starts", |book| Some(book.of(lane).get(..80)?.iter().map(|run| run.priority).collect()));
            let shares = TIERS.map(|tier| share(&order, tier));
            // With several lanes, chance decides which one gets a quota.
            let error = if lanes.len() == 1 { 6 } else { 18 };
            let is_fair = shares.iter().zip([40, 20, 20]).all(|(found, wanted)| found.abs_diff(wanted) <= error);
            assert!(is_fair, "{limits:?}, cap {cap:?}, lane {lane:?}: {shares:?}");
        }
    }
}

/// Its less urgent jobs compete with those of other lanes, and the lane has capacity only for
/// moments.
pub(crate) fn a_full_lane_shares_its_starts_while_others_wait_for_slots(front: &dyn Front) {
    for limits in [Limits::none().per_lane(1), Limits::none().rate_per_lane(20, Duration::from_secs(1))] {
        let stage = Stage::new(front);
        stage.queue().set_limits("plain", Some("x"), limits.clone()).expect("it makes sense");
        for tier in [Priority::High, Priority::Low] {
            stage.enqueue_many(Kind::Plain, (0..60).map(|_| job("x").in_lane("x").with_priority(tier)));
        }
        let slow = || job("other").run([Step::Block(Duration::from_millis(20))]).with_priority(Priority::Low);
        stage.enqueue_many(Kind::Plain, (0..2_000).map(|nth| slow().in_lane(&(nth % 5).to_string())));
        stage.work(&WorkerSpec { concurrency: Some(2), priority_ratio: Some(Some(2)), ..WorkerSpec::default() });
        let order: Vec<_> =
            stage.wait("60 starts", |book| Some(book.of("x").get(..60)?.iter().map(|run| run.priority).collect()));
        assert!((4..=45).contains(&share(&order, Priority::Low)), "{limits:?}: {order:?}");
    }
}

pub(crate) fn a_free_permit_goes_to_the_most_urgent_of_new_jobs(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.queue().set_limits("plain", None, Limits::none().per_lane(1)).expect("it makes sense");
    stage.work(&WorkerSpec { concurrency: Some(16), priority_ratio: Some(Some(2)), ..WorkerSpec::default() });
    for tag in (0..8).map(|nth| nth.to_string()) {
        stage.enqueue_many(Kind::Plain, TIERS.into_iter().rev().map(|tier| job(&tag).in_lane("x").with_priority(tier)));
        stage.fixture.wait_all_finished();
        assert_eq!(stage.look(|book| book.of(&tag)[0].priority), Priority::High);
    }
}

/// Locks the oldest jobs of a priority under a savepoint, as `enqueue_many_with` does when it merges.
fn lock_first(stage: &Stage<'_>, priority: i32, jobs: usize) -> postgres::Client {
    let mut session = stage.fixture.session();
    let rows = format!("live WHERE priority = {priority} ORDER BY id LIMIT {jobs}");
    session.batch_execute(&format!("BEGIN; SAVEPOINT s; SELECT 1 FROM {rows} FOR UPDATE")).expect("locks");
    // Later snapshots then list the transaction as an open one, but not its savepoint.
    stage.fixture.run("SELECT txid_current()");
    session
}

fn first_starts(stage: &Stage<'_>, starts: usize) -> Vec<Priority> {
    stage.wait("the starts", |book| Some(book.runs.get(..starts)?.iter().map(|run| run.priority).collect()))
}

pub(crate) fn locked_jobs_take_no_share_from_their_priority(front: &dyn Front) {
    for (cap, slots, locked) in [(Some(1), 2, 1), (None, 1, 20)] {
        let stage = Stage::new(front);
        for tier in TIERS {
            stage.enqueue_many(Kind::Plain, (0..80).map(|_| job("any").with_priority(tier)));
        }
        let _lock = lock_first(&stage, 2, locked);
        let (kinds, priority_ratio) = (vec![(Kind::Plain, cap), (Kind::Other, None)], Some(Some(2)));
        stage.work(&WorkerSpec { kinds, concurrency: Some(slots), priority_ratio, ..WorkerSpec::default() });
        let low = share(&first_starts(&stage, 80), Priority::Low);
        assert!(low >= 10, "cap {cap:?}: {low} of 80");
    }
}

pub(crate) fn a_locked_job_does_not_stop_its_capped_kind_beside_a_backlog(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.enqueue_many(Kind::Plain, (0..80).map(|_| job("capped").with_priority(Priority::High)));
    stage.enqueue_many(Kind::Other, (0..80).map(|_| job("other")));
    let _lock = lock_first(&stage, 0, 1);
    let kinds = vec![(Kind::Plain, Some(1)), (Kind::Other, None)];
    stage.work(&WorkerSpec { kinds, priority_ratio: Some(None), ..WorkerSpec::serial() });
    let high = share(&first_starts(&stage, 60), Priority::High);
    assert!(high >= 15, "{high} of 60");
}

pub(crate) fn a_cap_goes_to_the_most_urgent_job_under_any_name(front: &dyn Front) {
    for (has_idle, has_lane) in [(false, false), (true, false), (true, true)] {
        let stage = Stage::new(front);
        for (name, tier) in [Kind::Renamed, Kind::Third, Kind::Other].into_iter().zip(TIERS.into_iter().rev()) {
            let order = || job("any").with_priority(tier);
            stage.enqueue_many(name, (0..10).map(|_| if has_lane { order().in_lane("x") } else { order() }));
        }
        let kinds = [(Kind::Renamed, Some(1))].into_iter().chain(has_idle.then_some((Kind::Plain, None))).collect();
        stage.work(&WorkerSpec { kinds, concurrency: Some(4), priority_ratio: Some(None), ..WorkerSpec::default() });
        let order = first_starts(&stage, 30);
        assert!(order.is_sorted(), "{has_idle}, {has_lane}: {order:?}");
        assert_eq!(stage.look(|book| book.peaks["renamed"]), 1);
    }
}

pub(crate) fn the_lanes_of_a_capped_kind_take_turns_under_any_name(front: &dyn Front) {
    for (backlog, late) in [(Kind::Renamed, Kind::Other), (Kind::Other, Kind::Renamed), (Kind::Third, Kind::Other)] {
        let stage = Stage::new(front);
        stage.enqueue_many(backlog, (0..40).map(|nth| job("backlog").in_lane(["x", "y"][nth % 2])));
        stage.enqueue(job("late").of(late).in_lane("z"));
        let kinds = vec![(Kind::Renamed, Some(1)), (Kind::Plain, None)];
        stage.work(&WorkerSpec { kinds, concurrency: Some(4), ..WorkerSpec::default() });
        let position = stage.wait("the late job", |book| book.runs.iter().position(|run| run.tag == "late"));
        assert!(position <= 2, "{} behind {}: {position}", late.name(), backlog.name());
    }
}
