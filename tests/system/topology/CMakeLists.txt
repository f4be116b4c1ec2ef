troupe_system_tests(topology)
troupe_slow(topology/builtin_actors)
troupe_slow(topology/logrotate)

# This script enters the sandbox itself, because it installs packages.
unset(troupe_sandbox)
troupe_system_test(topology/http_services http_services.py)
troupe_slow(topology/http_services)
