//! A server of its own for a night, and the ways in which the service reaches it.

use std::sync::Arc;
use std::time::Duration;

use sqlx::PgPool;
use test_support::pooler::PgBouncer;
use tokio_postgres::Client;

use crate::Result;
use crate::database::connect;
use crate::service::cases::{Case, USUAL, Work};
use crate::service::meter::Meter;
use crate::service::riverqueue::{FetchCooldown, River};
use crate::service::run::HISTORY;
use crate::service::venturi::Venturi;
use crate::service::{Service, pool_that};

/// With an ID, the transaction also shows as open in the snapshot of each statement.
const FORGOTTEN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Route {
    Direct,
    /// PgBouncer in transaction mode. Workers listen on a direct connection.
    Pooler,
    /// The same without a direct connection, so workers poll.
    Polling,
    /// The other queue, with direct connections.
    River,
}

pub(super) struct Site {
    pub(super) url: String,
    pub(super) meter: Meter,
}

/// The service on one route.
pub(super) struct Application {
    pub(super) route: Route,
    pub(super) service: Arc<dyn Service>,
    /// For the transactions of requests.
    pub(super) pool: PgPool,
    _pooler: Option<PgBouncer>,
}

impl Route {
    pub(super) fn named(name: &str) -> Result<Self> {
        let all = [Self::Direct, Self::Pooler, Self::Polling, Self::River];
        let route = all.into_iter().find(|route| route.name() == name);
        Ok(route.ok_or_else(|| format!("there is no route {name:?}, only {}", all.map(Self::name).join(", ")))?)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Pooler => "pooler",
            Self::Polling => "polling",
            Self::River => "riverqueue",
        }
    }
}

impl Site {
    pub(super) async fn start() -> Result<Self> {
        let meter = Meter::start().await?;
        // It cleans up for a new queue. Beside the transaction it scans in vain, as in production.
        meter.set("autovacuum", "on")?;
        let url = meter.server.new_database("night").await?.url;
        Ok(Self { url, meter })
    }

    /// `retention` is the time for which venturi keeps completed jobs.
    pub(super) async fn open(&self, route: Route, retention: Option<Duration>) -> Result<Application> {
        let pooler = matches!(route, Route::Pooler | Route::Polling).then(|| self.start_pooler()).transpose()?;
        let url = pooler.as_ref().map_or_else(|| self.url.clone(), PgBouncer::url);
        let service: Arc<dyn Service> = if route == Route::River {
            Arc::new(River::open(&url, FetchCooldown::Short).await?)
        } else {
            let venturi = Venturi::open(&url, Work::EventfulInLanes, true).await?.retaining(retention);
            Arc::new(if route == Route::Pooler { venturi.listening_on(&self.url)? } else { venturi })
        };
        if let Some(insert) = service.history() {
            let client = connect(&self.url).await?;
            client.execute(insert, &[&HISTORY]).await?;
            client.batch_execute("ANALYZE").await?;
        }
        Ok(Application { route, service, pool: pool_that(&url, 10, pooler.is_none()).await?, _pooler: pooler })
    }

    /// The transaction stays open until the client is dropped.
    pub(super) async fn forget_transaction(&self) -> Result<Client> {
        let client = connect(&self.url).await?;
        client.batch_execute(FORGOTTEN).await?;
        Ok(client)
    }

    fn start_pooler(&self) -> Result<PgBouncer> {
        let config: tokio_postgres::Config = self.url.parse()?;
        let server = format!(
            "host=127.0.0.1 port={} dbname={} user={} password={}",
            config.get_ports().first().ok_or("the URL has no port")?,
            config.get_dbname().unwrap_or_default(),
            config.get_user().unwrap_or_default(),
            String::from_utf8_lossy(config.get_password().unwrap_or_default()),
        );
        // sqlx sends this parameter.
        let pooler = PgBouncer::start(&server, "ignore_startup_parameters = extra_float_digits");
        Ok(pooler.ok_or("this route needs pgbouncer")?)
    }
}

impl Application {
    pub(super) fn case(&self, rate: usize) -> Case {
        let work = if self.route == Route::River { Work::AllKinds } else { Work::EventfulInLanes };
        Case { work, rate: rate as f64, ..USUAL }
    }
}
