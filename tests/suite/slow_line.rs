//! Tests a connection that is too slow to carry a whole call in the time of one statement.

use venturi::JobFilter;

use crate::harness::fixture::Fixture;
use crate::harness::front::Front;
use crate::harness::probe::{Kind, job};
use crate::harness::stage::Stage;

/// In bytes a second. All jobs together take longer than a statement may.
const SPEED: u64 = 500_000;
const JOBS: usize = 8;

pub(crate) fn many_large_jobs_get_through_a_slow_line_and_back(front: &dyn Front) {
    let stage = Stage::new(front);
    let fixture: &Fixture = &stage.fixture;
    let proxy = fixture.proxy();
    proxy.slow_down(SPEED);
    let queue = front.connect(&fixture.database_through(&proxy)).expect("connecting");
    let jobs = (0..JOBS).map(|nth| job(nth.to_string()).with_filler(900_000)).collect();
    let stored = queue.enqueue_many(Kind::Plain, jobs).expect("enqueueing");
    assert_eq!((stored.len(), fixture.number("SELECT count(*) FROM live")), (JOBS, JOBS as i64));
    let page = queue.jobs(JobFilter::new()).expect("reading");
    assert!(page.jobs.iter().all(|job| job.payload_json().is_some_and(|text| text.len() > 900_000)));
    assert_eq!((page.jobs.len(), page.next.is_none()), (JOBS, true));
}
