//! What a schedule does and when, as code declares it or as its row has it.

use serde::{Deserialize, Serialize};

use super::Overlap;
use super::queries::NewSchedule;

/// The columns of a schedule that code and operators write.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Definition {
    pub(crate) kind: String,
    pub(crate) times: String,
    pub(crate) zone: String,
    pub(crate) missed: String,
    pub(crate) overlap: bool,
    pub(crate) priority: i16,
    pub(crate) dedup_key: Option<String>,
    pub(crate) trace: Option<String>,
    pub(crate) start_within: Option<f64>,
    /// JSON text.
    pub(crate) payload: String,
    pub(crate) lane: Option<String>,
}

/// A schedule in the code of this worker.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Declaration {
    pub(crate) name: String,
    pub(crate) definition: Definition,
    /// The definition as [`Definition::text`].
    pub(crate) text: String,
    pub(crate) revision: i32,
}

impl From<&NewSchedule> for Declaration {
    fn from(NewSchedule { name, rule, job, revision, .. }: &NewSchedule) -> Self {
        let definition = Definition {
            kind: job.kind.to_string(),
            times: rule.times.clone(),
            zone: rule.zone.clone(),
            missed: rule.missed.to_string(),
            overlap: rule.overlap == Overlap::Allow,
            priority: job.priority.code(),
            dedup_key: job.dedup_key.clone(),
            trace: job.trace.clone(),
            start_within: job.start_within,
            payload: job.payload.get().to_owned(),
            lane: job.lane.clone(),
        };
        let revision = i32::try_from(*revision).unwrap_or(i32::MAX);
        Self { name: name.clone(), text: definition.text(), definition, revision }
    }
}

impl Definition {
    /// The text in the column `declared`. Workers of all releases write and compare it.
    pub(crate) fn text(&self) -> String {
        let Self { kind, times, zone, missed, overlap, priority, dedup_key, trace, start_within, payload, lane } = self;
        let payload = sorted(payload);
        let parts =
            serde_json::json!([kind, times, zone, missed, overlap, priority, dedup_key, trace, start_within, payload]);
        parts.to_string() + lane.as_deref().unwrap_or_default()
    }

    /// Reads a [`text`](Self::text). `None` means that a person has changed it.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut reader = serde_json::Deserializer::from_str(text).into_iter::<Vec<serde_json::Value>>();
        let mut parts = reader.next()?.ok()?;
        parts.push(text.get(reader.byte_offset()..).filter(|lane| !lane.is_empty()).into());
        serde_json::from_value(parts.into()).ok()
    }

    /// The same, in a form that can be compared with a parsed one.
    pub(crate) fn comparable(&self) -> Self {
        Self { payload: sorted(&self.payload), ..self.clone() }
    }

    /// True if both make the same job at the same times, apart from the name of the kind.
    /// Equal schedules in two lanes are those of two customers.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        (&self.times, &self.zone) == (&other.times, &other.zone)
            && self.lane.as_ref().zip(other.lane.as_ref()).is_none_or(|(own, other)| own == other)
            && self.has_payload_of(other)
    }

    pub(crate) fn has_payload_of(&self, other: &Self) -> bool {
        sorted(&self.payload) == sorted(&other.payload)
    }

    /// Takes each part from `other` in which `before` and `after` differ.
    pub(crate) fn with_changes(mut self, before: &Self, after: &Self, other: &Self) -> Self {
        let (before, after) = (before.comparable(), after.comparable());
        macro_rules! take {
            ($($part:ident),*) => {
                $(if before.$part != after.$part {
                    self.$part.clone_from(&other.$part);
                })*
            };
        }
        take!(kind, times, zone, missed, overlap, priority, dedup_key, trace, start_within, payload, lane);
        self
    }
}

/// A map may write its entries in another order each time. A value sorts them.
fn sorted(payload: &str) -> String {
    serde_json::from_str::<serde_json::Value>(payload).map_or_else(|_| payload.to_owned(), |value| value.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_a_definition_is_that_of_all_releases() {
        let text = r#"["a","0 7 * * *","UTC","each 4",false,0,"k",null,1.5,"{\"x\":[1]}"]"#;
        for lane in ["", "acme", " [1] ", "7"] {
            let text = format!("{text}{lane}");
            let read = Definition::parse(&text).unwrap();
            assert_eq!((read.lane.as_deref().unwrap_or_default(), &*read.payload), (lane, r#"{"x":[1]}"#));
            assert_eq!(read.text(), text);
        }
        assert_eq!(Definition::parse("[1]"), None);
    }
}
