//! Trying again while others use the tables, and saying who does when a migration gives up.
//!
//! While a migration waits for a table, every enqueue and claim waits behind it. So it waits briefly, and lets the
//! others through before it tries again.

use std::time::Duration;

use tokio_postgres::Row;
use tokio_postgres::error::SqlState;

use crate::connection::database::SchemaName;
use crate::connection::fault::Fault;
use crate::error::{Error, ErrorKind};
use crate::sql::text::render;

/// How long an attempt waits for a table: longer than any transaction of workers and queues takes.
pub(super) const LOCK_TIMEOUT: &str = "2s";

/// The time for all others between two attempts: more than twice as long as they had to wait at a time.
const PAUSE: Duration = Duration::from_secs(5);

/// With the pauses it takes one to two minutes. A dump that takes longer may take hours.
const ATTEMPTS: usize = 10;

/// The most holders that an error names.
const NAMED: usize = 5;

/// Begin an attempt, and undo it. The lock that keeps other migrations away was taken earlier, and stays.
pub(crate) const BEGIN: &str = "SAVEPOINT venturi_attempt";
pub(crate) const UNDO: &str = "ROLLBACK TO SAVEPOINT venturi_attempt";

/// The query for the transactions that block the steps after the `applied` ones; [`Holder::all`] reads its rows.
pub(crate) fn holders(schema: &SchemaName, applied: &[(i32, i32)]) -> String {
    let (version, _) = super::last(applied);
    render(&include_str!("holders.sql").replace("{tables}", &super::locks::tables(version)), schema)
}

/// A transaction that has locked a table.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Holder {
    transaction: String,
    who: String,
}

impl Holder {
    pub(crate) fn all(rows: &[Row]) -> Result<Vec<Self>, Fault> {
        let holder = |row: &Row| Ok(Self { transaction: row.try_get(0)?, who: row.try_get(1)? });
        rows.iter().map(holder).collect::<Result<_, tokio_postgres::Error>>().map_err(Fault::from_postgres)
    }
}

/// The attempts of one migration that have failed.
#[derive(Debug, Default)]
pub(crate) struct MigrationAttempts {
    failed: usize,
    /// Those that used the tables after the latest one.
    holders: Vec<Holder>,
}

impl MigrationAttempts {
    /// Another attempt may help if this one failed because of other transactions.
    pub(crate) fn may_help(fault: &Fault) -> bool {
        [SqlState::LOCK_NOT_AVAILABLE, SqlState::T_R_DEADLOCK_DETECTED].map(Some).contains(&fault.code)
    }

    /// Counts a failed attempt, and returns how long to wait before the next one.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] after the last one.
    pub(crate) fn failed(&mut self, fault: &Fault, holders: Vec<Holder>) -> Result<Duration, Error> {
        self.failed += 1;
        if self.failed < ATTEMPTS {
            self.holders = holders;
            return Ok(PAUSE);
        }
        // Those that came since the attempt before have not kept it from the table.
        let lasting = |it: &&Holder| self.holders.iter().any(|before| before.transaction == it.transaction);
        let named: Vec<&str> = holders.iter().filter(lasting).map(|it| it.who.as_str()).take(NAMED).collect();
        let by = if named.is_empty() { "many short transactions".to_owned() } else { named.join("; ") };
        let what = format!(
            "migrating the schema: its tables were in use at each of {ATTEMPTS} attempts, by {by}; nothing was changed; \
             migrate again when that has ended"
        );
        Err(fault.cause_of(Error::new(ErrorKind::Unavailable, what)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn holder(transaction: &str, who: &str) -> Holder {
        Holder { transaction: transaction.to_owned(), who: who.to_owned() }
    }

    fn given_up(holders: [Vec<Holder>; 2]) -> Error {
        let (mut attempts, [before, last]) = (MigrationAttempts::default(), holders);
        for _ in 1..ATTEMPTS {
            assert_eq!(attempts.failed(&Fault::deadline(), before.clone()).unwrap(), PAUSE);
        }
        attempts.failed(&Fault::deadline(), last).unwrap_err()
    }

    #[test]
    fn a_migration_that_gives_up_names_who_had_the_tables_all_the_time() {
        let (dump, worker) = (|| holder("3/7", "process 1 (pg_dump)"), |at| holder(at, "process 2 (worker)"));
        let error = given_up([vec![dump(), worker("4/1")], vec![dump(), worker("4/2")]]);
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Unavailable, true));
        let text = error.to_string();
        assert!(text.contains("by process 1 (pg_dump); nothing was changed"), "{text}");
        let text = given_up([vec![worker("4/1")], vec![worker("4/2")]]).to_string();
        assert!(text.contains("by many short transactions;"), "{text}");
    }

    #[test]
    fn only_what_others_hold_is_tried_again() {
        let fault = |code| Fault { code: Some(code), ..Fault::deadline() };
        assert!(MigrationAttempts::may_help(&fault(SqlState::LOCK_NOT_AVAILABLE)));
        assert!(
            !MigrationAttempts::may_help(&fault(SqlState::DUPLICATE_COLUMN))
                && !MigrationAttempts::may_help(&Fault::deadline())
        );
    }
}
