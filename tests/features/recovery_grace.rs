//! `recover_stale` gives live workers the time to renew their leases.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::thread;
use std::time::{Duration, Instant};

use super::site::{Site, ask, on_both};

fn claim_before_an_outage(site: &Site<()>) {
    site.sql(
        "INSERT INTO live (kind, payload, state, run_count, claimed_by, claim_expires_at)
         VALUES ('charge', '1', 2, 1, 'ada', now() - interval '10 minutes')",
    );
}

#[test]
fn a_recovery_by_hand_leaves_the_job_of_a_worker_that_renews_after_an_outage() {
    on_both(|site: &Site<()>| {
        claim_before_an_outage(site);
        let (queue, futures) = (site.queue.clone(), site.futures.clone());
        let recovery = thread::spawn(move || match futures {
            Some(queue) => futures_lite::future::block_on(queue.recover_stale()),
            None => queue.recover_stale(),
        });
        // The worker needs a moment to reconnect.
        thread::sleep(Duration::from_millis(500));
        site.sql("UPDATE live SET claim_expires_at = 'infinity' WHERE state = 2");
        assert_eq!(recovery.join().unwrap().unwrap().repended, 0);
        assert_eq!(site.value::<i64>("SELECT count(*) FROM live WHERE state = 2"), 1);
    });
}

#[test]
fn a_recovery_by_hand_takes_the_job_when_the_grace_is_over() {
    on_both(|site: &Site<()>| {
        claim_before_an_outage(site);
        let (start, grace) = (Instant::now(), Duration::from_millis(300));
        assert_eq!(ask!(site, recover_stale_after(grace)).unwrap().repended, 1);
        assert!(start.elapsed() >= grace);
    });
}
