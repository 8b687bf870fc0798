//! The calls that use connections of venturi, beside an INSERT of the crate `postgres`.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs};

use venturi::blocking::{Queue, Worker};
use venturi::{Database, JobFilter, JobId, Submit, TaskError};

use crate::Result;
use crate::site::{Costs, HEAD, Site};
use crate::tasks::{INSERT, LARGE, Mail, SMALL, unique};

/// Lists and counts meet so many pending jobs, and as many finished ones.
const BACKLOG: usize = 10_000;
const CANCELS: usize = 200;

pub(crate) fn compare(site: &Site) -> Result<()> {
    site.empty()?;
    println!("\n{HEAD}");
    let small = Mail::of(SMALL);
    let plain = insert(site, &small)?;
    plain.print("postgres", "INSERT of 100 bytes", plain);
    let row = |call, costs: Result<Costs>| costs.map(|it| it.print("Queue", call, plain));
    row("`enqueue`", repeat(site, |queue| queue.enqueue::<Mail>(&small)))?;
    row("… in a lane", repeat(site, |queue| queue.enqueue(Submit::from(&small).lane(unique() % 100))))?;
    row("… with a pending dedup key", repeat(site, |queue| queue.enqueue(Submit::from(&small).dedup_key("key"))))?;
    row("`cancel`", cancel(site))?;
    row("the CLI's import, for each of 10,000 lines", import(site, &small))?;
    row("`drain` of one job", drain(site, 1))?;
    row("`drain`, for each of 10,000 jobs", drain(site, BACKLOG))?;

    let queue = Queue::lazy(&Database::new(&site.url())?);
    let finished = queue.jobs(JobFilter::new().limit(1))?.jobs.first().ok_or("no job has finished")?.id;
    fill(&queue, BACKLOG)?;
    row("`wait` for a job that has ended", repeat(site, |queue| queue.wait::<Mail>(finished, Duration::from_secs(1))))?;
    row("`job`", repeat(site, |queue| queue.job(finished)))?;
    row("`jobs`, 50 of 20,000", repeat(site, |queue| queue.jobs(JobFilter::new().limit(50))))?;
    row("`stats` of 20,000 jobs", repeat(site, Queue::stats))?;

    let large = Mail::of(LARGE);
    let plain = insert(site, &large)?;
    plain.print("postgres", "INSERT of 100 kB", plain);
    repeat(site, |queue| queue.enqueue::<Mail>(&large))?.print("Queue", "`enqueue`", plain);
    Ok(())
}

fn insert(site: &Site, mail: &Mail) -> Result<Costs> {
    site.costs(|url, meter| {
        let mut client = postgres::Client::connect(url, postgres::NoTls)?;
        let (insert, json) = (client.prepare(INSERT)?, mail.json());
        meter.repeat(|| Ok(client.execute(&insert, &[&json]).map(drop)?))
    })
}

fn repeat<T>(site: &Site, call: impl Fn(&Queue) -> std::result::Result<T, venturi::Error>) -> Result<Costs> {
    site.costs(|url, meter| {
        let queue = Queue::connect(&Database::new(url)?)?;
        meter.repeat(|| Ok(call(&queue).map(drop)?))
    })
}

fn fill(queue: &Queue, jobs: usize) -> Result<Vec<JobId>> {
    Ok(queue.enqueue_many((0..jobs).map(|_| Mail::of(SMALL)))?.iter().map(|it| it.id).collect())
}

fn cancel(site: &Site) -> Result<Costs> {
    site.costs(|url, meter| {
        let queue = Queue::connect(&Database::new(url)?)?;
        let jobs = fill(&queue, CANCELS)?;
        meter.measure(|| Ok(jobs.into_iter().try_for_each(|job| queue.cancel(job).map(drop)).map(|()| CANCELS)?))
    })
}

fn import(site: &Site, mail: &Mail) -> Result<Costs> {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/release/venturi");
    let program = env::var_os("VENTURI").map_or(built, Into::into);
    let file = env::temp_dir().join(format!("venturi-calls-{}.jsonl", std::process::id()));
    fs::write(&file, (mail.json() + "\n").repeat(BACKLOG))?;
    let costs = site.costs(|url, meter| {
        site.empty()?;
        let mut command = Command::new(&program);
        command.args(["--database-url", url, "enqueue", "mail", "--lines"]).arg(&file);
        meter.measure(|| {
            let output =
                command.stdout(Stdio::null()).output().map_err(|error| format!("{}: {error}", program.display()))?;
            if output.status.success() { Ok(BACKLOG) } else { Err(String::from_utf8_lossy(&output.stderr).into()) }
        })
    });
    fs::remove_file(file)?;
    costs
}

/// With the start of its worker.
fn drain(site: &Site, jobs: usize) -> Result<Costs> {
    site.costs(|url, meter| {
        site.empty()?;
        fill(&Queue::lazy(&Database::new(&site.url())?), jobs)?;
        let worker = Worker::recommended(()).database(Database::new(url)?);
        let worker = worker.register_fn(|_: Mail| Ok::<(), TaskError>(())).build()?;
        meter.measure(|| Ok(worker.drain().map(|_| jobs)?))
    })
}
