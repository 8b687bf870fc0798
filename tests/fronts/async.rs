//! Runs the shared suite on the async front-end, with several executors and with none.

use crate::harness::async_front;

use async_front::{Async, Executor, Hands};

/// Tests that make no sense with threads.
mod futures_only {
    fn front() -> super::Async {
        super::Async { mount: crate::suite::mount!(), executor: super::Executor::Bare, hands: super::Hands::Spawned }
    }

    crate::suite::bodies! { tests:
        futures: [
            a_spawner_that_throws_runs_away_ends_the_worker,
            a_spawner_that_panics_ends_the_worker,
            a_spawner_that_fails_now_and_then_costs_no_job_a_failure,
            a_worker_whose_future_is_dropped_gives_its_jobs_back,
            a_future_that_never_yields_is_left_claimed,
            one_worker_runs_futures_and_threads_each_by_its_own_rules,
            an_enqueue_that_is_dropped_may_be_stored_and_one_that_never_began_is_not,
            a_migration_that_is_dropped_leaves_no_session,
        ]
    }
}

/// The blocking handlers of an async worker. Its calls are those of `bare`.
mod bare_blocking {
    fn front() -> super::Async {
        super::Async { mount: crate::suite::mount!(), executor: super::Executor::Bare, hands: super::Hands::Threads }
    }

    crate::suite::bodies!(transactions);
    crate::suite::bodies! { tests:
        surrounding: [
            layers_surround_each_run_in_their_order_and_see_its_result,
            a_layer_may_replace_the_result,
            a_panic_in_a_layer_is_the_runs_and_outer_layers_see_it,
        ]
    }
}

// The calls run without an executor, which shows that none needs one.
async_front::executors! {
    tokio_threads_spawning: TokioThreads, Spawned, crate::suite::bodies!(handlers);
    bare_queue: Bare, Inside, crate::suite::bodies!(queue);
    bare_engine: Bare, Inside, crate::suite::bodies!(engine);
}

/// Further executors, and the long tests of the core that `blocking.rs` mounts, too.
mod repeats {
    super::async_front::executors! {
        bare_blocking: Bare, Threads, crate::suite::bodies!(runs);
        tokio_current: TokioCurrent, Inside, crate::suite::bodies!(brief);
        smol_spawning: Smol, Spawned, crate::suite::bodies!(brief);
        bare: Bare, Inside, crate::suite::bodies!(handlers);
        slow: TokioThreads, Spawned, crate::suite::bodies!(slow);
    }
}
