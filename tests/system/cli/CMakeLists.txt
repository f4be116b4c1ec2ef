troupe_system_tests(cli)
