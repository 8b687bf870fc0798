//! Runs each command of `docs/operate/backups.md`, from one private server to another.
#![expect(clippy::disallowed_methods, reason = "real servers are waited for by the real clock")]

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use test_support::cluster::{Cluster, find_server_binaries, psql_at};

const PAGE: &str = include_str!("../../../docs/operate/backups.md");

/// Rows in most tables: a dead job with a large payload, a waiting one with a signal, limits and a schedule.
const SHOP: &str = "
    CREATE TABLE public.orders (id int PRIMARY KEY);
    SET search_path = venturi;
    SELECT enqueue('charge', to_json(repeat('x', 2000)), lane => 'ada');
    SELECT cancel_jobs('{1}', true, true, NULL, true);
    SELECT signal(enqueue('charge', '7', delay => 3600, once_key => 'order-7', once_for => 3600), 'paid', 'true');
    INSERT INTO limits (kind, per_lane) VALUES ('charge', 1);
    INSERT INTO schedule (name, kind, times) VALUES ('nightly', 'report', '0 3 * * *');
    -- The jobs up to this ID have completed, and were discarded.
    SELECT setval('job_id', 1000);";

/// The wait of job 17 for its payment has timed out since the backup.
const OVERDUE: &str = r#"
    SET search_path = venturi;
    INSERT INTO live (id, kind, payload, run_count) VALUES (17, 'order', '17', 1);
    INSERT INTO journal (job_id, run_no, event, claimed_by, at, waits) VALUES
      (17, 1, 7, 'ada', now() - interval '1 day', '[{"for": "signal", "name": "paid", "seconds": 3600, "in": "payment"}]')"#;

/// How many waits job 17 remembers, and the values of its signals.
const RENEWED: &str = "
    SELECT sum(jsonb_array_length(waits)) || ' ' || string_agg(attachment::text, ' ') FILTER (WHERE event = 14)
    FROM venturi.journal j JOIN venturi.live l ON l.id = j.job_id WHERE l.id = 17";

const OWNERS: &str = "
    SELECT relowner::regrole FROM pg_class WHERE relnamespace = 'venturi'::regnamespace
    UNION SELECT proowner::regrole FROM pg_proc WHERE pronamespace = 'venturi'::regnamespace";

/// What must arrive unchanged. Idempotency keys depend on the first row of `migration`.
const CONTENT: &str = "
    TABLE venturi.live; TABLE venturi.finished; TABLE venturi.payload; TABLE venturi.journal; TABLE venturi.once;
    TABLE venturi.limits; TABLE venturi.schedule; TABLE venturi.migration;
    SELECT kind, needs FROM venturi.kind_state";

struct Servers {
    old: Cluster,
    new: Cluster,
    ran: usize,
}

impl Servers {
    fn psql(url: &str, sql: &str) -> String {
        psql_at(&find_server_binaries().expect("a server"), url, sql).expect("the test's own statements are right")
    }

    fn shell(&self, new_url: &str, command: &str) -> String {
        let ours = Path::new(env!("CARGO_BIN_EXE_venturi")).parent().expect("a folder");
        let postgres = find_server_binaries().expect("a server");
        let path = format!("{}:{}:{}", ours.display(), postgres.display(), std::env::var("PATH").unwrap_or_default());
        let mut shell = Command::new("bash");
        shell.args(["-o", "pipefail", "-c", command]).current_dir(self.new.folder()).env("PATH", path);
        shell.env("UNUSED_URL", new_url);
        let done = shell.env("DATABASE_URL", self.old.url()).env("NEW_URL", new_url).output().expect("a shell");
        let [out, err] = [&done.stdout, &done.stderr].map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        assert!(done.status.success() && !err.contains("ERROR"), "{command}:\n{out}{err}");
        out
    }

    /// Runs the commands under a heading of the page.
    fn follow(&mut self, heading: &str, new_url: &str) {
        let section = PAGE.split("\n## ").find(|it| it.lines().next() == Some(heading)).expect(heading);
        for command in commands(section) {
            let deadline = Instant::now() + Duration::from_secs(120);
            while self.shell(new_url, command).trim() != "0" && command.ends_with("# repeat until it prints 0") {
                assert!(Instant::now() < deadline, "{command}");
                std::thread::sleep(Duration::from_millis(100));
            }
            self.ran += 1;
        }
    }

    /// Follows the section into an empty database, and returns its URL.
    fn copy_by(&mut self, heading: &str) -> String {
        let url = self.new.create_database(&format!("copy_{}", self.ran)).expect("a database");
        self.follow(heading, &url);
        assert_eq!(Self::psql(&url, CONTENT), Self::psql(&self.old.url(), CONTENT), "{heading}");
        let next: i64 = Self::psql(&url, "SELECT venturi.enqueue('mail')").parse().expect("an ID");
        assert!(next > 1_000, "{heading}: a new job has the ID {next}");
        url
    }
}

fn commands(text: &str) -> impl Iterator<Item = &str> {
    text.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).flat_map(str::lines)
}

#[test]
fn each_command_of_the_page_works_and_each_way_of_copying_keeps_all_jobs() {
    let (old, new) = (Cluster::start().expect("a server"), Cluster::start().expect("a server"));
    old.psql("ALTER SYSTEM SET wal_level = logical").and_then(|_| old.restart()).expect("a restart");
    new.set("wal_receiver_status_interval", "1s").expect("a setting");
    let mut servers = Servers { old, new, ran: 0 };
    for server in [&servers.old, &servers.new] {
        server.psql("CREATE ROLE migrator; GRANT CREATE ON DATABASE venturi TO migrator").expect("a role");
    }
    servers.shell("", "PGOPTIONS='-c role=migrator' venturi migrate");
    servers.old.psql(SHOP).expect("rows");

    servers.follow("Back up", "");
    let restored = servers.copy_by("Restore");
    Servers::psql(&restored, OVERDUE);
    servers.follow("Send lost signals again", &restored);
    assert_eq!(Servers::psql(&restored, RENEWED), "0 4200");
    servers.copy_by("Restore only the data");
    let moved = servers.copy_by("Move to another server");
    assert_eq!([&restored, &moved].map(|url| Servers::psql(url, OWNERS)), ["migrator"; 2]);
    servers.follow("Remove venturi", &moved);

    let left =
        "SELECT relname FROM pg_class WHERE oid >= 16384 ORDER BY 1; SELECT proname FROM pg_proc WHERE oid >= 16384";
    assert_eq!(Servers::psql(&moved, left), "orders\norders_pkey");
    assert_eq!(servers.ran, commands(PAGE).count());
}
