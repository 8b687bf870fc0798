//! A hash of 64 bits that is the same in each release and on each machine, unlike those of `std`.
//!
//! Journals have such hashes, and other systems have idempotency keys that are made of them. So
//! this function must never change.
#![deny(clippy::disallowed_methods)]

/// The hash of a sequence of numbers and texts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Hash(pub(crate) u64);

impl Hash {
    /// One round of SplitMix64.
    pub(crate) fn number(self, number: u64) -> Self {
        let mixed = (self.0 ^ number).wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        Self(mixed ^ (mixed >> 31))
    }

    /// The length comes first, so that two texts can't run into each other.
    pub(crate) fn bytes(self, bytes: impl AsRef<[u8]>) -> Self {
        let bytes = bytes.as_ref();
        let word = |chunk: &[u8]| chunk.iter().fold(0, |word, byte| (word << 8) | u64::from(*byte));
        bytes.chunks(8).map(word).fold(self.number(bytes.len() as u64), Self::number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_never_changes() {
        assert_eq!(Hash::default().number(0), Hash(0xe220_a839_7b1d_cdaf));
        assert_eq!(Hash::default().bytes("a text of three words").0, 8_685_802_835_344_140_977);
    }
}
