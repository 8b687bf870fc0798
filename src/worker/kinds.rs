//! The kinds that a worker can run.

use std::any::type_name;
use std::collections::BTreeMap;
use std::iter::once;
use std::mem::discriminant;
use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::job::backoff::Backoff;
use crate::job::batch::Batch;
use crate::job::follow_up::FollowUp;
use crate::job::limits::Limits;
use crate::job::task::{Task, check_kind, expiry};
use crate::panic_boundary::guarded;
use crate::worker::settings::Config;

/// The rules for jobs of a kind.
#[derive(Clone, Debug)]
pub(crate) struct KindRule {
    /// The name in events.
    pub(crate) kind: &'static str,
    /// Earlier names, which stored jobs may still have.
    pub(crate) formerly: &'static [&'static str],
    pub(crate) lease: Duration,
    pub(crate) timeout: Option<Duration>,
    pub(crate) backoff: Backoff,
    /// `None` means the worker's backstop.
    pub(crate) attempts: Option<u32>,
    /// Only failures in a row count for its attempts.
    pub(crate) in_a_row: bool,
    pub(crate) follow_up: Option<FollowUp>,
    /// As `Task::REPLACES`.
    pub(crate) replaces: bool,
    /// As `Policy::needs_key`.
    pub(crate) needs_key: bool,
    /// As `Policy::is_unique`.
    pub(crate) is_unique: bool,
    /// As `Task::EXPIRES`.
    pub(crate) expires: Option<Duration>,
    /// How many jobs of this kind may run at the same time. `None` means no limit besides the worker's slots.
    pub(crate) cap: Option<usize>,
    /// How many slots of the worker other kinds don't use.
    pub(crate) reserved: usize,
    /// `None` means that each job has a call of its own.
    pub(crate) batch: Option<Batch>,
    /// As its code declares them, for all workers together.
    pub(crate) limits: Limits,
    /// True if its handlers run on threads. Such a handler can't be stopped.
    pub(crate) blocking: bool,
}

impl KindRule {
    /// True if each job takes one slot, and the kind has neither a cap nor reserved slots.
    pub(crate) fn takes_any_slot(&self) -> bool {
        self.cap.is_none() && self.reserved == 0 && self.batch.is_none()
    }

    /// No job may start before the server knows these rules.
    pub(crate) fn needs_declaration(&self) -> bool {
        self.declares().contains(&true)
    }

    /// Whether it has limits, a policy that others must obey, and former names. Each is stored in a
    /// table of its own.
    pub(crate) fn declares(&self) -> [bool; 3] {
        let has_end = self.attempts.is_some() || self.follow_up.is_some() || self.expires.is_some();
        [!self.limits.is_none(), has_end || self.replaces || self.is_unique, !self.formerly.is_empty()]
    }

    /// The limits of its batches, if they linger.
    pub(crate) fn lingering_batch(&self) -> Option<Batch> {
        self.batch.filter(|batch| !batch.linger.is_zero())
    }

    /// The names that its jobs may be stored with.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        names(self.kind, self.formerly)
    }

    /// True if its names may have to share fewer slots than a claim is for.
    pub(crate) fn shares_capacity(&self) -> bool {
        !self.formerly.is_empty() && (self.cap.is_some() || self.reserved > 0)
    }
}

/// Another worker may take a shared slot at any time, so none can be kept free.
fn check_not_shared(rules: &[KindRule]) -> Result<(), Error> {
    let Some(rule) = rules.iter().find(|rule| rule.reserved > 0) else { return Ok(()) };
    let kind = rule.kind;
    let what = format!(
        "the kind {kind:?} has reserved slots, which a worker with `shared_slots` can't keep free; register it without \
         them, or give it a worker of its own without `shared_slots`"
    );
    Err(Error::new(ErrorKind::Config, what))
}

fn check_reserved(rules: &[KindRule], slots: usize) -> Result<(), Error> {
    let reserved = rules.iter().map(|rule| rule.reserved).fold(0, usize::saturating_add);
    let has_others = rules.iter().any(|rule| rule.reserved == 0);
    if reserved < slots + usize::from(!has_others) {
        return Ok(());
    }
    let others = if has_others { " and other kinds need one, too" } else { "" };
    Err(Error::new(
        ErrorKind::Config,
        format!(
            "{reserved} slots are reserved, but the worker has {slots}{others}; raise `concurrency`, or reserve fewer"
        ),
    ))
}

fn names(kind: &'static str, formerly: &'static [&'static str]) -> impl Iterator<Item = &'static str> {
    once(kind).chain(formerly.iter().copied())
}

/// How many slots of a worker a kind may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Share {
    Any,
    /// 0 counts as 1.
    AtMost(usize),
    /// Any, and these are kept free for it.
    AtLeast(usize),
    /// Any, and each takes a batch of jobs.
    Batches(Batch),
}

impl Share {
    fn in_words(self) -> &'static str {
        match self {
            Self::Any => "no limit",
            Self::AtMost(_) => "a cap",
            Self::AtLeast(_) => "reserved slots",
            Self::Batches(_) => "batches",
        }
    }
}

/// The kinds of a worker. `R` runs the handler of a kind, whatever its type.
pub(crate) struct Registry<R> {
    pub(crate) kinds: Kinds,
    runners: Vec<R>,
}

/// The kinds without their runners, so that their checks are compiled only once.
pub(crate) struct Kinds {
    entries: Vec<Entry>,
    /// The calls of `cap` and `reserve`, in their order. They may come before the kind is registered.
    shares: Vec<(&'static str, Share)>,
}

struct Entry {
    kind: &'static str,
    formerly: &'static [&'static str],
    type_name: &'static str,
    share: Share,
    blocking: bool,
    policies: fn() -> Policies,
}

/// The settings in the task's type.
struct Policies {
    lease: Option<Duration>,
    timeout: Option<Duration>,
    backoff: Option<Backoff>,
    attempts: Option<u32>,
    attempts_in_a_row: Option<u32>,
    follow_up: Option<FollowUp>,
    replaces: bool,
    has_dedup_key: bool,
    has_unique_key: bool,
    expires: Option<Duration>,
    limits: Limits,
}

impl<R> Registry<R> {
    pub(crate) fn new() -> Self {
        Self { kinds: Kinds { entries: Vec::new(), shares: Vec::new() }, runners: Vec::new() }
    }

    pub(crate) fn add<T: Task>(&mut self, runner: R, share: Share, blocking: bool) {
        self.runners.push(runner);
        self.kinds.entries.push(Entry {
            kind: T::KIND,
            formerly: T::FORMERLY,
            type_name: type_name::<T>(),
            share,
            blocking,
            policies: || Policies {
                lease: T::lease(),
                timeout: T::timeout(),
                backoff: T::backoff(),
                attempts: T::attempts(),
                attempts_in_a_row: T::attempts_in_a_row(),
                follow_up: T::follow_up(),
                replaces: T::REPLACES,
                has_dedup_key: T::HAS_DEDUP_KEY,
                has_unique_key: T::HAS_UNIQUE_KEY,
                expires: expiry::<T>(),
                limits: T::limits(),
            },
        });
    }

    /// The runners of the kinds, in the order of [`rules`](Kinds::rules).
    pub(crate) fn into_runners(self) -> Vec<R> {
        self.runners
    }
}

impl Kinds {
    pub(crate) fn set_share(&mut self, kind: &'static str, share: Share) {
        self.shares.push((kind, share));
    }

    /// Checks the kinds and reads their settings.
    pub(crate) fn rules(&self, config: &Config) -> Result<Vec<KindRule>, Error> {
        if self.entries.is_empty() {
            return Err(Error::new(
                ErrorKind::NoKinds,
                "the worker has no kinds to claim; register at least one task before `build`",
            ));
        }
        self.check_distinct()?;
        self.check_shares_are_registered()?;
        let rule = |entry: &Entry| entry.rule(self.share_of(entry)?, config);
        let rules: Vec<KindRule> = self.entries.iter().map(rule).collect::<Result<_, _>>()?;
        if config.shared_slots.is_some() {
            check_not_shared(&rules)?;
        }
        check_reserved(&rules, config.concurrency)?;
        Ok(rules)
    }

    fn check_shares_are_registered(&self) -> Result<(), Error> {
        let is_registered = |kind: &str| self.entries.iter().any(|entry| entry.kind == kind);
        let Some((kind, share)) = self.shares.iter().find(|(kind, _)| !is_registered(kind)) else { return Ok(()) };
        let what = format!("the kind {kind:?} has {}, but no handler; register one", share.in_words());
        Err(Error::new(ErrorKind::Config, what))
    }

    /// A later number replaces an earlier one, as with any setter.
    fn share_of(&self, entry: &Entry) -> Result<Share, Error> {
        let mut share = entry.share;
        for (kind, later) in self.shares.iter().filter(|(kind, _)| *kind == entry.kind) {
            if share != Share::Any && discriminant(&share) != discriminant(later) {
                let (one, other) = (share.in_words(), later.in_words());
                let what = format!("the kind {kind:?} has both {one} and {other}; a kind can have only one of them");
                return Err(Error::new(ErrorKind::Config, what));
            }
            share = *later;
        }
        Ok(share)
    }

    fn check_distinct(&self) -> Result<(), Error> {
        let mut owners = BTreeMap::new();
        for entry in &self.entries {
            for name in names(entry.kind, entry.formerly) {
                if let Some(earlier) = owners.insert(name, entry.type_name) {
                    return Err(Error::new(
                        ErrorKind::DuplicateKind,
                        format!(
                            "the kind {name:?} is registered twice, by {earlier} and by {}; use each name only once in \
                             `Task::KIND` and `Task::FORMERLY`",
                            entry.type_name
                        ),
                    ));
                }
            }
        }
        Ok(())
    }
}

impl Entry {
    fn rule(&self, share: Share, config: &Config) -> Result<KindRule, Error> {
        names(self.kind, self.formerly).try_for_each(check_kind)?;
        let policies = guarded(self.policies).map_err(|panic| {
            Error::new(
                ErrorKind::Config,
                format!("{} {panic} in `lease`, `timeout`, `backoff`, `attempts`, `follow_up` or `limits`; they must not panic", self.type_name),
            )
        })?;
        policies.limits.check_declared(self.kind)?;
        if policies.attempts.is_some() && policies.attempts_in_a_row.is_some() {
            let what = format!("{} has both `attempts` and `attempts_in_a_row`; remove one", self.type_name);
            return Err(Error::new(ErrorKind::Config, what));
        }
        if let Some(FollowUp { kind, fits, .. }) = policies.follow_up {
            check_kind(kind)?;
            if names(self.kind, self.formerly).any(|name| name == kind) {
                let what =
                    format!("the kind {kind:?} is its own follow-up, so its jobs would never end; name another task");
                return Err(Error::new(ErrorKind::Config, what));
            } else if !fits {
                let what = format!(
                    "the follow-up {kind:?} could not read its payload; declare it as `struct Name(DeadJob<{}>)`",
                    self.type_name
                );
                return Err(Error::new(ErrorKind::Config, what));
            }
        }
        Ok(KindRule {
            kind: self.kind,
            formerly: self.formerly,
            lease: config.clamp_lease(policies.lease.unwrap_or(config.lease)),
            timeout: policies.timeout.or(config.timeout),
            backoff: policies.backoff.unwrap_or(config.backoff),
            attempts: policies.attempts.or(policies.attempts_in_a_row),
            in_a_row: policies.attempts_in_a_row.is_some() || policies.attempts.is_none() && config.backstop_in_a_row,
            follow_up: policies.follow_up,
            replaces: policies.replaces,
            needs_key: policies.replaces && policies.has_dedup_key,
            is_unique: policies.has_unique_key,
            expires: policies.expires,
            cap: if let Share::AtMost(most) = share { Some(most.max(1)) } else { None },
            reserved: if let Share::AtLeast(slots) = share { slots } else { 0 },
            batch: if let Share::Batches(batch) = share { Some(batch) } else { None },
            limits: policies.limits,
            blocking: self.blocking,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;

    macro_rules! task {
        ($name:ident, $kind:literal, $formerly:expr) => {
            #[derive(Serialize, Deserialize)]
            struct $name;

            impl Task for $name {
                const KIND: &'static str = $kind;
                const FORMERLY: &'static [&'static str] = $formerly;
                type Carry = ();
            }
        };
    }

    task!(Mail, "mail", &[]);
    task!(SendEmail, "send_email", &["mail"]);
    task!(Post, "post", &["letter", "mail"]);
    task!(Itself, "itself", &["itself"]);
    task!(Twice, "twice", &["once", "once"]);
    task!(Nameless, "new", &[""]);

    fn refusal(add: fn(&mut Registry<()>)) -> (ErrorKind, String) {
        let mut registry = Registry::new();
        add(&mut registry);
        let error = registry.kinds.rules(&Config::new(2)).unwrap_err();
        (error.kind(), error.to_string())
    }

    #[test]
    fn a_former_name_belongs_to_one_type_and_is_checked_like_a_kind() {
        let one = |registry: &mut Registry<()>| registry.add::<SendEmail>((), Share::Any, false);
        let mut registry = Registry::new();
        one(&mut registry);
        assert!(registry.kinds.rules(&Config::new(2)).unwrap()[0].names().eq(["send_email", "mail"]));
        for (add, name) in [
            (
                (|registry| {
                    registry.add::<Mail>((), Share::Any, false);
                    registry.add::<SendEmail>((), Share::Any, false);
                }) as fn(&mut Registry<()>),
                "\"mail\"",
            ),
            (
                |registry| {
                    registry.add::<SendEmail>((), Share::Any, false);
                    registry.add::<Post>((), Share::Any, false);
                },
                "\"mail\"",
            ),
            (|registry| registry.add::<Itself>((), Share::Any, false), "\"itself\""),
            (|registry| registry.add::<Twice>((), Share::Any, false), "\"once\""),
        ] {
            let (kind, text) = refusal(add);
            assert_eq!(kind, ErrorKind::DuplicateKind);
            assert!(text.contains(name) && text.contains("`Task::FORMERLY`"), "{text}");
        }
        let (kind, text) = refusal(|registry| registry.add::<Nameless>((), Share::Any, false));
        assert!(kind == ErrorKind::Config && text.contains("is empty"), "{text}");
    }
}
