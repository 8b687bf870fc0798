//! The tasks, and the plain statement that stands beside them.

use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use venturi::Task;

pub(crate) const SMALL: usize = 100;
pub(crate) const LARGE: usize = 100_000;

/// A table as an application has them, with two indexes.
pub(crate) const CREATE_TABLE: &str = "
CREATE TABLE plain (id bigserial PRIMARY KEY, at timestamptz DEFAULT now(), body json);
CREATE INDEX ON plain (at)";
pub(crate) const INSERT: &str = "INSERT INTO plain (body) VALUES ($1::text::json)";
pub(crate) const ENQUEUE: &str = "SELECT venturi.enqueue('mail', $1::text::json)::text";

#[derive(Clone, Serialize, Deserialize, Task)]
#[task(kind = "mail", result = ())]
pub(crate) struct Mail(pub(crate) String);

impl Mail {
    /// Its letters vary, so that the server can't compress them much.
    pub(crate) fn of(bytes: usize) -> Self {
        let next = |state: &u64| Some(state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
        let letters = std::iter::successors(Some(unique()), next).map(|it| char::from(b'a' + (it >> 33) as u8 % 26));
        Self(letters.take(bytes - 2).collect())
    }

    pub(crate) fn json(&self) -> String {
        format!("\"{}\"", self.0)
    }
}

pub(crate) fn unique() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    NEXT.fetch_add(1, Ordering::Relaxed)
}
