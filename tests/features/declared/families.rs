//! Children and successors in an ordered lane.

use serde::{Deserialize, Serialize};
use venturi::blocking::Steps;
use venturi::{Context, JobFilter, JobStatus, Task, TaskError};

use super::{Book, Does, doing, on_both, payment};
use crate::features::site::drain;

#[test]
fn a_child_in_the_ordered_lane_of_its_parent_is_refused() {
    on_both(|site| {
        let parent = site.enqueue_book(doing(1, Does::Starts(payment(2).into())));
        assert_eq!(site.book_all(), [1]);
        let job = site.job(parent);
        assert_eq!(job.status, JobStatus::Dead);
        assert!(job.note.as_ref().unwrap().contains(r#"could never run in the ordered lane "acme""#), "{job:?}");
        assert!(site.queue.jobs(JobFilter::new().parent(parent)).unwrap().jobs.is_empty());
    });
}

#[test]
fn a_child_may_have_another_lane_but_its_own_child_not_that_of_the_grandparent() {
    on_both(|site| {
        let child = Book { account: "bolt".to_owned(), ..doing(2, Does::Starts(payment(3).into())) };
        let top = site.enqueue_book(doing(1, Does::Starts(child.into())));
        assert_eq!(site.book_all(), [1, 2, 1]);
        let child = site.queue.jobs(JobFilter::new().parent(top)).unwrap().jobs.remove(0);
        assert!(child.note.as_ref().unwrap().contains(&format!("behind job {top},")), "{child:?}");
    });
}

#[test]
fn of_two_jobs_with_children_in_the_ordered_lane_of_the_other_the_second_is_refused() {
    on_both(|site| {
        let of_bolt = |book| Book { account: "bolt".to_owned(), ..book };
        let there = doing(1, Does::Starts(of_bolt(payment(3)).into()));
        let back = of_bolt(doing(2, Does::Starts(payment(4).into())));
        site.queue.enqueue_many([there, back]).unwrap();
        site.book_all();
        let dead = site.queue.jobs(JobFilter::new().status(JobStatus::Dead)).unwrap().jobs;
        let is_refusal = |note: &String| note.contains("could never run");
        assert!(matches!(&dead[..], [job] if job.note.as_ref().is_some_and(is_refusal)), "{dead:?}");
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "split", lane = "acme", per_lane = 1, in_all = 1)]
struct Split(u32);

#[test]
fn a_child_runs_in_the_lane_that_its_parent_fills_because_a_waiting_job_takes_no_capacity() {
    on_both(|site| {
        let split = |task: Split, context: &Context| -> Result<(), TaskError> {
            context.children::<Split, _>("parts", task.0.checked_sub(1).map(Split)).map(drop)
        };
        let top = site.queue.enqueue(Split(2)).unwrap().id;
        drain!(site, (), .register_fn(split));
        assert_eq!(site.job(top).status, JobStatus::Completed);
    });
}

#[test]
fn a_successor_keeps_the_place_of_its_job_also_before_jobs_of_the_same_transaction() {
    on_both(|site| {
        let chain = doing(1, Does::Continues(doing(2, Does::Continues(payment(3).into())).into()));
        site.queue.enqueue_many([chain, payment(4)]).unwrap();
        site.enqueue_book(payment(5));
        assert_eq!(site.book_all(), [1, 2, 3, 4, 5]);
    });
}
