//! Finds the server's addresses, and opens sockets that work on any executor.

use std::fmt;
use std::io::{Error, ErrorKind, Result};
use std::net::{IpAddr, Shutdown, SocketAddr, TcpStream, ToSocketAddrs};
#[cfg(unix)]
use std::os::unix::net::UnixStream;
#[cfg(unix)]
use std::path::PathBuf;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use async_io::{Async, Timer};
use futures_lite::{AsyncRead as _, AsyncReadExt as _, AsyncWrite as _, AsyncWriteExt as _, future};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::Config;
use tokio_postgres::config::{Host as HostName, SslMode};

use crate::connection::auth_methods::Screen;
use crate::connection::database::Database;
use crate::connection::server::DEFAULT_PORT;

/// The message `SSLRequest` of the protocol: its length, and its code.
const TLS_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

/// One host of the connection settings.
#[derive(Debug)]
pub(super) struct Host {
    name: Name,
    pub(super) port: u16,
    /// The mode to try first, and the one to try if that is refused.
    pub(super) ssl_modes: (SslMode, Option<SslMode>),
    /// Its data may leave this machine, so plain text is no way out if TLS fails.
    pub(super) is_remote: bool,
    /// It is refused if it offers TLS, because this build has none.
    pub(super) lacks_tls: bool,
    /// The name that the server's certificate must have.
    pub(super) server_name: String,
    /// The name may be a part of the password.
    is_hidden: bool,
}

#[derive(Debug)]
enum Name {
    Named(String),
    Numbered(IpAddr),
    #[cfg(unix)]
    Folder(PathBuf),
}

#[derive(Clone, Debug)]
pub(super) enum Address {
    Tcp(SocketAddr),
    #[cfg(unix)]
    Unix(PathBuf),
}

impl Host {
    /// The hosts of the settings, in the order in which to try them.
    pub(super) fn all(database: &Database) -> Vec<Self> {
        let config = database.config();
        let (names, numbers, ports) = (config.get_hosts(), config.get_hostaddrs(), config.get_ports());
        let port = |nth: usize| ports.get(nth).or(ports.first()).copied().unwrap_or(DEFAULT_PORT);
        let name = |nth: usize| match (numbers.get(nth), names.get(nth)) {
            // `hostaddr` is there to save the look-up of the name.
            (Some(number), _) => Some(Name::Numbered(*number)),
            (None, Some(HostName::Tcp(name))) => Some(Name::of(name)),
            #[cfg(unix)]
            (None, Some(HostName::Unix(folder))) => Some(Name::Folder(folder.clone())),
            (None, None) => None,
        };
        let server_name = |nth: usize| match (names.get(nth), numbers.get(nth)) {
            (Some(HostName::Tcp(name)), _) => name.clone(),
            (_, number) => number.map(ToString::to_string).unwrap_or_default(),
        };
        let host = |nth| {
            Some(Self {
                name: name(nth)?,
                port: port(nth),
                ssl_modes: database.ssl_modes(nth),
                is_remote: database.is_remote(nth),
                lacks_tls: database.lacks_tls_for(nth),
                server_name: server_name(nth),
                is_hidden: database.server().is_ambiguous,
            })
        };
        (0..names.len().max(numbers.len())).filter_map(host).collect()
    }

    /// The host as a password file or a callback knows it.
    pub(super) fn label(&self) -> String {
        match &self.name {
            #[cfg(unix)]
            Name::Folder(folder) => folder.display().to_string(),
            _ => self.server_name.clone(),
        }
    }

    /// Looks the name up, on another thread, because the system's resolver can block for many seconds.
    pub(super) async fn addresses(&self, timeout: Duration) -> Result<Vec<Address>> {
        let port = self.port;
        match &self.name {
            Name::Numbered(number) => Ok(vec![Address::Tcp(SocketAddr::new(*number, port))]),
            #[cfg(unix)]
            Name::Folder(folder) => Ok(vec![Address::Unix(folder.join(format!(".s.PGSQL.{port}")))]),
            Name::Named(name) => {
                let name = name.clone();
                let look_up = blocking::unblock(move || (name.as_str(), port).to_socket_addrs());
                Ok(within(timeout, look_up).await?.map(Address::Tcp).collect())
            }
        }
    }
}

impl Name {
    fn of(name: &str) -> Self {
        name.parse().map_or_else(|_| Self::Named(name.to_owned()), Self::Numbered)
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            _ if self.is_hidden => {
                f.write_str("the host (not shown; percent-encode `@` and `?` in the URL's password)")
            }
            Name::Named(name) => write!(f, "{name}:{}", self.port),
            Name::Numbered(number) => SocketAddr::new(*number, self.port).fmt(f),
            #[cfg(unix)]
            Name::Folder(folder) => write!(f, "{}:{}", folder.display(), self.port),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) => address.ip().fmt(f),
            #[cfg(unix)]
            Self::Unix(path) => path.display().fmt(f),
        }
    }
}

/// Returns the future's result, or a timeout error.
pub(super) async fn within<T>(timeout: Duration, work: impl Future<Output = Result<T>>) -> Result<T> {
    let alarm = async {
        Timer::after(timeout).await;
        Err(Error::new(ErrorKind::TimedOut, format!("no reply within {timeout:?}")))
    };
    future::or(work, alarm).await
}

/// A connected socket. It has the traits of tokio that `tokio_postgres` needs, but no runtime.
#[derive(Debug)]
pub(super) struct Stream {
    socket: Socket,
    pub(super) screen: Screen,
}

#[derive(Debug)]
enum Socket {
    Tcp(Async<TcpStream>),
    #[cfg(unix)]
    Unix(Async<UnixStream>),
}

impl Stream {
    pub(super) async fn connect(address: &Address, config: &Config) -> Result<Self> {
        let socket = match address {
            Address::Tcp(address) => {
                let stream = Async::<TcpStream>::connect(*address).await?;
                tune(stream.get_ref(), config)?;
                Socket::Tcp(stream)
            }
            #[cfg(unix)]
            Address::Unix(path) => Socket::Unix(Async::<UnixStream>::connect(path).await?),
        };
        Ok(Self { socket, screen: Screen::default() })
    }

    /// Asks the server for TLS. If it has none, the login can follow on this socket.
    pub(super) async fn is_offered_tls(&mut self) -> Result<bool> {
        let mut answer = [0];
        match &mut self.socket {
            Socket::Tcp(stream) => {
                stream.write_all(&TLS_REQUEST).await?;
                stream.read_exact(&mut answer).await?;
            }
            #[cfg(unix)]
            Socket::Unix(_) => return Ok(false),
        }
        match &answer {
            b"S" => Ok(true),
            b"N" => Ok(false),
            _ => Err(Error::other("the server has sent an error instead of saying whether it has TLS")),
        }
    }

    fn shut_down(&self) -> Result<()> {
        match &self.socket {
            Socket::Tcp(stream) => stream.get_ref().shutdown(Shutdown::Write),
            #[cfg(unix)]
            Socket::Unix(stream) => stream.get_ref().shutdown(Shutdown::Write),
        }
    }
}

/// Turns off delays before sending, and turns on the checks that notice a server that has disappeared.
fn tune(stream: &TcpStream, config: &Config) -> Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    if config.get_keepalives() {
        socket.set_tcp_keepalive(&keepalive(config))?;
    }
    #[cfg(any(target_os = "android", target_os = "fuchsia", target_os = "linux"))]
    if let Some(timeout) = config.get_tcp_user_timeout() {
        socket.set_tcp_user_timeout(Some(*timeout))?;
    }
    Ok(())
}

fn keepalive(config: &Config) -> TcpKeepalive {
    let keepalive = TcpKeepalive::new().with_time(config.get_keepalives_idle());
    #[cfg(any(
        target_os = "android",
        target_os = "freebsd",
        target_os = "ios",
        target_os = "linux",
        target_os = "macos"
    ))]
    let keepalive = {
        let keepalive = config.get_keepalives_interval().map_or(keepalive.clone(), |it| keepalive.with_interval(it));
        config.get_keepalives_retries().map_or(keepalive.clone(), |it| keepalive.with_retries(it))
    };
    keepalive
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<Result<()>> {
        let this = self.get_mut();
        let unfilled = buf.initialize_unfilled();
        let read = again(|| match &mut this.socket {
            Socket::Tcp(stream) => Pin::new(stream).poll_read(cx, unfilled),
            #[cfg(unix)]
            Socket::Unix(stream) => Pin::new(stream).poll_read(cx, unfilled),
        });
        let length = ready!(read)?;
        this.screen.pass(unfilled.get(..length).unwrap_or_default())?;
        buf.advance(length);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<Result<usize>> {
        let this = self.get_mut();
        again(|| match &mut this.socket {
            Socket::Tcp(stream) => Pin::new(stream).poll_write(cx, buf),
            #[cfg(unix)]
            Socket::Unix(stream) => Pin::new(stream).poll_write(cx, buf),
        })
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Result<()>> {
        // There is nothing to flush, because we have no buffer.
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Result<()>> {
        Poll::Ready(match self.shut_down() {
            Err(error) if error.kind() == ErrorKind::NotConnected => Ok(()),
            result => result,
        })
    }
}

/// Repeats a call that a signal has interrupted.
fn again(mut call: impl FnMut() -> Poll<Result<usize>>) -> Poll<Result<usize>> {
    loop {
        match call() {
            Poll::Ready(Err(error)) if error.kind() == ErrorKind::Interrupted => {}
            done => return done,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    fn hosts(dsn: &str) -> Vec<String> {
        Host::all(&Database::new(dsn).unwrap()).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn hosts_are_tried_in_their_order_with_their_ports() {
        assert_eq!(hosts("host=db1,db2 port=1,2"), ["db1:1", "db2:2"]);
        assert_eq!(hosts("host=db1,db2 port=7"), ["db1:7", "db2:7"]);
        assert_eq!(hosts("host=db1,/run/pg,::1"), ["db1:5432", "/run/pg:5432", "[::1]:5432"]);
    }

    #[test]
    fn a_host_that_may_be_a_part_of_the_password_is_not_shown() {
        assert!(hosts("postgres://ada:a@hunter2/b@db/app")[0].starts_with("the host (not shown"));
    }

    #[test]
    fn a_number_saves_the_look_up_of_its_name() {
        assert_eq!(hosts("host=db1,db2 hostaddr=10.0.0.1,10.0.0.2"), ["10.0.0.1:5432", "10.0.0.2:5432"]);
        assert_eq!(hosts("hostaddr=10.0.0.1"), ["10.0.0.1:5432"]);
    }

    #[test]
    fn a_certificate_has_to_be_for_the_name_and_only_without_one_for_the_number() {
        let names = |dsn: &str| {
            let hosts = Host::all(&Database::new(dsn).unwrap());
            hosts.iter().map(|host| host.server_name.clone()).collect::<Vec<_>>()
        };
        assert_eq!(names("host=db1,10.0.0.9 hostaddr=10.0.0.1,10.0.0.2"), ["db1", "10.0.0.9"]);
        assert_eq!(names("hostaddr=10.0.0.1,::1"), ["10.0.0.1", "::1"]);
        assert_eq!(names("host=db1,/run/pg"), ["db1", ""]);
    }

    #[test]
    fn a_name_is_looked_up_and_an_unknown_one_is_an_error() {
        let look_up = |dsn: &str| {
            let host = Host::all(&Database::new(dsn).unwrap()).pop().unwrap();
            future::block_on(host.addresses(Duration::from_secs(10)))
        };
        assert!(matches!(look_up("host=localhost").unwrap().first(), Some(Address::Tcp(it)) if it.ip().is_loopback()));
        assert!(look_up("host=no-such-host.invalid").is_err());
    }

    #[test]
    fn a_future_that_takes_too_long_times_out() {
        let never = std::future::pending::<Result<()>>();
        let error = future::block_on(within(Duration::from_millis(5), never)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::TimedOut);
    }

    #[test]
    fn a_socket_gets_the_time_outs_of_the_settings() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut config: Config =
            "host=x keepalives_idle=31 keepalives_interval=11 keepalives_retries=4".parse().unwrap();
        // Versions of tokio-postgres read different units from a text.
        config.tcp_user_timeout(Duration::from_secs(29));
        let address = Address::Tcp(listener.local_addr().unwrap());
        let stream = future::block_on(Stream::connect(&address, &config)).unwrap();
        let Socket::Tcp(stream) = stream.socket else { panic!("a TCP socket") };
        let socket = SockRef::from(stream.get_ref());
        assert!(socket.tcp_nodelay().unwrap() && socket.keepalive().unwrap());
        assert_eq!(socket.tcp_keepalive_time().unwrap(), Duration::from_secs(31));
        #[cfg(target_os = "linux")]
        assert_eq!(socket.tcp_user_timeout().unwrap(), Some(Duration::from_secs(29)));
    }
}
