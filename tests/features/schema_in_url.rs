//! The connection string names a schema, as those of Prisma and JDBC do.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use test_support::cluster::shared_url;
use venturi::enqueue::Prepared;
use venturi::{Database, Error, ErrorKind, JobId, JobStatus, Task, r#async, blocking};

use super::site::Site;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail;

fn database_with(option: &str) -> Database {
    let url = shared_url().unwrap();
    let separator = if url.contains('?') { '&' } else { '?' };
    Database::new(&format!("{url}{separator}{option}")).unwrap()
}

#[test]
fn nothing_uses_the_default_schema_if_the_url_names_another() {
    let mut client = Site::<()>::of(false).client();
    for option in ["schema=staging", "currentSchema=staging", "currentSchema=staging,public"] {
        let database = database_with(option);
        let lazy = blocking::Queue::lazy(&database);
        let results: [Result<(), Error>; 11] = [
            blocking::Worker::recommended(()).database(database.clone()).register_fn(|_: Mail| ()).build().map(drop),
            r#async::Worker::recommended(()).database(database.clone()).register_fn(|_: Mail| ()).build().map(drop),
            blocking::Queue::connect(&database).map(drop),
            block_on(r#async::Queue::connect(&database)).map(drop),
            lazy.enqueue(Mail).map(drop),
            lazy.enqueue_with(&mut client, Mail).map(drop),
            lazy.enqueue_many_with(&mut client, [Mail, Mail]).map(drop),
            lazy.signal_with(&mut client, JobId::from(1), "paid", &1).map(drop),
            database.migration_script(0).map(drop),
            blocking::migrate(&database).map(drop),
            block_on(r#async::migrate(&database)).map(drop),
        ];
        for (nth, result) in results.into_iter().enumerate() {
            let error = result.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Config, "call {nth}: {error}");
            assert!(error.to_string().contains("Database::schema"), "call {nth}: {error}");
        }
        let refusal = client.prepare(&Prepared::statement(&database)).unwrap_err();
        assert!(refusal.as_db_error().unwrap().message().contains("Database::schema"), "{refusal:?}");
    }
}

#[test]
fn a_url_may_name_a_schema_if_the_program_chooses_that_of_the_queue() {
    let site = Site::<()>::of(false);
    let database = database_with("schema=staging").schema(site.schema.name()).unwrap();
    let id = blocking::Queue::connect(&database).unwrap().enqueue(Mail).unwrap().id;
    blocking::Worker::recommended(()).database(database).register_fn(|_: Mail| ()).build().unwrap().drain().unwrap();
    assert_eq!(site.job(id).status, JobStatus::Completed);
}

#[test]
fn a_url_with_the_schema_public_or_venturi_leads_to_the_default_schema() {
    let usual = Prepared::statement(&Database::new("host=localhost").unwrap());
    for option in ["schema=public", "currentSchema=public", "schema=venturi", "schema="] {
        assert_eq!(Prepared::statement(&database_with(option)), usual, "{option}");
    }
}
