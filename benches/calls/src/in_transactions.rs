//! The calls in a transaction of the application. Each row has its BEGIN and its COMMIT.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use venturi::{Context, Database, Submit, TaskError, r#async, blocking};

use crate::Result;
use crate::clients::{self, Call, Client, Connect, Queues};
use crate::site::{Costs, HEAD, Site};
use crate::tasks::{ENQUEUE, INSERT, LARGE, Mail, SMALL, unique};

const HOUR: Duration = Duration::from_secs(3_600);
/// For the calls of a handler. So many make the start of their worker a small part.
const JOBS: usize = 1_000;

pub(crate) fn compare(site: &Site, filter: &str) -> Result<()> {
    let database = Database::new(&site.url())?;
    let queues = Queues { threads: blocking::Queue::lazy(&database), futures: r#async::Queue::lazy(&database) };
    println!("{HEAD}");
    for (name, connect) in clients::ALL.into_iter().filter(|(name, _)| name.contains(filter)) {
        let table = Table { site, name, connect, queues: &queues };
        table.print_small()?;
        table.print_large()?;
        table.print_handlers()?;
    }
    Ok(())
}

struct Table<'a> {
    site: &'a Site,
    name: &'static str,
    connect: Connect,
    queues: &'a Queues,
}

impl Table<'_> {
    fn print_small(&self) -> Result<()> {
        let mail = &Mail::of(SMALL);
        let json = &mail.json();
        let plain = self.costs(|| Call::Sql(INSERT, json))?;
        plain.print(self.name, "INSERT of 100 bytes", plain);
        let submit = || Submit::from(mail);
        let row = |call, costs: Result<Costs>| costs.map(|it| it.print(self.name, call, plain));
        row("`tx.enqueue`", self.costs(|| Call::Enqueue(submit())))?;
        row("… in a lane", self.costs(|| Call::Enqueue(submit().lane(unique() % 100))))?;
        row("… with a new dedup key", self.costs(|| Call::Enqueue(submit().dedup_key(unique()))))?;
        row("… with a pending one", self.costs(|| Call::Enqueue(submit().dedup_key(unique() % 10))))?;
        row("… with a once key", self.costs(|| Call::Enqueue(submit().once(unique(), HOUR))))?;
        row("`enqueue_with`", self.costs(|| Call::EnqueueWith(self.queues, mail)))?;
        row("SQL's `enqueue`", self.costs(|| Call::Sql(ENQUEUE, json)))?;
        self.site.empty()?;
        let job = self.queues.threads.enqueue::<Mail>(mail)?.id;
        row("`push_signal_with`", self.costs_beside_rows(|| Call::Signal(self.queues, job)))
    }

    fn print_large(&self) -> Result<()> {
        let mail = &Mail::of(LARGE);
        let json = &mail.json();
        let plain = self.costs(|| Call::Sql(INSERT, json))?;
        plain.print(self.name, "INSERT of 100 kB", plain);
        self.costs(|| Call::Enqueue(mail.into()))?.print(self.name, "`tx.enqueue`", plain);
        self.costs(|| Call::Sql(ENQUEUE, json))?.print(self.name, "SQL's `enqueue`", plain);
        Ok(())
    }

    /// The costs include those of the worker, which has one slot and connects directly.
    fn print_handlers(&self) -> Result<()> {
        let plain = self.costs_of_job(|_| Call::Sql(INSERT, "null"))?;
        plain.print(self.name, "a job with an INSERT", plain);
        self.costs_of_job(|context| Call::Complete(context))?.print(self.name, "… with `complete_via`", plain);
        self.costs_of_job(|context| Call::Step(context))?.print(self.name, "… with `step_via`", plain);
        Ok(())
    }

    fn costs<'a>(&self, call: impl Fn() -> Call<'a>) -> Result<Costs> {
        self.site.empty()?;
        self.costs_beside_rows(call)
    }

    fn costs_beside_rows<'a>(&self, call: impl Fn() -> Call<'a>) -> Result<Costs> {
        self.site.costs(|url, meter| {
            let mut client = self.warm_client(url)?;
            meter.repeat(|| client.commit(call()))
        })
    }

    fn costs_of_job(&self, call: fn(&mut Context) -> Call<'_>) -> Result<Costs> {
        self.site.costs(|url, meter| {
            self.site.empty()?;
            let client = Arc::new(Mutex::new(self.warm_client(url)?));
            let handle = move |_: Mail, context: &mut Context, client: &Arc<Mutex<Box<dyn Client>>>| {
                let mut client = client.lock().map_err(|error| TaskError::permanent(error.to_string()))?;
                client.commit(call(context)).map_err(|error| TaskError::permanent(error.to_string()))
            };
            let worker = blocking::Worker::builder(Arc::clone(&client)).database(Database::new(&self.site.url())?);
            let worker = worker.concurrency(1).register_fn(handle).build()?;
            self.queues.threads.enqueue_many((0..JOBS).map(|_| Mail::of(SMALL)))?;
            meter.measure(|| Ok(worker.drain().map(|_| JOBS)?))?;
            match self.queues.threads.stats()?.total().dead {
                0 => Ok(()),
                dead => Err(format!("{dead} jobs have failed").into()),
            }
        })
    }

    /// It has run a query of the application.
    fn warm_client(&self, url: &str) -> Result<Box<dyn Client>> {
        let mut client = (self.connect)(url)?;
        client.commit(Call::Sql(INSERT, "null"))?;
        Ok(client)
    }
}
