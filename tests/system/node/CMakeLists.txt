troupe_system_tests(node)
troupe_timing(node/admin)
