//! Finds states of the database in which jobs would come to harm without any error: IDs that are given out twice, triggers
//! that don't fire, and functions for other shards of Citus. Workers then claim nothing, and queues write nothing.

use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::schema::migration::check_version;
use crate::sql::prelude::*;

/// The time until a connection checks again, because a setting can change while it is open.
const RECHECK: Duration = Duration::from_secs(60);

/// The same behind a pooler, which can also switch to another server.
const RECHECK_BEHIND_POOLER: Duration = Duration::from_secs(5);

pub(crate) fn recheck_after(is_pooled: bool) -> Duration {
    if is_pooled { RECHECK_BEHIND_POOLER } else { RECHECK }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CheckSetup {
    depth: i32,
}

impl CheckSetup {
    /// A few probes, for a connection that has been checked before.
    pub(crate) const QUICK: Self = Self { depth: 0 };
    /// For a new connection. It takes a few milliseconds.
    pub(crate) const FIRST: Self = Self { depth: 1_000 };
    /// For the doctor.
    pub(crate) const DEEP: Self = Self { depth: 25_000 };
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Setup {
    pub(crate) problems: Vec<Problem>,
    /// If this is false, `CheckVersion` has to find out. The version may also be unknown, because
    /// the function of another release need not tell it.
    pub(crate) version_fits: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    pub(crate) cause: Cause,
    pub(crate) evidence: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    SequenceBehind,
    IdReused,
    ReplicationRole,
    Misplaced,
}

impl Cause {
    /// Its name in SQL, and in the findings of the doctor.
    pub(crate) fn code(self) -> &'static str {
        match self {
            Self::SequenceBehind => "sequence_behind",
            Self::IdReused => "id_reused",
            Self::ReplicationRole => "replication_role",
            Self::Misplaced => "misplaced",
        }
    }
}

impl Problem {
    pub(crate) fn to_error(&self, doing: &str, schema: &str) -> Error {
        let schema = schema.replace('"', "\"\"");
        let repair = format!("run `SELECT * FROM \"{schema}\".repair()` as the owner of the tables");
        let evidence = &self.evidence;
        match self.cause {
            Cause::SequenceBehind | Cause::IdReused => Error::new(
                ErrorKind::SchemaDamaged,
                format!("{doing}: {evidence}, as after a move without its sequences; {repair}"),
            ),
            Cause::Misplaced => Error::new(
                ErrorKind::SchemaDamaged,
                format!(
                    "{doing}: {evidence}, as after a restore; run `migrate`, and start this program again \
                     (docs/operate/sharding.md has the whole recipe)"
                ),
            ),
            Cause::ReplicationRole => Error::new(
                ErrorKind::Config,
                format!(
                    "{doing}: {evidence}, which lanes, limits and waits need; reset the setting, and then {repair}"
                ),
            ),
        }
    }
}

impl Operation for CheckSetup {
    type Output = Setup;
    const TEXT: Text = sql!("check_setup");
    const DOING: &'static str = "checking the database";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.depth)]
    }

    /// Leaves out problems that only later code knows.
    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut setup = Setup::default();
        for row in rows {
            let code: String = get(row, "code")?;
            let causes = [Cause::SequenceBehind, Cause::IdReused, Cause::ReplicationRole, Cause::Misplaced];
            if let Some(cause) = causes.into_iter().find(|cause| cause.code() == code) {
                setup.problems.push(Problem { cause, evidence: get(row, "evidence")? });
            } else if code == "version" {
                setup.version_fits = fits(get(row, "evidence")?);
            }
        }
        Ok(setup)
    }
}

/// `evidence` has the version and its `compatible_from`, as in "51 50".
fn fits(evidence: &str) -> bool {
    let Some((version, compatible_from)) = evidence.split_once(' ') else { return false };
    match (version.parse(), compatible_from.parse()) {
        (Ok(version), Ok(compatible_from)) => check_version(version, compatible_from).is_ok(),
        _ => false,
    }
}
