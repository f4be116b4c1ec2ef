"""The cases of postgres_source that depend on the server's version, against a newer PostgreSQL from conda-forge."""

import inspect
import shutil
import sys

import postgres
import sandbox
import source_failures_test
import source_records_test
import source_setup_test
from report import Cases, main

cases = Cases("source-newer")
for module in (source_records_test, source_setup_test, source_failures_test):
    for case in module.cases.cases:
        if "version" in inspect.signature(case).parameters:
            cases.case(case)

if __name__ == "__main__":
    if not shutil.which("micromamba"):
        print("SKIPPED  source-newer: micromamba is missing; it installs PostgreSQL from conda-forge")
        sys.exit(0)
    sandbox.enter()
    main(cases, postgres.NEWER)
