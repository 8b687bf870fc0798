//! A failed run names the step whose error it has returned.

use venturi::{Context, SpanKind, r#async, blocking};

use super::*;
use crate::features::site::{self, ask, drain};

#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "payment", backoff = "1h")]
enum Payment {
    Fails,
    Dies,
    IsDeferred,
    /// It undoes its work in another step before it returns the error.
    IsRefunded,
    /// It ignores the error of the step, and then has the same one elsewhere.
    FailsElsewhere,
}

impl Payment {
    fn charge(self) -> Result<(), TaskError> {
        Err(match self {
            Self::Dies => TaskError::permanent("declined"),
            Self::IsDeferred => TaskError::retryable("declined").after(DAY),
            _ => TaskError::retryable("declined"),
        })
    }

    fn end(self, charged: Result<(), TaskError>) -> anyhow::Result<()> {
        match self {
            Self::FailsElsewhere => anyhow::bail!("declined"),
            _ => charged.map_err(|error| anyhow::Error::from(error).context("paying")),
        }
    }
}

impl blocking::Handler<()> for Payment {
    fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        let charged = context.step("charge", || self.charge());
        if matches!(self, Self::IsRefunded) {
            context.step("refund", || Ok(()))?;
        }
        self.end(charged)?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Payment {
    async fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        let charged = context.step("charge", || async { self.charge() }).await;
        if matches!(self, Self::IsRefunded) {
            context.step("refund", || async { Ok(()) }).await?;
        }
        self.end(charged)?;
        Ok(Outcome::completed())
    }
}

#[derive(Default)]
struct Payments;

/// The step that each run of the job names.
fn failed_steps(site: &site::Site<Payments>, job: JobId) -> Vec<Option<String>> {
    let spans = ask!(site, timeline(job, None)).expect("a timeline").spans;
    spans.into_iter().filter(|span| span.kind == SpanKind::Run).map(|run| run.failed_step).collect()
}

#[test]
fn a_run_names_the_step_whose_error_it_returns_also_after_a_requeue() {
    use Payment::{Dies, Fails, FailsElsewhere, IsDeferred, IsRefunded};
    site::on_both::<Payments>(|site| {
        let payments = [Fails, Dies, IsDeferred, IsRefunded, FailsElsewhere];
        let [fails, dies, deferred, refunded, elsewhere] =
            payments.map(|payment| site.queue.enqueue(payment).expect("enqueued").id);
        drain!(site, (), .register::<Payment>());
        let charge = || Some("charge".to_owned());
        for job in [fails, dies, deferred, refunded] {
            assert_eq!(failed_steps(site, job), [charge()], "job {job}");
        }
        assert_eq!(failed_steps(site, elsewhere), [None]);

        site.queue.requeue(dies).expect("requeued");
        drain!(site, (), .register::<Payment>());
        assert_eq!(failed_steps(site, dies), [charge(), charge()]);
    });
}
