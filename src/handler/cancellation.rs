//! Cancellation tokens. Threads and futures can both wait for them.
//!
//! Callers, workers and handlers of both front-ends share these tokens. So this file may block, and it may define a
//! future.

use std::collections::BTreeMap;
use std::fmt;
use std::mem;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use std::time::Duration;

use log::Level;

use crate::panic_boundary::{guarded, log_safely};
use crate::sync::{AtomicU8, Event, EventListener, Listener, Mutex, MutexGuard};

/// The reason why a run should stop.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CancelReason {
    /// The worker is shutting down.
    Shutdown,
    /// Another worker may have the job, so the result of this run will be rejected.
    ClaimLost,
    /// A caller asked to cancel this job.
    Requested,
    /// The run reached its timeout.
    TimedOut,
}

impl CancelReason {
    const ALL: [Self; 4] = [Self::Shutdown, Self::ClaimLost, Self::Requested, Self::TimedOut];

    /// The number to store. It is never [`LIVE`].
    fn code(self) -> u8 {
        match self {
            Self::Shutdown => 1,
            Self::ClaimLost => 2,
            Self::Requested => 3,
            Self::TimedOut => 4,
        }
    }

    fn of(code: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|reason| reason.code() == code)
    }
}

impl fmt::Display for CancelReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Shutdown => "shutdown",
            Self::ClaimLost => "claim lost",
            Self::Requested => "cancel requested",
            Self::TimedOut => "timed out",
        })
    }
}

/// A signal to stop. Any number of threads and futures can wait for it.
///
/// Pass a token to a worker's `run`, and cancel it to shut the worker down. You can do this from a thread that handles
/// signals, for example. Clones are the same token. Dropping a token does not cancel it.
///
/// ```
/// use venturi::CancellationToken;
///
/// let shutdown = CancellationToken::new();
/// let run = shutdown.child_token();
/// shutdown.cancel();
/// assert!(run.is_cancelled());
/// ```
#[derive(Clone)]
pub struct CancellationToken {
    node: Arc<TokenNode>,
}

const LIVE: u8 = 0;

struct TokenNode {
    /// [`LIVE`], or the number of the reason. It is written under the lock of `waiting`. So nothing can start to wait
    /// after a cancellation has taken all that waited.
    state: AtomicU8,
    event: Event,
    waiting: Mutex<Waiters>,
    parent: Option<ParentLink>,
}

// A panic leaves the locked data complete.
impl std::panic::RefUnwindSafe for TokenNode {}

/// The link to the parent. It keeps the parent alive, because a token further up may still cancel it.
struct ParentLink {
    node: Arc<TokenNode>,
    /// The key of this node in the parent's `children`.
    key: u64,
}

#[derive(Default)]
struct Waiters {
    next: u64,
    children: BTreeMap<u64, Weak<TokenNode>>,
    hooks: BTreeMap<u64, Callback>,
}

type Callback = Box<dyn FnOnce() + Send>;

impl Default for CancellationToken {
    fn default() -> Self {
        Self::new()
    }
}

impl CancellationToken {
    /// Creates a token that is not cancelled.
    #[must_use]
    pub fn new() -> Self {
        Self { node: Arc::new(TokenNode::new(LIVE, None)) }
    }

    /// Cancels this token and its children, and wakes everything that waits for them. A second call does nothing.
    ///
    /// It never blocks. You may call it from a thread or a future.
    pub fn cancel(&self) {
        self.cancel_because(CancelReason::Shutdown);
    }

    /// Cancels with a reason. If the token was cancelled before, the first reason stays.
    pub(crate) fn cancel_because(&self, reason: CancelReason) {
        let mut nodes = vec![Arc::clone(&self.node)];
        let mut hooks = Vec::new();
        while let Some(node) = nodes.pop() {
            let Some(waiting) = node.close(reason) else { continue };
            node.event.notify(usize::MAX);
            nodes.extend(waiting.children.into_values().filter_map(|child| child.upgrade()));
            hooks.extend(waiting.hooks.into_values());
        }
        // Call the hooks last. Then they find all tokens cancelled, and a slow hook delays no other waiter.
        for hook in hooks {
            call(hook);
        }
    }

    /// `true` when this token, or a token above it, was cancelled.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        self.node.is_cancelled()
    }

    /// The reason of the cancellation. `None` means that the token is not cancelled.
    ///
    /// After [`cancel`](Self::cancel), it is [`CancelReason::Shutdown`].
    #[must_use]
    pub fn reason(&self) -> Option<CancelReason> {
        self.node.reason()
    }

    /// Returns a future that completes when the token is cancelled. It works on any executor.
    ///
    /// The future borrows nothing, and you may drop it at any time.
    pub fn cancelled(&self) -> Cancelled {
        Cancelled { node: Arc::clone(&self.node), listener: None }
    }

    /// Blocks this thread until the token is cancelled.
    ///
    /// Don't call this in async code. Await [`cancelled`](Self::cancelled) there.
    pub fn wait(&self) {
        if let Some(listener) = self.node.listen() {
            listener.wait();
        }
    }

    /// Blocks this thread until the token is cancelled or the timeout has passed. Returns `true` if it is cancelled.
    ///
    /// In a blocking handler, use this instead of sleeping. A timeout of zero only checks the token.
    pub fn wait_timeout(&self, timeout: Duration) -> bool {
        if let Some(listener) = self.node.listen() {
            listener.wait_timeout(timeout);
        }
        self.is_cancelled()
    }

    /// Creates a token that is cancelled together with this one. It can also be cancelled alone.
    ///
    /// When you drop the child, this token forgets it.
    #[must_use]
    pub fn child_token(&self) -> Self {
        Self { node: TokenNode::child(&self.node) }
    }

    /// Calls `hook` once when the token is cancelled, on the thread that cancels it. If the token is cancelled already,
    /// the call happens at once.
    ///
    /// If a hook panics, the others are still called. Drop the returned [`CancelHook`] to take the callback back. If a
    /// cancellation has begun by then, the callback may still be called.
    pub(crate) fn on_cancel(&self, hook: Box<dyn FnOnce() + Send>) -> CancelHook {
        let key = match self.node.lock_live() {
            Some(mut waiting) => {
                let key = waiting.next_key();
                waiting.hooks.insert(key, hook);
                key
            }
            None => {
                call(hook);
                return CancelHook { registration: None };
            }
        };
        CancelHook { registration: Some((Arc::clone(&self.node), key)) }
    }
}

impl fmt::Debug for CancellationToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CancellationToken").field("reason", &self.reason()).finish_non_exhaustive()
    }
}

fn call(hook: Callback) {
    if let Err(panic) = guarded(hook) {
        log_safely(Level::Error, format_args!("a cancellation hook {panic}"));
    }
}

impl TokenNode {
    fn new(state: u8, parent: Option<ParentLink>) -> Self {
        Self { state: AtomicU8::new(state), event: Event::new(), waiting: Mutex::default(), parent }
    }

    fn child(parent: &Arc<Self>) -> Arc<Self> {
        let Some(mut waiting) = parent.lock_live() else {
            return Arc::new(Self::new(parent.state.load(Ordering::Acquire), None));
        };
        let key = waiting.next_key();
        let child = Arc::new(Self::new(LIVE, Some(ParentLink { node: Arc::clone(parent), key })));
        waiting.children.insert(key, Arc::downgrade(&child));
        child
    }

    fn is_cancelled(&self) -> bool {
        self.state.load(Ordering::Acquire) != LIVE
    }

    fn reason(&self) -> Option<CancelReason> {
        CancelReason::of(self.state.load(Ordering::Acquire))
    }

    /// Returns a listener that cannot miss a cancellation, because the state is checked again after listening has
    /// begun. `None` means that the token is cancelled.
    fn listen(&self) -> Option<EventListener> {
        if self.is_cancelled() {
            return None;
        }
        let listener = self.event.listen();
        (!self.is_cancelled()).then_some(listener)
    }

    /// Marks the node as cancelled, and returns everything that waits for it. `None` means that it was cancelled
    /// before.
    fn close(&self, reason: CancelReason) -> Option<Waiters> {
        let mut waiting = self.lock_live()?;
        self.state.store(reason.code(), Ordering::Release);
        Some(mem::take(&mut *waiting))
    }

    fn lock_live(&self) -> Option<MutexGuard<'_, Waiters>> {
        let waiting = self.waiting.lock();
        (!self.is_cancelled()).then_some(waiting)
    }
}

impl Waiters {
    fn next_key(&mut self) -> u64 {
        self.next += 1;
        self.next
    }
}

impl Drop for TokenNode {
    fn drop(&mut self) {
        // Use a loop. Recursion could overflow the stack, because a chain of children may be long.
        let mut parent = self.parent.take();
        while let Some(ParentLink { node, key }) = parent {
            node.waiting.lock().children.remove(&key);
            parent = Arc::into_inner(node).and_then(|mut node| node.parent.take());
        }
    }
}

/// The future of [`CancellationToken::cancelled`].
#[must_use = "a future does nothing unless it is awaited"]
pub struct Cancelled {
    node: Arc<TokenNode>,
    listener: Option<EventListener>,
}

impl Future for Cancelled {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = &mut *self;
        if this.listener.is_none() {
            this.listener = this.node.listen();
        }
        match &mut this.listener {
            Some(listener) if !this.node.is_cancelled() => Pin::new(listener).poll(cx),
            _ => Poll::Ready(()),
        }
    }
}

impl fmt::Debug for Cancelled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cancelled").field("reason", &self.node.reason()).finish_non_exhaustive()
    }
}

/// Removes its callback when it is dropped. It keeps the token alive until then, so that a cancellation can reach the
/// callback.
#[must_use = "dropping a hook takes it back"]
pub(crate) struct CancelHook {
    registration: Option<(Arc<TokenNode>, u64)>,
}

impl Drop for CancelHook {
    fn drop(&mut self) {
        let Some((node, key)) = self.registration.take() else { return };
        let callback = node.waiting.lock().hooks.remove(&key);
        // Drop the callback after the lock is released, because its captured values may use this token.
        drop(callback);
    }
}

#[cfg(test)]
mod tests;
