//! Reduced workloads of faults that are fixed, and cases that few seeds reach. Each says what must hold for it.

pub(super) const WORKLOADS: &[(&str, &str)] = &[
    (
        "the stricter limit holds in a deployment, and the new one after it",
        r#"{"setup": {"declared": [{"in_all": 1}, {}, {}]}, "workers": [{"kinds": [0], "slots": 8}],
            "actions": [{"Deploy": [0, {"in_all": 3}]}, {"Enqueue": {"count": 6, "program": ["Gate"]}}, "Rest",
                "Retire", "Rest", {"Deploy": [0, {}]}, "Rest", "Retire", "Rest"]}"#,
    ),
    (
        "a job that was locked starts, however often its worker polls",
        r#"{"setup": {"polls": true}, "workers": [{"kinds": [0], "slots": 2}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 1}}, {"LockRows": [1, 1000]}, {"Resume": 0}]}"#,
    ),
    (
        "a child with a delay starts without a poll",
        r#"{"setup": {"silent_queue": true}, "workers": [{"kinds": [1], "slots": 4}],
            "actions": ["Idle", {"Enqueue": {"kind": 1, "count": 1, "program": ["Gate"]}},
                {"Enqueue": {"count": 1, "program": [{"Children": {"kind": 1, "count": 1, "delay": 50}}]}},
                {"Join": {"kinds": [0], "slots": 1}}, "Rest"]}"#,
    ),
    (
        "a job that was locked starts in a reserved slot without a poll",
        r#"{"workers": [{"kinds": [0, 1], "slots": 2, "share": "AtLeastOne"}],
            "actions": [{"Enqueue": {"kind": 1, "count": 1, "program": ["Gate"]}}, "Rest",
                {"Pause": 0}, {"Enqueue": {"count": 1}}, {"LockRows": [1, 1000]}, {"Resume": 0}, "Rest"]}"#,
    ),
    (
        "a job that was locked starts under a limit without a poll",
        r#"{"setup": {"declared": [{"in_all": 5}, {}, {}]}, "workers": [{"kinds": [0], "slots": 2}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 1}}, {"LockRows": [1, 1000]}, {"Resume": 0}]}"#,
    ),
    (
        "a job that was locked starts beside another one of its lane without a poll",
        r#"{"workers": [{"kinds": [0], "slots": 4}],
            "actions": [{"Pause": 0}, {"Enqueue": {"count": 2, "lanes": 1, "program": ["Gate"]}}, "Rest",
                {"LockRows": [2, 1000]}, {"Resume": 0}, "Rest"]}"#,
    ),
    (
        "one claim takes two kinds from a shared lane with a rate",
        r#"{"setup": {"declared": [{"lane_rate": {"starts": 50, "period": 500, "burst": 10}},
                {"lane_rate": {"starts": 50, "period": 500, "burst": 10}}, {}]},
            "workers": [{"kinds": [2], "slots": 1}],
            "actions": [{"Enqueue": {"count": 1, "lanes": 1, "shared": true}},
                {"Enqueue": {"kind": 1, "count": 1, "lanes": 1, "shared": true}},
                {"Join": {"kinds": [0, 1], "slots": 16, "strict_priority": true}}]}"#,
    ),
    (
        "due jobs that exceed the cap of one worker start on another without a poll",
        r#"{"workers": [{"kinds": [0], "slots": 4, "share": "AtMostOne"},
                {"kinds": [0], "slots": 4, "share": "AtMostOne"}],
            "actions": ["Rest", {"Enqueue": {"count": 2, "via": "Bulk", "delay": 50, "program": ["Gate"]}}, "Rest"]}"#,
    ),
    (
        "jobs start by priority, then age, beside an old snapshot",
        r#"{"workers": [{"kinds": [0], "slots": 1, "strict_priority": true}],
            "actions": ["HoldSnapshot", {"Pause": 0}, {"Enqueue": {"count": 30, "via": "Bulk", "priorities": [0, 1, 2]}},
                {"Resume": 0}, "Rest"]}"#,
    ),
    (
        "an operator's change of a declared schedule survives a restart",
        r#"{"workers": [{"kinds": [0], "slots": 1}],
            "actions": [{"Schedule": {"Declare": {"task": {}, "overlaps": true}}}, "Rest",
                {"Schedule": {"Set": {"task": {}, "overlaps": true}}}, {"Restart": 0}, "Idle", "Idle"]}"#,
    ),
    (
        "delayed jobs that are enqueued together with ready ones start without a poll",
        r#"{"workers": [{"kinds": [0], "slots": 4}],
            "actions": ["Idle", {"Enqueue": {"count": 2, "via": "Bulk", "delay": 400, "undelayed": 1, "program": ["Gate"]}},
                "Rest", {"Enqueue": {"count": 2, "via": "Commit", "delay": 400, "undelayed": 1, "program": ["Gate"]}}, "Rest"]}"#,
    ),
];
