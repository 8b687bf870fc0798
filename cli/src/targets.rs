//! Says which queues `--database-url` and `--schema` name together.

use crate::args::Arguments;
use crate::failure::{Failure, remark};

/// One queue of the arguments.
pub(crate) struct Target<'a> {
    /// What the output calls it: its schema, and the number of its server if another one has that schema, too.
    pub(crate) name: String,
    pub(crate) url: Option<&'a str>,
    pub(crate) schema: String,
}

/// With several servers, either one `--schema` is for all of them, or each has its own.
pub(crate) fn targets(arguments: &Arguments) -> Result<Vec<Target<'_>>, Failure> {
    let (urls, values) = (&arguments.database_url, &arguments.schema);
    let servers: Vec<(Option<&str>, Vec<String>)> = match urls.len() {
        0 | 1 => vec![(urls.first().map(String::as_str), names(values))],
        count if values.len() == 1 || values.len() == count => {
            let server = |(url, value)| (Some(String::as_str(url)), names(std::slice::from_ref(value)));
            urls.iter().zip(values.iter().cycle()).map(server).collect()
        }
        count => {
            return Err(Failure::Usage(format!(
                "there are {count} servers and {} --schema; give one --schema for all servers, or one for each",
                values.len()
            )));
        }
    };
    let mut targets: Vec<Target<'_>> = Vec::new();
    for ((url, schemas), number) in servers.iter().zip(1..) {
        for schema in schemas {
            if targets.iter().any(|it| it.url == *url && it.schema == *schema) {
                return Err(Failure::Usage(format!("the schema {schema:?} is given twice; remove one")));
            }
            let is_shared = servers.iter().filter(|(_, schemas)| schemas.contains(schema)).count() > 1;
            let name = if is_shared { format!("{schema}@{number}") } else { schema.clone() };
            targets.push(Target { name, url: *url, schema: schema.clone() });
        }
    }
    Ok(targets)
}

/// Splits the values of `--schema` at commas. Two commas stand for one in a name. Spaces beside a comma don't count.
fn names(values: &[String]) -> Vec<String> {
    // No argument of a program can hold a NUL.
    let marked: Vec<String> = values.iter().map(|value| value.replace(",,", "\0")).collect();
    let names = marked
        .iter()
        .flat_map(|value| value.split(',').map(|name| if value.contains(',') { name.trim() } else { name }));
    names.map(|name| name.replace('\0', ",")).collect()
}

/// These options replace those before the command if they stand behind it. Adding them up would widen the changes of a script
/// that overrides its default in this way.
pub(crate) fn warn_of_lost_ones(arguments: &Arguments) {
    if times_given("--schema") > arguments.schema.len() {
        let used = arguments.schema.join(",");
        remark(&format!(
            "only --schema {used} counts, because it is behind the command; for several, write --schema a,b"
        ));
    }
    if times_given("--database-url") > arguments.database_url.len() {
        remark("only a --database-url behind the command counts; for several servers, write all of them there");
    }
}

pub(crate) fn times_given(option: &str) -> usize {
    let with_value = format!("{option}=");
    let words = std::env::args_os().take_while(|word| word != "--");
    words.filter(|word| word == option || word.as_encoded_bytes().starts_with(with_value.as_bytes())).count()
}
