//! Exact instants and durations as text, for the dashboard and the CLI. It is not public API.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::SignedDuration;
use jiff::civil::{self, DateTime, Time};
use jiff::fmt::friendly::SpanPrinter;
use jiff::fmt::temporal::Pieces;

const FORMS: &str = "write it as 2030-01-31T12:00:00Z, as \"2030-01-31 14:00+02\" or as 2030-01-31";

/// Instants are counted from it, because a `Timestamp` would not hold the last day of 9999.
const EPOCH: DateTime = civil::datetime(1970, 1, 1, 0, 0, 0, 0);

/// All units of a duration, such as `2days 3h 500ms`.
#[must_use]
pub fn format_duration(time: Duration) -> String {
    const DAY: u64 = 86_400;
    // The largest unit of jiff's printer is the hour.
    let rest = Duration::new(time.as_secs() % DAY, time.subsec_nanos());
    let hours = SpanPrinter::new().unsigned_duration_to_string(&rest);
    let days = match time.as_secs() / DAY {
        0 => return hours,
        1 => "1day".to_owned(),
        days => format!("{days}days"),
    };
    if rest.is_zero() { days } else { format!("{days} {hours}") }
}

/// RFC 3339 in UTC, with so many decimals of a second. A row that was edited by hand may have any
/// year, and gives `None` unless it is between 1970 and 9999.
#[must_use]
pub fn format_instant(at: SystemTime, decimals: usize) -> Option<String> {
    let in_utc = EPOCH.checked_add(at.duration_since(UNIX_EPOCH).ok()?).ok()?;
    Some(format!("{in_utc:.decimals$}Z"))
}

/// Reads RFC 3339, and what psql and `date` print. A time without an offset is in UTC.
///
/// # Errors
/// A sentence for the person who has written the text.
pub fn parse_instant(text: &str) -> Result<SystemTime, String> {
    let text = text.trim();
    let text = text.strip_suffix(" UTC").unwrap_or(text).replace(" +", "+").replace(" -", "-");
    let pieces = Pieces::parse(&text).map_err(|error| format!("{error}; {FORMS}"))?;
    let offset = match (pieces.to_numeric_offset(), pieces.time_zone_annotation()) {
        (None, Some(_)) => return Err(format!("the name of a zone needs an offset; {FORMS}")),
        (offset, _) => SignedDuration::from_secs(offset.map_or(0, |it| it.seconds().into())),
    };
    let local = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
    let since = local.duration_since(EPOCH) - offset;
    let at = if since.is_negative() { SystemTime::checked_sub } else { SystemTime::checked_add };
    at(&UNIX_EPOCH, since.unsigned_abs()).ok_or_else(|| "it is too far away".to_owned())
}

#[cfg(test)]
mod tests {
    use venturi::internal::parse_duration;

    use super::*;

    #[test]
    fn a_written_duration_is_read_back_exactly() {
        for text in ["0s", "100ms", "1h 30m", "1day", "2days 5s", "400days 23h 59m 59s 1ms 2µs 3ns"] {
            assert_eq!(format_duration(parse_duration(text).unwrap()), text);
        }
        assert_eq!(parse_duration(&format_duration(Duration::MAX)), Ok(Duration::MAX));
    }

    #[test]
    fn instants_of_the_years_1970_to_9999_are_written() {
        let written = |text, decimals| format_instant(parse_instant(text).unwrap(), decimals);
        assert_eq!(written("1970-01-01", 0).unwrap(), "1970-01-01T00:00:00Z");
        assert_eq!(written("2030-01-31 14:00+02", 3).unwrap(), "2030-01-31T12:00:00.000Z");
        assert_eq!(written("9999-12-31 23:59:59.9999", 0).unwrap(), "9999-12-31T23:59:59Z");
        assert_eq!(written("9999-12-31 23:59:59.9999", 3).unwrap(), "9999-12-31T23:59:59.999Z");
        assert_eq!([written("1969-12-31 23:59:59", 0), written("9999-12-31 23:00-01", 0)], [None, None]);
    }

    #[test]
    fn instants_are_read_with_their_offsets() {
        let noon = UNIX_EPOCH + Duration::from_secs(1_896_091_200);
        for (text, later) in [
            ("2030-01-31T12:00:00Z", 0),
            ("2030-01-31 12:00:00", 0),
            ("2030-01-31 12:00:00 UTC", 0),
            ("2030-01-31 12:00:00+00\r\n", 0),
            ("2030-01-31T14:00:00.123+02:00", 123),
            ("2030-01-31 07:00-05", 0),
            ("2030-01-31 17:30:00 +0530", 0),
            ("2030-01-31T13:00+01:00[Europe/Berlin]", 0),
            ("2030-02-01", 43_200_000),
        ] {
            assert_eq!(parse_instant(text), Ok(noon + Duration::from_millis(later)), "{text}");
        }
        for text in [
            "1900-02-29T00:00:00Z",
            "1969",
            "",
            "12:00",
            "ä",
            "2030-01-31 12:00 CET",
            "2030-01-31T12:00[Europe/Berlin]",
        ] {
            assert!(parse_instant(text).unwrap_err().ends_with(FORMS), "{text}");
        }
    }

    #[test]
    fn instants_of_the_years_0_to_9999_are_read() {
        let before = |text| UNIX_EPOCH.duration_since(parse_instant(text).unwrap()).unwrap().as_secs();
        assert_eq!(before("1969-12-31 23:59:59"), 1);
        assert_eq!(before("1600-02-29T00:00:00Z"), 11_670_998_400);
        assert_eq!(before("0000-01-01T00:00:00Z"), 62_167_219_200);
        assert_eq!(parse_instant("9999-12-31T23:59:59Z"), Ok(UNIX_EPOCH + Duration::from_secs(253_402_300_799)));
    }
}
