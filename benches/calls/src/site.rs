//! The server, the three ways to it, and the rows of a table.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

use test_support::cluster::Cluster;
use test_support::proxy::Proxy;
use tokio::runtime::Runtime;
use venturi::Database;

use crate::tasks::CREATE_TABLE;
use crate::{Result, cpu, delay};

pub(crate) static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("a runtime"));

pub(crate) const HEAD: &str = "\
| client | call | round trips | server CPU, µs | ÷ plain | time, µs | ÷ plain | 1 ms away, ms | ÷ plain |
|---|---|--:|--:|--:|--:|--:|--:|--:|";

/// Enough for the server to choose its plans.
const WARM_UP: usize = 10;
const MEASURED: Duration = Duration::from_millis(300);

pub(crate) struct Site {
    server: Cluster,
    proxy: Proxy,
    /// Direct, through the proxy that counts, and 1 ms away.
    urls: [String; 3],
}

/// Those of one call.
#[derive(Clone, Copy)]
pub(crate) struct Costs {
    round_trips: f64,
    cpu_ms: f64,
    near_ms: f64,
    far_ms: f64,
}

/// Adds up what is spent inside [`Meter::measure`], and nothing else.
pub(crate) struct Meter<'a> {
    site: &'a Site,
    calls: usize,
    round_trips: usize,
    cpu_ms: f64,
    time: Duration,
}

impl Site {
    pub(crate) fn start() -> Result<Self> {
        let server = Cluster::start()?;
        server.set("synchronous_commit", "off")?;
        server.set("autovacuum", "off")?;
        server.psql(CREATE_TABLE)?;
        let url = server.url();
        venturi::blocking::migrate(&Database::new(&url)?)?;
        let proxy = Proxy::before_port("127.0.0.1", server.port())?;
        let counted = url.replace(&format!(":{}/", server.port()), &format!(":{}/", proxy.port()));
        Ok(Self { urls: [url.clone(), counted, delay::delayed(&url)?], server, proxy })
    }

    pub(crate) fn url(&self) -> String {
        self.server.url()
    }

    pub(crate) fn empty(&self) -> Result<()> {
        self.server.psql("TRUNCATE plain, venturi.live, venturi.finished, venturi.payload, venturi.journal")?;
        Ok(())
    }

    /// `play` connects to a URL, and then measures its calls.
    pub(crate) fn costs(&self, play: impl Fn(&str, &mut Meter<'_>) -> Result<()>) -> Result<Costs> {
        let [direct, counted, far] = self.urls.each_ref().map(|url| {
            let mut meter = Meter { site: self, calls: 0, round_trips: 0, cpu_ms: 0.0, time: Duration::ZERO };
            play(url, &mut meter).map(|()| meter)
        });
        let (direct, counted, far) = (direct?, counted?, far?);
        Ok(Costs {
            round_trips: counted.round_trips as f64 / counted.calls as f64,
            cpu_ms: direct.cpu_ms / direct.calls as f64,
            near_ms: direct.ms_of_call(),
            far_ms: far.ms_of_call(),
        })
    }

    fn round_trips(&self) -> usize {
        (0..self.proxy.connections()).map(|nth| self.proxy.wire(nth).round_trips()).sum()
    }

    fn cpu_ms(&self) -> Result<f64> {
        Ok(cpu::server_ms(self.server.pid().ok_or("the server has stopped")?)?)
    }
}

impl Meter<'_> {
    /// `work` returns the number of its calls.
    pub(crate) fn measure(&mut self, work: impl FnOnce() -> Result<usize>) -> Result<()> {
        let (round_trips, cpu_ms, began) = (self.site.round_trips(), self.site.cpu_ms()?, Instant::now());
        self.calls += work()?;
        self.time += began.elapsed();
        // The time of a session that has just ended is in no count until the server has noticed
        // that.
        std::thread::sleep(Duration::from_millis(50));
        self.cpu_ms += self.site.cpu_ms()? - cpu_ms;
        self.round_trips += self.site.round_trips() - round_trips;
        Ok(())
    }

    pub(crate) fn repeat(&mut self, mut call: impl FnMut() -> Result<()>) -> Result<()> {
        (0..WARM_UP).try_for_each(|_| call())?;
        self.measure(|| {
            let began = Instant::now();
            let mut calls = 0;
            while began.elapsed() < MEASURED {
                call()?;
                calls += 1;
            }
            Ok(calls)
        })
    }

    fn ms_of_call(&self) -> f64 {
        self.time.as_secs_f64() * 1e3 / self.calls as f64
    }
}

impl Costs {
    pub(crate) fn print(self, client: &str, call: &str, plain: Self) {
        let Self { round_trips, cpu_ms, near_ms, far_ms } = self;
        println!(
            "| {client} | {call} | {round_trips:.1} | {:.0} | {:.1} | {:.0} | {:.1} | {far_ms:.2} | {:.1} |",
            cpu_ms * 1e3,
            cpu_ms / plain.cpu_ms,
            near_ms * 1e3,
            near_ms / plain.near_ms,
            far_ms / plain.far_ms,
        );
    }
}
