-- An aggregate over the completed jobs `done`: bigint[], as the function conclude_signals has it. It has to be read before their journals
-- are deleted. Plain jobs have no journal, so one probe for the range of their IDs mostly spares them the call.
CASE WHEN EXISTS (SELECT 1 FROM {schema}.journal e WHERE e.job_id BETWEEN min(done.id) AND max(done.id) OFFSET 0)
     THEN {schema}.conclude_signals(array_agg(done.id)) END
