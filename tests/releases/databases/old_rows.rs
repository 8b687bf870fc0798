//! The forms of rows that only older releases have written. An upgrade converts them once.
//!
//! Those releases could run on later schemas, so each later database may have such rows, too.

use venturi::internal::FormChange;

use super::*;

struct OldRows {
    /// The first release whose database can have them.
    since: i32,
    seed: &'static str,
    check: fn(&mut Frozen, &Queue),
}

/// The checks that run a worker come last.
const ALL: [OldRows; 9] = [
    OldRows { since: 42, seed: SIGNAL_IDS, check: a_signal_id_still_deduplicates },
    OldRows { since: 37, seed: REQUEUE_MARKER, check: a_requeue_marker_holds },
    OldRows { since: 42, seed: FORM_TOKEN, check: a_used_form_token_stays_used },
    OldRows { since: 42, seed: SUCCESSORS, check: a_discarded_job_leads_to_its_last_successor },
    OldRows { since: 46, seed: LINKED_SUCCESSOR, check: both_parts_of_a_chain_become_one },
    OldRows { since: 31, seed: STARTS, check: a_rate_goes_on_counting },
    OldRows { since: 10, seed: DECLARED_LIMIT, check: a_limit_holds_without_its_placeholder },
    OldRows { since: 10, seed: READY_WITH_LANES, check: ready_jobs_run_in_their_lanes },
    OldRows { since: 31, seed: STOPPED_SCHEDULE, check: a_schedule_resumes_at_its_time },
];

#[test]
fn each_old_form_of_rows_keeps_its_effect() {
    // Schema 4 has none of these, and the upgrade to 51 converts them all.
    for &version in test_support::size(BTreeSet::from([50]), releases()).range(10..51) {
        let mut frozen = Frozen::of(version);
        let possible = Vec::from_iter(ALL.iter().filter(|rows| rows.since <= version));
        // The seeds have lower IDs.
        frozen.run("SET search_path = frozen_schema; SELECT setval('job_id', 10000)");
        for rows in &possible {
            frozen.run(rows.seed);
        }
        frozen.let_workers_expire();
        frozen.migrate();
        frozen.drop_leftovers();
        assert_eq!(frozen.rows("SELECT kind, key FROM once WHERE ascii(key) = 1"), BTreeSet::new(), "from {version}");
        let operator = Queue::lazy(&frozen.database("operator"));
        for rows in possible {
            (rows.check)(&mut frozen, &operator);
        }
    }
}

/// The ID 78 is of a job that has completed, so it does not bind the next one.
const SIGNAL_IDS: &str = r#"
    INSERT INTO once (kind, key, job_id, expires_at, is_over)
    SELECT 'subscription', chr(1) || chr(1) || encode(sha256(convert_to('plan' || chr(1) || note, 'UTF8')), 'base64'),
      0, now() + '1 day', is_over
    FROM (VALUES ('paid (id "77")', NULL), ('paid (id "78")', true)) sent (note, is_over)"#;

fn a_signal_id_still_deduplicates(_: &mut Frozen, queue: &Queue) {
    let push = |id| queue.push_signal(Recipient::key::<Subscription>("plan"), "paid", &0, Some(id)).expect("an answer");
    assert_eq!(["77", "78"].map(push), [SignalOutcome::NotNeeded, SignalOutcome::Sent]);
}

/// Two dead jobs. The first has had a later one with its key, which is deleted.
const REQUEUE_MARKER: &str = "
    INSERT INTO finished (id, kind, dedup_key, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
    SELECT id, 'sync', 'equal:' || id, now() - interval '1 h', now(), 1, 1, 1, 4, 4, 'w' FROM generate_series(1001, 1002) id;
    INSERT INTO once (kind, key, job_id, expires_at)
    VALUES ('sync', chr(1) || 'equal:1001', 1003, now() + '17520 h'),
           ('sync', chr(1) || 'equal:1002', 1000, now() + '17518 h')";

fn a_requeue_marker_holds(frozen: &mut Frozen, queue: &Queue) {
    queue.retry_all(JobFilter::new().kind("sync").status(JobStatus::Dead)).expect("an answer");
    assert_eq!(Vec::from_iter(frozen.rows("SELECT id FROM live WHERE kind = 'sync'")), ["(1002)"]);
}

const FORM_TOKEN: &str =
    "INSERT INTO once (kind, key, job_id, expires_at) VALUES ('', chr(1) || 'used', 0, now() + '1 day')";

fn a_used_form_token_stays_used(frozen: &mut Frozen, _: &Queue) {
    let queue = r#async::Queue::lazy(&frozen.database("operator"));
    let is_new = |token| block_on(FormChange::new(&queue, token, 1).begin(String::new())).expect("an answer");
    assert_eq!(["used", "new"].map(is_new), [false, true]);
}

const SUCCESSORS: &str = "
    INSERT INTO live (id, kind, payload) VALUES (2003, 'plan', '1');
    INSERT INTO once (kind, key, job_id, expires_at)
    SELECT '', chr(1) || 'after ' || id, id + 1, now() + '1 day' FROM generate_series(2001, 2002) id";

fn current_job(queue: &Queue, id: i64) -> Option<venturi::JobId> {
    queue.current_job(venturi::JobId::from(id)).expect("an answer").map(|job| job.id)
}

fn a_discarded_job_leads_to_its_last_successor(_: &mut Frozen, queue: &Queue) {
    assert_eq!([2001, 2002].map(|id| current_job(queue, id)), [Some(2003.into()); 2]);
}

/// The handover of 3002 has waited for an upgrade, and has then gone on with its old body.
const LINKED_SUCCESSOR: &str = "
    INSERT INTO live (id, kind, payload) VALUES (3004, 'plan', '1');
    INSERT INTO once (kind, key, job_id, expires_at) VALUES ('', chr(1) || 'after 3002', 3003, now() + '1 day');
    INSERT INTO chain_link (job_id, first_id, stored_at, check_at)
    SELECT *, now(), now() + '1 day' FROM unnest('{3001,3002,3003,3004}'::int[], '{3001,3001,3003,3003}'::int[])";

fn both_parts_of_a_chain_become_one(_: &mut Frozen, queue: &Queue) {
    assert_eq!([3001, 3002, 3003].map(|id| current_job(queue, id)), [Some(3004.into()); 3]);
}

const STARTS: &str = "
    INSERT INTO limits (kind, lane_starts, lane_period) VALUES ('mail', 1, 3600);
    INSERT INTO lane (kind, lane, next_start, debt, memory, times, starts)
    VALUES ('mail', 'used', now() + '1 h', 1, 3600, ARRAY[now()], '{1}');
    INSERT INTO live (id, kind, lane, state, payload) VALUES (4001, 'mail', 'used', -1, '1'), (4002, 'mail', 'new', -1, '1')";

fn a_rate_goes_on_counting(frozen: &mut Frozen, _: &Queue) {
    let waiting = frozen.rows("SELECT lane FROM jobs WHERE kind = 'mail' AND waits_until > now() + '50 min'");
    assert_eq!(Vec::from_iter(waiting), ["(used)"]);
}

/// As a worker of schema 10 writes it. In later schemas, a trigger makes a placeholder of it.
const DECLARED_LIMIT: &str = "INSERT INTO limits (kind, declared, in_all) VALUES ('held', true, 1)";

fn a_limit_holds_without_its_placeholder(frozen: &mut Frozen, queue: &Queue) {
    let workers = queue.live_workers().expect("workers");
    assert!(workers.iter().all(|worker| worker.slots.is_some()), "{workers:?}");
    let limits = "SELECT in_all FROM limits WHERE kind = 'held'";
    assert_eq!(Vec::from_iter(frozen.rows(limits)), ["(1)"]);
    assert_eq!(frozen.rows("SELECT worker FROM declaration WHERE kind = 'held'"), BTreeSet::new());
}

const READY_WITH_LANES: &str = "
    INSERT INTO limits (kind, lane, per_lane) VALUES ('chore', 'shut', 0);
    INSERT INTO live (id, kind, lane, state, payload)
    SELECT 5000 + nth, 'chore', lane, 0, json_build_object('name', 'in ' || lane, 'ballast', '')
    FROM unnest('{open,shut}'::text[]) WITH ORDINALITY given (lane, nth)";

fn ready_jobs_run_in_their_lanes(frozen: &mut Frozen, _: &Queue) {
    let mut effects = work_with(frozen, false, Some(rare()));
    effects.retain(|effect| effect.starts_with("in open") || effect.starts_with("in shut"));
    assert_eq!(effects, ["in open: 0 bytes, carry 0"]);
    let limits = frozen.rows("SELECT in_all FROM limits WHERE kind = 'held'");
    assert_eq!(limits, BTreeSet::new(), "the worker has replaced the limit of the placeholder");
}

/// As a worker of schema 10 stops it, if it can't read the times.
const STOPPED_SCHEDULE: &str = "UPDATE schedule SET next_at = 'infinity', problem = 'not valid' WHERE name = 'rare'";

fn a_schedule_resumes_at_its_time(frozen: &mut Frozen, _: &Queue) {
    let jobs_after = |time| {
        frozen.schema.advance(time).expect("time passes");
        work_with(frozen, false, Some(rare())).iter().filter(|effect| effect.starts_with("scheduled")).count()
    };
    assert_eq!([239 * HOUR, 2 * HOUR].map(jobs_after), [0, 1]);
}
