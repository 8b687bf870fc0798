//! A job erases a customer, as in `docs/operate/erasing.md`.

use futures_lite::future::block_on;
use venturi::{JobStatus, blocking};

use super::site::{Does, Site, import, on_both};

include!("close_account/example.rs");

fn close(site: &Site, task: Submit<'_, CloseAccount>) -> venturi::JobInfo {
    let (job, database) = (site.queue.enqueue(task).unwrap().id, site.schema.database());
    let queue = Queue::lazy(&database);
    if site.futures.is_some() {
        let worker = Worker::builder(queue).database(database).register_fn(close_account);
        block_on(worker.build().unwrap().drain_leaving(&["import"])).unwrap();
    } else {
        let on_thread = |task: CloseAccount, queue: &Queue| block_on(close_account(task, queue));
        let worker = blocking::Worker::builder(queue).database(database).register_fn(on_thread);
        worker.build().unwrap().drain_leaving(&["import"]).unwrap();
    }
    site.job(job)
}

#[test]
fn the_job_of_the_manual_erases_a_customer_and_fails_while_something_is_left() {
    assert!(include_str!("../../../docs/operate/erasing.md").contains(include_str!("close_account/example.rs")));
    on_both(|site| {
        let job = site.enqueue("customer-42", import("a", Does::Passes));
        let close = || close(site, Submit::new(CloseAccount { customer: 42 }));
        assert_eq!(close().status, JobStatus::Completed);
        assert!(site.find(job).is_none());
        assert_eq!(close().note.unwrap(), "nothing was found in the queue");
        site.enqueue("/shop/customer-42", import("a", Does::Passes));
        let failed = close();
        assert!(failed.status == JobStatus::Pending && failed.note.unwrap().contains("/shop/customer-42"));
    });
}

#[test]
fn a_job_that_would_erase_itself_gets_an_error_and_changes_nothing() {
    on_both(|site| {
        let job = site.enqueue("customer-42", import("a", Does::Passes));
        let refused = close(site, Submit::new(CloseAccount { customer: 42 }).lane("customer-42"));
        assert_ne!(refused.status, JobStatus::Cancelled);
        assert!(refused.note.unwrap().contains("would cancel itself"));
        assert_eq!(site.job(job).status, JobStatus::Pending);
        assert!(site.queue.cooldowns().unwrap().is_empty());
    });
}
