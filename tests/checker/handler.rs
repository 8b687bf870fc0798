//! The one handler. It follows the program of its task, and records each line.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use futures_lite::future::or;
use futures_util::future::{join_all, select_all, try_join_all};
use smol::Timer;
use tokio::runtime::Handle;
use venturi::{Attempts, Backoff, CancelReason, Context, FirstOf, JobInfo, Outcome, TaskError};

use super::fronts::Front;
use super::history::{Cooldown, History, Line, Run, now};
use super::lock;
use super::names::Names;
use super::oracle::{Check, may_be_told_last};
use super::task::{Carry, Job, Origin, Payload, float, with_kind};
use super::versions;
use super::views::{Claim, Views};
use super::workload::{Combinator, Kind, Op, Race, Retries, SeriesCall, Tries, ms, owner, signals_of};

/// The value of a wait whose time has run out.
pub(super) const TIMED_OUT: &str = "timed out";
/// How the values of children and of a step without attempts left begin.
pub(super) const CHILDREN: &str = "children";
pub(super) const FAILED: &str = "failed";

pub(super) const IT_FAILS: &str = "it fails";

/// The state that the handlers of one worker share.
pub(super) struct State {
    pub(super) worker: usize,
    pub(super) is_second_version: bool,
    pub(super) history: Arc<Mutex<History>>,
    pub(super) views: Arc<Views>,
    pub(super) runtime: Handle,
    /// For transactions. They are cut with the worker's own connections.
    pub(super) dsn: String,
}

/// The name of the signals that are pushed.
pub(super) const SERIES: &str = "series";

/// The name of the messages of a conversation.
pub(super) const INBOX: &str = "inbox";

pub(super) fn signal_name(line: usize, nth: usize) -> String {
    format!("signal {nth} of line {line}")
}

/// The value of a signal: its number, and a float.
pub(super) type Sent = (usize, f64);

/// Two values have the same text if they have the same bits.
pub(super) fn signal_text((number, float): Sent) -> String {
    format!("value {number} with {:x}", float.to_bits())
}

pub(super) async fn handle<F: Front>(
    kind: Kind,
    payload: &Payload,
    context: &mut Context<Carry>,
    state: &State,
) -> Result<Outcome, TaskError> {
    let recorder = Recorder::begin(kind, payload, context, state).await?;
    let result = follow_all::<F>(context, &recorder).await;
    let error = result.as_ref().err().filter(|_| context.token().reason().is_none()).map(ToString::to_string);
    recorder.run(|run| (run.completes, run.error) = (run.completes || result.is_ok(), error));
    result
}

async fn follow_all<F: Front>(context: &mut Context<Carry>, recorder: &Recorder<'_>) -> Result<Outcome, TaskError> {
    let (program, mut index) = (&recorder.payload.program, 0);
    let only_futures = lock(&recorder.state.history).setup.only_futures;
    while let Some(op) = program.get(index) {
        let mut next = index + 1;
        recorder.reach(index..next, context);
        if recorder.state.is_second_version && recorder.payload.is_versioned {
            versions::before_line::<F>(index, context, recorder).await?;
        }
        let value = match *op {
            Op::Together(how, most) if only_futures => {
                next += program[next..].iter().take(most).take_while(|it| how.takes(it)).count();
                recorder.reach(index + 1..next, context);
                together::<F>(how, index + 1..next, context, recorder).await?
            }
            Op::ContinueAs(ref program) => return continue_as(program, context, recorder),
            _ if op.is_step() || op.is_wait() => maybe_nested::<F>(index, true, context, recorder).await?,
            _ => follow::<F>(index, context, recorder).await?,
        };
        let has_closed = matches!(op, Op::HearOrClose(_)) && value == TIMED_OUT;
        recorder.pass(index, value, context);
        recorder.run(|run| run.front = next);
        if has_closed {
            // Meanwhile, senders meet the closed series of a job that has not ended.
            if context.failure_count() == 0 {
                wait_at_gate(context, recorder).await;
            }
            break;
        }
        index = next;
    }
    Ok(Outcome::completed())
}

fn continue_as(program: &[Op], context: &mut Context<Carry>, recorder: &Recorder<'_>) -> Result<Outcome, TaskError> {
    let payload = recorder.payload.successor(recorder.id.0, recorder.claim.life, program);
    let result = with_kind!(
        K = context.kind().parse::<Kind>()?,
        match Names::of_job(context.kind()) {
            Names::Former => context.continue_as(&Job::<K, { Names::Former as u8 }>(payload)),
            _ => context.continue_as(&Job::<K>(payload)),
        }
    );
    let is_child = recorder.payload.origin.parent().is_some();
    if !result.as_ref().map_or_else(|error| is_child && error.is_permanent(), |_| !is_child) {
        recorder.report(Check::Handover, format!("it is {:?}, and got {result:?}", recorder.payload.origin));
    }
    result
}

/// The value of a selection is that of its winner, and which line that is.
async fn together<F: Front>(
    how: Combinator,
    indexes: Range<usize>,
    context: &Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<String, TaskError> {
    let mut lines = Vec::new();
    for index in indexes {
        lines.push(Box::pin(async move {
            // A selection may drop a step.
            let value = maybe_nested::<F>(index, how != Combinator::Select, context, recorder).await?;
            recorder.pass(index, value.clone(), context);
            Ok::<_, TaskError>(format!("{value} in line {index}"))
        }));
    }
    // `select!` may poll its futures in another order each time.
    let Some(first) = (recorder.id.1 as usize).checked_rem(lines.len()) else { return Ok(String::new()) };
    lines.rotate_left(first);
    match how {
        Combinator::Join => join_all(lines).await.into_iter().try_for_each(|it| it.map(drop))?,
        Combinator::TryJoin => _ = try_join_all(lines).await?,
        Combinator::Select => return select_all(lines).await.0,
    }
    Ok(String::new())
}

/// The step in which some jobs have their [`Op::Die`], and its error.
pub(super) const FATAL_STEP: &str = "fatal";
pub(super) const IT_DIES_IN_A_STEP: &str = "it dies in a step";

/// Returns what the handler has learned from this line. Each replay must learn the same.
async fn follow<F: Front>(
    line: usize,
    context: &mut Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<String, TaskError> {
    let (Recorder { state, id: (job, number), claim, payload }, name) = (recorder, recorder.name(line));
    let effect = format!("INSERT INTO public.effect VALUES ({job}, {}, '{name}')", claim.life);
    match &payload.program[line] {
        Op::Work(time) => _ = Timer::after(ms(*time)).await,
        // Otherwise a job under a timeout would never get past it.
        Op::Gate if context.failure_count() == 0 => wait_at_gate(context, recorder).await,
        Op::GateInRun(run) if run == number => wait_at_gate(context, recorder).await,
        Op::Fail(times) if context.failure_count() < *times => return Err(failure(context, recorder)?),
        Op::Panic if context.failure_count() == 0 => std::panic::resume_unwind(Box::new("it panics")),
        op @ (Op::CoolLane(time) | Op::CoolKind(time)) if *number == 1 && job % 4 == 0 => {
            // Under the lock, so that the history has them in the order in which the worker gets them.
            let (mut history, asked, of_lane) = (lock(&state.history), now(), matches!(op, Op::CoolLane(_)));
            let (kind, lane) = (context.kind().parse()?, claim.lane.clone().filter(|_| of_lane));
            history.cooldowns.push(Cooldown { kind, lane, worker: state.worker, time: *time, asked, stored: None });
            if of_lane { context.cool_down_lane(ms(*time)) } else { context.cool_down_kind(ms(*time)) }
        }
        Op::Die if claim.requeues == 0 && job % 3 == 0 => {
            F::failing_step(context, FATAL_STEP, TaskError::permanent(IT_DIES_IN_A_STEP)).await?;
        }
        Op::Die if claim.requeues == 0 => return Err(TaskError::permanent("it dies")),
        Op::Carry => *context.carry_mut() = Some((*number, line, float((job, number, line)))),
        Op::Checkpoint => {
            *context.carry_mut() = Some((*number, line, float((job, number, line))));
            context.checkpoint().await?;
        }
        Op::StepIn => {
            for rollbacks_left in (0..=payload.rollbacks).rev() {
                let has_worked = AtomicBool::new(false);
                let work = || {
                    has_worked.store(true, Ordering::Relaxed);
                    recorder.work(line)
                };
                let value = F::step_in(context, state, &name, &effect, rollbacks_left == 0, work).await?;
                if rollbacks_left == 0 || !has_worked.into_inner() {
                    return Ok(value);
                }
            }
        }
        Op::CompleteIn => {
            recorder.run(|run| run.completes = true);
            F::complete_in(context, state, &effect).await?;
        }
        _ => {}
    }
    Ok(String::new())
}

async fn wait_at_gate(context: &Context<Carry>, recorder: &Recorder<'_>) {
    let gate = lock(&recorder.state.history).gate.clone();
    recorder.run(|run| run.gate = Some(gate.clone()));
    or(gate.cancelled(), context.cancelled()).await;
    recorder.run(|run| run.gate = None);
}

/// The error of [`Op::Fail`].
fn failure(context: &Context<Carry>, recorder: &Recorder<'_>) -> Result<TaskError, TaskError> {
    let Recorder { state, id: (job, number), claim, .. } = recorder;
    let retries = lock(&state.history).setup.retries;
    if !may_be_told_last(&lock(&state.history), recorder.id, context.is_last_attempt()) {
        recorder.report(Check::Attempts, format!("run {number} is wrong about its last attempt"));
    }
    if retries.throttles && *number == 1 && job % 8 == 0 {
        let cooldown = Cooldown {
            kind: context.kind().parse()?,
            lane: claim.lane.clone(),
            worker: state.worker,
            time: 1_000,
            asked: now(),
            stored: None,
        };
        let mut history = lock(&state.history);
        history.cooldowns.push(cooldown);
        return Ok(context.too_many_requests(Some("0")));
    }
    Ok(it_fails(retries))
}

pub(super) fn it_fails(retries: Retries) -> TaskError {
    retries.after.into_iter().fold(TaskError::retryable(IT_FAILS), |error, time| error.after(ms(time)))
}

async fn maybe_nested<F: Front>(
    line: usize,
    may_nest: bool,
    context: &Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<String, TaskError> {
    if may_nest && recorder.payload.nested.contains(&line) {
        recorder.run(|run| run.lines[line].is_nested = true);
        F::nest(context, &format!("around {}", recorder.name(line)), line, recorder).await
    } else {
        step_or_wait::<F>(line, context, recorder).await
    }
}

/// As [`follow`], for the lines that can run beside others.
pub(super) async fn step_or_wait<F: Front>(
    line: usize,
    context: &Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<String, TaskError> {
    let (op, name) = (&recorder.payload.program[line], &recorder.name(line));
    Ok(match op {
        Op::Step(bytes) => {
            let (value, padding) = F::step(context, name, ms(0), || (recorder.work(line), "x".repeat(*bytes))).await?;
            format!("{value}, {} bytes", padding.len())
        }
        Op::SlowStep(time) => F::step(context, name, ms(*time), || recorder.work(line)).await?,
        Op::Prices => {
            let (value, got) = F::step(context, name, ms(0), || (recorder.work(line), prices())).await?;
            if got != prices() {
                recorder.report(Check::SameValue, format!("{name} got other floats than its work has returned"));
            }
            value
        }
        Op::Try(tries) => {
            let attempts = Attempts::at_most(tries.most).backoff(Backoff::new(ms(20), ms(200)));
            let hangs = lock(&recorder.state.history).setup.retries.steps_hang;
            let result = F::step_with(context, name, attempts, hangs, || recorder.attempt(line, *tries)).await?;
            result.unwrap_or_else(|it| format!("{FAILED} {} times: {}", it.attempts, it.error))
        }
        Op::Sleep(time) => F::sleep(context, name, ms(*time)).await.map(|()| TIMED_OUT.to_owned())?,
        Op::SleepUntil(time) => {
            F::sleep_until(context, name, context.scheduled_for() + ms(*time)).await.map(|()| TIMED_OUT.to_owned())?
        }
        Op::Signal(time) => {
            let (owner, nth) = signals_of(&recorder.payload.program, line)[0];
            F::signal(context, &signal_name(owner, nth), ms(*time)).await?.map_or(TIMED_OUT.to_owned(), signal_text)
        }
        Op::Children(batch) | Op::ChildrenOrCancel(batch) => {
            let owner = owner(&recorder.payload.program, line);
            let name = &if owner == line { name.clone() } else { recorder.name_in_race(owner) };
            let (origin, or_cancel) = (|nth| recorder.child(owner, nth), matches!(op, Op::ChildrenOrCancel(_)));
            let ends =
                with_kind!(K = batch.kind, F::children(context, name, batch.tasks::<K>(origin), or_cancel).await?);
            recorder.ends(line, &ends)
        }
        Op::FirstOf(Race { series: Some(SeriesCall::NextSignal), timeout: Some(time), .. }) => {
            F::next_signal(context, name, ms(*time)).await?.map_or(TIMED_OUT.to_owned(), signal_text)
        }
        Op::Hear(time) | Op::HearOrClose(time) => {
            let or_close = matches!(op, Op::HearOrClose(_));
            F::hear(context, name, ms(*time), or_close).await?.map_or(TIMED_OUT.to_owned(), signal_text)
        }
        Op::FirstOf(race) => match F::first_of(context, name, waits(race, line, context, recorder)).await? {
            Winner::Value(value) => value,
            Winner::Children(ends) => recorder.ends(line, &ends),
        },
        _ => String::new(),
    })
}

fn prices() -> Vec<f64> {
    (1..100).map(|cents| f64::from(cents) / 100.0 * 1.19).collect()
}

enum Winner {
    Value(String),
    Children(Vec<JobInfo>),
}

fn waits(race: &Race, line: usize, context: &Context<Carry>, recorder: &Recorder<'_>) -> FirstOf<'static, Winner> {
    let then = |sent| Winner::Value(signal_text(sent));
    let name = |nth| if race.series.is_some() { SERIES.to_owned() } else { signal_name(line, nth) };
    let mut waits = (1..=race.signals).fold(FirstOf::new(), |it, nth| it.signal(&name(nth), then));
    if let Some(batch) = &race.children {
        let (name, origin) = (recorder.name_in_race(line), |nth| recorder.child(line, nth));
        waits = with_kind!(K = batch.kind, {
            waits.children::<Job<K>, _>(&name, batch.tasks::<K>(origin), Winner::Children)
        });
    }
    let timed_out = Winner::Value(TIMED_OUT.to_owned());
    waits = match race.timeout {
        Some(time) if race.is_deadline => waits.deadline(context.scheduled_for() + ms(time), timed_out),
        Some(time) => waits.timeout(ms(time), timed_out),
        None => waits,
    };
    if race.cancels_losers { waits.cancel_losers() } else { waits }
}

/// Writes one run into the history. Its drop is the end of the run, also of a future that is aborted.
pub(super) struct Recorder<'a> {
    pub(super) state: &'a State,
    pub(super) id: (i64, u32),
    pub(super) claim: Claim,
    pub(super) payload: &'a Payload,
}

impl<'a> Recorder<'a> {
    async fn begin(
        kind: Kind,
        payload: &'a Payload,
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
            trace: context.trace().map(str::to_owned),
            failures: context.failure_count(),
            origin: payload.origin,
            absorbed: payload.absorbed.clone(),
            float: payload.float,
            carry: *context.carry(),
            created: context.scheduled_for(),
            worker: state.worker,
            claim: claim.clone(),
            began,
            held_until: began,
            lines: Vec::new(),
            front: 0,
            error: None,
            asks_for_other_type: false,
            is_second_version: state.is_second_version,
            gate: None,
            completes: false,
            ended: None,
            settled: None,
        };
        history.advance(payload.origin);
        history.pauses.extend(claim.pauses.iter().map(|&(run, at)| ((job, run.unsigned_abs()), at)));
        if history.runs.insert((job, number), run).is_some() {
            history.breaches.push(Check::OneOwner.of(job, format!("run {number} began twice")));
        }
        Ok(Self { state, id: (job, number), claim, payload })
    }

    /// A merge may bring another program, whose steps need other names.
    pub(super) fn name(&self, line: usize) -> String {
        format!("line {line} of {:?}", self.payload.origin)
    }

    /// The name of the children of a `first_of`.
    fn name_in_race(&self, line: usize) -> String {
        format!("children of {}", self.name(line))
    }

    fn child(&self, line: usize, nth: usize) -> Origin {
        Origin::Child { parent: self.id.0, life: self.claim.life, line, nth }
    }

    fn reach(&self, indexes: Range<usize>, context: &Context<Carry>) {
        self.run(|run| run.front = indexes.start);
        for index in indexes {
            let (op, name, told) = (self.payload.program[index].clone(), self.name(index), context.token().reason());
            let (owner, signals) = (owner(&self.payload.program, index), signals_of(&self.payload.program, index));
            let line = Line {
                op,
                index,
                name,
                owner,
                signals,
                host: None,
                is_nested: false,
                reached: now(),
                told,
                worked: false,
                passed: None,
                last_end: None,
            };
            self.run(|run| run.lines.push(line));
            if lock(&self.state.history).setup.writes_output {
                context.emit(index);
                context.progress(index as u64, self.id.1.into());
            }
            lock(&self.state.history).advance(self.payload.origin);
        }
    }

    fn pass(&self, line: usize, value: String, context: &Context<Carry>) {
        // A run without its job may have read what a later one has stored.
        if !matches!(context.token().reason(), Some(CancelReason::TimedOut | CancelReason::ClaimLost)) {
            self.run(|run| run.lines[line].passed = Some((now(), value)));
        }
    }

    /// The work of a step.
    fn work(&self, line: usize) -> String {
        self.run(|run| run.lines[line].worked = true);
        format!("the work of run {}", self.id.1)
    }

    /// The work of the step around a wait.
    pub(super) fn enter(&self, line: usize, host: &str) {
        self.run(|run| run.lines[line].host = Some(host.to_owned()));
    }

    fn attempt(&self, line: usize, tries: Tries) -> Result<String, TaskError> {
        let (work, name) = (self.work(line), self.name(line));
        let has_tried =
            |run: &&Run| run.claim.life == self.claim.life && run.lines.iter().any(|it| it.worked && it.name == name);
        if lock(&self.state.history).runs_of(self.id.0).filter(has_tried).count() > tries.fails {
            Ok(work)
        } else {
            Err(if tries.is_permanent { TaskError::permanent(work) } else { work.into() })
        }
    }

    /// The value of children.
    fn ends(&self, line: usize, ends: &[JobInfo]) -> String {
        let count = self.payload.program[line].children().map_or(0, |batch| batch.count);
        let has_ended = |it: &JobInfo| it.finished_at.is_some() && it.parent == Some(self.id.0.into());
        if ends.len() != count || !ends.iter().all(has_ended) {
            self.report(Check::ChildrenEndFirst, format!("{} got {ends:?}", self.name(line)));
        }
        self.run(|run| run.lines[line].last_end = ends.iter().filter_map(|it| it.finished_at).max());
        ends.iter().fold(CHILDREN.to_owned(), |all, child| format!("{all}; {} {}", child.id, child.status))
    }

    pub(super) fn report(&self, check: Check, what: String) {
        lock(&self.state.history).breaches.push(check.of(self.id.0, what));
    }

    pub(super) fn run(&self, change: impl FnOnce(&mut Run)) {
        lock(&self.state.history).runs.entry(self.id).and_modify(change);
    }
}

impl Drop for Recorder<'_> {
    fn drop(&mut self) {
        self.run(|run| run.ended = Some(now()));
    }
}
