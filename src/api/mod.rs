//! The methods of both `Queue`s that plain jobs need. Each feature adds its own in its `api`.
#![deny(clippy::disallowed_methods)]

mod enqueue;
mod recovery;
