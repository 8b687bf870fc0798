//! `venturi recover`.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use super::fixture::Fixture;

fn with_expired_lease() -> Fixture {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.live (kind, payload, state, run_count, claimed_by, claim_expires_at)
         VALUES ('charge', '1', 2, 1, 'ada', now() - interval '10 minutes')",
    );
    fixture
}

#[test]
fn a_worker_that_comes_back_after_an_outage_keeps_its_job() {
    let fixture = with_expired_lease();
    let mut recover = fixture.command(&["recover"]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut said = String::new();
    BufReader::new(recover.stderr.as_mut().unwrap()).read_line(&mut said).unwrap();
    fixture.run("UPDATE {schema}.live SET claim_expires_at = 'infinity' WHERE state = 2");
    let ended = recover.wait_with_output().unwrap();
    assert_eq!(String::from_utf8_lossy(&ended.stdout), "0 pending again, 0 dead, 0 cancelled\n");
    assert!(said.contains("waiting up to 40s"), "{said}");
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.live WHERE state = 2"), 1);
}

#[test]
fn a_lease_that_nobody_renews_within_the_grace_is_recovered() {
    let fixture = with_expired_lease();
    assert_eq!(fixture.venturi(&["recover", "--grace", "1s"]).out, "1 pending again, 0 dead, 0 cancelled\n");
    let again = fixture.venturi(&["recover", "--grace", "1h"]);
    assert_eq!((&*again.out, &*again.err), ("0 pending again, 0 dead, 0 cancelled\n", ""));
}
