//! Finds a service in libpq's file of services, which has a section of `key=value` lines for each.

use crate::connection::{refused, text_file};
use crate::error::Error;

use super::syntax::Pair;
use super::{Options, Origin, names};

/// `None` means that the file does not have this service.
pub(super) fn find(file: &[u8], service: &str) -> Result<Option<Options>, Error> {
    let heading = format!("[{service}]");
    let lines = text_file::lines(file);
    let numbered = (1..).zip(lines.iter().map(|line| line.trim_ascii()));
    let mut lines = numbered.filter(|(_, line)| !matches!(line, [] | [b'#' | b';', ..]));
    if !lines.any(|(_, line)| line.starts_with(heading.as_bytes())) {
        return Ok(None);
    }
    let mut options = Options::default();
    for (number, line) in lines.take_while(|(_, line)| !line.starts_with(b"[")) {
        let pair = pair(line).map_err(|problem| refused(format!("line {number} of the service file {problem}")))?;
        let mut one = Options::default();
        one.set(pair, Origin::Service)?;
        // In this file the first value of an option counts.
        options.fill(&one);
    }
    Ok(Some(options))
}

/// The error quotes nothing, because the line may be a part of a password.
fn pair(line: &[u8]) -> Result<Pair, &'static str> {
    let mut parts = line.splitn(2, |byte| *byte == b'=');
    let (Some(key), Some(value)) = (parts.next(), parts.next()) else { return Err("is malformed; write key=value") };
    let name = String::from_utf8_lossy(key.trim_ascii()).into_owned();
    if name == "service" {
        return Err("names another service; copy that service's options instead");
    }
    if !names::is_known(&name) {
        return Err("has an unknown option; check the spelling, or leave it out");
    }
    // As in libpq, the space in `password= x` belongs to the value. libpq refuses `password = x`.
    let value = if key.last().is_some_and(u8::is_ascii_whitespace) { value.trim_ascii() } else { value };
    Ok(Pair { name, value: value.to_vec(), may_be_secret: false })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_may_have_any_encoding_and_keys_may_have_spaces_around_them() {
        let file = b"# Z\xfcrich\n[jobs]\n; port=1\n  host\t= db \npassword= caf\xe9=\n";
        let options = find(file, "jobs").unwrap().unwrap();
        let values = ["host", "password", "port"].map(|name| options.bytes(name));
        assert_eq!(values, [Some(&b"db"[..]), Some(b" caf\xe9="), None]);
    }

    #[test]
    fn a_wrong_line_is_named_by_its_number_and_not_quoted() {
        for line in ["hunter2", "hunter2=x", "service=hunter2"] {
            let file = format!("[jobs]\r\n\r\n{line}\r\n");
            let said = find(file.as_bytes(), "jobs").err().unwrap().to_string();
            assert!(said.contains("line 3 of the service file") && !said.contains("hunter2"), "{said}");
        }
    }
}
