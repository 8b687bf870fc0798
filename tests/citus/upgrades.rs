//! What an upgrade leaves for the last release. `scripts/check-upgrade` runs its programs.

use crate::site::{Front, Site, shared};

/// A function that today's code lacks, with its copy, and an overload of today's that calls it.
const LEFTOVERS: [&str; 3] = [
    "CREATE FUNCTION SCHEMA.count_left() RETURNS bigint LANGUAGE plpgsql
     AS 'BEGIN RETURN (SELECT count(*) FROM live); END'",
    "CREATE FUNCTION SCHEMA.count_left_on_node() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN -1; END'",
    "CREATE FUNCTION SCHEMA.followed_job(left_over text) RETURNS bigint LANGUAGE plpgsql
     AS 'BEGIN RETURN count_left(); END'",
];

#[test]
fn a_function_that_is_left_for_the_last_release_gets_a_new_copy_which_the_other_copies_call() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    let mut owner = site.session("owner");
    // One function with a wrong path makes `migrate` install all of them again.
    for command in LEFTOVERS.into_iter().chain(["ALTER FUNCTION SCHEMA.recheck_lanes SET search_path = pg_catalog"]) {
        owner.batch_execute(&command.replace("SCHEMA", &site.schema)).unwrap();
    }
    site.migrate().unwrap();

    let body =
        |copy| site.value(&format!("SELECT prosrc FROM pg_proc WHERE oid = '{}.{copy}'::regprocedure", site.schema));
    assert_eq!(body("followed_job_on_node(text)"), "BEGIN RETURN count_left_on_node(); END");
    assert!(body("count_left_on_node()").contains("FROM live_"), "it reads the shard");
}
