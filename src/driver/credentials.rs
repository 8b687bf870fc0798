//! Fetches the password and the certificates for a new connection.
//!
//! Files and the application's callback may block for any time. So other threads wait for them, never the one that
//! renews leases.

use std::path::Path;
use std::sync::Arc;
use std::thread::Builder;
use std::time::Duration;
use std::{fs, io};

use async_io::Timer;
use blocking::unblock;

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::connection::password::{Callback, Login};
use crate::connection::password_file;
use crate::connection::tls::{Encryption, Files};
use crate::panic_boundary::guarded;

use super::host::{Host, within};

/// How many calls of one callback may run at once. Otherwise one that hangs would take a thread with each attempt.
const MOST_CALLS: usize = 16;
const LOOK_AGAIN: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(super) struct Password {
    /// `None` means that the one in the settings counts, if there is one.
    pub(super) value: Option<Vec<u8>>,
    /// For the error, if the server refuses the login.
    pub(super) remark: Option<String>,
}

pub(super) async fn password(database: &Database, host: &Host, timeout: Duration) -> Result<Password, Fault> {
    if let Some(callback) = &database.password_callback {
        let answer = within(timeout, ask(callback, login(database, host))).await;
        let answer = answer.unwrap_or_else(|error| Err(format!("failed: {error}")));
        let value = answer.map_err(|what| Fault::connection(format!("the password callback {what}")).not_sent())?;
        let remark = "the password is from the callback".to_owned();
        return Ok(Password { value: Some(value.into_bytes()), remark: Some(remark) });
    }
    let file = database.server().password_file.as_ref().filter(|_| database.config().get_password().is_none());
    let Some(file) = file else { return Ok(Password::default()) };
    let (path, login) = (file.clone(), login(database, host));
    let found = within(timeout, unblock(move || Ok(password_file::find(&read_private(&path)?, &login)))).await;
    // The server may need no password, so a file that can't be used is no fault yet.
    let remark = match &found {
        Ok(Some(_)) => format!("the password is from {}", file.display()),
        Ok(None) => format!("no line of {} fits", file.display()),
        Err(error) => format!("the password file {} is not used: {error}", file.display()),
    };
    Ok(Password { value: found.ok().flatten(), remark: Some(remark) })
}

/// It has the defaults of the client and the server.
fn login(database: &Database, host: &Host) -> Login {
    let config = database.config();
    let user = config.get_user().map_or_else(|| whoami::username().unwrap_or_default(), str::to_owned);
    Login { host: host.label(), port: host.port, dbname: config.get_dbname().unwrap_or(&user).to_owned(), user }
}

/// Does not use the shared pool of threads, because the look-ups of names need that.
async fn ask(callback: &Arc<Callback>, login: Login) -> io::Result<Result<String, String>> {
    let call = loop {
        let call = Arc::clone(&callback.calls);
        if Arc::strong_count(&call) <= MOST_CALLS + 1 {
            break call;
        }
        drop(call);
        Timer::after(LOOK_AGAIN).await;
    };
    let ((sender, answer), callback) = (async_channel::bounded(1), Arc::clone(callback));
    Builder::new().name("venturi-password".to_owned()).spawn(move || {
        // This fails if the attempt to connect was given up.
        let _ = sender.try_send(callback.call(&login));
        drop(call);
    })?;
    answer.recv().await.map_err(io::Error::other)
}

/// Like libpq, it refuses a file that other users may read.
fn read_private(path: &Path) -> io::Result<Vec<u8>> {
    let metadata = fs::metadata(path)?;
    if !metadata.is_file() {
        return Err(io::Error::other("it is not a plain file"));
    }
    #[cfg(unix)]
    if std::os::unix::fs::MetadataExt::mode(&metadata) & 0o077 != 0 {
        return Err(io::Error::other("other users have access to it; run chmod 600"));
    }
    fs::read(path)
}

pub(super) async fn encryption(database: &Database, host: &Host, timeout: Duration) -> Result<Encryption, Fault> {
    let database = database.clone();
    let name = host.server_name.clone();
    // The crypto provider may be the application's code.
    let made = within(timeout, unblock(move || Ok(guarded(|| Encryption::of(&database, &name, &Disk))))).await;
    let made = made.map_err(|late| Fault::connection(format!("reading the certificates: {late}")).not_sent())?;
    made.map_err(|panic| Fault::client_panicked(&panic))?.map_err(|error| Fault::of_settings(&error))
}

struct Disk;

impl Files for Disk {
    #[cfg(feature = "tls")]
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        fs::read(path)
    }

    #[cfg(feature = "tls")]
    fn platform_authorities(&self) -> Vec<rustls::pki_types::CertificateDer<'static>> {
        rustls_native_certs::load_native_certs().certs
    }
}
