//! The features that a seed switches on and off, and the count of the pairs that have met.

use std::collections::BTreeSet;

use test_support::dice::Dice;

macro_rules! features {
    ($($($name:ident $percent:literal),*;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Feature { $($($name,)*)* }

        /// Features that belong together, each with its usual chance in percent.
        const GROUPS: &[&[(Feature, u64)]] = &[$(&[$((Feature::$name, $percent)),*]),*];
    };
}

features! {
    Priorities 35, Delays 25, Deadlines 20, DedupKeys 20, OnceKeys 20, Bulk 40, Transactions 25, Sql 20, Schedules 15;
    Lanes 60, SharedLanes 15, PerLane 25, InAll 15, LaneRates 20, KindRates 25, Order 20, Deployments 20, LimitChanges 20;
    Steps 45, Effects 20, Sleeps 35, Signals 25, Children 25, LargeValues 20;
    SlowHandlers 65, Failures 30, Deaths 25, Timeouts 15, ManyWorkers 45, Shares 20, LargeBatches 8, Ballast 6;
    Kills 8, Cuts 10, Restarts 20, NoNotifications 15, RowLocks 20, Maintenance 20;
    Cancels 40, Requeues 25, RunNow 20, Deletes 15, Pauses 15, Retention 15, Inspections 15, Races 30;
    Carries 40, Merges 50, MixedDelays 40, SharedSlots 25, DeclaredSchedules 50, HeldSnapshots 10, MixedKeys 50,
    FormerNames 20, Workflows 45, FirstOf 55, Attempts 45, Dates 40, SignalRoutes 55, SideBySide 25;
    KindAttempts 20, RetryAfter 20, FollowUps 30, Cooldowns 25, Debounce 50, UniqueKeys 50, BatchHandlers 20;
    Series 25, RepeatedTransactions 40, Versions 20, Repairs 25, FailedCalls 60, Throttling 20, StepTimeouts 40,
    FrequentCommits 15, Output 25, Retries 40;
    Handovers 20, ClosedSeries 20, AttemptsInARow 15;
    Erasures 20;
    Subscriptions 20, ChainRetention 40, FirstIds 60, PushOrStart 50;
    Requests 25, BusyKinds 50;
    PriorityChanges 25, Postponements 25, EndedLeases 60;
    MarkCalls 40, LateCommits 15, PassingSnapshots 15;
}

pub(super) type Features = BTreeSet<Feature>;

/// Most faults need several features of one group. So each seed favours some groups.
///
/// The last nine groups have the variations, the changes to workflows, the long-lived jobs, the
/// erasures, the chains, the requests, the interventions and the long transactions. They use their
/// own dice.
pub(super) fn switch_on(
    [dice, variations, changes, long_lived, erasures, chains, requests, interventions, transactions]: [&mut Dice; 9],
) -> Features {
    let mut on = Features::new();
    for (index, group) in GROUPS.iter().enumerate() {
        let dice = match GROUPS.len() - index {
            1 => &mut *transactions,
            2 => &mut *interventions,
            3 => &mut *requests,
            4 => &mut *chains,
            5 => &mut *erasures,
            6 => &mut *long_lived,
            7 => &mut *changes,
            8 | 9 => &mut *variations,
            _ => &mut *dice,
        };
        let factor = dice.pick(&[1, 1, 3]);
        on.extend(group.iter().filter(|(_, percent)| dice.roll(100) < factor * percent).map(|(feature, _)| feature));
    }
    on
}

/// The pairs of features that were used by one workload, which was played to its end.
#[derive(Debug, Default)]
pub(super) struct Pairs(BTreeSet<(Feature, Feature)>);

impl Pairs {
    pub(super) fn add(&mut self, used: &Features) {
        self.0.extend(used.iter().flat_map(|&one| used.range(..one).map(move |&other| (other, one))));
    }

    pub(super) fn summary(&self) -> String {
        let mut all = Self::default();
        all.add(&GROUPS.concat().iter().map(|(feature, _)| *feature).collect());
        let missing: Vec<_> = all.0.difference(&self.0).take(5).collect();
        let such_as = if missing.is_empty() { String::new() } else { format!("; among the others: {missing:?}") };
        format!("{} of {} pairs of features have met{such_as}", self.0.len(), all.0.len())
    }
}
