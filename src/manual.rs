//! The pages of the manual as rustdoc, so that their examples are compiled.
#![deny(clippy::disallowed_methods)]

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
    "tutorial": "docs/start/tutorial.md",
    "enqueueing": "docs/guides/enqueueing.md",
    "payloads": "docs/operate/security.md",
    "renaming": "docs/guides/rename-a-kind.md",
    "settings": "docs/reference/settings.md",
    "results": "docs/guides/results.md",
    "retries": "docs/guides/retries.md",
    "exactly-once": "docs/guides/transactions.md",
    "workflows": "docs/guides/workflows.md",
    "unique": "docs/guides/unique-jobs.md",
    "progress": "docs/guides/progress.md",
    "shutdown": "docs/operate/shutdown.md",
    "details": "docs/reference/jobs.md",
    "open-transaction": "docs/guides/transactions.md",
}

/// The other pages with programs. `scripts/release/check-manual` builds the blocks that need sqlx or a test harness.
#[cfg(all(doctest, feature = "derive", feature = "schedules", feature = "testing"))]
mod pages {
    #[doc = include_str!("../README.md")]
    struct Readme;

    #[doc = include_str!("../UPGRADING.md")]
    struct Upgrading;

    #[doc = include_str!("../docs/guides/batches.md")]
    struct Batches;

    #[doc = include_str!("../docs/guides/change-a-workflow.md")]
    struct ChangeAWorkflow;

    #[doc = include_str!("../docs/guides/enqueueing.md")]
    struct Enqueueing;

    #[doc = include_str!("../docs/operate/erasing.md")]
    struct Erasing;

    #[doc = include_str!("../docs/guides/lanes.md")]
    struct Lanes;

    #[doc = include_str!("../docs/guides/other-languages.md")]
    struct OtherLanguages;

    #[doc = include_str!("../docs/guides/rename-a-kind.md")]
    struct RenameAKind;

    #[doc = include_str!("../docs/guides/progress.md")]
    struct ProgressPage;

    #[doc = include_str!("../docs/guides/results.md")]
    struct Results;

    #[doc = include_str!("../docs/guides/retries.md")]
    struct Retries;

    #[doc = include_str!("../docs/guides/schedules.md")]
    struct Schedules;

    #[doc = include_str!("../docs/guides/signals.md")]
    struct Signals;

    #[doc = include_str!("../docs/guides/transactions.md")]
    struct Transactions;

    #[doc = include_str!("../docs/guides/unique-jobs.md")]
    struct UniqueJobs;

    #[doc = include_str!("../docs/guides/workflows.md")]
    struct Workflows;

    #[doc = include_str!("../docs/reference/jobs.md")]
    struct JobsInDetail;

    #[doc = include_str!("../docs/reference/workflows.md")]
    struct WorkflowsInDetail;

    #[doc = include_str!("../docs/operate/admin.md")]
    struct Admin;

    #[doc = include_str!("../docs/operate/connecting.md")]
    struct Connecting;

    #[doc = include_str!("../docs/operate/scaling.md")]
    struct Scaling;

    #[cfg(all(feature = "metrics", feature = "tracing"))]
    #[doc = include_str!("../docs/operate/autoscaling.md")]
    struct Autoscaling;

    #[cfg(all(feature = "metrics", feature = "tracing"))]
    #[doc = include_str!("../docs/operate/monitoring.md")]
    struct Monitoring;

    #[cfg(all(feature = "metrics", feature = "tracing"))]
    #[doc = include_str!("../docs/operate/tracing.md")]
    struct TracingPage;

    #[doc = include_str!("../docs/operate/production.md")]
    struct Production;

    #[doc = include_str!("../docs/operate/sharding.md")]
    struct Sharding;

    #[doc = include_str!("../docs/operate/shutdown.md")]
    struct Shutdown;
}
