//! Citus passes our statements on to the node of the schema, if they obey these rules. `scripts/test-citus` tries them out.

use super::*;
use crate::schema::migration::MIGRATIONS;

/// Workers listen on the coordinator, and hold their locks there. The others of these only need the catalogues,
/// or call a function that passes its work on.
const FOR_COORDINATOR: [&str; 8] =
    ["check", "interest", "inventory", "listen", "notify", "push_or_start", "signal_inside", "take_turns"];

/// These call a function that does more than to pass them on.
const OWN_FORMS: [(&str, &str); 3] =
    [("enqueue_one", ".deliver_job("), ("notify", ".deliver_news("), ("peers", ".peers_from_coordinator(")];

/// A statement with one of these changes or locks something. The others also work with the rights of a reader.
const WRITES: &[&str] = &[
    "advance_mark(",
    "limit_silence(",
    "set_config('venturi.locked'",
    "want_recipient(",
    "store_steps(",
    "store_children(",
    "wake_briefly(",
    "complete_jobs(",
    "store_step_inside(",
    "insert_jobs(",
    "store_all_keyed(",
    "cancel_chains(",
    "has_open_round(",
    "store_keyed(",
    "reserve_ids(",
    "forget_lane(",
    "set_signal_aside(",
    "insert_job(",
    "watch_busy_kinds(",
    "cancel_jobs(",
    "store_signal(",
    "wake_jobs(",
    "claim_jobs(",
    "propose_job(",
    "INSERT INTO ",
    "UPDATE \"",
    "DELETE FROM ",
    "enqueue_keyed(",
    ".set_limits(",
    "reset_limits(",
    "lift_cooldown(",
    "pg_try_advisory_xact_lock(",
];

const TABLES: &str = "live|payload|finished|journal|kind_state|once|schedule|limits|lane|lane_change|turn|throughput|worker|declaration|policy|wake|busy_kinds|outbox|relay|run_list|rate_state|output|id_range|chain_link|unread_report|wanted_job|wanted_lock|kept_signal_id|requeue_marker|form_token|key_mark|late_dedup|cleanup_position|clock_state|mark|late_key|migration";

#[test]
fn the_coordinator_itself_changes_nothing_and_reads_no_table_but_migration() {
    let db = Db::without_schema();
    let tables = format!("{}.", db.schema.quoted());
    for name in FOR_COORDINATOR {
        let sql = db
            .texts
            .sql(named(name))
            .replace(&format!("{tables}migration"), "")
            .replace(&format!("{tables}send_signal("), "")
            .replace(&format!("{tables}send_or_start("), "");
        assert!(!sql.contains(&tables), "{name}");
    }
}

/// The coordinator has to name the type of each column, and void is none.
#[test]
fn each_statement_returns_columns_that_have_a_type() {
    let mut db = Db::new();
    for text in texts() {
        let prepared = db.client.prepare(&db.texts.sql(text)).unwrap();
        let odd = prepared.columns().iter().find(|it| ["void", "record"].contains(&it.type_().name()));
        assert!(odd.is_none() || FOR_COORDINATOR.contains(&text.name), "{text:?}: {odd:?}");
    }
}

/// On the node, the view's text stands in place of its name.
#[test]
fn each_view_in_a_statement_has_an_alias() {
    let db = Db::without_schema();
    let view = format!("{}.jobs", db.schema.quoted());
    for text in texts() {
        let sql = db.texts.sql(text);
        let mut parts = sql.split(&view);
        assert!(parts.all(|part| part.starts_with("-- ") || part.starts_with(" j")), "{text:?}");
    }
}

/// The copies for the node take each word behind FROM for a table, if one has that name.
#[test]
fn no_function_compares_with_a_variable_that_has_the_name_of_a_table() {
    let names: Vec<String> = Db::new().value(&format!(
        "SELECT ARRAY(SELECT proname::text FROM pg_proc \
         WHERE pronamespace = to_regnamespace(E'{{schema_in_text}}') \
         AND prosrc ~ E'DISTINCT FROM\\\\s+({TABLES})\\\\M')"
    ));
    assert_eq!(names, [""; 0]);
}

#[test]
fn each_function_that_reads_tables_has_a_copy_for_the_node() {
    let mut db = Db::new();
    let readers = format!(
        "SELECT string_agg(DISTINCT p.proname, '|' ORDER BY p.proname) FROM pg_proc p \
         WHERE p.pronamespace = to_regnamespace(E'{{schema_in_text}}') AND p.proname !~ '_(on_node|from_coordinator)$' \
         AND p.prosrc ~ E'\\\\m(FROM|JOIN|INTO|UPDATE)\\\\s+({TABLES})\\\\M'"
    );
    let readers: String = db.value(&readers);
    let copied = include_str!("../../../migrations/functions/citus/copies.sql");
    let left_out = copied.split_once("text[] := '{").unwrap().1.split_once('}').unwrap().0;
    assert!(readers.split('|').all(|reader| left_out.split(',').all(|name| name.trim() != reader)), "{readers}");
}

#[test]
fn a_statement_that_writes_is_passed_on_as_one() {
    let mut db = Db::new();
    let passed_on = |db: &mut Db, name, writes| {
        let prepared = db.client.prepare(&db.texts.sql(named(name))).unwrap();
        let sql = db.texts.for_node(named(name), writes, &prepared).replace(db.schema.as_str(), "s");
        let (before, rest) = sql.split_once("$venturi_sql$").unwrap();
        (before.to_owned(), rest.split_once("$venturi_sql$").unwrap().1.to_owned())
    };
    let (before, after) = passed_on(&mut db, "checkpoint", Checkpoint::WRITES);
    assert_eq!(
        before,
        "WITH a AS (UPDATE \"s\".live l SET carry = l.carry WHERE l.id = -1 RETURNING 1) SELECT r.* FROM (SELECT count(*) FROM a) a, \
         \"s\".run_on_node("
    );
    let given = "VARIADIC ARRAY[$1::text::text, $2::int8::text, $3::int4::text, $4::json::text]::text[]";
    assert_eq!(after, format!(", '(text, int8, int4, json)', {given}) r (\"id\" int8)"));
    assert!(
        passed_on(&mut db, "stale", Stale::WRITES)
            .0
            .starts_with("WITH a AS (SELECT FROM \"s\".live l WHERE l.id = -1) ")
    );
}

#[test]
fn each_text_goes_where_its_sql_says_and_as_a_write_if_it_is_one() {
    let mut db = Db::new();
    let mut wrong = Vec::new();
    for statement in samples() {
        for Command { text, .. } in statement.commands() {
            let sql = db.texts.sql(text);
            let sent = db.texts.for_node(text, statement.writes(), &db.client.prepare(&sql).unwrap());
            let is_right = if let Some((_, function)) = OWN_FORMS.iter().find(|(name, _)| *name == text.name) {
                sent.contains(function) && !sent.contains("_on_node(")
            } else if FOR_COORDINATOR.contains(&text.name) || sql.contains("\nCOPY ") {
                sent == sql
            } else if WRITES.iter().any(|word| sql.contains(word)) {
                sent.starts_with("WITH a AS (UPDATE ")
            } else {
                sent.starts_with("WITH a AS (SELECT ")
            };
            wrong.extend((!is_right).then_some(text));
        }
    }
    assert_eq!(wrong, []);
}

#[test]
fn each_statement_keeps_its_columns_with_the_guard_and_calls_it_before_anything_else() {
    test_support::not_on_citus!("it replaces the guard");
    let mut db = Db::new();
    db.run(
        "CREATE FUNCTION {schema}.stay_home() RETURNS int LANGUAGE plpgsql \
         AS $$ BEGIN RAISE EXCEPTION 'moved' USING ERRCODE = 'VT002'; END $$",
    );
    let columns = |it: &postgres::Statement| Vec::from_iter(it.columns().iter().map(|it| it.name().to_owned()));
    let mut wrong = Vec::new();
    for statement in samples() {
        for Command { text, params, .. } in statement.commands() {
            if db.texts.for_any_server(text).is_some() {
                continue;
            }
            let plain = db.client.prepare(&db.texts.sql(text)).unwrap();
            let params: Vec<_> = params.iter().map(|param| param.as_sql()).collect();
            let ran = db.client.prepare(&db.texts.guarded(text)).and_then(|guarded| {
                wrong.extend((columns(&guarded) != columns(&plain)).then(|| format!("{text:?}: other columns")));
                db.client.query(&guarded, &params)
            });
            if ran.as_ref().err().and_then(|error| error.code()).is_none_or(|code| code.code() != "VT002") {
                wrong.push(format!("{text:?}: {:?}", ran.err().map(|it| it.as_db_error().map(ToString::to_string))));
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

/// Citus has a copy of each function for the node. One that stays has an old result type, or makes calls ambiguous.
#[test]
fn a_migration_that_drops_a_function_also_drops_its_copy_for_the_node() {
    let functions = MIGRATIONS.iter().filter(|migration| migration.version > 10).flat_map(|migration| {
        let dropped = migration.sql.split("DROP FUNCTION ").skip(1).map(|rest| rest.split(['.', '(']).nth(1).unwrap());
        dropped.map(move |name| (migration, name))
    });
    for (migration, name) in
        functions.filter(|(_, name)| !name.ends_with("_on_node") && !name.ends_with("_coordinator"))
    {
        assert!(migration.sql.contains(&format!(".{name}_on_node(")), "{}: {name}", migration.version);
    }
}

/// A single server does not get `take_id`, but it would give the same answers there.
#[test]
fn ids_go_on_in_the_next_range_when_theirs_has_another_source_or_is_used_up() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    const RANGE: i64 = 100_000_000_000;
    let mut db = Db::without_schema();
    migrate(&mut db.client, &db.schema).unwrap();
    assert!(db.value::<bool>("SELECT to_regproc(E'{schema_in_text}.take_id') IS NULL"));
    let for_citus = include_str!("../../../migrations/functions/citus/ids.sql");
    db.run("SET check_function_bodies = off");
    db.run("CREATE FUNCTION {schema}.refuse_beside_clone() RETURNS void LANGUAGE sql AS ''");
    db.run(&for_citus.replace("NOT EXISTS (SELECT FROM {schema}.list_shards())", "false"));
    let take = db.render("SELECT {schema}.take_id()");
    assert!(db.client.query(&take, &[]).unwrap_err().as_db_error().unwrap().message().contains("repair()"));
    db.run("SET search_path = {schema}; SELECT skip_ids(0, 1)");
    assert_eq!([db.value::<i64>(&take), db.value(&take)], [RANGE + 2, RANGE + 3]);
    assert_eq!(db.value::<i64>("SELECT peek_id()::bigint"), RANGE + 4);

    db.run("UPDATE id_range SET source = 'another node'; SELECT setval('journal_id_seq', 1, false)");
    assert_eq!(db.value::<i64>(&take), 2 * RANGE + 1);
    db.run(&format!("SELECT setval('journal_id_seq', {RANGE} - 2)"));
    let ids: Vec<i64> = (0..3).map(|_| db.value(&take)).collect();
    assert_eq!(ids, [3 * RANGE - 1, 3 * RANGE, 3 * RANGE + 1]);
    assert_eq!(db.value::<i64>("SELECT count(*) FROM id_range"), 4);
}
