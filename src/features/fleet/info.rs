//! What the calls about live workers return.

use std::iter::once;
use std::time::SystemTime;

use crate::job::limits::Limits;

/// A worker that has started, and was not found gone yet.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LiveWorker {
    /// Its name, as in the `claimed_by` of its jobs.
    pub name: String,
    /// Its version of venturi, such as `0.1.0 (schema 13)`.
    pub version: String,
    /// How many jobs it runs at the same time, at most.
    pub slots: Option<u32>,
    /// The kinds that it runs, by name.
    pub kinds: Vec<DeclaredKind>,
    /// When it entered the list.
    pub started_at: SystemTime,
    /// The time of its last heartbeat.
    pub last_seen: SystemTime,
    /// It has stopped, or its heartbeat is long overdue. Its limits count until another worker removes it.
    pub expired: bool,
}

/// The result of [`end_leases`](crate::blocking::Queue::end_leases).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct EndedLeases {
    /// The worker's jobs whose leases are over now. Other workers recover them.
    pub ended: u64,
    /// Jobs whose rows a transaction holds, such as one that a handler of that worker has left open. Call again when it has ended.
    pub skipped: u64,
    /// The server's process that holds one of those rows, if it is known. `pg_terminate_backend` ends its transaction.
    pub held_by: Option<i32>,
}

/// A kind as the code of a worker has it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeclaredKind {
    /// Its name.
    pub kind: String,
    /// Its former names.
    pub formerly: Vec<String>,
    /// Its limits. The strictest of all workers count, unless an operator has set others.
    pub limits: Limits,
}

impl DeclaredKind {
    /// The current name comes first.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        once(&self.kind).chain(&self.formerly).map(String::as_str)
    }
}

/// Such as `sync (formerly import; 3 per lane)`.
impl std::fmt::Display for DeclaredKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let formerly = (!self.formerly.is_empty()).then(|| format!("formerly {}", self.formerly.join(", ")));
        let limits = (!self.limits.is_none()).then(|| self.limits.to_string());
        let details: Vec<String> = formerly.into_iter().chain(limits).collect();
        f.write_str(&self.kind)?;
        if details.is_empty() { Ok(()) } else { write!(f, " ({})", details.join("; ")) }
    }
}
