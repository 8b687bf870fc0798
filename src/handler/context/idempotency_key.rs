//! The key by which another system recognises a call that a run repeats.

use std::time::SystemTime;

use super::Context;
use crate::handler::steps::RunSteps;
use crate::hash::Hash;

/// Bytes of a key. Some payment providers take no more.
const MAX_LENGTH: usize = 64;

impl<C> Context<C> {
    /// A key for a call that must have its effect only once, such as a payment. Send it as the
    /// header `Idempotency-Key`, or wherever the other system expects it.
    ///
    /// ```
    /// use venturi::blocking::prelude::*;
    ///
    /// fn checkout(context: &Context, cents: u64) -> Result<(), TaskError> {
    ///     context.step("charge", || charge(cents, &context.idempotency_key()))?;
    ///     context.step("tip", || charge(100, &context.idempotency_key()))
    /// }
    /// # fn charge(_: u64, _: &str) -> Result<(), TaskError> { Ok(()) }
    /// ```
    ///
    /// The key is the same in each run of the job, also after a pause or a requeue. No other job
    /// has it, unlike the [ID](Self::job_id), which comes again after a failover and on each shard.
    ///
    /// * In the work of a step, it is the key of that step. So each step has its own.
    /// * In a batch, each job has its own, whichever jobs it runs with.
    /// * A child and a successor are jobs of their own.
    /// * A job gets a new key when a task with its dedup key changes its payload, because the other
    ///   system would otherwise ignore the new work.
    ///
    /// It looks like `17-5f0c2a9be3d1784a-charge`: the job's ID, a hash, and the beginning of the
    /// step's name. It has at most 64 ASCII letters, digits, hyphens and underscores.
    #[must_use]
    pub fn idempotency_key(&self) -> String {
        let age = micros_between(self.worker.info.installed_at(), self.facts.created_at);
        let step = self.steps().and_then(RunSteps::step_at_work);
        key(self.facts.id.job, age, self.facts.task_hash, step.as_deref())
    }
}

/// Other systems remember these keys, so this function must never change.
///
/// `age` is how old the schema was when the job was enqueued. It tells the job from one with the
/// same ID that a failover has lost. The job's own time would not tell two shards apart, because
/// the jobs of a schedule have the time of their occurrence on each of them.
fn key(job: i64, age: i128, task: Hash, step: Option<&str>) -> String {
    let Hash(hash) = task.bytes(age.to_le_bytes()).bytes(step.unwrap_or_default());
    let mut key = format!("{job}-{hash:016x}");
    if let Some(step) = step {
        key.push('-');
        // The hash has the whole name, so this part is only for people.
        let name = step.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '_' });
        key.extend(name.take(MAX_LENGTH.saturating_sub(key.len())));
    }
    key
}

/// It is negative for the job of a schedule whose occurrence was before the installation.
fn micros_between(from: SystemTime, to: SystemTime) -> i128 {
    let micros = |time: std::time::Duration| i128::try_from(time.as_micros()).unwrap_or(i128::MAX);
    to.duration_since(from).map_or_else(|earlier| -micros(earlier.duration()), micros)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_of_a_job_never_changes() {
        let task = crate::job::claimed::task_hash("charge", r#"{"order":7}"#);
        assert_eq!(key(17, 86_400_000_001, task, None), "17-714e4a2eb924014e");
        assert_eq!(key(17, -1, task, Some("pay é 2")), "17-e293550edf8b60f2-pay___2");
    }
}
