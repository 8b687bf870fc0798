//! Plays one workload, lets all its jobs end, and asks the oracle.

use std::collections::BTreeSet;
use std::thread;

use super::crew::Crew;
use super::fronts::{Queue, ask};
use super::history::now;
use super::late_commits::OpenTransaction;
use super::names::Names;
use super::oracle::{self, Breach, Check};
use super::rest::{Workers, idle, rest};
use super::server::Server;
use super::stage::Stage;
use super::worker::Worker;
use super::workload::{
    Action, Caps, KINDS, LateCommit, Route, SOON, ScheduleCall, Status, Verb, WorkerSpec, Workload, ms,
};
use super::{Outcomes, conversations, erasure, leases, operator, producer, report, signals};

/// More waits than any family of jobs has in a row.
const MOST_WAITS: usize = 100;

/// The errors of a server that was too slow for the product's own time limits.
const TOO_SLOW: [&str; 3] = ["statement timeout", "lock timeout", "no reply"];
const TRIES: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Verdict {
    /// The first breach, and the story of its job.
    pub(super) failure: Option<(Breach, String)>,
    pub(super) runs: usize,
}

/// An error means that there is no database to play in.
pub(super) fn play(server: &Server, workload: &Workload) -> Outcomes<Verdict> {
    // An open write transaction keeps the deleted rows of all databases. Other plays would exceed their budgets.
    let holds_id = workload.actions.iter().any(Action::holds_transaction_id);
    let own_server = holds_id.then(Server::start).transpose()?;
    let server = own_server.as_ref().unwrap_or(server);
    let was_slow = |it: &Breach| it.check == Check::NoError && TOO_SLOW.iter().any(|text| it.what.contains(text));
    for _ in 1..TRIES {
        let verdict = play_once(server, workload)?;
        match &verdict.failure {
            Some((breach, _)) if was_slow(breach) => eprintln!("playing again after: {}", breach.what),
            _ => return Ok(verdict),
        }
    }
    play_once(server, workload)
}

pub(super) fn play_once(server: &Server, workload: &Workload) -> Outcomes<Verdict> {
    let stage = Stage::new(server, &workload.setup)?;
    let mut play = Play { crew: Crew::new(&workload.setup), stage, verdict: Verdict::default() };
    if let Err(error) = play.all(workload) {
        let breach = Check::NoError.broken(format!("{error}\n{error:?}"));
        let story = report::story(&play.stage.history(), &breach);
        play.verdict.failure.get_or_insert((breach, story));
    }
    play.verdict.runs = play.stage.history().runs.len();
    Ok(play.verdict)
}

struct Play<'a> {
    crew: Crew,
    stage: Stage<'a>,
    verdict: Verdict,
}

impl Play<'_> {
    fn all(&mut self, workload: &Workload) -> Outcomes {
        let since = now();
        workload.workers.iter().try_for_each(|spec| self.crew.add(&self.stage, spec))?;
        workload.actions.iter().try_for_each(|action| self.act(action))?;
        self.clear_the_way()?;
        self.drain()?;
        self.crew.stop()?;
        let (last, views) = (self.stage.look(true)?, &self.stage.views);
        super::output::check(&self.stage, &last.jobs)?;
        let (effects, cost) = (views.effects()?, views.cost()?);
        conversations::check(&self.stage, &last)?;
        let mut breaches = oracle::judge_end(&self.stage.history(), &last, &effects, since, cost);
        for breach in breaches.iter_mut().filter(|it| matches!(it.check, Check::Rows | Check::Buffers)) {
            breach.what += &views.costliest()?;
        }
        self.stage.history().breaches.extend(breaches);
        let (follow_ups, revivals) = (views.follow_ups()?, views.revivals()?);
        let breaches = oracle::judge_follow_ups(&self.stage.history(), &last, &follow_ups, &revivals);
        self.stage.history().breaches.extend(breaches);
        self.judge()
    }

    fn act(&mut self, action: &Action) -> Outcomes {
        let Self { stage, crew, .. } = self;
        stage.history().actions.push((now(), action.clone()));
        match *action {
            Action::Enqueue(ref batch) => producer::enqueue(stage, batch)?,
            Action::CommitLate(ref late) => self.commit_late(late)?,
            Action::Ballast(count) => producer::ballast(stage, count)?,
            Action::Rest => rest(stage).and_then(|_| self.judge())?,
            Action::Idle => idle(stage).and_then(|()| self.judge())?,
            Action::Wait(time) => thread::sleep(ms(time)),
            Action::OpenGate => std::mem::take(&mut stage.history().gate).cancel(),
            Action::MakeBusy(kind) => producer::make_busy(stage, kind)?,
            Action::Repeat(times, ref actions) => (0..times).flat_map(|_| actions).try_for_each(|it| self.act(it))?,
            Action::One(verb, status, nth) => {
                if let Some((job, kind)) = stage.views.nth_job(status, nth)? {
                    operator::call_one(stage, verb, kind, job)?;
                }
            }
            Action::All(verb, status, kind) => operator::call_all(stage, verb, kind, status)?,
            Action::Chain(verb, way, nth) => conversations::call(stage, verb, way, nth)?,
            Action::Repair(status, nth) => {
                if let Some((job, kind)) = stage.views.nth_job(Some(status), nth)? {
                    operator::repair(stage, kind, job)?;
                }
            }
            Action::Replay(kind) => operator::replay(stage, kind)?,
            Action::Signal(nth) => {
                if let Some((job, _)) = stage.views.nth_job(Some(Status::Pending), nth)? {
                    signals::send(stage, job, Route::default())?;
                }
            }
            Action::Send(route, nth) => {
                if let Some(job) = stage.views.nth_recipient(nth)? {
                    signals::send(stage, job, route)?;
                }
            }
            Action::Push(push) => conversations::push(stage, push)?,
            Action::Pause(kind) => operator::pause(stage, kind, true)?,
            Action::Resume(kind) => operator::pause(stage, kind, false)?,
            Action::Limit(kind, ref lane, caps) => operator::limit(stage, kind, lane, caps)?,
            Action::ResumeLane(kind, ref lane) => operator::resume_lane(stage, kind, lane)?,
            Action::Lift => operator::lift(stage)?,
            Action::Cleanup(status) => operator::clean_up(stage, status)?,
            Action::Erase(ref erase) => erasure::erase(stage, crew, erase)?,
            Action::RecoverStale => _ = ask!(stage.queue, recover_stale_after(std::time::Duration::ZERO))?,
            Action::EndLeases => leases::end_leases(stage)?,
            Action::Inspect => operator::inspect(stage)?,
            Action::Schedule(ref call) => operator::schedule(stage, crew, call)?,
            Action::Deploy(kind, caps) => crew.deploy(stage, kind, caps)?,
            Action::Rename(names) => crew.rename(stage, names)?,
            Action::Version(is_second) => crew.deploy_version(stage, is_second)?,
            Action::ManyLimits(kind, lanes) => stage.views.add_limits(kind, lanes)?,
            Action::Join(ref spec) => crew.add(stage, spec)?,
            Action::Retire => crew.retire(stage)?,
            Action::Restart(nth) => crew.replace(stage, nth, Worker::stop)?,
            Action::Downtime(ref actions) => self.without_workers(actions)?,
            Action::Kill(nth) => crew.replace(stage, nth, |_dropped| Ok(()))?,
            Action::Cut(nth) => crew.nth(nth).proxy.cut(),
            Action::CutReply(nth) => crew.nth(nth).proxy.cut_next_reply(),
            Action::LockRows(each, time) => operator::lock_rows(stage, each, time)?,
            Action::LockOldestLow(kind, time) => operator::lock_oldest_low(stage, kind, time)?,
            Action::HoldSnapshot => operator::hold_snapshot(stage)?,
            Action::HoldSnapshotWithId => operator::hold_snapshot_with_id(stage)?,
            Action::Litter(rows) => operator::litter(stage, rows)?,
            Action::ReleaseSnapshot => stage.holder = None,
            Action::Mark(call) => stage.marks.call(call).and_then(|()| stage.check_mark())?,
            Action::Vacuum => operator::maintain(stage, "VACUUM")?,
            Action::Analyze => operator::maintain(stage, "ANALYZE")?,
        }
        self.stage.check_mark_now_and_then()
    }

    fn commit_late(&mut self, late: &LateCommit) -> Outcomes {
        let transaction = OpenTransaction::begin(&self.stage, late)?;
        late.meanwhile.iter().try_for_each(|it| self.act(it))?;
        transaction.commit(&self.stage)
    }

    fn without_workers(&mut self, actions: &[Action]) -> Outcomes {
        let specs = self.crew.stop_all(&self.stage)?;
        actions.iter().try_for_each(|it| self.act(it))?;
        self.crew.start_all(&self.stage, &specs)
    }

    /// Opens the gate for good. Then it lifts all pauses and limits, and adds a worker for all kinds and names.
    fn clear_the_way(&mut self) -> Outcomes {
        self.act(&Action::Schedule(ScheduleCall::Remove))?;
        // A reduced workload may lack the rollback.
        if self.stage.history().is_second_version {
            self.act(&Action::Version(false))?;
        }
        self.act(&Action::Retire)?;
        self.stage.history().gate.cancel();
        self.act(&Action::Rest)?;
        if self.stage.look(false)?.unfinished().next().is_none() {
            return Ok(());
        }
        self.act(&Action::Rename(Names::Both))?;
        self.act(&Action::Retire)?;
        for kind in 0..KINDS.len() {
            let policy = self.stage.history().policies[kind].current().clone();
            for lane in policy.set.into_keys() {
                self.act(&Action::Limit(kind, lane, None))?;
            }
            if policy.declared != [Caps::default()] {
                self.act(&Action::Limit(kind, None, Some(Caps::lifting(&policy.declared))))?;
            }
            self.act(&Action::Resume(kind))?;
        }
        self.crew
            .add(&self.stage, &WorkerSpec { kinds: (0..KINDS.len()).collect(), slots: 16, ..WorkerSpec::default() })
    }

    /// Ends each long wait, until no job is left.
    fn drain(&mut self) -> Outcomes {
        for _ in 0..MOST_WAITS {
            while rest(&self.stage)? == Workers::Busy {
                self.judge()?;
            }
            self.judge()?;
            let left = self.stage.look(false)?;
            if left.unfinished().next().is_none() {
                break;
            }
            if !self.stage.history().cooldowns.is_empty() {
                self.act(&Action::Lift)?;
            }
            let parents: BTreeSet<_> = left.unfinished().filter_map(|job| job.origin.parent()).collect();
            for job in left.unfinished().filter(|job| job.due > left.at + ms(SOON) && !parents.contains(&job.id)) {
                if job.runs > 0 {
                    signals::send(&mut self.stage, job.id, Route::default())?;
                }
                operator::call_one(&self.stage, Verb::RunNow, job.kind, job.id)?;
            }
        }
        Ok(())
    }

    /// Ends the play with an error at the first breach.
    fn judge(&mut self) -> Outcomes {
        let history = self.stage.history();
        let first = history.breaches.first().cloned().or_else(|| oracle::judge(&history).into_iter().next());
        let Some(breach) = first else { return Ok(()) };
        let story = report::story(&history, &breach);
        self.verdict.failure = Some((breach, story));
        Err("a rule is broken".into())
    }
}
