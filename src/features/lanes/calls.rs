//! The calls that read and change limits.

use crate::error::Error;
use crate::features::lanes::queries::{LimitsFor, ResetLimits, ResumeLane, SetLimits};
use crate::job::lane::Lane;
use crate::job::limits::{Limits, LimitsInfo};
use crate::job::task::check_kind;
use crate::queue::runner::Runner;

pub(crate) async fn read(queue: &impl Runner, kind: &str, lane: Option<&str>) -> Result<Vec<LimitsInfo>, Error> {
    let lane = checked(kind, lane)?;
    queue.run(LimitsFor { kind: kind.to_owned(), lane }).await
}

pub(crate) async fn set(queue: &impl Runner, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
    queue.run(setting(kind, lane, limits)?).await
}

pub(crate) async fn replace(queue: &impl Runner, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
    queue.run(SetLimits { replaces: true, ..setting(kind, lane, limits)? }).await
}

fn setting(kind: &str, lane: Option<&str>, limits: Limits) -> Result<SetLimits, Error> {
    let lane = checked(kind, lane)?;
    limits.check(kind, Some(&*lane).filter(|lane| !lane.is_empty()))?;
    Ok(SetLimits { kind: kind.to_owned(), lane, limits, replaces: false })
}

pub(crate) async fn reset(queue: &impl Runner, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
    let lane = checked(kind, lane)?;
    queue.run(ResetLimits { kind: kind.to_owned(), lane }).await
}

pub(crate) async fn resume_lane(queue: &impl Runner, kind: &str, lane: &str) -> Result<bool, Error> {
    let lane = checked(kind, Some(lane))?;
    queue.run(ResumeLane { kind: kind.to_owned(), lane }).await
}

/// The lane as it is stored. Empty means the kind itself.
fn checked(kind: &str, lane: Option<&str>) -> Result<String, Error> {
    check_kind(kind)?;
    lane.map_or(Ok(String::new()), |lane| Lane::from(lane).checked(kind))
}
