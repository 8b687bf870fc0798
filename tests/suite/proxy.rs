//! A connection between worker and server that can be slow or lose the server's replies.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use tokio_postgres::config::Host;
use venturi::Database;

use super::place::{Place, eventually, for_a_while};

/// If no data passes for this long, no side waits for a reply.
const QUIET: Duration = Duration::from_millis(150);

/// Passes on all data, unless the test changes that.
pub(crate) struct Proxy {
    port: u16,
    line: Arc<Line>,
    wires: Arc<Mutex<Vec<Arc<Wire>>>>,
}

/// The state that all connections share. The pace is in bytes a second, and 0 means no limit.
#[derive(Default)]
struct Line {
    pace: AtomicU64,
    turn: Mutex<()>,
}

impl Line {
    fn carry(&self, bytes: usize) {
        let pace = self.pace.load(Ordering::Relaxed);
        if pace > 0 {
            let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
            thread::sleep(Duration::from_secs_f64(bytes as f64 / pace as f64));
        }
    }
}

/// One connection through the proxy.
pub(crate) struct Wire {
    client: TcpStream,
    server: TcpStream,
    mute: AtomicBool,
    passed: AtomicUsize,
    /// `true` when the server was the last to speak.
    answered: AtomicBool,
    round_trips: AtomicUsize,
    line: Arc<Line>,
}

impl Proxy {
    pub(crate) fn start(place: &Place) -> Self {
        crate::spare_schemas::retire(&place.schema);
        let config: tokio_postgres::Config = place.url.parse().expect("a proper DSN");
        let Some(Host::Tcp(host)) = config.get_hosts().first().cloned() else { panic!("the server is reached by TCP") };
        let target = (host, config.get_ports().first().copied().unwrap_or(5432));
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let wires = Arc::<Mutex<Vec<_>>>::default();
        let accepted = Arc::clone(&wires);
        let line = Arc::<Line>::default();
        let shared = Arc::clone(&line);
        thread::spawn(move || {
            for client in listener.incoming() {
                let (Ok(client), Ok(server)) = (client, TcpStream::connect((target.0.as_str(), target.1))) else {
                    return;
                };
                accepted.lock().unwrap_or_else(PoisonError::into_inner).push(Wire::join(client, server, &shared));
            }
        });
        Self { port, line, wires }
    }

    /// From now on, all connections together carry this many bytes a second.
    pub(crate) fn slow_down(&self, pace: u64) {
        self.line.pace.store(pace, Ordering::Relaxed);
    }

    /// The test's server, through the proxy.
    pub(crate) fn url(&self, place: &Place) -> String {
        let direct: tokio_postgres::Config = place.url.parse().expect("a proper DSN");
        let password = String::from_utf8_lossy(direct.get_password().unwrap_or_default());
        let [user, name] = [direct.get_user(), direct.get_dbname()].map(Option::unwrap_or_default);
        format!("host=127.0.0.1 port={} user='{user}' password='{password}' dbname='{name}'", self.port)
    }

    /// The test's database, through the proxy.
    pub(crate) fn database(&self, place: &Place) -> Database {
        let mut config: tokio_postgres::Config = self.url(place).parse().expect("a proper DSN");
        config.application_name(&place.name);
        Database::from_config(config).and_then(|it| it.schema(&place.schema)).expect("a database")
    }

    /// The number of connections since the start.
    pub(crate) fn connections(&self) -> usize {
        self.wires.lock().unwrap_or_else(PoisonError::into_inner).len()
    }

    /// The connections in the order of their start. A worker uses its first one for statements and its second one for
    /// listening.
    pub(crate) fn wire(&self, nth: usize) -> Arc<Wire> {
        let wires = self.wires.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(wires.get(nth).unwrap_or_else(|| panic!("connection {nth} of {}", wires.len())))
    }
}

impl Wire {
    fn join(client: TcpStream, server: TcpStream, line: &Arc<Line>) -> Arc<Self> {
        let twin = |stream: &TcpStream| stream.try_clone().expect("another handle");
        let (from_client, to_server) = (twin(&client), twin(&server));
        let (from_server, to_client) = (twin(&server), twin(&client));
        let (mute, answered, line) = (AtomicBool::new(false), AtomicBool::new(true), Arc::clone(line));
        let (passed, round_trips) = (AtomicUsize::new(0), AtomicUsize::new(0));
        let wire = Arc::new(Self { client, server, mute, passed, answered, round_trips, line });
        let (upwards, downwards) = (Arc::clone(&wire), Arc::clone(&wire));
        thread::spawn(move || upwards.pass(from_client, to_server, false));
        thread::spawn(move || downwards.pass(from_server, to_client, true));
        wire
    }

    fn pass(&self, mut from: TcpStream, mut to: TcpStream, may_be_lost: bool) {
        let mut buffer = [0; 16_384];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            self.count(&buffer, may_be_lost);
            self.line.carry(count);
            let lost = may_be_lost && self.mute.load(Ordering::Acquire);
            if !lost && to.write_all(&buffer[..count]).is_err() {
                break;
            }
            self.passed.fetch_add(1, Ordering::AcqRel);
        }
        self.cut();
    }

    /// Counts a round trip when the client speaks after the server. Its farewell, an `X`, gets no answer.
    fn count(&self, data: &[u8], from_server: bool) {
        if from_server {
            self.answered.store(true, Ordering::Release);
        } else if data.first() != Some(&b'X') && self.answered.swap(false, Ordering::AcqRel) {
            self.round_trips.fetch_add(1, Ordering::AcqRel);
        }
    }

    /// How often the client has sent something and waited for the answer.
    pub(crate) fn round_trips(&self) -> usize {
        self.round_trips.load(Ordering::Acquire)
    }

    /// From now on, the client gets no data from the server. The server still gets the client's data.
    pub(crate) fn mute(&self) {
        eventually("the wire is quiet", || {
            let before = self.passed.load(Ordering::Acquire);
            for_a_while(QUIET, "what the server has said may still be on its way");
            (self.passed.load(Ordering::Acquire) == before).then_some(())
        });
        self.mute.store(true, Ordering::Release);
    }

    pub(crate) fn cut(&self) {
        let _ = self.client.shutdown(Shutdown::Both);
        let _ = self.server.shutdown(Shutdown::Both);
    }
}
