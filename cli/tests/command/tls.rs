//! Uses a server with a certificate that only this test trusts.

use std::fs;
use std::path::PathBuf;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use test_support::cluster::{Cluster, DATABASE, PASSWORD, USER};

use super::fixture::Fixture;

fn encrypted() -> (Cluster, PathBuf) {
    let cluster = Cluster::start().expect("a server");
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, "the authority of a test");
    let key = || KeyPair::generate().expect("a key");
    let authority = CertifiedIssuer::self_signed(params, key()).expect("an authority");
    let own = key();
    let certificate = CertificateParams::new(["127.0.0.1".to_owned()]).and_then(|it| it.signed_by(&own, &authority));
    cluster.psql("ALTER SYSTEM SET log_connections = on").expect("a superuser");
    cluster.present("server", &certificate.expect("a signature").pem(), &own.serialize_pem()).expect("it has TLS");
    let file = std::env::temp_dir().join(format!("venturi-cli-{}.pem", std::process::id()));
    fs::write(&file, authority.pem()).expect("a file");
    (cluster, file)
}

/// Counts the command's connections, first plain ones, then encrypted ones.
fn connections(cluster: &Cluster) -> (usize, usize) {
    let log = cluster.log().expect("a log");
    let ours = log.lines().filter(|line| line.contains("connection authorized") && line.contains("=venturi SSL"));
    let all =
        log.lines().filter(|line| line.contains("connection authorized") && line.contains("application_name=venturi"));
    let (all, encrypted) = (all.count(), ours.count());
    (all - encrypted, encrypted)
}

#[test]
fn the_options_for_tls_encrypt_the_connection_or_fail() {
    let (cluster, file) = encrypted();
    let fixture = Fixture { url: cluster.url(), schema: "venturi".to_owned() };
    let trusted = file.to_str().expect("a name");
    let required = format!("postgres://{USER}:{PASSWORD}@127.0.0.1:{}/{DATABASE}?sslmode=require", cluster.port());
    assert_eq!(fixture.venturi(&["migrate", "--ca-file", trusted]).code, 0);
    assert_eq!(fixture.venturi_at(&required, &["status", "--ca-file", trusted]).code, 0);
    let disabled = required.replace("=require", "=disable");
    let doctor = fixture.venturi(&["doctor", "--ca-file", trusted, "--listen-on", &disabled]);
    assert!(doctor.err.is_empty() && !doctor.out.contains("listener_"), "{}{}", doctor.out, doctor.err);
    let (plain, encrypted) = connections(&cluster);
    assert!(plain == 0 && encrypted >= 2, "{plain} {encrypted}");
    for (url, arguments) in [(&fixture.url, &["status", "--tls"][..]), (&required, &["status"][..])] {
        let refused = fixture.venturi_at(url, arguments);
        // The second message appears on a platform without trusted authorities.
        let words = ["UnknownIssuer", "trusted authorities"];
        assert!(refused.code > 0 && words.iter().any(|word| refused.err.contains(word)), "{}", refused.err);
    }
    assert_eq!(connections(&cluster), (plain, encrypted), "nothing is said to whom we do not trust");
    assert_eq!(fixture.venturi(&["status", "--ca-file", "/nowhere.pem"]).code, 2);
    assert_eq!(fixture.venturi(&["status"]).code, 0, "no option asked for TLS");
    assert_eq!(connections(&cluster), (0, encrypted + 1), "it is preferred");
    // Only the connection that listens asks for TLS. The variable names the platform's authorities.
    let mut doctor = fixture.command(&["doctor", "--listen-on", &required]);
    let said = doctor.env("DATABASE_URL", &disabled).env("SSL_CERT_FILE", trusted).output().expect("it runs");
    assert!(!String::from_utf8_lossy(&said.stdout).contains("listener_"), "{said:?}");
    assert_eq!(connections(&cluster).1, encrypted + 2);
    fs::remove_file(file).expect("it is there");
}

#[test]
fn a_connection_string_in_the_wrong_place_shows_no_password() {
    let (fixture, url) = (Fixture::empty("misplaced"), "postgres://ada:sesame@127.0.0.1:1/app");
    let misplaced: [&[&str]; 4] =
        [&["status", url], &[url], &["jobs", "show", url], &["status", "port=1 password=sesame"]];
    for arguments in misplaced {
        let ended = fixture.venturi(arguments);
        assert!(
            ended.code == 2 && ended.err.contains("--database-url") && !ended.err.contains("sesame"),
            "{}",
            ended.err
        );
    }
}
