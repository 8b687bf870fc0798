//! Schedules on a server: what changes them, and who stores their jobs.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

use std::thread;
use std::time::Duration;

use crate::features::schedule::Overlap;
use crate::features::schedule::occurrences::Timing;
use crate::job::id::JobId;
use crate::sql::notification;
use crate::sql::tests::*;

impl Db {
    /// As an operator does it.
    fn set(&mut self, schedule: NewSchedule) {
        assert!(self.ask(SetSchedule(schedule)));
    }

    fn due(&mut self) -> Vec<DueSchedule> {
        self.ask(FindDueSchedules { worker: ME.into(), most: 10, skip: Vec::new(), served: Vec::new() }).due
    }

    /// Stores the job of the only schedule for its time, as it was read.
    fn fire(&mut self, due: &DueSchedule) -> Vec<JobId> {
        let fire = FireSchedules([fired(due)].into());
        self.ask(fire).into_iter().map(|it| it.job).collect()
    }

    /// Makes the next time of all schedules this one.
    fn next_at(&mut self, at: &str) {
        self.run(&format!("UPDATE {{schema}}.schedule SET next_at = {at}"));
    }
}

fn fired(due: &DueSchedule) -> Firing {
    let DueSchedule { name, timing: Timing { counts_from, next_at, .. }, .. } = due.clone();
    let following = Some(next_at.unwrap() + Duration::from_secs(86_400));
    Firing { name, counts_from, next_at, times: next_at.into_iter().collect(), following, problem: None }
}

#[test]
fn of_many_workers_that_read_the_same_time_one_stores_the_job() {
    let mut db = Db::new();
    db.set(schedule("s"));
    for round in 1..=10 {
        db.next_at("date_trunc('second', now()) - interval '3 s'");
        let due = db.due();
        let (texts, firing) = (db.texts.clone(), fired(&due[0]));
        let fire = FireSchedules([firing].into());
        let jobs: usize = thread::scope(|scope| {
            let one = || ask(&mut session(), &texts, &fire).len();
            let workers: Vec<_> = (0..8).map(|_| scope.spawn(one)).collect();
            workers.into_iter().map(|worker| worker.join().unwrap()).sum()
        });
        assert_eq!(jobs, 1);
        assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.live"), round);
        assert!(db.due().is_empty());
    }
}

#[test]
fn the_job_has_the_time_of_the_schedule_and_everything_that_its_task_says() {
    let mut db = Db::new();
    let large = json(&format!("\"{}\"", "x".repeat(2_000)));
    let job = NewJob { trace: Some("00-1".into()), start_within: Some(3_600.0), ..job("a") };
    let job = NewJob { priority: Priority::High, payload: large, lane: Some("x".into()), ..job };
    db.set(NewSchedule { job, ..schedule("s") });
    db.next_at("date_trunc('hour', now())");
    let due = db.due();
    let id = db.fire(&due[0])[0];
    let row = "SELECT created_at = date_trunc('hour', now()) AND visible_at = created_at AND priority = 0 AND trace = '00-1' AND lane = 'x' \
               AND octet_length(payload::text) = 2002 AND start_by = visible_at + interval '1 h' FROM {schema}.jobs";
    assert!(db.value::<bool>(row));
    assert!(db.value::<bool>("SELECT last_at = date_trunc('hour', now()) AND next_at > now() FROM {schema}.schedule"));
    assert_eq!(db.value::<i64>("SELECT last_job FROM {schema}.schedule"), id.get());
}

#[test]
fn without_overlap_a_time_has_no_job_until_the_last_one_has_ended() {
    let mut db = Db::new();
    let mut alone = schedule("s");
    alone.rule.overlap = Overlap::Skip;
    db.set(alone);
    let fire = |db: &mut Db| {
        db.next_at("now() - interval '1 s'");
        let due = db.due();
        let jobs = db.fire(&due[0]);
        assert!(db.due().is_empty(), "the time is over in any case");
        jobs
    };
    let first = fire(&mut db);
    assert_eq!(first.len(), 1);
    assert_eq!(fire(&mut db), []);
    let run = db.claim_one(ME, first[0].get());
    assert_eq!(fire(&mut db), [], "it runs");
    db.settle_one(ME, bare(run, JournalEvent::Completed));
    assert_eq!(fire(&mut db).len(), 1);
}

#[test]
fn without_overlap_jobs_stored_by_hand_hide_no_unfinished_one() {
    for unfinished in 0..3 {
        let mut db = Db::new();
        db.set(schedule("s"));
        db.run("UPDATE {schema}.schedule SET overlap = false");
        let jobs = [(); 3].map(|()| db.ask(RunSchedule { name: "s".into(), at: None }).unwrap().get());
        for (left, stored) in [(jobs[unfinished], 0), (jobs[unfinished], 0), (0, 1)] {
            db.run(&format!("DELETE FROM {{schema}}.live WHERE id <> {left}"));
            db.next_at("now()");
            let due = db.due();
            assert_eq!(db.fire(&due[0]).len(), stored);
        }
    }
}

#[test]
fn without_overlap_only_a_job_of_a_replaced_definition_that_nobody_can_run_is_passed() {
    let unreadable = "UPDATE {schema}.live SET unreadable_by = '{w}'";
    let (new_payload, new_kind) =
        ("UPDATE {schema}.schedule SET payload = '7'", "UPDATE {schema}.schedule SET kind = 'b'");
    let worker = "INSERT INTO {schema}.worker (name, version, kinds, expires_at)
                  VALUES ('w', '1', '{a}', now() + '1 h')";
    for payload in ["1".to_owned(), format!("\"{}\"", "x".repeat(2_000))] {
        for (changes, stored) in [
            (&[unreadable][..], 0),
            (&[new_payload], 0),
            (&[unreadable, new_payload], 1),
            (&[new_kind], 1),
            (&[new_kind, worker], 0),
        ] {
            let mut db = Db::new();
            db.set(NewSchedule { job: NewJob { payload: json(&payload), ..job("a") }, ..schedule("s") });
            db.run("UPDATE {schema}.schedule SET overlap = false");
            catch_up(&mut db, 1);
            db.run(&changes.join(";"));
            assert_eq!(catch_up(&mut db, 1).len(), stored, "{changes:?}");
        }
    }
}

/// Stores the jobs of this many times at once.
fn catch_up(db: &mut Db, times: u64) -> Vec<JobId> {
    db.next_at("now() - interval '1 h'");
    let firing = fired(&db.due()[0]);
    let times = (0..times).map(|nth| firing.times[0] + Duration::from_secs(nth)).collect();
    db.ask(FireSchedules([Firing { times, ..firing }].into())).into_iter().map(|it| it.job).collect()
}

#[test]
fn a_schedule_that_loses_its_overlap_waits_for_the_jobs_from_before() {
    for unfinished in [0, 1, 2, 280, 302] {
        let mut db = Db::new();
        db.set(schedule("s"));
        let mut jobs = vec![db.ask(RunSchedule { name: "s".into(), at: None }).unwrap()];
        jobs.extend([1, 300, 1].into_iter().flat_map(|times| catch_up(&mut db, times)));
        assert!(db.value::<bool>("SELECT cardinality(earlier_jobs) <= 100 FROM {schema}.schedule"));
        db.run("UPDATE {schema}.schedule SET overlap = false");
        for (left, stored) in [(jobs[unfinished].get(), 0), (0, 1)] {
            db.run(&format!("DELETE FROM {{schema}}.live WHERE id <> {left}"));
            assert_eq!(catch_up(&mut db, 1).len(), stored, "job {unfinished}");
        }
    }
}

#[test]
fn times_that_a_worker_has_chosen_before_a_change_are_chosen_again() {
    for change in ["overlap = false", "dedup_key = 'key'"] {
        let mut db = Db::new();
        db.set(schedule("s"));
        db.next_at("now() - interval '3 s'");
        let firing = fired(&db.due()[0]);
        let times = [0, 1, 2].map(|nth| firing.times[0] + Duration::from_secs(nth));
        db.run(&format!("UPDATE {{schema}}.schedule SET {change}"));
        assert_eq!(db.ask(FireSchedules([Firing { times: times.into(), ..firing }].into())), [], "{change}");
        assert_eq!(db.due()[0].timing.next_at, Some(times[0]), "{change}");
    }
}

fn stopped(due: &DueSchedule) -> FireSchedules {
    FireSchedules(
        [Firing { times: Vec::new(), following: None, problem: Some("not valid".into()), ..fired(due) }].into(),
    )
}

#[test]
fn a_worker_does_not_stop_a_schedule_that_was_repaired_since_it_read_it() {
    let mut db = Db::new();
    db.set(schedule("s"));
    db.run("UPDATE {schema}.schedule SET missed = 'skipp', next_at = now()");
    let due = db.due();
    db.run("UPDATE {schema}.schedule SET missed = 'skip'");
    db.ask(stopped(&due[0]));
    assert_eq!(db.due().len(), 1);
}

fn rejected(due: &DueSchedule) -> FireSchedules {
    let firing =
        Firing { times: Vec::new(), following: due.timing.next_at, problem: Some("rejected".into()), ..fired(due) };
    FireSchedules([firing].into())
}

#[test]
fn the_problem_of_a_rejected_job_stays_until_a_change_or_a_job() {
    let mut db = Db::new();
    db.set(schedule("s"));
    db.next_at("now()");
    let has_problem = |db: &mut Db| db.value::<bool>("SELECT problem IS NOT NULL FROM {schema}.schedule");
    let due = db.due();
    db.run("UPDATE {schema}.schedule SET lane = 'repaired'");
    db.ask(rejected(&due[0]));
    assert!(!has_problem(&mut db), "the worker has tried the old lane");
    let due = db.due();
    db.ask(rejected(&due[0]));
    db.ask(FireSchedules([Firing { times: Vec::new(), ..fired(&due[0]) }].into()));
    assert!(has_problem(&mut db), "its time was only missed");
    assert_eq!((catch_up(&mut db, 1).len(), has_problem(&mut db)), (1, false));
}

#[test]
fn a_pending_job_with_the_same_dedup_key_stands_for_the_new_one() {
    let mut db = Db::new();
    let keyed = || NewJob { dedup_key: Some("k".into()), ..job("a") };
    db.set(NewSchedule { job: keyed(), ..schedule("s") });
    let pending = db.enqueue(vec![keyed()])[0];
    db.next_at("now()");
    let due = db.due();
    assert!(due[0].merges);
    assert_eq!(db.fire(&due[0]), [JobId(pending)]);
    // Another transaction has the key, so the schedule is left for later.
    db.next_at("now()");
    let due = db.due();
    let mut other = session();
    let mut transaction = other.transaction().unwrap();
    let call = db.render("SELECT {schema}.enqueue('a', dedup_key => 'k')");
    transaction.query(&call, &[]).unwrap();
    assert_eq!(db.fire(&due[0]), []);
    transaction.rollback().unwrap();
    assert_eq!(db.due().len(), 1);
    assert_eq!(db.fire(&due[0]), [JobId(pending)]);
}

#[test]
fn an_operator_cannot_give_a_schedule_another_kind() {
    let mut db = Db::new();
    db.set(schedule("s"));
    assert!(!db.ask(SetSchedule(NewSchedule { job: job("b"), ..schedule("s") })));
}

#[test]
fn a_step_has_no_effect_on_a_row_that_has_changed_since_it_was_read() {
    let mut db = Db::new();
    db.set(schedule("s"));
    let declared::Stored { version, .. } = db.ask(find_declared()).rows.remove(0);
    db.run("UPDATE {schema}.schedule SET payload = '7'");
    let steps = vec![
        declared::Step::Add { schedule: (&schedule("t")).into(), waits: true },
        declared::Step::Continue { from: version.clone(), to: "t".into() },
        declared::Step::End(version.clone(), declared::Fate::Retired),
        declared::Step::Store { version, schedule: (&schedule("s")).into(), replaced: None, is_made_by_hand: false },
    ];
    db.ask(ChangeDeclared { steps, kinds: Vec::new() });
    let listed = Vec::from_iter(db.ask(ListSchedules).into_iter().map(|it| (it.name, it.payload)));
    assert_eq!(listed, [("s".to_owned(), "7".to_owned())]);
}

#[test]
fn each_change_by_hand_counts_from_now_and_wakes_workers() {
    test_support::not_on_citus!("a change inside the node notifies no worker");
    let mut db = Db::new();
    db.set(schedule("s"));
    db.run("LISTEN {schema}");
    for change in ["times = '* * * * *'", "zone = 'Europe/Berlin'", "paused_at = now()", "paused_at = NULL"] {
        db.run("UPDATE {schema}.schedule SET next_at = now() + interval '1 day', problem = 'old', counts_from = '-infinity'");
        db.run(&format!("UPDATE {{schema}}.schedule SET {change}"));
        let fresh = "SELECT next_at IS NULL AND problem IS NULL AND counts_from > now() - interval '1 min' FROM {schema}.schedule";
        assert!(db.value::<bool>(fresh), "{change}");
        let heard = db.client.notifications().timeout_iter(Duration::from_secs(10)).next_heard();
        assert!(notification::parse(&heard).schedules, "{heard}");
    }
    db.next_at("'2030-01-01'");
    db.run("UPDATE {schema}.schedule SET payload = '1', times = times");
    assert!(db.value::<bool>("SELECT next_at = '2030-01-01' FROM {schema}.schedule"), "its times have not changed");
}

/// Waits for a notification.
trait NextHeard {
    fn next_heard(self) -> String;
}

impl<I: postgres::fallible_iterator::FallibleIterator<Item = postgres::Notification, Error = postgres::Error>> NextHeard
    for I
{
    fn next_heard(mut self) -> String {
        self.next().unwrap().expect("a notification in time").payload().to_owned()
    }
}

#[test]
fn a_job_can_be_stored_at_once_even_if_the_schedule_is_paused() {
    let mut db = Db::new();
    assert!(db.ask(RunSchedule { name: "s".into(), at: None }).is_none());
    db.set(schedule("s"));
    db.ask(PauseSchedule { name: "s".into(), pause: true });
    let job = db.ask(RunSchedule { name: "s".into(), at: None }).unwrap();
    assert_eq!(db.job(job.get()).status, "pending");
    assert!(db.ask(RemoveSchedule("s".into())));
    assert!(!db.ask(RemoveSchedule("s".into())));
    assert_eq!(db.job(job.get()).status, "pending", "jobs stay");
}
