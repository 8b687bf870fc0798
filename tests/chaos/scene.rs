//! A private server with four workers and two producers.

use std::fs;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use postgres::{Client, NoTls};
use test_support::cluster::{Cluster, DATABASE, PASSWORD, USER};
use test_support::proxy::Proxy;
use venturi::Database;

use super::chronicle::{self, Chronicle};
use super::ledger::{self, Recovery};
use super::member::{Duty, Front, Member, Orders};
use super::{LEASE, Outcomes, SLOTS};

pub(crate) const SEATS: &[usize] = &[0, 1, 2, 3, 4, 5];
pub(crate) const WORKERS: &[usize] = &[0, 1, 2, 3];
pub(crate) const PRODUCERS: &[usize] = &[4, 5];
/// The members that connect through a proxy. The others connect directly.
pub(crate) const WIRED: &[usize] = &[0, 2, 4, 5];

const CAST: &[(Duty, Front)] = &[
    (Duty::Work { swapped: false }, Front::Threads),
    (Duty::Work { swapped: true }, Front::Threads),
    (Duty::Work { swapped: false }, Front::Futures),
    (Duty::Work { swapped: true }, Front::Futures),
    (Duty::Produce, Front::Threads),
    (Duty::Produce, Front::Futures),
];

/// The rights of a role that owns its schema, and no more.
const ROLE: &str = "CREATE ROLE app LOGIN PASSWORD 'not-a-secret'; GRANT CREATE ON DATABASE venturi TO app;";

/// The time from the end of the last fault to the end of the last job. It includes statements on dead connections,
/// waits before recovery, leases and delays on a busy machine.
const SETTLED_WITHIN: Duration = Duration::from_secs(90);
/// A server that was just started or promoted may still refuse.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
const ENDED_WITHIN: Duration = Duration::from_secs(60);

/// A worker must have been undisturbed for this long to recover jobs, because it waits ten seconds after a reconnect.
const CALM_BEFORE: f64 = 14.0;
/// Another worker must notice an expired lease within this time, unless its slots are all taken.
const RECOVERED_WITHIN: f64 = 2.0;
/// A worker checks for expired leases at most this often.
const CHECKS_EVERY: f64 = 1.0;

/// What a crash of the server does to its last commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Commits {
    Durable,
    Lost,
}

struct Seat {
    member: Option<Member>,
    orders: Orders,
    generation: u64,
}

pub(crate) struct Scene {
    pub(crate) cluster: Cluster,
    pub(crate) chronicle: Chronicle,
    standby: Option<Cluster>,
    promoted: bool,
    commits: Commits,
    seats: Vec<Mutex<Seat>>,
    wires: Vec<Option<Proxy>>,
    folder: Folder,
    retired: Mutex<Vec<String>>,
}

/// The folder is removed with everything in it.
struct Folder(PathBuf);

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The result of a scene.
pub(crate) struct Verdict {
    pub(crate) wrong: Vec<String>,
    /// The recoveries that took too long. A busy machine can cause them.
    late: Vec<String>,
    /// How many tasks the server has acknowledged and lost.
    pub(crate) lost_tasks: i64,
    pub(crate) figures: String,
}

impl Verdict {
    /// For a scene that has had the machine to itself.
    pub(crate) fn with_time_limits(mut self) -> Self {
        self.wrong.append(&mut self.late);
        self
    }
}

impl Scene {
    /// Starts one server and all members. Some connect through proxies.
    pub(crate) fn on_one_server(seed: u64, commits: Commits) -> Outcomes<Self> {
        let cluster = Cluster::start()?;
        prepare(&cluster)?;
        if commits == Commits::Lost {
            cluster.psql("CHECKPOINT")?;
            // With the default of 200 ms, few crashes would lose a step of the sequence, which covers 32 IDs.
            cluster.set("wal_writer_delay", "1s")?;
            cluster.set("synchronous_commit", "off")?;
        }
        let wires = SEATS
            .iter()
            .map(|it| WIRED.contains(it).then(|| Proxy::before_port("127.0.0.1", cluster.port())).transpose());
        let wires = wires.collect::<Result<Vec<_>, _>>()?;
        let ports = wires.iter().map(|wire| wire.as_ref().map_or(cluster.port(), Proxy::port)).collect::<Vec<_>>();
        let url = |seat: usize| Ok(url_of("app", &[*ports.get(seat).ok_or("no such seat")?]));
        let effects = cluster.socket_url();
        Self::open(seed, commits, cluster, None, wires, &url, effects)
    }

    /// Starts a server with a synchronous standby. All connection strings name both.
    pub(crate) fn on_two_servers(seed: u64) -> Outcomes<Self> {
        let cluster = Cluster::start()?;
        prepare(&cluster)?;
        let standby = cluster.start_standby()?;
        let ports = [cluster.port(), standby.port()];
        let url = |_| Ok(url_of("app", &ports));
        let effects = format!("{}&target_session_attrs=read-write", url_of(USER, &ports));
        let wires = SEATS.iter().map(|_| None).collect();
        Self::open(seed, Commits::Durable, cluster, Some(standby), wires, &url, effects)
    }

    fn open(
        seed: u64,
        commits: Commits,
        cluster: Cluster,
        standby: Option<Cluster>,
        wires: Vec<Option<Proxy>>,
        url: &dyn Fn(usize) -> Outcomes<String>,
        effects_url: String,
    ) -> Outcomes<Self> {
        let folder = std::env::temp_dir().join(format!("venturi-chaos-{}-{}", std::process::id(), cluster.port()));
        fs::create_dir(&folder)?;
        let folder = Folder(folder);
        fs::create_dir(folder.0.join("answers"))?;
        let mut seats = Vec::new();
        for (nth, (duty, front)) in CAST.iter().copied().enumerate() {
            let (url, effects_url) = (url(nth)?, effects_url.clone());
            let has_trips = commits == Commits::Lost;
            let orders =
                Orders { name: String::new(), duty, front, url, effects_url, answers: PathBuf::new(), seed, has_trips };
            seats.push(Mutex::new(Seat { member: None, orders, generation: 0 }));
        }
        let (chronicle, retired) = (Chronicle::new(), Mutex::default());
        let scene = Self { cluster, chronicle, standby, promoted: false, commits, seats, wires, folder, retired };
        SEATS.iter().try_for_each(|seat| scene.fill(*seat))?;
        Ok(scene)
    }

    /// Opens a superuser's session on the server that takes writes.
    fn client(&self) -> Outcomes<Client> {
        let server = self.standby.as_ref().filter(|_| self.promoted).unwrap_or(&self.cluster);
        Ok(Client::connect(&server.socket_url(), NoTls)?)
    }

    pub(crate) fn wire(&self, seat: usize) -> Outcomes<&Proxy> {
        Ok(self.wires.get(seat).and_then(Option::as_ref).ok_or("no wire")?)
    }

    fn seat(&self, seat: usize) -> Outcomes<MutexGuard<'_, Seat>> {
        Ok(self.seats.get(seat).ok_or("no such seat")?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Starts the next process of a member.
    pub(crate) fn fill(&self, nth: usize) -> Outcomes {
        let mut seat = self.seat(nth)?;
        seat.generation += 1;
        let name = format!("{nth}.{}", seat.generation);
        seat.orders.answers = self.folder.0.join("answers").join(&name);
        seat.orders.seed = seat.orders.seed.wrapping_add(seat.generation << 8 | nth as u64);
        seat.orders.name = name;
        seat.member = Some(Member::start(&seat.orders, &self.folder.0)?);
        Ok(())
    }

    pub(crate) fn kill(&self, seat: usize) {
        if let Ok(mut seat) = self.seat(seat) {
            seat.member = None;
        }
    }

    pub(crate) fn signal(&self, seat: usize, name: &str) -> Outcomes {
        self.seat(seat)?.member.as_ref().map_or(Ok(()), |member| member.signal(name))
    }

    /// Tells a member to stop. It must end well and in time.
    pub(crate) fn retire(&self, nth: usize) -> Outcomes {
        let mut seat = self.seat(nth)?;
        let name = seat.orders.name.clone();
        let Some(mut member) = seat.member.take() else { return Ok(()) };
        self.retired.lock().unwrap_or_else(PoisonError::into_inner).push(name.clone());
        match member.retire(ENDED_WITHIN) {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(format!("{name} ended with {status}:\n{}", member.last_words()).into()),
            Err(error) => Err(format!("{name}: {error}:\n{}", member.last_words()).into()),
        }
    }

    /// Checks that no process has ended by itself.
    pub(crate) fn check_attendance(&self) -> Outcomes {
        for nth in SEATS {
            let mut seat = self.seat(*nth)?;
            let name = seat.orders.name.clone();
            if let Some(member) = seat.member.as_mut()
                && member.has_ended()?
            {
                return Err(format!("{name} has ended by itself:\n{}", member.last_words()).into());
            }
        }
        Ok(())
    }

    /// The number of tasks that each producer reported as stored, over all its processes.
    fn stored(&self) -> Outcomes<Vec<usize>> {
        let mut counts = vec![0; SEATS.len()];
        for entry in fs::read_dir(self.folder.0.join("answers"))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let nth: usize = name.split('.').next().unwrap_or_default().parse()?;
            let text = fs::read_to_string(entry.path())?;
            if let Some(count) = counts.get_mut(nth) {
                *count += text.lines().filter(|line| line.starts_with("stored")).count();
            }
        }
        Ok(PRODUCERS.iter().filter_map(|nth| counts.get(*nth).copied()).collect())
    }

    /// Waits until each producer has stored this many more tasks.
    pub(crate) fn await_more(&self, more: usize, within: Duration) -> Outcomes {
        let before = self.stored()?;
        let deadline = Instant::now() + within;
        while self.stored()?.iter().zip(&before).any(|(now, before)| now < &(before + more)) {
            self.check_attendance()?;
            if Instant::now() >= deadline {
                return Err(format!("not {more} more tasks each were stored: {before:?}, {:?}", self.stored()?).into());
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    /// Stops the first server as in a power cut, and promotes the standby.
    pub(crate) fn fail_over(&mut self) -> Outcomes {
        let standby = self.standby.as_ref().ok_or("no standby")?;
        let from = chronicle::now();
        self.chronicle.note("the primary dies");
        self.cluster.stop_immediate()?;
        standby.psql("SELECT pg_promote(true, 30)")?;
        self.promoted = true;
        self.chronicle.note("the standby is promoted");
        self.chronicle.note_trouble(from, None);
        Ok(())
    }

    /// Call this when all faults are undone. It stops the producers, waits until every job is finished, stops the
    /// workers, and checks the rules.
    pub(crate) fn settle(&self) -> Outcomes<Verdict> {
        self.chronicle.note("all faults are undone");
        self.check_attendance()?;
        PRODUCERS.iter().try_for_each(|seat| self.retire(*seat))?;
        let mut client = self.patient_client()?;
        client.execute("UPDATE venturi.schedule SET paused_at = now()", &[])?;
        let healed = Instant::now();
        self.await_count(&mut client, "SELECT count(*) FROM venturi.live", 0)?;
        let settled = healed.elapsed();
        self.chronicle.note("every job is finished");
        if self.commits == Commits::Lost {
            self.check_slots(&mut client)?;
        }
        WORKERS.iter().try_for_each(|seat| self.retire(*seat))?;
        self.verdict(&mut client, settled)
    }

    fn await_count(&self, client: &mut Client, sql: &str, wanted: usize) -> Outcomes {
        let deadline = Instant::now() + SETTLED_WITHIN;
        while usize::try_from(client.query_one(sql, &[])?.get::<_, i64>(0))? != wanted {
            self.check_attendance()?;
            if Instant::now() >= deadline {
                return Err(format!("{sql} is not {wanted} within {SETTLED_WITHIN:?}:\n{}", left(client)?).into());
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    /// All slots of all workers must be taken at once. The jobs for that wait for a lock on the table of effects.
    fn check_slots(&self, client: &mut Client) -> Outcomes {
        let mut holder = self.client()?;
        let mut lock = holder.transaction()?;
        lock.batch_execute("LOCK ledger.effects IN EXCLUSIVE MODE")?;
        let slots = WORKERS.len() * SLOTS;
        client.batch_execute(&format!(
            "SELECT venturi.enqueue('errand', json_build_object('tags', ARRAY['slot ' || n], 'deed', '{{\"Work\": 0}}'::json))
             FROM generate_series(1, {slots}) n"
        ))?;
        self.await_count(client, "SELECT count(*) FROM venturi.live WHERE state = 2", slots)?;
        lock.rollback()?;
        self.chronicle.note("each worker has all its slots");
        self.await_count(client, "SELECT count(*) FROM venturi.live", 0)
    }

    /// The same for a server that may just be starting.
    pub(crate) fn patient_client(&self) -> Outcomes<Client> {
        let deadline = Instant::now() + ANSWERS_WITHIN;
        loop {
            match self.client() {
                Err(_) if Instant::now() < deadline => std::thread::sleep(Duration::from_millis(50)),
                answer => return answer,
            }
        }
    }

    fn verdict(&self, client: &mut Client, settled: Duration) -> Outcomes<Verdict> {
        ledger::note_answers(client, &self.folder.0.join("answers"))?;
        for name in self.retired.lock().unwrap_or_else(PoisonError::into_inner).iter() {
            client.execute("INSERT INTO ledger.retired VALUES ($1)", &[name])?;
        }
        let wrong = ledger::judge(client, self.commits == Commits::Durable)?;
        for job in named(&wrong) {
            self.chronicle.note(format!("job {job}:\n{}", ledger::history_of(client, job)?));
        }
        let (mut calm, mut other, mut late) = (Vec::new(), Vec::new(), Vec::new());
        for it in ledger::recoveries(client)? {
            let (delay, avoidable) = (it.at - it.expired, self.avoidable_delay(client, &it)?);
            if delay > RECOVERED_WITHIN {
                self.chronicle.note(self.tell(&it));
            }
            late.extend((avoidable > Some(RECOVERED_WITHIN)).then(|| self.tell(&it)));
            match avoidable {
                Some(avoidable) => calm.push(avoidable),
                None => other.push(delay),
            }
        }
        let (faults, counts) = (self.chronicle.events(), ledger::counts(client)?);
        let (lost_tasks, reused) = ledger::losses(client)?;
        let figures = format!(
            "{faults} faults; {counts}; {lost_tasks} stored tasks lost, {reused} of their IDs used again; all settled {settled:.1?} after the last; recovered after the end of the lease: \
             {} while another worker was left alone, at most {:.2} s late; {} else, at most {:.2} s",
            calm.len(),
            worst(&calm),
            other.len(),
            worst(&other)
        );
        Ok(Verdict { wrong, late, lost_tasks, figures })
    }

    /// How late the job was recovered, without the time in which the undisturbed workers had no free slot.
    /// `None` if all other workers were disturbed.
    fn avoidable_delay(&self, client: &mut Client, it: &Recovery) -> Outcomes<Option<f64>> {
        let calm_since = it.expired - LEASE.as_secs_f64() - CALM_BEFORE;
        let others = WORKERS.iter().filter(|seat| !it.worker.starts_with(&format!("{seat}.")));
        let calm = others.filter(|seat| self.chronicle.was_calm(**seat, calm_since, it.at));
        let free = calm.map(|seat| ledger::first_free_slot(client, *seat, it.expired + CHECKS_EVERY));
        let first = free.collect::<Outcomes<Vec<_>>>()?.into_iter().reduce(f64::min);
        Ok(first.map(|free| it.at - free + CHECKS_EVERY))
    }

    fn tell(&self, it: &Recovery) -> String {
        let Recovery { job, worker, expired, at } = it;
        let time = self.chronicle.since_beginning(*at);
        format!("job {job} of worker {worker} was recovered at {time:.3}, {:.2} s late", at - expired)
    }

    /// The last lines of each member.
    pub(crate) fn last_words(&self) -> String {
        let words = |nth: &usize| {
            let seat = self.seat(*nth).ok()?;
            Some(format!("{}:\n{}", seat.orders.name, seat.member.as_ref()?.last_words()))
        };
        SEATS.iter().filter_map(words).collect::<Vec<_>>().join("\n\n")
    }
}

fn worst(delays: &[f64]) -> f64 {
    delays.iter().copied().fold(0.0, f64::max)
}

/// The first few jobs that the texts name.
fn named(wrong: &[String]) -> Vec<i64> {
    let after = wrong.iter().flat_map(|text| text.split("job ").skip(1));
    let number = |text: &str| text.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok();
    after.filter_map(number).take(6).collect()
}

fn left(client: &mut Client) -> Outcomes<String> {
    let sql = "SELECT format('job %s: %s, state %s, run %s of %s, lease to %s, due %s', id, kind, state, run_count, \
               claimed_by, claim_expires_at, visible_at) FROM venturi.live ORDER BY id LIMIT 10";
    let lines: Vec<String> = client.query(sql, &[])?.iter().map(|row| row.get(0)).collect();
    Ok(lines.join("\n"))
}

fn prepare(cluster: &Cluster) -> Outcomes {
    cluster.psql(ROLE)?;
    venturi::blocking::migrate(&Database::new(&url_of("app", &[cluster.port()]))?)?;
    cluster.psql(ledger::TABLES)?;
    Ok(())
}

/// Returns the broken rules that the ledger finds in planted rows, and the number of rules.
pub(crate) fn find_what_is_planted() -> Outcomes<(Vec<String>, usize)> {
    let cluster = Cluster::start()?;
    prepare(&cluster)?;
    cluster.psql(ledger::PLANTED)?;
    let found = ledger::judge(&mut Client::connect(&cluster.socket_url(), NoTls)?, true)?;
    Ok((found, ledger::RULES.len() + ledger::RULES_IF_DURABLE.len()))
}

fn url_of(user: &str, ports: &[u16]) -> String {
    let hosts: Vec<_> = ports.iter().map(|port| format!("127.0.0.1:{port}")).collect();
    format!("postgres://{user}:{PASSWORD}@{}/{DATABASE}?connect_timeout=3", hosts.join(","))
}
