//! The promises of `docs/operate/shutdown.md`.

mod contract;
mod dropping;
mod processes;
