//! A week of deployments, in advanced time, with real processes and without an operator.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod service;

use std::collections::BTreeMap;
use std::time::Duration;

use postgres::Client;
use postgres::types::FromSqlOwned;
use test_support::cluster;
use test_support::wait::{eventually, until};
use venturi::schedule::Schedule;

use self::service::{Audit, CODES_OF_A_REQUEST, Orders, Process, Version};
use super::site::Site;

const HOUR: Duration = Duration::from_secs(3_600);

#[test]
fn in_a_week_of_deployments_each_occurrence_has_one_job_and_each_job_finds_its_worker() {
    let mut week = Week::new();
    week.start(Version::First);
    week.start(Version::First);
    week.work_until(10);
    week.kill_one();
    week.start(Version::First);

    // Tuesday: an old process restarts during the rollout.
    week.work_until(24);
    week.start(Version::Second);
    week.start(Version::First);
    week.work_until(25);
    week.keep_only(Version::Second);

    // Wednesday: a rollout is withdrawn.
    week.work_until(48);
    week.start(Version::Third);
    week.work_until(49);
    week.keep_only(Version::Second);

    // Thursday: a rollback. Friday: the second try.
    for (hour, version) in [(72, Version::First), (96, Version::Second)] {
        week.work_until(hour);
        week.start(version);
        week.work_until(hour + 1);
        week.keep_only(version);
    }

    // Nothing runs for two days, and another version comes back.
    week.work_until(110);
    week.stop(|_| true);
    week.advance(48);
    week.start(Version::Third);
    week.keep_only(Version::Third);
    week.finish_hour();
    week.work_until(168);

    let every = |step, first, last| (first..=last).step_by(step).collect::<Vec<u32>>();
    let expected = [
        ("audit", [every(12, 12, 108), vec![158, 168]].concat()),
        ("invoice", [every(1, 25, 73), every(1, 97, 110), every(1, 158, 168)].concat()),
        ("ledger", vec![24, 48, 72, 96, 158, 158, 168]),
        ("purge", [every(1, 1, 25), every(1, 73, 97)].concat()),
        ("report", [every(1, 1, 110), every(1, 158, 168)].concat()),
        ("stock", [every(2, 2, 110), every(3, 158, 168)].concat()),
        ("sweep", [every(1, 1, 110), every(1, 158, 168)].concat()),
    ];
    assert_eq!(week.occurrences, expected.map(|(kind, hours)| (kind.to_owned(), hours)).into());

    let payloads = "SELECT array_agg(payload::text ORDER BY id) FROM jobs WHERE kind = 'stock'";
    assert_eq!(week.value::<Vec<String>>(payloads), [vec!["100"; 55], vec!["500"; 4]].concat());
    let longest_wait: f64 = week
        .value("SELECT extract(epoch FROM max(finished_at - created_at))::float8 FROM jobs WHERE kind = 'login_code'");
    assert!(longest_wait < 10.0, "a login code has waited for {longest_wait} s");
    assert!(week.value::<bool>("SELECT max(run_count) > 1 FROM jobs"), "no old worker has met a new payload");
    assert!(week.value::<bool>("SELECT max(failure_count) = 0 FROM jobs"));
}

struct Running {
    process: Process,
    version: Version,
    /// The name of its worker.
    name: String,
}

struct Week {
    running: Vec<Running>,
    client: Client,
    site: Site<()>,
    hourly: String,
    hour: u32,
    starts: usize,
    codes: usize,
    /// For each kind, the hours in which its schedule has stored a job.
    occurrences: BTreeMap<String, Vec<u32>>,
    last_counted: i64,
}

impl Week {
    fn new() -> Self {
        let site = Site::<()>::of(false);
        test_support::spare_schemas::retire(site.schema.name());
        site.queue.set_schedule(&Schedule::every("audit", 12 * HOUR).unwrap().of(Audit)).unwrap();
        // The clock stays, so the real minute of the report must not come while the test runs.
        let minute: i32 = site.value("SELECT (extract(minute FROM now() AT TIME ZONE 'UTC')::int + 30) % 60");
        Self {
            running: Vec::new(),
            client: site.client(),
            site,
            hourly: format!("{minute} * * * *"),
            hour: 0,
            starts: 0,
            codes: 0,
            occurrences: BTreeMap::new(),
            last_counted: 0,
        }
    }

    fn value<T: FromSqlOwned>(&mut self, sql: &str) -> T {
        self.client.query_one(sql, &[]).unwrap().get(0)
    }

    /// The front-ends take turns.
    fn start(&mut self, version: Version) {
        self.starts += 1;
        let process = Process::start(&Orders {
            url: cluster::shared_url().unwrap(),
            schema: self.site.schema.name().to_owned(),
            version,
            is_async: self.starts.is_multiple_of(2),
            hourly: self.hourly.clone(),
        });
        let (new, known) = ("SELECT name FROM worker WHERE name <> ALL ($1) AND expires_at > now()", self.names());
        let name = eventually("its worker runs", || self.client.query_opt(new, &[&known]).unwrap()).get(0);
        self.running.push(Running { process, version, name });
        until("its schedules are stored", || {
            let has = |name| self.site.queue.schedules().unwrap().iter().any(|it| it.name == name);
            has(if version == Version::First { "purge" } else { "invoice" })
        });
    }

    fn names(&self) -> Vec<String> {
        self.running.iter().map(|it| it.name.clone()).collect()
    }

    /// The grace of a silent worker is real time, so this ends it.
    fn kill_one(&mut self) {
        let Running { process, name, .. } = self.running.pop().unwrap();
        drop(process);
        let end_grace = "UPDATE worker SET expires_at = now(), remove_at = now() WHERE name = $1";
        until("its row is gone", || self.client.execute(end_grace, &[&name]).unwrap() == 0);
    }

    fn stop(&mut self, is_meant: impl Fn(Version) -> bool) {
        let (meant, others) = self.running.drain(..).partition::<Vec<_>, _>(|it| is_meant(it.version));
        self.running = others;
        meant.into_iter().for_each(|it| it.process.terminate());
    }

    /// Ends a rollout, and waits until the schedules are those of this version and the operator's.
    fn keep_only(&mut self, version: Version) {
        self.stop(|other| other != version);
        let (own, stock) = match version {
            Version::First => (["purge", "report"], "2h"),
            Version::Second => (["invoice", "sales-report"], "2h"),
            Version::Third => (["invoice", "sales-report"], "3h"),
        };
        let mut expected = [&["audit", "ledger", "stock", "sweep"][..], &own].concat();
        expected.sort_unstable();
        until("the schedules are those of the running code", || {
            let stored = self.site.queue.schedules().unwrap();
            let has_times = stored.iter().any(|it| it.name == "stock" && it.times.ends_with(stock));
            has_times && stored.iter().map(|it| &*it.name).eq(expected.iter().copied())
        });
    }

    fn work_until(&mut self, hour: u32) {
        while self.hour < hour {
            self.advance(1);
            self.finish_hour();
        }
    }

    /// In that time, the living workers would have sent heartbeats, and their timers would ring.
    fn advance(&mut self, hours: u32) {
        self.hour += hours;
        self.site.schema.advance(hours * HOUR).unwrap();
        let heartbeat = "UPDATE worker SET expires_at = now() + '1 hour', remove_at = NULL WHERE name = ANY ($1)";
        self.client.execute(heartbeat, &[&self.names()]).unwrap();
        // Workers have looked at the past already, so a job that fell due meanwhile is due now.
        let fall_due = "UPDATE live SET visible_at = now() WHERE state = 1 AND visible_at < now()";
        self.client.execute(fall_due, &[]).unwrap();
        for news in ["v1;*;3153600000000;schedules", "v1;*;1"] {
            self.client.execute("SELECT pg_notify($1, $2)", &[&self.site.schema.name(), &news]).unwrap();
        }
    }

    /// Each process gets a request. Then it waits for all due jobs, and counts those of schedules.
    fn finish_hour(&mut self) {
        self.running.iter_mut().for_each(|it| it.process.request());
        self.codes += self.running.len() * CODES_OF_A_REQUEST;
        let is_idle = format!(
            "SELECT (SELECT count(*) FROM jobs WHERE kind = 'login_code') = {}
               AND NOT EXISTS (
                 SELECT FROM schedule
                 WHERE retired_at IS NULL AND coalesce(next_at, '-infinity') <= now())
               AND NOT EXISTS (
                 SELECT FROM jobs
                 WHERE status <> 'completed' AND (run_count > 0 OR visible_at <= now()))",
            self.codes
        );
        until(&format!("the jobs of hour {} are completed", self.hour), || self.value(&is_idle));

        let new_jobs = "SELECT id, replace(kind, 'make_', '') FROM jobs
            WHERE id > $1 AND kind <> 'login_code' AND lane IS NULL
            ORDER BY id";
        for job in self.client.query(new_jobs, &[&self.last_counted]).unwrap() {
            self.last_counted = job.get(0);
            self.occurrences.entry(job.get(1)).or_default().push(self.hour);
        }
    }
}
