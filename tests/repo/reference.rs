//! Checks that the reference of the manual lists each setting, and all of the public SQL.

use std::error::Error;
use std::fs;
use std::path::Path;

use postgres::{Client, NoTls};

use super::examples::cluster;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

const SETTINGS: &str = include_str!("../../docs/reference/settings.md");
const SQL: &str = include_str!("../../docs/reference/sql.md");
const DBA: &str = include_str!("../../docs/operate/dba.md");
const SECURITY: &str = include_str!("../../docs/operate/security.md");

/// The headings of the page of settings, each with a file that defines its setters.
const BUILDERS: &[(&str, &str)] = &[
    ("One job", "src/job/submit.rs"),
    ("Worker", "src/worker/builder.rs"),
    ("Worker", "async/worker.rs"),
    ("Worker", "blocking/worker.rs"),
    ("Queue", "src/queue/settings.rs"),
    ("Database", "src/connection/database.rs"),
    ("Database", "src/connection/database/tls_options.rs"),
    ("Database", "src/connection/password.rs"),
    ("Limits", "src/job/limits.rs"),
    ("Schedule", "src/features/schedule/mod.rs"),
    ("Batch", "src/job/batch.rs"),
    ("Attempts of a step", "src/handler/steps/attempts.rs"),
];

/// Fails unless the tables under the heading have each name between backticks.
#[track_caller]
fn assert_listed(page: &str, heading: &str, names: &[String]) {
    let section = page.split("\n## ").find(|section| section.lines().next() == Some(heading)).unwrap_or_default();
    let tables: String = section.lines().filter(|line| line.starts_with('|')).collect();
    let missing: Vec<_> = names.iter().filter(|name| !tables.contains(&format!("`{name}`"))).collect();
    assert!(!names.is_empty(), "found nothing that belongs under \"{heading}\"");
    assert!(missing.is_empty(), "the manual lacks {missing:?} under \"{heading}\"");
}

/// The public methods that take `self` by value and return it.
fn setters(source: &str) -> Vec<String> {
    let signatures = source.split("pub fn ").skip(1).filter_map(|rest| rest.split('{').next());
    signatures
        .filter(|signature| signature.contains("(self") || signature.replace("&mut self", "").contains("mut self"))
        .filter(|signature| signature.contains("-> Self") || signature.contains("-> Result<Self"))
        .filter_map(|signature| signature.split(['(', '<']).next().map(str::to_owned))
        .collect()
}

#[test]
fn every_setting_is_listed() -> Outcome {
    for (heading, file) in BUILDERS {
        let source = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(file))?;
        assert_listed(SETTINGS, heading, &setters(&source));
    }
    Ok(())
}

#[test]
fn every_public_parameter_and_column_and_every_table_is_listed() -> Outcome {
    let url = cluster()?.create_database("reference")?;
    venturi::blocking::migrate(&venturi::Database::new(&url)?)?;
    let mut client = Client::connect(&url, NoTls)?;
    let mut names =
        |query: &str| -> Outcome<Vec<String>> { Ok(client.query(query, &[])?.iter().map(|row| row.get(0)).collect()) };

    let functions = "FROM pg_proc WHERE pronamespace = 'venturi'::regnamespace";
    for (heading, pattern) in [
        ("`enqueue`", "enqueue"),
        ("Signals", "(push_)?signal(_key)?"),
        ("`demand`", "demand"),
        ("`repair`", "repair"),
        ("`grant_role`", "grant_role"),
    ] {
        let parameters = names(&format!("SELECT unnest(proargnames) {functions} AND proname ~ '^{pattern}$'"))?;
        assert_listed(SQL, heading, &parameters);
    }
    for view in ["jobs", "journal_entries", "output_items"] {
        let columns = names(&format!("SELECT attname FROM pg_attribute WHERE attrelid = 'venturi.{view}'::regclass"))?;
        assert_listed(SQL, &format!("`{view}`"), &columns);
    }
    let tables = names("SELECT tablename FROM pg_tables WHERE schemaname = 'venturi'")?;
    assert_listed(DBA, "What `migrate` installs", &tables);
    let definers = names(&format!("SELECT proname {functions} AND prosecdef"))?;
    assert_listed(SECURITY, "Functions that run as the owner", &definers);
    Ok(())
}
