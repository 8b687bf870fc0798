//! The time that an error names for the next attempt, and the HTTP header that it may come from.

use std::time::{Duration, SystemTime};

use crate::time::seconds;

/// The error of `too_many_requests`. It names no status, because the handler may have got a 429 or a 503.
pub(crate) const RETRY_LATER: &str = "the service has asked to retry later";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RetryAfter {
    pub(crate) time: Duration,
    /// The backoff applies if it is longer. Otherwise the time replaces the backoff.
    pub(crate) is_minimum: bool,
}

impl RetryAfter {
    pub(crate) fn delay(self, backoff: Duration) -> Duration {
        if self.is_minimum { self.time.max(backoff) } else { self.time }
    }

    /// Combines two waits, so that neither is cut short.
    pub(crate) fn longer(self, other: Self) -> Self {
        Self { time: self.time.max(other.time), is_minimum: self.is_minimum || other.is_minimum }
    }
}

/// Reads seconds or a date, as in RFC 9110, section 10.2.3. Some servers send seconds with a fraction.
pub(crate) fn parse_header(header: &str, now: SystemTime) -> Option<Duration> {
    let header = header.trim();
    if header.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return header.parse().ok().map(seconds);
    }
    let date = httpdate::parse_http_date(header).ok()?;
    Some(date.duration_since(now).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::MAX_DELAY;

    #[test]
    fn a_header_has_seconds_or_a_date_in_any_format_of_http() {
        let now = httpdate::parse_http_date("Mon, 05 Jan 2026 10:00:00 GMT").unwrap();
        for (header, millis) in [
            (" 120 ", 120_000),
            ("1.5", 1_500),
            ("0", 0),
            ("Mon, 05 Jan 2026 10:01:00 GMT", 60_000),
            ("Monday, 05-Jan-26 10:01:00 GMT", 60_000),
            ("Mon Jan  5 10:01:00 2026", 60_000),
            ("Mon, 05 Jan 2026 09:00:00 GMT", 0),
        ] {
            assert_eq!(parse_header(header, now), Some(Duration::from_millis(millis)), "{header}");
        }
        assert_eq!(parse_header(&"9".repeat(400), now), Some(MAX_DELAY));
        for header in ["", ".", "-5", "NaN", "1e9", "soon", "1.2.3", "Mön, 05 Jan 2026 10:01:00 GM"] {
            assert_eq!(parse_header(header, now), None, "{header}");
        }
    }
}
