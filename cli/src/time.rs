//! Reads the instants and durations of arguments.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::SignedDuration;
use jiff::civil::{self, Time};
use jiff::fmt::temporal::Pieces;
use venturi::internal::parse_duration;

const FORMS: &str = "write it as 2030-01-31T12:00:00Z, as \"2030-01-31 14:00+02\" or as 2030-01-31";

/// Reads RFC 3339, and what psql and `date` print. A time without an offset is in UTC.
pub(crate) fn instant(text: &str) -> Result<SystemTime, String> {
    let text = text.trim();
    let text = text.strip_suffix(" UTC").unwrap_or(text).replace(" +", "+").replace(" -", "-");
    let pieces = Pieces::parse(&text).map_err(|error| format!("{error}; {FORMS}"))?;
    let offset = match (pieces.to_numeric_offset(), pieces.time_zone_annotation()) {
        (None, Some(_)) => return Err(format!("the name of a zone needs an offset; {FORMS}")),
        (offset, _) => SignedDuration::from_secs(offset.map_or(0, |it| it.seconds().into())),
    };
    // A `Timestamp` would not hold the last day of the year 9999.
    let local = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
    let since = local.duration_since(civil::date(1970, 1, 1).into()) - offset;
    let at = if since.is_negative() { SystemTime::checked_sub } else { SystemTime::checked_add };
    at(&UNIX_EPOCH, since.unsigned_abs()).ok_or_else(|| "it is too far away".to_owned())
}

/// Refuses intervals that would keep the server busy.
pub(crate) fn pause(text: &str) -> Result<Duration, String> {
    let pause = parse_duration(text)?;
    if pause < Duration::from_millis(100) { Err("at least 100ms".to_owned()) } else { Ok(pause) }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            assert_eq!(instant(text), Ok(noon + Duration::from_millis(later)), "{text}");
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
            assert!(instant(text).unwrap_err().ends_with(FORMS), "{text}");
        }
    }

    #[test]
    fn instants_of_the_years_0_to_9999_are_read() {
        let before = |text| UNIX_EPOCH.duration_since(instant(text).unwrap()).unwrap().as_secs();
        assert_eq!(before("1969-12-31 23:59:59"), 1);
        assert_eq!(before("1600-02-29T00:00:00Z"), 11_670_998_400);
        assert_eq!(before("0000-01-01T00:00:00Z"), 62_167_219_200);
        assert_eq!(instant("9999-12-31T23:59:59Z"), Ok(UNIX_EPOCH + Duration::from_secs(253_402_300_799)));
    }
}
