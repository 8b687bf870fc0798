//! The client's session has `plan_cache_mode = force_generic_plan`.

use super::stage::{End, SERVER, Stage, execute};
use super::tour::tour;

/// No other test logs plans. The JIT is off, because the costs show what it would do, also on a server that lacks it.
const SETTINGS: &str = "SET plan_cache_mode = force_generic_plan; SET jit = off; LOAD 'auto_explain';
    SET auto_explain.log_min_duration = 0; SET auto_explain.log_nested_statements = on";

/// The default of `jit_above_cost`. The server compiles a costlier plan each time that it runs.
const JIT_ABOVE_COST: f64 = 100_000.0;

#[test]
fn with_generic_plans_each_call_works_and_is_too_cheap_for_the_jit() {
    let stage = Stage::new();
    stage.transaction(End::Commit, |tx| execute(tx, SETTINGS));
    tour(&stage);
    assert_eq!(stage.seen_by_client("SELECT current_setting('plan_cache_mode')"), ["force_generic_plan"]);

    let log = SERVER.log().unwrap();
    let plans: Vec<&str> = log.split("Query Text: ").skip(1).collect();
    assert!(plans.iter().any(|plan| plan.contains("Insert on live")), "the log has no plan of an enqueue");
    for plan in plans {
        assert!(total_cost(plan) < JIT_ABOVE_COST, "{plan}");
    }
}

/// Reads the 8.25 of the top node's `(cost=0.15..8.25 rows=1 width=32)`.
fn total_cost(plan: &str) -> f64 {
    let (_, costs) = plan.split_once("(cost=").unwrap();
    let (_, rest) = costs.split_once("..").unwrap();
    let (total, _) = rest.split_once(' ').unwrap();
    total.parse().unwrap()
}
