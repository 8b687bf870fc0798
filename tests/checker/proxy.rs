//! The way from one worker to the server, which can be cut.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex, Weak};
use std::{fs, thread};

use super::lock;

/// It listens in a folder beside the server's socket. Unlike a port, that never passes to another program, so a killed
/// worker reaches nobody.
pub(super) struct Proxy {
    folder: PathBuf,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    wires: Mutex<Vec<Weak<Wire>>>,
    cuts_reply: AtomicBool,
    closed: AtomicBool,
}

struct Wire {
    client: UnixStream,
    server: UnixStream,
}

const SOCKET: &str = ".s.PGSQL.1";

impl Proxy {
    pub(super) fn start(target: PathBuf) -> io::Result<Self> {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let folder = target.with_file_name(format!("{:x}", COUNT.fetch_add(1, SeqCst)));
        fs::create_dir(&folder)?;
        // After an interrupt the server's user removes it. Only that user can enter the folder above.
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o777))?;
        let listener = UnixListener::bind(folder.join(SOCKET))?;
        let shared = Arc::<Shared>::default();
        let ours = Arc::clone(&shared);
        thread::spawn(move || ours.serve(&listener, &target));
        Ok(Self { folder, shared })
    }

    pub(super) fn dsn(&self, user: &str, database: &str) -> String {
        format!("host='{}' port=1 user={user} dbname={database}", self.folder.display())
    }

    pub(super) fn cut(&self) {
        lock(&self.shared.wires).drain(..).filter_map(|wire| wire.upgrade()).for_each(|wire| wire.cut());
    }

    pub(super) fn cut_next_reply(&self) {
        self.shared.cuts_reply.store(true, SeqCst);
    }

    pub(super) fn close(&self) {
        self.shared.closed.store(true, SeqCst);
        self.cut();
        // This wakes the thread that listens.
        let _ = UnixStream::connect(self.folder.join(SOCKET));
        let _ = fs::remove_dir_all(&self.folder);
    }
}

impl Shared {
    fn serve(self: Arc<Self>, listener: &UnixListener, target: &Path) {
        for client in listener.incoming().flatten() {
            let mut wires = lock(&self.wires);
            if self.closed.load(SeqCst) {
                return;
            }
            let Ok(server) = UnixStream::connect(target) else { continue };
            let wire = Arc::new(Wire { client, server });
            wires.push(Arc::downgrade(&wire));
            let (back, shared) = (Arc::clone(&wire), Arc::clone(&self));
            thread::spawn(move || wire.pass(&wire.client, &wire.server, &AtomicBool::new(false)));
            thread::spawn(move || back.pass(&back.server, &back.client, &shared.cuts_reply));
        }
    }
}

impl Wire {
    fn pass(&self, mut from: &UnixStream, mut to: &UnixStream, cuts: &AtomicBool) {
        let mut buffer = vec![0; 65_536];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            if cuts.swap(false, SeqCst) || to.write_all(&buffer[..count]).is_err() {
                break;
            }
        }
        self.cut();
    }

    fn cut(&self) {
        let _ = self.client.shutdown(Shutdown::Both);
        let _ = self.server.shutdown(Shutdown::Both);
    }
}
