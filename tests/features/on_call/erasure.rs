//! How do I erase a customer?

use std::ops::ControlFlow;
use std::process::Command;
use std::sync::atomic::Ordering;
use std::time::Duration;

use test_support::cluster;
use test_support::wait::until;
use venturi::{
    Erased, Erasure, ErrorKind, JobFilter, JobId, JobStatus, Lane, Leftover, Limits, RawJob, RequeueOptions, Schedule,
    Submit,
};

use super::site::{Does, HOUR, Import, Reports, Site, import, on_both, parent};
use crate::features::site::ask;

const MARKER: &str = "erased-tenant";

/// The rows of all tables, as `pg_dump` writes them.
fn dump(site: &Site) -> Vec<String> {
    let mut command = Command::new(cluster::find_server_binaries().unwrap().join("pg_dump"));
    let output = command
        .args(["--data-only", "--schema", site.schema.name(), &cluster::shared_url().unwrap()])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

fn rows_with(site: &Site, text: &str) -> Vec<String> {
    let mut rows = Vec::from_iter(dump(site).into_iter().filter(|row| row.contains(text)));
    rows.sort();
    rows
}

fn assert_no_trace(site: &Site) {
    assert_eq!(rows_with(site, MARKER), Vec::<String>::new());
}

fn erase(site: &Site, erasure: Erasure) -> Erased {
    ask!(site, erase_lane_with(erasure, |_| ControlFlow::Continue(()))).unwrap()
}

/// Leaves the tenant's name in each place where a service can, and returns how many jobs it has then.
fn fill(site: &Site, tenant: &str) -> u64 {
    let large = tenant.repeat(200);
    let grandchildren = Does::Splits(Reports::Itself(1, 2), vec![(None, import(tenant, Does::Dies))]);
    site.queue
        .set_limits("import", Some(tenant), Limits::none().per_lane(9).rate_per_lane(900, Duration::from_secs(1)))
        .unwrap();
    site.enqueue(tenant, parent(tenant, Reports::Nothing, [Does::Passes, Does::Dies, Does::Fails, grandchildren]));
    site.enqueue(tenant, import(&large, Does::Dies));
    let once = |key: &str, does| Submit::new(import(tenant, does)).lane(tenant).once(format!("{tenant} {key}"), HOUR);
    let waiting = site.queue.enqueue(once("waits", Does::WaitsForSignal)).unwrap().id;
    let deleted = [Does::Passes, Does::Dies].map(|does| {
        let key = if matches!(does, Does::Passes) { "passes" } else { "dies" };
        site.queue.enqueue(once(key, does)).unwrap().id
    });
    site.drain();
    site.queue.push_signal(waiting, "other", &tenant, Some(tenant)).unwrap();
    // The first leaves its key and its output, as a discarded job does. The second leaves its key and its follow-up.
    site.sql(&format!("DELETE FROM finished WHERE id = {0}; DELETE FROM journal WHERE job_id = {0}", deleted[0]));
    site.queue.delete(deleted[1]).unwrap();
    site.enqueue(tenant, import(tenant, Does::CoolsDown));
    site.drain();
    site.enqueue(tenant, import(&large, Does::Passes));
    site.queue.enqueue(Submit::new(import(tenant, Does::Passes)).lane(tenant).delay(HOUR)).unwrap();
    let nightly =
        Schedule::every(tenant, 1_000 * HOUR).unwrap().of(Submit::new(import(tenant, Does::Passes)).lane(tenant));
    site.queue.set_schedule(&nightly).unwrap();
    15
}

fn counts(it: &Erased) -> [u64; 6] {
    [it.total(), it.cancelled, it.once_keys, it.schedules, it.limits, it.cooldowns]
}

/// What the tables of jobs have of a tenant. Workers go on writing the others, such as the turns of lanes.
fn stored(site: &Site, tenant: &str) -> Vec<String> {
    let tables = ["live", "finished", "journal", "payload", "output", "once", "limits", "lane"];
    let rows = tables.map(|table| format!("SELECT t::text FROM {table} t")).join(" UNION ALL ");
    let sql = format!(
        "SELECT * FROM ({rows} UNION ALL SELECT name FROM schedule) r (text) WHERE strpos(text, $1) > 0 ORDER BY 1"
    );
    site.client().query(&sql, &[&tenant]).unwrap().iter().map(|row| row.get(0)).collect()
}

#[test]
fn beside_running_workers_no_trace_stays_and_other_tenants_keep_all_rows() {
    on_both(|site| {
        fill(site, "kept-tenant");
        let jobs = fill(site, MARKER);
        let before = dump(site);
        let preview = erase(site, Erasure::of(MARKER).dry_run());
        assert_eq!(counts(&preview), [jobs, 5, 3, 1, 1, 1]);
        assert_eq!(preview.jobs["apology"], 4);
        assert_eq!(
            dump(site).iter().filter(|row| row.contains(MARKER)).count(),
            before.iter().filter(|row| row.contains(MARKER)).count()
        );

        let kept = stored(site, "kept-tenant");
        let _workers = [site.start(4), site.start(4)];
        let children = vec![(Some("provider".to_owned()), import(MARKER, Does::RunsUntilCancelled))];
        site.queue.lift_cooldown("import", Some(MARKER)).unwrap();
        site.enqueue(MARKER, import(MARKER, Does::Splits(Reports::Nothing, children)));
        site.enqueue(MARKER, import(MARKER, Does::RunsUntilCancelled));
        until("two jobs run for good", || {
            let running = site.queue.jobs(JobFilter::new().status(JobStatus::Claimed)).unwrap().jobs;
            running.len() == 2
                && running
                    .iter()
                    .all(|job| job.payload::<Import>().is_ok_and(|it| matches!(it.does, Does::RunsUntilCancelled)))
        });

        let erased = ask!(site, erase_lane(MARKER)).unwrap();
        assert!(erased.is_complete(), "{erased:?}");
        assert_eq!(counts(&erased), [jobs + 3, 7, 3, 1, 1, 0]);
        assert_no_trace(site);
        assert_eq!(stored(site, "kept-tenant"), kept);
        assert_eq!(counts(&ask!(site, erase_lane(MARKER)).unwrap()), [0; 6]);

        let again = Submit::new(import("new", Does::Passes)).lane(MARKER).once(format!("{MARKER} passes"), HOUR);
        let again = site.queue.enqueue(again).unwrap().id;
        until("a new job with the old key has run", || site.job(again).status == JobStatus::Completed);
    });
}

#[test]
fn an_erasure_that_is_interrupted_anywhere_can_begin_again_or_go_on() {
    on_both(|site| {
        for steps in 1.. {
            let jobs = fill(site, MARKER);
            let mut left = steps;
            let stop = |_: &Erased| {
                left -= 1;
                if left == 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            let part = ask!(site, erase_lane_with(Erasure::of(MARKER), stop)).unwrap();
            let all = if steps % 2 == 0 {
                let sent = serde_json::from_str(&serde_json::to_string(&part).unwrap()).unwrap();
                erase(site, Erasure::of(MARKER).after(sent)).total()
            } else {
                part.total() + erase(site, Erasure::of(MARKER)).total()
            };
            assert_eq!(all, jobs, "after {steps} steps");
            assert_no_trace(site);
            if part.total() > 0 {
                break;
            }
        }
    });
}

#[test]
fn families_that_span_many_batches_go_whole_with_the_follow_ups_of_schema_37() {
    on_both(|site| {
        let dead = site.enqueue(MARKER, import(MARKER, Does::Dies));
        site.drain();
        site.sql(&format!(
            "UPDATE finished SET origins = NULL, follows = NULL, created_at = '2020-01-01';
             DELETE FROM policy;
             INSERT INTO live (kind, payload, state, lane, parent)
             SELECT 'part', to_json(CASE WHEN i % 3 = 0 THEN 'kept' ELSE '{MARKER}' END), 0, NULL, CASE WHEN i % 3 > 0 THEN {dead} END
             FROM generate_series(1, 2400) i"
        ));
        let mut parts = 0;
        // Each call stops after one step, as a page of the dashboard may.
        let mut erased = Erased::default();
        while !erased.is_finished() {
            erased =
                ask!(site, erase_lane_with(Erasure::of(MARKER).after(erased), |_| ControlFlow::Break(()))).unwrap();
            parts += 1;
        }
        assert!(erased.is_complete() && parts > 10, "{parts} parts: {erased:?}");
        assert_eq!((erased.total(), erased.cancelled), (1_602, 1_600));
        assert_no_trace(site);
        assert_eq!(site.queue.stats().unwrap().kinds["part"].ready, 800);
    });
}

#[test]
fn a_job_that_does_not_end_is_named_and_keeps_the_way_to_it() {
    on_both(|site| {
        let _worker = site.start(4);
        let family = site.enqueue(MARKER, parent(MARKER, Reports::Nothing, [Does::Hangs]));
        let children = || site.queue.jobs(JobFilter::new().parent(family)).unwrap().jobs;
        until("the child has stored its step", || {
            children().first().is_some_and(|it| !site.queue.recent_output(it.id, 1).unwrap().is_empty())
        });
        until("the parent waits", || site.job(family).status == JobStatus::Pending);
        let child = children()[0].id;
        site.queue.enqueue(Submit::new(import(MARKER, Does::Passes)).lane(MARKER).delay(HOUR)).unwrap();

        let erased = erase(site, Erasure::of(MARKER).wait_at_most(Duration::from_millis(100)));
        assert_eq!(erased.left, [Leftover::Running(child), Leftover::ParentOfLeftover(family)]);
        assert!(erased.is_finished() && !erased.is_complete() && erased.total() == 1, "{erased:?}");

        site.may_end.store(true, Ordering::SeqCst);
        assert!(ask!(site, erase_lane(MARKER)).unwrap().is_complete());
        assert_no_trace(site);
    });
}

#[test]
fn a_parent_of_several_tenants_keeps_its_child_until_it_has_completed_and_no_copy_afterwards() {
    on_both(|site| {
        // The parent's payload must not have the marker, so the test puts it into the children while a limit holds them.
        let child = |lane: &str, does| (Some(lane.to_owned()), import("invoice", does));
        let nested = Does::Splits(Reports::Nothing, vec![(None, import("invoice", Does::WaitsForSignal))]);
        let children = vec![child("1", nested), child("1", Does::Dies), child("2", Does::Dies)];
        site.queue.set_limits("import", Some("1"), Limits::none().per_lane(0)).unwrap();
        let billing = site.queue.enqueue(import("all", Does::Splits(Reports::Nothing, children))).unwrap().id;
        site.drain();
        site.sql(&format!("UPDATE live SET lane = '{MARKER}', payload = replace(payload::text, 'invoice', '{MARKER}')::json WHERE lane = '1'"));
        site.drain();
        let held = site.queue.jobs(JobFilter::new()).unwrap().jobs;
        let is_held = |erasure| {
            let erased = erase(site, erasure);
            let is_for_billing =
                |it: &Leftover| matches!(it, Leftover::NeededByParent { parent, .. } if *parent == billing);
            erased.left.iter().filter(|it| is_for_billing(it)).count() == 3 && erased.cancelled == 0
        };
        assert!(is_held(Erasure::of(MARKER).dry_run()) && is_held(Erasure::of(MARKER)));
        let waiting = held
            .iter()
            .find(|job| job.status == JobStatus::Pending && job.lane.is_none() && job.parent.is_some())
            .unwrap()
            .id;
        site.queue.cancel(billing).unwrap();
        site.drain();
        assert!(is_held(Erasure::of(MARKER)), "it can be retried");
        site.queue.retry(billing).unwrap();
        site.queue.signal(waiting, "paid", &"yes").unwrap();
        site.drain();
        assert_eq!(site.job(billing).status, JobStatus::Completed);

        let of_billing =
            format!("SELECT count(*) FROM journal WHERE job_id = {billing} AND attachment::text LIKE '%{MARKER}%'");
        assert_eq!(site.client().query_one(&of_billing, &[]).unwrap().get::<_, i64>(0), 1);
        let other_tenant = site.queue.jobs(JobFilter::new().lane("2")).unwrap().jobs[0].id;
        assert!(ask!(site, erase_lane(MARKER)).unwrap().is_complete());
        assert_no_trace(site);
        assert!(site.find(billing).is_some() && site.find(other_tenant).is_some());
    });
}

/// A completed parent outside of the lane, whose one child has died in it.
fn parent_of_a_dead_child(site: &Site, is_requeued: bool) -> JobId {
    let children = vec![(Some(MARKER.to_owned()), import("invoice", Does::Dies))];
    site.queue.set_limits("import", Some(MARKER), Limits::none().per_lane(0)).unwrap();
    let billing = site.queue.enqueue(import("all", Does::Splits(Reports::Nothing, children))).unwrap().id;
    site.drain();
    site.queue.push_signal(billing, "other", &serde_json::json!({ "ends": "kept" }), None).unwrap();
    // The payload of the parent must have no marker. Its task then equals no child, so the child
    // has to be paired by position.
    site.sql(&format!(
        "UPDATE live SET payload = replace(payload::text, 'invoice', '{MARKER}')::json WHERE lane = '{MARKER}';
         UPDATE live SET payload = replace(payload::text, '{MARKER}', 'other')::json WHERE id = {billing};
         DELETE FROM journal WHERE job_id = {billing} AND part_of = 'parts'"
    ));
    site.queue.reset_limits("import", Some(MARKER)).unwrap();
    site.drain();
    if is_requeued {
        site.sql(&format!("UPDATE finished SET status = 4, outcome = 4 WHERE id = {billing}"));
        // It sets the copy aside, and stores a new child.
        site.queue.requeue_workflow(billing, RequeueOptions::new().from_step("parts")).unwrap();
        site.drain();
    }
    assert_eq!(site.job(billing).status, JobStatus::Completed);
    billing
}

#[test]
fn a_copy_of_how_a_child_has_ended_goes_also_after_a_requeue_and_a_signal_that_looks_like_one_stays() {
    for is_of_schema_42 in [false, true] {
        for is_set_aside in [false, true] {
            on_both(|site| {
                let billing = parent_of_a_dead_child(site, is_set_aside);
                let copies =
                    format!("SELECT count(*) FROM journal WHERE job_id = {billing} AND attachment::text ~ '{MARKER}'");
                assert_eq!(site.value::<i64>(&format!("{copies} AND copies_children")), 1);
                if is_of_schema_42 {
                    site.sql("UPDATE journal SET copies_children = NULL");
                }
                assert!(ask!(site, erase_lane(MARKER)).unwrap().is_complete());
                assert_no_trace(site);
                assert_eq!(site.value::<i64>("SELECT count(*) FROM journal WHERE attachment::text ~ 'kept'"), 1);
            });
        }
    }
}

#[test]
fn a_follow_up_is_found_by_its_column_and_another_job_with_such_a_payload_stays() {
    on_both(|site| {
        let dead = site.enqueue(MARKER, import(MARKER, Does::Dies));
        site.drain();
        // As the follow-up of a job whose chain gets its lane only later.
        site.sql("UPDATE finished SET origins = NULL, payload = '1' WHERE kind = 'apology'; DELETE FROM policy");
        let alike = RawJob::new("audit", format!(r#"{{"job" : {dead}, "cancelled" : false}}"#)).unwrap();
        let alike = site.queue.enqueue_raw(alike).unwrap().id;
        assert_eq!(ask!(site, erase_lane(MARKER)).unwrap().total(), 2);
        assert_eq!(site.job(alike).status, JobStatus::Pending);
    });
}

#[test]
fn the_marker_of_a_bulk_retry_goes_with_its_lane_also_when_its_job_is_gone() {
    on_both(|site| {
        let job = Submit::new(import("invoice", Does::Dies)).lane(MARKER).dedup_key(MARKER);
        let job = site.queue.enqueue(job).unwrap().id;
        site.drain();
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 1);
        site.drain();
        site.queue.delete(job).unwrap();
        assert_eq!(site.value::<String>("SELECT dedup_key FROM requeue_marker"), MARKER);
        assert_eq!(site.value::<i64>("SELECT count(*) FROM once"), 0);
        assert!(ask!(site, erase_lane(MARKER)).unwrap().is_complete());
        assert_no_trace(site);
    });
}

#[test]
fn children_and_follow_ups_are_found_when_the_jobs_before_them_are_deleted() {
    on_both(|site| {
        let nested = Does::Splits(Reports::Nothing, vec![(None, import(MARKER, Does::Dies))]);
        site.enqueue(MARKER, parent(MARKER, Reports::Nothing, [nested, Does::Dies]));
        site.drain();
        // As `discard_completed` does. It leaves the dead children, and the output of all jobs.
        site.sql("DELETE FROM journal WHERE job_id IN (SELECT id FROM finished WHERE status = 3); DELETE FROM finished WHERE status = 3");
        assert_eq!(ask!(site, erase_lane(MARKER)).unwrap().total(), 2);
        assert_no_trace(site);
    });
}

#[test]
fn a_locked_job_and_a_schedule_of_the_code_are_named() {
    on_both(|site| {
        let job = site.enqueue(MARKER, import(MARKER, Does::Passes));
        let nightly = Schedule::every("nightly", HOUR).unwrap().of(Submit::new(import("a", Does::Passes)).lane(MARKER));
        site.queue.set_schedule(&nightly).unwrap();
        site.sql("UPDATE schedule SET declared = 'code'");
        site.queue.set_limits("import", Some(MARKER), Limits::none().per_lane(1)).unwrap();
        let mut client = site.client();
        client.batch_execute("BEGIN; SELECT FROM live FOR UPDATE").unwrap();
        let erased = erase(site, Erasure::of(MARKER).wait_at_most(Duration::from_millis(10)));
        assert_eq!(erased.left, [Leftover::DeclaredSchedule("nightly".into()), Leftover::Locked(job), Leftover::Rules]);
        client.batch_execute("ROLLBACK").unwrap();
        site.drain();
        assert_eq!(site.job(job).status, JobStatus::Completed);
    });
}

#[test]
fn a_producer_that_goes_on_is_named_and_its_last_job_still_runs() {
    on_both(|site| {
        let enqueue = |_: &Erased| {
            site.enqueue(MARKER, import(MARKER, Does::Passes));
            ControlFlow::Continue(())
        };
        assert_eq!(ask!(site, erase_lane_with(Erasure::of(MARKER), enqueue)).unwrap().left, [Leftover::NewJobs]);
        site.drain();
        assert_eq!(site.queue.stats().unwrap().total().ready, 0);
    });
}

#[test]
fn a_job_that_comes_just_before_the_end_keeps_its_turn() {
    on_both(|site| {
        let mut job = None;
        let enqueue = |so_far: &Erased| {
            if so_far.to_string().contains("limits") {
                job = Some(site.enqueue(MARKER, import(MARKER, Does::Passes)));
            }
            ControlFlow::Continue(())
        };
        ask!(site, erase_lane_with(Erasure::of(MARKER), enqueue)).unwrap();
        site.drain();
        assert_eq!(site.job(job.unwrap()).status, JobStatus::Completed);
    });
}

#[test]
fn only_the_named_lane_of_the_named_kinds_goes() {
    on_both(|site| {
        let odd = r#"a", "error" : ["import","7"]\%"#;
        let shared = Lane::shared("tenant", 7);
        let lanes = ["7", "77", odd, shared.as_str()];
        site.queue.set_limits("import", None, Limits::none().per_lane(3)).unwrap();
        let dead = lanes.map(|lane| site.enqueue(lane, import("a", Does::Dies)));
        site.drain();
        dead.into_iter().for_each(|job| _ = site.queue.delete(job).unwrap());
        let other = site.queue.enqueue_raw(RawJob::new("warehouse", "1").unwrap().lane("7").unwrap()).unwrap().id;

        assert_eq!(erase(site, Erasure::of("7").kind("unknown")).total(), 0);
        for lane in lanes {
            assert_eq!(erase(site, Erasure::of(lane).kind("import")).total(), 1, "the follow-up in {lane}");
        }
        assert!(site.find(other).is_some());
        assert_eq!(site.queue.limits().unwrap().len(), 1);
    });
}

#[test]
fn the_result_of_a_dry_run_or_of_another_lane_is_no_place_to_go_on() {
    on_both(|site| {
        for earlier in [Erasure::of(MARKER).dry_run(), Erasure::of("other"), Erasure::of(MARKER).kind("import")] {
            let erasure = Erasure::of(MARKER).after(erase(site, earlier));
            let error = ask!(site, erase_lane_with(erasure, |_| ControlFlow::Continue(()))).unwrap_err();
            assert!(error.kind() == ErrorKind::Config && error.to_string().contains("`after`"), "{error}");
        }
    });
}

#[test]
fn an_empty_lane_is_an_error() {
    on_both(|site| {
        let job = site.queue.enqueue(import("a", Does::Passes)).unwrap().id;
        for lane in ["", "a\0b", &"x".repeat(1_001)] {
            let error = ask!(site, erase_lane(lane)).unwrap_err();
            assert!(error.kind() == ErrorKind::Config && error.to_string().contains("its name"), "{error}");
        }
        assert!(site.find(job).is_some());
    });
}

#[test]
fn a_shared_lane_with_the_name_is_named_as_left() {
    on_both(|site| {
        for lane in ["/customer/42", "/customer/42", "/customer/142", "of/42"] {
            site.enqueue(lane, import("a", Does::Passes));
        }
        let child = (Some("/child/42".to_owned()), import("a", Does::Passes));
        site.enqueue("42", import("a", Does::Splits(Reports::Nothing, vec![child])));
        site.drain();
        let report = Submit::new(import("a", Does::Passes)).lane("/report/42");
        site.queue.set_schedule(&Schedule::every("report", HOUR).unwrap().of(report)).unwrap();
        site.queue.set_limits("import", Some("42"), Limits::none().per_lane(1)).unwrap();

        assert!(erase(site, Erasure::of("42").kind("other")).is_complete());
        for erasure in [Erasure::of("42").dry_run(), Erasure::of("42")] {
            let erased = erase(site, erasure);
            assert_eq!(format!("{:?}", erased.left), r#"[SharedLane("/customer/42"), SharedLane("/report/42")]"#);
            assert_eq!((erased.total(), erased.limits), (2, 1));
        }
        for lane in ["/customer/42", "/report/42", "42"] {
            assert!(erase(site, Erasure::of(lane)).is_complete());
        }
    });
}

#[test]
fn no_job_of_the_lane_starts_during_its_erasure() {
    on_both(|site| {
        for lane in [MARKER, Lane::shared("tenant", MARKER).as_str()] {
            site.enqueue(lane, import(MARKER, Does::Passes));
            let enqueue = |so_far: &Erased| {
                if so_far.total() == 0 {
                    let jobs = [lane, "other"].map(|lane| site.enqueue(lane, import("a", Does::Passes)));
                    site.drain();
                    assert_eq!(jobs.map(|job| site.queue.job(job).unwrap().unwrap().run_count), [0, 1], "{so_far}");
                    // Each step has to renew the hold.
                    site.schema.advance(HOUR).unwrap();
                }
                ControlFlow::Continue(())
            };
            let erased = ask!(site, erase_lane_with(Erasure::of(lane), enqueue)).unwrap();
            assert!(erased.is_complete() && erased.cooldowns == 0, "{erased:?}");
            assert_no_trace(site);
        }
    });
}

#[test]
fn the_lane_of_an_abandoned_erasure_shows_a_cooldown_and_goes_on_after_a_minute() {
    on_both(|site| {
        let job = site.enqueue(MARKER, import(MARKER, Does::Passes));
        ask!(site, erase_lane_with(Erasure::of(MARKER), |_| ControlFlow::Break(()))).unwrap();
        assert_eq!(site.queue.cooldowns().unwrap().len(), 1);
        assert_eq!(erase(site, Erasure::of(MARKER).dry_run()).cooldowns, 0);
        site.drain();
        site.schema.advance(Duration::from_secs(60)).unwrap();
        site.drain();
        assert_eq!(site.job(job).status, JobStatus::Completed);
    });
}

#[test]
fn an_incomplete_erasure_leaves_limits_and_cooldowns_as_they_were() {
    on_both(|site| {
        site.enqueue(MARKER, import(MARKER, Does::CoolsDown));
        site.drain();
        site.enqueue(MARKER, import(MARKER, Does::Passes));
        site.queue.set_limits("import", Some(MARKER), Limits::none().per_lane(2)).unwrap();
        let rules = || format!("{:?} {:?}", site.queue.limits().unwrap(), site.queue.cooldowns().unwrap());
        // The second cooldown is shorter than the erasure's own.
        for time in ["1 h", "49 s"] {
            site.sql(&format!("UPDATE lane SET cools_until = now() + '{time}', next_start = now() + '{time}'"));
            let (before, mut client) = (rules(), site.client());
            client.batch_execute("BEGIN; SELECT FROM live FOR UPDATE").unwrap();
            assert!(erase(site, Erasure::of(MARKER).wait_at_most(Duration::ZERO)).left.contains(&Leftover::Rules));
            assert_eq!(rules(), before);
        }
    });
}
