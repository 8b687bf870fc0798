//! A wiki that moves from its own job table to venturi. `docs/start/switching.md` explains it.

pub mod glue;
pub mod jobs;
pub mod old_queue;

use sqlx::PgPool;
use venturi::r#async::WorkerBuilder;
use venturi::r#async::prelude::*;

use crate::glue::{Sentry, run};
use crate::jobs::{ArchiveEdit, ArchiveNote, BuildSitemap};

pub fn worker(database: Database, pool: PgPool) -> WorkerBuilder<PgPool> {
    Worker::recommended(pool)
        .database(database)
        .middleware(Sentry(sentry::Hub::current()))
        .register_fn(run::<ArchiveEdit>)
        .register_fn(run::<ArchiveNote>)
        .register_fn(run::<BuildSitemap>)
}
