//! Which kinds have capacity for more runs.

use super::context::WorkerContext;
use super::kinds::KindRule;

/// The kinds that may get some of the free slots.
#[derive(Clone)]
pub(crate) struct Capacity<'a> {
    pub(crate) kinds: Vec<OpenKind<'a>>,
    free: usize,
    pub(super) class: Class,
}

/// The purpose of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    FreeSlots,
    /// Only slots are free that are reserved for these kinds.
    Reserved,
    /// The free capacity of the open batch of this kind. It counts jobs instead of slots.
    Batch(usize),
}

#[derive(Clone)]
pub(crate) struct OpenKind<'a> {
    pub(super) index: usize,
    pub(super) rule: &'a KindRule,
    /// How many more of it may run.
    pub(crate) slots: usize,
}

impl Class {
    /// The kind whose batch is filled.
    pub(super) fn batch(self) -> Option<usize> {
        if let Self::Batch(kind) = self { Some(kind) } else { None }
    }
}

impl<'a> Capacity<'a> {
    /// For `free` slots, once a run of each kind in `ending` is settled.
    pub(crate) fn new(cx: &'a WorkerContext, ending: &[usize], free: usize) -> Self {
        let running =
            |index| cx.runs.of_kind(index).saturating_sub(ending.iter().filter(|kind| **kind == index).count());
        let kinds = || cx.rules.kinds.iter().enumerate();
        let kept = |index: usize, rule: &KindRule| rule.reserved.saturating_sub(running(index));
        let for_all = free.saturating_sub(kinds().map(|(index, rule)| kept(index, rule)).sum());
        let open = kinds().map(|(index, rule)| {
            let share = if for_all > 0 { for_all } else { kept(index, rule).min(free) };
            OpenKind { index, rule, slots: rule.cap.map_or(share, |cap| cap.saturating_sub(running(index)).min(share)) }
        });
        let (class, free) = if for_all == 0 { (Class::Reserved, free) } else { (Class::FreeSlots, for_all) };
        Self { kinds: open.filter(|kind| kind.slots > 0).collect(), free, class }
    }

    pub(super) fn of_batch(cx: &'a WorkerContext, index: usize, jobs: usize) -> Self {
        let kinds = Vec::from_iter(cx.rules.kind(index).map(|rule| OpenKind { index, rule, slots: jobs }));
        Self { kinds, free: jobs, class: Class::Batch(index) }
    }

    /// For so many jobs of any of these kinds, which need no free slots.
    pub(super) fn of_window(cx: &'a WorkerContext, indexes: &[usize], jobs: usize) -> Self {
        let open = |&index: &usize| Some(OpenKind { index, rule: cx.rules.kind(index)?, slots: jobs });
        Self { kinds: indexes.iter().filter_map(open).collect(), free: jobs, class: Class::FreeSlots }
    }

    /// The same slots for the kinds that fit.
    pub(super) fn only(&self, fits: impl Fn(usize) -> bool) -> Self {
        Self { kinds: self.kinds.iter().filter(|kind| fits(kind.index)).cloned().collect(), ..*self }
    }

    pub(super) fn indexes(&self) -> impl Iterator<Item = usize> {
        self.kinds.iter().map(|kind| kind.index)
    }

    /// How many jobs of all kinds may start.
    pub(super) fn slots(&self) -> usize {
        self.kinds.iter().map(|kind| kind.slots).fold(0, usize::saturating_add).min(self.free)
    }
}

impl OpenKind<'_> {
    /// How many rows a claim may read of it. Without a cap, reserved slots and a linger, the size of the claim is limit enough.
    pub(super) fn rows(&self, class: Class) -> i32 {
        if class != Class::FreeSlots || self.rule.cap.is_some() || self.rule.lingering_batch().is_some() {
            i32::try_from(self.slots).unwrap_or(i32::MAX)
        } else {
            i32::MAX
        }
    }
}
