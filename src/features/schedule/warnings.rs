//! Finds valid expressions that probably mean something else, and says how they are read.
//!
//! New schedules with such an expression are refused. Stored ones go on, and are reported.

use super::expression::{DAY, Field, WEEKDAY, YEAR, fields, portable, split_zone};

/// Each warning also says how to write the expression so that it has none.
pub(crate) fn warnings(times: &str, zone: &str) -> Vec<String> {
    let (own_zone, times) = split_zone(times);
    let (written, times) = (fields(times), portable(times));
    let fields = fields(&times);
    let text = |wanted: Field| fields.iter().find(|(field, _)| **field == wanted).map_or("*", |(_, text)| text);
    // Quartz and the crate `cron` have more than five fields, and other rules.
    let has_seconds = fields.len() > 5;
    // As written, because a range over the weekend is spelled out with a 0.
    let weekdays = written.iter().find(|(field, _)| has_seconds && **field == WEEKDAY);
    let steps = written.iter().flat_map(|(field, text)| text.split(',').filter_map(|item| long_step(field, item)));
    steps
        .chain(weekdays.and_then(|(_, text)| weekday_number(text)))
        .chain(day_or_weekday(text(DAY), text(WEEKDAY), has_seconds))
        .chain(odd_zone(own_zone, zone))
        .collect()
}

/// `*/90` and `*/45` look like intervals. But a step starts again in each hour.
fn long_step(field: &Field, item: &str) -> Option<String> {
    let (range, step) = item.split_once('/').filter(|_| *field != YEAR)?;
    let step: u16 = step.parse().ok()?;
    let (first, longest) = match range.split_once('-') {
        // `5/45` is stored as `5-59/45`.
        Some((first, last)) if field.value(last) == Some(field.max) => (field.value(first)?, field.count() / 2),
        Some((first, _)) => (field.value(first)?, field.count()),
        None => (field.value(range).unwrap_or(field.min), field.count() / 2),
    };
    (step > longest && step != field.count()).then(|| {
        let values: Vec<String> = (first..=field.max).step_by(step.into()).map(|it| field.word(it)).collect();
        format!(
            "its {} {item:?} is read as {:?}, because a step starts again after {}; write that, or an interval like \
             \"every 90m\"",
            field.name,
            values.join(","),
            field.word(field.max)
        )
    })
}

/// Quartz and the crate `cron` count from Sunday as 1. They have no 0, and agree on `1-7`.
fn weekday_number(weekday: &str) -> Option<String> {
    let items = weekday.trim_start_matches('+').split(',');
    let ranges = items.filter_map(|item| item.split(['/', '#', 'L', 'l']).next());
    let numbers: Vec<u16> = ranges.flat_map(|range| range.split('-')).filter_map(|it| it.parse().ok()).collect();
    let number = numbers.iter().find(|it| (1..=7).contains(*it))?;
    let (here, quartz) = (WEEKDAY.word(number % 7), WEEKDAY.word(number - 1));
    (!numbers.contains(&0) && weekday != "1-7").then(|| {
        format!(
            "in its weekday {weekday:?}, {number} is read as {here}, but Quartz means {quartz}, and so does the crate \
             `cron`; write names instead"
        )
    })
}

/// Classic cron wants both to match if one of them begins with a star, and the crate `cron` always.
fn day_or_weekday(day: &str, weekday: &str, has_seconds: bool) -> Option<String> {
    let is_any = |text: &&str| matches!(text.split(',').next(), Some("*" | "?"));
    if weekday.starts_with('+') || [day, weekday].iter().any(is_any) {
        return None;
    }
    let (other, for_either) = if has_seconds {
        ("the crate `cron`", "five fields")
    } else if day.starts_with('*') || weekday.starts_with('*') {
        ("classic cron", "a range instead of the star")
    } else {
        return None;
    };
    Some(format!(
        "it is read as day {day:?} or weekday {weekday:?}, but {other} wants both; write \"+{weekday}\" for both, or \
         {for_either} for either"
    ))
}

fn odd_zone(own: Option<&str>, stored: &str) -> Option<String> {
    if own.unwrap_or(stored).eq_ignore_ascii_case("Etc/Unknown") {
        return Some("its zone \"Etc/Unknown\" is read as UTC; give a name such as Europe/Berlin or UTC".to_owned());
    }
    let own = own.filter(|own| conflicts(own, stored))?;
    Some(format!("it is read in the zone {own:?} of its expression, not in {stored:?}; give only one of them"))
}

/// UTC is the default, so it yields to the zone of an expression.
pub(super) fn conflicts(own: &str, zone: &str) -> bool {
    ![own, "UTC"].iter().any(|it| it.eq_ignore_ascii_case(zone))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_says_how_the_expression_is_read() {
        for (times, zone, reading) in [
            ("*/120 * * * *", "UTC", "minute \"*/120\" is read as \"0\""),
            ("0/45 * * * *", "UTC", "read as \"0,45\""),
            ("5/45 * * * *", "UTC", "read as \"5,50\""),
            ("5-59/45 * * * *", "UTC", "read as \"5,50\""),
            ("5/90 * * * *", "UTC", "read as \"5\""),
            ("0 */48 * * *", "UTC", "hour \"*/48\" is read as \"0\""),
            ("0 0 9 ? * 2-6 *", "UTC", "2 is read as tue, but Quartz means mon"),
            ("0 0 9 * * 2-6", "UTC", "2 is read as tue"),
            ("0 0 9 1-7 * +2", "UTC", "2 is read as tue"),
            ("0 0 9 1-7 * mon", "UTC", "the crate `cron` wants both"),
            ("0 0 9 ? * 6#3", "UTC", "6 is read as sat"),
            ("0 0 9 ? * 6-2", "UTC", "6 is read as sat"),
            ("0 0 9 ? * 7L", "UTC", "7 is read as sun"),
            ("0 0 */2 * 1", "UTC", "day \"*/2\" or weekday \"1\""),
            ("0 0 1-7 * */7", "UTC", "\"+*/7\" for both"),
            ("@daily", "etc/unknown", "read as UTC"),
            ("CRON_TZ=Asia/Tokyo @daily", "Europe/Berlin", "in the zone \"Asia/Tokyo\""),
        ] {
            let said = warnings(times, zone);
            assert!(matches!(&said[..], [only] if only.contains(reading)), "{times}: {said:?}");
        }
    }

    #[test]
    fn a_clear_expression_has_no_warning() {
        for times in [
            "*/60 */24 */2 */6 *",
            "5/15 9 ? * 1-5",
            "0 0 9 * * mon-fri",
            "0 0 9 * * 0-4",
            "0 0 9 * * 1-7",
            "0 0 9 ? * fri#3 *",
            "0 0 9 ? * fri-mon",
            "0 0 */2 * +1",
            "0 0 1-31/2 * 1",
            "TZ=Asia/Tokyo @daily",
            "every 90m",
        ] {
            assert_eq!(warnings(times, "UTC"), [""; 0], "{times}");
        }
    }
}
