//! The settings that the statements need, whatever the role and the database have set. They are sent once on a
//! connection of our own, and in each transaction on a connection that is shared.

use std::sync::LazyLock;

use tokio_postgres::error::SqlState;

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::connection::pooler::Route;

/// Each connection of our own sends these first, as one simple query.
///
/// The statements are written for one plan, which is good for an empty, never analysed table as well as for a large
/// one. A role or a database may also have defaults that would break the queue, such as isolation or
/// timeouts. All of these settings exist in PostgreSQL 14 to 18, and every role may set them. The timeout comes
/// first, because the role's own timeout limits the statement that lifts it. Without `row_security` the server refuses
/// a statement whose rows row-level security would hide.
///
/// The last five make the text of a value exact, and a day 24 hours long.
pub(crate) const SESSION: &str = include_str!("parts/session.sql");

/// How long a statement waits for a lock. Its connection sends nothing else meanwhile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LockWait {
    /// As in [`SESSION`].
    Long,
    /// Long enough for the locks of other workers, which last a commit.
    Short,
    /// As good as not at all.
    Shortest,
}

impl LockWait {
    /// The command that shortens the wait for one transaction.
    pub(crate) fn setting(self) -> Option<&'static str> {
        match self {
            Self::Long => None,
            Self::Short => Some("SET LOCAL lock_timeout = '25ms'"),
            Self::Shortest => Some("SET LOCAL lock_timeout = '1ms'"),
        }
    }
}

/// For the commit after it. Transactions that notify commit one at a time, and on a busy server that lock is never free.
pub(crate) const LONG_LOCK_WAIT: &str = "SET LOCAL lock_timeout = '5s'";

/// How often to send the settings before the server's refusal stands.
///
/// A role's own `statement_timeout` may be shorter than a busy machine takes to begin on the first of them.
#[derive(Debug)]
pub(crate) struct SettingsAttempts {
    left: u8,
}

impl SettingsAttempts {
    pub(crate) fn new() -> Self {
        Self { left: 5 }
    }

    /// Says whether to send them again after this fault: only if the server has cancelled them.
    pub(crate) fn may_go_on(&mut self, fault: &Fault) -> bool {
        self.left = self.left.saturating_sub(1);
        self.left > 0 && fault.code == Some(SqlState::QUERY_CANCELED)
    }
}

/// Finds a default of read-only transactions. The first condition saves reading all settings.
///
/// It calls the function behind `pg_settings`, because hardened databases revoke that view.
const READ_ONLY_DEFAULT: &str = "FROM pg_show_all_settings() \
                                 WHERE current_setting('default_transaction_read_only') = 'on' \
                                 AND name = 'default_transaction_read_only'";

/// We undo such a default of the role or the session. We obey one of the database or the server, because operators use
/// it to fence a server off.
const IS_OURS_TO_UNDO: &str = "source IN ('user', 'database user', 'client', 'session')";

/// PostgreSQL has `transaction_timeout` since 17, and refuses a SET of what it does not know.
fn lift_transaction_timeout(is_local: bool) -> String {
    format!(
        "SELECT set_config('transaction_timeout', '0', {is_local}) \
         WHERE current_setting('transaction_timeout', true) <> '0';\n"
    )
}

/// All settings for a connection of our own. Usually they leave the read-only default alone, so a later change of the
/// server's configuration reaches the session.
pub(crate) fn settings() -> &'static str {
    static SETTINGS: LazyLock<String> = LazyLock::new(|| {
        let lift = lift_transaction_timeout(false);
        format!("{SESSION}{lift}SELECT set_config(name, 'off', false) {READ_ONLY_DEFAULT} AND {IS_OURS_TO_UNDO}")
    });
    &SETTINGS
}

/// Ask this after [`settings`]. A server that takes no writes is only of use for reading.
pub(crate) const IS_READ_ONLY: &str = "SHOW transaction_read_only";

/// The settings for one transaction where a standby will do.
static READING: LazyLock<String> = LazyLock::new(|| {
    let (settings, lift) = (SESSION.replace("SET ", "SET LOCAL "), lift_transaction_timeout(true));
    format!("BEGIN ISOLATION LEVEL READ COMMITTED;\n{settings}{lift}")
});

/// The same for writing. It fails on a standby. Each transaction looks for a fence, because a pooler keeps our
/// connection when it replaces its own.
static SHARED: LazyLock<String> = LazyLock::new(|| {
    let begin = READING.replacen(';', " READ WRITE;", 1);
    format!(
        "{begin}SELECT set_config('transaction_read_only', 'on', true) {READ_ONLY_DEFAULT} AND NOT {IS_OURS_TO_UNDO};\n"
    )
});

impl Database {
    /// How a transaction begins.
    pub(crate) fn begin(&self, route: Route) -> &'static str {
        if route.is_pooled() { shared(self.is_for_reading()) } else { "BEGIN" }
    }
}

fn shared(reading: bool) -> &'static str {
    if reading { &READING } else { &SHARED }
}

/// Finds out whether a pooler's server can be used, instead of [`settings`] and [`IS_READ_ONLY`].
pub(crate) fn trial(reading: bool) -> String {
    format!("{}{IS_READ_ONLY}; COMMIT", shared(reading))
}

/// Begins a question that is asked without our settings. One simple query is one transaction, so these end with it. A standby
/// would refuse a role's default of serializable transactions.
const ASK: &str = "SET LOCAL statement_timeout = '10s'; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; \
                   SELECT pg_catalog.pg_backend_pid()";

/// Asks for the id of the server's process. A pooler announces another one at the login.
pub(crate) fn own_process() -> String {
    format!("{ASK}, NULL")
}

/// Also asks for the last statement of another process. It is NULL if that has ended.
pub(crate) fn last_statement(process: i32) -> String {
    format!("{ASK}, (SELECT coalesce(query, '') FROM pg_catalog.pg_stat_activity WHERE pid = {process})")
}
