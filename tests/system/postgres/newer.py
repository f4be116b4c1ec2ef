"""The cases of the PostgreSQL actors that depend on the server's version, against a newer PostgreSQL from conda-forge."""

import inspect
import shutil
import sys

import postgres
import sandbox
import sink_failures_test
import sink_rows_test
import sink_setup_test
import source_failures_test
import source_records_test
import source_setup_test
from report import Cases, main

cases = Cases("postgres-newer")
sources = (source_records_test, source_setup_test, source_failures_test)
for module in (*sources, sink_rows_test, sink_setup_test, sink_failures_test):
    for case in module.cases.cases:
        if "version" in inspect.signature(case).parameters:
            cases.case(case)

if __name__ == "__main__":
    if not shutil.which("micromamba"):
        print("SKIPPED  postgres-newer: micromamba is missing; it installs PostgreSQL from conda-forge")
        sys.exit(0)
    sandbox.enter()
    main(cases, postgres.NEWER)
