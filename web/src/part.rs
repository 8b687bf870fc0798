//! Long work in parts: each request does one, and its page goes on with the next. No server remembers anything.

use std::time::{Duration, Instant};

use maud::{Markup, html};

use crate::which::Which;

/// A request begins nothing more after this time.
const LENGTH: Duration = Duration::from_millis(300);

/// The work of one request.
pub(crate) struct Part(Instant);

impl Part {
    #[expect(clippy::disallowed_methods, reason = "only the length of a request depends on it")]
    pub(crate) fn begin() -> Self {
        Self(Instant::now())
    }

    pub(crate) fn is_over(&self) -> bool {
        self.0.elapsed() >= LENGTH
    }
}

/// The form of the next part. Inside of an element with the id `part`, the script sends it by itself.
pub(crate) fn next_part(method: &str, button: &str, fields: &[(&str, String)], which: &Which) -> Markup {
    html! {
        form method=(method) action="change" {
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            (which.hidden())
            button { (button) }
        }
    }
}
