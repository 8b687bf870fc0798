//! Many jobs in one state, and their numbers in the database.

use postgres::{Client, NoTls};
use tokio::task::block_in_place;

use crate::shared::Fixture;

pub(crate) const COMPLETED: u8 = 3;
pub(crate) const DEAD: u8 = 4;

/// Adds jobs of the kind `mail` in the lane `acme` that are due in an hour.
pub(crate) fn add_pending(fixture: &Fixture, jobs: u32) {
    fixture.execute(&format!(
        "INSERT INTO {{schema}}.live (kind, payload, lane, state, visible_at)
         SELECT 'mail', '1', 'acme', 1, now() + interval '1 hour' FROM generate_series(1, {jobs})"
    ));
}

/// Adds such jobs that have ended with the status of this code.
pub(crate) fn add_finished(fixture: &Fixture, jobs: u32, status: u8) {
    fixture.execute(&format!(
        "INSERT INTO {{schema}}.finished (
           id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
           kind, claimed_by, payload, lane)
         SELECT nextval('{{schema}}.job_id'), now(), now(), 1, 0, 1, {status}, {status},
           'mail', 'w', '1', 'acme'
         FROM generate_series(1, {jobs})"
    ));
}

/// Counts the rows of a table, which may have a condition, such as `live WHERE state = 2`.
pub(crate) fn rows(fixture: &Fixture, of: &str) -> i64 {
    block_in_place(|| {
        let url = std::env::var("DATABASE_URL").expect("a server");
        let mut client = Client::connect(&url, NoTls).expect("a connection");
        let count = format!("SELECT count(*) FROM {}.{of}", fixture.schema);
        client.query_one(&count, &[]).expect("a count").get(0)
    })
}
