//! The kinds of the service. Each has a type of its own, as in an application.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::jobs::Payload;

pub(super) const NAMES: [&str; 21] = [
    "kind_0", "kind_1", "kind_2", "kind_3", "kind_4", "kind_5", "kind_6", "kind_7", "kind_8", "kind_9", "kind_10",
    "kind_11", "kind_12", "kind_13", "kind_14", "kind_15", "kind_16", "kind_17", "kind_18", "kind_19", "kind_20",
];

// What the kinds are in venturi. The other queues run all of them as plain jobs.
pub(super) const PLAIN: Range<usize> = 0..17;
/// It is a plain kind, unless the work is eventful.
pub(super) const WORKFLOW: usize = 16;
pub(super) const IN_BATCHES: usize = 17;
pub(super) const WITH_RATE: usize = 18;
pub(super) const WITH_LIMIT: usize = 19;
pub(super) const IN_LANES: usize = 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Job<const KIND: usize>(pub(super) Payload);

/// Evaluates an expression in which the constant has the number of this kind.
macro_rules! with_kind {
    ($constant:ident = $kind:expr, $body:expr) => {
        with_kind!($constant = $kind, $body, 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20)
    };
    ($constant:ident = $kind:expr, $body:expr, $($nth:literal)*) => {
        match $kind {
            $($nth => {
                const $constant: usize = $nth;
                $body
            })*
            other => return Err(format!("there is no kind {other}").into()),
        }
    };
}
pub(super) use with_kind;
