//! The values that an application stores and gets back: tasks, results, keys and names.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod child_results;
mod idempotency_keys;
mod long_names;
mod reading_back;
mod untyped;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::JournalEvent::{Completed, Dead, Paused, Retried};
use venturi::{Context, ErrorKind, JobId, Outcome, Submit, Task, TaskError, r#async, blocking};

use super::site::{ask, drain, sites};

type Site = super::site::Site<()>;

const DAY: Duration = Duration::from_secs(86_400);

/// Implements the handlers of both front-ends with one body. In it, `wait!` awaits a call, and
/// `work!` makes the work of a step from an expression.
macro_rules! handlers {
    (
        [$($generics:tt)*] $task:ty,
        |$own:ident, $context:ident, $state:ident: $type:ty| $body:block
    ) => {
        impl<$($generics)*> blocking::Handler<$type> for $task {
            fn handle(
                &self,
                $context: &mut Context<Self::Carry>,
                $state: &$type,
            ) -> Result<Outcome, TaskError> {
                use venturi::blocking::Steps as _;
                #[allow(unused_imports, reason = "not each body has steps")]
                use super::threads::{wait, work};
                let $own = self;
                $body
            }
        }

        impl<$($generics)*> r#async::Handler<$type> for $task {
            async fn handle(
                &self,
                $context: &mut Context<Self::Carry>,
                $state: &$type,
            ) -> Result<Outcome, TaskError> {
                use venturi::r#async::Steps as _;
                #[allow(unused_imports, reason = "not each body has steps")]
                use super::futures::{wait, work};
                let $own = self;
                $body
            }
        }
    };
}
use handlers;

mod threads {
    macro_rules! wait {
        ($call:expr) => {
            $call
        };
    }
    macro_rules! work {
        ($result:expr) => {
            || $result
        };
    }
    pub(super) use {wait, work};
}

mod futures {
    macro_rules! wait {
        ($call:expr) => {
            $call.await
        };
    }
    macro_rules! work {
        ($result:expr) => {
            || async { $result }
        };
    }
    pub(super) use {wait, work};
}

#[track_caller]
fn assert_refused<T>(result: Result<T, venturi::Error>, says: &str) {
    let Err(error) = result else { panic!("it was accepted, and should have said {says:?}") };
    assert_eq!(error.kind(), ErrorKind::Payload, "{error}");
    assert!(error.to_string().contains(says), "{error}");
}

#[track_caller]
fn assert_note(site: &Site, job: JobId, says: &str) {
    let note = site.job(job).note.unwrap_or_default();
    assert!(note.contains(says), "{note}");
}
