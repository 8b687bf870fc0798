//! Finds a password in libpq's password file, whose lines are `host:port:database:user:password`.

use super::password::Login;
use super::server::DEFAULT_HOST;
use super::text_file;

/// The first line that fits counts. `None` means that none does.
pub(crate) fn find(file: &[u8], login: &Login) -> Option<Vec<u8>> {
    let host = if login.host == DEFAULT_HOST { "localhost" } else { &login.host };
    let wanted = [host, &login.port.to_string(), &login.dbname, &login.user];
    text_file::lines(file).iter().filter(|line| !line.starts_with(b"#")).find_map(|line| {
        let mut rest = wanted.iter().try_fold(line.as_slice(), |rest, wanted| behind(rest, wanted))?;
        Some(std::iter::from_fn(|| (!rest.starts_with(b":")).then(|| next(&mut rest))?).collect())
    })
}

/// The text behind the first field, if that fits. As in libpq, a colon in `wanted` needs no backslash.
fn behind<'a>(mut rest: &'a [u8], wanted: &str) -> Option<&'a [u8]> {
    rest.strip_prefix(b"*:")
        .or_else(|| wanted.bytes().all(|byte| next(&mut rest) == Some(byte)).then(|| rest.strip_prefix(b":"))?)
}

/// Takes one byte, and its backslash if it has one.
fn next(rest: &mut &[u8]) -> Option<u8> {
    let ([b'\\', byte, after @ ..] | [byte, after @ ..]) = *rest else { return None };
    *rest = after;
    Some(*byte)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(file: &str, host: &str) -> Option<String> {
        let login = Login { host: host.to_owned(), port: 1, user: "ada".to_owned(), dbname: "app".to_owned() };
        find(file.as_bytes(), &login).map(|password| String::from_utf8(password).unwrap())
    }

    #[test]
    fn the_first_line_that_fits_has_the_password() {
        let file =
            "#db:1:app:ada:no\ndb:2:*:*:no\ndb:1:app:ada\n\\*:*:*:*:no\ndb:1:app:ada:a\\:b\\\\:rest\r\n*:*:*:*:any\\";
        assert_eq!(found(file, "db").unwrap(), "a:b\\");
        assert_eq!(found(file, "db2").unwrap(), "any\\");
        assert_eq!(found("\\:\\:1:*:*:*:six", "::1").unwrap(), "six");
        assert_eq!(found("::1:1:*:*:six", "::1").unwrap(), "six");
        assert_eq!(found("/cloudsql/a:b:c:*:*:*:near", "/cloudsql/a:b:c").unwrap(), "near");
        assert_eq!(found("db:*:*:eve:no", "db"), None);
    }

    #[test]
    fn localhost_stands_for_the_default_socket_and_no_other() {
        assert_eq!(found("localhost:*:*:*:near", DEFAULT_HOST).unwrap(), "near");
        assert_eq!(found("localhost:*:*:*:near", "/elsewhere"), None);
    }
}
