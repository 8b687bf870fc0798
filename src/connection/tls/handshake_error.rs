//! Says why a handshake has failed, and what to do about it.

use std::error::Error as StdError;
use std::{fmt, io};

use rustls::{AlertDescription, CertificateError, Error};

use super::refusal::{LIMITS_OF_RING, Refusal};

/// Adds advice to an error when one side has refused the other.
pub(super) fn explained(error: io::Error) -> io::Error {
    let kind = error.kind();
    match error.downcast::<Error>() {
        Ok(cause) => io::Error::new(kind, HandshakeError(cause)),
        Err(error) => error,
    }
}

#[derive(Debug)]
struct HandshakeError(Error);

impl fmt::Display for HandshakeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match own_message(&self.0) {
            Some(message) => f.write_str(&message),
            None => write!(f, "{}{}", self.0, advice(&self.0)),
        }
    }
}

impl StdError for HandshakeError {
    /// Messages quote their sources, so an error whose text is replaced is no source.
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        if own_message(&self.0).is_some() { None } else { Some(&self.0) }
    }
}

/// Replaces a text of rustls that would not help, such as a list of bytes.
fn own_message(error: &Error) -> Option<String> {
    use CertificateError as Bad;
    match error {
        Error::InvalidCertificate(Bad::Other(other)) => other.0.downcast_ref::<Refusal>().map(Refusal::to_string),
        Error::InvalidCertificate(
            Bad::UnsupportedSignatureAlgorithmContext { .. }
            | Bad::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => Some(Refusal::UnsupportedAlgorithm.to_string()),
        // Some poolers send the same alert for a missing client certificate.
        Error::AlertReceived(AlertDescription::HandshakeFailure) => Some(format!(
            "the server ended the handshake (HandshakeFailure), and its log says why; unless it needs sslcert, its key or \
             its settings need an algorithm that the crypto provider lacks; {LIMITS_OF_RING}"
        )),
        _ => None,
    }
}

fn advice(error: &Error) -> &'static str {
    use CertificateError as Bad;
    match error {
        // A certificate that is its own authority is one of the others.
        Error::InvalidCertificate(Bad::UnknownIssuer | Bad::BadSignature | Bad::Other(_)) => {
            "; trust the server's certificate or the authority that signed it: name its file with sslrootcert=FILE or \
             `Database::tls_root_file`; to encrypt without verifying, use sslmode=no-verify or `Database::tls_no_verify`"
        }
        Error::InvalidCertificate(Bad::Expired | Bad::ExpiredContext { .. }) => {
            "; renew the server's certificate, and check this machine's clock"
        }
        Error::InvalidCertificate(Bad::NotValidYet | Bad::NotValidYetContext { .. }) => {
            "; check the clocks of this machine and of the one that made the certificate"
        }
        Error::InvalidCertificate(Bad::NotValidForName | Bad::NotValidForNameContext { .. }) => {
            "; connect by a name that the certificate is for, with `hostaddr` beside it if that leads elsewhere; \
             sslmode=verify-ca with sslrootcert=FILE checks no name, and sslmode=no-verify checks nothing"
        }
        Error::AlertReceived(_) => "; the server's log says why it rejected the connection",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_algorithm_is_named_in_words() {
        let lacking = CertificateError::UnsupportedSignatureAlgorithmContext {
            signature_algorithm_id: vec![6, 8, 42],
            supported_algorithms: Vec::new(),
        };
        let said = crate::text::chain(&explained(io::Error::other(Error::from(lacking))));
        assert!(said.contains("no ECDSA with SHA-512") && !said.contains("42"), "{said}");
    }
}
