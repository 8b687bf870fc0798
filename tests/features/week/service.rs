//! Three versions of a service, whose server and worker share a process.
//!
//! The process is this test program. Each line on its standard input is a request.

use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::eventually;
use venturi::schedule::{Missed, Schedule};
use venturi::{CancellationToken, Database, Submit, Task, TaskError, r#async, blocking};

use super::HOUR;

const ORDERS: &str = "VENTURI_TEST_SERVICE";

/// So many that an old worker gets some of them.
pub(super) const CODES_OF_A_REQUEST: usize = 6;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Version {
    First,
    /// It sends codes by SMS, renames the schedule of the report, gives `Sweep` a field, drops the
    /// purge and adds invoices.
    Second,
    /// It sends codes to an app, renames the kind of the report, and changes the times and the
    /// payload of the stock's schedule.
    Third,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Orders {
    pub(super) url: String,
    pub(super) schema: String,
    pub(super) version: Version,
    pub(super) is_async: bool,
    /// The cron expression of the report.
    pub(super) hourly: String,
}

/// The operator schedules it.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "audit")]
pub(super) struct Audit;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ledger")]
struct CloseLedger;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "stock")]
struct SyncStock(u32);

mod first {
    use super::{Deserialize, Serialize, Task};

    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "login_code")]
    pub(super) enum LoginCode {
        Mail,
    }

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "report")]
    pub(super) struct Report(pub(super) u32);

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "sweep")]
    pub(super) struct Sweep;

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "purge")]
    pub(super) struct Purge;
}

mod second {
    use super::{Deserialize, Serialize, Task};

    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "login_code")]
    pub(super) enum LoginCode {
        Mail,
        Sms,
    }

    #[derive(Default, Serialize, Deserialize, Task)]
    #[task(kind = "sweep")]
    pub(super) struct Sweep {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        depth: Option<u32>,
    }

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "invoice")]
    pub(super) struct Invoice;
}

mod third {
    use super::{Deserialize, Serialize, Task};

    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "login_code")]
    pub(super) enum LoginCode {
        Mail,
        Sms,
        App,
    }

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "make_report", formerly = ["report"])]
    pub(super) struct Report(pub(super) u32);
}

fn every<T: Task>(name: &str, hours: u32, task: T) -> Schedule {
    Schedule::every(name, hours * HOUR).unwrap().of(task)
}

/// Registers a handler for each of these tasks. The database shows what they have run.
macro_rules! handle {
    ($builder:expr, $($task:ty),*) => { $builder$(.register_fn(|_: $task| Ok::<(), TaskError>(())))* };
}

/// The worker of a version, for the front-end that has this `Worker`.
macro_rules! worker {
    ($worker:ty, $orders:expr, $database:expr) => {{
        let ledger = Schedule::every("ledger", 24 * HOUR).unwrap().missed(Missed::Each(4)).of(CloseLedger);
        let builder = <$worker>::recommended(()).database($database).schedule(ledger);
        let builder = handle!(builder, Audit, CloseLedger, SyncStock);
        let (hourly, zone) = (&$orders.hourly, "Asia/Tokyo");
        let builder = match $orders.version {
            Version::First => handle!(builder, first::LoginCode, first::Report, first::Sweep, first::Purge)
                .cron_in("report", hourly, zone, first::Report(7))
                .schedule(every("sweep", 1, first::Sweep))
                .schedule(every("purge", 1, first::Purge))
                .schedule(every("stock", 2, SyncStock(100))),
            Version::Second => handle!(builder, second::LoginCode, first::Report, second::Sweep, second::Invoice)
                .cron_in("sales-report", hourly, zone, first::Report(7))
                .schedule(every("sweep", 1, second::Sweep::default()))
                .schedule(every("invoice", 1, second::Invoice))
                .schedule(every("stock", 2, SyncStock(100))),
            Version::Third => handle!(builder, third::LoginCode, third::Report, second::Sweep, second::Invoice)
                .cron_in("sales-report", hourly, zone, third::Report(7))
                .schedule(every("sweep", 1, second::Sweep::default()))
                .schedule(every("invoice", 1, second::Invoice))
                .schedule(every("stock", 3, SyncStock(500))),
        };
        builder.build().unwrap()
    }};
}

/// Its sweep is still pending when the next version comes.
fn serve_request(queue: &blocking::Queue, code: impl Task + Clone, sweep: impl Task) {
    queue.enqueue(Submit::new(sweep).lane("requests").delay(Duration::from_secs(5_400))).unwrap();
    for _ in 0..CODES_OF_A_REQUEST {
        queue.enqueue(code.clone()).unwrap();
    }
}

#[test]
#[ignore = "another test starts it as a child process"]
fn child_process() {
    let orders: Orders = serde_json::from_str(&std::env::var(ORDERS).unwrap()).unwrap();
    env_logger::Builder::new().filter_level(log::LevelFilter::Warn).init();
    let database = Database::new(&orders.url).unwrap().schema(&orders.schema).unwrap();
    let stop = CancellationToken::new();
    let at_signal = stop.clone();
    ctrlc::set_handler(move || at_signal.cancel()).unwrap();

    let (queue, version, at_end) = (blocking::Queue::lazy(&database), orders.version, stop.clone());
    std::thread::spawn(move || {
        for _request in std::io::stdin().lines() {
            match version {
                Version::First => serve_request(&queue, first::LoginCode::Mail, first::Sweep),
                Version::Second => serve_request(&queue, second::LoginCode::Sms, second::Sweep::default()),
                Version::Third => serve_request(&queue, third::LoginCode::App, second::Sweep::default()),
            }
        }
        // The parent has ended.
        at_end.cancel();
    });

    if orders.is_async {
        futures_lite::future::block_on(worker!(r#async::Worker<()>, orders, database).run(stop)).unwrap();
    } else {
        worker!(blocking::Worker<()>, orders, database).run(stop).unwrap();
    }
}

/// A process of the service. It is killed on drop.
pub(super) struct Process(Child);

impl Process {
    pub(super) fn start(orders: &Orders) -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["features::week::service::child_process", "--exact", "--ignored", "--nocapture"]);
        command.env(ORDERS, serde_json::to_string(orders).unwrap());
        Self(command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap())
    }

    pub(super) fn request(&mut self) {
        writeln!(self.0.stdin.as_mut().unwrap()).unwrap();
    }

    /// Stops it as a deployment does.
    pub(super) fn terminate(mut self) {
        let sent = Command::new("sh").args(["-c", r#"kill -s TERM "$0""#, &self.0.id().to_string()]).status();
        assert!(sent.unwrap().success());
        let status = eventually("the process has ended", || self.0.try_wait().unwrap());
        assert!(status.success(), "{status}");
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
