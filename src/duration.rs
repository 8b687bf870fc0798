//! Reads durations such as `30s` or `1h30m`, for the macro, the CLI, the dashboard and rates.
//!
//! jiff's parser doesn't fit, because it gives a month no fixed length, and refuses `1.5d`.
//!
//! The macro can't depend on the library, and a link would not survive a checkout on Windows. So
//! `derive/src/duration/parser.rs` is a copy of `src/duration.rs`, and a test compares them.
#![deny(clippy::disallowed_methods)]

use std::time::Duration;

const MALFORMED: &str = "write a duration such as \"30s\" or \"1h30m\", in ms, s, m, h, d, w, months or years";
const OUT_OF_RANGE: &str = "this duration is too large or too precise";

/// Only for the packages of venturi. Units may be in capitals, apart from `M`, which could mean
/// minutes or months.
///
/// # Errors
/// A sentence for the person who has written the text.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let mut rest = text.trim();
    // Zero is the same in each unit.
    if rest == "0" {
        return Ok(Duration::ZERO);
    }
    let mut sum = Duration::ZERO;
    loop {
        let (number, after_number) = split_before(rest, char::is_alphabetic);
        let (unit, after_unit) = split_before(after_number, |letter| !letter.is_alphabetic());
        sum = sum.checked_add(multiple(number, length_of(unit)?)?).ok_or(OUT_OF_RANGE)?;
        rest = after_unit;
        if rest.is_empty() {
            return Ok(sum);
        }
    }
}

fn split_before(text: &str, is_next: fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(is_next).unwrap_or(text.len()))
}

fn length_of(unit: &str) -> Result<Duration, &'static str> {
    if unit == "M" {
        return Err("M is ambiguous; write m for minutes, or months");
    }
    Ok(match unit.to_lowercase().as_str() {
        "ns" | "nsec" | "nanos" => Duration::from_nanos(1),
        "us" | "µs" | "usec" => Duration::from_micros(1),
        "ms" | "msec" | "millis" => Duration::from_millis(1),
        "s" | "sec" | "secs" | "second" | "seconds" => Duration::from_secs(1),
        "m" | "min" | "mins" | "minute" | "minutes" => Duration::from_mins(1),
        "h" | "hr" | "hrs" | "hour" | "hours" => Duration::from_hours(1),
        "d" | "day" | "days" => Duration::from_hours(24),
        "w" | "wk" | "wks" | "week" | "weeks" => Duration::from_hours(7 * 24),
        // 30.44 and 365.25 days, which are the averages.
        "month" | "months" => Duration::from_secs(2_630_016),
        "y" | "yr" | "yrs" | "year" | "years" => Duration::from_secs(31_557_600),
        _ => return Err(MALFORMED),
    })
}

/// A number such as `1.5` or `1 000`, times its unit. A float would round the result.
fn multiple(number: &str, unit: Duration) -> Result<Duration, &'static str> {
    let number: String = number.split_whitespace().collect();
    let (whole, fraction) = number.split_once('.').unwrap_or((&number, "0"));
    let has_only_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    if !has_only_digits(whole) || !has_only_digits(fraction) {
        return Err(MALFORMED);
    }
    let exactly = || {
        let scale = 10_u128.checked_pow(fraction.len().try_into().ok()?)?;
        let scaled = format!("{whole}{fraction}").parse::<u128>().ok()?.checked_mul(unit.as_nanos())?;
        let nanoseconds = scaled / scale;
        let fits = scaled.is_multiple_of(scale) && nanoseconds <= Duration::MAX.as_nanos();
        fits.then(|| Duration::from_nanos_u128(nanoseconds))
    };
    exactly().ok_or(OUT_OF_RANGE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_are_added_in_any_order_and_case() {
        for (text, expected) in [
            ("0", Duration::ZERO),
            (" 1 h 30m ", Duration::from_mins(90)),
            ("30m1h", Duration::from_mins(90)),
            ("1.5h2µs3ns", Duration::new(5_400, 2_003)),
            ("1.5d", Duration::from_hours(36)),
            ("0.05w", Duration::from_mins(504)),
            ("1 000 s", Duration::from_secs(1_000)),
            ("2years 1month", Duration::from_secs(65_745_216)),
            ("1D 2H 3Min 4S 5MS", Duration::from_millis(93_784_005)),
            ("500ms500ms", Duration::from_secs(1)),
            ("18446744073709551615.999999999s", Duration::MAX),
        ] {
            assert_eq!(parse_duration(text), Ok(expected), "{text}");
        }
    }

    #[test]
    fn other_texts_are_refused_with_their_cause() {
        for text in ["", " ", "5", "h", "1h5", "1h m", "-1s", "+1s", "1ä", ".5s", "1.s", "1.2.3s", "1,5s", "1e3s"] {
            assert_eq!(parse_duration(text).unwrap_err(), MALFORMED, "{text}");
        }
        for text in ["10M", "1H30M"] {
            assert!(parse_duration(text).unwrap_err().starts_with("M is ambiguous"), "{text}");
        }
        let (huge, tiny) = (format!("{}s", "9".repeat(50)), format!("0.{}1s", "0".repeat(50)));
        for text in ["18446744073709551615s 1000ms", "999999999999999999d", "0.5ns", &huge, &tiny] {
            assert_eq!(parse_duration(text).unwrap_err(), OUT_OF_RANGE, "{text}");
        }
    }
}
