//! `changed`.

use super::line::let_others_replay;
use super::steps::read;
use crate::handler::outcome::TaskError;
use crate::handler::steps::{Part, Step};

pub(crate) async fn changed(step: &Step, name: &str, may_have_skipped: bool) -> Result<bool, TaskError> {
    read(step).await?;
    if let Some(answer) = step.marker(name) {
        return Ok(answer);
    }
    let_others_replay(step).await;
    step.check_capacity()?;
    let answer = step.marker(name).unwrap_or_else(|| !step.was_passed(may_have_skipped));
    if let Some(stored) = step.earlier(step.store(step.part(name, Part::Changed(answer))?).await?)? {
        step.learn_marker(name, &stored);
    }
    Ok(step.marker(name).unwrap_or(answer))
}
