//! The rights of a request.

use axum::http::header::{HOST, HeaderMap, ORIGIN};

/// The permissions of a request. Your application decides on them.
#[derive(Clone, Debug)]
#[must_use]
pub struct Access {
    level: Level,
    hides_payloads: bool,
}

#[derive(Clone, Debug)]
enum Level {
    /// With what the page says.
    Nothing(String),
    Look,
    Act(String),
}

impl Access {
    /// It has no access, not even to read.
    pub fn nothing() -> Self {
        Self::refused("You may not see this queue. Log in, or ask for access.")
    }

    /// It has no access, not even to read. The page says this, so name the reason and what the visitor can do.
    pub fn refused(why: impl Into<String>) -> Self {
        Self { level: Level::Nothing(why.into()), hides_payloads: false }
    }

    /// It may see everything, and change nothing.
    pub fn look() -> Self {
        Self { level: Level::Look, hides_payloads: false }
    }

    /// It may see and change everything. The log names this user for each change.
    pub fn act(user: impl Into<String>) -> Self {
        Self { level: Level::Act(user.into()), hides_payloads: false }
    }

    /// Neither shows nor searches payloads, carries, attachments, output, results of steps and values of signals, because they may be secret.
    /// Errors of handlers and their progress stay visible.
    pub fn without_payloads(mut self) -> Self {
        self.hides_payloads = true;
        self
    }

    /// Why it may not look, or `None` if it may.
    pub(crate) fn refusal(&self) -> Option<&str> {
        match &self.level {
            Level::Nothing(why) => Some(why),
            Level::Look | Level::Act(_) => None,
        }
    }

    /// The user, if it may change something.
    pub(crate) fn user(&self) -> Option<&str> {
        match &self.level {
            Level::Act(user) => Some(user),
            Level::Nothing(_) | Level::Look => None,
        }
    }

    pub(crate) fn shows_payloads(&self) -> bool {
        !self.hides_payloads
    }
}

/// `true` if the request does not come from a page of another site, which a browser would send with the user's cookies.
///
/// Browsers send `Sec-Fetch-Site` over HTTPS and to the own machine, and `Origin` with every POST. Other programs send neither.
/// They have no cookies that a page could misuse.
pub(crate) fn is_from_here(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    if let Some(site) = text("sec-fetch-site") {
        return site == "same-origin" || site == "none";
    }
    let Some(origin) = text(ORIGIN.as_str()) else { return true };
    let host = origin.split_once("://").map(|(_, host)| host);
    host.is_some() && host == text(HOST.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_of_another_site_is_told_from_ours() {
        let request = |headers: &[(&'static str, &'static str)]| {
            let headers = headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
            is_from_here(&headers.collect())
        };
        let host = ("host", "jobs.example:81");
        assert!(request(&[host]), "it is no browser");
        assert!(request(&[host, ("origin", "https://jobs.example:81")]));
        assert!(
            request(&[host, ("origin", "https://outside.example"), ("sec-fetch-site", "same-origin")]),
            "behind a proxy"
        );
        for (name, value) in [
            ("origin", "https://evil.example"),
            ("origin", "https://jobs.example"),
            ("origin", "null"),
            ("sec-fetch-site", "cross-site"),
            ("sec-fetch-site", "same-site"),
        ] {
            assert!(!request(&[host, (name, value)]), "{name}: {value}");
        }
        assert!(!request(&[("origin", "null")]));
    }
}
