//! The lane of a job: the customer, account or API key that it belongs to.

use std::fmt;

use crate::error::{Error, ErrorKind};
use crate::job::dedup_key::problem_of_key;

/// The customer, account or API key that a job belongs to.
///
/// Workers go round the lanes of a kind, so a customer with a million jobs does not delay the others. A kind can limit
/// how many jobs of each lane run: see [`Limits`](crate::Limits).
///
/// Each kind has lanes of its own. [`shared`](Self::shared) makes one that several kinds have together.
///
/// A lane has 1 to 1,000 bytes and no control characters. Enqueueing checks this. If a name is
/// longer, use a hash of it.
///
/// ```
/// use venturi::lanes::Lane;
///
/// assert_eq!(Lane::from(42_u64), Lane::new("42"));
/// assert_eq!(Lane::shared("customer", 42).as_str(), "/customer/42");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Lane(String);

impl Lane {
    /// Creates the lane with this name. Each kind has its own, unless the name begins with a slash.
    pub fn new(name: impl Into<String>) -> Self {
        Self(name.into())
    }

    /// Creates a lane that all kinds share which name it.
    ///
    /// Its running jobs are counted together, whatever their kinds are. So two kinds with `per_lane(1)` never run at the
    /// same time for one customer. A rate of the lane counts the starts of all these kinds, too.
    #[must_use]
    pub fn shared(of: &str, name: impl fmt::Display) -> Self {
        Self(format!("/{of}/{name}"))
    }

    /// The name, as it is stored.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name if it may be stored. The database checks it again.
    pub(crate) fn checked(self, kind: &str) -> Result<String, Error> {
        let is_nameless = || {
            self.0.strip_prefix('/').is_some_and(|rest| rest.split_once('/').map_or(rest, |(_, name)| name).is_empty())
        };
        let problem = if let Some(problem) = problem_of_key(&self.0) {
            problem
        } else if is_nameless() {
            format!("has no name behind {:?}; leave it out if the job has none", self.0)
        } else {
            return Ok(self.0);
        };
        Err(Error::new(ErrorKind::Config, format!("the lane of a {kind} {problem}")))
    }
}

impl fmt::Display for Lane {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<String> for Lane {
    fn from(name: String) -> Self {
        Self(name)
    }
}

macro_rules! lanes_from {
    ($($type:ty),*) => {
        $(impl From<$type> for Lane {
            fn from(name: $type) -> Self {
                Self(name.to_string())
            }
        })*
    };
}

lanes_from!(&str, &String, u32, i32, u64, i64);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_must_be_short_printable_and_not_empty() {
        let refusal = |lane: Lane| lane.checked("a").map_err(|error| error.kind());
        assert_eq!(refusal("é; x".into()), Ok("é; x".to_owned()));
        assert_eq!(refusal(Lane::shared("customer", 7)), Ok("/customer/7".to_owned()));
        assert!(refusal("x".repeat(1_000).into()).is_ok());
        for lane in ["", &"x".repeat(1_001), "a\nb", "a\0b", "a\u{85}b", "/", "/customer/"] {
            assert_eq!(refusal(lane.into()), Err(ErrorKind::Config), "{lane:?}");
        }
    }
}
