//! Decides how the stored schedules follow the code of the live workers.
//!
//! A stored definition stays while a live worker declares it. So a rollout that is withdrawn
//! changes nothing, and neither does an old worker that restarts. When the last such worker has
//! gone, another one replaces the definition, continues it under a new name, or retires it.
//!
//! No worker stores a job that its own code does not declare. If the workers that do declare it
//! leave an occurrence without a job, they count as gone.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::definition::{Declaration, Definition};
use super::queries::declared::{Fate, Life, Peer, Step, Stored, StoredSchedules, Version};

/// What this worker knows by itself.
pub(crate) struct Own<'a> {
    pub(crate) schedules: &'a [Declaration],
    /// All names of its kinds.
    pub(crate) kinds: &'a [String],
    /// The schedules whose rows it has not seen yet. Others are missing because they were removed.
    pub(crate) unseen: &'a BTreeSet<String>,
    /// The schedules whose rows it has written lately.
    pub(crate) confirmed: &'a BTreeSet<String>,
    /// The schedules whose jobs the workers of another version have ceased to store.
    pub(crate) abandoned: &'a BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Plan {
    pub(crate) steps: Vec<Step>,
    /// The declared schedules whose jobs this worker stores.
    pub(crate) served: BTreeSet<String>,
    /// Those that it has with another job, and so leaves to the workers of another version.
    pub(crate) left: BTreeSet<String>,
    /// Each with the name of its schedule.
    pub(crate) problems: Vec<(String, String)>,
}

/// The column `replaced`: the definition before the last change of the code, for a rollback.
#[derive(Serialize, Deserialize)]
struct Replaced {
    declared: String,
    revision: i32,
    /// With the changes of operators.
    row: Definition,
}

pub(crate) fn plan(own: &Own<'_>, stored: &StoredSchedules) -> Plan {
    let mut planner = Planner {
        own,
        peers: &stored.peers,
        is_listed: stored.state.is_listed,
        rows: stored.rows.iter().map(|row| (&*row.version.name, row)).collect(),
        leaving: Vec::new(),
        plan: Plan::default(),
    };
    let declared: BTreeMap<&str, &Declaration> = own.schedules.iter().map(|it| (&*it.name, it)).collect();
    for row in stored.rows.iter().filter(|row| row.life != Life::Continued) {
        let Some(definition) = row.version.declared.as_deref().and_then(Definition::parse) else { continue };
        if declared.get(&*row.version.name).is_none_or(|new| !is_same_schedule(row, &definition, new)) {
            planner.leaving.push((row, definition));
        }
    }
    // A schedule that still runs knows more than a retired one.
    planner.leaving.sort_by_key(|(row, _)| row.life != Life::Active);
    for schedule in own.schedules {
        planner.follow(schedule);
        planner.check_handler(schedule);
    }
    for row in stored.rows.iter().filter(|row| !declared.contains_key(&*row.version.name)) {
        planner.judge_foreign(row);
    }
    planner.plan
}

struct Planner<'a> {
    own: &'a Own<'a>,
    peers: &'a [Peer],
    /// Other workers know this one's schedules. Until then they would undo what it changes.
    is_listed: bool,
    /// Those that no step has moved to another name.
    rows: BTreeMap<&'a str, &'a Stored>,
    /// The declared rows that this code does not have under their name, and so may have renamed.
    leaving: Vec<(&'a Stored, Definition)>,
    plan: Plan,
}

impl<'a> Planner<'a> {
    fn follow(&mut self, new: &Declaration) {
        let row = self.rows.get(&*new.name).copied();
        if row.is_none() && !self.own.unseen.contains(&new.name) {
            return;
        }
        // The server learns the former names of the kinds when the worker joins.
        if !self.is_listed && self.leaving.iter().any(|(_, old)| old.repeats(&new.definition)) {
            return;
        }
        match (row, self.take_former_name(new, row)) {
            (None, None) => self.plan.steps.push(Step::Add { schedule: new.clone(), waits: false }),
            (None, Some(former)) => {
                self.plan.steps.push(Step::Add { schedule: new.clone(), waits: true });
                self.follow_rename(new, None, former);
            }
            (Some(_), Some(former)) => self.follow_rename(new, row, former),
            (Some(row), None) => self.follow_row(new, row),
        }
    }

    /// The row that has this schedule under another name, if it takes precedence over `own_row`.
    fn take_former_name(&mut self, new: &Declaration, own_row: Option<&Stored>) -> Option<&'a Stored> {
        let takes_precedence = |other: &Stored| match own_row {
            None | Some(Stored { life: Life::Continued, .. }) => true,
            Some(Stored { life: Life::Retired, .. }) => other.life == Life::Active,
            // Two versions have each stored their name at the same time. One has to give way.
            Some(row) => {
                is_definition_of(row, new)
                    && !row.is_made_by_hand
                    && self.is_held(other)
                    && other.version.name < new.name
            }
        };
        // Code that has both names means two schedules.
        let has_both = |other: &Stored| self.holders(other).any(|names| names.contains_key(&new.name));
        let nth = self.leaving.iter().position(|(other, definition)| {
            other.version.name != new.name
                && is_same_schedule(other, definition, new)
                && takes_precedence(other)
                && !has_both(other)
        })?;
        Some(self.leaving.remove(nth).0)
    }

    fn follow_rename(&mut self, new: &Declaration, row: Option<&Stored>, former: &Stored) {
        if let Some(row) = row.filter(|row| row.life == Life::Active) {
            self.plan.steps.push(Step::End(row.version.clone(), Fate::Continued));
        } else if self.is_held(former) {
            self.serve(former, new);
        } else {
            self.plan.steps.push(Step::Continue { from: former.version.clone(), to: new.name.clone() });
            self.rows.remove(&*former.version.name);
        }
    }

    fn follow_row(&mut self, new: &Declaration, row: &Stored) {
        let is_own = is_definition_of(row, new);
        let is_higher = new.revision > row.revision.unwrap_or(1);
        let is_kept = !is_higher && !is_own && self.is_held(row);
        let is_operators = !is_higher && row.version.declared.is_none();
        if (is_kept || is_operators) && !row.kinds.contains(&new.definition.kind) {
            let problem = format!(
                "it is stored with the kind {}, so this worker's definition is not used while an operator's schedule \
                 or another worker's code has that name; unless this is a rollout, choose another name",
                row.definition.kind
            );
            self.plan.problems.push((new.name.clone(), problem));
            self.serve(row, new);
            return;
        }
        let is_right = is_own && row.life == Life::Active && self.own.confirmed.contains(&new.name);
        if self.is_listed && !is_kept && !is_right {
            self.plan.steps.push(store(new, row));
        }
        // A row that is about to be replaced gets its next job from the new definition.
        if is_own {
            self.plan.served.insert(new.name.clone());
        } else if is_kept {
            self.serve(row, new);
        }
    }

    /// Stores the jobs of another version's definition if this code declares the same job. Perhaps
    /// no worker is left that could run any other.
    fn serve(&mut self, row: &Stored, new: &Declaration) {
        let is_same_job = |old: Definition| {
            let is_former_kind = row.kinds.contains(&new.definition.kind) && self.own.kinds.contains(&old.kind);
            (old.kind == new.definition.kind || is_former_kind) && old.has_payload_of(&new.definition)
        };
        let name = row.version.name.clone();
        if row.version.declared.as_deref().and_then(Definition::parse).is_some_and(is_same_job) {
            self.plan.served.insert(name);
        } else if row.version.declared.is_some() && !row.is_made_by_hand {
            self.plan.left.insert(name);
        }
    }

    fn check_handler(&mut self, new: &Declaration) {
        let kind = &new.definition.kind;
        if !self.own.kinds.contains(kind) && !self.peers.iter().any(|peer| peer.kinds.contains(kind)) {
            let problem =
                format!("no running worker has a handler for its kind {kind}, so its jobs would wait; register one");
            self.plan.problems.push((new.name.clone(), problem));
        }
    }

    /// Decides about a row whose name this code does not have.
    fn judge_foreign(&mut self, row: &Stored) {
        let name = &row.version.name;
        let is_declared = self.peers.iter().any(|peer| peer.schedules.contains_key(name));
        let is_open = self.is_listed && self.rows.contains_key(&**name) && row.life == Life::Active;
        if !is_open || is_declared || row.is_made_by_hand {
            return;
        }
        if is_same_program(self.own.kinds, row) {
            self.plan.steps.push(Step::End(row.version.clone(), Fate::Retired));
        } else if row.is_overdue {
            self.plan.steps.push(Step::End(row.version.clone(), Fate::PassedOver));
        }
    }

    /// True if a live worker has the stored definition in its code.
    fn is_held(&self, row: &Stored) -> bool {
        row.life == Life::Active
            && !self.own.abandoned.contains(&row.version.name)
            && self.holders(row).next().is_some()
    }

    /// The schedules of each version that has the stored definition.
    fn holders(&self, row: &Stored) -> impl Iterator<Item = &'a BTreeMap<String, i64>> {
        let all = self.peers.iter().map(|peer| &peer.schedules);
        all.filter(move |names| row.hash.is_some_and(|hash| names.get(&row.version.name) == Some(&hash)))
    }
}

fn is_definition_of(row: &Stored, new: &Declaration) -> bool {
    row.version.declared.as_ref() == Some(&new.text) && row.revision == Some(new.revision)
}

/// True if `new` has the kind, payload and times that code has `declared` for this row.
fn is_same_schedule(row: &Stored, declared: &Definition, new: &Declaration) -> bool {
    let kind = &new.definition.kind;
    (declared.kind == *kind || row.kinds.contains(kind)) && declared.repeats(&new.definition)
}

fn has_kind(kinds: &[String], row: &Stored) -> bool {
    row.kinds.iter().any(|kind| kinds.contains(kind))
}

/// True if a worker with these kinds is a version of the program that has declared this row.
///
/// In doubt it is another service, because a schedule that is wrongly retired loses occurrences,
/// while one that wrongly stays has no jobs either.
fn is_same_program(kinds: &[String], row: &Stored) -> bool {
    let Some(declarer) = &row.declarer_kinds else { return has_kind(kinds, row) };
    let shared = declarer.iter().filter(|kind| kinds.contains(kind)).count();
    if has_kind(kinds, row) {
        return 2 * shared >= declarer.len();
    }
    // The kind has gone together with its schedule, or two services share some other kinds.
    let others = declarer.iter().filter(|kind| !row.kinds.contains(kind)).count();
    2 * shared >= others && 2 * shared > kinds.len()
}

/// Makes a row that of this code. The changes of operators stay where the code is unchanged.
fn store(new: &Declaration, row: &Stored) -> Step {
    let (version, revision) = (row.version.clone(), row.revision.unwrap_or(1));
    let is_adopted = version.declared.is_none() && new.revision <= revision;
    if is_adopted || is_definition_of(row, new) {
        let schedule = Declaration { definition: row.definition.clone(), ..new.clone() };
        let is_made_by_hand = is_adopted || row.is_made_by_hand;
        return Step::Store { version, schedule, replaced: row.replaced.clone(), is_made_by_hand };
    }
    let earlier = row.replaced.as_deref().and_then(|text| serde_json::from_str::<Replaced>(text).ok());
    let rollback = earlier.filter(|it| it.declared == new.text && it.revision == new.revision);
    let wanted = rollback.map_or_else(|| new.definition.clone(), |it| it.row);
    let definition = match version.declared.as_deref().and_then(Definition::parse) {
        Some(old) if new.revision == revision => row.definition.clone().with_changes(&old, &new.definition, &wanted),
        // The higher revision has dropped the changes of operators, so all of them come back.
        Some(old) if new.revision < revision => {
            let with_later_changes = wanted.clone().with_changes(&old, &row.definition, &row.definition);
            with_later_changes.with_changes(&old, &new.definition, &wanted)
        }
        _ => wanted,
    };
    let replaced = replaced(&version, revision, &row.definition);
    Step::Store { version, schedule: Declaration { definition, ..new.clone() }, replaced, is_made_by_hand: false }
}

/// There is nothing to remember unless an operator has changed the row.
fn replaced(version: &Version, revision: i32, row: &Definition) -> Option<String> {
    let declared = version.declared.clone().filter(|declared| *declared != row.text())?;
    serde_json::to_string(&Replaced { declared, revision, row: row.clone() }).ok()
}

#[cfg(test)]
mod tests;
