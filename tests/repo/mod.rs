//! Checks of the repository: its layers, documents and examples.

mod boundaries;
mod compiler;
mod documents;
mod examples;
mod excerpts;
mod fips;
mod imports;
mod reference;
