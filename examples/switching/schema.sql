CREATE TABLE edit (id bigserial PRIMARY KEY, page text NOT NULL);

-- Each entry has the next place, so only one job at a time may write here.
CREATE TABLE archive (place bigint PRIMARY KEY, entry text NOT NULL);

-- One row for each time that the sitemap was built.
CREATE TABLE sitemap (edits bigint NOT NULL);

-- The queue that the wiki had before.
CREATE TABLE old_job (
  id      bigserial   PRIMARY KEY,
  name    text        NOT NULL,
  data    jsonb       NOT NULL,
  urgency int         NOT NULL DEFAULT 0,
  run_at  timestamptz NOT NULL DEFAULT now()
);
