//! Real minutes at a high rate. The buffers for a job in the last tenth are compared with the
//! first.

use std::env;
use std::time::Duration;

use super::site::{Route, Site};
use super::traffic::{Period, Traffic};
use crate::report::quantile;
use crate::service::fleet::Fleet;
use crate::service::meter::Order;
use crate::service::run::seconds;
use crate::{Result, count, processor, versions};

const TENTHS: u32 = 10;
/// Retention deletes as many jobs as come, and so leaves dead rows of its own.
const RETENTION: Duration = Duration::from_secs(30);

/// The search for the highest rate begins here, and adds a quarter after each step.
const LOWEST_RATE: usize = 125;
const STEP: Duration = Duration::from_secs(10);
/// The machine carries a rate if the 99th percentile of the waits stays below this.
const CARRIED_MS: f64 = 500.0;

const HEAD: &str = "\
| tenth | jobs a second | buffers a job | ÷ the first | wait p99, ms | waiting at its end | slowest overview, ms |
|--:|--:|--:|--:|--:|--:|--:|";

pub(crate) async fn run(route: &str) -> Result<()> {
    let route = if route.is_empty() { Route::Direct } else { Route::named(route)? };
    let (tenth, dearest) = (seconds("SECONDS", Duration::from_secs(40 * 60))? / TENTHS, count("PROFILE", 6)?);
    let warm_up = seconds("WARM_UP", 3 * RETENTION)?;
    let site = Site::start().await?;
    let application = site.open(route, Some(RETENTION)).await?;
    let mut traffic = Traffic::new(&site, &application);
    let mut fleet = None;

    let rate = match env::var_os("RATE") {
        Some(_) => count("RATE", LOWEST_RATE)?,
        None => highest_rate(&mut traffic, &mut fleet).await?,
    };
    traffic.play(&mut fleet, rate, warm_up).await?;

    let _forgotten = site.forget_transaction().await?;
    println!("PostgreSQL {}, {}, {}", site.meter.server.version().await?, versions(), processor());
    println!("{}, {rate} requests a second for {TENTHS} × {tenth:?}\n\n{HEAD}", route.name());
    let mut first_buffers = None;
    let mut profiles = String::new();
    for nth in 1..=TENTHS {
        site.meter.begin().await?;
        let period = traffic.play(&mut fleet, rate, tenth).await?;
        let buffers = period.buffers_a_job();
        println!(
            "| {nth} | {:.0} | {buffers:.0} | {:.2} | {:.0} | {} | {} |",
            period.starts.len() as f64 / tenth.as_secs_f64(),
            buffers / *first_buffers.get_or_insert(buffers),
            p99_ms(&period),
            traffic.waiting,
            period.slowest_look.as_millis(),
        );
        if nth == 1 || nth == TENTHS {
            let profile = site.meter.profile(period.starts.len().max(1), dearest, Order::Buffers).await?;
            profiles += &format!("\nTenth {nth}, for each job:\n\n{profile}");
        }
    }
    println!("{profiles}");

    traffic.finish(fleet).await?;
    match traffic.waiting {
        0 => Ok(()),
        jobs => Err(format!("{jobs} jobs have not started").into()),
    }
}

/// A tenth less than the last rate that was carried, so that chance builds up no backlog.
async fn highest_rate(traffic: &mut Traffic<'_>, fleet: &mut Option<Fleet>) -> Result<usize> {
    // The start of the workers does not count.
    traffic.play(fleet, LOWEST_RATE, STEP).await?;
    let mut carried = LOWEST_RATE;
    loop {
        let rate = carried + carried / 4;
        let p99 = p99_ms(&traffic.play(fleet, rate, STEP).await?);
        eprintln!("{rate} requests a second: p99 {p99:.0} ms");
        // It is NaN if no job has started.
        if p99.is_nan() || p99 > CARRIED_MS {
            return Ok(carried - carried / 10);
        }
        carried = rate;
    }
}

fn p99_ms(period: &Period) -> f64 {
    quantile(period.starts.iter().filter_map(|start| start.wait_ms), 0.99)
}
