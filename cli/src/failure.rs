//! The errors of the command, with their exit codes.

use std::fmt;
use std::io::{self, Write};
use std::process::ExitCode;

use clap::error::ContextValue;
use venturi::ErrorKind;

use crate::out::for_stderr;

/// The library's advice, and the same for users of the command.
const FLAGS: [(&str, &str); 7] = [
    ("its key, or set on_duplicate to independent", "--key, or --on-duplicate independent"),
    ("that key, or set on_duplicate to independent", "--once KEY --until-ended, or --on-duplicate independent"),
    ("`Database::tls_root_file`", "--ca-file FILE"),
    ("`Database::tls_no_verify`", "--tls-no-verify"),
    ("`Database::pooled(true)`", "--pooled"),
    ("`wrappers`", "--wrappers"),
    ("DATABASE_URL is not set; set it to", "DATABASE_URL is not set; set it or --database-url to"),
];

#[derive(Debug)]
pub(crate) enum Failure {
    Failed(String),
    /// The arguments are wrong, or a change was not confirmed.
    Usage(String),
    /// The program that read the output has ended. This is no failure.
    NobodyReads,
}

impl Failure {
    pub(crate) fn code(&self) -> u8 {
        match self {
            Self::NobodyReads => 0,
            Self::Failed(_) => 1,
            Self::Usage(_) => 2,
        }
    }
}

/// Prints a failure to standard error, as text even with `--json`. If that fails too, the exit code still tells.
pub(crate) fn complain(failure: &Failure) {
    if let Failure::Failed(text) | Failure::Usage(text) = failure {
        remark(text);
    }
}

/// Prints clap's message, which may quote an argument. A connection string in the wrong place must not show its password.
pub(crate) fn of_usage(error: &clap::Error) -> ExitCode {
    let is_secret = |text: &str| text.contains("password=") || text.contains("://") && text.contains('@');
    let quotes_secret = |(_, value): (_, &ContextValue)| matches!(value, ContextValue::String(text) if is_secret(text));
    if error.context().any(quotes_secret) {
        remark("an argument looks like a connection string; put it behind --database-url, or into DATABASE_URL");
    } else if error.use_stderr() {
        // clap wraps its help, but not its errors.
        let _ = write!(anstream::stderr(), "{}", for_stderr(&error.render().ansi().to_string()));
    } else {
        let _ = error.print();
    }
    ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
}

/// Prints a line to standard error.
pub(crate) fn remark(text: &str) {
    let _ = writeln!(io::stderr(), "{}", message(text));
}

/// A text as the command says it on standard error.
pub(crate) fn message(text: &str) -> String {
    for_stderr(&format!("venturi: {}", crate::plain::plain(text)))
}

/// Prints the failure if there is one, and returns the exit code.
pub(crate) fn code_of(result: Result<(), Failure>) -> u8 {
    result.inspect_err(complain).err().map_or(0, |failure| failure.code())
}

impl From<venturi::Error> for Failure {
    fn from(error: venturi::Error) -> Self {
        // This form adds only the causes that the message lacks.
        let text = FLAGS.iter().fold(format!("{error:?}"), |text, (method, flag)| text.replace(method, flag));
        match error.kind() {
            ErrorKind::Config | ErrorKind::Payload | ErrorKind::DedupKey => Self::Usage(text),
            _ => Self::Failed(text),
        }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Self::NobodyReads,
            _ => Self::Failed(error.to_string()),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(text) | Self::Usage(text) => f.write_str(&crate::plain::plain(text)),
            Self::NobodyReads => Ok(()),
        }
    }
}
