//! What the database remembers of a form: whether its change was made, has failed, or is in doubt.

use std::time::Duration;

use async_io::Timer;
use venturi::Error;
use venturi::r#async::Queue;
use venturi::internal::FormChange;

use crate::once::random;

const PAUSE_BETWEEN_POLLS: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// It is stored before the change begins, so it stays if the process or the database goes away.
    Unknown,
    Made,
    Failed,
}

impl Outcome {
    fn text(self) -> String {
        let text = match self {
            Self::Unknown => "unknown",
            Self::Made => "made",
            Self::Failed => "failed",
        };
        text.to_owned()
    }

    fn parse(text: &str) -> Self {
        [Self::Made, Self::Failed].into_iter().find(|it| it.text() == text).unwrap_or(Self::Unknown)
    }
}

/// One arrival of a form.
pub(crate) struct Sending {
    queue: Queue,
    key: String,
    lease: FormChange,
}

impl Sending {
    pub(crate) fn of(queue: Queue, fingerprint: u128) -> Self {
        let key = format!("{fingerprint:x}");
        let lease = FormChange::new(&queue, &key, i64::try_from(random() >> 65).unwrap_or_default());
        Self { queue, key, lease }
    }

    /// `None` means that this request may make the change, because the form is new or has failed.
    /// Otherwise it returns the outcome of the earlier sending.
    pub(crate) async fn begin(&self) -> Result<Option<Outcome>, Error> {
        if self.lease.begin(Outcome::Unknown.text()).await? {
            return Ok(None);
        }
        loop {
            let earlier = self.wait_for_earlier().await?;
            if earlier != Outcome::Failed {
                return Ok(Some(earlier));
            }
            // Only one of several requests gets the lease, and another may have had it meanwhile.
            let Some(latest) = self.lease.resume().await? else { continue };
            if Outcome::parse(&latest) != Outcome::Failed {
                self.lease.release(latest).await?;
            } else if self.lease.renew(Some(Outcome::Unknown.text())).await? {
                return Ok(None);
            }
        }
    }

    /// Returns false if the outcome could not be stored.
    pub(crate) async fn end(&self, outcome: Outcome) -> bool {
        self.lease.release(outcome.text()).await.is_ok()
    }

    /// The first click of a double click may still be at work. Nobody renews its lease, which
    /// limits the wait.
    async fn wait_for_earlier(&self) -> Result<Outcome, Error> {
        loop {
            match FormChange::newest(&self.queue, &self.key).await? {
                Some(stored) if stored.is_held => _ = Timer::after(PAUSE_BETWEEN_POLLS).await,
                Some(stored) => return Ok(Outcome::parse(&stored.progress)),
                // Retention has deleted the token meanwhile.
                None => return Ok(Outcome::Unknown),
            }
        }
    }
}
