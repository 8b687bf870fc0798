//! What the code declares holds: the payments of an account are booked one by one and in order.
//! They come in each way, with and without their lane, while operators override other limits, and
//! while jobs die and continue as new ones.
//!
//! A job without its lane is claimed once without a run of its handler, which the oracle of the
//! workloads would take for a lost run. So this has its own database and checks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::thread;

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::dice::Dice;
use venturi::{
    CancellationToken, Context, Database, JobFilter, JobStatus, Limits, Outcome, RawJob, Task, TaskError, r#async,
    blocking,
};

use super::oracle::{Breach, Check};
use super::server::Server;
use super::stage::until;
use super::workload::ms;
use super::{Outcomes, lock};

const ACTIONS: u32 = 60;
const ACCOUNTS: u64 = 3;

#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "book", lane = self.account, ordered)]
struct Book {
    account: u64,
    number: u32,
    /// It continues so often as a new job.
    rounds: u64,
    dies_once: bool,
}

#[derive(Default)]
struct Account {
    last: u32,
    is_busy: bool,
    has_died: bool,
}

#[derive(Default)]
struct Ledger {
    accounts: BTreeMap<u64, Account>,
    breaches: Vec<Breach>,
}

type Shared = Arc<Mutex<Ledger>>;

fn book(task: Book, context: &mut Context, ledger: &Shared) -> Result<Outcome, TaskError> {
    let dies = lock(ledger).begin(task, context);
    thread::sleep(ms(2));
    lock(ledger).accounts.entry(task.account).or_default().is_busy = false;
    match task.rounds.checked_sub(1) {
        _ if dies => Err(TaskError::permanent("the bank refuses")),
        Some(rounds) => context.continue_as(&Book { rounds, dies_once: false, ..task }),
        None => Ok(Outcome::completed()),
    }
}

impl Ledger {
    /// Returns true if the run has to die.
    fn begin(&mut self, task: Book, context: &Context) -> bool {
        let (account, job) = (self.accounts.entry(task.account).or_default(), context.job_id().get());
        if context.lane() != Some(&task.account.to_string()) {
            self.breaches.push(Check::OwnLane.of(job, format!("it runs in the lane {:?}", context.lane())));
        }
        if account.is_busy {
            self.breaches.push(Check::Width.of(job, "another payment of its account runs"));
        }
        if task.number < account.last {
            self.breaches.push(Check::LaneOrder.of(job, format!("payment {} has overtaken it", account.last)));
        }
        if account.has_died && task.number != account.last {
            self.breaches.push(Check::StoppedLane.of(job, format!("payment {} is dead", account.last)));
        }
        let dies = task.dies_once && task.number > account.last;
        *account = Account { last: account.last.max(task.number), is_busy: true, has_died: dies };
        dies
    }
}

fn work(database: &Database, ledger: &Shared, is_async: bool, stop: CancellationToken) -> Outcomes {
    if is_async {
        let worker = r#async::Worker::builder(Arc::clone(ledger)).database(database.clone()).concurrency(4);
        block_on(worker.register_fn(book).build()?.run(stop))?;
    } else {
        let worker = blocking::Worker::builder(Arc::clone(ledger)).database(database.clone()).concurrency(4);
        worker.register_fn(book).build()?.run(stop)?;
    }
    Ok(())
}

fn act(queue: &blocking::Queue, client: &mut Client, dice: &mut Dice, number: u32) -> Outcomes {
    let account = dice.roll(ACCOUNTS);
    let task = Book { account, number, rounds: dice.pick(&[0, 0, 0, 2]), dies_once: dice.roll(8) == 0 };
    let (payload, lane) = (serde_json::to_value(task)?, account.to_string());
    let by_sql = "SELECT venturi.enqueue('book', $1, lane => $2, priority => $3)";
    let priority = dice.pick(&[0, 1, 2]);
    match dice.roll(16) {
        0 => _ = queue.pause_kind(Book::KIND)?,
        1 => _ = queue.resume_kind(Book::KIND)?,
        2 => queue.set_limits(Book::KIND, None, Limits::none().in_all(dice.pick(&[1, 40])))?,
        3 => queue.set_limits(Book::KIND, dice.pick(&[None, Some(&*lane)]), Limits::none().per_lane(5))?,
        4 => _ = queue.retry_all(JobFilter::new().status(JobStatus::Dead))?,
        5..=7 => _ = queue.enqueue(task)?,
        8 | 9 => _ = queue.enqueue_raw(RawJob::new(Book::KIND, payload.to_string())?)?,
        10 => _ = client.execute(by_sql, &[&payload, &lane, &priority])?,
        _ => _ = client.execute(by_sql, &[&payload, &None::<&str>, &priority])?,
    }
    Ok(())
}

fn operate(dsn: &str, queue: &blocking::Queue, seed: u64) -> Outcomes {
    let (mut client, mut dice) = (Client::connect(dsn, NoTls)?, Dice::new(seed));
    (1..=ACTIONS).try_for_each(|number| act(queue, &mut client, &mut dice, number))?;
    queue.resume_kind(Book::KIND)?;
    until("all payments are booked", || {
        queue.retry_all(JobFilter::new().status(JobStatus::Dead))?;
        let left = queue.stats()?.total();
        Ok(left.ready + left.scheduled + left.claimed + left.dead == 0)
    })
}

fn play(server: &Server, seed: u64) -> Outcomes<Vec<Breach>> {
    let (site, ledger, stop) = (server.site()?, Shared::default(), CancellationToken::new());
    let database = Database::new(&site.dsn())?;
    thread::scope(|scope| {
        let (database, ledger, stop) = (&database, &ledger, &stop);
        let workers = [false, true].map(|is_async| scope.spawn(move || work(database, ledger, is_async, stop.clone())));
        let operated = operate(&site.dsn(), &blocking::Queue::lazy(database), seed);
        stop.cancel();
        workers.into_iter().try_for_each(|worker| worker.join().map_err(|_| "a worker has panicked")?).and(operated)
    })?;
    Ok(std::mem::take(&mut lock(&ledger).breaches))
}

#[test]
fn what_the_code_declares_holds() -> Outcomes {
    let server = Server::start()?;
    let found = super::campaign::side_by_side(0..test_support::size(4, 16), |seed| play(&server, seed));
    let found = found.into_iter().map(|breaches| match breaches {
        Ok(breaches) => breaches.iter().take(5).map(|it| format!("{it}\n")).collect(),
        Err(error) => format!("{error}\n"),
    });
    assert_eq!(String::from_iter(found), "");
    Ok(())
}
