//! The settings of a worker, with their defaults and limits.

use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::events::observer::Observers;
use crate::features::registry::FeatureSettings;
use crate::handler::middleware::Layers;
use crate::job::backoff::{Backoff, DEFAULT_JITTER};
use crate::job::filter::Cleanup;
use crate::job::policy::DEFAULT_BACKSTOP;
use crate::worker::drain::Drain;
use crate::worker::shared_slots::SharedSlots;

/// The default is half the cores, because a job also keeps the database busy.
pub(crate) const MAX_DEFAULT_CONCURRENCY: usize = 8;
pub(crate) const MIN_CONCURRENCY: usize = 1;
/// A claim of more rows would hold its transaction open for longer than other workers should wait.
pub(crate) const MAX_CONCURRENCY: usize = 10_000;

/// The fewest results that the second connection carries. An exchange for less costs the server
/// more for each job.
pub(crate) const LEAST_BESIDE: usize = 64;

pub(crate) const DEFAULT_POLL_MAX: Duration = Duration::from_secs(30);
pub(crate) const MIN_POLL_MAX: Duration = Duration::from_millis(1);

pub(crate) const DEFAULT_LEASE: Duration = Duration::from_secs(15 * 60);
pub(crate) const MIN_LEASE: Duration = Duration::from_secs(1);
/// A third of it must be enough for two attempts to renew.
pub(crate) const MIN_RENEWED_LEASE: Duration = Duration::from_secs(3);
pub(crate) const MAX_LEASE: Duration = MAX_TIME;

pub(crate) const DEFAULT_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);
pub(crate) const DEFAULT_ABORT_GRACE: Duration = Duration::from_secs(5);
/// A shorter run has no time to begin. Zero mostly means that there should be no timeout.
pub(crate) const MIN_TIMEOUT: Duration = Duration::from_millis(1);

/// All times are clamped to this, so that adding one to an instant can't overflow.
pub(crate) const MAX_TIME: Duration = Duration::from_secs(365 * 86_400);

pub(crate) const DEFAULT_PRIORITY_RATIO: Option<u32> = Some(4);
/// The name is stored in every claimed row and in the journal.
pub(crate) const MAX_CLAIMED_BY: usize = 200;

/// Most handlers wait for the network, so the cores don't limit them.
const RECOMMENDED_CONCURRENCY: usize = 16;
/// The jobs of a killed worker return soon, and a failover of half a minute loses no claim.
const RECOMMENDED_LEASE: Duration = Duration::from_secs(60);
/// With the abort grace, the worker stops within the 30 seconds of Kubernetes.
const RECOMMENDED_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(20);
/// The first and the longest delay. A job runs within an hour after an outage.
const RECOMMENDED_BACKOFF: (Duration, Duration) = (Duration::from_secs(10), Duration::from_secs(3_600));
/// They take more than a day, even if jitter halves each delay.
const RECOMMENDED_ATTEMPTS: u32 = 60;

/// The result of a run whose handler panicked.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum PanicPolicy {
    /// The job is retried like after an error, until the backstop.
    #[default]
    Retry,
    /// The job is dead at once.
    Dead,
}

/// The result of a run whose payload or carry can't be decoded.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum DecodePolicy {
    /// The job uses no attempt, and each other worker tries it at once, also one that starts later.
    /// It is dead when no worker could decode it for three days.
    #[default]
    Retry,
    /// The job is dead at once. Its JSON is kept as it was.
    Dead,
}

#[derive(Clone, Debug)]
pub(crate) struct Config {
    pub(crate) concurrency: usize,
    /// True if the application has set it.
    pub(crate) has_own_concurrency: bool,
    /// The most jobs that are claimed beyond the slots.
    pub(crate) fetch_ahead: usize,
    pub(crate) shared_slots: Option<SharedSlots>,
    /// The fewest results that the second connection carries. Only tests change it.
    pub(crate) least_beside: usize,
    pub(crate) poll_max: Duration,
    pub(crate) lease: Duration,
    pub(crate) renew_leases: bool,
    pub(crate) shutdown_timeout: Duration,
    pub(crate) abort_grace: Duration,
    /// `None` means the run's timeout, or zero if it has none.
    pub(crate) handler_grace: Option<Duration>,
    pub(crate) timeout: Option<Duration>,
    pub(crate) priority_ratio: Option<u32>,
    pub(crate) backoff: Backoff,
    pub(crate) jitter: f64,
    pub(crate) backstop: Option<u32>,
    /// Only failures in a row count for the backstop.
    pub(crate) backstop_in_a_row: bool,
    pub(crate) panic_policy: PanicPolicy,
    pub(crate) decode_policy: DecodePolicy,
    pub(crate) claimed_by: Option<String>,
    /// The finished jobs that this worker deletes.
    pub(crate) retention: Cleanup,
    pub(crate) discard_completed: bool,
    pub(crate) features: FeatureSettings,
    pub(crate) observers: Observers,
    /// Set for a worker that stops by itself.
    pub(crate) drain: Option<Drain>,
    pub(crate) layers: Layers,
}

impl Config {
    /// The defaults on a machine with this many cores.
    pub(crate) fn new(cores: usize) -> Self {
        Self {
            concurrency: default_concurrency(cores),
            has_own_concurrency: false,
            fetch_ahead: 0,
            shared_slots: None,
            least_beside: LEAST_BESIDE,
            poll_max: DEFAULT_POLL_MAX,
            lease: DEFAULT_LEASE,
            renew_leases: true,
            shutdown_timeout: DEFAULT_SHUTDOWN_TIMEOUT,
            abort_grace: DEFAULT_ABORT_GRACE,
            handler_grace: None,
            timeout: None,
            priority_ratio: DEFAULT_PRIORITY_RATIO,
            backoff: Backoff::default(),
            jitter: DEFAULT_JITTER,
            backstop: DEFAULT_BACKSTOP,
            backstop_in_a_row: false,
            panic_policy: PanicPolicy::default(),
            decode_policy: DecodePolicy::default(),
            claimed_by: None,
            retention: Cleanup::new(),
            discard_completed: false,
            features: FeatureSettings::default(),
            observers: Observers::default(),
            drain: None,
            layers: Layers::default(),
        }
    }

    /// These replace the defaults. So the concurrency is no limit of the application's for shared slots.
    pub(crate) fn set_recommended(&mut self) {
        let (first, longest) = RECOMMENDED_BACKOFF;
        self.concurrency = RECOMMENDED_CONCURRENCY;
        self.lease = RECOMMENDED_LEASE;
        self.shutdown_timeout = RECOMMENDED_SHUTDOWN_TIMEOUT;
        self.backoff = Backoff::exponential(first, longest);
        self.backstop = Some(RECOMMENDED_ATTEMPTS);
        self.backstop_in_a_row = true;
    }

    /// Zero counts as 1. [`validate`](Self::validate) refuses more than [`MAX_CONCURRENCY`].
    pub(crate) fn set_concurrency(&mut self, n: usize) {
        self.concurrency = n.max(MIN_CONCURRENCY);
        self.has_own_concurrency = true;
    }

    /// More than [`MAX_CONCURRENCY`] counts as that.
    pub(crate) fn set_fetch_ahead(&mut self, jobs: usize) {
        self.fetch_ahead = jobs.min(MAX_CONCURRENCY);
    }

    /// A worker that shares slots can use all of them, unless it has a limit of its own.
    pub(crate) fn limit_to_shared_slots(&mut self) {
        if let Some(slots) = &self.shared_slots {
            let own = if self.has_own_concurrency { self.concurrency } else { MAX_CONCURRENCY };
            self.concurrency = own.min(slots.count());
        }
    }

    pub(crate) fn set_poll_max(&mut self, time: Duration) {
        self.poll_max = time.clamp(MIN_POLL_MAX, MAX_TIME);
    }

    /// Clamped to 1 s … 365 d. Less than 3 s is refused if leases are renewed.
    pub(crate) fn set_lease(&mut self, time: Duration) {
        self.lease = time.clamp(MIN_LEASE, MAX_LEASE);
    }

    pub(crate) fn set_shutdown_timeout(&mut self, time: Duration) {
        self.shutdown_timeout = time.min(MAX_TIME);
    }

    pub(crate) fn set_handler_grace(&mut self, time: Duration) {
        self.handler_grace = Some(time.min(MAX_TIME));
    }

    pub(crate) fn set_abort_grace(&mut self, time: Duration) {
        self.abort_grace = time.min(MAX_TIME);
    }

    /// Zero is refused.
    pub(crate) fn set_timeout(&mut self, time: Option<Duration>) {
        self.timeout = time.map(|time| time.min(MAX_TIME));
    }

    /// Clamped to 0 … 1. NaN is refused.
    pub(crate) fn set_jitter(&mut self, fraction: f64) {
        self.jitter = fraction.clamp(0.0, 1.0);
    }

    /// If the worker runs only one job, that is the most urgent one, so less urgent ones get no share.
    /// It fetches nothing ahead, because a test should see the same order each time.
    #[cfg(all(feature = "testing", feature = "driver"))]
    pub(crate) fn set_drain(&mut self, drain: Drain) {
        if drain.most.is_some() {
            self.priority_ratio = None;
        }
        self.fetch_ahead = 0;
        self.drain = Some(drain);
    }

    /// The lease of a kind that asks for `time`.
    pub(crate) fn clamp_lease(&self, time: Duration) -> Duration {
        time.clamp(self.min_lease(), MAX_LEASE)
    }

    fn min_lease(&self) -> Duration {
        if self.renew_leases { MIN_RENEWED_LEASE } else { MIN_LEASE }
    }

    /// The grace of a blocking handler with this timeout, after the shutdown's time is over.
    pub(crate) fn handler_grace(&self, timeout: Option<Duration>) -> Duration {
        self.handler_grace.or(timeout).unwrap_or(Duration::ZERO)
    }

    /// Refuses values that can't be clamped to something useful. The error names all of them.
    pub(crate) fn validate(&self) -> Result<(), Error> {
        let problems: Vec<String> = [
            self.concurrency_problem(),
            self.fetch_ahead_problem(),
            self.lease_problem(),
            self.timeout_problem(),
            self.jitter_problem(),
            self.claimed_by_problem(),
        ]
        .into_iter()
        .flatten()
        .collect();
        if problems.is_empty() {
            return Ok(());
        }
        Err(Error::new(ErrorKind::Config, format!("building the worker: {}", problems.join("; "))))
    }

    fn concurrency_problem(&self) -> Option<String> {
        let n = self.concurrency;
        (n > MAX_CONCURRENCY).then(|| {
            format!("concurrency is {n}, at most {MAX_CONCURRENCY} is possible; start several workers instead")
        })
    }

    fn fetch_ahead_problem(&self) -> Option<String> {
        (self.fetch_ahead > 0 && self.shared_slots.is_some()).then(|| {
            "with `fetch_ahead`, a worker would keep its `shared_slots` from the others; leave out one of them"
                .to_owned()
        })
    }

    fn lease_problem(&self) -> Option<String> {
        let (lease, least) = (self.lease, self.min_lease());
        (lease < least).then(|| {
            format!("lease is {lease:?}, at least {least:?} is needed to renew it; raise it or set renew_leases(false)")
        })
    }

    fn timeout_problem(&self) -> Option<String> {
        let timeout = self.timeout.filter(|timeout| *timeout < MIN_TIMEOUT)?;
        Some(format!("timeout is {timeout:?}, at least {MIN_TIMEOUT:?} is needed; leave it out for no timeout"))
    }

    fn jitter_problem(&self) -> Option<String> {
        self.jitter.is_nan().then(|| "jitter is not a number; give a fraction from 0 to 1".to_owned())
    }

    fn claimed_by_problem(&self) -> Option<String> {
        let name = self.claimed_by.as_deref()?;
        let problem = if name.is_empty() {
            "is empty".to_owned()
        } else if name.len() > MAX_CLAIMED_BY {
            format!("has {} bytes, at most {MAX_CLAIMED_BY} are stored", name.len())
        } else if name.contains(char::is_control) {
            format!("{name:?} contains a control character")
        } else {
            return None;
        };
        Some(format!("claimed_by {problem}; choose another name"))
    }
}

/// Half the cores, from 1 to 8.
pub(crate) fn default_concurrency(cores: usize) -> usize {
    (cores / 2).clamp(MIN_CONCURRENCY, MAX_DEFAULT_CONCURRENCY)
}

/// The name that a worker writes into the rows that it claims. It is `host:pid:xxxxxxxx`, or the given name with the
/// suffix.
///
/// There is always a random suffix, because a worker must never take another worker's claims for its own.
pub(crate) fn worker_name(claimed_by: Option<&str>, host: &str, pid: u32, suffix: u64) -> String {
    let suffix = suffix & u64::from(u32::MAX);
    match claimed_by {
        Some(name) => format!("{name}:{suffix:08x}"),
        None => format!("{}:{pid}:{suffix:08x}", clean_host(host)),
    }
}

/// The system's host name may have any characters, and must not make a claim fail.
fn clean_host(host: &str) -> String {
    let plain = host.chars().filter(|letter| !letter.is_control());
    let name = plain.scan(0, |bytes, letter| {
        *bytes += letter.len_utf8();
        (*bytes <= MAX_CLAIMED_BY).then_some(letter)
    });
    let name: String = name.collect();
    if name.is_empty() { "unknown".to_owned() } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_recommended_retries_take_one_to_two_days() {
        let mut config = Config::new(2);
        config.set_recommended();
        let full: Duration = (1..config.backstop.unwrap()).map(|failures| config.backoff.delay(failures, 0.0, 1)).sum();
        let hours = [1.0 - config.jitter, 1.0].map(|part| full.mul_f64(part).as_secs() / 3_600);
        assert_eq!(hours, [25, 51]);
    }

    fn config() -> Config {
        Config::new(4)
    }

    fn refused(change: impl FnOnce(&mut Config)) -> String {
        let mut config = config();
        change(&mut config);
        let error = config.validate().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Config);
        error.to_string()
    }

    #[test]
    fn what_is_not_set_has_the_documented_default() {
        let config = Config::new(16);
        assert_eq!((config.poll_max, config.shutdown_timeout), (Duration::from_secs(30), Duration::from_secs(30)));
        assert_eq!((config.lease, config.renew_leases), (Duration::from_secs(900), true));
        assert_eq!((config.priority_ratio, config.backstop, config.jitter), (Some(4), Some(20), 0.5));
        assert_eq!((config.timeout, config.handler_grace, config.abort_grace), (None, None, Duration::from_secs(5)));
        assert_eq!((config.panic_policy, config.decode_policy), (PanicPolicy::Retry, DecodePolicy::Retry));
        assert_eq!((config.concurrency, config.claimed_by), (8, None));
    }

    #[test]
    fn the_defaults_are_valid() {
        for cores in [0, 1, 4, 64] {
            Config::new(cores).validate().unwrap();
        }
    }

    #[test]
    fn the_default_concurrency_is_half_the_cores_from_one_to_eight() {
        let found = [0, 1, 2, 3, 4, 15, 16, 17, 400].map(default_concurrency);
        assert_eq!(found, [1, 1, 1, 1, 2, 7, 8, 8, 8]);
    }

    #[test]
    fn degenerate_values_are_clamped() {
        let mut config = config();
        config.set_concurrency(0);
        config.set_poll_max(Duration::ZERO);
        config.set_lease(Duration::ZERO);
        config.set_jitter(7.0);
        assert_eq!(config.concurrency, 1);
        assert_eq!((config.poll_max, config.lease), (MIN_POLL_MAX, MIN_LEASE));
        assert!((config.jitter - 1.0).abs() < f64::EPSILON);
        config.set_jitter(f64::NEG_INFINITY);
        assert!(config.jitter.abs() < f64::EPSILON);
        config.set_poll_max(Duration::MAX);
        config.set_lease(Duration::MAX);
        config.set_shutdown_timeout(Duration::MAX);
        config.set_handler_grace(Duration::MAX);
        config.set_timeout(Some(Duration::MAX));
        let times = [config.poll_max, config.lease, config.shutdown_timeout, config.handler_grace(None)];
        assert_eq!(times, [MAX_TIME; 4]);
        assert_eq!(config.timeout, Some(MAX_TIME));
        config.validate().unwrap();
    }

    #[test]
    fn a_short_lease_is_refused_only_while_it_is_renewed() {
        let text = refused(|config| config.set_lease(Duration::from_secs(2)));
        assert!(text.contains("lease is 2s, at least 3s") && text.contains("renew_leases(false)"), "{text}");
        let mut fixed = config();
        fixed.set_lease(Duration::from_secs(2));
        fixed.renew_leases = false;
        fixed.validate().unwrap();
    }

    #[test]
    fn the_lease_of_a_kind_is_clamped() {
        let mut config = config();
        assert_eq!(config.clamp_lease(Duration::ZERO), MIN_RENEWED_LEASE);
        assert_eq!(config.clamp_lease(Duration::MAX), MAX_LEASE);
        config.renew_leases = false;
        assert_eq!(config.clamp_lease(Duration::ZERO), MIN_LEASE);
    }

    #[test]
    fn values_without_a_meaning_are_refused_by_name() {
        assert!(refused(|it| it.set_concurrency(10_001)).contains("concurrency is 10001, at most 10000"));
        assert!(refused(|it| it.set_timeout(Some(Duration::ZERO))).contains("timeout is 0ns, at least 1ms"));
        assert!(refused(|it| it.set_jitter(f64::NAN)).contains("jitter is not a number"));
    }

    #[test]
    fn a_worker_can_use_all_shared_slots_or_as_many_as_it_is_allowed() {
        let limit = |own: Option<usize>, shared: usize| {
            let mut config = config();
            config.shared_slots = Some(SharedSlots::new(shared));
            own.into_iter().for_each(|own| config.set_concurrency(own));
            config.limit_to_shared_slots();
            config.concurrency
        };
        let limits = [limit(None, 64), limit(Some(16), 64), limit(Some(100), 64), limit(None, 0), limit(None, 20_000)];
        assert_eq!(limits, [64, 16, 64, 1, MAX_CONCURRENCY]);
    }

    #[test]
    fn every_problem_is_named_at_once() {
        let text = refused(|it| {
            it.set_concurrency(usize::MAX);
            it.claimed_by = Some("a\nb".to_owned());
        });
        assert!(text.contains("concurrency") && text.contains("control character"), "{text}");
    }

    #[test]
    fn a_name_that_does_not_fit_into_a_row_is_refused() {
        let name = |name: String| refused(|it| it.claimed_by = Some(name));
        assert!(name(String::new()).contains("is empty"));
        assert!(name("x".repeat(201)).contains("has 201 bytes, at most 200"));
        assert!(name("a\0b".to_owned()).contains("control character"));
        let mut longest = config();
        longest.claimed_by = Some("x".repeat(200));
        longest.validate().unwrap();
    }

    #[test]
    fn the_grace_of_a_blocking_handler_is_its_own_or_the_time_out_or_nothing() {
        let (second, minute) = (Duration::from_secs(1), Duration::from_secs(60));
        let mut config = config();
        assert_eq!(config.handler_grace(None), Duration::ZERO);
        assert_eq!(config.handler_grace(Some(minute)), minute);
        config.set_handler_grace(second);
        assert_eq!(config.handler_grace(Some(minute)), second);
    }

    #[test]
    fn a_worker_is_named_by_host_process_and_suffix() {
        assert_eq!(worker_name(None, "db-1", 42, 0xab), "db-1:42:000000ab");
        assert_eq!(worker_name(Some("mailer"), "db-1", 42, u64::MAX), "mailer:ffffffff");
        assert_eq!(worker_name(None, "\n", 1, 0), "unknown:1:00000000");
        assert!(worker_name(None, &"ü".repeat(500), 1, 0).len() <= MAX_CLAIMED_BY + 20);
    }
}
