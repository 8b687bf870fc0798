//! Tests the shutdown contract on both front-ends, and on a worker with both kinds of handlers.

use crate::harness::async_front;
use crate::harness::blocking_front;

use std::fs;
use std::path::Path;

use blocking_front::Blocking;

macro_rules! both {
    () => {
        crate::suite::bodies! { tests: contract: [
            a_stopping_worker_keeps_the_claim_of_a_running_handler_beside_a_peer,
            a_job_whose_claim_is_answered_during_the_drain_is_released_before_it_starts,
            a_job_that_another_has_by_now_is_neither_settled_nor_released,
            without_a_time_to_wind_down_only_threads_are_waited_for,
            a_worker_whose_server_hangs_ends_in_its_time_and_says_what_it_left,
            a_worker_whose_table_is_locked_ends_in_its_time_and_says_what_it_left,
            a_held_run_delays_the_stop,
        ] }
    };
}

macro_rules! futures {
    () => {
        both!();
        crate::suite::bodies! { tests: contract: [
            a_released_job_has_changed_in_nothing_but_its_claim,
            a_release_never_counts_as_a_failure,
            the_first_of_time_out_and_shutdown_decides,
            a_future_that_ends_although_it_was_to_be_dropped_is_settled,
            a_timed_out_job_is_retried_only_when_its_hold_is_gone,
            a_release_whose_reply_was_lost_is_stored_once,
        ] }
    };
}

macro_rules! threads {
    () => {
        both!();
        crate::suite::bodies! { tests: contract: [
            a_thread_is_waited_for_through_all_windows,
            the_result_of_a_late_thread_is_settled_as_usual,
            a_thread_that_times_out_keeps_its_slot_and_delays_the_stop,
            a_thread_never_times_out_after_the_shutdown_was_forced,
        ] }
    };
}

mod threads {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    threads!();
}

macro_rules! futures_only {
    () => {
        crate::suite::bodies! { tests: contract: [
            a_time_out_counts_from_the_start_of_the_handler,
            a_future_that_has_not_begun_when_the_time_is_over_is_released_and_never_begins,
            what_has_stopped_is_released_within_a_renewal_after_run_was_dropped,
            a_dropped_run_still_settles_what_its_threads_return,
            a_worker_that_is_dropped_unrun_does_nothing,
            a_token_that_was_cancelled_before_the_run_stops_it_at_once,
        ] }
    };
}

async_front::executors! {
    futures_on_tokio: TokioThreads, Spawned, futures!();
    /// Tests that make no sense with threads.
    what_only_futures_can: Bare, Spawned, futures_only!();
}

mod repeats {
    super::async_front::executors! {
        threads_beside_futures: TokioCurrent, Threads, threads!();
        futures_on_smol: Smol, Spawned, futures!();
        futures_inside: Bare, Inside, futures!();
    }
}

/// The files behind the short names in the table of rules.
const FILES: [(&str, &str); 8] = [
    ("threads", "src/worker/tests/contract_threads.rs"),
    ("trouble", "src/worker/tests/contract_trouble.rs"),
    ("stories", "src/worker/tests/simulation/mod.rs"),
    ("processes", "tests/shutdown/processes.rs"),
    ("pool", "src/threads/pool/tests.rs"),
    ("task", "async/task/tests.rs"),
    ("config", "src/worker/settings.rs"),
    ("", "src/worker/tests/contract.rs"),
];

#[test]
fn every_rule_of_the_contract_names_tests_that_exist() {
    let read = |path: &str| {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
        fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    };
    let table = read("src/worker/tests/contract.rs");
    let lines = table.lines().skip_while(|line| *line != "//! ```text").skip(1).take_while(|line| *line != "//! ```");
    let mut rules = Vec::new();
    for line in lines.filter_map(|line| line.strip_prefix("//! ")) {
        let (rule, test) = line.split_at(6);
        rules.extend(Some(rule.trim_end()).filter(|rule| !rule.is_empty()));
        let (file, name) = test.split_once(": ").unwrap_or(("", test));
        let path =
            FILES.iter().find(|(short, _)| *short == file).map_or(format!("tests/{file}.rs"), |it| it.1.to_owned());
        assert!(read(&path).contains(&format!("fn {name}(")), "{rule} {name} is not in {path}");
    }
    let all: Vec<_> = (1..=42).map(|number| format!("C-{number:02}")).collect();
    assert_eq!(rules, all);
}
