troupe_system_test(hosts/runbooks runbooks_test.py)
set_tests_properties(hosts/runbooks PROPERTIES TIMEOUT 1200)
troupe_slow(hosts/runbooks)
