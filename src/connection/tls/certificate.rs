//! The hash of the server's certificate for channel binding: `tls-server-end-point` of RFC 5929.
//!
//! The signature of the certificate names the hash function.

use sha2::{Digest, Sha256, Sha384, Sha512};
use x509_parser::asn1_rs::Oid;
use x509_parser::oid_registry::{
    OID_PKCS1_MD5WITHRSAENC, OID_PKCS1_SHA1WITHRSA, OID_PKCS1_SHA256WITHRSA, OID_PKCS1_SHA384WITHRSA,
    OID_PKCS1_SHA512WITHRSA, OID_SIG_ECDSA_WITH_SHA256, OID_SIG_ECDSA_WITH_SHA384, OID_SIG_ECDSA_WITH_SHA512,
};

use super::x509::Certificate;

/// The hash for each signature algorithm. By a rule of RFC 5929, SHA-256 replaces MD5 and SHA-1. Algorithms that don't
/// name a hash are left out (RSA-PSS, Ed25519), because servers treat them differently or refuse them.
static ALGORITHMS: [(Oid<'static>, Hash); 8] = [
    (OID_PKCS1_MD5WITHRSAENC, Hash::Sha256),
    (OID_PKCS1_SHA1WITHRSA, Hash::Sha256),
    (OID_PKCS1_SHA256WITHRSA, Hash::Sha256),
    (OID_PKCS1_SHA384WITHRSA, Hash::Sha384),
    (OID_PKCS1_SHA512WITHRSA, Hash::Sha512),
    (OID_SIG_ECDSA_WITH_SHA256, Hash::Sha256),
    (OID_SIG_ECDSA_WITH_SHA384, Hash::Sha384),
    (OID_SIG_ECDSA_WITH_SHA512, Hash::Sha512),
];

#[derive(Clone, Copy)]
enum Hash {
    Sha256,
    Sha384,
    Sha512,
}

/// The hash of a certificate in DER. `None` means that its signature names no usable hash.
pub(super) fn fingerprint(certificate: &[u8]) -> Option<Vec<u8>> {
    let fields = Certificate::read(certificate)?;
    let (_, hash) = ALGORITHMS.iter().find(|(known, _)| known == fields.signature_algorithm())?;
    Some(match hash {
        Hash::Sha256 => Sha256::digest(certificate).to_vec(),
        Hash::Sha384 => Sha384::digest(certificate).to_vec(),
        Hash::Sha512 => Sha512::digest(certificate).to_vec(),
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{
        CertificateParams, KeyPair, PKCS_ECDSA_P256_SHA256, PKCS_ECDSA_P384_SHA384, PKCS_ED25519, SignatureAlgorithm,
    };

    use super::*;

    fn certificate(algorithm: &'static SignatureAlgorithm) -> Vec<u8> {
        let key = KeyPair::generate_for(algorithm).unwrap();
        CertificateParams::new(["server".to_owned()]).unwrap().self_signed(&key).unwrap().der().to_vec()
    }

    #[test]
    fn a_certificate_is_hashed_as_it_was_signed() {
        let certificate = certificate(&PKCS_ECDSA_P256_SHA256);
        assert_eq!(fingerprint(&certificate).unwrap(), Sha256::digest(&certificate).to_vec());
        let certificate = self::certificate(&PKCS_ECDSA_P384_SHA384);
        assert_eq!(fingerprint(&certificate).unwrap(), Sha384::digest(&certificate).to_vec());
    }

    #[test]
    fn a_signature_that_names_no_hash_binds_nothing() {
        assert_eq!(fingerprint(&certificate(&PKCS_ED25519)), None);
    }

    #[test]
    fn no_bytes_make_the_reader_stumble() {
        let certificate = certificate(&PKCS_ECDSA_P256_SHA256);
        for end in 0..certificate.len() {
            // Cut the end off, so that the length no longer fits.
            assert_eq!(fingerprint(&certificate[..end]), None, "{end}");
        }
        for bytes in [&b"\x30\x80"[..], b"\x30\x85\0\0\0\0\0", b"\x30\x84\xff\xff\xff\xff", b"\x31\x00", b"\x30"] {
            assert_eq!(fingerprint(bytes), None, "{bytes:?}");
        }
    }
}
