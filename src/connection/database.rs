//! The address and settings of the database.

use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio_postgres::Config;

use crate::error::Error;
use crate::job::crash::Crashes;

#[cfg(feature = "tls")]
use self::tls_options::Trust;
use super::options::Options;
use super::options::environment::Environment;
use super::password::Callback;
use super::refused;
use super::server::{NO_HOST, Server};

pub(super) mod tls_options;

pub(crate) const DEFAULT_SCHEMA: &str = "venturi";

/// Stands for the schema until it is chosen, if the connection string names one. Where a call can't
/// return an error, as with `Prepared::statement`, the server then refuses this name.
const UNCHOSEN_SCHEMA: &str = "(choose one with Database::schema)";

const MIN_CONNECT_TIMEOUT: Duration = Duration::from_millis(10);
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The longest identifier that PostgreSQL does not cut.
const MAX_SCHEMA: usize = 63;

/// Where the jobs are: a PostgreSQL server, a database, and a schema.
///
/// Creating a `Database` does not connect. The connection string can change these defaults:
/// `connect_timeout` 10 s, `keepalives_idle` 30 s, `keepalives_interval` 10 s,
/// `keepalives_count` 3, `tcp_user_timeout` 60 s, `application_name` venturi.
///
/// No result depends on how the server, the database or the role writes and reads values, as with
/// `DateStyle`, `TimeZone` or `search_path`. That is also true in your own transactions. venturi's
/// own sessions set their isolation level and their timeouts, and switch `transaction_timeout` off.
///
/// If you give several hosts, the one that accepts writes is used, and `target_session_attrs` is ignored. If all hosts
/// are standbys, a queue can still read from one.
///
/// To encrypt connections, switch on the feature `tls-ring`, and put `sslmode=verify-full` into
/// the connection string. A build without TLS refuses a remote server that offers TLS, unless the
/// string says `sslmode=disable`.
/// `docs/operate/connecting.md` has examples.
///
/// ```
/// use venturi::Database;
///
/// let database = Database::new("postgres://worker@localhost/app")?.schema("jobs")?;
/// # Ok::<(), venturi::Error>(())
/// ```
#[derive(Clone)]
pub struct Database {
    server: Server,
    schema: SchemaName,
    listen: bool,
    pooled: bool,
    session_mode: bool,
    /// `true` when a standby will do if no server accepts writes.
    reading: bool,
    /// The other way to the database for listening and renewing. `None` means that there is only one.
    direct: Option<Box<Server>>,
    /// These two fill the gaps in the string of `listen_on`.
    passed_on: Options,
    environment: Option<Arc<Environment>>,
    pub(crate) password_callback: Option<Arc<Callback>>,
    /// `require_tls` was called. It overrules both connection strings.
    always_tls: bool,
    /// Only the schema of a crash test has it.
    pub(crate) crashes: Option<Arc<Crashes>>,
    #[cfg(feature = "tls")]
    trust: Option<Trust>,
}

impl Database {
    /// Creates a database from a connection string: a URL, or `key=value` pairs.
    ///
    /// The string alone says where to connect, and as whom. From the environment it takes only
    /// protection that the string is silent about, such as `PGSSLMODE=verify-full`, so that
    /// venturi's connections are no weaker than those of libpq or sqlx with the same string.
    ///
    /// The string means what it means to libpq. Harmless options of sqlx, Prisma and JDBC are understood or ignored.
    /// The main difference is that `sslmode=require` verifies the server. The tables below have the others.
    ///
    /// The files of `passfile`, `sslrootcert`, `sslcert` and `sslkey` are read for each new connection.
    ///
    /// ```
    /// let by_url = venturi::Database::new("postgres://worker:secret@db1,db2:5433/app?connect_timeout=3")?;
    /// let by_pairs = venturi::Database::new("host=/var/run/postgresql dbname=app")?;
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when the text is empty or malformed, has an unknown option, or
    /// asks for TLS while the feature `tls` is off. The message never contains the password.
    ///
    #[doc = include_str!("options.md")]
    pub fn new(dsn: &str) -> Result<Self, Error> {
        Self::read(dsn, &Options::default(), None)
    }

    /// Creates a database from a configuration of the client. `postgres::Config` becomes this type with `into()`.
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when no host is named, when hosts and ports don't match, or when
    /// it asks for TLS and the feature `tls` is off.
    pub fn from_config(config: Config) -> Result<Self, Error> {
        Self::of(Server::of_config(config)?)
    }

    /// Creates a database from the environment variable `DATABASE_URL`, and fills its gaps like
    /// [`from_env_with`](Self::from_env_with).
    ///
    /// The variable may be missing if `PGHOST`, `PGHOSTADDR`, `PGDATABASE` or `PGSERVICE` is set.
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when the variable is empty, or all of these are missing. Otherwise
    /// the errors of [`from_env_with`](Self::from_env_with).
    pub fn from_env() -> Result<Self, Error> {
        Self::in_environment(None, Environment::new(std::env::vars_os()))
    }

    /// Creates a database from a connection string, and fills its gaps from the environment, as psql does.
    ///
    /// The string counts first, then its service in `~/.pg_service.conf`, then variables such as `PGHOST`, `PGPASSWORD`
    /// and `PGSSLMODE`. These are read once, by this call. Without a password, each new connection reads
    /// `~/.pgpass`. Certificates in `~/.postgresql/` are used, too.
    ///
    /// ```no_run
    /// let database = venturi::Database::from_env_with("dbname=jobs")?; // the rest comes from PGHOST, PGUSER, …
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// The errors of [`new`](Self::new). Also when a variable has an invalid value, or the service is not found.
    pub fn from_env_with(dsn: &str) -> Result<Self, Error> {
        Self::in_environment(Some(dsn), Environment::new(std::env::vars_os()))
    }

    fn in_environment(dsn: Option<&str>, environment: Environment) -> Result<Self, Error> {
        let environment = Arc::new(environment);
        Self::read(dsn.map_or_else(|| environment.url(), Ok)?, &Options::default(), Some(&environment))
    }

    fn read(dsn: &str, inherited: &Options, environment: Option<&Arc<Environment>>) -> Result<Self, Error> {
        let mut options = Options::parse(dsn)?;
        // An empty string is mostly a variable that was not set. It must not lead to any local server.
        if options.is_empty() && !environment.is_some_and(|it| it.names_a_location()) {
            return Err(refused(NO_HOST));
        }
        match environment {
            Some(environment) => environment.fill(&mut options, inherited)?,
            None => {
                options.fill(inherited);
                Environment::new(std::env::vars_os()).protect(&mut options)?;
            }
        }
        let database = Self::of(Server::of_options(&options)?)?;
        let schema = SchemaName::known(if options.names_schema { UNCHOSEN_SCHEMA } else { DEFAULT_SCHEMA });
        Ok(Self { schema, passed_on: options.passed_on(), environment: environment.cloned(), ..database })
    }

    fn of(server: Server) -> Result<Self, Error> {
        let database = Self {
            server,
            schema: SchemaName::known(DEFAULT_SCHEMA),
            listen: true,
            pooled: false,
            session_mode: false,
            reading: false,
            crashes: None,
            direct: None,
            passed_on: Options::default(),
            environment: None,
            password_callback: None,
            always_tls: false,
            #[cfg(feature = "tls")]
            trust: None,
        };
        if cfg!(not(feature = "tls")) {
            database.check_tls()?;
        }
        Ok(database)
    }

    /// Sets the schema of the tables. Default: `venturi`.
    ///
    /// A name has 1 to 63 bytes. It is always quoted, so case and special characters matter. It is also the name of the
    /// notification channel. Queues in different schemas don't share anything.
    ///
    /// You have to call this if the connection string has `schema` or `currentSchema` with another
    /// value than `public` or `venturi`. Otherwise queues, workers and `migrate` fail, because they
    /// might share the default schema with another application.
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, too long, has a control character, or begins with `pg_`.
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
    /// A worker that does not listen polls for new jobs every `poll_max`. It checks as often for runs that were
    /// cancelled, but at most once a second.
    #[must_use]
    pub fn listen(mut self, listen: bool) -> Self {
        self.listen = listen;
        self
    }

    /// Gives a worker another way to the same database, for listening and for renewing its leases.
    ///
    /// A pooler in transaction mode does not support listening, so a worker behind it polls each
    /// second. To start jobs at once, name the server itself here. The worker then keeps one
    /// connection to the pooler and one to the server.
    ///
    /// The schema, the TLS settings, the password callback and `connect_timeout` stay those of this database. So do the
    /// certificates and the password file, unless this connection string names others. All other settings come from the
    /// string. If this database has read the environment, that fills the gaps. Queues and `migrate` don't use it.
    ///
    /// If this database has `sslmode=require`, so has that connection, unless its string says `sslmode=disable`.
    /// `Database::require_tls` overrules that too. That connection also inherits
    /// `channel_binding=require`, unless its string disables it.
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
        self.direct = Some(Box::new(Self::read(dsn, &self.passed_on, self.environment.as_ref())?.server));
        Ok(self)
    }

    /// Says that connections lead to a pooler in transaction mode, such as PgBouncer. Default: `false`.
    ///
    /// Each connection notices PgBouncer without this. It saves that check, and is needed for a pooler that passes on the
    /// server's process id at the login.
    ///
    /// Such a pooler lends a server connection for one transaction only. So each statement becomes a transaction with
    /// its own settings, and nothing is prepared. A worker polls each second, unless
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

    /// Sets the time that one host may take to accept a connection, login included. Default: 10 seconds.
    ///
    /// Range: 10 ms to 1 hour. Values outside are clamped.
    #[must_use]
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.server.config.connect_timeout(timeout.clamp(MIN_CONNECT_TIMEOUT, MAX_CONNECT_TIMEOUT));
        self
    }

    /// The client's settings, with all defaults filled in.
    pub(crate) fn config(&self) -> &Config {
        &self.server.config
    }

    pub(crate) fn server(&self) -> &Server {
        &self.server
    }

    pub(crate) fn schema_name(&self) -> &SchemaName {
        &self.schema
    }

    pub(crate) fn wants_to_listen(&self) -> bool {
        self.listen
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
            watched.server = *direct;
            self.pass_on_tls(&mut watched.server);
            self.config().get_connect_timeout().map(|timeout| watched.server.config.connect_timeout(*timeout));
            watched.pooled = false;
        }
        watched
    }
}

/// The same as [`Database::new`].
impl FromStr for Database {
    type Err = Error;

    fn from_str(dsn: &str) -> Result<Self, Error> {
        Self::new(dsn)
    }
}

/// Leaves out the password, and `options`, which may hold secrets of extensions.
impl fmt::Debug for Database {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Database");
        if !self.server.is_ambiguous {
            let config = self.config();
            shown
                .field("hosts", &config.get_hosts())
                .field("hostaddrs", &config.get_hostaddrs())
                .field("ports", &config.get_ports())
                .field("user", &config.get_user())
                .field("dbname", &config.get_dbname());
        }
        let direct = self.direct.as_ref().map(|it| if it.is_ambiguous { &[] } else { it.config.get_hosts() });
        shown
            .field("schema", &self.schema.name)
            .field("listen", &self.listen)
            .field("pooled", &self.pooled)
            .field("session_mode", &self.session_mode)
            .field("listen_on", &direct)
            .finish_non_exhaustive()
    }
}

/// The name of a schema, checked. It is always quoted in SQL.
#[derive(Clone, Debug)]
pub(crate) struct SchemaName {
    name: String,
    /// True if Citus has put the schema onto one of its nodes. Empty until a connection has found out. All clones share it.
    pub(crate) is_distributed: Arc<OnceLock<bool>>,
    /// Set when the log has said that statements are passed on to that node.
    pub(crate) has_warned: Arc<OnceLock<()>>,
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
        } else if name == "$user" {
            format!("{name:?} stands for the role's name in a search path")
        } else {
            return Ok(Self::known(name));
        };
        Err(refused(format!("the schema's name {problem}; choose another name")))
    }

    pub(crate) fn known(name: &str) -> Self {
        Self { name: name.to_owned(), is_distributed: Arc::default(), has_warned: Arc::default() }
    }

    pub(crate) fn check_chosen(&self) -> Result<(), Error> {
        if self.name != UNCHOSEN_SCHEMA {
            return Ok(());
        }
        Err(refused(format!(
            "the connection string names a schema, which does not choose that of the queue; choose it with \
             `Database::schema` or `--schema`, where the usual one is {DEFAULT_SCHEMA:?}"
        )))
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
