//! The settings for encrypted connections.

#[cfg(feature = "tls")]
use std::path::Path;
#[cfg(feature = "tls")]
use std::sync::Arc;

#[cfg(feature = "tls")]
use rustls::pki_types::CertificateDer;
#[cfg(feature = "tls")]
use rustls::pki_types::pem::PemObject;
#[cfg(feature = "tls")]
use rustls::{ClientConfig, RootCertStore};
use tokio_postgres::Config;
use tokio_postgres::config::{ChannelBinding, Host, SslMode, SslNegotiation};

use crate::error::Error;
#[cfg(feature = "tls")]
use crate::panic_boundary::guarded;

use super::{Database, refused};

#[cfg(feature = "tls")]
const REMEDY: &str = "call `Database::tls` or `Database::tls_root_file`";
#[cfg(not(feature = "tls"))]
const REMEDY: &str = "build venturi with its feature `tls`";

#[cfg(feature = "tls")]
#[cfg_attr(docsrs, doc(cfg(feature = "tls")))]
impl Database {
    /// Encrypts connections with these settings of rustls.
    ///
    /// The `sslmode` of the connection string says when they are used:
    ///
    /// * `require`: always. `verify-ca` and `verify-full` mean the same.
    /// * `prefer`, the default: whenever the server supports TLS. If it does not, an attacker on the network can read
    ///   the data.
    /// * `disable`: never.
    ///
    /// The settings decide which certificates are accepted. By default, rustls accepts a valid certificate of a trusted
    /// authority for the server's `host`, or for its `hostaddr` if there is no `host`. If the handshake fails, you get
    /// an error. The connection never falls back to plain text, not even with `prefer`.
    ///
    /// Connections over Unix sockets are never encrypted. `channel_binding=require` detects an attacker who has a
    /// trusted certificate. It works with a password, and with a certificate whose signature names its hash, so not
    /// with RSA-PSS or Ed25519. `sslnegotiation=direct` saves a round trip with PostgreSQL 17 and later.
    ///
    /// Your application chooses the crypto provider, for example with a feature of rustls (`ring` or `aws_lc_rs`).
    ///
    /// ```
    /// use rustls::{ClientConfig, RootCertStore};
    /// use venturi::Database;
    ///
    /// let trusted = RootCertStore::empty(); // and the certificates of the authorities that you trust
    /// let settings = ClientConfig::builder().with_root_certificates(trusted).with_no_client_auth();
    /// let database = Database::new("postgres://worker@db.example.org/app?sslmode=require")?.tls(settings);
    /// # Ok::<(), venturi::Error>(())
    /// ```
    #[must_use]
    pub fn tls(mut self, settings: impl Into<Arc<ClientConfig>>) -> Self {
        self.tls = Some(settings.into());
        self
    }

    /// Encrypts connections like [`tls`](Self::tls), and trusts the authorities in this file.
    ///
    /// The file holds certificates in PEM, like `sslrootcert` of libpq. It is read once, by this call. The crypto
    /// provider is the one that the process has installed, or else the one that rustls was built with.
    ///
    /// ```no_run
    /// let database = venturi::Database::new("postgres://worker@db.example.org/app?sslmode=require")?
    ///     .tls_root_file("/etc/ssl/db-ca.pem")?;
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when the file cannot be read or has no certificate. The same
    /// when rustls has no crypto provider, or has several and none is installed.
    pub fn tls_root_file(self, path: impl AsRef<Path>) -> Result<Self, Error> {
        let trusted = certificates(path.as_ref())?;
        // Without a provider, rustls panics.
        let builder = guarded(ClientConfig::builder).map_err(|_| {
            refused(
                "rustls has no crypto provider, or several: build it with one of its features `ring` and `aws_lc_rs`, \
                 or install one at the start, as with `rustls::crypto::ring::default_provider().install_default()`"
                    .to_owned(),
            )
        })?;
        Ok(self.tls(builder.with_root_certificates(trusted).with_no_client_auth()))
    }

    /// Refuses connections in plain text, like `sslmode=require` in the connection string. This includes the connection
    /// of [`listen_on`](Self::listen_on), in any order of the calls.
    ///
    /// You also need [`tls`](Self::tls) or [`tls_root_file`](Self::tls_root_file). Unix sockets are still allowed. As
    /// in libpq, they are not encrypted.
    #[must_use]
    pub fn require_tls(mut self) -> Self {
        self.config.ssl_mode(SslMode::Require);
        self.always_tls = true;
        self
    }

    pub(crate) fn tls_config(&self) -> Option<&Arc<ClientConfig>> {
        self.tls.as_ref()
    }
}

#[cfg(feature = "tls")]
fn certificates(path: &Path) -> Result<RootCertStore, Error> {
    let unusable = |why: &dyn std::fmt::Display| refused(format!("the root certificates in {}: {why}", path.display()));
    let mut trusted = RootCertStore::empty();
    for certificate in CertificateDer::pem_file_iter(path).map_err(|error| unusable(&error))? {
        let certificate = certificate.map_err(|error| unusable(&error))?;
        trusted.add(certificate).map_err(|error| unusable(&error))?;
    }
    if trusted.is_empty() { Err(unusable(&"there is none in PEM")) } else { Ok(trusted) }
}

impl Database {
    /// `true` when connections must be encrypted. This is so with `sslmode=require`, `verify-ca` or `verify-full`,
    /// unless all hosts are Unix sockets.
    #[must_use]
    pub fn requires_tls(&self) -> bool {
        self.config.get_ssl_mode() == SslMode::Require && !all_local(&self.config)
    }

    /// Requires TLS and channel binding of the connection that listens, if they are required of the others.
    pub(super) fn pass_on_tls(&self, direct: &mut Config) {
        let inherits = self.config.get_ssl_mode() == SslMode::Require && direct.get_ssl_mode() == SslMode::Prefer;
        if self.always_tls || inherits {
            direct.ssl_mode(SslMode::Require);
        }
        let can_bind = direct.get_ssl_mode() != SslMode::Disable && !all_local(direct);
        let bindings = (self.config.get_channel_binding(), direct.get_channel_binding());
        if can_bind && bindings == (ChannelBinding::Require, ChannelBinding::Prefer) {
            direct.channel_binding(ChannelBinding::Require);
        }
    }

    /// The mode for one host. A Unix socket is never encrypted, because its data does not leave the machine.
    pub(crate) fn ssl_mode(&self, host: Option<&Host>) -> SslMode {
        if is_local(host) || !self.can_encrypt() { SslMode::Disable } else { self.config.get_ssl_mode() }
    }

    /// Refuses settings that no connection could satisfy.
    ///
    /// This is not done when the database is created, because the TLS settings are given later.
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config), with advice.
    pub(crate) fn check_tls(&self) -> Result<(), Error> {
        let config = &self.config;
        let mode = config.get_ssl_mode();
        let bound = config.get_channel_binding() == ChannelBinding::Require;
        let local = all_local(config);
        if bound && (local || mode == SslMode::Disable) {
            let why = if local { "a Unix socket has none" } else { "sslmode=disable rules it out" };
            return Err(refused(format!("channel_binding=require needs TLS, and {why}")));
        }
        if local {
            return Ok(());
        }
        if (bound || mode == SslMode::Require) && !self.can_encrypt() {
            let option = if bound { "channel_binding" } else { "sslmode" };
            let elsewise = if bound { "prefer" } else { "prefer or disable" };
            return Err(refused(format!(
                "{option}=require needs TLS, but there are no TLS settings; {REMEDY}, or use {elsewise}"
            )));
        }
        if mode == SslMode::Prefer && config.get_ssl_negotiation() == SslNegotiation::Direct {
            return Err(refused("sslnegotiation=direct takes sslmode=require".to_owned()));
        }
        Ok(())
    }

    #[cfg(feature = "tls")]
    fn can_encrypt(&self) -> bool {
        self.tls.is_some()
    }

    #[cfg(not(feature = "tls"))]
    #[expect(clippy::unused_self, reason = "the same question as with the feature")]
    fn can_encrypt(&self) -> bool {
        false
    }
}

fn is_local(host: Option<&Host>) -> bool {
    !matches!(host, None | Some(Host::Tcp(_)))
}

fn all_local(config: &Config) -> bool {
    !config.get_hosts().is_empty() && config.get_hosts().iter().all(|host| is_local(Some(host)))
}

/// Replaces `verify-ca` or `verify-full` by `require`, because the client knows only that. Certificates are verified in
/// any case. `None` means that there is nothing to replace.
///
/// If the words occur twice, the string is left alone, because one of them may be a part of a password.
pub(super) fn requiring(dsn: &str) -> Option<String> {
    let words = ["sslmode=verify-full", "sslmode=verify-ca"];
    let found: Vec<_> = words.iter().flat_map(|word| dsn.match_indices(word)).collect();
    let [(at, word)] = found.as_slice() else { return None };
    let (before, after) = (dsn.get(..*at)?, dsn.get(at + word.len()..)?);
    Some(format!("{before}sslmode=require{after}"))
}
