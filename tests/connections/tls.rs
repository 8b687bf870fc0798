//! Tests encrypted connections on both front-ends. One executor is enough, because all use the same driver.

use crate::harness::async_front;
use crate::harness::blocking_front;

macro_rules! encryption {
    () => {
        crate::suite::bodies! { tests: encryption: [
            every_connection_is_encrypted,
            a_preferred_encryption_is_used_where_the_server_has_it,
            the_certificates_of_the_trusted_may_come_from_a_file,
            each_host_is_known_by_its_own_name,
            a_unix_socket_is_never_encrypted,
            a_server_that_cannot_be_trusted_is_refused_with_what_to_do,
            a_server_without_tls_is_refused_where_it_is_required,
            required_tls_holds_for_the_connection_that_listens,
            the_connection_string_alone_says_how_to_encrypt,
            a_client_certificate_is_read_for_each_connection,
            a_remote_server_with_tls_gets_no_plain_text_after_a_failed_handshake,
            tls_settings_that_panic_are_a_connection_that_fails,
        ] }
    };
}

/// Both front-ends connect through the same driver, so the short tier has only futures.
mod repeats {
    fn front() -> super::blocking_front::Blocking {
        super::blocking_front::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    encryption!();
}

/// Only futures can be dropped.
mod futures_only {
    fn front() -> super::async_front::Async {
        let (executor, hands) = (super::async_front::Executor::Bare, super::async_front::Hands::Inside);
        super::async_front::Async { mount: crate::suite::mount!(), executor, hands }
    }

    crate::suite::bodies! { tests: encryption: [what_is_given_up_is_cancelled,] }
}

async_front::executors! {
    tokio: TokioThreads, Spawned, encryption!();
}

/// libpq and sqlx obey these variables, so the application's own pool does.
#[test]
fn a_connection_string_gets_the_protection_that_the_environment_asks_for() {
    const NAME: &str = "connections::tls::a_connection_string_gets_the_protection_that_the_environment_asks_for";
    const SERVER: &str = "VENTURI_TEST_SERVER_WITHOUT_TLS";
    if let Ok(url) = std::env::var(SERVER) {
        let connected = venturi::Database::new(&url).and_then(|it| venturi::blocking::migrate(&it));
        return println!("result: {:?}", connected.map(drop).map_err(|error| error.kind()));
    }
    let server = test_support::cluster::Cluster::start().expect("a server");
    for (variable, value, option, expected) in [
        ("PGSSLMODE", "verify-full", "", "Err("),
        ("PGSSLMODE", "require", "", "Err(Tls)"),
        ("PGREQUIRESSL", "1", "", "Err(Tls)"),
        ("PGCHANNELBINDING", "require", "", "Err(Authentication)"),
        ("PGREQUIREAUTH", "md5", "", "Err(Authentication)"),
        ("PGSSLMODE", "verify-full", "?sslmode=disable", "Ok"),
        ("PGOPTIONS", "nonsense", "", "Ok"),
    ] {
        let mut child = std::process::Command::new(std::env::current_exe().expect("a path"));
        child.args(["--exact", NAME, "--nocapture"]).env(SERVER, server.url() + option).env(variable, value);
        let said = String::from_utf8(child.output().expect("it runs").stdout).expect("text");
        assert!(said.contains(&format!("result: {expected}")), "{variable}={value} {option}: {said}");
    }
}
