//! The exponential backoff, the call for a 429, and what a handler can ask about its attempt.

use std::sync::mpsc::channel;
use std::time::SystemTime;

use venturi::{Backoff, JobStatus, Submit};

use super::site::{HOUR, Row, SECOND, Setup, sites, sites_for};

#[test]
fn an_exponential_backoff_waits_each_time_and_the_handler_knows_its_last_attempt_and_its_lane() {
    for (site, lane) in sites_for([Some("7"), None]) {
        let (sender, seen) = channel();
        site.api.answer(move |_, context| {
            assert_eq!(context.lane(), lane);
            sender.send(context.is_last_attempt())?;
            Err("503".into())
        });
        let id = site.queue.enqueue(lane.into_iter().fold(Submit::new(Row::new(1)), Submit::lane)).unwrap().id;
        for hours in [1, 2, 4, 5, 0] {
            site.drain_after(
                5 * HOUR,
                Setup { attempts: 5, backoff: Backoff::exponential(HOUR, 5 * HOUR), ..Setup::single() },
            );
            assert_eq!(site.hours_until(id), hours);
        }
        assert_eq!(site.job(id).status, JobStatus::Dead);
        assert_eq!(Vec::from_iter(seen.try_iter()), [false, false, false, false, true]);
    }
}

#[test]
fn a_429_waits_between_the_backoff_and_a_day_and_cools_down_the_lane() {
    let date = |time| Some(httpdate::fmt_http_date(time));
    // The header, the hours of the job, and those of its lane.
    let cases = [
        (Some("18000".to_owned()), 5, 5),
        (date(SystemTime::now() + 6 * HOUR), 6, 6),
        (Some("3600".to_owned()), 2, 1),
        (Some("0".to_owned()), 2, 2),
        (date(SystemTime::now() - HOUR), 2, 2),
        (None, 2, 2),
        (Some("soon".to_owned()), 2, 2),
        (Some("1800000000".to_owned()), 24, 9),
        (Some("86400".to_owned()), 24, 9),
        (date(SystemTime::now() + 20 * HOUR), 20, 9),
    ];
    for site in sites() {
        let headers = cases.clone();
        site.api
            .answer(move |numbers, context| Err(context.too_many_requests(headers[numbers[0] as usize].0.as_deref())));
        let jobs =
            site.queue.enqueue_many((0..10).map(|nth| Submit::new(Row::new(nth)).lane(nth.to_string()))).unwrap();
        site.drain(Setup { backoff: Backoff::exponential(2 * HOUR, 9 * HOUR), ..Setup::single() });
        let cooldowns = site.queue.cooldowns().unwrap();
        for (nth, (header, of_job, of_lane)) in cases.iter().enumerate() {
            let cooldown = cooldowns.iter().find(|it| it.lane == Some(nth.to_string())).unwrap();
            let hours = (cooldown.until.duration_since(SystemTime::now()).unwrap() + HOUR / 2).as_secs() / 3_600;
            assert_eq!((site.hours_until(jobs[nth].id), hours), (*of_job, *of_lane), "{header:?}");
        }
        assert!(site.job(jobs[6].id).note.unwrap().contains("neither seconds nor an HTTP date"));
        assert!(site.job(jobs[7].id).note.unwrap().contains("was cut"));
    }
}

#[test]
fn a_503_with_retry_after_is_not_recorded_as_a_429() {
    for site in sites() {
        site.api.answer(|_, context| Err(context.too_many_requests(Some("3600"))));
        let id = site.enqueue([1])[0];
        site.drain(Setup::single());
        assert_eq!(site.job(id).note.as_deref(), Some("the service has asked to retry later"));
    }
}

#[test]
fn with_the_default_backoff_a_429_waits_between_a_second_and_a_day() {
    for site in sites() {
        site.api.answer(|_, context| {
            assert_eq!(context.too_many_requests(Some("0")).retry_after(), Some(SECOND));
            Err(context.too_many_requests(Some(&u64::MAX.to_string())))
        });
        let id = site.enqueue([1])[0];
        site.drain(Setup { backoff: Backoff::default(), ..Setup::single() });
        assert_eq!((site.job(id).failure_count, site.hours_until(id)), (1, 24));
        let cooldowns = site.queue.cooldowns().unwrap();
        assert!(matches!(cooldowns.as_slice(), [only] if only.until <= SystemTime::now() + HOUR + HOUR / 2));
    }
}
