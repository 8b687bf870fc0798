//! A small shop with its dashboard. `scripts/demo --dashboard` runs it on a private server.
//!
//! It takes orders until SIGTERM or Ctrl-C,
//! and keeps its jobs in the schema `shop_demo` of `DATABASE_URL`.
//! Its only argument is a port of loopback. Without one, it takes a free port.
#![expect(clippy::print_stdout, reason = "it tells its user where the dashboard is")]

mod customers;
mod orders;
mod services;
mod upkeep;

use std::error::Error;
use std::net::Ipv4Addr;
use std::time::Duration;

use axum::Router;
use axum::extract::OriginalUri;
use axum::http::request::Parts;
use tokio::net::TcpListener;
use venturi::r#async::WorkerBuilder;
use venturi::r#async::prelude::*;
use venturi_web::Access;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let port = std::env::args().nth(1).map_or(Ok(0), |port| port.parse::<u16>())?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    let database = Database::from_env()?.schema("shop_demo")?;
    migrate(&database).await?;
    // A page waits this long for a database that is away. Then it says so, and tries again.
    let queue = Queue::builder(&database).timeout(Duration::from_secs(3)).lazy();

    let front = |name| {
        worker(&database, name, 8)
            .register_fn(orders::fulfil_order)
            .register_fn(orders::send_email)
            .register_fn(orders::notify_partner)
    };
    let warehouse = worker(&database, "warehouse-1", 6)
        .register_fn(orders::pack_parcel)
        .register_fn(upkeep::sync_stock)
        .register_fn(upkeep::sales_report)
        .cron("sales-report", "* * * * *", upkeep::SalesReport);
    let (first, second, warehouse) = (front("shop-1").build()?, front("shop-2").build()?, warehouse.build()?);

    let random = || getrandom::u64().map_err(|error| error.to_string());
    let secret = format!("{:016x}{:016x}", random()?, random()?);
    println!("The shop is open until Ctrl-C. Its dashboard is at http://{}/{secret}/", listener.local_addr()?);
    let pages = venturi_web::router(queue.clone(), move |request| access(request, &secret));
    let dashboard = axum::serve(listener, Router::new().nest_service("/{secret}", pages));
    let (first, second) = (first.run_until(stop_signal()?), second.run_until(stop_signal()?));
    let warehouse = warehouse.run_until(stop_signal()?);
    let workers = async { tokio::try_join!(first, second, warehouse) };
    tokio::select! {
        stopped = workers => drop(stopped?),
        served = dashboard.into_future() => served?,
        () = customers::come_and_go(&queue) => {}
    }
    Ok(())
}

/// Waits for Ctrl-C, or for the SIGTERM of a deployment.
fn stop_signal() -> std::io::Result<impl Future<Output = ()>> {
    use tokio::signal;
    #[cfg(unix)]
    let mut terminate = signal::unix::signal(signal::unix::SignalKind::terminate())?;
    #[cfg(windows)]
    let mut terminate = signal::windows::ctrl_shutdown()?;
    Ok(async move {
        tokio::select! { _ = terminate.recv() => {}, _ = signal::ctrl_c() => {} }
    })
}

fn worker(database: &Database, name: &str, slots: usize) -> WorkerBuilder {
    // Nobody wants to wait for the long jobs of a demo.
    let grace = Duration::from_millis(500);
    Worker::recommended(())
        .database(database.clone())
        .claimed_by(name)
        .concurrency(slots)
        .shutdown_timeout(grace)
        .spawner(tokio::spawn)
}

/// The demo has no login, so its operator is whoever has the printed address.
fn access(request: &Parts, secret: &str) -> Access {
    match request.extensions.get::<OriginalUri>().and_then(|uri| uri.path().split('/').nth(1)) {
        Some(given) if given == secret => Access::act("demo"),
        _ => Access::refused("Open the address that the shop printed when it started."),
    }
}
