//! A `Database` with the settings of a pool. The packages for both versions of sqlx have this file.

use percent_encoding::percent_decode_str;
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx::{ConnectOptions, PgPool};
use venturi::{Database, Error};

/// The database of this pool, for `migrate`, queues and workers. They open connections of their own.
///
/// It has the pool's host or socket, login, `options` and TLS settings, as they are now. For a password that changes,
/// add [`Database::password_with`]. The pool's hooks, such as `after_connect`, don't run for it.
///
/// As in sqlx, `sslrootcert` is trusted beside the platform's authorities.
///
/// The server's certificate is checked exactly if sqlx checks it, which is with `verify-ca` and `verify-full`. To
/// encrypt, venturi needs its own feature `tls-ring`. Without it, a remote server that offers TLS
/// is refused, unless the pool has `sslmode=disable`.
///
/// # Errors
/// [`ErrorKind::Config`](venturi::ErrorKind::Config) when the pool requires TLS, and that feature is off.
pub fn database(pool: &PgPool) -> Result<Database, Error> {
    let settings = settings(&pool.connect_options());
    let pairs: Vec<String> = settings.iter().map(|(name, value)| format!("{name}={}", quoted(value))).collect();
    Database::new(&pairs.join(" "))
}

/// By the names of libpq.
fn settings(options: &PgConnectOptions) -> Vec<(&'static str, String)> {
    let host = match options.get_socket() {
        Some(folder) => std::path::absolute(folder).as_ref().unwrap_or(folder).display().to_string(),
        None => options.get_host().trim_matches(['[', ']']).to_owned(),
    };
    let is_socket = host.starts_with('/');
    let (mode, checks_server) = match options.get_ssl_mode() {
        // sqlx never encrypts with `allow`.
        PgSslMode::Disable | PgSslMode::Allow => ("disable", false),
        PgSslMode::Prefer => ("prefer", false),
        // `require` of venturi would check the certificate, and reject servers that the pool accepts.
        PgSslMode::Require => ("no-verify", false),
        PgSslMode::VerifyCa => ("verify-ca", true),
        PgSslMode::VerifyFull => ("verify-full", true),
    };
    // Some settings are only in the URL. sqlx doesn't encode these three there, and panics for a host that is a folder.
    let url = options.clone().host("host").username("user").database("database").to_url_lossy();
    let in_url = |name: &str| {
        let (_, value) = url.query_pairs().find(|(key, _)| key == name)?;
        Some(value.strip_prefix("file: ").unwrap_or(&value).to_owned())
    };
    let all = [
        ("host", Some(host)),
        ("hostaddr", in_url("hostaddr").filter(|_| !is_socket)),
        ("port", Some(options.get_port().to_string())),
        ("user", Some(options.get_username().to_owned())),
        ("password", url.password().map(|text| percent_decode_str(text).decode_utf8_lossy().into_owned())),
        ("dbname", options.get_database().map(str::to_owned)),
        ("options", options.get_options().map(str::to_owned)),
        ("application_name", options.get_application_name().map(str::to_owned)),
        ("sslmode", Some(mode.to_owned())),
        ("sslrootcert", in_url("sslrootcert").filter(|_| checks_server)),
        // sqlx adds the certificates of `sslrootcert` to the public authorities.
        ("ssl_system_roots", Some("1".to_owned())),
        ("sslcert", in_url("sslcert")),
        ("sslkey", in_url("sslkey")),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

fn quoted(value: &str) -> String {
    format!("'{}'", value.replace('\\', r"\\").replace('\'', r"\'"))
}
