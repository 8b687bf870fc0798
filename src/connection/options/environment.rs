//! Fills the gaps of a connection string from libpq's variables, its service files and its files in the home folder.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use crate::connection::refused;
use crate::error::Error;

use super::names::{OPTIONS, UNSUPPORTED};
use super::syntax::Pair;
use super::{Options, Origin, service};

const URL: &str = "DATABASE_URL";

/// Without [`URL`], one of these must say where the database is. Otherwise a forgotten variable would lead to any
/// local server.
const LOCATION_VARIABLES: [&str; 4] = ["PGHOST", "PGHOSTADDR", "PGDATABASE", "PGSERVICE"];

/// The options that say how a server is checked, beside `sslmode` and `channel_binding`.
const PROTECTING: [&str; 5] = ["gssencmode", "require_auth", "ssl_min_protocol_version", "sslcrl", "sslrootcert"];

/// The variable with the home folder, and in it the password file, the service file and the folder of certificates.
const HOME: [&str; 4] = if cfg!(windows) {
    ["APPDATA", "postgresql/pgpass.conf", "postgresql/.pg_service.conf", "postgresql"]
} else {
    ["HOME", ".pgpass", ".pg_service.conf", ".postgresql"]
};

/// The variables at one moment. An empty one counts as missing.
pub(in crate::connection) struct Environment(BTreeMap<OsString, OsString>);

impl Environment {
    pub(in crate::connection) fn new(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let is_ours = |name: &OsString| name.as_encoded_bytes().starts_with(b"PG") || name == URL || name == HOME[0];
        Self(variables.into_iter().filter(|(name, _)| is_ours(name)).collect())
    }

    /// The connection string. It is empty if libpq's variables say where the database is.
    pub(in crate::connection) fn url(&self) -> Result<&str, Error> {
        let problem = match self.0.get(&OsString::from(URL)).map(|url| url.to_str()) {
            Some(Some(url)) if !url.trim().is_empty() => return Ok(url),
            None if self.names_a_location() => return Ok(""),
            None => "is not set",
            Some(Some(_)) => "is empty",
            Some(None) => "is not UTF-8",
        };
        Err(refused(format!(
            "the environment variable {URL} {problem}; set it to something like postgres://user:password@host/database"
        )))
    }

    pub(in crate::connection) fn names_a_location(&self) -> bool {
        LOCATION_VARIABLES.iter().any(|name| self.get(name).is_some())
    }

    /// A service that the string names counts before `inherited`, and that before all variables.
    pub(in crate::connection) fn fill(&self, options: &mut Options, inherited: &Options) -> Result<(), Error> {
        let variables = self.variables()?;
        let is_named = options.values.contains_key("service");
        if !is_named {
            options.fill(inherited);
        }
        if let Some(name) = if is_named { &*options } else { &variables }.text("service")? {
            let service = self.service(name)?;
            options.fill(&service);
        }
        options.fill(inherited);
        options.fill(&variables);
        options.values.remove("service");
        self.add_files(options);
        Ok(())
    }

    /// Fills only the gaps that protect the connection, because the application's own client
    /// probably obeys them. The environment can neither redirect nor weaken such a connection.
    pub(in crate::connection) fn protect(&self, options: &mut Options) -> Result<(), Error> {
        // Such a string is refused, with advice.
        if options.values.contains_key("service") {
            return Ok(());
        }
        let mut found = Options::default();
        self.fill(&mut found, &Options::default())?;
        let (requires_tls, is_bound) = (found.requires_tls(), found.bytes("channel_binding") == Some(b"require"));
        found.values.retain(|name, _| match *name {
            "sslmode" => requires_tls,
            "channel_binding" => is_bound,
            name => PROTECTING.contains(&name),
        });
        // Unlike ours, the `require` of other clients accepts any certificate unless a file of
        // authorities is named. The variable was set for them, and their servers must stay usable.
        let has_roots = found.bytes("sslrootcert").or(options.bytes("sslrootcert")).is_some();
        if let Some((mode, _)) = found.values.get_mut("sslmode").filter(|(mode, _)| mode == b"require" && !has_roots) {
            *mode = b"no-verify".to_vec();
        }
        options.fill(&found);
        Ok(())
    }

    fn variables(&self) -> Result<Options, Error> {
        let unsupported = UNSUPPORTED.map(|(name, variable, _)| (name, variable));
        let mut options = Options::default();
        // `PGSSLMODE` counts instead of the older `PGREQUIRESSL`, because it comes later.
        for (name, variable) in [("requiressl", "PGREQUIRESSL")].into_iter().chain(OPTIONS).chain(unsupported) {
            if let Some(value) = self.get(variable).map(|value| value.as_encoded_bytes().to_vec()) {
                options.set(Pair { name: name.to_owned(), value, may_be_secret: false }, Origin::Variable(variable))?;
            }
        }
        Ok(options)
    }

    fn service(&self, name: &str) -> Result<Options, Error> {
        let own = self.get("PGSERVICEFILE").map(PathBuf::from).or_else(|| self.in_home(HOME[2]));
        let shared = self.get("PGSYSCONFDIR").map(|folder| Path::new(folder).join("pg_service.conf"));
        let files: Vec<PathBuf> = own.into_iter().chain(shared).collect();
        for file in &files {
            let text = match std::fs::read(file) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                read => read.map_err(|error| refused(format!("the service file {}: {error}", file.display())))?,
            };
            if let Some(options) = service::find(&text, name)? {
                return Ok(options);
            }
        }
        Err(refused(format!("the service is in none of the files {files:?}; check its name, or set PGSERVICEFILE")))
    }

    /// The password file may appear later. Certificates count only if they are there now.
    fn add_files(&self, options: &mut Options) {
        let certificate = |file: &str| Some(self.in_home(HOME[3])?.join(file)).filter(|path| path.exists());
        for (name, file) in [
            ("passfile", self.in_home(HOME[1])),
            ("sslrootcert", certificate("root.crt")),
            ("sslcrl", certificate("root.crl")),
            ("sslcert", certificate("postgresql.crt")),
            ("sslkey", certificate("postgresql.key")),
        ] {
            if let Some(file) = file.filter(|_| options.bytes(name).is_none()) {
                options.values.insert(name, (file.into_os_string().into_encoded_bytes(), Origin::Home));
            }
        }
    }

    fn in_home(&self, file: &str) -> Option<PathBuf> {
        Some(Path::new(self.get(HOME[0])?).join(file))
    }

    fn get(&self, name: &str) -> Option<&OsString> {
        self.0.get(&OsString::from(name)).filter(|value| !value.is_empty())
    }
}
