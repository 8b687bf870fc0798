//! Long work in parts. A page that reads does one, and asks for the next.

use std::time::{Duration, Instant};

use maud::{Html, html};

/// A change stores its progress after this time.
const LENGTH: Duration = Duration::from_millis(300);
/// A request that reads begins nothing more after this time, so that each page comes within 200 ms.
const LENGTH_OF_READING: Duration = Duration::from_millis(50);

/// The work between two reports of the progress.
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
pub(crate) fn next_part(page: &str, button: &str, fields: &[(&str, String)]) -> Html {
    html! { form method="get" action=(page) { (hidden(fields)) button { (button) } } }
}

pub(crate) fn hidden(fields: &[(&str, String)]) -> Html {
    html! { @for (name, value) in fields { input type="hidden" name=(name) value=(value); } }
}
