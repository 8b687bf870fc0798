//! A sample of each statement. The tests of snapshots, parameters, plans and Citus take them from here, and so does the fuzzer.
//!
//! Add a sample for each text of a new statement.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use serde_json::value::RawValue;

use crate::features::fleet::info::DeclaredKind;
use crate::features::schedule::{Missed, Overlap, Rule};
use crate::handler::output::buffer::{NewItem, NewItems, NewProgress, OutputWrite};
pub(crate) use crate::job::cooldown::NewCooldown;
use crate::job::filter::JobFilter;
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;
use crate::job::limits::Limits;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::output::{ItemPosition, Progress};
use crate::job::submit::{NewJob, NewJobs};
use crate::job::task::Priority;
use crate::sql::statement::AnyStatement;
use crate::text::Json;

pub(crate) use crate::features::admin::queries::bulk::*;
pub(crate) use crate::features::admin::queries::cancel::*;
pub(crate) use crate::features::admin::queries::change_pending::*;
pub(crate) use crate::features::admin::queries::delete::*;
pub(crate) use crate::features::admin::queries::find::*;
pub(crate) use crate::features::admin::queries::journal::*;
pub(crate) use crate::features::admin::queries::kinds::*;
pub(crate) use crate::features::admin::queries::touch::*;
pub(crate) use crate::features::cooldown::queries::*;
pub(crate) use crate::features::doctor::queries::history::{EstimateHistory, UncoveredKinds};
pub(crate) use crate::features::doctor::queries::*;
pub(crate) use crate::features::erasure::queries::*;
pub(crate) use crate::features::fleet::queries::*;
pub(crate) use crate::features::form_change::queries::*;
pub(crate) use crate::features::inspection::queries::*;
pub(crate) use crate::features::keys::queries::*;
pub(crate) use crate::features::lanes::queries::order::*;
pub(crate) use crate::features::lanes::queries::*;
pub(crate) use crate::features::output::queries::*;
pub(crate) use crate::features::retention::queries::*;
pub(crate) use crate::features::retry::queries::requeue::*;
pub(crate) use crate::features::retry::queries::run_now::*;
pub(crate) use crate::features::retry::queries::{AdoptiveParents, CancelledAlone, Expired};
pub(crate) use crate::features::schedule::queries::*;
pub(crate) use crate::features::throughput::queries::*;
pub(crate) use crate::features::workflow::queries::push_or_start::*;
pub(crate) use crate::features::workflow::queries::*;
pub(crate) use crate::handler::queries::*;
pub(crate) use crate::handler::queries::{children::*, claims::*, signals::*, steps::*, wake::*};
pub(crate) use crate::queue::queries::ends::*;
pub(crate) use crate::queue::queries::keyed::*;
pub(crate) use crate::queue::queries::missing_key::*;
pub(crate) use crate::queue::queries::output::*;
pub(crate) use crate::queue::queries::stats::*;
pub(crate) use crate::queue::queries::*;
pub(crate) use crate::schema::check::*;
pub(crate) use crate::schema::inventory::TakeInventory;
use crate::schema::setup::CheckSetup;
pub(crate) use crate::sql::notify::*;
pub(crate) use crate::worker::promotion::queries::*;
pub(crate) use crate::worker::queries::advance_mark::AdvanceMark;
pub(crate) use crate::worker::queries::any_startable::*;
pub(crate) use crate::worker::queries::batch_due::BatchDue;
pub(crate) use crate::worker::queries::busy_kinds::*;
pub(crate) use crate::worker::queries::cancellations::*;
pub(crate) use crate::worker::queries::claim::*;
pub(crate) use crate::worker::queries::claim_reply::*;
pub(crate) use crate::worker::queries::exchange::*;
pub(crate) use crate::worker::queries::next_ready::*;
pub(crate) use crate::worker::queries::next_work::*;
pub(crate) use crate::worker::queries::own_claims::*;
pub(crate) use crate::worker::queries::peers::*;
pub(crate) use crate::worker::queries::renew::*;
pub(crate) use crate::worker::queries::settle::*;
pub(crate) use crate::worker::queries::window::*;
pub(crate) use crate::worker::recovery::queries::*;

pub(crate) const ME: &str = "here:1:me";
pub(crate) const OTHER: &str = "there:2:other";

/// One statement per text at least, with rows in it.
pub(crate) fn samples() -> Vec<AnyStatement> {
    let id = RunId { job: 1, run: 1 };
    let worker: Arc<str> = ME.into();
    let recovery =
        ClaimRecovery { id, claimed_by: OTHER.into(), dead: false, resets: true, suspect: false, delay: 1.0 };
    vec![
        SettleAndClaim {
            settle: Some(Settle {
                worker: worker.clone(),
                rows: vec![full_settlement(id), bare(id, JournalEvent::Completed)],
                discard: false,
                brief: false,
            }),
            claim: Some(Claim { skip: vec![1], ..claim(ME) }),
        }
        .into(),
        SettleAndClaim { settle: None, claim: Some(claim(ME)) }.into(),
        settlement(ME, vec![bare(id, JournalEvent::Completed)]).into(),
        both(false, claim(ME)).into(),
        both(true, claim(ME)).into(),
        brief(vec![bare(id, JournalEvent::Completed)], false).into(),
        brief(vec![bare(id, JournalEvent::Completed)], true).into(),
        AdvanceMark { kinds: vec!["a", "b"], rereads: false, restarts: false }.into(),
        Stale { worker: worker.clone(), most: 1 }.into(),
        Recover { rows: vec![recovery] }.into(),
        Promote { kinds: vec!["a"], horizon: 30.0, most: 1, most_beside: 1, ..Promote::default() }.into(),
        poll_of(&["a"], ME).into(),
        Renew { worker: worker.clone(), rows: vec![(id, 60.0)] }.into(),
        OwnClaims { worker, runs: vec![id] }.into(),
        enqueue(vec![NewJob { dedup_key: Some("k".into()), ..job("a") }, job("b")]).into(),
        EnqueueKeyed {
            rows: vec![keyed("k", Some(Decision::With(Some(json("1"))))), keyed("l", None)],
            wait: false,
            notify: false,
        }
        .into(),
        EnqueueChain(EnqueueKeyed { rows: vec![keyed("k", None), keyed("l", None)], wait: false, notify: false })
            .into(),
        ReserveIds(1).into(),
        CopyJobs {
            jobs: NewJobs::new(vec![NewJob { payload: json(&format!("\"{}\"", "x".repeat(2_000))), ..job("a") }]),
            numbers: ReservedIds { ids: vec![1_000], at: 0 },
        }
        .into(),
        Checkpoint { worker: ME.into(), id, carry: json("1") }.into(),
        History { job: 1, most: 1 }.into(),
        Notify::new("c", &["a"], Duration::ZERO, &[]).into(),
        CheckVersion.into(),
        CheckSetup::QUICK.into(),
        ShowInterest { keys: vec![1, 2] }.into(),
        Listen.into(),
    ]
    .into_iter()
    .chain(inquiries().into_iter().chain(of_schedules()).chain(interventions()))
    .chain(erasures())
    .chain(inspections())
    .chain(workflows())
    .chain(chains())
    .chain(samples_inside())
    .collect()
}

fn first_job(status: JobStatus) -> Touch {
    Touch { ids: vec![1], statuses: vec![status], runs: Vec::new(), patient: true, by: None }
}

pub(crate) fn step_result(id: RunId, name: &str) -> StepResult {
    StepResult {
        id,
        name: name.into(),
        result: Some(json("1")),
        part_of: None,
        began_at: None,
        last_step: None,
        copies_children: false,
    }
}

/// Those for a transaction of the application's.
pub(crate) fn samples_inside() -> Vec<AnyStatement> {
    let id = RunId { job: 1, run: 1 };
    let (note, attachment) = (Some("note".into()), Some(json("[1]")));
    let complete =
        Complete { worker: ME.into(), id, note, attachment, slot_wait: 0.0, lease: Some(900.0), next_jobs: None };
    vec![
        complete.clone().into(),
        CompleteAll(vec![complete]).into(),
        StoreStepInside { worker: ME.into(), step: step_result(id, "s"), lease: Some(900.0) }.into(),
        LimitSilence(Some(900.0)).into(),
        enqueue(vec![job("a"), job("a")]).into(),
        InsertJobs { calls: vec![NewJobs::new(vec![job("a")])], notify: true }.into(),
        EnqueueKeyed {
            rows: vec![keyed("k", Some(Decision::With(Some(json("1"))))), keyed("l", None)],
            wait: true,
            notify: true,
        }
        .into(),
        EnqueueKeyed { rows: vec![keyed("k", None)], wait: true, notify: true }.into(),
        EnqueueChain(EnqueueKeyed { rows: vec![keyed("k", None), keyed("l", None)], wait: true, notify: true }).into(),
    ]
}

fn inquiries() -> Vec<AnyStatement> {
    let id = RunId { job: 1, run: 1 };
    let hold = || ChangeLease { token: "c".into(), holder: 1, lease: Duration::ZERO };
    vec![
        ReadJob(1).into(),
        ReadEnds([1].into()).into(),
        find(JobFilter::new().kind("a").dedup_key("k"), &JobStatus::ALL).into(),
        ReadJournal { job: 1, after: 0, most: 1 }.into(),
        FindMissingKey(vec![GivenKeys { kind: "a".into(), has_dedup_key: false, has_once_key: false }]).into(),
        CountJobs.into(),
        WatchJobs.into(),
        BeginChange { hold: hold(), progress: "p".into() }.into(),
        ResumeChange(hold()).into(),
        SaveChange { hold: hold(), progress: None, is_last: true }.into(),
        StopChange("c".into()).into(),
        ReadChange("c".into()).into(),
        ListPausedKinds.into(),
        ListWorkers.into(),
        Diagnose.into(),
        TakeInventory.into(),
        NextReady::of(&Claim { skip: vec![1], ..claim(ME) }).into(),
        ListPeers(ME.into()).into(),
        HoldRank { worker: ME.into(), has_rank: true, channel: "channel".to_owned() }.into(),
        BatchDue { names: vec!["a"], size: 5, linger: Duration::from_secs(1) }.into(),
        FirstReady(1).into(),
        EstimateHistory.into(),
        UncoveredKinds.into(),
        Cancel(Touch { ids: vec![1], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None })
            .into(),
        Requeue::new(first_job(JobStatus::Dead)).into(),
        RunNow::new(first_job(JobStatus::Pending)).into(),
        Delete(Touch { ids: vec![1], statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None })
            .into(),
        PauseKind("a".into()).into(),
        declaration(ME, &["a", "former"], Limits::none().in_all(1)).into(),
        heartbeat(ME).into(),
        ListLiveWorkers.into(),
        Leave(ME.into()).into(),
        SetLimits { kind: "a".into(), lane: "x".into(), limits: Limits::none().per_lane(1), replaces: false }.into(),
        ResetLimits { kind: "a".into(), lane: String::new() }.into(),
        ListLimits.into(),
        LimitsFor { kind: "a".into(), lane: "x".into() }.into(),
        SettleAndClaim { settle: None, claim: Some(Claim { purpose: Purpose::Probe, ..claim(ME) }) }.into(),
        ResumeLane { kind: "a".into(), lane: "x".into() }.into(),
        ResumeKind("a".into()).into(),
        CleanupBatch { status: JobStatus::Dead, age: 1.0, from: f64::NEG_INFINITY, most: 1 }.into(),
        CleanupOnce { from: f64::NEG_INFINITY, most: 1 }.into(),
        CleanupCount(vec![(JobStatus::Dead, 1.0)]).into(),
        CleanupKind(old_of("a")).into(),
        CleanupKindCount(old_of("a")).into(),
        AnyStartable { kinds: vec!["a"], skip: vec![1] }.into(),
        Cancellations { worker: ME.into(), runs: vec![id] }.into(),
        CheckWindow { worker: ME.into(), runs: vec![id], kinds: vec!["a"] }.into(),
        RecordStarts { worker: ME.into(), runs: vec![id] }.into(),
        RecordWait { worker: ME.into(), id }.into(),
        throughput(vec![ended("a")]).into(),
        ReadThroughput.into(),
        CountJobsUpTo(1).into(),
        ListLanes.into(),
        ListCooldowns.into(),
    ]
}

fn of_schedules() -> Vec<AnyStatement> {
    vec![
        ListSchedules.into(),
        SetSchedule(schedule("s")).into(),
        ChangeSchedule { given: crate::features::schedule::ScheduleChange::default(), whole: schedule("s") }.into(),
        #[cfg(feature = "schedules")]
        ChangeSchedule {
            given: crate::features::schedule::ScheduleChange::new().kind("a").cron("@daily"),
            whole: schedule("s"),
        }
        .into(),
        announce_schedules().into(),
        find_declared().into(),
        change_declared().into(),
        PauseSchedule { name: "s".into(), pause: true }.into(),
        RunSchedule { name: "s".into(), at: None }.into(),
        RemoveSchedule("s".into()).into(),
        FindDueSchedules { worker: ME.into(), most: 1, skip: vec!["s".into()], served: vec!["t".into()] }.into(),
        FireSchedules([firing("s")].into()).into(),
    ]
}

fn interventions() -> Vec<AnyStatement> {
    let touch = Touch { ids: vec![1], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None };
    vec![
        ChangePending { touch, change: PendingChange::Priority(Priority::High) }.into(),
        sweep().into(),
        EndLeases(OTHER.into()).into(),
        cool_down(0).into(),
        LiftCooldown::new("a", Some("x")).unwrap().into(),
    ]
}

fn erasures() -> Vec<AnyStatement> {
    vec![
        LaneRules(lane("x")).into(),
        FindOfLane { target: lane("x"), ids: 0..i64::MAX, with_history: true, look: 20, most: 5 }.into(),
        EraseJobs(vec![1]).into(),
        MarkPredecessors { jobs: vec![1], lane: "x".into(), most: 5 }.into(),
        EraseSchedules(lane("x")).into(),
        HoldLane(lane("x")).into(),
        ReleaseLane(lane("x")).into(),
        SharedNamesakes(lane("x")).into(),
        ForgetLane(lane("x")).into(),
    ]
}

/// The lane with this name in all kinds.
pub(crate) fn lane(name: &str) -> Target {
    Target { lane: name.into(), kinds: Vec::new() }
}

pub(crate) fn inspections() -> Vec<AnyStatement> {
    vec![
        ListFailures { most: 20, older: 20, older_dead: 20 }.into(),
        FindOldestDue { kind: None, most: 5 }.into(),
        ReadPresent.into(),
        AheadOfDescendants { parents: vec![1], ids: 0..i64::MAX, most: 5 }.into(),
        WindowEnd(Find { look: 5, ..find(JobFilter::new(), &JobStatus::ALL) }).into(),
        LookUp { id: Some(1), key: "k".into() }.into(),
        SearchJobs {
            regex: "1".into(),
            in_payloads: true,
            in_traces: true,
            below: i64::MAX,
            look: 20,
            bytes: 5_000,
            most: 5,
        }
        .into(),
        ReadTimeline { job: 1, from: 0, most: 20 }.into(),
        CountChildren { job: 1, most: 20 }.into(),
        CountScheduled { most: 20, journals: 20 }.into(),
        ListUnservedKinds.into(),
        ReadDailyThroughput.into(),
        ReadTimings(Period::Day).into(),
    ]
}

fn workflows() -> Vec<AnyStatement> {
    let signal = SendSignal {
        job: Some(1),
        kinds: vec!["a".into()],
        key: None,
        name: "t".into(),
        value: json("1"),
        is_pushed: true,
        id: Some("i".into()),
    };
    let id = RunId { job: 1, run: 1 };
    vec![
        CheckClaims { worker: ME.into(), runs: vec![id], last_steps: vec![Some("s".into())] }.into(),
        ReadSteps { job: 1, after: 0 }.into(),
        output(ME, id, 2, &["1", "2"]).into(),
        follow(1, ItemPosition::default()).into(),
        RecentOutput { job: 1, most: 9 }.into(),
        JobOfKey { kinds: vec!["a".into()], key: "k".into(), for_cancel: false }.into(),
        MarkNoLane { worker: "w".into(), runs: vec![RunId { job: 1, run: 1 }] }.into(),
        FindStops(vec![1]).into(),
        StoreSteps {
            worker: ME.into(),
            steps: vec![StepResult { began_at: Some(UNIX_EPOCH), last_step: Some("s".into()), ..step_result(id, "s") }],
        }
        .into(),
        SendSignalInside { signal: signal.clone(), notifies: true }.into(),
        WantRecipient { job: None, kinds: vec!["a".into()], key: Some("k".into()) }.into(),
        PushOrStart { signal: SendSignal { key: Some("k".into()), ..signal.clone() }, job: job("a"), notifies: true }
            .into(),
        signal.into(),
        ReadSignals { job: 1, notes: vec!["s".into()] }.into(),
        FindSteps { job: 1, steps: vec![("s".into(), Default::default())], reads_journal: true, is_patient: false }
            .into(),
        CancelChildren { worker: ME.into(), id: RunId { job: 1, run: 1 }, children: vec![2] }.into(),
        Requeue::forgetting(
            Touch { ids: vec![1], statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None },
            vec![Forgotten { entry: 1, mark: json(r#"{"forgotten":null}"#) }],
        )
        .into(),
        Requeue::keeping_delays(
            Touch { ids: vec![1], statuses: vec![JobStatus::Dead], runs: vec![1], patient: true, by: None },
            vec![1],
        )
        .into(),
        RunNow::end_backoff(first_job(JobStatus::Pending)).into(),
        RunNow::replay(first_job(JobStatus::Pending)).into(),
        WatchBusyKinds { kinds: vec!["a", "b"], renewed: vec!["c"], horizon: 60.0 }.into(),
        Wake { jobs: vec![1], after: Some(0), waits: false }.into(),
        Wake { jobs: vec![1], after: None, waits: true }.into(),
        StoreChildren {
            worker: ME.into(),
            id,
            name: "s".into(),
            jobs: vec![job("a")].into(),
            fingerprints: fingerprints(),
            began_at: None,
        }
        .into(),
        ReadChildren { parent: 1, first: 1, last: 2, after: 0, rest: true }.into(),
        ForgetChildren(vec![1]).into(),
        ReadUnread { job: 1, after: 0 }.into(),
        SetSignalAside { job: 1, name: "t".into(), nth: 1, by: None }.into(),
    ]
}

fn chains() -> Vec<AnyStatement> {
    vec![
        CurrentJobs(vec![1]).into(),
        OpenRounds(Touch { ids: vec![1], statuses: Vec::new(), runs: Vec::new(), patient: true, by: None }).into(),
        CancelBatch {
            cancel: Cancel(Touch {
                ids: vec![1],
                statuses: JobStatus::ALL.into(),
                runs: Vec::new(),
                patient: false,
                by: None,
            }),
            are_alone: true,
            takes_all_kinds: true,
        }
        .into(),
        CancelledAlone(vec![2]).into(),
        Expired(vec![2]).into(),
        AdoptiveParents(vec![2]).into(),
        TakeUnreadReports { kinds: vec!["a"], most: 5 }.into(),
    ]
}

/// A brief settlement with a claim.
fn both(discard: bool, claim: Claim) -> SettleAndClaim {
    let settle = Settle {
        worker: ME.into(),
        rows: vec![bare(RunId { job: 1, run: 1 }, JournalEvent::Completed)],
        discard,
        brief: true,
    };
    SettleAndClaim { settle: Some(settle), claim: Some(claim) }
}

fn keyed(key: &str, decision: Option<Decision>) -> Arc<KeyedJob> {
    let stance = decision.map(|decision| Stance { decision, expected: "1".into() });
    let job = Arc::new(NewJob { dedup_key: Some(key.to_owned()), ..job("a") });
    Arc::new(KeyedJob { job, stance, skip: vec![1, 2] })
}

fn full_settlement(id: RunId) -> Settlement {
    Settlement {
        note: Some("note".into()),
        failed_step: Some("step".into()),
        attachment: Some(json("[1]")),
        carry: Some(json("2")),
        ..bare(id, JournalEvent::Retried)
    }
}

pub(crate) fn json(text: &str) -> Json {
    RawValue::from_string(text.to_owned()).unwrap()
}

/// One completed run.
pub(crate) fn throughput(runs: Vec<EndedRuns>) -> AddThroughput {
    AddThroughput { runs, age: Duration::ZERO }
}

pub(crate) fn ended(kind: &'static str) -> EndedRuns {
    EndedRuns { kind, completed: 1, ..EndedRuns::default() }
}

pub(crate) fn job(kind: &str) -> NewJob {
    NewJob::new(kind.to_owned().into(), Priority::Normal, json("{}"))
}

pub(crate) fn enqueue(rows: Vec<NewJob>) -> InsertJobs {
    InsertJobs { calls: vec![NewJobs::new(rows)], notify: false }
}

pub(crate) fn poll_of(kinds: &[&'static str], worker: &str) -> NextWork {
    NextWork { kinds: kinds.to_vec(), worker: worker.into(), horizon: 1_000.0 }
}

/// All that there is of the kinds "a" and "b".
pub(crate) fn claim(worker: &str) -> Claim {
    Claim {
        worker: worker.into(),
        kinds: vec!["a", "b"],
        leases: vec![60.0, 60.0],
        capacities: vec![1_000, 1_000],
        want: 1_000,
        spare: 4,
        suspect: true,
        ..Claim::default()
    }
}

/// Cooldowns of the kind "a", of its lane "x" and of a shared lane.
pub(crate) fn cool_down(seconds: u64) -> CoolDown {
    let time = Duration::from_secs(seconds);
    let row = |lane: Option<&str>| (None, NewCooldown { kind: "a", lane: lane.map(Into::into), time });
    CoolDown { worker: ME.into(), rows: [None, Some("x"), Some("/a/b")].map(row).into() }
}

/// All that there is of the kind "a".
pub(crate) fn claim_a(worker: &str) -> Claim {
    Claim { kinds: vec!["a"], leases: vec![60.0], capacities: vec![1_000], spare: 0, ..claim(worker) }
}

/// As deep as any.
pub(crate) fn find(filter: JobFilter, statuses: &[JobStatus]) -> Find {
    let content = !filter.without_content;
    Find {
        filter: filter.into(),
        statuses: statuses.to_vec(),
        from: i64::MIN,
        below: i64::MAX,
        chains: Vec::new(),
        look: 20_000,
        most: 1_000,
        content,
    }
}

/// All finished jobs of a kind, however old.
pub(crate) fn old_of(kind: &str) -> KindBatch {
    let ages = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled].map(|status| (status, 0.0));
    KindBatch { kind: kind.into(), ages: ages.into(), first: i64::MIN, most: 500 }
}

/// As an engine settles a batch in which all completed.
pub(crate) fn brief(rows: Vec<Settlement>, discard: bool) -> SettleAndClaim {
    SettleAndClaim { settle: Some(Settle { worker: ME.into(), rows, discard, brief: true }), claim: None }
}

pub(crate) fn settlement(worker: &str, rows: Vec<Settlement>) -> SettleAndClaim {
    SettleAndClaim { settle: Some(Settle { worker: worker.into(), rows, discard: false, brief: false }), claim: None }
}

pub(crate) fn bare(id: RunId, outcome: JournalEvent) -> Settlement {
    Settlement {
        id,
        outcome,
        delay: 0.0,
        note: None,
        failed_step: None,
        attachment: None,
        carry: None,
        unstarted: false,
        retry: Default::default(),
        suspect: false,
        waits: Vec::new(),
        successor: None,
        next_jobs: None,
        lane: None,
        slot_wait: 0.0,
    }
}

pub(crate) fn schedule(name: &str) -> NewSchedule {
    let times = "0 7 * * *".to_owned();
    let rule = Rule { times, zone: "UTC".to_owned(), missed: Missed::Once, overlap: Overlap::Allow };
    NewSchedule { name: name.to_owned(), rule, short_form: None, job: job("a"), revision: 1 }
}

pub(crate) fn announce_schedules() -> AnnounceSchedules {
    AnnounceSchedules { worker: ME.into(), schedules: [(&schedule("s")).into()].into() }
}

pub(crate) fn find_declared() -> FindDeclared {
    FindDeclared { worker: ME.into(), schedules: [(&schedule("s")).into()].into() }
}

/// It has a step of each kind.
pub(crate) fn change_declared() -> ChangeDeclared {
    use declared::{Fate, Step, Version};

    let version = || Version { name: "s".into(), counts_from: UNIX_EPOCH, declared: None };
    let steps = vec![
        Step::Add { schedule: (&schedule("s")).into(), waits: false },
        Step::Continue { from: version(), to: "t".into() },
        Step::Store { version: version(), schedule: (&schedule("s")).into(), replaced: None, is_made_by_hand: false },
        Step::End(version(), Fate::Retired),
    ];
    ChangeDeclared { steps, kinds: vec!["a".into()] }
}

pub(crate) fn firing(name: &str) -> Firing {
    let times = vec![UNIX_EPOCH];
    Firing {
        name: name.to_owned(),
        counts_from: UNIX_EPOCH,
        next_at: Some(UNIX_EPOCH),
        times,
        following: Some(UNIX_EPOCH),
        problem: None,
    }
}

pub(crate) fn heartbeat(worker: &str) -> Heartbeat {
    Heartbeat { worker: worker.into(), lifetime: Duration::from_secs(3_600), after_outage: false }
}

fn sweep() -> Sweep {
    Sweep { status: JobStatus::Dead, age: 1.0, from: f64::NEG_INFINITY, most: 1, kinds: vec!["a"], resumes: true }
}

/// A worker with one kind, which has these names.
pub(crate) fn declaration(worker: &str, names: &[&'static str], limits: Limits) -> Declare {
    let mut owned = names.iter().map(|name| (*name).to_owned());
    let kinds = vec![DeclaredKind { kind: owned.next().unwrap(), formerly: owned.collect(), limits }];
    Declare {
        heartbeat: heartbeat(worker),
        version: "1".into(),
        slots: 4,
        names: names.into(),
        kinds,
        policies: Default::default(),
        retains: false,
    }
}

/// These items, of which the last has this number. The progress is that number of 100.
pub(crate) fn output(worker: &str, id: RunId, last: i64, values: &[&str]) -> StoreOutput {
    let items = values.iter().map(|value| NewItem { step: Some("s".into()), value: json(value) }).collect();
    let progress =
        Some(NewProgress { value: Progress { done: last.unsigned_abs(), total: 100 }, with_children: false });
    let write = OutputWrite { id, items: Some(Arc::new(NewItems { last, items })), progress };
    StoreOutput { worker: worker.into(), writes: vec![write], is_ascii: false }
}

pub(crate) fn follow(job: i64, after: ItemPosition) -> ReadOutput {
    ReadOutput { ends: ReadEnds([job].into()), readers: vec![(job, after)] }
}

pub(crate) fn fingerprints() -> Fingerprints {
    Fingerprints { note: "s (tasks, run 1)".to_owned(), json: json("{}") }
}
