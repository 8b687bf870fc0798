//! Checks the server's certificate. rustls checks chains and names; this adds what libpq also accepts:
//!
//! * no check of the name (`verify-ca`), or no check at all (`no-verify`);
//! * a certificate that is itself in the trusted file;
//! * a certificate of version 1, if an authority in that file has signed it;
//! * libpq's rules for names, if the certificate is in or under that file.
//!
//! In each case the server must prove that it has the certificate's key.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_name;
use rustls::crypto::{
    WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature, verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

use crate::connection::certificates::Check;

use super::chain::Chain;
use super::names::names;
use super::refusal::Refusal;
use super::x509::Certificate;

/// Checks the certificates of one host.
#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) check: Check,
    /// The name or address from the connection string. rustls can't pass on each, for example `project:instance`.
    pub(super) host: String,
    /// The certificates in the user's file.
    pub(super) own: Vec<CertificateDer<'static>>,
    pub(super) platform: Vec<CertificateDer<'static>>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    pub(super) fn verify(
        &self,
        server: &[u8],
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        if self.check == Check::Nothing {
            return Ok(());
        }
        let server = Certificate::read(server).ok_or(CertificateError::BadEncoding)?;
        let chain = Chain { server: &server, intermediates, now, algorithms: self.algorithms.all };
        if self.own.is_empty() {
            return self.by_platform(&chain);
        }
        self.by_file(&chain).or_else(|error| self.by_platform(&chain).map_err(|_| error))
    }

    /// These authorities sign for any customer, so the name is checked in every mode, and by the rules of the web.
    fn by_platform(&self, chain: &Chain<'_>) -> Result<(), Error> {
        chain.check(&readable(&self.platform))?;
        self.check_name_like_the_web(chain.server)
    }

    fn by_file(&self, chain: &Chain<'_>) -> Result<(), Error> {
        if self.own.iter().any(|own| **own == *chain.server.der()) {
            return self.as_pinned(chain);
        }
        let trusted = readable(&self.own);
        chain.check(&trusted)?;
        if self.check == Check::Authority || self.check_name_like_the_web(chain.server).is_ok() {
            return Ok(());
        }
        self.check_name_like_libpq(chain.server)?;
        // rustls applies name constraints only to the names that it accepts itself.
        if chain.is_unconstrained(&trusted) { Ok(()) } else { Err(Refusal::NameBelowConstraints.into()) }
    }

    fn as_pinned(&self, chain: &Chain<'_>) -> Result<(), Error> {
        chain.server.check_dates(chain.now)?;
        if self.check == Check::Full { self.check_name_like_libpq(chain.server) } else { Ok(()) }
    }

    fn check_name_like_the_web(&self, server: &Certificate<'_>) -> Result<(), Error> {
        let host = ServerName::try_from(self.host.as_str()).map_err(|_| CertificateError::NotValidForName)?;
        verify_server_name(&ParsedCertificate::try_from(&server.der().into())?, &host)
    }

    fn check_name_like_libpq(&self, server: &Certificate<'_>) -> Result<(), Error> {
        let names = names(server, &self.host);
        if names.iter().any(|name| name.matches(&self.host)) {
            return Ok(());
        }
        let expected = ServerName::try_from(self.host.clone()).map_err(|_| CertificateError::NotValidForName)?;
        let presented = names.iter().map(ToString::to_string).collect();
        Err(CertificateError::NotValidForNameContext { expected, presented }.into())
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify(der, intermediates, now)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let Some(certificate) = version_1(der) else {
            return verify_tls12_signature(message, der, signed, &self.algorithms);
        };
        let algorithms = self.algorithms.mapping.iter().find(|(scheme, _)| *scheme == signed.scheme);
        match algorithms.and_then(|(_, all)| certificate.has_signed(message, signed.signature(), all)) {
            Some(true) => Ok(HandshakeSignatureValid::assertion()),
            Some(false) | None => Err(CertificateError::BadSignature.into()),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match version_1(der) {
            Some(it) => verify_tls13_signature_with_raw_key(message, &it.public_key().into(), signed, &self.algorithms),
            None => verify_tls13_signature(message, der, signed, &self.algorithms),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn version_1(der: &[u8]) -> Option<Certificate<'_>> {
    Certificate::read(der).filter(Certificate::is_version_1)
}

/// Bundles have some certificates that can't be read. The others still count.
fn readable<'a>(bundle: &'a [CertificateDer<'_>]) -> Vec<Certificate<'a>> {
    bundle.iter().filter_map(|der| Certificate::read(der)).collect()
}

#[cfg(test)]
mod tests;
