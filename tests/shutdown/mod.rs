//! The promises of `docs/shutdown.md`.

mod contract;
mod processes;
