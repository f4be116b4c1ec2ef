"""A temporary PostgreSQL on loopback, with logical replication. It is Debian's, or a newer one from conda-forge.

    with postgres.Server(folder) as database:              # also: version=postgres.NEWER, tls=True, settings={...}
        database.sql("CREATE TABLE orders (id int PRIMARY KEY); GRANT ALL ON orders TO troupe")
        options = database.actor_options()                 # url, password_file and, with TLS, ca_file
        node_options = database.node_options()             # allowed_urls and file_directories
        with postgres.Pooler(database) as pooler:          # PgBouncer; it has the same two methods
            ...

The superuser `postgres` needs no password. The role `troupe` has one, may replicate, and may create tables in the schema
`public` of the database `shop`. A test that uses NEWER calls sandbox.enter() first, because it may have to install it.
"""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import object_stores
import process
import tls_files
from report import Skip, check

NEWER = "18"
PASSWORD = "it's a \\ s3cret-pw"
_AS_ROOT = os.geteuid() == 0  # PostgreSQL and PgBouncer refuse that
_AS_USER = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--pdeathsig=QUIT"] if _AS_ROOT else []


def programs(version=None):
    """The folder with initdb, postgres and psql."""
    if version:
        return object_stores.installed("postgresql", version, "postgres").parent
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    if not found:
        raise Skip("PostgreSQL is missing: apt-get install postgresql")
    return found[0].parent


def _private(path):
    if _AS_ROOT:
        shutil.chown(path, "nobody")
    path.chmod(0o700 if path.is_dir() else 0o600)
    return path


class _Endpoint:
    """What an actor connects to. `secrets` is the folder with its files."""

    authority = None

    def url(self, user="troupe", database="shop"):
        return f"postgresql://{user}@127.0.0.1:{self.port}/{database}"

    def actor_options(self):
        tls = {"ca_file": "ca.pem"} if self.authority else {}
        return {"url": self.url(), "password_file": "shop.password", **tls}

    def node_options(self):
        return {"allowed_urls": [self.url()], "file_directories": [str(self.secrets)]}


class Server(_Endpoint):
    """Its log and its secrets go below `folder`. The data survives stop() and start()."""

    def __init__(self, folder, version=None, tls=False, settings=None):
        self.programs, self.port, self.process = programs(version), process.free_port(), None
        self.folder = pathlib.Path(folder).resolve()
        self.log, self.secrets = self.folder / f"postgres-{self.port}.log", self.folder / "secrets"
        self.settings = {"wal_level": "logical", "fsync": "off", "max_slot_wal_keep_size": "10GB", **(settings or {})}
        self.authority = tls_files.Authority() if tls else None
        self.secrets.mkdir(parents=True, exist_ok=True)
        (self.secrets / "shop.password").write_text(PASSWORD + "\n")

    def __enter__(self):
        self.home = _private(pathlib.Path(tempfile.mkdtemp(prefix="troupe-postgres-")))
        self.data = self.home / "data"
        try:
            self._create()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.crash()
        shutil.rmtree(self.home)

    def _create(self):
        self.run("initdb", "--no-sync", "-Atrust", "-Upostgres", "-EUTF8", "--locale=C.UTF-8", self.data)
        kind = "hostssl" if self.authority else "host"
        (self.data / "pg_hba.conf").write_text(
            "host all,replication postgres 127.0.0.1/32 trust\n" + f"{kind} all all 127.0.0.1/32 scram-sha-256\n"
        )
        if self.authority:
            identity = _private(pathlib.Path(shutil.copy(self.authority.issue("postgres"), self.home)))
            self.settings.update(ssl="on", ssl_cert_file=identity, ssl_key_file=identity)
            shutil.copy(self.authority.file, self.secrets / "ca.pem")
        self.start()
        self.sql(f"CREATE ROLE troupe LOGIN REPLICATION PASSWORD $${PASSWORD}$$", database="postgres")
        self.sql("CREATE DATABASE shop", database="postgres")
        self.sql("GRANT CREATE ON SCHEMA public TO troupe")

    def run(self, program, *arguments):
        """Runs one of PostgreSQL's programs as the owner of the data."""
        done = process.run([*_AS_USER, self.programs / program, *arguments], 120, cwd=self.home)
        check(done.returncode == 0, f"{program}: {done.stderr.decode()}")

    def start(self):
        address = ["-h", "127.0.0.1", "-p", self.port]
        settings = [f"--{name}={value}" for name, value in self.settings.items()]
        command = [*_AS_USER, self.programs / "postgres", "-D", self.data, "-k", "", *address, *settings]
        self.process = process.launch(command, self.log, cwd=self.home)

        def is_ready():
            check(self.process.poll() is None, f"PostgreSQL has ended: {self.log.read_text()[-1000:]}")
            return process.run([self.programs / "pg_isready", "-Upostgres", *address]).returncode == 0

        process.wait_until(is_ready, 120, "PostgreSQL", step_s=0.1)

    def stop(self, how=signal.SIGINT, deadline_s=60):
        """By default a fast shutdown, which waits until each reader of a slot has confirmed all WAL."""
        if self.process:
            self.process.send_signal(how)
            self.process.wait(deadline_s)
            self.process = None

    def crash(self):
        """An immediate shutdown. The next start recovers from the WAL."""
        self.stop(signal.SIGQUIT)

    def _psql(self, database):
        return [self.programs / "psql", "-XqAt", "-vON_ERROR_STOP=1", self.url("postgres", database)]

    def sql(self, statements, database="shop", deadline_s=120):
        """Runs them as the superuser, each in its own transaction unless they have a BEGIN. Returns what psql prints."""
        done = process.run(
            self._psql(database), deadline_s, input=statements.encode(), env={"PGCLIENTENCODING": "UTF8"}
        )
        check(done.returncode == 0, f"{statements[:300]}: {done.stderr.decode()}")
        return done.stdout.decode().removesuffix("\n")

    def rows(self, query):
        """The result as a list of dictionaries."""
        return json.loads(self.sql(f"SELECT coalesce(json_agg(found), '[]') FROM ({query}) found"))

    def session(self):
        """A psql that runs what is written to its stdin, for a transaction that stays open."""
        return process.launch(self._psql("shop"), self.log, stdin=subprocess.PIPE)


class Pooler(_Endpoint):
    """PgBouncer in transaction mode, without TLS. Its clients share two connections to the server."""

    def __init__(self, server):
        self.server, self.secrets, self.port = server, server.secrets, process.free_port()

    def __enter__(self):
        program = shutil.which("pgbouncer", path=os.environ["PATH"] + ":/usr/sbin")
        if not program:
            raise Skip("PgBouncer is missing: apt-get install pgbouncer")
        users, settings = (self.server.home / f"pgbouncer-{self.port}.{ending}" for ending in ("users", "ini"))
        users.write_text(f'"troupe" "{PASSWORD}"\n')
        settings.write_text(
            f"[databases]\nshop = host=127.0.0.1 port={self.server.port}\n"
            f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {self.port}\nunix_socket_dir =\n"
            f"auth_type = scram-sha-256\nauth_file = {_private(users)}\npool_mode = transaction\n"
            "default_pool_size = 2\nserver_round_robin = 1\nserver_login_retry = 1\nserver_tls_sslmode = prefer\n"
        )
        log = self.server.folder / f"pgbouncer-{self.port}.log"
        self.process = process.launch([*_AS_USER, program, _private(settings)], log, cwd=self.server.home)
        process.wait_until(lambda: "process up" in log.read_text(), 30, "PgBouncer", step_s=0.05)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(30)
