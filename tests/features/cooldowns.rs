//! A handler holds back its lane or its kind, on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::{
    CancellationToken, Context, Database, JobId, Lane, Limits, Outcome, Priority, RawJob, Submit, Task, TaskError,
    WaitsFor, r#async, blocking,
};

use super::site;

const HOUR: Duration = Duration::from_secs(3_600);
const TIMEOUT: Duration = Duration::from_secs(120);

/// Its first run may get a 429, which holds back its lane or its kind for this time.
#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "call", formerly = ["request"])]
enum Call {
    Passes,
    CoolsLane(Duration),
    CoolsKind(Duration),
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "other")]
enum Other {
    Passes,
    /// It is always ready again, so it fills each claim for one slot.
    Spins,
}

impl blocking::Handler<Sender<JobId>> for Call {
    fn handle(&self, context: &mut Context<()>, calls: &Sender<JobId>) -> Result<Outcome, TaskError> {
        calls.send(context.job_id())?;
        match *self {
            Self::CoolsLane(time) if context.run_count() == 1 => context.cool_down_lane(time),
            Self::CoolsKind(time) if context.run_count() == 1 => context.cool_down_kind(time),
            _ => return Ok(Outcome::completed()),
        }
        // The first retry has no delay, so only the cooldown holds it back.
        Err("429".into())
    }
}

impl blocking::Handler<Sender<JobId>> for Other {
    fn handle(&self, context: &mut Context<()>, calls: &Sender<JobId>) -> Result<Outcome, TaskError> {
        if matches!(self, Self::Spins) {
            return Ok(Outcome::pause_in(Duration::ZERO));
        }
        calls.send(context.job_id())?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Sender<JobId>> for Call {
    async fn handle(&self, context: &mut Context<()>, calls: &Sender<JobId>) -> Result<Outcome, TaskError> {
        blocking::Handler::handle(self, context, calls)
    }
}

struct Calls {
    sender: Sender<JobId>,
    calls: Receiver<JobId>,
}

type Site = site::Site<Calls>;

/// Works until the token is cancelled, or without one until no job may start. It never polls.
fn work(database: Database, calls: Sender<JobId>, is_async: bool, slots: usize, stop: Option<CancellationToken>) {
    macro_rules! builder {
        ($front:ident) => {
            $front::Worker::builder(calls).database(database).concurrency(slots).poll_max(HOUR).register::<Call>()
        };
    }
    site::work!(
        is_async,
        stop,
        threads: builder!(blocking).register::<Other>(),
        futures: builder!(r#async).register_blocking::<Other>(),
    );
}

impl Site {
    fn new() -> Self {
        let (sender, calls) = channel();
        Self::with(false, |_| Calls { sender, calls })
    }

    fn start(&self, is_async: bool, slots: usize, stop: Option<CancellationToken>) -> thread::JoinHandle<()> {
        let (database, calls) = (self.schema.database(), self.sender.clone());
        thread::spawn(move || work(database, calls, is_async, slots, stop))
    }

    /// Drains with a worker of each front-end at the same time, and returns the jobs that they have started.
    fn drain(&self, slots: usize) -> Vec<JobId> {
        [false, true].map(|is_async| self.start(is_async, slots, None)).into_iter().for_each(|it| it.join().unwrap());
        let mut calls = Vec::from_iter(self.calls.try_iter());
        calls.sort();
        calls
    }

    fn enqueue<T: Task>(&self, task: T, lane: Option<&str>) -> JobId {
        let task = lane.into_iter().fold(Submit::new(task), |task, lane| task.lane(lane_named(lane)));
        self.queue.enqueue(task).unwrap().id
    }

    fn waits_for(&self, job: JobId) -> WaitsFor {
        self.job(job).waits_for.unwrap()
    }

    fn cooldowns(&self) -> Vec<(String, Option<String>)> {
        self.queue.cooldowns().unwrap().into_iter().map(|it| (it.kind, it.lane)).collect()
    }
}

fn lane_named(name: &str) -> Lane {
    name.strip_prefix("/key/").map_or(Lane::new(name), |it| Lane::shared("key", it))
}

#[test]
fn of_200_jobs_behind_a_429_only_the_running_ones_call_the_api() {
    let site = Site::new();
    let cases = [(Call::CoolsKind(HOUR), None), (Call::CoolsLane(HOUR), None), (Call::CoolsLane(HOUR), Some("7"))];
    for (task, lane) in cases {
        let in_lane = || lane.into_iter().fold(Submit::new(task), Submit::lane);
        let (began, jobs) = (SystemTime::now(), site.queue.enqueue_many((0..200).map(|_| in_lane())).unwrap());
        let calls = site.drain(4).len();
        assert!((1..=8).contains(&calls), "{calls} calls");
        assert_eq!(site.drain(4), [], "new workers obey it, too");

        let cooldown = site.queue.cooldowns().unwrap().into_iter().find(|it| it.kind == "call").unwrap();
        assert!((began + HOUR..SystemTime::now() + HOUR).contains(&cooldown.until), "{cooldown:?}");
        assert_eq!(cooldown.lane.as_deref(), lane);
        let reason = if lane.is_some() { WaitsFor::CooldownOfLane } else { WaitsFor::CooldownOfKind };
        assert_eq!(site.waits_for(jobs[199].id), reason(cooldown.until));

        site.queue.cancel_all(venturi::JobFilter::new()).unwrap();
        let waiting = site.enqueue(Call::Passes, lane);
        site.schema.advance(HOUR / 2).unwrap();
        assert_eq!(site.drain(4), []);
        site.schema.advance(HOUR / 2).unwrap();
        assert_eq!((site.drain(4), site.cooldowns()), (vec![waiting], vec![]));
    }
}

#[test]
fn a_cooldown_holds_back_its_own_jobs_under_any_limits_and_no_others() {
    let site = Site::new();
    let rate = Limits::none().rate_per_lane(1_000, Duration::from_secs(1)).burst(1_000);
    for limits in [Limits::none(), Limits::none().per_lane(9), Limits::none().ordered().in_all(9), rate] {
        site.queue.set_limits("call", None, limits).unwrap();
        let first = ["7", "/key/7"].map(|lane| site.enqueue(Call::CoolsLane(HOUR), Some(lane)));
        assert_eq!(site.drain(1), first);

        let urgent = site.queue.enqueue(Submit::new(Call::Passes).lane("7").priority(Priority::High)).unwrap().id;
        let former = site.queue.enqueue_raw(RawJob::new("request", "\"Passes\"").unwrap().lane("7").unwrap()).unwrap();
        let shared = site.enqueue(Other::Passes, Some("/key/7"));
        let free = [
            site.enqueue(Call::Passes, Some("8")),
            site.enqueue(Call::Passes, None),
            site.enqueue(Other::Passes, Some("7")),
        ];
        assert_eq!(site.drain(1), free);
        assert_eq!(site.cooldowns().len(), 2);

        assert!(
            !site.queue.lift_cooldown("call", None).unwrap() && !site.queue.lift_cooldown("other", Some("7")).unwrap()
        );
        assert!(site.queue.lift_cooldown("request", Some("7")).unwrap());
        assert_eq!(site.cooldowns(), [(String::new(), Some("/key/7".to_owned()))]);
        assert_eq!(site.drain(1), [first[0], urgent, former.id]);
        assert!(site.queue.lift_cooldown("", Some("/key/7")).unwrap());
        assert_eq!(site.drain(1), [first[1], shared]);
    }
}

#[test]
fn a_backlog_of_many_lanes_passes_over_one_that_cools_down() {
    let site = Site::new();
    // Without former names, claims take the fast path.
    let cool =
        "INSERT INTO {schema}.lane (kind, lane, cools_until, next_start) VALUES ('other', '3', 'infinity', 'infinity')";
    let jobs = site.queue.enqueue_many((0..40).map(|nth| Submit::new(Other::Passes).lane(nth % 8))).unwrap();
    let mut client = postgres::Client::connect(&cluster::shared_url().unwrap(), postgres::NoTls).unwrap();
    client.batch_execute(&cool.replace("{schema}", site.schema.name())).unwrap();
    let others = jobs.iter().enumerate().filter(|(nth, _)| nth % 8 != 3).map(|(_, job)| job.id);
    assert_eq!(site.drain(1), Vec::from_iter(others));
}

#[test]
fn a_busy_worker_goes_on_without_a_poll_when_a_cooldown_or_a_rate_ends() {
    let (site, moment) = (Site::new(), Duration::from_millis(300));
    site.queue.enqueue(Submit::new(Other::Spins).priority(Priority::Low)).unwrap();
    for is_async in test_support::front_ends([false, true]) {
        let stop = CancellationToken::new();
        let worker = site.start(is_async, 1, Some(stop.clone()));
        let next_call = || site.calls.recv_timeout(TIMEOUT).unwrap();
        for (lane, cools) in
            [(None, Call::CoolsKind as fn(_) -> _), (Some("7"), Call::CoolsLane), (Some("/key/7"), Call::CoolsLane)]
        {
            let (began, job) = (SystemTime::now(), site.enqueue(cools(moment), lane));
            assert_eq!([next_call(), next_call()], [job, job]);
            assert!(began.elapsed().unwrap() >= moment);

            let job = site.enqueue(cools(HOUR), lane);
            assert_eq!(next_call(), job);
            while site.queue.job(job).unwrap().unwrap().waits_for.is_none() {
                thread::sleep(moment / 30);
            }
            assert!(site.queue.lift_cooldown("call", lane).unwrap());
            assert_eq!(next_call(), job);
        }
        site.queue.set_limits("call", None, Limits::none().rate_per_lane(1, moment)).unwrap();
        let jobs = [0, 1, 2].map(|_| site.enqueue(Call::Passes, Some("9")));
        assert_eq!(jobs.map(|_| next_call()), jobs);
        site.queue.reset_limits("call", None).unwrap();
        stop.cancel();
        worker.join().unwrap();
    }
}

#[test]
fn a_cooldown_lasts_a_century_at_most() {
    let site = Site::new();
    site.enqueue(Call::CoolsKind(Duration::MAX), None);
    site.drain(1);
    let until = site.queue.cooldowns().unwrap()[0].until;
    assert!(until > SystemTime::now() + 99 * 365 * 24 * HOUR);
    assert_eq!(site.queue.lift_cooldown("", None).unwrap_err().kind(), venturi::ErrorKind::Config);
}
