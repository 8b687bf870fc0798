//! Keeps a backlog of urgent jobs from starving the less urgent ones.
//!
//! A claim takes jobs by priority, so Low would wait for as long as High has a backlog. With the
//! `priority_ratio` 4, of 16 starts 3 should go to Normal and 1 to Low. How the worker achieves
//! that depends on what is scarce:
//!
//! * If it is the worker's slots, `priority_quotas.rs` counts what each priority is owed.
//! * If it is the permits under a limit or a cap, `boosts.rs` draws lots.
//!
//! A quota leaves the more urgent jobs out of one claim (`priority_floor.rs`).

pub(super) mod boosts;
pub(super) mod priority_floor;
pub(super) mod priority_quotas;
