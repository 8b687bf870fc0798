//! The text of the SQL type `claim_cursor`, which says where a claim through lanes can begin to read.
//!
//! Its arrays have three elements for each name of the claim, one for each priority, and a last one
//! for shared lanes. The next claim may have other names. So the worker keeps the positions by
//! name, and puts a cursor together for each claim.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

/// Stands between the cursor and a `lane_backlog`.
pub(super) const BEFORE_BACKLOG: &str = "//";

/// The name under which the changes of shared lanes are stored.
const SHARED: &str = "";

/// By priority: the `created_at` from which to read the jobs without a lane. `None` means from the beginning.
pub(crate) type JobBounds = [Option<SystemTime>; 3];

#[derive(Debug, Default)]
pub(crate) struct LaneCursor {
    names: BTreeMap<&'static str, Positions>,
    unpaid: String,
    /// The last claim's backlog refers to an index, so it is valid only for the same names.
    backlog: Option<(Vec<&'static str>, String)>,
}

/// The fields of `claim_cursor` for one name. Times are seconds since 1970.
#[derive(Clone, Debug, Default)]
struct Positions {
    changes: [Option<i64>; 3],
    open: Vec<i64>,
    turns: [Option<f64>; 3],
    jobs: [Option<f64>; 3],
    laneless: [Option<f64>; 3],
    old_ages: [Option<f64>; 3],
    old_turns: [Option<f64>; 3],
}

impl LaneCursor {
    /// Takes in the cursor that a claim for these names has returned.
    pub(crate) fn read(&mut self, names: &[&'static str], text: &str) {
        let mut parts = text.split(BEFORE_BACKLOG);
        let mut fields = fields(parts.next().unwrap_or_default());
        let mut next = || fields.next().unwrap_or_default();
        let changes = array::<i64>(next());
        let open: Vec<i64> = array(next()).into_values().collect();
        let [turns, jobs, laneless, old_ages, old_turns] = std::array::from_fn(|_| array::<f64>(next()));
        self.unpaid = next().to_owned();
        self.backlog = parts.next().map(|backlog| (names.to_vec(), backlog.to_owned()));
        for (nth, name) in names.iter().chain([&SHARED]).enumerate() {
            let positions = Positions {
                changes: of_name(&changes, nth),
                open: open.clone(),
                turns: of_name(&turns, nth),
                jobs: of_name(&jobs, nth),
                laneless: of_name(&laneless, nth),
                old_ages: of_name(&old_ages, nth),
                old_turns: of_name(&old_turns, nth),
            };
            self.names.insert(name, positions);
        }
    }

    /// The first jobs of this name that its last claim has seen.
    pub(crate) fn job_bounds(&self, name: &str) -> JobBounds {
        let jobs = self.names.get(name).map(|positions| positions.jobs).unwrap_or_default();
        jobs.map(|seconds| SystemTime::UNIX_EPOCH.checked_add(Duration::try_from_secs_f64(seconds?).ok()?))
    }

    /// No change of this name has a lower transaction ID. `None` until deleted rows have made a search slow.
    pub(crate) fn first_change(&self, name: &str) -> Option<i64> {
        let positions = self.names.get(name)?;
        positions.changes.into_iter().chain(positions.open.iter().copied().map(Some)).min()?
    }

    /// The cursor for a claim of these names. One without bounds is read from the beginning, also its turns.
    /// No change can hide behind the cursor, so its changes are read again only if `rereads` says so.
    pub(crate) fn write(&self, names: &[(&'static str, Option<JobBounds>)], rereads: impl Fn(&str) -> bool) -> String {
        let shared = (SHARED, names.iter().find_map(|(_, bounds)| bounds.and(Some([None; 3]))));
        let all: Vec<Positions> =
            names.iter().chain([&shared]).map(|(name, bounds)| self.positions(name, *bounds, rereads(name))).collect();
        let open: BTreeSet<i64> = all.iter().flat_map(|it| it.open.iter().copied()).collect();
        let fields = [
            literal(all.iter().flat_map(|it| it.changes)),
            literal(open.into_iter().map(Some)),
            literal(all.iter().flat_map(|it| it.turns)),
            literal(all.iter().flat_map(|it| it.jobs)),
            literal(all.iter().flat_map(|it| it.laneless)),
            literal(all.iter().flat_map(|it| it.old_ages)),
            literal(all.iter().flat_map(|it| it.old_turns)),
        ];
        let cursor = format!("({},{})", fields.join(","), self.unpaid);
        match &self.backlog {
            Some((of, backlog)) if of.iter().eq(names.iter().map(|(name, _)| name)) => {
                cursor + BEFORE_BACKLOG + backlog
            }
            _ => cursor,
        }
    }

    fn positions(&self, name: &str, bounds: Option<JobBounds>, rereads: bool) -> Positions {
        let known = self.names.get(name).cloned().unwrap_or_default();
        let seconds = |at: Option<SystemTime>| Some(at?.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs_f64());
        match bounds {
            Some(bounds) => Positions { jobs: bounds.map(seconds), ..known },
            None if rereads => {
                Positions { changes: [None; 3], open: Vec::new(), turns: [None; 3], jobs: [None; 3], ..known }
            }
            None => Positions { turns: [None; 3], jobs: [None; 3], ..known },
        }
    }
}

/// The fields of a row such as `("{1,2}",,3)`. They hold only numbers, so nothing is escaped.
fn fields(row: &str) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    let ends_field = move |letter: char| {
        is_quoted ^= letter == '"';
        letter == ',' && !is_quoted
    };
    row.trim_matches(['(', ')']).split(ends_field).map(|field| field.trim_matches('"'))
}

/// The elements of an array such as `{1,NULL}` or `[4:5]={1,2}` that are not NULL, by their subscripts.
fn array<T: FromStr>(text: &str) -> BTreeMap<usize, T> {
    let (subscripts, elements) = text.split_once('{').unwrap_or_default();
    let first: usize = subscripts.split(['[', ':']).nth(1).and_then(|it| it.parse::<u16>().ok()).unwrap_or(1).into();
    let elements = (first..).zip(elements.trim_end_matches('}').split(','));
    elements.filter_map(|(index, element)| Some((index, element.parse().ok()?))).collect()
}

fn of_name<T: Copy>(array: &BTreeMap<usize, T>, nth: usize) -> [Option<T>; 3] {
    [1, 2, 3].map(|index| array.get(&(3 * nth + index)).copied())
}

/// An array as a field of a row. It is NULL if all its elements are.
fn literal<T: Display>(elements: impl Iterator<Item = Option<T>>) -> String {
    const NULL: &str = "NULL";
    let texts: Vec<String> = elements.map(|it| it.map_or_else(|| NULL.to_owned(), |it| it.to_string())).collect();
    if texts.iter().all(|it| it == NULL) { String::new() } else { format!("\"{{{}}}\"", texts.join(",")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_A_AND_B: &str = r#"("{1,2,3,4,5,6,7}",{9},,"{1,1,1,2.5,-Infinity,3,0}",[5:5]={8.25},,,-10)//(5,t,1,2,)"#;

    fn cursor() -> LaneCursor {
        let mut cursor = LaneCursor::default();
        cursor.read(&["a", "b"], OF_A_AND_B);
        cursor
    }

    #[test]
    fn a_name_keeps_its_positions_in_a_claim_with_other_names() {
        let written = cursor().write(&[("b", Some(cursor().job_bounds("b")))], |_| true);
        let jobs_and_laneless = r#""{2.5,NULL,3,NULL,NULL,NULL}","{NULL,8.25,NULL,NULL,NULL,NULL}""#;
        assert_eq!(written, format!(r#"("{{4,5,6,7,NULL,NULL}}","{{9}}",,{jobs_and_laneless},,,-10)"#));
    }

    #[test]
    fn a_full_search_may_keep_the_bounds_of_changes() {
        let written = cursor().write(&[("a", None), ("b", None)], |name| name == "a");
        assert!(written.starts_with(r#"("{NULL,NULL,NULL,4,5,6,7,NULL,NULL}","{9}",,,"#), "{written}");
    }

    #[test]
    fn a_full_search_of_the_same_names_keeps_the_round_and_the_backlog() {
        let written = cursor().write(&[("a", None), ("b", None)], |_| true);
        assert_eq!(written, r#"(,,,,"{NULL,NULL,NULL,NULL,8.25,NULL,NULL,NULL,NULL}",,,-10)//(5,t,1,2,)"#);
    }
}
