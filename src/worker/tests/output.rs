//! When a worker stores output, and what waits for that.

use std::sync::Arc;

use super::contract::S;
use super::server::json;
use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::features::output::queries::StoreOutput;
use crate::handler::output::RunOutput;
use crate::handler::output::buffer::{NewItem, NewProgress};
use crate::handler::request::HandlerRequest;
use crate::job::id::RunId;
use crate::job::output::Progress;
use crate::worker::Input;

fn running(jobs: usize) -> (World, Vec<Arc<RunOutput>>) {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::stuck());
    world.enqueue_many("a", jobs);
    world.add(config(jobs), vec![kind("a")]);
    world.run_until(ms(500));
    (world, (0..jobs).map(|_| Arc::default()).collect())
}

/// Each run emits an item and its progress every 10 ms.
fn emit(world: &mut World, outputs: &[Arc<RunOutput>], total: u64) {
    for done in 1..=total {
        world.run_until(world.time + ms(10));
        for (job, output) in (1..).zip(outputs) {
            let was_empty = output.buffer.lock().is_empty();
            output.buffer.lock().push(Some(NewItem { step: None, value: json("1") }));
            output.buffer.lock().set_progress(NewProgress { value: Progress { done, total }, with_children: false });
            if was_empty {
                world.tell(0, Input::Asked(RunId { job, run: 1 }, HandlerRequest::Output(Arc::clone(output))));
            }
        }
    }
}

fn stored(world: &World) -> usize {
    world.server.output.values().sum()
}

#[test]
fn all_runs_share_ten_statements_a_second_and_silent_ones_need_none() {
    let (mut world, outputs) = running(20);
    emit(&mut world, &outputs, 200);
    world.run_until(world.time + ms(110));
    assert_eq!(stored(&world), 4_000);
    world.run_until(S(60));
    assert!((20..=23).contains(&world.nodes[0].sent("store_output")));
    assert!(world.server.progress.len() <= 20 * 5);
    assert_eq!(world.server.progress.iter().filter(|done| **done == 200).count(), 20);
}

#[test]
fn the_last_items_are_stored_before_the_result_in_spite_of_outages_and_locks() {
    let troubles: [fn(&mut World); 4] =
        [|_| {}, World::cut_all, |world| world.take_server_away(S(20)), |world| _ = world.server.locked.insert(1)];
    for trouble in troubles {
        let (mut world, outputs) = running(2);
        emit(&mut world, &outputs, 1);
        trouble(&mut world);
        emit(&mut world, &outputs, 5);
        world.end_handlers(0);
        world.at(S(20), |world| world.server.locked.clear());
        world.run_until(S(40));
        assert!(world.all_finished());
        assert_eq!((stored(&world), world.server.progress.last()), (12, Some(&5)));
    }
}

#[test]
fn output_that_the_server_refuses_delays_a_result_only_for_seconds() {
    let (mut world, outputs) = running(1);
    world.refuses = |it| it.is::<StoreOutput>();
    emit(&mut world, &outputs, 500);
    assert!(world.nodes[0].sent("store_output") <= 6);
    world.end_handlers(0);
    world.run_until(world.time + S(11));
    assert!(world.all_finished());
    assert_eq!(world.nodes[0].events(|it| matches!(it, Event::Degraded { .. })), 1);
}

#[test]
fn a_worker_whose_jobs_write_nothing_sends_no_statement_for_output() {
    let (mut world, _) = running(2);
    world.end_handlers(0);
    world.run_until(S(5));
    assert!(world.all_finished());
    assert_eq!(world.nodes[0].sent("store_output"), 0);
}
