//! Checks of the repository: its layers, documents and examples.

mod boundaries;
mod documents;
mod examples;
mod excerpts;
mod reference;
