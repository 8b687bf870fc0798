//! Performs a script on the model and on a server, and compares after every step.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::submit::{NewJob, NewJobs, Once};
use crate::worker::tests::seeds::Figures;
use crate::worker::tests::server::{Flaw, Server, State};

use super::super::*;
use super::picture::{self, difference};
use super::real::Real;
use super::script::{self, About, Choice, End, Run, Step};

/// What times may differ by beside what passes while a statement is on its way: what is lost by rounding.
const ROUNDING: f64 = 0.001;

/// A limit on rows that is none.
const ALL: i32 = 100;

const KINDS: [&str; 2] = ["a", "b"];

/// What was counted, or the first difference.
pub(super) fn perform(real: &mut Real, script: &[Step], flaw: Option<Flaw>) -> Result<Figures, String> {
    real.clear();
    let (_, clock) = real.tables();
    let mut stage = Stage {
        real,
        model: Server::default(),
        clock,
        slack: 0.0,
        seen: BTreeMap::new(),
        settled: BTreeMap::new(),
        payloads: 0,
        figures: Figures::new(),
    };
    stage.model.flaw = flaw;
    for (nth, step) in script.iter().enumerate() {
        stage.step(step).map_err(|why| format!("{} at step {}: {why}", name(step), nth + 1))?;
    }
    Ok(stage.figures)
}

/// As it is written in a script.
pub(super) fn name(step: &Step) -> String {
    match serde_json::to_value(step).unwrap() {
        serde_json::Value::Object(step) => step.keys().next().unwrap().clone(),
        other => other.to_string(),
    }
}

struct Stage<'a> {
    real: &'a mut Real,
    model: Server,
    /// The server's, when it was last looked at, in seconds since 1970.
    clock: f64,
    /// By how much times may differ by now.
    slack: f64,
    /// The versions of candidates that were last told of, by kind and key: the model's and the server's.
    seen: BTreeMap<(u8, u8), (String, String)>,
    /// The last settlement of each worker.
    settled: BTreeMap<u8, Settle>,
    payloads: usize,
    figures: Figures,
}

type Outcome = Result<(), String>;

fn worker(number: u8) -> Arc<str> {
    format!("w{number}").into()
}

fn kinds(bits: u8) -> Vec<&'static str> {
    KINDS.into_iter().enumerate().filter(|(nth, _)| bits & (1 << nth) != 0).map(|(_, kind)| kind).collect()
}

#[expect(clippy::cast_precision_loss, reason = "whole seconds, and few")]
fn seconds(whole: u64) -> f64 {
    whole as f64
}

impl Stage<'_> {
    fn step(&mut self, step: &Step) -> Outcome {
        match step {
            Step::Enqueue { jobs, copied } => self.enqueue(jobs, *copied),
            Step::Merge(rows) => self.merge(rows),
            Step::Exchange(exchange) => self.exchange(exchange),
            Step::SettleAgain { worker } => match self.settled.get(worker).cloned() {
                Some(settle) => self.both(&SettleAndClaim { settle: Some(settle), claim: None }.into()),
                None => Ok(()),
            },
            Step::Complete { worker, run } => self.complete(*worker, *run),
            Step::Checkpoint { worker, run, carry } => self.checkpoint(*worker, *run, *carry),
            Step::Promote { kinds: bits, horizon, most } => self.both(
                &Promote {
                    kinds: kinds(*bits),
                    horizon: seconds(*horizon),
                    most: (*most).into(),
                    ..Promote::default()
                }
                .into(),
            ),
            Step::Stale { worker: number, most } => {
                self.both(&Stale { worker: worker(*number), most: (*most).into() }.into())
            }
            Step::Recover(rows) => self.recover(rows),
            Step::KindNeeds { kind, more } => {
                let (kind, needs) = (KINDS[usize::from(*kind)], 2 * i32::from(*more));
                self.model.kind_needs.insert(kind.to_owned(), needs);
                self.real.set_needs(kind, needs);
                Ok(())
            }
            Step::Hold { job } => self.hold(*job),
            Step::Pass { time } => self.pass(*time),
            Step::Renew { .. } | Step::OwnClaims { .. } | Step::NextWork { .. } => self.both(&self.read(step)),
            _ => self.both(&self.inquiry(step)),
        }
    }

    /// What is the same for both.
    fn both(&mut self, statement: &AnyStatement) -> Outcome {
        self.ask(statement, statement).map(drop)
    }

    fn ask(&mut self, for_model: &AnyStatement, for_server: &AnyStatement) -> Result<(Reply, Reply), String> {
        self.set_clock();
        let model = self.model.execute(for_model);
        let server = self.real.execute(for_server).map_err(|error| format!("fails: {error}\n{for_server:?}"))?;
        let partly = matches!(for_server.get::<Stale>(), Some(stale) if stale.most < ALL);
        self.compare(for_server, &model, &server, partly).map_err(|why| format!("{why}\n{for_server:?}"))?;
        Ok((model, server))
    }

    fn set_clock(&mut self) {
        // Never the same twice, as on a server.
        let earliest = self.model.now + Duration::from_micros(1);
        self.model.now = Duration::from_secs_f64(self.clock).max(earliest);
    }

    /// `partly`: which of several rows come is not said, only how many.
    fn compare(&mut self, statement: &AnyStatement, model: &Reply, server: &Reply, partly: bool) -> Outcome {
        let (tables, clock) = self.real.tables();
        self.slack = self.slack.max(clock - self.clock + ROUNDING);
        self.clock = clock;
        let (told, answered) = (picture::answer(model), picture::answer(server));
        let differ =
            if partly && told.len() == answered.len() { None } else { difference(&told, &answered, self.slack) };
        if let Some(differ) = differ {
            return Err(format!("answers differ: {differ}"));
        }
        if let Some(differ) = difference(&picture::tables(&self.model), &tables, self.slack) {
            return Err(format!("tables differ: {differ}"));
        }
        *self.figures.entry("answers").or_default() += 1;
        for sort in picture::sorts(statement, server) {
            *self.figures.entry(sort).or_default() += 1;
        }
        Ok(())
    }

    /// The ID of a job, or of none.
    fn job(&self, nth: u8) -> i64 {
        let jobs = i64::try_from(self.model.enqueued()).unwrap();
        1 + i64::from(nth) % (jobs + 1)
    }

    fn jobs(&self, nths: &[u8]) -> Vec<i64> {
        nths.iter().map(|nth| self.job(*nth)).collect()
    }

    /// Even numbers: of all jobs; odd ones: of these.
    fn some_of<T>(&self, these: &BTreeMap<i64, T>, nths: &[u8]) -> Vec<i64> {
        let these: Vec<i64> = these.keys().copied().collect();
        let one_of_these = |nth: u8| these.get(usize::from(nth / 2) % these.len().max(1)).copied();
        let odd = |nth: u8| if nth.is_multiple_of(2) { None } else { one_of_these(nth) };
        nths.iter().map(|nth| odd(*nth).unwrap_or_else(|| self.job(*nth))).collect()
    }

    fn claims(&self) -> impl Iterator<Item = (RunId, &str)> {
        self.model.live.iter().filter_map(|(id, row)| match &row.state {
            State::Claimed { by, .. } => Some((RunId { job: *id, run: row.run_count }, by.as_str())),
            _ => None,
        })
    }

    fn run(&self, worker: u8, run: Run) -> RunId {
        let (name, none) = (self::worker(worker), RunId { job: 1_000, run: 1 });
        let pick = |runs: Vec<RunId>, nth: u8| runs.get(usize::from(nth) % runs.len().max(1)).copied().unwrap_or(none);
        let held = |ours: bool| self.claims().filter(|(_, by)| (*by == &*name) == ours).map(|(id, _)| id).collect();
        match run {
            Run::OwnClaims(nth) => pick(held(true), nth),
            Run::Others(nth) => pick(held(false), nth),
            Run::Ended(nth) => {
                let ended = self.model.journal.iter().filter(|entry| entry.by == *name);
                pick(ended.map(|entry| entry.id).collect(), nth)
            }
            Run::Beside(nth) => {
                let held = pick(held(true), nth);
                RunId { run: if nth.is_multiple_of(2) { held.run + 1 } else { held.run - 1 }, ..held }
            }
            Run::OfNoJob => none,
        }
    }

    /// Each job once, as an engine has it.
    fn runs(&self, worker: u8, runs: impl IntoIterator<Item = Run>) -> Vec<RunId> {
        let mut jobs = BTreeSet::new();
        runs.into_iter().map(|run| self.run(worker, run)).filter(|id| jobs.insert(id.job)).collect()
    }

    fn enqueue(&mut self, jobs: &[script::Job], copied: bool) -> Outcome {
        self.set_clock();
        let jobs = NewJobs::new(jobs.iter().map(|job| self.new_job(job)).collect());
        if !copied {
            return self.both(&InsertJobs { calls: vec![jobs], notify: false }.into());
        }
        let reserve = ReserveIds(i32::try_from(jobs.len()).unwrap()).into();
        let (model, server) = self.ask(&reserve, &reserve)?;
        let [model, server] = [model, server].map(|reply| reply.take::<ReserveIds>().unwrap());
        let copy = |numbers| CopyJobs { jobs: jobs.clone(), numbers }.into();
        self.ask(&copy(model), &copy(server)).map(drop)
    }

    fn new_job(&mut self, it: &script::Job) -> NewJob {
        self.payloads += 1;
        let payload =
            format!("[{:06}{}]", 100_000 + self.payloads, if it.large { " ".repeat(2_000) } else { String::new() });
        let due_at = SystemTime::UNIX_EPOCH + self.model.now + Duration::from_secs(it.delay);
        NewJob {
            formerly: &[],
            coalesces: false,
            kind: KINDS[usize::from(it.kind) % KINDS.len()].into(),
            priority: Priority::from_code(it.priority.into()).unwrap_or_default(),
            payload: json(&payload),
            trace: it.traced.then(|| format!("t{}", self.payloads)),
            dedup_key: it.key.map(|key| format!("k{key}")),
            delay: seconds(it.delay),
            due_at: it.by_instant.then_some(due_at),
            start_within: it.start_within.map(seconds),
            once: it.once.map(|(key, period)| Once {
                key: format!("o{key}"),
                period: seconds(period),
                until_ended: false,
            }),
            debounce_at_most: None,
            lane: None,
        }
    }

    fn merge(&mut self, rows: &[script::Merge]) -> Outcome {
        self.set_clock();
        let jobs: Vec<Arc<NewJob>> = rows.iter().map(|row| self.new_job(&row.job).into()).collect();
        let key_of = |row: &script::Merge| (row.job.kind, row.job.key.unwrap_or_default());
        let row = |(row, job): (&script::Merge, &Arc<NewJob>), of_model: bool| {
            let seen = self.seen.get(&key_of(row)).map(|(model, server)| if of_model { model } else { server });
            let expected = match row.about {
                About::Nobody => None,
                About::Seen => seen.cloned(),
                About::Anybody => Some("*".to_owned()),
            };
            let stance = expected.map(|expected| Stance { decision: decision(row.decision), expected });
            // With a once key, or if they are not pending, they would be the jobs whose handler
            // makes the call.
            let mut skip = if job.once.is_some() { Vec::new() } else { self.jobs(&row.skip) };
            skip.retain(|id| self.model.live.contains_key(id) && self.claims().all(|(run, _)| run.job != *id));
            Arc::new(KeyedJob { job: Arc::clone(job), stance, skip })
        };
        let call = |of_model| {
            let rows = rows.iter().zip(&jobs).map(|it| row(it, of_model)).collect();
            EnqueueKeyed { rows, wait: false, notify: false }.into()
        };
        let (model, server) = self.ask(&call(true), &call(false))?;
        let [model, server] = [model, server].map(|reply| reply.take::<EnqueueKeyed>().unwrap());
        for ((row, model), server) in rows.iter().zip(model).zip(server) {
            if let (KeyedAnswer::Changed(Some(model)), KeyedAnswer::Changed(Some(server))) = (model, server) {
                self.seen.insert(key_of(row), (model.version, server.version));
            }
        }
        Ok(())
    }

    fn exchange(&mut self, it: &script::Exchange) -> Outcome {
        let settle = self.settle(it);
        if let Some(settle) = settle.clone().filter(|settle| !settle.brief) {
            self.settled.insert(it.worker, settle);
        }
        if settle.is_none() && it.claim.is_none() {
            return Ok(());
        }
        let claim = it.claim.as_ref().map(|claim| self.claim(it.worker, claim));
        self.both(&SettleAndClaim { settle, claim }.into())
    }

    fn settle(&self, it: &script::Exchange) -> Option<Settle> {
        let mut jobs = BTreeSet::new();
        let results = it.results.iter().map(|result| (self.run(it.worker, result.run), result));
        let rows = results.filter(|(id, _)| jobs.insert(id.job)).map(|(id, result)| Settlement {
            delay: seconds(result.delay),
            carry: result.carry.map(|carry| json(&carry.to_string())),
            unstarted: result.unstarted,
            retry: RetryTerms {
                is_deferred: result.unstarted,
                batch_limit: result.carry.is_some().then_some(7),
                is_spared: result.suspect,
                resets: result.unstarted,
                reader_timeout: None,
            },
            suspect: result.suspect,
            ..bare(id, ending(result.end))
        });
        let rows: Vec<Settlement> = rows.collect();
        let brief = it.brief && rows.iter().all(|row| row.outcome == JournalEvent::Completed);
        (!rows.is_empty()).then(|| Settle { worker: worker(it.worker), rows, discard: it.discard, brief })
    }

    fn claim(&self, number: u8, it: &script::Claim) -> Claim {
        let kinds = kinds(it.kinds);
        Claim {
            worker: worker(number),
            leases: kinds.iter().map(|_| seconds(it.lease)).collect(),
            capacities: kinds.iter().zip(it.capacities).map(|(_, capacity)| capacity.into()).collect(),
            priority_floor: it.priority_floor.into(),
            want: it.want.into(),
            spare: it.spare.into(),
            skip: self.jobs(&it.skip),
            suspect: true,
            purpose: if it.is_ahead { Purpose::Ahead } else { Purpose::Probe },
            kinds,
            ..Claim::default()
        }
    }

    fn complete(&mut self, number: u8, run: Run) -> Outcome {
        let (name, id) = (worker(number), self.run(number, run));
        self.let_go();
        self.set_clock();
        let model = match self.model.complete(id, &name) {
            true => Settled::Accepted,
            false if self.model.completed(id, &name) => Settled::Completed,
            false => Settled::Refused,
        };
        let complete =
            Complete { worker: name, id, note: None, attachment: None, slot_wait: 0.0, lease: None, next_jobs: None }
                .into();
        let server = self.real.execute_inside(&complete).map_err(|error| format!("fails: {error}"))?;
        self.compare(&complete, &Reply::new::<Complete>(model), &server, false).map_err(|why| format!("{why}\n{id}"))
    }

    fn checkpoint(&mut self, number: u8, run: Run, carry: u8) -> Outcome {
        let (worker, id) = (worker(number), self.run(number, run));
        self.let_go();
        self.both(&Checkpoint { worker, id, carry: json(&carry.to_string()) }.into())
    }

    fn read(&self, step: &Step) -> AnyStatement {
        match step {
            Step::Renew { worker, runs, lease } => {
                let runs = self.runs(*worker, runs.iter().copied());
                let rows = runs.into_iter().map(|id| (id, seconds(*lease))).collect();
                Renew { worker: self::worker(*worker), rows }.into()
            }
            Step::OwnClaims { worker, runs } => {
                let runs = self.runs(*worker, runs.iter().copied());
                OwnClaims { worker: self::worker(*worker), runs }.into()
            }
            Step::NextWork { worker, kinds: bits, horizon } => {
                NextWork { kinds: kinds(*bits), worker: self::worker(*worker), horizon: seconds(*horizon) }.into()
            }
            other => panic!("{other:?}"),
        }
    }

    fn inquiry(&self, step: &Step) -> AnyStatement {
        match step {
            Step::Cancellations { worker, runs } => {
                let runs = self.runs(*worker, runs.iter().copied());
                Cancellations { worker: self::worker(*worker), runs }.into()
            }
            Step::Cancel { jobs, pending, claimed } => {
                let may = [(*pending, JobStatus::Pending), (*claimed, JobStatus::Claimed)];
                Cancel(touch(self.some_of(&self.model.live, jobs), &may)).into()
            }
            Step::Requeue { jobs, completed, dead, cancelled } => {
                let may =
                    [(*completed, JobStatus::Completed), (*dead, JobStatus::Dead), (*cancelled, JobStatus::Cancelled)];
                Requeue::new(touch(self.some_of(&self.model.finished, jobs), &may)).into()
            }
            Step::PauseKind { kind } => PauseKind(KINDS[usize::from(*kind)].to_owned()).into(),
            Step::ResumeKind { kind } => ResumeKind(KINDS[usize::from(*kind)].to_owned()).into(),
            Step::Cleanup { status, age } => {
                let status = JobStatus::from_code((*status).into()).unwrap();
                Sweep {
                    status,
                    age: seconds(*age),
                    from: f64::NEG_INFINITY,
                    most: ALL,
                    kinds: kinds(0b011),
                    resumes: false,
                }
                .into()
            }
            Step::CleanupOnce => CleanupOnce { from: f64::NEG_INFINITY, most: ALL }.into(),
            other => panic!("{other:?}"),
        }
    }

    fn recover(&mut self, rows: &[script::Recovery]) -> Outcome {
        let claims: Vec<(RunId, String)> = self.claims().map(|(id, by)| (id, by.to_owned())).collect();
        let mut jobs = BTreeSet::new();
        let row = |it: &script::Recovery| {
            let (id, by) = claims.get(usize::from(it.claim) % claims.len().max(1))?.clone();
            let claimed_by = if it.wrong { "somebody else".to_owned() } else { by };
            Some(ClaimRecovery {
                resets: false,
                id,
                claimed_by,
                dead: it.dead,
                suspect: id.job % 2 == 0,
                delay: seconds(it.delay),
            })
        };
        let rows = rows.iter().filter_map(row).filter(|row| jobs.insert(row.id.job)).collect();
        self.both(&Recover { rows }.into())
    }

    fn hold(&mut self, job: Option<u8>) -> Outcome {
        self.let_go();
        let live: Vec<i64> = self.model.live.keys().copied().collect();
        if let Some(id) = job.and_then(|nth| live.get(usize::from(nth) % live.len().max(1)).copied()) {
            self.model.locked.insert(id);
            self.real.hold(id);
        }
        Ok(())
    }

    fn let_go(&mut self) {
        if !self.model.locked.is_empty() {
            self.model.locked.clear();
            self.real.let_go();
        }
    }

    /// All that is stored gets older.
    fn pass(&mut self, time: u64) -> Outcome {
        self.let_go();
        // On the server each row has another version now.
        self.seen.clear();
        self.real.pass(time);
        let passed = Duration::from_secs(time);
        for row in self.model.live.values_mut() {
            (row.created, row.visible) = (row.created - passed, row.visible - passed);
            (row.claimed, row.start_by) = (row.claimed.saturating_sub(passed), row.start_by.map(|at| at - passed));
            if let State::Claimed { expires, .. } = &mut row.state {
                *expires -= passed;
            }
        }
        for (row, _) in self.model.finished.values_mut() {
            (row.created, row.visible, row.ended) = (row.created - passed, row.visible - passed, row.ended - passed);
        }
        self.model.once.values_mut().for_each(|(_, expires)| *expires -= passed);
        Ok(())
    }
}

fn touch(ids: Vec<i64>, may: &[(bool, JobStatus)]) -> Touch {
    let statuses = may.iter().filter(|(may, _)| *may).map(|(_, status)| *status).collect();
    Touch { ids, statuses, runs: Vec::new(), patient: false, by: None }
}

fn decision(choice: Choice) -> Decision {
    match choice {
        Choice::Keep => Decision::Keep,
        Choice::Replace => Decision::Replace,
        Choice::With => Decision::With(None),
        Choice::WithCarry => Decision::With(Some(json("77"))),
        Choice::Independent => Decision::Independent,
    }
}

fn ending(end: End) -> JournalEvent {
    match end {
        End::Completed => JournalEvent::Completed,
        End::Dead => JournalEvent::Dead,
        End::Cancelled => JournalEvent::Cancelled,
        End::Retried => JournalEvent::Retried,
        End::Paused => JournalEvent::Paused,
        End::Released => JournalEvent::Released,
    }
}
