//! A worker fetches a backlog ahead, and something happens to the jobs that wait for a slot.
//!
//! In the middle of the backlog, a gate holds up the handler in each slot. So each other job that the worker has claimed
//! is proved to be fetched ahead, and to begin only after the gate has opened. This has its own database and checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, SystemTime};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use smol::Timer;
use test_support::cluster::USER;
use test_support::dice::Dice;
use test_support::proxy::{Mode, Proxy};
use venturi::blocking::CompleteIn;
use venturi::{CancellationToken, Context, Database, JobId, Limits, Submit, Task, r#async, blocking};

use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::ms;
use super::{Outcomes, lock};

const JOBS: u64 = 500;
/// The gate closes after so many runs. The window is open by then.
const BEFORE_GATE: usize = 200;
/// No job begins longer than this after a cancel, a pause or a cooldown.
const OBEYS_WITHIN: Duration = ms(100);
const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
    Nothing,
    Cancel,
    Pause,
    CoolDown,
    PassDeadlines,
    Shutdown,
    Kill,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "plain")]
struct Plain;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "paced")]
struct Paced;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "once", attempts = 1)]
struct Once;

#[derive(Default)]
struct Runs {
    /// For each run of a job, the failures before it.
    begun: BTreeMap<JobId, Vec<u32>>,
    count: usize,
    is_open: bool,
    at_gate: usize,
    /// Handlers on threads complete their jobs in transactions of these.
    clients: Vec<Client>,
}

type State = Arc<Mutex<Runs>>;

/// Returns true if the run has to wait at the gate.
fn begin(context: &Context, runs: &State) -> bool {
    let mut runs = lock(runs);
    runs.begun.entry(context.job_id()).or_default().push(context.failure_count());
    runs.count += 1;
    let waits = runs.count > BEFORE_GATE && !runs.is_open;
    runs.at_gate += usize::from(waits);
    waits
}

fn on_thread<T>(_: T, context: &mut Context, runs: &State) -> anyhow::Result<()> {
    let waits = begin(context, runs);
    while waits && !lock(runs).is_open {
        thread::sleep(ms(1));
    }
    let Some(mut client) = lock(runs).clients.pop() else { return Ok(()) };
    let mut transaction = client.transaction()?;
    context.complete_in(&mut transaction)?;
    transaction.commit()?;
    lock(runs).clients.push(client);
    Ok(())
}

async fn as_future<T>(_: T, context: &Context, runs: &State) {
    let waits = begin(context, runs);
    while waits && !lock(runs).is_open {
        Timer::after(ms(1)).await;
    }
}

/// A job that waits in the worker.
struct Waiting {
    kind: String,
    claimed_at: SystemTime,
    has_deadline: bool,
}

struct Scene {
    action: Action,
    slots: usize,
    fetch_ahead: usize,
    lanes: u64,
    is_async: bool,
    runs: State,
    queue: blocking::Queue,
    admin: Client,
    breaches: Vec<Breach>,
}

pub(super) fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    use Action::{Cancel, CoolDown, Kill, Nothing, PassDeadlines, Pause, Shutdown};
    let action = Dice::scrambled(!seed).pick(&[Nothing, Cancel, Pause, CoolDown, PassDeadlines, Shutdown, Kill]);
    play_action(server, seed, action)
}

pub(super) fn play_action(server: &Server, seed: u64, action: Action) -> Outcomes<Vec<Breach>> {
    let (site, mut dice) = (server.site()?, Dice::scrambled(seed));
    let database = Database::new(&site.dsn())?;
    let mut scene = Scene {
        action,
        slots: dice.pick(&[1, 2, 4]),
        fetch_ahead: dice.pick(&[5, 1_000, 1_000]),
        lanes: dice.pick(&[0, 1, 1, 30]),
        is_async: dice.one_in(2),
        runs: State::default(),
        queue: blocking::Queue::lazy(&database),
        admin: Client::connect(&site.dsn(), NoTls)?,
        breaches: Vec::new(),
    };
    scene.enqueue(&mut dice)?;
    if !scene.is_async && dice.one_in(2) {
        let clients = (0..scene.slots).map(|_| Client::connect(&site.dsn(), NoTls));
        lock(&scene.runs).clients = clients.collect::<Result<_, _>>()?;
    }
    let proxy = Proxy::before_socket(server.socket())?;
    let behind_proxy = Database::new(&proxy.dsn(USER, &site.name))?.listen(dice.one_in(2)).pooled(dice.one_in(4));
    let stop = CancellationToken::new();
    let worker = scene.start_worker(behind_proxy, Some(stop.clone()))?;

    let disturbed = scene.disturb(&proxy, &stop);
    stop.cancel();
    lock(&scene.runs).is_open = true;
    worker.join().map_err(|_| "the worker has panicked")??;
    let waiting = disturbed?;

    scene.admin.batch_execute("UPDATE venturi.live SET claim_expires_at = now() - interval '1 s' WHERE state = 2")?;
    scene.queue.resume_kind(Plain::KIND)?;
    scene.admin.batch_execute("UPDATE venturi.kind_state SET cools_until = NULL")?;
    lock(&scene.runs).clients.clear();
    scene.start_worker(database, None)?.join().map_err(|_| "the last worker has panicked")??;
    scene.judge_ends(&waiting)?;
    Ok(scene.breaches)
}

impl Scene {
    fn enqueue(&mut self, dice: &mut Dice) -> Outcomes {
        let rate = Limits::none().rate_per_lane(100_000, ms(1_000)).burst(1_000);
        self.queue.set_limits(Paced::KIND, None, rate)?;
        let mut transaction = self.admin.transaction()?;
        for nth in 0..JOBS {
            let lane = nth.checked_rem(self.lanes).map(|lane| lane.to_string());
            match dice.roll(40) {
                0 | 1 => blocking::enqueue_with(&mut transaction, Submit::new(Paced).lane(nth.to_string()))?,
                2 => blocking::enqueue_with(&mut transaction, Once)?,
                roll => {
                    let job = lane.into_iter().fold(Submit::new(Plain), Submit::lane);
                    blocking::enqueue_with(&mut transaction, if roll < 10 { job.start_within(HOUR) } else { job })?
                }
            };
        }
        // So the kinds are mixed by their age, although one transaction has enqueued them.
        transaction
            .batch_execute("UPDATE venturi.live SET created_at = now() - interval '1 min' + id * interval '1 ms'")?;
        Ok(transaction.commit()?)
    }

    /// Without a token, the worker drains the queue.
    fn start_worker(
        &self,
        database: Database,
        stop: Option<CancellationToken>,
    ) -> Outcomes<thread::JoinHandle<Result<(), venturi::Error>>> {
        macro_rules! worker {
            ($front:ident, $handler:ident) => {
                $front::Worker::builder(Arc::clone(&self.runs))
                    .database(database)
                    .concurrency(self.slots)
                    .fetch_ahead(self.fetch_ahead)
                    .shutdown_timeout(if self.action == Action::Kill { ms(0) } else { HOUR })
                    .abort_grace(if self.action == Action::Kill { ms(50) } else { HOUR })
                    .backoff(venturi::Backoff::new(ms(0), ms(0)))
                    .register_fn($handler::<Plain>)
                    .register_fn($handler::<Paced>)
                    .register_fn($handler::<Once>)
                    .build()?
            };
        }
        Ok(if self.is_async {
            let worker = worker!(r#async, as_future);
            thread::spawn(move || match stop {
                Some(stop) => block_on(worker.run(stop)).map(drop),
                None => block_on(worker.drain()).map(drop),
            })
        } else {
            let worker = worker!(blocking, on_thread);
            thread::spawn(move || match stop {
                Some(stop) => worker.run(stop).map(drop),
                None => worker.drain().map(drop),
            })
        })
    }

    fn breach(&mut self, check: Check, what: &str) {
        let Self { action, slots, fetch_ahead, lanes, is_async, .. } = self;
        let scene = format!("{action:?}, {slots} + {fetch_ahead} jobs, {lanes} lanes, async: {is_async}");
        self.breaches.push(check.broken(format!("{scene}: {what}")));
    }

    /// The claimed jobs whose handlers have not begun.
    fn waiting(&mut self) -> Outcomes<BTreeMap<JobId, Waiting>> {
        let sql = "SELECT id, kind, claimed_at, start_by IS NOT NULL FROM venturi.live WHERE state = 2";
        let rows = self.admin.query(sql, &[])?;
        let runs = lock(&self.runs);
        let jobs = rows.iter().map(|row| {
            let job = Waiting { kind: row.get(1), claimed_at: row.get(2), has_deadline: row.get(3) };
            (JobId::from(row.get::<_, i64>(0)), job)
        });
        Ok(jobs.filter(|(id, _)| !runs.begun.contains_key(id)).collect())
    }

    /// Returns the jobs that have waited at the time of the action.
    fn disturb(&mut self, proxy: &Proxy, stop: &CancellationToken) -> Outcomes<BTreeMap<JobId, Waiting>> {
        until("all slots are at the gate", || Ok(lock(&self.runs).at_gate >= self.slots))?;
        let waiting = self.waiting()?;
        if waiting.len() > self.fetch_ahead || lock(&self.runs).at_gate > self.slots {
            self.breach(Check::Slots, &format!("{} jobs wait", waiting.len()));
        }
        if let Some((id, job)) = waiting.iter().find(|(_, job)| job.kind != Plain::KIND) {
            self.breach(Check::Slots, &format!("job {id} of the kind {} was fetched ahead", job.kind));
        }
        self.act(&waiting, proxy, stop)?;
        thread::sleep(OBEYS_WITHIN);
        lock(&self.runs).is_open = true;
        if matches!(self.action, Action::Shutdown | Action::Kill) {
            return Ok(waiting);
        }
        let is_held_up = matches!(self.action, Action::Pause | Action::CoolDown);
        let sql = "SELECT count(*) = 0 FROM venturi.live WHERE state = 2 OR NOT $1";
        until("the worker has no more jobs", || Ok(self.admin.query_one(sql, &[&is_held_up])?.get(0)))?;
        if is_held_up && waiting.keys().any(|id| lock(&self.runs).begun.contains_key(id)) {
            let check = if self.action == Action::Pause { Check::Paused } else { Check::Cooldown };
            self.breach(check, "a waiting job has begun");
        }
        Ok(waiting)
    }

    fn act(&mut self, waiting: &BTreeMap<JobId, Waiting>, proxy: &Proxy, stop: &CancellationToken) -> Outcomes {
        let ids = Vec::from_iter(waiting.keys().map(|id| id.get()));
        match self.action {
            Action::Nothing => {}
            Action::Cancel => _ = self.queue.cancel_all(venturi::JobFilter::new().kind(Plain::KIND))?,
            Action::Pause => _ = self.queue.pause_kind(Plain::KIND)?,
            Action::CoolDown => self.admin.batch_execute(
                "INSERT INTO venturi.kind_state (kind, cools_until) VALUES ('plain', now() + interval '1 h')
                 ON CONFLICT (kind) DO UPDATE SET cools_until = excluded.cools_until",
            )?,
            Action::PassDeadlines => {
                let sql = "UPDATE venturi.live SET start_by = now() WHERE id = ANY ($1) AND start_by IS NOT NULL";
                self.admin.execute(sql, &[&ids])?;
            }
            Action::Shutdown => {
                stop.cancel();
                until("the waiting jobs are back, while the handlers go on", || Ok(self.waiting()?.is_empty()))?;
            }
            Action::Kill => {
                proxy.set(Mode::Closed);
                stop.cancel();
            }
        }
        Ok(())
    }

    fn judge_ends(&mut self, waiting: &BTreeMap<JobId, Waiting>) -> Outcomes {
        let begun = std::mem::take(&mut lock(&self.runs).begun);
        let rows = self.admin.query("SELECT id, status, claimed_at, run_count FROM venturi.finished", &[])?;
        if rows.len() as u64 != JOBS {
            self.breach(Check::EndsOnce, &format!("{} jobs have ended", rows.len()));
        }
        let mut stored_starts = BTreeSet::new();
        for row in rows {
            let (id, is_completed) = (JobId::from(row.get::<_, i64>(0)), row.get::<_, i16>(1) == 3);
            let runs = begun.get(&id).map_or(&[][..], Vec::as_slice);
            if runs.len() > 1 && self.action != Action::Kill || is_completed && runs.is_empty() {
                self.breach(Check::OneOwner, &format!("job {id} has had {} runs", runs.len()));
            }
            let Some(job) = waiting.get(&id) else { continue };
            match self.action {
                Action::Cancel if !runs.is_empty() => self.breach(Check::NoRun, &format!("job {id} has begun")),
                Action::PassDeadlines if job.has_deadline && !runs.is_empty() => {
                    self.breach(Check::Deadline, &format!("job {id} has begun"));
                }
                Action::Cancel | Action::PassDeadlines => {}
                _ if runs != [0] => self.breach(Check::Attempts, &format!("job {id} has run after {runs:?} failures")),
                _ => {}
            }
            if is_completed && row.get::<_, i32>(3) == 1 {
                stored_starts.insert((row.get::<_, SystemTime>(2) > job.claimed_at, id));
            }
        }
        // The replies of both connections may have come only after the gate had opened. Then their first jobs have not waited.
        if stored_starts.iter().filter(|(is_later, _)| !is_later).count() > 2 * self.slots {
            self.breach(Check::RunTime, "the stored runs count from their claims");
        }
        Ok(())
    }
}

#[test]
fn backlogs_break_no_rule() -> Outcomes {
    let server = Server::start()?;
    let found = super::campaign::side_by_side(0..test_support::size(6, 60), |seed| play(&server, seed));
    let found = found.into_iter().map(|breaches| match breaches {
        Ok(breaches) => breaches.iter().map(|it| format!("{it}\n")).collect(),
        Err(error) => format!("{error}\n"),
    });
    assert_eq!(String::from_iter(found), "");
    Ok(())
}
