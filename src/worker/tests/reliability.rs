use std::collections::BTreeMap;
use std::time::Duration;

use test_support::dice::Dice;

use crate::events::observer::Event;
use crate::features::retention::queries::Sweep;
use crate::job::id::RunId;
use crate::job::task::Priority;
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::statement::AnyStatement;
use crate::worker::ConnectionId;
use crate::worker::kinds::KindRule;
use crate::worker::queries::cancellations::Cancellations;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::next_ready::NextReady;
use crate::worker::settings::Config;
use crate::worker::tests::world::handlers::Behaviour;
use crate::worker::tests::world::mishaps::Mishap;

use super::server::{Entry, State};
use super::world::{World, config, kind, ms};

const S: fn(u64) -> Duration = Duration::from_secs;

fn leased(name: &'static str, lease: u64) -> KindRule {
    KindRule { lease: S(lease), ..kind(name) }
}

#[test]
fn a_job_whose_worker_died_is_run_again_within_its_lease_and_two_seconds() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(100)));
    let mut patient = config(1);
    patient.poll_max = S(60);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    let first = world.add(patient.clone(), vec![leased("a", 5)]);
    world.run_until(S(1));
    world.add(patient, vec![leased("a", 5)]);
    world.run_until(S(30));
    world.kill(first);
    let died = world.time;
    assert!(world.run_while(S(60), |world| world.entries("stale-recovered") == 0));
    assert!(world.time - died <= S(7), "recovered after {:?}", world.time - died);
    assert!(world.run_while(world.time + S(2), |world| world.server.claims.len() < 2));
    world.assert_sound();
}

#[test]
fn a_job_that_ends_the_process_takes_others_with_it_twice_at_most() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(20)));
    let poison = world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    world.enqueue_many("a", 12);
    let worker = || (Config { backstop: Some(5), ..config(4) }, vec![leased("a", 3)]);
    let (rules, kinds) = worker();
    let mut node = world.add(rules, kinds);
    let mut seen = 0;
    while !world.server.finished.contains_key(&poison) {
        let runs = |world: &World| world.starts.iter().filter(|(_, id)| id.job == poison).count();
        assert!(world.run_while(S(1_000), |world| runs(world) == seen && !world.server.finished.contains_key(&poison)));
        if runs(&world) > seen {
            seen += 1;
            world.run_until(world.time + ms(500));
            world.kill(node);
            world.run_until(world.time + ms(500));
            let (rules, kinds) = worker();
            node = world.add(rules, kinds);
        }
    }
    assert_eq!(world.server.finished[&poison].1, "dead");
    assert!(world.run_while(S(2_000), |world| !world.all_finished()));
    let most = world.server.finished.iter().filter(|(id, _)| **id != poison).map(|(_, (row, _))| row.failures).max();
    assert_eq!((world.entries("completed"), most), (12, Some(2)));
}

#[test]
fn a_job_that_runs_longer_than_its_lease_is_renewed_and_runs_once() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(30)));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.add(config(1), vec![leased("a", 3)]);
    world.add(config(1), vec![leased("a", 3)]);
    world.run_until(S(40));
    assert_eq!((world.entries("completed"), world.server.claims.len()), (1, 1));
}

/// A renewal would fail its completion in a transaction above READ COMMITTED.
#[test]
fn a_short_job_is_not_renewed_together_with_a_long_one() {
    let mut world = World::new(1);
    world.behave(|kind, _| Behaviour::takes(if kind == "long" { S(60) } else { S(4) }));
    world.enqueue("long", Priority::Normal, Duration::ZERO);
    world.enqueue_many("short", 10);
    world.add(config(2), vec![leased("long", 6), leased("short", 30)]);
    for second in 1..=70 {
        world.run_until(S(second));
        for (id, row) in world.server.live.range(2..) {
            let is_renewed = matches!(row.state, State::Claimed { expires, .. } if expires != row.claimed + S(30));
            assert!(!is_renewed, "job {id} after {second} s");
        }
    }
    assert_eq!((world.entries("completed"), world.server.claims.len()), (11, 11));
}

#[test]
fn a_worker_that_slept_past_its_lease_is_told_so_and_its_result_is_refused() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(24)));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    let sleeper = world.add(config(1), vec![leased("a", 3)]);
    world.run_until(S(1));
    world.add(config(1), vec![leased("a", 3)]);
    world.run_until(S(12));
    world.freeze(sleeper);
    world.run_until(S(17));
    assert_eq!(world.entries("stale-recovered"), 1);
    world.thaw(sleeper);
    world.run_until(S(60));
    let told = world.nodes[sleeper].events(|event| matches!(event, Event::ClaimLost { .. } | Event::LateResult { .. }));
    assert!(told >= 1, "{:?}", world.nodes[sleeper].events);
    assert_eq!(world.entries("completed"), 1);
    world.assert_sound();
}

#[test]
fn a_claim_whose_reply_was_lost_is_released_within_seconds_without_a_failure() {
    let mut world = World::new(1);
    world.enqueue_many("a", 5);
    world.faults.lost_after = 1_000;
    world.add(config(4), vec![kind("a")]);
    world.run_until(ms(500));
    world.faults.lost_after = 0;
    assert!(world.run_while(S(15), |world| !world.all_finished()));
    assert_eq!(world.entries("stale-recovered"), 0);
    assert!(world.server.finished.values().all(|(row, _)| row.failures == 0));
    world.assert_sound();
}

#[test]
fn a_settlement_whose_reply_was_lost_is_stored_once() {
    for at in 0..40 {
        let mut world = World::new(at);
        world.behave(|_, _| Behaviour::takes(ms(3)));
        world.enqueue_many("a", 20);
        let node = world.add(config(4), vec![kind("a")]);
        world.at(ms(10 + at / 4), move |world| world.cut(node, ConnectionId::Work));
        assert!(world.run_while(S(30), |world| !world.all_finished()), "seed {at}");
        assert_eq!((world.entries("completed"), world.entries("stale-recovered")), (20, 0));
        let late = world.nodes[node].events(|event| matches!(event, Event::LateResult { .. }));
        assert_eq!(late, 0, "a result that had landed is not late");
        world.assert_sound();
    }
}

#[test]
fn an_outage_longer_than_a_lease_makes_no_run_of_a_live_worker_a_failure() {
    let mut world = World::new(3);
    world.behave(|_, _| Behaviour::takes(S(60)));
    world.enqueue_many("a", 8);
    (0..2).for_each(|_| _ = world.add(config(4), vec![leased("a", 3)]));
    world.run_until(S(2));
    world.take_server_away(S(20));
    world.run_until(S(80));
    assert_eq!((world.entries("stale-recovered"), world.entries("completed")), (0, 8));
    world.assert_sound();
}

/// Three workers, each with one run that takes longer than the lease.
fn three_busy_workers() -> World {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(30)));
    world.enqueue_many("a", 3);
    (0..3).for_each(|_| _ = world.add(config(1), vec![leased("a", 3)]));
    world.run_until(S(2));
    world
}

#[test]
fn a_worker_that_starts_during_an_outage_or_after_it_leaves_the_others_time_to_come_back() {
    for starts_at in (2_000..12_000).step_by(300) {
        for network in [false, true] {
            let mut world = three_busy_workers();
            if network {
                world.silent_until = S(10);
            } else {
                world.take_server_away(S(8));
            }
            world.run_until(ms(starts_at));
            world.add(config(4), vec![leased("a", 3)]);
            world.run_until(S(60));
            let ends = (world.entries("stale-recovered"), world.entries("completed"));
            assert_eq!((ends, world.server.claims.len(), world.overlaps), ((0, 3), 3, 0), "started at {starts_at} ms");
        }
    }
}

/// The claims of live workers run out between the search for lost claims and its reply.
#[test]
fn claims_that_ran_out_by_a_jump_of_the_servers_clock_are_not_recovered_with_others() {
    let story = |jumps_at: Option<Duration>| {
        let mut world = three_busy_workers();
        world.add(config(4), vec![leased("b", 3)]);
        world.run_until(S(12));
        world.kill(0);
        if let Some(at) = jumps_at {
            world.at(at, |world| world.set_server_clock(S(100)));
        }
        assert!(world.run_while(S(100), |world| world.entries("stale-recovered") == 0));
        world.run_until(world.time + S(1));
        let asked = world.nodes[3].statements.iter().find(|(_, name)| *name == "stale").unwrap().0;
        (asked, world.time, world.entries("stale-recovered"))
    };
    let (asked, recovered, _) = story(None);
    for after in [0, 100, 300, 500, 700, 900] {
        let (asked_again, recovered_again, count) = story(Some(asked + Duration::from_micros(after)));
        assert_eq!((asked_again, count), (asked, 1), "{after} us after the question");
        // A reply from before the jump is still valid.
        assert_eq!(recovered_again > recovered + S(30), after < 200, "{after} us after the question");
    }
}

#[test]
fn a_server_clock_that_is_set_back_costs_no_run_and_no_job() {
    let mut world = three_busy_workers();
    world.add(config(4), vec![leased("a", 3)]);
    for (at, ahead) in [(2, 1_000), (14, 500), (15, 0), (16, 700), (17, 0)] {
        world.at(S(at), move |world| world.set_server_clock(S(ahead)));
    }
    world.run_until(S(18));
    world.enqueue_many("a", 5);
    world.run_until(S(100));
    assert_eq!((world.entries("stale-recovered"), world.entries("completed"), world.overlaps), (0, 8, 0));
}

#[test]
fn a_worker_that_has_just_connected_waits_ten_seconds_before_it_recovers_lost_claims() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(100)));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    let dead = world.add(config(1), vec![leased("a", 3)]);
    world.run_until(S(1));
    world.kill(dead);
    world.run_until(S(60));
    world.add(config(1), vec![leased("a", 3)]);
    world.run_until(S(70));
    assert_eq!(world.entries("stale-recovered"), 0);
    assert!(world.run_while(S(71), |world| world.entries("stale-recovered") == 0));
}

#[test]
fn a_new_worker_recovers_an_old_claim_within_45_seconds_with_any_lease() {
    for lease in [3, 900, 86_400] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(S(100)));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        let dead = world.add(config(1), vec![leased("a", 3)]);
        world.run_until(S(1));
        world.kill(dead);
        world.run_until(S(100_000));
        world.add(config(1), vec![leased("a", lease)]);
        assert!(world.run_while(S(100_045), |world| world.entries("stale-recovered") == 0), "{lease}");
    }
}

#[test]
fn a_live_worker_with_a_long_lease_keeps_its_job_after_an_outage_of_more_than_that() {
    for (outage, network) in (1_000..1_030).flat_map(|seconds| [(S(seconds), false), (S(seconds), true)]) {
        let mut world = World::new(outage.as_secs());
        world.behave(|_, _| Behaviour::takes(S(2_000)));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.add(config(1), vec![leased("a", 900)]);
        world.run_until(S(2));
        if network {
            world.silent_until = S(2) + outage;
        } else {
            world.take_server_away(outage);
        }
        world.run_until(S(2) + outage);
        world.add(config(1), vec![leased("a", 900)]);
        world.run_until(S(2_100));
        assert_eq!((world.entries("stale-recovered"), world.entries("completed")), (0, 1), "{outage:?}");
    }
}

#[test]
fn a_worker_whose_work_connection_survives_an_outage_leaves_the_others_time_to_come_back() {
    let mut world = three_busy_workers();
    let lucky = world.add(config(4), vec![leased("a", 3)]);
    world.run_until(S(14));
    for node in 0..lucky {
        world.cut(node, ConnectionId::Work);
        world.cut(node, ConnectionId::Watch);
        world.unreachable.insert(node);
    }
    world.cut(lucky, ConnectionId::Watch);
    world.run_until(S(18));
    world.unreachable.clear();
    world.run_until(S(60));
    assert_eq!((world.entries("stale-recovered"), world.entries("completed"), world.overlaps), (0, 3, 0));
}

#[test]
fn a_server_that_refuses_everything_for_longer_than_a_lease_makes_no_run_a_failure() {
    for begins_at in (14_000..15_000).step_by(50) {
        let mut world = three_busy_workers();
        world.add(config(4), vec![leased("a", 3)]);
        world.run_until(ms(begins_at));
        world.refuses = |_| true;
        world.run_until(world.time + S(8));
        world.refuses = |_| false;
        world.run_until(S(60));
        let ends = (world.entries("stale-recovered"), world.entries("completed"));
        assert_eq!((ends, world.overlaps), ((0, 3), 0), "refused from {begins_at} ms on");
    }
}

#[test]
fn a_network_that_is_silent_for_longer_than_a_lease_makes_no_run_a_failure() {
    for begins_at in (14_000..15_000).step_by(50) {
        let mut world = three_busy_workers();
        world.add(config(4), vec![leased("a", 3)]);
        world.run_until(ms(begins_at));
        world.silent_until = world.time + S(5);
        world.run_until(S(60));
        let ends = (world.entries("stale-recovered"), world.entries("completed"));
        assert_eq!((ends, world.overlaps), ((0, 3), 0), "silent from {begins_at} ms on");
    }
}

#[test]
fn a_worker_that_comes_back_first_leaves_the_others_time_to_come_back() {
    let mut world = World::new(3);
    world.behave(|_, _| Behaviour::takes(S(60)));
    world.enqueue_many("a", 4);
    world.enqueue_many("b", 4);
    let nodes = [world.add(config(8), vec![leased("a", 3)]), world.add(config(8), vec![leased("b", 3)])];
    world.run_until(S(2));
    world.server_up = false;
    for node in nodes {
        world.cut(node, ConnectionId::Work);
        world.cut(node, ConnectionId::Watch);
    }
    world.unreachable.insert(nodes[1]);
    world.run_until(S(12));
    world.server_up = true;
    world.run_until(S(18));
    world.unreachable.clear();
    world.run_until(S(80));
    assert_eq!((world.entries("stale-recovered"), world.entries("completed")), (0, 8));
}

#[test]
fn a_connection_that_is_lost_again_and_again_does_not_keep_a_worker_from_recovering() {
    for (lease, every) in [(3, 4), (900, 60)] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(S(100_000)));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        let first = world.add(config(1), vec![leased("a", lease)]);
        world.run_until(S(1));
        let second = world.add(config(1), vec![leased("a", lease)]);
        world.kill(first);
        let expired = world.time + S(lease);
        for nth in 1..100 {
            world.at(S(1 + nth * every), move |world| world.cut(second, ConnectionId::Work));
        }
        let hold = S(10.max(lease / 3));
        assert!(
            world.run_while(expired + 2 * hold, |world| world.entries("stale-recovered") == 0),
            "lease of {lease} s"
        );
    }
}

#[test]
fn a_refused_claim_is_sent_again_before_the_next_poll() {
    let mut world = World::new(5);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(10));
    world.faults.refused = 1_000;
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(10) + ms(30));
    world.faults.refused = 0;
    assert!(world.nodes[node].events(|event| matches!(event, Event::StatementFailed { .. })) > 0);
    assert!(world.run_while(S(11), |world| !world.all_finished()));
}

#[test]
fn a_job_that_was_enqueued_before_a_worker_listened_is_found_when_it_does() {
    let mut world = World::new(5);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(10));
    world.cut(node, ConnectionId::Watch);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(11), |world| !world.all_finished()));
}

#[test]
fn everything_completes_within_seconds_after_the_server_came_back() {
    let mut world = World::new(3);
    world.behave(|_, _| Behaviour::takes(ms(50)));
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(1));
    world.enqueue_many("a", 100);
    world.run_until(S(1) + ms(100));
    world.server_up = false;
    world.cut(node, ConnectionId::Work);
    world.cut(node, ConnectionId::Watch);
    world.run_until(S(21));
    world.server_up = true;
    assert!(world.run_while(S(28), |world| !world.all_finished()));
    assert_eq!(world.entries("stale-recovered"), 0);
}

#[test]
fn a_watch_connection_that_hangs_silently_is_replaced_within_a_minute() {
    let mut world = World::new(5);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(10));
    world.mute(node, ConnectionId::Watch);
    world.run_until(S(60));
    let lost = |event: &Event| matches!(event, Event::LinkLost { link: "watch", .. });
    assert_eq!(world.nodes[node].events(lost), 1);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(61), |world| !world.all_finished()), "notifications arrive again");
}

#[test]
fn a_connection_without_replies_is_connected_again_less_and_less_often() {
    let mut world = World::new(5);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(1));
    // The server still answers statements that only read.
    world.ignores = |statement| matches!(statement.get::<SettleAndClaim>(), Some(SettleAndClaim { .. }));
    world.enqueue_many("a", 30);
    world.run_until(S(180));
    let waits = |world: &World| -> Vec<Duration> {
        let lost = world.nodes[node].events.iter().filter_map(|event| match event {
            Event::LinkLost { link: "work", retry_in, .. } => Some(*retry_in),
            _ => None,
        });
        lost.collect()
    };
    let silent = waits(&world);
    assert!(
        silent.len() >= 8 && silent[0] <= ms(100) && silent[7..].iter().all(|wait| *wait >= ms(2_500)),
        "{silent:?}"
    );
    world.ignores = |_| false;
    assert!(world.run_while(S(200), |world| !world.all_finished()), "a connection that works is used at once");
    world.ignores = |statement| matches!(statement.get::<SettleAndClaim>(), Some(SettleAndClaim { .. }));
    let before = waits(&world).len();
    world.enqueue_many("a", 1);
    assert!(world.run_while(S(220), |world| waits(world).len() == before));
    assert!(waits(&world)[before] <= ms(100), "after an answer all is quick again");
}

#[test]
fn failed_statements_are_retried_with_growing_waits_and_nothing_is_lost() {
    let mut world = World::new(5);
    world.faults.refused = 1_000;
    world.enqueue_many("a", 3);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(60));
    let asked = world.nodes[node].statements.len();
    assert!((10..60).contains(&asked), "{asked} statements in a minute of refusals");
    world.faults.refused = 0;
    assert!(world.run_while(S(67), |world| !world.all_finished()));
}

#[test]
fn a_worker_whose_last_renewal_failed_still_recovers_lost_claims() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.job == 1 { S(4) } else { S(1_000) }));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    let worker = world.add(config(2), vec![leased("a", 6)]);
    let other = world.add(config(2), vec![leased("b", 6)]);
    world.enqueue("b", Priority::Normal, Duration::ZERO);
    world.run_until(S(1));
    world.kill(other);
    // Its only renewal fails. When the connection is up again, the run has ended.
    world.mute(worker, ConnectionId::Watch);
    assert!(world.run_while(S(60), |world| world.entries("stale-recovered") == 0), "it goes on recovering");
}

#[test]
fn a_worker_that_does_not_drain_keeps_no_list_of_its_runs() {
    let mut world = World::new(1);
    world.enqueue_many("a", 20);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_while(S(60), |world| !world.all_finished());
    let (_, report) = world.stop(node, S(10));
    assert_eq!((report.settled, report.ran.len()), (20, 0));
}

#[test]
fn a_busy_worker_soon_recovers_the_jobs_of_a_dead_one() {
    for seed in 0..5 {
        let mut world = World::new(seed);
        world.behave(|_, id| Behaviour::takes(if id.job == 1 && id.run == 1 { S(1_000) } else { ms(100) }));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        let dead = world.add(config(1), vec![leased("a", 6)]);
        world.run_until(S(1));
        world.enqueue_many("b", 1_400);
        world.add(config(2), vec![leased("b", 6)]);
        world.run_until(S(40) + ms(230 * seed));
        world.kill(dead);
        let died = world.time;
        assert!(world.run_while(S(60), |world| world.entries("stale-recovered") == 0));
        assert!(world.time - died <= S(8), "recovered after {:?}", world.time - died);
    }
}

/// The leases end at different times, and the other worker is idle, busy and full, one after
/// another.
#[test]
fn only_a_worker_without_a_free_slot_takes_more_than_two_seconds_to_recover() {
    let mut late = 0;
    for seed in 0..40 {
        let (mut world, mut dice) = (World::new(seed), Dice::scrambled(seed));
        world.behave(move |_, id| {
            let mut dice = Dice::scrambled(seed << 32 | id.job.unsigned_abs());
            let longest = dice.pick(&[40, 40, 1_000, 1_000, 9_000]);
            Behaviour::takes(ms(dice.roll(longest)))
        });
        let [dead, other] = [(); 2].map(|()| world.add(config(4), vec![leased("a", 3)]));
        for _ in 0..40 + dice.roll(160) {
            world.at(ms(8_000 + dice.roll(22_000)), |world| _ = world.enqueue("a", Priority::Normal, Duration::ZERO));
        }
        world.run_until(ms(14_000 + dice.roll(3_000)));
        world.kill(dead);
        // For each lost claim: since when the other worker could have noticed it.
        let (mut chances, mut overdue) = (BTreeMap::new(), false);
        while world.time < S(30) {
            let ended = world.entries("completed");
            world.run_until(world.time + ms(20));
            let claims = world.entries("completed") > ended || world.handlers(other) < 4;
            for (job, row) in world.server.live.iter() {
                let State::Claimed { expires, .. } = row.state else { continue };
                if claims && expires + S(1) <= world.time {
                    chances.entry((*job, row.run_count)).or_insert(world.time);
                }
                let waited = chances.get(&(*job, row.run_count)).map(|since| world.time - *since);
                assert!(waited <= Some(S(1)), "seed {seed}: job {job} since {expires:?}, at {:?}", world.time);
                overdue |= expires + S(2) < world.time;
            }
        }
        late += usize::from(overdue);
    }
    assert!(late < 20, "in {late} stories all slots were taken for long");
}

#[test]
fn a_kind_at_its_cap_costs_no_statements_however_many_jobs_wait() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1_000)));
    world.enqueue_many("a", 10);
    let node = world.add(config(4), vec![KindRule { cap: Some(1), ..kind("a") }, kind("b")]);
    world.run_until(S(2));
    let before = world.nodes[node].sent_for_jobs();
    world.run_until(S(12));
    assert_eq!(world.nodes[node].sent_for_jobs(), before);
}

#[test]
fn a_job_that_is_ready_again_during_its_earlier_run_is_not_claimed_over_and_over() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1_000)));
    let job = world.enqueue("a", Priority::Normal, Duration::ZERO);
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(1));
    // Another worker has recovered the job, and this one doesn't know.
    world.server.live.get_mut(&job).unwrap().state = State::Ready;
    let worker = world.nodes[node].name.clone();
    world.server.journal.push(Entry { id: RunId { job, run: 1 }, by: worker, what: "stale-recovered" });
    world.announce("a", Duration::ZERO);
    world.run_until(S(2));
    assert!(world.server.live[&job].run_count <= 3, "{} runs", world.server.live[&job].run_count);
    assert_eq!(world.nodes[node].events(|event| matches!(event, Event::ClaimLost { .. })), 1);
}

#[test]
fn a_claim_that_takes_effect_long_after_its_connection_was_lost_is_given_back() {
    for after in [1, 4, 9] {
        let mut world = World::new(1);
        let node = world.add(config(4), vec![leased("a", 3)]);
        world.run_until(S(1));
        world.mishaps.add(node, ConnectionId::Work, Mishap::LostMeanwhile(S(after)));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        // That job is claimed again before the lost claim takes effect. This job comes just in time for it.
        world.run_until(S(1 + after) + Duration::from_micros(300));
        assert!(world.all_finished());
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        assert!(world.run_while(S(20), |world| !world.all_finished()), "after {after} s");
        assert_eq!(world.entries("stale-recovered"), 0);
    }
}

#[test]
fn a_claim_that_takes_effect_late_is_given_back_although_a_renewal_missed_a_row() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.job == 1 { S(60) } else { ms(1) }));
    let held = world.server.enqueue("b", Priority::Normal, Duration::ZERO);
    let node = world.add(config(4), vec![leased("a", 3), leased("b", 3)]);
    world.run_until(S(1));
    world.mishaps.add(node, ConnectionId::Work, Mishap::LostMeanwhile(S(9)));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    // After each renewal that misses a row, the worker compares its claims.
    world.hold_row(held);
    world.run_until(S(10) + Duration::from_micros(300));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.server.locked.clear();
    assert!(world.run_while(S(20), |world| world.server.finished.len() < 2));
    assert_eq!(world.entries("stale-recovered"), 0);
}

#[test]
fn statements_that_the_server_keeps_refusing_delay_no_renewal() {
    let refused: [fn(&AnyStatement) -> bool; 3] = [
        |it| it.is::<ShowInterest>(),
        |it| it.is::<Listen>(),
        |it| {
            it.is::<ShowInterest>()
                || it.is::<Listen>()
                || it.is::<Cancellations>()
                || it.is::<NextReady>()
                || it.is::<Sweep>()
                || it.is::<Notify>()
        },
    ];
    for refuses in refused {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::takes(S(7)));
        world.refuses = refuses;
        let node = world.add(config(1), vec![leased("a", 3)]);
        // This worker is idle. No statement over that connection has succeeded.
        world.run_until(S(60));
        world.server.enqueue("a", Priority::Normal, Duration::ZERO);
        assert!(world.run_while(S(100), |world| world.starts.is_empty()));
        let (started, _) = world.starts[0];
        world.run_until(started + S(6));
        let renewed = world.nodes[node].statements.iter().filter(|(_, name)| *name == "renew").map(|(at, _)| *at);
        let times: Vec<Duration> = [started].into_iter().chain(renewed.filter(|at| *at > started)).collect();
        assert!(times.len() >= 6, "{times:?}");
        assert!(times.windows(2).all(|pair| pair[1] - pair[0] < ms(1_100)), "{times:?}");
    }
}

#[test]
fn a_claim_that_cannot_be_recovered_does_not_delay_the_others() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(20)));
    world.enqueue_many("a", 20);
    let dead = world.add(config(20), vec![leased("a", 3)]);
    world.add(config(1), vec![leased("b", 3)]);
    world.run_until(S(15));
    world.kill(dead);
    world.server.unreadable = [7].into();
    assert!(world.run_while(S(25), |world| world.entries("stale-recovered") < 19));
    world.server.unreadable.clear();
    assert!(world.run_while(S(90), |world| world.entries("stale-recovered") < 20), "it is tried again");
}

#[test]
fn a_stuck_watch_connection_delays_no_renewal() {
    for time in [S(3), S(9), S(1_000)] {
        let mut world = three_busy_workers();
        world.add(config(4), vec![leased("a", 3)]);
        world.run_until(S(14));
        // The next statement fails, whatever it is.
        world.mishaps.add(0, ConnectionId::Watch, Mishap::Slow(time));
        world.run_until(S(60));
        assert_eq!((world.entries("stale-recovered"), world.entries("completed")), (0, 3), "stuck for {time:?}");
    }
}

/// A jump of the clock, with further leases and sizes.
mod repeats {
    use super::*;

    #[test]
    fn a_server_clock_that_is_set_ahead_makes_no_run_of_a_live_worker_a_failure() {
        for lease in [3, 30, 900] {
            for ahead in [S(2), S(32), S(1_000), S(365 * 86_400)] {
                for after in [0, 2_020] {
                    let mut world = World::new(after);
                    world.behave(|kind, _| Behaviour::takes(if kind == "b" { S(2_000) } else { S(1) }));
                    world.enqueue_many("b", 3);
                    // These workers have only this kind, so they renew as rarely as its lease allows.
                    (0..3).for_each(|_| _ = world.add(config(1), vec![leased("b", lease)]));
                    world.run_until(S(1));
                    // One worker is busy, and one is idle.
                    world.add(config(2), vec![leased("a", 3)]);
                    world.add(config(2), vec![leased("c", 3)]);
                    world.enqueue_many("a", 200);
                    world.run_until(S(20) + ms(after));
                    world.set_server_clock(ahead);
                    world.run_until(S(400));
                    let lost = world.entries("stale-recovered");
                    assert_eq!(
                        (lost, world.overlaps),
                        (0, 0),
                        "a lease of {lease} s, {ahead:?} ahead after {after} ms"
                    );
                }
            }
        }
    }
}
