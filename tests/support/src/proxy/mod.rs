//! A way to the server that can be slow, stall, lose data, refuse, and break between a commit and its reply.

mod socket;
mod wire;

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fs, io, thread};

use self::socket::{Address, Listener};
pub use self::wire::Wire;
use crate::wait::eventually;

const LOOPBACK: &str = "127.0.0.1";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    #[default]
    Pass,
    /// Holds back all data, in both directions.
    Stall,
    /// Loses all data, in both directions, and no side notices. This holds for all connections until they end.
    Drop,
    /// Accepts no connection, and cuts the existing ones.
    Refuse,
    /// As `Refuse`, for good.
    Closed,
}

/// Passes on all data, unless the test changes that. It goes on after it is dropped, because workers stop later.
pub struct Proxy {
    address: Arc<Address>,
    line: Arc<Line>,
}

impl Proxy {
    /// Listens on a free port.
    pub fn before_port(host: &str, port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((LOOPBACK, 0))?;
        let address = Address::Tcp(LOOPBACK.to_owned(), listener.local_addr()?.port());
        Ok(Self::start(Listener::Tcp(listener), address, Address::Tcp(host.to_owned(), port)))
    }

    /// Listens in a folder beside the server's socket. Unlike a port, that never passes to another program, so the client of
    /// a closed proxy reaches nobody.
    pub fn before_socket(server: PathBuf) -> io::Result<Self> {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let folder = server.with_file_name(format!("{:x}", COUNT.fetch_add(1, SeqCst)));
        fs::create_dir(&folder)?;
        // After an interrupt the server's user removes it. Only that user can enter the folder above.
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o777))?;
        let address = Address::Unix(folder.join(".s.PGSQL.1"));
        Ok(Self::start(address.listen()?, address, Address::Unix(server)))
    }

    pub fn port(&self) -> u16 {
        match *self.address {
            Address::Tcp(_, port) => port,
            Address::Unix(_) => 1,
        }
    }

    /// A connection string that leads through the proxy.
    pub fn dsn(&self, user: &str, database: &str) -> String {
        let host = match &*self.address {
            Address::Tcp(host, _) => host.clone(),
            Address::Unix(socket) => socket.with_file_name("").display().to_string(),
        };
        format!("host='{host}' port={} user='{user}' dbname='{database}'", self.port())
    }

    pub fn set(&self, mode: Mode) {
        let mut state = self.line.state();
        let was_listening = state.listens();
        state.mode = mode;
        for wire in &state.wires {
            wire.obey(mode);
        }
        self.line.changed.notify_all();
        if was_listening && !state.listens() {
            // This wakes the thread that listens.
            let _ = self.address.connect();
        }
    }

    /// From now on, all connections together carry this many bytes a second. 0 means no limit.
    pub fn slow_down(&self, pace: u64) {
        self.line.pace.store(pace, SeqCst);
    }

    /// Cuts the existing connections.
    pub fn cut(&self) {
        for wire in &self.line.state().wires {
            wire.cut();
        }
    }

    /// Cuts the connection on which the server next says anything.
    pub fn cut_next_reply(&self) {
        self.line.cuts_next_reply.store(true, SeqCst);
    }

    /// Lets the server finish the next `count` statements, and cuts the connection instead of passing on the reply.
    pub fn cut_replies(&self, count: usize) {
        self.line.state().cuts_left = count;
    }

    /// The number of those cuts that are still to come.
    pub fn cuts_left(&self) -> usize {
        self.line.state().cuts_left
    }

    /// The number of connections since the start.
    pub fn connections(&self) -> usize {
        self.line.state().wires.len()
    }

    /// The connections in the order of their start. A worker uses its first one for statements and its second one for
    /// listening.
    pub fn wire(&self, nth: usize) -> Arc<Wire> {
        Arc::clone(&self.line.state().wires[nth])
    }

    fn start(listener: Listener, address: Address, server: Address) -> Self {
        let address = Arc::new(address);
        let line = Arc::<Line>::default();
        let proxy = Self { address: Arc::clone(&address), line: Arc::clone(&line) };
        thread::spawn(move || {
            line.serve(listener, &server);
            while line.mode_after(Mode::Refuse) != Mode::Closed {
                line.serve(eventually("the proxy has its address again", || address.listen().ok()), &server);
            }
        });
        proxy
    }
}

/// What all connections of a proxy share.
#[derive(Default)]
struct Line {
    state: Mutex<State>,
    changed: Condvar,
    pace: AtomicU64,
    /// Held while a slow line carries data.
    line: Mutex<()>,
    cuts_next_reply: AtomicBool,
}

#[derive(Default)]
struct State {
    mode: Mode,
    cuts_left: usize,
    wires: Vec<Arc<Wire>>,
}

impl State {
    fn listens(&self) -> bool {
        !matches!(self.mode, Mode::Refuse | Mode::Closed)
    }
}

impl Line {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits while the proxy has this mode.
    fn mode_after(&self, mode: Mode) -> Mode {
        self.changed.wait_while(self.state(), |state| state.mode == mode).unwrap_or_else(PoisonError::into_inner).mode
    }

    /// Returns when the proxy must stop listening.
    fn serve(self: &Arc<Self>, listener: Listener, server: &Address) {
        loop {
            let client = listener.accept();
            let mut state = self.state();
            if !state.listens() {
                return;
            }
            // If the server is away, the client's connection closes at once.
            if let (Ok(client), Ok(server)) = (client, server.connect()) {
                let wire = Wire::join(client, server, self);
                wire.obey(state.mode);
                state.wires.push(wire);
            }
        }
    }

    /// Waits until these bytes may pass.
    fn carry(&self, bytes: usize) {
        self.mode_after(Mode::Stall);
        let pace = self.pace.load(SeqCst);
        if pace > 0 {
            let _line = self.line.lock().unwrap_or_else(PoisonError::into_inner);
            thread::sleep(Duration::from_secs_f64(bytes as f64 / pace as f64));
        }
    }

    /// True if the connection must be cut instead of passing on this reply.
    fn cuts(&self, reply: &[u8]) -> bool {
        if self.cuts_next_reply.swap(false, SeqCst) {
            return true;
        }
        // `CommandComplete` is a short message, so its length begins with zeros.
        let ends_a_statement = || reply.windows(4).any(|it| it == b"C\0\0\0");
        let mut state = self.state();
        let cuts = state.cuts_left > 0 && ends_a_statement();
        if cuts {
            state.cuts_left -= 1;
        }
        cuts
    }
}
