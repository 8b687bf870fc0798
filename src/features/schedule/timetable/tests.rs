#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use proptest::prelude::*;

use super::*;

fn time(text: &str) -> SystemTime {
    let text = if text.len() > 10 { format!("{text}Z") } else { format!("{text}T00:00:00Z") };
    text.parse::<Timestamp>().unwrap().try_into().unwrap()
}

/// The next times after this one in UTC, as they are written in the zone.
fn next(times: &str, zone: &str, after: &str, count: usize) -> Vec<String> {
    let timetable = Timetable::parse(times, zone).unwrap();
    let tz = TimeZone::get(zone).unwrap();
    let mut at = time(after);
    let mut found = Vec::new();
    for _ in 0..count {
        at = timetable.next(at).unwrap();
        let local = Timestamp::try_from(at).unwrap().to_zoned_datetime(tz.clone());
        found.push(local.strftime("%Y-%m-%d %H:%M:%S %z").to_string());
    }
    found
}

/// From the manual of Vixie cron, `man 5 crontab`, and from the extensions that `croner` documents.
#[test]
fn expressions_mean_what_their_manuals_say() {
    for (times, after, expected) in [
        // Five minutes after midnight, every day.
        ("5 0 * * *", "2026-01-01T00:05:00", "2026-01-02 00:05:00"),
        // At 2:15 pm on the first of every month.
        ("15 14 1 * *", "2026-01-02", "2026-02-01 14:15:00"),
        // At 10 pm on weekdays. 2 January 2026 is a Friday.
        ("0 22 * * 1-5", "2026-01-02T22:00:00", "2026-01-05 22:00:00"),
        // 23 minutes after midnight, 2 am, 4 am and so on.
        ("23 0-23/2 * * *", "2026-01-01T00:23:00", "2026-01-01 02:23:00"),
        // At 5 after 4 every Sunday, with a name and with both numbers.
        ("5 4 * * sun", "2026-01-01", "2026-01-04 04:05:00"),
        ("5 4 * * 0", "2026-01-01", "2026-01-04 04:05:00"),
        ("5 4 * * 7", "2026-01-01", "2026-01-04 04:05:00"),
        // On the 1st and 15th of each month, and on every Friday.
        ("30 4 1,15 * 5", "2026-01-01T04:30:00", "2026-01-02 04:30:00"),
        ("30 4 1,15 * 5", "2026-01-09T04:30:00", "2026-01-15 04:30:00"),
        ("*/15 * * * *", "2026-01-01T00:15:00", "2026-01-01 00:30:00"),
        ("0 7 * * MON-fri", "2026-01-02T07:00:00", "2026-01-05 07:00:00"),
        ("0 0 29 2 *", "2026-01-01", "2028-02-29 00:00:00"),
        ("@hourly", "2026-01-01", "2026-01-01 01:00:00"),
        ("@daily", "2026-01-01", "2026-01-02 00:00:00"),
        ("@weekly", "2026-01-01", "2026-01-04 00:00:00"),
        ("@monthly", "2026-01-01", "2026-02-01 00:00:00"),
        ("@yearly", "2026-01-01", "2027-01-01 00:00:00"),
        // Extensions: the last day, the nearest weekday, the first Monday, and seconds.
        ("0 0 L * *", "2026-02-01", "2026-02-28 00:00:00"),
        ("0 0 15W * *", "2026-02-01", "2026-02-16 00:00:00"),
        ("0 9 * * mon#1", "2026-01-06", "2026-02-02 09:00:00"),
        ("*/20 * * * * *", "2026-01-01T00:00:20", "2026-01-01 00:00:40"),
    ] {
        assert_eq!(next(times, "UTC", after, 1), [format!("{expected} +0000")], "{times}");
    }
}

#[test]
fn the_forms_of_other_schedulers_are_understood() {
    for (times, same) in [
        ("5/15 * * * *", "5,20,35,50 * * * *"),
        ("0/5 * * * * ?", "*/5 * * * * *"),
        ("0 0 2/10 feb/6 *", "0 0 2,12,22 2,8 *"),
        ("0 0 * * 1/2", "0 0 * * 1,3,5"),
        ("0 0 * * 7/3", "0 0 * * 0,3,6"),
        ("0 0 * * FRI-mon,wed", "0 0 * * 0,1,3,5,6"),
        ("0 0 * * 5-0", "0 0 * * 5-7"),
        ("0 0 * * 7-2", "0 0 * * 0-2"),
        ("0 0 13 * +fri-tue/2", "0 0 13 * +0,2,5"),
        ("0 22-2 1 nov-feb *", "0 0-2,22,23 1 1,2,11,12 *"),
        ("50-10/7 23-0/2 * * *", "4,50,57 23 * * *"),
        ("TZ=Europe/Berlin 30 22-4/2 31 10 *", "TZ=Europe/Berlin 30 0-4/2,22 31 10 *"),
        ("0 0 0 1 1 * 2027/2", "0 0 0 1 1 * 2027-2199/2"),
        ("CRON_TZ=Asia/Tokyo 0 10 * * *", "0 1 * * *"),
        ("TZ=Asia/Tokyo  @daily", "0 15 * * *"),
        ("@every 1h30m", "every 90m"),
        ("every 1d", "every 24h"),
        ("@EVERY 1w 2d", "every 216h"),
    ] {
        assert_eq!(next(times, "UTC", "2026-01-01", 30), next(same, "UTC", "2026-01-01", 30), "{times}");
    }
}

#[test]
fn a_fixed_time_in_the_gap_comes_right_after_it_and_one_in_the_repeated_hour_comes_once() {
    assert_eq!(
        next("30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00", 2),
        ["2026-03-29 03:00:00 +0200", "2026-03-30 02:30:00 +0200"]
    );
    assert_eq!(
        next("30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00", 2),
        ["2026-10-25 02:30:00 +0200", "2026-10-26 02:30:00 +0100"]
    );
    assert_eq!(
        next("30 2,14 * * *", "Europe/Berlin", "2026-10-24T13:00:00", 2),
        ["2026-10-25 02:30:00 +0200", "2026-10-25 14:30:00 +0100"],
        "a list is fixed, too"
    );
    // Here the clock moves by half an hour.
    assert_eq!(next("15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00:00", 1), ["2026-10-04 02:30:00 +1100"]);
}

#[test]
fn a_single_time_is_fixed_however_it_is_written() {
    for times in ["30 2/24 * * *", "30 2-3/2 * * *", "30/60 2 * * *", "*/60 30 2 * * *", "30 2-2/1 * * *"] {
        for after in ["2026-03-28T12:00:00", "2026-10-24T12:00:00"] {
            let [found, fixed] = [times, "30 2 * * *"].map(|times| next(times, "Europe/Berlin", after, 2));
            assert_eq!(found, fixed, "{times}");
        }
    }
}

#[test]
fn intervals_run_through_both_changes_of_the_clock_without_a_hole() {
    for (zone, times) in [("Europe/Berlin", "*/15 * * * *"), ("Australia/Lord_Howe", "*/10 * * * *")] {
        let timetable = Timetable::parse(times, zone).unwrap();
        let step = if zone == "Europe/Berlin" { 15 } else { 10 };
        for day in ["2026-03-28", "2026-04-04", "2026-10-03", "2026-10-24"] {
            let mut at = time(day);
            for _ in 0..48 * 60 / step {
                let following = timetable.next(at).unwrap();
                assert_eq!(following.duration_since(at).unwrap(), Duration::from_secs(step * 60), "{zone} {day}");
                at = following;
            }
        }
    }
}

#[test]
fn a_step_of_one_runs_through_both_changes_of_the_clock() {
    for times in ["30 0-23/1 * * *", "30 1/1 * * *", "30 22-5/1 * * *", "30 1,2-5/1 * * *", "30 1-3/1,4,5 * * *"] {
        for after in ["2026-03-29", "2026-10-24T23:00:00"] {
            assert_eq!(
                next(times, "Europe/Berlin", after, 4),
                next("30 * * * *", "Europe/Berlin", after, 4),
                "{times}"
            );
        }
    }
    let fixed = next("30 2,3 1-31/1 * *", "Europe/Berlin", "2026-10-25", 2);
    assert_eq!(fixed, ["2026-10-25 02:30:00 +0200", "2026-10-25 03:30:00 +0100"], "a step of days changes nothing");
}

#[test]
fn a_schedule_that_begins_and_ends_in_the_repeated_hour_has_both_halves() {
    let timetable = Timetable::parse("0 */30 2 31 10 * 2027", "Europe/Berlin").unwrap();
    let all = ["00:00", "00:30", "01:00", "01:30"].map(|at| time(&format!("2027-10-31T{at}:00")));
    let found = std::iter::successors(timetable.next(time("2027-01-01")), |at| timetable.next(*at));
    assert_eq!(found.collect::<Vec<_>>(), all);
    assert_eq!(timetable.latest(all[0], time("2027-11-01"), 10), all);
}

#[test]
fn a_day_that_a_zone_has_skipped_is_stepped_over() {
    // Samoa crossed the date line at the end of 29 December 2011.
    assert_eq!(
        next("0 12 * * *", "Pacific/Apia", "2011-12-29T12:00:00", 2),
        ["2011-12-29 12:00:00 -1000", "2011-12-31 12:00:00 +1400"]
    );
    assert_eq!(next("0 12 30 * *", "Pacific/Apia", "2011-12-29T12:00:00", 1), ["2012-01-30 12:00:00 +1400"]);
}

#[test]
fn an_interval_counts_from_its_first_time() {
    let timetable = Timetable::parse(&interval(Duration::from_secs(5_400)).unwrap(), "UTC").unwrap();
    let (first, now) = (time("2026-01-01T00:10:07"), time("2026-01-01T05:00:00"));
    assert_eq!(timetable.next(first), Some(time("2026-01-01T01:40:07")));
    assert_eq!(timetable.latest(first, now, 2), [time("2026-01-01T03:10:07"), time("2026-01-01T04:40:07")]);
    assert_eq!(timetable.following(first, now), Some(time("2026-01-01T06:10:07")));
}

#[test]
fn what_makes_no_sense_is_refused_with_the_reason() {
    let refusal = |times: &str, zone: &str| Timetable::parse(times, zone).unwrap_err();
    for (times, reason) in [
        ("", "it is empty"),
        ("0 7 * *", "has 4 fields instead of 5"),
        ("0 25 * * *", "its hour \"25\" is not valid"),
        ("0 7 * * mon-fry", "its weekday \"mon-fry\" is not valid"),
        ("61 0 7 * * *", "its second \"61\" is not valid"),
        ("0 0 30 2 *", "\"0 0 30 2 *\" never comes"),
        ("0 0 0 1 1 * 2025", "never comes"),
        ("@reboot", "not supported"),
        ("@often", "@hourly"),
        ("@daily 5", "@hourly"),
        ("@every", "every 15m"),
        ("every 1 month", "every 15m"),
        ("CRON_TZ=UTC", "it is empty"),
        ("CRON_TZ=UTC 5/15 25 * * *", "its hour \"25\""),
        ("60/5 * * * *", "from 0 to 59"),
        ("5/0 * * * *", "its minute \"5/0\""),
        ("0 0 0 1 1 * 2030-2028", "its year"),
        ("0 0 0 1 1 * * *", "has 8 fields"),
        ("every soon", "every 15m"),
        ("every 10ms", "1 second"),
        ("every 0s", "1 second"),
    ] {
        let refusal = refusal(times, "UTC");
        assert!(refusal.to_lowercase().contains(&reason.to_lowercase()), "{times}: {refusal}");
        assert!(refusal.contains(&format!("{times:?}")) || times.starts_with("every"), "{times}: {refusal}");
    }
    assert!(refusal("0 7 * * *", "Mars/Base").contains("no time zone \"Mars/Base\""));
    assert!(interval(Duration::from_millis(1_500)).unwrap_err().contains("1.5s"));
    assert!(interval(Duration::MAX).is_err());
}

const ZONES: [&str; 6] =
    ["UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Pacific/Apia", "Asia/Kathmandu"];
const TIMES: [&str; 8] = [
    "*/5 * * * *",
    "30 2 * * *",
    "15 1,2,3 * * *",
    "0 */3 * * sun",
    "0 0 * * *",
    "0 0 L * *",
    "*/30 59 * * * *",
    "every 7m",
];

proptest! {
    /// Looking back from now finds the same times as going on from the first one.
    #[test]
    fn the_latest_times_are_those_that_came(
        zone in prop::sample::select(&ZONES[..]), times in prop::sample::select(&TIMES[..]),
        after in 1_300_000_000_u64..1_900_000_000, length in 0_u64..400_000, most in 1_u32..6,
    ) {
        let timetable = Timetable::parse(times, zone).unwrap();
        let first = timetable.next(SystemTime::UNIX_EPOCH + Duration::from_secs(after)).unwrap();
        let now = first + Duration::from_millis(length * 1_000 + 500);
        let mut came = vec![first];
        while let Some(next) = timetable.next(*came.last().unwrap()).filter(|next| *next <= now) {
            came.push(next);
        }
        let expected = came.split_off(came.len().saturating_sub(most as usize));
        prop_assert_eq!(timetable.latest(first, now, most), expected.clone());
        prop_assert_eq!(timetable.following(first, now), timetable.next(*expected.last().unwrap()));
    }
}

#[test]
fn the_search_for_a_time_that_never_comes_ends() {
    assert!(Timetable::parse("0 0 31 11 *", "UTC").is_err());
}
