//! The server in `DATABASE_URL`, and a new database on it for each measurement.

use std::env;

use tokio_postgres::{Client, NoTls};

use crate::{Result, cpu};

pub(crate) struct Server {
    url: String,
    admin: Client,
}

/// An empty database, so that no queue meets the remains of another.
pub(crate) struct Database<'a> {
    pub(crate) url: String,
    name: String,
    server: &'a Server,
    client: Client,
}

impl Server {
    pub(crate) async fn from_env() -> Result<Self> {
        let url = env::var("DATABASE_URL").map_err(|_| "no DATABASE_URL: run this through scripts/with-server")?;
        Self::at(url).await
    }

    pub(crate) async fn at(url: String) -> Result<Self> {
        let admin = connect(&url).await?;
        let fsync: String = admin.query_one("SHOW fsync", &[]).await?.try_get(0)?;
        if fsync != "on" {
            return Err("the server has fsync = off, so its numbers mean nothing".into());
        }
        Ok(Self { url, admin })
    }

    pub(crate) async fn version(&self) -> Result<String> {
        Ok(self.admin.query_one("SHOW server_version", &[]).await?.try_get(0)?)
    }

    /// The processor time that it has used so far. It has to run on this machine.
    pub(crate) async fn cpu_ms(&self) -> Result<f64> {
        let backend: i32 = self.admin.query_one("SELECT pg_backend_pid()", &[]).await?.try_get(0)?;
        Ok(cpu::server_ms(cpu::parent_of(&backend.to_string()).ok_or("the server runs on another machine")?)?)
    }

    pub(crate) async fn new_database(&self, name: &str) -> Result<Database<'_>> {
        let name = format!("peers_{name}");
        self.drop(&name).await?;
        self.admin.batch_execute(&format!("CREATE DATABASE {name}")).await?;
        let (server, _) = self.url.rsplit_once('/').ok_or("DATABASE_URL names no database")?;
        let url = format!("{server}/{name}");
        Ok(Database { client: connect(&url).await?, url, name, server: self })
    }

    async fn drop(&self, name: &str) -> Result<()> {
        Ok(self.admin.batch_execute(&format!("DROP DATABASE IF EXISTS {name} WITH (FORCE)")).await?)
    }
}

impl Database<'_> {
    /// Brings the tables into the state that they have some time after they were filled.
    pub(crate) async fn tidy_up(&self) -> Result<()> {
        self.client.batch_execute("VACUUM (ANALYZE)").await?;
        Ok(self.client.batch_execute("CHECKPOINT").await?)
    }

    /// Counts the rows of a table, or of a table and a condition.
    pub(crate) async fn count(&self, rows: &str) -> Result<usize> {
        let row = self.client.query_one(&format!("SELECT count(*) FROM {rows}"), &[]).await?;
        Ok(usize::try_from(row.try_get::<_, i64>(0)?)?)
    }

    pub(crate) async fn drop(self) -> Result<()> {
        self.server.drop(&self.name).await
    }
}

pub(crate) async fn connect(url: &str) -> Result<Client> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}
