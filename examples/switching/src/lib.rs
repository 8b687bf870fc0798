//! A wiki that moves from its own job table to venturi. `docs/start/switching.md` explains it.

pub mod glue;
pub mod jobs;
pub mod old_queue;

use sqlx::PgPool;
use venturi::Database;
use venturi::r#async::{Worker, WorkerBuilder};

use crate::glue::{Queued, Sentry};
use crate::jobs::{ArchiveEdit, ArchiveNote, BuildSitemap};

pub fn worker(database: Database, pool: PgPool) -> WorkerBuilder<PgPool> {
    Worker::recommended(pool)
        .database(database)
        .middleware(Sentry(sentry::Hub::current()))
        .register::<Queued<ArchiveEdit>>()
        .register::<Queued<ArchiveNote>>()
        .register::<Queued<BuildSitemap>>()
}
