//! Finds a job that was given by name, and lacks a key of its task.

use crate::sql::prelude::*;

/// Which keys a job has.
#[derive(Clone, Debug)]
pub(crate) struct GivenKeys {
    pub(crate) kind: String,
    pub(crate) has_dedup_key: bool,
    pub(crate) has_once_key: bool,
}

/// The key that a job lacks, with its kind.
#[derive(Clone, Debug)]
pub(crate) enum MissingKey {
    Dedup(String),
    Unique(String),
}

#[derive(Clone, Debug)]
pub(crate) struct FindMissingKey(pub(crate) Vec<GivenKeys>);

impl Operation for FindMissingKey {
    type Output = Option<MissingKey>;
    const TEXT: Text = sql!("missing_key");
    const DOING: &'static str = "enqueueing";

    fn params(&self) -> Vec<Param<'_>> {
        let jobs = Vec::from_iter(&self.0);
        vec![
            column(&jobs, |job| &*job.kind),
            column(&jobs, |job| job.has_dedup_key),
            column(&jobs, |job| job.has_once_key),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let Some(row) = rows.first() else { return Ok(None) };
        let kind = get(row, "kind")?;
        Ok(Some(if get(row, "is_unique")? { MissingKey::Unique(kind) } else { MissingKey::Dedup(kind) }))
    }
}
