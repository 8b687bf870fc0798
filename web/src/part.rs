//! Long work in parts: each request does one, and its page goes on with the next.

use std::time::{Duration, Instant};

use maud::{Markup, html};

use crate::once::token;
use crate::which::Which;

/// A request begins nothing more after this time.
const LENGTH: Duration = Duration::from_millis(300);
/// The same for one that only reads, so that each page comes within 200 ms.
const LENGTH_OF_READING: Duration = Duration::from_millis(50);

/// The work of one request.
pub(crate) struct Part {
    began: Instant,
    length: Duration,
}

impl Part {
    #[expect(clippy::disallowed_methods, reason = "only the length of a request depends on it")]
    pub(crate) fn begin() -> Self {
        Self { began: Instant::now(), length: LENGTH }
    }

    pub(crate) fn of_reading() -> Self {
        Self { length: LENGTH_OF_READING, ..Self::begin() }
    }

    pub(crate) fn is_over(&self) -> bool {
        self.began.elapsed() >= self.length
    }
}

/// The form of the next part. Inside of an element with the id `part`, the script sends it by itself.
pub(crate) fn next_part(method: &str, button: &str, fields: &[(&str, String)], which: &Which) -> Markup {
    html! {
        form method=(method) action="change" {
            @if method == "post" { (token()) }
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            (which.hidden())
            button { (button) }
        }
    }
}
