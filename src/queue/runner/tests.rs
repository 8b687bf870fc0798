//! A queue with made-up replies, for the tests of calls.

use futures_lite::future::block_on;
use parking_lot::Mutex;

use crate::connection::fault::tests::refusal;
use crate::error::ErrorKind;
use crate::sql::statement::{AnyStatement, Reply};

use super::*;

type Replies<'a> = dyn FnMut(&AnyStatement) -> Result<Reply, Error> + Send + 'a;

pub(crate) struct Scripted<'a>(Mutex<&'a mut Replies<'a>>);

impl Runner for Scripted<'_> {
    async fn send(&self, statement: AnyStatement) -> Result<Reply, Error> {
        self.0.lock()(&statement)
    }

    fn user(&self) -> Option<String> {
        None
    }
}

/// Replies to every statement of a call, and counts them.
pub(crate) fn run<T>(
    call: impl AsyncFnOnce(&Scripted<'_>) -> T,
    mut reply: impl FnMut(&AnyStatement) -> Result<Reply, Error> + Send,
) -> (T, usize) {
    let mut sent = 0;
    let mut counted = |statement: &AnyStatement| {
        sent += 1;
        reply(statement)
    };
    let result = block_on(call(&Scripted(Mutex::new(&mut counted))));
    (result, sent)
}

/// The error of a call that must send no statement.
pub(crate) fn rejection<T>(call: impl AsyncFnOnce(&Scripted<'_>) -> Result<T, Error>) -> Option<ErrorKind> {
    run(call, |statement| panic!("{statement:?}")).0.err().map(|error| error.kind())
}

pub(crate) fn took_too_long() -> Error {
    refusal("ERROR", "57014", "canceling statement due to statement timeout").to_error("trying")
}
