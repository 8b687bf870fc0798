//! The released statements of workers of schema 10, beside new workers.

use super::*;
use crate::features::lanes::queries::limit_columns;
use crate::sql::param::{param, typed};

const CLAIM: &str = "SELECT {schema}.older_worker_claims('{a,other}')";

fn declare(db: &mut Db, kinds: &[&str], limits: &Limits) {
    let mut params = vec![param(kinds.to_vec())];
    params.extend(limit_columns(&vec![limits; kinds.len()]));
    let sql = db.render(include_str!("schema_10.sql"));
    db.client.query_typed(&sql, &typed(&params)).unwrap();
}

fn expire_others(db: &mut Db) {
    for _ in 0..2 {
        later(db, heartbeat(ME));
    }
}

#[test]
fn the_stricter_limit_holds_until_the_older_worker_has_expired() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    db.ask(declaration(ME, &["b", "a"], per_lane(2)));
    for (older, holds) in [(Limits::none(), 2), (per_lane(3), 2), (per_lane(1), 1)] {
        declare(&mut db, &["a"], &older);
        assert_eq!(limits(&mut db), [holds; 2].map(per_lane), "{older}");
    }
    expire_others(&mut db);
    assert_eq!((limits(&mut db), db.ask(ListLiveWorkers).len()), (vec![per_lane(2); 2], 1));
}

#[test]
fn the_limits_of_the_older_worker_hold_after_a_rollback() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    for (older, holds) in [(Limits::none(), vec![]), (per_lane(3), vec![per_lane(3); 2])] {
        let mut db = Db::new();
        db.ask(declaration(ME, &["b", "a"], per_lane(2)));
        declare(&mut db, &["a", "b"], &older);
        db.ask(Leave(ME.into()));
        assert_eq!(limits(&mut db), holds);
    }
}

#[test]
fn a_claim_of_schema_10_revives_its_limits_and_waits_for_no_lock() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    db.ask(declaration(ME, &["a"], per_lane(2)));
    declare(&mut db, &["a"], &per_lane(1));
    expire_others(&mut db);
    let mut holder = lock_limits(&db);
    db.run("SET lock_timeout = 0");
    db.run(CLAIM);
    assert_eq!(limits(&mut db), [per_lane(2)]);
    holder.batch_execute("COMMIT").unwrap();
    db.run(CLAIM);
    assert_eq!(limits(&mut db), [per_lane(1)]);
}

#[test]
fn the_limits_of_schema_10_hold_while_its_job_runs() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    let run = db.claimed_one(OTHER);
    db.run("UPDATE {schema}.live SET claim_expires_at = now() + interval '1 h'");
    db.ask(declaration(ME, &["a"], Limits::none()));
    declare(&mut db, &["a"], &per_lane(1));
    expire_others(&mut db);
    assert_eq!(limits(&mut db), [per_lane(1)]);
    db.settle_one(OTHER, bare(run, JournalEvent::Completed));
    expire_others(&mut db);
    assert_eq!(limits(&mut db), []);
}
