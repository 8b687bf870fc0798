//! An API is down for an hour, under an application that follows the manual's recipes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use venturi::{Batch, BatchJob, Context, JobStatus, Outcome, Submit, Task, TaskError, r#async, blocking};

use super::site::{HOUR, MINUTE, SECOND, drain, sites};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sync_contact", attempts = 12, backoff = "10s".."1h", lane = self.customer)]
struct SyncContact {
    customer: u64,
    contact: String,
    version: u64,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "embed", attempts = 12, backoff = "10s".."1h")]
struct Embed {
    text: String,
}

#[derive(Clone, Copy, Default)]
enum Health {
    #[default]
    Up,
    Down,
    Throttles(Option<&'static str>),
}

#[derive(Default)]
struct Service {
    health: Health,
    contacts: BTreeMap<String, u64>,
    embedded: usize,
}

type App = Arc<Mutex<Service>>;

impl blocking::Handler<App> for SyncContact {
    fn handle(&self, context: &mut Context<()>, app: &App) -> Result<Outcome, TaskError> {
        let mut service = app.lock().unwrap();
        match service.health {
            Health::Down => return Err("503".into()),
            Health::Throttles(header) => return Err(context.too_many_requests(header)),
            Health::Up => service.contacts.insert(self.contact.clone(), self.version),
        };
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<App> for SyncContact {
    async fn handle(&self, context: &mut Context<()>, app: &App) -> Result<Outcome, TaskError> {
        blocking::Handler::handle(self, context, app)
    }
}

impl blocking::BatchHandler<App> for Embed {
    fn handle_batch(jobs: &mut [BatchJob<Self>], app: &App) -> Result<(), TaskError> {
        let mut service = app.lock().unwrap();
        match service.health {
            Health::Down => return Err("503".into()),
            Health::Throttles(header) => return Err(BatchJob::too_many_requests(jobs, header)),
            Health::Up if jobs.iter().any(|job| job.task().text.is_empty()) => return Err("400".into()),
            Health::Up => service.embedded += jobs.len(),
        }
        jobs.iter_mut().for_each(BatchJob::complete);
        Ok(())
    }
}

impl r#async::BatchHandler<App> for Embed {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], app: &App) -> Result<(), TaskError> {
        blocking::BatchHandler::handle_batch(jobs, app)
    }
}

/// The faults of the other modules, for an hour and all at once.
mod repeats {
    use super::*;

    #[test]
    fn after_an_outage_of_an_hour_only_the_job_with_a_bad_payload_is_dead() {
        let guide = include_str!("../../../docs/guides/retries.md");
        assert!(guide.contains(r#"attempts = 12, backoff = "10s".."1h""#), "the manual has another recipe");
        let outage = [
            Health::Down,
            Health::Throttles(Some("0")),
            Health::Down,
            Health::Throttles(None),
            Health::Throttles(Some("90")),
        ];
        for site in sites() {
            let app = App::default();
            let work_after = |time| {
                site.schema.advance(time).unwrap();
                let batch = Batch::up_to(100).linger(SECOND / 2);
                drain!(site, Arc::clone(&app), .register::<SyncContact>().register_batch::<Embed>(batch));
            };
            let bad = site.queue.enqueue(Embed { text: String::new() }).unwrap().id;
            for (round, health) in (1..=30).zip(outage.into_iter().cycle()) {
                app.lock().unwrap().health = health;
                site.queue
                    .enqueue(SyncContact { customer: round % 3, contact: round.to_string(), version: 1 })
                    .unwrap();
                for (contact, version) in [("edited", round), ("touched", 1)] {
                    let task = SyncContact { customer: 1, contact: contact.to_owned(), version };
                    site.queue.enqueue(Submit::new(task).dedup_key(contact).debounce(2 * SECOND, MINUTE)).unwrap();
                }
                site.queue.enqueue_many((0..3).map(|nth| Embed { text: format!("text {nth}") })).unwrap();
                work_after(2 * MINUTE);
            }
            assert_eq!(site.count(JobStatus::Dead) + site.count(JobStatus::Completed), 0);

            app.lock().unwrap().health = Health::Up;
            for _ in 0..12 {
                work_after(HOUR);
            }
            assert_eq!((site.with_status(JobStatus::Dead), site.count(JobStatus::Pending)), (vec![bad], 0));
            let service = app.lock().unwrap();
            assert_eq!((service.contacts.len(), service.contacts["edited"], service.embedded), (32, 30, 90));
        }
    }
}
