//! An operator gives pending jobs another priority, or postpones them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::admin::{ChangeOutcome, Cleanup, JobFilter, WaitsFor};
use venturi::blocking::{Handler, Steps, Worker};
use venturi::lanes::Limits;
use venturi::{Context, ErrorKind, JobId, JobStatus, Outcome, Priority, Submit, Task, TaskError};

use super::site::{Does, HOUR, Import, Reports, Site, import, on_both, parent};
use crate::features::site::ask;

fn passes(site: &Site, lane: &str) -> JobId {
    site.enqueue(lane, import("text", Does::Passes))
}

fn status(site: &Site, job: JobId) -> JobStatus {
    site.job(job).status
}

/// Runs the jobs with one slot, and returns them in the order of their ends.
fn run_one_by_one<const N: usize>(site: &Site, mut jobs: [JobId; N]) -> [JobId; N] {
    let _worker = site.start(1);
    until("all have completed", || jobs.iter().all(|job| status(site, *job) == JobStatus::Completed));
    jobs.sort_by_key(|job| site.job(*job).finished_at);
    jobs
}

#[test]
fn each_state_has_its_answer() {
    on_both(|site| {
        let jobs = [Does::Passes, Does::Dies, Does::Fails, Does::WaitsForSignal];
        let [completed, dead, retrying, waiting] = jobs.map(|does| site.enqueue("a", import("text", does)));
        site.drain();
        let running = site.enqueue("a", import("text", Does::Hangs));
        let _worker = site.start(1);
        until("it runs", || status(site, running) == JobStatus::Claimed);
        let (ready, cancelled) = (passes(site, "a"), passes(site, "a"));
        site.queue.cancel(cancelled).unwrap();
        let delayed = site.queue.enqueue(Submit::new(import("text", Does::Passes)).delay(2 * HOUR)).unwrap().id;

        use ChangeOutcome::{AlreadyFinished, Changed, HasBegun, NotFound, Running, Unchanged};
        for (job, priority, postponed) in [
            (ready, Changed, Changed),
            (delayed, Changed, Unchanged),
            (retrying, Changed, HasBegun),
            (waiting, Changed, HasBegun),
            (running, Running, Running),
            (completed, AlreadyFinished, AlreadyFinished),
            (dead, AlreadyFinished, AlreadyFinished),
            (cancelled, AlreadyFinished, AlreadyFinished),
            (JobId::from(-1), NotFound, NotFound),
        ] {
            let before = site.find(job).map(|it| (it.status, it.created_at, it.due_at));
            assert_eq!(ask!(site, set_priority(job, Priority::High)).unwrap(), priority, "{job}");
            assert_eq!(site.find(job).is_some_and(|it| it.priority == Priority::High), priority == Changed, "{job}");
            assert_eq!(ask!(site, postpone(job, HOUR)).unwrap(), postponed, "{job}");
            assert_eq!(site.find(job).map(|it| (it.status, it.created_at, it.due_at)) != before, postponed == Changed);
        }
        assert_eq!(ask!(site, set_priority(ready, Priority::High)).unwrap(), Unchanged);
        assert_eq!(ask!(site, postpone(ready, Duration::ZERO)).unwrap(), Unchanged);
        assert_eq!(ask!(site, postpone(delayed, Duration::MAX)).unwrap(), Changed);
        let stale = site.queue.if_still(JobStatus::Pending, 0).set_priority(retrying, Priority::Low);
        assert_eq!(stale.unwrap_err().kind(), ErrorKind::Conflict);

        site.may_end.store(true, Ordering::SeqCst);
        site.queue.signal(waiting, "paid", &"yes").unwrap();
        until("the workflow goes on", || status(site, waiting) == JobStatus::Completed);
        assert_eq!(site.queue.recent_output(waiting, 9).unwrap().len(), 1, "its step has run once");
    });
}

#[test]
fn one_customer_comes_first() {
    on_both(|site| {
        let [other, first, second] = ["bolt", "acme", "acme"].map(|lane| passes(site, lane));
        let acme = || JobFilter::new().lane("acme");
        let part = ask!(site, set_priority_all(acme().limit(1), Priority::High)).unwrap();
        assert_eq!((part.changed, site.job(first).priority), (1, Priority::High));
        let rest = ask!(site, set_priority_all(acme().after(part.next.unwrap()), Priority::High)).unwrap();
        assert_eq!((rest.changed, rest.skipped, rest.next), (1, 0, None));
        assert_eq!(ask!(site, set_priority_all(acme(), Priority::High)).unwrap().changed, 0);
        // By default, lower priorities keep a share of the starts.
        let strict = Worker::builder(site.may_end.clone()).database(site.schema.database()).priority_ratio(None);
        strict.concurrency(1).register::<Import>().build().unwrap().drain().unwrap();
        assert!([first, second, other].map(|job| site.job(job).finished_at.unwrap()).is_sorted());

        let refusal = ask!(site, set_priority_all(acme().status(JobStatus::Dead), Priority::High)).unwrap_err();
        assert!(refusal.kind() == ErrorKind::Config && refusal.to_string().contains("only pending"), "{refusal}");
    });
}

#[test]
fn a_locked_job_is_counted_as_skipped() {
    on_both(|site| {
        let ([locked, _], mut client) = (["a", "a"].map(|lane| passes(site, lane)), site.client());
        client.batch_execute(&format!("BEGIN; SELECT FROM live WHERE id = {locked} FOR UPDATE")).unwrap();
        let done = ask!(site, set_priority_all(JobFilter::new(), Priority::Low)).unwrap();
        assert_eq!((done.changed, done.skipped), (1, 1));
    });
}

#[test]
fn an_ordered_lane_keeps_its_order() {
    on_both(|site| {
        site.queue.set_limits("import", None, Limits::none().ordered()).unwrap();
        let jobs @ [first, second, third] = ["a"; 3].map(|lane| passes(site, lane));
        ask!(site, set_priority(first, Priority::Low)).unwrap();
        ask!(site, set_priority(third, Priority::High)).unwrap();
        ask!(site, postpone(second, HOUR)).unwrap();
        site.drain();
        assert_eq!(jobs.map(|job| status(site, job)), [JobStatus::Completed, JobStatus::Pending, JobStatus::Pending]);
        assert_eq!(site.job(third).waits_for, Some(WaitsFor::EarlierJob));
        let demand: i32 = site.client().query_one("SELECT runnable_jobs(NULL, 1, now())", &[]).unwrap().get(0);
        assert_eq!(demand, 0, "an autoscaler needs no worker for them");
        site.schema.advance(HOUR).unwrap();
        assert_eq!(run_one_by_one(site, jobs), jobs);
    });
}

#[test]
fn the_lane_goes_on_when_its_postponed_job_is_cancelled_or_run_now() {
    on_both(|site| {
        site.queue.set_limits("import", None, Limits::none().ordered()).unwrap();
        let [cancelled, hurried, soon] = ["a", "b", "c"].map(|lane| passes(site, lane));
        for (job, delay) in [(cancelled, HOUR), (hurried, HOUR), (soon, Duration::from_millis(300))] {
            ask!(site, postpone(job, delay)).unwrap();
        }
        let _worker = site.start(2);
        // These come with their IDs.
        let behind = ["a", "b", "c"].map(|lane| passes(site, lane));
        until("the third lane is done", || status(site, behind[2]) == JobStatus::Completed);
        assert_eq!([status(site, behind[0]), status(site, behind[1])], [JobStatus::Pending; 2]);
        site.queue.cancel(cancelled).unwrap();
        site.queue.run_now(hurried).unwrap();
        until("all are done", || behind.iter().all(|job| status(site, *job) == JobStatus::Completed));
        assert!(site.job(hurried).finished_at < site.job(behind[1]).finished_at);
    });
}

#[test]
fn a_delayed_job_gets_no_position_and_a_deadline_moves() {
    on_both(|site| {
        site.queue.set_limits("import", None, Limits::none().ordered()).unwrap();
        let task = Submit::new(import("text", Does::Passes)).lane("a").delay(HOUR).start_within(HOUR);
        let (reminder, later) = (site.queue.enqueue(task).unwrap().id, passes(site, "a"));
        ask!(site, postpone(reminder, 5 * HOUR)).unwrap();
        site.drain();
        assert_eq!([status(site, reminder), status(site, later)], [JobStatus::Pending, JobStatus::Completed]);
        site.schema.advance(5 * HOUR).unwrap();
        site.drain();
        assert_eq!(status(site, reminder), JobStatus::Completed);
    });
}

#[test]
fn a_parent_waits_for_its_postponed_child() {
    on_both(|site| {
        site.queue.set_limits("import", Some("closed"), Limits::none().per_lane(0)).unwrap();
        let mut task = parent("text", Reports::Nothing, []);
        task.does = Does::Splits(Reports::Nothing, vec![(Some("closed".to_owned()), import("child", Does::Passes))]);
        let family = site.enqueue("a", task);
        site.drain();
        let child = site.schema.jobs(JobFilter::new().parent(family)).unwrap()[0].id;
        assert_eq!(ask!(site, set_priority_all(JobFilter::new().parent(family), Priority::Low)).unwrap().changed, 1);
        assert_eq!(ask!(site, postpone(child, HOUR)).unwrap(), ChangeOutcome::Changed);
        site.queue.reset_limits("import", Some("closed")).unwrap();
        site.drain();
        assert_eq!([status(site, family), status(site, child)], [JobStatus::Pending; 2]);
        site.schema.advance(HOUR).unwrap();
        site.drain();
        assert_eq!([status(site, family), status(site, child)], [JobStatus::Completed; 2]);
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "renewal", formerly = ["subscription"])]
struct Renewal(u32);

impl Handler<()> for Renewal {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        if self.0 == 0 {
            return context.continue_as(&Self(1));
        }
        context.sleep("month", HOUR)?;
        Ok(Outcome::completed())
    }
}

#[test]
fn the_first_id_reaches_the_current_job_of_a_renamed_chain_after_retention() {
    on_both(|site| {
        let first: i64 = site.client().query_one("SELECT enqueue('subscription', '0')", &[]).unwrap().get(0);
        let first = JobId::from(first);
        Worker::builder(()).database(site.schema.database()).register::<Renewal>().build().unwrap().drain().unwrap();
        for priority in [Priority::High, Priority::Low] {
            assert_eq!(ask!(site, set_priority(first, priority)).unwrap(), ChangeOutcome::Changed);
            assert_eq!(site.queue.current_job(first).unwrap().unwrap().priority, priority);
            assert_eq!(ask!(site, postpone(first, HOUR)).unwrap(), ChangeOutcome::HasBegun);
            site.queue.cleanup(Cleanup::new().completed(Duration::ZERO)).unwrap();
        }
        assert!(site.find(first).is_none());
    });
}
