//! An idempotency key is the same in all runs of one piece of work, and no other work has it.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::UNIX_EPOCH;

use venturi::work::{Batch, BatchJob};
use venturi::{JobFilter, Schedule};

use super::*;

/// The keys that it was given.
#[derive(Clone, Default)]
struct Bank(Arc<Mutex<Vec<String>>>);

impl Bank {
    fn charge(&self, context: &Context) -> Result<(), TaskError> {
        self.0.lock().unwrap().push(context.idempotency_key());
        Ok(())
    }

    fn keys(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }

    /// The number of calls, and of different keys.
    fn counts(&self) -> (usize, usize) {
        (self.keys().len(), BTreeSet::from_iter(self.keys()).len())
    }
}

#[derive(Clone, Serialize, Deserialize, Task)]
#[task(kind = "charge")]
enum Charge {
    Completes,
    /// It waits a day for its retry. The number is its amount.
    Fails(u32),
    Dies,
    /// Charges outside of steps, in steps and in a nested step, and then dies in a step.
    InSteps,
    /// Charges in a step, and hands over to the same task until the bank has had three calls.
    Monthly,
    HasTwoChildren,
}

handlers!([] Charge, |task, context, bank: Bank| {
    match task {
        Charge::Completes => bank.charge(context)?,
        Charge::Fails(_) => {
            bank.charge(context)?;
            return Err(TaskError::retryable("no reply").after(DAY));
        }
        Charge::Dies => {
            bank.charge(context)?;
            return Err(TaskError::permanent("no reply"));
        }
        Charge::InSteps => {
            let context = &*context;
            for name in ["pay", "pay é", "pay è", &"long ".repeat(39), &"long ".repeat(40)] {
                wait!(context.step(name, work!(bank.charge(context))))?;
            }
            bank.charge(context)?;
            wait!(context.step("outer", work!({
                wait!(context.step("inner", work!(bank.charge(context))))?;
                bank.charge(context)?;
                Err::<(), _>(TaskError::permanent("no reply"))
            })))?;
        }
        Charge::Monthly => {
            wait!(context.step("pay", work!(bank.charge(context))))?;
            if bank.keys().len() < 3 {
                return context.continue_as(task);
            }
        }
        Charge::HasTwoChildren => drop(wait!(context.children("pay", vec![Charge::Completes; 2]))?),
    }
    Ok(Outcome::completed())
});

fn work(site: &Site, bank: &Bank) {
    drain!(site, bank.clone(), .register::<Charge>());
}

/// As a standby that has missed all jobs, and is promoted.
fn lose_jobs(site: &Site) {
    site.sql("DELETE FROM finished; DELETE FROM journal; SELECT setval('job_id', 1, false)");
}

#[test]
fn a_key_stays_the_same_over_retries_and_requeues() {
    for site in sites::<()>() {
        let bank = Bank::default();
        let job = ask!(site, enqueue(Charge::Fails(1))).unwrap().id;
        for _ in 0..3 {
            work(&site, &bank);
            site.schema.advance(DAY + Duration::from_micros(1_234_567)).unwrap();
        }
        ask!(site, cancel(job)).unwrap();
        assert_eq!(bank.counts(), (3, 1));

        let job = ask!(site, enqueue(Charge::Dies)).unwrap().id;
        work(&site, &bank);
        ask!(site, requeue(job)).unwrap();
        work(&site, &bank);
        ask!(site, retry_all(JobFilter::new())).unwrap();
        work(&site, &bank);
        assert_eq!(bank.counts(), (6, 2));
    }
}

#[test]
fn a_job_that_has_the_id_of_a_lost_one_has_another_key() {
    test_support::not_on_citus!("it sets the sequence of IDs");
    for site in sites::<()>() {
        let bank = Bank::default();
        let [lost, new] = [(); 2].map(|()| {
            lose_jobs(&site);
            let jobs = ask!(site, enqueue_many(vec![Charge::Completes; 100])).unwrap();
            work(&site, &bank);
            jobs
        });
        assert_eq!((lost, bank.counts()), (new, (200, 200)));
    }
}

#[test]
fn the_jobs_of_one_schedule_on_two_shards_have_different_keys() {
    test_support::not_on_citus!("it sets the sequence of IDs");
    let bank = Bank::default();
    for shard in [false, true].map(Site::of) {
        lose_jobs(&shard);
        let schedule = Schedule::every("fees", 365 * DAY).unwrap().of(Charge::Completes);
        shard.queue.set_schedule(&schedule).unwrap();
        shard.schema.fire_schedule("fees", UNIX_EPOCH + 20_000 * DAY).unwrap();
        work(&shard, &bank);
    }
    assert_eq!(bank.counts(), (2, 2));
}

#[test]
fn a_task_that_replaces_a_failed_one_has_another_key() {
    for site in sites::<()>() {
        let bank = Bank::default();
        let [first, second] = [100, 200].map(|cents| {
            let job = ask!(site, enqueue(Submit::new(Charge::Fails(cents)).dedup_key("order"))).unwrap();
            site.schema.advance(2 * DAY).unwrap();
            work(&site, &bank);
            job.id
        });
        assert_eq!((first, bank.counts()), (second, (2, 2)));
    }
}

#[test]
fn each_step_has_a_key_of_its_own_that_fits_into_a_header() {
    for site in sites::<()>() {
        let bank = Bank::default();
        let job = ask!(site, enqueue(Charge::InSteps)).unwrap().id;
        work(&site, &bank);
        assert_eq!(bank.counts(), (8, 8));
        ask!(site, requeue(job)).unwrap();
        work(&site, &bank);
        assert_eq!(bank.counts(), (10, 8));
        let fits =
            |key: &String| key.len() <= 64 && key.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
        assert!(bank.keys().iter().all(fits), "{:?}", bank.keys());
        let first = bank.keys().remove(0);
        assert!(first.starts_with(&format!("{job}-")) && first.ends_with("-pay"), "{first}");
    }
}

#[test]
fn each_job_of_a_chain_and_each_child_has_a_key_of_its_own() {
    for site in sites::<()>() {
        let bank = Bank::default();
        for (task, counts) in [(Charge::Monthly, (3, 3)), (Charge::HasTwoChildren, (5, 5))] {
            ask!(site, enqueue(task)).unwrap();
            work(&site, &bank);
            assert_eq!(bank.counts(), counts);
        }
    }
}

fn charge_all(jobs: &mut [BatchJob<Charge>], bank: &Bank) -> Result<(), TaskError> {
    for job in jobs {
        bank.charge(job.context())?;
        job.end(Err(TaskError::retryable("no reply").after(DAY)));
    }
    Ok(())
}

impl blocking::BatchHandler<Bank> for Charge {
    fn handle_batch(jobs: &mut [BatchJob<Self>], bank: &Bank) -> Result<(), TaskError> {
        charge_all(jobs, bank)
    }
}

impl r#async::BatchHandler<Bank> for Charge {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], bank: &Bank) -> Result<(), TaskError> {
        charge_all(jobs, bank)
    }
}

#[test]
fn a_job_has_its_own_key_in_whichever_batch_it_runs() {
    for site in sites::<()>() {
        let bank = Bank::default();
        ask!(site, enqueue_many(vec![Charge::Completes; 5])).unwrap();
        for size in [5, 2] {
            drain!(site, bank.clone(), .register_batch::<Charge>(Batch::up_to(size)));
            site.schema.advance(2 * DAY).unwrap();
        }
        assert_eq!(bank.counts(), (10, 5));
    }
}
