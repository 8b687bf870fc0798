//! Writes to standard output: coloured text for people, plain bytes for programs.

use std::io::{self, IsTerminal, Write};

use anstyle::{AnsiColor, Style};

use crate::args::Consent;
use crate::failure::Failure;
use crate::wrap;

/// The size of a terminal that does not report one. Some report 0.
const WIDTH: u16 = 80;
const HEIGHT: u16 = 24;

pub(crate) const GOOD: Style = AnsiColor::Green.on_default();
pub(crate) const DULL: Style = AnsiColor::Cyan.on_default();
pub(crate) const ODD: Style = AnsiColor::Yellow.on_default();
pub(crate) const BAD: Style = AnsiColor::Red.on_default().bold();

pub(crate) fn painted(style: Style, text: &str) -> String {
    format!("{style}{text}{style:#}")
}

/// Writes text for people. A terminal gets it wrapped, and in colour unless NO_COLOR is set.
pub(crate) fn say(text: &str) -> Result<(), Failure> {
    say_unwrapped(&wrap::lines(text, width()))
}

pub(crate) fn say_unwrapped(text: &str) -> Result<(), Failure> {
    let mut out = anstream::stdout().lock();
    writeln!(out, "{text}")?;
    Ok(out.flush()?)
}

/// Writes bytes for programs.
pub(crate) fn raw(bytes: &[u8]) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    out.write_all(bytes)?;
    Ok(out.flush()?)
}

pub(crate) fn is_terminal() -> bool {
    io::stdout().is_terminal()
}

/// Wraps a text if standard error is a terminal, wherever standard output goes.
pub(crate) fn for_stderr(text: &str) -> String {
    let width = || terminal_size::terminal_size_of(io::stderr()).map_or(WIDTH, |(width, _)| width.0);
    wrap::lines(text, io::stderr().is_terminal().then(width))
}

/// The width for tables and text. `None` means that the output does not go to a terminal.
pub(crate) fn width() -> Option<u16> {
    is_terminal().then(|| terminal_size::terminal_size().map_or(WIDTH, |(width, _)| width.0))
}

/// Overwrites the last text on a terminal. Elsewhere it writes the text below.
///
/// It overwrites line by line and clears the rest of each, because clearing the whole screen first would flicker.
pub(crate) fn redraw(text: &str) -> Result<(), Failure> {
    if !is_terminal() {
        return say(&format!("{text}\n"));
    }
    let height = terminal_size::terminal_size().map_or(HEIGHT, |(_, height)| height.0);
    // Build the whole frame first, so that the terminal gets it at once. The last line is left for the cursor.
    let mut frame = Vec::new();
    for line in wrap::lines(text, width()).lines().take(usize::from(height).saturating_sub(1)) {
        let mut paint = anstream::AutoStream::new(Vec::new(), anstream::AutoStream::choice(&io::stdout()));
        paint.write_all(line.as_bytes())?;
        frame.extend(paint.into_inner());
        frame.extend(b"\x1b[K\n");
    }
    raw(&[b"\x1b[H", frame.as_slice(), b"\x1b[J"].concat())
}

pub(crate) fn confirm(consent: &Consent, question: &str) -> Result<(), Failure> {
    if consent.yes {
        return Ok(());
    }
    if !io::stdin().is_terminal() {
        return Err(Failure::Usage(format!("{question} There is no terminal to confirm that; add --yes")));
    }
    write!(io::stderr(), "{} ", for_stderr(&format!("{question} [y/N]")))?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    match answer.trim() {
        "y" | "Y" | "yes" => Ok(()),
        _ => Err(Failure::Usage("not confirmed, so nothing was done".to_owned())),
    }
}
