//! Runs each command: one or two calls of the library, and their answer.

use std::time::Duration;

use clap::CommandFactory;
use serde_json::{Value, json};
use venturi::blocking::{self, Queue};
use venturi::{Database, Severity};
use venturi_web::time_text::format_duration;

use crate::answer::{Answer, answer};
use crate::args::{Arguments, Command, Grant};
use crate::connect::{databases, nowhere, queues};
use crate::failure::{Failure, remark};
use crate::out::raw;
use crate::plain::plain;
use crate::targets::targets;
use crate::{
    cleanup, cooldowns, enqueue, inspection, jobs, kinds, lanes, limits, lines, live_workers, names, schedules, show,
    status, times, ui, unknown_kinds,
};

/// The exit code of `doctor` when it has found an error.
const FOUND_ERRORS: u8 = 3;

/// Runs a command, and returns its exit code.
pub(crate) fn run(arguments: &mut Arguments) -> Result<u8, Failure> {
    check(arguments)?;
    names::trim(arguments)?;
    let json = arguments.json;
    let queues = || {
        let queues = queues(arguments)?;
        unknown_kinds::point_out(&queues, &arguments.command).map(|()| queues)
    };
    match &arguments.command {
        Command::Completions { shell } => {
            let mut text = Vec::new();
            clap_complete::generate(*shell, &mut Arguments::command(), "venturi", &mut text);
            raw(&text).map(|()| 0)
        }
        Command::Man => {
            let mut text = Vec::new();
            clap_mangen::Man::new(Arguments::command()).render(&mut text)?;
            raw(&text).map(|()| 0)
        }
        Command::Ui(it) => ui::serve(&databases(arguments)?, it).map(|()| 0),
        Command::Migrate { sql: true, from, no_transaction, .. } => {
            let script =
                if *no_transaction { Database::migration_script_in_transaction } else { Database::migration_script };
            let print = |(_, database): (&str, &Database)| raw(script(database, *from)?.as_bytes());
            nowhere(arguments)?.iter().try_for_each(print).map(|()| 0)
        }
        Command::Migrate { dry_run: true, .. } => databases(arguments)?.each(|database| preview(database, json)),
        Command::Migrate { .. } => databases(arguments)?.each(|database| migrate(database, json)),
        Command::Grant(asked) => databases(arguments)?.each(|database| grant(database, asked, json)),
        Command::Status { watch: true, interval } => status::watch(&queues()?, json, *interval),
        Command::Status { .. } => status::status(&queues()?, json),
        Command::Enqueue(job) => queues()?.each(|queue| match &job.lines {
            Some(file) => lines::enqueue(queue, job, file, json),
            None => enqueue::enqueue(queue, job, json),
        }),
        Command::Failures => queues()?.each(|queue| inspection::failures(queue, json)),
        Command::Times(asked) => queues()?.each(|queue| times::run(queue, asked, json)),
        Command::Jobs(command) => jobs::on_jobs(&queues()?, command, json),
        Command::Dead(command) => jobs::on_dead_jobs(&queues()?, command, json),
        Command::Kinds(command) => queues()?.each(|queue| kinds::run(queue, command, json)),
        Command::Limits(command) => queues()?.each(|queue| limits::run(queue, command, json)),
        Command::Lanes(command) => lanes::run(&queues()?, command, json),
        Command::Cooldowns(command) => queues()?.each(|queue| cooldowns::run(queue, command, json)),
        Command::Schedules(command) => queues()?.each(|queue| schedules::run(queue, command, json)),
        Command::Cleanup(ages) => cleanup::cleanup(&queues()?, ages, json),
        Command::Recover { grace } => queues()?.each(|queue| recover(queue, *grace, json)),
        Command::Workers { end_leases: Some(worker), .. } => {
            queues()?.each(|queue| live_workers::end_leases(queue, worker, json))
        }
        Command::Workers { missing: true, .. } => queues()?.each(|queue| live_workers::missing(queue, json)),
        Command::Workers { live: true, .. } => queues()?.each(|queue| live_workers::run(queue, json)),
        Command::Workers { .. } => queues()?.each(|queue| workers(queue, json)),
        Command::Doctor { .. } => {
            let mut found_errors = false;
            let code = queues()?.each(|queue| doctor(queue, json, &mut found_errors))?;
            Ok(if found_errors && code == 0 { FOUND_ERRORS } else { code })
        }
    }
}

/// Refuses arguments that make no sense together.
fn check(arguments: &Arguments) -> Result<(), Failure> {
    let command = &arguments.command;
    let is_for_programs = matches!(
        command,
        Command::Completions { .. } | Command::Man | Command::Migrate { sql: true, .. } | Command::Ui(_)
    );
    if is_for_programs && arguments.json {
        return Err(Failure::Usage("this command has no JSON output; remove --json".to_owned()));
    }
    let is_for_one = command.is_about_one();
    match targets(arguments)?.as_slice() {
        [_, _, ..] if is_for_one && arguments.database_url.len() > 1 => Err(Failure::Usage(
            "this command needs exactly one queue; give one --database-url, and one schema".to_owned(),
        )),
        [first, _, ..] if is_for_one => Err(Failure::Usage(format!(
            "this command needs exactly one schema; choose the one that you mean, such as --schema {}",
            first.schema
        ))),
        _ => Ok(()),
    }
}

/// Migrates and reports the steps. Steps that another process applies at the same time are reported, too.
fn migrate(database: &Database, as_json: bool) -> Result<Answer, Failure> {
    let before = blocking::pending_migrations(database)?;
    blocking::migrate(database)?;
    let version = before.steps.last().map_or(before.version, |last| last.version);
    let steps = || show::steps_json(&before.steps);
    let document =
        || json!({ "version": version, "applied": steps(), "functions": before.functions, "adopted": before.adopts });
    answer(as_json, document, || show::migrated(&before, version))
}

fn preview(database: &Database, as_json: bool) -> Result<Answer, Failure> {
    let pending = blocking::pending_migrations(database)?;
    let steps = || show::steps_json(&pending.steps);
    let document = || json!({ "version": pending.version, "steps": steps(), "functions": pending.functions, "adopts": pending.adopts });
    answer(as_json, document, || show::pending(&pending))
}

fn grant(database: &Database, Grant { roles, to, wrappers }: &Grant, as_json: bool) -> Result<Answer, Failure> {
    venturi::internal::grant_roles(database, roles, to, wrappers.as_deref())?;
    let document = || json!({ "roles": roles, "to": to });
    answer(as_json, document, || format!("granted to {}: {}", plain(to), roles.join(", ")))
}

fn recover(queue: &Queue, grace: Option<Duration>, as_json: bool) -> Result<Answer, Failure> {
    if grace != Some(Duration::ZERO) && queue.workers()?.iter().any(|worker| worker.expired > 0) {
        let time = grace.map_or("40s".to_owned(), format_duration);
        remark(&format!("waiting up to {time}, so that live workers can renew their leases"));
    }
    let done = match grace {
        Some(grace) => queue.recover_stale_after(grace)?,
        None => queue.recover_stale()?,
    };
    let document = || json!({ "pending": done.repended, "dead": done.dead, "cancelled": done.cancelled });
    answer(as_json, document, || {
        format!("{} pending again, {} dead, {} cancelled", done.repended, done.dead, done.cancelled)
    })
}

fn workers(queue: &Queue, as_json: bool) -> Result<Answer, Failure> {
    let workers = queue.workers()?;
    let lines = || Value::from_iter(workers.iter().map(show::worker_json));
    let abandoned = live_workers::abandoned(&workers);
    let below = if abandoned.is_empty() { abandoned } else { format!("\n{abandoned}") };
    answer(as_json, lines, || Answer::Table(show::workers(&workers), below))
}

fn doctor(queue: &Queue, as_json: bool, found_errors: &mut bool) -> Result<Answer, Failure> {
    let findings = queue.doctor()?;
    *found_errors |= findings.iter().any(|finding| finding.severity >= Severity::Error);
    let next = || queue.stats().map(|stats| schedules::next(queue, stats.at)).unwrap_or_default();
    let lines = || show::findings(&findings) + &next();
    answer(as_json, || Value::from_iter(findings.iter().map(show::finding_json)), lines)
}
