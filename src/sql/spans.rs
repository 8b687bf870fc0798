//! Writes the scan of `live_ready` for one range of a mark, which is named `span`.
//!
//! A bound on `(created_at, id)` ends an index scan only when the time changes. The jobs of one
//! import have the same time, so the range of one retry among them would be followed by a million
//! entries. Only with `created_at = …` does the ID end the scan. So a query between
//! `{scan_span ALIAS}` and `{end_scan}` is written twice, with either condition for `{in_span}`.
//! The server starts the one that fits the range. Each has the LIMIT of that query.

const SEVERAL_TIMES: &str = "span.first_at < span.last_at \
    AND ({job}.created_at, {job}.id) >= (span.first_at, span.first_id) \
    AND ({job}.created_at, {job}.id) <= (span.last_at, span.last_id)";

// With `=` between the ends, the planner would compare each with `created_at`, and always scan.
const ONE_TIME: &str = "span.first_at >= span.last_at AND {job}.created_at = span.last_at \
    AND {job}.id BETWEEN span.first_id AND span.last_id";

pub(crate) fn with_span_scans(sql: &str) -> String {
    let mut whole = String::with_capacity(sql.len());
    let mut rest = sql;
    while let Some((before, scan)) = rest.split_once("{scan_span ")
        && let Some((alias, scan)) = scan.split_once('}')
        && let Some((query, after)) = scan.split_once("{end_scan}")
    {
        let [several, one] =
            [SEVERAL_TIMES, ONE_TIME].map(|it| query.replace("{in_span}", &it.replace("{job}", alias)));
        whole += &format!("{before}SELECT * FROM ({several}) several_times UNION ALL SELECT * FROM ({one}) one_time");
        rest = after;
    }
    whole + rest
}
