//! A worker that claims jobs before slots are free.

use std::time::Duration;

use super::server::{State, json, new_job};
use super::world::*;
use crate::events::observer::Event;
use crate::handler::request::HandlerRequest;
use crate::job::batch::Batch;
use crate::job::cooldown::NewCooldown;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::limits::CONFIRMED_FOR;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;
const SLOTS: usize = 8;

/// The handlers take 2 ms, and so does a statement.
fn world_of(fetch_ahead: usize, kinds: Vec<KindRule>) -> World {
    let mut world = World::new(1);
    world.watch_closely();
    world.latency = ms(2);
    world.behave(|_, _| Behaviour::takes(ms(2)));
    world.add(Config { fetch_ahead, ..config(SLOTS) }, kinds);
    world
}

/// It has run for half a second, and its window is full.
fn in_backlog(rule: KindRule) -> World {
    let mut world = world_of(1_000, vec![rule]);
    world.enqueue_many("a", 4_000);
    world.run_until(ms(500));
    assert!(waiting(&world).len() > 50);
    world
}

/// The jobs that are claimed and have not begun, the next one first.
fn waiting(world: &World) -> Vec<i64> {
    let claimed = world.server.live.iter().filter(|(_, row)| row.is_of(row.run_count, &world.nodes[0].name));
    claimed.map(|(id, _)| *id).filter(|job| started_at(world, *job).is_none()).collect()
}

fn started_at(world: &World, job: i64) -> Option<Duration> {
    world.starts.iter().rev().find(|(_, id)| id.job == job).map(|(at, _)| *at)
}

fn last_start(world: &World) -> Duration {
    world.starts.last().unwrap().0
}

/// The most jobs that the worker holds at any moment until then.
fn most_held(world: &mut World, until: Duration) -> usize {
    let mut most = 0;
    world.run_while(until, |world| {
        most = most.max(world.nodes[0].engine.as_ref().unwrap().context().runs.held());
        true
    });
    most
}

#[test]
fn slots_do_not_wait_for_the_server_between_two_jobs() {
    let starts_in_a_second = |fetch_ahead| {
        let mut world = world_of(fetch_ahead, vec![kind("a")]);
        world.enqueue_many("a", 5_000);
        world.run_until(S(1));
        assert_eq!(world.entries("released"), 0);
        world.starts.len()
    };
    assert!(starts_in_a_second(0) < 2_000);
    assert!(starts_in_a_second(1_000) > 3_700, "{} of 4,000", starts_in_a_second(1_000));
}

#[test]
fn the_window_has_the_work_of_50_ms_and_no_more_than_the_setting() {
    for (fetch_ahead, takes, window) in [(0, 2, 0..=0), (20, 2, 20..=20), (1_000, 2, 150..=210), (1_000, 300, 0..=0)] {
        let mut world = world_of(fetch_ahead, vec![kind("a")]);
        world.behave(move |_, _| Behaviour::takes(ms(takes)));
        world.enqueue_many("a", 5_000);
        let held = most_held(&mut world, S(1)) - SLOTS;
        assert!(window.contains(&held), "{held} jobs of {takes} ms under {fetch_ahead}");
    }
}

#[test]
fn nothing_is_fetched_ahead_without_a_backlog() {
    let mut world = world_of(1_000, vec![kind("a")]);
    for at in 0..500 {
        world.at(ms(100 + 2 * at), |world| _ = world.enqueue("a", Priority::Normal, Duration::ZERO));
    }
    assert!(most_held(&mut world, S(2)) <= SLOTS);
    assert!(world.all_finished());
    assert_eq!(world.nodes[0].sent("check_window"), 0);
}

#[test]
fn jobs_go_back_when_handlers_turn_slow() {
    let mut world = in_backlog(kind("a"));
    world.behave(|_, _| Behaviour::takes(S(5)));
    world.run_until(ms(800));
    assert_eq!(world.claimed_by(0), SLOTS);
    let released = world.entries("released");
    world.run_until(S(20));
    assert_eq!(world.entries("released"), released, "it takes no more");
    assert!(world.server.live.values().all(|row| row.failures == 0));
}

#[test]
fn a_kind_that_must_not_wait_is_left_out_and_the_others_are_fetched_ahead() {
    let rules = [
        KindRule { cap: Some(2), ..kind("b") },
        KindRule { reserved: 1, ..kind("b") },
        KindRule { batch: Some(Batch::up_to(5)), ..kind("b") },
        KindRule { attempts: Some(1), ..kind("b") },
        KindRule { limits: Limits::none().ordered(), ..kind("b") },
        KindRule { limits: Limits::none().rate_in_all(100, S(1)), ..kind("b") },
        KindRule { limits: Limits::none().rate_per_lane(100, S(1)), ..kind("b") },
    ];
    for rule in rules {
        let mut world = world_of(1_000, vec![rule.clone(), kind("a")]);
        // All jobs have the same age, so the first kind goes first.
        for nth in 0..4_000 {
            let lane = (nth % 200 == 0).then(|| "acme".to_owned());
            world.server.enqueue_new(&NewJob { lane: lane.clone(), ..new_job(if lane.is_some() { "b" } else { "a" }) });
        }
        world.announce("a", Duration::ZERO);
        world.announce("b", Duration::ZERO);
        assert!(world.run_while(ms(1_300), |world| !world.all_finished()), "{rule:?}");
        let ahead = |name| world.server.finished.values().filter(|(row, _)| row.kind == name && row.is_ahead()).count();
        assert!(ahead("a") > 3_000 && ahead("b") == 0, "{} and {} with {rule:?}", ahead("a"), ahead("b"));
    }
}

#[test]
fn a_kind_with_a_limit_for_each_lane_is_fetched_ahead_within_it() {
    let mut world = world_of(1_000, vec![KindRule { limits: Limits::none().per_lane(3), ..kind("a") }]);
    for nth in 0..2_000 {
        world.server.enqueue_new(&NewJob { lane: Some((nth % 100).to_string()), ..new_job("a") });
    }
    assert!(most_held(&mut world, S(1)) > 100);
    assert!(world.all_finished());
}

#[test]
fn an_urgent_job_waits_for_one_window_at_most() {
    for other in [kind("b"), KindRule { attempts: Some(1), ..kind("b") }, KindRule { reserved: 1, ..kind("b") }] {
        let mut world = world_of(1_000, vec![kind("a"), other.clone()]);
        world.enqueue_many("a", 8_000);
        for at in (300..1_500).step_by(170).map(ms) {
            world.run_until(at);
            let job = world.enqueue("b", Priority::High, Duration::ZERO);
            world.run_until(at + if other.reserved > 0 { ms(10) } else { ms(70) });
            assert!(started_at(&world, job).is_some(), "at {at:?} with {other:?}");
        }
    }
}

#[test]
fn lower_priorities_keep_their_shares() {
    for other in [kind("b"), KindRule { attempts: Some(1), ..kind("b") }] {
        let mut world = world_of(1_000, vec![kind("a"), other.clone()]);
        (0..2_000).for_each(|_| _ = world.server.enqueue("b", Priority::Low, Duration::ZERO));
        world.enqueue_many("a", 12_000);
        world.run_until(S(3));
        let low = world.starts.iter().filter(|(_, id)| id.job <= 2_000).count();
        let share = low as f64 / world.starts.len() as f64;
        assert!((0.05..0.075).contains(&share), "{share} with {other:?}");
    }
}

#[test]
fn a_waiting_job_obeys_a_cancel_even_without_a_notification() {
    let mut world = in_backlog(kind("a"));
    let job = *waiting(&world).last().unwrap();
    assert!(world.server.request_cancel(job));
    world.run_until(S(1));
    assert_eq!((started_at(&world, job), world.server.finished[&job].1), (None, "cancelled"));
}

#[test]
fn waiting_jobs_obey_a_pause_and_the_cooldown_of_another_worker() {
    let changes: [fn(&mut World); 2] =
        [|world| _ = world.server.paused_kinds.insert("a".into()), |world| world.server.cooldowns.push(S(1_000))];
    for (nth, change) in changes.into_iter().enumerate() {
        let mut world = in_backlog(kind("a"));
        let jobs = waiting(&world);
        change(&mut world);
        // The model's claims know no cooldown.
        world.server.kind_needs.extend((nth == 1).then(|| ("a".to_owned(), 99)));
        world.run_until(ms(600));
        assert!(last_start(&world) <= ms(503) + CONFIRMED_FOR, "{:?}", last_start(&world));
        assert!(started_at(&world, *jobs.last().unwrap()).is_none());
        assert_eq!(world.claimed_by(0), 0);
    }
}

#[test]
fn no_waiting_job_starts_once_a_handler_has_asked_for_a_cooldown() {
    let mut world = in_backlog(kind("a"));
    let (run, cooldown) = (world.starts.last().unwrap().1, NewCooldown { kind: "a", lane: None, time: S(60) });
    world.tell(0, Input::Asked(run, HandlerRequest::CoolDown(cooldown)));
    world.server.kind_needs.insert("a".into(), 99);
    world.run_until(ms(600));
    assert!(last_start(&world) <= ms(500));
    assert_eq!(world.claimed_by(0), 0);
}

#[test]
fn no_waiting_job_starts_while_the_server_is_silent() {
    let mut world = in_backlog(kind("a"));
    world.hung = true;
    world.run_until(S(1));
    assert!(last_start(&world) <= ms(501) + CONFIRMED_FOR);
}

#[test]
fn a_waiting_job_does_not_start_after_its_deadline() {
    let mut world = world_of(1_000, vec![kind("a")]);
    // Job n would start after about n / 4 ms, and is claimed 40 ms before that.
    for nth in 1..=3_000_u32 {
        let start_within = (nth % 50 == 0).then(|| f64::from(nth) / 4_000.0 + f64::from(nth % 250) / 2_500.0);
        world.server.enqueue_new(&NewJob { start_within, ..new_job("a") });
    }
    let deadlines = Vec::from_iter(world.server.live.iter().filter_map(|(id, row)| Some((*id, row.start_by?))));
    assert!(world.run_while(S(5), |world| !world.all_finished()));
    for (job, deadline) in &deadlines {
        assert!(started_at(&world, *job).is_none_or(|at| at <= *deadline + ms(1)), "job {job}");
    }
    let expired = world.nodes[0].events(|event| matches!(event, Event::Expired { .. }));
    assert!(world.entries("released") > 0 && expired < deadlines.len(), "{expired} have expired");
}

#[test]
fn a_shutdown_gives_waiting_jobs_back_while_threads_still_run() {
    let mut world = in_backlog(KindRule { blocking: true, ..kind("a") });
    world.behave(|_, _| Behaviour::takes(S(100)));
    world.run_until(ms(510));
    world.tell(0, Input::Shutdown);
    world.run_until(ms(520));
    assert_eq!(world.claimed_by(0), world.handlers(0));
    assert!(world.entries("released") > 50 && last_start(&world) <= ms(510));
}

#[test]
fn a_crash_is_no_failure_of_a_waiting_job_and_makes_it_no_suspect() {
    let mut world = in_backlog(KindRule { lease: S(3), ..kind("a") });
    let jobs = waiting(&world);
    world.kill(0);
    world.add(config(1), vec![kind("b")]);
    world.run_until(S(60));
    for row in jobs.iter().map(|job| &world.server.live[job]) {
        assert_eq!((row.failures, row.losses, &row.state), (0, 1, &State::Ready));
    }
}

#[test]
fn a_job_that_ends_each_of_its_workers_is_spared_only_once() {
    const POISON: i64 = 1_000;
    let rule = KindRule { lease: S(3), attempts: Some(3), ..kind("a") };
    let mut world = world_of(1_000, vec![rule.clone()]);
    world.behave(|_, id| if id.job == POISON { Behaviour::stuck() } else { Behaviour::takes(ms(2)) });
    world.enqueue_many("a", 3_000);
    let runs = |world: &World| world.starts.iter().filter(|(_, id)| id.job == POISON).count();
    for node in 0..4 {
        assert!(world.run_while(S(9_000), |world| runs(world) == node));
        world.kill(node);
        world.add(Config { fetch_ahead: 1_000, ..config(SLOTS) }, vec![rule.clone()]);
    }
    assert!(world.run_while(S(9_000), |world| !world.all_finished()));
    let dead = Vec::from_iter(world.server.finished.iter().filter(|(_, (_, end))| *end == "dead").map(|(id, _)| *id));
    assert_eq!((dead, runs(&world)), (vec![POISON], 4));
}

#[test]
fn timeouts_and_run_times_count_from_the_real_start() {
    let mut world = in_backlog(KindRule { timeout: Some(ms(5)), ..kind("a") });
    world.run_until(S(5));
    assert_eq!(world.entries("completed"), 4_000);
    assert_eq!(world.nodes[0].events(|event| matches!(event, Event::Settled { ran, .. } if *ran == ms(2))), 4_000);
}

#[test]
fn results_whose_rows_are_locked_stop_no_slot() {
    let mut world = world_of(4, vec![kind("a")]);
    world.enqueue_many("a", 1_000);
    world.run_until(ms(100));
    let last_runs = Vec::from_iter(world.starts.iter().rev().take(4).map(|(_, id)| id.job));
    last_runs.into_iter().for_each(|job| world.hold_row(job));
    world.run_until(S(2));
    assert_eq!(world.server.live.len(), 4);
}

#[test]
fn large_payloads_make_the_window_small() {
    let mut world = world_of(1_000, vec![kind("a")]);
    let payload = format!("\"{}\"", "x".repeat(200_000));
    for _ in 0..600 {
        world.server.enqueue_new(&NewJob { payload: json(&payload), ..new_job("a") });
    }
    assert!((SLOTS + 1..=SLOTS + 40).contains(&most_held(&mut world, S(1))));
}

#[test]
fn large_carries_make_the_window_small() {
    let mut world = world_of(1_000, vec![kind("a")]);
    world.enqueue_many("a", 600);
    let carry = format!("\"{}\"", "x".repeat(200_000));
    world.server.live.values_mut().for_each(|row| row.carry = Some(carry.clone()));
    assert!((SLOTS + 1..=SLOTS + 40).contains(&most_held(&mut world, S(1))));
}

#[test]
fn fetching_ahead_makes_no_worker_slower_however_far_its_server_is() {
    let mut slower = Vec::new();
    for (slots, takes) in [(8, 2), (8, 50), (32, 10)] {
        for latency in [30, 40, 60, 200] {
            let [without, with] = [0, 1_000].map(|fetch_ahead| {
                let mut world = World::new(1);
                world.latency = ms(latency);
                world.behave(move |_, _| Behaviour::takes(ms(takes)));
                world.add(Config { fetch_ahead, ..config(slots) }, vec![kind("a")]);
                world.enqueue_many("a", slots * 30);
                assert!(world.run_while(S(600), |world| !world.all_finished()));
                world.time
            });
            slower.extend((with > without.mul_f64(1.05)).then_some((slots, takes, latency)));
        }
    }
    assert_eq!(slower, []);
}

#[test]
fn younger_jobs_of_other_kinds_do_not_starve_the_window() {
    let others = [KindRule { attempts: Some(1), ..kind("b") }, KindRule { cap: Some(2), ..kind("b") }];
    // With some of these numbers, a probe comes just when the window has got the last older jobs.
    for (older, other) in (60..100).zip(others.iter().cycle()) {
        let mut world = World::new(1);
        world.latency = ms(2);
        world.behave(|_, _| Behaviour::takes(ms(2)));
        world.add(Config { fetch_ahead: 1_000, ..config(1) }, vec![kind("a"), other.clone()]);
        world.enqueue_many("a", older);
        world.run_until(ms(1));
        world.enqueue_many("b", 60);
        assert!(world.run_while(S(5), |world| !world.all_finished()));
        let last_older = world.starts.iter().rposition(|(_, id)| id.job <= older as i64).unwrap();
        assert!(last_older <= older, "{} jobs have overtaken {older} with {other:?}", last_older + 1 - older);
        assert_eq!(world.entries("released"), 0);
    }
}

#[test]
fn a_waiting_job_does_not_start_once_it_belongs_to_another_worker() {
    let mut world = in_backlog(kind("a"));
    let job = *waiting(&world).last().unwrap();
    world.server.live.get_mut(&job).unwrap().run_count += 1;
    world.run_until(ms(700));
    assert_eq!(started_at(&world, job), None);
}
