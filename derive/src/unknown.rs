//! What to write instead of an option that does not exist.

/// Other queues have some of our options under other names.
pub(crate) fn advice(name: &str) -> String {
    let advice = match name {
        "name" | "queue_name" | "task_name" | "identifier" | "type" => "write kind = \"send_email\"",
        "rate" | "rate_limit" | "throttle" => {
            "write rate_in_all = \"10/s\" for the whole kind, or rate_per_lane for each lane"
        }
        "concurrency" | "max_concurrency" | "concurrency_limit" | "limit" => {
            "write in_all = 3 for the whole kind, or per_lane = 3 for each lane"
        }
        "retry" | "retries" | "max_retries" | "max_attempts" => "write attempts = 5, which counts the first run, too",
        "retry_delay" | "retry_backoff" | "retry_in" => "write backoff = \"10s\"..\"1h\"",
        "ttl" | "expire" | "expiry" | "expires_in" | "expires_after" | "deadline" | "start_within" => {
            "write expires = \"5m\", after which no run begins"
        }
        "time_limit" | "max_runtime" | "max_duration" => "write timeout = \"30s\"",
        "key" | "job_key" | "unique_key" | "unique_by" | "unique_for" | "uniqueness" | "singleton" | "once"
        | "once_until_ended" | "idempotency_key" | "dedup" | "dedupe" | "deduplicate" => {
            "write unique = self.order to drop a task until the job with its key has ended, or \
             dedup_key = self.order to replace the pending job"
        }
        "queue" | "group" | "tenant" | "partition" | "concurrency_key" => "write lane = self.customer",
        "fifo" | "sequential" | "serial" => "write lane = self.customer, ordered",
        "output" | "returns" => "write result = u64, with the type that the handler returns",
        "on_failure" | "dead_letter" => "write on_dead = Alert, for a task `struct Alert(DeadJob<ThisTask>)`",
        "delay" | "run_at" | "countdown" => "a delay belongs to one job, so enqueue Submit::new(task).delay(time)",
        "cron" | "schedule" | "every" | "periodic" => "give the worker .cron(\"name\", \"@daily\", task)",
        _ => {
            "there are kind, attempts, attempts_in_a_row, backoff, carry, coalesce, debounce, dedup_key, expires, \
             formerly, in_all, lane, lease, limits, lossy, on_dead, on_dead_or_cancelled, ordered, per_lane, \
             priority, rate_in_all, rate_per_lane, result, timeout and unique"
        }
    };
    format!("unknown option; {advice}")
}
