troupe_system_tests(manual)
set_tests_properties(manual/readme manual/repairing manual/samples manual/scripts manual/use_cases PROPERTIES RESOURCE_LOCK default-ports)
troupe_default_timeouts(manual/disasters manual/repairing)

# This script leaves the host's network itself, because it installs DuckDB.
unset(troupe_sandbox)
troupe_system_test(manual/postgres_guide postgres_guide.py)
set_tests_properties(manual/postgres_guide PROPERTIES RESOURCE_LOCK default-ports)
