//! The tests that both front-ends share, on threads and on every executor.
//!
//! Each test is a plain function that calls a `Front` of `tests/harness/`. `tests/fronts/blocking.rs` and `tests/fronts/async.rs` mount all of
//! them. Each test has its own schema on one shared server. Tests that stop the server have their own. Tests wait for a
//! signal or a state, with a deadline.
//!
//! # The rules of a worker
//!
//! These tables list the rules and the tests for them. Search for a name to find its test. Most are in this suite, and
//! the others are beside the code that they test. `missing_tests` checks that each name exists.
//!
//! ## Claim and dispatch
//!
//! | rule | tests |
//! |---|---|
//! | One loop runs at most N handlers at once. | `a_worker_fills_its_slots_and_claims_no_more`, `claimed_rows_never_exceed_the_slots_and_each_of_them_runs` |
//! | Each round recovers jobs and fills every free slot. | `a_job_whose_worker_died_is_run_again_as_a_failure`, `a_worker_fills_its_slots_and_claims_no_more` |
//! | Then it waits for the first event that lets it go on. | `a_full_worker_looks_as_soon_as_a_handler_ends`, `an_idle_worker_is_woken_by_each_job` |
//! | A job is claimed only for a free slot, so its lease begins with its work. | `claimed_rows_never_exceed_the_slots_and_each_of_them_runs`, `results_and_claims_share_their_exchanges` |
//! | With N = 1, jobs run one after the other. | `a_worker_with_one_slot_is_strictly_serial`, `a_worker_with_one_slot_runs_one_job_at_a_time_in_order` |
//! | More workers run more jobs at once. | `two_workers_share_five_hundred_jobs_and_run_each_once`, `workers_share_a_queue_without_running_a_job_twice` |
//!
//! ## Claiming
//!
//! | rule | tests |
//! |---|---|
//! | A worker claims only registered kinds. | `only_registered_kinds_are_claimed` |
//! | A renamed kind includes the jobs with its former names. | `a_renamed_kind_also_runs_the_jobs_with_its_former_names`, `jobs_with_a_former_name_run_as_all_others_and_events_say_the_new_name` |
//! | One atomic statement marks and returns a row. | `claims_at_the_same_time_take_different_jobs_and_never_wait`, `many_workers_at_once_claim_every_job_exactly_once` |
//! | The order is priority, then age. | `jobs_are_claimed_by_priority_then_age`, `jobs_are_claimed_by_priority_then_age_then_number` |
//! | A claim skips locked rows and never waits. | `a_locked_row_delays_no_claim`, `claims_at_the_same_time_take_different_jobs_and_never_wait` |
//! | A job is invisible until it is due: a retry | `a_waiting_retry_shows_when_it_is_due`, `a_kind_may_have_a_backoff_of_its_own` |
//! | … a paused job | `a_paused_job_goes_on_in_its_time_with_what_it_carried` |
//! | … a delayed job. | `a_delayed_job_starts_when_it_is_due_and_needs_no_poll`, `jobs_for_later_keep_nobody_waiting_and_come_in_their_time` |
//! | Several workers, and the slots of one worker, take different rows. | `two_workers_share_five_hundred_jobs_and_run_each_once`, `run_counts_are_exact_and_the_journal_has_no_gap` |
//! | A claim asks for the registered kinds below their limits. | `a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others` |
//!
//! ## Concurrency
//!
//! | rule | tests |
//! |---|---|
//! | N is the only setting for the number of jobs at once. | `a_worker_fills_its_slots_and_claims_no_more`, `no_slots_count_as_one` |
//! | How to choose N | advice to users; nothing to show |
//! | The default is half the cores, from 1 to 8. | `the_default_concurrency_leaves_half_the_cores_alone`, `the_default_concurrency_is_half_the_cores_from_one_to_eight` |
//! | A handler that blocks its thread harms no lease. | `a_handler_that_keeps_its_thread_busy_keeps_its_claim` |
//!
//! ## Caps
//!
//! | rule | tests |
//! |---|---|
//! | A kind can have a limit below N. | `a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others` |
//! | The limit is set with the registration. | `a_cap_holds_within_each_worker` |
//! | It counts all names of a renamed kind together. | `a_cap_counts_the_jobs_of_all_names_and_starts_them_by_age` |
//! | It counts within one worker, so two workers run twice as many. | `a_cap_holds_within_each_worker` |
//! | A worker does not claim a kind at its limit until one of its runs has ended. | `a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others`, `a_kind_at_its_cap_stays_pending_and_delays_no_other` |
//! | The other jobs of that kind stay pending, without a slot or a lease. | `a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others` |
//! | Other kinds are not affected. | `a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others` |
//! | The limit needs no index and no table. | `a_kind_is_claimed_only_up_to_its_capacity_and_a_claim_up_to_what_it_wants` |
//!
//! ## Lanes and limits
//!
//! | rule | tests |
//! |---|---|
//! | Workers go round the lanes, so no customer waits behind all jobs of another. | `a_lane_has_its_limit_and_no_customer_waits_behind_another`, `lanes_take_turns_however_many_jobs_each_has`, `a_customer_with_many_jobs_does_not_delay_another_one` |
//! | A limit holds for all workers together. | `eight_sessions_that_race_never_run_more_jobs_of_a_lane_than_allowed`, `workers_that_die_at_any_time_never_run_more_jobs_of_a_lane_than_allowed` |
//! | No period sees more starts than the rate. | `no_period_sees_more_starts_than_its_rate_however_many_workers_there_are`, `a_worker_waits_for_a_rate_without_asking`, `the_fixed_seeds_break_no_rule` |
//! | An ordered lane runs its jobs by age. | `the_fixed_seeds_break_no_rule`, `an_ordered_lane_runs_its_jobs_by_age_and_a_retry_keeps_its_position`, `a_dead_job_stops_its_lane_until_somebody_decides` |
//! | The permits of a dead worker come back with its leases. | `the_permit_of_a_killed_worker_comes_back_with_its_lease` |
//! | A limit can be changed at any time. | `a_limit_can_be_changed_while_workers_run`, `what_an_operator_sets_counts_until_it_is_reset` |
//! | A pending job says what it waits for. | `a_pending_job_says_what_it_waits_for` |
//! | A kind can have reserved slots. | `reserved_slots_are_free_for_their_kind`, `many_charges_do_not_hold_up_a_receipt` |
//!
//! ## Wake-up and waiting
//!
//! | rule | tests |
//! |---|---|
//! | A worker wakes up when a handler ends | `a_full_worker_looks_as_soon_as_a_handler_ends` |
//! | … when a notification arrives on its own connection | `an_idle_worker_is_woken_by_each_job`, `a_listener_that_was_cut_off_listens_again_and_has_missed_nothing` |
//! | … when the next job is due or `poll_max` is over | `a_delayed_job_starts_when_it_is_due_and_needs_no_poll`, `a_job_without_a_notification_is_found_by_the_next_poll` |
//! | … when it must stop. | `an_idle_worker_stops_at_once` |
//! | Every write that makes a job claimable sends a notification. | `each_write_that_makes_a_job_claimable_notifies`, `a_job_that_one_worker_puts_back_starts_on_another_at_once` |
//! | For a delayed job, it is sent when the job is written. | `each_write_that_makes_a_job_claimable_notifies` |
//! | Other workers then change the time at which they wake up. | `jobs_for_later_keep_nobody_waiting_and_come_in_their_time` |
//! | A worker wakes up exactly when the next job is due. | `a_delayed_job_starts_when_it_is_due_and_needs_no_poll`, `a_delayed_job_starts_on_time_although_its_transaction_was_open_for_long`, `a_delayed_job_starts_when_it_is_due_without_a_poll`, `an_older_reply_does_not_hide_the_notification_of_a_later_job` |
//! | Finding that time is cheap. | `statements_are_cheap_on_large_tables_that_were_analysed`, `an_idle_worker_asks_at_most_five_times_in_poll_max` |
//! | A lost notification delays a job by `poll_max` at most. | `a_job_without_a_notification_is_found_by_the_next_poll`, `a_lost_notification_delays_a_job_by_at_most_poll_max` |
//! | A notification for another kind costs nothing. | `a_job_of_an_unregistered_kind_wakes_no_worker`, `a_notification_starts_a_job_at_once_and_a_foreign_one_costs_nothing` |
//! | It is not sent if no worker waits for it. | `no_notification_is_sent_for_a_kind_that_no_worker_runs`, `notifications_of_a_kind_are_sent_if_somebody_is_interested_in_it_and_else_not`, `a_job_that_is_enqueued_while_a_worker_begins_to_listen_starts_at_once` |
//! | A worker that cannot listen polls. | `a_worker_that_may_not_listen_polls` |
//!
//! ## Settlement
//!
//! | rule | tests |
//! |---|---|
//! | The worker stores what a handler returned: completed | `a_job_runs_once_and_completes` |
//! | … paused | `a_paused_job_goes_on_in_its_time_with_what_it_carried`, `a_pause_of_no_time_is_claimable_at_once` |
//! | … retried | `a_failing_job_waits_longer_each_time_and_dies_at_the_backstop`, `a_failed_run_hands_its_carry_on_and_a_finished_one_does_not` |
//! | … dead. | `a_permanent_error_is_dead_at_once`, `the_default_backstop_is_twenty_failures`, `without_a_backstop_a_job_never_dies_of_its_failures` |
//! | A panic is a failed run. | `a_handler_may_panic_with_a_text`, `a_handler_may_panic_with_a_formatted_text`, `a_handler_may_panic_after_it_has_waited` |
//! | Every panic is caught, wherever it happens. | `a_handler_may_panic_before_it_has_begun`, `a_handler_may_panic_with_something_that_is_not_text`, `a_handler_may_panic_with_something_that_panics_when_dropped`, `a_task_may_panic_when_it_is_dropped`, `a_carry_may_panic_when_it_is_written`, `a_carry_may_panic_when_it_is_dropped`, `an_error_may_panic_when_it_is_dropped`, `what_a_handler_holds_may_panic_when_it_is_dropped`, `what_a_worker_was_given_may_panic_when_it_is_dropped`, `the_default_of_a_carry_may_panic`, `decoding_a_task_may_panic`, `a_panic_on_top_of_a_panic_does_not_end_the_process`, `a_policy_that_panics_is_found_when_the_worker_is_built`, `a_logger_that_panics_stops_no_worker`, `a_spawner_that_panics_ends_the_worker` |
//! | It disturbs no other run. | `one_panic_of_many_runs_at_once_disturbs_none_of_the_others` |
//! | Its changes are discarded, and the retry has the earlier carry. | `a_handler_may_panic_with_a_text` |
//! | It is retried with growing delays until the job is dead. | `a_panic_is_retried_with_backoff`, `the_default_of_a_carry_may_panic` |
//! | With another policy, the job is dead at once. | `a_panic_is_dead_at_once_if_the_policy_says_so`, `a_panic_is_retried_or_dead_as_the_policy_says` |
//! | If panics abort the process, the lease brings the job back. | `where_a_panic_ends_the_process_the_lease_brings_the_job_back` |
//! | A result is stored only while the worker has the claim. | `a_result_is_refused_once_another_has_claimed_the_job`, `without_renewal_a_lease_ends_in_its_time` |
//! | The same holds for a release. | `a_job_that_another_has_by_now_is_neither_settled_nor_released`, `a_result_is_refused_unless_the_claim_is_still_this_runs`, `whatever_goes_wrong_every_rule_holds` |
//! | A slow handler cannot settle a job that another worker has claimed since. | `a_worker_that_slept_past_its_lease_learns_that_its_claim_is_lost`, `a_handler_hears_that_its_claim_is_lost` |
//! | No content keeps a result from being stored. | `nul_in_text_attachment_and_carry_keeps_no_result_from_being_stored`, `a_megabyte_of_error_text_is_cut_with_a_mark`, `a_carry_that_cannot_be_written_makes_the_job_dead_and_leaves_the_stored_one`, `an_attachment_that_is_too_large_is_refused_and_the_earlier_one_stays`, `a_result_that_the_server_refuses_is_kept_until_it_is_taken` |
//! | Jobs that cannot be decoded | `an_undecodable_job_waits_for_another_worker_and_bothers_no_other`, `an_undecodable_job_is_dead_at_once_if_the_policy_says_so`, `an_undecodable_job_dies_after_three_days`, `an_undecodable_carry_is_kept_as_it_was` |
//! | Timeouts | `a_run_that_takes_too_long_is_a_failure`, `a_worker_may_limit_all_its_runs`, `a_future_that_ignores_its_time_out_is_not_put_back_while_it_runs` |
//! | The functions of a context | `a_context_has_the_values_of_the_row`, `a_checkpoint_outlives_a_panic`, `a_checkpoint_is_refused_once_another_has_claimed_the_job`, `a_checkpoint_that_cannot_be_written_is_an_error_of_its_own`, `a_handler_can_read_what_became_of_earlier_runs`, `a_run_that_is_held_has_not_ended`, `a_long_history_does_not_slow_the_start` |
//! | A handler can complete its job in its own transaction. | `a_completion_is_there_with_its_effects_or_not_at_all`, `a_completion_is_refused_once_another_has_claimed_the_job`, `a_transaction_that_outlives_its_lease_keeps_its_job` |
//! | After the commit, the job stays completed. | `a_job_that_was_completed_stays_completed_whatever_its_handler_does_then`, `a_commit_whose_reply_was_lost_is_not_done_twice`, `a_worker_that_is_killed_after_the_commit_has_done_everything` |
//! | Without the commit, nothing has happened. | `a_completion_that_was_not_committed_makes_the_run_a_failure`, `a_worker_that_is_killed_before_the_commit_has_done_nothing` |
//!
//! ## Stale claims
//!
//! | rule | tests |
//! |---|---|
//! | Delivery is at least once, so the job of a dead worker runs again. | `a_killed_workers_job_is_run_again_when_its_lease_is_over`, `a_job_whose_worker_died_is_run_again_as_a_failure` |
//! | A claim has an expiry, and is recovered after it. | `a_claim_lasts_as_long_as_its_kind_asks_or_else_the_worker`, `a_claim_that_has_not_run_out_is_left_alone` |
//! | The lease is 15 minutes, or the setting of the worker or the kind. | `a_claim_lasts_as_long_as_its_kind_asks_or_else_the_worker`, `each_claim_gets_the_lease_of_its_kind` |
//! | Only time decides. No process is checked. | `a_worker_that_slept_past_its_lease_learns_that_its_claim_is_lost`, `a_claim_that_has_not_run_out_is_left_alone` |
//! | A recovery is a failure. Its entry names the lease and the worker. | `a_job_whose_worker_died_is_run_again_as_a_failure` |
//! | It counts towards the limit of failures. | `a_job_at_its_backstop_dies_of_its_lost_lease` |
//! | The job waits first, so that a crash does not spread at once. | `a_recovered_job_does_not_come_back_at_once` |
//! | The carry is the last one that was stored. | `a_job_whose_worker_died_is_run_again_as_a_failure`, `a_checkpoint_outlives_a_panic` |
//! | Recovery comes before every claim and needs no process of its own. | `a_claim_of_an_unregistered_kind_is_recovered_too`, `a_job_whose_worker_died_is_run_again_within_its_lease_and_two_seconds` |
//! | It can be done by hand. | `expired_claims_can_be_recovered_through_the_queue` |
//! | Leases are renewed while the handler runs. | `a_handler_that_outlives_its_lease_runs_once_beside_a_live_peer`, `a_renewal_whose_reply_was_lost_costs_nothing` |
//! | This can be turned off. | `without_renewal_a_lease_ends_in_its_time` |
//! | A malformed row stops no other job. | `a_malformed_row_keeps_no_other_from_running` |
//!
//! ## Shutdown
//!
//! | rule | tests |
//! |---|---|
//! | A token stops the worker. There are no signal handlers. | `an_idle_worker_stops_at_once`, `no_signal_handler_is_installed` |
//! | The worker claims no more jobs. | `a_stopping_worker_lets_its_handlers_end_and_claims_nothing_more`, `a_worker_that_is_told_to_stop_before_it_starts_runs_nothing` |
//! | Every handler can check the signal or wait for it. | `a_handler_may_ask_for_the_signal_instead_of_waiting_for_it`, `a_handler_that_heeds_the_signal_pauses_and_loses_nothing` |
//! | It has `shutdown_timeout` to end, 30 s by default. | `a_stopping_worker_lets_its_handlers_end_and_claims_nothing_more`, `by_default_a_worker_waits_half_a_minute_for_a_poll_and_for_its_handlers` |
//! | A pause stores its carry as usual. | `a_handler_that_heeds_the_signal_pauses_and_loses_nothing` |
//! | After that time, handlers are aborted and their jobs released. | `a_handler_that_does_not_end_in_time_loses_its_job_only_if_it_can_be_stopped`, `a_future_that_never_yields_is_left_claimed` |
//! | But a thread is never aborted. | `a_handler_that_does_not_end_in_time_loses_its_job_only_if_it_can_be_stopped` |
//! | A release is not a failure. | `a_handler_that_does_not_end_in_time_loses_its_job_only_if_it_can_be_stopped` |
//! | It has its own journal entry, and the job is claimable at once. | `a_handler_that_does_not_end_in_time_loses_its_job_only_if_it_can_be_stopped`, `each_write_that_makes_a_job_claimable_notifies` |
//! | This differs from a crash. | `a_job_whose_worker_died_is_run_again_as_a_failure` |
//! | At the end, the connections are closed and `run` returns. | `a_stopped_worker_leaves_no_connection`, `an_idle_worker_stops_at_once` |
//! | This also works without a server, or if connections are cut. | `a_worker_without_a_server_stops_when_it_is_told_to`, `a_stopping_worker_whose_connections_are_cut_still_stores_its_results` |
//! | It also works if the future is dropped. | `a_worker_whose_future_is_dropped_gives_its_jobs_back` |
//!
//! ## Priorities
//!
//! | rule | tests |
//! |---|---|
//! | There are three priorities. The default is Normal. | `a_job_without_a_priority_is_normal`, `jobs_are_claimed_by_priority_then_age` |
//! | By default, lower priorities always get a share. | `by_default_high_priorities_get_three_quarters` |
//! | A counter of claims reserves slots for them. | `one_slot_at_a_time_each_priority_gets_its_quota_within_r_squared_claims`, `each_priority_starts_after_r_squared_claims_however_many_slots_are_free`, `every_tier_gets_its_share_while_all_have_a_backlog` |
//! | Each priority gets more than the next one, by about the ratio. | `shares_follow_the_ratio_under_saturation`, `sixteen_slots_are_shared_in_the_promised_parts`, `a_saturated_queue_is_shared_in_the_promised_parts` |
//! | A reserved slot without a job is used for any job. | `a_slot_reserved_for_a_tier_without_jobs_is_not_wasted` |
//! | The reservation uses the index of the claim. | `a_priority_floor_keeps_more_urgent_jobs_out`, `statements_are_cheap_on_large_tables_that_were_analysed` |
//! | Without a ratio, priorities are strict. | `without_a_ratio_lower_priorities_wait_for_all_higher_ones` |
//!
//! ## Resilience
//!
//! | rule | tests |
//! |---|---|
//! | No temporary database error ends the loop. | `a_server_that_is_away_for_twenty_seconds_ends_no_worker`, `a_server_that_takes_no_writes_is_refused_and_waited_for`, `connections_that_are_cut_all_the_time_lose_and_double_nothing` |
//! | Failed claims are tried again with growing delays. | `a_claim_that_the_server_refuses_is_tried_again`, `failed_statements_are_retried_with_growing_waits_and_nothing_is_lost` |
//! | So are failed settlements. | `results_wait_for_a_server_that_takes_none_for_a_while`, `a_connection_that_is_cut_while_it_settles_leaves_one_result` |
//! | The listener reconnects, and polls cover the gap. | `a_listener_that_was_cut_off_listens_again_and_has_missed_nothing`, `a_worker_that_cannot_listen_at_first_listens_when_it_can`, `connections_that_are_cut_while_idle_come_back` |
//! | A settlement that comes too late is dropped and not repeated. | `a_result_is_refused_once_another_has_claimed_the_job` |
//! | Lost replies | `a_claim_whose_reply_was_lost_is_no_failure_and_runs_soon`, `a_result_whose_reply_was_lost_is_stored_once`, `a_renewal_whose_reply_was_lost_costs_nothing` |
//! | Connections that are cut under a running handler | `connections_that_are_cut_under_a_running_handler_cost_it_nothing` |
//!
//! ## Dedup and merge
//!
//! | rule | tests |
//! |---|---|
//! | A task can have a key. It can also be given with the job. | `running_and_finished_jobs_are_never_merged_into`, `a_key_can_be_given_with_the_job` |
//! | The newest job of the kind with this key stands for the new task. | `the_newest_pending_job_is_the_one_that_is_merged_into` |
//! | Claimed, completed, dead and cancelled jobs never do. | `running_and_finished_jobs_are_never_merged_into` |
//! | Delayed, paused and retried jobs do. | `an_immediate_job_that_is_merged_into_a_later_one_starts_at_once`, `merging_keeps_the_failures_of_a_job_and_replacing_forgives_them` |
//! | The task can be kept out, replace the job, merge with it, or stand beside it. The default is to replace it. | `each_way_of_merging_leaves_what_it_says`, `a_task_without_its_own_merge_replaces_the_pending_one` |
//! | A merge keeps number, age, run count and journal, and adds an entry. | `each_way_of_merging_leaves_what_it_says`, `merging_keeps_the_failures_of_a_job_and_replacing_forgives_them` |
//! | A replacement has no failures and the default carry. | `merging_keeps_the_failures_of_a_job_and_replacing_forgives_them` |
//! | The earlier due time wins, and wakes a worker. | `an_immediate_job_that_is_merged_into_a_later_one_starts_at_once`, `only_a_merge_that_can_wake_a_worker_notifies` |
//! | So does a more urgent priority. | `only_a_merge_that_can_wake_a_worker_notifies` |
//! | The caller learns which job stands for its task, and how. | `each_way_of_merging_leaves_what_it_says` |
//! | Any number of first enqueues at once leave one job. | `twenty_first_enqueues_of_a_key_leave_one_job`, `two_hundred_first_enqueues_of_a_key_leave_one_job`, `twenty_sessions_that_enqueue_one_key_for_the_first_time_leave_one_job` |
//! | There is no deadlock, even for many keys. | `many_keys_in_opposite_orders_end_in_one_job_for_each`, `jobs_that_are_stored_together_merge_in_their_order` |
//! | If the pending job changes, the task decides again. | `a_merge_while_the_job_runs_and_pauses_loses_nothing`, `sixteen_producers_and_four_workers_count_exactly`, `whatever_the_order_of_events_each_amount_is_counted_once`, `a_round_that_finds_what_it_did_not_expect_writes_nothing_and_shows_it` |
//! | After many times, the call gives up. | `a_job_that_changes_all_the_time_is_given_up` |
//! | A panic is an error of the caller. | `a_panic_in_merge_fails_only_its_caller` |
//! | A job that this code cannot read is left alone and blocks no other. | `an_unreadable_pending_job_is_left_alone_and_blocks_no_caller` |
//! | A held key delays only calls for this key. | `a_key_that_another_transaction_has_keeps_only_its_own_callers_waiting`, `a_key_that_another_transaction_holds_is_tried_again_while_other_calls_go_on` |
//! | Keys are checked. | `a_key_that_makes_no_sense_is_refused`, `what_makes_no_sense_is_refused_by_name` |
//! | SQL has the same rules. | `jobs_from_sql_are_merged_like_all_others`, `a_job_is_enqueued_with_two_words_of_sql` |
//! | Jobs can be enqueued in the caller's transaction. | `a_job_in_a_transaction_starts_with_the_commit_and_not_before`, `a_job_with_a_key_merges_inside_the_transaction`, `a_job_with_a_key_needs_read_committed`, `keys_in_opposite_orders_end_in_an_error_and_not_in_a_hang` |
//!
//! ## Identity
//!
//! | rule | tests |
//! |---|---|
//! | Every claim has `host:pid` and a suffix. | `a_worker_signs_its_claims_with_host_process_and_a_suffix`, `a_worker_may_have_a_name_of_its_own` |
//! | It is only for people and journal entries. | `a_job_whose_worker_died_is_run_again_as_a_failure`, `a_claim_that_has_not_run_out_is_left_alone` |
//!
//! ## Knobs and construction
//!
//! | rule | tests |
//! |---|---|
//! | All settings are made when the worker is built. | every [`front::WorkerSpec`] of this suite |
//! | Defaults of `concurrency`, `lease`, `priority_ratio` and `claimed_by` | `the_default_concurrency_leaves_half_the_cores_alone`, `a_claim_lasts_as_long_as_its_kind_asks_or_else_the_worker`, `by_default_high_priorities_get_three_quarters`, `a_worker_signs_its_claims_with_host_process_and_a_suffix` |
//! | `poll_max` and `shutdown_timeout` are 30 s. | `by_default_a_worker_waits_half_a_minute_for_a_poll_and_for_its_handlers`, `what_is_not_set_has_the_documented_default` |
//! | Odd values | `no_time_at_all_is_as_little_as_is_possible`, `absurdly_long_times_are_cut_and_work`, `values_without_a_meaning_are_refused_by_name` |
//! | One worker has one state and any number of tasks. | `a_context_has_the_values_of_the_row`, `only_registered_kinds_are_claimed` |
//! | A registration adds a kind to the claims. | `only_registered_kinds_are_claimed`, `a_worker_without_kinds_is_refused`, `a_kind_that_is_registered_twice_is_refused_with_both_its_types` |
//! | It can have a limit. | `a_cap_holds_within_each_worker` |
//! | `run` works until the signal, lets handlers end, and returns. | `a_stopping_worker_lets_its_handlers_end_and_claims_nothing_more` |
//! | The examples of the documentation | the doctests of both front-ends |
//!
//! ## Control and history
//!
//! | rule | tests |
//! |---|---|
//! | A pending job is cancelled at once. | `a_pending_job_is_cancelled_at_once`, `a_job_whose_row_is_held_is_cancelled_when_it_is_free` |
//! | A running job hears of it within a second, and at the next renewal at the latest. | `a_running_job_hears_without_a_poll_that_it_shall_end`, `a_cancellation_whose_notification_was_lost_is_found_by_the_next_renewal` |
//! | This costs other workers nothing. | `cancellations_of_other_workers_cost_a_worker_nothing` |
//! | The job is completed if it completes, and cancelled otherwise. | `a_job_that_completes_although_it_is_cancelled_is_completed` |
//! | Reports match the row. | `the_report_of_a_cancelled_job_matches_its_row`, `the_report_of_a_recovered_job_matches_its_row`, `a_run_of_a_cancelled_job_is_reported_as_cancelled_whatever_its_result` |
//! | A requeued job keeps its run count and loses its failures. | `a_dead_job_that_is_requeued_runs_at_once_with_a_fresh_budget`, `a_requeued_job_keeps_its_runs_and_forgets_its_failures` |
//! | If its dedup key is taken, it stays as it is. | `a_requeued_job_whose_key_is_taken_stays_as_it_is`, `a_key_that_is_being_enqueued_is_busy` |
//! | A job can be run before its due time or its next try. | `a_job_that_waits_for_its_next_try_or_its_due_time_runs_now`, `many_waiting_jobs_are_run_now_by_filter`, `a_waiting_job_is_made_ready_and_keeps_what_it_has` |
//! | A caller can wait for the result of its job. | `a_caller_gets_what_its_job_has_attached`, `a_caller_learns_how_its_job_ended`, `a_caller_that_is_late_can_wait_again`, `callers_of_one_job_get_the_same_result` |
//! | It never waits for longer than it wants. | `a_caller_is_late_on_time_while_the_server_is_away_and_others_go_on_when_it_is_back`, `a_caller_gets_its_answer_over_a_new_connection` |
//! | Any number of callers cost one statement for each look. | `a_thousand_callers_share_each_look`, `many_callers_wait_over_one_connection` |
//! | A kind can be paused and resumed. | `a_paused_kind_waits_and_a_resumed_one_starts_at_once`, `a_paused_kind_keeps_an_idle_worker_idle` |
//! | A filter selects many jobs, which change in batches. | `many_jobs_are_cancelled_and_requeued_by_filter`, `running_jobs_are_cancelled_by_filter`, `bulk_calls_work_in_batches_and_add_up_the_results` |
//! | A caller can stop after some of them, and go on later. | `a_bulk_call_with_a_limit_ends_after_that_many_jobs_and_the_next_one_goes_on` |
//! | Finished jobs can be deleted with all that is theirs. | `finished_jobs_are_deleted_one_by_one_or_by_filter`, `a_lane_goes_on_when_the_dead_job_that_stopped_it_is_deleted` |
//! | A job and its journal | `a_job_can_be_looked_at_in_every_state`, `a_long_journal_comes_in_pages` |
//! | Pages have no gap and no repetition. | `changes_between_two_pages_neither_hide_nor_repeat_a_job`, `pages_follow_each_other_without_a_gap_and_the_last_one_says_so` |
//! | Filters, limits and nonsense | `a_listing_has_the_jobs_that_fit_the_filter`, `a_row_that_makes_no_sense_hides_no_other`, `invalid_input_is_refused_before_a_statement_is_sent` |
//! | All counts are from the same moment. | `counts_tell_what_there_is_of_each_kind`, `counts_are_of_one_instant_and_by_kind` |
//! | A queue can count its jobs for its observers. | `a_watched_queue_counts_its_jobs_again_and_again`, `counting_never_takes_more_than_two_percent_of_the_time` |
//! | Old jobs can be deleted. | `old_jobs_are_deleted_by_status_and_age`, `old_jobs_of_one_kind_are_deleted`, `a_worker_may_delete_old_jobs_by_itself`, `a_worker_may_keep_no_completed_jobs`, `deleting_old_jobs_delays_no_claim` |
//! | A million finished jobs slow nothing down. | `history_costs_what_it_returns_beside_a_million_finished_jobs` |

#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "these are tests: real servers are waited for by the real clock, and what goes wrong shall be loud"
)]

use std::collections::HashSet;
use std::path::Path;

pub(crate) mod bad_input;
pub(crate) mod calling;
pub(crate) mod claiming;
pub(crate) mod connecting;
pub(crate) mod context;
pub(crate) mod contract;
pub(crate) mod control;
pub(crate) mod deadlines;
pub(crate) mod diagnosis;
pub(crate) mod encryption;
pub(crate) mod enqueueing;
pub(crate) mod futures;
pub(crate) mod history;
pub(crate) mod hostile;
pub(crate) mod lanes;
pub(crate) mod leases;
pub(crate) mod logins;
pub(crate) mod lost_replies;
pub(crate) mod merging;
pub(crate) mod migrating;
pub(crate) mod observing;
pub(crate) mod obstacles;
pub(crate) mod ordering;
pub(crate) mod panics;
pub(crate) mod pooling;
pub(crate) mod priorities;
pub(crate) mod repeating;
pub(crate) mod resilience;
pub(crate) mod settling;
pub(crate) mod shutdown;
pub(crate) mod slow_line;
pub(crate) mod standby;
pub(crate) mod surrounding;
pub(crate) mod transactions;
pub(crate) mod versions;
pub(crate) mod waiting;

/// Mounts tests in a module that has a function `front`.
///
/// * `brief` is for each executor. It has the ways in which `runs` end, `calls` wait, and `transactions` do both.
/// * `handlers` is for each place where handlers run. It adds the other tests of runs.
/// * `queue` is for each front-end. It has the other methods of a queue.
/// * `engine` is for each front-end, too. It has what only depends on the core and the server.
/// * `slow` has such tests that take long. The second front-end is a repeat.
/// * `core` is mounted once. Its tests are about the core and the server, which both front-ends share.
/// * `large` is the same for tests that cost much.
macro_rules! bodies {
    (engine) => {
        $crate::suite::bodies! { tests:
            waiting: [
                jobs_for_later_keep_nobody_waiting_and_come_in_their_time,
                a_job_without_a_notification_is_found_by_the_next_poll,
                a_listener_that_was_cut_off_listens_again_and_has_missed_nothing,
                a_worker_that_may_not_listen_polls,
                a_job_that_one_worker_puts_back_starts_on_another_at_once,
                a_job_of_an_unregistered_kind_wakes_no_worker,
                no_notification_is_sent_for_a_kind_that_no_worker_runs,
                each_write_that_makes_a_job_claimable_notifies,
                a_delayed_job_starts_when_it_is_due_and_needs_no_poll,
            ]
            priorities: [
                without_a_ratio_lower_priorities_wait_for_all_higher_ones,
                every_tier_gets_its_share_while_all_have_a_backlog,
                a_slot_reserved_for_a_tier_without_jobs_is_not_wasted,
                limits_and_caps_are_shared_like_slots,
                a_full_lane_shares_its_starts_while_others_wait_for_slots,
                locked_jobs_take_no_share_from_their_priority,
                a_locked_job_does_not_stop_its_capped_kind_beside_a_backlog,
                the_lanes_of_a_capped_kind_take_turns_under_any_name,
                a_cap_goes_to_the_most_urgent_job_under_any_name,
                a_free_permit_goes_to_the_most_urgent_of_new_jobs,
            ]
            leases: [
                a_recovered_job_does_not_come_back_at_once,
                expired_claims_can_be_recovered_through_the_queue,
                the_report_of_a_recovered_job_matches_its_row,
                a_job_at_its_backstop_dies_of_its_lost_lease,
                a_claim_of_an_unregistered_kind_is_recovered_too,
                a_malformed_row_keeps_no_other_from_running,
                a_claim_that_has_not_run_out_is_left_alone,
                a_job_whose_worker_died_is_run_again_as_a_failure,
                a_worker_whose_interest_is_refused_again_and_again_keeps_its_claims,
            ]
            resilience: [
                a_busy_worker_exchanges_over_two_connections_and_losing_them_costs_no_job,
                connections_that_are_cut_while_idle_come_back,
                connections_that_are_cut_all_the_time_lose_and_double_nothing,
                a_connection_that_is_cut_while_it_settles_leaves_one_result,
                a_claim_that_the_server_refuses_is_tried_again,
                a_result_that_the_server_refuses_is_kept_until_it_is_taken,
                results_wait_for_a_server_that_takes_none_for_a_while,
                a_worker_that_cannot_listen_at_first_listens_when_it_can,
            ]
            lost_replies: [
                a_claim_whose_reply_was_lost_is_no_failure_and_runs_soon,
                a_result_whose_reply_was_lost_is_stored_once,
                a_renewal_whose_reply_was_lost_costs_nothing,
            ]
            merging: [
                a_task_without_its_own_merge_replaces_the_pending_one,
                jobs_that_are_stored_together_merge_in_their_order,
                running_and_finished_jobs_are_never_merged_into,
                the_newest_pending_job_is_the_one_that_is_merged_into,
                a_payload_that_merging_makes_large_comes_back_whole,
                only_a_merge_that_can_wake_a_worker_notifies,
                a_key_that_makes_no_sense_is_refused,
                a_key_that_another_transaction_has_keeps_only_its_own_callers_waiting,
                jobs_from_sql_are_merged_like_all_others,
                merging_keeps_the_failures_of_a_job_and_replacing_forgives_them,
                an_unreadable_pending_job_is_left_alone_and_blocks_no_caller,
                an_immediate_job_that_is_merged_into_a_later_one_starts_at_once,
                many_keys_in_opposite_orders_end_in_one_job_for_each,
                sixteen_producers_and_four_workers_count_exactly,
                each_way_of_merging_leaves_what_it_says,
                a_merge_while_the_job_runs_and_pauses_loses_nothing,
            ]
        }
    };
    (queue) => {
        $crate::suite::bodies! { tests:
            versions: [
                a_worker_that_misses_its_schema_on_open_connections_joins_the_next_one,
                a_worker_stops_after_a_reconnect_to_a_schema_that_is_too_new,
                a_queue_refuses_calls_after_a_reconnect_until_the_schema_fits,
                a_worker_and_a_queue_go_on_after_their_schema_was_made_anew,
            ]
            migrating: [
                callers_who_migrate_at_once_go_one_after_another,
                a_migration_that_is_cut_half_way_leaves_nothing_behind,
                functions_of_a_renamed_schema_use_its_tables_again,
                a_newer_schema_that_allows_it_is_worked_with,
                a_newer_schema_that_does_not_is_refused,
                a_schema_of_a_version_that_was_never_released_is_refused,
                a_schema_may_have_any_name_that_postgresql_takes,
                a_role_that_may_not_create_gets_a_clear_error,
                a_role_that_may_not_use_the_tables_gets_a_clear_error,
                a_role_with_strange_defaults_is_served_all_the_same,
                migrating_again_changes_nothing,
                a_schema_that_lacks_recorded_parts_is_refused,
                a_schema_whose_tables_were_all_truncated_is_adopted,
                a_truncated_schema_that_was_changed_is_refused_in_a_few_words,
                a_table_called_migration_of_another_program_is_reported_at_once,
            ]
            enqueueing: [
                many_callers_share_one_queue,
                jobs_that_are_stored_together_keep_their_order,
                a_queue_whose_connection_was_cut_connects_again,
                any_number_of_jobs_is_stored_while_it_is_pulled,
                a_failed_call_says_how_many_of_its_jobs_are_stored,
                a_batch_whose_answer_was_lost_is_in_doubt_and_no_later_one_is_stored,
                a_call_that_the_server_takes_too_late_is_not_stored,
                calls_beyond_what_may_wait_are_refused_at_once,
                a_job_is_due_at_the_instant_it_was_given,
                a_job_without_a_type_is_stored_and_run_like_any_other,
                a_job_id_is_a_bigint_in_sql,
                a_queue_can_enqueue_without_a_notification,
            ]
            repeating: [
                a_repeated_call_returns_the_first_job_even_if_that_has_ended,
                a_call_that_was_left_in_doubt_can_be_repeated,
                callers_that_repeat_a_call_at_once_store_one_job,
                many_calls_are_stored_together_and_each_once,
                a_call_in_a_transaction_is_remembered_with_its_commit,
                a_once_key_that_makes_no_sense_is_refused,
            ]
            deadlines: [
                a_job_that_was_not_started_in_time_never_runs,
                a_job_that_has_started_in_time_is_retried_after_its_deadline,
            ]
            control: [
                a_job_whose_row_is_held_is_cancelled_when_it_is_free,
                a_requeued_job_whose_key_is_taken_stays_as_it_is,
                a_paused_kind_keeps_an_idle_worker_idle,
                many_jobs_are_cancelled_and_requeued_by_filter,
                many_waiting_jobs_are_run_now_by_filter,
                running_jobs_are_cancelled_by_filter,
                finished_jobs_are_deleted_one_by_one_or_by_filter,
                a_lane_goes_on_when_the_dead_job_that_stopped_it_is_deleted,
                the_report_of_a_cancelled_job_matches_its_row,
            ]
            history: [
                a_listing_has_the_jobs_that_fit_the_filter,
                a_row_that_makes_no_sense_hides_no_other,
                a_long_journal_comes_in_pages,
                old_jobs_are_deleted_by_status_and_age,
                old_jobs_of_one_kind_are_deleted,
                a_worker_may_delete_old_jobs_by_itself,
                a_job_that_waits_for_its_next_try_shows_its_last_error,
                a_worker_may_keep_no_completed_jobs,
            ]
            bad_input: [
                without_a_server_a_call_says_so_and_a_worker_waits,
                a_wrong_password_is_an_error_that_names_no_password,
                an_unknown_user_is_an_error,
                an_unknown_database_is_an_error_that_names_it,
                a_malformed_dsn_is_an_error_that_repeats_no_secret,
                a_worker_without_kinds_is_refused,
                a_kind_that_is_registered_twice_is_refused_with_both_its_types,
                no_slots_count_as_one,
                values_without_a_meaning_are_refused_by_name,
                a_payload_that_is_too_large_is_refused_and_the_queue_goes_on,
                a_queue_takes_payloads_as_large_as_it_was_told,
                absurd_due_times_are_brought_into_range,
            ]
            transactions: [
                a_job_with_a_key_needs_read_committed,
                silent_jobs_need_no_poll,
            ]
        }
    };
    (handlers) => {
        $crate::suite::bodies!(brief);
        $crate::suite::bodies! { tests:
            claiming: [
                a_job_without_a_priority_is_normal,
                claimed_rows_never_exceed_the_slots_and_each_of_them_runs,
                a_cap_holds_within_each_worker,
                a_renamed_kind_also_runs_the_jobs_with_its_former_names,
                two_workers_share_five_hundred_jobs_and_run_each_once,
                a_locked_row_delays_no_claim,
                a_claim_lasts_as_long_as_its_kind_asks_or_else_the_worker,
                a_worker_signs_its_claims_with_host_process_and_a_suffix,
                a_worker_may_have_a_name_of_its_own,
                the_default_concurrency_leaves_half_the_cores_alone,
                a_large_payload_comes_back_whole,
                only_registered_kinds_are_claimed,
                jobs_are_claimed_by_priority_then_age,
                run_counts_are_exact_and_the_journal_has_no_gap,
                a_kind_at_its_cap_leaves_its_jobs_pending_and_the_slots_to_others,
            ]
            settling: [
                a_waiting_retry_shows_when_it_is_due,
                a_kind_may_have_a_backoff_of_its_own,
                without_a_backstop_a_job_never_dies_of_its_failures,
                the_default_backstop_is_twenty_failures,
                a_pause_of_no_time_is_claimable_at_once,
                a_failed_run_hands_its_carry_on_and_a_finished_one_does_not,
                a_megabyte_of_error_text_is_cut_with_a_mark,
                an_attachment_that_is_too_large_is_refused_and_the_earlier_one_stays,
                an_undecodable_job_waits_for_another_worker_and_bothers_no_other,
                an_undecodable_job_is_dead_at_once_if_the_policy_says_so,
                an_undecodable_job_dies_after_three_days,
                an_undecodable_carry_is_kept_as_it_was,
                a_worker_may_limit_all_its_runs,
                a_failing_job_waits_longer_each_time_and_dies_at_the_backstop,
                nul_in_text_attachment_and_carry_keeps_no_result_from_being_stored,
                a_result_is_refused_once_another_has_claimed_the_job,
            ]
            panics: [
                a_handler_may_panic_with_a_formatted_text,
                a_handler_may_panic_with_something_that_is_not_text,
                a_panic_is_dead_at_once_if_the_policy_says_so,
                a_panic_is_retried_with_backoff,
                a_policy_that_panics_is_found_when_the_worker_is_built,
            ]
            observing: [
                an_observer_hears_what_became_of_each_run,
                a_watched_queue_counts_its_jobs_again_and_again,
                a_worker_says_how_many_slots_it_has_when_it_can_claim,
            ]
            surrounding: [
                layers_surround_each_run_in_their_order_and_see_its_result,
                a_layer_may_replace_the_result,
                a_panic_in_a_layer_is_the_runs_and_outer_layers_see_it,
                layers_of_a_run_that_is_dropped_are_dropped_with_it,
            ]
            context: [
                a_checkpoint_is_refused_once_another_has_claimed_the_job,
                a_checkpoint_that_cannot_be_written_is_an_error_of_its_own,
            ]
            ordering: [
                tasks_keep_their_order_in_each_lane_with_any_keys,
                tasks_keep_their_order_across_large_batches,
                no_task_is_stored_while_an_earlier_one_of_its_lane_waits_for_its_key,
                tasks_with_both_kinds_of_key_merge_in_their_order,
                lanes_with_keys_in_opposite_orders_do_not_deadlock,
            ]
            transactions: [
                a_completion_is_refused_once_another_has_claimed_the_job,
                many_jobs_in_a_transaction_are_all_there_or_none,
                a_client_that_is_in_no_transaction_enqueues_all_the_same,
                a_job_with_a_key_merges_inside_the_transaction,
                a_job_in_a_transaction_takes_one_round_trip_and_a_merged_one_two,
                a_queue_that_enqueues_only_in_transactions_never_connects,
                keys_in_opposite_orders_end_in_an_error_and_not_in_a_hang,
                a_key_that_stays_taken_is_given_up,
                many_keys_in_opposite_orders_wait_for_each_other_in_one_order,
                an_enqueue_that_fails_leaves_the_transaction_usable,
                a_commit_whose_reply_was_lost_is_not_done_twice,
                a_checkpoint_after_a_completion_is_refused,
                a_handler_that_hangs_after_its_commit_is_stopped_and_its_job_stays_completed,
                a_transaction_that_outlives_its_lease_keeps_its_job,
                a_worker_that_is_killed_after_the_commit_has_done_everything,
                a_worker_that_is_killed_before_the_commit_has_done_nothing,
                a_worker_that_freezes_before_the_commit_has_done_nothing,
            ]
            shutdown: [
                a_handler_may_ask_for_the_signal_instead_of_waiting_for_it,
                a_stopped_worker_leaves_no_connection,
                no_signal_handler_is_installed,
                a_worker_without_a_server_stops_when_it_is_told_to,
                a_stopping_worker_whose_connections_are_cut_still_stores_its_results,
            ]
            leases: [
                a_killed_workers_job_is_run_again_when_its_lease_is_over,
                a_worker_that_slept_past_its_lease_learns_that_its_claim_is_lost,
                where_a_panic_ends_the_process_the_lease_brings_the_job_back,
                a_logger_that_panics_stops_no_worker,
                without_renewal_a_lease_ends_in_its_time,
            ]
        }
    };
    (brief) => {
        $crate::suite::bodies!(runs);
        $crate::suite::bodies!(calls);
        $crate::suite::bodies!(transactions);
    };
    (runs) => {
        $crate::suite::bodies! { tests:
            claiming: [
                a_job_runs_once_and_completes,
                a_context_has_the_values_of_the_row,
                a_worker_with_one_slot_is_strictly_serial,
                a_worker_fills_its_slots_and_claims_no_more,
            ]
            waiting: [
                an_idle_worker_is_woken_by_each_job,
                a_full_worker_looks_as_soon_as_a_handler_ends,
            ]
            settling: [
                a_permanent_error_is_dead_at_once,
                a_paused_job_goes_on_in_its_time_with_what_it_carried,
                a_carry_that_cannot_be_written_makes_the_job_dead_and_leaves_the_stored_one,
                a_run_that_takes_too_long_is_a_failure,
            ]
            panics: [
                a_handler_may_panic_with_a_text,
                a_handler_may_panic_with_something_that_panics_when_dropped,
                a_handler_may_panic_before_it_has_begun,
                a_handler_may_panic_after_it_has_waited,
                a_task_may_panic_when_it_is_dropped,
                a_carry_may_panic_when_it_is_written,
                a_carry_may_panic_when_it_is_dropped,
                an_error_may_panic_when_it_is_dropped,
                what_a_handler_holds_may_panic_when_it_is_dropped,
                what_a_worker_was_given_may_panic_when_it_is_dropped,
                the_default_of_a_carry_may_panic,
                decoding_a_task_may_panic,
                one_panic_of_many_runs_at_once_disturbs_none_of_the_others,
            ]
            context: [
                a_checkpoint_outlives_a_panic,
                a_handler_can_read_what_became_of_earlier_runs,
                a_run_that_is_held_has_not_ended,
                each_run_gets_the_trace_context_that_its_job_was_given,
                a_job_in_a_transaction_has_its_own_trace_context_or_the_transactions,
            ]
            leases: [
                a_handler_that_outlives_its_lease_runs_once_beside_a_live_peer,
                a_handler_that_keeps_its_thread_busy_keeps_its_claim,
                a_handler_hears_that_its_claim_is_lost,
                a_panic_on_top_of_a_panic_does_not_end_the_process,
            ]
            resilience: [
                connections_that_are_cut_under_a_running_handler_cost_it_nothing,
            ]
            shutdown: [
                an_idle_worker_stops_at_once,
                a_worker_that_is_told_to_stop_before_it_starts_runs_nothing,
                a_handler_that_heeds_the_signal_pauses_and_loses_nothing,
                a_stopping_worker_lets_its_handlers_end_and_claims_nothing_more,
                a_handler_that_does_not_end_in_time_loses_its_job_only_if_it_can_be_stopped,
            ]
        }

        /// Not a test. The child processes of the tests beside it run this.
        #[test]
        fn child_process() {
            $crate::harness::child::serve(&front());
        }
    };
    (calls) => {
        $crate::suite::bodies! { tests:
            migrating: [
                pending_migrations_are_listed_before_they_are_applied,
                a_schema_that_was_never_migrated_is_refused,
            ]
            merging: [
                twenty_first_enqueues_of_a_key_leave_one_job,
                a_panic_in_merge_fails_only_its_caller,
            ]
            calling: [
                a_caller_gets_what_its_job_has_attached,
                a_caller_learns_how_its_job_ended,
                a_caller_that_is_late_can_wait_again,
                callers_of_one_job_get_the_same_result,
                a_result_that_does_not_fit_the_type_is_an_error_that_names_the_job,
                a_caller_gets_its_answer_over_a_new_connection,
                many_callers_wait_over_one_connection,
            ]
            control: [
                a_pending_job_is_cancelled_at_once,
                a_running_job_hears_without_a_poll_that_it_shall_end,
                a_job_that_completes_although_it_is_cancelled_is_completed,
                a_dead_job_that_is_requeued_runs_at_once_with_a_fresh_budget,
                a_job_that_waits_for_its_next_try_or_its_due_time_runs_now,
                a_paused_kind_waits_and_a_resumed_one_starts_at_once,
            ]
            diagnosis: [
                workers_with_claims_are_listed,
                an_idle_worker_is_listed_as_live,
                the_doctor_tries_whether_a_notification_is_heard,
            ]
            history: [
                a_job_can_be_looked_at_in_every_state,
                changes_between_two_pages_neither_hide_nor_repeat_a_job,
                counts_tell_what_there_is_of_each_kind,
            ]
            bad_input: [
                no_time_at_all_is_as_little_as_is_possible,
                absurdly_long_times_are_cut_and_work,
            ]
        }
    };
    (transactions) => {
        $crate::suite::bodies! { tests:
            transactions: [
                a_job_in_a_transaction_starts_with_the_commit_and_not_before,
                a_completion_is_there_with_its_effects_or_not_at_all,
                a_job_that_was_completed_stays_completed_whatever_its_handler_does_then,
                a_handler_that_goes_on_after_its_commit_is_left_alone,
                a_completion_that_was_not_committed_makes_the_run_a_failure,
            ]
        }
    };
    (core) => {
        $crate::suite::bodies! { tests:
            hostile: [
                row_level_security_is_refused_with_its_name_and_its_remedy,
                an_id_in_both_tables_is_one_job_and_its_run_can_end,
                names_full_of_metacharacters_are_only_names,
                workers_and_queues_need_no_more_than_the_documented_rights,
            ]
            diagnosis: [
                the_doctor_finds_indexes_that_are_missing_or_invalid,
                the_doctor_finds_a_schema_that_is_not_as_it_was_made,
                the_doctor_finds_what_others_have_put_on_our_tables,
                the_doctor_finds_tables_whose_rows_are_taken_for_ours,
                the_doctor_finds_that_ids_will_be_given_again,
                the_doctor_finds_a_large_history_until_old_jobs_are_deleted,
                the_doctor_reports_missing_tables_that_it_needs_itself,
                the_doctor_reports_other_things_with_the_names_of_our_tables,
                the_doctor_finds_that_autovacuum_is_off_for_live,
                the_doctor_finds_leases_that_ran_out,
                the_doctor_finds_kinds_without_a_worker,
                the_doctor_finds_runs_that_take_unusually_long,
                the_doctor_finds_workers_whose_slots_are_taken,
                the_doctor_finds_kinds_whose_jobs_fail_again_and_again,
                the_doctor_finds_schedules_that_need_a_look,
                the_doctor_finds_lanes_that_start_no_jobs,
                a_lane_that_cools_down_hides_no_other_jobs_from_the_doctor,
                the_doctor_reports_paused_kinds_with_due_jobs,
                the_doctor_reports_a_limit_of_0_only_for_the_jobs_that_it_stops,
                the_doctor_asks_for_no_worker_if_limits_hold_back_the_jobs_of_a_live_one,
                the_doctor_finds_that_live_has_lost_its_own_settings,
                the_doctor_reports_a_schema_that_is_newer_than_the_code,
                the_doctor_finds_what_is_wrong_with_a_role,
            ]
        }
    };
    (slow) => {
        $crate::suite::bodies! { tests:
            obstacles: [
                rows_that_a_transaction_holds_hide_no_later_job,
                a_job_that_pauses_without_a_delay_lets_others_start,
                jobs_that_were_lost_twice_run_one_at_a_time_beside_others,
            ]
            lanes: [
                a_lane_has_its_limit_and_no_customer_waits_behind_another,
                a_renamed_kind_starts_no_job_before_its_names_have_joined,
                a_worker_rests_during_and_after_a_job_in_a_lane_without_limits,
                a_limit_can_be_changed_while_workers_run,
                the_permit_of_a_killed_worker_comes_back_with_its_lease,
                a_worker_that_only_polls_finds_new_jobs_with_lanes_or_limits,
                a_free_lane_among_thousands_of_blocked_ones_is_found,
                under_a_rate_the_next_job_starts_although_none_has_ended,
                a_deployment_adds_a_limit_while_old_workers_run_and_restart,
                reserved_slots_are_free_for_their_kind,
                a_new_worker_starts_an_urgent_job_in_a_lane_first,
                an_urgent_suspect_in_a_lane_is_the_next_suspect,
            ]
            resilience: [
                a_server_that_is_away_for_twenty_seconds_ends_no_worker,
            ]
            transactions: [
                a_delayed_job_starts_on_time_although_its_transaction_was_open_for_long,
            ]
            observing: [
                slots_that_are_all_taken_for_a_minute_are_reported,
            ]
            slow_line: [
                many_large_jobs_get_through_a_slow_line_and_back,
            ]
            standby: [
                a_worker_that_stops_while_its_commits_wait_leaves_no_session,
            ]
            priorities: [
                sixteen_slots_are_shared_in_the_promised_parts,
            ]
            transactions: [
                a_transaction_can_be_prepared_if_its_jobs_are_not_notified_of,
            ]
            migrating: [
                a_migration_waits_for_a_table_and_lets_others_through,
                a_server_that_takes_no_writes_is_refused_and_waited_for,
                a_queue_reads_from_a_standby_where_there_is_no_primary,
            ]
        }

        #[test]
        fn child_process() {
            $crate::harness::child::serve(&front());
        }
    };
    (large) => {
        $crate::suite::bodies! { tests:
            lanes: [
                a_free_lane_starts_behind_more_blocked_ones_than_a_claim_checks,
            ]
            merging: [
                two_hundred_first_enqueues_of_a_key_leave_one_job,
            ]
            obstacles: [
                jobs_that_are_too_large_for_a_slow_line_start_in_parts,
                a_job_that_cannot_be_read_is_named_and_keeps_no_other_from_running,
            ]
            resilience: [
                a_worker_that_starts_after_an_outage_takes_no_job_of_a_live_one,
                a_server_clock_that_is_set_ahead_costs_no_live_worker_its_jobs,
            ]
            settling: [
                a_character_that_the_database_lacks_is_escaped,
            ]
            priorities: [
                by_default_high_priorities_get_three_quarters,
            ]
            context: [
                a_long_history_does_not_slow_the_start,
            ]
            standby: [
                a_lost_standby_uses_up_no_connections_and_everything_runs_once,
            ]
            hostile: [
                rows_edited_into_nonsense_stall_no_worker,
            ]
        }
    };
    (tests: $($group:ident: [$($body:ident,)*])*) => {
        $($(
            #[test]
            fn $body() {
                $crate::suite::$group::$body(&front());
            }
        )*)*
    };
}
pub(crate) use bodies;

/// The path of the current module, as the test program names its tests.
macro_rules! mount {
    () => {
        module_path!().split_once("::").map_or("", |(_, path)| path)
    };
}
pub(crate) use mount;

/// The test names in the tables above and in `TESTING.md` that do not exist.
pub(crate) fn missing_tests() -> Vec<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let sources = ["src", "tests", "cli/tests"].map(|folder| text_of(&root.join(folder))).concat();
    let functions: HashSet<_> = sources.split("fn ").filter_map(|rest| rest.split('(').next()).collect();
    let table = include_str!("mod.rs").lines().filter(|line| line.starts_with("//! |"));
    let promises = include_str!("../../TESTING.md").lines().filter(|line| line.starts_with('|'));
    let names = table.chain(promises).flat_map(|line| line.split('`').skip(1).step_by(2));
    let tests = names.map(|name| name.rsplit("::").next().unwrap_or(name)).filter(|name| name.matches('_').count() > 2);
    tests.filter(|name| !functions.contains(name)).map(str::to_owned).collect()
}

fn text_of(folder: &Path) -> String {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| if path.is_dir() { text_of(&path) } else { std::fs::read_to_string(&path).unwrap() }).collect()
}
