//! Workers in processes of their own, which a job ends or a signal kills.

use std::io::Read;
use std::process::{Child, Command, Stdio};

use postgres::{Client, NoTls};
use test_support::cluster;
use test_support::wait::until;
use venturi::testing::CrashTest;
use venturi::{Backoff, Batch, CancellationToken, Database, JobStatus, Submit, blocking};

use super::site::{Api, HOUR, MINUTE, Row, SECOND, Setup, Site, sites, sites_for};

const ORDERS: &str = "VENTURI_OUTAGES_CHILD";

/// The job with this number ends its process.
const POISON: u32 = 666;

/// The job with this number is still running when a poison job ends their process.
const SLOW: u32 = 555;

/// The worker of [`spawn`].
#[test]
#[ignore = "other tests start it as a child process"]
fn child_process() {
    let orders = std::env::var(ORDERS).unwrap();
    let (url, schema, is_async, role): (String, String, bool, String) = serde_json::from_str(&orders).unwrap();
    env_logger::Builder::new().filter_level(log::LevelFilter::Warn).init();
    let api = Api::default();
    api.answer(|numbers, _| {
        if numbers.contains(&POISON) {
            std::process::exit(9);
        } else if numbers.contains(&SLOW) {
            std::thread::sleep(SECOND / 2);
        }
        Ok(())
    });
    let setup = match role.as_str() {
        "lingers" => Setup { attempts: 1, ..Setup::batches(Batch::up_to(30).linger(HOUR)) },
        "batches" => Setup { attempts: 2, ..Setup::batches(Batch::up_to(30)) },
        "three attempts" => Setup::single(),
        "three attempts in batches" => Setup::batches(Batch::up_to(30)),
        "recommended" => Setup { is_recommended: true, ..Setup::single() },
        "recommended in batches" => Setup { is_recommended: true, ..Setup::batches(Batch::up_to(30)) },
        "hasty" => Setup { backoff: Backoff::new(MINUTE, HOUR), ..Setup::single() },
        _ => Setup { attempts: 2, ..Setup::single() },
    };
    let stop = (role == "lingers").then(CancellationToken::new);
    if let Some(stop) = stop.clone() {
        // The end of the parent closes this pipe.
        std::thread::spawn(move || {
            drop(std::io::stdin().read(&mut [0]));
            stop.cancel();
        });
    }
    setup.work(is_async, Database::new(&url).unwrap().schema(&schema).unwrap(), api, stop);
}

fn spawn(site: &Site, role: &str) -> Child {
    test_support::spare_schemas::retire(site.schema.name());
    let (url, schema) = (cluster::shared_url().unwrap(), site.schema.name());
    let joint = if url.contains('?') { '&' } else { '?' };
    let orders = (format!("{url}{joint}application_name={schema}"), schema, site.is_async(), role);
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["features::outages::crashes::child_process", "--exact", "--ignored", "--nocapture"]);
    command.env(ORDERS, serde_json::to_string(&orders).unwrap());
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap()
}

fn recover(site: &Site) {
    // The session of a dead process finishes its statement, and may commit a claim.
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    let sessions = "SELECT FROM pg_stat_activity WHERE application_name = $1";
    until("its sessions have ended", || client.query(sessions, &[&site.schema.name()]).unwrap().is_empty());
    site.schema.advance(HOUR).unwrap();
    site.queue.recover_stale_after(std::time::Duration::ZERO).unwrap();
    site.schema.advance(HOUR).unwrap();
}

#[test]
fn a_kill_costs_lingering_jobs_neither_an_attempt_nor_their_deadline() {
    for site in sites() {
        let ids = site.enqueue(0..49);
        let urgent = site.queue.enqueue(Submit::new(Row::new(49)).start_within(HOUR)).unwrap().id;
        let mut worker = spawn(&site, "lingers");
        site.wait_for_completed(30);
        worker.kill().unwrap();
        worker.wait().unwrap();
        recover(&site);
        site.drain(Setup { attempts: 1, ..Setup::batches(Batch::up_to(30)) });
        assert_eq!(site.with_status(JobStatus::Completed), ids);
        assert_eq!(site.job(urgent).note.as_deref(), Some("expired"));
    }
}

#[test]
fn with_two_attempts_only_the_job_that_ends_its_process_dies() {
    for role in ["single", "batches"] {
        for site in sites() {
            let ids = site.enqueue([POISON, 1, 2, 3]);
            for exit_code in [9, 9, 0] {
                assert_eq!(spawn(&site, role).wait_with_output().unwrap().status.code(), Some(exit_code));
                recover(&site);
            }
            assert_eq!(site.with_status(JobStatus::Dead), ids[..1]);
            assert_eq!(site.with_status(JobStatus::Completed), ids[1..]);
        }
    }
}

/// Starts one process after another, until one survives.
fn work_through_crashes(site: &Site, role: &str) {
    for _ in 0..20 {
        let has_survived = spawn(site, role).wait_with_output().unwrap().status.success();
        recover(site);
        if has_survived {
            return;
        }
    }
    panic!("a poison job never dies");
}

#[test]
fn a_job_that_crashes_beside_one_poison_job_after_another_completes() {
    for (site, role) in sites_for(["three attempts", "three attempts in batches"]) {
        let first = site.enqueue([SLOW, POISON]);
        // Both have crashed twice together.
        site.sql("UPDATE {schema}.live SET run_count = 2, failure_count = 2, losses = 2");
        let later = site.enqueue([POISON]);
        work_through_crashes(&site, role);
        assert_eq!(site.with_status(JobStatus::Completed), first[..1]);
        assert_eq!(site.with_status(JobStatus::Dead), [first[1], later[0]]);
        assert_eq!([first[1], later[0]].map(|id| site.job(id).failure_count), [3, 3]);
    }
}

#[test]
fn a_job_whose_last_attempt_is_lost_beside_a_poison_job_gets_a_run_alone() {
    for (site, role) in sites_for(["recommended", "recommended in batches"]) {
        // A worker has stored the policy by which the jobs are recovered.
        work_through_crashes(&site, role);
        let ids = site.enqueue([SLOW, POISON]);
        // An outage has used up two attempts of each.
        site.sql("UPDATE {schema}.live SET run_count = 2, failure_count = 2");
        work_through_crashes(&site, role);
        assert_eq!(site.with_status(JobStatus::Completed), ids[..1]);
        assert_eq!((site.job(ids[1]).status, site.job(ids[1]).failure_count), (JobStatus::Dead, 4));
    }
}

#[test]
fn a_crash_test_counts_a_crash_as_a_failure() {
    let test = CrashTest::within(&Database::new(&cluster::shared_url().unwrap()).unwrap());
    for (is_async, batch) in [(false, None), (true, Some(Batch::up_to(5)))] {
        for (attempts, after_the_crash) in [(1, JobStatus::Dead), (2, JobStatus::Completed)] {
            let mut ends = Vec::new();
            let report = test.run(|schema| {
                let queue = blocking::Queue::connect(&schema.database())?;
                let id = queue.enqueue(Row::new(1))?.id;
                Setup { attempts, batch, ..Setup::single() }.work(is_async, schema.database(), Api::default(), None);
                ends.extend(queue.job(id)?.map(|job| (job.status, job.failure_count)));
                Ok(())
            });
            assert_eq!(report.unwrap().crashed.len(), 1);
            assert_eq!(ends, [(JobStatus::Completed, 0), (after_the_crash, 1)]);
        }
    }
}

#[test]
fn a_worker_warns_at_its_start_of_a_kind_whose_retries_would_all_be_immediate() {
    for site in sites() {
        for (role, warnings) in [("hasty", 1), ("single", 0)] {
            let log = String::from_utf8(spawn(&site, role).wait_with_output().unwrap().stderr).unwrap();
            let is_warning = |line: &&str| line.contains("\"row\"") && line.contains("Backoff::exponential");
            assert_eq!(log.lines().filter(is_warning).count(), warnings, "{log}");
        }
    }
}
