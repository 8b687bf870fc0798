//! The meaning of a failed statement or connection: try again, connect again, or give up.

use std::error::Error as _;
use std::fmt;
use std::io;
use std::sync::Arc;

use tokio_postgres::error::{DbError, Severity, SqlState};

use crate::error::{Error, ErrorKind};
use crate::text;

use super::auth_methods::ForbiddenMethod;

/// The reaction to a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultKind {
    /// Connect again. The connection is lost, or unusable.
    Connection,
    /// Send the same statement again later, on the same connection.
    Transient,
    /// Don't send this statement again. The server refuses its content.
    Statement,
    /// Give up, if this happens at the start. Waiting does not help.
    Fatal(ErrorKind),
}

/// The SQLSTATE of a claim which finds that the database has lost what its worker has declared.
pub(crate) const UNDECLARED: &str = "VT003";

/// The effect that a failed statement may have had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OutcomeKnown {
    /// It has changed nothing.
    NotDone,
    /// It may have been committed. Only the reply was lost.
    Unknown,
}

/// The server's reply does not fit the statement.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ReadError(pub(crate) String);

impl ReadError {
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "unexpected reply: {}", self.0)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Fault {
    pub(crate) kind: FaultKind,
    pub(crate) outcome: OutcomeKnown,
    /// The server's message and SQLSTATE. Details are left out, because they may quote values.
    pub(crate) message: String,
    pub(crate) code: Option<SqlState>,
    pub(crate) source: Option<Arc<tokio_postgres::Error>>,
}

impl From<ReadError> for Fault {
    fn from(error: ReadError) -> Self {
        Self::malformed(error.to_string())
    }
}

impl Fault {
    pub(crate) fn from_postgres(error: impl Into<Arc<tokio_postgres::Error>>) -> Self {
        let source = error.into();
        let (kind, outcome, message, code) = match source.as_db_error() {
            Some(refusal) => {
                let (kind, outcome) = refused(refusal);
                let (said, code) = (refusal.message(), refusal.code());
                let hint = if hides_rows(refusal) { SHOW_ROWS } else { hint(code, said) };
                let message = format!("{said} (SQLSTATE {}){hint}", code.code());
                let code = if is_standby(refusal) { SqlState::READ_ONLY_SQL_TRANSACTION } else { code.clone() };
                (kind, outcome, message, Some(code))
            }
            None if is_about_tls(&source) => (handshake(&source), OutcomeKnown::NotDone, in_tls(&source), None),
            None => {
                let (kind, outcome) = broken(&source.to_string());
                (kind, outcome, text::chain(&*source), None)
            }
        };
        Self { kind, outcome, message, code, source: Some(source) }
    }

    /// The login has failed, so no statement was sent.
    pub(crate) fn of_log_in(error: tokio_postgres::Error) -> Self {
        let cause = error.source().and_then(|cause| cause.downcast_ref::<io::Error>()?.get_ref());
        let is_forbidden = cause.is_some_and(|cause| cause.is::<ForbiddenMethod>());
        // In TLS 1.3 the server refuses our certificate only after the handshake.
        let is_alert = cause.is_some_and(|cause| cause.to_string().starts_with("received fatal alert"));
        let refusal = error.as_db_error().map(of_refused_log_in);
        let fault = Self::from_postgres(error).not_sent();
        if let Some(kind) = refusal {
            Self { kind, ..fault }
        } else if is_forbidden {
            Self { kind: FaultKind::Fatal(ErrorKind::Authentication), ..fault }
        } else if is_alert {
            let message = format!("{}; check sslcert and sslkey, and read the server's log", fault.message);
            Self { kind: FaultKind::Fatal(ErrorKind::Tls), message, ..fault }
        } else {
            fault
        }
    }

    /// `true` when the server may accept the same login with or without TLS. A wrong password is not sent again.
    pub(crate) fn may_depend_on_tls(&self) -> bool {
        let is_refusal = self.kind == FaultKind::Fatal(ErrorKind::Authentication);
        // Poolers have no code of their own for it.
        let is_password = self.code == Some(SqlState::INVALID_PASSWORD)
            || ["password authentication failed", "SASL authentication failed"]
                .iter()
                .any(|it| self.message.contains(it));
        self.code.is_none() || is_refusal && !is_password
    }

    /// Joins the faults of the attempts with and without TLS. If one of them may pass, it is worth trying again.
    pub(crate) fn of_both(encrypted: Self, plain: Self) -> Self {
        if encrypted.message == plain.message {
            return plain;
        }
        let message = format!("with TLS: {}; without TLS: {}", encrypted.message, plain.message);
        let weight = |fault: &Self| (!matches!(fault.kind, FaultKind::Fatal(_)), fault.code.is_some());
        Self { message, ..std::cmp::max_by_key(encrypted, plain, weight) }
    }

    /// Leaves the server's words out if they quote this name, which may be a part of the password.
    pub(crate) fn without(self, name: &str) -> Self {
        // The server cuts a name after 63 bytes.
        let start: String = name.chars().take(15).collect();
        let Some(code) = self.code.as_ref().filter(|_| self.message.contains(&start)) else { return self };
        let message = format!("the server rejects this user or database (SQLSTATE {})", code.code());
        Self { message, source: None, ..self }
    }

    /// The connection failed, and the statement may have been sent.
    pub(crate) fn connection(message: impl Into<String>) -> Self {
        Self {
            kind: FaultKind::Connection,
            outcome: OutcomeKnown::Unknown,
            message: message.into(),
            code: None,
            source: None,
        }
    }

    /// The client panicked while it connected, because the system refused it something or because of the user's TLS
    /// settings. A later try may succeed.
    pub(crate) fn client_panicked(panic: &str) -> Self {
        Self::connection(format!("the client {panic}")).not_sent()
    }

    /// The settings can't be used, so nothing was sent.
    pub(crate) fn of_settings(error: &Error) -> Self {
        Self { kind: FaultKind::Fatal(error.kind()), ..Self::connection(error.to_string()).not_sent() }
    }

    /// The server did not reply in time. The connection is given up.
    pub(crate) fn deadline() -> Self {
        Self::connection("the server did not reply in time")
    }

    /// The reply makes no sense, so the connection is given up. A new connection prepares its statements again, and the
    /// worker asks for what it may have missed.
    pub(crate) fn malformed(message: impl Into<String>) -> Self {
        Self::connection(message)
    }

    /// The server refuses writes. Another host may accept them, or the same one later.
    pub(crate) fn takes_no_writes() -> Self {
        let fault = Self::connection("the server rejects writes (it is a standby, or was set to read-only)").not_sent();
        Self { code: Some(SqlState::READ_ONLY_SQL_TRANSACTION), ..fault }
    }

    /// The server offers TLS, and this build has none.
    pub(crate) fn lacks_tls() -> Self {
        let fault = Self::connection(
            "the server offers TLS, but venturi was built without it; switch on its feature `tls-ring`, or ask for \
             plain text with sslmode=disable",
        );
        Self { kind: FaultKind::Fatal(ErrorKind::Tls), ..fault.not_sent() }
    }

    /// Citus has the schema on another server. A new connection finds it.
    pub(crate) fn moved() -> Self {
        Self::connection("the schema is on another node now").not_sent()
    }

    pub(crate) fn is_lock_timeout(&self) -> bool {
        self.code == Some(SqlState::LOCK_NOT_AVAILABLE)
    }

    pub(crate) fn is_undeclared(&self) -> bool {
        self.code.as_ref().is_some_and(|code| code.code() == UNDECLARED)
    }

    /// `true` when the statement names a schema, table, column or function that is not there.
    pub(crate) fn misses_object(&self) -> bool {
        self.code.as_ref().is_some_and(|code| matches!(code.code(), "3F000" | "42P01" | "42703" | "42883"))
    }

    pub(crate) fn is_read_only(&self) -> bool {
        self.code == Some(SqlState::READ_ONLY_SQL_TRANSACTION)
    }

    /// Joins the faults of several attempts to connect. The most telling one decides the kind: first a fault that
    /// waiting does not help, then any refusal by a server, then a missing reply. The message has the text of all.
    pub(crate) fn weightiest(faults: Vec<Self>) -> Self {
        let weight = |fault: &Self| (matches!(fault.kind, FaultKind::Fatal(_)), fault.code.is_some());
        let message = faults.iter().map(|fault| fault.message.as_str()).collect::<Vec<_>>().join("; ");
        let fault = faults.into_iter().max_by_key(weight);
        Self { message, ..fault.unwrap_or_else(|| Self::connection("no address is known").not_sent()) }
    }

    /// Adapts a fault that happened while the applied migrations were read. If the table exists without its columns, it
    /// belongs to another program.
    pub(crate) fn of_record(&self) -> Self {
        let fault = self.clone();
        if self.code != Some(SqlState::UNDEFINED_COLUMN) {
            return fault;
        }
        Self { kind: FaultKind::Fatal(ErrorKind::SchemaDamaged), ..fault }
    }

    /// Marks the statement as never sent, so it has changed nothing.
    pub(crate) fn not_sent(mut self) -> Self {
        self.outcome = OutcomeKnown::NotDone;
        self
    }

    /// The error for the caller. `doing` is the action that failed, such as "claiming jobs".
    pub(crate) fn to_error(&self, doing: &str) -> Error {
        let kind = self.error_kind();
        let advice = match &*self.message {
            message if message.ends_with(SHOW_ROWS) => "",
            message if message.contains(NO_COLUMN_GRANTS) => "; venturi needs Citus 13.1 or later",
            _ => advice(kind),
        };
        self.cause_of(Error::new(kind, format!("{doing}: {}{advice}", self.message)))
    }

    /// The error for a statement in the caller's own transaction.
    pub(crate) fn to_callers_error(&self, doing: &str) -> Error {
        let Some((kind, advice)) = self.code.as_ref().and_then(callers_kind) else { return self.to_error(doing) };
        self.cause_of(Error::new(kind, format!("{doing}: {}; {advice}", self.message)))
    }

    /// Gives the error the source of this fault, if it has one.
    pub(crate) fn cause_of(&self, error: Error) -> Error {
        match &self.source {
            Some(source) => error.with_postgres(Arc::clone(source)),
            None => error,
        }
    }

    fn error_kind(&self) -> ErrorKind {
        match self.kind {
            FaultKind::Fatal(kind) => kind,
            FaultKind::Connection if self.is_read_only() => ErrorKind::ReadOnly,
            FaultKind::Connection | FaultKind::Transient => ErrorKind::Unavailable,
            // A cancelled job has enqueued its next round.
            FaultKind::Statement if self.code.as_ref().is_some_and(|code| code.code() == "VT004") => {
                ErrorKind::ClaimLost
            }
            FaultKind::Statement => ErrorKind::Database,
        }
    }
}

fn advice(kind: ErrorKind) -> &'static str {
    match kind {
        ErrorKind::Authentication => "; check user, password and the server's pg_hba.conf",
        ErrorKind::Config => "; check the database settings",
        ErrorKind::Permission => "; give the user its privileges with `venturi grant` (docs/operate/security.md)",
        ErrorKind::ReadOnly => "; connect to the primary",
        ErrorKind::SchemaMissing => "; run `migrate` to create it, and check the name of the schema",
        ErrorKind::SchemaDamaged => "; the schema has a table `migration` of another program; choose another schema",
        ErrorKind::Unavailable => "; it may pass later",
        _ => "",
    }
}

/// The meaning of a refusal in the caller's own transaction, if it differs from the meaning on our connections.
fn callers_kind(code: &SqlState) -> Option<(ErrorKind, &'static str)> {
    match code.code() {
        "40001" => Some((ErrorKind::Conflict, "roll back, and repeat the whole transaction")),
        "40P01" | "55P03" => Some((
            ErrorKind::Conflict,
            "roll back, and repeat the whole transaction; use dedup keys in the same order everywhere",
        )),
        // The function that enqueues raises it before it writes anything.
        "VT001" => Some((ErrorKind::Isolation, "use a READ COMMITTED transaction")),
        "25P02" => Some((ErrorKind::Database, "an earlier statement of the transaction failed; roll back")),
        "25006" => Some((ErrorKind::ReadOnly, "the transaction is read-only")),
        // A function or a column is missing.
        "42883" | "42703" => Some((ErrorKind::SchemaTooOld, "run `migrate` first")),
        // Waiting does not help, because it is usually this transaction that holds the locks.
        "53200" => Some((
            ErrorKind::Database,
            "each task with a dedup key takes a lock until the transaction ends; enqueue fewer of them in \
             one transaction, or raise the server's max_locks_per_transaction",
        )),
        _ => None,
    }
}

/// The meaning of a refusal by the server.
fn refused(refusal: &DbError) -> (FaultKind, OutcomeKnown) {
    use OutcomeKnown::{NotDone, Unknown};
    let kind = by_pooler(refusal).unwrap_or_else(|| kind_of(refusal.code()));
    if matches!(kind, FaultKind::Fatal(_)) {
        return (kind, NotDone);
    }
    // This message ended the session. It may have come after the commit and before the reply.
    let ended = matches!(refusal.parsed_severity(), Some(Severity::Fatal | Severity::Panic));
    if ended || tells_nothing(refusal.code()) {
        return (FaultKind::Connection, if says_it_never_began(refusal.code()) { NotDone } else { Unknown });
    }
    (if is_stale_plan(refusal) || is_standby(refusal) { FaultKind::Connection } else { kind }, NotDone)
}

pub(crate) fn kind_of(code: &SqlState) -> FaultKind {
    match code.code() {
        "3D000" => return FaultKind::Fatal(ErrorKind::Config),
        "3F000" | "42P01" => return FaultKind::Fatal(ErrorKind::SchemaMissing),
        "42501" => return FaultKind::Fatal(ErrorKind::Permission),
        // The statement was prepared on another connection, or a pooler has mixed up its clients.
        "26000" | "42P05" => return FaultKind::Connection,
        // Citus has moved the schema to another node.
        "VT002" => return FaultKind::Connection,
        UNDECLARED => return FaultKind::Transient,
        // A person or `statement_timeout` has cancelled it.
        "57014" | "55P03" | "55006" => return FaultKind::Transient,
        _ => {}
    }
    match class(code) {
        "28" => FaultKind::Fatal(ErrorKind::Authentication),
        // The last two leave the session in a transaction that is not ours: a read-only one, a failed one, or none.
        "08" | "57" | "25" | "2D" => FaultKind::Connection,
        "40" | "53" | "58" => FaultKind::Transient,
        _ => FaultKind::Statement,
    }
}

/// The class of an SQLSTATE, which is its first two characters.
fn class(code: &SqlState) -> &str {
    code.code().get(..2).unwrap_or_default()
}

/// `true` when the code is about the connection. Then it does not say whether the statement took effect.
fn tells_nothing(code: &SqlState) -> bool {
    class(code) == "08" || matches!(code.code(), "40003" | "57P01" | "57P02" | "57P04" | "57P05")
}

/// `true` when the server is starting or full. It then refuses before any statement is sent.
fn says_it_never_began(code: &SqlState) -> bool {
    matches!(code.code(), "57P03" | "53300" | "08001" | "08004")
}

/// `true` when the statement was prepared before the tables changed. A new connection prepares it again.
fn is_stale_plan(refusal: &DbError) -> bool {
    *refusal.code() == SqlState::FEATURE_NOT_SUPPORTED && refusal.routine() == Some("RevalidateCachedQuery")
}

/// `true` when a writing transaction was begun on a server that refuses writes. The check of the setting
/// `transaction_read_only` reports this.
fn is_standby(refusal: &DbError) -> bool {
    *refusal.code() == SqlState::FEATURE_NOT_SUPPORTED && refusal.routine() == Some("call_bool_check_hook")
}

/// The advice when row-level security hides rows from the role.
const SHOW_ROWS: &str =
    "; ALTER TABLE … DISABLE ROW LEVEL SECURITY for all tables of the schema, or ALTER ROLE … BYPASSRLS";

/// `true` when row-level security hides rows from the role, or refuses a new row.
fn hides_rows(refusal: &DbError) -> bool {
    *refusal.code() == SqlState::INSUFFICIENT_PRIVILEGE
        && matches!(refusal.routine(), Some("check_enable_rls" | "ExecWithCheckOptions"))
}

/// What Citus says before version 13.1, when a migration grants a role some columns.
const NO_COLUMN_GRANTS: &str = "grant/revoke on column list is currently unsupported";

/// The words of PgBouncer, Supavisor and Neon's proxy for a login that will be refused again.
const REFUSED_LOG_INS: [&str; 11] = [
    "authentication failed",
    "no such user",
    "login rejected",
    "SSL required",
    "TLS connection required",
    "TLS client certificate required",
    "Tenant or user not found",
    "(ENOTFOUND) tenant/user",
    "no tenant identifier provided",
    "SSL connection is required",
    "connection is insecure",
];

/// The meaning of a refusal at the login. No statement has run, so it is about the login itself.
fn of_refused_log_in(refusal: &DbError) -> FaultKind {
    let code = refusal.code();
    match refused(refusal).0 {
        fatal @ FaultKind::Fatal(_) => fatal,
        // The server has refused a setting in `options`, or a proxy such as RDS Proxy lacks a
        // feature that the login asks for.
        _ if matches!(class(code), "22" | "42" | "0A") || *code == SqlState::CANT_CHANGE_RUNTIME_PARAM => {
            FaultKind::Fatal(ErrorKind::Config)
        }
        // Neon's proxy gives its refusals the severity ERROR.
        _ if REFUSED_LOG_INS.iter().any(|words| refusal.message().contains(words)) => {
            FaultKind::Fatal(ErrorKind::Authentication)
        }
        _ => FaultKind::Connection,
    }
}

/// The meaning of a refusal by a pooler. Each uses one code for many faults, so we read the message.
fn by_pooler(refusal: &DbError) -> Option<FaultKind> {
    let is_fatal = refusal.severity() == "FATAL";
    if *refusal.code() != SqlState::PROTOCOL_VIOLATION && !(*refusal.code() == SqlState::INTERNAL_ERROR && is_fatal) {
        return None;
    }
    let says = |words: &str| refusal.message().contains(words);
    if says("unsupported startup parameter") || says("no such database") {
        Some(FaultKind::Fatal(ErrorKind::Config))
    } else {
        REFUSED_LOG_INS.into_iter().any(says).then_some(FaultKind::Fatal(ErrorKind::Authentication))
    }
}

/// The advice when a pooler or missing encryption may have caused the fault.
fn hint(code: &SqlState, said: &str) -> &'static str {
    let asking_for_tls = ["no encryption", "SSL off", "SSL required", "SSL connection is required"];
    match code.code() {
        "28000" | "08P01" | "XX000" if asking_for_tls.iter().any(|it| said.contains(it)) => {
            "; the server may insist on TLS, so try sslmode=require"
        }
        "26000" | "42P05" => {
            "; if there is a pooler in transaction mode between here and the server, set `Database::pooled(true)`"
        }
        "08P01" if said.contains("unsupported startup parameter") => {
            "; leave that option out of the connection string, or have the pooler ignore it"
        }
        _ => "",
    }
}

/// The meaning of an error of the client itself. Its kinds are private, so we read the message.
fn broken(text: &str) -> (FaultKind, OutcomeKnown) {
    use OutcomeKnown::{NotDone, Unknown};
    let is = |start: &str| text.starts_with(start);
    if is("error serializing") || is("error encoding") || is("expected ") {
        (FaultKind::Statement, NotDone)
    } else if is("authentication error") {
        (FaultKind::Fatal(ErrorKind::Authentication), NotDone)
    } else if is("invalid configuration") || is("invalid connection string") {
        (FaultKind::Fatal(ErrorKind::Config), NotDone)
    } else if is("error connecting") {
        (FaultKind::Connection, NotDone)
    } else {
        (FaultKind::Connection, Unknown)
    }
}

fn is_about_tls(error: &tokio_postgres::Error) -> bool {
    error.to_string().starts_with("error performing TLS")
}

/// The meaning of a failed TLS handshake. If one side refused the other, waiting does not help. If the connection
/// broke, a later try may succeed.
fn handshake(error: &tokio_postgres::Error) -> FaultKind {
    use io::ErrorKind::{InvalidData, InvalidInput};
    match error.source().and_then(|cause| cause.downcast_ref::<io::Error>()).map(io::Error::kind) {
        None | Some(InvalidData | InvalidInput) => FaultKind::Fatal(ErrorKind::Tls),
        Some(_) => FaultKind::Connection,
    }
}

fn in_tls(error: &tokio_postgres::Error) -> String {
    let text = text::chain(error);
    let hint = if text.contains("does not support TLS") {
        "; turn it on there (ssl = on), or allow plain text with sslmode=prefer"
    } else {
        ""
    };
    text + hint
}

#[cfg(test)]
pub(crate) mod tests;
