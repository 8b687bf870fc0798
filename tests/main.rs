//! All integration tests, as one program. So shared code is compiled once, and tests that wait overlap with those that work.

mod cluster;
mod spare_schemas;
mod suite;
mod text_only;
#[cfg(unix)]
mod trouble;

mod r#async;
mod batches;
mod blocking;
mod boundaries;
mod chaos;
mod checker;
mod citus;
mod cluster_harness;
mod connecting;
mod contract;
mod cooldowns;
mod derive;
mod digest;
mod doctor;
mod documents;
mod examples;
mod excerpts;
mod inspection;
mod keys;
mod outages;
mod pgbouncer;
mod releases;
mod retries;
mod schedules;
mod sessions;
mod shared_slots;
mod shutdown_processes;
mod steps;
mod testing;
mod tls;
mod tracing;

#[test]
fn each_file_of_tests_is_part_of_this_program() {
    let listed = include_str!("main.rs").replace("r#", "");
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).unwrap() {
        let file = entry.unwrap().file_name().into_string().unwrap();
        let Some(name) = file.strip_suffix(".rs").filter(|name| !["main", "simulation"].contains(name)) else {
            continue;
        };
        assert!(listed.contains(&format!("\nmod {name};")), "tests/main.rs lacks `mod {name};`");
    }
}
