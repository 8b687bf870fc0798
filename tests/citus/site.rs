//! The fixture of one test: a schema on a cluster, with its roles, queues and workers.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use postgres::{Client, NoTls};
use test_support::cluster::{Citus, Cluster, DATABASE};
use test_support::wait::until;
use venturi::{Batch, CancellationToken, Database, Error, JobId, JobInfo, JobStatus, r#async, blocking};

use crate::shop::{Alarm, Chat, Lookup, Mail, Order, Posting, Shop, Transfer, Visit, Webhook};

/// The roles of a cluster. A dump only names them.
const ROLES: &str = "
    CREATE ROLE owner LOGIN; CREATE ROLE producer LOGIN; CREATE ROLE worker LOGIN;
    CREATE ROLE reader LOGIN; CREATE ROLE operator LOGIN; CREATE ROLE caller LOGIN;
    GRANT producer TO caller;
    GRANT CREATE ON DATABASE venturi TO owner;";

/// A table of the application.
const EFFECTS: &str =
    "CREATE TABLE public.effect (part int, site text, what text); GRANT ALL ON public.effect TO PUBLIC;";
const DISTRIBUTE_EFFECTS: &str = "SELECT create_distributed_table('public.effect', 'part', shard_count => 4);";

/// Workers learn of some events only with their poll there.
const POLL: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Front {
    Threads,
    Futures,
}

pub(crate) const FRONTS: [Front; 2] = [Front::Threads, Front::Futures];

/// A cluster for one test, with the roles and the application's table.
pub(crate) fn cluster(nodes: usize) -> Citus {
    let citus = empty_cluster(nodes);
    citus.coordinator().psql(&[EFFECTS, DISTRIBUTE_EFFECTS].concat()).unwrap();
    citus
}

/// A cluster that has only the roles.
pub(crate) fn empty_cluster(nodes: usize) -> Citus {
    let citus = Citus::start(nodes).unwrap();
    citus.coordinator().psql(ROLES).unwrap();
    citus
}

/// A server without Citus, with the roles and the application's table.
pub(crate) fn single_server() -> Cluster {
    let server = Cluster::start().unwrap();
    server.admit("host all all 127.0.0.1/32 trust").unwrap();
    server.restart().unwrap();
    server.psql(&[ROLES, EFFECTS].concat()).unwrap();
    server
}

/// The cluster of the tests that change nothing but their schemas.
pub(crate) fn shared() -> &'static Citus {
    static SHARED: OnceLock<Citus> = OnceLock::new();
    SHARED.get_or_init(|| cluster(2))
}

/// The ports of the coordinator and of all nodes.
pub(crate) fn ports(citus: &Citus) -> Vec<u16> {
    citus.servers().map(Cluster::port).collect()
}

/// Runs a test in each front-end on the shared cluster: through the coordinator, and at the schema's node.
pub(crate) fn both(test: impl Fn(&Site)) {
    static BALANCER: OnceLock<u16> = OnceLock::new();
    let balancer = *BALANCER.get_or_init(|| crate::balancer::before(shared()));
    // A new schema takes seconds there, so all four runs have the same one.
    let site = Site::new(shared().coordinator(), Front::Threads);
    for front in FRONTS {
        test(&site.emptied().on(front));
    }
    test(&site.emptied().through(&ports(shared())));
    test(&site.emptied().on(Front::Futures).through(&[balancer]));
}

/// Calls a method of the site's front-end: `call!(queues.cancel(id))`.
macro_rules! call {
    ($queues:ident.$($call:tt)+) => {
        match &$queues {
            $crate::site::Queues::Threads(queue) => queue.$($call)+,
            $crate::site::Queues::Futures(queue) => futures_lite::future::block_on(queue.$($call)+),
        }
    };
}
pub(crate) use call;

/// A queue of either front-end.
pub(crate) enum Queues {
    Threads(blocking::Queue),
    Futures(r#async::Queue),
}

#[derive(Clone)]
pub(crate) struct Site {
    pub(crate) front: Front,
    pub(crate) schema: String,
    pub(crate) shop: Arc<Shop>,
    /// The coordinator.
    port: u16,
    /// The servers that workers and queues know. The application uses the first one.
    hosts: Vec<u16>,
}

impl Site {
    /// A new schema with the documented grants.
    pub(crate) fn new(server: &Cluster, front: Front) -> Self {
        static MADE: AtomicUsize = AtomicUsize::new(0);
        Self::named(server, front, &format!("shop_{}", MADE.fetch_add(1, Ordering::Relaxed)))
    }

    pub(crate) fn named(server: &Cluster, front: Front, schema: &str) -> Self {
        let site = Self::existing(server, front, schema);
        site.migrate().unwrap();
        let grants = ["producer", "worker", "reader", "operator"]
            .map(|role| format!("SELECT {schema}.grant_role('{role}', '{role}');"));
        server.psql(&format!("SET ROLE owner; {}", grants.concat())).unwrap();
        site
    }

    /// A schema that the test makes by itself.
    pub(crate) fn existing(server: &Cluster, front: Front, schema: &str) -> Self {
        let _ = env_logger::builder().is_test(true).try_init();
        let port = server.port();
        let shop = Shop { url: url(port, "worker"), schema: schema.to_owned(), notes: Mutex::default() };
        Self { front, schema: schema.to_owned(), shop: Arc::new(shop), port, hosts: vec![port] }
    }

    /// The same schema and handlers, for programs that know these servers.
    pub(crate) fn through(&self, hosts: &[u16]) -> Self {
        Self { hosts: hosts.to_vec(), ..self.clone() }
    }

    /// The same schema without its rows, and handlers without notes.
    fn emptied(&self) -> Self {
        let deletes = self.value(
            "SELECT string_agg(format('DELETE FROM %I', table_name), ';' ORDER BY table_name IN ('lane_change', 'kind_state'))
             FROM list_shards() WHERE table_name NOT IN ('migration', 'id_range')",
        );
        self.value(&format!("{deletes}; DELETE FROM public.effect WHERE site = '{}'", self.schema));
        let shop = Shop { url: self.shop.url.clone(), schema: self.schema.clone(), notes: Mutex::default() };
        Self { shop: Arc::new(shop), ..self.clone() }
    }

    pub(crate) fn on(&self, front: Front) -> Self {
        Self { front, ..self.clone() }
    }

    pub(crate) fn url(&self, role: &str) -> String {
        url(self.hosts[0], role)
    }

    pub(crate) fn database(&self, role: &str) -> Database {
        let hosts = Vec::from_iter(self.hosts.iter().map(|port| format!("127.0.0.1:{port}"))).join(",");
        let url = format!("postgres://{role}@{hosts}/{DATABASE}?application_name={}", self.schema);
        Database::new(&url).unwrap().schema(&self.schema).unwrap()
    }

    pub(crate) fn migrate(&self) -> Result<(), Error> {
        match self.front {
            Front::Threads => blocking::migrate(&self.database("owner")),
            Front::Futures => futures_lite::future::block_on(r#async::migrate(&self.database("owner"))),
        }
    }

    pub(crate) fn queue(&self, role: &str) -> Queues {
        match self.front {
            Front::Threads => Queues::Threads(blocking::Queue::lazy(&self.database(role))),
            Front::Futures => Queues::Futures(r#async::Queue::lazy(&self.database(role))),
        }
    }

    /// A session with the schema on its path.
    pub(crate) fn session(&self, role: &str) -> Client {
        let mut client = Client::connect(&self.url(role), NoTls).unwrap();
        client.batch_execute(&format!("SET search_path = {}", self.schema)).unwrap();
        client
    }

    /// The one value of a superuser's query, as text.
    pub(crate) fn value(&self, sql: &str) -> String {
        let messages = self.through(&[self.port]).session("venturi").simple_query(sql).unwrap();
        let value = messages.iter().find_map(|message| match message {
            postgres::SimpleQueryMessage::Row(row) => row.get(0),
            _ => None,
        });
        value.unwrap_or_default().to_owned()
    }

    /// The port of the node that has the schema.
    pub(crate) fn node(&self) -> u16 {
        self.value("SELECT nodeport FROM citus_shards WHERE table_name = 'live'::regclass").parse().unwrap()
    }

    /// The port of the node that does not have it.
    pub(crate) fn other_node(&self, citus: &Citus) -> u16 {
        let schema_node = self.node();
        citus.nodes().iter().map(Cluster::port).find(|port| *port != schema_node).unwrap()
    }

    /// Says if workers and queues have so many connections to this server, and none to another one.
    pub(crate) fn has_connections(&self, citus: &Citus, port: u16, count: usize) -> bool {
        let sql = format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{}'", self.schema);
        let is_right =
            |server: &Cluster| server.psql(&sql).unwrap() == if server.port() == port { count } else { 0 }.to_string();
        citus.servers().all(is_right)
    }

    pub(crate) fn await_connections(&self, citus: &Citus, port: u16, count: usize) {
        until("all connections are at one server", || self.has_connections(citus, port, count));
    }

    /// Moves the schema, unless it is there already.
    pub(crate) fn move_to(&self, node: u16) {
        self.move_in_mode(node, "auto");
    }

    pub(crate) fn move_in_mode(&self, node: u16, transfer_mode: &str) {
        if self.node() != node {
            // Citus refuses a move to a node that still has the tables of an earlier one.
            until("the old tables are gone", || {
                self.value("CALL citus_cleanup_orphaned_resources()");
                self.value("SELECT count(*) FROM pg_dist_cleanup") == "0"
            });
            self.value(&format!("SELECT citus_schema_move('{}', '127.0.0.1', {node}, '{transfer_mode}')", self.schema));
        }
    }

    pub(crate) fn work(&self) -> Working {
        self.work_with(POLL)
    }

    pub(crate) fn work_with(&self, poll_max: Duration) -> Working {
        self.work_on(self.database("worker"), poll_max)
    }

    pub(crate) fn work_on(&self, database: Database, poll_max: Duration) -> Working {
        let (front, shop) = (self.front, Arc::clone(&self.shop));
        macro_rules! builder {
            ($front:ident) => {
                $front::Worker::builder(shop)
                    .database(database)
                    .concurrency(8)
                    .fetch_ahead(100)
                    .poll_max(poll_max)
                    .register::<Mail>()
                    .register::<crate::shop::Invoice>()
                    .register::<Webhook>()
                    .register::<Alarm>()
                    .register::<Posting>()
                    .register::<Lookup>()
                    .register::<Chat>()
                    .register::<Order>()
                    .register::<Transfer>()
                    .register_batch::<Visit>(Batch::up_to(5).linger(crate::shop::HOUR))
            };
        }
        let stop = CancellationToken::new();
        let token = stop.clone();
        let thread = thread::spawn(move || match front {
            Front::Threads => builder!(blocking).build()?.run(token).map(drop),
            Front::Futures => tokio::runtime::Runtime::new()
                .unwrap()
                .block_on(async { builder!(r#async).spawner(tokio::spawn).build()?.run(token).await.map(drop) }),
        });
        Working { stop, thread: Some(thread) }
    }

    pub(crate) fn job(&self, id: JobId) -> JobInfo {
        let queue = self.queue("reader");
        call!(queue.job(id)).unwrap().unwrap()
    }

    pub(crate) fn await_status(&self, id: JobId, status: JobStatus) {
        self.await_job(id, &status.to_string(), |job| job.status == status);
    }

    pub(crate) fn await_wait(&self, id: JobId, signal: &str) {
        let note = format!("waits for signal: {signal}");
        self.await_job(id, &note, |job| job.status == JobStatus::Pending && job.note.as_ref() == Some(&note));
    }

    fn await_job(&self, id: JobId, what: &str, is_there: impl Fn(&JobInfo) -> bool) {
        let queue = self.queue("reader");
        until(&format!("job {id}: {what}"), || {
            let job = call!(queue.job(id)).unwrap().unwrap();
            assert!(is_there(&job) || !job.status.is_finished(), "job {id} is not {what}: {job:?}");
            is_there(&job)
        });
    }

    /// What the handlers have noted with this beginning.
    pub(crate) fn notes(&self, beginning: &str) -> Vec<String> {
        self.shop.notes.lock().unwrap().iter().filter(|note| note.starts_with(beginning)).cloned().collect()
    }

    pub(crate) fn await_notes(&self, beginning: &str, count: usize) -> Vec<String> {
        until(&format!("{count} notes of {beginning:?}"), || self.notes(beginning).len() >= count);
        self.notes(beginning)
    }

    /// The committed effects, each as often as it has happened.
    pub(crate) fn effects(&self) -> String {
        let rows = format!("public.effect WHERE part = 0 AND site = '{}'", self.schema);
        self.value(&format!("SELECT string_agg(what, ', ' ORDER BY what) FROM {rows}"))
    }

    /// The codes of the doctor's errors.
    pub(crate) fn errors_of_doctor(&self) -> Vec<&'static str> {
        let queue = self.queue("reader");
        let findings = call!(queue.doctor()).unwrap();
        findings.iter().filter(|it| it.severity == venturi::Severity::Error).map(|it| it.code).collect()
    }
}

fn url(port: u16, role: &str) -> String {
    format!("postgres://{role}@127.0.0.1:{port}/{DATABASE}")
}

/// A worker that runs until it is dropped.
pub(crate) struct Working {
    stop: CancellationToken,
    thread: Option<JoinHandle<Result<(), Error>>>,
}

impl Working {
    /// Waits until the worker ends by itself, and returns its error.
    pub(crate) fn refusal(mut self) -> Error {
        until("the worker refuses", || self.thread.as_ref().unwrap().is_finished());
        self.thread.take().unwrap().join().unwrap().unwrap_err()
    }
}

impl Drop for Working {
    fn drop(&mut self) {
        self.stop.cancel();
        let ended = self.thread.take().map(JoinHandle::join);
        assert!(thread::panicking() || matches!(ended, None | Some(Ok(Ok(())))), "{ended:?}");
    }
}
