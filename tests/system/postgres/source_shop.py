"""A database and a cluster with the postgres_source `shop`, which reads the table `orders` into the topic of that name."""

import contextlib
import json
import pathlib
import signal

import cluster
import console_api
import postgres
import process
from report import check, check_equal, expect

ORDERS = """CREATE TABLE orders (id int PRIMARY KEY, price numeric(10, 2));
GRANT SELECT ON orders TO troupe; CREATE PUBLICATION troupe FOR TABLE orders;"""


def toml(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{json.dumps(name)} = {toml(item)}" for name, item in value.items()) + "}"
    return json.dumps(value)


class Shop(contextlib.ExitStack):
    """`server` has the arguments of postgres.Server, and `settings` the nodes' options."""

    def __init__(self, schema=ORDERS, nodes=1, settings=None, env=None, **server):
        super().__init__()
        self.folder = pathlib.Path(process.workdir("source"))
        self.database = postgres.Server(self.folder, **server)
        self.sql, self.schema = self.database.sql, schema
        own = {name: json.dumps(value) for name, value in self.database.node_options().items()}
        own |= console_api.SMALL_INTERNAL_TOPICS | {"group_initial_rebalance_delay_ms": 0} | (settings or {})
        self.nodes = cluster.Cluster(self.folder, nodes, own, admin=True, peers=nodes > 1)
        self.nodes.deadline_s = 120
        self.run = self.nodes.run
        for member in self.nodes.members:
            member.env = env or {}

    def __enter__(self):
        try:
            self.enter_context(self.database).sql(self.schema)
            self.enter_context(self.nodes)
        except BaseException:
            self.close()
            raise
        return self

    def allow(self, *urls):
        """Restarts the nodes."""
        self.nodes.stop()
        self.nodes.settings["allowed_urls"] = json.dumps([self.database.url(), *urls])
        self.nodes.write()
        self.nodes.start()

    def write(self, tables=None, actor=None, rest="", **options):
        """The topology's file. An option that is None is left out."""
        tables = tables or {"orders": "orders"}
        options = {**self.database.actor_options(), "publication": "troupe", "tables": tables, **options}
        actor = {"name": "shop", "type": "postgres_source", "outputs": list(tables), **(actor or {})}
        actor["options"] = {name: value for name, value in options.items() if value is not None}
        topics = [*tables, *filter(None, [actor.get("dead_letter_topic")])]
        file = self.folder / "shop.toml"
        file.write_text(
            "".join(f'[[topic]]\nname = "{topic}"\npartitions = 2\n' for topic in topics)
            + "[[actor]]\n"
            + "".join(f"{name} = {toml(value)}\n" for name, value in actor.items())
            + rest
        )
        return file

    def apply(self, *args, **options):
        self.run("apply", self.write(*args, **options), "--yes")

    def start(self, *args, **options):
        """Applies the topology, and waits until the source streams."""
        self.apply(*args, **options)
        self.await_stream()

    def await_stream(self):
        query = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name ~ 'troupe'"
        try:
            expect(lambda: self.sql(query), "1", "the stream")
        except AssertionError as late:
            raise AssertionError(f"{late}: {self.status().text}") from None

    def catch_up(self):
        self.run("actor", "wait")

    def records(self, topic="orders"):
        """In the order of their positions. Each has its headers as further entries."""
        rows = self.nodes.consume(topic, "--json").rows
        records = [row | {header["key"]: header["value"] for header in row["headers"]} for row in rows]
        for partition in {record["partition"] for record in records}:
            positions = [one["postgres.position"] for one in records if one["partition"] == partition]
            changes = [position for position in positions if not position.endswith(":0000000000")]
            check(changes == sorted(changes), f"the changes of {topic}-{partition} are out of order")
        return sorted(records, key=lambda one: (one["postgres.position"], one["value"] is not None, one["key"]))

    def changes(self, topic="orders"):
        """Such as "update 17"."""
        return [f"{record['postgres.op']} {record['key']}" for record in self.records(topic)]

    def expect(self, *changes, topic="orders"):
        expect(lambda: self.changes(topic), list(changes), f"the records of {topic}")

    def check_replica(self, table="orders", key="id"):
        """Applying the records gives the table. None of them is repeated or lost, even one that is overwritten."""
        self.catch_up()
        rows = {}
        for record in self.nodes.consume(table, "--json").rows:
            operation = record["headers"][0]["value"]
            before, value = rows.pop(record["key"], None), json.loads(record["value"] or "null")
            check((before is None) == (operation in ("snapshot", "insert")), f"{record} follows {before}")
            if operation == "update":
                check_equal(value["price"], before["price"] + 1, f"the price of {record['key']}")
            if value:
                rows[record["key"]] = value
        wanted = {str(row[key]): row for row in self.database.rows(f"TABLE {table}")}
        wrong = [name for name in rows.keys() | wanted.keys() if rows.get(name) != wanted.get(name)]
        check_equal(wrong, [], "the keys that differ")

    def status(self):
        return self.run("status", code=None)

    def await_status(self, *parts, is_stopped=False):
        """Returns the line of `troupe status` that has all these parts."""

        def find():
            shown = self.status()
            lines = [line for line in shown.text.splitlines() if all(part in line for part in parts)]
            is_as_wanted = not is_stopped or (shown.returncode == 1 and any("cannot continue" in one for one in lines))
            return lines and is_as_wanted and lines[0]

        try:
            return process.wait_until(find, 90, f"{parts} in the status", step_s=0.3)
        except process.DeadlineExceeded as late:
            raise AssertionError(f"{late}: {self.status().text}") from None

    def await_stop(self, *parts):
        return self.await_status(*parts, is_stopped=True)

    def retry(self):
        """Saves the wait for the end of a back-off, or for the next check."""
        self.run("actor", "restart", "shop")

    def slots(self):
        return self.sql("SELECT slot_name FROM pg_replication_slots").split()

    def pause(self):
        self.run("actor", "pause", "shop")
        expect(lambda: self.sql("SELECT count(*) FROM pg_replication_slots WHERE active"), "0", "the active slots")

    def resume(self):
        self.run("actor", "resume", "shop")

    def open_transaction(self, statements):
        """Returns a function that commits it."""
        session = self.database.session()
        session.stdin.write(f"BEGIN; {statements}; SELECT 'is open';\n".encode())
        session.stdin.flush()
        query = "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction' AND query ~ 'is open'"
        expect(lambda: self.sql(query), "1", "the open transaction")
        return lambda: session.communicate(b"COMMIT;\n", timeout=60)

    def host(self):
        """The member that runs the source."""

        def find():
            (actor,) = self.nodes.command("actor", "describe", "shop")
            return [one for one in self.nodes.alive() if one.name == actor["instances"][0]["node"]]

        return process.wait_until(find, 60, "the node of the source", step_s=0.1)[0]

    @contextlib.contextmanager
    def frozen(self, member=None):
        member = member or self.nodes.members[0]
        process.pause(member.pid)
        self.nodes.members.remove(member)
        try:
            yield
        finally:
            self.nodes.members.append(member)
            member.process.send_signal(signal.SIGCONT)
