//! The pages of the manual as rustdoc, so that their examples are compiled.

/// Compiles the programs of the README.
#[cfg(all(doctest, feature = "blocking", feature = "async"))]
#[doc = include_str!("../README.md")]
struct Readme;

/// The guide of the repository, `docs/guides/handlers.md`. Links to its neighbours lead to the published package. The first
/// definition of a link counts, so these replace the ones of the file.
macro_rules! guide {
    ($($label:literal: $file:literal,)*) => {
        $(#[doc = concat!("[", $label, "]: https://docs.rs/crate/venturi-queue/latest/source/", $file)])*
        #[doc = ""]
        #[doc = include_str!("../docs/guides/handlers.md")]
        pub mod guide {}
    };
}

guide! {
    "first-job": "README.md",
    "production.md": "docs/operate/production.md",
    "enqueueing.md": "docs/guides/enqueueing.md",
    "transactions": "docs/guides/transactions.md",
    "results": "docs/guides/enqueueing.md",
    "tls": "docs/operate/connecting.md",
    "schedules": "docs/guides/schedules.md",
    "lanes": "docs/guides/lanes.md",
    "metrics": "docs/operate/monitoring.md",
    "traces": "docs/operate/monitoring.md",
    "testing": "docs/guides/testing.md",
    "payloads": "docs/operate/security.md",
    "retries": "docs/guides/retries.md",
    "bookmarks": "examples/bookmarks/main.rs",
    "progress": "examples/progress.rs",
    "workflows": "docs/guides/workflows.md",
    "capped": "examples/capped.rs",
    "open-transaction": "docs/guides/transactions.md",
    "once": "docs/guides/enqueueing.md",
    "debounce": "docs/guides/enqueueing.md",
    "unique": "docs/guides/enqueueing.md",
}

#[cfg(all(doctest, feature = "blocking", feature = "async", feature = "testing"))]
#[doc = include_str!("../docs/guides/testing.md")]
struct Testing;

#[cfg(all(doctest, feature = "blocking", feature = "derive"))]
#[doc = include_str!("../docs/guides/workflows.md")]
struct Workflows;

#[cfg(all(doctest, feature = "blocking", feature = "derive", feature = "testing"))]
#[doc = include_str!("../docs/guides/change-a-workflow.md")]
struct ChangeAWorkflow;

#[cfg(all(doctest, feature = "blocking", feature = "derive", feature = "schedules"))]
#[doc = include_str!("../docs/guides/schedules.md")]
struct Schedules;

#[cfg(all(doctest, feature = "blocking", feature = "derive"))]
#[doc = include_str!("../docs/guides/lanes.md")]
struct Lanes;

#[cfg(all(doctest, feature = "blocking", feature = "async", feature = "derive"))]
#[doc = include_str!("../docs/guides/retries.md")]
struct Retries;

#[cfg(all(doctest, feature = "blocking", feature = "async", feature = "derive"))]
#[doc = include_str!("../docs/guides/batches.md")]
struct Batches;

#[cfg(all(doctest, feature = "tls"))]
#[doc = include_str!("../docs/operate/connecting.md")]
struct Connecting;
