//! Jobs that have to start within a time.

use std::time::Duration;

use super::*;
use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;

impl Db {
    /// Seconds until the job's deadline.
    fn start_in(&mut self, id: i64) -> Option<f64> {
        self.value(&format!("SELECT extract(epoch FROM start_by - now())::float8 FROM {{schema}}.jobs WHERE id = {id}"))
    }

    /// The deadline of the last job has passed.
    fn miss(&mut self) {
        self.run("UPDATE {schema}.live SET start_by = now() - interval '1 s'");
    }

    /// Claims the only job, and says if it comes too late.
    fn claim_late(&mut self) -> (RunId, bool) {
        let reply = self.claim(claim(ME));
        let [job] = reply.jobs.as_slice() else { panic!("{reply:?}") };
        (job.id, job.expired)
    }
}

fn urgent(start_within: f64) -> NewJob {
    NewJob { start_within: Some(start_within), ..job("a") }
}

#[test]
fn the_deadline_counts_from_the_due_time_in_all_ways_to_enqueue() {
    let mut db = Db::new();
    let far = SystemTime::now() + Duration::from_secs(1_000);
    let jobs =
        || vec![urgent(100.0), NewJob { delay: 50.0, ..urgent(100.0) }, NewJob { due_at: Some(far), ..urgent(100.0) }];
    let mut ids = db.enqueue(jobs());
    let numbers = db.ask(ReserveIds(3));
    let copy = CopyJobs { jobs: NewJobs::new(jobs()), numbers };
    ids.extend(copy.ids().iter().map(|it| it.id));
    db.ask(copy);
    for time in ["", ", delay => 50", ", due_at => now() + interval '1000 s'"] {
        ids.push(db.value(&format!("SELECT {{schema}}.enqueue('a', start_within => 100{time})")));
    }
    for (id, seconds) in ids.into_iter().zip([100.0, 150.0, 1_100.0].into_iter().cycle()) {
        let left = db.start_in(id).unwrap();
        assert!((left - seconds).abs() < 20.0, "{left} instead of {seconds}");
    }
    let id = db.enqueue_one("a");
    assert_eq!(db.start_in(id), None);
    let id = db.value("SELECT {schema}.enqueue('a', start_within => 'Infinity')");
    assert!((db.start_in(id).unwrap() - 3_153_600_000.0).abs() < 20.0);
}

#[test]
fn a_claim_says_which_jobs_come_too_late() {
    let mut db = Db::new();
    db.enqueue(vec![urgent(60.0)]);
    assert!(!db.claim_late().1);
    db.run("DELETE FROM {schema}.live");
    let id = db.enqueue(vec![urgent(60.0)])[0];
    db.miss();
    let (run, expired) = db.claim_late();
    assert!(expired);
    let cancel = Settlement { note: Some("expired".into()), ..bare(run, JournalEvent::Cancelled) };
    assert_eq!(db.settle_one(ME, cancel), Settled::Cancelled);
    let job = db.job(id);
    assert_eq!((job.status.as_str(), job.note.as_deref(), job.failures), ("cancelled", Some("expired"), 0));
}

#[test]
fn a_deadline_ends_with_the_first_run_unless_its_handler_never_began() {
    let mut db = Db::new();
    for (outcome, unstarted, expired) in [
        (JournalEvent::Retried, false, false),
        (JournalEvent::Paused, false, false),
        (JournalEvent::Released, false, false),
        (JournalEvent::Released, true, true),
    ] {
        db.enqueue(vec![urgent(60.0)]);
        let (run, _) = db.claim_late();
        db.miss();
        db.settle_one(ME, Settlement { unstarted, ..bare(run, outcome) });
        assert_eq!(db.claim_late().1, expired, "{outcome}, {unstarted}");
        db.run("DELETE FROM {schema}.live");
    }
}

#[test]
fn a_lost_claim_keeps_its_deadline_only_if_it_came_too_late() {
    let mut db = Db::new();
    for late in [false, true] {
        db.enqueue(vec![urgent(60.0)]);
        if late {
            db.miss();
        }
        let (run, _) = db.claim_late();
        db.expire();
        let row =
            ClaimRecovery { resets: false, id: run, claimed_by: ME.into(), dead: false, suspect: false, delay: 0.0 };
        db.ask(Recover { rows: vec![row] });
        assert_eq!(db.claim_late().1, late);
        db.run("DELETE FROM {schema}.live");
    }
}

#[test]
fn a_job_that_has_missed_its_first_start_is_not_requeued_and_one_that_has_begun_has_no_deadline() {
    for is_late in [true, false] {
        let mut db = Db::new();
        let id = db.enqueue(vec![urgent(60.0)])[0];
        if is_late {
            db.miss();
        }
        let (run, _) = db.claim_late();
        db.settle_one(ME, bare(run, JournalEvent::Cancelled));
        let ended = vec![JobStatus::Cancelled];
        db.ask(Requeue::new(Touch { ids: vec![id], statuses: ended, runs: Vec::new(), patient: true, by: None }));
        let back = "SELECT count(*) FROM {schema}.live WHERE start_by IS NULL";
        let stays = "SELECT count(*) FROM {schema}.finished";
        assert_eq!((db.value::<i64>(back), db.value::<i64>(stays)), if is_late { (0, 1) } else { (1, 0) });
    }
}

#[test]
fn a_merge_takes_the_new_deadline_or_the_later_one() {
    let mut db = Db::new();
    let enqueue = |db: &mut Db, more: &str| {
        let id: i64 = db.value(&format!("SELECT {{schema}}.enqueue('a', dedup_key => 'k'{more})"));
        db.start_in(id).map(|left| (left / 100.0).round())
    };
    for (way, before, new, after) in [
        ("replace", ", start_within => 500", ", start_within => 100", Some(1.0)),
        ("replace", ", start_within => 500", "", None),
        ("replace", "", ", start_within => 100", Some(1.0)),
        ("keep", ", start_within => 500", ", start_within => 100", Some(5.0)),
        ("keep", ", start_within => 100", ", start_within => 500", Some(5.0)),
        ("keep", ", start_within => 100", ", start_within => 100, delay => 200", Some(3.0)),
        ("keep", ", start_within => 100", "", None),
        ("keep", "", ", start_within => 100", None),
    ] {
        enqueue(&mut db, before);
        let found = enqueue(&mut db, &format!("{new}, on_duplicate => '{way}'"));
        assert_eq!(found, after, "{way}: {before:?}, then {new:?}");
        db.run("DELETE FROM {schema}.live");
    }
}
