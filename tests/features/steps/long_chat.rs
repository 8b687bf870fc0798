//! The chat of the signals guide, for thousands of messages: with handovers, failures, killed workers, and timeouts after which it starts anew.

use std::io::Read;
use std::ops::Range;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicI32, Ordering};

use futures_lite::future::block_on;
use test_support::wait::{for_a_while, until};
use venturi::{CancellationToken, Context, Submit};

use super::*;

const SENDERS: i32 = 4;
const ROUNDS: u32 = 100;
const KEY: &str = "chat-7";

/// The senders are at most so many messages ahead of the replies.
const AHEAD: i32 = 40;

/// The timeout of a chat in the worker processes.
const SHORT: Duration = Duration::from_millis(300);

/// It has the orders for a worker process.
const VARIABLE: &str = "VENTURI_TEST_CHAT";

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "chat", attempts_in_a_row = 5, backoff = "5ms".."20ms", result = ())]
struct Chat;

/// What the handlers of one worker share.
struct Desk {
    url: String,
    schema: String,
    timeout: Duration,
    client: Mutex<Option<Client>>,
}

impl Desk {
    fn new(url: &str, schema: &str, timeout: Duration) -> Self {
        Self { url: url.to_owned(), schema: schema.to_owned(), timeout, client: Mutex::default() }
    }

    /// Each fifth reply fails once. The job and the round are its idempotency key, as for any step whose worker may die.
    fn reply(&self, message: i32, job: JobId, round: u32) -> Result<(), TaskError> {
        let mut client = self.client.lock().expect("no panic");
        let client = match &mut *client {
            Some(client) => client,
            none => none.insert(Client::connect(&self.url, NoTls)?),
        };
        let schema = &self.schema;
        let fails = format!("INSERT INTO {schema}.failed VALUES ({message}) ON CONFLICT DO NOTHING");
        if message % 5 == 0 && client.execute(&fails, &[])? > 0 {
            return Err("the model is busy".into());
        }
        Ok(client.batch_execute(&format!(
            "INSERT INTO {schema}.reply (message, job, round) VALUES ({message}, {job}, {round}) ON CONFLICT DO NOTHING"
        ))?)
    }

    fn database(&self) -> Database {
        Database::new(&self.url).and_then(|it| it.schema(&self.schema)).expect("a database")
    }
}

/// A blocking client can't be dropped within a runtime.
impl Drop for Desk {
    fn drop(&mut self) {
        let client = self.client.get_mut().expect("no panic").take();
        std::thread::scope(|scope| _ = scope.spawn(|| drop(client)));
    }
}

impl venturi::blocking::Handler<Desk> for Chat {
    fn handle(&self, context: &mut Context<()>, desk: &Desk) -> Result<Outcome, TaskError> {
        use venturi::blocking::Steps;
        for round in 1..=ROUNDS {
            let wait = format!("message {round}");
            let Some(message) = context.next_signal_or_close::<i32>(&wait, "message", desk.timeout)? else {
                return Ok(Outcome::completed_with("timed out"));
            };
            context.step(&format!("reply {round}"), || desk.reply(message, context.job_id(), round))?;
        }
        context.continue_as(self)
    }
}

impl venturi::r#async::Handler<Desk> for Chat {
    async fn handle(&self, context: &mut Context<()>, desk: &Desk) -> Result<Outcome, TaskError> {
        use venturi::r#async::Steps;
        let job = context.job_id();
        for round in 1..=ROUNDS {
            let wait = format!("message {round}");
            let Some(message) = context.next_signal_or_close::<i32>(&wait, "message", desk.timeout).await? else {
                return Ok(Outcome::completed_with("timed out"));
            };
            let reply = async || tokio::task::block_in_place(|| desk.reply(message, job, round));
            context.step(&format!("reply {round}"), reply).await?;
        }
        context.continue_as(self)
    }
}

fn work(front: Front, desk: Desk, stop: CancellationToken) {
    let database = desk.database();
    match front {
        Front::Threads => {
            let worker = venturi::blocking::Worker::builder(desk).database(database).register::<Chat>();
            worker.build().and_then(|worker| worker.run(stop))
        }
        Front::Futures => tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
            let worker = venturi::r#async::Worker::builder(desk).database(database).register::<Chat>();
            worker.spawner(tokio::spawn).build()?.run(stop).await
        }),
    }
    .expect("it ends");
}

/// Stops a worker, also if the test fails.
struct StopOnDrop(CancellationToken);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// Not a test. The worker processes of the test beside it run this.
#[test]
fn child_process() {
    let Ok(orders) = std::env::var(VARIABLE) else { return };
    let (url, schema, is_async): (String, String, bool) = serde_json::from_str(&orders).expect("orders");
    let stop = CancellationToken::new();
    std::thread::scope(|scope| {
        // The death of the parent closes the other end.
        scope.spawn(|| {
            drop(std::io::stdin().read(&mut [0]));
            stop.cancel();
        });
        let front = if is_async { Front::Futures } else { Front::Threads };
        work(front, Desk::new(&url, &schema, SHORT), stop.clone());
    });
}

/// A worker process, which is killed on drop.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).expect("a child of ours");
    }
}

/// The recipe of the signals guide. Returns `false` for an event that was sent before.
macro_rules! start_or_push {
    ($queue:expr, $message:expr, $($await:tt)*) => {{
        let (chat, event) = (Submit::new(Chat).once_until_ended(KEY), format!("event {}", $message));
        $queue.push_or_start(chat, "message", &$message, Some(&event))$($await)*.expect("an answer") != SignalOutcome::NotNeeded
    }};
}

enum Sender {
    Blocking(venturi::blocking::Queue),
    Async(venturi::r#async::Queue),
}

impl Sender {
    fn send(&self, message: i32) -> bool {
        match self {
            Self::Blocking(queue) => start_or_push!(queue, message,),
            Self::Async(queue) => block_on(async { start_or_push!(queue, message, .await) }),
        }
    }
}

struct Scene {
    fixture: Fixture,
    /// All sessions that touch the tables have this URL, so that the test can wait for their ends.
    url: String,
    /// As the test has last seen it.
    replies: AtomicI32,
    client: Mutex<Client>,
}

impl Scene {
    fn new(front: Front) -> Self {
        let fixture = Fixture::with_schema(front, SpareSchema::fresh());
        fixture.value(
            "CREATE TABLE failed (message int PRIMARY KEY);
             CREATE TABLE reply (nth serial, message int, job bigint, round int, PRIMARY KEY (job, round))",
        );
        let joint = if fixture.notes.url.contains('?') { '&' } else { '?' };
        let url = format!("{}{joint}application_name={}", fixture.notes.url, fixture.schema.name());
        let client = Mutex::new(fixture.session());
        Self { fixture, url, replies: AtomicI32::new(0), client }
    }

    fn desk(&self) -> Desk {
        Desk::new(&self.url, self.fixture.schema.name(), DAY)
    }

    fn sender(&self) -> Sender {
        let database = self.desk().database();
        match self.fixture.front {
            Front::Threads => Sender::Blocking(venturi::blocking::Queue::connect(&database).expect("a queue")),
            Front::Futures => Sender::Async(block_on(venturi::r#async::Queue::connect(&database)).expect("a queue")),
        }
    }

    fn process(&self) -> Process {
        let orders = (&self.url, self.fixture.schema.name(), matches!(self.fixture.front, Front::Futures));
        let mut command = Command::new(std::env::current_exe().expect("this program"));
        command.args(["features::steps::long_chat::child_process", "--exact"]);
        command.env(VARIABLE, serde_json::to_string(&orders).expect("orders"));
        Process(command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().expect("a child"))
    }

    fn number(&self, sql: &str) -> i32 {
        self.client.lock().expect("no panic").query_one(sql, &[]).expect("an answer").get(0)
    }

    fn count(&self, rows: &str) -> i32 {
        self.number(&format!("SELECT count(*)::int FROM {rows}"))
    }

    fn sessions(&self) -> String {
        format!("pg_stat_activity WHERE application_name = '{}'", self.fixture.schema.name())
    }

    /// The rows that the server has read from venturi's tables. A session reports its counts when it ends.
    fn rows_read(&self) -> i64 {
        until("the sessions have ended", || self.count(&self.sessions()) == 0);
        let sql = "SELECT sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) FROM pg_stat_all_tables
                   WHERE schemaname = current_schema AND relname NOT IN ('reply', 'failed')";
        self.fixture.value(sql).parse().expect("a number")
    }

    /// Lets a worker answer these messages, and returns the rows that were read for that. It gets ten at a time, so that the number of
    /// its runs does not depend on its speed.
    fn measure(&self, messages: Range<i32>) -> i64 {
        let before = self.rows_read();
        std::thread::scope(|scope| {
            let (sender, stop) = (self.sender(), StopOnDrop(CancellationToken::new()));
            let token = stop.0.clone();
            scope.spawn(|| work(self.fixture.front, self.desk(), token));
            for first in messages.step_by(10) {
                self.fixture.queue.pause_kind("chat").expect("an answer");
                (first..first + 10).for_each(|message| assert!(sender.send(message)));
                self.fixture.queue.resume_kind("chat").expect("an answer");
                until("ten replies", || self.count("reply") == first + 10);
                until("the chat waits", || self.count("live WHERE visible_at > now() + interval '1 hour'") == 1);
            }
        });
        self.rows_read() - before
    }

    /// Each sender has every fourth message, and repeats an event that is recent, a handover ago or a chat ago.
    fn send_share(&self, sender: i32, messages: Range<i32>) {
        let queue = self.sender();
        let own = messages.filter(|message| message % SENDERS == sender);
        for (message, back) in own.zip([0, 30, 200].into_iter().cycle()) {
            until("the chat has caught up", || message < self.replies.load(Ordering::Relaxed) + AHEAD);
            assert!(queue.send(message), "message {message} is new");
            let earlier = message - SENDERS * back;
            assert!(earlier < 0 || !queue.send(earlier), "message {earlier} was sent before");
        }
    }

    /// Lets four senders and two processes work, and kills the process that has the chat after each 150 replies.
    fn talk(&self, messages: Range<i32>, workers: &mut [Process; 2]) {
        let mut next_kill = messages.start + 150;
        std::thread::scope(|scope| {
            for sender in 0..SENDERS {
                let messages = messages.clone();
                scope.spawn(move || self.send_share(sender, messages));
            }
            while self.replies.load(Ordering::Relaxed) < messages.end {
                let seen = self.replies.load(Ordering::Relaxed);
                until("a further reply", || {
                    for_a_while(Duration::from_millis(30), "the workers need the cores");
                    self.replies.store(self.count("reply"), Ordering::Relaxed);
                    self.recover(workers);
                    self.replies.load(Ordering::Relaxed) > seen
                });
                if seen >= next_kill {
                    next_kill += 150;
                    let pid = self.number("SELECT coalesce(max(split_part(claimed_by, ':', 2)::int), 0) FROM live");
                    let [first, second] = workers;
                    *(if second.0.id() == pid.unsigned_abs() { second } else { first }) = self.process();
                }
            }
        });
    }

    /// Takes back what the killed processes have left. No worker or sender may be alive.
    fn clear_up_after_kills(&self) {
        // The session of a killed process finishes its statement, and may commit a claim or a declaration.
        let end = format!("SELECT count(pg_terminate_backend(pid))::int FROM {}", self.sessions());
        until("their sessions have ended", || self.number(&end) == 0);
        until("no claim is left", || {
            self.recover(&[]);
            self.count("live WHERE state = 2") == 0
        });
        // Other workers would remove the killed ones within minutes.
        self.fixture.value("DELETE FROM declaration; DELETE FROM worker");
    }

    /// Lets the lease of a killed process expire now.
    fn recover(&self, workers: &[Process]) {
        let alive = Vec::from_iter(workers.iter().map(|worker| worker.0.id()));
        let expire = format!(
            "WITH lost AS (
               UPDATE live SET claim_expires_at = now() - interval '1 hour'
               WHERE state = 2 AND split_part(claimed_by, ':', 2)::int <> ALL (ARRAY{alive:?}::int[]) RETURNING 1)
             SELECT count(*)::int FROM lost"
        );
        if self.number(&expire) > 0 {
            self.fixture.queue.recover_stale_after(Duration::ZERO).expect("an answer");
        }
    }
}

fn a_long_chat_answers_each_message_once_in_order_and_at_a_flat_cost(front: Front) {
    let messages = test_support::size(1_400, 5_000);
    let part = (messages - 200) / 6;
    let scene = Scene::new(front);
    let first = scene.measure(0..100);
    scene.replies.store(100, Ordering::Relaxed);
    let mut workers = [scene.process(), scene.process()];
    let timeouts = || scene.count("finished WHERE note = 'timed out'");
    for nth in 0..6 {
        scene.talk(100 + nth * part..100 + (nth + 1) * part, &mut workers);
        if nth % 2 == 0 {
            let before = timeouts();
            until("the chat has timed out", || {
                scene.recover(&workers);
                timeouts() > before || scene.count("live") == 0
            });
        } else if nth < 5 {
            for_a_while(SHORT, "the next messages meet the end of the chat");
        }
    }
    drop(workers);
    scene.clear_up_after_kills();
    let last = scene.measure(messages - 100..messages);

    assert_eq!([scene.count("reply"), scene.count("(SELECT DISTINCT message FROM reply) m")], [messages; 2]);
    let overtaken = "(SELECT message < lag(message) OVER (PARTITION BY message % 4 ORDER BY nth) AS is_late FROM reply) r WHERE is_late";
    assert_eq!(scene.count(overtaken), 0);
    assert_eq!([scene.count("failed"), scene.count("finished WHERE status > 3")], [messages / 5, 0]);
    let (handovers, kills) = (scene.count("finished") - timeouts(), scene.count("journal WHERE event = 9"));
    assert!(
        handovers >= messages / 200 && timeouts() >= 3 && kills >= 1,
        "{handovers} handovers, {} timeouts, {kills} kills",
        timeouts()
    );
    assert!(first > 0 && 2 * last <= 3 * first, "{first} rows for the first hundred, {last} for the last");
}

#[test]
fn on_threads_a_long_chat_answers_each_message_once_in_order_and_at_a_flat_cost() {
    a_long_chat_answers_each_message_once_in_order_and_at_a_flat_cost(Front::Threads);
}

mod repeats {
    use super::*;

    #[test]
    fn in_futures_a_long_chat_answers_each_message_once_in_order_and_at_a_flat_cost() {
        a_long_chat_answers_each_message_once_in_order_and_at_a_flat_cost(Front::Futures);
    }
}

#[test]
fn a_chat_goes_on_after_its_worker_was_killed_during_the_commit_of_a_claim() {
    test_support::not_on_citus!("it puts a trigger on a table");
    let scene = Scene::new(Front::Futures);
    let mut gate = scene.fixture.session();
    gate.batch_execute(
        "CREATE FUNCTION slow_commit() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
           AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(TG_RELID::bigint); RETURN NULL; END';
         CREATE CONSTRAINT TRIGGER slow_commit AFTER UPDATE ON live INITIALLY DEFERRED
           FOR EACH ROW WHEN (NEW.state = 2) EXECUTE FUNCTION slow_commit();
         SELECT pg_advisory_lock('live'::regclass::bigint)",
    )
    .expect("a trigger");
    scene.fixture.queue.enqueue(Submit::new(Chat).once_until_ended(KEY)).expect("an answer");
    let worker = scene.process();
    until("the claim commits", || scene.count("pg_locks WHERE objid = 'live'::regclass AND NOT granted") == 1);
    drop(worker);
    scene.clear_up_after_kills();
    drop(gate);
    scene.measure(0..10);
}
