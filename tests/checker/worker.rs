//! One real worker behind its proxy.

use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use futures_lite::future::block_on;
use test_support::cluster::USER;
use test_support::proxy::{Mode, Proxy};
use venturi::{
    Backoff, Batch, CancellationToken, Database, Event, JournalEvent, Observed, Schedule, ShutdownReport, r#async,
    blocking,
};

use super::fronts::{as_future, on_thread};
use super::handler::State;
use super::history::{Cooldown, History, WorkerLog, now};
use super::names::Names;
use super::oracle::Check;
use super::policy::Policies;
use super::server::WORKER;
use super::stage::{Stage, until};
use super::task::{DECLARED, Job, RETRIES, with_kind};
use super::workload::{Caps, KINDS, Kind, NEVER, Op, Retries, SOON, Share, WorkerSpec, ms};
use super::{Outcomes, lock};

pub(super) const POLL: Duration = ms(400);
const SHORT_LEASE: Duration = ms(3_000);

/// A version of the application: the limits that it declares.
pub(super) type Code = [Caps; KINDS.len()];

/// Dropping it kills the worker: the server never hears of it again.
pub(super) struct Worker {
    pub(super) spec: WorkerSpec,
    pub(super) proxy: Proxy,
    number: usize,
    history: Arc<Mutex<History>>,
    shutdown: CancellationToken,
    thread: Option<JoinHandle<Result<ShutdownReport, venturi::Error>>>,
}

macro_rules! register {
    ($it:ident, $kind:ident, $share:ident, $names:ident, $function:ident if $has_functions:ident) => {{
        const NAMES: u8 = Names::$names as u8;
        match $share {
            None if $has_functions => with_kind!(K = $kind, $it.register_fn($function::<K, NAMES>)),
            Some(Share::AtMostOne) if $has_functions => {
                with_kind!(K = $kind, $it.register_fn($function::<K, NAMES>).cap::<Job<K, NAMES>>(1))
            }
            Some(Share::AtLeastOne | Share::OneForEach) if $has_functions => {
                with_kind!(K = $kind, $it.register_fn($function::<K, NAMES>).reserve::<Job<K, NAMES>>(1))
            }
            None => with_kind!(K = $kind, $it.register::<Job<K, NAMES>>()),
            Some(Share::AtMostOne) => with_kind!(K = $kind, $it.register_capped::<Job<K, NAMES>>(1)),
            Some(Share::AtLeastOne | Share::OneForEach) => {
                with_kind!(K = $kind, $it.register_reserved::<Job<K, NAMES>>(1))
            }
            Some(Share::Batches(jobs, linger)) => {
                with_kind!(K = $kind, $it.register_batch::<Job<K, NAMES>>(Batch::up_to(jobs).linger(ms(linger))))
            }
        }
    }};
}

impl Worker {
    pub(super) fn start(
        stage: &Stage<'_>,
        spec: &WorkerSpec,
        code: Code,
        names: Names,
        schedule: Option<&Schedule>,
    ) -> Outcomes<Self> {
        let (site, history) = (&stage.site, Arc::clone(&stage.history));
        let setup = stage.history().setup.clone();
        let number = stage.history().workers.len();
        let joined =
            stage.history().workers.iter().filter(|it| !it.gone).flat_map(|it| it.spec.kinds.clone()).collect();
        stage.history().workers.push(WorkerLog { spec: spec.clone(), names, joined, ..WorkerLog::default() });
        let proxy = Proxy::before_socket(site.server.socket())?;
        let database = Database::new(&proxy.dsn(WORKER, &site.name))?.pooled(spec.pooled);
        let state = state_of(stage, number, &proxy);
        DECLARED.set(code);
        RETRIES.set(setup.retries);
        // Traits and functions alternate, so that each continues the jobs of the other.
        let has_functions = number % 2 == 1;
        macro_rules! build {
            ($front:ident, $function:ident) => {{
                let mut it = $front::Worker::builder(state)
                    .database(if spec.deaf { database.listen(false) } else { database })
                    .claimed_by(number.to_string())
                    .concurrency(spec.slots)
                    .fetch_ahead(if spec.shares_slots { 0 } else { spec.fetch_ahead })
                    .poll_max(if setup.polls { POLL } else { ms(NEVER) })
                    .lease(if setup.short_leases { SHORT_LEASE } else { ms(NEVER) })
                    .timeout(spec.times_out.then_some(ms(SOON)))
                    .priority_ratio((!spec.strict_priority).then_some(4))
                    .backoff(backoff(setup.retries))
                    .backstop(None)
                    .observer(move |it: &Observed<'_>| observe(&mut lock(&history), number, it.event));
                if spec.shares_slots {
                    it = it.shared_slots(&stage.slots);
                }
                if let Some(schedule) = schedule {
                    it = it.schedule(schedule.clone());
                }
                if spec.discards {
                    it = it.discard_completed();
                }
                if spec.retains_nothing {
                    it = it.retain_completed(ms(0)).retain_cancelled(ms(0)).retain_dead(ms(0));
                }
                for (index, &kind) in spec.kinds.iter().enumerate() {
                    let share = spec.share.filter(|it| index == 0 || *it == Share::OneForEach && spec.kinds.len() == 2);
                    it = match names {
                        Names::Current => register!(it, kind, share, Current, $function if has_functions),
                        Names::Both => register!(it, kind, share, Both, $function if has_functions),
                        Names::Former => register!(it, kind, share, Former, $function if has_functions),
                    };
                }
                it.build()?
            }};
        }
        let shutdown = CancellationToken::new();
        let token = shutdown.clone();
        let thread = if spec.futures || setup.only_futures {
            let worker = build!(r#async, as_future);
            thread::spawn(move || block_on(worker.run_until(token.cancelled())))
        } else {
            let worker = build!(blocking, on_thread);
            thread::spawn(move || worker.run(token))
        };
        Ok(Self {
            spec: spec.clone(),
            proxy,
            number,
            history: Arc::clone(&stage.history),
            shutdown,
            thread: Some(thread),
        })
    }

    pub(super) fn stop(mut self) -> Outcomes {
        self.shutdown.cancel();
        if let Some(thread) = self.thread.take() {
            until("a worker has stopped", || Ok(thread.is_finished()))?;
            thread.join().map_err(|_| "a worker has panicked")??;
        }
        Ok(())
    }
}

fn backoff(retries: Retries) -> Backoff {
    if retries.throttles { Backoff::exponential(ms(20), ms(200)) } else { Backoff::new(ms(20), ms(200)) }
}

fn state_of(stage: &Stage<'_>, worker: usize, proxy: &Proxy) -> State {
    State {
        worker,
        is_second_version: stage.history().is_second_version,
        history: Arc::clone(&stage.history),
        views: Arc::clone(&stage.views),
        runtime: stage.site.server.runtime().clone(),
        dsn: proxy.dsn(USER, &stage.site.name),
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        lock(&self.history).workers[self.number].gone = true;
        self.proxy.set(Mode::Closed);
        self.shutdown.cancel();
    }
}

fn observe(history: &mut History, number: usize, event: &Event) {
    let worker = &mut history.workers[number];
    match event {
        Event::WorkerStarted { .. } => worker.started = true,
        // The second connection only comes back when it is needed.
        Event::LinkLost { link, .. } if *link != "second" => _ = worker.lost_connections.insert(link),
        Event::LinkUp { link, .. } => _ = worker.lost_connections.remove(link),
        // The server refuses a child in the ordered lane of an ancestor.
        Event::StatementFailed { error, .. }
            if error.starts_with("a child could never run") && history.policies.iter().any(Policies::had_order) => {}
        Event::StatementFailed { .. } | Event::Unclaimable { .. } | Event::Degraded { .. } if !worker.gone => {
            history.breaches.push(Check::NoError.broken(format!("worker {number}: {event:?}")));
        }
        // Late jobs take time to cancel. But under a rate they must not take the starts of others.
        Event::Expired { kind, .. } if kind.parse().is_ok_and(|kind: Kind| !history.policies[kind].had_rate()) => {
            history.progress += 1
        }
        // One event may stand for several calls, but certainly for the first.
        Event::Cooldown { kind, lane, .. } => {
            let is_meant = |it: &&mut Cooldown| {
                it.worker == number && it.stored.is_none() && kind.parse() == Ok(it.kind) && it.lane == *lane
            };
            history.cooldowns.iter_mut().find(is_meant).into_iter().for_each(|it| it.stored = Some(now()));
        }
        Event::Settled { job, run, outcome, .. } => {
            let Some(run) = history.runs.get_mut(&(job.get(), *run)) else { return };
            run.settled = Some((now(), *outcome));
            // The server has taken the handler's result, so the run had its job to the end.
            let may_be_timeout = worker.spec.times_out
                && matches!(outcome, JournalEvent::Retried | JournalEvent::Cancelled | JournalEvent::Dead);
            let completion = run.lines.last().filter(|line| line.op == Op::CompleteIn).map(|line| line.reached);
            if let Some(end) = completion.or(run.ended).filter(|_| !may_be_timeout) {
                run.held_until = run.held_until.max(end);
            }
        }
        _ => {}
    }
}
