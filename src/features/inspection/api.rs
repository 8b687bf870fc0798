//! Inspection: the methods of both `Queue`s.

use std::collections::BTreeMap;

use super::calls;
use super::failures::Failures;
use super::scheduled::ScheduledCounts;
use super::search::{Search, SearchPage};
use super::timeline::Timeline;
use crate::error::Error;
use crate::features::keys::calls::with_job;
use crate::features::workflow::recipient::Recipient;
use crate::job::filter::{Cursor, JobPage};

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Inspection
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// The retrying and the dead jobs, grouped by kind and error. The largest group comes first.
    ///
    /// Errors with the same innermost cause are one group. Numbers, IDs, addresses, paths and quoted names don't count, but HTTP
    /// statuses do. It reads the first 1,000 characters of an error, and compares the first 200 of its cause.
    /// If several steps of a job have failed, the first one counts. To retry a group, give its
    /// [`filter`](crate::FailureGroup::filter) to [`retry_all`](Self::retry_all).
    ///
    /// It reads the 5,000 latest deaths, the 5,000 newest unfinished jobs with failures, and as many other ones that have run before.
    /// Of each of these, it also reads as many older ones. If there are still more, these are an
    /// even sample, so that an old group is not taken for a small one.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn failures(&self) -> Result<Failures, Error> {
        calls::failures(&self.handle).await
    }

    /// Splits the [scheduled](crate::KindStats::scheduled) jobs of each kind into delayed, retrying, sleeping and waiting jobs.
    ///
    /// It reads the `most` jobs of each kind that are due first, and 0 counts as 1. A job that has run before costs a look at its journal, so
    /// all kinds together count at most twice that number of such jobs. A kind without scheduled jobs is missing.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn scheduled_up_to(&self, most: u32) -> Result<BTreeMap<String, ScheduledCounts>, Error> {
        calls::scheduled(&self.handle, most).await
    }

    /// The 50 pending jobs that have been due longest, of one kind or of all. The oldest comes
    /// first, and each has a [`payload_preview`](crate::JobInfo::payload_preview) as its content.
    ///
    /// It searches the first 1,000 ready jobs of each kind, and the 10,000 oldest jobs of all.
    ///
    /// # Errors
    /// As [`jobs`](Self::jobs).
    pub async fn oldest_due(&self, kind: Option<&str>) -> Result<JobPage, Error> {
        calls::oldest_due(&self.handle, kind).await
    }

    /// Finds jobs by an ID, a key, a lane, a trace ID or a value in the payload. [`Search`](crate::Search) says what fits.
    ///
    /// A job ID, a once key within its period and the dedup key of a pending job are found by an index, however old the job is. Such keys must
    /// be exact. For all else, a call reads the
    /// next 10,000 jobs or 2 MB of payloads, newest first. So a page may be empty although there is a next one.
    ///
    /// # Errors
    /// As [`jobs`](Self::jobs). [`ErrorKind::Config`](crate::ErrorKind::Config) when the text is empty, or has more than 1,000 bytes.
    pub async fn search(&self, search: Search) -> Result<SearchPage, Error> {
        calls::search(&self.handle, search).await
    }

    /// The runs, steps and waits of a job with their durations and results, and the progress of its children.
    ///
    /// A page covers 200 entries of the [`journal`](Self::journal), which has the whole results. `after` is `None` for the first page, and the
    /// [`Timeline::next`](crate::Timeline::next) of the last page for the next one. A job that doesn't exist has no spans.
    ///
    /// # Errors
    /// As [`journal`](Self::journal).
    pub async fn timeline(&self, job: impl Into<Recipient>, after: Option<Cursor>) -> Result<Timeline, Error> {
        with_job(&self.handle, job.into(), Timeline::empty(), |id| calls::timeline(&self.handle, id, after)).await
    }
}

/// # Inspection
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// The retrying and the dead jobs, grouped by kind and error. The largest group comes first.
    ///
    /// Errors with the same innermost cause are one group. Numbers, IDs, addresses, paths and quoted names don't count, but HTTP
    /// statuses do. It reads the first 1,000 characters of an error, and compares the first 200 of its cause.
    /// If several steps of a job have failed, the first one counts. To retry a group, give its
    /// [`filter`](crate::FailureGroup::filter) to [`retry_all`](Self::retry_all).
    ///
    /// It reads the 5,000 latest deaths, the 5,000 newest unfinished jobs with failures, and as many other ones that have run before.
    /// Of each of these, it also reads as many older ones. If there are still more, these are an
    /// even sample, so that an old group is not taken for a small one.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn failures(&self) -> Result<Failures, Error> {
        block_on(calls::failures(&self.handle))
    }

    /// Splits the [scheduled](crate::KindStats::scheduled) jobs of each kind into delayed, retrying, sleeping and waiting jobs.
    ///
    /// It reads the `most` jobs of each kind that are due first, and 0 counts as 1. A job that has run before costs a look at its journal, so
    /// all kinds together count at most twice that number of such jobs. A kind without scheduled jobs is missing.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn scheduled_up_to(&self, most: u32) -> Result<BTreeMap<String, ScheduledCounts>, Error> {
        block_on(calls::scheduled(&self.handle, most))
    }

    /// The 50 pending jobs that have been due longest, of one kind or of all. The oldest comes
    /// first, and each has a [`payload_preview`](crate::JobInfo::payload_preview) as its content.
    ///
    /// It searches the first 1,000 ready jobs of each kind, and the 10,000 oldest jobs of all.
    ///
    /// # Errors
    /// As [`jobs`](Self::jobs).
    pub fn oldest_due(&self, kind: Option<&str>) -> Result<JobPage, Error> {
        block_on(calls::oldest_due(&self.handle, kind))
    }

    /// Finds jobs by an ID, a key, a lane, a trace ID or a value in the payload. [`Search`](crate::Search) says what fits.
    ///
    /// A job ID, a once key within its period and the dedup key of a pending job are found by an index, however old the job is. Such keys must
    /// be exact. For all else, a call reads the
    /// next 10,000 jobs or 2 MB of payloads, newest first. So a page may be empty although there is a next one.
    ///
    /// # Errors
    /// As [`jobs`](Self::jobs). [`ErrorKind::Config`](crate::ErrorKind::Config) when the text is empty, or has more than 1,000 bytes.
    pub fn search(&self, search: Search) -> Result<SearchPage, Error> {
        block_on(calls::search(&self.handle, search))
    }

    /// The runs, steps and waits of a job with their durations and results, and the progress of its children.
    ///
    /// A page covers 200 entries of the [`journal`](Self::journal), which has the whole results. `after` is `None` for the first page, and the
    /// [`Timeline::next`](crate::Timeline::next) of the last page for the next one. A job that doesn't exist has no spans.
    ///
    /// # Errors
    /// As [`journal`](Self::journal).
    pub fn timeline(&self, job: impl Into<Recipient>, after: Option<Cursor>) -> Result<Timeline, Error> {
        block_on(with_job(&self.handle, job.into(), Timeline::empty(), |id| calls::timeline(&self.handle, id, after)))
    }
}
