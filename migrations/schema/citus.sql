-- On Citus, a schema may move to another node, and the node's sequences stay behind. This table moves
-- with the schema, and says where its IDs go on. It stays empty on a single server. It exists there,
-- too, so that a dump of either can be restored on the other.

CREATE TABLE {schema}.id_range (
  -- An ID is the highest `first`, plus a count from the node's sequence.
  first    bigint      NOT NULL,
  -- The number of that sequence that has begun the range.
  drawn    bigint      NOT NULL,
  begun_at timestamptz NOT NULL DEFAULT now(),
  -- The copies of table and sequence that may use the range. Any others begin the next one.
  source   text        COLLATE "C",
  CONSTRAINT id_range_pkey PRIMARY KEY (first, drawn, begun_at)
);

COMMENT ON TABLE {schema}.id_range IS
  'On Citus: where the IDs of jobs and journal entries go on. It stays empty on a single server.';
