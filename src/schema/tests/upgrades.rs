//! What the upgrade from the last release does with rows that its record lacks.

use crate::sql::tests::*;

fn texts_of(db: &mut Db, sql: &str) -> Vec<String> {
    db.rows(sql).iter().map(|row| row.get(0)).collect()
}

/// Each kind has a dead job in a lane. The code of `stops` and `hidden` has asked to stop, but an
/// override has hidden that for `hidden`. For `by_hand`, an operator has asked.
const DEAD_IN_LANES: &str = "
    INSERT INTO {schema}.limits (kind, declared, ordered, stops, in_all)
    VALUES ('ordered', true, true, false, NULL), ('stops', true, true, true, NULL),
           ('hidden', true, true, true, NULL), ('hidden', false, false, false, 40),
           ('by_hand', false, true, true, NULL), ('ordered_by_hand', false, true, false, NULL);
    INSERT INTO {schema}.finished (id, kind, lane, created_at, visible_at, run_count, failure_count, priority, status,
                                   outcome, claimed_by)
    SELECT row_number() OVER (), kind, 'acme', now(), now(), 1, 1, 1, 4, 4, 'w'
    FROM unnest('{ordered,stops,hidden,by_hand,ordered_by_hand}'::text[]) kind";

#[test]
fn a_job_that_was_dead_before_the_upgrade_stops_only_a_lane_that_it_had_stopped() {
    test_support::not_on_citus!("it sends several commands at once");
    let mut db = Db::of_release(50);
    // In schema 50, a trigger would take these rows for the writes of a worker of schema 10.
    db.run(&format!("SET session_replication_role = replica; {DEAD_IN_LANES}; RESET session_replication_role"));
    migrate(&mut db.client, &db.schema).unwrap();
    db.run(
        "SET search_path = {schema};
         INSERT INTO worker (name, version, kinds, expires_at) VALUES ('new', '2', '{ordered,stops}', 'infinity');
         INSERT INTO declaration (kind, worker, names, ordered, stops, per_lane)
         VALUES ('ordered', 'new', '{ordered}', true, true, NULL), ('stops', 'new', '{stops}', true, true, 1);
         SELECT apply_declarations('{ordered,stops}')",
    );
    let stopped = "SELECT kind FROM finished WHERE stops_lane(kind, lane, finished_at) ORDER BY 1";
    assert_eq!(texts_of(&mut db, stopped), ["by_hand", "stops"]);
    db.run("UPDATE finished SET finished_at = now()");
    assert_eq!(texts_of(&mut db, stopped).len(), 5, "a later death stops each of these lanes");
}
