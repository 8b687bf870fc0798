//! Finds what is wrong with a queue and its server.
//!
//! The rules look at four things: the objects in the schema, the facts that one statement has gathered, the live workers, and
//! whether a notification arrived.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
mod declarations;
#[cfg(feature = "driver")]
mod driver;
mod history;
pub(crate) mod listening;
pub(crate) mod queries;
mod rules;
mod schema;

use std::fmt;
use std::time::SystemTime;

use crate::error::Error;
use crate::features::doctor::queries::facts::Facts;
use crate::features::fleet::info::LiveWorker;
use crate::schema::inventory::{self, Piece};
use crate::schema::migration::latest;
use crate::schema::setup::{Cause, Problem};

use listening::ListenResult;

/// How bad a [`Finding`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Severity {
    /// Good to know, or something that could not be checked.
    Note,
    /// It makes the queue slower, or becomes an error later.
    Warning,
    /// Jobs don't run, or may be lost.
    Error,
}

impl Severity {
    /// The severity as a word, such as `warning`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Note => "note",
            Self::Warning => "warning",
            Self::Error => "error",
        }
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A problem that [`doctor`](crate::blocking::Queue::doctor) has found.
///
#[doc = include_str!("findings.md")]
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finding {
    /// How bad it is.
    pub severity: Severity,
    /// A stable name for programs, such as `old_transaction`.
    pub code: &'static str,
    /// The facts. They may hold text from other programs, such as the names of applications and kinds.
    pub evidence: String,
    /// How to solve the problem.
    pub remedy: &'static str,
}

/// All findings with the `known` ones, the worst first. `wall` is the time on this machine. The doctor alone compares it with the server's.
///
/// # Errors
/// The error in `facts`, unless a finding about the schema explains it.
pub(crate) fn findings(
    known: Vec<Finding>,
    pieces: &[Piece],
    facts: Result<(Facts, Vec<LiveWorker>), Error>,
    listening: &ListenResult,
    wall: SystemTime,
) -> Result<Vec<Finding>, Error> {
    let differences = inventory::compare(pieces);
    let mut all = match &facts {
        // Later code may have changed the schema in ways that this code doesn't know.
        Ok((facts, _)) if facts.version > latest() => schema::flaws(&differences),
        _ => schema::of(&differences),
    };
    all.extend(known);
    if facts.as_ref().is_ok_and(|(facts, _)| facts.version == 0) {
        all.push(schema::unrecorded());
    }
    match facts {
        Ok((facts, workers)) => all.extend(rules::of(&facts, wall).into_iter().chain(declarations::of(&workers))),
        Err(error) if all.iter().all(|finding| finding.severity < Severity::Error) => return Err(error),
        Err(error) => {
            let evidence = format!("only the schema and the listener could be checked: {error}");
            all.push(found(Severity::Note, "not_checked", evidence, "Repair the schema, and run the doctor again."));
        }
    }
    all.extend(listening.findings());
    all.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    Ok(all)
}

/// Workers and queues refuse to work until it is repaired.
fn needs_repair(problem: Problem) -> Finding {
    let remedy = match problem.cause {
        Cause::SequenceBehind | Cause::IdReused => {
            "As the owner of the tables, run SELECT * FROM repair() in the schema. Until then, no job is enqueued or run."
        }
        Cause::Misplaced => "Run `migrate`, and start the workers and producers again.",
        Cause::ReplicationRole => {
            "Reset the setting for the server, the database and the role. Then run SELECT * FROM repair() in the schema, as \
             the owner of the tables."
        }
    };
    found(Severity::Error, problem.cause.code(), problem.evidence, remedy)
}

/// The server fails to return this ready job.
fn unreadable(job: i64, error: &Error) -> Finding {
    let remedy = "Cancel the job, or repair its row. Workers skip it and run the others.";
    found(Severity::Error, "unreadable_job", format!("job {job} is never started: {error}"), remedy)
}

fn found(severity: Severity, code: &'static str, evidence: String, remedy: &'static str) -> Finding {
    Finding { severity, code, evidence, remedy }
}
