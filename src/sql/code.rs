//! Names for the numbers that tables store and statements answer with.
//!
//! SQL writes `{state.claimed}` where Rust writes `code::state::CLAIMED`. `{status.dead}` and `{event.stale_recovered}` are the codes of
//! [`JobStatus`] and [`JournalEvent`]. Only these placeholders have a dot, so none can collide with a part such as `{ready}`.
//!
//! Never change a number: rows and released workers have them, and statements compare them by order.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::notification::{FEW_JOBS, NEVER};
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;

/// The number that a placeholder such as `state.claimed` stands for, as an SQL literal.
pub(super) fn literal(placeholder: &str) -> Option<&'static str> {
    static LITERALS: LazyLock<HashMap<String, String>> = LazyLock::new(literals);
    LITERALS.get(placeholder).map(String::as_str)
}

fn literals() -> HashMap<String, String> {
    let mut all = constants();
    all.extend(JobStatus::ALL.map(|status| ("status", status.as_str(), status.code().into())));
    all.extend(JournalEvent::ALL.map(|event| ("event", event.as_str(), event.code().into())));
    // The events above it are steps, signals and children. The index `journal_step` has this bound.
    all.push(("event", "before_steps", JournalEvent::CancelRequested.code().into()));
    // `kind_state.needs`: what a claim has to check for a kind. `limits` also stands for a
    // cooldown. A greater number is for a feature that this code does not know.
    all.extend([("needs", "nothing", 0), ("needs", "limits", 1)]);
    // `live.losses`: a job that was lost with its worker so often in a row is a suspect.
    all.push(("losses", "of_suspect", 2));
    // The milliseconds in a notification that is about no jobs, and the most jobs that get a lot.
    all.push(("notification", "never", i64::try_from(NEVER.as_millis()).unwrap_or(i64::MAX)));
    all.push(("notification", "few_jobs", i64::try_from(FEW_JOBS).unwrap_or(i64::MAX)));
    let placeholder = |group, name: &str| format!("{group}.{}", name.to_lowercase().replace('-', "_"));
    all.into_iter().map(|(group, name, number)| (placeholder(group, name), number.to_string())).collect()
}

/// Defines a module of constants for each group, and the function `constants`, which lists them all.
macro_rules! groups {
    ($($(#[$doc:meta])* $group:ident: $type:ty { $($name:ident = $number:literal,)* })*) => {
        $(
            $(#[$doc])*
            pub(crate) mod $group {
                $(pub(crate) const $name: $type = $number;)*
            }
        )*

        fn constants() -> Vec<(&'static str, &'static str, i64)> {
            vec![$($((stringify!($group), stringify!($name), i64::from($group::$name)),)*)*]
        }
    };
}

groups! {
    /// The column `live.state`. A job in any state below `CLAIMED` is pending.
    state: i16 {
        READY_IN_LANE = -1,
        READY = 0,
        SCHEDULED = 1,
        CLAIMED = 2,
    }

    /// The answers of `cancel.sql` and of the function `cancel_jobs`.
    cancel: i16 {
        CANCELLED = 0,
        REQUESTED = 1,
        ALREADY_FINISHED = 2,
        NOT_FOUND = 3,
        BUSY = 4,
        OTHER_STATUS = 5,
        PARENT_MAY_GO_ON = 6,
        BUSY_DESCENDANT = 7,
        HAS_DESCENDANTS_LEFT = 8,
    }

    /// The answers of `change_pending.sql`.
    change: i16 {
        CHANGED = 0,
        UNCHANGED = 1,
        RUNNING = 2,
        HAS_BEGUN = 3,
        ALREADY_FINISHED = 4,
        NOT_FOUND = 5,
        BUSY = 6,
        OTHER_STATUS = 7,
    }

    /// The answers of `delete.sql`.
    delete: i16 {
        DELETED = 0,
        NOT_FINISHED = 1,
        NOT_FOUND = 2,
        BUSY = 3,
        OTHER_STATUS = 4,
    }

    /// The answers of `erase_jobs.sql`.
    erase: i16 {
        GONE = 0,
        RUNNING = 1,
        LOCKED = 2,
        NEEDED_BY_PARENT = 3,
        HAS_CHILDREN = 4,
    }

    /// The answers of `requeue.sql`.
    requeue: i16 {
        REQUEUED = 0,
        NOT_FINISHED = 1,
        NOT_FOUND = 2,
        CONFLICT = 3,
        BUSY = 4,
        OTHER_STATUS = 5,
        EXPIRED = 6,
    }

    /// The answers of `run_now.sql`.
    run_now: i16 {
        READY = 0,
        ALREADY_READY = 1,
        RUNNING = 2,
        ALREADY_FINISHED = 3,
        NOT_FOUND = 4,
        BUSY = 5,
        OTHER_STATUS = 6,
        EXPIRED = 7,
    }

    /// The fates of `end_declared.sql`.
    schedule: i16 {
        RETIRED = 1,
        CONTINUED = 2,
        PASSED_OVER = 3,
    }

    /// The answers of `settle.sql` and `complete.sql`.
    settle: i16 {
        ACCEPTED = 0,
        REFUSED = 1,
        BUSY = 2,
        LANDED = 3,
        COMPLETED = 4,
        CANCELLED = 5,
        DEAD = 6,
    }

    /// The answers of `store_steps.sql` and `store_children.sql`.
    step: i16 {
        STORED = 0,
        EARLIER = 1,
        LOST = 2,
        AGAIN = 3,
    }

    /// The answers of the function `wake_jobs`.
    wake: i32 {
        MAY_START = 0,
        ASK_AGAIN = 1,
        CANCEL_REQUESTED = 2,
        NEXT_PAGE = 3,
    }
}
