//! Parameters that know their type in the database, so that a statement need not be prepared to learn it.
use std::error::Error;
use std::fmt::{self, Debug};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::Serialize;
use tokio_postgres::types::private::BytesMut;
use tokio_postgres::types::{IsNull, Json, ToSql, Type, accepts, to_sql_checked};

use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::limits::MAX_DELAY;

use super::text_form::NULL_ELEMENT;

pub(crate) type Param<'a> = Box<dyn Parameter + 'a>;

pub(crate) trait Parameter: ToSql + Send + Sync {
    fn ty(&self) -> Type;

    fn as_sql(&self) -> &(dyn ToSql + Sync);

    fn text(&self) -> Option<String>;
}

/// A value, as a parameter of its own and in an array of its kind. Nothing here is sent as two different types.
pub(crate) trait Value {
    const ONE: Type;
    const MANY: Type;

    /// The text that the text form of a statement reads, whatever the session has set. `None`
    /// means NULL.
    fn literal(&self) -> Option<String>;
}

impl<T: Value + ToSql + Send + Sync> Parameter for T {
    fn ty(&self) -> Type {
        T::ONE
    }

    fn as_sql(&self) -> &(dyn ToSql + Sync) {
        self
    }

    fn text(&self) -> Option<String> {
        self.literal()
    }
}

macro_rules! values {
    ($($value:ty: $one:ident, $many:ident;)*) => {
        $(impl Value for $value {
            const ONE: Type = Type::$one;
            const MANY: Type = Type::$many;

            fn literal(&self) -> Option<String> {
                Some(self.to_string())
            }
        })*
    };
}

values! {
    bool: BOOL, BOOL_ARRAY;
    i16: INT2, INT2_ARRAY;
    i32: INT4, INT4_ARRAY;
    i64: INT8, INT8_ARRAY;
    f64: FLOAT8, FLOAT8_ARRAY;
    &str: TEXT, TEXT_ARRAY;
    String: TEXT, TEXT_ARRAY;
    Stamp: TIMESTAMPTZ, TIMESTAMPTZ_ARRAY;
}

/// An instant as PostgreSQL stores it: microseconds since the year 2000, where the two ends mean infinity.
///
/// The client's own conversion of a `SystemTime` overflows there. A row may hold either end, and it comes back with a
/// mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stamp(i64);

impl Stamp {
    pub(crate) const INFINITY: Self = Self(i64::MAX);
}

/// 2000-01-01, in seconds since 1970.
const ORIGIN: Duration = Duration::from_secs(946_684_800);

impl From<SystemTime> for Stamp {
    fn from(at: SystemTime) -> Self {
        let micros = |time: Duration| i64::try_from(time.as_micros());
        Self(match at.duration_since(UNIX_EPOCH + ORIGIN) {
            Ok(since) => micros(since).unwrap_or(i64::MAX),
            Err(before) => micros(before.duration()).map_or(i64::MIN, |before| -before),
        })
    }
}

/// With a Julian day, which needs no calendar.
impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const DAY: i64 = 86_400_000_000;
        const ORIGIN: i64 = 2_451_545;
        let (day, micros) = (ORIGIN + self.0.div_euclid(DAY), self.0.rem_euclid(DAY));
        let (minutes, seconds, micros) = (micros / 60_000_000, micros / 1_000_000 % 60, micros % 1_000_000);
        match self.0 {
            i64::MAX => f.write_str("infinity"),
            i64::MIN => f.write_str("-infinity"),
            _ => write!(f, "J{day} {:02}:{:02}:{seconds:02}.{micros:06}+00", minutes / 60, minutes % 60),
        }
    }
}

impl ToSql for Stamp {
    fn to_sql(&self, ty: &Type, out: &mut BytesMut) -> Result<IsNull, Box<dyn Error + Sync + Send>> {
        self.0.to_sql(ty, out)
    }

    accepts!(TIMESTAMPTZ);
    to_sql_checked!();
}

impl<T: Debug + Serialize> Value for Json<T> {
    const ONE: Type = Type::JSON;
    const MANY: Type = Type::JSON_ARRAY;

    fn literal(&self) -> Option<String> {
        serde_json::to_string(&self.0).ok()
    }
}

impl<T: Value> Value for &T {
    const ONE: Type = T::ONE;
    const MANY: Type = T::MANY;

    fn literal(&self) -> Option<String> {
        T::literal(self)
    }
}

impl<T: Value> Value for Option<T> {
    const ONE: Type = T::ONE;
    const MANY: Type = T::MANY;

    fn literal(&self) -> Option<String> {
        self.as_ref()?.literal()
    }
}

/// PostgreSQL has one type for arrays of any dimension.
impl<T: Value> Value for Vec<T> {
    const ONE: Type = T::MANY;
    const MANY: Type = T::MANY;

    fn literal(&self) -> Option<String> {
        let element = |value: &T| match value.literal() {
            None => NULL_ELEMENT.to_string(),
            Some(array) if T::ONE == T::MANY => array,
            Some(text) => format!("\"{}\"", text.replace('\\', r"\\").replace('"', "\\\"")),
        };
        Some(format!("{{{}}}", self.iter().map(element).collect::<Vec<_>>().join(",")))
    }
}

pub(crate) fn param<'a>(value: impl Parameter + 'a) -> Param<'a> {
    Box::new(value)
}

/// One value of each row, because a statement for many rows takes an array for each column.
pub(crate) fn column<'a, R, T>(rows: &[&'a R], value: impl Fn(&'a R) -> T) -> Param<'a>
where
    Vec<T>: Parameter + 'a,
{
    param(rows.iter().map(|row| value(row)).collect::<Vec<T>>())
}

/// Jobs and runs, as two arrays.
pub(crate) fn runs(runs: &[RunId]) -> [Param<'static>; 2] {
    let (jobs, runs): (Vec<i64>, Vec<i32>) = runs.iter().map(|id| (id.job, id.run)).unzip();
    [param(jobs), param(runs)]
}

pub(crate) fn codes(statuses: &[JobStatus]) -> Param<'static> {
    param(statuses.iter().map(|status| status.code()).collect::<Vec<_>>())
}

/// Within what an interval takes and a sum with `now()` can bear, because a statement must not fail for an absurd number.
pub(crate) fn seconds(value: f64) -> f64 {
    if value.is_nan() { 0.0 } else { value.clamp(0.0, MAX_DELAY.as_secs_f64()) }
}

/// Parameters as a client takes them together with a text that it has not prepared.
pub(crate) fn typed<'a>(params: &'a [Param<'_>]) -> Vec<(&'a (dyn ToSql + Sync), Type)> {
    params.iter().map(|param| (param.as_sql(), param.ty())).collect()
}

#[cfg(test)]
mod tests {
    use tokio_postgres::types::FromSql;

    use super::*;

    /// The instant that is read from these eight bytes is written as the same ones.
    #[test]
    fn each_instant_that_can_be_read_can_be_written() {
        for micros in [i64::MIN, i64::MIN + 1, -1, 0, 1, i64::MAX - 1, i64::MAX] {
            let read = SystemTime::from_sql(&Type::TIMESTAMPTZ, &micros.to_be_bytes()).unwrap();
            let mut written = BytesMut::new();
            Stamp::from(read).to_sql_checked(&Type::TIMESTAMPTZ, &mut written).unwrap();
            assert_eq!(written[..], micros.to_be_bytes(), "{micros}");
        }
    }

    #[test]
    fn an_instant_beyond_the_calendar_is_its_end() {
        let far = Duration::from_secs(1 << 62);
        assert_eq!(Stamp::from(UNIX_EPOCH + far), Stamp(i64::MAX));
        assert_eq!(Stamp::from(UNIX_EPOCH - far), Stamp(i64::MIN));
    }
}
