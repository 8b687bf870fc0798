//! Upgrades from the versions between the releases, whose schemas are built from the migrations.

use crate::schema::inventory::tests::{listed, whole};
use crate::sql::tests::*;

/// A ready, a delayed, a running and a dead job, in the columns of the first version.
const JOBS: &str = "
    INSERT INTO {schema}.live (kind, payload, state) VALUES ('mail', '1', 0), ('mail', '2', 1);
    INSERT INTO {schema}.live (kind, payload, state, run_count, claimed_by, claim_expires_at)
    VALUES ('mail', '3', 2, 2, 'w', now() + interval '1 hour');
    INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note) VALUES (3, 1, 6, 'w', 'no route');
    INSERT INTO {schema}.finished (id, kind, payload, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
    VALUES (nextval(E'{schema_in_text}.job_id'), 'mail', '4', now(), now(), 1, 1, 1, 4, 4, 'w');
    INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('held', now())";

const JOBS_IN_THE_VIEW: [&str; 4] = ["1 pending", "2 pending", "3 claimed no route", "4 dead"];

/// A schema without tables, and the batch that leads to each version.
fn empty_schema() -> (Db, Vec<(i32, String)>) {
    let mut db = Db::without_schema();
    db.client.batch_execute(&migration::bootstrap(&db.schema)).unwrap();
    let steps = migration::MIGRATIONS.iter().map(|step| (step.version, migration::batch(step, &db.schema))).collect();
    (db, steps)
}

fn texts_of(db: &mut Db, sql: &str) -> Vec<String> {
    db.rows(sql).iter().map(|row| row.get(0)).collect()
}

/// Runs the batches of `migrate` in the caller's transaction.
fn upgrade(db: &mut Db, version: i32) {
    let batches = migration::plan(&db.schema, &[(version, 5)], &[]).unwrap();
    db.client.batch_execute(&migration::lock(&db.schema)).unwrap();
    db.client.batch_execute(&batches.concat()).unwrap_or_else(|error| panic!("from {version}: {error:?}"));
}

/// Unlike `Db::ask`, it leaves the transaction open.
fn inventory(db: &mut Db) -> String {
    let (sql, params) = migration::inventory(&db.schema);
    let rows = db.client.query_typed(&sql, &typed(&params)).unwrap();
    listed(&migration::pieces(rows).unwrap())
}

/// One schema grows step by step, and each upgrade is rolled back, which is cheaper than a schema for each version.
#[test]
fn an_upgrade_from_each_version_keeps_the_jobs_and_leads_to_the_inventory() {
    test_support::not_on_citus!("it sends several commands at once");
    let (mut db, mut steps) = empty_schema();
    // Nothing follows the last step.
    steps.pop();
    for (nth, (version, step)) in steps.into_iter().enumerate() {
        db.client.batch_execute(&step).unwrap();
        if nth == 0 {
            db.run(JOBS);
        }
        db.run("BEGIN");
        upgrade(&mut db, version);
        assert_eq!(inventory(&mut db), listed(&whole()), "from {version}");
        let jobs = texts_of(&mut db, "SELECT concat_ws(' ', payload, status, note) FROM {schema}.jobs ORDER BY id");
        assert_eq!(jobs, JOBS_IN_THE_VIEW, "from {version}");
        db.run("ROLLBACK");
    }
}

/// What schema 27 stored after these events: `old` got limits and cooldowns, was renamed to `new`, and was withdrawn.
/// Then the kind's own cooldown and the rules of the lane `undone` were removed under `new`.
const RENAMED_ONCE: &str = "
    INSERT INTO {schema}.kind_state (kind, needs, unmarked, cools_until, shared_cooldown, parted_from, parted_at)
    VALUES ('new', 1, true, NULL, NULL, NULL, NULL),
           ('old', 1, true, 'infinity', 'infinity', '{new,old}', now() - interval '1 s');
    INSERT INTO {schema}.limits (kind, lane, per_lane, changed_at)
    VALUES ('new', 'limited', 0, 'epoch'), ('old', 'limited', 0, 'epoch'), ('old', 'undone', 0, 'epoch');
    INSERT INTO {schema}.lane (kind, lane, next_start, cools_until, shared_cooldown)
    VALUES ('new', 'cool', 'infinity', 'infinity', NULL),
           ('old', 'cool', NULL, 'infinity', 'infinity'), ('old', 'undone', NULL, 'infinity', 'infinity')";

/// The further rows if the kind had the name `mid` in between.
const RENAMED_TWICE: &str = "
    UPDATE {schema}.kind_state SET parted_from = '{mid,old}' WHERE kind = 'old';
    INSERT INTO {schema}.kind_state (kind, needs, unmarked, parted_from, parted_at) VALUES ('mid', 1, true, '{new,mid}', now());
    INSERT INTO {schema}.limits (kind, lane, per_lane, changed_at) VALUES ('mid', 'limited', 0, 'epoch');
    INSERT INTO {schema}.lane (kind, lane, next_start, cools_until, shared_cooldown)
    VALUES ('mid', 'cool', 'infinity', 'infinity', 'infinity')";

/// The further row if a worker runs under the old name again.
const ROLLED_BACK: &str =
    "INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ('w', '1', '{old}', 'infinity')";

/// The lanes of `old` that have a limit or a cooldown. The empty name stands for the kind itself.
const RULES_OF_OLD: &str = "SELECT lane FROM {schema}.limits WHERE kind = 'old'
    UNION SELECT lane FROM {schema}.lane WHERE kind = 'old' AND cools_until > now()
    UNION SELECT '' FROM {schema}.kind_state WHERE kind = 'old' AND cools_until > now() ORDER BY 1";

/// Stores rows as they are. The functions that the triggers called in an earlier version no longer exist.
fn store_without_triggers(db: &mut Db, rows: &str) {
    let tables = ["kind_state", "limits", "lane", "worker"];
    for table in tables {
        db.run(&format!("ALTER TABLE {{schema}}.{table} DISABLE TRIGGER USER"));
    }
    db.run(rows);
    for table in tables {
        db.run(&format!("ALTER TABLE {{schema}}.{table} ENABLE TRIGGER USER"));
    }
}

#[test]
fn a_name_that_schema_27_has_withdrawn_brings_back_nothing_that_was_undone() {
    test_support::not_on_citus!("it sends several commands at once");
    let kept = ["cool", "limited"];
    let all = ["", "cool", "limited", "undone"];
    for (further_rows, expected) in [("", &kept[..]), (RENAMED_TWICE, &kept), (ROLLED_BACK, &all)] {
        let (mut db, steps) = empty_schema();
        for (_, step) in steps.iter().filter(|(version, _)| *version <= 27) {
            db.client.batch_execute(step).unwrap();
        }
        store_without_triggers(&mut db, &format!("{RENAMED_ONCE}; {further_rows}"));
        migrate(&mut db.client, &db.schema).unwrap();
        db.run("SET search_path = pg_catalog, {schema}; SELECT join_names('{old,new}')");
        assert_eq!(texts_of(&mut db, RULES_OF_OLD), expected, "{further_rows}");
    }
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
    let (mut db, steps) = empty_schema();
    steps.iter().filter(|(version, _)| *version <= 50).for_each(|(_, step)| db.client.batch_execute(step).unwrap());
    // The functions of that schema are not installed, so neither may their triggers run.
    db.run("SET session_replication_role = replica");
    db.run(DEAD_IN_LANES);
    db.run("RESET session_replication_role; BEGIN");
    upgrade(&mut db, 50);
    db.run(
        "COMMIT; SET search_path = {schema};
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
