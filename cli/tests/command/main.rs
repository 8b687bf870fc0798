//! Runs the real command on the server in `DATABASE_URL`, which `scripts/test` starts.
#![expect(clippy::expect_used, reason = "what cannot be prepared fails the test")]

mod at_work;
mod backups;
mod enqueueing;
mod fixture;
mod input;
mod inspection;
mod jobs;
mod json;
mod lanes;
mod like_psql;
mod lines;
mod migrating;
mod on_call;
mod page;
mod retries;
mod schedules;
mod schemas;
mod shortened;
mod states;
mod tables;
mod terminal;
mod tls;
mod ui;
mod watching;
mod workflows;
mod wrapping;
