WITH moved AS (
  DELETE FROM old_job
  WHERE id = ANY (ARRAY(SELECT id FROM old_job ORDER BY id LIMIT 1000 FOR UPDATE SKIP LOCKED))
  RETURNING *)
SELECT count(venturi.enqueue(
  name, data::json,
  due_at       => run_at,
  priority     => CASE WHEN urgency > 0 THEN 0 ELSE 1 END,
  lane         => CASE WHEN name IN ('archive_edit', 'archive_note') THEN '/queue/archive' END,
  on_duplicate => CASE WHEN name = 'build_sitemap' THEN 'coalesce' ELSE 'independent' END))
FROM (SELECT * FROM moved ORDER BY id) oldest_first;
