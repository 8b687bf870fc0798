//! The usual imports of a statement.

pub(crate) use crate::connection::fault::ReadError;
pub(crate) use crate::sql::param::{Param, codes, column, param, runs, seconds};
pub(crate) use crate::sql::pending_notifications::PendingNotifications;
pub(crate) use crate::sql::rows::{
    Row, count, each, get, json, only, payload, priority, run_id, status, unsigned, wait,
};
pub(crate) use crate::sql::text::{Text, sql};
pub(crate) use crate::sql::{Command, Operation, code};
