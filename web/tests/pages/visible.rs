//! Text that would rearrange a page.

use venturi::RawJob;

use super::hidden;
use super::shared::Fixture;

const REVERSED: &str = "a\u{202e}b";

#[tokio::test(flavor = "multi_thread")]
async fn pages_spell_out_what_reverses_text_and_forms_send_it_back_unchanged() {
    let fixture = Fixture::new();
    let job = RawJob::new("mail", format!("\"{REVERSED}\"")).expect("a job");
    let job = job.lane(REVERSED).expect("a lane").dedup_key(REVERSED).expect("a key");
    let id = fixture.queue.enqueue_raw(job).await.expect("it is stored").id;
    fixture.execute(&format!(
        "INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, \
         kind, claimed_by, payload, note, attachment) \
         VALUES (77, now(), now(), 1, 1, 1, 4, 4, 'mail', 'ada', '1', '{REVERSED}', '\"{REVERSED}\"')"
    ));
    for page in ["jobs", "failures", "job?id=77", &format!("job?id={id}"), "search?text=a%E2%80%AEb"] {
        let shown = fixture.get("ada", page).await.text.replace(&format!("value=\"{REVERSED}\""), "");
        assert!(shown.contains(r"a\u{202e}b") && !shown.contains('\u{202e}'), "{page}: {shown}");
    }
    let question = fixture.get("ada", "change?what=cancel&lane=a%E2%80%AEb").await.text;
    assert!(question.contains("<strong>1</strong>"), "{question}");
    assert_eq!(hidden(&question, "lane"), REVERSED);
}
