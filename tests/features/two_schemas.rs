//! What a transaction notes for one schema has no effect on another.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use postgres::Client;

use super::site::Site;

/// Runs the statements in this session, first for one schema and then for the other.
fn in_both(client: &mut Client, sites: &[Site<()>; 2], sql: &str) {
    for site in sites {
        client.batch_execute(&sql.replace("{schema}", site.schema.name())).unwrap();
    }
}

fn two_sites() -> [Site<()>; 2] {
    [Site::of(false), Site::of(false)]
}

#[test]
fn the_old_jobs_of_one_transaction_are_within_the_mark_of_each_schema() {
    test_support::not_on_citus!("a transaction can't write to the schemas of two nodes");
    let sites = two_sites();
    let mut client = sites[0].client();
    client.batch_execute("BEGIN").unwrap();
    let insert = "INSERT INTO {schema}.live (kind, payload, created_at)
        SELECT 'a', '1', date_trunc('second', now()) - interval '1 h' + n * interval '1 ms'
        FROM generate_series(1, 100) n";
    in_both(&mut client, &sites, insert);
    client.batch_execute("COMMIT").unwrap();
    for site in &sites {
        let outside = "SELECT count(*) FROM live job
            WHERE NOT EXISTS (SELECT FROM late_key WHERE keys @> key_of(job.created_at, job.id))";
        assert_eq!(site.value::<i64>(outside), 0);
    }
}

#[test]
fn a_repeated_call_in_one_schema_keeps_no_job_of_another_from_completing() {
    test_support::not_on_citus!("a transaction can't write to the schemas of two nodes");
    let sites = two_sites();
    let mut client = sites[0].client();
    let running = "
        INSERT INTO {schema}.live (id, kind, payload, state, run_count, claimed_by, claimed_at, claim_expires_at)
        VALUES (-7, 'a', '1', 2, 1, 'w', now(), now() + interval '1 h');
        INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('a', 'k', -7, now() + interval '1 h')";
    in_both(&mut client, &sites, running);

    let [first, second] = sites.each_ref().map(|site| site.schema.name());
    client.batch_execute(&format!("BEGIN; SELECT {first}.enqueue('a', once_key => 'k', once_for => 60)")).unwrap();
    let complete = |schema| format!("SELECT {schema}.complete_jobs('w', '{{-7}}', '{{1}}', NULL, NULL, 0, 60, NULL)");
    client.batch_execute(&complete(second)).unwrap();
    let refusal = client.batch_execute(&complete(first)).unwrap_err();
    assert!(format!("{refusal:?}").contains("its own once key"), "{refusal:?}");
}

#[test]
fn one_statement_that_deletes_limits_in_two_schemas_frees_the_kind_in_both() {
    test_support::not_on_citus!("a transaction can't write to the schemas of two nodes");
    let sites = two_sites();
    let mut client = sites[0].client();
    in_both(&mut client, &sites, "INSERT INTO {schema}.limits (kind, in_all) VALUES ('a', 1), ('b', 1)");
    let [first, second] = sites.each_ref().map(|site| site.schema.name());
    // Both tables lose their rows in turns.
    let delete = format!(
        "WITH one AS (DELETE FROM {first}.limits RETURNING kind), other AS (DELETE FROM {second}.limits RETURNING kind)
         SELECT (SELECT kind FROM one LIMIT 1), (SELECT kind FROM other LIMIT 1)"
    );
    client.batch_execute(&delete).unwrap();
    for site in &sites {
        assert_eq!(site.value::<i64>("SELECT count(*) FROM kind_state WHERE needs > 0"), 0);
    }
}
