//! Serves the dashboard.

mod gate;
mod hosts;
mod password;
mod secret;

use std::future::IntoFuture;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::middleware::from_fn_with_state;
use tokio::net::TcpListener;
use venturi::Database;
use venturi::r#async::Queue;

use self::gate::{Gate, Login};
use crate::args::Ui;
use crate::failure::Failure;
use crate::out::say;
use crate::schemas::Schemas;

/// How long a page waits for a server that is away. Then it says so, and tries again.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Serves until it is interrupted.
pub(crate) fn serve(databases: &Schemas<Database>, it: &Ui) -> Result<(), Failure> {
    let gate = Arc::new(Gate::new(it)?);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        let taken = |error| Failure::Failed(format!("can't listen on {}: {error}; choose another --listen", it.listen));
        let listener = TcpListener::bind(it.listen).await.map_err(taken)?;
        // It also serves if the output is closed.
        let _ = say(&welcome(listener.local_addr()?, &gate));
        let logs_in = from_fn_with_state(Arc::clone(&gate), gate::log_in);
        let access = move |request: &Parts| gate.access(request);
        let queue = |(schema, database)| (schema, Queue::builder(database).timeout(TIMEOUT).lazy());
        let pages = venturi_web::router_of(databases.iter().map(queue), access).layer(logs_in);
        let interrupted = async { _ = tokio::signal::ctrl_c().await };
        // Browsers keep connections open, so don't wait for them.
        tokio::select! {
            result = axum::serve(listener, pages).into_future() => result?,
            () = interrupted => {}
        }
        Ok(())
    })
}

/// The first line has only the address, so that a script can read it.
fn welcome(mut address: SocketAddr, gate: &Gate) -> String {
    // Browsers refuse to open 0.0.0.0.
    match address.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => address.set_ip(Ipv6Addr::LOCALHOST.into()),
        _ => {}
    }
    let may = if gate.is_read_only { "look at the queue" } else { "see and change the queue" };
    match &gate.login {
        Login::Secret(secret) => format!("http://{address}/?{}\nWhoever has this address may {may}.", secret.query()),
        Login::Anyone => format!("http://{address}/\nAnyone who reaches this port may {may}."),
        Login::Header(_) | Login::Password(_) => format!("http://{address}/"),
    }
}
