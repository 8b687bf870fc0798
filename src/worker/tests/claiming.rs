use std::collections::BTreeSet;
use std::time::Duration;

use super::world::{World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;
use crate::worker::tests::world::handlers::Behaviour;

const S: fn(u64) -> Duration = Duration::from_secs;

fn capped(name: &'static str, cap: usize) -> KindRule {
    KindRule { cap: Some(cap), ..kind(name) }
}

#[test]
fn every_job_runs_once_and_completes() {
    let mut world = World::new(1);
    world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    let node = world.add(config(4), vec![kind("a")]);
    world.at(ms(50), |world| world.enqueue_many("a", 500));
    world.run_until(S(5));
    assert!(world.all_finished());
    assert_eq!(world.entries("completed"), 501);
    assert!(world.nodes[node].events.len() > 501);
    world.assert_sound();
}

#[test]
fn results_and_claims_share_their_exchanges() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(Duration::ZERO));
    world.enqueue_many("a", 1_600);
    let node = world.add(config(16), vec![kind("a")]);
    world.run_until(S(5));
    assert!(world.all_finished());
    let exchanges = world.nodes[node]
        .statements
        .iter()
        .filter(|(_, name)| matches!(*name, "exchange" | "claim" | "settle"))
        .count();
    // The first backlog takes two more. A claim for low priorities that finds nothing takes another one.
    assert!(exchanges <= 115, "{exchanges} exchanges for 100 batches");
}

#[test]
fn an_idle_worker_asks_at_most_five_times_in_poll_max() {
    let mut world = World::new(1);
    let node = world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(5));
    let before = world.nodes[node].statements.len();
    world.run_until(S(305));
    let asked = world.nodes[node].statements.len() - before;
    assert!((10..=50).contains(&asked), "{asked} statements in ten times poll_max");
}

#[test]
fn a_notification_starts_a_job_at_once_and_a_foreign_one_costs_nothing() {
    let mut world = World::new(1);
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(1));
    let before = world.nodes[node].statements.len();
    world.enqueue("foreign", Priority::Normal, Duration::ZERO);
    world.run_until(S(2));
    assert_eq!(world.nodes[node].statements.len(), before);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(2) + ms(20), |world| world.entries("completed") == 0));
    world.assert_sound();
}

#[test]
fn a_lost_notification_delays_a_job_by_at_most_poll_max() {
    let mut world = World::new(1);
    world.add(config(4), vec![kind("a")]);
    world.run_until(S(40));
    world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    assert!(world.run_while(S(71), |world| world.entries("completed") == 0));
}

#[test]
fn a_delayed_job_starts_when_it_is_due_without_a_poll() {
    let mut world = World::new(1);
    let mut patient = config(4);
    patient.poll_max = S(60);
    world.add(patient, vec![kind("a")]);
    world.run_until(S(5));
    world.enqueue("a", Priority::Normal, S(1));
    world.run_until(S(6) - ms(1));
    assert!(world.server.claims.is_empty());
    world.run_until(S(6) + ms(20));
    assert_eq!(world.server.claims.len(), 1);
}

#[test]
fn a_delayed_job_starts_when_it_is_due_although_its_transaction_was_open_for_long() {
    let story = |open: Duration| {
        let mut world = World::new(1);
        let node = world.add(Config { poll_max: S(60), ..config(4) }, vec![kind("a")]);
        world.run_until(S(50));
        world.enqueue_in_transaction("a", S(3), open);
        world.run_until(S(59));
        assert_eq!(world.server.claims.len(), 1, "open for {open:?}");
        let (claimed, ..) = world.server.claims[0];
        (claimed - S(50), world.nodes[node].statements.len())
    };
    let (_, usual) = story(Duration::ZERO);
    for (open, claimed) in [(0, 3_000), (10, 3_000), (500, 3_000), (2_000, 3_000), (2_999, 3_000), (5_000, 5_000)] {
        let (after, statements) = story(ms(open));
        assert!(after >= ms(claimed) && after <= ms(claimed + 25), "open for {open} ms, claimed after {after:?}");
        assert!(statements <= usual + usize::from(open > 20), "{statements} statements instead of {usual}");
    }
}

#[test]
fn a_worker_with_one_slot_runs_one_job_at_a_time_in_order() {
    let mut world = World::new(1);
    let low = world.server.enqueue("a", Priority::Low, Duration::ZERO);
    let first = world.server.enqueue("a", Priority::High, Duration::ZERO);
    let second = world.server.enqueue("a", Priority::High, Duration::ZERO);
    let mut strict = config(1);
    strict.priority_ratio = None;
    world.add(strict, vec![kind("a")]);
    world.run_until(S(1));
    let order: Vec<i64> = world.server.claims.iter().map(|(_, id, ..)| id.job).collect();
    assert_eq!(order, [first, second, low]);
}

#[test]
fn a_kind_at_its_cap_stays_pending_and_delays_no_other() {
    let mut world = World::new(1);
    world.behave(|kind, _| Behaviour::takes(if kind == "tight" { ms(400) } else { ms(5) }));
    world.enqueue_many("tight", 20);
    world.enqueue_many("free", 100);
    world.add(config(8), vec![capped("tight", 2), kind("free")]);
    world.run_until(ms(350));
    let free = world.server.finished.values().filter(|(row, _)| row.kind == "free").count();
    assert_eq!(free, 100);
    world.run_until(S(10));
    assert!(world.all_finished());
    world.assert_sound();
}

#[test]
fn shares_follow_the_ratio_under_saturation() {
    for (concurrency, least_beside, takes) in [(1, 64, 0), (16, 64, 0), (16, 1, 0), (16, 1, 1), (16, 4, 3)] {
        let mut world = World::new(7);
        world.behave(move |_, id| Behaviour::takes(ms(takes) * (id.job % 4).unsigned_abs() as u32));
        for (priority, jobs) in [(Priority::High, 1_300), (Priority::Normal, 400), (Priority::Low, 200)] {
            for _ in 0..jobs {
                world.server.enqueue("a", priority, Duration::ZERO);
            }
        }
        world.add(Config { least_beside, ..config(concurrency) }, vec![kind("a")]);
        world.run_while(S(60), |world| world.server.claims.len() < 1_600);
        let share = |wanted: Priority| {
            let of_it =
                world.server.claims.iter().take(1_600).filter(|(_, _, _, priority)| *priority == wanted).count();
            of_it as f64 / 16.0
        };
        assert!(
            (share(Priority::High) - 75.0).abs() <= 2.0,
            "{concurrency}, {least_beside}, {takes}: {}",
            share(Priority::High)
        );
        assert!(
            (share(Priority::Normal) - 18.75).abs() <= 2.0,
            "{concurrency}, {least_beside}, {takes}: {}",
            share(Priority::Normal)
        );
        assert!(
            (share(Priority::Low) - 6.25).abs() <= 2.0,
            "{concurrency}, {least_beside}, {takes}: {}",
            share(Priority::Low)
        );
    }
}

#[test]
fn a_saturated_worker_with_jobs_falling_due_does_little_housekeeping() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(300)));
    world.enqueue_many("a", 400);
    for n in 0..500 {
        world.server.enqueue("a", Priority::Low, ms(1_000 + n * 9));
    }
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(1));
    let housekeeping = |world: &World| {
        let names = world.nodes[node].statements.iter().map(|(_, name)| *name);
        names.filter(|name| !matches!(*name, "exchange" | "claim" | "settle")).count()
    };
    let before = housekeeping(&world);
    world.run_until(S(6));
    let asked = housekeeping(&world) - before;
    assert!(asked <= 25, "{asked} housekeeping statements in five seconds");
}

#[test]
fn workers_share_a_queue_without_running_a_job_twice() {
    let mut world = World::new(1);
    for _ in 0..4 {
        world.add(config(8), vec![kind("a")]);
    }
    world.run_until(ms(100));
    world.enqueue_many("a", 2_000);
    world.run_until(S(20));
    assert!(world.all_finished());
    assert_eq!((world.entries("completed"), world.overlaps), (2_000, 0));
    world.assert_sound();
}

#[test]
fn by_default_a_worker_waits_half_a_minute_for_a_poll_and_for_its_handlers() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1_000)));
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(10));
    // No notification is sent.
    world.server.enqueue("a", Priority::Normal, Duration::ZERO);
    let polls = |world: &World| {
        world.nodes[node]
            .statements
            .iter()
            .filter(|(_, name)| *name == "next_work")
            .map(|(at, _)| *at)
            .collect::<Vec<_>>()
    };
    world.run_until(S(50));
    let found = polls(&world);
    assert!(found.windows(2).any(|pair| pair[1] - pair[0] >= S(29) && pair[1] - pair[0] <= S(31)), "{found:?}");
    assert_eq!(world.claimed_by(node), 1);
    let (took, report) = world.stop(node, S(60));
    assert!(took >= S(30) && took <= S(31), "{took:?}");
    assert_eq!(report.released, 1);
}

#[test]
fn an_older_reply_does_not_hide_the_notification_of_a_later_job() {
    for question in ["next_work", "promote"] {
        let mut world = World::new(1);
        let mut patient = config(4);
        patient.poll_max = S(60);
        let node = world.add(patient, vec![kind("a")]);
        world.run_until(S(5));
        // A poll asks for the next work. So this job must be due before the next poll.
        let early = if question == "promote" { S(2) } else { S(600) };
        world.enqueue("a", Priority::Normal, early);
        let asked = |world: &World| world.nodes[node].sent(question);
        let before = asked(&world);
        assert!(world.run_while(S(70), |world| asked(world) == before), "{question}");
        // The server has answered, and the answer is on its way.
        let sent = world.time;
        world.run_until(sent + Duration::from_micros(300));
        let job = world.server.enqueue("a", Priority::Normal, S(1));
        world.tell(node, Input::Notified(crate::sql::notification::encode(&["a"], S(1))));
        world.run_until(sent + S(2));
        assert!(world.server.finished.contains_key(&job), "{question}");
    }
}

#[test]
fn a_job_that_is_locked_for_minutes_costs_few_statements_and_hides_no_other() {
    let mut world = World::new(1);
    let held = world.server.enqueue("a", Priority::High, Duration::ZERO);
    world.hold_row(held);
    let node = world.add(config(1), vec![kind("a"), capped("b", 1)]);
    world.run_until(S(10));
    let before = world.nodes[node].statements.len();
    world.run_until(S(70));
    let sent = world.nodes[node].statements.len() - before;
    assert!((60..=60 * 5).contains(&sent), "it looks again once a second: {sent} statements in a minute");
    for (nth, name) in ["a", "b"].into_iter().cycle().take(20).enumerate() {
        let now = world.time;
        let id = world.enqueue(name, Priority::Low, Duration::ZERO);
        world.run_until(now + ms(300));
        let started = world.starts.iter().find(|(_, run)| run.job == id).map(|(at, _)| *at - now);
        assert!(started.is_some_and(|took| took < ms(10)), "job {nth}: {started:?}");
    }
    world.server.locked.clear();
    let free = world.time;
    world.run_until(free + ms(1_100));
    assert!(world.all_finished(), "it runs within a second once it is free");
}

#[test]
fn thousands_of_locked_rows_hide_no_job_behind_them() {
    for (held, delay) in [(6_000, Duration::ZERO), (1_500, S(1))] {
        let mut world = World::new(1);
        for _ in 0..held {
            let job = world.server.enqueue("a", Priority::Normal, delay);
            world.hold_row(job);
        }
        world.add(config(4), vec![kind("a"), capped("b", 1)]);
        world.run_until(S(5));
        for name in ["a", "b"] {
            let now = world.time;
            let job = world.enqueue(name, Priority::Normal, delay);
            world.run_until(now + delay + S(1) + ms(200));
            assert!(world.server.finished.contains_key(&job), "{held} held rows hide a job of kind {name}");
        }
    }
}

#[test]
fn a_job_that_pauses_without_a_delay_lets_others_start() {
    for pausing in [1, 3] {
        let mut world = World::new(1);
        world.behave(move |_, id| match id.job <= pausing {
            true => {
                Behaviour { end: RunEnd::Paused { resume_in: Duration::ZERO, note: None }, ..Behaviour::takes(ms(10)) }
            }
            false => Behaviour::takes(ms(10)),
        });
        world.enqueue_many("a", usize::try_from(pausing).unwrap() + 5);
        world.add(config(1), vec![kind("a")]);
        assert!(world.run_while(S(2), |world| world.server.finished.len() < 5), "{pausing} jobs starve the others");
        let order: Vec<bool> = world.server.claims.iter().map(|(_, id, ..)| id.job <= pausing).collect();
        let first = usize::try_from(pausing).unwrap();
        assert_eq!(
            order.iter().position(|pauses| !pauses),
            Some(first),
            "another one starts when each has paused once"
        );
        let runs = world.server.claims.len();
        world.run_until(world.time + S(1));
        assert!(world.server.claims.len() > runs + 50, "they go on");
    }
}

#[test]
fn a_job_that_the_server_cannot_return_is_named_and_the_others_run() {
    let mut world = World::new(1);
    world.enqueue_many("a", 60);
    world.server.unreadable = [1, 2, 30].into();
    let node = world.add(config(16), vec![kind("a")]);
    assert!(world.run_while(S(10), |world| world.server.live.len() > 3), "{:?}", world.nodes[node].statements);
    let named = |event: &Event| match event {
        Event::Unclaimable { job, .. } => Some(job.get()),
        _ => None,
    };
    let named = |world: &World| world.nodes[node].events.iter().filter_map(named).collect::<Vec<_>>();
    let found: BTreeSet<i64> = named(&world).into_iter().collect();
    assert_eq!(found, [1, 2, 30].into());
    world.run_until(S(600));
    let before = world.nodes[node].statements.len();
    world.run_until(S(900));
    let sent = world.nodes[node].statements.len() - before;
    assert!(sent <= 60, "they are left alone for longer each time: {sent} statements in five minutes");
    world.server.unreadable.clear();
    assert!(world.run_while(S(2_500), |world| !world.all_finished()), "and tried again");
}

/// The jobs that the worker has reported as refused.
fn refused(world: &World, node: usize) -> BTreeSet<i64> {
    let job = |event: &Event| if let Event::Unclaimable { job, .. } = event { Some(job.get()) } else { None };
    world.nodes[node].events.iter().filter_map(job).collect()
}

#[test]
fn a_paused_job_is_not_taken_for_the_one_that_the_server_refuses() {
    let mut world = World::new(1);
    let paused = || RunEnd::Paused { resume_in: Duration::ZERO, note: None };
    world.behave(move |_, _| Behaviour { end: paused(), ..Behaviour::takes(ms(1)) });
    world.enqueue_many("a", 2);
    world.server.unreadable = [2].into();
    let node = world.add(config(1), vec![kind("a")]);
    world.run_until(S(8));
    assert_eq!(refused(&world, node), [2].into());
}

#[test]
fn a_suspect_is_not_taken_for_the_job_that_the_server_refuses() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1_000)));
    world.enqueue_many("a", 3);
    // One suspect runs, so the other one has to wait.
    [1, 2].iter().for_each(|id| world.server.live.get_mut(id).unwrap().losses = 2);
    world.server.unreadable = [3].into();
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(60));
    assert_eq!(refused(&world, node), [3].into());
}

#[test]
fn jobs_that_are_too_large_for_the_line_are_claimed_and_settled_in_parts() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour { end: RunEnd::Completed { note: None }, ..Behaviour::takes(ms(1)) });
    world.enqueue_many("a", 120);
    let node = world.add(config(64), vec![kind("a")]);
    // 64 of them take longer than a statement may.
    world.lines.insert(node, ms(250));
    assert!(world.run_while(S(120), |world| !world.all_finished()), "{} are left", world.server.live.len());
    let timed_out = world.nodes[node].events(|event| matches!(event, Event::StatementFailed { .. }));
    assert!(timed_out <= 3, "{timed_out} statements took too long");
    assert_eq!(world.entries("stale-recovered"), 0);
}
