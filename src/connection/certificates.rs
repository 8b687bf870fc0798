//! The options of a connection string about certificates.
#![cfg_attr(not(feature = "tls"), allow(dead_code, reason = "without TLS the options are only checked"))]

use std::ops::RangeInclusive;
use std::path::PathBuf;
#[cfg(feature = "tls")]
use std::sync::Arc;

#[cfg(feature = "tls")]
use rustls::crypto::CryptoProvider;
#[cfg(feature = "tls")]
use rustls::pki_types::{CertificateDer, pem::PemObject};
use tokio_postgres::config::SslMode;

use crate::error::Error;

use super::options::{Options, Origin, path};

/// Each `sslmode`, with its check and whether plain text is tried first.
const MODES: [(&str, (SslMode, Check, bool)); 7] = [
    ("disable", (SslMode::Disable, Check::Usual, false)),
    ("allow", (SslMode::Prefer, Check::Usual, true)),
    ("prefer", (SslMode::Prefer, Check::Usual, false)),
    ("require", (SslMode::Require, Check::Usual, false)),
    ("verify-ca", (SslMode::Require, Check::Authority, false)),
    ("verify-full", (SslMode::Require, Check::Full, false)),
    ("no-verify", (SslMode::Require, Check::Nothing, false)),
];

/// The versions of TLS, with their numbers in the protocol.
const VERSIONS: [(&str, u16); 4] = [("TLSv1", 0x301), ("TLSv1.1", 0x302), ("TLSv1.2", 0x303), ("TLSv1.3", 0x304)];

#[derive(Clone)]
pub(super) struct TlsSettings {
    pub(super) check: Check,
    /// `sslmode=allow`.
    pub(super) is_plain_first: bool,
    pub(super) roots: Roots,
    /// `ssl_system_roots=1`: the platform's authorities count beside those of `sslrootcert`.
    pub(super) has_system_roots: bool,
    /// `root.crl` in the home folder. We can't obey it, and must not ignore it.
    pub(super) revocation_list: Option<PathBuf>,
    /// `sslaccept=strict`.
    pub(super) is_strict: bool,
    pub(super) identity: Option<Identity>,
    /// The string or its service names the identity. Otherwise it may be meant for other servers.
    pub(super) is_identity_chosen: bool,
    pub(super) sends_name: bool,
    pub(super) versions: RangeInclusive<u16>,
}

/// How the server's certificate is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Check {
    Nothing,
    /// A trusted authority has signed it.
    Authority,
    /// It is also for the host's name, unless the certificate itself is trusted.
    Usual,
    /// It is for the host's name in any case.
    Full,
}

/// The trusted certificates.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Roots {
    /// Nothing is said, so the platform's authorities count.
    Unnamed,
    System,
    /// The string or its service names them.
    Chosen(Pem),
    OfVariable(Pem),
    /// They may be meant for other servers, so the platform's authorities count, too.
    InHome(Pem),
}

/// The client's certificate.
#[derive(Clone)]
pub(super) struct Identity {
    pub(super) certificate: Pem,
    pub(super) key: Option<Pem>,
}

/// sqlx also takes the text itself where libpq takes a file.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Pem {
    File(PathBuf),
    Text(Vec<u8>),
}

impl Default for TlsSettings {
    fn default() -> Self {
        Self {
            check: Check::Usual,
            is_plain_first: false,
            roots: Roots::Unnamed,
            has_system_roots: false,
            revocation_list: None,
            is_strict: false,
            identity: None,
            is_identity_chosen: false,
            sends_name: true,
            versions: 0..=u16::MAX,
        }
    }
}

impl TlsSettings {
    pub(super) fn of(options: &Options) -> Result<(SslMode, Self), Error> {
        let pem = |name| options.bytes(name).map(Pem::new);
        let roots = match pem("sslrootcert").zip(options.origin("sslrootcert")) {
            None => Roots::Unnamed,
            Some(_) if options.bytes("sslrootcert") == Some(b"system") => Roots::System,
            Some((pem, Origin::Text | Origin::Service)) => Roots::Chosen(pem),
            Some((pem, Origin::Variable(_))) => Roots::OfVariable(pem),
            Some((pem, Origin::Home)) => Roots::InHome(pem),
        };
        let (mode, check, is_plain_first) = options.choice("sslmode", &MODES)?.unwrap_or(match roots {
            Roots::System => (SslMode::Require, Check::Full, false),
            _ => (SslMode::Prefer, Check::Usual, false),
        });
        let accepts_any = options.choice("sslaccept", &[("strict", false), ("accept_invalid_certs", true)])?;
        let check = match (accepts_any, check) {
            (Some(true), Check::Usual) => Check::Nothing,
            (Some(false), Check::Nothing) => Check::Usual,
            _ => check,
        };
        let is_strict = accepts_any == Some(false);
        let sends_identity = options.choice("sslcertmode", &[("disable", false), ("allow", true)])?.unwrap_or(true);
        let identity =
            pem("sslcert").filter(|_| sends_identity).map(|it| Identity { certificate: it, key: pem("sslkey") });
        let is_identity_chosen =
            sends_identity && matches!(options.origin("sslcert"), Some(Origin::Text | Origin::Service));
        let sends_name = options.choice("sslsni", &[("0", false), ("1", true)])?.unwrap_or(true);
        let has_system_roots = options.choice("ssl_system_roots", &[("0", false), ("1", true)])?.unwrap_or(false);
        let oldest = options.choice("ssl_min_protocol_version", &VERSIONS)?.unwrap_or(0);
        let versions = oldest..=options.choice("ssl_max_protocol_version", &VERSIONS)?.unwrap_or(u16::MAX);
        let revocation_list = options.bytes("sslcrl").map(path);
        let settings = Self {
            check,
            is_plain_first,
            roots,
            has_system_roots,
            revocation_list,
            is_strict,
            identity,
            is_identity_chosen,
            sends_name,
            versions,
        };
        Ok((mode, settings))
    }

    /// The option by which the string asks for a check even with `prefer`, if there is one.
    pub(super) fn asks_for_a_check(&self) -> Option<&'static str> {
        self.roots.are_chosen().then_some("sslrootcert").or(self.is_strict.then_some("sslaccept=strict"))
    }
}

impl Roots {
    pub(super) fn are_chosen(&self) -> bool {
        matches!(self, Self::System | Self::Chosen(_))
    }
}

impl Pem {
    fn new(value: &[u8]) -> Self {
        if value.windows(10).any(|it| it == b"-----BEGIN") {
            Self::Text(value.to_vec())
        } else {
            Self::File(path(value))
        }
    }
}

/// The error says why there are none. It never quotes the text, which may also hold a key.
#[cfg(feature = "tls")]
pub(super) fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let found: Vec<_> =
        CertificateDer::pem_slice_iter(&tidy(pem)).collect::<Result<_, _>>().map_err(|_| "its PEM is broken")?;
    if found.is_empty() { Err("there is no certificate in PEM".to_owned()) } else { Ok(found) }
}

/// rustls finds PEM only in ASCII, and only at the very start of a line.
#[cfg(feature = "tls")]
pub(super) fn tidy(pem: &[u8]) -> Vec<u8> {
    let lines = super::text_file::lines(pem);
    let trimmed: Vec<&[u8]> = lines.iter().map(|line| line.trim_ascii()).collect();
    trimmed.join(&b'\n')
}

/// The provider that the process has installed, or else the one that comes with our feature.
#[cfg(feature = "tls-ring")]
#[allow(deprecated, reason = "rustls 0.23.48 deprecates `default_provider`, and older ones have no successor")]
pub(super) fn provider() -> Result<Arc<CryptoProvider>, Error> {
    Ok(CryptoProvider::get_default().cloned().unwrap_or_else(|| Arc::new(rustls::crypto::ring::default_provider())))
}

/// The provider that the process has installed, or else the one that rustls was built with. Without one, rustls panics.
#[cfg(all(feature = "tls", not(feature = "tls-ring")))]
#[allow(deprecated, reason = "only `builder` finds the provider that rustls was built with")]
pub(super) fn provider() -> Result<Arc<CryptoProvider>, Error> {
    crate::panic_boundary::guarded(|| Arc::clone(rustls::ClientConfig::builder().crypto_provider())).map_err(|_| {
        super::refused(
            "rustls has no crypto provider, or several; build venturi with its feature `tls-ring`, or install one at the \
             start, as with `rustls::crypto::aws_lc_rs::default_provider().install_default()`",
        )
    })
}

#[cfg(all(test, feature = "tls"))]
mod tests {
    use super::*;

    #[test]
    fn certificates_are_found_in_joined_and_indented_files() {
        let made = rcgen::generate_simple_self_signed([]).unwrap().cert;
        let indented = made.pem().replace('\n', " \r\n\t");
        let file = [&b"# Z\xfcrich\n"[..], format!("\u{feff}{}\u{feff}  {indented}", made.pem()).as_bytes()].concat();
        assert_eq!(certificates(&file).unwrap(), [made.der().clone(), made.der().clone()]);
    }
}
