//! Stores a job for each line of JSON Lines, in bounded memory.
//!
//! A regular file is one transaction. A pipe may have no end, so each of its batches is one.

use std::fs::{self, File};
use std::io::{self, BufRead, Read};
use std::mem::take;
use std::path::Path;

use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use serde_json::value::RawValue;
use venturi::blocking::Queue;
use venturi::internal::{ImportTransaction, begin_import};
use venturi::{Enqueued, ErrorKind, JobId, RawJob};

use crate::answer::{Answer, answer};
use crate::args::Enqueue;
use crate::enqueue::{AROUND, MOST, job};
use crate::failure::{Failure, remark};
use crate::input::{self, Text};
use crate::interruption::Interruption;

/// A batch is stored when it has so many jobs or bytes, or when no further line has arrived whole.
const BATCH_JOBS: usize = 10_000;
const BATCH_BYTES: usize = 4_000_000;

const NO_LINE: &str = "no line is stored";
const ALL_OR_NONE: &str = "either all lines are stored or none, so look at the jobs before you repeat the command";
const SPLIT_ARRAY: &str = "for a job from each element, use `jq -c '.[]' FILE | venturi enqueue KIND --lines -`";

#[derive(Default)]
struct Import {
    /// While it is there, the jobs that count as stored are not committed.
    transaction: Option<ImportTransaction>,
    batch: Vec<RawJob>,
    /// The number of each line of the batch.
    lines: Vec<u64>,
    bytes: usize,
    stored: u64,
    first: Option<JobId>,
    /// The last stored job, and its line.
    last: Option<(JobId, u64)>,
    /// The last line that may be stored, although the server has not said so.
    in_doubt: Option<u64>,
    /// Whether the first payload begins as an array. `None` means that none was read yet.
    begins_with_array: Option<bool>,
}

pub(crate) fn enqueue(queue: &Queue, it: &Enqueue, file: &Path, as_json: bool) -> Result<Answer, Failure> {
    // A wrong option is not the fault of the first line.
    job(it, "null").map(drop)?;
    let unread = |error| Failure::Usage(format!("the lines cannot be read: {}: {error}", file.display()));
    let mut text = input::open(file).map_err(unread)?;
    // It goes to standard error, and only if that is a terminal.
    let bar = ProgressBar::no_length().with_style(style());
    let transaction = is_regular_file(file).then(|| begin_import(queue)).transpose()?;
    let mut import = Import { transaction, ..Import::default() };
    let interruption = Interruption::watch(import.summary(), &bar)?;
    let store = |import: &mut Import| {
        interruption.unless_interrupted(|done| {
            let stored = import.store(queue);
            *done = import.summary();
            bar.set_position(import.stored);
            stored
        })
    };
    let result = import
        .run(it, &mut text, store)
        .map_err(|failure| import.explain(&failure))
        .and_then(|()| interruption.unless_interrupted(|done| import.commit(done)));
    bar.finish_and_clear();
    result?;
    // A file that is an array on one line looks just like a line whose payload is an array.
    if import.stored == 1 && import.begins_with_array == Some(true) {
        remark(&format!("warning: the only line is a JSON array, and is now the payload of one job; {SPLIT_ARRAY}"));
    }
    let (first, last) = (import.first.map(JobId::get), import.last.map(|(id, _)| id.get()));
    answer(as_json, || json!({ "jobs": import.stored, "first_id": first, "last_id": last }), || import.jobs())
}

/// `-` is such a file after the shell's `<`.
fn is_regular_file(name: &Path) -> bool {
    let metadata =
        if name == Path::new("-") { standard_input().and_then(|it| it.metadata()) } else { fs::metadata(name) };
    metadata.is_ok_and(|it| it.is_file())
}

#[cfg(unix)]
fn standard_input() -> io::Result<File> {
    std::os::fd::AsFd::as_fd(&io::stdin()).try_clone_to_owned().map(File::from)
}

#[cfg(windows)]
fn standard_input() -> io::Result<File> {
    std::os::windows::io::AsHandle::as_handle(&io::stdin()).try_clone_to_owned().map(File::from)
}

impl Import {
    fn run(
        &mut self,
        it: &Enqueue,
        text: &mut Text,
        store: impl Fn(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        for number in 1.. {
            match self.read(it, text, number) {
                Ok(false) => break,
                Ok(true) => {}
                Err(failure) => {
                    store(self)?;
                    // The parser has seen only this line.
                    let what = failure.to_string().replace(" at line 1 column ", " at column ");
                    return Err(Failure::Usage(format!("line {number}: {what}")));
                }
            }
            if self.batch.len() >= BATCH_JOBS || self.bytes >= BATCH_BYTES || !text.buffer().contains(&b'\n') {
                store(self)?;
            }
        }
        store(self)
    }

    /// Adds the next line to the batch, unless it is blank. Returns false at the end.
    fn read(&mut self, it: &Enqueue, text: &mut Text, number: u64) -> Result<bool, Failure> {
        let Some(line) = next_line(text)? else { return Ok(false) };
        let payload = line.trim();
        if !payload.is_empty() {
            if self.begins_with_array.is_none() {
                check_first(payload)?;
                self.begins_with_array = Some(payload.starts_with('['));
            }
            self.batch.push(job(it, payload)?);
            self.lines.push(number);
            self.bytes += payload.len();
        }
        Ok(true)
    }

    fn store(&mut self, queue: &Queue) -> Result<(), Failure> {
        self.bytes = 0;
        let (jobs, lines) = (take(&mut self.batch), take(&mut self.lines));
        self.store_part(queue, &jobs, &lines)
    }

    /// Ends the transaction of a regular file, and updates the report of what is `done`.
    fn commit(&mut self, done: &mut String) -> Result<(), Failure> {
        let Some(transaction) = self.transaction.take() else { return Ok(()) };
        let committed = transaction.commit();
        *done = match &committed {
            Ok(()) => self.summary(),
            Err(error) if error.kind() == ErrorKind::Unknown => ALL_OR_NONE.to_owned(),
            Err(_) => NO_LINE.to_owned(),
        };
        committed.map_err(|error| Failure::Failed(format!("{error:?}; {done}")))
    }

    /// If the server refuses a batch, its halves are tried, down to the line that is at fault.
    fn store_part(&mut self, queue: &Queue, jobs: &[RawJob], lines: &[u64]) -> Result<(), Failure> {
        let result = match &mut self.transaction {
            Some(transaction) => transaction.add(jobs.to_vec()),
            None => queue.enqueue_raw_many(jobs.iter().cloned()),
        };
        let error = match result {
            Ok(stored) => {
                self.count(&stored, lines);
                return Ok(());
            }
            Err(error) => error,
        };
        let (stored, in_doubt) = error.partial().map_or((&[][..], 0), |it| (&*it.enqueued, it.in_doubt));
        self.count(stored, lines);
        let jobs = jobs.get(stored.len()..).unwrap_or_default();
        let lines = lines.get(stored.len()..).unwrap_or_default();
        self.in_doubt = lines.iter().take(in_doubt).next_back().copied();
        // The outer message counts the jobs of this batch alone.
        let cause = std::error::Error::source(&error).and_then(|it| it.downcast_ref()).unwrap_or(&error);
        match lines {
            [line] if cause.kind() == ErrorKind::Database => Err(Failure::Failed(format!("line {line}: {cause:?}"))),
            [_, _, ..] if cause.kind() == ErrorKind::Database => {
                let half = lines.len().div_ceil(2);
                jobs.chunks(half)
                    .zip(lines.chunks(half))
                    .try_for_each(|(jobs, lines)| self.store_part(queue, jobs, lines))
            }
            _ => Err(Failure::Failed(format!("{cause:?}"))),
        }
    }

    fn count(&mut self, stored: &[Enqueued], lines: &[u64]) {
        for (job, line) in stored.iter().zip(lines) {
            self.stored += 1;
            self.first.get_or_insert(job.id);
            self.last = Some((job.id, *line));
        }
    }

    /// Adds what was stored. The exit code for wrong arguments would promise that nothing was.
    fn explain(&self, failure: &Failure) -> Failure {
        let text = format!("{failure}; {}", self.summary());
        match (failure, self.last_committed_line(), self.in_doubt) {
            (Failure::Usage(_), 0, None) => Failure::Usage(text),
            _ => Failure::Failed(text),
        }
    }

    /// 0 means none.
    fn last_committed_line(&self) -> u64 {
        self.last.filter(|_| self.transaction.is_none()).map_or(0, |(_, line)| line)
    }

    fn summary(&self) -> String {
        let line = self.last_committed_line();
        let stored =
            if line == 0 { NO_LINE.to_owned() } else { format!("lines 1 to {line} are stored as {}", self.jobs()) };
        match self.in_doubt {
            Some(last) => format!("{stored} for certain, and lines {} to {last} may be", line + 1),
            None if line == 0 => stored,
            None => format!("{stored}, and none after them; to go on, leave them out, as with `tail -n +{}`", line + 1),
        }
    }

    fn jobs(&self) -> String {
        format!("{} job{}", self.stored, if self.stored == 1 { "" } else { "s" })
    }
}

fn check_first(payload: &str) -> Result<(), Failure> {
    if payload.starts_with('[') && serde_json::from_str::<&RawValue>(payload).is_err_and(|error| error.is_eof()) {
        let what = "a JSON array begins here and goes on, but --lines needs a whole payload on each line";
        return Err(Failure::Usage(format!("{what}; {SPLIT_ARRAY}")));
    }
    Ok(())
}

/// Reads just enough to see if a line is too long. It may have no end.
fn next_line(text: &mut Text) -> io::Result<Option<String>> {
    let mut bytes = Vec::new();
    let length = text.take(MOST + AROUND + 1).read_until(b'\n', &mut bytes)?;
    if length as u64 > MOST + AROUND || bytes.trim_ascii().len() as u64 > MOST {
        let mut what = format!("the payload is too large; the limit is {MOST} bytes");
        if bytes.trim_ascii_start().starts_with(b"[") {
            what += &format!(", and a JSON array on one line is one payload; {SPLIT_ARRAY}");
        }
        return Err(io::Error::other(what));
    }
    (length > 0).then(|| input::text_of(bytes)).transpose()
}

fn style() -> ProgressStyle {
    ProgressStyle::with_template("{spinner} {human_pos} jobs in {elapsed}")
        .unwrap_or_else(|_| ProgressStyle::default_spinner())
}
