//! The fields of a certificate that rustls does not show. Unlike rustls, this also reads certificates of version 1.

use rustls::CertificateError;
use rustls::pki_types::{SignatureVerificationAlgorithm, UnixTime};
use x509_parser::asn1_rs::{Any, FromDer, Oid};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;
use x509_parser::oid_registry::{OID_X509_EXT_BASIC_CONSTRAINTS, OID_X509_EXT_NAME_CONSTRAINTS};
use x509_parser::x509::{AlgorithmIdentifier, X509Version};

pub(super) type Algorithm = &'static dyn SignatureVerificationAlgorithm;

pub(super) struct Certificate<'a>(X509Certificate<'a>);

impl<'a> Certificate<'a> {
    pub(super) fn read(der: &'a [u8]) -> Option<Self> {
        let (rest, fields) = X509Certificate::from_der(der).ok()?;
        rest.is_empty().then_some(Self(fields))
    }

    pub(super) fn der(&self) -> &'a [u8] {
        self.0.as_raw()
    }

    /// In DER, with its algorithm.
    pub(super) fn public_key(&self) -> &[u8] {
        self.0.public_key().raw
    }

    pub(super) fn signature_algorithm(&self) -> &Oid<'a> {
        &self.0.signature_algorithm.algorithm
    }

    pub(super) fn is_version_1(&self) -> bool {
        self.0.version() == X509Version::V1 && self.0.extensions().is_empty()
    }

    /// For messages, such as `CN=db.example.org`.
    pub(super) fn subject(&self) -> String {
        self.0.subject().to_string()
    }

    /// As in libpq, only the first common name counts.
    pub(super) fn common_name(&self) -> Option<&str> {
        let name = self.0.subject().iter_common_name().next()?;
        std::str::from_utf8(name.as_slice()).ok()
    }

    /// The subject alternative names. `None` means that some are unreadable.
    pub(super) fn alternative_names(&self) -> Option<&[GeneralName<'a>]> {
        let Some(extension) = self.0.subject_alternative_name().ok()? else { return Some(&[]) };
        let names = &extension.value.general_names;
        let is_broken = names.iter().any(|name| matches!(name, GeneralName::Invalid(..)));
        if is_broken { None } else { Some(names) }
    }

    pub(super) fn has_name_constraints(&self) -> bool {
        self.has_extension(&OID_X509_EXT_NAME_CONSTRAINTS)
    }

    /// `true` when it has `CA:TRUE`.
    pub(super) fn is_marked_as_authority(&self) -> bool {
        self.0.is_ca()
    }

    /// `true` when it may sign certificates. These are OpenSSL's rules for a root, so that psql agrees.
    pub(super) fn is_authority(&self) -> bool {
        let Ok(usage) = self.0.key_usage() else { return false };
        match usage {
            Some(usage) if !usage.value.key_cert_sign() => false,
            _ if self.has_extension(&OID_X509_EXT_BASIC_CONSTRAINTS) => self.is_marked_as_authority(),
            Some(_) => true,
            // Version 1 has no field that marks an authority.
            None => self.is_version_1() && self.names_as_issuer(self),
        }
    }

    pub(super) fn check_dates(&self, now: UnixTime) -> Result<(), CertificateError> {
        let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        if now < self.0.validity().not_before.timestamp() {
            Err(CertificateError::NotValidYet)
        } else if now > self.0.validity().not_after.timestamp() {
            Err(CertificateError::Expired)
        } else {
            Ok(())
        }
    }

    /// For messages, such as `2031-05-17`.
    pub(super) fn last_day(&self) -> String {
        self.0.validity().not_after.to_datetime().date().to_string()
    }

    /// This compares only names, so it proves nothing.
    pub(super) fn names_as_issuer(&self, issuer: &Certificate<'_>) -> bool {
        self.0.issuer().as_raw() == issuer.0.subject().as_raw()
    }

    /// Checks the signature. `None` means that none of the algorithms can check it.
    pub(super) fn is_signed_by(&self, issuer: &Certificate<'_>, algorithms: &[Algorithm]) -> Option<bool> {
        let mut matching = algorithms.to_vec();
        matching.retain(|one| is_same(&self.0.signature_algorithm, &one.signature_alg_id()));
        issuer.has_signed(self.0.tbs_certificate.as_ref(), &self.0.signature_value.data, &matching)
    }

    /// Checks a signature by this certificate's key. `None` means that none of the algorithms is for such a key.
    pub(super) fn has_signed(&self, message: &[u8], signature: &[u8], algorithms: &[Algorithm]) -> Option<bool> {
        let key = self.0.public_key();
        let mut matching = algorithms.to_vec();
        matching.retain(|one| is_same(&key.algorithm, &one.public_key_alg_id()));
        if matching.is_empty() {
            return None;
        }
        Some(matching.iter().any(|one| one.verify_signature(&key.subject_public_key.data, message, signature).is_ok()))
    }

    fn has_extension(&self, identifier: &Oid<'_>) -> bool {
        self.0.extensions().iter().any(|extension| extension.oid == *identifier)
    }
}

/// rustls names an algorithm by its identifier in DER, followed by its parameters if it has some.
fn is_same(algorithm: &AlgorithmIdentifier<'_>, of_rustls: &[u8]) -> bool {
    let Ok((rest, identifier)) = Oid::from_der(of_rustls) else { return false };
    let parameters = Any::from_der(rest).ok().map(|(_, parameters)| parameters);
    algorithm.algorithm == identifier && algorithm.parameters == parameters
}

#[cfg(test)]
pub(super) mod tests {
    use std::time::Duration;

    use rcgen::KeyUsagePurpose::{DigitalSignature, KeyCertSign};
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, PublicKeyData, date_time_ymd};
    use x509_parser::asn1_rs::{Sequence, ToDer};

    use super::*;

    /// Its own signature becomes wrong, which does not matter for a certificate in the trusted file.
    pub(in crate::connection::tls) fn as_version_1(der: &[u8]) -> Vec<u8> {
        let sequence = |content: &[u8]| Sequence::new(content.into()).to_der_vec().unwrap();
        let (_, all) = Any::from_der(der).unwrap();
        let (signature, body) = Any::from_der(all.data).unwrap();
        let (fields, _version) = Any::from_der(body.data).unwrap();
        sequence(&[&sequence(fields), signature].concat())
    }

    #[test]
    fn a_certificate_is_valid_from_its_first_second_to_its_last() {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.not_before = date_time_ymd(2024, 2, 29);
        params.not_after = date_time_ymd(2100, 3, 1);
        let made = params.self_signed(&key).unwrap();
        let read = Certificate::read(made.der()).unwrap();
        let at = |time: i64| read.check_dates(UnixTime::since_unix_epoch(Duration::from_secs(time.unsigned_abs())));
        let (first, last) = (params.not_before.unix_timestamp(), params.not_after.unix_timestamp());
        let wanted = [Err(CertificateError::NotValidYet), Ok(()), Ok(()), Err(CertificateError::Expired)];
        assert_eq!([first - 1, first, last, last + 1].map(at), wanted);
        assert_eq!(read.last_day(), "2100-03-01");
        assert_eq!(read.public_key(), key.subject_public_key_info());
    }

    #[test]
    fn an_authority_is_marked_as_one_and_its_key_may_sign_certificates() {
        let marked = IsCa::Ca(BasicConstraints::Unconstrained);
        for (is_ca, key_usages, wanted) in [
            (marked, vec![], true),
            (marked, vec![KeyCertSign], true),
            (marked, vec![DigitalSignature], false),
            (IsCa::ExplicitNoCa, vec![KeyCertSign], false),
            (IsCa::NoCa, vec![], false),
        ] {
            let mut params = CertificateParams::default();
            params.is_ca = is_ca;
            params.key_usages = key_usages;
            let made = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
            assert_eq!(Certificate::read(made.der()).unwrap().is_authority(), wanted, "{params:?}");
        }
    }

    #[test]
    fn a_certificate_of_version_1_is_an_authority_only_if_it_is_its_own_issuer() {
        let key = KeyPair::generate().unwrap();
        let root = rcgen::CertifiedIssuer::self_signed(CertificateParams::default(), &key).unwrap();
        let mut server = CertificateParams::default();
        server.distinguished_name.push(rcgen::DnType::CommonName, "server");
        let server = server.signed_by(&key, &root).unwrap();
        let is_authority = |der: &[u8]| Certificate::read(&as_version_1(der)).unwrap().is_authority();
        assert!(is_authority(root.der()) && !is_authority(server.der()));
    }
}
