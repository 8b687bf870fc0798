//! The names of options: those of libpq with their variables, and those of other clients.

/// The options that we read, each with its environment variable if it has one.
pub(super) const OPTIONS: [(&str, &str); 34] = [
    ("application_name", "PGAPPNAME"),
    ("channel_binding", "PGCHANNELBINDING"),
    ("connect_timeout", "PGCONNECT_TIMEOUT"),
    ("dbname", "PGDATABASE"),
    ("fallback_application_name", ""),
    ("gssencmode", "PGGSSENCMODE"),
    ("host", "PGHOST"),
    ("hostaddr", "PGHOSTADDR"),
    ("keepalives", ""),
    ("keepalives_count", ""),
    ("keepalives_idle", ""),
    ("keepalives_interval", ""),
    ("load_balance_hosts", "PGLOADBALANCEHOSTS"),
    ("min_protocol_version", "PGMINPROTOCOLVERSION"),
    ("options", "PGOPTIONS"),
    ("passfile", "PGPASSFILE"),
    ("password", "PGPASSWORD"),
    ("port", "PGPORT"),
    ("require_auth", "PGREQUIREAUTH"),
    ("service", "PGSERVICE"),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION"),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION"),
    // Our own.
    ("ssl_system_roots", ""),
    // Prisma's.
    ("sslaccept", ""),
    ("sslcert", "PGSSLCERT"),
    ("sslcertmode", "PGSSLCERTMODE"),
    ("sslkey", "PGSSLKEY"),
    ("sslmode", "PGSSLMODE"),
    ("sslnegotiation", "PGSSLNEGOTIATION"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslsni", "PGSSLSNI"),
    ("target_session_attrs", "PGTARGETSESSIONATTRS"),
    ("tcp_user_timeout", ""),
    ("user", "PGUSER"),
];

/// Names of rust-postgres, sqlx and JDBC, each with the one of libpq.
const ALIASES: [(&str, &str); 11] = [
    ("keepalives_retries", "keepalives_count"),
    ("ssl-ca", "sslrootcert"),
    ("ssl-cert", "sslcert"),
    ("ssl-key", "sslkey"),
    ("ssl-mode", "sslmode"),
    ("ssl-root-cert", "sslrootcert"),
    ("ApplicationName", "application_name"),
    ("channelBinding", "channel_binding"),
    ("connectTimeout", "connect_timeout"),
    ("gssEncMode", "gssencmode"),
    ("sslNegotiation", "sslnegotiation"),
];

/// These change neither where a connection leads nor how safe it is.
const IGNORED: [&str; 30] = [
    // libpq
    "client_encoding",
    "gssdelegation",
    "gsslib",
    "krbsrvname",
    "max_protocol_version",
    "sslcompression",
    // sqlx
    "statement-cache-capacity",
    // Prisma, and the URLs that Supabase makes for it
    "connection_limit",
    "max_connection_lifetime",
    "max_idle_connection_lifetime",
    "pgbouncer",
    "pool_timeout",
    "socket_timeout",
    "statement_cache_size",
    "supa",
    "workaround",
    // JDBC
    "assumeMinServerVersion",
    "autosave",
    "binaryTransfer",
    "defaultRowFetchSize",
    "loadBalanceHosts",
    "loginTimeout",
    "preferQueryMode",
    "prepareThreshold",
    "preparedStatementCacheQueries",
    "reWriteBatchedInserts",
    "socketTimeout",
    "stringtype",
    "targetServerType",
    "tcpKeepAlive",
];

/// Options that we can't obey and must not ignore, each with its variable and with advice.
pub(super) const UNSUPPORTED: [(&str, &str, &str); 7] = [
    ("replication", "", "leave it out"),
    ("requirepeer", "PGREQUIREPEER", "leave it out"),
    ("sslcrl", "PGSSLCRL", REVOKE),
    ("sslcrldir", "PGSSLCRLDIR", REVOKE),
    ("sslfactory", "", "use sslrootcert, or sslmode=no-verify"),
    ("sslidentity", "", "use sslcert and sslkey, with files in PEM"),
    ("sslpassword", "", "decrypt the key with `openssl pkey`"),
];

const REVOKE: &str = "leave it out, and give `Database::tls` settings with the revocation lists";

pub(super) enum Meaning<'a> {
    Option(&'static str),
    /// `ssl=true` of JDBC, and the old `requiressl=1` of libpq.
    TlsSwitch,
    /// `options[name]` of sqlx sets one setting of the server.
    Setting(&'a str),
    /// `schema` of Prisma, and `currentSchema` of JDBC.
    Schema,
    Ignored,
    Unsupported(&'static str),
    Unknown,
}

pub(super) fn meaning(name: &str) -> Meaning<'_> {
    let name = ALIASES.iter().find(|(alias, _)| *alias == name).map_or(name, |(_, name)| name);
    if let Some((name, _)) = OPTIONS.iter().find(|(known, _)| *known == name) {
        Meaning::Option(name)
    } else if let Some((.., advice)) = UNSUPPORTED.iter().find(|(known, ..)| *known == name) {
        Meaning::Unsupported(advice)
    } else if let Some(setting) = name.strip_prefix("options[").and_then(|rest| rest.strip_suffix(']')) {
        Meaning::Setting(setting)
    } else if name == "ssl" || name == "requiressl" {
        Meaning::TlsSwitch
    } else if name == "schema" || name == "currentSchema" {
        Meaning::Schema
    } else if IGNORED.contains(&name) {
        Meaning::Ignored
    } else {
        Meaning::Unknown
    }
}

pub(super) fn is_known(name: &str) -> bool {
    !matches!(meaning(name), Meaning::Unknown)
}
