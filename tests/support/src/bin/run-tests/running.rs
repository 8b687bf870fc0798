//! Starts the tests of a plan as threads become free.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use crate::listing::Test;
use crate::plan::{Estimate, Plan};
use crate::report::{Ended, Report};

/// If no test ends for so long, the running ones are named, because one may hang.
const SILENCE: Duration = Duration::from_secs(60);

/// How many tests run at once.
#[derive(Clone, Copy)]
pub(crate) struct Threads {
    pub(crate) for_any: usize,
    /// Further ones for tests that need next to no CPU.
    pub(crate) for_sleepers: usize,
}

impl Threads {
    fn have_capacity(self, next: Estimate, running: &[(String, Estimate)]) -> bool {
        let sleepers = running.iter().filter(|(_, it)| it.sleeps).count() + usize::from(next.sleeps);
        let on_other_threads = running.len() + 1 - sleepers.min(self.for_sleepers);
        on_other_threads <= self.for_any
    }
}

pub(crate) fn run(mut plan: Plan, threads: Threads, folder: &Path, report: &mut Report) {
    let mut running = Vec::new();
    let mut started = 0;
    let (sender, ends) = channel();
    loop {
        while let Some((test, estimate)) = plan.take(|next| threads.have_capacity(next, &running)) {
            started += 1;
            running.push((test.name.clone(), estimate));
            let (sender, log) = (sender.clone(), folder.join(format!("{started}.log")));
            thread::spawn(move || sender.send(run_one(test, estimate, &log)));
        }
        if running.is_empty() {
            return;
        }
        match ends.recv_timeout(SILENCE) {
            Ok(ended) => {
                // Two packages may have programs of one name, so several tests may, too.
                if let Some(position) = running.iter().position(|(name, _)| *name == ended.name) {
                    running.swap_remove(position);
                }
                report.add(ended);
            }
            Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                running.iter().for_each(|(name, _)| println!("test {name} is still running"));
            }
        }
    }
}

fn run_one(mut test: Test, estimate: Estimate, log: &Path) -> Ended {
    let began = Instant::now();
    let status = run_into(&mut test.command, log);
    let mut output = String::from_utf8_lossy(&fs::read(log).unwrap_or_default()).into_owned();
    // A test that calls `exit(0)` has not come to its end.
    let has_passed = status.as_ref().is_ok_and(ExitStatus::success) && output.contains("test result: ok.");
    match status {
        Ok(_) if has_passed => {}
        Ok(status) => output += &format!("its process has ended with {status}\n"),
        Err(error) => output += &format!("cannot start it: {error}\n"),
    }
    Ended { name: test.name, estimate, took: began.elapsed(), has_passed, output }
}

/// The output goes into a file, because a pipe would stay open as long as any child of the test.
fn run_into(command: &mut Command, log: &Path) -> io::Result<ExitStatus> {
    let log = File::create(log)?;
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).status()
}
