//! What Sentry and the list of failures learn about errors.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Ok, Result};
use sentry::test::TestTransport;
use sentry::{ClientOptions, Hub};
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
use venturi::Backoff;
use venturi::r#async::Queue;
use wiki::glue::{enqueue, run};
use wiki::jobs::{ArchiveEdit, BuildSitemap, Job};

use crate::fresh_schema;

const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn sentry_gets_the_error_of_a_job_with_its_causes() -> Result<()> {
    let (schema, pool) = fresh_schema().await?;
    let (transport, mut options) = (TestTransport::new(), ClientOptions::default());
    options.dsn = Some("https://key@sentry.invalid/1".parse()?);
    options.transport = Some(Arc::new(Arc::clone(&transport)));
    let hub = Arc::new(Hub::new(Some(Arc::new(options.into())), Arc::default()));

    enqueue(&mut *pool.acquire().await?, ArchiveEdit { edit: 7 }).await?;
    enqueue(&mut *pool.acquire().await?, BuildSitemap).await?;
    Hub::run(hub, || wiki::worker(schema.database(), pool)).backoff(Backoff::delays([HOUR])).build()?.drain().await?;

    let events = transport.fetch_and_clear_events();
    assert_eq!(Vec::from_iter(events.iter().map(|event| &event.tags["job"])), ["archive_edit 1"]);
    let causes = Vec::from_iter(events[0].exception.iter().filter_map(|it| it.value.as_deref()));
    assert_eq!(causes, [&sqlx::Error::RowNotFound.to_string(), "Failed to read edit 7"]);
    Ok(())
}

const CAUSES: [&str; 9] = ["404", "503", "silence", "hang-up", "no row", "no number", "conflict", "no file", "folder"];

#[derive(Serialize, Deserialize)]
struct Export {
    page: String,
    cause: String,
    port: u16,
}

impl Export {
    async fn fail(&self, pool: &PgPool) -> Result<()> {
        let Self { page, cause, port } = self;
        let query = |sql: &'static str| sqlx::query(sql).bind(page).fetch_one(pool);
        match cause.as_str() {
            "no row" => _ = query("SELECT FROM edit WHERE page = $1").await?,
            "no number" => _ = query("SELECT $1::int").await?,
            "conflict" => _ = query("INSERT INTO archive VALUES (1, $1), (1, $1)").await?,
            "no file" => _ = std::fs::read(format!("pages/{page}"))?,
            "folder" => _ = std::fs::read(".")?,
            _ => {
                let timeout = if cause == "silence" { Duration::from_millis(500) } else { HOUR };
                let client = reqwest::Client::builder().no_proxy().timeout(timeout).build()?;
                client.get(format!("http://127.0.0.1:{port}/{cause}/{page}")).send().await?.error_for_status()?;
            }
        }
        Ok(())
    }
}

impl Job for Export {
    const NAME: &'static str = "export";

    async fn run(&self, pool: &PgPool) -> Result<()> {
        self.fail(pool).await.with_context(|| format!("Failed to export the page {}", self.page))
    }
}

/// Answers as the first part of the path says.
fn serve(listener: &TcpListener) -> Result<()> {
    let mut silent = Vec::new();
    loop {
        let (mut stream, _) = listener.accept()?;
        let lines = BufReader::new(&stream).lines().map_while(Result::ok);
        let request: String = lines.take_while(|line| !line.is_empty()).collect();
        match request.split('/').nth(1) {
            Some("silence") => silent.push(stream),
            Some("hang-up") | None => {}
            Some(status) => write!(stream, "HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n")?,
        }
    }
}

#[tokio::test]
async fn the_errors_of_reqwest_sqlx_and_files_make_one_group_for_each_cause() -> Result<()> {
    let (schema, pool) = fresh_schema().await?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let port = listener.local_addr()?.port();
    std::thread::Builder::new().spawn(move || serve(&listener))?;
    for cause in CAUSES {
        for page in ["Home", "release-notes", "Müsli"] {
            enqueue(&mut *pool.acquire().await?, Export { page: page.into(), cause: cause.into(), port }).await?;
        }
    }
    let worker = wiki::worker(schema.database(), pool).register_fn(run::<Export>);
    worker.backoff(Backoff::delays([HOUR])).build()?.drain().await?;

    let groups = Queue::lazy(&schema.database()).failures().await?.groups;
    assert_eq!(Vec::from_iter(groups.iter().map(|group| group.jobs)), [3; CAUSES.len()], "{groups:#?}");
    Ok(())
}
