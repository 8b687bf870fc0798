//! The output of one run, between its handler and its worker.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::job::id::RunId;
use crate::job::output::Progress;
use crate::limits::MAX_OUTPUT;
use crate::text::Json;

/// The bytes that an item counts besides its texts, so that the memory for tiny items is bounded, too.
const OVERHEAD: usize = 30;

#[derive(Clone, Debug)]
pub(crate) struct NewItem {
    pub(crate) step: Option<Arc<str>>,
    pub(crate) value: Json,
}

impl NewItem {
    pub(crate) fn bytes(&self) -> usize {
        OVERHEAD + self.value.get().len() + self.step.as_deref().map_or(0, str::len)
    }
}

/// Consecutive items. Without any, it records that those up to `last` are missing.
#[derive(Clone, Debug)]
pub(crate) struct NewItems {
    pub(crate) last: i64,
    pub(crate) items: Vec<NewItem>,
}

/// The progress that a handler has reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NewProgress {
    pub(crate) value: Progress,
    /// The job's children do the rest.
    pub(crate) with_children: bool,
}

/// What one statement stores for one run.
#[derive(Clone, Debug)]
pub(crate) struct OutputWrite {
    pub(crate) id: RunId,
    pub(crate) items: Option<Arc<NewItems>>,
    pub(crate) progress: Option<NewProgress>,
}

impl OutputWrite {
    pub(crate) fn bytes(&self) -> usize {
        self.each_item().map(NewItem::bytes).sum()
    }

    /// The same, with a gap in place of its items.
    pub(crate) fn as_gap(&self) -> Self {
        let items = self.items.as_ref().map(|it| Arc::new(NewItems { last: it.last, items: Vec::new() }));
        Self { items, ..*self }
    }

    pub(crate) fn each_item(&self) -> impl Iterator<Item = &NewItem> {
        self.items.iter().flat_map(|it| &it.items)
    }
}

/// Items are numbered from 1. A dropped item keeps its number, which is how readers see the gap.
#[derive(Debug, Default)]
pub(crate) struct OutputBuffer {
    items: VecDeque<(i64, NewItem)>,
    bytes: usize,
    emitted: i64,
    taken: i64,
    progress: Option<NewProgress>,
    is_closed: bool,
}

impl OutputBuffer {
    /// `None` stands for an item that can't be stored. If the buffer is full, the oldest items are dropped.
    pub(crate) fn push(&mut self, item: Option<NewItem>) {
        if self.is_closed {
            return;
        }
        self.emitted += 1;
        if let Some(item) = item {
            self.bytes += item.bytes();
            self.items.push_back((self.emitted, item));
        }
        while self.bytes > MAX_OUTPUT {
            self.pop();
        }
    }

    pub(crate) fn set_progress(&mut self, progress: NewProgress) {
        if !self.is_closed {
            self.progress = Some(progress);
        }
    }

    /// Later writes are ignored, so a thread that outlives the run can't hold back its result.
    pub(crate) fn close(&mut self) {
        self.is_closed = true;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.has_given(self.emitted) && self.progress.is_none()
    }

    /// The number of the latest item.
    pub(crate) fn emitted(&self) -> i64 {
        self.emitted
    }

    pub(crate) fn has_given(&self, number: i64) -> bool {
        self.taken >= number
    }

    pub(crate) fn take_progress(&mut self) -> Option<NewProgress> {
        self.progress.take()
    }

    /// Takes the items up to the next gap.
    pub(crate) fn take_items(&mut self) -> Option<NewItems> {
        if self.has_given(self.emitted) {
            return None;
        }
        self.taken = self.items.front().map_or(self.emitted, |(number, _)| number - 1);
        let mut items = Vec::new();
        while self.items.front().is_some_and(|(number, _)| *number == self.taken + 1) {
            items.extend(self.pop());
            self.taken += 1;
        }
        Some(NewItems { last: self.taken, items })
    }

    fn pop(&mut self) -> Option<NewItem> {
        let (_, item) = self.items.pop_front()?;
        self.bytes -= item.bytes();
        Some(item)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item(bytes: usize) -> Option<NewItem> {
        Some(NewItem { step: None, value: crate::text::encode(&"x".repeat(bytes - OVERHEAD - 2)).unwrap() })
    }

    fn taken(buffer: &mut OutputBuffer) -> Vec<(i64, usize)> {
        std::iter::from_fn(|| buffer.take_items()).map(|it| (it.last, it.items.len())).collect()
    }

    #[test]
    fn a_full_buffer_drops_its_oldest_items() {
        let mut buffer = OutputBuffer::default();
        for _ in 0..250 {
            buffer.push(item(MAX_OUTPUT / 100));
        }
        assert_eq!(taken(&mut buffer), [(250, 100)]);
    }

    #[test]
    fn each_gap_ends_a_row_and_a_gap_at_the_end_has_its_own() {
        let mut buffer = OutputBuffer::default();
        for item in [item(40), item(40), None, item(40), None] {
            buffer.push(item);
        }
        buffer.close();
        buffer.push(item(40));
        assert_eq!(taken(&mut buffer), [(2, 2), (4, 1), (5, 0)]);
        assert!(buffer.is_empty());
    }
}
