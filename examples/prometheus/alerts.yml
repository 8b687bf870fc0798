# Alert rules for the metrics of venturi. docs/operate/monitoring.md says what to do about each alert.
#
# They keep schemas apart. If one Prometheus scrapes several applications, or you use Metrics::label, add the label that tells them
# apart to each `by` and `on`.
groups:
  - name: venturi
    rules:
      # A backlog behind a limit or a cooldown does not count. A process with an older venturi reports only the second gauge.
      - alert: VenturiJobsWait
        expr: |
          max by (schema, kind) ((venturi_waits_for_worker_seconds or venturi_oldest_ready_seconds) unless venturi_kind_paused == 1) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job of {{ $labels.kind }} has been due for over five minutes.

      # It lasts until somebody decides about the dead job.
      - alert: VenturiLaneStopped
        expr: max by (schema, kind) (venturi_stopped_lanes) > 0
        labels: { severity: critical }
        annotations:
          summary: A dead job has stopped an ordered lane of {{ $labels.kind }}.

      # An outage, long before its first job dies. The second term goes on when the retries have
      # become rare, and finds a kind with few jobs.
      - alert: VenturiRunsFail
        expr: |
          (
            sum by (schema, kind) (increase(venturi_runs_settled_total{outcome=~"retried|dead"}[5m]))
            + sum by (schema, kind) (increase(venturi_step_attempts_failed_total[5m]))
          ) > 5 > 0.5 * sum by (schema, kind) (increase(venturi_runs_settled_total[5m]))
          or max by (schema, kind) (min_over_time(venturi_retrying_jobs[10m])) > 0
          unless sum by (schema, kind) (increase(venturi_runs_settled_total{outcome="completed"}[10m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Most runs of {{ $labels.kind }} fail.

      # For a limit that is too low.
      - alert: VenturiJobsHeldBack
        expr: max by (schema, kind) (venturi_oldest_ready_seconds unless venturi_kind_paused == 1) > 6 * 3600
        for: 5m
        labels: { severity: info }
        annotations:
          summary: A job of {{ $labels.kind }} has been due for over six hours.

      # After an outage of the database, live workers need a moment to report again.
      - alert: VenturiJobsAbandoned
        expr: max by (schema, kind) (venturi_abandoned_jobs) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Jobs of {{ $labels.kind }} are claimed by a worker that is no longer live.

      # An empty queue needs no worker, nor do jobs in a cooldown or a stopped lane. So this stays quiet in a fleet that scales to zero.
      # The gauge includes due schedules and signalled workflows, which have no ready job until a worker runs.
      - alert: VenturiNoWorkers
        expr: max by (schema) (venturi_has_runnable_jobs) == 1 unless on (schema) venturi_workers > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Jobs are waiting, and no worker is running.

      # The last term finds deaths that no scraped counter saw, as in a worker that stopped before its next scrape.
      - alert: VenturiJobsDied
        expr: |
          sum by (schema, kind) (increase(venturi_runs_settled_total{outcome="dead"}[10m])) > 0
          or sum by (schema, kind) (increase(venturi_jobs_recovered_total{status="dead"}[10m])) > 0
          or max by (schema, kind) (delta(venturi_jobs{status="dead"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Jobs of {{ $labels.kind }} have died.

      # The second term finds an incident from before the first scrape of its process.
      - alert: VenturiIncident
        expr: |
          sum by (schema, event) (
            increase(venturi_incidents_total[10m]) > 0
            or (venturi_incidents_total > 0 unless last_over_time(venturi_incidents_total[1h] offset 10m))
          )
        labels: { severity: warning }
        annotations:
          summary: A worker has reported {{ $labels.event }}.

      - alert: VenturiDatabaseTrouble
        expr: |
          sum by (schema) (rate(venturi_statements_failed_total[5m])) > 0
          or sum by (schema) (rate(venturi_connections_lost_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Statements or connections keep failing.

      # A dump of half an hour stays quiet. The second term finds slots, standbys, and the sessions of other roles.
      - alert: VenturiHorizonOld
        expr: |
          max by (schema) (venturi_horizon_age_seconds) > 3600
          or max by (schema) (min_over_time(venturi_horizon_age_transactions[1h])) > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Vacuum has been held back for an hour, so the table of jobs fills the disk.

      - alert: VenturiEventsMissed
        expr: sum by (schema) (increase(venturi_events_missed_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Observers are too slow, so the counters are too low.

      # It remembers a schema for a day, so it also fires if only one of several schemas loses its watching process.
      - alert: VenturiCountsStale
        expr: time() - max by (schema) (last_over_time(venturi_counted_timestamp_seconds[1d])) > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The jobs in the database are no longer counted.

      - alert: VenturiMetricsAbsent
        expr: absent(venturi_counted_timestamp_seconds)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: No scraped process watches a queue.
