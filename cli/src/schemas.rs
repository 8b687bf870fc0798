//! Runs a command on each schema, and joins the answers.

use serde_json::Value;

use crate::answer::{Answer, Report, Table, print};
use crate::args::Consent;
use crate::failure::{Failure, code_of};
use crate::json::Json;
use crate::out::{confirm, say};
use crate::plain::plain;

/// The database or the queue of each schema that was given.
pub(crate) struct Schemas<T>(Vec<(String, T)>);

impl<T> Schemas<T> {
    pub(crate) fn new(all: Vec<(String, T)>) -> Self {
        Self(all)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &T)> {
        self.0.iter().map(|(schema, it)| (schema.as_str(), it))
    }

    pub(crate) fn are_several(&self) -> bool {
        self.0.len() > 1
    }

    /// Asks once for all schemas, and names them if there are several.
    pub(crate) fn confirm(&self, consent: &Consent, question: &str) -> Result<(), Failure> {
        let names: Vec<&str> = self.iter().map(|(schema, _)| schema).collect();
        let before = if self.are_several() { format!("{}: ", names.join(", ")) } else { String::new() };
        confirm(consent, &format!("{before}{question}"))
    }

    /// Runs a command on one schema after the other, and returns the exit code. A failure does not stop the others, and
    /// neither does a closed output.
    ///
    /// Text is printed at once, because the next schema may take a while. Tables and JSON are joined first.
    pub(crate) fn each<R: Into<Report>>(&self, mut run: impl FnMut(&T) -> Result<R, Failure>) -> Result<u8, Failure> {
        let (mut answers, mut left, mut code) = (Vec::new(), Vec::new(), 0);
        for (schema, it) in self.iter() {
            match run(it).map(Into::into) {
                Ok(Report { answer, undone }) => {
                    left.extend(undone.map(|what| self.named(schema, Failure::Failed(what))));
                    match answer {
                        Answer::Text(text) if self.are_several() => {
                            code = code.max(code_of(say(&labelled(schema, &text))));
                        }
                        answer => answers.push((schema, answer)),
                    }
                }
                Err(failure) => code = code.max(code_of(Err(self.named(schema, failure)))),
            }
        }
        if !answers.is_empty() {
            code = code.max(code_of(print(&self.join(answers))));
        }
        Ok(left.into_iter().map(|failure| code_of(Err(failure))).fold(code, u8::max))
    }

    /// Says which schema has failed, if there are several.
    pub(crate) fn named(&self, schema: &str, failure: Failure) -> Failure {
        match failure {
            Failure::Failed(text) if self.are_several() => Failure::Failed(format!("{schema}: {text}")),
            Failure::Usage(text) if self.are_several() => Failure::Usage(format!("{schema}: {text}")),
            failure => failure,
        }
    }

    /// Joins answers of the same form. The answer of a single schema stays as it is.
    pub(crate) fn join<'a>(&self, answers: impl IntoIterator<Item = (&'a str, Answer)>) -> Answer {
        let (mut documents, mut tables, mut texts) = (Vec::new(), Vec::new(), Vec::new());
        for (schema, answer) in answers {
            match answer {
                only if !self.are_several() => return only,
                Answer::Json(Json::List(items)) => documents.extend(items.into_iter().map(|it| with(schema, it))),
                Answer::Json(document) => documents.push(with(schema, document)),
                Answer::Text(text) | Answer::Unwrapped(text) => texts.push(labelled(schema, &text)),
                Answer::Table(table, below) => {
                    tables.push(table.of(schema));
                    texts.extend(Some(below.trim()).filter(|text| !text.is_empty()).map(|text| labelled(schema, text)));
                }
            }
        }
        let text = texts.join("\n");
        match tables.into_iter().reduce(Table::and) {
            Some(tables) if text.is_empty() => tables.into(),
            Some(tables) => Answer::Table(tables, format!("\n\n{text}")),
            None if text.is_empty() => Answer::Json(Json::List(documents)),
            None => text.into(),
        }
    }
}

fn with(schema: &str, document: Json) -> Json {
    document.with("schema", Value::from(schema).into())
}

/// One line stands behind the name, and several below it.
fn labelled(schema: &str, text: &str) -> String {
    let schema = plain(schema);
    if !text.contains('\n') {
        return format!("{schema}: {text}");
    }
    let line = |line: &str| if line.is_empty() { "\n".to_owned() } else { format!("\n  {line}") };
    format!("{schema}:{}", text.lines().map(line).collect::<String>())
}
