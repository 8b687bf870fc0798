//! Handlers enqueue their next jobs with `context.enqueue`, and some of those expire. Meanwhile
//! workers come and go, connections are cut, keys and rows are locked, and jobs are cancelled.
//! Pollers enqueue themselves in each way, until a cancel by their key or by a filter. Some take
//! turns with another kind, until a cancel of their lane.
//!
//! Each task names the run that has enqueued it, so the rules are about the tables in the end.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::blocking::CompleteIn;
use venturi::{
    CancellationToken, Context, Database, JobFilter, JobId, Outcome, Recipient, RetryOutcome, Submit, Task, TaskError,
    r#async, blocking,
};

use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::ms;
use super::{Outcomes, lock};

const ACTIONS: u64 = 36;
const KEYS: u64 = 2;

/// It has this many next legs, a sum and a code, until its depth is 0.
const FAN_OUT: i64 = 2;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "leg", attempts = 4, backoff = "20ms", lease = "3s")]
struct Leg {
    seed: u64,
    depth: u32,
    /// The job and the run that have enqueued it.
    cause: Option<(JobId, u32)>,
}

/// All legs share a few of these.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sum", dedup_key = self.key, debounce = "20ms".."100ms", lease = "3s")]
struct Sum {
    key: u64,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "code", expires = "1s", backoff = "300ms", lease = "3s")]
struct Code {
    seed: u64,
}

/// All rounds of a poller have its number as their lane, and as their key if they have one.
#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "poll", lane = self.poller, backoff = "20ms", lease = "3s")]
struct Poll {
    poller: u64,
}

impl Poll {
    fn submit(self) -> Submit<'static, Self> {
        match self.poller % 3 {
            0 => Submit::new(self),
            1 => Submit::new(self).once_until_ended(self.poller),
            _ => Submit::new(self).dedup_key(self.poller),
        }
    }
}

/// It stands between two rounds of each fourth poller.
#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "relay", lane = self.poller, backoff = "20ms", lease = "3s")]
struct Relay {
    poller: u64,
}

fn has_relay(poller: u64) -> bool {
    poller % 4 == 3
}

struct World {
    dsn: String,
    queue: blocking::Queue,
    /// The runs of codes whose handlers have begun.
    codes: Mutex<BTreeSet<(i64, i64)>>,
}

fn leg(task: Leg, context: &mut Context, world: &World) -> Result<Outcome, TaskError> {
    let mut dice = Dice::scrambled(task.seed + u64::from(context.run_count()));
    let cause = Some((context.job_id(), context.run_count()));
    if let Some(depth) = task.depth.checked_sub(1) {
        for nth in 0..FAN_OUT {
            let next = Submit::new(Leg { seed: dice.roll(1 << 40), depth, cause });
            context.enqueue(match dice.roll(5) {
                0 => next.lane(dice.roll(3)),
                1 => next.delay(dice.millis(1, 200)),
                2 => next.once_until_ended((context.job_id().get(), nth)),
                _ => next,
            })?;
        }
        context.enqueue(Sum { key: task.seed % KEYS })?;
        context.enqueue(Code { seed: task.seed })?;
    }
    thread::sleep(dice.millis(0, 20));
    match dice.roll(10) {
        0 | 1 => return Err("the API is down".into()),
        2 => return Err(TaskError::permanent("no such order")),
        3..=5 => {
            let mut client = Client::connect(&world.dsn, NoTls)?;
            let mut tx = client.transaction()?;
            context.complete_via(&mut tx)?;
            if dice.one_in(3) { tx.rollback()? } else { tx.commit()? }
        }
        _ => {}
    }
    Ok(Outcome::completed())
}

fn code(task: Code, context: &Context, world: &World) -> Result<Outcome, TaskError> {
    lock(&world.codes).insert((context.job_id().get(), context.run_count().into()));
    match Dice::scrambled(task.seed + u64::from(context.run_count())).roll(6) {
        0 => Ok(Outcome::completed()),
        1 => Ok(Outcome::pause_in(ms(400))),
        2 => Err(TaskError::permanent("no such number")),
        _ => Err("the gateway is down".into()),
    }
}

fn poll(task: Poll, context: &mut Context, world: &World) -> Result<(), TaskError> {
    let Poll { poller } = task;
    if has_relay(poller) {
        go_on(Submit::new(Relay { poller }), context, world)
    } else {
        go_on(task.submit(), context, world)
    }
}

fn relay(Relay { poller }: Relay, context: &mut Context, world: &World) -> Result<(), TaskError> {
    go_on(Submit::new(Poll { poller }), context, world)
}

fn go_on<T: Task>(next: Submit<'static, T>, context: &mut Context, world: &World) -> Result<(), TaskError> {
    let mut dice = Dice::scrambled(context.job_id().get().unsigned_abs() + u64::from(context.run_count()));
    thread::sleep(dice.millis(0, 50));
    let way = dice.roll(4);
    match way {
        0 => context.enqueue(next)?,
        1 => _ = world.queue.enqueue(next)?,
        _ => {
            let mut client = Client::connect(&world.dsn, NoTls)?;
            let mut tx = client.transaction()?;
            if way == 2 {
                context.complete_via(&mut tx)?;
            }
            world.queue.enqueue_with(&mut tx, next)?;
            thread::sleep(dice.millis(0, 20));
            if way == 3 {
                context.complete_via(&mut tx)?;
            }
            tx.commit()?;
        }
    }
    Ok(())
}

/// Cancels a poller, and returns the breach if one of its rounds goes on.
fn stop_poller(queue: &blocking::Queue, client: &mut Client, poller: u64, by_key: bool) -> Outcomes<Option<Breach>> {
    if has_relay(poller) {
        while queue.cancel_all(JobFilter::new().lane(poller.to_string()))?.skipped > 0 {}
        // A job that was being stored may still run. The scene waits for the end of its line.
        return Ok(None);
    }
    if by_key && !poller.is_multiple_of(3) {
        queue.cancel(Recipient::key::<Poll>(poller))?;
    } else {
        while queue.cancel_all(JobFilter::new().kind("poll").lane(poller.to_string()))?.skipped > 0 {}
    }
    let rounds = "SELECT id FROM live WHERE kind = 'poll' AND lane = $1 AND cancel_requested_at IS NULL";
    let round = client.query(rounds, &[&poller.to_string()])?.pop().map(|row| row.get::<_, i64>(0));
    Ok(round.map(|job| Check::StaysCancelled.broken(format!("job {job} goes on after the cancel of its poller"))))
}

struct Running(CancellationToken, JoinHandle<Outcomes>);

impl Running {
    fn start(world: &Arc<World>, dice: &mut Dice) -> Outcomes<Self> {
        let (stop, slots) = (CancellationToken::new(), dice.pick(&[1, 4, 16]));
        let (token, database) = (stop.clone(), Database::new(&world.dsn)?);
        macro_rules! worker {
            ($front:ident) => {
                $front::Worker::recommended(Arc::clone(world))
                    .database(database)
                    .concurrency(slots)
                    .register_fn(leg)
                    .register_fn(code)
                    .register_fn(poll)
                    .register_fn(relay)
                    .register_fn(|_: Sum| {})
                    .build()?
            };
        }
        let thread = if dice.one_in(2) {
            let worker = worker!(r#async);
            thread::spawn(move || Ok(block_on(worker.run(token)).map(drop)?))
        } else {
            let worker = worker!(blocking);
            thread::spawn(move || Ok(worker.run(token).map(drop)?))
        };
        Ok(Self(stop, thread))
    }

    fn stop(self) -> Outcomes {
        self.0.cancel();
        self.1.join().map_err(|_| "a worker has panicked")?
    }
}

pub(super) fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    let (site, mut dice) = (server.site()?, Dice::new(seed));
    let of_handlers = blocking::Queue::lazy(&Database::new(&site.dsn())?);
    let world = Arc::new(World { dsn: site.dsn(), queue: of_handlers, codes: Mutex::default() });
    let mut client = Client::connect(&site.dsn(), NoTls)?;
    client.batch_execute("SET search_path = venturi")?;
    let queue = blocking::Queue::lazy(&Database::new(&format!("{} application_name=operator", site.dsn()))?);

    let mut workers = vec![Running::start(&world, &mut dice)?];
    let (mut pollers, mut breaches) = (Vec::new(), Vec::new());
    for action in 0..ACTIONS {
        let leg = Leg { seed: dice.roll(1 << 40), depth: dice.pick(&[1, 2, 3]), cause: None };
        let any_job = "SELECT id, kind = 'code' AND created_at < now() - interval '1 s' AS has_expired
            FROM jobs WHERE kind = $1 AND status = $2 ORDER BY id DESC LIMIT 1";
        match dice.roll(15) {
            0 if workers.len() < 3 => workers.push(Running::start(&world, &mut dice)?),
            1 if !workers.is_empty() => workers.remove(0).stop()?,
            2 => client.batch_execute(CUT)?,
            3 => hold(&mut client, r#"SELECT enqueue('sum', '{"key":0}', dedup_key => '0')"#)?,
            4 => hold(&mut client, "SELECT FROM live FOR UPDATE SKIP LOCKED")?,
            5 => {
                for job in client.query(any_job, &[&"leg", &"claimed"])? {
                    queue.cancel(job.get::<_, JobId>(0))?;
                }
            }
            6 => {
                for job in client.query(any_job, &[&dice.pick(&["leg", "code"]), &"dead"])? {
                    let outcome = queue.retry(job.get::<_, JobId>(0))?;
                    if job.get("has_expired") && outcome != RetryOutcome::Expired {
                        breaches.push(Check::Deadline.broken(format!("the retry of an expired job was {outcome:?}")));
                    }
                }
            }
            7 => client.batch_execute(&format!("SELECT enqueue('code', '{{\"seed\":{}}}')", leg.seed))?,
            8 | 9 => {
                queue.enqueue(Poll { poller: action }.submit())?;
                pollers.push(action);
            }
            10 if !pollers.is_empty() => {
                breaches.extend(stop_poller(&queue, &mut client, pollers.remove(0), dice.one_in(2))?);
            }
            _ => _ = queue.enqueue(leg)?,
        }
        thread::sleep(dice.millis(0, 200));
    }

    workers.push(Running::start(&world, &mut dice)?);
    for poller in pollers {
        breaches.extend(stop_poller(&queue, &mut client, poller, dice.one_in(2))?);
    }
    if !breaches.is_empty() {
        return workers.into_iter().try_for_each(Running::stop).map(|()| breaches);
    }
    until("all jobs have ended", || Ok(client.query("SELECT FROM live LIMIT 1", &[])?.is_empty()))?;
    workers.into_iter().try_for_each(Running::stop)?;
    judge(&mut client, &world)
}

/// Ends the sessions of the workers and their handlers.
const CUT: &str = "
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE datname = current_database() AND pid <> pg_backend_pid() AND application_name <> 'operator'";

fn hold(client: &mut Client, sql: &str) -> Outcomes {
    Ok(client.batch_execute(&format!("BEGIN; {sql}; SELECT pg_sleep(0.2); COMMIT"))?)
}

/// Each query finds the jobs that break a rule. `$1` and `$2` are the codes that have begun.
const RULES: [(Check, &str, &str); 5] = [
    (
        Check::OneJob,
        "has not exactly the next legs of the run that has completed it",
        "SELECT leg.id FROM jobs leg
         WHERE leg.kind = 'leg'
           AND ARRAY(SELECT (next.payload -> 'cause' ->> 1)::int FROM jobs next
                     WHERE next.payload -> 'cause' ->> 0 = leg.id::text)
             <> CASE WHEN leg.status = 'completed' AND leg.payload ->> 'depth' <> '0'
                     THEN ARRAY[leg.run_count, leg.run_count] ELSE '{}' END",
    ),
    (
        Check::TaskRuns,
        "has completed, but no sum with its key has run afterwards",
        "SELECT leg.id FROM finished leg
         WHERE leg.kind = 'leg' AND leg.status = 3 AND leg.payload ->> 'depth' <> '0'
           AND NOT EXISTS (
             SELECT FROM finished sum
             WHERE sum.status = 3 AND sum.claimed_at > leg.finished_at
               AND sum.dedup_key = ((leg.payload ->> 'seed')::bigint % 2)::text)",
    ),
    (
        Check::Deadline,
        "has begun a run after it had expired",
        "SELECT code.id FROM finished code, unnest($1::bigint[], $2::bigint[]) began (job, run)
         WHERE code.id = began.job AND code.created_at + interval '1 s' < coalesce(
           (SELECT max(claimed_at) FROM journal WHERE job_id = began.job AND run_no = began.run),
           code.claimed_at)",
    ),
    (
        Check::TaskRuns,
        "has expired too early",
        "SELECT id FROM finished
         WHERE note = 'expired' AND (kind <> 'code' OR claimed_at < created_at + interval '1 s')",
    ),
    (
        Check::NoError,
        "has failed, because the server has refused its tasks",
        "SELECT job_id FROM journal_entries WHERE note LIKE '%has not stored%'",
    ),
];

fn judge(client: &mut Client, world: &World) -> Outcomes<Vec<Breach>> {
    let (jobs, runs): (Vec<i64>, Vec<i64>) = lock(&world.codes).iter().copied().unzip();
    let mut breaches = Vec::new();
    for (check, what, sql) in RULES {
        let rows = if sql.contains("$1") { client.query(sql, &[&jobs, &runs])? } else { client.query(sql, &[])? };
        breaches.extend(rows.iter().map(|row| check.broken(format!("job {} {what}", row.get::<_, i64>(0)))));
    }
    Ok(breaches)
}

#[test]
fn next_jobs_and_expiry_break_no_rule() -> Outcomes {
    let server = Server::start()?;
    let found = super::campaign::side_by_side(0..test_support::size(6, 20), |seed| play(&server, seed));
    let found = found.into_iter().map(|breaches| match breaches {
        Ok(breaches) => breaches.iter().map(|it| format!("{it}\n")).collect(),
        Err(error) => format!("{error}\n"),
    });
    assert_eq!(String::from_iter(found), "");
    Ok(())
}
