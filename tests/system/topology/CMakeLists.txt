troupe_system_tests(topology)
troupe_slow(topology/builtin_actors)
troupe_slow(topology/http_services)
troupe_slow(topology/logrotate)
