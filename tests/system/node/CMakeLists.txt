troupe_system_tests(node)
troupe_timing(node/admin)
troupe_slow(node/large_batches)
