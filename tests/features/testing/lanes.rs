//! Lanes and limits after time has passed.

use super::*;

const REMIND: &str = r#"SELECT enqueue('remind', '{"guest": "Ada"}', lane => 'x')"#;
const NONE: [i64; 0] = [];

#[test]
fn a_claimed_job_still_fills_its_lane() {
    let claim = "UPDATE live SET state = 2, run_count = 1, claimed_by = 'gone', claimed_at = now(),
        claim_expires_at = now() + interval '2 h' WHERE id = 1";
    with_each(|schema, front| {
        let limit = "INSERT INTO limits (kind, per_lane) VALUES ('remind', 1)";
        connect(schema).batch_execute(&format!("{limit}; {REMIND}; {REMIND}; {claim}")).unwrap();
        assert_eq!(drain(front), NONE);
        schema.advance(HOUR).unwrap();
        assert_eq!(drain(front), NONE);
        schema.advance(2 * HOUR).unwrap();
        assert_eq!(drain(front), [2], "the lease has expired, and the first job waits for its retry");
    });
}

#[test]
fn a_delayed_job_that_is_locked_keeps_its_position() {
    let delay = "UPDATE live SET state = 1, visible_at = now() + id * interval '1 min'";
    with_each(|schema, front| {
        let mut holder = connect(schema);
        holder.batch_execute(&format!("INSERT INTO limits (kind, ordered) VALUES ('remind', true); {REMIND}")).unwrap();
        assert_eq!(drain(front), [1]);
        holder.batch_execute(&format!("{REMIND}; {REMIND}; {delay}")).unwrap();
        schema.advance(HOUR).unwrap();
        holder.batch_execute("BEGIN; SELECT FROM live WHERE id = 2 FOR UPDATE").unwrap();
        assert_eq!(locks::drain_beside(schema, front, holder, "SELECT FROM turn WHERE misses > 2", ""), [2, 3]);
    });
}

#[test]
fn a_rate_allows_the_next_start() {
    for of in ["lane", "kind"] {
        with_each(|schema, front| {
            let limit = format!(
                "INSERT INTO limits (kind, {of}_starts, {of}_period, {of}_burst) VALUES ('remind', 1, 3600, 1)"
            );
            connect(schema).batch_execute(&format!("{limit}; {REMIND}; {REMIND}; {REMIND}")).unwrap();
            for expected in [&[1][..], &[], &[2], &[], &[3]] {
                assert_eq!(drain(front), expected, "{of}");
                schema.advance(HOUR / 2).unwrap();
            }
        });
    }
}

#[test]
fn a_dead_job_still_stops_a_lane_that_was_resumed_before() {
    let resumed = "INSERT INTO limits (kind, ordered, stops) VALUES ('remind', true, true);
        INSERT INTO lane (kind, lane, released_at) VALUES ('remind', 'x', now());
        INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, status, outcome, claimed_by, kind, lane)
        VALUES (0, now(), now(), now() + interval '1 ms', 1, 1, 1, 4, 4, 'w', 'remind', 'x')";
    with_each(|schema, front| {
        connect(schema).batch_execute(&format!("{resumed}; {REMIND}")).unwrap();
        assert_eq!(drain(front), NONE);
        schema.advance(HOUR).unwrap();
        assert_eq!(drain(front), NONE);
        connect(schema).batch_execute("DELETE FROM finished").unwrap();
        assert_eq!(drain(front), [1]);
    });
}
