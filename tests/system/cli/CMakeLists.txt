troupe_system_tests(cli)
set_tests_properties(cli/full_disk cli/actor_health PROPERTIES SKIP_RETURN_CODE 77)
troupe_default_timeouts(cli/join cli/recover cli/up)
