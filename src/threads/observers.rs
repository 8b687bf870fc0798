//! Logs events at once, and passes them to the application's observers on another thread.

use std::sync::Arc;
use std::time::Instant;

use log::Level;

use crate::events::observer::{Event, Observed, Observers};
use crate::panic_boundary::{guarded, log_safely};

use super::group::Threads;
use super::primitives::{Receiver, Sender, bounded};

/// How many events may wait for slow observers. They take some megabytes at most.
const WAITING: usize = 10_000;

pub(crate) struct EventSink {
    worker: Option<Arc<str>>,
    /// `None` means that there are no observers.
    events: Option<Sender<Event>>,
    /// For the last event, if observers would miss it.
    rest: Option<Sender<Event>>,
    thread: Threads,
    /// How many events were dropped because too many waited. Observers have not been told yet.
    missed: u64,
    /// The last of the dropped events.
    latest: Option<Event>,
}

impl EventSink {
    /// Starts a thread if there are observers.
    pub(crate) fn new(observers: Observers, worker: Option<Arc<str>>) -> Self {
        let mut this = Self { worker, events: None, rest: None, thread: Threads::new(), missed: 0, latest: None };
        if observers.is_empty() {
            return this;
        }
        let (sender, events) = bounded(WAITING);
        let (last, rest) = bounded(2);
        let worker = this.worker.clone();
        let tell = move || [events, rest].iter().for_each(|events| tell_all(&observers, worker.as_deref(), events));
        match this.thread.spawn("venturi-observer".to_owned(), tell) {
            Ok(()) => (this.events, this.rest) = (Some(sender), Some(last)),
            Err(error) => log_safely(
                Level::Warn,
                format_args!("observers get no events, because their thread could not be started: {error}"),
            ),
        }
        this
    }

    /// Never waits.
    pub(crate) fn tell(&mut self, event: Event) {
        // Guarded, because the logger is code of the application's.
        let _ = guarded(|| event.log(self.worker.as_deref()));
        let Some(events) = &self.events else { return };
        if self.missed > 0 && events.try_send(Event::Missed { events: self.missed }).is_ok() {
            self.missed = 0;
        }
        let refused =
            if self.missed > 0 { Some(event) } else { events.try_send(event).err().map(|it| it.into_inner()) };
        if refused.is_some() {
            self.missed += 1;
            self.latest = refused;
        }
    }

    /// Lets the observers handle the waiting events, until `deadline`. If they have missed events, they get the number
    /// of them, and the last event, which says that this is the end.
    pub(crate) fn end_by(mut self, deadline: Instant) {
        if let (Some(rest), 1.., Some(latest)) = (self.rest.take(), self.missed, self.latest.take()) {
            // The channel has capacity for both.
            let before = Some(self.missed - 1).filter(|before| *before > 0).map(|events| Event::Missed { events });
            before.into_iter().chain([latest]).for_each(|event| drop(rest.try_send(event)));
        }
        self.events = None;
        self.thread.end_by(deadline);
    }
}

fn tell_all(observers: &Observers, worker: Option<&str>, events: &Receiver<Event>) {
    for event in events {
        for observer in &observers.0 {
            if let Err(panic) = guarded(|| observer.observe(&Observed { worker, event: &event })) {
                log_safely(Level::Error, format_args!("an observer {panic}"));
            }
        }
    }
}

#[cfg(test)]
#[cfg(not(shuttle))]
mod tests;
