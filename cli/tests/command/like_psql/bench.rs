//! Two servers and a home folder. The servers' logs say where psql and venturi have arrived.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use test_support::cluster::{Cluster, find_server_binaries};

use super::certificates::{Authority, Identity, named};

/// The result of a client that could not connect.
pub(super) const REFUSED: &str = "refused";

/// Each password has this word, and no message may have it.
const SECRET: &str = "sesame";

const ROLES: &str = r#"
    CREATE ROLE ada LOGIN PASSWORD 'sesame'; CREATE ROLE "ada@corp" LOGIN PASSWORD 'sesame';
    CREATE ROLE odd LOGIN PASSWORD 'sesame/:?%\ +'; CREATE ROLE slash LOGIN PASSWORD 'sesame/?%';
    CREATE ROLE secure LOGIN PASSWORD 'sesame'; CREATE ROLE plain LOGIN PASSWORD 'sesame';
    CREATE ROLE clear LOGIN PASSWORD 'sesame'; CREATE ROLE card LOGIN;
    CREATE DATABASE ada; CREATE DATABASE fenced; ALTER SYSTEM SET log_connections = on"#;

const RULES: &str = "hostnossl all secure 127.0.0.1/32 reject\nhostssl all plain 127.0.0.1/32 reject\n\
                     host all clear 127.0.0.1/32 password\nhostssl all card 127.0.0.1/32 cert";

pub(super) struct Bench {
    /// It has TLS.
    pub(super) a: Cluster,
    b: Cluster,
    pub(super) authority: Authority,
    home: PathBuf,
    psql: PathBuf,
    psql_version: u32,
    wrong: Vec<String>,
}

impl Bench {
    pub(super) fn new() -> Self {
        let (a, b) = (Cluster::start().expect("a server"), Cluster::start().expect("a server"));
        let (authority, home) = (Authority::new(), a.folder().join("home"));
        a.psql(&format!("{ROLES}; ALTER DATABASE fenced SET default_transaction_read_only = on")).expect("roles");
        a.psql("ALTER SYSTEM SET ssl_ca_file = 'clients.pem'").expect("a superuser");
        a.write("clients.pem", &authority.pem()).and_then(|()| a.admit(RULES)).expect("files");
        b.psql(ROLES).and_then(|_| b.set("log_connections", "on")).expect("roles");
        let candidates = [find_server_binaries().expect("a server").join("psql"), "psql".into()];
        let found = candidates.into_iter().find_map(|psql| Some((version_of(&psql).filter(|it| *it >= 15)?, psql)));
        let (psql_version, psql) = found.expect("psql 15 or later is on the PATH; older ones ignore HOME");
        let bench = Self { a, b, authority, home, psql, psql_version, wrong: vec![] };
        bench.write("ca.pem", &bench.authority.pem());
        bench.write("foreign.pem", &Authority::new().pem());
        bench.present("usual", &bench.authority.sign(&named("ignored.test", &["db.test", "127.0.0.1"])));
        bench
    }

    /// Gives the first server this certificate, and clients a copy in `NAME.pem`.
    pub(super) fn present(&self, name: &str, identity: &Identity) {
        self.a.present(name, &identity.certificate, &identity.key).expect("a certificate");
        self.write(&format!("{name}.pem"), &identity.certificate);
    }

    /// Writes a file into the home folder.
    pub(super) fn write(&self, file: &str, text: &str) {
        self.write_bytes(file, self.fill(text).as_bytes());
    }

    pub(super) fn write_bytes(&self, file: &str, bytes: &[u8]) {
        let path = self.home.join(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(&path, bytes).expect("a file");
        self.set_mode(file, 0o600);
    }

    pub(super) fn set_mode(&self, file: &str, mode: u32) {
        fs::set_permissions(self.home.join(file), fs::Permissions::from_mode(mode)).expect("our own file");
    }

    pub(super) fn remove(&self, file: &str) {
        fs::remove_file(self.home.join(file)).expect("it is there");
    }

    /// Both arrive at `wanted`: server, user, database and encryption. Or it is `refused: ` and words of our error.
    ///
    /// A case is a connection string, with variables before ` | ` if it has some.
    pub(super) fn same(&mut self, case: &str, wanted: &str) {
        self.differs(case, wanted.split(':').next().unwrap_or_default(), wanted);
    }

    /// The same, for options that an older psql does not know.
    pub(super) fn same_since(&mut self, version: u32, case: &str, wanted: &str) {
        if self.psql_version < version { self.differs(case, REFUSED, wanted) } else { self.same(case, wanted) }
    }

    pub(super) fn differs(&mut self, case: &str, of_psql: &str, of_venturi: &str) {
        let mut psql = Command::new(&self.psql);
        psql.args(["--no-psqlrc", "--no-password", "--command", "SELECT"]);
        self.check(psql, "--dbname", case, of_psql);
        self.with_flags(&[], case, of_venturi);
    }

    /// Runs only venturi.
    pub(super) fn with_flags(&mut self, flags: &[&str], case: &str, wanted: &str) {
        let mut venturi = Command::new(env!("CARGO_BIN_EXE_venturi"));
        venturi.args(["migrate", "--dry-run"]).args(flags.iter().map(|flag| self.fill(flag)));
        self.check(venturi, "--database-url", case, wanted);
    }

    fn check(&mut self, mut client: Command, flag: &str, case: &str, wanted: &str) {
        let (variables, text) = case.split_once(" | ").unwrap_or(("", case));
        client.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("HOME", &self.home);
        // A client that finds no host must not reach a server of this machine. The platform trusts a foreign authority.
        client.env("PGHOST", &self.home).env("SSL_CERT_FILE", self.home.join("foreign.pem"));
        let variables = variables.split(' ').filter_map(|variable| variable.split_once('='));
        client.envs(variables.map(|(name, value)| (name, self.fill(value))));
        if !text.is_empty() {
            client.args([flag, &self.fill(text)]);
        }
        let servers = [("b", &self.b), ("a", &self.a)].map(|(name, it)| (name, it, it.log().expect("a log").len()));
        let done = client.stdin(Stdio::null()).output().expect("the client runs");
        let said = String::from_utf8_lossy(&done.stderr);
        let arrived = servers.iter().find_map(|(name, it, before)| arrival(name, &it.log().ok()?[*before..]));
        let arrived = arrived.filter(|_| done.status.success()).unwrap_or_else(|| REFUSED.to_owned());
        let (wanted, words) = wanted.split_once(": ").unwrap_or((wanted, ""));
        let leaks = flag == "--database-url" && said.contains(SECRET);
        if arrived != wanted || !said.contains(&self.fill(words)) || leaks {
            self.wrong.push(format!("{flag} {case:?}\n  wanted: {wanted} {words}\n  got: {arrived} {}", said.trim()));
        }
    }

    fn fill(&self, text: &str) -> String {
        let socket = self.a.folder().display().to_string();
        text.replace("{a}", &self.a.port().to_string())
            .replace("{b}", &self.b.port().to_string())
            .replace("{socket}", &socket)
            .replace("{%socket}", &socket.replace('/', "%2F"))
            .replace("{home}", &self.home.display().to_string())
    }

    pub(super) fn assert_all_is_as_wanted(&self) {
        assert!(self.wrong.is_empty(), "{} are wrong:\n{}", self.wrong.len(), self.wrong.join("\n"));
    }
}

/// The last login in this part of a log.
fn arrival(server: &str, log: &str) -> Option<String> {
    let line = log.lines().rfind(|line| line.contains("connection authorized"))?;
    let field = |name: &str| line.split(' ').find_map(|word| word.strip_prefix(name));
    let encryption = if line.contains("SSL enabled") { "tls" } else { "plain" };
    Some(format!("{server} {} {} {encryption}", field("user=")?, field("database=")?))
}

fn version_of(psql: &std::path::Path) -> Option<u32> {
    let version = String::from_utf8(Command::new(psql).arg("--version").output().ok()?.stdout).ok()?;
    version.split(|it: char| !it.is_ascii_digit()).find_map(|it| it.parse().ok())
}
