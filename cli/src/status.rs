//! Counts the jobs of each kind, once or again and again.

use std::io::{self, IsTerminal};
use std::time::Duration;

use venturi::Stats;
use venturi::blocking::Queue;
use venturi_web::time_text::format_duration;

use crate::answer::{Answer, print};
use crate::failure::{Failure, code_of, complain};
use crate::out::redraw;
use crate::overview::{self, Overview};
use crate::schemas::Schemas;
use crate::{schedules, show};

/// The numbers of the schemas that answered, and the failures of the others.
struct Look<'a> {
    queues: &'a Schemas<Queue>,
    seen: Vec<(&'a str, &'a Queue, Overview)>,
    failures: Vec<Failure>,
    /// `true` if one of the failures may pass by itself.
    may_pass: bool,
}

impl<'a> Look<'a> {
    fn at(queues: &'a Schemas<Queue>) -> Self {
        let mut look = Self { queues, seen: Vec::new(), failures: Vec::new(), may_pass: false };
        for (schema, queue) in queues.iter() {
            match Overview::read(queue) {
                Ok(overview) => look.seen.push((schema, queue, overview)),
                Err(error) => {
                    look.may_pass |= error.is_retryable();
                    look.failures.push(queues.named(schema, error.into()));
                }
            }
        }
        look
    }

    fn document(&self) -> Answer {
        self.queues.join(self.seen.iter().map(|(schema, _, it)| (*schema, Answer::Json(it.document().into()))))
    }

    /// The kinds of each schema, with text below. If there are several schemas, their sums come first.
    fn tables(&self, below: impl Fn(&Queue, &Stats) -> String) -> Answer {
        let table =
            |queue, it: &Overview| Answer::Table(it.table(), it.workers_and_cooldowns() + &below(queue, &it.stats));
        let kinds = self.queues.join(self.seen.iter().map(|(schema, queue, it)| (*schema, table(queue, it))));
        if !self.queues.are_several() {
            return kinds;
        }
        let sums = overview::sums(self.seen.iter().map(|(schema, _, it)| (*schema, &it.stats)));
        Answer::Text(format!("{sums}\n\n{kinds}"))
    }

    /// One table of `status --watch`, with the failures above it if they are wanted there.
    fn frame(&self, interval: Duration, with_failures: bool) -> String {
        let every = format_duration(interval);
        let time = self.seen.first().map(|(_, _, it)| format!("{}, every {every}", show::instant(it.stats.at)));
        let tables = time.as_ref().map(|_| self.tables(|_, _| String::new()).to_string());
        let failures = self.failures.iter().filter(|_| with_failures).map(Failure::to_string);
        time.into_iter().chain(failures).chain(tables).collect::<Vec<_>>().join("\n\n")
    }

    fn complain(&self) -> u8 {
        self.failures.iter().for_each(complain);
        self.failures.iter().map(Failure::code).max().unwrap_or_default()
    }
}

pub(crate) fn status(queues: &Schemas<Queue>, json: bool) -> Result<u8, Failure> {
    let look = Look::at(queues);
    let mut code = 0;
    if !look.seen.is_empty() {
        let tables = || look.tables(|queue, stats| schedules::next(queue, stats.at));
        code = code_of(print(&if json { look.document() } else { tables() }));
    }
    Ok(code.max(look.complain()))
}

/// Repeats the counts until it is interrupted or its output is closed. It outlasts a server that is away for a while.
pub(crate) fn watch(queues: &Schemas<Queue>, json: bool, interval: Duration) -> Result<u8, Failure> {
    let on_terminal = !json && io::stdout().is_terminal();
    loop {
        let look = Look::at(queues);
        if look.seen.is_empty() && !look.may_pass {
            return Ok(look.complain());
        }
        if on_terminal {
            redraw(&look.frame(interval, true))?;
        } else {
            look.complain();
            if json && !look.seen.is_empty() {
                print(&look.document())?;
            } else if !look.seen.is_empty() {
                redraw(&look.frame(interval, false))?;
            }
        }
        pause(interval);
    }
}

#[expect(clippy::disallowed_methods, reason = "what is watched changes by itself; nothing is waited for")]
fn pause(interval: Duration) {
    std::thread::sleep(interval);
}
