CASE WHEN lane > '' THEN {state.ready_in_lane} ELSE {state.ready} END
