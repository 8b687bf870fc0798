//! Cancelling, requeueing, pausing and deleting: what each does to the rows, beside others who do something else.

use crate::job::journal::JournalEvent;
use crate::job::submit::NewJob;
use crate::sql::tests::*;

const BOTH: [JobStatus; 2] = [JobStatus::Pending, JobStatus::Claimed];
const ENDS: [JobStatus; 3] = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];

fn cancel(db: &mut Db, ids: &[i64]) -> Vec<Touched<CancelOutcome>> {
    let statuses = BOTH.to_vec();
    db.ask(Cancel(Touch { ids: ids.to_vec(), statuses, runs: Vec::new(), patient: true, by: None }))
        .into_iter()
        .map(|(_, answer)| answer)
        .collect()
}

fn requeue(db: &mut Db, ids: &[i64]) -> Vec<Touched<RequeueOutcome>> {
    let statuses = ENDS.to_vec();
    db.ask(Requeue::new(Touch { ids: ids.to_vec(), statuses, runs: Vec::new(), patient: true, by: None }))
        .answers
        .into_iter()
        .map(|(_, answer)| answer)
        .collect()
}

fn run_now(db: &mut Db, ids: &[i64]) -> Vec<Touched<RunNowOutcome>> {
    let touch =
        Touch { ids: ids.to_vec(), statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None };
    db.ask(RunNow::new(touch)).into_iter().map(|(_, answer)| answer).collect()
}

fn delete(db: &mut Db, ids: &[i64]) -> Vec<Touched<DeleteOutcome>> {
    let touch =
        Touch { ids: ids.to_vec(), statuses: vec![JobStatus::Cancelled], runs: Vec::new(), patient: true, by: None };
    db.ask(Delete(touch)).into_iter().map(|(_, answer)| answer).collect()
}

fn clean(db: &mut Db, status: JobStatus, age: f64, from: f64, most: i32) -> Deleted {
    db.ask(CleanupBatch { status, age, from, most })
}

fn switch(db: &mut Db, inquiry: impl Operation<Output = bool>) -> bool {
    db.ask(inquiry)
}

/// A second session in a transaction that holds what the statement locks.
fn holding(db: &Db, sql: &str) -> Client {
    let mut other = session();
    other.batch_execute(&format!("BEGIN; {}", db.render(sql))).unwrap();
    other
}

fn keyed(kind: &str, key: &str) -> NewJob {
    NewJob { dedup_key: Some(key.into()), ..job(kind) }
}

#[test]
fn a_pending_job_is_cancelled_at_once_ready_or_not() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![job("a"), NewJob { delay: 100.0, ..job("a") }]);
    assert_eq!(cancel(&mut db, &ids), vec![Touched::Outcome(CancelOutcome::Cancelled, None); 2]);
    for id in ids {
        let row = db.job(id);
        assert_eq!(
            (row.status.as_str(), row.outcome.as_deref(), row.claimed_by),
            ("cancelled", Some("cancelled"), None)
        );
        assert_eq!(db.history(id), [(0, "cancelled".into(), None)]);
    }
    assert!(db.claim(claim(ME)).jobs.is_empty());
}

#[test]
fn a_running_job_is_asked_to_end_and_ends_as_its_run_says() {
    let mut db = Db::new();
    let ends = [
        (JournalEvent::Completed, Settled::Accepted, "completed"),
        (JournalEvent::Paused, Settled::Cancelled, "cancelled"),
    ];
    for (ending, answer, status) in ends {
        let run = db.claimed_one(ME);
        assert_eq!(cancel(&mut db, &[run.job]), [Touched::Outcome(CancelOutcome::Requested, None)]);
        assert_eq!(
            cancel(&mut db, &[run.job]),
            [Touched::Outcome(CancelOutcome::Requested, None)],
            "asking again is harmless"
        );
        let look = |worker: &str, run| Cancellations { worker: worker.into(), runs: vec![run] };
        assert!(db.ask(look(ME, run)) == [run]);
        assert!(db.ask(look(OTHER, run)).is_empty());
        assert_eq!(db.settle_one(ME, bare(run, ending)), answer);
        assert_eq!(db.job(run.job).status, status);
        assert_eq!(cancel(&mut db, &[run.job]), [Touched::Outcome(CancelOutcome::AlreadyFinished, None)]);
    }
}

#[test]
fn jobs_that_do_not_exist_or_are_not_meant_are_left_alone() {
    let mut db = Db::new();
    let pending = db.enqueue_one("b");
    let running = db.claimed_one(ME).job;
    let pending_two = db.enqueue_one("b");
    let statuses = vec![JobStatus::Pending];
    let ids = vec![pending_two, running, -7, i64::MIN, i64::MAX, pending_two];
    let asked = Cancel(Touch { ids, statuses, runs: Vec::new(), patient: false, by: None });
    let answers = db.ask(asked);
    let of =
        |id: i64| answers.iter().filter(|(job, _)| *job == id).map(|(_, answer)| answer.clone()).collect::<Vec<_>>();
    assert_eq!(of(pending_two), [Touched::Outcome(CancelOutcome::Cancelled, None)], "named twice, answered once");
    assert_eq!(of(running), [Touched::OtherStatus]);
    assert_eq!([of(-7), of(i64::MIN), of(i64::MAX)].concat(), vec![Touched::Outcome(CancelOutcome::NotFound, None); 3]);
    assert_ne!(db.job(pending).status, "cancelled");
    assert_eq!(
        requeue(&mut db, &[-7, i64::MAX]),
        [Touched::Outcome(RequeueOutcome::NotFound, None), Touched::Outcome(RequeueOutcome::NotFound, None)]
    );
}

#[test]
fn a_row_that_somebody_holds_is_busy_and_keeps_nobody_waiting() {
    let mut db = Db::new();
    let (held, free) = (db.enqueue_one("a"), db.enqueue_one("a"));
    let mut other = holding(&db, &format!("SELECT 1 FROM {{schema}}.live WHERE id = {held} FOR NO KEY UPDATE"));
    assert_eq!(cancel(&mut db, &[held, free]), [Touched::Busy, Touched::Outcome(CancelOutcome::Cancelled, None)]);
    other.batch_execute("COMMIT").unwrap();
    assert_eq!(cancel(&mut db, &[held]), [Touched::Outcome(CancelOutcome::Cancelled, None)]);
    let mut other = holding(&db, &format!("SELECT 1 FROM {{schema}}.finished WHERE id = {held} FOR UPDATE"));
    assert_eq!(requeue(&mut db, &[held]), [Touched::Busy]);
    assert_eq!(clean(&mut db, JobStatus::Cancelled, 0.0, f64::NEG_INFINITY, 10).jobs, 1, "only the free one");
    other.batch_execute("COMMIT").unwrap();
    assert!(matches!(requeue(&mut db, &[held])[..], [Touched::Outcome(RequeueOutcome::Requeued, Some(_))]));
}

#[test]
fn a_waiting_job_is_made_ready_and_keeps_what_it_has() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, Settlement { carry: Some(json("7")), delay: 900.0, ..bare(run, JournalEvent::Retried) });
    let created = |db: &mut Db| db.value::<SystemTime>("SELECT min(created_at) FROM {schema}.live");
    let (retried, before) = (run.job, created(&mut db));
    let later = db.enqueue(vec![NewJob { delay: 900.0, ..job("b") }, job("b")]);
    db.run(&format!("UPDATE {{schema}}.live SET visible_at = 'infinity' WHERE id = {}", later[0]));
    let ready = |kind: &str| Touched::Outcome(RunNowOutcome::Ready, Some(kind.into()));
    assert_eq!(
        run_now(&mut db, &[retried, later[0], later[1]]),
        [ready("a"), ready("b"), Touched::Outcome(RunNowOutcome::AlreadyReady, None)]
    );
    let row = db.job(retried);
    assert_eq!((row.status.as_str(), row.runs, row.failures, row.carry.as_deref()), ("pending", 1, 1, Some("7")));
    assert!(row.is_due_in(0.0) && db.job(later[0]).is_due_in(0.0));
    assert_eq!(created(&mut db), before);
    assert_eq!(run_now(&mut db, &[retried]), [Touched::Outcome(RunNowOutcome::AlreadyReady, None)]);
    assert_eq!(ids(&db.claim(claim(ME))), [retried, later[0], later[1]], "each at the position of its age");
    assert_eq!(run_now(&mut db, &[retried]), [Touched::Outcome(RunNowOutcome::Running, None)]);
    db.settle_one(ME, bare(RunId { job: retried, run: 2 }, JournalEvent::Dead));
    assert_eq!(
        run_now(&mut db, &[-7, retried]),
        [Touched::Outcome(RunNowOutcome::NotFound, None), Touched::Outcome(RunNowOutcome::AlreadyFinished, None)]
    );
}

#[test]
fn a_waiting_job_whose_row_is_held_or_has_just_changed_is_busy() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![NewJob { delay: 900.0, ..job("a") }; 2]);
    let mut other = holding(&db, &format!("SELECT 1 FROM {{schema}}.live WHERE id = {} FOR NO KEY UPDATE", ids[0]));
    assert_eq!(run_now(&mut db, &ids), [Touched::Busy, Touched::Outcome(RunNowOutcome::Ready, Some("a".into()))]);
    other.batch_execute("COMMIT").unwrap();
    assert_eq!(
        run_now(&mut db, &ids),
        [Touched::Outcome(RunNowOutcome::Ready, Some("a".into())), Touched::Outcome(RunNowOutcome::AlreadyReady, None)]
    );
}

#[test]
fn a_requeued_job_keeps_its_runs_and_forgets_its_failures() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    let settled = Settlement {
        note: Some("broken".into()),
        carry: Some(json("7")),
        attachment: Some(json("[]")),
        ..bare(run, JournalEvent::Dead)
    };
    db.settle_one(ME, settled);
    assert_eq!(requeue(&mut db, &[run.job]), [Touched::Outcome(RequeueOutcome::Requeued, Some("a".into()))]);
    let row = db.job(run.job);
    assert_eq!((row.status.as_str(), row.runs, row.failures, row.carry.as_deref()), ("pending", 1, 0, Some("7")));
    let wanted = [(1, "dead".to_owned(), Some("broken".to_owned())), (1, "requeued".to_owned(), None)];
    assert_eq!(db.history(run.job), wanted);
    assert_eq!(requeue(&mut db, &[run.job]), [Touched::Outcome(RequeueOutcome::NotFinished, None)]);
    let again = db.claim_one(ME, run.job);
    assert_eq!(again.run, 2, "the fence goes on");
    db.settle_one(ME, bare(again, JournalEvent::Completed));
    assert_eq!(db.settle_one(ME, bare(run, JournalEvent::Completed)), Settled::Refused, "the old run has no say");
}

#[test]
fn a_completed_job_starts_afresh_and_its_large_payload_is_still_there() {
    let mut db = Db::new();
    let large = format!("\"{}\"", "x".repeat(5_000));
    let id = db.enqueue(vec![NewJob { payload: json(&large), ..job("a") }])[0];
    let first = db.claim_one(ME, id);
    db.settle_one(ME, Settlement { carry: Some(json("7")), ..bare(first, JournalEvent::Paused) });
    let second = db.claim_one(ME, id);
    db.settle_one(ME, bare(second, JournalEvent::Completed));
    assert!(matches!(requeue(&mut db, &[id])[..], [Touched::Outcome(RequeueOutcome::Requeued, Some(_))]));
    let reply = db.claim(claim(ME));
    assert_eq!(reply.jobs[0].payload.get(), large);
    assert!(reply.jobs[0].carry.is_none());
}

#[test]
fn a_job_whose_key_is_taken_stays_finished() {
    let mut db = Db::new();
    db.declare_replacing("a");
    let ids = db.enqueue(vec![keyed("a", "k"), keyed("a", "k"), keyed("b", "k")]);
    cancel(&mut db, &ids);
    let answers = requeue(&mut db, &ids);
    assert_eq!(
        answers[0],
        Touched::Outcome(RequeueOutcome::Conflict(ids[1].into()), None),
        "of two that come together the newer one comes back"
    );
    assert!(matches!(
        answers[..],
        [_, Touched::Outcome(RequeueOutcome::Requeued, Some(_)), Touched::Outcome(RequeueOutcome::Requeued, Some(_))]
    ));
    assert_eq!(requeue(&mut db, &[ids[0]]), [Touched::Outcome(RequeueOutcome::Conflict(ids[1].into()), None)]);
    let run = db.claim_one(ME, ids[1]);
    assert_eq!(requeue(&mut db, &[ids[0]]), [Touched::Outcome(RequeueOutcome::Conflict(ids[1].into()), None)]);
    db.settle_one(ME, bare(run, JournalEvent::Completed));
}

#[test]
fn a_key_that_is_being_enqueued_is_busy() {
    test_support::not_on_citus!("it takes a lock on the coordinator that the node doesn't see");
    let mut db = Db::new();
    let ids = db.enqueue(vec![keyed("a", "k"), job("a")]);
    cancel(&mut db, &ids);
    let schema = db.schema.as_str().to_owned();
    let lock = format!("SELECT pg_advisory_xact_lock(hashtextextended('venturi {schema} a k', 0))");
    let mut other = holding(&db, &lock);
    let answers = requeue(&mut db, &ids);
    assert!(matches!(answers[..], [Touched::Busy, Touched::Outcome(RequeueOutcome::Requeued, Some(_))]), "{answers:?}");
    other.batch_execute("COMMIT").unwrap();
    assert!(matches!(requeue(&mut db, &ids[..1])[..], [Touched::Outcome(RequeueOutcome::Requeued, Some(_))]));
}

#[test]
fn jobs_of_a_paused_kind_are_not_claimed_and_not_told_of_as_ready() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![job("a"), job("b")]);
    assert!(switch(&mut db, PauseKind("a".into())));
    assert!(!switch(&mut db, PauseKind("a".into())), "it is paused already");
    let reply = db.claim(claim(ME));
    assert_eq!(self::ids(&reply), [ids[1]]);
    assert!(reply.rest.ready.is_empty(), "or a worker would ask for ever");
    assert!(db.ask(ListPausedKinds).len() == 1);
    assert!(switch(&mut db, ResumeKind("a".into())));
    assert!(!switch(&mut db, ResumeKind("a".into())));
    assert_eq!(self::ids(&db.claim(claim(ME))), [ids[0]]);
}

#[test]
fn a_cleanup_deletes_the_old_ones_of_its_status_with_all_that_is_theirs() {
    let mut db = Db::new();
    let large = json(&format!("\"{}\"", "x".repeat(5_000)));
    let ids = db.enqueue((0..5).map(|_| NewJob { payload: large.clone(), ..job("a") }).collect());
    cancel(&mut db, &ids);
    db.run("INSERT INTO {schema}.journal (job_id, run_no, event) SELECT id, 0, 10 FROM {schema}.finished");
    db.run(&format!("UPDATE {{schema}}.finished SET finished_at = now() - interval '1 h' WHERE id < {}", ids[3]));
    db.run(&format!("UPDATE {{schema}}.finished SET status = 4, outcome = 4, claimed_by = 'w' WHERE id = {}", ids[0]));
    let first = clean(&mut db, JobStatus::Cancelled, 600.0, f64::NEG_INFINITY, 1);
    assert_eq!(first.jobs, 1);
    let second = clean(&mut db, JobStatus::Cancelled, 600.0, first.reached.unwrap(), 10);
    assert_eq!(second.jobs, 1, "as old as the one before, and behind it");
    assert_eq!(
        clean(&mut db, JobStatus::Cancelled, 600.0, second.reached.unwrap(), 10),
        Deleted { jobs: 0, reached: None, has_reports: false }
    );
    for table in ["finished", "payload"] {
        assert_eq!(db.value::<i64>(&format!("SELECT count(*) FROM {{schema}}.{table}")), 3);
    }
    assert_eq!(db.value::<i64>("SELECT count(DISTINCT job_id) FROM {schema}.journal"), 3);
    assert_eq!(clean(&mut db, JobStatus::Dead, 600.0, f64::NEG_INFINITY, 10).jobs, 1);
    assert_eq!(clean(&mut db, JobStatus::Completed, 0.0, f64::NEG_INFINITY, 10).jobs, 0);
    assert_eq!(
        clean(&mut db, JobStatus::Cancelled, f64::INFINITY, f64::NEG_INFINITY, 10).jobs,
        0,
        "older than a century"
    );
}

#[test]
fn a_deleted_job_takes_its_payload_and_journal_along_and_others_stay() {
    let mut db = Db::new();
    let large = json(&format!("\"{}\"", "x".repeat(5_000)));
    let ids = db.enqueue((0..5).map(|_| NewJob { payload: large.clone(), ..job("a") }).collect());
    cancel(&mut db, &ids[..4]);
    db.run("INSERT INTO {schema}.journal (job_id, run_no, event) SELECT id, 0, 10 FROM {schema}.finished");
    db.run(&format!("UPDATE {{schema}}.finished SET status = 4, outcome = 4, claimed_by = 'w' WHERE id = {}", ids[1]));
    let mut other = holding(&db, &format!("SELECT 1 FROM {{schema}}.finished WHERE id = {} FOR UPDATE", ids[2]));
    let in_both = format!("INSERT INTO {{schema}}.live (id, kind, payload) VALUES ({}, 'a', '1')", ids[3]);
    db.run(&in_both);
    assert_eq!(
        delete(&mut db, &ids),
        [
            Touched::Outcome(DeleteOutcome::Deleted, None),
            Touched::OtherStatus,
            Touched::Busy,
            Touched::Outcome(DeleteOutcome::NotFinished, None),
            Touched::Outcome(DeleteOutcome::NotFinished, None)
        ]
    );
    other.batch_execute("COMMIT").unwrap();
    assert_eq!(
        delete(&mut db, &ids[..3]),
        [
            Touched::Outcome(DeleteOutcome::NotFound, None),
            Touched::OtherStatus,
            Touched::Outcome(DeleteOutcome::Deleted, None)
        ]
    );
    for (table, left) in [("finished", 2), ("payload", 3), ("journal", 2)] {
        assert_eq!(db.value::<i64>(&format!("SELECT count(*) FROM {{schema}}.{table}")), left, "{table}");
    }
}

fn clean_kind(db: &mut Db, batch: KindBatch) -> KindBatchReply {
    db.ask(CleanupKind(batch))
}

fn count_kind(db: &mut Db, batch: KindBatch) -> KindBatchReply {
    db.ask(CleanupKindCount(batch))
}

#[test]
fn a_cleanup_of_one_kind_deletes_the_old_ones_of_its_statuses_with_all_that_is_theirs() {
    let mut db = Db::new();
    let large = json(&format!("\"{}\"", "x".repeat(5_000)));
    let new = |kind: &str| NewJob { payload: large.clone(), ..job(kind) };
    let ids = db.enqueue(vec![new("a"), new("b"), new("a"), new("a"), new("a")]);
    cancel(&mut db, &ids);
    db.run("INSERT INTO {schema}.journal (job_id, run_no, event) SELECT id, 0, 10 FROM {schema}.finished");
    db.run(&format!("UPDATE {{schema}}.finished SET finished_at = now() - interval '1 h' WHERE id < {}", ids[4]));
    db.run(&format!("UPDATE {{schema}}.finished SET status = 4, outcome = 4, claimed_by = 'w' WHERE id = {}", ids[3]));
    let old = |most| KindBatch { ages: [(JobStatus::Cancelled, 600.0)].into(), most, ..old_of("a") };
    let first = KindBatch { first: ids[0], ..old(500) };
    let both = vec![(JobStatus::Cancelled, 2)];
    assert_eq!(count_kind(&mut db, first.clone()), KindBatchReply { jobs: both, next: None });
    let one = clean_kind(&mut db, KindBatch { most: 1, ..first });
    assert_eq!(one, KindBatchReply { jobs: vec![(JobStatus::Cancelled, 1)], next: Some(ids[0]) }, "it was full");
    let rest = clean_kind(&mut db, KindBatch { first: ids[0], ..old(500) });
    assert_eq!(rest, KindBatchReply { jobs: vec![(JobStatus::Cancelled, 1)], next: None });
    for (table, id) in [("finished", "id"), ("payload", "job_id"), ("journal", "job_id")] {
        let left: Vec<i64> =
            db.value(&format!("SELECT array_agg(DISTINCT {id} ORDER BY {id}) FROM {{schema}}.{table}"));
        assert_eq!(left, [ids[1], ids[3], ids[4]], "{table}: of another kind, dead, and young");
    }
}

#[test]
fn a_batch_for_one_kind_reads_some_jobs_and_says_where_to_go_on() {
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, \
           kind, claimed_by) \
         SELECT i, t, t, 1, 0, 1, 3, 3, CASE i WHEN 30000 THEN 'rare' ELSE 'a' END, 'w' \
         FROM generate_series(10000, 40000) i, LATERAL (SELECT now() - interval '1 h' AS t) x",
    );
    for ask in [count_kind, clean_kind] {
        let (mut next, mut found) = (Some(i64::MIN), Vec::new());
        while let Some(first) = next {
            let reply = ask(&mut db, KindBatch { first, ..old_of("rare") });
            found.push((first, reply.jobs[0].1));
            next = reply.next;
        }
        assert_eq!(found, [(i64::MIN, 0), (10_000, 0), (30_000, 1)]);
    }
}

#[test]
fn the_journal_names_the_user_who_cancelled_and_requeued_a_job() {
    let mut db = Db::new();
    let id = db.enqueue(vec![job("a")])[0];
    let touch = |statuses: &[JobStatus]| Touch {
        ids: vec![id],
        statuses: statuses.to_vec(),
        runs: Vec::new(),
        patient: true,
        by: None,
    };
    let by = Some("ada".to_owned());
    db.ask(Cancel(Touch { by: by.clone(), ..touch(&BOTH) }));
    db.ask(Requeue::new(Touch { by, ..touch(&[JobStatus::Cancelled]) }));
    let notes = db.rows("SELECT note FROM {schema}.journal ORDER BY id");
    let notes: Vec<Option<String>> = notes.iter().map(|row| row.get(0)).collect();
    assert_eq!(notes, vec![Some("by ada".to_owned()); 2]);
}

#[test]
fn cancelling_beside_claims_and_settlements_loses_and_doubles_no_job() {
    let mut db = Db::new();
    let ids = db.enqueue((0..200).map(|_| job("a")).collect());
    let (texts, wanted) = (db.texts.clone(), ids.clone());
    let worker = std::thread::spawn(move || {
        let mut client = session();
        let mut done = 0;
        loop {
            let take = Claim { want: 7, ..claim(OTHER) };
            let reply = ask(&mut client, &texts, &SettleAndClaim { settle: None, claim: Some(take) }).claim.unwrap();
            let rows: Vec<_> = reply.jobs.iter().map(|job| bare(job.id, JournalEvent::Completed)).collect();
            if rows.is_empty() && reply.rest.ready.is_empty() {
                return done;
            }
            let mut left = rows;
            while !left.is_empty() {
                let Exchanged { settled, .. } = ask(&mut client, &texts, &settlement(OTHER, left.clone()));
                done += settled.iter().filter(|(_, answer)| *answer == Settled::Accepted).count();
                left.retain(|row| settled.contains(&(row.id, Settled::Busy)));
            }
        }
    });
    let mut cancelled = 0;
    for id in wanted.iter().rev() {
        loop {
            match &cancel(&mut db, &[*id])[0] {
                Touched::Busy => {}
                Touched::Outcome(CancelOutcome::Cancelled, _) => break cancelled += 1,
                Touched::Outcome(CancelOutcome::Requested, None)
                | Touched::Outcome(CancelOutcome::AlreadyFinished, None) => break,
                other => panic!("job {id}: {other:?}"),
            }
        }
    }
    let done = worker.join().unwrap();
    assert_eq!(done + cancelled, 200);
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.finished"), 200);
}

#[test]
fn a_row_in_both_tables_fails_no_other() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![job("a"), job("a")]);
    cancel(&mut db, &ids);
    db.run(&format!("INSERT INTO {{schema}}.live (id, kind, payload) VALUES ({}, 'a', '1')", ids[0]));
    let answers = requeue(&mut db, &ids);
    assert!(matches!(answers[..], [Touched::Busy, Touched::Outcome(RequeueOutcome::Requeued, Some(_))]), "{answers:?}");
    assert_eq!(cancel(&mut db, &ids), vec![Touched::Outcome(CancelOutcome::Cancelled, None); 2]);
}

#[test]
fn a_job_that_has_run_since_it_was_seen_is_neither_made_ready_nor_requeued() {
    let mut db = Db::new();
    let [retrying, dead] = [db.claimed_one(ME), db.claimed_one(ME)];
    db.settle_one(ME, Settlement { delay: 3_600.0, ..bare(retrying, JournalEvent::Retried) });
    db.settle_one(ME, bare(dead, JournalEvent::Dead));
    for (runs, is_left_alone) in [(0, true), (1, false)] {
        let touch =
            |id| Touch { ids: vec![id], statuses: JobStatus::ALL.to_vec(), runs: vec![runs], patient: true, by: None };
        assert_eq!(db.ask(RunNow::end_backoff(touch(retrying.job)))[0].1 == Touched::OtherStatus, is_left_alone);
        assert_eq!(db.ask(Requeue::new(touch(dead.job))).answers[0].1 == Touched::OtherStatus, is_left_alone);
    }
}

#[test]
fn a_retry_undoes_no_cancel_that_has_come_since_it_has_read_the_job() {
    for colleague_has_retried in [false, true] {
        let mut db = Db::new();
        let run = db.claimed_one(ME);
        db.settle_one(ME, bare(run, JournalEvent::Dead));
        let touch =
            Touch { ids: vec![run.job], statuses: JobStatus::ALL.into(), runs: vec![1], patient: false, by: None };
        let retry = Requeue::keeping_delays(touch.clone(), Vec::new());
        if colleague_has_retried {
            db.ask(retry.clone());
        }
        db.ask(Cancel(touch));
        assert_eq!(db.ask(retry).answers, [(run.job, Touched::OtherStatus)]);
    }
}
