//! Runs both front-ends behind PgBouncer. One executor is enough, because all use the same driver.

use crate::harness::async_front;
use crate::harness::blocking_front;

use blocking_front::Blocking;

macro_rules! pooling {
    () => {
        crate::suite::bodies! { tests: pooling: [
            over_a_pooler_everything_works_by_polling,
            over_a_pooler_jobs_start_and_are_cancelled_without_a_setting,
            over_a_pooler_lanes_keep_their_order_and_limits,
            over_a_pooler_a_migration_is_judged_the_same_whatever_others_have_set,
            over_a_pooler_jobs_are_merged_controlled_and_asked_about,
            over_a_pooler_abandoned_statements_run_into_their_time_out,
            a_worker_behind_a_pooler_listens_on_the_direct_connection,
            listen_on_has_to_lead_past_the_pooler,
            a_plain_proxy_is_no_pooler,
            poolers_behind_a_load_balancer_keep_nothing_either,
            in_session_mode_a_worker_hears_of_new_jobs,
            the_test_kit_leaves_nothing_in_a_pool,
            the_doctor_reports_an_unexpected_pooler,
            options_that_a_pooler_refuses_are_named_in_the_error,
            a_wrong_password_at_a_pooler_is_refused_for_good,
        ] }
    };
}

/// Both front-ends connect through the same driver, so the short tier has only futures.
mod repeats {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    pooling!();
}

async_front::executors! {
    tokio: TokioThreads, Spawned, pooling!();
}
