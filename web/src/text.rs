//! Times, ages and numbers as people read them.

use std::time::{Duration, SystemTime};

use maud::{Html, html};

use crate::time_text::{format_duration, format_instant};

/// A time such as `3m ago`. Its tooltip and the switch "Exact times" show it in UTC.
#[expect(clippy::disallowed_methods, reason = "only the wording depends on it, and the exact time is the server's")]
pub(crate) fn when(at: SystemTime) -> Html {
    let Some(exact) = format_instant(at, 0) else { return html! { "out of range" } };
    let readable = exact.replace('T', " ").replace('Z', " UTC");
    html! {
        time datetime=(exact) title=(readable) {
            span.relative { (relative(at, SystemTime::now())) }
            span.exact { (readable) }
        }
    }
}

fn relative(at: SystemTime, now: SystemTime) -> String {
    let seconds = at.duration_since(now).unwrap_or_else(|past| past.duration()).as_secs();
    // Seconds would change the page at each refresh.
    let distance = age(Duration::from_secs(if seconds < 60 { seconds } else { seconds - seconds % 60 }));
    match seconds {
        0 => "now".to_owned(),
        _ if at > now => format!("in {distance}"),
        _ => format!("{distance} ago"),
    }
}

pub(crate) fn when_known(at: Option<SystemTime>) -> Html {
    at.map_or_else(none, when)
}

/// The largest two units of a duration, such as `3m 4s`.
pub(crate) fn age(time: Duration) -> String {
    let whole = format_duration(Duration::from_secs(time.as_secs()));
    whole.split(' ').take(2).collect::<Vec<_>>().join(" ")
}

/// As [`age`]. The age of the oldest job of a sample gets a `+`.
pub(crate) fn age_at_least(time: Duration, is_sampled: bool) -> String {
    age(time) + if is_sampled { "+" } else { "" }
}

/// A time in its two largest units, or more exactly if it is short. The CLI shows run times in the same way.
#[must_use]
pub fn length(time: Duration) -> String {
    match time.as_millis() {
        0 => "<1ms".to_owned(),
        milliseconds @ 1..1_000 => format!("{milliseconds}ms"),
        1_000..10_000 => format!("{:.1}s", time.as_secs_f64()),
        _ => age(time),
    }
}

/// The first letters of a text, as many as fit into a line.
pub(crate) fn short(text: &str) -> String {
    const LONGEST: usize = 120;
    cut(text, LONGEST)
}

pub(crate) fn cut(text: &str, longest: usize) -> String {
    text.chars().take(longest).chain(text.chars().nth(longest).map(|_| '…')).collect()
}

pub(crate) fn none() -> Html {
    html! { span.none { "–" } }
}

/// A number with separators, such as `12,345`.
pub(crate) fn number(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (nth, digit) in digits.chars().enumerate() {
        if nth > 0 && (digits.len() - nth).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A number at which counting stopped is at least this.
pub(crate) fn count(jobs: u64, most: u64) -> String {
    at_least(jobs, jobs < most)
}

/// A number that may be too low gets a `+`.
pub(crate) fn at_least(jobs: u64, is_exact: bool) -> String {
    number(jobs) + if is_exact { "" } else { "+" }
}

/// Such as `1 lane` or `2 lanes`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", number(count), if count == 1 { "" } else { "s" })
}

/// JSON with line breaks. Each value stays as it is written, because a parser might round a number.
pub(crate) fn pretty(json: &str) -> String {
    /// Deeper levels are not indented further.
    const DEEPEST: usize = 20;
    let mut text = String::with_capacity(json.len() * 2);
    let (mut depth, mut in_string, mut escaped, mut opened) = (0_usize, false, false, false);
    let line = |text: &mut String, depth: usize| {
        text.push('\n');
        text.extend(std::iter::repeat_n("  ", depth.min(DEEPEST)));
    };
    for letter in json.chars() {
        if in_string {
            in_string = escaped || letter != '"';
            escaped = !escaped && letter == '\\';
            text.push(letter);
            continue;
        }
        if letter.is_ascii_whitespace() {
            continue;
        }
        let closes = matches!(letter, '}' | ']');
        depth = depth.saturating_sub(usize::from(closes));
        if closes != opened {
            line(&mut text, depth);
        }
        opened = matches!(letter, '{' | '[');
        depth += usize::from(opened);
        in_string = letter == '"';
        text.push(letter);
        match letter {
            ',' => line(&mut text, depth),
            ':' => text.push(' '),
            _ => {}
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;

    /// The first second after the year 9999.
    const TOO_LATE: u64 = 253_402_300_800;

    #[test]
    fn numbers_and_times_are_easy_to_read() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(number), ["0", "999", "1,000", "1,234,567"]);
        assert_eq!(age(Duration::from_millis(93_784_500)), "1day 2h");
        let lengths = [0, 999, 1_250, 61_000].map(|it| length(Duration::from_millis(it)));
        assert_eq!(lengths, ["<1ms", "999ms", "1.2s", "1m 1s"]);
        assert_eq!(when(UNIX_EPOCH + Duration::from_secs(TOO_LATE)).into_string(), "out of range");
        assert!(when(UNIX_EPOCH).into_string().contains("1970-01-01 00:00:00 UTC"));
    }

    #[test]
    fn a_relative_time_has_seconds_only_within_a_minute() {
        let at = |seconds| UNIX_EPOCH + Duration::from_secs(seconds);
        let times = [0, 9_950, 10_000, 10_190].map(|seconds| relative(at(seconds), at(10_000)));
        assert_eq!(times, ["2h 46m ago", "50s ago", "now", "in 3m"]);
    }

    #[test]
    fn json_is_indented_and_its_values_stay_as_they_are() {
        let json = r#"{"a":[1,{}],"b":"{\"x\": [,]}" , "c":123456789012345678901.50}"#;
        let lines = [
            "{",
            "  \"a\": [",
            "    1,",
            "    {}",
            "  ],",
            r#"  "b": "{\"x\": [,]}","#,
            "  \"c\": 123456789012345678901.50",
            "}",
        ];
        assert_eq!(pretty(json), lines.join("\n"));
        assert_eq!([pretty("null"), pretty("[]"), pretty("]}{")], ["null", "[]", "\n]\n}{"]);
        assert!(pretty(&"[".repeat(10_000)).len() < 1_000_000);
    }
}
