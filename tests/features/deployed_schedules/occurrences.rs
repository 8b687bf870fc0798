//! No occurrence vanishes.

use venturi::{ErrorKind, Missed, Overlap, ScheduleChange, Submit};

use super::*;

#[test]
fn the_latest_missed_occurrence_runs_at_any_age() {
    for (missed, expected) in [(Missed::Once, vec![72]), (Missed::Skip, vec![])] {
        on_both(|site: &Site| {
            let code = shop([every("monthly", 30 * DAY).missed(missed).of(Report(1))]);
            site.run(&code);
            site.pass(63 * DAY);
            assert!(site.has_demand("NULL"));
            site.run(&code);
            assert_eq!(site.ages(), expected);
        });
    }
}

#[test]
fn new_times_in_the_code_lose_no_occurrence_of_the_old_ones() {
    for (missed, expected) in [(Missed::Once, vec![2]), (Missed::Each(4), vec![50, 26, 2])] {
        on_both(|site: &Site| {
            site.run(&shop([every("report", DAY).missed(missed).of(Report(1))]));
            site.pass(3 * DAY + 2 * HOUR);
            let code = shop([every("report", 5 * HOUR).missed(missed).of(Report(1))]);
            site.run(&code);
            assert_eq!(site.ages(), expected);
            site.pass(5 * HOUR);
            site.run(&code);
            assert_eq!(site.ages().split_last(), Some((&0, &*Vec::from_iter(expected.iter().map(|it| it + 5)))));
        });
    }
}

#[test]
fn a_new_expression_or_zone_keeps_an_occurrence_that_has_just_come() {
    for second in ["0 7 * * mon-sat", "CRON_TZ=Asia/Tokyo 0 7 * * mon-fri"] {
        on_both(|site: &Site| {
            let code = |times| shop([Schedule::cron("report", times).unwrap().missed(Missed::Each(4)).of(Report(1))]);
            site.run(&code("0 7 * * mon-fri"));
            site.sql("UPDATE schedule SET next_at = now() - interval '20 seconds'");
            site.run(&code(second));
            assert_eq!(site.ages(), [0]);
        });
    }
}

#[test]
fn changes_by_an_operator_lose_no_occurrence_while_no_worker_runs() {
    on_both(|site: &Site| {
        // No worker has calculated its first time.
        ask!(site, set_schedule(&every("report", DAY).missed(Missed::Each(9)).of(Report(1)))).unwrap();
        site.pass(2 * DAY + HOUR);
        site.sql("UPDATE schedule SET times = 'every 2h'");
        ask!(site, change_schedule("report", &ScheduleChange::new().every(3 * HOUR))).unwrap();
        assert!(site.only().next_at.is_some_and(|at| at.elapsed().is_ok()), "{:?}", site.only());
        site.pass(4 * HOUR);
        site.run(&shop([]));
        assert_eq!(site.ages(), [29, 5, 1]);
    });
}

#[test]
fn a_schedule_that_skips_says_so_and_names_the_job() {
    let alone = every("invoices", DAY).overlap(Overlap::Skip).of(Invoice(1));
    let keyed = every("invoices", DAY).of(Submit::new(Invoice(1)).dedup_key("all"));
    for schedule in [alone, keyed] {
        on_both(|site: &Site| {
            // This worker has no handler for the job.
            let code = shop([schedule.clone()]);
            site.run(&code);
            site.run_for_days(1, &code);
            assert_eq!(site.only().problem, None, "nothing is skipped yet");
            site.run_for_days(2, &code);
            let (it, job) = (site.only(), site.only().last_job.unwrap());
            assert_eq!(it.skips_for, Some(job));
            let says = format!("it skips its occurrences until job {job} has");
            assert!(it.problem.is_some_and(|it| it.contains(&says)) && it.next_at.is_none());
            assert!(site.findings().contains(&format!("invoices: {says}")), "{}", site.findings());
            ask!(site, cancel(job)).unwrap();
            assert!(site.only().problem.is_none() && site.only().next_at.is_some());
            site.run_for_days(1, &code);
            assert_eq!((site.only().problem, site.findings()), (None, String::new()));
        });
    }
}

#[test]
fn a_misleading_expression_is_refused() {
    on_both(|site: &Site| {
        for times in [
            "*/90 * * * *",
            "*/45 * * * *",
            "0 0 9 ? * 2-6 *",
            "0 0 9 * * 2-6",
            "0 0 9 1-7 * mon",
            "0 0 */2 * mon",
            "CRON_TZ=Etc/Unknown @daily",
        ] {
            let error = Schedule::cron("report", times).map(drop).expect_err(times);
            assert!(error.kind() == ErrorKind::Config && error.to_string().contains("is read as"), "{error}");
            let change = ScheduleChange::new().kind("report").cron(times);
            assert!(ask!(site, change_schedule("report", &change)).is_err(), "{times}");
        }
    });
}

#[test]
fn a_stored_misleading_expression_goes_on_and_its_other_parts_can_change() {
    for site in sites::<()>() {
        site.sql("INSERT INTO schedule (name, kind, times) VALUES ('report', 'report', '*/90 * * * *')");
        ask!(site, change_schedule("report", &ScheduleChange::new().payload("1").zone("Asia/Calcutta"))).unwrap();
        site.pass(2 * HOUR);
        site.run(&shop([]));
        assert!(!site.ages().is_empty() && site.findings().starts_with("schedule_misleading"));
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "price", dedup_key = self.product)]
struct Price {
    product: u32,
}

#[test]
fn a_schedule_without_the_dedup_key_that_its_kind_needs_is_refused() {
    on_both(|site: &Site| {
        let worker = venturi::blocking::Worker::builder(()).database(site.schema.database());
        worker.register_fn(|_: Price| {}).build().unwrap().drain().unwrap();
        let payload = r#"{"product": 1}"#;
        let keyless = ScheduleChange::new().kind("price").every(DAY).payload(payload);
        let raw = every("p", DAY).of_raw(venturi::RawJob::new("price", payload).unwrap());
        for refused in [ask!(site, change_schedule("p", &keyless)), ask!(site, set_schedule(&raw))] {
            assert!(refused.unwrap_err().to_string().contains("pass its key"));
        }
        ask!(site, set_schedule(&every("p", DAY).of(Price { product: 1 }))).unwrap();
        ask!(site, change_schedule("p", &keyless)).expect("it keeps its key");
    });
}
