#[cfg(feature = "tls")]
use tokio_postgres::config::ChannelBinding;
use tokio_postgres::config::SslMode;

use super::*;

/// Returns the error that a worker, a queue or `migrate` would return. Without the feature, `new` returns it.
fn check(dsn: &str) -> Result<(), String> {
    let checked = Database::new(dsn).and_then(|database| database.check_tls());
    checked.map_err(|error| {
        assert_eq!(error.kind(), ErrorKind::Config);
        error.to_string()
    })
}

fn modes(database: &Database) -> Vec<SslMode> {
    (0..database.config().get_hosts().len()).map(|nth| database.ssl_modes(nth).0).collect()
}

#[test]
#[cfg(not(feature = "tls"))]
fn without_the_feature_what_needs_tls_is_refused_and_the_rest_is_plain() {
    for option in ["sslmode=require", "channel_binding=require", "sslrootcert=system", "sslcert=own.pem"] {
        let refusal = check(&format!("host=/var/run/postgresql,elsewhere {option}")).unwrap_err();
        assert!(refusal.contains("needs TLS") && refusal.contains("`tls-ring`"), "{refusal}");
    }
    assert_eq!(modes(&database(LOCAL)), [SslMode::Disable]);
}

#[test]
#[cfg(feature = "tls")]
fn only_a_string_that_asks_for_nothing_falls_back_to_plain_text() {
    use SslMode::{Disable, Prefer, Require};
    let modes = |options: &str| database(&format!("host=db {options}")).ssl_modes(0);
    assert_eq!(modes(""), (Prefer, Some(Disable)));
    assert_eq!(modes("sslmode=allow"), (Disable, Some(Require)));
    for asking in ["sslrootcert=ca.pem", "sslcert=own.pem", "channel_binding=require"] {
        assert_eq!(modes(asking), (Prefer, None), "{asking}");
    }
    for requiring in ["sslrootcert=system", "sslmode=no-verify", "ssl=true", "host=/run hostaddr=::1 sslmode=require"] {
        assert_eq!(modes(requiring), (Require, None), "{requiring}");
    }
}

#[test]
fn a_host_is_remote_unless_its_name_and_address_are_of_this_machine() {
    for local in
        ["/run/pg", "localhost", "LocalHost.", "db.localhost", "127.0.0.2", "::1", "::ffff:127.0.0.1", "0.0.0.0"]
    {
        let database = database(&format!("host={local}"));
        assert!(!database.is_remote(0) && !database.lacks_tls_for(0), "{local}");
    }
    for remote in ["db", "10.0.0.1", "localhost.example", "db hostaddr=127.0.0.1", "localhost hostaddr=10.0.0.1"] {
        let with = |mode| database(&format!("host={remote} sslmode={mode}"));
        assert!(with("prefer").is_remote(0), "{remote}");
        let lacks_tls = cfg!(not(feature = "tls"));
        assert_eq!(
            ["prefer", "allow", "disable"].map(|mode| with(mode).lacks_tls_for(0)),
            [lacks_tls, lacks_tls, false]
        );
    }
    assert_eq!([0, 1].map(|nth| database("host=localhost,db").is_remote(nth)), [false, true]);
}

#[test]
fn a_unix_socket_needs_no_tls_and_binds_no_channel() {
    assert_eq!(check("host=/var/run/postgresql dbname=app sslmode=require"), Ok(()));
    assert_eq!(modes(&database("host=/var/run/postgresql dbname=app sslmode=require")), [SslMode::Disable]);
    let refusal = check("host=/var/run/postgresql channel_binding=require").unwrap_err();
    assert!(refusal.contains("a Unix socket has none"), "{refusal}");
    let refusal = check("host=localhost sslmode=disable channel_binding=require").unwrap_err();
    assert!(refusal.contains("sslmode=disable rules it out"), "{refusal}");
}

#[cfg(feature = "tls")]
mod with_settings {
    use rustls::{ClientConfig, RootCertStore};

    use super::*;

    fn encrypted(dsn: &str) -> Database {
        let trusted = RootCertStore::empty();
        let provider = crate::connection::certificates::provider().unwrap();
        let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
        database(dsn).tls(builder.with_root_certificates(trusted).with_no_client_auth())
    }

    #[test]
    fn every_host_is_spoken_to_as_it_can_and_must_be() {
        let mode = |mode: &str| encrypted(&format!("host=db1,/run/pg,db2 sslmode={mode}"));
        assert_eq!(modes(&mode("require")), [SslMode::Require, SslMode::Disable, SslMode::Require]);
        assert_eq!(modes(&mode("prefer")), [SslMode::Prefer, SslMode::Disable, SslMode::Prefer]);
        assert_eq!(modes(&mode("disable")), [SslMode::Disable; 3]);
        assert_eq!(encrypted("hostaddr=10.0.0.1 sslmode=require").ssl_modes(0), (SslMode::Require, None));
        mode("require").check_tls().unwrap();
        encrypted("host=db1 channel_binding=require").check_tls().unwrap();
    }

    #[test]
    fn the_words_of_libpq_for_a_verified_certificate_mean_that_tls_is_required() {
        for word in ["verify-ca", "verify-full"] {
            for dsn in
                [format!("postgres://db/app?sslmode={word}&channel_binding=require"), format!("host=db sslmode={word}")]
            {
                assert_eq!(encrypted(&dsn).config().get_ssl_mode(), SslMode::Require, "{dsn}");
            }
        }
        let config = encrypted("postgres://db/app?sslmode=verify-full&channel_binding=require");
        assert_eq!(config.config().get_channel_binding(), ChannelBinding::Require);
        // Text that only looks like the option stays as it is.
        let password = encrypted("host=db password='a sslmode=verify-full'");
        assert_eq!(password.config().get_password(), Some(&b"a sslmode=verify-full"[..]));
        assert_eq!(password.config().get_ssl_mode(), SslMode::Prefer);
    }

    #[test]
    fn a_handshake_that_is_not_announced_takes_a_server_that_has_tls() {
        let refusal = encrypted("host=db sslnegotiation=direct").check_tls().unwrap_err().to_string();
        assert!(refusal.contains("sslmode=require"), "{refusal}");
    }

    #[test]
    fn a_file_without_certificates_is_refused_by_its_name() {
        let of = |path: &str| database(LOCAL).tls_root_file(path).unwrap_err();
        for path in ["/nowhere/ca.pem", concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")] {
            assert_eq!(of(path).kind(), ErrorKind::Config);
            assert!(of(path).to_string().contains(path));
        }
    }
}

#[test]
#[cfg(feature = "tls")]
fn required_channel_binding_holds_for_the_connection_that_listens() {
    let is_bound = |direct| {
        let main = database("host=pooler channel_binding=require").listen_on(direct).unwrap();
        main.watched().config().get_channel_binding() == ChannelBinding::Require
    };
    let direct = ["host=db", "host=db sslmode=disable", "host=db channel_binding=disable", "host=/run/postgresql"];
    assert_eq!(direct.map(is_bound), [true, false, false, false]);
}
