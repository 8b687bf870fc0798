//! Connections: the address of the server, the settings of a session, and the meaning of errors.
#![deny(clippy::disallowed_methods)]

pub(crate) mod batch_size;
pub(crate) mod database;
pub(crate) mod engine;
pub(crate) mod fault;
pub(crate) mod link;
pub(crate) mod pooler;
#[cfg(feature = "driver")]
pub(crate) mod tls;
