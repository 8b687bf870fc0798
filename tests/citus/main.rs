//! venturi on private Citus clusters, through the public API and in both front-ends. `scripts/test-citus` runs this.
//!
//! Workers and queues have the roles of `docs/operate/security.md`, and the owner of the tables is no superuser.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "these are tests: real servers are waited for by the real clock, and what goes wrong shall be loud"
)]

mod balancer;
mod clones;
mod features;
mod ids;
mod moves;
mod restores;
mod roles;
mod schema_node;
mod shop;
mod site;
mod storm;
mod upgrades;
