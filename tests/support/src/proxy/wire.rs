//! One connection through a proxy.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use super::socket::Socket;
use super::{Line, Mode};
use crate::wait::{for_a_while, until};

/// If no data passes for this long, no side waits for a reply.
const QUIET: Duration = Duration::from_millis(150);

#[derive(Default)]
pub struct Wire {
    /// Only the two threads own the sockets, so a connection that has ended keeps no file open.
    sockets: Weak<[Socket; 2]>,
    loses_replies: AtomicBool,
    loses_all: AtomicBool,
    chunks: AtomicUsize,
    /// True when the client was the last to speak.
    awaits_reply: AtomicBool,
    round_trips: AtomicUsize,
}

impl Wire {
    /// How often the client has sent something and waited for the answer.
    pub fn round_trips(&self) -> usize {
        self.round_trips.load(SeqCst)
    }

    /// From now on, the client gets no data from the server. The server still gets the client's data.
    pub fn mute(&self) {
        until("the wire is quiet", || {
            let before = self.chunks.load(SeqCst);
            for_a_while(QUIET, "what the server has said may still be on its way");
            self.chunks.load(SeqCst) == before
        });
        self.loses_replies.store(true, SeqCst);
    }

    pub fn cut(&self) {
        if let Some(sockets) = self.sockets.upgrade() {
            sockets.iter().for_each(Socket::shut_down);
        }
    }

    pub(super) fn join(client: Socket, server: Socket, line: &Arc<Line>) -> Arc<Self> {
        let sockets = Arc::new([client, server]);
        let wire = Arc::new(Self { sockets: Arc::downgrade(&sockets), ..Self::default() });
        for is_reply in [false, true] {
            let wire = Arc::clone(&wire);
            let sockets = Arc::clone(&sockets);
            let line = Arc::clone(line);
            thread::spawn(move || wire.pass(&sockets, &line, is_reply));
        }
        wire
    }

    pub(super) fn obey(&self, mode: Mode) {
        match mode {
            Mode::Refuse | Mode::Closed => self.cut(),
            Mode::Drop => self.loses_all.store(true, SeqCst),
            Mode::Pass | Mode::Stall => {}
        }
    }

    fn pass(&self, [client, server]: &[Socket; 2], line: &Line, is_reply: bool) {
        let (from, to) = if is_reply { (server, client) } else { (client, server) };
        let mut buffer = [0; 16_384];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            let data = &buffer[..count];
            self.count(data, is_reply);
            line.carry(count);
            self.chunks.fetch_add(1, SeqCst);
            if self.loses_all.load(SeqCst) || is_reply && self.loses_replies.load(SeqCst) {
                continue;
            }
            if is_reply && line.cuts(data) || to.write_all(data).is_err() {
                break;
            }
        }
        // On a connection that loses all data, the other side must not notice the end.
        if !self.loses_all.load(SeqCst) {
            self.cut();
        }
    }

    /// Counts a round trip when the client speaks after the server. Its farewell, an `X`, gets no answer.
    fn count(&self, data: &[u8], is_reply: bool) {
        if is_reply {
            self.awaits_reply.store(false, SeqCst);
        } else if data.first() != Some(&b'X') && !self.awaits_reply.swap(true, SeqCst) {
            self.round_trips.fetch_add(1, SeqCst);
        }
    }
}
