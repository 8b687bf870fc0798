//! The host names under which the dashboard answers.

use std::net::IpAddr;

use axum::http::HeaderMap;
use axum::http::header::HOST;

use crate::failure::Failure;

pub(super) struct Hosts {
    /// The names of `--allow-host`.
    names: Vec<String>,
    /// Nothing but being on this machine lets a visitor in, so other addresses need permission.
    is_for_loopback: bool,
}

impl Hosts {
    pub(super) fn new(allowed: &[String], is_for_loopback: bool) -> Result<Self, Failure> {
        let names = allowed.iter().map(|host| allowed_name(host)).collect::<Result<_, _>>()?;
        Ok(Self { names, is_for_loopback })
    }

    /// Another site can give its own name the address of this machine. Then its pages could read
    /// ours. It can't do that with an address, or with a name that has no dot.
    pub(super) fn allow(&self, headers: &HeaderMap) -> bool {
        let Some(name) = headers.get(HOST).and_then(|host| host.to_str().ok()).map(name_of) else { return false };
        let address = name.parse::<IpAddr>().ok();
        let is_safe = if self.is_for_loopback {
            name == "localhost" || address.is_some_and(|it| it.is_loopback())
        } else {
            address.is_some() || !name.is_empty() && !name.contains('.')
        };
        is_safe || self.names.contains(&name)
    }
}

/// A `Host` without its port, in lower case.
fn name_of(host: &str) -> String {
    let name = host.strip_prefix('[').and_then(|rest| rest.split(']').next());
    name.unwrap_or_else(|| host.split(':').next().unwrap_or_default()).to_ascii_lowercase()
}

fn allowed_name(host: &str) -> Result<String, Failure> {
    let name = name_of(host.trim());
    if name.is_empty() || host.contains(['/', '*']) {
        return Err(Failure::Usage(format!("--allow-host {host:?} is no name; give one such as jobs.example.org")));
    }
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mode_answers_only_under_names_that_no_other_site_can_have() {
        for is_for_loopback in [true, false] {
            let hosts = Hosts::new(&["jobs.example".into()], is_for_loopback).unwrap();
            let knows = |host: &str| hosts.allow(&HeaderMap::from_iter([(HOST, host.parse().unwrap())]));
            for host in ["localhost", "LOCALHOST:7878", "127.0.0.1:7878", "127.1.2.3", "[::1]:7878", "Jobs.example:443"]
            {
                assert!(knows(host), "{host}");
            }
            for host in ["", "evil.example:7878", "localhost.evil.example", "jobs.example.evil.example", "[]"] {
                assert!(!knows(host), "{host}");
            }
            for host in ["10.0.0.1", "[::2]:1", "venturi-ui:7878"] {
                assert_eq!(knows(host), !is_for_loopback, "{host}");
            }
            assert!(!hosts.allow(&HeaderMap::new()));
        }
    }
}
