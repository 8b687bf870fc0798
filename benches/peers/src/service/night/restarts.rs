//! A deployment at the end of the night: all workers start anew beside millions of dead jobs.

use std::env;
use std::time::{Duration, Instant};

use super::dead_rows;
use super::site::{Application, Route, Site};
use super::traffic::{Traffic, start_workers, stop_workers};
use crate::database::connect;
use crate::report::quantile;
use crate::service::jobs::Start;
use crate::service::meter::Order;
use crate::service::run::seconds;
use crate::{Result, count, processor, versions};

/// Requests go on for this time while no worker runs.
const DOWNTIME: Duration = Duration::from_secs(1);
/// A new queue has no reason to change after this time.
const LONGEST_REFERENCE: Duration = Duration::from_secs(60);

const HEAD: &str = "\
| route | situation | first job, s | last job of the downtime, s | wait p99, ms | ÷ new queue | never started \
| buffers a job | in the second half | ÷ new queue | slowest overview, ms |
|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|";

struct Settings {
    dead_jobs: usize,
    rate: usize,
    time: Duration,
    /// How many statements are listed for each run.
    dearest: usize,
}

#[derive(Clone, Copy, PartialEq)]
enum Situation {
    New,
    /// The earlier workers have run until a moment ago.
    Night,
    /// As after the upgrade or a restore.
    NightWithoutMark,
}

struct Row {
    route: Route,
    situation: Situation,
    first_job: Option<Duration>,
    last_of_downtime: Option<Duration>,
    p99_ms: f64,
    unstarted: usize,
    buffers: f64,
    /// Without the start of the workers, which weighs more in a short run.
    later_buffers: f64,
    slowest_look: Duration,
    profile: String,
}

pub(crate) async fn compare(names: &[String]) -> Result<()> {
    let mut routes = names.iter().map(|name| Route::named(name)).collect::<Result<Vec<_>>>()?;
    if routes.is_empty() {
        routes = vec![Route::Direct, Route::Pooler, Route::River];
    }
    let settings = Settings::from_env()?;
    // The routes to venturi share one night, because its rows take long to make.
    let (other, own): (Vec<_>, Vec<_>) = routes.into_iter().partition(|route| *route == Route::River);
    for routes in [own, other].into_iter().filter(|routes| !routes.is_empty()) {
        let site = Site::start().await?;
        let rows = play_night(&site, &routes, &settings).await?;
        println!("PostgreSQL {}, {}, {}", site.meter.server.version().await?, versions(), processor());
        let Settings { dead_jobs, rate, time, .. } = settings;
        println!("{dead_jobs} dead jobs, {rate} jobs a second for {time:?}\n");
        print(&rows);
    }
    Ok(())
}

async fn play_night(site: &Site, routes: &[Route], settings: &Settings) -> Result<Vec<Row>> {
    let mut applications = Vec::new();
    for route in routes {
        applications.push(site.open(*route, None).await?);
    }
    let first = applications.first().ok_or("there is no route")?;
    let is_river = first.route == Route::River;

    let mut rows = Vec::new();
    for application in &applications {
        rows.push(restart(site, application, Situation::New, settings).await?);
    }

    let _forgotten = site.forget_transaction().await?;
    if is_river {
        // Its workers would read the dead rows all the time, and leave no CPU for making them.
        dead_rows::make(site, &dead_rows::OF_RIVER, settings.dead_jobs).await?;
    } else {
        // The workers of the night keep the mark fresh, however long the rows take.
        let fleet = start_workers(first).await?;
        dead_rows::make(site, &dead_rows::OF_VENTURI, settings.dead_jobs).await?;
        stop_workers(fleet).await?;
    }

    for application in &applications {
        rows.push(restart(site, application, Situation::Night, settings).await?);
    }
    if !is_river && env::var_os("KEEP_MARK").is_none() {
        for application in &applications {
            connect(&site.url).await?.batch_execute("DELETE FROM venturi.mark").await?;
            rows.push(restart(site, application, Situation::NightWithoutMark, settings).await?);
        }
    }
    Ok(rows)
}

async fn restart(site: &Site, application: &Application, situation: Situation, settings: &Settings) -> Result<Row> {
    let route = application.route;
    eprintln!("{}, {}", route.name(), situation.label());
    let time = if situation == Situation::New { settings.time.min(LONGEST_REFERENCE) } else { settings.time };
    let mut traffic = Traffic::new(site, application);
    traffic.request(settings.rate, DOWNTIME).await?;

    site.meter.begin().await?;
    let restarted = Instant::now();
    let mut fleet = None;
    let early = traffic.play(&mut fleet, settings.rate, time / 2).await?;
    let late = traffic.play(&mut fleet, settings.rate, time / 2).await?;
    let jobs = early.starts.len() + late.starts.len();
    let profile = site.meter.profile(jobs.max(1), settings.dearest, Order::Buffers).await?;
    let rest = traffic.finish(fleet).await?;

    let starts = || early.starts.iter().chain(&late.starts).chain(&rest);
    let since_restart = |start: &Start| start.at.duration_since(restarted);
    // The wait of such a job says how long no worker ran, so it has a column of its own.
    let is_of_downtime = |start: &&Start| start.wait_ms > Some(since_restart(start).as_secs_f64() * 1e3);
    let waits = starts().filter(|start| !is_of_downtime(start)).filter_map(|start| start.wait_ms);
    let row = Row {
        route,
        situation,
        first_job: starts().map(since_restart).min(),
        last_of_downtime: starts().filter(is_of_downtime).map(since_restart).max(),
        p99_ms: quantile(waits.chain(std::iter::repeat_n(f64::INFINITY, traffic.waiting)), 0.99),
        unstarted: traffic.waiting,
        buffers: (early.buffers + late.buffers) / jobs as f64,
        later_buffers: late.buffers_a_job(),
        slowest_look: early.slowest_look.max(late.slowest_look),
        profile,
    };
    eprintln!("  {}", row.line(None));
    Ok(row)
}

fn print(rows: &[Row]) {
    println!("{HEAD}");
    for row in rows {
        let is_reference = |other: &&Row| other.route == row.route && other.situation == Situation::New;
        println!("{}", row.line(rows.iter().find(is_reference).filter(|_| row.situation != Situation::New)));
    }
    for row in rows {
        println!("\n{}, {}, for each job:\n\n{}", row.route.name(), row.situation.label(), row.profile);
    }
}

impl Settings {
    fn from_env() -> Result<Self> {
        let text = env::var("MILLIONS").unwrap_or_else(|_| "2".to_owned());
        let millions = text.parse().ok().filter(|it: &f64| it.is_finite() && *it > 0.0);
        let millions = millions.ok_or_else(|| format!("MILLIONS={text} is not a positive number"))?;
        Ok(Self {
            dead_jobs: (millions * 1e6).round() as usize,
            rate: count("RATE", 125)?,
            time: seconds("SECONDS", Duration::from_secs(20))?,
            dearest: count("PROFILE", 6)?,
        })
    }
}

impl Situation {
    fn label(self) -> &'static str {
        match self {
            Self::New => "new queue",
            Self::Night => "after the night",
            Self::NightWithoutMark => "after the night, without a mark",
        }
    }
}

impl Row {
    fn line(&self, reference: Option<&Self>) -> String {
        let time = |time: Option<Duration>| time.map_or("none".to_owned(), |it| format!("{:.2}", it.as_secs_f64()));
        let ratio = |part: fn(&Self) -> f64| {
            reference.map(|reference| format!("{:.2}", part(self) / part(reference))).unwrap_or_default()
        };
        format!(
            "| {} | {} | {} | {} | {:.0} | {} | {} | {:.0} | {:.0} | {} | {} |",
            self.route.name(),
            self.situation.label(),
            time(self.first_job),
            time(self.last_of_downtime),
            self.p99_ms,
            ratio(|row| row.p99_ms),
            self.unstarted,
            self.buffers,
            self.later_buffers,
            ratio(|row| row.later_buffers),
            self.slowest_look.as_millis(),
        )
    }
}
