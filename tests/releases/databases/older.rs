//! What only the upgrades from older releases than the last have to do.

use super::*;

#[test]
fn the_first_id_of_an_old_chain_outlasts_retention() {
    let (first, current) = (venturi::JobId::from(24), venturi::JobId::from(27));
    for has_chain_rows in [true, false] {
        let mut frozen = Frozen::of(42);
        frozen.migrate();
        let producer = Queue::lazy(&frozen.database("producer"));
        let id = if has_chain_rows {
            producer.cleanup(Cleanup::new().completed(Duration::ZERO)).expect("an answer");
            first
        } else {
            // As if the upgrade had ended its walk before this chain. The oldest job that is left still leads on.
            frozen.run("DELETE FROM frozen_schema.chain_link");
            25.into()
        };
        assert_eq!(producer.current_job(id).expect("an answer").map(|job| job.id), Some(current));
        frozen.run_as("caller", &format!("SELECT frozen_schema.push_signal({id}, 'other', '1')"));
        assert_eq!(producer.unread_signals(current).expect("an answer").len(), 1);
        assert_eq!(producer.cancel(id).expect("an answer"), venturi::CancelOutcome::Cancelled);
    }
}

const MINUTE: Duration = Duration::from_secs(60);

/// Runs all that is due, and returns what the orders have done.
fn work_on_orders(frozen: &Frozen) -> Vec<String> {
    let mut effects = work(frozen, false);
    effects.retain(|effect| effect.contains("charge"));
    effects.sort();
    effects
}

fn orders() -> JobFilter {
    JobFilter::new().kind("order")
}

/// The orders have waited for half an hour. Their sleeps and the last child take an hour, and the timeout is 1,000 hours.
#[track_caller]
fn assert_orders_end_on_time(frozen: &Frozen, is_child_cancelled: bool) {
    let after = |time| {
        frozen.schema.advance(time).expect("time passes");
        work_on_orders(frozen)
    };
    let mut woken = vec!["EarlySignal: charged before true, got early", "Sleep: charged before true, got nothing"];
    let mut at_once = Vec::new();
    if is_child_cancelled {
        at_once.push("Children: charged before true, got [Completed, Cancelled]");
    } else {
        woken.insert(0, "Children: charged before true, got [Completed, Completed]");
    }
    assert_eq!(work_on_orders(frozen), at_once);
    assert_eq!(after(20 * MINUTE), [""; 0]);
    assert_eq!(after(11 * MINUTE), woken);
    assert_eq!(after(998 * HOUR + 49 * MINUTE), [""; 0]);
    assert_eq!(after(11 * MINUTE), ["Signal: charged before true, got "]);
}

/// A migrated database whose orders have waited for half an hour.
fn with_old_waits() -> (Frozen, Queue) {
    let frozen = Frozen::of(10);
    frozen.migrate();
    frozen.schema.advance(30 * MINUTE).expect("time passes");
    let operator = Queue::lazy(&frozen.database("operator"));
    (frozen, operator)
}

#[test]
fn old_waits_are_named_and_outlast_run_now_all() {
    let (frozen, operator) = with_old_waits();
    assert_eq!(operator.run_now_all(orders()).expect("an answer").ready, 0);
    let jobs = operator.jobs(orders()).expect("jobs").jobs;
    let waits: Vec<_> = jobs.iter().flat_map(JobInfo::waits).map(|(what, name)| (what.as_str(), name)).collect();
    assert_eq!(waits, [("sleep", "delivery"), ("children", "parts"), ("signal", "approval"), ("sleep", "delivery")]);
    assert!(jobs.iter().map(|job| job.due_time().is_some()).eq([true, false, false, true]), "{jobs:?}");
    assert_orders_end_on_time(&frozen, false);
}

#[test]
fn old_waits_outlast_a_cancel_and_a_requeue() {
    let (frozen, operator) = with_old_waits();
    operator.cancel_all(orders()).expect("they are cancelled");
    assert_eq!(operator.requeue_all(orders().status(JobStatus::Cancelled)).expect("an answer").requeued, 4);
    assert_orders_end_on_time(&frozen, true);
}

#[test]
fn waits_that_the_release_has_cancelled_or_requeued_keep_their_ends() {
    let cancel = "WITH gone AS (DELETE FROM live WHERE kind = 'order' RETURNING *)
        INSERT INTO finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, payload)
        SELECT id, created_at, visible_at, run_count, 0, priority, 5, 5, kind, payload FROM gone";
    let requeue = "WITH back AS (UPDATE live SET state = 0, visible_at = now() WHERE kind = 'order' RETURNING *)
        INSERT INTO journal (job_id, run_no, event) SELECT id, run_count, event FROM back, unnest('{5,11}'::int[]) event";
    for change in [cancel, requeue] {
        let mut frozen = Frozen::of(10);
        frozen.run(&format!("SET search_path = frozen_schema; {change}"));
        frozen.migrate();
        frozen.schema.advance(30 * MINUTE).expect("time passes");
        let operator = Queue::lazy(&frozen.database("operator"));
        operator.requeue_all(orders().status(JobStatus::Cancelled)).expect("they are requeued");
        assert_orders_end_on_time(&frozen, false);
    }
}

#[test]
fn a_signal_whose_old_sender_died_before_the_wake_is_noticed_at_once() {
    let signal = "INSERT INTO frozen_schema.journal (job_id, run_no, event, note, attachment)
        SELECT id, 1, 14, 'approval', '\"yes\"' FROM frozen_schema.live WHERE payload::text = '\"Signal\"'";
    let mut frozen = Frozen::of(10);
    frozen.run_as("producer", signal);
    frozen.migrate();
    assert_eq!(work_on_orders(&frozen), ["Signal: charged before true, got yes"]);
    assert!(frozen.rows("TABLE frozen_schema.wake").is_empty());
}

#[test]
fn an_unused_column_stays_if_a_view_of_the_user_has_it() {
    let mut frozen = Frozen::of(42);
    frozen.run_as("owner", "CREATE VIEW frozen_schema.own_limits AS SELECT * FROM frozen_schema.limits");
    frozen.run_as("owner", "CREATE VIEW frozen_schema.own_schedules AS SELECT * FROM frozen_schema.schedule");
    let before = frozen.rows("TABLE frozen_schema.own_limits");
    frozen.migrate();
    frozen.drop_leftovers();
    assert_eq!(frozen.rows("TABLE frozen_schema.own_schedules").len(), 1);
    assert_same(&frozen.rows("TABLE frozen_schema.own_limits"), &before, 42);
    let findings = Queue::lazy(&frozen.database("reader")).doctor().expect("findings");
    let of_schema = Vec::from_iter(findings.iter().filter(|it| it.code.starts_with("schema")));
    assert!(matches!(of_schema[..], [it] if it.severity == venturi::Severity::Note), "{findings:?}");
    assert!(!work(&frozen, false).is_empty());
}

/// An application that owns its tables has no grants that a migration could copy.
#[test]
fn what_another_role_adds_belongs_to_the_owner_of_the_tables() {
    let owners = "SELECT DISTINCT coalesce(c.relowner, p.proowner, t.typowner)::regrole FROM pg_depend d
        LEFT JOIN pg_class c ON c.oid = d.objid LEFT JOIN pg_proc p ON p.oid = d.objid LEFT JOIN pg_type t ON t.oid = d.objid
        WHERE d.refobjid = 'frozen_schema'::regnamespace";
    for (version, role) in [(4, "NONE"), (10, "frozen_schema_guest"), (10, "NONE")] {
        let mut frozen = Frozen::of(version);
        frozen.run("GRANT frozen_schema_owner TO frozen_schema_guest");
        let script = frozen.database("owner").migration_script(version).expect("a script");
        frozen.run(&format!("SET ROLE {role}; CREATE TABLE frozen_schema.own_table ()"));
        if role == "NONE" {
            frozen.run(&script);
        } else {
            blocking::migrate(&frozen.database("guest")).expect("a member may migrate");
        }
        let own = frozen.rows(
            "SELECT relowner = current_user::regrole FROM pg_class WHERE oid = 'frozen_schema.own_table'::regclass",
        );
        assert_eq!(Vec::from_iter(own), ["(t)"]);
        frozen.run("DROP TABLE frozen_schema.own_table; RESET ROLE");
        assert_eq!(Vec::from_iter(frozen.rows(owners)), ["(frozen_schema_owner)"], "from {version}");
        frozen.run_as("owner", "SELECT frozen_schema.enqueue('mail', lane => 'x'); TABLE frozen_schema.turn");
        assert!(!work(&frozen, false).is_empty());
    }
}

/// Triggers with the privileges of their owner need all tables and functions.
#[test]
fn nothing_is_given_to_an_owner_that_lacks_a_part_of_the_schema() {
    for part in ["TABLE frozen_schema.limits", "TABLE frozen_schema.live", "FUNCTION frozen_schema.current_trace"] {
        let mut frozen = Frozen::of(10);
        frozen.run(&format!("ALTER {part} OWNER TO CURRENT_USER"));
        frozen.run(&frozen.database("owner").migration_script(10).expect("a script"));
        let owners = "SELECT DISTINCT proowner = current_user::regrole FROM pg_proc
            WHERE pronamespace = 'frozen_schema'::regnamespace AND proname = 'rules_changed'";
        assert_eq!(Vec::from_iter(frozen.rows(owners)), ["(t)"], "{part}");
        frozen.run_as("operator", "INSERT INTO frozen_schema.limits (kind, per_lane) VALUES ('mail', 1)");
        frozen.run_as("owner", "DELETE FROM frozen_schema.turn");
    }
}

#[test]
fn a_function_with_one_of_our_names_gives_its_owner_no_privilege() {
    let mut frozen = Frozen::of(10);
    frozen.run("CREATE FUNCTION frozen_schema.signal() RETURNS int RETURN 1");
    frozen.run("ALTER FUNCTION frozen_schema.signal() OWNER TO frozen_schema_guest");
    frozen.run(&frozen.database("owner").migration_script(10).expect("a script"));
    assert!(!frozen.rows(PRIVILEGES).iter().any(|it| it.contains("guest")));
    frozen.run_as("owner", "DELETE FROM frozen_schema.turn");
}

#[test]
fn an_owner_that_may_not_create_gets_all_privileges_on_what_another_role_adds() {
    let mut frozen = Frozen::of(10);
    frozen.run(
        "GRANT frozen_schema_owner TO frozen_schema_guest; GRANT CREATE ON SCHEMA frozen_schema TO frozen_schema_guest;
         REVOKE CREATE ON SCHEMA frozen_schema FROM frozen_schema_owner",
    );
    blocking::migrate(&frozen.database("guest")).expect("a member may migrate");
    frozen.run_as("owner", "SELECT frozen_schema.enqueue('mail', lane => 'x'); DELETE FROM frozen_schema.turn");
}

#[test]
fn views_keep_the_options_that_an_operator_has_set() {
    for version in [4, 10] {
        let mut frozen = Frozen::of(version);
        frozen.run("ALTER VIEW frozen_schema.jobs SET (security_barrier)");
        frozen.migrate();
        let options = frozen.rows("SELECT reloptions FROM pg_class WHERE oid = 'frozen_schema.jobs'::regclass");
        assert_eq!(Vec::from_iter(options), ["({security_barrier=true})"], "from {version}");
    }
}

#[test]
fn a_shared_lane_keeps_the_rate_of_its_own_kind_beside_a_longer_one() {
    let mut frozen = Frozen::of(10);
    // Each lane has just started a job.
    frozen.run(
        "SET search_path = frozen_schema;
         INSERT INTO limits (kind, lane_starts, lane_period) VALUES ('mail', 10, 36000), ('rare', 1, 864000), ('many', 99999, 86400);
         INSERT INTO lane (kind, lane, next_start)
         VALUES ('', '/waits/1', now() + '1 h'), ('', '/ended/1', now() + '1 h'), ('', '/rare/1', now() + '10 days');
         INSERT INTO finished (id, kind, lane, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
         VALUES (-1, 'mail', '/ended/1', now(), now(), 1, 0, 1, 3, 3, 'old'), (-2, 'many', '/waits/1', now(), now(), 1, 0, 1, 3, 3, 'old');
         SELECT enqueue('mail', lane => '/waits/1'), enqueue('rare', lane => '/rare/1')",
    );
    frozen.migrate();
    let waits = frozen.rows(
        "SELECT lane, round(extract(epoch FROM waits_until - now()) / 3600) FROM frozen_schema.jobs
         WHERE lane ^@ '/' AND status = 'pending'",
    );
    assert_eq!(Vec::from_iter(waits), ["(/rare/1,240)", "(/waits/1,1)"]);
    let histories =
        frozen.rows("SELECT DISTINCT memory, debt, starts FROM frozen_schema.rate_state WHERE lane ~ 'waits|ended'");
    assert_eq!(histories.len(), 1, "{histories:?}");
}

#[test]
fn a_role_with_only_the_view_and_the_short_enqueue_keyed_of_schema_4_keep_working() {
    let mut frozen = Frozen::of(4);
    frozen.run("GRANT USAGE ON SCHEMA frozen_schema TO PUBLIC; GRANT SELECT ON frozen_schema.jobs TO PUBLIC");
    frozen.migrate();
    frozen.run_as("guest", "SELECT * FROM frozen_schema.jobs");
    let call = "SELECT answer FROM frozen_schema.enqueue_keyed('a', '1', 1, 0, NULL, 'k', 'keep', '*', NULL, NULL, true, true)";
    assert_eq!(Vec::from_iter(frozen.rows(call)), ["(inserted)"]);
    let bound = call.replace("enqueue_keyed", "enqueue_keyed_4").replace("true)", "true, NULL)");
    assert_eq!(Vec::from_iter(frozen.rows(&bound)), ["(kept)"]);
}
