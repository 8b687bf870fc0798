//! The runs that wait for a thread.
//!
//! A channel wakes a sleeping thread for each item, and that costs more than a short run takes. Here at most
//! [`MAX_WAKING`] threads are woken at a time. A thread that takes an item and leaves more behind wakes the next. So a
//! few threads do many short runs, and each of many long runs still gets a thread.

use std::collections::VecDeque;

use crate::sync::{Condvar, Mutex, MutexGuard};

/// A higher value costs short runs more processor time. With this one, the last of 256 long runs
/// starts some 5 ms after the first.
const MAX_WAKING: usize = 2;

pub(super) struct Backlog<T> {
    state: Mutex<BacklogState<T>>,
    wake: Condvar,
}

struct BacklogState<T> {
    items: VecDeque<T>,
    asleep: usize,
    /// How many of the sleeping threads were notified, and have not woken yet.
    waking: usize,
    closed: bool,
}

impl<T> Backlog<T> {
    pub(super) fn new() -> Self {
        let state = BacklogState { items: VecDeque::new(), asleep: 0, waking: 0, closed: false };
        Self { state: Mutex::new(state), wake: Condvar::new() }
    }

    /// Never waits.
    pub(super) fn put(&self, item: T) {
        let mut state = self.state.lock();
        state.items.push_back(item);
        self.wake_next(state);
    }

    /// Waits for an item. `None` means that the backlog is closed and empty.
    pub(super) fn take(&self) -> Option<T> {
        let mut state = self.state.lock();
        loop {
            if let Some(item) = state.items.pop_front() {
                self.wake_next(state);
                return Some(item);
            }
            if state.closed {
                return None;
            }
            self.sleep(&mut state);
        }
    }

    /// Ends the threads when they have taken all items.
    pub(super) fn close(&self) {
        self.state.lock().closed = true;
        self.wake.notify_all();
    }

    fn sleep(&self, state: &mut MutexGuard<'_, BacklogState<T>>) {
        state.asleep += 1;
        // A thread may wake without a notification.
        while state.waking == 0 && !state.closed {
            self.wake.wait(state);
        }
        state.asleep -= 1;
        state.waking = state.waking.saturating_sub(1);
    }

    /// Wakes one more thread if there are more items than waking threads.
    fn wake_next(&self, mut state: MutexGuard<'_, BacklogState<T>>) {
        if state.waking < state.items.len().min(state.asleep).min(MAX_WAKING) {
            state.waking += 1;
            drop(state);
            self.wake.notify_one();
        }
    }
}
