//! Finds kinds whose workers disagree about the limits.

use std::collections::BTreeMap;

use super::{Finding, Severity, found};
use crate::features::fleet::info::LiveWorker;

/// As many kinds as other findings name.
const MOST_KINDS: usize = 20;

pub(super) fn of(workers: &[LiveWorker]) -> Option<Finding> {
    // For each name of a kind: its limits in words, each with one worker that declares them.
    let mut declared: BTreeMap<&str, BTreeMap<String, &str>> = BTreeMap::new();
    for (worker, kind) in workers.iter().flat_map(|worker| worker.kinds.iter().map(move |kind| (worker, kind))) {
        for name in kind.names() {
            declared.entry(name).or_default().entry(kind.limits.to_string()).or_insert(&worker.name);
        }
    }
    let disputed = declared.iter().filter(|(_, variants)| variants.len() > 1).map(|(kind, variants)| {
        let variants: Vec<_> = variants.iter().map(|(limits, worker)| format!("{limits} ({worker})")).collect();
        format!("{kind}: {}", variants.join(" or "))
    });
    let disputed: Vec<_> = disputed.take(MOST_KINDS).collect();
    (!disputed.is_empty()).then(|| {
        let evidence = format!("workers declare different limits for {}", disputed.join("; "));
        let remedy = "The stricter ones hold, unless an operator has set others. This is normal during a deployment. \
                      Otherwise stop the old workers: `venturi workers --live` lists them.";
        found(Severity::Warning, "limits_differ", evidence, remedy)
    })
}
