//! The same types without the feature `tls`: nothing is encrypted.

use tokio_postgres::NoTls;

use crate::connection::database::Database;
use crate::error::Error;

use super::Files;

#[derive(Clone, Debug, Default)]
pub(crate) struct Encryption {}

pub(crate) type Connector = NoTls;

impl Encryption {
    pub(crate) fn of(_: &Database, _: &str, _: &impl Files) -> Result<Self, Error> {
        Ok(Self {})
    }

    pub(crate) fn connector(&self) -> Connector {
        NoTls
    }

    pub(crate) fn has_begun(&self) -> bool {
        false
    }
}
