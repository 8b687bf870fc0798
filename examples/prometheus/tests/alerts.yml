# Tests of the alert rules, for scripts/release/check-alerts. Each series has one sample a minute.
rule_files: [../alerts.yml]
evaluation_interval: 1m
tests:
  - name: A long wait fires, unless the kind is paused in that schema
    interval: 1m
    input_series:
      - { series: 'venturi_oldest_ready_seconds{kind="mail"}', values: 0+60x20 }
      - { series: 'venturi_kind_paused{kind="mail"}', values: 1+0x20 }
      - { series: 'venturi_oldest_ready_seconds{kind="mail",schema="north"}', values: 0+60x20 }
      - { series: 'venturi_kind_paused{kind="mail",schema="north"}', values: 0+0x20 }
    alert_rule_test:
      - { alertname: VenturiJobsWait, eval_time: 8m, exp_alerts: [] }
      - alertname: VenturiJobsWait
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, kind: mail, schema: north }
            exp_annotations: { summary: "A job of mail has been due for over five minutes." }

  - name: An import behind its limit is noticed only after hours, and a wait for a worker after minutes
    interval: 1m
    input_series:
      - { series: 'venturi_oldest_ready_seconds{kind="import"}', values: 0+60x400 }
      - { series: 'venturi_waits_for_worker_seconds{kind="import"}', values: 0+0x400 }
      - { series: 'venturi_oldest_ready_seconds{kind="mail"}', values: 0+60x20 }
      - { series: 'venturi_waits_for_worker_seconds{kind="mail"}', values: 0+60x20 }
    alert_rule_test:
      - alertname: VenturiJobsWait
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, kind: mail }
            exp_annotations: { summary: "A job of mail has been due for over five minutes." }
      - { alertname: VenturiJobsWait, eval_time: 390m, exp_alerts: [] }
      - { alertname: VenturiJobsHeldBack, eval_time: 300m, exp_alerts: [] }
      - alertname: VenturiJobsHeldBack
        eval_time: 390m
        exp_alerts:
          - exp_labels: { severity: info, kind: import }
            exp_annotations: { summary: "A job of import has been due for over six hours." }

  - name: An outage fires within minutes and until it is over, but a few failures do not
    interval: 1m
    input_series:
      # The API is down from minute 10 to 70. Its retries become rare after ten minutes.
      - { series: 'venturi_runs_settled_total{kind="call",outcome="completed"}', values: 0+50x10 500+0x59 550+50x20 }
      - { series: 'venturi_runs_settled_total{kind="call",outcome="retried"}', values: 0+0x10 100+100x9 1000+0x70 }
      - { series: 'venturi_step_attempts_failed_total{kind="call"}', values: 0+0x90 }
      - { series: 'venturi_retrying_jobs{kind="call"}', values: 0+0x10 112+0x59 0+0x20 }
      - { series: 'venturi_runs_settled_total{kind="mail",outcome="completed"}', values: 0+50x90 }
      - { series: 'venturi_runs_settled_total{kind="mail",outcome="retried"}', values: 0+5x90 }
      - { series: 'venturi_step_attempts_failed_total{kind="mail"}', values: 0+0x90 }
      - { series: 'venturi_retrying_jobs{kind="mail"}', values: 3+0x90 }
    alert_rule_test:
      - { alertname: VenturiRunsFail, eval_time: 10m, exp_alerts: [] }
      - alertname: VenturiRunsFail
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, kind: call }
            exp_annotations: { summary: "Most runs of call fail." }
      - alertname: VenturiRunsFail
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, kind: call }
            exp_annotations: { summary: "Most runs of call fail." }
      - { alertname: VenturiRunsFail, eval_time: 75m, exp_alerts: [] }

  - name: A stopped lane fires until it goes on
    interval: 1m
    input_series:
      - { series: 'venturi_stopped_lanes{kind="book"}', values: 0 0 1+0x30 0+0x5 }
    alert_rule_test:
      - { alertname: VenturiLaneStopped, eval_time: 1m, exp_alerts: [] }
      - alertname: VenturiLaneStopped
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, kind: book }
            exp_annotations: { summary: "A dead job has stopped an ordered lane of book." }
      - { alertname: VenturiLaneStopped, eval_time: 35m, exp_alerts: [] }

  - name: The job of a killed worker fires, but not a heartbeat that is late once
    interval: 1m
    input_series:
      - { series: 'venturi_abandoned_jobs{kind="mail"}', values: 0 0 1+0x10 }
      - { series: 'venturi_abandoned_jobs{kind="import"}', values: 0 0 0 0 5 0+0x7 }
    alert_rule_test:
      - alertname: VenturiJobsAbandoned
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, kind: mail }
            exp_annotations: { summary: "Jobs of mail are claimed by a worker that is no longer live." }

  - name: Only a schema with work misses its workers
    interval: 1m
    input_series:
      - { series: 'venturi_jobs{kind="mail",status="ready"}', values: 3+0x20 }
      - { series: 'venturi_has_runnable_jobs', values: 1+0x20 }
      - { series: 'venturi_workers', values: 1+0x20 }
      - { series: 'venturi_jobs{kind="mail",status="ready",schema="north"}', values: 3+0x20 }
      - { series: 'venturi_workers{schema="north"}', values: 1+0x6 stale }
      - { series: 'venturi_has_runnable_jobs{schema="empty"}', values: 0+0x20 }
      - { series: 'venturi_jobs{kind="mail",status="ready",schema="paused"}', values: 3+0x20 }
      - { series: 'venturi_has_runnable_jobs{schema="paused"}', values: 0+0x20 }
      - { series: 'venturi_has_runnable_jobs{schema="north"}', values: 1+0x20 }
      - { series: 'venturi_jobs{kind="mail",status="ready",schema="cooling"}', values: 3+0x20 }
      - { series: 'venturi_has_runnable_jobs{schema="cooling"}', values: 0+0x20 }
    alert_rule_test:
      - { alertname: VenturiNoWorkers, eval_time: 6m, exp_alerts: [] }
      - alertname: VenturiNoWorkers
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, schema: north }
            exp_annotations: { summary: "Jobs are waiting, and no worker is running." }

  - name: An overdue schedule or a signalled workflow misses its workers without a ready job
    interval: 1m
    input_series:
      - { series: 'venturi_has_runnable_jobs{schema="schedule",instance="a"}', values: 1+0x20 }
      - { series: 'venturi_has_runnable_jobs{schema="schedule",instance="b"}', values: 1+0x20 }
      - { series: 'venturi_jobs{kind="order",status="ready",schema="signal"}', values: 0+0x20 }
      - { series: 'venturi_has_runnable_jobs{schema="signal"}', values: 1+0x20 }
    alert_rule_test:
      - { alertname: VenturiNoWorkers, eval_time: 4m, exp_alerts: [] }
      - alertname: VenturiNoWorkers
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, schema: schedule }
            exp_annotations: { summary: "Jobs are waiting, and no worker is running." }
          - exp_labels: { severity: critical, schema: signal }
            exp_annotations: { summary: "Jobs are waiting, and no worker is running." }

  - name: The first death fires, and old deaths do not
    interval: 1m
    input_series:
      - { series: 'venturi_runs_settled_total{kind="mail",outcome="dead"}', values: 0+0x4 1+0x20 }
      - { series: 'venturi_jobs_recovered_total{kind="crash",status="dead"}', values: 0+0x4 1+0x20 }
      - { series: 'venturi_jobs{kind="unseen",status="dead"}', values: 7+0x4 8+0x20 }
      - { series: 'venturi_jobs{kind="old",status="dead"}', values: 7+0x25 }
    alert_rule_test:
      - { alertname: VenturiJobsDied, eval_time: 4m, exp_alerts: [] }
      - alertname: VenturiJobsDied
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, kind: mail }
            exp_annotations: { summary: "Jobs of mail have died." }
          - exp_labels: { severity: warning, kind: crash }
            exp_annotations: { summary: "Jobs of crash have died." }
          - exp_labels: { severity: warning, kind: unseen }
            exp_annotations: { summary: "Jobs of unseen have died." }
      - { alertname: VenturiJobsDied, eval_time: 20m, exp_alerts: [] }

  - name: An incident fires, also before the first scrape
    interval: 1m
    input_series:
      - { series: 'venturi_incidents_total{event="orphan"}', values: 0+0x14 1+0x20 }
      - { series: 'venturi_incidents_total{event="defect"}', values: _x15 1+0x20 }
    alert_rule_test:
      - { alertname: VenturiIncident, eval_time: 14m, exp_alerts: [] }
      - alertname: VenturiIncident
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, event: orphan }
            exp_annotations: { summary: "A worker has reported orphan." }
          - exp_labels: { severity: warning, event: defect }
            exp_annotations: { summary: "A worker has reported defect." }
      - { alertname: VenturiIncident, eval_time: 30m, exp_alerts: [] }

  - name: Lasting failures fire, and one reconnect does not
    interval: 1m
    input_series:
      - { series: 'venturi_connections_lost_total{link="work"}', values: 0+0x11 1+0x10 }
      - { series: 'venturi_connections_lost_total{link="work",schema="north"}', values: 0+2x20 }
      - { series: 'venturi_statements_failed_total{statement="claim",schema="south"}', values: 1+2x20 }
    alert_rule_test:
      - alertname: VenturiDatabaseTrouble
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: warning, schema: north }
            exp_annotations: { summary: "Statements or connections keep failing." }
          - exp_labels: { severity: warning, schema: south }
            exp_annotations: { summary: "Statements or connections keep failing." }

  - name: A forgotten transaction or slot fires after an hour, but not a dump
    interval: 1m
    input_series:
      - { series: 'venturi_horizon_age_seconds{schema="forgotten"}', values: 0+60x90 }
      - { series: 'venturi_horizon_age_transactions{schema="slot"}', values: 0+30000x90 }
      - { series: 'venturi_horizon_age_seconds{schema="dump"}', values: 0+60x30 0+0x60 }
      - { series: 'venturi_horizon_age_transactions{schema="dump"}', values: 0+30000x30 0+0x60 }
    alert_rule_test:
      - { alertname: VenturiHorizonOld, eval_time: 30m, exp_alerts: [] }
      - alertname: VenturiHorizonOld
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, schema: forgotten }
            exp_annotations: { summary: "Vacuum has been held back for an hour, so the table of jobs fills the disk." }
          - exp_labels: { severity: warning, schema: slot }
            exp_annotations: { summary: "Vacuum has been held back for an hour, so the table of jobs fills the disk." }

  - name: Dropped events fire
    interval: 1m
    input_series:
      - { series: 'venturi_events_missed_total', values: 0 0 0 40 }
    alert_rule_test:
      - { alertname: VenturiEventsMissed, eval_time: 2m, exp_alerts: [] }
      - alertname: VenturiEventsMissed
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "Observers are too slow, so the counters are too low." }

  - name: Counts that freeze or vanish fire
    interval: 1m
    input_series:
      - { series: 'venturi_counted_timestamp_seconds', values: 0+60x20 }
      - { series: 'venturi_counted_timestamp_seconds{schema="north"}', values: 0+0x20 }
      - { series: 'venturi_counted_timestamp_seconds{schema="south"}', values: 0 60 stale }
    alert_rule_test:
      - { alertname: VenturiCountsStale, eval_time: 5m, exp_alerts: [] }
      - alertname: VenturiCountsStale
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, schema: north }
            exp_annotations: { summary: "The jobs in the database are no longer counted." }
          - exp_labels: { severity: critical, schema: south }
            exp_annotations: { summary: "The jobs in the database are no longer counted." }

  - name: Missing metrics fire until a queue is watched
    interval: 1m
    input_series:
      - { series: 'venturi_counted_timestamp_seconds', values: _x15 900+60x5 }
    alert_rule_test:
      - alertname: VenturiMetricsAbsent
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "No scraped process watches a queue." }
      - { alertname: VenturiMetricsAbsent, eval_time: 16m, exp_alerts: [] }
