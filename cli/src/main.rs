//! The `venturi` command.

mod answer;
mod args;
mod choice;
mod cleanup;
mod connect;
mod cooldowns;
mod counting;
mod enqueue;
mod erase;
mod failure;
mod fit;
mod follow;
mod input;
mod inspection;
mod interruption;
mod jobs;
mod json;
mod kinds;
mod lanes;
mod limits;
mod lines;
mod live_workers;
mod logging;
mod many;
mod names;
mod out;
mod output;
mod overview;
mod pending;
mod plain;
mod retries;
mod run;
mod schedules;
mod schemas;
mod screen;
mod shortened;
mod show;
mod states;
mod status;
mod targets;
mod timeline;
mod times;
mod ui;
mod unknown_kinds;
mod when;
mod workflows;
mod wrap;

use std::process::ExitCode;

use clap::Parser;

use self::args::Arguments;
use self::failure::complain;

fn main() -> ExitCode {
    let mut arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) => return failure::of_usage(&error),
    };
    when::choose(arguments.exact_times);
    logging::start(&arguments.command);
    targets::warn_of_lost_ones(&arguments);
    let code = run::run(&mut arguments).unwrap_or_else(|failure| {
        complain(&failure);
        failure.code()
    });
    ExitCode::from(code)
}
