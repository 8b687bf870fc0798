//! Random choices that a seed repeats.

use std::time::Duration;

/// Random numbers that a seed repeats (SplitMix64).
#[derive(Clone, Debug)]
pub struct Dice(u64);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Starts at another point of the sequence than [`new`](Self::new). The recorded seeds of the unit tests rely on it.
    pub fn scrambled(seed: u64) -> Self {
        let mut dice = Self::new(seed).fork();
        dice.next();
        dice
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// Returns independent dice for another thread.
    pub fn fork(&mut self) -> Self {
        Self(self.next())
    }

    /// Returns a number from 0 to `sides` - 1.
    pub fn roll(&mut self, sides: u64) -> u64 {
        self.next() % sides.max(1)
    }

    /// As [`roll`](Self::roll), for at most 256 sides.
    pub fn small(&mut self, sides: u64) -> u8 {
        u8::try_from(self.roll(sides)).expect("at most 256 sides")
    }

    pub fn one_in(&mut self, rolls: u64) -> bool {
        self.roll(rolls) == 0
    }

    pub fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(from + self.roll(to - from))
    }

    pub fn pick<T: Copy>(&mut self, of: &[T]) -> T {
        of[usize::try_from(self.roll(of.len() as u64)).unwrap_or_default()]
    }

    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for nth in (1..items.len()).rev() {
            items.swap(nth, usize::try_from(self.roll(nth as u64 + 1)).unwrap_or_default());
        }
    }
}
