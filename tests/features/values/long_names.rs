//! An error names the cause, and has only the beginning of a name that is too long.

use std::ops::ControlFlow;

use venturi::workflow::FirstOf;
use venturi::workflow::Recipient;
use venturi::{Erasure, Limits, RawJob, RequeueOptions, Schedule, ScheduleChange};

use super::*;

fn long() -> String {
    "é".repeat(2_500_000)
}

/// The positions of the errors that are missing or long.
fn faulty(errors: impl IntoIterator<Item = Option<String>>) -> Vec<usize> {
    let is_short = |error: &Option<String>| error.as_ref().is_some_and(|text| text.len() < 600);
    errors.into_iter().zip(1..).filter(|(error, _)| !is_short(error)).map(|(_, nth)| nth).collect()
}

fn error<T>(result: Result<T, venturi::Error>) -> Option<String> {
    result.err().map(|error| format!("{error:?}"))
}

#[test]
fn no_call_prints_a_long_name_whole() {
    let long = &*long();
    let raw = || RawJob::new("mail", "null").unwrap();
    let daily = || ScheduleChange::new().kind("mail").every(DAY);
    for site in sites::<()>() {
        let job = ask!(site, enqueue_raw(raw())).unwrap().id;
        ask!(site, cancel(job)).unwrap();
        let errors = [
            error(RawJob::new(long, "null")),
            error(raw().lane(long)),
            error(raw().dedup_key(long)),
            error(raw().once(long, DAY)),
            error(raw().trace(long)),
            error(ask!(site, pause_kind(long))),
            error(ask!(site, current_job(Recipient::raw_key(long, "key")))),
            error(ask!(site, current_job(Recipient::raw_key("mail", long)))),
            error(ask!(site, set_limits(long, Some(long), Limits::none()))),
            error(ask!(site, resume_lane("mail", long))),
            error(ask!(site, lift_cooldown(long, Some("")))),
            error(ask!(site, erase_lane(long))),
            error(ask!(site, erase_lane_with(Erasure::of("7").kind(long), |_| ControlFlow::Continue(())))),
            error(ask!(site, signal(job, long, &1))),
            error(ask!(site, push_signal(job, long, &1, Some("")))),
            error(ask!(site, push_signal(job, "paid", &1, Some(long)))),
            error(ask!(site, set_signal_aside(job, long, 1))),
            error(ask!(site, requeue_workflow(job, RequeueOptions::new().from_step(long)))),
            error(Schedule::every(long, DAY)),
            error(Schedule::every(long, Duration::ZERO)),
            error(Schedule::cron("daily", long)),
            error(Schedule::cron("daily", &format!("{long} * * * *"))),
            error(Schedule::cron("daily", "@daily").unwrap().zone(long)),
            error(Schedule::cron("daily", "CRON_TZ=Europe/Berlin @daily").unwrap().zone(long)),
            error(Schedule::cron("daily", &format!("CRON_TZ={long} @daily"))),
            error(ask!(site, change_schedule(long, &daily()))),
            error(ask!(site, change_schedule("daily", &daily().kind(long)))),
            error(ask!(site, pause_schedule(long))),
            error(ask!(site, run_schedule_now(long))),
            error(long.parse::<venturi::Rate>()),
            error(venturi::Shards::new([(long, 1), (long, 2)])),
        ];
        assert_eq!(faulty(errors), [0; 0]);
    }
    let said = error(RawJob::new(long, "null")).unwrap();
    assert!(said.contains("\"éé") && said.contains("5000000 bytes") && said.contains("100 bytes"), "{said}");
}

#[test]
fn no_function_of_the_schema_prints_a_long_name_whole() {
    let site = Site::of(false);
    let calls = [
        "SELECT enqueue($1)",
        "SELECT enqueue('mail', lane => $1)",
        "SELECT enqueue('mail', lane => '/' || $1 || '/')",
        "SELECT enqueue('mail', dedup_key => $1)",
        "SELECT enqueue('mail', on_duplicate => $1)",
        "SELECT signal(1, $1, '1')",
        "SELECT push_or_start('mail', 'null', $1, 'paid', '1')",
        "INSERT INTO schedule (name, kind, times) VALUES ($1, 'mail', '@daily')",
        "INSERT INTO schedule (name, kind, times, lane) VALUES ('a', 'a', '@daily', '/' || $1 || '/')",
    ];
    let mut client = site.client();
    let error = |call| Some(client.execute(call, &[&long()]).err()?.as_db_error()?.to_string());
    assert_eq!(faulty(calls.map(error)), [0; 0]);
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "names")]
struct Names;

handlers!([] Names, |_task, context, name: String| {
    let errors = [
        wait!(context.step(name, work!(Ok(())))).err(),
        wait!(context.sleep(name, DAY)).err(),
        wait!(context.changed(name)).err(),
        wait!(context.children(name, [Names])).err(),
        wait!(context.next_signal::<u8>("wait", name, DAY)).err(),
        wait!(context.first_of("race", FirstOf::new().children(name, [Names], drop))).err(),
    ];
    let faulty = faulty(errors.map(|error| error.map(|it| it.to_string())));
    Ok(Outcome::completed_with(format!("faulty: {faulty:?}")))
});

#[test]
fn no_step_or_wait_prints_a_long_name_whole() {
    for site in sites::<()>() {
        let job = ask!(site, enqueue(Names)).unwrap().id;
        drain!(site, long(), .register::<Names>());
        assert_note(&site, job, "faulty: []");
    }
}
