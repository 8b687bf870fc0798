//! libpq's rules for the names in a certificate. They accept more than the rules of the web, which rustls has.

use std::fmt;
use std::net::IpAddr;

use x509_parser::extensions::GeneralName;

use super::x509::Certificate;

pub(super) enum Name<'a> {
    /// A DNS name or the common name. It may also spell an address.
    Text(&'a str),
    Address(IpAddr),
}

/// The names that `host` is compared with. The common name is among them unless another name has the host's type.
pub(super) fn names<'a>(certificate: &'a Certificate<'_>, host: &str) -> Vec<Name<'a>> {
    let Some(alternatives) = certificate.alternative_names() else { return Vec::new() };
    let is_address = host.parse::<IpAddr>().is_ok();
    let hides_common_name = alternatives.iter().any(|name| match name {
        GeneralName::DNSName(_) => !is_address,
        GeneralName::IPAddress(_) => is_address,
        _ => false,
    });
    let mut names: Vec<_> = alternatives.iter().filter_map(Name::of).collect();
    if !hides_common_name {
        names.extend(certificate.common_name().map(Name::Text));
    }
    names
}

impl<'a> Name<'a> {
    pub(super) fn matches(&self, host: &str) -> bool {
        match (self, host.parse::<IpAddr>()) {
            (Self::Address(own), Ok(address)) => *own == address,
            (Self::Address(_), Err(_)) => false,
            (Self::Text(own), Ok(address)) => own.parse() == Ok(address),
            (Self::Text(own), Err(_)) => matches_name(without_dot(own), without_dot(host)),
        }
    }

    fn of(name: &GeneralName<'a>) -> Option<Self> {
        match *name {
            GeneralName::DNSName(text) => Some(Self::Text(text)),
            GeneralName::IPAddress(bytes) => {
                let version_4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
                version_4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok().map(Self::Address)
            }
            _ => None,
        }
    }
}

/// Text is quoted, because it comes from the server and goes to the log.
impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => write!(f, "{text:?}"),
            Self::Address(address) => address.fmt(f),
        }
    }
}

/// A dot at the end only says that the name is complete. Cloud SQL puts it into its certificates.
fn without_dot(name: &str) -> &str {
    name.strip_suffix('.').unwrap_or(name)
}

/// A star stands for the first label of the host's name.
fn matches_name(own: &str, host: &str) -> bool {
    match (own.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((label, rest))) => !label.is_empty() && domain.eq_ignore_ascii_case(rest),
        _ => !own.is_empty() && own.eq_ignore_ascii_case(host),
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair};

    use super::*;

    fn is_for(common_name: &str, others: &[&str], host: &str) -> bool {
        let others: Vec<String> = others.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(others).unwrap();
        params.distinguished_name.push(DnType::CommonName, common_name);
        let made = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        names(&Certificate::read(made.der()).unwrap(), host).iter().any(|name| name.matches(host))
    }

    #[test]
    fn a_star_stands_for_one_label() {
        let hosts = ["a.db.test", "A.DB.test.", "db.test", ".db.test", "a.b.db.test", "a.db.test.evil"];
        assert_eq!(hosts.map(|host| is_for("*.db.test", &[], host)), [true, true, false, false, false, false]);
        assert!(!is_for("*.0.0.1", &[], "127.0.0.1"));
    }

    #[test]
    fn only_a_name_of_the_type_of_the_host_hides_the_common_name() {
        assert!(is_for("db.test", &["::1"], "db.test"));
        assert!(!is_for("db.test", &["other.test"], "db.test"));
        assert!(is_for("::1", &["other.test"], "::1"));
        assert!(!is_for("::1", &["10.0.0.1"], "::1"));
        assert!(is_for("db.test", &["10.0.0.1", "::1"], "0::1"));
    }

    #[test]
    fn a_name_does_not_end_at_a_nul_and_is_never_empty() {
        assert!(!is_for("db.test\0.evil.test", &[], "db.test"));
        assert!(!is_for(".", &[], ""));
    }
}
