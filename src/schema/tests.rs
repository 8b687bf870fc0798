//! Migrations against a server.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

mod adoption;
mod upgrades;

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hasher, RandomState};

use crate::job::journal::JournalEvent;
use crate::schema::inventory::tests::listed;
use crate::sql::tests::*;

/// The batches that an empty schema needs.
const ALL: usize = 1;

#[test]
fn migrating_twice_is_migrating_once() {
    let mut db = Db::without_schema();
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), ALL);
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
    let stored: i64 = db.value("SELECT count(*) FROM {schema}.migration");
    assert_eq!(usize::try_from(stored).unwrap(), migration::MIGRATIONS.len());
}

#[test]
fn the_functions_can_be_applied_again_beside_others_of_the_same_names() {
    test_support::not_on_citus!("it expects that IDs begin with 1");
    let mut db = Db::new();
    db.run("CREATE FUNCTION {schema}.enqueue(int) RETURNS int LANGUAGE sql RETURN $1");
    db.run("CREATE FUNCTION {schema}.enqueue_keyed(int) RETURNS int LANGUAGE sql RETURN $1");
    db.run(include_str!("../../migrations/functions/enqueue/keyed.sql"));
    db.run(include_str!("../../migrations/functions/enqueue/enqueue.sql"));
    assert_eq!(db.value::<i64>("SELECT {schema}.enqueue('a')"), 1);
}

#[test]
fn the_tables_that_steps_change_are_the_ones_that_are_locked_first() {
    test_support::not_on_citus!("it sends several commands at once");
    let mut changed = BTreeMap::new();
    let tables = "SELECT relname::text FROM pg_class c WHERE relnamespace = to_regnamespace(E'{schema_in_text}')
        AND relkind IN ('r', 'v') AND relname <> 'migration'";
    let is_locked =
        "EXISTS (SELECT FROM pg_locks WHERE relation = c.oid AND pid = pg_backend_pid() AND mode <> 'AccessShareLock')";
    let names = |db: &mut Db, sql: &str| Vec::<String>::from_iter(db.rows(sql).iter().map(|row| row.get(0)));
    let mut version = 4;
    for step in migration::MIGRATIONS {
        let mut db = Db::of_release(std::mem::replace(&mut version, step.version));
        if step.version == 52 {
            // It drops these columns, which schema 51 has only after an upgrade.
            db.run("ALTER TABLE {schema}.kind_state ADD next_lane text; ALTER TABLE {schema}.lane ADD debt float8");
        }
        let before = names(&mut db, tables);
        db.run(&format!("BEGIN; {}", step.sql));
        let locked = names(&mut db, &format!("{tables} AND {is_locked}"));
        changed.extend(locked.into_iter().filter(|name| before.contains(name)).map(|name| (name, step.version)));
        db.run("COMMIT");
    }
    assert_eq!(changed, migration::locks::CHANGED_UNTIL.iter().map(|(name, last)| ((*name).into(), *last)).collect());
}

#[test]
fn runners_at_the_same_time_run_each_migration_once() {
    let db = Db::without_schema();
    let schema = &db.schema;
    let ran: usize = std::thread::scope(|scope| {
        let runners: Vec<_> = (0..3).map(|_| scope.spawn(|| migrate(&mut session(), schema).unwrap())).collect();
        runners.into_iter().map(|runner| runner.join().unwrap()).sum()
    });
    assert_eq!(ran, ALL);
}

#[test]
fn the_version_of_a_migrated_schema_is_the_one_that_the_code_wants() {
    let mut db = Db::new();
    let Version { version, compatible_from, .. } = db.ask(CheckVersion);
    assert_eq!(version, migration::latest());
    assert_eq!(compatible_from, version, "a new schema has nothing for the last release");
    assert!(migration::check_version(version, compatible_from).is_ok());
    db.run("DELETE FROM {schema}.migration");
    let Version { version, compatible_from, .. } = db.ask(CheckVersion);
    assert_eq!((version, compatible_from), (0, 0));
}

#[test]
fn checking_where_nothing_was_migrated_fails_with_the_servers_own_code() {
    let mut db = Db::without_schema();
    let check = |db: &mut Db| try_ask(&mut db.client, &db.texts, &CheckVersion).unwrap_err();
    assert_eq!(check(&mut db).code().unwrap().code(), "42P01");
    db.run("CREATE SCHEMA {schema}");
    assert_eq!(check(&mut db).code().unwrap().code(), "42P01");
}

#[test]
fn a_newer_schema_is_taken_when_it_says_that_this_code_may_use_it() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.migration (version, name, compatible_from) VALUES (999, 'later', 1)");
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
    db.run("UPDATE {schema}.migration SET compatible_from = 999 WHERE version = 999");
    let error = migrate(&mut db.client, &db.schema).unwrap_err();
    assert_eq!(error.kind(), crate::error::ErrorKind::SchemaTooNew);
}

#[test]
fn a_role_that_may_create_nothing_can_migrate_what_is_migrated() {
    test_support::not_on_citus!("it makes a role that can't log in to the nodes");
    let mut db = Db::new();
    let role = format!("{}_user", db.schema.as_str());
    db.run(&format!("CREATE ROLE {role}; GRANT USAGE ON SCHEMA {{schema}} TO {role}"));
    db.run(&format!("GRANT SELECT ON {{schema}}.migration TO {role}; SET ROLE {role}"));
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
    db.run(&format!("RESET ROLE; DROP OWNED BY {role}; DROP ROLE {role}"));
}

#[test]
fn a_role_without_create_on_the_database_can_migrate_into_a_schema_made_for_it() {
    test_support::not_on_citus!("it makes a role that can't log in to the nodes");
    let mut db = Db::without_schema();
    let role = format!("{}_owner", db.schema.as_str());
    db.run(&format!("CREATE ROLE {role}; CREATE SCHEMA {{schema}} AUTHORIZATION {role}; SET ROLE {role}"));
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), ALL);
    db.run(&format!("RESET ROLE; DROP OWNED BY {role}; DROP ROLE {role}"));
}

#[test]
fn a_new_schema_is_refused_if_it_would_hide_the_tables_of_a_role_with_its_name() {
    test_support::not_on_citus!("it makes a role that can't log in to the nodes");
    let mut db = Db::without_schema();
    let (role, database) = (db.schema.as_str().to_owned(), db.value::<String>("SELECT current_database()::text"));
    db.run(&format!("CREATE ROLE {role}; GRANT CREATE ON DATABASE \"{database}\" TO {role}"));
    db.run(&format!("CREATE SCHEMA {role}_shop AUTHORIZATION {role}; SET ROLE {role}"));
    db.run(&format!("SET search_path = \"$user\", {role}_shop; CREATE TABLE orders ()"));

    let script = migration_script(&db.schema);
    let refusal = db.client.batch_execute(&script).unwrap_err();
    let advice = format!("ALTER ROLE {role} SET search_path = {role}_shop");
    assert!(refusal.as_db_error().unwrap().message().contains(&advice), "{refusal:?}");

    db.run(&format!("ROLLBACK; SET search_path = {role}_shop"));
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), ALL);
    db.run(&format!("RESET ROLE; DROP OWNED BY {role}; DROP ROLE {role}"));
}

#[test]
fn defaults_of_the_role_change_nothing_that_is_created() {
    test_support::not_on_citus!("it makes a role that can't log in to the nodes");
    let mut db = Db::without_schema();
    let other = format!("{}_tables", db.schema.as_str());
    db.run(&format!(
        "CREATE ACCESS METHOD {other} TYPE TABLE HANDLER heap_tableam_handler; SET default_table_access_method = {other}; \
         SET quote_all_identifiers = on"
    ));
    let script = migration_script(&db.schema);
    db.client.batch_execute(&script).unwrap();
    db.run("SET quote_all_identifiers = off");
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
    let odd = format!("SELECT count(*) FROM pg_class c JOIN pg_am a ON a.oid = c.relam WHERE a.amname = '{other}'");
    assert_eq!(db.value::<i64>(&odd), 0, "its tables are of the ordinary kind");
    let quoted = "SELECT count(*) FROM pg_proc WHERE pronamespace = E'{schema_in_text}'::regnamespace \
                  AND array_to_string(proconfig, ' ') LIKE '%\"pg_catalog\"%'";
    assert_eq!(db.value::<i64>(quoted), 0, "the doctor compares what is stored");
    db.run(&format!("DROP ACCESS METHOD {other}"));
}

/// Servers before PostgreSQL 17 have no such limit. There, another setting stands in for it.
#[test]
fn a_migration_may_take_longer_than_the_role_allows_a_transaction() {
    let mut db = Db::without_schema();
    let has_limit: bool = db.value("SELECT current_setting('server_version_num')::int >= 170000");
    let setting = if has_limit { "transaction_timeout" } else { "test.transaction_timeout" };
    let limit = |db: &mut Db| db.value::<String>(&format!("SELECT current_setting('{setting}')"));
    db.run(&format!("SET {setting} = '1min'"));
    let lock = migration::lock(&db.schema).replace("transaction_timeout", setting);
    db.run(&format!("BEGIN; {lock}"));
    assert_eq!(limit(&mut db), "0");
    db.run("COMMIT");
    assert_eq!(limit(&mut db), "1min", "the session gets its limit back");
}

#[test]
fn a_transaction_that_uses_a_table_of_the_migration_is_named_with_its_age() {
    let mut db = Db::new();
    let holders = |db: &mut Db, version| -> Vec<String> {
        let rows = db.client.query_typed(&migration::attempts::holders(&db.schema, &[(version, 5)]), &[]).unwrap();
        rows.iter().map(|row| row.get("who")).collect()
    };
    assert_eq!(holders(&mut db, 10), [""; 0]);
    let mut report = session();
    report.batch_execute(&db.render("SET application_name = report; BEGIN; SELECT FROM {schema}.throughput")).unwrap();
    let pid: i32 = report.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
    assert_eq!(holders(&mut db, 42), [""; 0], "the later steps leave `throughput` alone");
    let found = holders(&mut db, 10);
    assert!(
        found.len() == 1 && found[0].starts_with(&format!("process {pid} (report), in a transaction for 0 s")),
        "{found:?}"
    );
}

#[test]
fn the_script_for_a_migration_tool_leaves_the_transaction_and_its_settings_to_the_tool() {
    test_support::not_on_citus!("it sends several commands at once");
    const SETTINGS: &str = "SELECT array_agg(name || setting ORDER BY name) FROM pg_settings WHERE name !~ '^plpgsql'";
    let mut db = Db::without_schema();
    let database = crate::connection::database::Database::new("host=localhost").unwrap();
    let script = database.schema(db.schema.as_str()).unwrap().migration_script_in_transaction(0).unwrap();
    let exists = |db: &mut Db| db.value::<bool>("SELECT to_regnamespace(E'{schema_in_text}') IS NOT NULL");

    let alone = commands(&script).into_iter().try_for_each(|command| db.client.batch_execute(command)).unwrap_err();
    assert_eq!((alone.code().unwrap().code(), exists(&mut db)), ("25P01", false));

    db.run("SET statement_timeout = '1h'; SET lock_timeout = '2h'; SET client_min_messages = notice");
    for (end, is_stored) in [("ROLLBACK", false), ("COMMIT", true)] {
        db.run("BEGIN");
        let before: Vec<String> = db.value(SETTINGS);
        db.client.batch_execute(&script).unwrap();
        assert_eq!(db.value::<Vec<String>>(SETTINGS), before);
        db.run(end);
        assert_eq!(exists(&mut db), is_stored);
    }
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
}

/// As psql runs it.
fn migration_script(schema: &SchemaName) -> String {
    let database =
        crate::connection::database::Database::new("host=localhost").and_then(|it| it.schema(schema.as_str()));
    database.and_then(|it| it.migration_script(0)).unwrap()
}

#[test]
fn a_schema_may_have_any_name() {
    test_support::not_on_citus!("it sends several commands at once");
    let schema = schema_named(&format!(r#"odd "'\ {{schema}} $$ {:x}"#, RandomState::new().build_hasher().finish()));
    let mut db = Db { client: session(), texts: Texts::new(&schema), schema };
    migrate(&mut db.client, &db.schema).unwrap();
    assert_eq!(migrate(&mut db.client, &db.schema).unwrap(), 0);
    let run = db.claimed_one(ME);
    assert_eq!(db.settle_one(ME, bare(run, JournalEvent::Completed)), Settled::Accepted);
    db.ask(Listen);
    db.client.batch_execute(test_support::NONSTANDARD_STRINGS).unwrap();
    db.enqueue_one("a");
}

/// Of everything that is there, whether it is listed or not.
#[test]
fn the_inventory_of_a_migrated_schema_is_the_one_that_is_listed() {
    test_support::not_on_citus!("it sends several commands at once");
    // As psql does it, because `migrate` refuses tables that are not the listed ones.
    let mut db = Db::without_schema();
    db.client.batch_execute(&migration_script(&db.schema)).unwrap();
    let mut names = |table: &str, column: &str, owner: &str| -> Vec<String> {
        let sql = format!(
            "SELECT {column}::text FROM pg_catalog.{table} WHERE {owner} = E'{{schema_in_text}}'::pg_catalog.regnamespace"
        );
        db.rows(&sql).iter().map(|row| row.get(0)).collect()
    };
    let relations = names("pg_class", "relname", "relnamespace");
    let functions = names("pg_proc", "proname", "pronamespace");
    let params: Vec<Param<'_>> = vec![Box::new(relations), Box::new(functions)];
    let found = db.client.query_typed(&db.texts.sql(TakeInventory::TEXT), &typed(&params)).unwrap();
    let listed = listed(&migration::pieces(found).unwrap());
    if std::env::var_os("VENTURI_INVENTORY").is_some() {
        std::fs::write(concat!(env!("CARGO_MANIFEST_DIR"), "/src/schema/inventory.txt"), &listed).unwrap();
        return;
    }
    assert!(
        listed == include_str!("inventory.txt"),
        "run VENTURI_INVENTORY=1 scripts/test --lib inventory, and look at the difference"
    );
}

#[test]
fn the_check_of_the_setup_says_whether_the_version_fits() {
    let mut db = Db::new();
    for (change, fits) in [
        ("SELECT", true),
        ("INSERT INTO {schema}.migration (version, name, compatible_from) VALUES (999, 'later', 1)", true),
        ("UPDATE {schema}.migration SET compatible_from = 999 WHERE version = 999", false),
        ("DELETE FROM {schema}.migration", false),
    ] {
        db.run(change);
        let setup = db.ask(super::setup::CheckSetup::QUICK);
        assert_eq!((setup.version_fits, setup.problems), (fits, Vec::new()), "{change}");
    }
}
