//! Claims by ID of jobs whose kind has limits, and what searches leave to them.

use super::*;

fn left(reply: &ClaimReply) -> Vec<i64> {
    assert!(reply.left.iter().all(|job| job.reason == LeftAs::NeedsLanes), "{reply:?}");
    reply.left.iter().map(|job| job.id).collect()
}

#[test]
fn claims_by_id_and_searches_share_a_limit_and_a_rate() {
    for limits in [Limits::none().in_all(3), Limits::none().rate_in_all(10, 1_000 * SECOND).burst(3)] {
        let mut db = Db::new();
        db.limit("a", "", limits.clone());
        let jobs = db.enqueue(vec![job("a"); 5]);
        assert_eq!(db.lanes(1).len(), 1);
        let reply = db.claim(unblocked(&jobs));
        assert_eq!((ids(&reply), left(&reply)), (jobs[1..3].to_vec(), jobs[3..].to_vec()), "{limits}");
        assert_eq!((db.start().len(), db.claim(unblocked(&jobs)).size()), (0, 0), "{limits}");
    }
}

#[test]
fn a_claim_by_id_leaves_a_limited_job_to_a_search_unless_it_can_check_all_its_rules() {
    let causes = [
        "UPDATE {schema}.kind_state SET cools_until = now() + '1 h'",
        "UPDATE {schema}.kind_state SET names = '{a,b}'",
        "UPDATE {schema}.live SET start_by = now() - interval '1 s' WHERE priority = 0",
        "UPDATE {schema}.live SET lane = 'x' WHERE priority = 0",
        "UPDATE {schema}.live SET losses = 2 WHERE priority = 0",
    ];
    for cause in causes {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().in_all(9));
        let jobs = db.enqueue(vec![NewJob { priority: Priority::High, ..job("a") }, job("a")]);
        db.run(cause);
        assert_eq!(left(&db.claim(unblocked(&jobs))), jobs, "the second job must not overtake the first: {cause}");
    }
}

#[test]
fn a_claim_by_id_does_not_wait_for_another_claim_of_its_kind() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().in_all(1));
    let jobs = db.enqueue(vec![job("a"); 2]);
    let mut other = session();
    other.batch_execute("BEGIN").unwrap();
    let first = SettleAndClaim { settle: None, claim: Some(unblocked(&jobs[..1])) };
    assert_eq!(ask_inside(&mut other, &db.texts, &first).unwrap().claim.unwrap().size(), 1);
    assert_eq!(left(&db.claim(unblocked(&jobs[1..]))), jobs[1..]);
}

#[test]
fn a_search_says_whether_a_limit_in_all_holds_jobs_back() {
    for (jobs, waiting) in [(2, vec![]), (3, vec!["a".to_owned()])] {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().in_all(2));
        db.enqueue(vec![job("a"); jobs]);
        assert_eq!(db.claim(in_lanes(ME)).lanes.unwrap().waiting, Some(waiting));
    }
}
