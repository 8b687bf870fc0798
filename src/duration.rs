//! Reads durations such as `30s` or `1h30m`, for the macro, the CLI, the dashboard and rates.
//!
//! The macro can't depend on the library, and a link would not survive a checkout on Windows. So `derive/src/duration/parser.rs` is a
//! copy of `src/duration.rs`, and a test compares them.
#![deny(clippy::disallowed_methods)]

use std::iter;
use std::time::Duration;

use humantime::DurationError;

/// Only for the packages of venturi. Units may be in capitals, apart from `M`, which could mean minutes or months.
///
/// # Errors
/// A sentence for the person who has written the text.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    if text.split(|letter: char| !letter.is_alphabetic()).any(|unit| unit == "M") {
        return Err("M is ambiguous; write m for minutes, or months".to_owned());
    }
    // humantime can panic if its own sum overflows, so it gets one term at a time.
    let add = |sum: Duration, term: &str| {
        sum.checked_add(humantime::parse_duration(&term.to_lowercase())?).ok_or(DurationError::NumberOverflow)
    };
    terms(text.trim()).try_fold(Duration::ZERO, add).map_err(|error| match error {
        DurationError::NumberOverflow => "this duration is too large or too precise".to_owned(),
        _ => "write a duration such as \"30s\" or \"1h30m\", in ms, s, m, h, d, w, months or years".to_owned(),
    })
}

/// Each number with its unit. An empty text has one empty term.
fn terms(text: &str) -> impl Iterator<Item = &str> {
    let all = iter::successors(first_term(text), |(_, rest)| first_term(rest).filter(|_| !rest.is_empty()));
    all.map(|(term, _)| term)
}

fn first_term(text: &str) -> Option<(&str, &str)> {
    let rest = text.trim_start_matches(|letter: char| !letter.is_alphabetic()).trim_start_matches(char::is_alphabetic);
    Some((text.strip_suffix(rest)?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_reads_what_humantime_reads_and_capitals() {
        for text in ["0", " 1 h 30m ", "1.5h2µs", "1 000 s", "2years 1month", "1D 2H 3Min 4S 5MS", "500ms500ms"] {
            assert_eq!(parse_duration(text), Ok(humantime::parse_duration(&text.to_lowercase()).unwrap()), "{text}");
        }
    }

    #[test]
    fn other_texts_are_refused() {
        let too_large = ["18446744073709551615s 1000ms", "0.5s18446744073709551615.5s", "999999999999999999d"];
        for text in ["", " ", "5", "h", "1h5", "1h m", "-1s", "1ä", "10M", "1H30M"].into_iter().chain(too_large) {
            assert!(parse_duration(text).is_err(), "{text}");
        }
    }
}
