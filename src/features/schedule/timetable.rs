//! The times of a schedule.
//!
//! They are stored as text: a cron expression with a zone, or `every 15m`. Without the feature `schedules`, no text is
//! understood, and workers store no jobs of schedules.
#![cfg_attr(not(feature = "schedules"), allow(dead_code, reason = "only schedules have times"))]

use std::time::SystemTime;

/// Says if this program understands schedules.
pub(crate) const IS_KNOWN: bool = cfg!(feature = "schedules");

/// The most times that are made up for at once.
pub(crate) const MOST: u32 = 1_000;

#[cfg(feature = "schedules")]
pub(crate) use known::{Timetable, interval, portable};

#[cfg(not(feature = "schedules"))]
pub(crate) use unknown::Timetable;

#[cfg(feature = "schedules")]
mod known {
    use std::time::Duration;

    use croner::parser::{CronParser, FixedTimeRule};
    use croner::{Cron, CronError, Direction};
    use jiff::tz::{TimeZone, TimeZoneDatabase};
    use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp, ZonedDateTime};

    use super::*;
    use crate::features::schedule::expression::{self, Field};

    /// Begins the text of an interval.
    const EVERY: &str = "every ";

    const EXAMPLE: &str = "write minute, hour, day, month and weekday, like \"0 7 * * mon-fri\"";

    const SHORTEST: SignedDuration = SignedDuration::from_secs(1);
    const LONGEST: SignedDuration = SignedDuration::from_hours(366 * 24);

    /// An expression that has no time after this one will never have one. It is the beginning of 2026, in seconds since 1970.
    const NO_LATER: Duration = Duration::from_secs(1_767_225_600);

    #[derive(Clone, Debug)]
    pub(crate) enum Timetable {
        /// Boxed, because it is much larger than an interval.
        Cron(Box<Cron>, TimeZone),
        Every(Duration),
    }

    /// The text of an interval.
    pub(crate) fn interval(period: Duration) -> Result<String, String> {
        let length = SignedDuration::try_from(period).unwrap_or(SignedDuration::MAX);
        if length.subsec_nanos() != 0 || !(SHORTEST..=LONGEST).contains(&length) {
            return Err(format!("the interval is {period:?}; give whole seconds, from 1 second to 366 days"));
        }
        Ok(format!("{EVERY}{length:#}"))
    }

    /// The same times, as workers of all releases read them. The text has no zone.
    pub(crate) fn portable(times: &str) -> String {
        if times.strip_prefix(EVERY).is_some_and(|period| period.parse::<SignedDuration>().is_ok()) {
            return times.to_owned();
        }
        let every = expression::period(times).and_then(length).and_then(|length| interval(length).ok());
        every.unwrap_or_else(|| expression::portable(times))
    }

    fn length(period: &str) -> Option<Duration> {
        let with_days = |_| period.parse::<Span>()?.to_duration(SpanRelativeTo::days_are_24_hours());
        period.parse::<SignedDuration>().or_else(with_days).ok()?.try_into().ok()
    }

    /// Bytes of an expression. One that lists each value of each field has less.
    const MAX_TIMES: usize = 2_000;

    impl Timetable {
        /// The error says what is wrong with the texts, and quotes them.
        pub(crate) fn parse(times: &str, zone: &str) -> Result<Self, String> {
            if times.len() > MAX_TIMES {
                return Err(format!("its times have {} bytes, but the limit is {MAX_TIMES}", times.len()));
            }
            let (own_zone, rest) = expression::split_zone(times);
            let zone = own_zone.unwrap_or(zone);
            // With its default features, jiff reads the system's zones, of which some are missing.
            let zone = TimeZoneDatabase::bundled().get(zone).map_err(|_| {
                format!("there is no time zone {}; give a name such as Europe/Berlin or UTC", crate::text::quoted(zone))
            })?;
            if let Some(period) = expression::period(rest) {
                let length = length(period).ok_or_else(|| {
                    format!("{times:?} is no interval; write one like \"every 15m\", in s, m, h, d or w")
                })?;
                return interval(length).map(|_| Self::Every(length));
            }
            let read = |rule| {
                let parser = CronParser::builder().fixed_time_rule(rule).build();
                parser.parse(&expression::portable(rest)).map_err(|error| {
                    format!("the cron expression {times:?} is not valid: {}; {EXAMPLE}", problem(&parser, rest, &error))
                })
            };
            let cron = match read(FixedTimeRule::NoWildcard)? {
                // A step may have only one value, as in `2/24`.
                cron if has_one_time_of_day(&cron) => read(FixedTimeRule::All)?,
                // `NoWildcard` takes `0-23/1` for a list of fixed times.
                _ if expression::has_step_in_time(rest) => read(FixedTimeRule::SingleValue)?,
                cron => cron,
            };
            let this = Self::Cron(Box::new(cron), zone);
            match this.next(SystemTime::UNIX_EPOCH + NO_LATER) {
                Some(_) => Ok(this),
                None => Err(format!("{times:?} never comes; check its day, month and year")),
            }
        }

        pub(crate) fn is_same_interval(&self, other: &Self) -> bool {
            matches!((self, other), (Self::Every(own), Self::Every(other)) if own == other)
        }

        /// As RFC 3339, with the offset of the zone. An interval has no zone.
        pub(crate) fn local_time(&self, at: SystemTime) -> Option<String> {
            let Self::Cron(_, zone) = self else { return None };
            let at = Timestamp::try_from(at).ok()?;
            Some(format!("{:.0}", at.display_with_offset(zone.to_offset(at))))
        }

        /// The first time after this one.
        pub(crate) fn next(&self, after: SystemTime) -> Option<SystemTime> {
            match self {
                Self::Every(period) => after.checked_add(*period),
                Self::Cron(cron, zone) => {
                    search(cron, zone, after, Direction::Forward).next().filter(|found| *found > after)
                }
            }
        }

        /// The first time after `now`. `first` is an earlier time.
        pub(crate) fn following(&self, first: SystemTime, now: SystemTime) -> Option<SystemTime> {
            match self {
                Self::Every(_) => self.next(self.latest(first, now, 1).last().copied()?),
                Self::Cron(..) => self.next(now),
            }
        }

        /// The latest `most` of the times from `first` to `now`, oldest first. `first` is one of the times.
        pub(crate) fn latest(&self, first: SystemTime, now: SystemTime, most: u32) -> Vec<SystemTime> {
            let most = usize::try_from(most).unwrap_or(usize::MAX);
            let Ok(passed) = now.duration_since(first) else { return Vec::new() };
            let mut times: Vec<SystemTime> = match self {
                Self::Every(period) => {
                    let count = passed.as_secs() / period.as_secs().max(1);
                    let nth = |nth: u64| first + Duration::from_secs(nth * period.as_secs());
                    (0..=count).rev().take(most).map(nth).collect()
                }
                Self::Cron(cron, zone) => {
                    // The search is exclusive, and goes by whole seconds.
                    let behind = now.checked_add(Duration::from_secs(1));
                    let before = behind.into_iter().flat_map(|behind| search(cron, zone, behind, Direction::Backward));
                    before.skip_while(|found| *found > now).take_while(|found| *found >= first).take(most).collect()
                }
            };
            times.reverse();
            // Whatever the search says, the time that has come counts.
            if times.is_empty() && most > 0 { vec![first] } else { times }
        }
    }

    fn has_one_time_of_day(Cron { pattern, .. }: &Cron) -> bool {
        [&pattern.seconds, &pattern.minutes, &pattern.hours].iter().all(|field| field.values().len() == 1)
    }

    /// The times after or before `from`, the nearest first.
    fn search(
        cron: &Cron,
        zone: &TimeZone,
        from: SystemTime,
        direction: Direction,
    ) -> impl Iterator<Item = SystemTime> {
        let find = move |from: &ZonedDateTime, inclusive| match direction {
            Direction::Forward => cron.find_next_occurrence(from, inclusive).ok(),
            Direction::Backward => cron.find_previous_occurrence(from, inclusive).ok(),
        };
        // croner gives up in a repeated hour if its half has no more times. The other half begins where the clocks change.
        let step = move |from: &ZonedDateTime| {
            find(from, false).or_else(|| find(&past_change(zone, from.timestamp(), direction)?, true))
        };
        let mut last = zoned(from, zone);
        std::iter::from_fn(move || {
            last = last.as_ref().and_then(step);
            last.clone()
        })
        .filter(|found| !is_of_skipped_day(cron, found))
        .filter_map(|found| SystemTime::try_from(found.timestamp()).ok())
    }

    /// The first second on the other side of the nearest change of the clocks.
    fn past_change(zone: &TimeZone, from: Timestamp, direction: Direction) -> Option<ZonedDateTime> {
        let second = SignedDuration::from_secs(1);
        let time = match direction {
            Direction::Forward => zone.following(from).next()?.timestamp(),
            Direction::Backward => {
                zone.preceding(from.checked_add(second).ok()?).next()?.timestamp().checked_sub(second).ok()?
            }
        };
        Some(time.to_zoned_datetime(zone.clone()))
    }

    /// True for a time that would have been on a day that the zone has left out, as Samoa did when it crossed the date line.
    /// The search brings such a time right after the gap, which is meant for an hour or less.
    fn is_of_skipped_day(cron: &Cron, found: &ZonedDateTime) -> bool {
        let before = found.checked_sub(SignedDuration::from_secs(1));
        let gap = before.map_or(0, |before| found.offset().seconds() - before.offset().seconds());
        gap >= 86_400 && !cron.is_time_matching(found).unwrap_or(true)
    }

    fn zoned(time: SystemTime, zone: &TimeZone) -> Option<ZonedDateTime> {
        Some(Timestamp::try_from(time).ok()?.to_zoned_datetime(zone.clone()))
    }

    /// Names the field that is wrong, by reading each of them alone.
    fn problem(parser: &CronParser, times: &str, error: &CronError) -> String {
        if times.starts_with('@') {
            return "this name is not supported, only @hourly, @daily, @weekly, @monthly, @yearly and @every"
                .to_owned();
        }
        let (fields, count) = (expression::fields(times), times.split_whitespace().count());
        if fields.len() != count {
            return format!("it has {count} fields instead of 5");
        }
        let alone = fields.iter().find_map(|(field, text)| {
            let alone: Vec<&str> = fields.iter().map(|(other, _)| if other == field { text } else { "*" }).collect();
            let error = parser.parse(&expression::portable(&alone.join(" "))).err()?;
            let Field { name, min, max, .. } = field;
            let mut values = text.split(',').filter_map(|item| item.split('/').next()).flat_map(|it| it.split('-'));
            let is_outside = values.any(|it| it.parse::<u64>().is_ok() && field.value(it).is_none());
            let why = if is_outside { &format!("its values go from {min} to {max}") } else { reason(&error) };
            Some(format!("its {name} {text:?} is not valid: {why}"))
        });
        alone.unwrap_or_else(|| reason(error).to_owned())
    }

    fn reason(error: &CronError) -> &str {
        let what = match error {
            CronError::EmptyPattern => "it is empty",
            CronError::InvalidPattern(what) | CronError::IllegalCharacters(what) | CronError::ComponentError(what) => {
                what
            }
            _ => "it has no valid time",
        };
        what.trim_end_matches('.')
    }
}

#[cfg(not(feature = "schedules"))]
mod unknown {
    use super::SystemTime;

    #[derive(Clone, Debug)]
    pub(crate) enum Timetable {}

    impl Timetable {
        pub(crate) fn parse(_: &str, _: &str) -> Result<Self, String> {
            Err("this program was built without the feature `schedules`".to_owned())
        }

        pub(crate) fn is_same_interval(&self, _: &Self) -> bool {
            match *self {}
        }

        pub(crate) fn local_time(&self, _: SystemTime) -> Option<String> {
            match *self {}
        }

        pub(crate) fn next(&self, _: SystemTime) -> Option<SystemTime> {
            match *self {}
        }

        pub(crate) fn following(&self, _: SystemTime, _: SystemTime) -> Option<SystemTime> {
            match *self {}
        }

        pub(crate) fn latest(&self, _: SystemTime, _: SystemTime, _: u32) -> Vec<SystemTime> {
            match *self {}
        }
    }
}

#[cfg(all(test, feature = "schedules"))]
mod tests;
