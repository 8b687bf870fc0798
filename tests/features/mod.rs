//! Each feature as an application uses it, on one front-end, and on both under `--full`.

mod batches;
mod busy_keys;
mod coalescing;
mod cooldowns;
mod derive;
mod doctor;
mod functions;
mod import;
mod inspection;
mod key_rules;
mod keys;
mod method_names;
mod metrics;
mod on_call;
mod outages;
mod replacing;
mod retries;
mod schedules;
mod sessions;
mod shared_slots;
mod site;
mod steps;
mod testing;
mod tracing;
mod watching;
mod without_a_queue;
