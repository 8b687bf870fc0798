-- What a new schema has only for older releases. So their programs work on it as on an upgraded one.

-- Schema 4 knows no lanes. Its workers make a job ready without regard to its lane, and later workers
-- find such jobs here to put them right. The index is empty otherwise.
CREATE INDEX live_astray ON {schema}.live (id)
  WHERE state = 0 AND lane > '';

-- Workers of schema 10 write their limits into `limits`. These two store declarations instead.
CREATE TRIGGER older_worker_declares BEFORE INSERT OR DELETE ON {schema}.limits
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.older_worker_declares();

CREATE TRIGGER older_worker_declared AFTER INSERT OR DELETE ON {schema}.limits
  FOR EACH STATEMENT
  EXECUTE FUNCTION {schema}.older_worker_declared();

-- Up to schema 31, the starts under a rate were stored here. They count until `rate_state` has a row
-- for the lane, which has the same columns.
ALTER TABLE {schema}.lane
  ADD debt   double precision,
  ADD memory double precision,
  ADD times  timestamptz[],
  ADD starts int[];

-- Statements of schema 31 read this column, which is always NULL,
ALTER TABLE {schema}.kind_state ADD next_lane text COLLATE "C";

-- and this table, which is always empty. Users' scripts grant privileges on it.
CREATE TABLE {schema}.shared_rule (
  kind        text        COLLATE "C" NOT NULL,
  lane        text        COLLATE "C" NOT NULL,
  changed_at  timestamptz NOT NULL,
  cools_until timestamptz NOT NULL,
  is_undone   boolean     NOT NULL,
  CONSTRAINT shared_rule_pkey PRIMARY KEY (kind, lane, changed_at, cools_until)
);

COMMENT ON TABLE {schema}.shared_rule IS 'Empty. Programs of schema 31 read it';
