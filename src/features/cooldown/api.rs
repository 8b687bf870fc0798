//! Cooldowns: the methods of both `Queue`s.

use super::queries::{LiftCooldown, ListCooldowns};
use crate::error::Error;
use crate::job::stats::Cooldown;
use crate::queue::runner::Runner;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Cooldowns.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/cooldowns.md")]
    pub async fn cooldowns(&self) -> Result<Vec<Cooldown>, Error> {
        self.handle.run(ListCooldowns).await
    }

    #[doc = include_str!("docs/lift_cooldown.md")]
    pub async fn lift_cooldown(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        self.handle.run(LiftCooldown::new(kind, lane)?).await
    }
}

/// Cooldowns.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/cooldowns.md")]
    pub fn cooldowns(&self) -> Result<Vec<Cooldown>, Error> {
        block_on(self.handle.run(ListCooldowns))
    }

    #[doc = include_str!("docs/lift_cooldown.md")]
    pub fn lift_cooldown(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        block_on(self.handle.run(LiftCooldown::new(kind, lane)?))
    }
}
