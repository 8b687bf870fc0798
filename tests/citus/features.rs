//! Each feature once. `tests/features/` and `tests/suite/` have their details, which are the same on each server.

use std::time::Duration;

use test_support::wait::{eventually, for_a_while, until};
use venturi::{
    CancelOutcome, Cleanup, Effect, Ended, JobFilter, JobStatus, Limits, Priority, Recipient, RequeueOutcome, Schedule,
    SignalOutcome, Submit, Update,
};

use crate::shop::{Chat, HOUR, Invoice, Lookup, Mail, Order, Posting, Search, Visit, Webhook};
use crate::site::{both, call};

const TIMEOUT: Duration = test_support::wait::TIMEOUT;

#[test]
fn a_waiting_worker_hears_of_new_and_delayed_jobs_without_a_poll() {
    both(|site| {
        let (queue, _worker) = (site.queue("producer"), site.work_with(HOUR));
        assert_eq!(call!(queue.call(Mail(1), TIMEOUT)).unwrap(), Ended::Completed(1));
        for_a_while(Duration::from_secs(1), "the worker falls idle");
        let urgent = || Submit::new(Mail(2)).priority(Priority::High);
        assert_eq!(call!(queue.call(urgent(), TIMEOUT)).unwrap(), Ended::Completed(2));
        let later = || Submit::new(Mail(3)).delay(Duration::from_millis(500));
        assert_eq!(call!(queue.call(later(), TIMEOUT)).unwrap(), Ended::Completed(3));
    });
}

#[test]
fn a_backlog_is_fetched_ahead_in_a_lane_and_without_one() {
    both(|site| {
        let queue = site.queue("producer");
        for lane in [None, Some("acme")] {
            let job = |nth: u32| {
                let job = lane.into_iter().fold(Submit::new(Mail(nth.into())), Submit::lane);
                if nth.is_multiple_of(10) { job.start_within(HOUR) } else { job }
            };
            let jobs = call!(queue.enqueue_many((0..500).map(job))).unwrap();
            let _worker = site.work();
            for job in jobs {
                until("the job is completed", || {
                    call!(queue.job(job.id)).unwrap().unwrap().status == JobStatus::Completed
                });
            }
        }
    });
}

#[test]
fn keys_merge_and_repeat_jobs_and_a_deadline_cancels_one() {
    both(|site| {
        let queue = site.queue("producer");
        let merged = [1, 2].map(|nth| call!(queue.enqueue(Submit::new(Mail(nth)).dedup_key("a"))).unwrap());
        let repeated = [3, 4].map(|nth| call!(queue.enqueue(Submit::new(Mail(nth)).once("b", HOUR))).unwrap());
        assert_eq!((merged[0].id, repeated[0].id), (merged[1].id, repeated[1].id));
        assert_eq!(repeated[1].effect, Effect::Repeated);
        let late = call!(queue.enqueue(Submit::new(Mail(5)).start_within(Duration::from_millis(1)))).unwrap().id;
        let _worker = site.work();
        assert_eq!(call!(queue.wait::<Mail>(merged[0].id, TIMEOUT)).unwrap(), Ended::Completed(2));
        assert_eq!(call!(queue.wait_by_key::<Mail>("b", TIMEOUT)).unwrap(), Ended::Completed(3));
        site.await_status(late, JobStatus::Cancelled);
    });
}

#[test]
fn a_job_that_expires_is_retried_in_time_and_enqueues_its_next_jobs_once() {
    both(|site| {
        let (queue, _worker) = (site.queue("producer"), site.work());
        assert_eq!(call!(queue.call(Invoice, TIMEOUT)).unwrap(), Ended::Completed(()));
        let keyed = call!(queue.wait::<Mail>(Recipient::key::<Mail>("mail"), TIMEOUT));
        assert_eq!(keyed.unwrap(), Ended::Completed(2));
        assert_eq!(call!(queue.jobs(JobFilter::new().kind("mail"))).unwrap().jobs.len(), 2);
    });
}

#[test]
fn a_failing_job_is_retried_dies_gets_its_follow_up_and_can_be_requeued() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        let id = call!(queue.enqueue(Webhook)).unwrap().id;
        site.await_status(id, JobStatus::Dead);
        site.await_notes("alarm", 1);
        let groups = call!(queue.failures()).unwrap().groups;
        assert_eq!((groups[0].newest, groups[0].error.as_str()), (id, "the endpoint is down"));
        assert_eq!(call!(queue.requeue(id)).unwrap(), RequeueOutcome::Requeued);
        site.await_notes("alarm", 2);
        assert_eq!(site.job(id).run_count, 4);
    });
}

#[test]
fn the_job_of_a_lost_worker_is_recovered() {
    both(|site| {
        let queue = site.queue("producer");
        let id = call!(queue.enqueue(Mail(1))).unwrap().id;
        site.value("UPDATE live SET state = 2, run_count = 1, claimed_by = 'gone', claim_expires_at = '2020-01-01'");
        let _worker = site.work();
        site.await_status(id, JobStatus::Completed);
        assert_eq!(site.job(id).failure_count, 1);
    });
}

#[test]
fn an_ordered_lane_keeps_its_order_stops_at_a_dead_job_and_obeys_a_cooldown() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        let postings = || [1, 2, -1, 0, 3].map(|cents| Posting { account: 7, cents });
        let ids = call!(queue.enqueue_many(postings())).unwrap();
        site.await_status(ids[2].id, JobStatus::Dead);
        assert_eq!(call!(queue.lanes()).unwrap()[0].ready, 2);
        assert!(call!(queue.resume_lane("posting", "7")).unwrap());
        site.await_status(ids[3].id, JobStatus::Completed);
        until("the lane cools down", || call!(queue.cooldowns()).unwrap().len() == 1);
        assert_eq!(site.job(ids[4].id).status, JobStatus::Pending);
        assert!(call!(queue.lift_cooldown("posting", Some("7"))).unwrap());
        assert_eq!(site.await_notes("account", 4), ["account 7: 1", "account 7: 2", "account 7: 0", "account 7: 3"]);
    });
}

#[test]
fn a_rate_holds_for_both_names_of_a_kind_and_an_operator_can_change_it() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        call!(queue.enqueue_many((0..10).map(|_| Lookup))).unwrap();
        call!(queue.enqueue_many((0..11).map(|_| Search))).unwrap();
        until("all have completed", || site.value("SELECT count(*) FROM finished") == "21");
        assert_eq!(site.value("SELECT max(finished_at) - min(created_at) >= '2 s' FROM finished"), "t");

        call!(queue.set_limits("lookup", None, Limits::none().in_all(0))).unwrap();
        let held = call!(queue.enqueue(Lookup)).unwrap().id;
        for_a_while(Duration::from_secs(1), "the worker could start the job");
        assert_eq!(site.job(held).status, JobStatus::Pending);
        assert!(call!(queue.reset_limits("lookup", None)).unwrap());
        site.await_status(held, JobStatus::Completed);
    });
}

#[test]
fn a_batch_lingers_until_it_is_full() {
    both(|site| {
        let (queue, _worker) = (site.queue("producer"), site.work());
        for _ in 0..5 {
            call!(queue.enqueue(Visit)).unwrap();
        }
        assert_eq!(site.await_notes("", 1), ["5 visits"]);
    });
}

#[test]
fn a_schedule_fires_and_a_paused_kind_waits() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        assert!(call!(queue.pause_kind("mail")).unwrap());
        let schedule = Schedule::every("tick", Duration::from_secs(1)).unwrap().of(Mail(1));
        call!(queue.set_schedule(&schedule)).unwrap();
        until("it fires", || !call!(queue.jobs(JobFilter::new().kind("mail"))).unwrap().jobs.is_empty());
        assert_eq!(site.notes("mail"), [""; 0]);
        assert!(call!(queue.resume_kind("mail")).unwrap());
        site.await_notes("mail 1", 2);
        assert!(call!(queue.remove_schedule("tick")).unwrap());
    });
}

#[test]
fn a_workflow_has_steps_signals_children_and_sleeps_and_each_effect_once() {
    both(|site| {
        let (queue, _worker) = (site.queue("producer"), site.work());
        let order = call!(queue.enqueue(Order(7))).unwrap().id;
        for signal in ["paid", "arrived"] {
            site.await_wait(order, signal);
            assert_eq!(call!(queue.signal(order, signal, &true)).unwrap(), SignalOutcome::Sent);
        }
        site.await_status(order, JobStatus::Completed);
        assert_eq!(site.job(order).failure_count, 0);
        assert_eq!(site.effects(), "charge 7, close 7");
        assert_eq!(site.notes(""), ["ship 7", "mail 7", "mail 7"]);
        assert_eq!(call!(queue.timeline(order, None)).unwrap().children.total, 2);
        let progress = format!("SELECT progress_done || ' of ' || progress_total FROM jobs WHERE id = {order}");
        assert_eq!(site.value(&progress), "2 of 2");
    });
}

#[test]
fn a_series_of_signals_goes_on_with_the_successors_of_its_job() {
    both(|site| {
        let (queue, _worker) = (site.queue("producer"), site.work());
        call!(queue.enqueue(Submit::new(Chat(1)).once_until_ended(1))).unwrap();
        for message in [1, 2, 2, 3, 4, 5, 6, 7] {
            let id = message.to_string();
            call!(queue.push_signal(Recipient::key::<Chat>(1), "message", &message, Some(&id))).unwrap();
        }
        assert_eq!(site.await_notes("chat", 7), (1..=7).map(|nth| format!("chat 1: {nth}")).collect::<Vec<_>>());
    });
}

#[test]
fn a_signal_starts_a_chain_whose_first_id_cancels_it() {
    both(|site| {
        let queue = site.queue("producer");
        for message in 1..=7 {
            call!(queue.push_or_start(Submit::new(Chat(1)).once_until_ended(1), "message", &message, None)).unwrap();
        }
        let first = call!(queue.job_by_key::<Chat>(1)).unwrap().unwrap().id;
        let _worker = site.work();
        site.await_notes("chat", 7);
        let current = call!(queue.current_job(first)).unwrap().unwrap().id;
        assert_ne!(current, first);
        call!(queue.cancel(first)).unwrap();
        site.await_status(current, JobStatus::Cancelled);
        assert_eq!(call!(queue.retry_all(JobFilter::new().status(JobStatus::Cancelled))).unwrap().requeued, 1);
    });
}

#[test]
fn a_cancel_reaches_the_children() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        call!(queue.pause_kind("mail")).unwrap();
        let order = call!(queue.enqueue(Order(7))).unwrap().id;
        for signal in ["paid", "arrived"] {
            call!(queue.signal(order, signal, &true)).unwrap();
        }
        let children = eventually("it has children", || {
            Some(call!(queue.jobs(JobFilter::new().parent(order))).unwrap().jobs).filter(|jobs| jobs.len() == 2)
        });
        assert_ne!(call!(queue.cancel(order)).unwrap(), CancelOutcome::NotFound);
        for child in children {
            site.await_status(child.id, JobStatus::Cancelled);
        }
    });
}

#[test]
fn output_statistics_and_the_doctor_describe_a_job_until_it_is_cleaned_up() {
    both(|site| {
        let (operator, reader, worker) = (site.queue("operator"), site.queue("reader"), site.work());
        let id = call!(operator.enqueue(Mail(4_711))).unwrap().id;
        site.await_status(id, JobStatus::Completed);
        let output = call!(reader.recent_output(id, 10)).unwrap();
        assert!(output.iter().any(|update| matches!(update, Update::Item(_))), "{output:?}");
        assert_eq!(call!(reader.live_workers()).unwrap().len(), 1);
        assert_eq!(call!(reader.search(venturi::Search::new("4711"))).unwrap().jobs[0].id, id);
        assert_eq!(call!(reader.stats()).unwrap().kinds["mail"].finished_last_minute, 1);
        assert_eq!(site.errors_of_doctor(), [""; 0]);
        // A worker reports its numbers at the latest when it stops.
        drop(worker);
        assert_eq!(call!(reader.throughput()).unwrap().iter().map(|it| it.completed).sum::<u64>(), 1);
        assert!(call!(reader.timings()).unwrap().iter().any(|it| it.kind == "mail"));
        assert_eq!(call!(operator.cleanup(Cleanup::new().completed(Duration::ZERO))).unwrap().total(), 1);
    });
}

#[test]
fn an_erasure_removes_one_lane() {
    both(|site| {
        let (queue, _worker) = (site.queue("operator"), site.work());
        let orders = call!(queue.enqueue_many([Order(7), Order(8)])).unwrap();
        call!(queue.enqueue(Posting { account: 7, cents: 1 })).unwrap();
        orders.iter().for_each(|order| site.await_wait(order.id, "paid"));
        let erased = call!(queue.erase_lane(7)).unwrap();
        assert!(erased.is_complete(), "{erased:?}");
        let left: Vec<_> = call!(queue.jobs(JobFilter::new())).unwrap().jobs.iter().map(|job| job.id).collect();
        assert_eq!(left, [orders[1].id]);
    });
}

#[test]
fn an_operator_changes_a_pending_job_and_ends_no_lease_of_a_live_worker() {
    both(|site| {
        let queue = site.queue("operator");
        let id = call!(queue.enqueue(Mail(1))).unwrap().id;
        assert_eq!(call!(queue.set_priority_all(JobFilter::new(), Priority::High)).unwrap().changed, 1);
        assert_eq!(call!(queue.postpone(id, Duration::from_millis(500))).unwrap(), venturi::ChangeOutcome::Changed);
        let _worker = site.work_with(HOUR);
        site.await_status(id, JobStatus::Completed);
        let worker = site.job(id).claimed_by.unwrap();
        assert_eq!(call!(queue.end_leases(&worker)).unwrap_err().kind(), venturi::ErrorKind::Conflict);
        assert_eq!(call!(queue.end_leases("nobody")).unwrap().ended, 0);
    });
}
