//! The usual imports of a duty.

pub(crate) use crate::events::observer::Event;
pub(crate) use crate::sql::session::LockWait;
pub(crate) use crate::worker::ConnectionId;
pub(crate) use crate::worker::context::WorkerContext;
pub(crate) use crate::worker::duty::{Call, Duty, Handled, Replied, Resend, halves};
pub(crate) use crate::worker::notice::{Announcement, Notice, Outage};
pub(crate) use crate::worker::timer::Timer;
