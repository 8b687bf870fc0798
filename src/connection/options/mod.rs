//! The options of a connection by libpq's rules: from the string, then from its service, then from the environment.
//!
//! No error quotes a value, because a slip can put a password anywhere.

pub(super) mod environment;
mod names;
mod service;
mod syntax;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::str::FromStr;

use crate::error::Error;

use self::names::Meaning;
use self::syntax::Pair;
use super::database::DEFAULT_SCHEMA;
use super::refused;

/// The values of `sslmode` that rule out plain text.
const REQUIRING: [&str; 4] = ["require", "verify-ca", "verify-full", "no-verify"];

/// The values that errors, logs and `Debug` may show.
const SHOWN: [&str; 7] = ["host", "user", "dbname", "passfile", "sslrootcert", "sslcert", "sslkey"];

#[derive(Clone, Default)]
pub(super) struct Options {
    values: BTreeMap<&'static str, (Vec<u8>, Origin)>,
    /// The host or the database may be a part of the password.
    pub(super) is_ambiguous: bool,
    /// The application has a schema of its own, so the default schema may be another application's.
    pub(super) names_schema: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    Text,
    Service,
    Variable(&'static str),
    /// A file with the usual name in the home folder.
    Home,
}

impl Options {
    pub(super) fn parse(text: &str) -> Result<Self, Error> {
        let parts = syntax::split(text)?;
        let mut options = Self { is_ambiguous: parts.is_ambiguous, ..Self::default() };
        parts.pairs.into_iter().try_for_each(|pair| options.set(pair, Origin::Text))?;
        Ok(options)
    }

    /// The last value of an option counts.
    fn set(&mut self, pair: Pair, origin: Origin) -> Result<(), Error> {
        let Pair { name, value, may_be_secret } = pair;
        let (name, value) = match names::meaning(&name) {
            Meaning::Option(name) => (name, value),
            Meaning::TlsSwitch => match value.as_slice() {
                b"true" | b"1" if !self.requires_tls() => ("sslmode", b"require".to_vec()),
                b"true" | b"1" | b"false" | b"0" => return Ok(()),
                _ => return Err(invalid(&name, origin, "it can be true or false")),
            },
            Meaning::Setting(setting) => {
                let value = String::from_utf8_lossy(&value).replace('\\', "\\\\").replace(' ', "\\ ");
                let before = self.bytes("options").unwrap_or_default();
                ("options", [before, format!(" -c {setting}={value}").as_bytes()].concat())
            }
            Meaning::Schema => {
                self.names_schema = !["", "public", DEFAULT_SCHEMA].iter().any(|usual| usual.as_bytes() == value);
                return Ok(());
            }
            Meaning::Ignored => return Ok(()),
            Meaning::Unsupported(advice) => {
                return Err(refused(format!("{origin} has the option {name:?}, which is not supported; {advice}")));
            }
            Meaning::Unknown => return Err(unknown(&name, may_be_secret, origin)),
        };
        self.values.insert(name, (value, origin));
        Ok(())
    }

    /// Takes the options that this one lacks. An empty value is no gap, as in libpq.
    pub(super) fn fill(&mut self, from: &Self) {
        self.names_schema |= from.names_schema;
        for (name, value) in &from.values {
            self.values.entry(name).or_insert_with(|| value.clone());
        }
    }

    /// The options that the connection of `listen_on` takes over, unless its own string has them.
    pub(super) fn passed_on(&self) -> Self {
        let is_passed_on = |name: &str| {
            ["passfile", "sslrootcert", "sslcert", "sslkey", "sslcertmode"].contains(&name) || name.starts_with("ssl_")
        };
        let mut passed_on = self.clone();
        passed_on.values.retain(|name, _| is_passed_on(name));
        // No variable may switch off there what is required here. `Database::watched` raises these to `require`.
        let is_bound = self.bytes("channel_binding") == Some(b"require");
        for (name, is_required) in [("sslmode", self.requires_tls()), ("channel_binding", is_bound)] {
            passed_on.values.extend(is_required.then(|| (name, (b"prefer".to_vec(), Origin::Text))));
        }
        passed_on
    }

    pub(super) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    fn requires_tls(&self) -> bool {
        REQUIRING.iter().any(|mode| self.bytes("sslmode").map(<[u8]>::trim_ascii) == Some(mode.as_bytes()))
    }

    /// Refuses a password that has slipped into a value that is shown, as in `user= password=secret`.
    pub(super) fn check_for_passwords(&self) -> Result<(), Error> {
        for (name, (value, _)) in self.values.iter().filter(|(name, _)| **name != "password") {
            let value = String::from_utf8_lossy(value).to_ascii_lowercase();
            // PEM in the place of a file's name is never shown, and its comments may have links.
            let is_pem = name.starts_with("ssl") && value.contains("-----begin");
            // The server may quote or log the other values.
            let is_shown = SHOWN.contains(name) && !is_pem;
            if value.starts_with("password=") || is_shown && (value.contains("password=") || value.contains("://")) {
                return Err(
                    self.invalid(name, "it holds another option or a URL; check for a missing value or separator")
                );
            }
        }
        Ok(())
    }

    pub(super) fn origin(&self, name: &str) -> Option<Origin> {
        self.values.get(name).filter(|(value, _)| !value.is_empty()).map(|(_, origin)| *origin)
    }

    /// `None` means that the option is missing or empty.
    pub(super) fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.values.get(name).map(|(value, _)| value.as_slice()).filter(|value| !value.is_empty())
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<&str>, Error> {
        let text = |bytes| std::str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
        let invalid = || self.invalid(name, "it must be UTF-8 without NUL");
        self.bytes(name).map(|bytes| text(bytes).ok_or_else(invalid)).transpose()
    }

    pub(super) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Error> {
        let number = |text: &str| text.trim().parse().map_err(|_| self.invalid(name, "give a whole number"));
        self.text(name)?.map(number).transpose()
    }

    /// One of some words. An empty value is refused, so that an unset variable of a shell switches no protection off.
    pub(super) fn choice<T: Copy>(&self, name: &str, words: &[(&str, T)]) -> Result<Option<T>, Error> {
        let Some((value, _)) = self.values.get(name) else { return Ok(None) };
        let found = words.iter().find(|(word, _)| word.as_bytes() == value.trim_ascii());
        let all = || words.iter().map(|(word, _)| *word).collect::<Vec<_>>().join(", ");
        found.map(|(_, it)| Some(*it)).ok_or_else(|| self.invalid(name, &format!("it can be {}", all())))
    }

    pub(super) fn invalid(&self, name: &str, advice: &str) -> Error {
        invalid(name, self.values.get(name).map_or(Origin::Text, |(_, origin)| *origin), advice)
    }
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Text => f.write_str("the connection string"),
            Self::Service => f.write_str("the service file"),
            Self::Variable(name) => write!(f, "the environment variable {name}"),
            Self::Home => f.write_str("the home folder"),
        }
    }
}

fn invalid(name: &str, origin: Origin, advice: &str) -> Error {
    refused(format!("{origin} has an invalid value for {name:?}; {advice}"))
}

fn unknown(name: &str, may_be_secret: bool, origin: Origin) -> Error {
    let is_word = name.chars().all(|letter| letter.is_ascii_alphabetic() || "_-.".contains(letter));
    refused(if is_word && !may_be_secret {
        format!("{origin} has the unknown option {name:?}; check the spelling, or leave it out")
    } else {
        format!(
            "{origin} has an unknown option, which is not shown because it may be a part of the password; quote or \
             percent-encode the password, and put it last to see the name"
        )
    })
}

/// On Unix a path need not be UTF-8.
pub(super) fn path(bytes: &[u8]) -> PathBuf {
    #[cfg(unix)]
    let path = <std::ffi::OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(bytes);
    #[cfg(not(unix))]
    let path = String::from_utf8_lossy(bytes).into_owned();
    path.into()
}
