//! Checks of the certificates that a server may send. Random bytes are never a certificate, so inputs change real ones.

use std::net::IpAddr;
use std::time::Duration;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, UnixTime};
use x509_parser::parse_x509_certificate;

use crate::connection::tls::accepts;

/// A host that both servers' certificates are for.
pub const HOST: &str = "db.test";

/// A time in 2030, when all samples are valid.
const NOW: UnixTime = UnixTime::since_unix_epoch(Duration::from_secs(1_900_000_000));

/// Each of `changes` is a position and its new byte. A changed certificate is accepted only if its signed part is intact
/// or it is pinned, and only for a host that it spells.
pub fn certificates(changes: &[(u16, u8)], host: &str) {
    let mut samples = CertificateDer::pem_slice_iter(include_bytes!("certificates.pem")).flatten();
    let Some(authority) = samples.next() else { panic!("the first sample is the authority") };
    for server in samples {
        let forged = changed(&server, changes);
        assert!(accepts(&server, &[], &authority, HOST, NOW));
        if accepts(&forged, &[], &authority, host, NOW) {
            assert_eq!(signed_part(&forged), signed_part(&server));
            assert!(spells(&forged, host), "{host:?}");
        }
        if accepts(&forged, &[], &forged, host, NOW) {
            assert!(spells(&forged, host), "{host:?}");
        }
        // Whatever the server sends along, a stranger's certificate does not vouch for it.
        let sent = [changed(&authority, changes), authority.clone()];
        assert!(forged == server || !accepts(&server, &sent, &forged, HOST, NOW));
        // The user's file may be damaged, too. Then only a panic is wrong.
        accepts(&server, &sent, &changed(&authority, changes), host, NOW);
    }
}

fn changed(der: &[u8], changes: &[(u16, u8)]) -> CertificateDer<'static> {
    let mut bytes = der.to_vec();
    for (position, new) in changes {
        if let Some(byte) = bytes.get_mut(usize::from(*position) % der.len()) {
            *byte = *new;
        }
    }
    bytes.into()
}

fn signed_part(der: &[u8]) -> Option<Vec<u8>> {
    parse_x509_certificate(der).ok().map(|(_, it)| it.tbs_certificate.as_ref().to_vec())
}

/// `true` when the bytes hold the host's name, or a star and its domain. An address has too many spellings to tell.
fn spells(der: &[u8], host: &str) -> bool {
    let holds =
        |text: &str| !text.is_empty() && der.windows(text.len()).any(|it| it.eq_ignore_ascii_case(text.as_bytes()));
    let name = host.strip_suffix('.').unwrap_or(host);
    let has_star = name.split_once('.').is_some_and(|(_, domain)| holds(&format!("*.{domain}")));
    holds(name) || has_star || host.parse::<IpAddr>().is_ok()
}
