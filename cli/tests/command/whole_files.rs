//! `venturi enqueue --lines` stores all lines of a regular file, or none.

use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Child, Stdio};

use postgres::{Client, NoTls};
use test_support::cluster::signal;
use test_support::wait::until;

use crate::fixture::Fixture;
use crate::questions::rows;

/// The numbers from 1 to 11,000, which are more than a batch.
struct Numbers(PathBuf);

impl Numbers {
    fn with_line_10500(fixture: &Fixture, line: &str) -> Self {
        let path = std::env::temp_dir().join(format!("{}_whole.jsonl", fixture.schema));
        let text: String = (1..=11_000).map(|nth| format!("{nth}\n")).collect();
        fs::write(&path, text.replace("\n10500\n", &format!("\n{line}\n"))).expect("a file");
        Self(path)
    }

    fn arguments(&self) -> [&str; 4] {
        ["enqueue", "mail", "--lines", self.0.to_str().expect("a plain name")]
    }
}

impl Drop for Numbers {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

/// A trigger that runs this statement for the payload 10500.
fn add_trigger(fixture: &Fixture, timing: &str, statement: &str) {
    fixture.run(&format!(
        "CREATE FUNCTION {{schema}}.of_user() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN {statement}; RETURN NULL; END $$;
         CREATE CONSTRAINT TRIGGER of_user AFTER INSERT ON {{schema}}.live {timing} FOR EACH ROW
         WHEN (NEW.payload::text = '10500') EXECUTE FUNCTION {{schema}}.of_user()"
    ));
}

fn expect_refusal(fixture: &Fixture, line: &str, cause: &str) {
    let file = Numbers::with_line_10500(fixture, line);
    let mut redirected = fixture.command(&["enqueue", "mail", "--lines", "-", "--pooled"]);
    redirected.stdin(File::open(&file.0).expect("the file"));
    for mut command in [fixture.command(&file.arguments()), redirected] {
        let ended = command.output().expect("the binary runs");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(["line 10500: ", cause, "no line is stored"].iter().all(|it| said.contains(it)), "{said}");
        assert_eq!((ended.status.code(), rows(fixture, "live")), (Some(1), 0));
    }
    assert_eq!(fixture.venturi(&Numbers::with_line_10500(fixture, "0").arguments()).out, "11000 jobs\n");
    assert_eq!(rows(fixture, "live"), 11_000);
}

#[test]
fn a_line_that_a_constraint_refuses_stores_nothing() {
    let fixture = Fixture::named("whole_check");
    fixture.run("ALTER TABLE {schema}.live ADD CONSTRAINT of_user CHECK (payload::text <> '10500')");
    expect_refusal(&fixture, "10500", "of_user");
}

#[test]
fn a_line_that_conflicts_with_one_of_an_earlier_batch_stores_nothing() {
    let fixture = Fixture::named("whole_unique");
    fixture.run("CREATE UNIQUE INDEX of_user ON {schema}.live ((payload::text))");
    expect_refusal(&fixture, "1", "of_user");
}

#[test]
fn a_line_that_a_deferred_trigger_refuses_is_named_too() {
    let fixture = Fixture::named("whole_deferred");
    add_trigger(&fixture, "INITIALLY DEFERRED", "RAISE 'not this one'");
    expect_refusal(&fixture, "10500", "not this one");
}

#[test]
fn a_line_that_the_encoding_of_the_database_lacks_stores_nothing() {
    let server = Fixture::empty("whole_latin");
    let name = &server.schema;
    server.run(&format!("CREATE DATABASE {name} TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'"));
    let separator = match (server.url.contains("://"), server.url.contains('?')) {
        (false, _) => ' ',
        (true, false) => '?',
        (true, true) => '&',
    };
    let fixture = Fixture::at("whole_latin", format!("{}{separator}dbname={name}", server.url));
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    expect_refusal(&fixture, "\"🦀\"", "LATIN1");
    drop(fixture);
    server.run(&format!("DROP DATABASE {name} WITH (FORCE)"));
}

/// Lets line 10500 wait for the returned client's lock. Also returns a query for its session.
fn held_import(fixture: &Fixture, file: &Numbers) -> (Child, Client, String) {
    fixture.run("CREATE TABLE {schema}.gate ()");
    add_trigger(fixture, "", "LOCK {schema}.gate");
    let mut holder = Client::connect(&fixture.url, NoTls).expect("a connection");
    holder.batch_execute(&format!("BEGIN; LOCK {}.gate", fixture.schema)).expect("a lock");
    let child = fixture.command(&file.arguments()).stderr(Stdio::piped()).spawn().expect("the binary runs");
    let waiting = "FROM pg_locks WHERE relation = '{schema}.gate'::regclass AND NOT granted";
    until("the import waits", || fixture.value::<bool>(&format!("SELECT EXISTS (SELECT {waiting})")));
    (child, holder, waiting.to_owned())
}

#[test]
fn ctrl_c_stores_nothing() {
    let fixture = Fixture::named("whole_interrupted");
    let file = Numbers::with_line_10500(&fixture, "10500");
    let (child, holder, _) = held_import(&fixture, &file);
    signal(child.id(), "INT").unwrap();
    drop(holder);
    let ended = child.wait_with_output().unwrap();
    assert!(String::from_utf8_lossy(&ended.stderr).contains("interrupted; no line is stored"), "{ended:?}");
    assert_eq!((ended.status.signal(), rows(&fixture, "live")), (Some(2), 0));
}

#[test]
fn a_lost_connection_stores_nothing() {
    let fixture = Fixture::named("whole_lost");
    let file = Numbers::with_line_10500(&fixture, "10500");
    let (child, _holder, waiting) = held_import(&fixture, &file);
    fixture.run(&format!("SELECT pg_terminate_backend(pid) {waiting}"));
    let ended = child.wait_with_output().unwrap();
    assert!(String::from_utf8_lossy(&ended.stderr).contains("; no line is stored\n"), "{ended:?}");
    assert_eq!((ended.status.code(), rows(&fixture, "live")), (Some(1), 0));
}

#[test]
fn a_connection_that_ends_during_the_commit_leaves_the_whole_file_in_doubt() {
    let fixture = Fixture::named("whole_doubt");
    // The trigger puts off a second one until the commit.
    fixture.run(
        "CREATE TABLE {schema}.late ();
         CREATE FUNCTION {schema}.hang_up() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(5); RETURN NULL; END $$;
         CREATE CONSTRAINT TRIGGER hang_up AFTER INSERT ON {schema}.late INITIALLY DEFERRED
         FOR EACH ROW EXECUTE FUNCTION {schema}.hang_up()",
    );
    add_trigger(&fixture, "", "SET CONSTRAINTS {schema}.hang_up DEFERRED; INSERT INTO {schema}.late SELECT");
    let failed = fixture.venturi(&Numbers::with_line_10500(&fixture, "10500").arguments());
    assert!(failed.code == 1 && failed.err.contains("either all lines are stored or none"), "{}", failed.err);
    assert_eq!(rows(&fixture, "live"), 0);
}
