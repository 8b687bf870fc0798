//! The text of `jobs follow`: items on standard output, and all else on standard error.

use std::io::{self, IsTerminal, Write};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};
use venturi::{OutputItem, Progress};

use crate::failure::Failure;
use crate::out::{self, DULL, painted};
use crate::output::origin;
use crate::plain::{plain, plain_lines};

pub(crate) struct Screen {
    joins: bool,
    /// The run and the step of the last item.
    origin: String,
    /// Joined items have begun a line. The progress waits for its end, because a bar would overwrite the line.
    is_line_open: bool,
    /// The progress that is not in sight yet. A bar keeps it, because each new line removes the bar.
    progress: Option<Progress>,
    /// Dropping it clears its line.
    bar: Option<ProgressBar>,
}

impl Screen {
    pub(crate) fn new(joins: bool) -> Self {
        Self { joins, origin: String::new(), is_line_open: false, progress: None, bar: None }
    }

    pub(crate) fn progress(&mut self, progress: Progress) {
        self.progress = Some(progress);
        self.show_progress();
    }

    pub(crate) fn item(&mut self, item: &OutputItem) -> Result<(), Failure> {
        let origin = origin(item);
        if origin != self.origin {
            self.remark(&origin)?;
            self.origin = origin;
        }
        let mut text = plain_lines(&item.to_string());
        if !self.joins && !text.ends_with('\n') {
            text.push('\n');
        }
        self.write(&text)
    }

    /// Prints a line of our own.
    pub(crate) fn remark(&mut self, text: &str) -> Result<(), Failure> {
        self.end_line()?;
        self.bar = None;
        print_remark(text);
        self.show_progress();
        Ok(())
    }

    fn end_line(&mut self) -> Result<(), Failure> {
        if self.is_line_open { self.write("\n") } else { Ok(()) }
    }

    fn write(&mut self, text: &str) -> Result<(), Failure> {
        if !text.is_empty() {
            self.bar = None;
            out::raw(text.as_bytes())?;
            self.is_line_open = !text.ends_with('\n');
            self.show_progress();
        }
        Ok(())
    }

    fn show_progress(&mut self) {
        let Some(progress) = self.progress.filter(|_| !self.is_line_open) else { return };
        // The program behind a pipe may write to the same terminal at any time, which would garble a bar.
        if io::stdout().is_terminal() && !ProgressDrawTarget::stderr().is_hidden() {
            self.bar = None;
            self.bar = Some(draw(progress));
        } else {
            print_remark(&format!("progress: {progress}"));
            self.progress = None;
        }
    }
}

/// The message of an error begins on a line of its own.
impl Drop for Screen {
    fn drop(&mut self) {
        let _ = self.end_line();
    }
}

/// If standard error is closed, the items and the exit code are still of use.
fn print_remark(text: &str) {
    let _ = writeln!(anstream::stderr(), "{}", painted(DULL, &out::for_stderr(&plain(text))));
}

fn draw(progress: Progress) -> ProgressBar {
    let template = if progress.total > 0 { "[{wide_bar}] {pos} of {len}, {percent}%" } else { "{pos} done" };
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = ProgressBar::new(progress.total)
        .with_style(style.progress_chars("=> "))
        .with_position(progress.done)
        .with_finish(ProgressFinish::AndClear);
    bar.tick();
    bar
}
