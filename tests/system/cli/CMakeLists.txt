troupe_system_tests(cli)
set_tests_properties(cli/full_disk PROPERTIES SKIP_RETURN_CODE 77)
troupe_default_timeouts(cli/join cli/recover cli/up)
# The verdict converts Raft ticks into wall time, and ticks are late on a busy machine.
set_tests_properties(cli/ok_to_stop PROPERTIES RUN_SERIAL ON)
