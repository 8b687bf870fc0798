//! Performs a script. First come all steps, each at its time. Then nothing goes wrong any more, and all jobs must
//! finish. In the end all workers stop.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use crate::connection::state::STATEMENT_DEADLINE;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::RequeueOutcome;
use crate::features::retry::queries::requeue::Requeue;
use crate::handler::report::RunEnd;
use crate::job::backoff::Backoff;
use crate::job::batch::Batch;
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::queue::queries::keyed::{Decision, KeyedAnswer, KeyedJob, Stance};
use crate::worker::kinds::KindRule;
use crate::worker::tests::seeds::Figures;
use crate::worker::tests::server::{self, Flaw, json};
use crate::worker::tests::world::clock::Clock;
use crate::worker::tests::world::handlers::Behaviour;
use crate::worker::tests::world::mishaps::{Mishap, Mishaps};
use crate::worker::tests::world::{World, config, kind, ms};
use crate::worker::{ConnectionId, Input};

use super::script::{Action, CALM, Choice, End, Job, Line, Step, Worker, kind as kind_of};

/// The longest time until all jobs are finished once nothing goes wrong any more.
const TIMEOUT: Duration = Duration::from_secs(180);

/// How long the workers are idle after that, and how many statements each may send in this time.
const IDLE: (Duration, usize) = (Duration::from_secs(60), 40);

const CONNECTIONS: [ConnectionId; 3] = [ConnectionId::Work, ConnectionId::Watch, ConnectionId::Second];

/// The workers and jobs of a script, with their numbers in the world.
#[derive(Default)]
struct Cast {
    workers: BTreeMap<u8, usize>,
    jobs: BTreeMap<u8, i64>,
    /// The plan of each job, by its number in the world.
    plays: BTreeMap<i64, Job>,
}

/// Performs the script, and panics when a rule is broken.
pub(super) fn perform(script: &[Step], flaw: Option<Flaw>) -> Figures {
    perform_in(World::new(1), script, flaw)
}

pub(super) fn perform_in(mut world: World, script: &[Step], flaw: Option<Flaw>) -> Figures {
    world.server.flaw = flaw;
    world.watch_closely();
    // Now the clock can also be set back.
    world.set_server_clock(Duration::from_secs(1_000));
    let cast = Rc::new(RefCell::new(Cast::default()));
    let play = Rc::clone(&cast);
    world.behave(move |_, id| behaviour(play.borrow().plays.get(&id.job), id));
    for step in script {
        let (action, cast) = (step.action.clone(), Rc::clone(&cast));
        world.at(ms(step.at), move |world| perform_step(world, &cast, action));
    }
    world.run_until(ms(CALM));
    calm(&mut world);
    settle(&mut world);
    stop_all(&mut world);
    world.assert_sound();
    let audit = world.audit.take().unwrap();
    let mut figures = audit.seen;
    figures.insert("most statements in a second", u64::try_from(audit.busiest).unwrap());
    figures
}

fn behaviour(job: Option<&Job>, id: RunId) -> Behaviour {
    let Some(job) = job.filter(|job| id.run <= job.runs) else { return Behaviour::takes(ms(20)) };
    let end = match job.end {
        End::Completes => RunEnd::Completed { note: None },
        End::SaysThatItHasCompleted => RunEnd::CompletedItself("complete_in"),
        End::Fails => RunEnd::Failed { message: "no".into(), permanent: false },
        End::FailsForGood => RunEnd::Failed { message: "never".into(), permanent: true },
        End::Panics => RunEnd::Panicked("panicked: oh".into()),
        End::Pauses => RunEnd::Paused { resume_in: ms(200), note: None },
        End::CannotDecode => RunEnd::Undecodable("cannot decode".into()),
        End::IsThrownAway => RunEnd::Discarded,
    };
    Behaviour {
        end,
        waits: ms(job.waits),
        takes: ms(job.takes),
        cooperative: job.obeys,
        stops_in: job.stops_in.map(ms),
        completes_at: job.commits_at.map(ms),
    }
}

fn perform_step(world: &mut World, cast: &Rc<RefCell<Cast>>, action: Action) {
    let node = |worker| cast.borrow().workers.get(&worker).copied();
    let job = |job| cast.borrow().jobs.get(&job).copied();
    let mishap_for = |world: &mut World, worker, connection: Line, mishap| {
        if let Some(node) = node(worker) {
            world.mishaps.add(node, connection.into(), mishap);
        }
    };
    match action {
        Action::OldSnapshot(micros) => world.server.marks.time_for_job = Duration::from_micros(micros),
        Action::Start(worker) => {
            let node = start(world, &worker);
            if world.is_outage() {
                world.count("workers that start with an outage");
            }
            cast.borrow_mut().workers.insert(worker.worker, node);
        }
        Action::Enqueue(job) => {
            let id = world.server.enqueue_new(&new_job(&job)).id;
            enqueued(world, cast, job, id, true);
        }
        Action::Merge { job, key, decision, after } => merge(world, cast, Keyed { job, key, decision, after }, None),
        Action::LoseBefore { worker, connection } => mishap_for(world, worker, connection, Mishap::LostBefore),
        Action::LoseAfter { worker, connection } => mishap_for(world, worker, connection, Mishap::LostAfter),
        Action::LoseMeanwhile { worker, connection, executed_after } => {
            mishap_for(world, worker, connection, Mishap::LostMeanwhile(ms(executed_after)));
        }
        Action::Refuse { worker, connection } => mishap_for(world, worker, connection, Mishap::Refused),
        Action::Slow { worker, connection, time } => mishap_for(world, worker, connection, Mishap::Slow(ms(time))),
        Action::RowLocked { job: name, time } => {
            if let Some(id) = job(name) {
                world.hold_row(id);
                // Its worker can't renew it.
                excuse_all(world, ms(time));
                world.at(world.time + ms(time), move |world| _ = world.server.locked.remove(&id));
            }
        }
        Action::LoseCommits { lost, time } => lose_commits(world, cast, lost, time),
        Action::Cancel { job: name } => job(name).into_iter().for_each(|id| cancel(world, id)),
        Action::Requeue { job: name } => job(name).into_iter().for_each(|id| requeue(world, id)),
        Action::Unreadable { job: name, time } => {
            if let Some(id) = job(name) {
                world.server.unreadable.insert(id);
                world.at(world.time + ms(time), move |world| _ = world.server.unreadable.remove(&id));
            }
        }
        Action::SlowLine { worker, each, time } => {
            if let Some(node) = node(worker) {
                world.lines.insert(node, ms(each));
                world.at(world.time + ms(time), move |world| _ = world.lines.remove(&node));
            }
        }
        Action::LoseNotification { worker }
        | Action::DelayNotification { worker, .. }
        | Action::Cut { worker, .. }
        | Action::Mute { worker, .. }
        | Action::Kill { worker }
        | Action::Freeze { worker, .. }
        | Action::Stop { worker }
        | Action::Abandon { worker }
        | Action::Unreachable { worker, .. } => {
            if let Some(node) = node(worker) {
                to_worker(world, node, &action);
            }
        }
        action => to_all(world, &action),
    }
}

/// Steps that concern all workers.
fn to_all(world: &mut World, action: &Action) {
    match *action {
        Action::ServerDown { time } => server_down(world, time),
        Action::ServerHangs { time } => {
            // Statements in this time are lost, and their workers wait for replies.
            excuse_all(world, ms(time) + STATEMENT_DEADLINE);
            for_a_while(world, time, |world, on| world.hung = on);
        }
        Action::TableLocked { time } => {
            // A worker that only reads can't know that no other can renew.
            excuse_all(world, ms(time));
            for_a_while(world, time, |world, on| world.locked = on);
        }
        Action::PauseKind { slow, time } => {
            world.server.paused_kinds.insert(kind_of(slow).to_owned());
            world.at(world.time + ms(time), move |world| resume(world, slow));
        }
        Action::Limit { slow, rules } => {
            world.count("limits set");
            world.server.set_limits(kind_of(slow), rules.limits());
            world.announce(kind_of(slow), Duration::ZERO);
        }
        Action::WithoutFaults(seed) => super::prompt::perform(seed, world.server.flaw),
        Action::Crowd { jobs, delay, time } => crowd(world, jobs, delay, time),
        Action::Backlog { jobs, slow, lanes, nth } => super::backlogs::enqueue(world, kind_of(slow), jobs, lanes, nth),
        Action::NetworkDown { time } => {
            world.count("outages of the network");
            for_a_while(world, time, |world, on| world.cut_off = on);
            world.cut_all();
        }
        Action::NetworkSilent { time } => {
            world.count("silences");
            world.silent_until = world.silent_until.max(world.time + ms(time));
        }
        Action::ClockAhead { time } => {
            world.count("clocks set ahead");
            world.set_server_clock(world.server_ahead + ms(time));
        }
        Action::ClockBack { time } => {
            world.count("clocks set back");
            world.set_server_clock(world.server_ahead.saturating_sub(ms(time)));
        }
        _ => {}
    }
}

/// During this time all workers may lose claims.
fn excuse_all(world: &mut World, time: Duration) {
    (0..world.nodes.len()).for_each(|node| world.trouble(node, time));
}

/// Steps that concern one worker.
fn to_worker(world: &mut World, node: usize, action: &Action) {
    if !matches!(action, Action::LoseNotification { .. } | Action::DelayNotification { .. }) {
        world.trouble(node, Duration::ZERO);
    }
    match *action {
        Action::LoseNotification { .. } => world.mishaps.add_for_notification(node, None),
        Action::DelayNotification { time, .. } => world.mishaps.add_for_notification(node, Some(ms(time))),
        Action::Cut { connection, .. } => world.cut(node, connection.into()),
        Action::Mute { connection, .. } => world.mute(node, connection.into()),
        Action::Kill { .. } => world.kill(node),
        Action::Freeze { time, .. } => {
            world.freeze(node);
            world.at(world.time + ms(time), move |world| world.thaw(node));
        }
        Action::Stop { .. } => stop(world, node),
        Action::Abandon { .. } => {
            world.must_stop_within(node, world.nodes[node].abort_grace);
            world.tell(node, Input::Abandoned);
        }
        Action::Unreachable { time, .. } => {
            world.unreachable.insert(node);
            world.at(world.time + ms(time), move |world| _ = world.unreachable.remove(&node));
        }
        _ => {}
    }
}

fn start(world: &mut World, worker: &Worker) -> usize {
    let mut rules = config(worker.slots);
    rules.backstop = None;
    rules.fetch_ahead = worker.fetch_ahead;
    rules.least_beside = if worker.connections > 1 { 1 } else { usize::MAX };
    rules.backoff = Backoff::new(ms(100), ms(2_000));
    rules.shutdown_timeout = ms(worker.shutdown_timeout);
    rules.handler_grace = Some(ms(worker.handler_grace));
    rules.abort_grace = ms(1_000);
    let batch = worker.batch.map(|(jobs, linger)| Batch::up_to(jobs).linger(ms(linger)));
    let cap = |slow| worker.cap.filter(|_| slow == (worker.worker % 2 == 1));
    let rule = |slow| KindRule {
        formerly: if slow { &["slower"] } else { &[] },
        lease: ms(if slow { 3_000 } else { 4_000 }),
        backoff: rules.backoff,
        timeout: worker.timeout.map(ms),
        cap: cap(slow),
        batch: batch.filter(|_| cap(slow).is_none()),
        blocking: worker.threads && slow,
        ..kind(kind_of(slow))
    };
    let kinds = vec![rule(false), rule(true)];
    world.add_with(rules, kinds, Clock { ahead: ms(worker.ahead), drift: worker.drift })
}

fn stop(world: &mut World, node: usize) {
    let state = world.states(node).last().copied().unwrap_or("running");
    world.count(match state {
        "draining" => "told to stop while draining",
        "forced" | "grace" | "waiting_for_thread" => "told to stop while forced",
        "stopped" => "told to stop when stopped",
        _ => "told to stop while running",
    });
    let time = world.nodes[node].shutdown_timeout + world.nodes[node].abort_grace;
    world.must_stop_within(node, time);
    world.tell(node, Input::Shutdown);
}

/// Switches something on, and off after a while unless it was switched on again for longer.
fn for_a_while(world: &mut World, time: u64, switch: fn(&mut World, bool)) {
    switch(world, true);
    world.at(world.time + ms(time), move |world| switch(world, false));
}

fn server_down(world: &mut World, time: u64) {
    // The transactions of handlers end, too.
    world.server.locked.clear();
    for_a_while(world, time, |world, on| world.server_up = !on);
    for node in 0..world.nodes.len() {
        CONNECTIONS.into_iter().for_each(|connection| world.cut(node, connection));
    }
}

fn lose_commits(world: &mut World, cast: &Rc<RefCell<Cast>>, lost: u64, time: u64) {
    let snapshot = world.server.snapshot();
    let cast = Rc::clone(cast);
    world.at(world.time + ms(lost), move |world| {
        world.crash_back_to(snapshot, ms(time));
        // Later jobs get the IDs of the lost ones, and have their own plans.
        let last = i64::try_from(world.server.enqueued()).unwrap();
        cast.borrow_mut().plays.retain(|id, _| *id <= last);
    });
}

/// Enqueues many jobs that another transaction holds for a while.
fn crowd(world: &mut World, jobs: u32, delay: u64, time: u64) {
    let held: Vec<i64> = (0..jobs).map(|_| world.server.enqueue("fast", Priority::High, ms(delay))).collect();
    world.server.locked.extend(&held);
    world.at(world.time + ms(time), move |world| world.server.locked.retain(|id| !held.contains(id)));
}

fn enqueued(world: &mut World, cast: &Rc<RefCell<Cast>>, job: Job, id: i64, tell: bool) {
    let mut cast = cast.borrow_mut();
    cast.jobs.insert(job.job, id);
    match job.job % 8 {
        _ if !tell => {}
        6 | 7 => world.announce(job.kind(), job.delay()),
        way => {
            if way == 0 {
                world.renew_busy_kinds(&[job.kind()]);
            }
            world.announce_with_commit(job.kind(), job.delay());
        }
    }
    cast.plays.entry(id).or_insert(job);
}

fn new_job(job: &Job) -> NewJob {
    let start_within = job.start_within.map(|time| ms(time).as_secs_f64());
    let delay = job.delay().as_secs_f64();
    NewJob { priority: job.priority(), delay, start_within, lane: job.lane.clone(), ..server::new_job(job.kind()) }
}

/// An enqueue with a dedup key.
struct Keyed {
    job: Job,
    key: u8,
    decision: Choice,
    after: u64,
}

/// Does one round. The next one follows when the task has decided.
fn merge(world: &mut World, cast: &Rc<RefCell<Cast>>, keyed: Keyed, expected: Option<String>) {
    let new = NewJob { dedup_key: Some(keyed.key.to_string()), ..new_job(&keyed.job) };
    let decision = match keyed.decision {
        Choice::Keep => Decision::Keep,
        Choice::Replace => Decision::Replace,
        Choice::With => Decision::With(Some(json("1"))),
        Choice::Independent => Decision::Independent,
    };
    let stance = expected.clone().map(|expected| Stance { decision, expected });
    match world.server.enqueue_keyed(&KeyedJob { job: new.into(), stance, skip: Vec::new() }) {
        KeyedAnswer::Stored { id, effect, wakes, .. } => {
            world.count(match effect {
                crate::job::enqueued::Effect::Inserted => "keyed jobs inserted",
                _ => "keyed jobs merged",
            });
            enqueued(world, cast, keyed.job, id, wakes);
        }
        KeyedAnswer::Changed(found) => {
            let (expected, cast) = (found.map(|found| found.version), Rc::clone(cast));
            world.at(world.time + ms(keyed.after), move |world| merge(world, &cast, keyed, expected));
        }
        KeyedAnswer::Busy => {
            world.count("keyed jobs that met a held row");
            let cast = Rc::clone(cast);
            world.at(world.time + ms(50), move |world| merge(world, &cast, keyed, expected));
        }
    }
}

fn cancel(world: &mut World, id: i64) {
    let statuses = vec![JobStatus::Pending, JobStatus::Claimed];
    let cancel = Cancel(Touch { ids: vec![id], statuses, runs: Vec::new(), patient: false, by: None }).into();
    let answers = world.server.execute(&cancel).take::<Cancel>().unwrap();
    match answers[..] {
        [(_, Touched::Outcome(CancelOutcome::Requested, None))] => {
            world.count("running jobs asked to end");
            world.broadcast(&crate::sql::notification::encode_cancelled(&[id]));
        }
        [(_, Touched::Outcome(CancelOutcome::Cancelled, _))] => world.count("pending jobs cancelled"),
        _ => {}
    }
}

fn requeue(world: &mut World, id: i64) {
    let statuses = vec![JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];
    let requeue = Requeue::new(Touch { ids: vec![id], statuses, runs: Vec::new(), patient: false, by: None }).into();
    let answers = world.server.execute(&requeue).take::<Requeue>().unwrap().answers;
    if let [(_, Touched::Outcome(RequeueOutcome::Requeued, Some(kind)))] = &answers[..] {
        world.count("jobs requeued");
        world.announce(kind, Duration::ZERO);
    }
}

fn resume(world: &mut World, slow: bool) {
    if world.server.paused_kinds.remove(kind_of(slow)) {
        world.announce(kind_of(slow), Duration::ZERO);
    }
}

/// From here on nothing goes wrong.
fn calm(world: &mut World) {
    world.mishaps = Mishaps::default();
    (world.server_up, world.hung, world.locked) = (true, false, false);
    (world.cut_off, world.silent_until) = (false, world.silent_until.min(world.time));
    world.unreachable.clear();
    world.server.locked.clear();
    world.server.unreadable.clear();
    world.lines.clear();
    [false, true].into_iter().for_each(|slow| resume(world, slow));
    for node in 0..world.nodes.len() {
        world.thaw(node);
    }
    if running(world).next().is_none() {
        let worker = Worker {
            worker: u8::MAX,
            slots: 4,
            fetch_ahead: 0,
            connections: 1,
            cap: None,
            batch: None,
            threads: false,
            timeout: None,
            shutdown_timeout: 1_000,
            handler_grace: 0,
            ahead: 0,
            drift: 0,
        };
        start(world, &worker);
    }
}

/// Workers that are alive and were not told to stop.
fn running(world: &World) -> impl Iterator<Item = usize> + use<'_> {
    (0..world.nodes.len()).filter(|node| world.nodes[*node].engine.is_some() && !world.is_stopping(*node))
}

fn settle(world: &mut World) {
    let end = world.time + TIMEOUT;
    let has_unreadable = |world: &World| world.server.live.values().any(|row| row.waits_for_reader());
    while world.run_while(end, |world| !world.all_finished() && !has_unreadable(world)) && has_unreadable(world) {
        // An operator lets them run now, because they would wait for an hour.
        let now = world.server.now;
        let mut kinds = Vec::new();
        for row in world.server.live.values_mut().filter(|row| row.waits_for_reader()) {
            (row.visible, row.undecoded) = (now, None);
            kinds.push(row.kind);
        }
        kinds.into_iter().for_each(|kind| world.announce(kind, ms(1)));
    }
    let settled = world.all_finished();
    assert!(settled, "everything settles when nothing goes wrong: {:?} are left", world.server.live);
    world.server.marks.time_for_job = Duration::ZERO;
    // First a worker may finish what it began after the last fault.
    world.run_until(world.time + IDLE.0);
    let before: Vec<usize> = world.nodes.iter().map(|node| node.statements.len()).collect();
    world.run_until(world.time + IDLE.0);
    for (node, before) in world.nodes.iter().zip(before) {
        let sent = node.statements.len() - before;
        assert!(sent <= IDLE.1, "an idle worker is quiet: {} sent {sent} statements in {:?}", node.name, IDLE.0);
    }
    for node in running(world) {
        assert!(world.has_all_slots(node), "an idle worker has all its slots: {} has not", world.nodes[node].name);
    }
}

fn stop_all(world: &mut World) {
    let left: Vec<usize> = running(world).collect();
    for node in &left {
        stop(world, *node);
    }
    world.run_until(world.time + Duration::from_secs(30));
    for (node, it) in world.nodes.iter().enumerate() {
        let stopped = it.engine.is_none() || it.stopped.is_some();
        assert!(stopped, "a worker stops in time: {} has not, node {node}", it.name);
    }
}
