troupe_system_tests(node)
