//! Real workers and producers on a private server, while many faults happen. See `TESTING.md`. A seed decides
//! on the faults. `scripts/chaos` runs longer schedules.

#![allow(clippy::disallowed_methods, reason = "real processes are waited for by the real clock")]

mod chronicle;
mod fault;
mod ledger;
mod member;
mod runs;
mod scene;
mod task;
mod workflow;

use std::error::Error;
use std::time::Duration;

use self::fault::{Fault, Pace, of_members, of_the_server};
use self::member::serve;
use self::scene::{Commits, Scene, Verdict, find_what_is_planted};
use test_support::cluster;

pub(crate) type Outcomes<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// The shortest lease that can be renewed.
pub(crate) const LEASE: Duration = Duration::from_secs(3);
/// The slots of each worker.
pub(crate) const SLOTS: usize = 4;
