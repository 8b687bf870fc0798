//! Mounts the tests of `tests/suite/` on each front-end.

mod r#async;
mod blocking;
