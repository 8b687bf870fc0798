//! Private Citus clusters: a coordinator and its nodes, each of which is a [`Cluster`].

use std::sync::OnceLock;

use super::{Cluster, ClusterError, URL_VARIABLE, find_server_binaries, psql_at};

const MISSING: &str = "Citus is not installed for this PostgreSQL; CONTRIBUTING.md says how to install it";

/// A move with logical replication needs `wal_level`.
const SETTINGS: &str = "
    ALTER SYSTEM SET shared_preload_libraries = citus, plpgsql;
    ALTER SYSTEM SET wal_level = logical;
    ALTER SYSTEM SET max_prepared_transactions = 200;";

/// The server only knows these when it has loaded Citus.
const SETTINGS_OF_CITUS: &str = "
    CREATE EXTENSION citus;
    ALTER SYSTEM SET citus.local_hostname = '127.0.0.1';";

/// Otherwise Citus 13.6 refuses its own `SET ROLE` when it copies the grants of a function whose
/// owner is no superuser. Citus 13.2 has no such setting.
const COPY_GRANTS: &str =
    "SELECT set_config(name, 'off', false) FROM pg_settings WHERE name = 'citus.metadata_replay_protection'";

/// A coordinator with nodes. Each new schema is put onto one of them.
#[derive(Debug)]
pub struct Citus {
    coordinator: Cluster,
    nodes: Vec<Cluster>,
}

impl Citus {
    /// Starts a coordinator and so many nodes. Without a node, the coordinator holds the schemas itself.
    pub fn start(nodes: usize) -> Result<Self, ClusterError> {
        let coordinator = start_server()?;
        let (port, holds_schemas) = (coordinator.port(), nodes == 0);
        coordinator.psql(&format!(
            "SELECT citus_set_coordinator_host('127.0.0.1', {port});
             SELECT citus_set_node_property('127.0.0.1', {port}, 'shouldhaveshards', {holds_schemas})"
        ))?;
        let mut citus = Self { coordinator, nodes: Vec::new() };
        for _ in 0..nodes {
            citus.add_node()?;
        }
        // As in a real cluster, a schema that moves to a later node finds much lower transaction IDs there.
        for (age, node) in (1..).zip(citus.nodes.iter().rev()) {
            let transactions = age * 20_000;
            node.psql(&format!(
                "DO $$ BEGIN FOR nth IN 1..{transactions} LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$"
            ))?;
        }
        Ok(citus)
    }

    /// Starts one more node, and returns its port. Its `groupid` is higher than those of the others.
    pub fn add_node(&mut self) -> Result<u16, ClusterError> {
        let node = start_server()?;
        let port = node.port();
        self.change_node("citus_add_node", port)?;
        self.nodes.push(node);
        Ok(port)
    }

    /// Calls a function of Citus that copies the metadata to this node, as the manual says.
    pub fn change_node(&self, function: &str, port: u16) -> Result<(), ClusterError> {
        self.coordinator.psql(&format!("{COPY_GRANTS}; SELECT {function}('127.0.0.1', {port})")).map(drop)
    }

    /// The server that clients connect to.
    pub fn coordinator(&self) -> &Cluster {
        &self.coordinator
    }

    /// In the order in which they were added.
    pub fn nodes(&self) -> &[Cluster] {
        &self.nodes
    }

    /// The coordinator and all nodes.
    pub fn servers(&self) -> impl Iterator<Item = &Cluster> {
        std::iter::once(&self.coordinator).chain(&self.nodes)
    }
}

fn start_server() -> Result<Cluster, ClusterError> {
    let server = Cluster::start()?;
    if server.psql("SELECT count(*) FROM pg_available_extensions WHERE name = 'citus'")? == "0" {
        return Err(ClusterError::new(MISSING));
    }
    // The servers log in to each other as each role that a test makes, and know none of their passwords.
    server.admit("host all all 127.0.0.1/32 trust")?;
    server.psql(SETTINGS)?;
    server.restart()?;
    // Otherwise the extension would switch TLS on.
    server.set("citus.node_conninfo", "sslmode=disable")?;
    server.psql(SETTINGS_OF_CITUS)?;
    server.set("citus.enable_schema_based_sharding", "on")?;
    Ok(server)
}

/// True if the server that the tests share is a coordinator. A private one never is.
///
/// # Panics
/// If the server of `DATABASE_URL` does not answer.
pub fn is_shared_server_citus() -> bool {
    static IS_CITUS: OnceLock<bool> = OnceLock::new();
    *IS_CITUS.get_or_init(|| {
        let Some(url) = std::env::var(URL_VARIABLE).ok().filter(|url| !url.is_empty()) else { return false };
        let binaries = find_server_binaries().unwrap_or_default();
        match psql_at(&binaries, &url, "SELECT count(*) FROM pg_extension WHERE extname = 'citus'") {
            Ok(count) => count != "0",
            Err(error) => panic!("cannot ask the server of {URL_VARIABLE} for its extensions: {error}"),
        }
    })
}

/// Ends a test that can't run on Citus, if the shared server has it. The scripts list the reasons at their end.
#[macro_export]
macro_rules! not_on_citus {
    ($reason:literal) => {
        if $crate::cluster::is_shared_server_citus() {
            // The test runner would swallow `eprintln!`.
            _ = ::std::io::Write::write_all(
                &mut ::std::io::stderr(),
                concat!("skipped: on Citus, because ", $reason, "\n").as_bytes(),
            );
            return;
        }
    };
}
