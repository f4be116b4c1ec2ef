troupe_system_tests(deploy)
