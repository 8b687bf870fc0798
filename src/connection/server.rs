//! One way to the database: the hosts, and how to log in there. It is what one connection string says.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use tokio_postgres::Config;
use tokio_postgres::config::{ChannelBinding, Host, LoadBalanceHosts, SslNegotiation, TargetSessionAttrs};

use crate::error::Error;

use super::auth_methods::AuthMethods;
use super::certificates::TlsSettings;
use super::options::{Options, path};
use super::refused;

const DEFAULT_APPLICATION_NAME: &str = "venturi";

pub(crate) const DEFAULT_PORT: u16 = 5432;

/// libpq's default is chosen when it is built. These are the choices of the usual packages.
pub(crate) const DEFAULT_HOST: &str = match (cfg!(target_os = "linux"), cfg!(unix)) {
    (true, _) => "/var/run/postgresql",
    (false, true) => "/tmp",
    (false, false) => "localhost",
};

pub(super) const NO_HOST: &str = "no host is named; add one, for example host=localhost or host=/var/run/postgresql";

/// Long enough for a distant host, or for a failover proxy that waits. A worker tries again anyway.
const DEFAULT_CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// With these, a dead connection is noticed after 30 + 3 × 10 seconds instead of two hours.
const KEEPALIVES_IDLE: Duration = Duration::from_secs(30);
const KEEPALIVES_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVES_RETRIES: u32 = 3;
/// The value that `tokio_postgres` reports when the option is missing.
const UNSET_KEEPALIVES_IDLE: Duration = Duration::from_secs(2 * 60 * 60);

/// The bounds of the default `tcp_user_timeout`. If the server does not acknowledge data for that
/// long, the connection is dead. The system's own limit is a quarter of an hour.
const MIN_DEFAULT_TCP_USER_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_DEFAULT_TCP_USER_TIMEOUT: Duration = Duration::from_secs(86_400);
/// `tokio_postgres` reads seconds here, but libpq reads milliseconds. A value above this must be meant as milliseconds.
const LONGEST_TCP_USER_TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Clone)]
pub(crate) struct Server {
    /// The client's settings, with all defaults filled in.
    pub(super) config: Config,
    pub(super) tls: TlsSettings,
    pub(crate) password_file: Option<PathBuf>,
    /// `None` means that the server may ask for any method.
    pub(crate) auth_methods: Option<AuthMethods>,
    /// The host or the database may be a part of the password, so they must not be shown.
    pub(crate) is_ambiguous: bool,
}

impl Server {
    pub(super) fn of_config(mut config: Config) -> Result<Self, Error> {
        check_hosts(&config)?;
        set_defaults(&mut config);
        Ok(Self { config, tls: TlsSettings::default(), password_file: None, auth_methods: None, is_ambiguous: false })
    }

    pub(super) fn of_options(options: &Options) -> Result<Self, Error> {
        options.check_for_passwords()?;
        if options.bytes("service").is_some() {
            return Err(options.invalid("service", "services come from the environment; use `Database::from_env_with`"));
        }
        let mut config = Config::new();
        set_hosts(&mut config, options)?;
        set_login(&mut config, options)?;
        set_times(&mut config, options)?;
        set_protocol(&mut config, options)?;
        let (mode, tls) = TlsSettings::of(options)?;
        config.ssl_mode(mode);
        let methods = |list| AuthMethods::parse(list).map_err(|advice| options.invalid("require_auth", advice));
        Ok(Self {
            tls,
            password_file: options.bytes("passfile").map(path),
            auth_methods: options.text("require_auth")?.map(methods).transpose()?,
            is_ambiguous: options.is_ambiguous,
            ..Self::of_config(config)?
        })
    }
}

fn set_hosts(config: &mut Config, options: &Options) -> Result<(), Error> {
    let list = |name| Ok::<_, Error>(options.text(name)?.into_iter().flat_map(|list| list.split(',').map(str::trim)));
    for address in list("hostaddr")? {
        config.hostaddr(address.parse().map_err(|_| options.invalid("hostaddr", "give IP addresses"))?);
    }
    for port in list("port")? {
        let advice = "give numbers from 0 to 65535, and percent-encode `:`, `/` and `@` in a password";
        let port = if port.is_empty() { Ok(DEFAULT_PORT) } else { port.parse() };
        config.port(port.map_err(|_| options.invalid("port", advice))?);
    }
    if config.get_ports().is_empty() {
        config.port(DEFAULT_PORT);
    }
    let Some(hosts) = options.bytes("host").or(config.get_hostaddrs().is_empty().then_some(&[])) else { return Ok(()) };
    for (nth, host) in hosts.split(|byte| *byte == b',').enumerate() {
        match host {
            [] => config.host(config.get_hostaddrs().get(nth).map_or(DEFAULT_HOST.to_owned(), IpAddr::to_string)),
            #[cfg(unix)]
            [b'/', ..] => config.host_path(path(host)),
            name => config.host(std::str::from_utf8(name).map_err(|_| options.invalid("host", "it must be UTF-8"))?),
        };
    }
    Ok(())
}

fn set_login(config: &mut Config, options: &Options) -> Result<(), Error> {
    options.text("user")?.map(|user| config.user(user));
    options.bytes("password").map(|password| config.password(password));
    options.text("dbname")?.map(|dbname| config.dbname(dbname));
    options.text("options")?.map(|settings| config.options(settings));
    let name = options.text("application_name")?.or(options.text("fallback_application_name")?);
    name.map(|name| config.application_name(name));
    Ok(())
}

/// Zero and negative numbers mean the default.
fn set_times(config: &mut Config, options: &Options) -> Result<(), Error> {
    let positive = |name| Ok::<_, Error>(options.number::<i64>(name)?.filter(|it| *it > 0).map(i64::unsigned_abs));
    let seconds = |name| Ok::<_, Error>(positive(name)?.map(Duration::from_secs));
    seconds("connect_timeout")?.map(|time| config.connect_timeout(time));
    let in_its_unit = |time| if time > LONGEST_TCP_USER_TIMEOUT { time / 1_000 } else { time };
    seconds("tcp_user_timeout")?.map(|time| config.tcp_user_timeout(in_its_unit(time)));
    options.number::<i64>("keepalives")?.map(|it| config.keepalives(it != 0));
    seconds("keepalives_idle")?.map(|time| config.keepalives_idle(time));
    seconds("keepalives_interval")?.map(|time| config.keepalives_interval(time));
    positive("keepalives_count")?.map(|count| config.keepalives_retries(count.try_into().unwrap_or(u32::MAX)));
    Ok(())
}

fn set_protocol(config: &mut Config, options: &Options) -> Result<(), Error> {
    let bindings = [
        ("disable", ChannelBinding::Disable),
        ("prefer", ChannelBinding::Prefer),
        ("require", ChannelBinding::Require),
    ];
    options.choice("channel_binding", &bindings)?.map(|it| config.channel_binding(it));
    let negotiations = [("postgres", SslNegotiation::Postgres), ("direct", SslNegotiation::Direct)];
    options.choice("sslnegotiation", &negotiations)?.map(|it| config.ssl_negotiation(it));
    let orders = [("disable", LoadBalanceHosts::Disable), ("random", LoadBalanceHosts::Random)];
    options.choice("load_balance_hosts", &orders)?.map(|it| config.load_balance_hosts(it));
    // These words change nothing for us, and other words would ask for what we can't do.
    let sessions = ["any", "read-write", "read-only", "primary", "standby", "prefer-standby"];
    options.choice("target_session_attrs", &sessions.map(|word| (word, ())))?;
    options.choice("gssencmode", &[("disable", ()), ("allow", ()), ("prefer", ())])?;
    options.choice("min_protocol_version", &[("3.0", ())]).map(drop)
}

fn check_hosts(config: &Config) -> Result<(), Error> {
    let (hosts, addresses, ports) = (config.get_hosts(), config.get_hostaddrs(), config.get_ports());
    let count = hosts.len().max(addresses.len());
    if count == 0 {
        return Err(refused(NO_HOST));
    }
    if !hosts.is_empty() && !addresses.is_empty() && hosts.len() != addresses.len() {
        let (named, numbered) = (hosts.len(), addresses.len());
        return Err(refused(format!(
            "there are {named} hosts but {numbered} hostaddrs; give as many of each, or only one kind"
        )));
    }
    if ports.len() > 1 && ports.len() != count {
        return Err(refused(format!(
            "there are {} ports for {count} hosts; give one for all, or one for each",
            ports.len()
        )));
    }
    if hosts.iter().any(is_part_of_a_password) {
        return Err(refused("a host contains `@`; percent-encode that sign in the password as %40"));
    }
    Ok(())
}

/// In a URL, the host begins after the first `@`. If the password has another `@`, the rest of it would become the host
/// and appear in logs.
fn is_part_of_a_password(host: &Host) -> bool {
    matches!(host, Host::Tcp(name) if name.contains('@'))
}

fn set_defaults(config: &mut Config) {
    // Workers and queues can't use a server that refuses writes.
    config.target_session_attrs(TargetSessionAttrs::ReadWrite);
    if config.get_application_name().is_none() {
        config.application_name(DEFAULT_APPLICATION_NAME);
    }
    if config.get_connect_timeout().is_none_or(Duration::is_zero) {
        config.connect_timeout(DEFAULT_CONNECT_TIMEOUT);
    }
    if config.get_keepalives_idle() == UNSET_KEEPALIVES_IDLE {
        config.keepalives_idle(KEEPALIVES_IDLE);
    }
    if config.get_keepalives_interval().is_none() {
        config.keepalives_interval(KEEPALIVES_INTERVAL);
    }
    if config.get_keepalives_retries().is_none() {
        config.keepalives_retries(KEEPALIVES_RETRIES);
    }
    if config.get_tcp_user_timeout().is_none_or(Duration::is_zero) {
        config.tcp_user_timeout(time_for_all_keepalives(config));
    }
}

/// On Linux, `tcp_user_timeout` replaces the number of keepalives. With a shorter one, a single
/// lost packet would end a connection that waits for a long statement.
fn time_for_all_keepalives(config: &Config) -> Duration {
    let interval = config.get_keepalives_interval().unwrap_or(KEEPALIVES_INTERVAL);
    let retries = interval.saturating_mul(config.get_keepalives_retries().unwrap_or(KEEPALIVES_RETRIES));
    let time = config.get_keepalives_idle().saturating_add(retries);
    time.clamp(MIN_DEFAULT_TCP_USER_TIMEOUT, MAX_DEFAULT_TCP_USER_TIMEOUT)
}
