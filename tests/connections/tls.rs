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
