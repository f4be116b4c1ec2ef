"""The guide docs/use-cases/postgres.md, as it is written. It installs DuckDB."""

import os

import manual
import packages
import postgres
import process
from report import Cases, main
from use_cases_test import follow

cases = Cases("use cases")


@cases.case
def from_postgres_to_a_report_and_to_files():
    server = postgres.Server(process.workdir("guide"))
    server.port = 5432
    with server:
        server.sql("DROP DATABASE shop; DROP ROLE troupe", database="postgres")  # the guide creates them
        os.environ["PATH"] += f":{server.programs}:{duckdb}"
        follow("postgres")


if __name__ == "__main__":
    duckdb = packages.environment("duckdb-cli", ["duckdb-cli"]).parent
    manual.claim_default_ports()
    main(cases)
