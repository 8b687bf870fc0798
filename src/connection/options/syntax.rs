//! Splits a connection string into names and values. It is a URL, or `key=value` pairs.

use percent_encoding::percent_decode_str;

use crate::connection::refused;
use crate::error::Error;

use super::names;

const SCHEMES: [&str; 3] = ["postgres://", "postgresql://", "jdbc:postgresql://"];

/// sqlx writes this before the path of a certificate.
const FILE_OF_SQLX: &str = "file%3A+";

#[derive(Default)]
pub(super) struct Parts {
    pub(super) pairs: Vec<Pair>,
    /// A password with special characters may have been cut, so the host or the database may be a part of it.
    pub(super) is_ambiguous: bool,
}

pub(super) struct Pair {
    pub(super) name: String,
    pub(super) value: Vec<u8>,
    /// It may be the rest of a password that was neither quoted nor encoded.
    pub(super) may_be_secret: bool,
}

pub(super) fn split(text: &str) -> Result<Parts, Error> {
    let text = bare(text);
    let mut parts = Parts::default();
    let split = match SCHEMES.iter().find_map(|scheme| text.strip_prefix(scheme)) {
        Some(url) => parts.url(url, text.starts_with("jdbc:")),
        None => parts.words(text),
    };
    // The reason never quotes the text, because any part of it may be a password.
    split.map(|()| parts).map_err(|why| {
        refused(format!(
            "the connection string is malformed: {why}; write postgres://user:password@host:port/database or host=… \
             dbname=…, and percent-encode or quote special characters"
        ))
    })
}

/// Removes what files of variables leave around a value.
fn bare(text: &str) -> &str {
    let text = text.trim_start_matches('\u{feff}').trim_start().trim_end_matches(['\r', '\n']);
    ['"', '\''].iter().find_map(|quote| text.strip_prefix(*quote)?.trim_end().strip_suffix(*quote)).unwrap_or(text)
}

impl Parts {
    fn url(&mut self, url: &str, is_jdbc: bool) -> Result<(), &'static str> {
        let (login, rest) = url.split_once('@').filter(|(before, _)| is_login(before)).unwrap_or(("", url));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (location, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (hosts, dbname) = location.split_once('/').unwrap_or((location, ""));
        let (hosts, ports): (Vec<_>, Vec<_>) =
            addresses(hosts).ok_or("a host has a wrong bracket")?.into_iter().unzip();
        let (host, port) = (hosts.join(","), ports.join(","));
        for (name, value) in
            [("user", user), ("password", password), ("host", &host), ("port", &port), ("dbname", dbname)]
        {
            if !value.is_empty() {
                self.pairs.push(Pair { name: name.to_owned(), value: decoded(value), may_be_secret: false });
            }
        }
        // The password may begin with `@`, and the user may have one.
        let has_password = login.contains(':')
            || !login.is_empty() && location.rsplit_once('@').is_some_and(|(it, _)| it.contains(':'));
        self.is_ambiguous = has_password && dbname.contains('@') || password.contains('?') && password.contains('=');
        let mut may_be_secret = self.is_ambiguous;
        let options: Vec<&str> = query.split('&').filter(|option| !option.is_empty()).collect();
        for (nth, option) in options.iter().enumerate() {
            let (name, value) = option.split_once('=').ok_or("an option has no `=`")?;
            let name = percent_decode_str(name).decode_utf8_lossy().into_owned();
            may_be_secret |= has_password && options.iter().skip(nth).any(|option| option.contains('@'));
            let next_may_be_secret = self.is_ambiguous || name.ends_with("password");
            // JDBC and sqlx write a space as `+`.
            let value = match value.strip_prefix(FILE_OF_SQLX) {
                Some(path) if name.starts_with("ssl") => decoded(&path.replace('+', " ")),
                _ if is_jdbc || value.contains("-----BEGIN+") => decoded(&value.replace('+', " ")),
                _ => decoded(value),
            };
            self.pairs.push(Pair { name, value, may_be_secret });
            may_be_secret = next_may_be_secret;
        }
        Ok(())
    }

    fn words(&mut self, mut text: &str) -> Result<(), &'static str> {
        let mut may_be_secret = false;
        while !text.is_empty() {
            let (name, rest) = text.split_once('=').ok_or("a word has no `=`")?;
            let (name, rest) = (name.trim_end(), rest.trim_start());
            if name.is_empty() || name.contains(char::is_whitespace) {
                return Err("a name is missing, or a word has no `=`");
            }
            if name.contains("://") {
                return Err("the URL is not for PostgreSQL");
            }
            let (value, after) = value(rest).ok_or("a quote is not closed")?;
            self.pairs.push(Pair { name: name.to_owned(), value: value.into_bytes(), may_be_secret });
            may_be_secret = name.ends_with("password") && !rest.starts_with('\'');
            text = after.trim_start();
        }
        Ok(())
    }
}

/// Decides whether the text before the first `@` is a user with a password, or a host with a database or options.
///
/// libpq ends the search at the first `/`. We go on, because generated passwords often have one.
fn is_login(before: &str) -> bool {
    let (location, query) = before.split_once('?').unwrap_or((before, ""));
    let hosts = location.split('/').next().unwrap_or(location);
    let is_port = |(_, port): &(&str, &str)| port.bytes().all(|byte| byte.is_ascii_digit());
    let may_be_hosts = addresses(hosts).is_some_and(|all| all.iter().all(is_port));
    let has_option =
        query.split('&').filter_map(|option| option.split_once('=')).any(|(name, _)| names::is_known(name));
    let has_no_password = location.contains('/') && !before.contains(':') || before.starts_with('[');
    !(may_be_hosts && (has_option || has_no_password))
}

/// Each host of a URL with its port, which may be empty.
fn addresses(hosts: &str) -> Option<Vec<(&str, &str)>> {
    fn address(text: &str) -> Option<(&str, &str)> {
        match text.strip_prefix('[').map(|rest| rest.split_once(']')) {
            None => Some(text.split_once(':').unwrap_or((text, ""))),
            Some(Some((host, ""))) => Some((host, "")),
            Some(bracketed) => bracketed.and_then(|(host, rest)| Some((host, rest.strip_prefix(':')?))),
        }
    }
    hosts.split(',').map(address).collect()
}

/// A `%` without two digits stands for itself.
fn decoded(text: &str) -> Vec<u8> {
    percent_decode_str(text).collect()
}

/// The first value, and the text after it. `None` means that its quote is not closed.
fn value(text: &str) -> Option<(String, &str)> {
    let quoted = text.strip_prefix('\'');
    let (mut letters, mut value) = (quoted.unwrap_or(text).chars(), String::new());
    loop {
        match letters.next() {
            Some('\\') => value.extend(letters.next()),
            Some('\'') if quoted.is_some() => break,
            Some(letter) if quoted.is_some() || !letter.is_whitespace() => value.push(letter),
            None if quoted.is_some() => return None,
            _ => break,
        }
    }
    Some((value, letters.as_str()))
}
