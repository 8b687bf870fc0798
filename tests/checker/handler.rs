//! The one handler. It follows the program of its task, and records each line.

use std::sync::{Arc, Mutex};

use futures_lite::future::or;
use smol::Timer;
use tokio::runtime::Handle;
use venturi::{CancelReason, Context, Outcome, TaskError};

use super::fronts::Front;
use super::history::{History, Line, Run, now};
use super::lock;
use super::oracle::Check;
use super::task::{Carry, Origin, Payload, with_kind};
use super::views::{Claim, Views};
use super::workload::{Kind, Op, ms};

/// The value of a wait whose signal has not come.
pub(super) const NO_SIGNAL: &str = "no signal";

/// The state that the handlers of one worker share.
pub(super) struct State {
    pub(super) worker: usize,
    pub(super) history: Arc<Mutex<History>>,
    pub(super) views: Arc<Views>,
    pub(super) runtime: Handle,
    /// For transactions. They are cut with the worker's own connections.
    pub(super) dsn: String,
}

pub(super) fn signal_name(line: usize) -> String {
    format!("signal {line}")
}

pub(super) async fn handle<F: Front>(
    kind: Kind,
    payload: &Payload,
    context: &mut Context<Carry>,
    state: &State,
) -> Result<Outcome, TaskError> {
    let recorder = Recorder::begin(kind, payload, context, state).await?;
    for (place, op) in payload.program.iter().enumerate() {
        // A merge may bring another program, whose steps need other names.
        let name = format!("line {place} of {:?}", payload.origin);
        let told = context.cancel_reason();
        let line = Line { op: op.clone(), name: name.clone(), reached: now(), told, worked: false, passed: None };
        recorder.run(|run| run.lines.push(line));
        lock(&state.history).advance(payload.origin);
        let value = follow::<F>(op, place, &name, context, &recorder).await?;
        // A run without its job may have read what a later one has stored.
        if !matches!(context.cancel_reason(), Some(CancelReason::TimedOut | CancelReason::ClaimLost)) {
            recorder.run(|run| run.lines[place].passed = Some((now(), value)));
        }
    }
    recorder.run(|run| run.completes = true);
    Ok(Outcome::completed())
}

/// Returns what the handler has learned from this line. Each replay must learn the same.
async fn follow<F: Front>(
    op: &Op,
    line: usize,
    name: &str,
    context: &mut Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<String, TaskError> {
    let Recorder { state, id: (job, number), ref claim } = *recorder;
    let effect = format!("INSERT INTO public.effect VALUES ({job}, {}, '{name}')", claim.life);
    let work = || {
        recorder.run(|run| run.lines[line].worked = true);
        format!("the work of run {number}")
    };
    match op {
        Op::Work(time) => _ = Timer::after(ms(*time)).await,
        // Otherwise a job under a time-out would never get past it.
        Op::Gate if context.failure_count() == 0 => {
            let gate = lock(&state.history).gate.clone();
            recorder.run(|run| run.gate = Some(gate.clone()));
            or(gate.cancelled(), context.cancelled()).await;
            recorder.run(|run| run.gate = None);
        }
        Op::Fail(times) if context.failure_count() < *times => return Err("it fails".into()),
        Op::Panic if context.failure_count() == 0 => std::panic::resume_unwind(Box::new("it panics")),
        Op::Die if claim.requeues == 0 => return Err(TaskError::permanent("it dies")),
        Op::Gate | Op::Fail(_) | Op::Panic | Op::Die => {}
        Op::Carry => *context.carry_mut() = Some((number, line)),
        Op::Checkpoint => {
            *context.carry_mut() = Some((number, line));
            context.checkpoint().await?;
        }
        Op::Step(bytes) => {
            let (value, padding) = F::step(context, name, || (work(), "x".repeat(*bytes))).await?;
            return Ok(format!("{value}, {} bytes", padding.len()));
        }
        Op::Prices => {
            let prices = || (work(), (1..100).map(|cents| f64::from(cents) / 100.0 * 1.19).collect::<Vec<_>>());
            let (value, prices) = F::step(context, name, prices).await?;
            return Ok(format!(
                "{value}, bits {:x}",
                prices.iter().fold(0, |all: u64, it| all.rotate_left(1) ^ it.to_bits())
            ));
        }
        Op::StepIn => return F::step_in(context, state, name, &effect, work).await,
        Op::Sleep(time) => F::sleep(context, name, ms(*time)).await?,
        Op::Signal(time) => {
            return Ok(F::signal(context, &signal_name(line), ms(*time)).await?.unwrap_or(NO_SIGNAL.to_owned()));
        }
        Op::Children(batch) | Op::ChildrenOrCancel(batch) => {
            let origin = |nth| Origin::Child { parent: job, life: claim.life, line, nth };
            let or_cancel = matches!(op, Op::ChildrenOrCancel(_));
            let ends =
                with_kind!(K = batch.kind, F::children(context, name, batch.tasks::<K>(origin), or_cancel).await?);
            if ends.len() != batch.count || ends.iter().any(|child| child.finished_at.is_none()) {
                lock(&state.history).breaches.push(Check::ChildrenEndFirst.of(job, format!("{name} got {ends:?}")));
            }
            return Ok(ends.iter().map(|child| format!("{} {}; ", child.id, child.status)).collect());
        }
        Op::CompleteIn => {
            recorder.run(|run| run.completes = true);
            F::complete_in(context, state, &effect).await?;
        }
    }
    Ok(String::new())
}

/// Writes one run into the history. Its drop is the end of the run, also of a future that is aborted.
struct Recorder<'a> {
    state: &'a State,
    id: (i64, u32),
    claim: Claim,
}

impl<'a> Recorder<'a> {
    async fn begin(
        kind: Kind,
        payload: &Payload,
        context: &Context<Carry>,
        state: &'a State,
    ) -> Result<Self, TaskError> {
        let (job, number, began) = (context.job_id().get(), context.run_count(), now());
        let claim = state.views.claim(job, number).await?;
        let mut history = lock(&state.history);
        let Some(claim) = claim else {
            let worker = &history.workers[state.worker];
            if !(history.setup.short_leases || worker.spec.times_out || worker.gone) {
                history.breaches.push(Check::OneOwner.of(job, format!("run {number} began without a claim")));
            }
            return Err("the run has lost its job".into());
        };
        let run = Run {
            job,
            number,
            kind,
            priority: context.priority(),
            origin: payload.origin,
            absorbed: payload.absorbed.clone(),
            carry: *context.carry(),
            created: context.scheduled_for(),
            worker: state.worker,
            claim: claim.clone(),
            began,
            held_until: began,
            lines: Vec::new(),
            gate: None,
            completes: false,
            ended: None,
            settled: None,
        };
        history.advance(payload.origin);
        if history.runs.insert((job, number), run).is_some() {
            history.breaches.push(Check::OneOwner.of(job, format!("run {number} began twice")));
        }
        Ok(Self { state, id: (job, number), claim })
    }

    fn run(&self, change: impl FnOnce(&mut Run)) {
        lock(&self.state.history).runs.entry(self.id).and_modify(change);
    }
}

impl Drop for Recorder<'_> {
    fn drop(&mut self) {
        self.run(|run| run.ended = Some(now()));
    }
}
