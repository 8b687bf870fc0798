-- Enqueues a job for each page that is added or changed, whichever client writes it. The page's number is the dedup
-- key, so several changes become one job while it is pending.
CREATE TABLE IF NOT EXISTS page (id bigint PRIMARY KEY, body text NOT NULL);

CREATE OR REPLACE FUNCTION enqueue_index_page() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  -- The payload is json. Cast jsonb values: to_jsonb(NEW)::json.
  PERFORM with_trigger.enqueue(
    'index_page', json_build_object('page', NEW.id),
    dedup_key => NEW.id::text, on_duplicate => 'replace');
  RETURN NULL;
END
$$;

CREATE OR REPLACE TRIGGER index_page AFTER INSERT OR UPDATE OF body ON page
  FOR EACH ROW EXECUTE FUNCTION enqueue_index_page();
