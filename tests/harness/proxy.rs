//! Puts a proxy before the server of a test.

use test_support::proxy::Proxy;
use test_support::spare_schemas;
use tokio_postgres::config::Host;
use venturi::Database;

use super::fixture::Fixture;

impl Fixture {
    pub(crate) fn proxy(&self) -> Proxy {
        spare_schemas::retire(&self.schema);
        let config: tokio_postgres::Config = self.url.parse().expect("a proper DSN");
        let Some(Host::Tcp(host)) = config.get_hosts().first() else { panic!("the server is reached by TCP") };
        Proxy::before_port(host, config.get_ports().first().copied().unwrap_or(5432)).expect("a port")
    }

    pub(crate) fn url_through(&self, proxy: &Proxy) -> String {
        let direct: tokio_postgres::Config = self.url.parse().expect("a proper DSN");
        let password = String::from_utf8_lossy(direct.get_password().unwrap_or_default());
        let [user, name] = [direct.get_user(), direct.get_dbname()].map(Option::unwrap_or_default);
        format!("{} password='{password}'", proxy.dsn(user, name))
    }

    pub(crate) fn database_through(&self, proxy: &Proxy) -> Database {
        let mut config: tokio_postgres::Config = self.url_through(proxy).parse().expect("a proper DSN");
        config.application_name(&self.name);
        Database::from_config(config).and_then(|it| it.schema(&self.schema)).expect("a database")
    }
}
