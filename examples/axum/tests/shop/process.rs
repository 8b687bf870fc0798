//! The shop as a process, on a private server.

use std::fs;
use std::io::{self, BufRead, BufReader, Lines, Write};
use std::net::TcpStream;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use test_support::cluster::Cluster;
use test_support::wait::until;

/// Long enough for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Dropping it kills the process with SIGKILL.
pub struct Shop {
    pub address: String,
    child: Child,
    said: Lines<BufReader<ChildStdout>>,
}

impl Shop {
    pub fn start(server: &Cluster, version: u32) -> Self {
        Self::start_at(server, version, "127.0.0.1:0")
    }

    pub fn start_at(server: &Cluster, version: u32, address: &str) -> Self {
        // The shop writes a migration, so it gets a copy of the folder.
        let migrations = server.folder().join("migrations");
        fs::create_dir_all(&migrations).unwrap();
        fs::write(migrations.join("0002_shop.sql"), include_str!("../../migrations/0002_shop.sql")).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_shop"));
        command.current_dir(server.folder()).env("DATABASE_URL", server.url()).env("ADDRESS", address);
        command.env("CHECKOUT_VERSION", version.to_string()).env("OPERATOR_PASSWORD", "secret");
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut said = BufReader::new(child.stdout.take().unwrap()).lines();
        let address = said.next().unwrap().unwrap().strip_prefix("listening on ").unwrap().to_owned();
        Self { address, child, said }
    }

    /// Sends SIGTERM, and expects an end in good order.
    pub fn stop(mut self) {
        let pid = self.child.id().to_string();
        assert!(Command::new("sh").args(["-c", "kill -s TERM \"$1\"", "sh", &pid]).status().unwrap().success());
        until("the shop has ended", || self.child.try_wait().unwrap().is_some());
        assert!(self.said.next().unwrap().unwrap().starts_with("stopped after"));
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

/// Returns the status of the answer, or `None` if none has come.
pub fn request(address: &str, method_and_path: &str, form: &str) -> Option<u16> {
    request_with(address, method_and_path, "", form)
}

/// The same with further headers, each with its line end.
pub fn request_with(address: &str, method_and_path: &str, headers: &str, form: &str) -> Option<u16> {
    let mut connection = TcpStream::connect(address).ok()?;
    connection.set_read_timeout(Some(TIMEOUT)).ok()?;
    let request = format!(
        "{method_and_path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{headers}\
         Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{form}",
        form.len()
    );
    connection.write_all(request.as_bytes()).ok()?;
    io::read_to_string(connection).ok()?.strip_prefix("HTTP/1.1 ")?.get(..3)?.parse().ok()
}
