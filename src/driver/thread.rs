//! Starts the driver's threads, and reads the clock.

use std::thread::Builder;
use std::time::{Instant, SystemTime};

use log::Level;

use crate::error::{Error, ErrorKind};
use crate::panic_boundary::{guarded, log_safely};

/// Starts a thread that runs a future to its end, and then calls `end` with the result. A panic becomes an error.
///
/// The thread itself calls `make`, so the future needn't be `Send`.
pub(crate) fn start<T, F>(
    name: &str,
    make: impl FnOnce() -> F + Send + 'static,
    end: impl FnOnce(Result<T, Error>) + Send + 'static,
) -> Result<(), Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let thread = name.to_owned();
    // This `block_on` also polls the sockets, so no second thread is needed for that.
    let run = move || end(guarded(|| async_io::block_on(make())).unwrap_or_else(|panic| Err(defect(&thread, &panic))));
    let started = Builder::new().name(name.to_owned()).spawn(run);
    started.map(drop).map_err(|error| {
        let what = format!("starting the thread {name}: {error}; raise the limit on threads");
        Error::new(ErrorKind::Internal, what).with_source(error.into())
    })
}

fn defect(thread: &str, panic: &str) -> Error {
    log_safely(Level::Error, format_args!("the thread {thread} {panic}"));
    Error::defect(&format!("the thread {thread} {panic}"))
}

pub(crate) fn now() -> Instant {
    #[expect(clippy::disallowed_methods, reason = "the engines get the time from here")]
    Instant::now()
}

/// The time of day on this machine. The doctor compares it with the server's, and a test without a server has no other.
#[expect(clippy::disallowed_methods, reason = "the doctor compares it, and nothing stores it")]
pub(crate) fn wall() -> SystemTime {
    SystemTime::now()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    fn ends(make: impl Fn() -> Result<u8, Error> + Send + 'static) -> Result<u8, Error> {
        let (sender, receiver) = mpsc::channel();
        start("venturi-test", move || async move { make() }, move |end| sender.send(end).unwrap()).unwrap();
        receiver.recv().unwrap()
    }

    #[test]
    fn a_thread_returns_what_its_future_returns() {
        assert_eq!(ends(|| Ok(7)).unwrap(), 7);
    }

    #[test]
    fn a_thread_that_panics_says_so_instead_of_hanging() {
        let error = ends(|| panic!("lost count")).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Internal);
        assert!(error.to_string().contains("venturi-test panicked: lost count"), "{error}");
    }
}
