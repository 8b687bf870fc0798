//! What the log tells an operator.

use std::time::Duration;

use log::Level;

use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;

const S: fn(u64) -> Duration = Duration::from_secs;

fn is_start(event: &Event) -> bool {
    matches!(event, Event::WorkerStarted { .. })
}

fn is_about_slots(event: &Event) -> bool {
    matches!(event, Event::SlotsTaken { .. })
}

/// The lines about jobs that are more than debug.
fn lines(world: &World, node: usize) -> Vec<(Level, String)> {
    let events = world.nodes[node].events.iter().filter(|event| event.job().is_some());
    events.map(|event| (event.level(), event.to_string())).filter(|(level, _)| *level < Level::Debug).collect()
}

#[test]
fn a_worker_says_that_it_has_started_when_it_can_claim_and_only_once() {
    let mut world = World::new(1);
    world.server_up = false;
    let node = world.add(config(3), vec![kind("a")]);
    world.run_until(S(20));
    assert_eq!(world.nodes[node].events(is_start), 0, "there is no connection");
    world.server_up = true;
    world.run_until(S(40));
    let started = world.nodes[node].events.iter().find(|event| is_start(event)).unwrap().to_string();
    assert_eq!(started, format!("worker {} started, slots: 3", world.nodes[node].name));
    world.cut_all();
    world.run_until(S(60));
    assert_eq!(world.nodes[node].events(is_start), 1);
}

#[test]
fn each_failed_run_has_one_line_with_kind_job_run_and_error() {
    let ends: [(fn() -> RunEnd, Level, &str); 5] = [
        (
            || RunEnd::Failed { message: "no".into(), permanent: false },
            Level::Info,
            "failed after 1.0ms, and will be retried: no",
        ),
        (|| RunEnd::Failed { message: "no".into(), permanent: true }, Level::Warn, "dead after 1.0ms: no"),
        (
            || RunEnd::Panicked("panicked: oh".into()),
            Level::Info,
            "failed after 1.0ms, and will be retried: panicked: oh",
        ),
        (
            || RunEnd::Undecodable("cannot decode".into()),
            Level::Info,
            "failed after 1.0ms, and will be retried: cannot decode",
        ),
        (
            || RunEnd::CompletedItself("complete_in"),
            Level::Info,
            "failed after 1.0ms, and will be retried: the handler called complete_in and returned Completed, but the transaction was not \
             committed",
        ),
    ];
    for (end, level, told) in ends {
        let mut world = World::new(1);
        world.behave(move |_, id| Behaviour {
            end: if id.run == 1 { end() } else { RunEnd::Completed { note: None } },
            ..Behaviour::takes(ms(1))
        });
        let job = world.enqueue("a", Priority::Normal, Duration::ZERO);
        let node = world.add(config(1), vec![kind("a")]);
        world.run_until(S(600));
        assert_eq!(lines(&world, node), [(level, format!("job {job} (a), run 1: {told}"))]);
    }
}

#[test]
fn a_time_out_has_one_line_and_a_thread_that_returns_later_is_no_warning() {
    for blocking in [false, true] {
        let mut world = World::new(1);
        world.behave(|_, id| Behaviour::takes(if id.run == 1 { S(5) } else { ms(1) }));
        let job = world.enqueue("a", Priority::Normal, Duration::ZERO);
        let node = world.add(config(1), vec![KindRule { timeout: Some(S(2)), blocking, ..kind("a") }]);
        world.run_until(S(30));
        let lines = lines(&world, node);
        assert_eq!(
            lines[0],
            (Level::Info, format!("job {job} (a), run 1: failed after 2.0s, and will be retried: timed out after 2s"))
        );
        assert_eq!(lines.len(), if blocking { 2 } else { 1 }, "{lines:?}");
        assert!(lines.iter().all(|(level, _)| *level == Level::Info), "{lines:?}");
    }
}

#[test]
fn slots_that_are_all_taken_for_a_minute_are_reported_once_with_the_oldest_run() {
    let mut world = World::new(1);
    world.behave(|kind, _| if kind == "hangs" { Behaviour::stuck() } else { Behaviour::takes(S(40)) });
    let first = world.enqueue("hangs", Priority::Normal, Duration::ZERO);
    let node = world.add(config(2), vec![kind("hangs"), kind("slow")]);
    world.run_until(S(100));
    assert_eq!(world.nodes[node].events(is_about_slots), 0, "a slot is free");
    world.enqueue("slow", Priority::Normal, Duration::ZERO);
    world.run_until(S(139));
    world.enqueue("hangs", Priority::Normal, Duration::ZERO);
    world.run_until(S(199));
    assert_eq!(world.nodes[node].events(is_about_slots), 0, "a run has ended within the last minute");
    // The run of 40 s may need twice its time.
    world.run_until(S(222));
    let told: Vec<_> = world.nodes[node].events.iter().filter(|event| is_about_slots(event)).collect();
    let [event] = told[..] else { panic!("{told:?}") };
    let text =
        format!("all slots (2) are taken, and no run has ended for 80s; job {first} (hangs), run 1, has run for 220s");
    assert_eq!((event.level(), event.to_string()), (Level::Warn, text));
    world.run_until(S(2_000));
    assert_eq!(world.nodes[node].events(is_about_slots), 1);
}

#[test]
fn slots_are_not_reported_while_results_wait_for_the_server() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1)));
    world.enqueue_many("a", 2);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(ms(500));
    world.take_server_away(S(200));
    world.run_until(S(300));
    assert_eq!(world.nodes[node].events(is_about_slots), 0);
    assert!(world.all_finished());
}

#[test]
fn a_worker_of_long_jobs_reports_its_slots_only_when_a_run_takes_much_longer_than_usual() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.job == 9 { S(3_000) } else { S(600) }));
    world.enqueue_many("a", 9);
    let node = world.add(config(1), vec![kind("a")]);
    world.run_until(S(4_900));
    assert_eq!(world.nodes[node].events(is_about_slots), 1, "the first one, because nothing was known yet");
    world.run_until(S(6_100));
    assert_eq!(world.nodes[node].events(is_about_slots), 2);
}
