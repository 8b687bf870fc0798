//! Shortens the names of a column, so that they can still be told apart.

use std::collections::BTreeSet;

/// A name with so many characters stays whole.
const WHOLE: usize = 16;

/// A longer one keeps its beginning, its end, and some characters from each place at which it
/// differs from another name.
const BEGINNING: usize = 7;
const END: usize = 3;
const DIFFERENCE: usize = 3;

/// The names of one column.
pub(crate) struct Names<'a>(BTreeSet<&'a str>);

impl<'a> Names<'a> {
    pub(crate) fn of(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self(names.into_iter().collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Such as `tenant-…9c1…001`.
    pub(crate) fn shorten(&self, name: &str) -> String {
        let length = name.chars().count();
        let in_common = |other: &&str| name.chars().zip(other.chars()).take_while(|(own, other)| own == other).count();
        let differences = BTreeSet::from_iter(self.0.iter().map(in_common));
        let is_needed = |nth: usize| {
            let is_near_difference = differences.range(nth.saturating_sub(DIFFERENCE - 1)..=nth).next().is_some();
            length <= WHOLE || nth < BEGINNING || nth + END >= length || is_near_difference
        };
        let mut short = String::new();
        for (nth, letter) in name.chars().enumerate() {
            let follows_needed = is_needed(nth.saturating_sub(1));
            // An ellipsis for a single character would save nothing.
            if is_needed(nth) || follows_needed && is_needed(nth + 1) {
                short.push(letter);
            } else if follows_needed {
                short.push('…');
            }
        }
        short
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shortened<const N: usize>(names: [&str; N]) -> [String; N] {
        names.map(|name| Names::of(names).shorten(name))
    }

    #[test]
    fn a_long_name_keeps_what_tells_it_from_the_others() {
        assert_eq!(shortened(["acme", "sixteen-letters!"]), ["acme", "sixteen-letters!"]);
        assert_eq!(shortened(["süßwarenhändler-münchen"]), ["süßware…hen"]);
        let alike = ["tenant-000000-a-000000-x", "tenant-000000-b-000000-x", "tenant-000000-b-000000-y"];
        assert_eq!(shortened(alike), ["tenant-…a-0…0-x", "tenant-…b-0…0-x", "tenant-…b-0…0-y"]);
        let [short, long] = shortened(["aaaaaaaaaaaaaaaaaaaa", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]);
        assert_ne!(short, long);
    }
}
