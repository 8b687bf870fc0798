use std::sync::Arc;

use metrics::with_local_recorder;

use crate::events::logging::tests::{one_of_each, stats};

use super::*;

/// A metric with its type and the names of its labels, as in a row of the document.
type Row = (String, &'static str, Vec<String>);

/// A recorder that keeps all values.
#[derive(Default)]
struct KeptMetrics {
    described: Mutex<BTreeSet<(String, &'static str)>>,
    rows: Mutex<BTreeSet<Row>>,
    values: Arc<Mutex<BTreeMap<String, f64>>>,
}

/// One metric with its labels.
struct KeptMetric(Arc<Mutex<BTreeMap<String, f64>>>, String);

impl KeptMetric {
    fn change(&self, change: impl Fn(f64) -> f64) {
        let mut values = self.0.lock();
        let value = values.entry(self.1.clone()).or_default();
        *value = change(*value);
    }
}

impl KeptMetrics {
    fn metric(&self, name: &str, labels: &[(&str, &str)], shape: &'static str) -> Arc<KeptMetric> {
        self.rows.lock().insert((name.to_owned(), shape, labels.iter().map(|(key, _)| (*key).to_owned()).collect()));
        let values: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        Arc::new(KeptMetric(Arc::clone(&self.values), format!("{name} {}", values.join(" "))))
    }

    fn describe(&self, name: &str, shape: &'static str) {
        self.described.lock().insert((name.to_owned(), shape));
    }

    fn value(&self, name: &str) -> f64 {
        self.values.lock().get(name).copied().unwrap_or_default()
    }
}

/// Makes [`KeptMetrics`] a recorder for one version of the facade.
macro_rules! recorder_for {
    ($facade:ident) => {
        const _: () = {
            use $facade::*;

            impl CounterFn for KeptMetric {
                fn increment(&self, value: u64) {
                    self.change(|it| it + value as f64);
                }

                fn absolute(&self, value: u64) {
                    self.change(|_| value as f64);
                }
            }

            impl GaugeFn for KeptMetric {
                fn increment(&self, value: f64) {
                    self.change(|it| it + value);
                }

                fn decrement(&self, value: f64) {
                    self.change(|it| it - value);
                }

                fn set(&self, value: f64) {
                    self.change(|_| value);
                }
            }

            impl HistogramFn for KeptMetric {
                fn record(&self, value: f64) {
                    self.change(|it| it + value);
                }
            }

            fn metric(kept: &KeptMetrics, key: &Key, shape: &'static str) -> Arc<KeptMetric> {
                kept.metric(key.name(), &Vec::from_iter(key.labels().map(|label| (label.key(), label.value()))), shape)
            }

            impl Recorder for KeptMetrics {
                fn describe_counter(&self, name: KeyName, _: Option<Unit>, _: SharedString) {
                    self.describe(name.as_str(), "counter");
                }

                fn describe_gauge(&self, name: KeyName, _: Option<Unit>, _: SharedString) {
                    self.describe(name.as_str(), "gauge");
                }

                fn describe_histogram(&self, name: KeyName, _: Option<Unit>, _: SharedString) {
                    self.describe(name.as_str(), "histogram");
                }

                fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
                    Counter::from_arc(metric(self, key, "counter"))
                }

                fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
                    Gauge::from_arc(metric(self, key, "gauge"))
                }

                fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
                    Histogram::from_arc(metric(self, key, "histogram"))
                }
            }
        };
    };
}

recorder_for!(metrics);
recorder_for!(metrics_0_25);

const WORKER: &str = "host:1:00000001";

fn told(events: &[Event]) -> KeptMetrics {
    let kept = KeptMetrics::default();
    with_local_recorder(&kept, || {
        let metrics = Metrics::new();
        events.iter().for_each(|event| metrics.observe(&Observed { worker: Some(WORKER), event }));
    });
    kept
}

#[test]
fn both_versions_of_the_facade_get_the_same() {
    let newer = KeptMetrics::default();
    let older = metrics_0_25::with_local_recorder(&newer, || told(&one_of_each()));
    assert!(!newer.values.lock().is_empty());
    assert_eq!(*newer.values.lock(), *older.values.lock());
    assert_eq!(*newer.described.lock(), *older.described.lock());
}

/// The rows of the table of metrics in the document.
fn documented() -> BTreeSet<Row> {
    let page = include_str!("../../../docs/operate/monitoring.md");
    let row = |line: &str| {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let [_, name, shape, labels, _meaning, _] = cells[..] else { panic!("{line}") };
        let shape = ["counter", "gauge", "histogram"].into_iter().find(|it| *it == shape).unwrap();
        let labels = labels.split('`').skip(1).step_by(2).map(str::to_owned).collect();
        (name.trim_matches('`').to_owned(), shape, labels)
    };
    page.lines().filter(|line| line.starts_with("| `venturi_")).map(row).collect()
}

#[test]
fn the_page_lists_every_metric_with_its_labels_and_no_other() {
    let mut events = one_of_each();
    events.push(Event::ShutdownState { state: "stopped", asynchronous: 0, blocking: 0 });
    let kept = told(&events);
    let emitted = kept.rows.into_inner();
    assert_eq!(documented(), emitted);
    let described = kept.described.into_inner();
    assert_eq!(described, emitted.into_iter().map(|(name, shape, _)| (name, shape)).collect());
}

fn started(job: i64) -> Event {
    Event::Started { job: JobId(job), run: 1, kind: "resize", waited: Duration::from_millis(250) }
}

fn ended(job: i64, outcome: JournalEvent) -> Event {
    Event::Settled { job: JobId(job), run: 1, kind: "resize", outcome, ran: Duration::from_millis(1_500), error: None }
}

fn began() -> Event {
    Event::WorkerStarted { worker: WORKER.to_owned(), slots: 4 }
}

#[test]
fn each_event_counts_once_and_under_its_own_words() {
    let retried = JournalEvent::Retried;
    let kept = told(&[
        began(),
        Event::Claimed { count: 3 },
        started(1),
        started(2),
        ended(1, JournalEvent::Completed),
        ended(2, retried),
    ]);
    let value = |name: &str| kept.value(name);
    assert_eq!((value("venturi_jobs_claimed_total "), value("venturi_runs_started_total kind=resize")), (3.0, 2.0));
    assert_eq!(value("venturi_runs_settled_total kind=resize outcome=completed"), 1.0);
    assert_eq!(value("venturi_runs_settled_total kind=resize outcome=retried"), 1.0);
    assert_eq!(value("venturi_wait_seconds kind=resize"), 0.5);
    assert_eq!(value("venturi_run_seconds kind=resize outcome=completed"), 1.5);
    assert_eq!((value("venturi_runs kind=resize"), value("venturi_workers ")), (0.0, 1.0));
}

#[test]
fn a_gauge_counts_what_is_there_however_it_ended() {
    let (job, run, kind) = (JobId(3), 1, "resize");
    let going = |events: &[Event]| told(events).value("venturi_runs kind=resize");
    let three = [began(), started(1), started(2), started(3)];
    assert_eq!(going(&three), 3.0);
    let with = |more: &[Event]| going(&[&three[..], more].concat());
    assert_eq!(with(&[Event::ClaimLost { job, run, kind }, Event::LateResult { job, run, kind }]), 2.0);
    assert_eq!(with(&[ended(1, JournalEvent::Dead), ended(1, JournalEvent::Dead), ended(4, JournalEvent::Dead)]), 2.0);
    assert_eq!(with(&[Event::Released { job, run, kind, reason: "shutdown_timeout" }]), 2.0);
    assert_eq!(with(&[Event::Missed { events: 2 }, started(4), ended(2, JournalEvent::Dead)]), 1.0);
    let stopped = Event::ShutdownState { state: "stopped", asynchronous: 0, blocking: 1 };
    assert_eq!(with(std::slice::from_ref(&stopped)), 0.0);
    assert_eq!(told(&[began(), stopped]).value("venturi_workers "), 0.0);
}

#[test]
fn the_gauges_of_the_jobs_follow_the_counts_and_kinds_that_are_gone_have_none() {
    let counted = |ready: &[(&str, u64)]| Event::Counted { stats: stats(ready) };
    let kept = told(&[counted(&[("mail", 3), ("resize", 4)]), counted(&[("mail", 1)])]);
    let jobs = |kind: &str, status: &str| kept.value(&format!("venturi_jobs kind={kind} status={status}"));
    assert_eq!([jobs("mail", "ready"), jobs("mail", "dead"), jobs("mail", "claimed")], [1.0, 1.0, 0.0]);
    assert_eq!([jobs("resize", "ready"), jobs("resize", "dead")], [0.0, 0.0]);
    let oldest = |kind: &str| kept.value(&format!("venturi_oldest_ready_seconds kind={kind}"));
    assert_eq!([oldest("mail"), oldest("resize")], [1.5, 0.0]);
}

#[test]
fn the_horizon_the_size_of_live_and_partial_counts_have_gauges() {
    let stats = Stats { lacks_later_jobs: true, ..stats(&[]) };
    let kept = told(&[Event::Counted { stats }]);
    let names = ["horizon_age_transactions", "horizon_age_seconds", "live_size_bytes", "counts_are_partial"];
    assert_eq!(names.map(|name| kept.value(&format!("venturi_{name} "))), [7.0, 90.0, 8_192.0, 1.0]);
}

#[test]
fn any_number_of_kinds_makes_a_limited_number_of_series() {
    let names: Vec<String> = (0..1_000).map(|nth| format!("kind_{nth:03}")).collect();
    let all: Vec<(&str, u64)> = names.iter().map(|name| (name.as_str(), 1)).collect();
    let counted = |ready: &[(&str, u64)]| Event::Counted { stats: stats(ready) };
    let kept = told(&[counted(&all[900..]), counted(&all), counted(&all)]);
    let ready = |kind: &str| kept.value(&format!("venturi_jobs kind={kind} status=ready"));
    assert_eq!([ready("kind_000"), ready("kind_999"), ready("kind_500")], [1.0, 1.0, 0.0]);
    assert_eq!(ready(""), 800.0, "the others together");
    assert_eq!(kept.values.lock().len(), 201 * 10 + 6);
}

fn attached(metrics: Metrics, schema: &str) -> BTreeMap<String, f64> {
    let kept = KeptMetrics::default();
    with_local_recorder(&kept, || {
        metrics.attach_to(&EventSource { schema, kinds: &["resize"], counters: &Default::default() })
    });
    kept.values.lock().clone()
}

#[test]
fn each_counter_of_a_worker_starts_at_zero_if_its_labels_are_known() {
    let zeros = attached(Metrics::new(), "venturi");
    assert!(zeros.values().all(|value| *value == 0.0));
    let counted = told(&one_of_each()).values.lock().clone();
    let late =
        Vec::from_iter(counted.keys().filter(|series| series.contains("_total") && !zeros.contains_key(*series)));
    let unknown = [
        "venturi_jobs_enqueued_total kind=page",
        "venturi_jobs_merged_total kind=resize effect=kept",
        "venturi_statements_failed_total statement=claim",
    ];
    assert_eq!(late, unknown);
}

#[test]
fn no_label_occurs_twice() {
    let metrics = Metrics::new().label("schema", "first").label("schema", "second").label("kind", "other");
    assert!(attached(metrics, "north").contains_key("venturi_runs kind=resize schema=second"));
}

#[test]
fn each_unread_signal_counts() {
    let kept = told(&[began(), Event::SignalsUnread { job: JobId(1), run: 1, kind: "resize", count: 3 }]);
    assert_eq!(kept.value("venturi_signals_unread_total kind=resize"), 3.0);
}
