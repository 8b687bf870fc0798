//! The text of the SQL type `claim_cursor`, with which claims through lanes keep their queues fair.
//!
//! Its arrays have three elements for each name of the claim, one for each priority. The next claim
//! may have other names. So the worker keeps the positions by name, and puts a cursor together for
//! each claim.

use std::collections::BTreeMap;

/// Stands between the cursor and a `lane_backlog`.
pub(super) const BEFORE_BACKLOG: &str = "//";

/// The type begins with so many fields that claims ignore.
const UNUSED_FIELDS: usize = 4;

#[derive(Debug, Default)]
pub(crate) struct LaneCursor {
    names: BTreeMap<&'static str, Positions>,
    unpaid: String,
    /// The last claim's backlog refers to an index, so it is valid only for the same names.
    backlog: Option<(Vec<&'static str>, String)>,
}

/// The fields of `claim_cursor` for one name. Times are seconds since 1970.
#[derive(Clone, Copy, Debug, Default)]
struct Positions {
    laneless: [Option<f64>; 3],
    old_ages: [Option<f64>; 3],
    old_turns: [Option<f64>; 3],
}

impl LaneCursor {
    /// Takes in the cursor that a claim for these names has returned.
    pub(crate) fn read(&mut self, names: &[&'static str], text: &str) {
        let mut parts = text.split(BEFORE_BACKLOG);
        let mut fields = fields(parts.next().unwrap_or_default()).skip(UNUSED_FIELDS);
        let mut next = || fields.next().unwrap_or_default();
        let [laneless, old_ages, old_turns] = std::array::from_fn(|_| array(next()));
        self.unpaid = next().to_owned();
        self.backlog = parts.next().map(|backlog| (names.to_vec(), backlog.to_owned()));
        for (nth, name) in names.iter().enumerate() {
            let positions = Positions {
                laneless: of_name(&laneless, nth),
                old_ages: of_name(&old_ages, nth),
                old_turns: of_name(&old_turns, nth),
            };
            self.names.insert(name, positions);
        }
    }

    /// The cursor for a claim of these names.
    pub(crate) fn write(&self, names: &[&'static str]) -> String {
        let all: Vec<Positions> = names.iter().map(|name| self.names.get(name).copied().unwrap_or_default()).collect();
        let fields = [
            literal(all.iter().flat_map(|it| it.laneless)),
            literal(all.iter().flat_map(|it| it.old_ages)),
            literal(all.iter().flat_map(|it| it.old_turns)),
        ];
        let cursor = format!("({}{},{})", ",".repeat(UNUSED_FIELDS), fields.join(","), self.unpaid);
        match &self.backlog {
            Some((of, backlog)) if of == names => cursor + BEFORE_BACKLOG + backlog,
            _ => cursor,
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
fn array(text: &str) -> BTreeMap<usize, f64> {
    let (subscripts, elements) = text.split_once('{').unwrap_or_default();
    let first: usize = subscripts.split(['[', ':']).nth(1).and_then(|it| it.parse::<u16>().ok()).unwrap_or(1).into();
    let elements = (first..).zip(elements.trim_end_matches('}').split(','));
    elements.filter_map(|(index, element)| Some((index, element.parse().ok()?))).collect()
}

fn of_name(array: &BTreeMap<usize, f64>, nth: usize) -> [Option<f64>; 3] {
    [1, 2, 3].map(|index| array.get(&(3 * nth + index)).copied())
}

/// An array as a field of a row. It is NULL if all its elements are.
fn literal(elements: impl Iterator<Item = Option<f64>>) -> String {
    const NULL: &str = "NULL";
    let texts: Vec<String> = elements.map(|it| it.map_or_else(|| NULL.to_owned(), |it| it.to_string())).collect();
    if texts.iter().all(|it| it == NULL) { String::new() } else { format!("\"{{{}}}\"", texts.join(",")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cursor() -> LaneCursor {
        let mut cursor = LaneCursor::default();
        cursor.read(&["a", "b"], "(,,,,[5:5]={8.25},,,-10)//(5,t,1,2,)");
        cursor
    }

    #[test]
    fn a_name_keeps_its_positions_in_a_claim_with_other_names() {
        assert_eq!(cursor().write(&["b"]), r#"(,,,,"{NULL,8.25,NULL}",,,-10)"#);
    }

    #[test]
    fn a_claim_of_the_same_names_also_keeps_the_backlog() {
        assert_eq!(cursor().write(&["a", "b"]), r#"(,,,,"{NULL,NULL,NULL,NULL,8.25,NULL}",,,-10)//(5,t,1,2,)"#);
    }
}
