//! Makes the settings of rustls from the connection string and its files.

use std::io::ErrorKind;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ALL_VERSIONS, ClientConfig};

use crate::connection::certificates::{Check, Identity, Pem, Roots, certificates, provider, tidy};
use crate::connection::database::Database;
use crate::connection::database::tls_options::Trust;
use crate::connection::refused;
use crate::error::Error;

use super::Files;
use super::refusal::LIMITS_OF_RING;
use super::verifier::Verifier;
use super::x509::Certificate;

pub(super) fn client_config(database: &Database, host: &str, files: &impl Files) -> Result<Arc<ClientConfig>, Error> {
    if let Some(Trust::Settings(settings)) = database.trust() {
        return Ok(Arc::clone(settings));
    }
    let (settings, provider) = (&database.server().tls, provider()?);
    let mut versions = ALL_VERSIONS.to_vec();
    versions.retain(|it| settings.versions.contains(&it.version.into()));
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider)).with_protocol_versions(&versions);
    let no_version =
        |_| refused("no version of TLS is left; check ssl_min_protocol_version and ssl_max_protocol_version");
    let verifier = Arc::new(verifier(database, host, files, &provider)?);
    let builder = builder.map_err(no_version)?.dangerous().with_custom_certificate_verifier(verifier);
    let own =
        settings.identity.as_ref().filter(|it| settings.is_identity_chosen || !is_missing(&it.certificate, files));
    let mut config = match own {
        Some(it) => {
            builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(identity(it, files, &provider)?)))
        }
        None => builder.with_no_client_auth(),
    };
    config.enable_sni = settings.sends_name;
    Ok(Arc::new(config))
}

fn verifier(database: &Database, host: &str, files: &impl Files, provider: &CryptoProvider) -> Result<Verifier, Error> {
    let of = |pem| load("sslrootcert", pem, files, certificates);
    let check = database.certificate_check();
    let (check, own, platform) = match (database.trust(), &database.server().tls.roots) {
        (Some(Trust::Roots(roots)), _) => (check, roots.to_vec(), Vec::new()),
        (trust, _) if trust.is_some() || check == Check::Nothing => (Check::Nothing, Vec::new(), Vec::new()),
        (_, Roots::Chosen(pem) | Roots::OfVariable(pem)) if !database.server().tls.has_system_roots => {
            (check, of(pem)?, Vec::new())
        }
        (_, Roots::Chosen(pem) | Roots::OfVariable(pem) | Roots::InHome(pem)) => {
            (check, of(pem)?, files.platform_authorities())
        }
        (_, Roots::System | Roots::Unnamed) => (check, Vec::new(), files.platform_authorities()),
    };
    if check != Check::Nothing && own.is_empty() && platform.is_empty() {
        return Err(refused(
            "found none of the platform's trusted authorities; install them (Debian: ca-certificates), or name a file \
             with sslrootcert=FILE; to encrypt without verifying, use sslmode=no-verify",
        ));
    }
    if !own.is_empty() {
        refuse_revocation_list(database)?;
    }
    Ok(Verifier { check, host: host.to_owned(), own, platform, algorithms: provider.signature_verification_algorithms })
}

/// libpq applies the list whenever it trusts a file. Without the list, we would accept a revoked certificate.
fn refuse_revocation_list(database: &Database) -> Result<(), Error> {
    let Some(list) = &database.server().tls.revocation_list else { return Ok(()) };
    Err(refused(format!(
        "the revocation list {} is not supported; move the file away, or give `Database::tls` settings with the list",
        list.display()
    )))
}

/// libpq then sends no certificate. Users point `PGSSLCERT` at nothing, to keep it out of the home folder.
fn is_missing(certificate: &Pem, files: &impl Files) -> bool {
    let Pem::File(path) = certificate else { return false };
    files.read(path).is_err_and(|error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
}

/// Compares certificate and key itself, because rustls would refuse a certificate of version 1.
fn identity(identity: &Identity, files: &impl Files, provider: &CryptoProvider) -> Result<CertifiedKey, Error> {
    let chain = load("sslcert", &identity.certificate, files, certificates)?;
    let Some(key) = &identity.key else {
        return Err(refused("sslcert needs sslkey; to name the server's authority, use sslrootcert instead"));
    };
    let key = load("sslkey", key, files, |pem| {
        // The parser's error may quote a line of the key.
        let key =
            PrivateKeyDer::from_pem_slice(&tidy(pem)).map_err(|_| "there is no key in PEM, or it is encrypted")?;
        let unusable = |error| format!("the crypto provider can't use this key ({error}); {LIMITS_OF_RING}");
        let key = provider.key_provider.load_private_key(key).map_err(unusable)?;
        let certificate = chain.first().and_then(|der| Certificate::read(der));
        match key.public_key().zip(certificate) {
            Some((public, it)) if *public != *it.public_key() => Err("the key does not belong to sslcert".to_owned()),
            _ => Ok(Arc::clone(&key)),
        }
    })?;
    Ok(CertifiedKey::new(chain, key))
}

fn load<T>(
    option: &str,
    pem: &Pem,
    files: &impl Files,
    parse: impl Fn(&[u8]) -> Result<T, String>,
) -> Result<T, Error> {
    match pem {
        Pem::Text(text) => parse(text).map_err(|why| refused(format!("{option}: {why}"))),
        Pem::File(path) => {
            let loaded = files.read(path).map_err(|error| error.to_string()).and_then(|text| parse(&text));
            loaded.map_err(|why| refused(format!("{option} {}: {why}", path.display())))
        }
    }
}

#[cfg(all(test, feature = "tls-ring"))]
mod tests {
    use std::path::Path;

    use rustls::pki_types::{CertificateDer, UnixTime};

    use super::*;

    struct Platform(CertificateDer<'static>);

    impl Files for Platform {
        fn read(&self, _: &Path) -> std::io::Result<Vec<u8>> {
            Err(ErrorKind::NotFound.into())
        }

        fn platform_authorities(&self) -> Vec<CertificateDer<'static>> {
            vec![self.0.clone()]
        }
    }

    #[test]
    fn the_authorities_of_the_platform_count_beside_a_file_only_on_request() {
        let mut params = rcgen::CertificateParams::default();
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        params.distinguished_name.push(rcgen::DnType::CommonName, "public");
        let public = rcgen::CertifiedIssuer::self_signed(params, rcgen::KeyPair::generate().unwrap()).unwrap();
        let server = rcgen::CertificateParams::new(["db".to_owned()]).unwrap();
        let server = server.signed_by(&rcgen::KeyPair::generate().unwrap(), &public).unwrap();
        let private = rcgen::generate_simple_self_signed([]).unwrap().cert.pem();
        for (option, is_accepted) in [("", false), ("ssl_system_roots=0", false), ("ssl_system_roots=1", true)] {
            let database = Database::new(&format!("host=db sslmode=verify-full sslrootcert='{private}' {option}"));
            let verifier = verifier(&database.unwrap(), "db", &Platform(public.der().clone()), &provider().unwrap());
            let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(1_800_000_000));
            assert_eq!(verifier.unwrap().verify(server.der(), &[], now).is_ok(), is_accepted, "{option}");
        }
    }
}
