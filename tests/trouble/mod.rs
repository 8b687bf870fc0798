//! The parts of `tests/chaos.rs`.
#![allow(clippy::disallowed_methods, reason = "real processes are waited for by the real clock")]

mod chronicle;
pub(crate) mod dice;
mod fault;
mod ledger;
mod member;
mod proxy;
mod scene;
mod task;
mod workflow;

use std::error::Error;
use std::time::Duration;

pub(crate) use self::dice::Dice;
pub(crate) use self::fault::{Fault, Pace, of_members, of_the_server};
pub(crate) use self::member::serve;
pub(crate) use self::scene::{Commits, Scene, Verdict, find_what_is_planted};

use super::cluster;

pub(crate) type Outcomes<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// The shortest lease that can be renewed.
pub(crate) const LEASE: Duration = Duration::from_secs(3);
/// The slots of each worker.
pub(crate) const SLOTS: usize = 4;
