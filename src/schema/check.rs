//! The version of the schema.

use std::time::SystemTime;

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct CheckVersion;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    pub(crate) version: i32,
    /// The oldest code that works with this schema.
    pub(crate) compatible_from: i32,
    /// By the server's clock.
    pub(crate) at: SystemTime,
    /// When the schema was first migrated.
    pub(crate) installed_at: SystemTime,
}

impl Operation for CheckVersion {
    type Output = Version;
    const TEXT: Text = sql!("check").on_any_server();

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        let (version, compatible_from) = (get(row, "version")?, get(row, "compatible_from")?);
        Ok(Version { version, compatible_from, at: get(row, "at")?, installed_at: get(row, "installed_at")? })
    }

    fn server_time(version: &Self::Output) -> Option<SystemTime> {
        Some(version.at)
    }
}
