//! Handshakes and chains in memory, for what a real server can't do or does slowly.
//! `cli/tests/command/like_psql/` has the real ones.
#![allow(deprecated, reason = "rustls 0.23.48 deprecates `default_provider`, and older ones have no successor")]

use std::sync::Arc;

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, GeneralSubtree, IsCa, KeyPair, NameConstraints,
    date_time_ymd,
};
use rustls::crypto::ring::default_provider;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ALL_VERSIONS, ClientConfig, ClientConnection, Connection, ServerConfig, ServerConnection};

use super::super::x509::tests::as_version_1;
use super::*;

fn verifier(check: Check, own: &[&CertificateDer<'static>]) -> Verifier {
    let own = own.iter().copied().cloned().collect();
    let algorithms = default_provider().signature_verification_algorithms;
    Verifier { check, host: "db.test".to_owned(), own, platform: Vec::new(), algorithms }
}

fn named(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params
}

fn authority(common_name: &str) -> CertificateParams {
    let mut params = named(common_name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

fn key() -> KeyPair {
    KeyPair::generate().unwrap()
}

fn refusal(verifier: &Verifier, server: &[u8], intermediates: &[CertificateDer<'_>]) -> String {
    format!("{:?}", verifier.verify(server, intermediates, UnixTime::now()).unwrap_err())
}

fn handshake(mut both: [Connection; 2]) -> Result<(), Error> {
    while both.iter().any(|side| side.is_handshaking()) {
        let mut sent = Vec::new();
        both[0].write_tls(&mut sent).unwrap();
        assert!(!sent.is_empty());
        both[1].read_tls(&mut sent.as_slice()).unwrap();
        both[1].process_new_packets()?;
        both.reverse();
    }
    Ok(())
}

#[test]
fn a_copy_of_a_pinned_certificate_is_of_no_use_without_its_key() {
    let (key, other) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let modern = CertificateParams::default().self_signed(&key).unwrap().der().clone();
    let old = CertificateDer::from(as_version_1(&modern));
    assert!(version_1(&old).is_some() && version_1(&modern).is_none());
    let provider = default_provider();
    for (version, certificate) in ALL_VERSIONS.iter().flat_map(|version| [(*version, &modern), (*version, &old)]) {
        for (key, wanted) in [(&key, Ok(())), (&other, Err(CertificateError::BadSignature.into()))] {
            let chain = vec![certificate.clone()];
            let verifier = verifier(Check::Usual, &[certificate]);
            let client = ClientConfig::builder_with_protocol_versions(&[version]).dangerous();
            let client = client.with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth();
            let key = provider.key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into())).unwrap();
            let identity = Arc::new(SingleCertAndKey::from(CertifiedKey::new(chain, key)));
            let server = ServerConfig::builder().with_no_client_auth().with_cert_resolver(identity);
            let client = ClientConnection::new(Arc::new(client), "db.test".try_into().unwrap()).unwrap();
            assert_eq!(handshake([client.into(), ServerConnection::new(Arc::new(server)).unwrap().into()]), wanted);
        }
    }
}

#[test]
fn an_authority_counts_only_while_it_is_valid_and_its_renewal_may_be_in_the_same_file() {
    let shared_key = key();
    let valid_in = |year| {
        let mut params = authority("root");
        params.not_before = date_time_ymd(year, 1, 1);
        params.not_after = date_time_ymd(year + 1, 1, 1);
        params.self_signed(&shared_key).unwrap().der().clone()
    };
    let current = CertifiedIssuer::self_signed(authority("root"), &shared_key).unwrap();
    let server = CertificateParams::new(["db.test".to_owned()]).unwrap().signed_by(&key(), &current).unwrap();
    for (root, reason) in [(valid_in(2001), "ExpiredAuthority"), (valid_in(3001), "FutureAuthority")] {
        assert!(refusal(&verifier(Check::Full, &[&root]), server.der(), &[]).contains(reason));
        assert_eq!(verifier(Check::Full, &[&root, current.der()]).verify(server.der(), &[], UnixTime::now()), Ok(()));
        let of_platform = Verifier { platform: vec![root], ..verifier(Check::Full, &[]) };
        assert!(refusal(&of_platform, server.der(), &[]).contains(reason));
    }
}

#[test]
fn a_common_name_does_not_escape_the_name_constraints_of_an_intermediate() {
    let root = CertifiedIssuer::self_signed(authority("root"), key()).unwrap();
    let mut params = authority("intermediate");
    let permitted_subtrees = vec![GeneralSubtree::DnsName("elsewhere.test".to_owned())];
    params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    let intermediate = CertifiedIssuer::signed_by(params, key(), &root).unwrap();
    let server = named("db.test").signed_by(&key(), &intermediate).unwrap();
    let said = refusal(&verifier(Check::Full, &[root.der()]), server.der(), &[intermediate.der().clone()]);
    assert!(said.contains("NameBelowConstraints"), "{said}");
}

#[test]
fn the_platform_vouches_for_no_common_name() {
    let root = CertifiedIssuer::self_signed(authority("root"), key()).unwrap();
    let server = named("db.test").signed_by(&key(), &root).unwrap();
    let verifier = Verifier { platform: vec![root.der().clone()], ..verifier(Check::Authority, &[]) };
    assert!(refusal(&verifier, server.der(), &[]).contains("NotValidForName"));
}

#[test]
fn the_platform_may_trust_a_server_that_has_signed_its_own_certificate() {
    let server = CertificateParams::new(["db.test".to_owned()]).unwrap().self_signed(&key()).unwrap();
    let verifier = Verifier { platform: vec![server.der().clone()], ..verifier(Check::Full, &[]) };
    assert_eq!(verifier.verify(server.der(), &[], UnixTime::now()), Ok(()));
}
