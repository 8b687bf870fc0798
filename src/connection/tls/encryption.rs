//! Encrypts a socket with rustls.

use std::error::Error as StdError;
use std::fmt;
use std::io::{Error, ErrorKind};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_postgres::config::SslNegotiation;
use tokio_postgres::tls::TlsConnect;
use tokio_rustls::{Connect, TlsConnector};

use crate::connection::auth_methods::{AuthMethods, Screen};
use crate::connection::database::Database;

use super::Files;
use super::client_config::client_config;
use super::stream::Encrypted;

/// The protocol name that servers expect in a direct handshake.
const PROTOCOL: &[u8] = b"postgresql";

/// Makes one connector for each connection. The default can't encrypt.
#[derive(Clone, Debug, Default)]
pub(crate) struct Encryption {
    config: Option<Arc<ClientConfig>>,
    auth_methods: Option<AuthMethods>,
    has_begun: Arc<AtomicBool>,
}

impl Encryption {
    /// This may read files.
    pub(crate) fn of(database: &Database, files: &impl Files) -> Result<Self, crate::error::Error> {
        let direct = database.config().get_ssl_negotiation() == SslNegotiation::Direct;
        let config = client_config(database, files)?;
        let config = Some(if direct { announcing(&config) } else { config });
        Ok(Self { config, auth_methods: database.server().auth_methods, has_begun: Arc::default() })
    }

    /// `name` is the host name or address that the server's certificate must have.
    pub(crate) fn connector(&self, name: &str) -> Connector {
        Connector { encryption: self.clone(), name: name.to_owned() }
    }

    /// `true` when a server has agreed to a handshake.
    pub(crate) fn has_begun(&self) -> bool {
        self.has_begun.load(Ordering::Relaxed)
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
    name: String,
}

impl Connector {
    fn begin<S: AsyncRead + AsyncWrite + Unpin>(self, stream: S) -> Result<Connect<S>, Error> {
        let refused = |why: String| Error::new(ErrorKind::InvalidInput, why);
        self.encryption.has_begun.store(true, Ordering::Relaxed);
        let config = self.encryption.config.ok_or_else(|| refused("there are no TLS settings".to_owned()))?;
        let name = ServerName::try_from(self.name)
            .map_err(|_| refused("a certificate can't have this host name; connect by another name".to_owned()))?;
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

/// Adds advice to an error when one side has refused the other.
fn explained(error: Error) -> Error {
    let kind = error.kind();
    match error.downcast::<rustls::Error>() {
        Ok(cause) => Error::new(kind, HandshakeError(cause)),
        Err(error) => error,
    }
}

#[derive(Debug)]
struct HandshakeError(rustls::Error);

impl fmt::Display for HandshakeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.0, advice(&self.0))
    }
}

impl StdError for HandshakeError {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        Some(&self.0)
    }
}

fn advice(error: &rustls::Error) -> &'static str {
    use CertificateError as Bad;
    match error {
        // A certificate that is its own authority, or has version 1, is one of the others.
        rustls::Error::InvalidCertificate(Bad::UnknownIssuer | Bad::BadSignature | Bad::Other(_)) => {
            "; trust the server's certificate or the authority that signed it: name its file with sslrootcert=FILE or \
             `Database::tls_root_file`; to encrypt without verifying, use sslmode=no-verify or `Database::tls_no_verify`"
        }
        rustls::Error::InvalidCertificate(Bad::Expired | Bad::ExpiredContext { .. }) => {
            "; renew the server's certificate, and check this machine's clock"
        }
        rustls::Error::InvalidCertificate(Bad::NotValidYet | Bad::NotValidYetContext { .. }) => {
            "; check the clocks of this machine and of the one that made the certificate"
        }
        rustls::Error::InvalidCertificate(Bad::NotValidForName | Bad::NotValidForNameContext { .. }) => {
            "; connect by a name that the certificate is for, with `hostaddr` beside it if that leads elsewhere; \
             sslmode=verify-ca with sslrootcert=FILE checks no name, and sslmode=no-verify checks nothing"
        }
        rustls::Error::AlertReceived(_) => "; the server's log says why it rejected the connection",
        _ => "",
    }
}
