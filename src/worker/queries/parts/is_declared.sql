-- Fails the claim if the database has lost the rules of these kinds, which its last parameter
-- names. migrations/functions/fleet/declared.sql says how that happens.
(cardinality({last}::text[]) = 0 OR {schema}.require_declarations($1::text, {last}::text[]))
