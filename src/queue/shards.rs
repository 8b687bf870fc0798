//! Chooses one of several queues for each key, always the same one.

use std::collections::BTreeSet;
use std::iter::once;

use crate::error::{Error, ErrorKind};
use crate::job::backoff::mix;

/// Named parts, and a stable choice between them.
///
/// Use it if the jobs of one program are in several schemas or databases. The part of a key depends only on the key and
/// the names, so each process chooses the same one:
///
/// ```
/// use venturi::enqueue::Shards;
///
/// let shards = Shards::new([("north", "postgres://north/app"), ("south", "postgres://south/app")])?;
/// assert_eq!(shards.of("customer 7"), shards.of("customer 7"));
/// assert_eq!(shards.of(7_u64.to_be_bytes()), shards.of(7_u64.to_be_bytes()));
/// # Ok::<(), venturi::Error>(())
/// ```
///
/// A new part takes over its share of the keys from all others. No other key moves. So old jobs stay where they are, and new
/// ones of these keys go to the new part.
///
/// The choice is the same on each platform and in each version of venturi. If you need another rule, such as a table of
/// large customers, write your own: this type is a few lines in `src/queue/shards.rs`.
#[derive(Clone, Debug)]
pub struct Shards<T> {
    first: (String, T),
    others: Vec<(String, T)>,
}

impl<T> Shards<T> {
    /// Takes the parts, each with a name that must never change.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] if there is no part, if a name is empty, or if two are the same.
    pub fn new<N: Into<String>>(parts: impl IntoIterator<Item = (N, T)>) -> Result<Self, Error> {
        let mut parts = parts.into_iter().map(|(name, part)| (name.into(), part));
        let first = parts.next().ok_or_else(|| refused("there are none; give at least one"))?;
        let shards = Self { first, others: parts.collect() };
        let mut names = BTreeSet::new();
        for (name, _) in shards.iter() {
            if name.is_empty() {
                return Err(refused("a name is empty; choose one that never changes"));
            }
            if !names.insert(name) {
                let name = crate::text::quoted(name);
                return Err(refused(&format!("two have the name {name}; choose another one for one of them")));
            }
        }
        Ok(shards)
    }

    /// The part for this key. Keys are compared as bytes, so use the same form of a key everywhere.
    pub fn of(&self, key: impl AsRef<[u8]>) -> &T {
        let weight = |part: &(String, T)| weight(&part.0, key.as_ref());
        &self.others.iter().fold(&self.first, |best, other| if weight(other) > weight(best) { other } else { best }).1
    }

    /// All parts with their names, in the given order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &T)> {
        once(&self.first).chain(&self.others).map(|(name, part)| (name.as_str(), part))
    }
}

fn refused(problem: &str) -> Error {
    Error::new(ErrorKind::Config, format!("making shards: {problem}"))
}

/// Each part has a weight for each key, and the heaviest one gets it (rendezvous hashing). This is FNV-1a, mixed by `SplitMix64`.
fn weight(name: &str, key: &[u8]) -> u64 {
    // No name contains the byte between them.
    let bytes = name.bytes().chain([0xFF]).chain(key.iter().copied());
    mix(bytes.fold(0xCBF2_9CE4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01B3)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: u32 = 30_000;

    fn shards(names: &[&str]) -> Shards<String> {
        Shards::new(names.iter().map(|name| (*name, (*name).to_owned()))).unwrap()
    }

    #[test]
    fn the_choice_never_changes() {
        let shards = shards(&["north", "south", "east"]);
        let chosen = ["", "ada", "customer 7", "customer 8", "Zoë", "a\0b"].map(|key| shards.of(key).as_str());
        assert_eq!(chosen, ["east", "north", "east", "east", "east", "south"]);
        assert_eq!([weight("north", b"ada"), weight("", b"")], [0x7F89_139E_A586_4148, 0x01DF_27C8_ADB0_F2D1]);
    }

    #[test]
    fn each_part_gets_an_equal_share() {
        for names in
            [&["a", "b"][..], &["north", "south", "east"], &["shard_1", "shard_2", "shard_3", "shard_4", "shard_5"]]
        {
            let shards = shards(names);
            for key in [|nth: u32| nth.to_string().into_bytes(), |nth: u32| nth.to_be_bytes().to_vec()] {
                for name in names {
                    let count = (0..KEYS).filter(|nth| shards.of(key(*nth)) == name).count();
                    let share = count as f64 * names.len() as f64 / f64::from(KEYS);
                    assert!((share - 1.0).abs() < 0.05, "{name} of {names:?} has {share}");
                }
            }
        }
    }

    #[test]
    fn a_new_part_takes_over_only_its_share_and_no_other_key_moves() {
        let (old, new) = (shards(&["a", "b", "c"]), shards(&["d", "c", "a", "b"]));
        let moved: Vec<u32> = (0..KEYS).filter(|nth| old.of(nth.to_string()) != new.of(nth.to_string())).collect();
        assert!(moved.iter().all(|nth| new.of(nth.to_string()) == "d"));
        let share = moved.len() as f64 / f64::from(KEYS);
        assert!((share - 0.25).abs() < 0.01, "{share}");
    }

    #[test]
    fn parts_without_a_name_of_their_own_are_refused() {
        let refused = |names: &[&str]| {
            let error = Shards::new(names.iter().map(|name| (*name, ()))).unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Config);
            error.to_string()
        };
        assert!(refused(&[]).contains("at least one"));
        assert!(refused(&["a", ""]).contains("is empty"));
        assert!(refused(&["a", "b", "a"]).contains("two have the name \"a\""));
    }

    #[test]
    fn all_parts_can_be_visited() {
        assert!(shards(&["b", "a"]).iter().map(|(name, _)| name).eq(["b", "a"]));
    }
}
