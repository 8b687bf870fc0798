//! Connections: the address of the server, the settings of a session, and the meaning of errors.
#![deny(clippy::disallowed_methods)]

pub(crate) mod auth_methods;
pub(crate) mod batch_size;
mod certificates;
pub(crate) mod database;
pub(crate) mod engine;
pub(crate) mod fault;
mod options;
pub(crate) mod password;
pub(crate) mod password_file;
pub(crate) mod pooler;
pub(crate) mod server;
pub(crate) mod state;
pub(crate) mod text_file;
#[cfg(feature = "driver")]
pub(crate) mod tls;

use crate::error::{Error, ErrorKind};

fn refused(problem: impl std::fmt::Display) -> Error {
    Error::new(ErrorKind::Config, format!("reading the database settings: {problem}"))
}
