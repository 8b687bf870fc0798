//! The version of the schema.

use std::time::SystemTime;

use crate::error::Error;
use crate::schema::migration::check_version;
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

impl Version {
    /// Checks that this code may use the schema. `has_fitted` says that it did so earlier.
    ///
    /// An empty table `migration` then tells nothing new. The tests of an application leave it so
    /// if they truncate all tables, and their workers and queues go on.
    pub(crate) fn check(&self, has_fitted: bool) -> Result<(), Error> {
        if has_fitted && self.version == 0 { Ok(()) } else { check_version(self.version, self.compatible_from) }
    }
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
