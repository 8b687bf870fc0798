//! The versions of the schema: which steps to run, and which code works with which version.
//!
//! A front-end sends these on one connection: `BEGIN`, [`lock`], [`bootstrap`], [`applied`] and [`inventory`], whose
//! rows it reads, and each batch of [`plan`]. After a batch it asks for the [`inventory`] again, for [`check_whole`],
//! and ends with `COMMIT`. It is one transaction, so a crash leaves nothing behind. It holds a lock, so several runners
//! run each step once. If others use the tables, the batches are tried again: [`Attempts`].

pub(crate) mod adoption;
pub(crate) mod attempts;
mod changes;
pub(crate) mod commands;
mod comments;
mod description;
pub(crate) mod functions;
pub(crate) mod locks;
mod old_workers;
mod steps;
mod upgrade;

use log::Level;

use crate::connection::database::{Database, SchemaName};
use crate::error::{Error, ErrorKind};
use crate::panic_boundary::log_safely;
use crate::schema::inventory::{self, Piece, TakeInventory, listed};
use crate::sql::Operation;
use crate::sql::param::Param;
use crate::sql::rows::Row;
use crate::sql::text::render;

use attempts::LOCK_TIMEOUT;
pub(crate) use steps::MIGRATIONS;
use steps::{Migration, after};
use upgrade::keeping_setup;

/// The work that `migrate` would do: see [`pending_migrations`](crate::blocking::pending_migrations).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PendingMigrations {
    /// The version that the schema has. 0 means that there are no tables.
    pub version: i32,
    /// The newest version that this code knows. A schema may have a newer one if this code works with it.
    pub newest_known: i32,
    /// The steps that `migrate` would apply, in this order. Without tables, it lists all steps, and `migrate` creates their result
    /// at once.
    pub steps: Vec<MigrationStep>,
    /// Functions that look for the tables in another schema, as after `ALTER SCHEMA … RENAME`, or in other shards of Citus, as
    /// after a restore. `migrate` would correct them.
    pub functions: Vec<String>,
    /// The table `migration` is empty, as after a `TRUNCATE`, and the schema matches `version`. `migrate` would record that
    /// version first. Until then, workers and queues refuse the schema, even if there are no `steps`.
    pub adopts: bool,
}

/// The upgrade from one release to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MigrationStep {
    /// The version that the schema has after it.
    pub version: i32,
    /// Its purpose in a word or two: the name of its file in `migrations/upgrades/`.
    pub name: &'static str,
}

fn all_functions(schema: &SchemaName) -> String {
    with_signatures(&[functions::definitions(), functions::adjustments()].join("\n"), inventory::signatures(), schema)
}

/// Renders a script that has to tell our functions and tables from those of others.
fn with_signatures(sql: &str, signatures: impl Iterator<Item = String>, schema: &SchemaName) -> String {
    let for_citus = functions::FOR_CITUS.map(literal).join(", ");
    let functions: Vec<String> = signatures.map(|it| literal(&it)).chain([for_citus.clone()]).collect();
    let relations: Vec<String> = inventory::names().0.iter().map(|it| literal(it)).collect();
    let sql = sql
        .replace("{functions}", &functions.join(", "))
        .replace("{citus_functions}", &for_citus)
        .replace("{cluster_functions}", &functions::FOR_CLUSTER.map(literal).join(", "))
        .replace("{relations}", &relations.join(", "));
    render(&sql, schema)
}

/// The version this code was written for.
pub(crate) fn latest() -> i32 {
    MIGRATIONS.last().map_or(0, |migration| migration.version)
}

/// The first batch: lets one runner per schema through at a time, to the end of its transaction.
///
/// A migration may take as long as it needs, and so may the wait for another runner, but not the wait for a table. A
/// role or a database may also have defaults that change how names are stored, or what kind of table is created. So
/// these are set here.
pub(crate) fn lock(schema: &SchemaName) -> String {
    let key = literal(&format!("venturi migrate {}", schema.as_str()));
    // Not a SELECT, whose row psql would print.
    // PostgreSQL has `transaction_timeout` since 17, and refuses a SET of what it does not know.
    let body = literal(&format!(
        "BEGIN PERFORM pg_catalog.set_config('transaction_timeout', '0', true) \
         WHERE pg_catalog.current_setting('transaction_timeout', true) <> '0'; \
         PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended({key}, 0)); END"
    ));
    // Citus wants to be asked for triggers. Others ignore its setting.
    let settings = [
        "statement_timeout = 0",
        "lock_timeout = 0",
        // Otherwise each IF EXISTS would print a notice.
        "client_min_messages = warning",
        "quote_all_identifiers = off",
        "default_table_access_method = heap",
        "citus.enable_unsafe_triggers = on",
    ];
    let settings = settings.map(|it| format!("SET LOCAL {it};\n")).concat();
    format!("{settings}DO LANGUAGE plpgsql {body};\nSET LOCAL lock_timeout = '{LOCK_TIMEOUT}';\n")
}

/// The second batch: the schema and the table of versions, where they are missing.
///
/// It looks for them first, because `IF NOT EXISTS` asks for the right to create even when there is nothing to create.
/// So a role that may only use the schema can call `migrate` at its start.
pub(crate) fn bootstrap(schema: &SchemaName) -> String {
    let name = literal(schema.as_str());
    let create_schema = literal(&render("CREATE SCHEMA {schema}", schema));
    let create_table = literal(&render(
        "CREATE TABLE {schema}.migration (\
         version int NOT NULL CONSTRAINT migration_pkey PRIMARY KEY, \
         name text NOT NULL, \
         applied_at timestamptz NOT NULL DEFAULT now(), \
         compatible_from int NOT NULL, \
         CONSTRAINT migration_valid CHECK (version > 0 AND compatible_from BETWEEN 1 AND version))",
        schema,
    ));
    // `"$user"` on the default path would make the new schema the role's current one. Its migration
    // tool would find no records there, and create empty tables in front of the real ones.
    let check_path = "IF pg_catalog.current_schema() <> former AND EXISTS (\
         SELECT FROM pg_catalog.pg_tables WHERE schemaname = former AND tableowner = current_user) THEN \
         RAISE EXCEPTION 'the new schema would hide the tables of the role % in %; first run: \
         ALTER ROLE % SET search_path = %', current_user, former, \
         pg_catalog.quote_ident(current_user), pg_catalog.quote_ident(former) USING ERRCODE = '22023'; END IF;";
    let body = literal(&format!(
        "DECLARE former CONSTANT name := pg_catalog.current_schema(); BEGIN \
         IF NOT EXISTS (SELECT FROM pg_catalog.pg_namespace WHERE nspname = {name}) THEN \
         EXECUTE {create_schema}; IF current_user = {name} THEN {check_path} END IF; END IF; \
         IF NOT EXISTS (SELECT FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
         WHERE n.nspname = {name} AND c.relname = 'migration') THEN EXECUTE {create_table}; END IF; \
         END"
    ));
    format!("DO LANGUAGE plpgsql {body};\n")
}

/// The query for the steps that were run: `version int` and `compatible_from int`.
pub(crate) fn applied(schema: &SchemaName) -> String {
    render("SELECT m.version, m.compatible_from FROM {schema}.migration m ORDER BY m.version", schema)
}

/// The query for what there is in the schema: its text and parameters.
pub(crate) fn inventory(schema: &SchemaName) -> (String, Vec<Param<'static>>) {
    (TakeInventory::TEXT.render(schema), TakeInventory.params())
}

/// Two queries of one `bool`. If the first has a row that is true, the second may be asked: do the functions name other shards of Citus
/// than the schema has?
pub(crate) fn misplacement(schema: &SchemaName) -> [String; 2] {
    let may_ask = "SELECT pg_catalog.has_function_privilege(p.oid, 'EXECUTE') FROM pg_catalog.pg_proc p \
        WHERE p.pronamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND p.proname = 'is_misplaced'";
    [may_ask, "SELECT {schema}.is_misplaced()"].map(|sql| render(sql, schema))
}

pub(crate) fn pieces(rows: Vec<tokio_postgres::Row>) -> Result<Vec<Piece>, Error> {
    let unfit = |why| Error::new(ErrorKind::Internal, format!("migrating the schema: reading its inventory: {why}"));
    TakeInventory.read(&Row::all(rows)).map_err(unfit)
}

/// The batches to run, in order. `applied` and `pieces` are the rows of the two queries. No batch means that the schema
/// is as this code needs it.
///
/// # Errors
///
/// [`ErrorKind::SchemaTooOld`] when the schema has a version that was never released, [`ErrorKind::SchemaTooNew`] when
/// later code has changed it in a way that this code cannot work with, [`ErrorKind::SchemaDamaged`] when there is
/// something in the way.
pub(crate) fn plan(schema: &SchemaName, applied: &[(i32, i32)], pieces: &[Piece]) -> Result<Vec<String>, Error> {
    let version = version_to_migrate(applied, pieces)?;
    if applied.is_empty() && version > 0 {
        return Ok([vec![record_up_to(version, schema)], steps_after(version, schema)].concat());
    }
    let functions = astray(version, pieces);
    if !functions.is_empty() {
        let (names, schema) = (listed(&functions), schema.quoted());
        log_safely(
            Level::Warn,
            format_args!("correcting what has not used the tables of its schema {schema}: {names}"),
        );
    }
    let steps = steps_after(version, schema);
    Ok(if steps.is_empty() && !functions.is_empty() {
        keeping_setup(vec![all_functions(schema)], schema)
    } else {
        steps
    })
}

/// What `migrate` runs on a schema of this version.
///
/// Unlike a script, it installs all functions. That costs little, and repairs those that were
/// changed by hand.
fn steps_after(version: i32, schema: &SchemaName) -> Vec<String> {
    if version == 0 {
        let tables = with_signatures(&description::script(), inventory::signatures(), schema);
        return vec![tables + "\n" + &record_up_to(latest(), schema)];
    }
    upgrade::batches(version, after(version), all_functions(schema), schema)
}

/// A function's `search_path` is text, which still names the old schema after a rename.
fn astray(version: i32, pieces: &[Piece]) -> Vec<Piece> {
    // Functions of a later version may be meant to differ.
    if version > latest() { Vec::new() } else { inventory::astray(pieces) }
}

/// Checks before the commit that everything is there that the record says. `applied` is the record from before the
/// batches.
///
/// # Errors
///
/// [`ErrorKind::SchemaDamaged`] when something is missing. An error that says "run `migrate`" is of no use if `migrate`
/// then finds all well.
pub(crate) fn check_whole(applied: &[(i32, i32)], pieces: &[Piece]) -> Result<(), Error> {
    let (version, _) = last(applied);
    // This code does not know what later code needs.
    let missing = if version > latest() { Vec::new() } else { inventory::needed_and_missing(pieces) };
    if missing.is_empty() {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::SchemaDamaged,
        format!(
            "migrating the schema: its migrations are recorded, and yet it lacks {}; restore that from a backup or, if its \
             jobs may be lost, drop the schema and migrate again; `doctor` looks for what else is wrong",
            listed(&missing)
        ),
    ))
}

/// The recorded version, or without a record the version that the schema matches.
fn version_to_migrate(applied: &[(i32, i32)], pieces: &[Piece]) -> Result<i32, Error> {
    if applied.is_empty() && pieces.contains(&inventory::misplaced()) {
        return Err(Error::new(
            ErrorKind::SchemaDamaged,
            "migrating the schema: it comes from a dump of Citus, and even its table `migration` is empty; a dump has no rows \
             of a schema that moves meanwhile, so restore another one",
        ));
    }
    if applied.is_empty() {
        return adoption::recognise(pieces);
    }
    let (version, compatible_from) = last(applied);
    check_can_migrate(version, compatible_from)?;
    Ok(version)
}

fn last(applied: &[(i32, i32)]) -> (i32, i32) {
    applied.iter().copied().max().unwrap_or((0, 0))
}

/// Says in words what [`plan`] would do. `applied` is the query's answer, or the error that there is no such table.
///
/// # Errors
///
/// As [`plan`] and [`check_whole`].
pub(crate) fn pending(applied: Result<Vec<(i32, i32)>, Error>, pieces: &[Piece]) -> Result<PendingMigrations, Error> {
    let applied = match applied {
        Err(error) if error.kind() == ErrorKind::SchemaMissing => Vec::new(),
        applied => applied?,
    };
    let version = version_to_migrate(&applied, pieces)?;
    let adopts = applied.is_empty() && version > 0;
    let steps: Vec<_> =
        after(version).iter().map(|step| MigrationStep { version: step.version, name: step.name() }).collect();
    if steps.is_empty() && !adopts {
        check_whole(&applied, pieces)?;
    }
    let functions = astray(version, pieces).into_iter().map(|function| function.name).collect();
    Ok(PendingMigrations { version, newest_known: latest(), steps, functions, adopts })
}

impl Database {
    /// Returns the SQL that migrates a schema of version `from`, for teams that read and run such
    /// changes by hand. 0 means that there are no tables. It connects to nothing.
    ///
    /// An upgrade has only the functions that have changed since `from`, without their comments. So
    /// unlike `migrate`, it does not repair a schema that was renamed or restored on Citus.
    ///
    /// It is plain SQL in one transaction, for psql and any other client. Its first failure undoes all of it. It fails
    /// if the schema does not have the version `from`; `pending_migrations` tells which one it has.
    ///
    /// ```
    /// let script = venturi::Database::new("host=localhost")?.schema("jobs")?.migration_script(0)?;
    /// assert!(script.contains(r#"CREATE TABLE "jobs".live"#) && script.ends_with("COMMIT;\n"));
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when `from` is neither 0 nor the version of a release.
    pub fn migration_script(&self, from: i32) -> Result<String, Error> {
        Ok(format!("BEGIN;\n{}{}COMMIT;\n", isolation(from), self.script_body(from)?))
    }

    /// As [`migration_script`](Self::migration_script), without `BEGIN` and `COMMIT`. Save it as a migration of sqlx, diesel or
    /// another tool that begins the transaction itself.
    ///
    /// The script restores the settings that it changes. Outside of a transaction it fails before any change.
    /// An upgrade sets the transaction to `READ COMMITTED`. That fails if it has already run a query at another level.
    ///
    /// # Errors
    /// As [`migration_script`](Self::migration_script).
    pub fn migration_script_in_transaction(&self, from: i32) -> Result<String, Error> {
        Ok(in_callers_transaction(from, &self.script_body(from)?))
    }

    fn script_body(&self, from: i32) -> Result<String, Error> {
        let schema = self.schema_name();
        schema.check_chosen()?;
        if from == 0 {
            return Ok(script_body(from, steps_after(from, schema), schema));
        }
        if !steps::versions().any(|version| version == from) {
            let known = Vec::from_iter(steps::versions().map(|version| version.to_string())).join(", ");
            let what = format!("this code cannot migrate from version {from}, but from 0 (no tables), {known}");
            return Err(Error::new(ErrorKind::Config, what));
        }
        Ok(script_body(from, upgrade::of_script(from, after(from), changes::RELEASED, schema), schema))
    }
}

fn script_body(from: i32, batches: Vec<String>, schema: &SchemaName) -> String {
    let head = [lock(schema), bootstrap(schema), expect_version(schema, from)];
    head.into_iter().chain(batches).map(|batch| format!("{}\n", batch.trim())).collect::<Vec<_>>().join("\n")
}

fn in_callers_transaction(from: i32, body: &str) -> String {
    let (keep, restore) = (include_str!("migration/keep_settings.sql"), include_str!("migration/restore_settings.sql"));
    format!("{}{keep}\n{body}\n{restore}", isolation(from))
}

/// Steps convert rows, so they have to see those that were committed while they waited for their locks.
fn isolation(from: i32) -> &'static str {
    if from == 0 { "" } else { "SET TRANSACTION ISOLATION LEVEL READ COMMITTED;\n" }
}

/// Fails on a schema of another version.
fn expect_version(schema: &SchemaName, version: i32) -> String {
    let found = render("SELECT coalesce(max(m.version), 0) INTO found FROM {schema}.migration m", schema);
    let body = literal(&format!(
        "DECLARE found int; BEGIN {found}; IF found <> {version} THEN \
         RAISE EXCEPTION 'venturi: the schema has version %, and this script is for version {version}', found; \
         END IF; END"
    ));
    format!("DO LANGUAGE plpgsql {body};\n")
}

/// Without an upgrade, a schema has nothing for the programs of an earlier release.
fn record_up_to(version: i32, schema: &SchemaName) -> String {
    record(MIGRATIONS.iter().filter(|step| step.version <= version).map(|step| (step, step.version)), schema)
}

/// The command that notes steps as applied, each with the oldest code that may run after it.
fn record<'a>(steps: impl IntoIterator<Item = (&'a Migration, i32)>, schema: &SchemaName) -> String {
    let row = |(step, oldest): (&Migration, i32)| format!("\n  ({}, {}, {oldest})", step.version, literal(step.name()));
    let rows = Vec::from_iter(steps.into_iter().map(row)).join(",");
    render(&format!("INSERT INTO {{schema}}.migration (version, name, compatible_from) VALUES{rows};\n"), schema)
}

/// Checks that this code may work with a schema of that version, as `check.sql` reports it.
///
/// # Errors
///
/// [`ErrorKind::SchemaMissing`] or [`ErrorKind::SchemaTooOld`] when `migrate` has to run first,
/// [`ErrorKind::SchemaTooNew`] when this code is too old.
pub(crate) fn check_version(version: i32, compatible_from: i32) -> Result<(), Error> {
    if version == 0 {
        return Err(Error::new(
            ErrorKind::SchemaMissing,
            "checking the schema: its table `migration` is empty, as after a TRUNCATE; run `migrate` to record the version",
        ));
    }
    check_can_migrate(version, compatible_from)?;
    let latest = latest();
    if version < latest {
        return Err(Error::new(
            ErrorKind::SchemaTooOld,
            format!(
                "checking the schema: it has version {version}, and this code needs {latest}; \
                 run the `migrate` of this code before it starts"
            ),
        ));
    }
    Ok(())
}

/// Checks that this code may change a schema of that version.
fn check_can_migrate(version: i32, compatible_from: i32) -> Result<(), Error> {
    if let Some((release, commit)) = steps::release_after_unreleased(version) {
        return Err(Error::new(
            ErrorKind::SchemaTooOld,
            format!(
                "checking the schema: it has version {version}, which was never released; \
                 bring it to version {release} with venturi's commit {commit}, then run `migrate` again"
            ),
        ));
    }
    let latest = latest();
    if version <= latest || compatible_from <= latest {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::SchemaTooNew,
        format!(
            "checking the schema: it has version {version}, which needs code of version {compatible_from} or later, \
             and this code has {latest}; update venturi in this program"
        ),
    ))
}

/// A string literal for any text, also where `standard_conforming_strings` is off.
fn literal(text: &str) -> String {
    let escape = if text.contains('\\') { "E" } else { "" };
    format!("{escape}'{}'", text.replace('\\', r"\\").replace('\'', "''"))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::schema::inventory::tests::whole;

    #[test]
    fn the_list_is_the_folder_in_order() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations/upgrades");
        let mut files: Vec<String> =
            std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        files.retain(|file| !["functions.txt", "next.sql"].contains(&file.as_str()));
        files.sort();
        assert_eq!(files, Vec::from_iter(MIGRATIONS.iter().map(|it| format!("{:04}_{}.sql", it.version, it.name()))));
    }

    #[test]
    fn each_mismatch_of_code_and_schema_says_what_to_do() {
        let kind = |version, compatible_from| check_version(version, compatible_from).map_err(|error| error.kind());
        let latest = latest();
        assert_eq!(kind(latest, 1), Ok(()));
        assert_eq!(kind(0, 0), Err(ErrorKind::SchemaMissing));
        assert_eq!(kind(4, 1), Err(ErrorKind::SchemaTooOld));
        assert_eq!(kind(latest + 1, latest), Ok(()), "later code left the schema usable for us");
        assert_eq!(kind(latest + 1, latest + 1), Err(ErrorKind::SchemaTooNew));
        let error = check_version(latest + 1, latest + 1).unwrap_err().to_string();
        assert!(error.contains("update venturi"), "{error}");
    }

    #[test]
    fn what_is_pending_is_what_would_be_applied() {
        let versions = |applied: &[(i32, i32)]| {
            let pieces = if applied.is_empty() { Vec::new() } else { whole() };
            pending(Ok(applied.to_vec()), &pieces)
                .map(|it| it.steps.iter().map(|step| step.version).collect::<Vec<_>>())
        };
        let all = Vec::from_iter(MIGRATIONS.iter().map(|step| step.version));
        assert_eq!(versions(&[]).unwrap(), all);
        assert_eq!(versions(&[(4, 1)]).unwrap(), all);
        assert_eq!(versions(&[(9, 5), (10, 5)]).unwrap(), all[1..]);
        assert_eq!(versions(&[(latest(), 1)]).unwrap(), Vec::<i32>::new());
        let newer = pending(Ok(vec![(latest() + 1, 1)]), &whole()).unwrap();
        assert_eq!((newer.version, newer.newest_known, newer.steps.len()), (latest() + 1, latest(), 0));
        assert!(versions(&[(latest() + 1, latest() + 1)]).is_err());
        let missing = pending(Err(Error::new(ErrorKind::SchemaMissing, "no tables")), &[]).unwrap();
        assert_eq!((missing.version, missing.steps.len()), (0, MIGRATIONS.len()));
        assert!(pending(Err(Error::new(ErrorKind::Permission, "no")), &[]).is_err());
    }

    #[test]
    fn a_schema_that_was_never_released_is_refused_with_what_to_do() {
        let schema = Database::new("host=localhost").unwrap().schema_name().clone();
        for (version, commit) in [(1, "3e9f81d"), (3, "3e9f81d"), (5, "0d11ac2"), (30, "63858f24"), (49, "6a9c2382")] {
            let applied: Vec<(i32, i32)> = (1..=version).map(|version| (version, 1)).collect();
            for error in [
                plan(&schema, &applied, &whole()).unwrap_err(),
                pending(Ok(applied.clone()), &whole()).unwrap_err(),
                check_version(version, 1).unwrap_err(),
            ] {
                assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::SchemaTooOld, false));
                let said = error.to_string();
                assert!(["never released", commit].iter().all(|it| said.contains(it)), "{said}");
            }
        }
    }

    #[test]
    fn the_functions_come_after_the_last_step_and_alone_where_they_have_to_be_corrected() {
        let schema = Database::new("host=localhost").unwrap().schema_name().clone();
        let plan = |applied: &[(i32, i32)], pieces: &[Piece]| plan(&schema, applied, pieces).unwrap();
        let functions = all_functions(&schema);
        let upgrade = plan(&[(latest() - 1, 5)], &whole());
        let last_step = render(MIGRATIONS.last().unwrap().sql, &schema);
        assert!(upgrade.windows(2).any(|pair| pair[0].starts_with(&last_step) && pair[1] == functions));
        let now = [(latest(), 5)];
        assert_eq!(plan(&now, &whole()), [""; 0]);
        let mut renamed = whole();
        renamed.iter_mut().for_each(|piece| piece.shape = piece.shape.replace("(schema)", "old"));
        assert_eq!(plan(&now, &renamed), keeping_setup(vec![functions], &schema));
    }

    #[test]
    fn what_is_there_has_to_fit_what_is_recorded() {
        let damaged = |applied: &[(i32, i32)], pieces: &[Piece]| {
            let error = pending(Ok(applied.to_vec()), pieces).err();
            error.map(|error| (error.kind() == ErrorKind::SchemaDamaged, error.to_string()))
        };
        let (all, now) = (whole(), [(latest(), 1)]);
        assert_eq!(damaged(&now, &all), None);
        let (is_damage, said) = damaged(&now, &[]).unwrap();
        assert!(is_damage && said.contains("table finished") && said.contains("doctor"), "{said}");
        assert_eq!(damaged(&[(latest() + 1, 1)], &[]), None, "later code may need less");
        assert_eq!(damaged(&[], &all), None, "it is adopted");
        let (is_damage, said) = damaged(&[], &all[..1]).unwrap();
        assert!(is_damage && said.contains("another schema") && said.contains(&all[0].name), "{said}");
    }

    #[test]
    fn there_is_a_script_from_each_version_that_is_known() {
        let database = Database::new("host=localhost").unwrap();
        for unknown in [-1, 1, 3, 5, 49, latest() + 1] {
            assert_eq!(database.migration_script(unknown).unwrap_err().kind(), ErrorKind::Config);
        }
        let nothing = database.migration_script(latest()).unwrap();
        assert!(!nothing.contains("FUNCTION"), "{nothing}");
    }

    #[test]
    fn the_script_from_a_release_lacks_the_functions_that_it_has() {
        let script = |from| Database::new("host=localhost").unwrap().migration_script(from).unwrap();
        let has_it = |from| script(from).contains(r#"CREATE OR REPLACE FUNCTION "venturi".add_histograms("#);
        assert_eq!([0, 4, 37, 50].map(has_it), [true, true, true, false]);
    }

    #[test]
    fn a_literal_holds_any_text() {
        assert_eq!(literal("plain"), "'plain'");
        assert_eq!(literal("it's"), "'it''s'");
        assert_eq!(literal(r"a\b'c"), r"E'a\\b''c'");
    }
}
