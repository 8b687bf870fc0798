//! Progress and live output: the methods of both `Queue`s.

use serde_json::Value;

use super::calls::Follower;
use super::queries::RecentOutput;
use crate::error::Error;
use crate::features::keys::calls::with_job;
use crate::features::workflow::recipient::Recipient;
use crate::job::dedup_key::DedupKey;
use crate::job::ended::{Attaches, check_is_of};
use crate::job::output::Update;
use crate::queue::runner::Runner;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Progress and live output
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Follows a job of this task: its progress, the items that it emits, and at last its end with the result.
    ///
    /// It begins with the oldest item that is kept, so you may come before the job starts or after it has ended. All followers of this
    /// queue share its connection and its statements. `docs/guides/progress.md` has an example.
    ///
    /// An update is an error in the cases in which [`wait`](Self::wait) fails.
    pub fn follow<T: Attaches>(&self, job: impl Into<Recipient>) -> crate::r#async::Follow<T::Attachment> {
        crate::r#async::Follow(Follower::new(&self.handle, job.into(), Some(check_is_of::<T>)))
    }

    /// As [`follow`](Self::follow), for the job with this [once key](crate::Submit::once). Without such a job, the only update is
    /// [`Ended::Gone`](crate::Ended::Gone).
    pub fn follow_by_key<T: Attaches>(&self, key: impl Into<DedupKey>) -> crate::r#async::Follow<T::Attachment> {
        self.follow::<T>(Recipient::key::<T>(key))
    }

    /// As [`follow`](Self::follow), by an ID or a key, for a job of any kind. The result is its JSON.
    pub fn follow_raw(&self, job: impl Into<Recipient>) -> crate::r#async::Follow<Value> {
        crate::r#async::Follow(Follower::new(&self.handle, job.into(), None))
    }

    /// The newest `most` items of a job, oldest first. There is a [`Gap`](Update::Gap) wherever items are left out or missing, and no
    /// other sort of update.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn recent_output(&self, job: impl Into<Recipient>, most: u32) -> Result<Vec<Update<()>>, Error> {
        with_job(&self.handle, job.into(), Vec::new(), |id| self.handle.run(RecentOutput { job: id.get(), most })).await
    }
}

/// # Progress and live output
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Follows a job of this task: its progress, the items that it emits, and at last its end with the result.
    ///
    /// It begins with the oldest item that is kept, so you may come before the job starts or after it has ended. All followers of this
    /// queue share its connection and its statements. `docs/guides/progress.md` has an example.
    ///
    /// An update is an error in the cases in which [`wait`](Self::wait) fails.
    pub fn follow<T: Attaches>(&self, job: impl Into<Recipient>) -> crate::blocking::Follow<T::Attachment> {
        crate::blocking::Follow(Follower::new(&self.handle, job.into(), Some(check_is_of::<T>)))
    }

    /// As [`follow`](Self::follow), for the job with this [once key](crate::Submit::once). Without such a job, the only update is
    /// [`Ended::Gone`](crate::Ended::Gone).
    pub fn follow_by_key<T: Attaches>(&self, key: impl Into<DedupKey>) -> crate::blocking::Follow<T::Attachment> {
        self.follow::<T>(Recipient::key::<T>(key))
    }

    /// As [`follow`](Self::follow), by an ID or a key, for a job of any kind. The result is its JSON.
    pub fn follow_raw(&self, job: impl Into<Recipient>) -> crate::blocking::Follow<Value> {
        crate::blocking::Follow(Follower::new(&self.handle, job.into(), None))
    }

    /// The newest `most` items of a job, oldest first. There is a [`Gap`](Update::Gap) wherever items are left out or missing, and no
    /// other sort of update.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn recent_output(&self, job: impl Into<Recipient>, most: u32) -> Result<Vec<Update<()>>, Error> {
        block_on(with_job(&self.handle, job.into(), Vec::new(), |id| {
            self.handle.run(RecentOutput { job: id.get(), most })
        }))
    }
}
