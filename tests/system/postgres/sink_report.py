"""A database and a cluster with the postgres_sink `report`, which writes the topic `sales` to the table of that name."""

import contextlib
import functools
import json

import postgres
import process
from report import check_equal, expect
from source_shop import Shop, toml

SALES = (
    "CREATE TABLE sales (id int PRIMARY KEY, price numeric(10, 2) CHECK (price >= 0)); GRANT ALL ON sales TO troupe;"
)
# Without a key, so that a record that is written twice shows.
LOG = "CREATE TABLE sales (id int, price numeric(10, 2) CHECK (price >= 0)); GRANT ALL ON sales TO troupe;"
GATE = 7  # an advisory lock


def sale(number, price=1):
    return number, {"id": number, "price": price}


def on_each_route(cases):
    """Decorator: a case with TLS, and one behind PgBouncer."""

    def add(function):
        for route in ("tls", "pooler"):
            cases.add(f"{function.__name__}_{route}", functools.partial(function, route))

    return add


class Report(Shop):
    """`route` is "plain", "tls" or "pooler"."""

    def __init__(self, schema=SALES, route="plain", **others):
        super().__init__(schema, tls=route == "tls", **others)
        self.endpoint = postgres.Pooler(self.database) if route == "pooler" else self.database
        self.nodes.settings["allowed_urls"] = json.dumps([self.endpoint.url()])
        self.nodes.write()

    def __enter__(self):
        super().__enter__()
        if self.endpoint is not self.database:
            self.enter_context(self.endpoint)
        return self

    def write(self, actor=None, partitions=1, **options):
        """The topology's file. An entry that is None is left out."""
        options = {**self.endpoint.actor_options(), "table": "sales", **options}
        given = {"dead_letter_topic": "refused", "restart_backoff_max_ms": 500, **(actor or {})}
        actor = {"name": "report", "type": "postgres_sink", "inputs": ["sales"], **given}
        actor["options"] = {name: value for name, value in options.items() if value is not None}
        file = self.folder / "report.toml"
        file.write_text(
            f'[[topic]]\nname = "sales"\npartitions = {partitions}\n[[topic]]\nname = "refused"\n[[actor]]\n'
            + "".join(f"{name} = {toml(value)}\n" for name, value in actor.items() if value is not None)
        )
        return file

    def send(self, *records):
        """Keys and values. Text is sent as it is, None as null, and anything else as JSON."""

        def text(part):
            return part if part is None or isinstance(part, str) else json.dumps(part)

        lines = [json.dumps({"key": text(key), "value": text(value)}) for key, value in records]
        self.nodes.produce("sales", lines, "--input-format", "json")

    def table(self, query="SELECT * FROM sales ORDER BY 1"):
        return self.sql(query).splitlines()

    def expect_rows(self, *rows, **query):
        try:
            expect(lambda: self.table(**query), list(rows), "the rows")
        except AssertionError as wrong:
            raise AssertionError(f"{wrong}: {self.status().text}") from None

    def expect_ids(self, ids):
        self.expect_rows(*map(str, ids), query="SELECT id FROM sales ORDER BY 1")

    def letters(self):
        """Each has its headers as further entries."""
        self.catch_up()
        rows = self.nodes.consume("refused", "--json", "--isolation", "read_committed").rows
        return [row | {header["key"]: header["value"] for header in row["headers"]} for row in rows]

    def check_letters(self, *keys):
        check_equal([letter["key"] for letter in self.letters()], [str(key) for key in keys], "the dead letters")

    def await_health(self):
        expect(lambda: self.status().returncode, 0, "the status")

    def host(self):
        def find():
            (actor,) = self.nodes.command("actor", "describe", "report")
            return [one for one in self.nodes.alive() if one.name == actor["instances"][0]["node"]]

        return process.wait_until(find, 60, "the node of the sink", step_s=0.1)[0]

    @contextlib.contextmanager
    def gate(self, event):
        """Holds each statement that causes the event, such as "INSERT ON sales". Yields a function that awaits one."""
        self.sql(f"""
            CREATE OR REPLACE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS
                'BEGIN PERFORM pg_advisory_xact_lock_shared({GATE}); RETURN NULL; END';
            CREATE OR REPLACE TRIGGER gate AFTER {event} EXECUTE FUNCTION gate()""")
        release = self.open_transaction(f"SELECT pg_advisory_xact_lock({GATE})")
        waiting = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
        yield lambda: expect(lambda: self.sql(waiting), "1", "the statements at the gate")
        release()
