use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::json;
use test_support::cluster::{find_server_binaries, psql_at};

use super::fixture::Fixture;

fn psql(fixture: &Fixture, sql: &str) -> Result<String, String> {
    // Use psql from the PATH if no server is found.
    let binaries = find_server_binaries().unwrap_or_else(|_| PathBuf::from("/usr/bin"));
    psql_at(&binaries, &fixture.url, sql).map_err(|error| error.to_string())
}

/// Runs psql as people do, and returns all that it prints.
fn said_by_psql(fixture: &Fixture, script: &str) -> String {
    let file = std::env::temp_dir().join(format!("{}.sql", fixture.schema.replace('"', "")));
    std::fs::write(&file, script).expect("a file");
    let binary = find_server_binaries().map(|folder| folder.join("psql")).ok().filter(|psql| psql.is_file());
    let mut psql = Command::new(binary.unwrap_or_else(|| "psql".into()));
    let psql = psql.args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "-d", &fixture.url, "-f"]).arg(&file);
    let done = psql.stdin(Stdio::null()).output().expect("psql");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    std::fs::remove_file(file).expect("it is there");
    String::from_utf8_lossy(&[done.stdout, done.stderr].concat()).into_owned()
}

#[test]
fn a_dry_run_says_what_would_be_applied_and_applies_nothing() {
    let fixture = Fixture::empty("dry");
    let before = fixture.venturi(&["migrate", "--dry-run", "--json"]).json();
    assert_eq!(
        (&before["version"], &before["steps"][0]),
        (&json!(0), &json!({"version": 10, "name": "add_lanes_and_steps"}))
    );
    assert_eq!(fixture.venturi(&["status"]).code, 1, "there are no tables");
    assert!(fixture.venturi(&["migrate", "--dry-run"]).out.starts_with("there are no tables yet; they would be made"));
    let made = fixture.venturi(&["migrate"]);
    assert!(made.code == 0 && made.out.starts_with("the tables are made"), "{} {}", made.out, made.err);
    assert_eq!(made.out.lines().count(), 1, "{}", made.out);
    let after = fixture.venturi(&["migrate", "--dry-run"]);
    assert!(after.code == 0 && after.out.contains("nothing would be applied"), "{}", after.out);
}

#[test]
fn the_printed_statements_make_the_same_tables_by_hand() {
    let (by_hand, by_us) = (Fixture::empty("by \"hand"), Fixture::new());
    let script = by_hand.venturi_at("", &["migrate", "--sql"]);
    assert_eq!(script.code, 0, "it connects to nothing: {}", script.err);
    assert_eq!(said_by_psql(&by_hand, &script.out), "", "psql prints no empty tables");
    assert_eq!(by_hand.venturi(&["enqueue", "mail", "--key", "1"]).code, 0);
    let version = by_us.venturi(&["migrate", "--json"]).json()["version"].clone();
    assert_eq!(
        by_hand.venturi(&["migrate"]).out,
        format!("the schema has version {version}, as this version of venturi needs it: nothing to do\n")
    );
    let columns = |fixture: &Fixture| {
        let sql = format!(
            "SELECT string_agg(concat_ws(' ', c.relname, a.attname, t.typname, a.attnotnull), ', ' \
             ORDER BY c.relname, a.attnum) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 \
             JOIN pg_type t ON t.oid = a.atttypid JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = '{}'",
            fixture.schema
        );
        fixture.value::<String>(&sql)
    };
    assert_eq!(columns(&by_hand), columns(&by_us));
    let again = psql(&by_hand, &script.out).expect_err("once is enough");
    assert!(again.contains("this script is for version 0"), "{again}");
}

fn load_release(fixture: &Fixture, dump: &str) {
    let (without_roles, _) = dump.split_once("\nGRANT ").expect("privileges come last");
    let dump = without_roles.replace("frozen_schema", &fixture.schema);
    // A dump relies on this setting, and does not set it.
    fixture.run(&format!("SET array_nulls = on; CREATE SCHEMA {{schema}}; {dump}"));
}

#[test]
fn the_printed_statements_bring_an_older_schema_on() {
    let fixture = Fixture::empty("older");
    load_release(&fixture, include_str!("../../../tests/releases/schema_51/database.sql"));
    let version = fixture.venturi(&["migrate", "--dry-run", "--json"]).json()["version"].to_string();
    assert_eq!(version, "51");
    let rest = fixture.venturi(&["migrate", "--sql", "--from", &version]).out;
    assert_eq!(said_by_psql(&fixture, &rest), "");
    assert_eq!(fixture.venturi(&["status"]).code, 0);
    assert_eq!(fixture.venturi(&["migrate", "--sql", "--from", "99"]).code, 2);
    assert_eq!(fixture.venturi(&["migrate", "--sql", "--from", "49"]).code, 2, "it was never released");
    assert_eq!(fixture.venturi(&["migrate", "--from", "5"]).code, 2);
}

#[test]
fn schema_4_is_migrated_by_the_command_and_by_its_script() {
    for by_hand in [false, true] {
        let fixture = Fixture::empty("four");
        load_release(&fixture, include_str!("../../../tests/releases/schema_4/database.sql"));
        assert!(fixture.venturi(&["doctor"]).err.contains("run the `migrate`"));
        assert!(fixture.venturi(&["migrate", "--dry-run"]).out.contains("0010 add_lanes_and_steps"));
        if by_hand {
            assert_eq!(said_by_psql(&fixture, &fixture.venturi(&["migrate", "--sql", "--from", "4"]).out), "");
        }
        let done = fixture.venturi(&["migrate"]);
        assert_eq!((done.code, done.out.ends_with("nothing to do\n")), (0, by_hand), "{}", done.err);
        assert!(fixture.venturi(&["jobs", "list", "--status", "claimed"]).out.contains("chore"));
    }
}

#[test]
fn a_schema_without_its_record_of_migrations_is_adopted_and_reported() {
    let fixture = Fixture::new();
    fixture.run("TRUNCATE {schema}.migration");
    let doctor = fixture.venturi(&["doctor"]);
    assert!(doctor.code == 1 && doctor.err.contains("`migration` is empty"), "{}", doctor.err);
    assert_eq!(fixture.venturi(&["migrate", "--dry-run", "--json"]).json()["adopts"], json!(true));
    let would = fixture.venturi(&["migrate", "--dry-run"]).out;
    assert!(would.starts_with("no version is recorded") && would.ends_with("which would be recorded\n"), "{would}");
    let done = fixture.venturi(&["migrate"]).out;
    assert!(done.starts_with("no version was recorded") && done.ends_with("which is now recorded\n"), "{done}");
    assert!(fixture.venturi(&["migrate"]).out.ends_with("nothing to do\n"));
    assert_eq!(fixture.venturi(&["enqueue", "mail"]).code, 0);
}

#[test]
fn a_schema_that_is_newer_is_called_newer() {
    let fixture = Fixture::new();
    fixture.run("INSERT INTO {schema}.migration (version, name, compatible_from) VALUES (77, 'later', 1)");
    let newer = "the schema has version 77, which is newer than this version of venturi and works with it";
    assert_eq!(fixture.venturi(&["migrate"]).out, format!("{newer}: nothing to do\n"));
    assert_eq!(fixture.venturi(&["migrate", "--dry-run"]).out, format!("{newer}, and nothing would be applied\n"));
    assert_eq!(fixture.venturi(&["enqueue", "mail"]).code, 0, "it works with it");
    fixture.run("UPDATE {schema}.migration SET compatible_from = 77 WHERE version = 77");
    assert_eq!(fixture.venturi(&["migrate"]).code, 1);
}

#[test]
fn a_renamed_schema_is_corrected_and_reported() {
    let fixture = Fixture::new();
    let renamed = Fixture { url: fixture.url.clone(), schema: format!("{}_later", fixture.schema) };
    fixture.run(&format!("ALTER SCHEMA {{schema}} RENAME TO {}", renamed.schema));
    let would = renamed.venturi(&["migrate", "--dry-run"]).out;
    assert!(
        would.contains("as after a rename, would be corrected:\n") && would.contains("\n  enqueue(text"),
        "{would}"
    );
    let done = renamed.venturi(&["migrate"]).out;
    assert!(done.contains("as after a rename, are corrected:\n") && done.contains("\n  enqueue(text"), "{done}");
    assert!(renamed.venturi(&["migrate"]).out.ends_with(": nothing to do\n"));
}

#[test]
fn a_table_with_the_name_of_an_index_fails_the_migration_without_a_change() {
    let fixture = Fixture::empty("index_name");
    fixture.run("CREATE SCHEMA {schema}; CREATE TABLE {schema}.live_ready ()");
    assert_eq!(fixture.venturi(&["migrate", "--dry-run"]).code, 0, "as the page says");
    let failed = fixture.venturi(&["migrate"]);
    assert!(failed.code == 1 && failed.err.contains("live_ready"), "{}", failed.err);
    fixture.run("DROP TABLE {schema}.live_ready");
    let left = "SELECT count(*) FROM pg_class WHERE relnamespace = to_regnamespace('{schema}')";
    assert_eq!(fixture.value::<i64>(left), 0);
    assert_eq!(fixture.venturi(&["migrate", "--dry-run", "--json"]).json()["version"], 0);
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
}

#[test]
fn every_command_reports_a_missing_table() {
    let fixture = Fixture::new();
    fixture.run("DROP TABLE {schema}.live CASCADE");
    let failed = fixture.venturi(&["enqueue", "mail"]);
    assert!(failed.code == 1 && failed.err.contains("`migrate`"), "{}", failed.err);
    for arguments in [["migrate"].as_slice(), &["migrate", "--dry-run"]] {
        let failed = fixture.venturi(arguments);
        let says = |word| failed.err.contains(word);
        assert!(failed.code == 1 && says("lacks table live") && says("`doctor`"), "{arguments:?}: {}", failed.err);
    }
    let found = fixture.venturi(&["doctor"]);
    assert!(found.code == 3 && found.out.contains("schema_missing: not there: table live, view jobs"), "{}", found.out);
}

#[test]
fn the_script_for_a_migration_tool_neither_begins_nor_commits() {
    let fixture = Fixture::empty("by_a_tool");
    let script = fixture.venturi_at("", &["migrate", "--sql", "--no-transaction"]).out;
    assert_eq!(said_by_psql(&fixture, &format!("BEGIN;\n{script}ROLLBACK;")), "");
    assert_ne!(fixture.venturi(&["status"]).code, 0);
    assert_eq!(said_by_psql(&fixture, &format!("BEGIN;\n{script}COMMIT;")), "");
    assert_eq!(fixture.venturi(&["status"]).code, 0);
}
