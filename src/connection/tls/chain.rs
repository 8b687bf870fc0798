//! Checks that the server's certificates lead to a trusted authority.
//!
//! rustls takes any trusted certificate for an authority, at any time. So it only gets those that may sign now.

use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error, RootCertStore};

use super::refusal::Refusal;
use super::x509::{Algorithm, Certificate};

/// The certificates that the server has sent, with the time at which they must be valid.
#[derive(Clone, Copy)]
pub(super) struct Chain<'a> {
    pub(super) server: &'a Certificate<'a>,
    pub(super) intermediates: &'a [CertificateDer<'a>],
    pub(super) now: UnixTime,
    pub(super) algorithms: &'a [Algorithm],
}

impl Chain<'_> {
    pub(super) fn check(&self, trusted: &[Certificate<'_>]) -> Result<(), Error> {
        let authorities: Vec<_> = trusted.iter().filter(|it| self.flaw(it).is_none()).collect();
        let Err(error) = self.leads_to(&authorities) else { return Ok(()) };
        Err(self.reason(trusted).map_or(error, Error::from))
    }

    /// `true` when the chain is also valid without all authorities that have name constraints.
    pub(super) fn is_unconstrained(&self, trusted: &[Certificate<'_>]) -> bool {
        let mut intermediates = self.intermediates.to_vec();
        intermediates.retain(|der| Certificate::read(der).is_some_and(|it| !it.has_name_constraints()));
        let authorities: Vec<_> =
            trusted.iter().filter(|it| self.flaw(it).is_none() && !it.has_name_constraints()).collect();
        Chain { intermediates: &intermediates, ..*self }.leads_to(&authorities).is_ok()
    }

    /// Why a trusted certificate can't vouch for the server's. Any certificate may vouch for itself.
    fn flaw(&self, trusted: &Certificate<'_>) -> Option<Refusal> {
        if !trusted.is_authority() && trusted.der() != self.server.der() {
            return Some(Refusal::NoAuthority { subject: trusted.subject() });
        }
        Some(match trusted.check_dates(self.now).err()? {
            CertificateError::NotValidYet => Refusal::FutureAuthority { subject: trusted.subject() },
            _ => Refusal::ExpiredAuthority { subject: trusted.subject(), last_day: trusted.last_day() },
        })
    }

    fn leads_to(&self, authorities: &[&Certificate<'_>]) -> Result<(), Error> {
        // rustls refuses version 1.
        if self.server.is_version_1() {
            self.is_signed_directly(authorities)?;
            return Ok(self.server.check_dates(self.now)?);
        }
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(authorities.iter().map(|it| it.der().into()));
        let server = CertificateDer::from(self.server.der());
        let server = ParsedCertificate::try_from(&server)?;
        verify_server_cert_signed_by_trust_anchor(&server, &roots, self.intermediates, self.now, self.algorithms)
    }

    fn is_signed_directly(&self, authorities: &[&Certificate<'_>]) -> Result<(), Error> {
        let mut error = CertificateError::UnknownIssuer.into();
        for authority in authorities.iter().filter(|it| self.server.names_as_issuer(it)) {
            match self.server.is_signed_by(authority, self.algorithms) {
                Some(true) => return Ok(()),
                Some(false) => {}
                None => error = Refusal::UnsupportedAlgorithm.into(),
            }
        }
        Err(error)
    }

    /// Explains a refused chain where the usual advice, to trust its authority, has already been followed.
    fn reason(&self, trusted: &[Certificate<'_>]) -> Option<Refusal> {
        for certificate in trusted {
            match self.flaw(certificate) {
                Some(flaw) if self.leads_to(&[certificate]).is_ok() => return Some(flaw),
                _ => {}
            }
        }
        if self.server.is_version_1() {
            let has_signer = trusted.iter().any(|it| self.server.names_as_issuer(it));
            return (!has_signer && self.has_intermediate_signer()).then_some(Refusal::Version1BelowIntermediate);
        }
        let is_marked = self.server.is_marked_as_authority();
        let is_signed = || self.is_signed_directly(&Vec::from_iter(trusted)).is_ok();
        (is_marked && is_signed()).then_some(Refusal::ServerMarkedAsAuthority)
    }

    /// Servers often send their root, too. That is no intermediate.
    fn has_intermediate_signer(&self) -> bool {
        let mut sent = self.intermediates.iter().filter_map(|der| Certificate::read(der));
        sent.any(|it| self.server.names_as_issuer(&it) && !it.names_as_issuer(&it))
    }
}
