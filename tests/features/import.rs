//! A workflow with a step, a failed attempt and two children, for the tests of traces and metrics.

use serde::{Deserialize, Serialize};
use venturi::{Attempts, Context, Outcome, Submit, Task, TaskError, r#async, blocking};

/// The names of its steps begin with the text.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "import")]
pub(super) struct Import(pub(super) String);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "page")]
pub(super) struct Page;

fn charge(context: &Context<()>) -> Result<(), &'static str> {
    if context.run_count() == 1 { Err("busy") } else { Ok(()) }
}

fn pages() -> [Submit<'static, Page>; 2] {
    [Submit::new(Page), Submit::new(Page).trace("own")]
}

impl blocking::Handler<()> for Import {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        context.step(&format!("{} read", self.0), || context.step(&format!("{} nested", self.0), || Ok(())))?;
        context.step_with(&format!("{} charge", self.0), Attempts::at_most(2), || charge(context))??;
        context.children::<Page, _>("pages", pages())?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Import {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        let nested = format!("{} nested", self.0);
        context.step(&format!("{} read", self.0), || context.step(&nested, || async { Ok(()) })).await?;
        context.step_with(&format!("{} charge", self.0), Attempts::at_most(2), || async { charge(context) }).await??;
        context.children::<Page, _>("pages", pages()).await?;
        Ok(Outcome::completed())
    }
}

impl blocking::Handler<()> for Page {
    fn handle(&self, _: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Page {
    async fn handle(&self, _: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}
