//! One file for each queue, behind one trait.

mod by_hand;
mod graphile_worker;
mod pgmq;
mod riverqueue;
pub(crate) mod venturi;

use std::pin::Pin;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::UnboundedSender;

use self::by_hand::ByHand;
use self::graphile_worker::Graphile;
use self::pgmq::Pgmq;
use self::riverqueue::River;
use self::venturi::Venturi;
use crate::Result;

/// A queue with some settings, in an empty database.
#[async_trait]
pub(crate) trait Queue: Send + Sync {
    /// Stores many jobs, as fast as it can. This is not timed.
    async fn fill(&self, jobs: usize) -> Result<()>;

    /// Stores one job.
    async fn enqueue(&self) -> Result<()>;

    /// Starts the workers.
    async fn work(&self, handlers: Handlers) -> Result<Stop>;

    /// The table with the unfinished jobs, with a condition if finished ones are there too.
    fn unfinished(&self) -> &'static str;
}

/// The jobs that each queue may run at once, where handlers take time.
const SLOTS: usize = 100;

/// Each handler sends how long its job has waited, and then waits for `takes`.
#[derive(Clone, Debug)]
pub(crate) struct Handlers {
    pub(crate) waits: UnboundedSender<Duration>,
    pub(crate) takes: Duration,
}

impl Handlers {
    /// Runs jobs side by side.
    pub(crate) async fn run(&self, jobs: Vec<Born>) -> Result<()> {
        jobs.into_iter().try_for_each(|born| self.waits.send(START.elapsed() - Duration::from_micros(born)))?;
        if !self.takes.is_zero() {
            tokio::time::sleep(self.takes).await;
        }
        Ok(())
    }
}

/// Stops the workers.
pub(crate) type Stop = BoxFuture<Result<()>>;

/// Opens a queue in the database with this URL.
type Open = Box<dyn Fn(String) -> BoxFuture<Result<Box<dyn Queue>>>>;
type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;

static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// When a job was made, in microseconds since [`START`].
type Born = u64;

/// A job that does nothing. Its JSON text has about 100 bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Nothing {
    pub(crate) born: Born,
    text: String,
}

impl Nothing {
    pub(crate) fn new() -> Self {
        let text = "x".repeat(100 - r#"{"born":123456789,"text":""}"#.len());
        Self { born: START.elapsed().as_micros() as Born, text }
    }
}

/// A queue with its settings: a line of the table.
pub(crate) struct Contender {
    pub(crate) name: &'static str,
    pub(crate) settings: &'static str,
    /// Says if completed jobs are kept or deleted. Keeping them costs time.
    pub(crate) completed: &'static str,
    open: Open,
}

/// For empty jobs: the references, and then the queues with one of these texts in their rows.
pub(crate) fn contenders(filter: &str) -> Vec<Contender> {
    use venturi::Mode::{Ahead, Batches, Slots};
    let venturi = |mode, keeps_completed| move |url| Venturi::open(url, mode, keeps_completed);
    let pgmq = |keeps_completed| move |url| Pgmq::open(url, 2, 5_000, keeps_completed);
    let all = vec![
        Contender::new(BY_HAND, "4 × 100, claimed first", "deleted", |url| ByHand::open(url, by_hand::Mode::Claims)),
        Contender::new(BY_HAND, "4 × 100, deleted first", "deleted", |url| {
            ByHand::open(url, by_hand::Mode::DeletesFirst)
        }),
        Contender::new("venturi", "16 slots", "kept", venturi(Slots(16), true)),
        Contender::new("venturi", "16 slots, 4,000 fetched ahead", "kept", venturi(Ahead(16, 4_000), true)),
        Contender::new("venturi", "16 slots, 4,000 fetched ahead", "deleted", venturi(Ahead(16, 4_000), false)),
        Contender::new("venturi", "1,000 slots", "kept", venturi(Slots(1_000), true)),
        Contender::new("venturi", "1,000 slots", "deleted", venturi(Slots(1_000), false)),
        Contender::new("venturi", "2 workers, batches of 1,000", "kept", venturi(Batches, true)),
        Contender::new("venturi", "2 workers, batches of 1,000", "deleted", venturi(Batches, false)),
        Contender::new("graphile_worker", "16 slots, 4,000 fetched ahead", "deleted", |url| {
            Graphile::open(url, 16, 2_000)
        }),
        Contender::new("pgmq", "2 × 5,000", "kept", pgmq(true)),
        Contender::new("pgmq", "2 × 5,000", "deleted", pgmq(false)),
        Contender::new("riverqueue", "2,000 slots", "kept", |url| River::open(url, 2_000)),
    ];
    named(all, filter)
}

/// The same for handlers that take time.
pub(crate) fn contenders_with_slots(filter: &str) -> Vec<Contender> {
    let all = vec![
        Contender::new(BY_HAND, "4 × 25, claimed first", "deleted", |url| ByHand::open(url, by_hand::Mode::Slots)),
        Contender::new("venturi", "100 slots", "kept", |url| Venturi::open(url, venturi::Mode::Slots(SLOTS), true)),
        Contender::new("venturi", "100 slots, 500 fetched ahead", "kept", |url| {
            Venturi::open(url, venturi::Mode::Ahead(SLOTS, 500), true)
        }),
        Contender::new("graphile_worker", "100 slots, 500 fetched ahead", "deleted", |url| {
            Graphile::open(url, SLOTS, 250)
        }),
        Contender::new("pgmq", "4 × 25", "deleted", |url| Pgmq::open(url, 4, SLOTS / 4, false)),
        Contender::new("riverqueue", "100 slots", "kept", |url| River::open(url, SLOTS)),
    ];
    named(all, filter)
}

pub(crate) const BY_HAND: &str = "by hand";

fn named(all: Vec<Contender>, filter: &str) -> Vec<Contender> {
    let row = |it: &Contender| format!("{} {} {}", it.name, it.settings, it.completed);
    all.into_iter().filter(|it| it.name == BY_HAND || filter.split(',').any(|text| row(it).contains(text))).collect()
}

impl Contender {
    fn new<Q: Queue + 'static, F: Future<Output = Result<Q>> + Send + 'static>(
        name: &'static str,
        settings: &'static str,
        completed: &'static str,
        open: impl Fn(String) -> F + 'static,
    ) -> Self {
        let open = move |url| -> BoxFuture<Result<Box<dyn Queue>>> {
            let opening = open(url);
            Box::pin(async { Ok(Box::new(opening.await?) as Box<dyn Queue>) })
        };
        Self { name, settings, completed, open: Box::new(open) }
    }

    pub(crate) async fn open(&self, url: &str) -> Result<Box<dyn Queue>> {
        (self.open)(url.to_owned()).await
    }
}
