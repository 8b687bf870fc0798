//! The reasons to refuse a certificate for which rustls has no error, or only a misleading one.

use std::fmt;
use std::sync::Arc;

use rustls::{CertificateError, Error, OtherError};

/// Each `subject` is that of the trusted certificate that the server's chain leads to.
#[derive(Debug)]
pub(super) enum Refusal {
    ExpiredAuthority { subject: String, last_day: String },
    FutureAuthority { subject: String },
    NoAuthority { subject: String },
    Version1BelowIntermediate,
    ServerMarkedAsAuthority,
    NameBelowConstraints,
    UnsupportedAlgorithm,
}

/// Ends each message about a missing algorithm.
pub(super) const LIMITS_OF_RING: &str = "the provider ring has no P-521, no Ed448, no ECDSA with SHA-512, no SHA-1, \
     and no RSA below 2048 bits; use other algorithms, or another provider such as aws_lc_rs";

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ExpiredAuthority { subject, last_day } => write!(
                f,
                "the trusted authority {subject:?} expired on {last_day}; name its current certificate with \
                 sslrootcert=FILE, and check this machine's clock"
            ),
            Self::FutureAuthority { subject } => {
                write!(f, "the trusted authority {subject:?} is not valid yet; check this machine's clock")
            }
            Self::NoAuthority { subject } => write!(
                f,
                "the server's certificate is signed by {subject:?}, which is trusted but is no authority (it lacks \
                 CA:TRUE or keyCertSign); name the server's own certificate with sslrootcert=FILE"
            ),
            Self::Version1BelowIntermediate => f.write_str(
                "the server's certificate has version 1, so its direct signer must be trusted; add the intermediate \
                 authority to the file of sslrootcert",
            ),
            Self::ServerMarkedAsAuthority => f.write_str(
                "the server's certificate is marked as an authority (CA:TRUE); issue it again with CA:FALSE, or add it \
                 to the file of sslrootcert",
            ),
            Self::NameBelowConstraints => f.write_str(
                "an authority of the server's certificate has name constraints, so the host must be a subject \
                 alternative name of that certificate; issue it again with this name, or use sslmode=verify-ca",
            ),
            Self::UnsupportedAlgorithm => write!(
                f,
                "a certificate of the server is signed with an algorithm that the crypto provider lacks, or that does \
                 not match the trusted authority's key; {LIMITS_OF_RING}"
            ),
        }
    }
}

impl std::error::Error for Refusal {}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        CertificateError::Other(OtherError(Arc::new(refusal))).into()
    }
}
