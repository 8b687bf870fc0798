//! The stored schedules are those of the running code, with the changes of operators.

use venturi::{Erasure, Leftover, Missed, ScheduleChange, Submit};

use super::*;

#[test]
fn a_renamed_schedule_has_one_job_a_day() {
    on_both(|site: &Site| {
        site.run(&shop([daily("old")]));
        site.run_for_days(3, &shop([daily("new")]));
        assert_eq!(site.ages(), [48, 24, 0]);
        assert_eq!(site.listed(), ["new, every 24h, 1"]);
        assert_eq!(site.findings(), "");
    });
}

#[test]
fn both_names_are_one_schedule_during_a_rollout_and_its_rollback() {
    on_both(|site: &Site| {
        let (first, second) = (shop([daily("old")]), shop([daily("new")]));
        let old = site.start(&first);
        let new = site.start(&second);
        site.run_for_days(1, &second);
        drop(old);
        site.await_listed(&["new, every 24h, 1"]);
        let _old = site.start(&first);
        site.run_for_days(1, &first);
        drop(new);
        site.await_listed(&["old, every 24h, 1"]);
        site.run_for_days(1, &first);
        assert_eq!(site.ages(), [48, 24, 0]);
    });
}

#[test]
fn a_new_name_keeps_the_pause_the_changes_and_the_last_job() {
    on_both(|site: &Site| {
        site.run(&shop([daily("old")]));
        ask!(site, change_schedule("old", &ScheduleChange::new().every(HOUR))).unwrap();
        ask!(site, pause_schedule("old")).unwrap();
        let job = ask!(site, run_schedule_now("old")).unwrap();
        site.run(&shop([every("new", DAY).missed(Missed::Skip).of(Report(1))]));
        let it = site.only();
        assert_eq!((&*it.name, &*it.times, it.missed), ("new", "every 1h", Missed::Skip));
        assert_eq!((it.paused_at.is_some(), it.last_job), (true, Some(job)));
    });
}

#[test]
fn a_schedule_is_renamed_together_with_its_kind() {
    on_both(|site: &Site| {
        site.run(&shop([daily("old")]));
        site.pass(DAY);
        site.run(&Code { kinds: &["summary", "mail"], schedules: vec![every("new", DAY).of(Summary(1))] });
        assert_eq!((site.ages(), &*site.only().kind), (vec![0], "summary"));
    });
}

#[test]
fn equal_schedules_of_one_program_and_those_of_other_lanes_stay_apart() {
    on_both(|site: &Site| {
        let of = |lane: &str| every(lane, DAY).of(Submit::new(Report(2)).lane(lane));
        site.run(&shop([daily("a"), of("acme")]));
        ask!(site, pause_schedule("acme")).unwrap();
        let code = shop([daily("a"), daily("b"), of("bolt")]);
        site.run(&code);
        site.run_for_days(1, &code);
        assert_eq!(site.ages(), [0, 0, 0]);
    });
}

#[test]
fn a_removed_schedule_has_no_jobs_and_wakes_no_fleet() {
    for kinds in [&["report", "mail"][..], &["mail"]] {
        on_both(|site: &Site| {
            site.run(&shop([daily("report")]));
            site.run(&without_schedules(kinds));
            site.run_for_days(2, &without_schedules(kinds));
            assert_eq!((site.ages(), site.listed(), site.findings()), (vec![], vec![], String::new()));
            assert!(!site.has_demand("NULL") && !site.has_demand("'{report}'"));
            assert!(!site.value::<bool>("SELECT has_due_schedules()"));
        });
    }
}

#[test]
fn the_time_while_a_schedule_was_retired_is_not_made_up() {
    on_both(|site: &Site| {
        let code = shop([every("report", DAY).missed(Missed::Each(10)).of(Report(1))]);
        site.run(&code);
        site.pass(DAY + HOUR);
        site.run(&shop([]));
        site.pass(3 * DAY);
        site.run(&code);
        assert_eq!(site.ages(), [73], "only the occurrence from before the removal");
        site.pass(23 * HOUR);
        site.run(&code);
        assert_eq!(site.ages(), [96, 0], "the interval keeps its rhythm");
    });
}

#[test]
fn a_restart_of_the_only_worker_with_a_schedule_loses_no_occurrence() {
    on_both(|site: &Site| {
        let code = shop([every("report", HOUR).missed(Missed::Each(10)).of(Report(1))]);
        site.run(&code);
        site.pass(HOUR - HOUR / 20);
        site.run(&without_schedules(&["mail"]));
        assert_eq!(site.listed(), [""; 0]);
        site.pass(HOUR / 10);
        site.run(&code);
        assert_eq!(site.ages(), [0]);
    });
}

#[test]
fn a_worker_enqueues_no_payload_of_another_version() {
    on_both(|site: &Site| {
        let old = site.start(&shop([daily("report")]));
        site.sql("CREATE TABLE killed AS TABLE worker");
        drop(old);
        site.sql("UPDATE killed SET name = 'killed'; INSERT INTO worker TABLE killed; DROP TABLE killed");
        let code = shop([every("report", DAY).of(Report(2))]);
        site.run_for_days(1, &code);
        site.sql("UPDATE worker SET expires_at = now(), remove_at = now()");
        site.run(&code);
        assert_eq!(site.value::<Vec<String>>("SELECT ARRAY(SELECT payload::text FROM jobs)"), ["2"]);
    });
}

#[test]
fn a_declared_schedule_that_an_operator_stores_stays_but_one_that_is_only_changed_does_not() {
    on_both(|site: &Site| {
        let of = |name, nth| every(name, DAY).of(Report(nth));
        site.run(&shop([of("a", 1), of("b", 2), of("c", 3)]));
        ask!(site, set_schedule(&of("a", 1))).unwrap();
        ask!(site, change_schedule("b", &ScheduleChange::new().kind("report").every(DAY))).unwrap();
        ask!(site, change_schedule("c", &ScheduleChange::new().every(HOUR))).unwrap();
        site.run_for_days(1, &shop([]));
        assert_eq!(site.listed(), ["a, every 24h, 1", "b, every 24h, 2"]);
        assert_eq!(site.ages(), [0, 0]);
    });
}

#[test]
fn a_new_name_continues_a_schedule_that_an_operator_has_stored_first() {
    on_both(|site: &Site| {
        ask!(site, set_schedule(&daily("old"))).unwrap();
        site.run(&shop([daily("old")]));
        site.run_for_days(1, &shop([daily("new")]));
        site.run_for_days(1, &shop([]));
        assert_eq!(site.listed(), ["new, every 24h, 1"]);
        assert_eq!(site.ages(), [24, 0]);
    });
}

#[test]
fn a_pause_outlasts_a_retirement() {
    on_both(|site: &Site| {
        let code = shop([daily("report")]);
        site.run(&code);
        ask!(site, pause_schedule("report")).unwrap();
        site.run(&shop([]));
        assert!(ask!(site, resume_schedule("report")).is_err() && ask!(site, run_schedule_now("report")).is_err());
        site.run(&code);
        assert!(site.only().paused_at.is_some());
    });
}

#[test]
fn a_withdrawn_rollout_leaves_the_schedules_as_they_were() {
    for revision in [1, 2] {
        on_both(|site: &Site| {
            let _old = site.start(&shop([daily("report")]));
            ask!(site, change_schedule("report", &ScheduleChange::new().every(2 * DAY))).unwrap();
            let changed = every("report", HOUR).revision(revision).of(Report(2));
            drop(site.start(&shop([changed, every("added", HOUR).of(Mail(1))])));
            site.await_listed(&["report, every 48h, 1"]);
        });
    }
}

#[test]
fn a_higher_revision_applies_while_old_workers_still_run() {
    on_both(|site: &Site| {
        let _old = site.start(&shop([daily("report")]));
        let _new = site.start(&shop([every("report", HOUR).revision(2).of(Report(2))]));
        site.run(&shop([daily("report")]));
        site.await_listed(&["report, every 1h, 2"]);
    });
}

#[test]
fn an_old_worker_that_restarts_during_a_rollout_leaves_nothing_behind() {
    on_both(|site: &Site| {
        let first = shop([daily("report"), every("dropped", DAY).of(Mail(1))]);
        let old = site.start(&first);
        let _new = site.start(&shop([every("report", HOUR).of(Report(1))]));
        drop(old);
        drop(site.start(&first));
        site.await_listed(&["report, every 1h, 1"]);
    });
}

#[test]
fn a_killed_worker_counts_until_its_row_is_removed() {
    on_both(|site: &Site| {
        let old = site.start(&shop([daily("old")]));
        site.sql("CREATE TABLE killed AS TABLE worker");
        drop(old);
        site.sql("UPDATE killed SET name = 'killed'; INSERT INTO worker TABLE killed; DROP TABLE killed");
        let code = shop([daily("new")]);
        site.run_for_days(1, &code);
        site.sql("UPDATE worker SET expires_at = now(), remove_at = now()");
        site.run(&code);
        assert_eq!(site.listed(), ["new, every 24h, 1"]);
        site.run_for_days(1, &code);
        assert_eq!(site.ages(), [24, 0]);
    });
}

#[test]
fn a_change_of_the_code_replaces_only_the_parts_that_it_changes() {
    on_both(|site: &Site| {
        site.run(&shop([daily("report")]));
        ask!(site, change_schedule("report", &ScheduleChange::new().every(HOUR))).unwrap();
        for (schedule, expected) in [
            (every("report", DAY).of(Report(2)), "report, every 1h, 2"),
            (every("report", 2 * DAY).of(Report(2)), "report, every 48h, 2"),
            (every("report", DAY).of(Report(2)), "report, every 1h, 2"),
            (every("report", DAY).revision(2).of(Report(2)), "report, every 24h, 2"),
        ] {
            site.run(&shop([schedule]));
            assert_eq!(site.listed(), [expected]);
        }
    });
}

#[test]
fn the_schedule_of_an_operator_stays_even_if_code_has_declared_it_for_a_while() {
    on_both(|site: &Site| {
        ask!(site, set_schedule(&daily("by hand"))).unwrap();
        site.run(&shop([daily("by hand")]));
        site.run(&shop([]));
        site.run_for_days(1, &shop([]));
        assert_eq!(site.ages(), [0]);
    });
}

#[test]
fn an_operator_may_use_the_name_of_a_retired_schedule() {
    on_both(|site: &Site| {
        site.run(&shop([daily("a"), every("b", DAY).of(Report(2))]));
        site.run(&shop([]));
        ask!(site, set_schedule(&every("a", DAY).of(Mail(3)))).unwrap();
        let new = ScheduleChange::new().only_new().kind("mail").every(DAY).payload("4");
        ask!(site, change_schedule("b", &new)).unwrap();
        site.run(&shop([]));
        assert_eq!(site.listed(), ["a, every 24h, 3", "b, every 24h, 4"]);
    });
}

#[test]
fn another_service_leaves_a_schedule_to_its_own_fleet() {
    for kinds in [&["invoice"][..], &["invoice", "mail"]] {
        on_both(|site: &Site| {
            let code = shop([every("report", DAY).missed(Missed::Each(10)).of(Report(1))]);
            site.run(&code);
            site.pass(DAY);
            assert!(site.has_demand("NULL"));
            site.run_for_days(2, &without_schedules(kinds));
            assert!(site.has_demand("'{report}'"), "its own fleet is woken");
            assert!(!site.has_demand("NULL"), "it has not helped to start just any worker");
            assert!(site.findings().contains("report: no running worker declares it"), "{}", site.findings());
            site.run(&code);
            assert_eq!((site.ages(), site.findings()), (vec![48, 24, 0], String::new()));
        });
    }
}

#[test]
fn a_locked_schedule_is_changed_later_and_holds_up_no_other() {
    on_both(|site: &Site| {
        site.run(&shop([daily("a"), every("b", DAY).of(Mail(1))]));
        let mut holder = site.client();
        holder.batch_execute("BEGIN; SELECT FROM schedule WHERE name = 'a' FOR UPDATE").unwrap();
        let _new = site.start(&shop([every("a", DAY).of(Report(2)), every("b", DAY).of(Mail(2))]));
        site.await_listed(&["a, every 24h, 1", "b, every 24h, 2"]);
        drop(holder);
        site.await_listed(&["a, every 24h, 2", "b, every 24h, 2"]);
    });
}

#[test]
fn the_schedules_are_back_after_a_reset_of_the_database() {
    on_both(|site: &Site| {
        let _worker = site.start(&shop([daily("report")]));
        site.sql("CREATE TABLE again AS SELECT name, version, kinds, expires_at FROM worker");
        // The worker's next heartbeat would store its row like this, but only after half a minute.
        site.sql(
            "DELETE FROM worker; DELETE FROM schedule;
             INSERT INTO worker (name, version, kinds, expires_at) TABLE again; DROP TABLE again;
             NOTIFY {schema}, 'v1;*;3153600000000;schedules'",
        );
        site.await_listed(&["report, every 24h, 1"]);
    });
}

#[test]
fn each_erasure_reports_a_schedule_while_running_code_declares_it() {
    on_both(|site: &Site| {
        let code = shop([every("acme's", DAY).of(Submit::new(Report(1)).lane("acme"))]);
        let left = |erasure: Erasure| {
            ask!(site, erase_lane_with(erasure, |_| std::ops::ControlFlow::Continue(()))).unwrap().left
        };
        let worker = site.start(&code);
        for erasure in [Erasure::of("acme"), Erasure::of("acme"), Erasure::of("acme").dry_run()] {
            assert_eq!(left(erasure), [Leftover::DeclaredSchedule("acme's".into())]);
        }
        assert_eq!(left(Erasure::of("acme").kind("mail")), []);
        assert_eq!(left(Erasure::of("bolt")), []);
        assert_eq!(site.listed(), [""; 0]);
        drop(worker);
        site.run(&code);
        site.run(&shop([]));
        assert_eq!(left(Erasure::of("acme")), [], "it is retired");
        assert_eq!(site.value::<i64>("SELECT count(*) FROM schedule"), 0);
    });
}
