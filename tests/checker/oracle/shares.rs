//! `Low` keeps a share of a lone worker's starts, whether slots, caps or limits are scarce.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{History, Run, Time, group};
use super::priorities::{first_call, first_start, undisturbed_worker};
use super::workload::Share;
use super::{Breach, Check};

/// One of 16 is for `Low`, but chance decides which lane gets it.
const MOST_CLAIMS: usize = 160;
const LOW: usize = 2;

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    let may_be_low = |run: &&Run| first_start(history, run).is_none_or(|(_, it)| it.batch.priority(it.nth) == LOW);
    let low_claims: BTreeSet<Time> = history.runs.values().filter(may_be_low).map(|run| run.claim.at).collect();
    for (kind, runs) in group(history.runs.values(), |run| Some(run.kind)) {
        let worker = undisturbed_worker(history, kind, &runs);
        if worker.is_none_or(|it| it.strict_priority || matches!(it.share, Some(Share::Batches(..)))) {
            continue;
        }
        let end = first_call(history, kind);
        let lanes = group(runs, |run| Some(run.claim.lane.clone()));
        let low_claims_of =
            |runs: &[&Run]| BTreeSet::from_iter(runs.iter().copied().filter(may_be_low).map(|run| run.claim.at));
        let rounds: BTreeMap<_, _> = lanes.iter().map(|(lane, runs)| (lane.clone(), low_claims_of(runs))).collect();
        for (lane, runs) in lanes {
            if history.policies[kind].ever(&lane).iter().any(|caps| caps.ordered) {
                continue;
            }
            let claims: BTreeMap<Time, usize> = runs.iter().map(|run| (run.claim.at, run.worker)).collect();
            let low = runs.into_iter().filter(may_be_low).filter(|run| end.is_none_or(|it| run.began < it));
            found.extend(low.filter_map(|run| first_start(history, run)).find_map(|(run, task)| {
                let last =
                    |of: &BTreeSet<Time>| task.ended.max(*of.range(..run.claim.at).next_back().unwrap_or(&task.ended));
                // Other lanes may go first for one round.
                let own = last(&rounds[&lane]);
                let next_round = rounds.values().filter_map(|it| it.range(own..).nth(2)).filter(|_| lane.is_some());
                let since = next_round.fold(last(&low_claims), |since, at| since.min(*at));
                let passed =
                    claims.range(since.min(run.claim.at)..run.claim.at).filter(|it| *it.1 == run.worker).count();
                (passed > MOST_CLAIMS)
                    .then(|| Check::Share.of(run.job, format!("{passed} claims in its lane passed it")))
            }));
        }
    }
}
