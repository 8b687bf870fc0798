//! Certificates of the kinds that providers and the usual `openssl` commands make.
#![expect(clippy::indexing_slicing, reason = "it takes apart only its own certificates")]

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, GeneralSubtree, IsCa, KeyPair, NameConstraints,
    SanType, SigningKey, date_time_ymd,
};

/// A certificate and its key, in PEM.
pub(super) struct Identity {
    pub(super) certificate: String,
    pub(super) key: String,
}

impl Identity {
    /// The server then sends the certificate of `intermediate` after its own.
    pub(super) fn with(self, intermediate: &Authority) -> Self {
        Self { certificate: self.certificate + &intermediate.pem(), key: self.key }
    }
}

pub(super) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    /// All of them have the same name, so only a signature tells them apart.
    pub(super) fn new() -> Self {
        Self::of(as_authority(named("authority", &[])))
    }

    /// It signs even if `params` don't allow that.
    pub(super) fn of(params: CertificateParams) -> Self {
        Self(CertifiedIssuer::self_signed(params, key()).expect("an authority"))
    }

    pub(super) fn intermediate(&self) -> Self {
        let params = as_authority(named("intermediate", &[]));
        Self(CertifiedIssuer::signed_by(params, key(), &self.0).expect("an authority"))
    }

    pub(super) fn pem(&self) -> String {
        self.0.pem()
    }

    pub(super) fn sign(&self, params: &CertificateParams) -> Identity {
        let key = key();
        Identity { certificate: params.signed_by(&key, &self.0).expect("a signature").pem(), key: key.serialize_pem() }
    }

    /// A certificate of version 1, as from `openssl x509 -req` without extensions.
    pub(super) fn sign_version_1(&self, params: &CertificateParams) -> Identity {
        let key = key();
        let modern = params.signed_by(&key, &self.0).expect("a signature");
        let parts = children(modern.der());
        // Leave out the version, which comes first, and the extensions.
        let body = element(0x30, &children(parts[0])[1..7].concat());
        let signature = [vec![0], self.0.key().sign(&body).expect("a signature")].concat();
        let der = element(0x30, &[&body, parts[1], &element(0x03, &signature)].concat());
        let lines: Vec<String> = der.chunks(48).map(|line| STANDARD.encode(line)).collect();
        let certificate = format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"));
        Identity { certificate, key: key.serialize_pem() }
    }
}

/// As from `openssl req -x509`, which marks the certificate as an authority's.
pub(super) fn self_signed(params: CertificateParams) -> Identity {
    let (key, params) = (key(), as_authority(params));
    Identity { certificate: params.self_signed(&key).expect("a signature").pem(), key: key.serialize_pem() }
}

pub(super) fn named(common_name: &str, other_names: &[&str]) -> CertificateParams {
    let names: Vec<String> = other_names.iter().map(|name| (*name).to_owned()).collect();
    let mut params = CertificateParams::new(names).expect("names");
    params.distinguished_name.push(DnType::CommonName, common_name);
    params
}

pub(super) fn expired(mut params: CertificateParams) -> CertificateParams {
    params.not_after = date_time_ymd(2001, 1, 1);
    params
}

/// Adds a DNS name, even if it looks like an address.
pub(super) fn with_dns_name(mut params: CertificateParams, name: &str) -> CertificateParams {
    params.subject_alt_names.push(SanType::DnsName(name.try_into().expect("ASCII")));
    params
}

/// An authority that may sign only for names in this domain.
pub(super) fn constrained_to(domain: &str) -> CertificateParams {
    let mut params = as_authority(named("constrained", &[]));
    let permitted_subtrees = vec![GeneralSubtree::DnsName(domain.to_owned())];
    params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    params
}

pub(super) fn as_no_authority(mut params: CertificateParams) -> CertificateParams {
    params.is_ca = IsCa::ExplicitNoCa;
    params
}

pub(super) fn as_authority(mut params: CertificateParams) -> CertificateParams {
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

fn key() -> KeyPair {
    KeyPair::generate().expect("a key")
}

/// The lengths of the head and the content of an element of DER.
fn lengths(der: &[u8]) -> (usize, usize) {
    match *der {
        [_, 0x81, length, ..] => (3, length.into()),
        [_, 0x82, high, low, ..] => (4, u16::from_be_bytes([high, low]).into()),
        [_, length, ..] => (2, length.into()),
        _ => panic!("no element"),
    }
}

fn children(der: &[u8]) -> Vec<&[u8]> {
    let (mut rest, mut found) = (&der[lengths(der).0..], Vec::new());
    while !rest.is_empty() {
        let (head, content) = lengths(rest);
        let (child, after) = rest.split_at(head + content);
        found.push(child);
        rest = after;
    }
    found
}

fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let head = match u16::try_from(content.len()).expect("a short element").to_be_bytes() {
        [0, length @ ..0x80] => vec![tag, length],
        [0, length] => vec![tag, 0x81, length],
        [high, low] => vec![tag, 0x82, high, low],
    };
    [&head, content].concat()
}
