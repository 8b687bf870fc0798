//! Makes admin calls, and records what they have promised.

use std::collections::BTreeSet;

use futures_lite::future::block_on;
use venturi::JobId;
use venturi::{
    CancelOutcome, ChangeOutcome, Cleanup, ErrorKind, JobFilter, Overlap, Priority, RequeueOptions, RequeueOutcome,
    RetryOutcome, RunNowOutcome, ScheduleChange,
};

use super::Outcomes;
use super::crew::Crew;
use super::fronts::{Queue, ask};
use super::history::{Call, Run, Time, now};
use super::names::Names;
use super::oracle::{self, CancelSeen, Check, Reach};
use super::schedule_rollouts::{self, ScheduleCode};
use super::stage::{Stage, until};
use super::task::Origin;
use super::workload::{Caps, FORMER, KINDS, Kind, ScheduleCall, Status, Verb, ms};

const PRIORITIES: [Priority; 3] = [Priority::High, Priority::Normal, Priority::Low];

/// Filters and pauses go by the name that a job has.
pub(super) fn names(stage: &Stage<'_>, kind: Kind) -> Vec<&'static str> {
    stage.history().setup.names.map_or(Names::Current, |_| Names::Both).texts(kind)
}

/// While the names belong together, limits and lanes can be reached under either. Otherwise each needs a call.
fn names_for_limits(stage: &Stage<'_>, kind: Kind) -> Vec<&'static str> {
    let (names, history) = (names(stage, kind), stage.history());
    if history.policies[kind].current().covers(Names::Both) { vec![names[history.actions.len() % 2]] } else { names }
}

fn uses_only_current_name(stage: &Stage<'_>, kind: Kind) -> bool {
    stage.history().policies[kind].current().has_only_current_name()
}

pub(super) fn resume_lane(stage: &Stage<'_>, kind: Kind, lane: &str) -> Outcomes {
    Ok(names_for_limits(stage, kind)
        .into_iter()
        .try_for_each(|name| ask!(stage.queue, resume_lane(name, lane)).map(drop))?)
}

pub(super) fn call_one(stage: &Stage<'_>, verb: Verb, kind: Kind, job: i64) -> Outcomes {
    let first = first_job(stage, job)?;
    let latest = stage.history().runs_of_chain(first).last().map_or(job, |run| run.job.max(job));
    let (began, mut retried, mut is_over) = (now(), None, false);
    match verb {
        Verb::Cancel => {
            return cancel(stage, kind, [first, job], || ask!(stage.queue, cancel(JobId::from(job))));
        }
        Verb::Requeue => {
            if ask!(stage.queue, requeue(JobId::from(job)))? == RequeueOutcome::Requeued {
                oracle::lift_ban(&mut stage.history(), verb, first, began);
            }
        }
        Verb::Retry => match ask!(stage.queue, retry(JobId::from(job)))? {
            RetryOutcome::Requeued { children, .. } => retried = Some((true, children)),
            RetryOutcome::ChildrenRequeued(children) => retried = Some((false, children)),
            answer => is_over = matches!(answer, RetryOutcome::AlreadyCompleted | RetryOutcome::NotFound),
        },
        Verb::RunNow => {
            let answer = ask!(stage.queue, run_now(JobId::from(job)))?;
            is_over = matches!(answer, RunNowOutcome::AlreadyFinished | RunNowOutcome::NotFound);
        }
        Verb::Delete => _ = ask!(stage.queue, delete(JobId::from(job)))?,
        Verb::SetPriority(nth) => {
            let answer = ask!(stage.queue, set_priority(JobId::from(job), PRIORITIES[nth]))?;
            is_over = matches!(answer, ChangeOutcome::AlreadyFinished | ChangeOutcome::NotFound);
            // A successor inherits it.
            let lacks_it =
                ask!(stage.queue, current_job(JobId::from(job)))?.is_some_and(|it| it.priority != PRIORITIES[nth]);
            if lacks_it && matches!(answer, ChangeOutcome::Changed | ChangeOutcome::Unchanged) {
                stage.history().breaches.push(Check::Answers.of(job, format!("{verb:?} has not changed it")));
            }
        }
        Verb::Postpone(time) => {
            let answer = ask!(stage.queue, postpone(JobId::from(job), ms(time)))?;
            is_over = matches!(answer, ChangeOutcome::AlreadyFinished | ChangeOutcome::NotFound);
            if answer == ChangeOutcome::Changed {
                stage.history().postponed.push((job, began..began + ms(time)));
            }
        }
    }
    let ended = now();
    // The chain may have handed over during the call.
    let follows_chain = !matches!(verb, Verb::Requeue | Verb::Delete);
    let reached = if follows_chain { chain(stage, [first, job])?.split_off(&latest) } else { [job].into() };
    if let Some((is_requeued, children)) = retried {
        oracle::lift_ban(&mut stage.history(), verb, first, began);
        note_requeues(stage, kind, reached.iter().copied().filter(|_| is_requeued).map(Some), children, began)?;
    }
    for job in reached {
        if is_over && stage.views.goes_on(job)? {
            stage.history().breaches.push(Check::Answers.of(job, format!("{verb:?} says that its chain has ended")));
        }
        stage.history().calls.push(Call {
            verb,
            kind,
            job: Some(job),
            has_cancelled: false,
            requeued: 0,
            began,
            ended,
        });
    }
    Ok(())
}

/// Records `call` as a cancel of each job in the chain of `known`, which begins with the first job.
pub(super) fn cancel(
    stage: &Stage<'_>,
    kind: Kind,
    known: [i64; 2],
    call: impl FnOnce() -> Result<CancelOutcome, venturi::Error>,
) -> Outcomes {
    let (began, has_cancelled, ended) = (now(), call()? != CancelOutcome::NotFound, now());
    let seen = CancelSeen { kind, reach: Reach::Chain(known[0]), time: began..ended, after: stage.look(true)? };
    seen.impose_bans(&mut stage.history());
    for job in chain(stage, known)? {
        let call = Call { verb: Verb::Cancel, kind, job: Some(job), has_cancelled, requeued: 0, began, ended };
        stage.history().calls.push(call);
    }
    Ok(())
}

fn first_job(stage: &Stage<'_>, job: i64) -> Outcomes<i64> {
    Ok(stage.views.first_job(job)?.unwrap_or_else(|| stage.history().first_job(job)))
}

/// Adds the other jobs of a chain to its first one and another, as far as they are stored or have run.
fn chain(stage: &Stage<'_>, known @ [first, _]: [i64; 2]) -> Outcomes<BTreeSet<i64>> {
    let mut jobs = BTreeSet::from(known);
    if stage.history().runs_of(first).any(Run::continues) {
        jobs.extend(stage.views.conversation(first)?.into_iter().map(|(job, _)| job));
        jobs.extend(stage.history().runs_of_chain(first).map(|run| run.job));
    }
    Ok(jobs)
}

pub(super) fn call_all(stage: &Stage<'_>, verb: Verb, kind: Kind, status: Option<Status>) -> Outcomes {
    let (began, mut skipped, mut requeued) = (now(), 0, 0);
    for name in names(stage, kind) {
        let filter = status.into_iter().fold(JobFilter::new().kind(name), |it, status| it.status(status.into()));
        match verb {
            Verb::Cancel => skipped += ask!(stage.queue, cancel_all(filter))?.skipped,
            Verb::Requeue => requeued += ask!(stage.queue, requeue_all(filter))?.requeued,
            Verb::Retry => {
                let done = ask!(stage.queue, retry_all(filter))?;
                requeued += done.requeued + done.children;
                // The children of a locked parent come back uncounted.
                if done.requeued + done.children + done.skipped > 0 {
                    note_requeues(stage, kind, [None], done.children + done.skipped, began)?;
                }
            }
            Verb::RunNow => _ = ask!(stage.queue, run_now_all(filter))?,
            Verb::Delete => _ = ask!(stage.queue, delete_all(filter))?,
            Verb::SetPriority(nth) => _ = ask!(stage.queue, set_priority_all(filter, PRIORITIES[nth]))?,
            Verb::Postpone(_) => return Err("only one job can be postponed".into()),
        }
    }
    let (ended, has_cancelled) = (now(), verb == Verb::Cancel && status.is_none() && skipped == 0);
    stage.history().calls.push(Call { verb, kind, job: None, has_cancelled, requeued, began, ended });
    if verb == Verb::Cancel {
        let reach = match (status, skipped) {
            // Between the calls for two names, a chain may hand over from one to the other.
            (None, 0) if names(stage, kind).len() == 1 => Reach::WholeKind,
            (None | Some(Status::Dead), 0) => Reach::DeadJobs,
            _ => Reach::Unknown,
        };
        let seen = CancelSeen { kind, reach, time: began..ended, after: stage.look(true)? };
        seen.impose_bans(&mut stage.history());
    } else if matches!(verb, Verb::Retry | Verb::Requeue) {
        oracle::lift_bans(&mut stage.history(), verb, kind, status, began);
    }
    Ok(())
}

/// A retry has brought jobs back, with so many children of any kind. None of them may have completed before.
fn note_requeues(
    stage: &Stage<'_>,
    kind: Kind,
    jobs: impl IntoIterator<Item = Option<i64>>,
    children: u64,
    began: Time,
) -> Outcomes {
    let of_children = (0..KINDS.len()).filter(|_| children > 0).map(|kind| (kind, None));
    for (kind, job) in of_children.chain(jobs.into_iter().map(|job| (kind, job))) {
        stage.history().calls.push(Call {
            verb: Verb::Requeue,
            kind,
            job,
            has_cancelled: false,
            requeued: 0,
            began,
            ended: now(),
        });
    }
    let restarts = "SELECT job_id FROM (SELECT *, lag(event) OVER (PARTITION BY job_id ORDER BY at) AS before FROM venturi.journal_entries) e
        WHERE event = 'requeued' AND before = 'completed' AND at >= $1";
    for row in block_on(stage.site.connect()?.query(restarts, &[&began]))? {
        stage.history().breaches.push(Check::StepOnce.of(row.get(0), "a retry has started it over"));
    }
    Ok(())
}

/// Requeues a job with its dead children. The answer doesn't say which kind each of them has.
pub(super) fn repair(stage: &Stage<'_>, kind: Kind, job: i64) -> Outcomes {
    let (first, began) = (first_job(stage, job)?, now());
    let done = ask!(stage.queue, requeue_workflow(JobId::from(job), RequeueOptions::new().dead_children()))?;
    oracle::lift_ban(&mut stage.history(), Verb::Retry, first, began);
    let children = done.children.iter().flat_map(|child| (0..KINDS.len()).map(|kind| (kind, child.get())));
    for (kind, job) in children.chain([(kind, job)]) {
        let call =
            Call { verb: Verb::Requeue, kind, job: Some(job), has_cancelled: false, requeued: 0, began, ended: now() };
        stage.history().calls.push(call);
    }
    Ok(())
}

pub(super) fn replay(stage: &Stage<'_>, kind: Kind) -> Outcomes {
    for name in names(stage, kind) {
        ask!(stage.queue, replay_all(JobFilter::new().kind(name)))?;
    }
    Ok(())
}

pub(super) fn clean_up(stage: &Stage<'_>, status: Status) -> Outcomes {
    let criteria = match status {
        Status::Dead => Cleanup::new().dead(ms(0)),
        Status::Cancelled => Cleanup::new().cancelled(ms(0)),
        _ => Cleanup::new().completed(ms(0)),
    };
    ask!(stage.queue, cleanup(criteria))?;
    Ok(())
}

pub(super) fn pause(stage: &Stage<'_>, kind: Kind, paused: bool) -> Outcomes {
    let names = names(stage, kind);
    let call = |name| if paused { ask!(stage.queue, pause_kind(name)) } else { ask!(stage.queue, resume_kind(name)) };
    stage.change_policy(
        kind,
        |policy| policy.paused = paused,
        || names.into_iter().try_for_each(|name| call(name).map(drop)),
    )
}

/// Skips withdrawn names, because the server has to move their cooldowns to the current name.
pub(super) fn lift(stage: &Stage<'_>) -> Outcomes {
    let began = now();
    for cooldown in ask!(stage.queue, cooldowns())? {
        let former = FORMER.iter().position(|name| *name == cooldown.kind);
        if !former.is_some_and(|kind| uses_only_current_name(stage, kind)) {
            ask!(stage.queue, lift_cooldown(&cooldown.kind, cooldown.lane.as_deref()))?;
        }
    }
    stage.history().lifts.push(began..now());
    Ok(())
}

/// Sets or resets limits. The server has to apply the change to an undeclared name when a worker declares it.
pub(super) fn limit(stage: &Stage<'_>, kind: Kind, lane: &Option<String>, caps: Option<Caps>) -> Outcomes {
    let mut names = names_for_limits(stage, kind);
    let mut next = stage.history().policies[kind].current().clone();
    // Names that have not joined may have different overrides, so a renamed kind gets whole ones.
    let replaces = stage.history().setup.names.is_some();
    let earlier = next.set.remove(lane).filter(|_| !replaces).unwrap_or_default();
    if let Some(caps) = caps {
        names.retain(|name| next.names.is_empty() || next.names.iter().any(|it| it.has(Names::of_job(name))));
        next.set.insert(lane.clone(), earlier.with(caps));
        next.set_twice.extend((names.len() > 1).then(|| lane.clone()));
    } else if !next.set_twice.remove(lane) && uses_only_current_name(stage, kind) {
        names = Names::Current.texts(kind);
    }
    let call = |name| match caps {
        Some(caps) if replaces => ask!(stage.queue, replace_limits(name, lane.as_deref(), caps.limits())),
        Some(caps) => ask!(stage.queue, set_limits(name, lane.as_deref(), caps.limits())),
        None => ask!(stage.queue, reset_limits(name, lane.as_deref())).map(drop),
    };
    stage.change_policy(kind, |policy| *policy = next, || names.into_iter().try_for_each(call))
}

pub(super) fn schedule(stage: &Stage<'_>, crew: &mut Crew, call: &ScheduleCall) -> Outcomes {
    // Handlers must not wait for the history during the call.
    let (began, mut log) = (now(), stage.history().schedule.clone());
    let name = schedule_rollouts::name(log.is_renamed);
    match call {
        ScheduleCall::Set { task, overlaps } | ScheduleCall::Declare { task, overlaps } => {
            let (is_renamed, nth) = (log.is_renamed, log.overlaps.len());
            let code = ScheduleCode { is_renamed, is_retimed: false, task: task.clone(), overlaps: *overlaps, nth };
            let revision = code.revision()?;
            if matches!(call, ScheduleCall::Set { .. }) {
                ask!(stage.queue, set_schedule(&code.schedule()?))?;
            } else {
                crew.declare(stage, code)?;
                until("the schedule is stored", || {
                    Ok(ask!(stage.queue, schedules())?.iter().any(|it| it.revision == Some(revision)))
                })?;
            }
            log.task = task.clone();
            log.defined(*overlaps);
        }
        _ if !log.exists => {}
        ScheduleCall::Deploy(edit, rollout) => return schedule_rollouts::deploy(stage, crew, *edit, *rollout),
        ScheduleCall::DropForAWhile => return schedule_rollouts::drop_for_a_while(stage, crew),
        ScheduleCall::Change { overlaps } => {
            let payload = serde_json::to_string(&log.task.payload(Origin::Schedule(log.overlaps.len())))?;
            let overlap = if *overlaps { Overlap::Allow } else { Overlap::Skip };
            let rival = ScheduleChange::new().only_new().kind(KINDS[log.task.kind]).cron("@yearly");
            if !ask!(stage.queue, change_schedule(name, &rival)).is_err_and(|it| it.kind() == ErrorKind::Config) {
                return Err("a new schedule was not refused, although its name is in use".into());
            }
            ask!(stage.queue, change_schedule(name, &ScheduleChange::new().payload(&payload).overlap(overlap)))?;
            log.defined(*overlaps);
        }
        ScheduleCall::Pause => log.paused = ask!(stage.queue, pause_schedule(name)).map(|_| true)?,
        ScheduleCall::Resume => log.paused = ask!(stage.queue, resume_schedule(name)).map(|_| false)?,
        ScheduleCall::RunNow => _ = log.by_hand.insert(ask!(stage.queue, run_schedule_now(name))?.get()),
        ScheduleCall::Remove => {
            crew.undeclare(stage)?;
            ask!(stage.queue, remove_schedule(name))?;
            (log.exists, log.paused, log.removals) = (false, false, log.removals + 1);
        }
    }
    log.changes.push((began, now()));
    stage.history().schedule = log;
    Ok(())
}

/// No call may fail, and pages may neither hide nor repeat a job.
pub(super) fn inspect(stage: &Stage<'_>) -> Outcomes {
    let (before, mut listed) = (stage.look(true)?, Vec::new());
    for kind in KINDS.into_iter().chain(FORMER) {
        let mut next = Some(JobFilter::new().kind(kind));
        while let Some(filter) = next {
            let page = ask!(stage.queue, jobs(filter.clone()))?;
            // The pages of a current name also have the jobs of its former one.
            listed.extend(page.jobs.iter().filter(|job| job.kind == kind).map(|job| job.id.get()));
            next = page.next.map(|cursor| filter.after(cursor));
        }
    }
    listed.sort_unstable();
    for job in stage.look(true)?.jobs.iter().filter(|job| before.job(job.id).is_some()) {
        let times = listed.partition_point(|id| *id <= job.id) - listed.partition_point(|id| *id < job.id);
        if times != 1 {
            stage.history().breaches.push(Check::ListedOnce.of(job.id, format!("it is on {times} pages")));
        }
    }
    if let Some(&job) = listed.last() {
        ask!(stage.queue, job(JobId::from(job)))?;
        ask!(stage.queue, journal(JobId::from(job), None))?;
    }
    ask!(stage.queue, limits())?;
    ask!(stage.queue, throughput())?;
    ask!(stage.queue, paused_kinds())?;
    ask!(stage.queue, workers())?;
    ask!(stage.queue, schedules())?;
    ask!(stage.queue, doctor())?;
    super::inspection::inspect(stage)
}

pub(super) fn lock_rows(stage: &Stage<'_>, each: usize, time: u64) -> Outcomes {
    lock(stage, &format!("id % {each} = 0 AND kind ~ '^0*[0-9]$'"), time)
}

pub(super) fn lock_oldest_low(stage: &Stage<'_>, kind: Kind, time: u64) -> Outcomes {
    lock(stage, &format!("kind = '{kind}' AND priority = 2 ORDER BY id LIMIT 1"), time)
}

/// Returns when it has the locks. A view can't be locked, so this names the table.
fn lock(stage: &Stage<'_>, rows: &str, time: u64) -> Outcomes {
    let client = stage.site.connect()?;
    // Claims can't tell from a row that a subtransaction has locked it.
    let begin = ["BEGIN", "BEGIN; SAVEPOINT s"][stage.history().actions.len() % 2];
    block_on(client.batch_execute(&format!("{begin}; SELECT FROM venturi.live WHERE {rows} FOR UPDATE SKIP LOCKED")))?;
    stage.site.server.runtime().spawn(async move {
        tokio::time::sleep(ms(time)).await;
        drop(client);
    });
    Ok(())
}

/// `Stage::wait_round` does not wait for a session with this name.
pub(super) fn hold_snapshot(stage: &mut Stage<'_>) -> Outcomes {
    let client = stage.holder.insert(stage.site.connect()?);
    Ok(block_on(client.batch_execute("SET application_name = holder; BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT"))?)
}

pub(super) fn hold_snapshot_with_id(stage: &mut Stage<'_>) -> Outcomes {
    hold_snapshot(stage)?;
    Ok(block_on(stage.holder.as_ref().ok_or("no session holds a snapshot")?.batch_execute("SELECT txid_current()"))?)
}

/// The rows are never committed. Like deleted ones, they are invisible and stay in the index.
pub(super) fn litter(stage: &mut Stage<'_>, rows: u32) -> Outcomes {
    // An old job may wait for 20 full searches, so many rows need longer rounds of waiting.
    stage.round *= 1 + rows / 250_000;
    hold_snapshot(stage)?;
    let insert = format!(
        "SET session_replication_role = replica;
         INSERT INTO venturi.live (id, kind, created_at)
         SELECT -n, (n % 2)::text, now() - ({rows} - n) * interval '2 ms' FROM generate_series(1, {rows}) n"
    );
    Ok(block_on(stage.holder.as_ref().ok_or("no session holds a snapshot")?.batch_execute(&insert))?)
}

/// Runs VACUUM or ANALYZE on each table of the queue.
pub(super) fn maintain(stage: &Stage<'_>, command: &str) -> Outcomes {
    let client = stage.site.connect()?;
    let sql = "SELECT string_agg(format('venturi.%I', tablename), ', ') FROM pg_tables WHERE schemaname = 'venturi'";
    let tables: String = block_on(client.query_one(sql, &[]))?.get(0);
    Ok(block_on(client.batch_execute(&format!("{command} {tables}")))?)
}
