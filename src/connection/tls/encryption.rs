//! Encrypts a socket with the application's rustls settings.

use std::error::Error as StdError;
use std::fmt;
use std::io::{Error, ErrorKind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_postgres::config::SslNegotiation;
use tokio_postgres::tls::TlsConnect;
use tokio_rustls::{Connect, TlsConnector};

use crate::connection::database::Database;

use super::stream::Encrypted;

/// The protocol name that servers expect in a direct handshake.
const PROTOCOL: &[u8] = b"postgresql";

/// Makes one connector for each connection.
#[derive(Clone, Debug)]
pub(crate) struct Encryption(Option<Arc<ClientConfig>>);

impl Encryption {
    pub(crate) fn of(database: &Database) -> Self {
        let direct = database.config().get_ssl_negotiation() == SslNegotiation::Direct;
        Self(database.tls_config().map(|config| if direct { announcing(config) } else { Arc::clone(config) }))
    }

    /// `name` is the host name or address that the server's certificate must have.
    pub(crate) fn connector(&self, name: &str) -> Connector {
        Connector { config: self.0.clone(), name: name.to_owned() }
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
    config: Option<Arc<ClientConfig>>,
    name: String,
}

impl Connector {
    fn begin<S: AsyncRead + AsyncWrite + Unpin>(self, stream: S) -> Result<Connect<S>, Error> {
        let refused = |why: String| Error::new(ErrorKind::InvalidInput, why);
        let config =
            self.config.ok_or_else(|| refused("there are no TLS settings; call `Database::tls`".to_owned()))?;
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
        self.begin(stream).map_or_else(|error| Handshake::Refused(Some(error)), |it| Handshake::Going(Box::new(it)))
    }
}

pub(crate) enum Handshake<S> {
    Refused(Option<Error>),
    /// Boxed, because it is large and needed only for a moment.
    Going(Box<Connect<S>>),
}

impl<S: AsyncRead + AsyncWrite + Unpin> Future for Handshake<S> {
    type Output = Result<Encrypted<S>, Error>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match self.get_mut() {
            Self::Refused(error) => error.take().map_or(Poll::Pending, |error| Poll::Ready(Err(error))),
            Self::Going(connect) => Pin::new(connect).poll(cx).map_ok(Encrypted).map_err(explained),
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
        rustls::Error::InvalidCertificate(Bad::UnknownIssuer | Bad::BadSignature) => {
            "; trust the authority that signed the server's certificate: give its own to `Database::tls_root_file`, or \
             add it to the settings that `Database::tls` gets"
        }
        rustls::Error::InvalidCertificate(Bad::Expired | Bad::ExpiredContext { .. }) => {
            "; renew the server's certificate, and check this machine's clock"
        }
        rustls::Error::InvalidCertificate(Bad::NotValidYet | Bad::NotValidYetContext { .. }) => {
            "; check the clocks of this machine and of the one that made the certificate"
        }
        rustls::Error::InvalidCertificate(Bad::NotValidForName | Bad::NotValidForNameContext { .. }) => {
            "; connect by a name that the certificate is for, with `hostaddr` beside it if that leads elsewhere"
        }
        rustls::Error::AlertReceived(_) => "; the server's log says why it refused",
        _ => "",
    }
}
