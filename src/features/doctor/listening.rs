//! Tests whether a notification arrives where a worker would listen.
//!
//! The driver carries the [`ListenTest`] out:
//! 1. Connect as a worker does for listening.
//! 2. Listen, unless a pooler may share the session.
//! 3. Let the queue send the test's notification, and wait for it, at most [`ListenTest::TIMEOUT`].

use std::time::Duration;

use crate::connection::database::Database;
use crate::sql::notification;
use crate::sql::notify::Notify;

use super::{Finding, Severity, found};

#[derive(Clone, Debug)]
pub(crate) struct ListenTest {
    channel: String,
    text: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ListenResult {
    /// Workers don't listen, because of their settings or because a pooler may share the session.
    Off,
    /// The connection could not be opened, or was lost.
    Failed(String),
    Ended {
        heard: bool,
        pooled: bool,
    },
}

impl ListenTest {
    /// How long a notification may take. Usually it takes milliseconds.
    pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);
    /// For error messages.
    pub(crate) const DOING: &str = "listening for a notification";

    /// `None` means that workers with these settings don't listen.
    pub(crate) fn new(database: &Database, seed: u64) -> Option<Self> {
        // No worker looks for jobs because of it. No worker has this kind, either.
        let text = notification::encode(&[&format!("doctor {seed:016x}")], notification::NEVER);
        database.listens().then(|| Self { channel: database.schema_name().as_str().to_owned(), text })
    }

    pub(crate) fn announcement(&self) -> Notify {
        Notify { channel: self.channel.clone(), payload: self.text.clone(), keys: Vec::new(), has_lot: false }
    }

    /// Whether this is the test's notification. Others may arrive before it.
    pub(crate) fn is_it(&self, payload: &str) -> bool {
        payload == self.text
    }
}

impl ListenResult {
    pub(super) fn findings(&self) -> Vec<Finding> {
        match self {
            Self::Off => {
                let evidence = "workers with these settings poll instead of listening, each second behind a pooler in \
                                transaction mode";
                let remedy = "Nothing is needed. To start jobs at once, set Database::listen_on to an address past the \
                              pooler.";
                vec![found(Severity::Note, "listener_off", evidence.to_owned(), remedy)]
            }
            Self::Failed(why) => {
                let evidence = format!("workers can't connect to listen and to renew leases: {why}");
                let remedy = "Let workers connect to the address where they listen: Database::listen_on, or else the \
                              database's own.";
                vec![found(Severity::Error, "listener_unreachable", evidence, remedy)]
            }
            Self::Ended { heard, pooled } => ended(*heard, *pooled),
        }
    }
}

fn ended(heard: bool, pooled: bool) -> Vec<Finding> {
    let silent = (!heard).then(|| {
        let timeout = ListenTest::TIMEOUT.as_secs();
        let evidence = format!("LISTEN succeeded, but no notification arrived within {timeout} s");
        let remedy = "Behind a pooler in transaction mode, set Database::pooled(true), and listen_on to an \
                          address past the pooler. If listen_on is set, check that it leads to the same database.";
        found(Severity::Warning, "listener_silent", evidence, remedy)
    });
    let pooler = (pooled && heard).then(|| {
        let evidence = "workers listen through a pooler in session mode, where each statement is planned again".to_owned();
        let remedy = "Nothing is needed. If all connections stay in session mode, Database::session_mode(true) is faster: \
                      see docs/operate/connecting.md.";
        found(Severity::Note, "pooler", evidence, remedy)
    });
    silent.into_iter().chain(pooler).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codes(listening: &ListenResult) -> Vec<(&'static str, Severity)> {
        listening.findings().into_iter().map(|finding| (finding.code, finding.severity)).collect()
    }

    #[test]
    fn each_result_has_its_finding() {
        let ended = |heard, pooled| ListenResult::Ended { heard, pooled };
        assert_eq!(codes(&ended(true, false)), []);
        assert_eq!(codes(&ended(true, true)), [("pooler", Severity::Note)]);
        assert_eq!(codes(&ended(false, true)), [("listener_silent", Severity::Warning)]);
        assert_eq!(codes(&ListenResult::Off), [("listener_off", Severity::Note)]);
        assert_eq!(codes(&ListenResult::Failed("no".to_owned())), [("listener_unreachable", Severity::Error)]);
    }

    #[test]
    fn the_test_makes_no_worker_look_for_jobs() {
        let database = Database::new("host=localhost").unwrap();
        let test = ListenTest::new(&database, 7).unwrap();
        assert!(!notification::parse(&test.text).is_about_jobs());
        assert!(test.is_it(&test.text) && !test.is_it("v1;*;0"));
        assert!(ListenTest::new(&database.listen(false), 7).is_none());
    }
}
