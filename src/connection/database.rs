//! The address and settings of the database.

use std::env::{self, VarError};
use std::error::Error as StdError;
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

#[cfg(feature = "tls")]
use rustls::ClientConfig;
use tokio_postgres::Config;
use tokio_postgres::config::{Host, TargetSessionAttrs};

use crate::error::{Error, ErrorKind};
use crate::job::crash::Crashes;

mod tls_options;

/// The environment variable that [`Database::from_env`] reads.
const VARIABLE: &str = "DATABASE_URL";

const DEFAULT_SCHEMA: &str = "venturi";
const DEFAULT_APPLICATION_NAME: &str = "venturi";

/// Long enough for a distant host, or for a fail-over proxy that waits. A worker tries again anyway.
const DEFAULT_CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const MIN_CONNECT_TIMEOUT: Duration = Duration::from_millis(10);
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(3_600);

/// With these, a dead connection is noticed after 30 + 3 × 10 seconds instead of two hours.
const KEEPALIVES_IDLE: Duration = Duration::from_secs(30);
const KEEPALIVES_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVES_RETRIES: u32 = 3;
/// The value that `tokio_postgres` reports when the option is missing.
const UNSET_KEEPALIVES_IDLE: Duration = Duration::from_secs(2 * 60 * 60);

/// If the server does not acknowledge data for this long, the connection is dead. The system's own limit is a quarter
/// of an hour.
const TCP_USER_TIMEOUT: Duration = Duration::from_secs(30);
/// `tokio_postgres` reads seconds here, but libpq reads milliseconds. A value above this must be meant as milliseconds.
const LONGEST_TCP_USER_TIMEOUT: Duration = Duration::from_secs(600);

/// The longest identifier that PostgreSQL does not cut.
const MAX_SCHEMA: usize = 63;

/// The place of the jobs: a PostgreSQL server, a database, and a schema.
///
/// Creating a `Database` does not connect. The connection string can change these defaults: `connect_timeout` 10 s,
/// `keepalives_idle` 30 s, `keepalives_interval` 10 s, `keepalives_retries` 3, `tcp_user_timeout` 30 s,
/// `application_name` venturi.
///
/// If you give several hosts, the one that accepts writes is used, and `target_session_attrs` is ignored. If all hosts
/// are standbys, a queue can still read from one.
///
/// To encrypt connections, switch on the feature `tls` and call `Database::tls`. Without these settings,
/// `sslmode=prefer`, which is the default, connects in plain text, and `sslmode=require` is refused.
///
/// ```
/// use venturi::Database;
///
/// let database = Database::new("postgres://worker@localhost/app")?.schema("jobs")?;
/// # Ok::<(), venturi::Error>(())
/// ```
#[derive(Clone)]
pub struct Database {
    config: Config,
    schema: SchemaName,
    listen: bool,
    pooled: bool,
    session_mode: bool,
    /// `true` when a standby will do if no server accepts writes.
    reading: bool,
    /// The other way to the database for listening and renewing. `None` means that there is only one.
    direct: Option<Box<Config>>,
    /// `require_tls` was called. It overrules both connection strings.
    always_tls: bool,
    /// Only the schema of a crash test has it.
    pub(crate) crashes: Option<Arc<Crashes>>,
    #[cfg(feature = "tls")]
    tls: Option<Arc<ClientConfig>>,
}

impl Database {
    /// Creates a database from a connection string: a URL, or `key=value` pairs.
    ///
    /// In a URL, percent-encode special characters of the password.
    ///
    /// * `tcp_user_timeout` is in seconds. Values above 600 are read as milliseconds, because libpq uses them.
    /// * `sslmode` is `disable`, `prefer` or `require`. `verify-ca` and `verify-full` mean `require`, because
    ///   certificates are always verified.
    /// * `sslrootcert` and similar options are refused. Use `Database::tls_root_file` or `Database::tls`.
    ///
    /// ```
    /// let by_url = venturi::Database::new("postgres://worker:secret@db1,db2:5433/app?connect_timeout=3")?;
    /// let by_pairs = venturi::Database::new("host=/var/run/postgresql dbname=app")?;
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the text is malformed or names no host, or when it asks for TLS and the feature `tls`
    /// is off. The message never contains the password.
    pub fn new(dsn: &str) -> Result<Self, Error> {
        let mut config: Config = parsed(dsn).map_err(|error| malformed(dsn, &error))?;
        let user_timeout = config.get_tcp_user_timeout().copied().unwrap_or_default();
        if user_timeout > LONGEST_TCP_USER_TIMEOUT {
            config.tcp_user_timeout(user_timeout / 1_000);
        }
        Self::from_config(config)
    }

    /// Creates a database from a configuration of the client. `postgres::Config` becomes this type with `into()`.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when no host is named, when hosts and ports don't match, or when it asks for TLS and the
    /// feature `tls` is off.
    pub fn from_config(mut config: Config) -> Result<Self, Error> {
        check_hosts(&config)?;
        set_defaults(&mut config);
        let database = Self {
            config,
            schema: SchemaName::known(DEFAULT_SCHEMA),
            listen: true,
            pooled: false,
            session_mode: false,
            reading: false,
            crashes: None,
            direct: None,
            always_tls: false,
            #[cfg(feature = "tls")]
            tls: None,
        };
        if cfg!(not(feature = "tls")) {
            database.check_tls()?;
        }
        Ok(database)
    }

    /// Creates a database from the environment variable `DATABASE_URL`.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the variable is missing or empty. Otherwise the errors of [`new`](Self::new).
    pub fn from_env() -> Result<Self, Error> {
        Self::from_variable(env::var(VARIABLE))
    }

    fn from_variable(value: Result<String, VarError>) -> Result<Self, Error> {
        match value {
            Ok(dsn) if dsn.trim().is_empty() => {
                Err(refused(format!("the environment variable {VARIABLE} is empty; {SET_IT}")))
            }
            Ok(dsn) => Self::new(&dsn),
            Err(VarError::NotPresent) => {
                Err(refused(format!("the environment variable {VARIABLE} is not set; {SET_IT}")))
            }
            Err(VarError::NotUnicode(_)) => Err(refused(format!("the environment variable {VARIABLE} is not UTF-8"))),
        }
    }

    /// Sets the schema of the tables. Default: `venturi`.
    ///
    /// A name has 1 to 63 bytes. It is always quoted, so case and special characters matter. It is also the name of the
    /// notification channel. Queues in different schemas don't share anything.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the name is empty, too long, has a control character, or begins with `pg_`.
    /// PostgreSQL reserves such names.
    pub fn schema(mut self, name: &str) -> Result<Self, Error> {
        self.schema = SchemaName::new(name)?;
        Ok(self)
    }

    /// Lets a worker listen for notifications, or not. Default: `true`.
    ///
    /// A listening worker holds one advisory lock for each of its kinds, or a single one if it has more than 16 kinds.
    /// The locks tell queues which notifications are needed.
    ///
    /// A worker that does not listen looks for new jobs every `poll_max`. It looks as often for runs that were
    /// cancelled, but at most once a second.
    #[must_use]
    pub fn listen(mut self, listen: bool) -> Self {
        self.listen = listen;
        self
    }

    /// Gives a worker another way to the same database, for listening and for renewing its leases.
    ///
    /// You need it with a pooler in transaction mode, because such a pooler does not support listening. Name the server
    /// itself here. The worker then keeps one connection to the pooler and one to the server.
    ///
    /// The schema, the TLS settings and `connect_timeout` stay those of this database. All other settings come from
    /// this connection string, as in [`new`](Self::new). Queues and `migrate` don't use it.
    ///
    /// If this database has `sslmode=require`, so has that connection, unless its string says `sslmode=disable`.
    /// `Database::require_tls` overrules that too.
    ///
    /// ```
    /// let database = venturi::Database::new("postgres://worker@pooler:6432/app")?
    ///     .listen_on("postgres://worker@server:5432/app")?;
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// The errors of [`new`](Self::new).
    pub fn listen_on(mut self, dsn: &str) -> Result<Self, Error> {
        self.direct = Some(Box::new(Self::new(dsn)?.config));
        Ok(self)
    }

    /// Says that connections lead to a pooler in transaction mode, such as PgBouncer. Default: `false`.
    ///
    /// Each connection notices PgBouncer without this. It saves that check, and is needed for a pooler that passes on the
    /// server's process id at the log-in.
    ///
    /// Such a pooler lends a server connection for one transaction only. So each statement becomes a transaction with
    /// its own settings, and nothing is prepared. A worker polls every `poll_max`, unless
    /// [`listen_on`](Self::listen_on) says where it can listen.
    ///
    /// This mode sends more data, and the server plans each statement again.
    #[must_use]
    pub fn pooled(mut self, pooled: bool) -> Self {
        self.pooled = pooled;
        self
    }

    /// Says that each connection keeps its server session, even if a pooler or proxy is in between. Default: `false`.
    ///
    /// Connections are then used like direct ones, without any check: settings are sent once, statements stay prepared, and
    /// workers listen. Never set it for a pooler in transaction mode, because its other clients would get these settings.
    ///
    /// Together with [`pooled`](Self::pooled), it holds only for the connection of [`listen_on`](Self::listen_on).
    #[must_use]
    pub fn session_mode(mut self, session_mode: bool) -> Self {
        self.session_mode = session_mode;
        self
    }

    /// Sets the time that one host may take to accept a connection, log-in included. Default: 10 seconds.
    ///
    /// Range: 10 ms to 1 hour. Values outside are clamped.
    #[must_use]
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.config.connect_timeout(timeout.clamp(MIN_CONNECT_TIMEOUT, MAX_CONNECT_TIMEOUT));
        self
    }

    /// The client's settings, with all defaults filled in.
    pub(crate) fn config(&self) -> &Config {
        &self.config
    }

    pub(crate) fn schema_name(&self) -> &SchemaName {
        &self.schema
    }

    /// `false` over a pooler in transaction mode, because it may give our LISTEN to another client.
    pub(crate) fn listens(&self) -> bool {
        self.listen && (!self.pooled || self.direct.is_some())
    }

    pub(crate) fn is_pooled(&self) -> bool {
        self.pooled
    }

    pub(crate) fn is_in_session_mode(&self) -> bool {
        self.session_mode
    }

    /// Lets this database use a standby if no server accepts writes. For callers that only read.
    pub(crate) fn for_reading(mut self) -> Self {
        self.reading = true;
        self
    }

    pub(crate) fn is_for_reading(&self) -> bool {
        self.reading
    }

    /// The same database, as the connection that listens and renews reaches it.
    pub(crate) fn watched(&self) -> Self {
        let mut watched = self.clone();
        if let Some(direct) = watched.direct.take() {
            watched.config = *direct;
            self.pass_on_tls(&mut watched.config);
            self.config.get_connect_timeout().map(|timeout| watched.config.connect_timeout(*timeout));
            watched.pooled = false;
        }
        watched
    }
}

/// Leaves out the password, and `options`, which may hold secrets of extensions.
impl fmt::Debug for Database {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Database")
            .field("hosts", &self.config.get_hosts())
            .field("hostaddrs", &self.config.get_hostaddrs())
            .field("ports", &self.config.get_ports())
            .field("user", &self.config.get_user())
            .field("dbname", &self.config.get_dbname())
            .field("schema", &self.schema.name)
            .field("listen", &self.listen)
            .field("pooled", &self.pooled)
            .field("session_mode", &self.session_mode)
            .field("listen_on", &self.direct.as_ref().map(|direct| direct.get_hosts()))
            .finish_non_exhaustive()
    }
}

const SET_IT: &str = "set it to something like postgres://user:password@host/database";

fn refused(problem: String) -> Error {
    Error::new(ErrorKind::Config, format!("reading the database settings: {problem}"))
}

/// Options that libpq supports and `tokio_postgres` does not.
const OTHERS: [&str; 15] = [
    "client_encoding",
    "fallback_application_name",
    "gssencmode",
    "krbsrvname",
    "passfile",
    "replication",
    "require_auth",
    "requirepeer",
    "service",
    "sslcert",
    "sslcompression",
    "sslcrl",
    "sslkey",
    "sslpassword",
    "sslsni",
];

fn parsed(dsn: &str) -> Result<Config, tokio_postgres::Error> {
    let first = dsn.parse();
    match tls_options::requiring(dsn) {
        Some(again) if first.is_err() => again.parse(),
        _ => first,
    }
}

/// Describes the problem without the client's message, because an unknown option may be a part of a password.
fn malformed(dsn: &str, error: &tokio_postgres::Error) -> Error {
    let cause = error.source().map(ToString::to_string).unwrap_or_default();
    let quoted = cause.split('`').nth(1).unwrap_or_default();
    refused(if cause.starts_with("invalid value for option") {
        format!("the connection string has an invalid value for {quoted:?}{}", hint(quoted))
    } else if cause.starts_with("unknown option") && quoted == "sslrootcert" {
        format!("the connection string has the option {quoted:?}; give the file to `Database::tls_root_file` instead")
    } else if cause.starts_with("unknown option") && OTHERS.contains(&quoted) {
        format!("the connection string has the option {quoted:?}, which is not supported; leave it out")
    } else if cause.starts_with("unknown option") && is_no_secret(dsn, quoted) {
        format!("the connection string has the unknown option {quoted:?}; check the spelling, or leave it out")
    } else if cause.starts_with("unknown option") {
        "the connection string has an unknown option; check the spelling, and quote values that contain spaces"
            .to_owned()
    } else {
        "the connection string is malformed; write postgres://user:password@host:port/database or host=… dbname=… and \
         percent-encode or quote special characters"
            .to_owned()
    })
}

/// True if this unknown option can't be a part of the password. A password that is neither quoted nor encoded may look
/// like options, after a space, `?` or `&`, or before an `@`.
fn is_no_secret(dsn: &str, option: &str) -> bool {
    let words = dsn.split(|letter: char| letter.is_whitespace() || "?&".contains(letter));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let Some(place) = words.iter().position(|word| word.split_once('=').is_some_and(|(name, _)| name == option)) else {
        return false;
    };
    let (before, rest) = words.split_at(place);
    let follows_another = before.last().is_none_or(|word| {
        let is_assignment = |(name, value): (&str, &str)| !name.is_empty() && !value.is_empty() && name != "password";
        word.contains("://") || word.split_once('=').is_some_and(is_assignment)
    });
    let is_word = option.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '_');
    follows_another && is_word && !rest.iter().any(|word| word.contains('@'))
}

fn hint(option: &str) -> &'static str {
    match option {
        "sslmode" => "; it can be disable, prefer, require, or verify-ca and verify-full, which mean require",
        "port" => "; give numbers from 0 to 65535, and percent-encode `:`, `/` and `@` in a password",
        _ => "",
    }
}

fn check_hosts(config: &Config) -> Result<(), Error> {
    let (hosts, addresses, ports) = (config.get_hosts(), config.get_hostaddrs(), config.get_ports());
    let count = hosts.len().max(addresses.len());
    if count == 0 {
        return Err(refused(
            "no host is named; add one, for example host=localhost or host=/var/run/postgresql".to_owned(),
        ));
    }
    if !hosts.is_empty() && !addresses.is_empty() && hosts.len() != addresses.len() {
        let (named, numbered) = (hosts.len(), addresses.len());
        return Err(refused(format!(
            "there are {named} hosts but {numbered} hostaddrs; give as many of each, or only one kind"
        )));
    }
    if ports.len() > 1 && ports.len() != count {
        return Err(refused(format!(
            "there are {} ports for {count} hosts; give one for all, or one for each",
            ports.len()
        )));
    }
    if hosts.iter().any(is_part_of_a_password) {
        return Err(refused("a host contains `@`; percent-encode that sign in the password as %40".to_owned()));
    }
    Ok(())
}

/// In a URL, the host begins after the first `@`. If the password has another `@`, the rest of it would become the host
/// and appear in logs.
fn is_part_of_a_password(host: &Host) -> bool {
    matches!(host, Host::Tcp(name) if name.contains('@'))
}

fn set_defaults(config: &mut Config) {
    // Workers and queues can't use a server that refuses writes.
    config.target_session_attrs(TargetSessionAttrs::ReadWrite);
    if config.get_application_name().is_none() {
        config.application_name(DEFAULT_APPLICATION_NAME);
    }
    if config.get_connect_timeout().is_none_or(Duration::is_zero) {
        config.connect_timeout(DEFAULT_CONNECT_TIMEOUT);
    }
    if config.get_tcp_user_timeout().is_none_or(Duration::is_zero) {
        config.tcp_user_timeout(TCP_USER_TIMEOUT);
    }
    if config.get_keepalives_idle() == UNSET_KEEPALIVES_IDLE {
        config.keepalives_idle(KEEPALIVES_IDLE);
    }
    if config.get_keepalives_interval().is_none() {
        config.keepalives_interval(KEEPALIVES_INTERVAL);
    }
    if config.get_keepalives_retries().is_none() {
        config.keepalives_retries(KEEPALIVES_RETRIES);
    }
}

/// The name of a schema, checked. It is always quoted in SQL.
#[derive(Clone, Debug)]
pub(crate) struct SchemaName {
    name: String,
    /// True if Citus has put the schema onto one of its nodes. Empty until a connection has found out. All clones share it.
    pub(crate) is_distributed: Arc<OnceLock<bool>>,
}

impl SchemaName {
    pub(crate) fn new(name: &str) -> Result<Self, Error> {
        let problem = if name.is_empty() {
            "is empty".to_owned()
        } else if name.len() > MAX_SCHEMA {
            format!("has {} bytes, but the limit is {MAX_SCHEMA}", name.len())
        } else if name.contains(char::is_control) {
            format!("{name:?} contains a control character")
        } else if name.starts_with("pg_") {
            format!("{name:?} begins with pg_, which PostgreSQL reserves")
        } else {
            return Ok(Self::known(name));
        };
        Err(refused(format!("the schema's name {problem}; choose another name")))
    }

    fn known(name: &str) -> Self {
        Self { name: name.to_owned(), is_distributed: Arc::default() }
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.name
    }

    /// The name as a quoted SQL identifier.
    pub(crate) fn quoted(&self) -> String {
        format!("\"{}\"", self.name.replace('"', "\"\""))
    }
}

#[cfg(test)]
mod tests;
