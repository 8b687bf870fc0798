//! Changes the settings and files of a running server.

use std::time::{Duration, Instant};

use super::{Cluster, ClusterError, DATABASE, RESTART_WITHIN};
use crate::NONSTANDARD_STRINGS;

/// Defaults that change how the server reads or writes values. No result may depend on them.
const ODD_DEFAULTS: [(&str, &str); 9] = [
    ("array_nulls", "off"),
    ("backslash_quote", "off"),
    ("bytea_output", "escape"),
    ("DateStyle", "SQL, DMY"),
    ("extra_float_digits", "-3"),
    ("IntervalStyle", "sql_standard"),
    ("TimeZone", "Pacific/Chatham"),
    ("timezone_abbreviations", "Australia"),
    ("transform_null_equals", "on"),
];

/// As on a server in FIPS mode. The server finds its own functions by their numbers, so replacing
/// one has no effect. A session that runs the functions of an earlier release sets `test.has_md5`.
const WITHOUT_MD5: &str = "
    ALTER FUNCTION pg_catalog.md5(text) RENAME TO former_md5;
    ALTER FUNCTION pg_catalog.md5(bytea) RENAME TO former_md5;
    CREATE FUNCTION pg_catalog.md5(text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT
      AS $$ BEGIN
        IF current_setting('test.has_md5', true) = 'on' THEN RETURN former_md5($1); END IF;
        RAISE EXCEPTION 'could not compute MD5 hash: unsupported';
      END $$;
    CREATE FUNCTION pg_catalog.md5(bytea) RETURNS text LANGUAGE sql IMMUTABLE STRICT RETURN md5($1::text);";

impl Cluster {
    /// Gives new sessions in [`DATABASE`] unusual settings for numbers, times, strings and arrays,
    /// and lets `md5()` fail there.
    pub fn use_odd_defaults(&self) -> Result<(), ClusterError> {
        self.psql(WITHOUT_MD5)?;
        let alter = format!("ALTER DATABASE {DATABASE} SET");
        let odd = ODD_DEFAULTS.map(|(name, value)| format!("{alter} {name} = '{value}';")).concat();
        self.psql(&format!("{odd} {NONSTANDARD_STRINGS}; {alter} standard_conforming_strings FROM CURRENT")).map(drop)
    }

    /// Changes a setting. Returns when new sessions have it, and the server has read all its files again.
    pub fn set(&self, name: &str, value: &str) -> Result<(), ClusterError> {
        self.psql(&format!("ALTER SYSTEM SET {name} = '{value}'; SELECT pg_reload_conf()"))?;
        let deadline = Instant::now() + RESTART_WITHIN;
        while self.psql(&format!("SHOW {name}"))? != value {
            if Instant::now() >= deadline {
                return Err(ClusterError::new(format!("{name} does not become {value}: {}", self.log()?)));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok(())
    }

    /// Writes a file into the data folder. The server does it, because it must own its keys.
    pub fn write(&self, file: &str, text: &str) -> Result<(), ClusterError> {
        let lines = format!("regexp_split_to_table('{}', '\\r?\\n')", text.trim_end());
        self.psql(&format!("COPY (SELECT {lines}) TO PROGRAM 'umask 077; cat > {file}'")).map(drop)
    }

    /// Switches TLS on with this certificate and its key, in PEM. Each call needs another `name`.
    pub fn present(&self, name: &str, certificate: &str, key: &str) -> Result<(), ClusterError> {
        let file = format!("{name}.pem");
        self.write(&file, &format!("{certificate}{key}"))?;
        self.psql(&format!("ALTER SYSTEM SET ssl_key_file = '{file}'; ALTER SYSTEM SET ssl = on"))?;
        self.set("ssl_cert_file", &file)
    }

    /// Puts these lines before the usual ones of `pg_hba.conf`. They count after the next [`set`](Self::set).
    pub fn admit(&self, lines: &str) -> Result<(), ClusterError> {
        self.write("pg_hba.conf", &format!("{lines}\nlocal all all trust\nhost all all 127.0.0.1/32 scram-sha-256"))
    }
}
