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

use axum::http::header::HOST;
use axum::http::request::Parts;
use tokio::net::TcpListener;
use tokio_graceful::default_signal;
use venturi::r#async::WorkerBuilder;
use venturi::r#async::prelude::*;
use venturi_web::Access;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let port = std::env::args().nth(1).map_or(Ok(0), |port| port.parse::<u16>())?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    let database = Database::from_env()?.schema("shop_demo")?;
    migrate(&database).await?;
    let queue = Queue::connect(&database).await?;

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

    println!("The shop is open until Ctrl-C. Its dashboard is at http://{}/", listener.local_addr()?);
    let dashboard = axum::serve(listener, venturi_web::router(queue.clone(), access));
    let workers = async {
        tokio::try_join!(
            first.run_until(default_signal()),
            second.run_until(default_signal()),
            warehouse.run_until(default_signal())
        )
    };
    tokio::select! {
        stopped = workers => drop(stopped?),
        served = dashboard.into_future() => served?,
        visited = customers::come_and_go(&queue) => visited?,
    }
    Ok(())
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

/// Everybody on this machine is an operator. The name of the host is checked, because a foreign
/// site could point its own name at loopback.
fn access(request: &Parts) -> Access {
    let host = request.headers.get(HOST).and_then(|host| host.to_str().ok()?.split(':').next());
    if matches!(host, Some("127.0.0.1" | "localhost")) { Access::act("demo") } else { Access::nothing() }
}
