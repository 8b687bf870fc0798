//! The statements that look for work, with the parameters that workers send.

use postgres::types::ToSql;
use postgres::{Client, Statement};

use super::situations::{OWN, Situation};
use crate::support::{Result, statements};

/// The extra rows that a claim reads first.
const SPARE: i32 = 4;
/// The rows of one pass of recovery or promotion.
const PASS: i32 = 500;
const WORKER: &str = "here:1:bench";
/// The default lease, in seconds.
const LEASE: f64 = 900.0;
/// The time until the next poll by default, in seconds.
const HORIZON: f64 = 30.0;

/// One statement with its parameters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Probe {
    Claim { want: i32 },
    Stale,
    Promote,
    NextWork,
    DueSchedules,
}

impl Probe {
    pub(crate) const ALL: [Self; 6] = [
        Self::Claim { want: 1 },
        Self::Claim { want: 16 },
        Self::NextWork,
        Self::DueSchedules,
        Self::Stale,
        Self::Promote,
    ];

    pub(crate) fn name(self) -> String {
        match self {
            Self::Claim { want } => format!("claim {want}"),
            Self::Stale => "stale".to_owned(),
            Self::Promote => "promote".to_owned(),
            Self::NextWork => "next_work".to_owned(),
            Self::DueSchedules => "due_schedules".to_owned(),
        }
    }

    /// The library's own text.
    fn text(self, schema: &str) -> Result<String> {
        let name = match self {
            Self::Claim { .. } => "claim",
            Self::Stale => "stale",
            Self::Promote => "promote",
            Self::NextWork => "next_work",
            Self::DueSchedules => "due_schedules",
        };
        statements::text(name, schema)
    }

    /// The parameters, in the order of their numbers in the text.
    fn params(self, kinds: &[String]) -> Params {
        match self {
            Self::Claim { want } => claim_params(kinds, want),
            Self::Stale => vec![Box::new(PASS), Box::new(WORKER)],
            Self::Promote => vec![
                Box::new(kinds.to_vec()),
                Box::new(HORIZON),
                Box::new(PASS),
                Box::new(PASS),
                Box::new(WORKER),
                Box::new(PASS),
                Box::new(None::<f64>),
            ],
            Self::DueSchedules => {
                vec![Box::new(WORKER), Box::new(PASS), Box::new(Vec::<String>::new()), Box::new(Vec::<String>::new())]
            }
            Self::NextWork => vec![Box::new(kinds.to_vec()), Box::new(WORKER), Box::new(HORIZON)],
        }
    }
}

type Params = Vec<Box<dyn ToSql + Sync>>;

fn claim_params(kinds: &[String], want: i32) -> Params {
    let (draw, is_ahead, is_probe) = (0_i64, false, false);
    vec![
        Box::new(WORKER),
        Box::new(vec![LEASE; kinds.len()]),
        Box::new(kinds.to_vec()),
        Box::new(vec![i32::MAX; kinds.len()]),
        Box::new(0),
        Box::new(want),
        Box::new(SPARE),
        Box::new(Vec::<i64>::new()),
        Box::new(true),
        Box::new(draw),
        Box::new(None::<i32>),
        Box::new(None::<std::time::SystemTime>),
        Box::new(None::<String>),
        Box::new(is_ahead),
        Box::new(is_probe),
        Box::new(Vec::<String>::new()),
    ]
}

/// A statement that is prepared for one situation.
pub(crate) struct Prepared {
    statement: Statement,
    params: Params,
    /// The expected number of rows, if it is checked.
    rows: Option<usize>,
}

impl Prepared {
    pub(crate) fn new(client: &mut Client, probe: Probe, situation: &Situation) -> Result<Self> {
        let kinds: Vec<String> = (0..situation.kinds).map(kind).collect();
        let schema = situation.schema();
        let statement = client.prepare(&probe.text(&schema)?)?;
        let rows = match probe {
            Probe::Claim { want } => {
                // The first row has no job.
                Some(1 + if situation.has_own { usize::try_from(want)? } else { 0 })
            }
            _ => None,
        };
        Ok(Self { statement, params: probe.params(&kinds), rows })
    }

    /// Runs the statement. The caller rolls it back.
    pub(crate) fn run(&self, client: &mut Client) -> Result<()> {
        let params: Vec<&(dyn ToSql + Sync)> = self.params.iter().map(AsRef::as_ref).collect();
        let rows = client.query(&self.statement, &params)?;
        match self.rows {
            Some(wanted) if wanted != rows.len() => Err(format!("{} rows, not {wanted}", rows.len()).into()),
            _ => Ok(()),
        }
    }
}

/// The name of a registered kind. The first kind has the jobs.
pub(crate) fn kind(nth: usize) -> String {
    if nth == 0 { OWN.to_owned() } else { format!("{OWN}_{nth}") }
}
