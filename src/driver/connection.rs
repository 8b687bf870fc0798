//! A connection to the server, with our session settings. It sends and receives only while it is polled.

use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::future::try_join;
use tokio_postgres::config::{SslMode, SslNegotiation};
use tokio_postgres::tls::TlsConnect;
use tokio_postgres::{AsyncMessage, CancelToken, Client, Config, Error, SimpleQueryMessage};

use crate::connection::auth_methods::Screen;
use crate::connection::database::Database;
use crate::connection::engine::check_engine;
use crate::connection::fault::{Fault, FaultKind, ReadError};
use crate::connection::pooler::Route;
use crate::connection::tls::{Connector, Encryption};
use crate::error::ErrorKind;
use crate::panic_boundary::GuardedFuture;
use crate::sql::session::{IS_READ_ONLY, SettingsAttempts, own_process, settings, trial};

use super::cancel::{CancelOnDrop, CancelRoute};
use super::host::{Address, Host, Stream, within};
use super::{credentials, fallback, pool_mode, process_id};

/// Used if the settings have no `connect_timeout`.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// An open connection. The client sends statements, and the traffic carries them.
pub(crate) struct Connection {
    pub(crate) client: Client,
    pub(crate) traffic: Traffic,
    pub(crate) route: Route,
}

impl Connection {
    /// Connects to the first server that takes writes. If there is none and the database is for reading, connects to the first
    /// standby. The session gets our settings, unless there is a pooler.
    ///
    /// Each address has the full `connect_timeout` for socket, encryption, login and settings together. Fetching the
    /// password has the same time before that.
    pub(crate) async fn open(database: &Database) -> Result<Self, Fault> {
        Self::open_for(database, false).await
    }

    /// As [`open`](Self::open). For `listening`, it also finds out whether a pooler is in session mode.
    pub(crate) async fn open_for(database: &Database, listening: bool) -> Result<Self, Fault> {
        let checked = database.schema_name().check_chosen().and_then(|()| database.check_tls());
        checked.map_err(|error| Fault::of_settings(&error))?;
        match Self::open_any(database, false, listening).await {
            Err(fault) if fault.is_read_only() && database.is_for_reading() => {
                Self::open_any(database, true, listening).await
            }
            opened => opened,
        }
    }

    async fn open_any(database: &Database, reading: bool, listening: bool) -> Result<Self, Fault> {
        let mut faults = Vec::new();
        for host in Host::all(database) {
            match Box::pin(HostConnector::open(&host, database, reading, listening)).await {
                Ok(connection) => return Ok(connection),
                Err(fault) => faults.push(Fault { message: format!("{host}: {}", fault.message), ..fault }),
            }
        }
        Err(Fault::weightiest(faults))
    }
}

/// Connects to one host.
#[derive(Clone)]
pub(super) struct HostConnector<'a> {
    host: &'a Host,
    config: Config,
    encryption: Encryption,
    database: &'a Database,
    reading: bool,
    connect_timeout: Duration,
    has_logged_in: Arc<AtomicBool>,
}

impl<'a> HostConnector<'a> {
    /// Also returns the host's addresses, and a remark for a login that fails.
    pub(super) async fn new(
        host: &'a Host,
        database: &'a Database,
        reading: bool,
    ) -> Result<(Self, Vec<Address>, Option<String>), Fault> {
        let mut config = database.config().clone();
        let connect_timeout = config.get_connect_timeout().copied().unwrap_or(CONNECT_TIMEOUT);
        let addresses = host.addresses(connect_timeout).await.map_err(|error| unreachable(&error))?;
        let password = credentials::password(database, host, connect_timeout).await?;
        password.value.map(|password| config.password(password));
        let (encryption, has_logged_in) = Default::default();
        Ok((
            Self { host, config, encryption, database, reading, connect_timeout, has_logged_in },
            addresses,
            password.remark,
        ))
    }

    async fn open(host: &'a Host, database: &'a Database, reading: bool, listening: bool) -> Result<Connection, Fault> {
        let (connector, addresses, remark) = Self::new(host, database, reading).await?;
        let several = addresses.len() > 1;
        let mut faults = Vec::new();
        for address in addresses {
            match connector.open_in_any_mode(&address, listening).await {
                Ok(connection) => return Ok(connection),
                Err(fault) if several => {
                    faults.push(Fault { message: format!("{address}: {}", fault.message), ..fault });
                }
                Err(fault) => faults.push(fault),
            }
        }
        let mut fault = Fault::weightiest(faults);
        if let Some(dbname) = database.config().get_dbname().filter(|_| database.server().is_ambiguous) {
            fault = fault.without(dbname);
        }
        if fault.kind == FaultKind::Fatal(ErrorKind::Authentication) || fault.message.contains("password missing") {
            fault.message.extend(remark.map(|remark| format!("; {remark}")));
        }
        Err(fault)
    }

    /// `sslmode=prefer` and `allow` try the other way if the first is refused.
    pub(super) async fn open_in_any_mode(&self, address: &Address, listening: bool) -> Result<Connection, Fault> {
        let (first, second) = self.host.ssl_modes;
        let (fault, was_in_mode) = match self.in_mode(first).await {
            Ok(it) => match it.open_address(address, listening).await {
                Ok(connection) => return Ok(connection),
                Err(fault) if first == SslMode::Disable => (fault.clone(), fault.code.is_some()),
                // A timeout has no source. Like a fault after the login, it is no refusal of TLS.
                Err(fault) if fault.source.is_none() || it.has_logged_in.load(Ordering::Relaxed) => return Err(fault),
                Err(fault) => (fault, it.encryption.has_begun()),
            },
            Err(fault) if fault.kind == FaultKind::Connection => return Err(fault),
            Err(fault) => (fault, true),
        };
        let Some(second) = second.filter(|_| was_in_mode && fault.may_depend_on_tls()) else { return Err(fault) };
        // A fault without a code is one of TLS itself, which the application's client may not have.
        if second == SslMode::Disable && self.host.is_remote && fault.code.is_none() {
            return Err(Fault { message: format!("{}; for plain text, set sslmode=disable", fault.message), ..fault });
        }
        let again = async { self.in_mode(second).await?.open_address(address, listening).await };
        match (again.await, second) {
            (Ok(connection), SslMode::Disable) => {
                fallback::warn(self.host, &fault);
                Ok(connection)
            }
            (Ok(connection), _) => Ok(connection),
            (Err(other), SslMode::Disable) => Err(Fault::of_both(fault, other)),
            (Err(other), _) => Err(Fault::of_both(other, fault)),
        }
    }

    async fn in_mode(&self, mode: SslMode) -> Result<Self, Fault> {
        let mut it = Self { has_logged_in: Arc::default(), ..self.clone() };
        it.config.ssl_mode(mode);
        if mode != SslMode::Disable {
            it.encryption = credentials::encryption(self.database, self.host, self.connect_timeout).await?;
        }
        Ok(it)
    }

    async fn open_address(&self, address: &Address, listening: bool) -> Result<Connection, Fault> {
        let mut connection = self.guarded(self.set_up(address)).await?;
        if listening && connection.route.is_pooled() {
            connection.route =
                Box::pin(pool_mode::find(&mut connection, || self.guarded(self.log_in(address)))).await?;
        }
        Ok(connection)
    }

    /// Limits the time, and catches panics, because TLS settings can hold code of the user's.
    async fn guarded(&self, open: impl Future<Output = Result<Connection, Fault>>) -> Result<Connection, Fault> {
        let open = Box::pin(open);
        let opened = within(self.connect_timeout, async { Ok(GuardedFuture::new(|| open).await) }).await;
        opened.map_err(|late| unreachable(&late))?.unwrap_or_else(|panic| Err(Fault::client_panicked(&panic)))
    }

    async fn set_up(&self, address: &Address) -> Result<Connection, Fault> {
        let mut connection = self.log_in(address).await?;
        if self.database.is_pooled() || (!self.database.is_in_session_mode() && connection.has_pooler().await?) {
            connection.try_out(self.reading).await?;
        } else {
            connection.route = Route::Direct;
            connection.traffic.cancel_route =
                Some(Arc::new(self.cancel_route(address, connection.client.cancel_token())));
            connection.settle_in(self.reading).await?;
        }
        Ok(connection)
    }

    /// Sends no statement. The session counts as shared until we know better.
    async fn log_in(&self, address: &Address) -> Result<Connection, Fault> {
        let mut stream = Stream::connect(address, &self.config).await.map_err(|error| unreachable(&error))?;
        if self.host.lacks_tls && stream.is_offered_tls().await.map_err(|error| unreachable(&error))? {
            return Err(Fault::lacks_tls());
        }
        let methods = self.database.server().auth_methods;
        stream.screen = match (self.config.get_ssl_mode(), self.config.get_ssl_negotiation()) {
            (SslMode::Disable, _) => Screen::new(methods),
            (_, SslNegotiation::Direct) => Screen::default(),
            _ => Screen::after_asking_for_tls(methods),
        };
        let connector = self.encryption.connector();
        let login = self.config.connect_raw(stream, connector).await;
        let (client, raw) = login.map_err(Fault::of_log_in)?;
        self.has_logged_in.store(true, Ordering::Relaxed);
        check_engine(|name| raw.parameter(name)).map_err(|error| Fault::of_settings(&error))?;
        Ok(Connection { client, traffic: Traffic { raw: Ok(raw), cancel_route: None }, route: Route::Pooler })
    }

    fn cancel_route(&self, address: &Address, token: CancelToken) -> CancelRoute {
        CancelRoute {
            token,
            address: address.clone(),
            config: self.config.clone(),
            encryption: self.encryption.clone(),
        }
    }
}

impl Connection {
    /// A pooler makes up the process id that it announces, because it has not chosen a session yet.
    async fn has_pooler(&mut self) -> Result<bool, Fault> {
        Ok(process_id::announced(&self.client) != Some(self.process().await?))
    }

    /// The id of the server's process that answers now.
    pub(super) async fn process(&mut self) -> Result<i32, Fault> {
        Ok(self.ask(&own_process()).await?.0)
    }

    /// Asks a question that needs no settings. Its row has the id of the server's process, and a text.
    pub(super) async fn ask(&mut self, question: &str) -> Result<(i32, Option<String>), Fault> {
        let mut attempts = SettingsAttempts::new();
        let answer = loop {
            match self.traffic.drive(self.client.simple_query(question)).await {
                Err(fault) if attempts.may_go_on(&fault) => {}
                answer => break answer.map_err(Fault::not_sent)?,
            }
        };
        let read = |message: &SimpleQueryMessage| {
            let SimpleQueryMessage::Row(row) = message else { return None };
            Some((row.try_get(0).ok()??.parse().ok()?, row.try_get(1).ok()?.map(str::to_owned)))
        };
        answer.iter().find_map(read).ok_or_else(|| Fault::from(ReadError::new("no process id")).not_sent())
    }

    /// Over a pooler the session belongs to others too, so it gets no settings.
    async fn try_out(&mut self, reading: bool) -> Result<(), Fault> {
        let answer = self.traffic.drive(self.client.simple_query(&trial(reading))).await.map_err(Fault::not_sent)?;
        check_writes(&answer, reading)
    }

    async fn settle_in(&mut self, reading: bool) -> Result<(), Fault> {
        let mut attempts = SettingsAttempts::new();
        loop {
            match self.send_settings(reading).await {
                Err(fault) if attempts.may_go_on(&fault) => {}
                settled => return settled,
            }
        }
    }

    async fn send_settings(&mut self, reading: bool) -> Result<(), Fault> {
        // Asked after the settings, because they undo a role's own default of read-only transactions.
        let questions = try_join(self.client.batch_execute(settings()), self.client.simple_query(IS_READ_ONLY));
        let ((), answer) = self.traffic.drive(questions).await.map_err(Fault::not_sent)?;
        check_writes(&answer, reading)
    }
}

/// `answer` is that to [`IS_READ_ONLY`].
fn check_writes(answer: &[SimpleQueryMessage], reading: bool) -> Result<(), Fault> {
    let read_only = answer.iter().any(|it| matches!(it, SimpleQueryMessage::Row(row) if row.get(0) == Some("on")));
    if read_only && !reading { Err(Fault::takes_no_writes()) } else { Ok(()) }
}

fn unreachable(error: &io::Error) -> Fault {
    Fault::connection(error.to_string()).not_sent()
}

type Raw = tokio_postgres::Connection<Stream, <Connector as TlsConnect<Stream>>::Stream>;

/// Sends and receives the bytes of a connection while it is polled. After the connection's end, each poll returns the
/// reason.
pub(crate) struct Traffic {
    raw: Result<Raw, Fault>,
    /// How to cancel a statement. `None` means that there is a pooler. It may have given the server's connection to
    /// another client when the request arrives. PgBouncer 1.18 can even crash (its issue 801).
    cancel_route: Option<Arc<CancelRoute>>,
}

impl Traffic {
    /// Returns the next notification, or the reason of the connection's end. Poll it until it is pending.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<String, Fault>> {
        let raw = match &mut self.raw {
            Ok(raw) => raw,
            Err(fault) => return Poll::Ready(Err(fault.clone())),
        };
        let end = loop {
            // Polled as a future, the connection would drop notifications.
            match ready!(raw.poll_message(cx)) {
                Some(Ok(AsyncMessage::Notification(it))) => return Poll::Ready(Ok(it.payload().to_owned())),
                Some(Ok(_)) => {}
                Some(Err(error)) => break Fault::from_postgres(error),
                None => break Fault::connection("the connection was closed"),
            }
        };
        // Statements that wait for answers fail when the raw connection is dropped.
        self.raw = Err(end.clone());
        Poll::Ready(Err(end))
    }

    /// For a statement that is sent now.
    pub(super) fn cancel_on_drop(&self) -> CancelOnDrop {
        CancelOnDrop::new(self.cancel_route.as_ref())
    }

    /// Runs `work`, which sends statements over this connection. If the future is dropped, the server cancels the
    /// statement.
    pub(crate) async fn drive<T>(&mut self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Fault> {
        let mut cancel_on_drop = self.cancel_on_drop();
        let result = self.complete(work).await;
        cancel_on_drop.answered();
        result
    }

    async fn complete<T>(&mut self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Fault> {
        let mut work = pin!(work);
        poll_fn(|cx| {
            // First `work`, which sends; then the traffic; then `work` again, which may have got its answer.
            if let Poll::Ready(result) = work.as_mut().poll(cx) {
                return Poll::Ready(result.map_err(Fault::from_postgres));
            }
            let end = loop {
                match self.poll(cx) {
                    Poll::Ready(Ok(_)) => {}
                    Poll::Ready(Err(fault)) => break Some(fault),
                    Poll::Pending => break None,
                }
            };
            match (work.as_mut().poll(cx), end) {
                (Poll::Ready(Err(error)), Some(fault)) if error.is_closed() => Poll::Ready(Err(fault)),
                (Poll::Ready(result), _) => Poll::Ready(result.map_err(Fault::from_postgres)),
                (Poll::Pending, Some(fault)) => Poll::Ready(Err(fault)),
                (Poll::Pending, None) => Poll::Pending,
            }
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use futures_lite::future::block_on;
    use test_support::cluster::Cluster;

    use super::*;

    #[test]
    fn a_build_without_tls_refuses_a_server_as_soon_as_that_offers_it() {
        let server = Cluster::start().unwrap();
        let database = Database::new(&format!("{}?sslmode=disable", server.url())).unwrap();
        let mut host = Host::all(&database).pop().unwrap();
        host.lacks_tls = true;
        let open = || block_on(HostConnector::open(&host, &database, false, false)).map(drop);
        open().unwrap();

        let own = rcgen::generate_simple_self_signed([]).unwrap();
        server.present("own", &own.cert.pem(), &own.signing_key.serialize_pem()).unwrap();
        let error = open().unwrap_err().to_error("connecting");
        assert_eq!(error.kind(), ErrorKind::Tls);
        assert!(["`tls-ring`", "sslmode=disable"].iter().all(|it| error.to_string().contains(it)), "{error}");
    }
}
