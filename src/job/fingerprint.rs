//! A fingerprint says whether two values are equal, without the values and without `PartialEq`.
//!
//! The JSON of equal values may differ, because a `HashSet` or a `HashMap` has another order each
//! time. A fingerprint ignores the order of sets and maps, but not that of lists and tuples. It has
//! a hash for each field, so two versions of a type can be compared by the fields that both have.
//!
//! Journals have fingerprints, so the hashes of a value must never change.

mod serializer;

use std::collections::BTreeMap;

use serde::Serialize;

use crate::hash::Hash;

/// The hash of the names that lead to a field, such as `page.size.width`. The elements of a list
/// share their fields. What is outside of all structs belongs to [`ROOT`].
pub(crate) type Field = u64;

const ROOT: Field = 0;

/// Stands for the lane of a `Submit`, as if it were a field of the task.
pub(crate) const LANE: Field = 1;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fingerprint(BTreeMap<Field, u64>);

impl Fingerprint {
    /// It calls the value's `Serialize`, which may panic.
    pub(crate) fn of(value: &impl Serialize) -> serde_json::Result<Self> {
        let mut fingerprint = Self::default();
        value.serialize(serializer::Place::root(&mut fingerprint))?;
        Ok(fingerprint)
    }

    /// A sum, so that the order of the parts does not count.
    pub(crate) fn add(&mut self, field: Field, part: Hash) {
        let sum = self.0.entry(field).or_default();
        *sum = sum.wrapping_add(part.0);
    }

    pub(crate) fn fields(&self) -> impl Iterator<Item = (Field, u64)> {
        self.0.iter().map(|(field, hash)| (*field, *hash))
    }

    /// One hash of the fields that count.
    pub(crate) fn hash(&self, counts: impl Fn(Field) -> bool) -> Hash {
        let fields = self.fields().filter(|(field, _)| counts(*field));
        fields.fold(Hash::default(), |all, (field, hash)| all.number(field).number(hash))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};

    use serde_json::json;

    use super::*;

    fn of(value: impl Serialize) -> Fingerprint {
        Fingerprint::of(&value).unwrap()
    }

    #[derive(Serialize, PartialEq, Eq, Hash)]
    struct Size {
        width: u32,
        height: u32,
    }

    #[derive(Serialize)]
    enum Shape {
        Dot,
        Circle(u32),
        Line(u32, u32),
        Square { side: u32 },
    }

    fn sizes(sizes: [(u32, u32); 2]) -> HashSet<Size> {
        sizes.map(|(width, height)| Size { width, height }).into()
    }

    #[test]
    fn different_values_have_different_fingerprints() {
        let all = [
            of(()),
            of(0),
            of(false),
            of(""),
            of("0"),
            of(0.5),
            of(-1),
            of(u128::MAX),
            of(u128::MAX - 1),
            of([0; 0]),
            of((1, 2)),
            of((2, 1)),
            of(vec![3, 4]),
            of(vec![4, 3]),
            of(VecDeque::from([5, 6])),
            of(VecDeque::from([6, 5])),
            of([7, 8].as_slice()),
            of([8, 7].as_slice()),
            of(vec![vec![1], vec![2, 3]]),
            of(vec![vec![1, 2], vec![3]]),
            of(json!({ "a": 1, "b": 2 })),
            of(json!({ "a": 2, "b": 1 })),
            of(HashSet::from([(1, 2), (3, 4)])),
            of(HashSet::from([(1, 4), (3, 2)])),
            of(sizes([(1, 2), (3, 4)])),
            of(sizes([(1, 4), (3, 2)])),
            of(Size { width: 1, height: 2 }),
            of(Size { width: 2, height: 1 }),
            of(Shape::Dot),
            of(Shape::Circle(1)),
            of(Shape::Line(1, 2)),
            of(Shape::Line(2, 1)),
            of(Shape::Square { side: 1 }),
        ];
        assert_eq!(BTreeSet::from_iter(all.iter().map(|it| it.hash(|_| true).0)).len(), all.len());
    }

    #[test]
    fn neither_the_order_of_a_set_nor_the_width_of_a_type_counts() {
        let map = || HashMap::<_, _>::from_iter((0..50).map(|key| (key, sizes([(key, 1), (2, 3)]))));
        assert_eq!(of(map()), of(map()));
        assert_eq!(of(HashSet::from([1, 2, 3])), of(BTreeSet::from([1, 2, 3])));
        assert_eq!(of((7_u8, Some('a'))), of(vec![json!(7_i64), json!("a")]));
    }

    #[test]
    fn a_fingerprint_never_changes() {
        let shapes = vec![Shape::Dot, Shape::Circle(1), Shape::Line(1, 2), Shape::Square { side: 1 }];
        let value = (shapes, sizes([(1, 2), (3, 4)]), json!({ "a": [null, true, -1, 0.5, "text"] }));
        assert_eq!(of(value).hash(|_| true).0, 14_266_181_067_899_158_156);
    }
}
