//! Programs of schema 42 go on storing other things than once keys in `once`. These count after the upgrade.
//!
//! `databases.rs` has the IDs of signals, which are among the rows of the release.

use futures_lite::future::block_on;
use venturi::blocking::Queue;
use venturi::{JobFilter, JobId, r#async, use_form_token};

use super::frozen::Frozen;

fn upgraded() -> Frozen {
    let frozen = Frozen::of(42);
    frozen.migrate();
    frozen
}

const OTHER_ROWS: &str = "SELECT kind, key FROM frozen_schema.once WHERE ascii(key) = 1";

#[test]
fn a_form_that_an_older_dashboard_has_got_is_not_taken_again() {
    let mut frozen = upgraded();
    frozen
        .run_as("operator", "INSERT INTO frozen_schema.once VALUES ('', chr(1) || 'a', 0, now() + interval '7 days')");
    let before = frozen.rows(OTHER_ROWS);
    let queue = r#async::Queue::lazy(&frozen.database("operator"));
    let first_uses = [0xa, 0xb, 0xb].map(|token| block_on(use_form_token(&queue, token)).expect("an answer"));
    assert_eq!(first_uses, [false, true, false]);
    assert_eq!(frozen.rows(OTHER_ROWS), before);
}

#[test]
fn no_bulk_retry_brings_back_a_job_after_an_older_queue_has_brought_back_a_newer_one() {
    let mut frozen = upgraded();
    frozen.run(
        "SET search_path = frozen_schema;
         INSERT INTO finished (id, kind, dedup_key, payload, created_at, visible_at, run_count, failure_count, priority,
                               status, outcome, claimed_by)
         VALUES (1001, 'sync', 'older', '1', now() - interval '2 h', now(), 1, 1, 1, 4, 4, 'w'),
                (1002, 'sync', 'newer', '1', now(), now(), 1, 1, 1, 4, 4, 'w');
         SELECT setval('job_id', 2000)",
    );
    // Its jobs had tasks of an hour ago, and have completed since.
    frozen.run_as(
        "producer",
        "INSERT INTO frozen_schema.once (kind, key, job_id, expires_at)
         SELECT 'sync', chr(1) || key, 1500, now() + interval '17519 hours' FROM unnest('{older,newer}'::text[]) key",
    );
    let before = frozen.rows(OTHER_ROWS);
    let retried =
        Queue::lazy(&frozen.database("producer")).retry_all(JobFilter::new().kind("sync")).expect("an answer");
    assert_eq!((retried.requeued, retried.conflicts), (1, 1));
    let markers = frozen.rows("SELECT dedup_key, job_id FROM frozen_schema.requeue_marker");
    assert_eq!(Vec::from_iter(markers), ["(newer,1002)"]);
    assert_eq!(frozen.rows(OTHER_ROWS), before);
}

#[test]
fn a_marker_is_not_the_once_key_of_its_job() {
    let mut frozen = upgraded();
    frozen.run("INSERT INTO frozen_schema.once SELECT kind, chr(1) || id, id, 'infinity' FROM frozen_schema.live");
    assert!(frozen.rows("SELECT id FROM frozen_schema.jobs WHERE ascii(once_key) = 1").is_empty());
}

/// A handover that has waited for the upgrade goes on with its old body.
#[test]
fn a_discarded_job_leads_to_the_successor_that_an_older_handover_has_noted() {
    let mut frozen = upgraded();
    frozen.run("INSERT INTO frozen_schema.once VALUES ('', chr(1) || 'after 0', 27, now() + interval '1 day')");
    let current = Queue::lazy(&frozen.database("producer")).current_job(JobId::from(0)).expect("an answer");
    assert_eq!(current.map(|job| job.id), Some(JobId::from(27)));
}
