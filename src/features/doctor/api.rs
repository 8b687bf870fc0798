//! Diagnosis: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::doctor::Finding;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Diagnosis.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/doctor.md")]
    pub async fn doctor(&self) -> Result<Vec<Finding>, Error> {
        self.handle.doctor().await
    }
}

/// Diagnosis.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/doctor.md")]
    pub fn doctor(&self) -> Result<Vec<Finding>, Error> {
        block_on(self.handle.doctor())
    }
}
