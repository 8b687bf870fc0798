//! Tests cancellations and the deletion of old jobs, in simulated time.

use std::time::Duration;

use crate::events::observer::Event;
use crate::features::retention::queries::CleanupOnce;
use crate::handler::cancellation::CancelReason;
use crate::handler::report::RunEnd;
use crate::job::batch::Batch;
use crate::job::filter::Cleanup;
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;
use crate::job::task::Priority;
use crate::sql::notification;
use crate::worker::ConnectionId;
use crate::worker::kinds::KindRule;
use crate::worker::tests::world::handlers::Behaviour;
use crate::worker::tests::world::mishaps::Mishap;

use super::world::{World, config, kind, ms};

const S: fn(u64) -> Duration = Duration::from_secs;

/// A world with one worker. It runs this many jobs until they are cancelled.
fn busy(jobs: usize) -> (World, usize, Vec<i64>) {
    busy_in(World::new(1), config(8), jobs, S(2))
}

fn busy_in(
    mut world: World,
    config: crate::worker::settings::Config,
    jobs: usize,
    begun: Duration,
) -> (World, usize, Vec<i64>) {
    world.behave(|_, _| Behaviour { cooperative: true, ..Behaviour::takes(S(100_000)) });
    let node = world.add(config, vec![kind("a")]);
    world.run_until(S(1));
    let ids = (0..jobs).map(|_| world.enqueue("a", Priority::Normal, Duration::ZERO)).collect();
    world.run_until(begun);
    assert_eq!(world.handlers(node), jobs);
    (world, node, ids)
}

#[test]
fn a_running_job_that_is_cancelled_hears_of_it_at_once() {
    let (mut world, node, ids) = busy(3);
    world.request_cancel(&ids[..1]);
    world.run_until(S(2) + ms(20));
    let told: Vec<_> = world.nodes[node].cancels.iter().map(|(_, id, reason)| (id.job, *reason)).collect();
    assert_eq!(told, [(ids[0], CancelReason::Requested)]);
    assert_eq!((world.entries("cancelled"), world.handlers(node)), (1, 2), "it paused, and so ends as cancelled");
    assert_eq!((world.nodes[node].sent("cancellations"), world.nodes[node].sent("renew")), (1, 0));
    world.assert_sound();
}

#[test]
fn a_cancelled_job_that_completes_anyway_is_completed() {
    let (mut world, node, ids) = busy(1);
    world.behave(|_, _| Behaviour::takes(S(100_000)));
    world.request_cancel(&ids);
    world.run_until(S(3));
    assert_eq!(world.nodes[node].cancels.len(), 1);
    world.end_handlers(node);
    world.run_until(S(4));
    assert_eq!((world.entries("completed"), world.entries("cancelled")), (1, 0));
}

/// The event says cancelled like the row, also if only the second reply arrives.
#[test]
fn a_run_of_a_cancelled_job_is_reported_as_cancelled_whatever_its_result() {
    let failed = |permanent| RunEnd::Failed { message: "no".into(), permanent };
    let ends: [&dyn Fn() -> RunEnd; 7] = [
        &|| failed(false),
        &|| failed(true),
        &|| RunEnd::Panicked("panicked: oh".into()),
        &|| RunEnd::Undecodable("cannot".into()),
        &|| RunEnd::Paused { resume_in: S(3), note: None },
        &|| RunEnd::CompletedItself("complete_in"),
        &|| RunEnd::Discarded,
    ];
    for (end, lost) in ends.into_iter().flat_map(|end| [(end, false), (end, true)]) {
        let (mut world, node, ids) = stubborn(kind("a"));
        let told = world.nodes[node].sent("notify");
        world.request_cancel(&ids);
        world.run_until(S(3));
        if lost {
            world.mishaps.add(node, ConnectionId::Work, Mishap::LostAfter);
        }
        world.end_handlers_with(node, end);
        world.run_until(S(60));
        assert_eq!(told_of(&world, node), [JournalEvent::Cancelled], "{:?}, lost: {lost}", end());
        assert_eq!(world.server.finished[&ids[0]].1, "cancelled");
        let told = world.nodes[node].sent("notify") - told;
        assert_eq!((told, world.server.claims.len()), (0, 1), "there is nothing to claim");
        let (_, report) = world.stop(node, S(5));
        assert_eq!((report.settled, report.released, report.late), (1, 0, 0), "{:?}", end());
    }
}

#[test]
fn a_cancelled_run_that_times_out_or_is_released_is_reported_as_cancelled() {
    let (mut world, node, ids) = stubborn(KindRule { timeout: Some(S(5)), ..kind("a") });
    world.request_cancel(&ids);
    world.run_until(S(10));
    let (_, report) = world.stop(node, S(5));
    assert_eq!((told_of(&world, node), report.timed_out), (vec![JournalEvent::Cancelled], 1));
    let (mut world, node, ids) = stubborn(kind("a"));
    world.request_cancel(&ids);
    let (_, report) = world.stop(node, S(60));
    assert_eq!(told_of(&world, node), [JournalEvent::Cancelled]);
    assert_eq!((report.settled, report.released), (1, 0), "nobody has it back");
}

#[test]
fn a_worker_that_recovers_a_cancelled_job_reports_it_as_cancelled() {
    let (mut world, node, ids) = stubborn(KindRule { lease: S(3), ..kind("a") });
    world.request_cancel(&ids);
    world.kill(node);
    let heir = world.add(config(1), vec![KindRule { lease: S(3), ..kind("a") }]);
    world.run_until(S(30));
    let told = |event: &Event| matches!(event, Event::Recovered { status: JobStatus::Cancelled, .. });
    assert_eq!(world.nodes[heir].events(told), 1);
    assert_eq!(world.server.finished[&ids[0]].1, "cancelled");
}

#[test]
fn a_cancelled_future_is_dropped_after_the_shutdown_timeout() {
    // Each renewal reports the cancel again.
    let (mut world, node, ids) = stubborn(KindRule { lease: S(3), ..kind("a") });
    world.request_cancel(&ids);
    world.run_until(S(32) - ms(1));
    assert_eq!(world.handlers(node), 1);
    world.run_until(S(32) + ms(50));
    assert_eq!((world.handlers(node), told_of(&world, node)), (0, vec![JournalEvent::Cancelled]));
    let (row, end) = &world.server.finished[&ids[0]];
    assert_eq!((*end, row.failures), ("cancelled", 0));
    world.assert_sound();
}

#[test]
fn a_cancelled_thread_keeps_its_job_and_so_does_a_future_that_cannot_be_dropped() {
    for blocking in [true, false] {
        let (mut world, node, ids) = stubborn(KindRule { lease: S(3), blocking, ..kind("a") });
        world.behave(|_, _| Behaviour::stuck());
        world.add(config(1), vec![kind("b")]);
        world.request_cancel(&ids);
        world.run_until(S(600));
        assert_eq!((world.handlers(node), world.claimed_by(node)), (1, 1));
    }
}

/// A world with one worker. It runs jobs 1 and 2 in one batch, in which job 2 takes this time.
fn stubborn_batch(second_takes: Duration) -> World {
    let mut world = World::new(1);
    world.behave(move |_, id| Behaviour::takes(if id.job == 2 { second_takes } else { S(100_000) }));
    world.enqueue_many("a", 2);
    world.add(config(1), vec![KindRule { batch: Some(Batch::up_to(2)), ..kind("a") }]);
    world.run_until(S(2));
    world.request_cancel(&[1]);
    world.run_until(S(100));
    assert_eq!(world.handlers(0), 2, "one job is not cancelled");
    world
}

#[test]
fn the_future_of_a_batch_is_dropped_after_the_grace_of_its_last_job() {
    let mut world = stubborn_batch(S(100_000));
    world.request_cancel(&[2]);
    world.run_until(S(130) - ms(1));
    assert_eq!(world.handlers(0), 2);
    world.run_until(S(131));
    assert_eq!((world.handlers(0), world.entries("cancelled")), (0, 2));
}

#[test]
fn the_future_of_a_batch_is_dropped_when_only_cancelled_jobs_are_left_in_it() {
    let mut world = stubborn_batch(S(200));
    world.run_until(S(201));
    assert_eq!((world.handlers(0), world.entries("cancelled"), world.entries("completed")), (0, 1, 1));
}

/// A world with one worker. Its only job runs until it is cancelled or aborted.
fn stubborn(rule: KindRule) -> (World, usize, Vec<i64>) {
    let mut world = World::new(1);
    world.watch_closely();
    world.behave(|_, _| Behaviour::takes(S(100_000)));
    let node = world.add(config(1), vec![rule]);
    world.run_until(S(1));
    let id = world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(2));
    assert_eq!(world.handlers(node), 1);
    (world, node, vec![id])
}

/// How runs ended, according to the worker's events.
fn told_of(world: &World, node: usize) -> Vec<JournalEvent> {
    let told = |event: &Event| match event {
        Event::Settled { outcome, .. } => Some(*outcome),
        Event::Released { .. } => Some(JournalEvent::Released),
        _ => None,
    };
    world.nodes[node].events.iter().filter_map(told).collect()
}

#[test]
fn cancellations_that_come_together_are_looked_at_together() {
    let (mut world, node, ids) = busy(8);
    for id in &ids {
        world.request_cancel(&[*id]);
    }
    world.run_until(S(3));
    assert_eq!(world.entries("cancelled"), 8);
    assert!(world.nodes[node].sent("cancellations") <= 2, "{}", world.nodes[node].sent("cancellations"));
}

#[test]
fn cancellations_too_many_to_name_are_looked_for_among_all_running_jobs() {
    let (mut world, node, ids) = busy(4);
    assert!(world.server.request_cancel(ids[2]));
    world.broadcast("v1;*;3153600000000;cancel=*");
    world.run_until(S(3));
    assert_eq!((world.entries("cancelled"), world.nodes[node].sent("cancellations")), (1, 1));
}

#[test]
fn cancellations_of_other_workers_cost_a_worker_nothing() {
    let (mut world, node, _) = busy(1);
    let idle = world.add(config(8), vec![kind("a")]);
    world.run_until(S(10));
    let before = [world.nodes[node].sent_for_jobs(), world.nodes[idle].sent_for_jobs()];
    for job in 1_000..1_050 {
        world.broadcast(&notification::encode_cancelled(&[job]));
    }
    world.run_until(S(12));
    assert_eq!([world.nodes[node].sent_for_jobs(), world.nodes[idle].sent_for_jobs()], before);
}

#[test]
fn a_cancellation_whose_notification_was_lost_is_found_by_the_next_renewal() {
    let (mut world, node, ids) = busy(1);
    world.faults.notification_lost = 1_000;
    world.request_cancel(&ids);
    world.run_until(S(299));
    assert!(world.nodes[node].cancels.is_empty());
    world.run_until(S(302));
    assert_eq!(world.entries("cancelled"), 1, "a third of the lease has passed");
}

/// This worker hears no notifications, as behind a pooler. Without renewals, it can't learn from these either.
#[test]
fn a_worker_that_hears_nothing_looks_for_cancellations_as_often_as_it_polls() {
    for (poll_max, renew_leases) in [(S(2), true), (S(2), false), (ms(50), true)] {
        let (mut deaf, mut config) = (World::new(1), config(2));
        deaf.deaf = true;
        (config.poll_max, config.renew_leases) = (poll_max, renew_leases);
        // All slots are taken, so it has no other reason to poll.
        let (mut world, node, ids) = busy_in(deaf, config, 2, S(4));
        world.run_until(S(8));
        world.request_cancel(&ids[..1]);
        world.run_until(S(8) + poll_max.max(S(1)) + ms(50));
        assert_eq!((world.entries("cancelled"), world.handlers(node)), (1, 1), "{poll_max:?}");
        world.request_cancel(&ids[1..]);
        world.run_until(S(13));
        assert_eq!(world.entries("cancelled"), 2, "{poll_max:?}");
        let looks = world.nodes[node].sent("cancellations");
        assert!((3..=13).contains(&looks), "{poll_max:?}: {looks}");
        world.run_until(S(60));
        assert_eq!(world.nodes[node].sent("cancellations"), looks, "nothing runs, and nobody looks");
    }
}

#[test]
fn behind_a_pooler_a_job_starts_and_is_cancelled_within_a_second() {
    let mut world = World::new(1);
    world.route = crate::connection::pooler::Route::Pooler;
    let (mut world, node, _) = busy_in(world, config(1), 0, S(2));
    for nth in 1..=20 {
        world.run_until(world.time + ms(137) * nth);
        let id = world.enqueue("a", Priority::Normal, Duration::ZERO);
        assert!(world.run_while(world.time + ms(1_050), |world| world.handlers(node) == 0), "start {nth}");
        world.run_until(world.time + ms(61) * nth);
        world.request_cancel(&[id]);
        assert!(world.run_while(world.time + ms(1_050), |world| !world.all_finished()), "cancel {nth}");
    }
    let before = world.nodes[node].sent_for_jobs();
    world.run_until(world.time + S(100));
    let sent = world.nodes[node].sent_for_jobs() - before;
    assert!(sent <= 2 * 100 + 10, "a claim and a poll each second, and some heartbeats: {sent}");
}

#[test]
fn a_worker_that_listens_again_looks_for_jobs_that_it_missed() {
    let (mut world, node, ids) = busy(2);
    world.unreachable.insert(node);
    world.cut(node, ConnectionId::Watch);
    world.run_until(S(3));
    world.request_cancel(&ids[..1]);
    world.run_until(S(4));
    assert!(world.nodes[node].cancels.is_empty());
    world.unreachable.clear();
    world.run_until(S(12));
    assert_eq!(world.entries("cancelled"), 1);
}

#[test]
fn a_job_that_is_cancelled_while_the_reply_to_its_claim_is_on_its_way_hears_of_it() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour { cooperative: true, ..Behaviour::takes(S(100_000)) });
    let node = world.add(config(4), vec![kind("a")]);
    world.run_until(S(1));
    let id = world.enqueue("a", Priority::Normal, Duration::ZERO);
    // The worker hears of the job after 0.4 ms. Its claim takes effect 0.2 ms later, and the reply arrives after
    // another 0.2 ms.
    world.run_while(S(2), |world| world.server.claims.is_empty());
    assert!(world.server.request_cancel(id));
    world.tell(node, crate::worker::Input::Notified(notification::encode_cancelled(&[id])));
    assert_eq!(world.handlers(node), 0, "the reply is still on its way");
    world.run_until(S(2));
    assert_eq!(world.entries("cancelled"), 1);
}

#[test]
fn a_failed_look_for_cancellations_is_repeated() {
    let (mut world, _, ids) = busy(1);
    world.faults.refused = 1_000;
    world.request_cancel(&ids);
    world.run_until(S(2) + ms(300));
    world.faults.refused = 0;
    world.run_until(S(4));
    assert_eq!(world.entries("cancelled"), 1);
}

fn sweeper(retention: Cleanup) -> crate::worker::settings::Config {
    let mut config = config(2);
    config.retention = retention;
    config
}

#[test]
fn a_worker_deletes_nothing_unless_it_is_told_to() {
    let mut world = World::new(1);
    let node = world.add(config(2), vec![kind("a")]);
    world.run_until(S(600));
    assert_eq!(world.nodes[node].sent("sweep"), 0);
}

#[test]
fn a_cleanup_deletes_each_status_in_batches_and_then_rests() {
    let mut world = World::new(1);
    world.server.to_delete = 1_200;
    let node = world.add(sweeper(Cleanup::new().completed(S(60)).dead(S(3_600))), vec![kind("a")]);
    world.run_until(S(3));
    assert_eq!(world.nodes[node].sent("sweep"), 0, "not while it starts");
    world.run_until(S(15));
    let sweeps = &world.server.sweeps;
    let wanted = [JobStatus::Completed, JobStatus::Completed, JobStatus::Completed, JobStatus::Dead];
    let statuses: Vec<_> = sweeps.iter().take(4).map(|(_, batch)| batch.status).collect();
    assert_eq!(statuses, wanted);
    assert!(sweeps[1].1.from > sweeps[0].1.from, "each batch goes on where the one before ended");
    assert_eq!(sweeps[3].1.age, 3_600.0);
    for pair in sweeps[..4].windows(2) {
        assert!(pair[1].0 - pair[0].0 >= ms(50), "one at a time, with room for others between");
    }
    world.run_until(S(3_600));
    let rounds = world.server.sweeps.iter().filter(|(_, batch)| batch.status == JobStatus::Dead).count();
    assert!((40..=120).contains(&rounds), "about one a minute: {rounds}");
}

#[test]
fn ten_million_jobs_of_another_program_are_read_once_and_then_cost_one_batch_a_round() {
    let mut world = World::new(1);
    (world.server.foreign_history, world.server.to_delete) = (10_000_000, 1_200);
    let first = world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    world.run_until(S(60));
    assert_eq!(world.server.to_delete, 0);

    let before = world.nodes[first].sent("sweep");
    let second = world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    world.server.to_delete = 100;
    world.run_until(S(660));
    assert_eq!(world.server.to_delete, 0);
    for batches in [world.nodes[first].sent("sweep") - before, world.nodes[second].sent("sweep")] {
        assert!((6..=45).contains(&batches), "{batches} in ten minutes");
    }
    let early = world.server.sweeps.iter().filter(|(_, batch)| !batch.resumes);
    let starts: std::collections::BTreeSet<_> = early.map(|(_, batch)| batch.from.to_bits()).collect();
    assert!(starts.len() > 10, "each round reads another part for jobs that had to stay: {starts:?}");
}

#[test]
fn each_worker_deletes_once_keys_that_have_expired_and_no_others() {
    let mut world = World::new(1);
    let node = world.add(config(2), vec![kind("a")]);
    let expiring = |nth: u64| (("a".to_owned(), nth.to_string()), (1, S(if nth < 1_200 { 1 } else { 600 })));
    world.server.once = (0..1_500).map(expiring).collect();
    world.run_until(S(15));
    assert_eq!((world.server.once.len(), world.nodes[node].sent("cleanup_once")), (300, 3), "500 at a time");
    world.run_until(S(590));
    let rounds = world.nodes[node].sent("cleanup_once") - 3;
    assert!((6..=20).contains(&rounds), "about one a minute: {rounds}");
    world.run_until(S(800));
    assert!(world.server.once.is_empty());
}

#[test]
fn a_worker_that_may_not_delete_once_keys_still_deletes_jobs() {
    let mut world = World::new(1);
    world.refuses = |statement| statement.is::<CleanupOnce>();
    world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    world.run_until(S(600));
    let sweeps = world.server.sweeps.len();
    assert!((6..=20).contains(&sweeps), "{sweeps} in ten minutes");
}

#[test]
fn deleting_old_jobs_delays_no_claim() {
    let mut world = World::new(1);
    world.server.to_delete = 1_000_000;
    let node = world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    world.run_until(S(15));
    let before = world.nodes[node].sent("sweep");
    assert!(before > 0);
    for _ in 0..50 {
        let now = world.time;
        let id = world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.run_until(now + ms(30));
        let started = world.starts.iter().find(|(_, run)| run.job == id).map(|(at, _)| *at - now);
        assert!(started.is_some_and(|took| took < ms(2)), "{started:?}");
    }
    assert!(world.nodes[node].sent("sweep") > before, "it goes on meanwhile");
}

#[test]
fn workers_delete_old_jobs_at_different_times() {
    let mut world = World::new(1);
    for _ in 0..3 {
        world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    }
    world.run_until(S(15));
    let times: std::collections::BTreeSet<_> = world.server.sweeps.iter().map(|(at, _)| at.as_millis() / 100).collect();
    assert!(times.len() >= 3, "{times:?}");
}

#[test]
fn a_cleanup_that_fails_is_tried_again_later_with_fewer_jobs() {
    let mut world = World::new(1);
    world.server.to_delete = 10_000;
    let node = world.add(sweeper(Cleanup::new().cancelled(S(60))), vec![kind("a")]);
    world.run_until(S(3));
    world.faults.refused = 1_000;
    world.run_until(S(300));
    let failed = world.nodes[node].sent("sweep");
    assert!((2..=12).contains(&failed), "{failed} in five minutes");
    world.faults.refused = 0;
    world.run_until(S(600));
    let first = &world.server.sweeps[0].1;
    assert!(first.most < 500, "{first:?}");
    assert_eq!(world.server.to_delete, 0, "and grows again");
}

#[test]
fn a_stopping_worker_deletes_no_more_jobs() {
    let (mut world, _, _) = busy(0);
    world.server.to_delete = 1_000_000;
    let node = world.add(sweeper(Cleanup::new().completed(S(60))), vec![kind("a")]);
    world.run_while(S(200), |world| world.server.sweeps.is_empty());
    let (took, _) = world.stop(node, S(5));
    assert!(took < ms(20), "{took:?}");
}
