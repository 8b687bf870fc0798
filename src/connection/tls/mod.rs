//! Encryption for both front-ends: an adapter between rustls and `tokio_postgres`.
//!
//! It reads and writes only while it is polled, on any socket. So it needs no runtime.

#[cfg(feature = "tls")]
mod certificate;
#[cfg(feature = "tls")]
mod chain;
#[cfg(feature = "tls")]
mod client_config;
#[cfg(feature = "tls")]
mod encryption;
#[cfg(feature = "tls")]
mod handshake_error;
#[cfg(feature = "tls")]
mod names;
#[cfg(not(feature = "tls"))]
mod plain;
#[cfg(feature = "tls")]
mod refusal;
#[cfg(feature = "tls")]
mod stream;
#[cfg(feature = "tls")]
mod verifier;
#[cfg(feature = "tls")]
mod x509;

#[cfg(feature = "tls")]
pub(crate) use encryption::{Connector, Encryption};
#[cfg(not(feature = "tls"))]
pub(crate) use plain::{Connector, Encryption};

/// The driver reads the files for us.
pub(crate) trait Files {
    #[cfg(feature = "tls")]
    fn read(&self, path: &std::path::Path) -> std::io::Result<Vec<u8>>;

    #[cfg(feature = "tls")]
    fn platform_authorities(&self) -> Vec<rustls::pki_types::CertificateDer<'static>>;
}

/// For `tests/fuzzing/`: `true` when `sslmode=verify-full` accepts the server, with `trusted` in the user's file.
#[cfg(all(any(test, fuzzing), feature = "tls-ring"))]
#[allow(deprecated, reason = "rustls 0.23.48 deprecates `default_provider`, and older ones have no successor")]
pub(crate) fn accepts(
    server: &[u8],
    intermediates: &[rustls::pki_types::CertificateDer<'_>],
    trusted: &[u8],
    host: &str,
    now: rustls::pki_types::UnixTime,
) -> bool {
    let verifier = verifier::Verifier {
        check: super::certificates::Check::Full,
        host: host.to_owned(),
        own: vec![trusted.to_vec().into()],
        platform: Vec::new(),
        algorithms: rustls::crypto::ring::default_provider().signature_verification_algorithms,
    };
    verifier.verify(server, intermediates, now).is_ok()
}
