//! Decides whether connections are encrypted, and has the methods of `Database` for that.

use std::net::IpAddr;
#[cfg(feature = "tls")]
use std::path::Path;
#[cfg(feature = "tls")]
use std::sync::Arc;

#[cfg(feature = "tls")]
use rustls::ClientConfig;
#[cfg(feature = "tls")]
use rustls::pki_types::CertificateDer;
use tokio_postgres::Config;
use tokio_postgres::config::{ChannelBinding, Host, SslMode, SslNegotiation};

use crate::connection::certificates::Check;
#[cfg(feature = "tls")]
use crate::connection::certificates::{certificates, provider};
use crate::connection::refused;
use crate::connection::server::Server;
use crate::error::Error;

use super::Database;

/// The certificates that the application's code trusts. It counts instead of the connection string.
#[cfg(feature = "tls")]
#[derive(Clone)]
pub(in crate::connection) enum Trust {
    Settings(Arc<ClientConfig>),
    Roots(Arc<[CertificateDer<'static>]>),
    AnyServer,
}

#[cfg(feature = "tls")]
#[cfg_attr(docsrs, doc(cfg(feature = "tls")))]
impl Database {
    /// Encrypts connections with these settings of rustls. They count instead of `sslrootcert`,
    /// `sslcert`, `sslkey` and the string's protocol versions.
    ///
    /// The `sslmode` of the connection string says when they are used:
    ///
    /// * `require`: always. `verify-ca`, `verify-full` and `no-verify` mean the same.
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
    /// # fn with(provider: std::sync::Arc<rustls::crypto::CryptoProvider>) -> anyhow::Result<()> {
    /// let trusted = RootCertStore::empty(); // and the certificates of the authorities that you trust
    /// let settings = ClientConfig::builder_with_provider(provider)
    ///     .with_safe_default_protocol_versions()?
    ///     .with_root_certificates(trusted)
    ///     .with_no_client_auth();
    /// let database = Database::new("postgres://worker@db.example.org/app?sslmode=require")?.tls(settings);
    /// # Ok(()) }
    /// ```
    #[must_use]
    pub fn tls(mut self, settings: impl Into<Arc<ClientConfig>>) -> Self {
        self.trust = Some(Trust::Settings(settings.into()));
        self
    }

    /// Encrypts connections like [`tls`](Self::tls), and trusts the authorities in this file.
    ///
    /// The file holds certificates in PEM, and counts instead of `sslrootcert`. It may hold the server's own
    /// certificate. It is read once, by this call. With `sslmode=verify-ca` the server's name is not checked.
    ///
    /// The crypto provider is the one that the process has installed, or else the one that rustls was built with.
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
    pub fn tls_root_file(mut self, path: impl AsRef<Path>) -> Result<Self, Error> {
        let path = path.as_ref();
        let trusted = std::fs::read(path).map_err(|error| error.to_string()).and_then(|pem| certificates(&pem));
        let trusted = trusted.map_err(|why| refused(format!("the root certificates in {}: {why}", path.display())))?;
        provider()?;
        self.trust = Some(Trust::Roots(trusted.into()));
        Ok(self)
    }

    /// Encrypts all connections, but accepts any certificate, like `sslmode=no-verify` in the connection string.
    ///
    /// This stops an attacker who only listens, but not one who poses as the server. Use it if other clients share the
    /// connection string, because they reject that mode. It includes [`require_tls`](Self::require_tls), and replaces
    /// the settings of [`tls`](Self::tls) and [`tls_root_file`](Self::tls_root_file).
    #[must_use]
    pub fn tls_no_verify(mut self) -> Self {
        self.trust = Some(Trust::AnyServer);
        self.require_tls()
    }

    /// Rejects connections in plain text, like `sslmode=require` in the connection string. This includes the connection
    /// of [`listen_on`](Self::listen_on), in any order of the calls. Certificates are verified even if a string or
    /// `PGSSLMODE` says `no-verify`.
    ///
    /// Unix sockets are still allowed. As in libpq, they are not encrypted.
    #[must_use]
    pub fn require_tls(mut self) -> Self {
        self.server.config.ssl_mode(SslMode::Require);
        self.always_tls = true;
        self
    }

    pub(in crate::connection) fn trust(&self) -> Option<&Trust> {
        self.trust.as_ref()
    }
}

impl Database {
    /// Requires TLS and channel binding of the connection that listens, if they are required of the others.
    pub(super) fn pass_on_tls(&self, direct: &mut Server) {
        let (ours, theirs) = (self.config().get_ssl_mode(), direct.config.get_ssl_mode());
        if self.always_tls && theirs == SslMode::Disable || ours == SslMode::Require && theirs == SslMode::Prefer {
            direct.config.ssl_mode(SslMode::Require);
            let (ours, theirs) = (&self.server.tls, &mut direct.tls);
            let asks_for_a_check = theirs.is_strict || theirs.roots.are_chosen() && theirs.roots != ours.roots;
            if ours.check != Check::Nothing || !asks_for_a_check {
                theirs.check = ours.check;
            }
        }
        let direct = &mut direct.config;
        let can_bind = direct.get_ssl_mode() != SslMode::Disable && !all_local(direct);
        let bindings = (self.config().get_channel_binding(), direct.get_channel_binding());
        if can_bind && bindings == (ChannelBinding::Require, ChannelBinding::Prefer) {
            direct.channel_binding(ChannelBinding::Require);
        }
    }

    /// The mode for the nth host, and the mode to try if that is refused. A Unix socket is never encrypted, because its
    /// data does not leave the machine.
    pub(crate) fn ssl_modes(&self, nth: usize) -> (SslMode, Option<SslMode>) {
        let (mode, tls) = (self.config().get_ssl_mode(), &self.server.tls);
        let is_asked_for = self.needs_tls().is_some() || self.has_trust();
        // Without `tls-ring` there may be no crypto provider, so rustls is only asked for one if
        // plain text won't do.
        let is_needed = is_asked_for || tls.is_plain_first || self.is_remote(nth);
        let can_encrypt = cfg!(feature = "tls-ring") || cfg!(feature = "tls") && is_needed;
        match mode {
            _ if is_local(self.config(), nth) || !can_encrypt => (SslMode::Disable, None),
            SslMode::Prefer if tls.is_plain_first => (SslMode::Disable, Some(SslMode::Require)),
            SslMode::Prefer if !is_asked_for => (SslMode::Prefer, Some(SslMode::Disable)),
            mode => (mode, None),
        }
    }

    /// `true` when the data for the nth host may leave this machine. A name such as `db` counts
    /// even with a loopback `hostaddr`, because that is how a tunnel is used.
    pub(crate) fn is_remote(&self, nth: usize) -> bool {
        let config = self.config();
        let is_named_remote = matches!(config.get_hosts().get(nth), Some(Host::Tcp(name)) if !names_this_machine(name));
        is_named_remote || config.get_hostaddrs().get(nth).is_some_and(|address| !is_this_machine(*address))
    }

    /// `true` when the nth host has to be refused if it offers TLS. This build has none, while the
    /// application's own client would use it.
    pub(crate) fn lacks_tls_for(&self, nth: usize) -> bool {
        cfg!(not(feature = "tls")) && self.is_remote(nth) && self.config().get_ssl_mode() != SslMode::Disable
    }

    /// How the server's certificate is checked. Where plain text would do, any certificate does too, unless the
    /// application or the connection string says whom to trust.
    #[cfg(feature = "tls")]
    pub(in crate::connection) fn certificate_check(&self) -> Check {
        let tls = &self.server.tls;
        match self.config().get_ssl_mode() {
            _ if (self.has_trust() || self.always_tls) && tls.check == Check::Nothing => Check::Usual,
            SslMode::Prefer if !self.has_trust() && tls.asks_for_a_check().is_none() => Check::Nothing,
            _ => tls.check,
        }
    }

    /// Refuses settings that no connection could satisfy.
    ///
    /// This is not done when the database is created, because `require_tls` may be called later.
    ///
    /// # Errors
    /// [`ErrorKind::Config`](crate::ErrorKind::Config), with advice.
    pub(crate) fn check_tls(&self) -> Result<(), Error> {
        let config = self.config();
        let (mode, local) = (config.get_ssl_mode(), all_local(config));
        if config.get_channel_binding() == ChannelBinding::Require && (local || mode == SslMode::Disable) {
            let why = if local { "a Unix socket has none" } else { "sslmode=disable rules it out" };
            return Err(refused(format!("channel_binding=require needs TLS, and {why}")));
        }
        if local {
            return Ok(());
        }
        if let Some(option) = self.needs_tls().filter(|_| cfg!(not(feature = "tls"))) {
            return Err(refused(format!("{option} needs TLS; build venturi with its feature `tls-ring`")));
        }
        if mode == SslMode::Prefer && config.get_ssl_negotiation() == SslNegotiation::Direct {
            return Err(refused("sslnegotiation=direct takes sslmode=require"));
        }
        Ok(())
    }

    /// The option that asks for TLS, if there is one.
    fn needs_tls(&self) -> Option<&'static str> {
        match (self.config().get_ssl_mode(), self.config().get_channel_binding()) {
            (SslMode::Disable, _) => None,
            (_, ChannelBinding::Require) => Some("channel_binding=require"),
            (SslMode::Require, _) => Some("sslmode=require"),
            _ => self.server.tls.asks_for_a_check().or(self.server.tls.is_identity_chosen.then_some("sslcert")),
        }
    }

    #[cfg(feature = "tls")]
    fn has_trust(&self) -> bool {
        self.trust.is_some()
    }

    #[cfg(not(feature = "tls"))]
    #[expect(clippy::unused_self, reason = "the same question as with the feature")]
    fn has_trust(&self) -> bool {
        false
    }
}

/// With `hostaddr`, the connection goes there even if `host` is a folder.
fn is_local(config: &Config, nth: usize) -> bool {
    config.get_hostaddrs().is_empty() && !matches!(config.get_hosts().get(nth), None | Some(Host::Tcp(_)))
}

fn names_this_machine(name: &str) -> bool {
    let name = name.trim_end_matches('.').to_ascii_lowercase();
    name == "localhost" || name.ends_with(".localhost") || name.parse().is_ok_and(is_this_machine)
}

fn is_this_machine(address: IpAddr) -> bool {
    address.to_canonical().is_loopback() || address.is_unspecified()
}

fn all_local(config: &Config) -> bool {
    (0..config.get_hosts().len().max(1)).all(|nth| is_local(config, nth))
}
