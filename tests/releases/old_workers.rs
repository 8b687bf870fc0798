//! `migrate` refuses while it sees a worker that could not go on afterwards.

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use venturi::{r#async, blocking};

use super::frozen::{Frozen, last_release, releases};

/// Both front-ends and the script name the worker, and change nothing.
#[track_caller]
fn assert_refused(frozen: &Frozen, version: i32, worker: &str) -> String {
    let database = frozen.database("owner");
    let script = database.migration_script(version).expect("a script");
    let mut owner = Client::connect(&frozen.url("owner"), NoTls).expect("a connection");
    let by_script = owner.batch_execute(&script).expect_err("the script refuses");
    let by_script = by_script.as_db_error().expect("the server has refused").message().to_owned();
    owner.batch_execute("ROLLBACK").expect("it ends");
    let by_front_ends = [blocking::migrate(&database), block_on(r#async::migrate(&database))];
    let [first, second] = by_front_ends.map(|result| result.expect_err("it refuses").to_string());
    for said in [&by_script, &first, &second] {
        assert!(["stop the workers", worker, "count for another"].iter().all(|it| said.contains(it)), "{said}");
    }
    assert_eq!(blocking::pending_migrations(&database).expect("an answer").version, version);
    by_script
}

#[test]
fn an_older_schema_than_that_of_the_last_release_is_upgraded_only_without_live_workers() {
    for version in releases().into_iter().filter(|version| *version < last_release()) {
        let mut frozen = Frozen::with_live_workers(version);
        let holders = frozen.rows("SELECT claimed_by FROM frozen_schema.live WHERE state = 2");
        let said = assert_refused(&frozen, version, holders.first().expect("a claim").trim_matches(['(', ')']));
        assert_eq!(said.contains("end their leases"), version < 31, "{said}");
        frozen.let_workers_expire();
        frozen.migrate();
    }
}

#[test]
fn on_the_schema_of_the_last_release_only_the_workers_of_earlier_ones_are_in_the_way() {
    let mut frozen = Frozen::with_live_workers(last_release());
    frozen.run(
        "INSERT INTO frozen_schema.worker (name, version, kinds, expires_at)
         VALUES ('running', '0.1.2 (schema 46)', '{}', now() + '1 h'),
                ('killed', '0.1.2 (schema 46)', '{}', now()),
                ('stopped', '0.1.2 (schema 46)', '{}', '-infinity')",
    );
    assert_refused(&frozen, last_release(), "it sees 1: running of 0.1.2 (schema 46);");
    frozen.run("UPDATE frozen_schema.worker SET expires_at = '-infinity' WHERE name = 'running'");
    frozen.migrate();
    assert!(!frozen.rows("SELECT name FROM frozen_schema.worker WHERE expires_at > now()").is_empty());
}
