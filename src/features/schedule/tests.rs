use serde::{Deserialize, Serialize};

use super::*;

#[derive(Serialize, Deserialize)]
struct Report;

impl Task for Report {
    const KIND: &'static str = "report";
    type Carry = ();
}

fn builder(name: &str) -> Result<ScheduleBuilder, Error> {
    Schedule::cron(name, "0 7 * * *")
}

#[test]
fn a_mistake_is_an_error_that_names_the_schedule() {
    let refusal = |result: Result<ScheduleBuilder, Error>| {
        let error = result.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Config);
        error.to_string()
    };
    for (result, parts) in [
        (builder(""), ["\"\"", "name is empty"]),
        (builder(&"x".repeat(101)), ["xxx", "more than 100 bytes"]),
        (builder("a\nb"), ["a\\nb", "control character"]),
        (Schedule::cron("nightly", "0 0 30 2 *"), ["\"nightly\"", "\"0 0 30 2 *\" never comes"]),
        (builder("daily").unwrap().zone("Mars/Base"), ["\"daily\"", "\"Mars/Base\""]),
        (Schedule::every("often", Duration::ZERO), ["\"often\"", "whole seconds"]),
    ] {
        let text = refusal(result);
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }
}

#[test]
fn a_job_of_a_schedule_has_no_time_and_no_once_key_of_its_own() {
    let problem = |submit: Submit<'static, Report>| builder("daily").unwrap().of(submit).job.unwrap_err().1;
    assert!(problem(Submit::new(Report).delay(Duration::from_secs(1))).contains("time of its own"));
    assert!(problem(Submit::new(Report).due_at(SystemTime::UNIX_EPOCH)).contains("time of its own"));
    assert!(problem(Submit::new(Report).once("key", Duration::from_secs(1))).contains("once key"));
    let urgent = builder("daily").unwrap().of(Submit::new(Report).priority(Priority::High).dedup_key("x"));
    assert_eq!(urgent.job.unwrap().priority, Priority::High);
}

#[test]
fn what_happens_to_missed_times_is_stored_as_a_word() {
    for missed in [Missed::Once, Missed::Skip, Missed::Each(4)] {
        assert_eq!(missed.to_string().parse(), Ok(missed));
    }
    assert!("each".parse::<Missed>().unwrap_err().contains("each 4"));
}

fn stored(times: &str) -> Option<Rule> {
    Some(Schedule::cron("s", times).ok()?.of(Report).rule)
}

#[test]
fn times_are_stored_as_older_workers_read_them() {
    for (given, times, zone) in [
        ("0/5 1/6 * * fri-mon", "*/5 1-23/6 * * fri,sat,sun,mon", "UTC"),
        ("CRON_TZ=Asia/Tokyo @daily", "@daily", "Asia/Tokyo"),
        ("@every 5m", "every 5m", "UTC"),
        ("every 1d", "every 24h", "UTC"),
        ("every 90 minutes", "every 90 minutes", "UTC"),
    ] {
        let rule = stored(given).unwrap();
        assert_eq!((&*rule.times, &*rule.zone), (times, zone));
    }
    assert!(Schedule::cron("s", "TZ=Asia/Tokyo @daily").unwrap().zone("Europe/Berlin").is_err());
}

#[test]
fn each_range_of_weekdays_is_valid_and_those_that_older_workers_read_keep_their_text() {
    let days = ["0", "1", "5", "6", "7", "07", "sun", "MON", "sat"];
    let ranges = days.iter().flat_map(|from| days.map(|to| format!("0  7 * * {from}-{to}")));
    for times in ranges.flat_map(|it| [format!("{it}/2"), it]) {
        let is_old = croner::parser::CronParser::new().parse(&times).is_ok();
        assert_eq!(stored(&times).map(|it| it.times == times), Some(is_old), "{times}");
    }
}
