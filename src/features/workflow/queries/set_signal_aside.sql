-- set_signal_aside: let the waits of a job pass over one unread signal.
--   $1 id bigint  $2 name text  $3 nth int  $4 by text (the user who does it, for the journal; or NULL)
-- Rows: one: is_done bool. False: there is no such unread signal. NULL: the job is running.
-- Locks: FOR SHARE on the job; it waits.  Index: live_pkey, finished_pkey, journal_pkey, journal_step.
SELECT {schema}.set_signal_aside($1::bigint, $2::text, $3::int, $4::text) AS is_done
