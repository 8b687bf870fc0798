//! Lets `#[task(lane = …)]` and `dedup_key = …` take any value that can be printed, such as a UUID.
//!
//! A type may also have its own conversion, which has to go first. No bound can say that, so the macro
//! calls `(&&AnyName::new(&value)).venturi_name()`, and the compiler takes the method with the fewest dereferences.

use std::fmt::Display;
use std::marker::PhantomData;

/// Only for the macro. `N` is `Lane` or `DedupKey`.
#[derive(Debug)]
pub struct AnyName<'a, T: ?Sized, N>(&'a T, PhantomData<N>);

impl<'a, T: ?Sized, N> AnyName<'a, T, N> {
    /// Only for the macro.
    pub fn new(value: &'a T) -> Self {
        Self(value, PhantomData)
    }
}

/// Only for the macro.
pub trait Converted<N> {
    /// By the type's own conversion.
    fn venturi_name(&self) -> N;
}

impl<T: Clone, N: From<T>> Converted<N> for &AnyName<'_, T, N> {
    fn venturi_name(&self) -> N {
        N::from(self.0.clone())
    }
}

/// Only for the macro.
pub trait Printed<N> {
    /// By its text.
    fn venturi_name(&self) -> N;
}

impl<T: Display + ?Sized, N: From<String>> Printed<N> for AnyName<'_, T, N> {
    fn venturi_name(&self) -> N {
        N::from(self.0.to_string())
    }
}
