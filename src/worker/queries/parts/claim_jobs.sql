-- The call of the claim, with the lanes that the results `settled` have vacated.
LATERAL (
  SELECT reply.*,
    -- In a probe: the kinds that must not be fetched ahead. Jobs that a rate lets be claimed 1 s
    -- apart could wait in the worker, and then start at the same moment.
    CASE WHEN $15::bool AND reply.id IS NULL
      THEN {schema}.kinds_with_rate_or_order($3::text[])
    END AS with_rate_or_order
  FROM {schema}.claim_jobs(
    worker         => $1::text,
    leases         => $2::float8[],
    kinds          => $3::text[],
    capacities     => $4::int[],
    priority_floor => $5::int,
    want           => $6::int,
    spare          => $7::int,
    skip           => $8::bigint[],
    takes_suspect  => $9::bool,
    draw           => $10::bigint,
    boost_floor    => $11::int,
    passed_at      => $12::timestamptz,
    lingers        => $13::text::json,
    is_ahead       => $14::bool,
    vacated_kinds  => settled.kinds,
    vacated_lanes  => settled.lanes) reply) claim
-- The claim fails if the database has lost the rules of these kinds.
-- migrations/functions/fleet/declared.sql says how that happens.
WHERE cardinality($16::text[]) = 0 OR {schema}.require_declarations($1::text, $16::text[])
