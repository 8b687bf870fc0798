//! A shop on axum and sqlx, with a worker in the same process. Each effect of an order happens exactly once.
//!
//! Run `DATABASE_URL=postgres://… cargo run` in this folder. Then order two pieces, watch `localhost:3000/orders/7` in a browser, and play the bank:
//!
//! ```sh
//! curl -d id=7 -d pieces=2 -d customer=Ada localhost:3000/orders
//! curl -d order=7 -d is_paid=true localhost:3000/payments
//! ```
//!
//! `localhost:3000/queue` shows the jobs to those who know the password in `OPERATOR_PASSWORD`.
//! `ADDRESS` sets where to listen. SIGTERM and Ctrl-C stop the shop in good order.
//! `CHECKOUT_VERSION=2` deploys the second version of the workflow.

mod checkout;
mod login;
mod routes;
mod tracking;

use std::path::Path;
use std::time::Duration;
use std::{env, fs};

use sqlx::PgPool;
use sqlx::migrate::Migrator;
use sqlx::postgres::PgConnectOptions;
use tokio::net::TcpListener;
use venturi::r#async::prelude::*;

use checkout::{checkout, checkout_v2};

type Error = Box<dyn std::error::Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Error> {
    let url = env::var("DATABASE_URL")?;
    let database = Database::new(&url)?;
    // PgBouncer rejects this startup option, which sqlx sends by default.
    let pool = PgPool::connect_with(url.parse::<PgConnectOptions>()?.extra_float_digits(None)).await?;
    migrate(&database, &pool).await?;

    // The streams of the tracking page end with this token, too.
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let queue = Queue::lazy(&database);
    let routes = routes::all(pool.clone(), queue.clone()).merge(tracking::routes(queue, shutdown.clone()));
    // After a crash, a job goes on when its lease has ended.
    let worker = Worker::recommended(pool).database(database).lease(Duration::from_secs(30));
    let worker = match env::var("CHECKOUT_VERSION").as_deref() {
        Ok("2") => worker.register_fn(checkout_v2),
        _ => worker.register_fn(checkout),
    };
    // Four runs at a time leave most of the pool's ten connections to the requests.
    let worker = worker.concurrency(4).spawner(tokio::spawn).build()?;
    let listener = TcpListener::bind(env::var("ADDRESS").unwrap_or_else(|_| "127.0.0.1:3000".into())).await?;
    println!("listening on {}", listener.local_addr()?);

    // If one of them fails, the program ends.
    let serve =
        async { Ok::<_, Error>(axum::serve(listener, routes).with_graceful_shutdown(shutdown.cancelled()).await?) };
    let work = async { Ok(worker.run(shutdown.clone()).await?) };
    let ((), report) = tokio::try_join!(serve, work)?;
    println!("stopped after {} runs", report.settled);
    Ok(())
}

async fn migrate(database: &Database, pool: &PgPool) -> Result<(), Error> {
    // An application writes this file once, and keeps it with its own migrations.
    let schema = Path::new("migrations/0001_venturi.sql");
    if !schema.exists() {
        fs::write(schema, database.migration_script_in_transaction(0)?)?;
    }
    Ok(Migrator::new(Path::new("migrations")).await?.run(pool).await?)
}
