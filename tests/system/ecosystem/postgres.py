"""A temporary server from Debian's PostgreSQL, on loopback and with logical replication."""

import contextlib
import os
import pathlib
import shutil
import signal
import tempfile
from collections.abc import Iterator

import process
from report import check


def program(name: str) -> pathlib.Path:
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))
    check(found, f"{name} is missing: apt-get install postgresql")
    return found[-1]


def execute(port: int, statement: str) -> None:
    done = process.run([program("psql"), "-X", f"postgresql://postgres@127.0.0.1:{port}", "-c", statement], 60)
    check(done.returncode == 0, f"{statement}: {done.stderr.decode()}")


@contextlib.contextmanager
def server(log: pathlib.Path) -> Iterator[int]:
    """Yields the port. The user `postgres` needs no password."""
    port = process.free_port()
    with tempfile.TemporaryDirectory(prefix="troupe-postgres-") as data:
        as_user = []
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(data, "nobody")
            as_user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--pdeathsig=QUIT"]
        done = process.run([*as_user, program("initdb"), "--no-sync", "-Atrust", "-Upostgres", "-EUTF8", data], 120)
        check(done.returncode == 0, f"initdb: {done.stderr.decode()}")
        address = ["-h", "127.0.0.1", "-p", port]
        running = process.launch(
            [*as_user, program("postgres"), "-D", data, "-k", data, *address, "--wal_level=logical"], log, cwd=data
        )
        try:
            process.wait_until(
                lambda: process.run([program("pg_isready"), *address]).returncode == 0, 60, "PostgreSQL", step_s=0.2
            )
            yield port
        finally:
            running.send_signal(signal.SIGQUIT)
            running.wait(60)
