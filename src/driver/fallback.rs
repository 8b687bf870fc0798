//! Warns when `sslmode=prefer` continues in plain text although a server on this machine offers
//! TLS.

use std::collections::BTreeSet;

use log::Level;
use parking_lot::Mutex;

use crate::connection::fault::Fault;
use crate::panic_boundary::log_safely_to;

use super::host::Host;

/// A target of its own lets a program show this warning without the events of queues, as the CLI does.
const TARGET: &str = "venturi::tls";

static WARNED: WarnedHosts = WarnedHosts::new();

/// `fault` has ended the attempt with TLS. A process warns once for each host, because each reconnect fails alike.
pub(super) fn warn(host: &Host, fault: &Fault) {
    if let Some(warning) = WARNED.warning(&host.to_string(), fault) {
        log_safely_to(TARGET, Level::Warn, format_args!("{warning}"));
    }
}

struct WarnedHosts(Mutex<BTreeSet<String>>);

impl WarnedHosts {
    const fn new() -> Self {
        Self(Mutex::new(BTreeSet::new()))
    }

    fn warning(&self, host: &str, fault: &Fault) -> Option<String> {
        // With a code, the handshake has succeeded, and `pg_hba.conf` asks for plain text.
        if fault.code.is_some() || !self.0.lock().insert(host.to_owned()) {
            return None;
        }
        Some(format!(
            "the connection to {host} is not encrypted, because TLS failed and sslmode=prefer allows plain text (use \
             sslmode=require to forbid that): {}",
            fault.message
        ))
    }
}

#[cfg(test)]
mod tests {
    use tokio_postgres::error::SqlState;

    use super::*;

    #[test]
    fn each_host_gets_one_warning_and_only_for_a_failure_of_tls() {
        let warned = WarnedHosts::new();
        let failure = Fault::connection("no shared cipher");
        let rule = Fault { code: Some(SqlState::INVALID_AUTHORIZATION_SPECIFICATION), ..failure.clone() };
        assert_eq!(warned.warning("a:1", &rule), None);
        assert!(warned.warning("a:1", &failure).unwrap().ends_with("no shared cipher"));
        assert_eq!(warned.warning("a:1", &failure), None);
        assert!(warned.warning("b:1", &failure).is_some());
    }
}
