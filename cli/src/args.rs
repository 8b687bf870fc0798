//! The arguments. Help, completions and the man page are made from them.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use axum::http::HeaderName;
use clap::{ArgGroup, Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use venturi::internal::parse_duration as duration;
use venturi::{Cursor, Missed, OnDuplicate, OutputCursor, PendingState, Priority, Rate};
use venturi_web::time_text::parse_instant as instant;

use crate::states::{Word, state_parser, status_parser};

const CODES: &str = "Exit codes: 0 done; 1 it failed wholly or in part, or there is no such job; 2 the arguments are \
                     wrong, or a change was not confirmed; 3 `doctor` has found an error; 4 to 7 see `jobs follow`. With \
                     --json, the output is one JSON document on standard output, but `status --watch` and `jobs follow` \
                     print one per line.";

/// The help of a command lists these options apart from its own.
const GLOBAL: &str = "Global options";

/// Shows, changes and diagnoses a venturi job queue on PostgreSQL.
#[derive(Debug, Parser)]
#[command(name = "venturi", version, after_help = CODES)]
pub(crate) struct Arguments {
    /// The server, as a URL or as key=value pairs. PGHOST, PGPASSWORD, ~/.pgpass and the like fill its gaps, as for psql.
    /// Repeat it to see several servers together.
    #[arg(long, env = "DATABASE_URL", hide_env_values = true, global = true, help_heading = GLOBAL)]
    pub(crate) database_url: Vec<String>,
    /// The schema of the queue's tables. Name several to see them together, such as north,south.
    #[arg(long, default_value = "venturi", global = true, help_heading = GLOBAL)]
    pub(crate) schema: Vec<String>,
    /// Encrypt the connection, or fail. `sslmode=require` in the URL does the same. The platform's authorities are
    /// trusted, unless sslrootcert names others. A Unix socket is never encrypted, as with libpq.
    #[arg(long, global = true, help_heading = GLOBAL)]
    pub(crate) tls: bool,
    /// Encrypt the connection, and trust only the authorities in this PEM file. libpq calls it sslrootcert.
    #[arg(long, value_name = "FILE", global = true, help_heading = GLOBAL)]
    pub(crate) ca_file: Option<PathBuf>,
    /// Encrypt the connection, but accept any certificate. This does not stop an attacker who poses as the server.
    #[arg(long, global = true, help_heading = GLOBAL, conflicts_with = "ca_file")]
    pub(crate) tls_no_verify: bool,
    /// The URL leads to a pooler in transaction mode. PgBouncer is noticed without this.
    #[arg(long, global = true, help_heading = GLOBAL)]
    pub(crate) pooled: bool,
    /// Print JSON. `completions`, `man`, `migrate --sql` and `ui` reject this flag.
    #[arg(long, global = true, help_heading = GLOBAL)]
    pub(crate) json: bool,
    /// Print times in UTC on a terminal, instead of "3m ago". Pipes and JSON always get exact times.
    #[arg(long, global = true, help_heading = GLOBAL)]
    pub(crate) exact_times: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Runs the migrations, which create or update the tables.
    Migrate {
        /// Show what would be applied, and change nothing.
        #[arg(long, conflicts_with = "sql")]
        dry_run: bool,
        /// Print the SQL as one transaction, to run it by hand. This connects to nothing.
        #[arg(long)]
        sql: bool,
        /// The version that the schema has now, as --dry-run shows. 0 means that there are no tables.
        #[arg(long, value_name = "VERSION", default_value_t = 0, requires = "sql")]
        from: i32,
        /// Leave out BEGIN and COMMIT, for a migration tool that begins the transaction itself.
        #[arg(long, requires = "sql")]
        no_transaction: bool,
    },
    /// Gives a role of the database the privileges that a program needs.
    Grant(Grant),
    /// Stores a job and prints its ID, or with --lines one for each line.
    Enqueue(Enqueue),
    /// Counts the jobs of each kind.
    Status {
        /// Repeat it until it is interrupted.
        #[arg(long)]
        watch: bool,
        /// The time between two tables.
        #[arg(long, default_value = "2s", value_parser = pause)]
        interval: Duration,
    },
    /// Groups the retrying and the dead jobs by their errors.
    Failures,
    /// Shows the run times and the waits of each kind.
    Times(Times),
    /// Finds, shows, follows, signals, retries and changes jobs.
    #[command(subcommand)]
    Jobs(Jobs),
    /// Lists and requeues dead jobs.
    #[command(subcommand)]
    Dead(Dead),
    /// Pauses and resumes kinds.
    #[command(subcommand)]
    Kinds(Kinds),
    /// Lists, sets and resets the limits of kinds and lanes.
    #[command(subcommand)]
    Limits(Limits),
    /// Lists the largest lanes, resumes a stopped one, or erases all jobs of one.
    #[command(subcommand)]
    Lanes(Lanes),
    /// Lists the kinds and lanes that handlers hold back, as after a 429, and resumes one.
    #[command(subcommand)]
    Cooldowns(Cooldowns),
    /// Lists, stores, pauses, resumes, runs and removes schedules.
    #[command(subcommand)]
    Schedules(Schedules),
    /// Puts back jobs whose leases have expired.
    ///
    /// Workers do this by themselves. After an outage, the leases of live workers have expired,
    /// too, so the command first gives workers 40 seconds to renew them.
    Recover {
        /// Wait this long instead, such as 0s if you know that the workers are gone.
        #[arg(long, value_name = "TIME", value_parser = duration)]
        grace: Option<Duration>,
    },
    /// Deletes finished jobs that are at least this old, of all kinds or of one.
    Cleanup(Ages),
    /// Lists the workers that hold claims, with the time that their leases have left.
    Workers {
        /// Lists all workers that run instead, with their versions, slots, kinds and limits. It names kinds that have jobs and
        /// no worker.
        #[arg(long)]
        live: bool,
        /// Lists the kinds that have jobs and no live worker instead.
        #[arg(long, conflicts_with = "live")]
        missing: bool,
        /// Ends the leases of this worker instead, so that others recover its jobs now. It must no longer be live.
        ///
        /// Make sure that its process is gone, or its handlers may go on beside the next runs.
        #[arg(long, value_name = "WORKER", conflicts_with_all = ["live", "missing"], allow_hyphen_values = true)]
        end_leases: Option<String>,
    },
    /// Finds what is wrong with the queue and its server.
    Doctor {
        /// Where workers listen, if they do not use the pooler for that.
        #[arg(long, value_name = "URL")]
        listen_on: Option<String>,
    },
    /// Serves a dashboard for browsers, and prints the secret address that leads in.
    Ui(Ui),
    /// Prints completions for a shell.
    Completions { shell: Shell },
    /// Prints the man page.
    Man,
}

impl Command {
    /// `true` if it is about one job, its children, one worker, one lane or one schedule. Each is in one schema only.
    pub(crate) fn is_about_one(&self) -> bool {
        match self {
            Self::Enqueue(_)
            | Self::Workers { end_leases: Some(_), .. }
            | Self::Jobs(
                Jobs::Show { .. }
                | Jobs::Follow(_)
                | Jobs::Signal { .. }
                | Jobs::SignalKey { .. }
                | Jobs::SetAside { .. }
                | Jobs::Postpone { .. },
            ) => true,
            Self::Jobs(
                Jobs::Cancel(target)
                | Jobs::Retry(target)
                | Jobs::Run(target)
                | Jobs::Requeue { target, .. }
                | Jobs::Replay(target)
                | Jobs::Priority { target, .. }
                | Jobs::Delete(target),
            ) => target.id.is_some() || target.which.parent.is_some(),
            Self::Jobs(Jobs::Search(searched)) => searched.after.is_some(),
            Self::Jobs(Jobs::List { which, .. }) => which.parent.is_some(),
            Self::Dead(Dead::List { which, .. } | Dead::Requeue { which, .. }) => which.parent.is_some(),
            Self::Lanes(command) => !matches!(command, Lanes::List),
            Self::Cooldowns(command) => !matches!(command, Cooldowns::List),
            Self::Schedules(command) => !matches!(command, Schedules::List),
            _ => false,
        }
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Run it as the role that migrates. It takes no privilege away, and is safe to repeat.")]
pub(crate) struct Grant {
    /// What the program does. Name several for one that does more, such as `producer worker`.
    #[arg(required = true, value_parser = ["producer", "worker", "reader", "operator", "caller"])]
    pub(crate) roles: Vec<String>,
    /// The role of the database that gets the privileges. It has to exist.
    #[arg(long, value_name = "NAME")]
    pub(crate) to: String,
    /// For a caller: the schema with the functions that it may call.
    #[arg(long, value_name = "SCHEMA")]
    pub(crate) wrappers: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Enqueue {
    /// The kind of the job. It is the `KIND` of its task.
    pub(crate) kind: String,
    /// The payload as JSON. `@FILE` reads a file, and `-` reads standard input.
    #[arg(default_value = "null", allow_negative_numbers = true)]
    pub(crate) payload: String,
    /// Store a job for each line of this file, with the line as its payload. `-` reads standard
    /// input. A file with a bad line stores nothing, and a pipe stores the lines before it.
    #[arg(long, value_name = "FILE|-", conflicts_with_all = ["payload", "key", "once", "debounce", "coalesce"])]
    pub(crate) lines: Option<PathBuf>,
    #[arg(long, value_enum, default_value = "normal")]
    pub(crate) priority: Urgency,
    /// Make the job due after this time, such as 90s or 2h. The limit is 36500 days.
    #[arg(long, value_parser = duration, conflicts_with = "due_at")]
    pub(crate) delay: Option<Duration>,
    /// Make the job due at this time, such as 2030-01-31T14:00:00+02:00. Without an offset it is in UTC. A time in the
    /// past means now.
    #[arg(long, value_name = "INSTANT", value_parser = instant)]
    pub(crate) due_at: Option<SystemTime>,
    /// The lane of the job: the customer, account or API key that it belongs to.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) lane: Option<String>,
    /// The dedup key. It decides if a pending job of this kind stands for this one, too.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) key: Option<String>,
    /// How to treat a pending job with this key. The task's own `merge` is not called.
    /// `independent` also admits a job without a key, if its kind's tasks have one.
    #[arg(long, value_enum, default_value = "auto", requires_ifs = [("replace", "key"), ("keep", "key")])]
    pub(crate) on_duplicate: Duplicate,
    /// Store nothing if a job with the same payload and lane is pending, as for a task with `coalesce`.
    #[arg(long, conflicts_with = "key")]
    pub(crate) coalesce: bool,
    /// Make the job due when no call with its --key has come for this time, such as 2s.
    #[arg(long, value_name = "TIME", value_parser = duration, requires_all = ["key", "at_most"], conflicts_with_all = ["delay", "due_at"])]
    pub(crate) debounce: Option<Duration>,
    /// How long --debounce may postpone the job after the first call, such as 1m.
    #[arg(long, value_name = "TIME", value_parser = duration, requires = "debounce")]
    pub(crate) at_most: Option<Duration>,
    /// Cancel the job if it has not started this long after it is due, such as 10m.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub(crate) start_within: Option<Duration>,
    /// Store only one job for repeated calls with this key. The others return the first job. It needs --for or --until-ended.
    #[arg(long, value_name = "KEY", requires = "memory", allow_hyphen_values = true)]
    pub(crate) once: Option<String>,
    /// How long the first call with the key of --once is remembered, such as 1d. Its job may have ended by then.
    #[arg(long = "for", value_name = "TIME", value_parser = duration, requires = "once", group = "memory")]
    pub(crate) once_for: Option<Duration>,
    /// Remember the first call with the key of --once until its job has ended. So the job is unique.
    #[arg(long, requires = "once", group = "memory")]
    pub(crate) until_ended: bool,
    /// The context of the job's trace, such as a W3C traceparent. The limit is 512 bytes.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    pub(crate) trace: Option<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Urgency {
    High,
    Normal,
    Low,
}

impl From<Urgency> for Priority {
    fn from(urgency: Urgency) -> Self {
        match urgency {
            Urgency::High => Self::High,
            Urgency::Normal => Self::Normal,
            Urgency::Low => Self::Low,
        }
    }
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Duplicate {
    /// Replace it if the kind's workers replace tasks. If they combine them, store a second job.
    Auto,
    /// Replace its payload and priority, and forget its carry and failures. The earlier due time
    /// wins, unless there is --due-at.
    Replace,
    /// Keep it, and store nothing.
    Keep,
    /// Keep it, and store this job beside it.
    Independent,
}

impl From<Duplicate> for OnDuplicate {
    fn from(duplicate: Duplicate) -> Self {
        match duplicate {
            Duplicate::Auto => Self::Auto,
            Duplicate::Replace => Self::Replace,
            Duplicate::Keep => Self::Keep,
            Duplicate::Independent => Self::Independent,
        }
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Jobs {
    /// Lists jobs, newest first.
    List {
        #[command(flatten)]
        which: Which,
        /// The largest number of jobs to list, 1 to 1000.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
        limit: u32,
    },
    /// Finds jobs by an ID, a key, a lane, a trace ID or a value in the payload.
    Search(Searched),
    /// Shows one job, its timeline and its latest output.
    Show { id: i64 },
    /// Prints the output and the progress of a job until it ends.
    ///
    /// The job's items go to standard output. Progress, runs, steps, gaps and the end go to standard error.
    ///
    /// Exit codes: 0 completed; 4 dead; 5 cancelled; 6 the time of --timeout is over; 7 the job was deleted, so its end is
    /// unknown; 1 there is no such job, or following has failed.
    Follow(Following),
    /// Gives a failed job another try now, or with --all every job that fits.
    ///
    /// It ends the backoff of a retrying job, or brings back a dead or cancelled job with its dead children. It never restarts a
    /// completed job, and never ends a sleep. Without --status, --all takes the retrying and the dead jobs.
    Retry(Target),
    /// Cancels a job, or with --all every job that fits.
    Cancel(Target),
    /// Sends a signal to a job, whose handler waits for it with `next_signal` or `signal`.
    Signal {
        /// The job ID.
        id: i64,
        /// The name that the handler uses.
        name: String,
        /// The value for the handler, as JSON. Text needs quotes: '"yes"'.
        #[arg(default_value = "null", allow_negative_numbers = true)]
        value: String,
        #[command(flatten)]
        series: Series,
    },
    /// Sends a signal to the job that was enqueued with a once key.
    SignalKey {
        /// The kind of the job.
        kind: String,
        /// Its once key, as in `enqueue --once`.
        #[arg(allow_negative_numbers = true)]
        key: String,
        /// The name that the handler uses.
        name: String,
        /// The value for the handler, as JSON. Text needs quotes: '"yes"'.
        #[arg(default_value = "null", allow_negative_numbers = true)]
        value: String,
        #[command(flatten)]
        series: Series,
    },
    /// Takes one unread signal out of its series, for example a value that the job can't decode. `jobs show` has the numbers.
    SetAside {
        /// The job ID.
        id: i64,
        /// The name of the signal.
        name: String,
        /// Its number among the signals of that name.
        number: u32,
    },
    /// Runs a job now that waits for its due time or its next try, or with --all every job that fits.
    ///
    /// For one job, this also ends a sleep, after a question or with --yes. --all skips workflows
    /// that sleep, or wait for a signal or children. Add --status retrying to skip scheduled jobs.
    Run(Target),
    /// Gives a pending job another priority, or with --all every one that fits. An ordered lane keeps its order.
    Priority {
        #[command(flatten)]
        target: Target,
        /// The new priority.
        #[arg(long, value_enum, value_name = "PRIORITY")]
        to: Urgency,
    },
    /// Makes a job that has not begun due later. In an ordered lane, the jobs behind it wait.
    Postpone {
        /// The job ID.
        id: i64,
        /// Make the job due after this time from now, such as 90s or 2h. A later due time stays.
        #[arg(long, value_parser = duration)]
        delay: Duration,
    },
    /// Runs a finished job again, or with --all every job that fits. Without --status these are the dead ones.
    ///
    /// A completed job starts over and repeats all its effects, so that needs a confirmation or
    /// --yes. For a failed job, prefer `retry`.
    Requeue {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        repair: Repair,
    },
    /// Runs the handler of a waiting workflow again, or with --all of every one that fits. No sleep or timeout ends.
    ///
    /// Use it after a deployment that has removed a wait, or renamed a signal.
    Replay(Target),
    /// Deletes a finished job, or with --all every job that fits. --all needs a --status, such as dead.
    Delete(Target),
}

#[derive(Debug, Args)]
pub(crate) struct Following {
    /// The job ID.
    pub(crate) id: i64,
    /// Print no line break between items, as for the tokens of a language model. It does not change JSON.
    #[arg(long)]
    pub(crate) join: bool,
    /// Begin after the item with this cursor, such as 2-17. --json prints the cursors.
    #[arg(long, value_name = "CURSOR", value_parser = OutputCursor::from_str)]
    pub(crate) after: Option<OutputCursor>,
    /// Stop after this time, such as 10m. The job continues. 0s prints the output so far.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub(crate) timeout: Option<Duration>,
}

#[derive(Debug, Args)]
pub(crate) struct Series {
    /// Add it to a series, of which the job gets each signal once. That is the default while the job waits with
    /// `next_signal`. Otherwise only the first signal of a name counts, and a further one fails.
    #[arg(long)]
    pub(crate) push: bool,
    /// Your own ID of a pushed signal. A second one with the same ID is not stored.
    #[arg(long, requires = "push", allow_hyphen_values = true, value_name = "ID")]
    pub(crate) signal_id: Option<String>,
}

/// The options for one dead or cancelled workflow.
#[derive(Debug, Args)]
pub(crate) struct Repair {
    /// Requeue the dead children that the job has waited for, too.
    #[arg(long, conflicts_with = "all")]
    pub(crate) with_children: bool,
    /// Forget this step or wait and all later ones. Their effects happen again.
    #[arg(long, conflicts_with = "all", allow_hyphen_values = true, value_name = "NAME")]
    pub(crate) from_step: Option<String>,
    /// Give the job the signals again that the forgotten waits had read. Without this, it waits for new ones.
    #[arg(long, requires = "from_step")]
    pub(crate) keep_signals: bool,
    /// Change nothing, and say what would happen.
    #[arg(long, conflicts_with = "all")]
    pub(crate) dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Searched {
    /// The words to find in a row, such as: order 7. Case and punctuation don't count.
    #[arg(required = true, allow_negative_numbers = true)]
    pub(crate) text: Vec<String>,
    /// The largest number of jobs to list, 1 to 1000. All that have exactly this ID or key are listed.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub(crate) limit: u32,
    /// Stop after so many pages. Each searches 10,000 jobs, or 2 MB of payloads.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) pages: u32,
    /// Continue an earlier search, which has printed this cursor.
    #[arg(long, value_name = "CURSOR", value_parser = Cursor::from_str)]
    pub(crate) after: Option<Cursor>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Dead {
    /// Lists dead jobs, newest first.
    List {
        #[command(flatten)]
        which: WhichDead,
        /// The largest number of jobs to list, 1 to 1000.
        #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
        limit: u32,
    },
    /// Runs all dead jobs again, or those of one kind or parent.
    Requeue {
        #[command(flatten)]
        which: WhichDead,
        #[command(flatten)]
        consent: Consent,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum Kinds {
    /// Stops workers from claiming jobs of a kind.
    Pause {
        kind: String,
        #[command(flatten)]
        consent: Consent,
    },
    /// Lets workers claim jobs of a kind again.
    Resume { kind: String },
}

#[derive(Debug, Subcommand)]
pub(crate) enum Limits {
    /// Lists all limits that count, by kind and lane.
    List,
    /// Changes the limits of a kind, or of one of its lanes. It keeps what you don't give.
    Set(NewLimits),
    /// Removes limits that were set. Those in the code of the workers count again.
    Reset {
        kind: String,
        /// Remove those of this lane.
        #[arg(long, allow_hyphen_values = true)]
        lane: Option<String>,
    },
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true).args([
    "replace", "per_lane", "in_all", "rate_per_lane", "rate_in_all", "ordered", "on_dead",
]))]
pub(crate) struct NewLimits {
    pub(crate) kind: String,
    /// Change the limits of this lane only.
    #[arg(long, allow_hyphen_values = true, conflicts_with_all = ["in_all", "rate_in_all", "ordered", "on_dead"])]
    pub(crate) lane: Option<String>,
    /// Remove the earlier overrides that you don't give again. The limits in the code stay.
    #[arg(long)]
    pub(crate) replace: bool,
    /// The most jobs of each lane that run at the same time. 0 stops them.
    #[arg(long, value_name = "JOBS")]
    pub(crate) per_lane: Option<u32>,
    /// The most jobs of the kind that run at the same time. 0 stops them.
    #[arg(long, value_name = "JOBS")]
    pub(crate) in_all: Option<u32>,
    /// The most jobs of each lane that start in a period, such as 100/1m. With "100/1m burst 10", 10 may start at once.
    #[arg(long, value_name = "JOBS/PERIOD")]
    pub(crate) rate_per_lane: Option<Rate>,
    /// The most jobs of the kind that start in a period, such as 1000/1h.
    #[arg(long, value_name = "JOBS/PERIOD")]
    pub(crate) rate_in_all: Option<Rate>,
    /// Run the jobs of each lane one at a time, in the order in which they were enqueued. `--ordered=false` ends that.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    pub(crate) ordered: Option<bool>,
    /// Decides about an ordered lane when one of its jobs is dead.
    #[arg(long, value_enum)]
    pub(crate) on_dead: Option<AfterDeath>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum AfterDeath {
    /// The next job starts.
    GoOn,
    /// The lane stops until an operator decides. That is the default of an ordered lane.
    Stop,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Lanes {
    /// Lists the 100 lanes with the most ready or retrying jobs.
    List,
    /// Resumes a lane that a dead job has stopped. The dead job stays dead.
    Resume {
        kind: String,
        #[arg(allow_negative_numbers = true)]
        lane: String,
    },
    /// Erases a customer: cancels and deletes the jobs of a lane, with all that belongs to them. It exits with 1 if something is left.
    Erase(ErasedLane),
}

#[derive(Debug, Args)]
pub(crate) struct ErasedLane {
    #[arg(allow_negative_numbers = true)]
    pub(crate) lane: String,
    /// Only the lane of this kind. Repeat it for several. Without it, the lane is erased in all kinds.
    #[arg(long)]
    pub(crate) kind: Vec<String>,
    /// Change nothing, and say what would be erased.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// How long to wait for running jobs. The default is 2m.
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub(crate) wait: Option<Duration>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Args)]
pub(crate) struct Times {
    /// Show each minute or half hour of this kind, and where workers have started.
    #[arg(long)]
    pub(crate) kind: Option<String>,
    /// Show the last day instead of the last hour.
    #[arg(long)]
    pub(crate) day: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Cooldowns {
    /// Lists the kinds and lanes that cool down now.
    List,
    /// Ends the cooldown of a kind, or of one of its lanes.
    Lift {
        /// For a shared lane, any kind will do.
        kind: String,
        #[arg(long, allow_hyphen_values = true)]
        lane: Option<String>,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum Schedules {
    /// Lists all schedules, by name.
    List,
    /// Stores a schedule, or changes the one with this name. It keeps what you don't give.
    Set(NewSchedule),
    /// Stops a schedule until it is resumed.
    Pause { name: String },
    /// Resumes a schedule from now.
    Resume { name: String },
    /// Stores a job of a schedule now, even if the schedule is paused.
    Run { name: String },
    /// Deletes a schedule. Its jobs stay.
    Remove { name: String },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Overlapping {
    /// It has a job, so two may run at the same time.
    Allow,
    /// It has no job.
    Skip,
}

#[derive(Debug, Args)]
pub(crate) struct NewSchedule {
    pub(crate) name: String,
    /// The kind of its jobs. It is the `KIND` of their task. A new schedule needs it.
    pub(crate) kind: Option<String>,
    /// The times, such as "0 7 * * mon-fri": minute, hour, day, month and weekday. A new schedule needs this or --every.
    #[arg(long, value_name = "EXPRESSION", conflicts_with = "every")]
    pub(crate) cron: Option<String>,
    /// The time between two jobs, such as 15m.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub(crate) every: Option<Duration>,
    /// The time zone of the expression, such as Europe/Berlin. New schedules have UTC.
    #[arg(long)]
    pub(crate) zone: Option<String>,
    /// Decides about times at which no worker ran. One job for all (once, as in new schedules), one for each of the last 4
    /// (each 4), or none (skip).
    #[arg(long, value_parser = Missed::from_str)]
    pub(crate) missed: Option<Missed>,
    /// Decides about a time that comes before the last job has ended. It has a job in new schedules.
    #[arg(long, value_enum)]
    pub(crate) overlap: Option<Overlapping>,
    /// The payload as JSON. `@FILE` reads a file, and `-` reads standard input. New schedules have null.
    #[arg(long, value_name = "JSON|@FILE|-", allow_hyphen_values = true)]
    pub(crate) payload: Option<String>,
    #[arg(long, value_enum)]
    pub(crate) priority: Option<Urgency>,
    /// The lane of its jobs.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) lane: Option<String>,
    /// The dedup key. A pending job with this key and payload stands for the new one.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) key: Option<String>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Args)]
pub(crate) struct Ui {
    /// Where to listen. Other machines can reach 0.0.0.0:7878.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:7878")]
    pub(crate) listen: SocketAddr,
    /// Ask for the password in this file, with any user name. The variable VENTURI_UI_PASSWORD does
    /// the same. The log names the user for each change.
    #[arg(long, value_name = "FILE")]
    pub(crate) password_file: Option<PathBuf>,
    /// Trust a proxy that has checked the user, and names it in this header. Nothing else may reach the address.
    #[arg(long, value_name = "NAME", conflicts_with = "password_file")]
    pub(crate) user_header: Option<HeaderName>,
    /// Let in anyone who can reach the address, without a secret or a password.
    #[arg(long, conflicts_with_all = ["password_file", "user_header"])]
    pub(crate) allow_anyone: bool,
    /// Let those who get in look, but change nothing.
    #[arg(long)]
    pub(crate) read_only: bool,
    /// Also serve this host name, such as jobs.example.org. Can be repeated. Addresses and localhost need no permission.
    #[arg(long, value_name = "NAME", env = "VENTURI_UI_ALLOW_HOST", value_delimiter = ',')]
    pub(crate) allow_host: Vec<String>,
    /// Neither show nor search payloads, carries, attachments, output, results of steps and values of signals.
    #[arg(long)]
    pub(crate) hide_payloads: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Ages {
    /// Only jobs of this kind.
    #[arg(long)]
    pub(crate) kind: Option<String>,
    #[arg(long, value_name = "AGE", value_parser = duration)]
    pub(crate) completed_older_than: Option<Duration>,
    #[arg(long, value_name = "AGE", value_parser = duration)]
    pub(crate) cancelled_older_than: Option<Duration>,
    #[arg(long, value_name = "AGE", value_parser = duration)]
    pub(crate) dead_older_than: Option<Duration>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Default, Args)]
pub(crate) struct Which {
    /// Only jobs of this kind.
    #[arg(long)]
    pub(crate) kind: Option<String>,
    /// Only jobs with this status. Repeat it to get the jobs of each.
    ///
    /// `pending` means ready, scheduled, retrying, waiting or sleeping, and `finished` means
    /// completed, dead or cancelled. `failed` is another word for dead, `claimed` for running, and
    /// `delayed` for scheduled.
    #[arg(long, value_parser = status_parser())]
    pub(crate) status: Vec<Word>,
    /// Only pending jobs in this state. Can be repeated. It narrows what --status chooses.
    #[arg(long, value_parser = state_parser())]
    pub(crate) state: Vec<PendingState>,
    /// Only jobs with this dedup key or once key.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) key: Option<String>,
    /// Only jobs of this lane.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) lane: Option<String>,
    /// Only jobs whose note or last error contains this text.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    pub(crate) note: Option<String>,
    /// Only retrying and dead jobs with this error, whole or as `venturi failures` has cut it.
    /// A shortened text that fits several errors is refused.
    #[arg(long, allow_hyphen_values = true)]
    pub(crate) error: Option<String>,
    /// Only the children of this job.
    #[arg(long, value_name = "ID")]
    pub(crate) parent: Option<i64>,
}

#[derive(Debug, Args)]
pub(crate) struct WhichDead {
    /// Only jobs of this kind.
    #[arg(long)]
    pub(crate) kind: Option<String>,
    /// Only the children of this job.
    #[arg(long, value_name = "ID")]
    pub(crate) parent: Option<i64>,
}

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// The job's ID. Without it, add --all.
    #[arg(required_unless_present = "all", conflicts_with_all = ["kind", "status", "state", "key", "lane", "note", "error", "parent"])]
    pub(crate) id: Option<i64>,
    /// Every job that fits.
    #[arg(long, conflicts_with = "id")]
    pub(crate) all: bool,
    #[command(flatten)]
    pub(crate) which: Which,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Args)]
pub(crate) struct Consent {
    /// Do not ask. Without a terminal, it is needed to change many jobs, to end a sleep, and to
    /// start a completed job over.
    #[arg(long)]
    pub(crate) yes: bool,
}

/// Refuses intervals that would keep the server busy.
fn pause(text: &str) -> Result<Duration, String> {
    let pause = duration(text)?;
    if pause < Duration::from_millis(100) { Err("at least 100ms".to_owned()) } else { Ok(pause) }
}
