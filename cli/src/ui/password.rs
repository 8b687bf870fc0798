//! The dashboard's password, which browsers send with a user's name.

use std::env::{self, VarError};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::failure::Failure;
use crate::input;

/// The most bytes of a password or its file. More is a sign of the wrong file.
const LONGEST: u64 = 1_000;

pub(super) struct Password(String);

impl Password {
    fn new(text: &str) -> Result<Self, Failure> {
        let problem = if text.is_empty() {
            "is empty; set one".to_owned()
        } else if text.len() as u64 > LONGEST {
            format!("is too long; the limit is {LONGEST} bytes")
        } else if text.contains(char::is_control) {
            "has a line break or another control character, which nobody can type; use one line of UTF-8".to_owned()
        } else {
            return Ok(Self(text.to_owned()));
        };
        Err(Failure::Usage(format!("the password {problem}")))
    }

    /// There is no option for it, because other users can read the arguments of a process.
    pub(super) fn from_env() -> Result<Option<Self>, Failure> {
        match env::var("VENTURI_UI_PASSWORD") {
            Ok(text) => Self::new(&text).map(Some),
            Err(VarError::NotPresent) => Ok(None),
            Err(VarError::NotUnicode(_)) => Err(Failure::Usage("VENTURI_UI_PASSWORD is not UTF-8".to_owned())),
        }
    }

    pub(super) fn read(file: &Path) -> Result<Self, Failure> {
        let unread = |error| Failure::Usage(format!("the password can't be read: {}: {error}", file.display()));
        let mut bytes = Vec::new();
        File::open(file)
            .and_then(|file| input::decode(file).take(LONGEST + 1).read_to_end(&mut bytes))
            .map_err(unread)?;
        if bytes.len() as u64 > LONGEST {
            return Err(unread(io::Error::other(format!("the file is too long; the limit is {LONGEST} bytes"))));
        }
        Self::new(input::text_of(bytes).map_err(unread)?.trim())
    }

    /// The user's name, if a header such as `Basic YWRhOnNlY3JldA==` has this password.
    pub(super) fn user(&self, headers: &HeaderMap) -> Option<String> {
        let (scheme, encoded) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
        let both = STANDARD.decode(encoded.trim()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
        let mut parts = both.splitn(2, |byte| *byte == b':');
        let (user, password) = (parts.next()?, parts.next()?);
        is_same(password, &self.0).then(|| String::from_utf8_lossy(user).into_owned())
    }
}

/// Takes the same time wherever the first difference is.
pub(super) fn is_same(given: &[u8], wanted: &str) -> bool {
    let differences = given.iter().zip(wanted.bytes()).fold(0, |all, (a, b)| all | (a ^ b));
    given.len() == wanted.len() && differences == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_read_from_its_header() {
        let password = Password::new("se:cret").unwrap();
        let user = |header: &str| password.user(&HeaderMap::from_iter([(AUTHORIZATION, header.parse().unwrap())]));
        assert_eq!(user("Basic YWRhOnNlOmNyZXQ=").unwrap(), "ada");
        for wrong in ["", "Basic", "Basic !", "Bearer YWRhOnNlOmNyZXQ=", "Basic YWRh"] {
            assert_eq!(user(wrong), None, "{wrong}");
        }
        assert!(is_same(b"a", "a") && !is_same(b"a", "b") && !is_same(b"a", "ab") && !is_same(b"", "a"));
    }
}
