//! Chooses the lines of the library's log that go to standard error.

use std::io::Write;

use env_logger::Builder;
use log::LevelFilter;

use crate::args::Command;
use crate::failure::message;

pub(crate) fn start(command: &Command) {
    if matches!(command, Command::Ui(_)) {
        env_logger::builder().filter_level(LevelFilter::Warn).filter_module("venturi", LevelFilter::Info).init();
    } else {
        // Other commands report their own failures. Only the log tells that a connection fell back to plain text.
        Builder::new()
            .filter_module("venturi::tls", LevelFilter::Warn)
            .format(|out, record| writeln!(out, "{}", message(&record.args().to_string())))
            .init();
    }
}
