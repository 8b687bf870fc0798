//! A story as a list of steps, each with its time. Any part of a script is a script, too: a step that names a missing
//! worker or job does nothing. A step is written as a line of JSON.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::dice::Dice;

use super::backlogs::add_backlogs;
use super::lanes::{Rules, add_lanes};
use super::leases::trials;
use crate::job::task::Priority;
use crate::worker::ConnectionId;

/// The time of the last step. After that, nothing goes wrong.
pub(super) const CALM: u64 = 30_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Step {
    /// Milliseconds from the beginning.
    pub(super) at: u64,
    #[serde(flatten)]
    pub(super) action: Action,
}

/// All times are in milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Action {
    Start(Worker),
    Enqueue(Job),
    Limit {
        slow: bool,
        rules: Rules,
    },
    /// The story of this seed in `prompt.rs`, which has workers of its own.
    WithoutFaults(u64),
    /// From now on a search takes so many microseconds for each job since the last mark, until all
    /// jobs are done.
    OldSnapshot(u64),
    /// A task with a dedup key. It takes the time `after` to decide about the pending job.
    Merge {
        job: Job,
        key: u8,
        decision: Choice,
        after: u64,
    },
    LoseBefore {
        worker: u8,
        connection: Line,
    },
    LoseAfter {
        worker: u8,
        connection: Line,
    },
    LoseMeanwhile {
        worker: u8,
        connection: Line,
        executed_after: u64,
    },
    Refuse {
        worker: u8,
        connection: Line,
    },
    Slow {
        worker: u8,
        connection: Line,
        time: u64,
    },
    LoseNotification {
        worker: u8,
    },
    DelayNotification {
        worker: u8,
        time: u64,
    },
    Cut {
        worker: u8,
        connection: Line,
    },
    Mute {
        worker: u8,
        connection: Line,
    },
    Kill {
        worker: u8,
    },
    Freeze {
        worker: u8,
        time: u64,
    },
    Stop {
        worker: u8,
    },
    Abandon {
        worker: u8,
    },
    Unreachable {
        worker: u8,
        time: u64,
    },
    ServerDown {
        time: u64,
    },
    /// The server crashes after the time `lost`, and forgets its commits of that time. It is away for `time`.
    LoseCommits {
        lost: u64,
        time: u64,
    },
    ServerHangs {
        time: u64,
    },
    TableLocked {
        time: u64,
    },
    RowLocked {
        job: u8,
        time: u64,
    },
    Cancel {
        job: u8,
    },
    Requeue {
        job: u8,
    },
    PauseKind {
        slow: bool,
        time: u64,
    },
    /// The server can't return this job's row.
    Unreadable {
        job: u8,
        time: u64,
    },
    /// A worker's line needs the time `each` for every job.
    SlowLine {
        worker: u8,
        each: u64,
        time: u64,
    },
    /// A transaction locks this many new jobs.
    Crowd {
        jobs: u32,
        delay: u64,
        time: u64,
    },
    /// Many short jobs. Each nth has a deadline, and the one behind it a low priority.
    Backlog {
        jobs: u32,
        slow: bool,
        lanes: u32,
        nth: u32,
    },
    /// No worker reaches the server.
    NetworkDown {
        time: u64,
    },
    /// The network loses everything, but no connection ends.
    NetworkSilent {
        time: u64,
    },
    /// The server's clock is set.
    ClockAhead {
        time: u64,
    },
    ClockBack {
        time: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Worker {
    pub(super) worker: u8,
    pub(super) slots: usize,
    #[serde(default)]
    pub(super) fetch_ahead: usize,
    /// The connections for claims and settlements.
    pub(super) connections: usize,
    /// The cap of one kind. In odd workers that is "slow", which shares it with a former name.
    pub(super) cap: Option<usize>,
    /// The size of batches and how long they linger. They are for each kind without a cap.
    #[serde(default)]
    pub(super) batch: Option<(usize, u64)>,
    /// True if the kind "slow" has blocking handlers.
    pub(super) threads: bool,
    pub(super) timeout: Option<u64>,
    pub(super) shutdown_timeout: u64,
    pub(super) handler_grace: u64,
    /// How far its clock is ahead, and how much too fast it runs.
    pub(super) ahead: u64,
    pub(super) drift: i32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) job: u8,
    pub(super) slow: bool,
    pub(super) priority: u8,
    pub(super) delay: u64,
    /// How many runs follow this plan. Later runs complete at once.
    pub(super) runs: i32,
    pub(super) end: End,
    pub(super) waits: u64,
    pub(super) takes: u64,
    /// True if it obeys a cancellation.
    pub(super) obeys: bool,
    /// How long it takes to stop when it is aborted. `None` means that it never stops.
    pub(super) stops_in: Option<u64>,
    /// When it completes the job in its own transaction.
    pub(super) commits_at: Option<u64>,
    /// How long after its due time it may start.
    #[serde(default)]
    pub(super) start_within: Option<u64>,
    #[serde(default)]
    pub(super) lane: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum End {
    Completes,
    SaysThatItHasCompleted,
    Fails,
    FailsForGood,
    Panics,
    Pauses,
    CannotDecode,
    IsThrownAway,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Choice {
    Keep,
    Replace,
    With,
    Independent,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Line {
    Work,
    Watch,
    Second,
}

impl From<Line> for ConnectionId {
    fn from(line: Line) -> Self {
        match line {
            Line::Work => Self::Work,
            Line::Watch => Self::Watch,
            Line::Second => Self::Second,
        }
    }
}

impl Job {
    /// Some jobs have the former name of their kind.
    pub(super) fn kind(&self) -> &'static str {
        if self.slow && self.job.is_multiple_of(3) { "slower" } else { kind(self.slow) }
    }

    pub(super) fn priority(&self) -> Priority {
        Priority::from_code(self.priority.into()).unwrap_or_default()
    }

    pub(super) fn delay(&self) -> Duration {
        Duration::from_millis(self.delay)
    }
}

pub(super) fn kind(slow: bool) -> &'static str {
    if slow { "slow" } else { "fast" }
}

const JOBS: u64 = 40;
const WORKERS: u64 = 3;

/// Makes the script of a seed.
pub(super) fn script(seed: u64) -> Vec<Step> {
    let mut steps = plain_script(seed);
    let mut dice = Dice::scrambled(seed.rotate_left(24));
    if dice.one_in(2) {
        add_lanes(&mut dice, &mut steps);
    }
    let mut dice = Dice::scrambled(seed.rotate_left(8));
    if dice.one_in(2) {
        add_backlogs(&mut dice, &mut steps);
    }
    steps.push(Step { at: CALM, action: Action::WithoutFaults(seed) });
    steps.sort_by_key(|step| step.at);
    steps
}

/// The same without lanes and limits.
pub(super) fn plain_script(seed: u64) -> Vec<Step> {
    let mut dice = Dice::scrambled(seed);
    let mut steps = Vec::new();
    for worker in 0..WORKERS {
        // A late worker replaces one that was killed or has stopped.
        let at = if worker == 0 || !dice.one_in(4) { 0 } else { dice.roll(20_000) };
        steps.push(Step { at, action: Action::Start(new_worker(&mut dice, worker)) });
    }
    for job in 0..JOBS {
        let at = if dice.one_in(3) { 0 } else { dice.roll(15_000) };
        let job = new_job(&mut dice, job);
        let action = if dice.one_in(4) {
            let decision = dice.pick(&[Choice::Keep, Choice::Replace, Choice::With, Choice::With, Choice::Independent]);
            let after = dice.roll(3) * dice.roll(2_000);
            Action::Merge { job, key: dice.small(3), decision, after }
        } else {
            Action::Enqueue(job)
        };
        steps.push(Step { at, action });
    }
    let most = dice.pick(&[10, 30, 80]);
    let faults = dice.roll(most);
    for _ in 0..faults {
        steps.push(Step { at: dice.roll(22_000), action: trouble(&mut dice) });
    }
    set_deadlines(&mut Dice::scrambled(seed.rotate_left(32)), &mut steps);
    steps.extend(trials(&mut Dice::scrambled(!seed)));
    let mut dice = Dice::scrambled(seed.rotate_left(16));
    if dice.one_in(4) {
        steps.push(Step { at: dice.roll(3_000), action: Action::OldSnapshot(dice.pick(&[1, 10, 30])) });
    }
    steps.extend(lost_commits(&mut Dice::scrambled(seed.rotate_left(48))));
    steps.sort_by_key(|step| step.at);
    steps
}

/// Each crash has its own part of the story, because it could not go back to a moment that another crash has undone.
fn lost_commits(dice: &mut Dice) -> Vec<Step> {
    const PART: u64 = 7_000;
    let mut steps = Vec::new();
    for part in 0..3 {
        if dice.one_in(4) {
            let longest = dice.pick(&[50, 600, 3_000]);
            let action = Action::LoseCommits { lost: dice.roll(longest), time: dice.roll(3_000) };
            steps.push(Step { at: part * PART + dice.roll(4_000), action });
        }
    }
    steps
}

pub(super) fn new_worker(dice: &mut Dice, worker: u64) -> Worker {
    Worker {
        worker: u8::try_from(worker).unwrap(),
        slots: usize::try_from(1 + dice.roll(6)).unwrap(),
        fetch_ahead: 0,
        connections: usize::try_from(1 + dice.roll(2)).unwrap(),
        cap: dice.one_in(2).then(|| usize::try_from(1 + dice.roll(2)).unwrap()),
        batch: dice.one_in(3).then(|| (dice.pick(&[1, 2, 5, 30]), dice.pick(&[0, 0, 30, 2_000]))),
        threads: dice.one_in(2),
        timeout: dice.one_in(3).then(|| 500 + dice.roll(3_000)),
        shutdown_timeout: dice.roll(3_000),
        handler_grace: dice.roll(3_000),
        ahead: dice.roll(2) * dice.roll(100_000_000),
        drift: i32::try_from(dice.roll(40_000)).unwrap() - 20_000,
    }
}

fn new_job(dice: &mut Dice, job: u64) -> Job {
    let slow = dice.one_in(3);
    let takes = if slow { dice.roll(5_000) } else { 20 + dice.roll(200) };
    let ends = [
        End::Completes,
        End::Completes,
        End::SaysThatItHasCompleted,
        End::Fails,
        End::FailsForGood,
        End::Panics,
        End::Pauses,
        End::CannotDecode,
    ];
    let end = if dice.one_in(60) { End::IsThrownAway } else { dice.pick(&ends) };
    Job {
        job: u8::try_from(job).unwrap(),
        slow,
        priority: dice.small(3),
        delay: dice.roll(2) * dice.roll(3_000),
        runs: 1 + i32::from(dice.small(3)),
        end,
        waits: if dice.one_in(5) { dice.roll(4_000) } else { 0 },
        takes,
        obeys: dice.one_in(3),
        stops_in: (!dice.one_in(8)).then(|| dice.roll(1_500)),
        commits_at: dice.one_in(6).then(|| dice.roll(1 + takes)),
        start_within: None,
        lane: None,
    }
}

fn set_deadlines(dice: &mut Dice, steps: &mut [Step]) {
    for step in steps {
        if let Action::Enqueue(job) = &mut step.action {
            job.start_within = dice.one_in(4).then(|| dice.roll(3_000));
        }
    }
}

fn trouble(dice: &mut Dice) -> Action {
    let (worker, connection) = (dice.small(WORKERS), dice.pick(&[Line::Work, Line::Work, Line::Watch, Line::Second]));
    let job = dice.small(JOBS);
    match dice.roll(44) {
        0..=3 => Action::LoseBefore { worker, connection },
        4..=8 => Action::LoseAfter { worker, connection },
        9..=10 => Action::LoseMeanwhile { worker, connection, executed_after: dice.roll(9_900) },
        11..=13 => Action::Refuse { worker, connection },
        14..=16 => Action::Slow { worker, connection, time: dice.roll(9_900) },
        17..=18 => Action::LoseNotification { worker },
        19 => Action::DelayNotification { worker, time: dice.roll(5_000) },
        20..=21 => Action::Cut { worker, connection },
        22 => Action::Mute { worker, connection },
        23 => Action::Kill { worker },
        24..=25 => Action::Freeze { worker, time: dice.roll(9_000) },
        26 => Action::Stop { worker },
        27 => Action::Abandon { worker },
        28 => Action::Unreachable { worker, time: dice.roll(6_000) },
        29 => Action::ServerDown { time: dice.roll(6_000) },
        30 => Action::ServerHangs { time: dice.roll(6_000) },
        31 => Action::TableLocked { time: dice.roll(6_000) },
        32 => Action::RowLocked { job, time: dice.roll(6_000) },
        33..=35 => Action::Cancel { job },
        36..=38 => Action::Requeue { job },
        39..=40 => Action::Unreadable { job, time: dice.roll(20_000) },
        41 => Action::SlowLine { worker, each: dice.roll(5_000), time: dice.roll(10_000) },
        // This is rare, because each of these jobs needs a run.
        42 if dice.one_in(20) => {
            Action::Crowd { jobs: 600, delay: dice.roll(2) * dice.roll(2_000), time: dice.roll(9_000) }
        }
        _ => Action::PauseKind { slow: dice.one_in(2), time: dice.roll(5_000) },
    }
}
