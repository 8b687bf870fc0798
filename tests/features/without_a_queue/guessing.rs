//! A process guesses the schema from its earlier connections, and may be wrong.

use postgres::{Client, NoTls};
use test_support::alone::in_own_process;
use test_support::cluster::Cluster;
use venturi::ErrorKind;
use venturi::blocking::prelude::*;
use venturi::enqueue::Effect;

use super::Greet;

/// Another program has migrated it, so this one knows nothing of its schemas.
fn database_with(server: &Cluster, name: &str, schemas: &[&str]) -> Client {
    let url = server.create_database(name).unwrap();
    let mut client = Client::connect(&url, NoTls).unwrap();
    for name in schemas {
        let script = Database::new(&url).unwrap().schema(name).unwrap().migration_script(0).unwrap();
        client.batch_execute(&script).unwrap();
    }
    client
}

fn jobs(client: &mut Client, schema: &str) -> i64 {
    client.query_one(&format!("SELECT count(*) FROM {schema}.jobs"), &[]).unwrap().get(0)
}

fn enqueue_with_path(client: &mut Client, path: &str) -> Result<Effect, venturi::Error> {
    let mut tx = client.transaction().unwrap();
    tx.batch_execute(&format!("SET LOCAL search_path = {path}")).unwrap();
    let enqueued = tx.enqueue(Greet)?;
    tx.commit().unwrap();
    Ok(enqueued.effect)
}

#[test]
fn a_search_path_beats_the_default_schema_of_earlier_calls() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["venturi", "other"]);
        let paths = ["public", "venturi, other", "other, venturi", "other", "public"];
        let effects = paths.map(|path| enqueue_with_path(&mut client, path).unwrap());
        let [new, same] = [Effect::Inserted, Effect::Replaced];
        assert_eq!(effects, [new, same, new, same, same]);
        assert_eq!([jobs(&mut client, "venturi"), jobs(&mut client, "other")], [1, 1]);
    });
}

#[test]
fn the_default_schema_is_found_after_calls_with_a_search_path() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["venturi", "other"]);
        for path in ["other", "other", "public"] {
            enqueue_with_path(&mut client, path).unwrap();
        }
        assert_eq!([jobs(&mut client, "venturi"), jobs(&mut client, "other")], [1, 1]);
    });
}

#[test]
fn a_schema_that_is_gone_does_not_matter_to_the_next_one() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["north", "a \"b\" c"]);
        enqueue_with_path(&mut client, "north").unwrap();
        client.batch_execute("DROP SCHEMA north CASCADE").unwrap();
        let awkward = r#""a ""b"" c""#;
        let effects = [(); 2].map(|()| enqueue_with_path(&mut client, awkward).unwrap());
        assert_eq!((effects, jobs(&mut client, awkward)), ([Effect::Inserted, Effect::Replaced], 1));
    });
}

#[test]
fn a_process_that_has_named_both_schemas_never_guesses_wrong() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut shop = database_with(&server, "shop", &["venturi"]);
        let mut reports = database_with(&server, "reports", &["other"]);
        drop(Queue::lazy(&Database::new(&server.url_of("reports")).unwrap().schema("other").unwrap()));
        enqueue_with_path(&mut shop, "public").unwrap();
        enqueue_with_path(&mut reports, "other").unwrap();
    });
}

#[test]
fn in_a_database_without_the_guessed_schema_only_one_transaction_fails() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut shop = database_with(&server, "shop", &["venturi"]);
        let mut reports = database_with(&server, "reports", &["other"]);
        enqueue_with_path(&mut shop, "public").unwrap();
        let error = enqueue_with_path(&mut reports, "other").unwrap_err();
        assert!(
            error.kind() == ErrorKind::SchemaMissing && error.to_string().contains("earlier connections"),
            "{error}"
        );
        for _ in 0..2 {
            enqueue_with_path(&mut reports, "other").unwrap();
            enqueue_with_path(&mut shop, "public").unwrap();
        }
    });
}

#[test]
fn outside_of_a_transaction_a_wrong_guess_goes_unnoticed() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut shop = database_with(&server, "shop", &["venturi"]);
        let mut reports = database_with(&server, "reports", &["other"]);
        enqueue_with_path(&mut reports, "other").unwrap();
        shop.enqueue(Greet).unwrap();
        assert_eq!(jobs(&mut shop, "venturi"), 1);
    });
}

/// The role `clerk`, which may enqueue in this schema.
fn become_producer_of(client: &mut Client, schema: &str) {
    let sql = format!("CREATE ROLE clerk; SELECT {schema}.grant_role('producer', 'clerk'); SET ROLE clerk");
    client.batch_execute(&sql).unwrap();
}

#[test]
fn a_schema_that_the_role_may_not_use_is_an_error_and_no_other_one_gets_the_job() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["venturi", "tenant"]);
        become_producer_of(&mut client, "venturi");
        // The first call asks. The one after a success guesses.
        assert_eq!(enqueue_with_path(&mut client, "Tenant").unwrap_err().kind(), ErrorKind::Permission);
        enqueue_with_path(&mut client, "public").unwrap();
        for path in [r#""$user", tenant, public"#, "tenant, venturi"] {
            assert_eq!(enqueue_with_path(&mut client, path).unwrap_err().kind(), ErrorKind::Permission, "{path}");
        }
    });
}

#[test]
fn a_role_for_another_schema_is_told_to_repeat_its_first_transaction() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["venturi", "other"]);
        enqueue_with_path(&mut client, "public").unwrap();
        become_producer_of(&mut client, "other");
        let error = enqueue_with_path(&mut client, "other").unwrap_err();
        assert!(error.kind() == ErrorKind::Permission && error.to_string().contains("repeat the"), "{error}");
        assert_eq!(enqueue_with_path(&mut client, "other").unwrap(), Effect::Inserted);
    });
}

#[test]
fn a_later_schema_on_the_path_gets_no_job_because_the_first_one_lacks_the_function() {
    in_own_process(|| {
        let server = Cluster::start().unwrap();
        let mut client = database_with(&server, "shop", &["old", "shared"]);
        client.batch_execute("ALTER FUNCTION old.store_keyed RENAME TO of_an_older_release").unwrap();
        for _ in 0..2 {
            enqueue_with_path(&mut client, "old, shared").unwrap_err();
        }
        assert_eq!(jobs(&mut client, "shared"), 0);
    });
}
