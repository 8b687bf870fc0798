//! Encrypts a socket with rustls.

use std::io::{Error, ErrorKind};
use std::net::Ipv4Addr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_postgres::config::SslNegotiation;
use tokio_postgres::tls::TlsConnect;
use tokio_rustls::{Connect, TlsConnector};

use crate::connection::auth_methods::{AuthMethods, Screen};
use crate::connection::database::Database;
use crate::connection::database::tls_options::Trust;

use super::Files;
use super::client_config::client_config;
use super::handshake_error::explained;
use super::stream::Encrypted;

/// The protocol name that servers expect in a direct handshake.
const PROTOCOL: &[u8] = b"postgresql";

/// Makes one connector for each connection to a host. The default can't encrypt.
#[derive(Clone, Debug, Default)]
pub(crate) struct Encryption {
    config: Option<Arc<ClientConfig>>,
    /// `None` means that the settings can't check this host's name.
    name: Option<ServerName<'static>>,
    auth_methods: Option<AuthMethods>,
    has_begun: Arc<AtomicBool>,
}

impl Encryption {
    /// `host` is the name or address that the server's certificate must have. This may read files.
    pub(crate) fn of(database: &Database, host: &str, files: &impl Files) -> Result<Self, crate::error::Error> {
        let direct = database.config().get_ssl_negotiation() == SslNegotiation::Direct;
        let config = client_config(database, host, files)?;
        Ok(Self {
            config: Some(if direct { announcing(&config) } else { config }),
            name: server_name(database, host),
            auth_methods: database.server().auth_methods,
            has_begun: Arc::default(),
        })
    }

    pub(crate) fn connector(&self) -> Connector {
        Connector { encryption: self.clone() }
    }

    /// `true` when a server has agreed to a handshake.
    pub(crate) fn has_begun(&self) -> bool {
        self.has_begun.load(Ordering::Relaxed)
    }
}

/// rustls takes only DNS names and addresses. Our verifier knows the host itself, so any other name gets an address as a
/// placeholder, which rustls never sends. The verifier in the application's settings would check that placeholder.
fn server_name(database: &Database, host: &str) -> Option<ServerName<'static>> {
    match ServerName::try_from(host.to_owned()) {
        Ok(name) => Some(name),
        Err(_) if matches!(database.trust(), Some(Trust::Settings(_))) => None,
        Err(_) => Some(Ipv4Addr::UNSPECIFIED.into()),
    }
}

/// Adds the protocol name, unless the settings name a protocol.
fn announcing(config: &Arc<ClientConfig>) -> Arc<ClientConfig> {
    if !config.alpn_protocols.is_empty() {
        return Arc::clone(config);
    }
    let mut config = ClientConfig::clone(config);
    config.alpn_protocols = vec![PROTOCOL.to_vec()];
    Arc::new(config)
}

/// Encrypts one connection.
pub(crate) struct Connector {
    encryption: Encryption,
}

impl Connector {
    fn begin<S: AsyncRead + AsyncWrite + Unpin>(self, stream: S) -> Result<Connect<S>, Error> {
        let refused = |why: String| Error::new(ErrorKind::InvalidInput, why);
        self.encryption.has_begun.store(true, Ordering::Relaxed);
        let config = self.encryption.config.ok_or_else(|| refused("there are no TLS settings".to_owned()))?;
        let unusable =
            "the settings of `Database::tls` can't check this host name; connect by a DNS name or an address";
        let name = self.encryption.name.ok_or_else(|| refused(unusable.to_owned()))?;
        Ok(TlsConnector::from(config).connect(name, stream))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> TlsConnect<S> for Connector {
    type Stream = Encrypted<S>;
    type Error = Error;
    type Future = Handshake<S>;

    fn connect(self, stream: S) -> Handshake<S> {
        let methods = self.encryption.auth_methods;
        match self.begin(stream) {
            Ok(connect) => Handshake::Going(Box::new(connect), methods),
            Err(error) => Handshake::Refused(Some(error)),
        }
    }
}

pub(crate) enum Handshake<S> {
    Refused(Option<Error>),
    /// Boxed, because it is large and needed only for a moment.
    Going(Box<Connect<S>>, Option<AuthMethods>),
}

impl<S: AsyncRead + AsyncWrite + Unpin> Future for Handshake<S> {
    type Output = Result<Encrypted<S>, Error>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match self.get_mut() {
            Self::Refused(error) => error.take().map_or(Poll::Pending, |error| Poll::Ready(Err(error))),
            Self::Going(connect, methods) => {
                Pin::new(connect).poll(cx).map_ok(|stream| Encrypted(stream, Screen::new(*methods))).map_err(explained)
            }
        }
    }
}
