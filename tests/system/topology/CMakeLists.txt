troupe_system_tests(topology)
troupe_slow(topology/builtin_actors)
troupe_slow(topology/logrotate)

# These scripts enter the sandbox themselves, because they install packages.
unset(troupe_sandbox)
troupe_system_test(topology/http_services http_services.py)
troupe_system_test(topology/file_sinks file_sinks.py)
troupe_slow(topology/http_services topology/file_sinks)
