//! How workers and queues reach their server.

mod citus;
mod connecting;
mod pgbouncer;
mod tls;
