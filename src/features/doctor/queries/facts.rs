//! The facts that `diagnose.sql` gathers about a queue and its server.

use std::time::SystemTime;

#[derive(Clone, Debug)]
pub(crate) struct Facts {
    pub(crate) at: SystemTime,
    pub(crate) version: i32,
    /// How many transactions have written since the oldest snapshot, transaction or slot.
    pub(crate) horizon: u64,
    /// The oldest transaction of another session in this database: its age in seconds, and its owner.
    pub(crate) transaction: Option<(f64, String)>,
    /// How many sessions this role may not see.
    pub(crate) hidden: u64,
    /// Replication slots that hold dead rows back, because no standby uses them or their standby is far behind.
    pub(crate) slots: Option<String>,
    /// Standbys without a slot that hold dead rows back.
    pub(crate) standbys: Option<String>,
    pub(crate) prepared: Option<(f64, String)>,
    pub(crate) live_rows: u64,
    pub(crate) dead_rows: u64,
    /// The size of `live` and of its indexes.
    pub(crate) bytes: u64,
    pub(crate) index_bytes: u64,
    /// `true` means that the server's autovacuum works.
    pub(crate) autovacuum: bool,
    /// Seconds between its rounds.
    pub(crate) naptime: u64,
    pub(crate) autovacuum_live: bool,
    /// The storage parameters of `live`, as `name=value`.
    pub(crate) options: Vec<String>,
    pub(crate) expired: u64,
    /// Workers that are no longer live, and still have leases.
    pub(crate) lost_workers: Vec<String>,
    pub(crate) unserved: Vec<String>,
    /// Kinds that are paused or have a limit of 0, and have jobs that are due.
    pub(crate) paused: Vec<String>,
    /// The oldest run whose worker is alive: its age in seconds, its job and its worker.
    pub(crate) run: Option<(f64, String)>,
    /// Workers that run only jobs that they claimed over a minute ago, although others have waited that long.
    pub(crate) full_workers: Vec<String>,
    /// Kinds with jobs that have failed 5 times or more and wait for their next try.
    pub(crate) failing: Vec<String>,
    /// Schedules that store no jobs, each with the reason.
    pub(crate) stopped_schedules: Vec<String>,
    /// Schedules that skip their occurrences, each with the job that is in the way.
    pub(crate) skipping_schedules: Vec<String>,
    /// Schedules whose definition needs a look, each with the reason.
    pub(crate) odd_schedules: Vec<String>,
    /// Schedules whose expression probably means something else, each with how it is read.
    pub(crate) misleading_schedules: Vec<String>,
    /// Lanes that have not started a job for 10 minutes although some are ready, each with the reason.
    pub(crate) waiting_lanes: Vec<String>,
    /// Ordered lanes that a dead job has stopped, each with that job.
    pub(crate) stopped_lanes: Vec<String>,
    pub(crate) commits: String,
    pub(crate) fsync: bool,
    /// The encoding of the database.
    pub(crate) encoding: String,
    /// The version of Citus, as in `13.2-1`.
    pub(crate) citus: Option<String>,
    /// The connections of the server, of this role and of this database, as far as each has a limit.
    pub(crate) connections: Vec<Taken>,
}

/// How many connections there are, and how many there may be.
#[derive(Clone, Debug)]
pub(crate) struct Taken {
    pub(crate) whose: &'static str,
    pub(crate) taken: u64,
    pub(crate) capacity: u64,
}

impl Facts {
    /// A storage parameter of `live` that is a number.
    pub(crate) fn option(&self, name: &str) -> Option<f64> {
        let value = |option: &String| option.strip_prefix(name)?.strip_prefix('=')?.parse().ok();
        self.options.iter().find_map(value)
    }
}
