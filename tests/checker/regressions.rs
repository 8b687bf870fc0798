//! Reduced workloads of faults that are fixed, each with what must hold for it.

pub(super) const WORKLOADS: &[(&str, &str)] = &[(
    "a job that was locked starts, however often its worker polls",
    r#"{"setup": {"polls": true}, "workers": [{"kinds": [0], "slots": 2}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 1}}, {"LockRows": [1, 1000]}, {"Resume": 0}]}"#,
)];
