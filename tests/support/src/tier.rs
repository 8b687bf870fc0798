//! What a test does differently under `scripts/test --full`.

use std::{env, thread};

/// Is set under `scripts/test --full`.
pub const FULL_VARIABLE: &str = "VENTURI_FULL";

pub fn is_full() -> bool {
    env::var_os(FULL_VARIABLE).is_some()
}

/// The size of a long test: `usual` in the short tier, and `full` under `--full`.
pub fn size<T>(usual: T, full: T) -> T {
    if is_full() { full } else { usual }
}

/// All of these front-ends under `--full`, and otherwise one of them.
///
/// The name of the test chooses it. So a test always has the same one, and the tests of a feature
/// together have all.
///
/// # Panics
/// On another thread than the test's own, which has its name.
pub fn front_ends<T, const N: usize>(all: [T; N]) -> Vec<T> {
    if is_full() {
        return all.into();
    }
    let test = thread::current();
    let name = test.name().filter(|name| name.contains("::")).expect("call this on the thread of the test");
    let chosen = name.bytes().map(usize::from).sum::<usize>() % N;
    all.into_iter().skip(chosen).take(1).collect()
}
